/* SPDX-License-Identifier: Apache-2.0 */
/* sim_table.h – recorded trainings as the trials of a simulated sweep. Each is used
 * once: a trial gets the unused one that is nearest to the suggested point. Pure. */
#ifndef PRUNERS_SIM_TABLE_H
#define PRUNERS_SIM_TABLE_H

#include <stddef.h>
#include <stdint.h>

struct sim_curve;
struct sim_request;
struct space;

struct sim_table {
    const struct sim_curve *curves;
    const struct space *space; /* NULL: no sampler chooses */
    double *places;   /* of each curve's point, from 0 to 1 in each parameter */
    uint32_t *unused; /* indexes of curves, in random order */
    uint32_t unused_len;
    uint32_t *order; /* the allocation that `unused` points into */
};

void sim_table_init(struct sim_table *table, const struct sim_request *request);
void sim_table_fini(struct sim_table *table);

/* Takes the unused training nearest to x, or any if x is NULL. There must be one. */
const struct sim_curve *sim_table_take(struct sim_table *table, const double *x);

#endif
