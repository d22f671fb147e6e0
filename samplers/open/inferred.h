/* SPDX-License-Identifier: Apache-2.0 */
/* inferred.h – lets a sampler search an open space as an ordinary conditional one.
 *
 * The history has NaN for what a trial never asked for. Without conditions, a model
 * would compare it with candidates that have all parameters, take those for unexplored,
 * and spend its trials on values that the program does not use. */
#ifndef SAMPLERS_OPEN_INFERRED_H
#define SAMPLERS_OPEN_INFERRED_H

#include "core/sampler.h"

typedef enum err_code (*suggest_fn)(const struct suggest_request *request,
                                    double *x_out,
                                    uint64_t *cursor_out,
                                    struct err *err);

/* Calls `suggest` with a closed copy of the request's open space that has inferred
 * conditions. Parameters that these make inactive get random values, in case the
 * program asks for them after all. The copy keeps its address as long as the history
 * exists. */
enum err_code inferred_suggest(suggest_fn suggest,
                               const struct suggest_request *request,
                               double *x_out,
                               uint64_t *cursor_out,
                               struct err *err);

#endif
