/* SPDX-License-Identifier: Apache-2.0 */
/* inherited.h – searches in which logged runs have the parameters of their parents. */
#ifndef STORE_QUERY_RESULTS_INHERITED_H
#define STORE_QUERY_RESULTS_INHERITED_H

#include "store/track/run_set.h"

/* As search_set_column. */
struct search_column inherited_column(struct db *db,
                                      const struct search *search,
                                      const struct run_set *set,
                                      const struct filter_key *key);

/* Whether it tests a metric, and a parameter that a parent has. A test of parameters
 * alone finds the runs that have logged them. */
bool filter_inherits(struct db *db, const struct filter *filter);
/* As search_set_filter. */
void inherited_filter(struct db *db, const struct search *search, struct run_set *set);

#endif
