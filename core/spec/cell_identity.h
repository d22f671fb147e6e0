/* SPDX-License-Identifier: Apache-2.0 */
/* cell_identity.h – two cells of a matrix are the same if their trials would receive
 * the same input and be judged in the same way. */
#ifndef CORE_SPEC_CELL_IDENTITY_H
#define CORE_SPEC_CELL_IDENTITY_H

#include "core/spec/sweep_spec.h"

/* Text that is equal exactly for the same cells; owned. It is never stored. */
char *cell_identity(const struct sweep_spec *spec) MUST_USE;
/* With a hash of config_values_print in place of the base file's bytes and of the fixed
 * values that are merged into it. With NULL, this is cell_identity. */
char *cell_identity_with_config(const struct sweep_spec *spec,
                                const char *digest) MUST_USE;

/* The keys that give them different identities, as a list for messages; owned. */
char *cell_difference(const struct sweep_spec *was,
                      const struct sweep_spec *now) MUST_USE;
/* Likewise for the ranges, seeds, budget and other settings of the search, given one
 * identity. NULL if those are equal. */
char *cell_search_difference(const struct sweep_spec *was,
                             const struct sweep_spec *now) MUST_USE;
/* Whether an edit can take a cell from one identity to the other. */
bool cell_may_continue(const struct sweep_spec *was, const struct sweep_spec *now);

/* Whether the trials of a cell can differ in it: it has a range or a condition. */
bool param_varies(const struct param *param);

#endif
