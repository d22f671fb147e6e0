/* SPDX-License-Identifier: Apache-2.0 */
/* pareto_flags.h – tables and plots of a sweep with several objectives or with
 * constraints: which trials are on the front, which miss a constraint, and who stands
 * first. */
#ifndef STORE_QUERY_PARETO_FLAGS_H
#define STORE_QUERY_PARETO_FLAGS_H

#include "store/query/columns.h"
#include "store/track/ranking.h"

/* Brings an array of trials' numbers into the order of their results; those without
 * any stay behind. */
void pareto_flags_order(const struct ranking *ranking, json_t *numbers);

/* Says it in objects of trials: `front`, and which constraints they miss in `missed`.
 */
void pareto_flags_put_rows(const struct ranking *ranking, json_t *rows);

/* For plots `judged` may be NULL, where one objective judges alone. */

/* For each row, whether it misses a constraint. The caller frees the array. */
bool *pareto_flags_missed(const struct ranking *ranking,
                          const struct columns *columns) MUST_USE;

/* thin(), in which the front stays, and whatever was best so far of the trials that
 * keep the constraints. */
void pareto_flags_downsample(const struct ranking *ranking,
                             const struct columns *columns,
                             size_t max,
                             bool *keep);

/* Arrays `missed` and, of several objectives, `front` with a boolean for each row that
 * is kept. */
void pareto_flags_put_columns(const struct ranking *ranking,
                              const struct columns *columns,
                              const bool *keep,
                              json_t *result);

#endif
