/* SPDX-License-Identifier: Apache-2.0 */
/* population.h – the copies in a population (core/spec/population.h). */
#ifndef STORE_QUERY_POPULATION_H
#define STORE_QUERY_POPULATION_H

#include "store/query/internal.h"

/* For a copy, adds `schedule`: its ancestors and itself, in the order of training. */
void put_schedule(struct store_reader *reader, json_t *object, uint64_t run);
bool has_population(const struct subject *subject);
/* Its only finding. The others relate a trial's result to its own parameters. */
void put_best_member(struct store_reader *reader,
                     const struct columns *columns,
                     size_t row,
                     json_t *findings);
/* Clears the entries of `rows` that are copies. */
void clear_copies(const struct subject *subject,
                  const struct columns *columns,
                  bool *rows);
/* The run that a member copies; 0: none. */
uint64_t member_source(struct store_reader *reader, uint64_t run);

#endif
