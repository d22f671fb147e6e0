/* SPDX-License-Identifier: Apache-2.0 */
/* pareto_flags.h – annotates tables and plots of a sweep with several objectives or
 * constraints: the Pareto front, violated constraints, and the order of the trials. */
#ifndef STORE_QUERY_PARETO_FLAGS_H
#define STORE_QUERY_PARETO_FLAGS_H

#include "store/query/columns.h"
#include "store/track/trial_ranking.h"

/* Sorts an array of trial numbers by rank; trials without results come last. */
void pareto_flags_order(const struct trial_ranking *ranking, json_t *numbers);

/* Adds `front` and `missed` (the violated constraints) to trial objects. */
void pareto_flags_put_rows(const struct trial_ranking *ranking, json_t *rows);

/* For plots, `ranking` is NULL if the sweep has a single objective and no
 * constraint. */

/* For each row, whether it misses a constraint. The caller frees the array. */
bool *pareto_flags_missed(const struct trial_ranking *ranking,
                          const struct columns *columns) MUST_USE;

/* Like downsample(), but keeps the Pareto front and each best-so-far feasible trial. */
void pareto_flags_downsample(const struct trial_ranking *ranking,
                             const struct columns *columns,
                             size_t max,
                             bool *keep);

/* Adds the arrays `missed` and, with several objectives, `front`, with a boolean for
 * each kept row. */
void pareto_flags_put_columns(const struct trial_ranking *ranking,
                              const struct columns *columns,
                              const bool *keep,
                              json_t *result);

#endif
