/* SPDX-License-Identifier: Apache-2.0 */
/* query_results.h – trials as their sweep's objectives and constraints judge them, as
 * JSON. */
#ifndef STORE_QUERY_QUERY_RESULTS_H
#define STORE_QUERY_QUERY_RESULTS_H

#include "store/query/reader.h"
#include "store/track/ranking.h"

/* `objectives`, each with its metric and goal. */
void put_objectives(const struct sweep_spec *spec, json_t *object);
/* `values` of a trial besides `value`, if it has any. */
void put_results(struct store_reader *reader, json_t *trial, uint64_t run);

/* `front` of a trial that is on it, `missed` with the constraints that it misses. */
void put_ranked_trial(const struct ranking *ranking, size_t i, json_t *trial);

/* The best `count` of them as `best` lists them; those that miss a constraint say which
 * in `missed`. 0: the front. `prefer`: of the front only those for which it holds, see
 * docs/guides/results.md; NULL: all. */
json_t *ranking_best(struct store_reader *reader,
                     const struct ranking *ranking,
                     int64_t count,
                     const char *prefer);

#endif
