/* SPDX-License-Identifier: Apache-2.0 */
/* step_names.h – the names under which programs print their step. */
#ifndef METRICS_STATE_STEP_NAMES_H
#define METRICS_STATE_STEP_NAMES_H

#include <stddef.h>

#include "base/str.h"

#define STEP_NAMES_LEN 5u
#define STEP_NONE      STEP_NAMES_LEN
#define STEP_EPOCH     1u

/* The rank of the name; the lowest on a line gives the step. STEP_NONE: it is not a
 * step name. */
size_t metric_step_rank(struct str name);
/* Also true for names such as global_step, which give the step if no other does. */
bool metric_is_step(struct str name);

#endif
