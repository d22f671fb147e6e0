/* SPDX-License-Identifier: Apache-2.0 */
/* query_results.h – renders ranked trials (store/track/trial_ranking.h) as JSON. */
#ifndef STORE_QUERY_QUERY_RESULTS_H
#define STORE_QUERY_QUERY_RESULTS_H

#include "store/query/reader.h"
#include "store/track/trial_ranking.h"

/* `objectives`, each with its metric and goal. */
void put_objectives(const struct sweep_spec *spec, json_t *object);
/* `values` of a trial besides `value`, if it has any. */
void put_results(struct store_reader *reader, json_t *trial, uint64_t run);

/* Adds `front` if the trial is on the Pareto front, and `missed` with the constraints
 * that it violates. */
void put_ranked_trial(const struct trial_ranking *ranking, size_t i, json_t *trial);

/* The best `count` trials as `best` lists them, with violated constraints in `missed`.
 * 0: the Pareto front. `prefer`: a condition that filters the front, see
 * docs/guides/results.md; NULL: none. */
json_t *ranking_best(struct store_reader *reader,
                     const struct trial_ranking *ranking,
                     int64_t count,
                     const char *prefer);

#endif
