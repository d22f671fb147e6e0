/* SPDX-License-Identifier: Apache-2.0 */
/* cell_identity.h – two cells of a matrix are the same if their trials would receive
 * the same input and be judged in the same way. */
#ifndef CORE_SPEC_CELL_IDENTITY_H
#define CORE_SPEC_CELL_IDENTITY_H

#include "core/spec/sweep_spec.h"

/* Text that is equal exactly for the same cells; owned. It is never stored. */
char *cell_identity(const struct sweep_spec *spec) MUST_USE;

/* The keys that give them different identities, as a list for messages; owned. */
char *cell_difference(const struct sweep_spec *was,
                      const struct sweep_spec *now) MUST_USE;
/* Whether an edit can take a cell from one identity to the other. */
bool cell_may_continue(const struct sweep_spec *was, const struct sweep_spec *now);

/* Whether the trials of a cell can differ in it: it has a range or a condition. */
bool param_varies(const struct param *param);

#endif
