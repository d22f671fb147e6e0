/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of pruners/ use. */
#ifndef PRUNERS_INTERNAL_H
#define PRUNERS_INTERNAL_H

#include <stddef.h>
#include <stdint.h>

#include "core/pruner.h"
#include "core/spec/space.h"

/* ---- forecast.c: stops a trial whose forecast result is unlikely to be among the
 * best. This is `pruner: auto` wherever the sampler learns from results. */

/* `auto` replaces each report by the best of it and so many earlier ones, so that a
 * spike does not decide. */
#define AUTO_LOOKBACK 2u

/* As pruner_ops.decide. A verdict to stop has the forecast. */
void forecast_decide(const struct prune_view *view, struct prune_verdict *verdict);

/* ---- first_round.c: stops hopeless trials while too few have finished to learn from.
 */

/* Sets the verdict to stop if the trial is far behind the others at that rung, and is
 * not improving. `rung` must not be beyond the trial's newest report. */
void first_round_decide(const struct prune_view *view,
                        const struct rung *rung,
                        struct prune_verdict *verdict);

/* Trials at a rung that it needs, besides the one that is judged. */
#define FIRST_ROUND_PEERS 3u

/* ---- place.c: parameter values on a common scale, for distances between points. */

/* Numbers run from 0 to 1 on the parameter's scale. An unordered choice keeps its
 * index, so different ones are at least 1 apart. NaN (inactive) stays NaN. */
double param_place(const struct param *param, double v);

/* ---- sim_table.c: recorded trainings as the trials of a simulated sweep. Each is used
 * once: a trial gets the unused one that is nearest to the suggested point. Pure. */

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
