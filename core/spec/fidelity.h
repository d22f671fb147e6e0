/* SPDX-License-Identifier: Apache-2.0 */
/* fidelity.h – the parameter that makes a trial cheaper and less exact, and the
 * schedule by which a search raises it. Pure.
 *
 * A trial below the full value ranks like one that misses a constraint. */
#ifndef CORE_SPEC_FIDELITY_H
#define CORE_SPEC_FIDELITY_H

#include "core/spec/space.h"
#include "core/spec/sweep_spec.h"

#define FIDELITY_LEVELS 3u

/* The index of the space's fidelity parameter; -1: it has none. */
int32_t fidelity_find(const struct space *space);

/* The value of parameter i at a level; the last one is its greatest. Levels may have
 * equal values. */
double fidelity_value(const struct space *space, size_t i, uint32_t level);

/* The level of the trial that follows `begun` others. The last trial has the full one.
 */
uint32_t fidelity_level_by_trials(uint32_t begun, uint32_t trials);
/* The share of `budget.time` from which trials have that level. */
double fidelity_time_share(uint32_t level);

bool spec_same_fidelity(const struct sweep_spec *a, const struct sweep_spec *b);

/* By how much a value is below the full one, as a share of it. 0 for NaN, and without a
 * fidelity. */
double fidelity_shortfall(const struct fidelity *fidelity, double value);

#endif
