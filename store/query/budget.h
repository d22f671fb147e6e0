/* SPDX-License-Identifier: Apache-2.0 */
/* budget.h – how many trials a stored sweep will run, and how long that will take. */
#ifndef STORE_QUERY_BUDGET_H
#define STORE_QUERY_BUDGET_H

#include "store/query/subject.h"

struct stored_budget {
    uint64_t trials;   /* as sweep_spec_trials; 0: no limit, or unknown */
    int64_t time_ms;   /* 0: no limit */
    bool has_fidelity; /* later trials take longer, so the pace predicts nothing */
};

/* `rules`: those that the sweep began with. */
struct stored_budget stored_budget_of(const char *text, uint32_t rules);

/* Adds `total` and `left_ms` to the summary of a sweep, as far as they are known. */
void summary_put_budget(struct subject *subject, json_t *summary);

/* Parses a stored revision; owned, or NULL if that fails. `mlproject` may be NULL. */
struct sweep_spec *stored_spec(const char *text, const char *mlproject, uint32_t rules);

#endif
