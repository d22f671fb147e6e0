/* SPDX-License-Identifier: Apache-2.0 */
/* simulate.h – recorded learning curves replayed through a rule of early stopping: what
 * a sweep would have found, and what it would have cost. Pure: the same request gives
 * the same outcome.
 */
#ifndef PRUNERS_SIMULATE_H
#define PRUNERS_SIMULATE_H

#include <stddef.h>
#include <stdint.h>

#include "core/pruner.h"
#include "core/spec/sweep_spec.h"
#include "pruners/sim_search.h"

/* One whole training as it was recorded. */
struct sim_curve {
    struct curve curve; /* losses; not empty */
    double objective;   /* loss of the whole trial; NaN: it failed */
    double *seconds;    /* since its start, of each report, ascending; NULL: unknown.
                           Owned */
    double *x;          /* its point in the sweep's space; NULL: unknown. Owned */
};

void sim_curve_fini(struct sim_curve *curve);

/* What a sweep takes for the result of a trial with these reports, at least one. */
double
sim_objective(const struct curve *curve, enum objective_read read, bool maximize);

struct sim_request {
    const struct stop_rules *rules; /* len 0: nothing is stopped */
    const struct sim_curve *curves; /* borrowed */
    size_t curves_len;
    bool maximize;            /* the losses are a negated metric */
    enum objective_read read; /* for what the sampler hears of stopped trials */
    uint32_t trials;          /* begun, each curve once, at most curves_len */
    uint32_t parallel;        /* trials at once, at least 1 */
    uint64_t seed;            /* of the order of the curves, and of the sampler */
    const struct sim_sampler *sampler; /* chooses among the curves, which all have
                                            points; NULL: they come in random order */
    const struct sim_outcome *full;    /* of the same request without rules; NULL: not
                                          known yet */
};

struct sim_outcome {
    uint32_t trials, stopped;
    double best;                  /* least objective of a trial that was not
                                     stopped; NaN: there is none */
    double best_full;             /* the same if nothing had been stopped */
    double steps, steps_full;     /* sum over the trials of their last steps */
    double seconds, seconds_full; /* from the first start to the last end; where curves
                                     say no seconds, a step takes one */
};

/* Each slot runs the next trial from its first report to its end or its stop; a report
 * at the same moment as another comes in the order of trials. */
void simulate_run(const struct sim_request *request, struct sim_outcome *outcome_out);

/* Where the trainings of a sweep come from, if not from the curves of a request. */
struct sim_source {
    /* The training of a trial, valid until the sweep is over. x is the suggested point;
     * NULL: there is none. Returning NULL starts no further trial. */
    const struct sim_curve *(*start)(void *ctx, uint32_t trial, const double *x);
    /* The trial has run to its end at that time; may be NULL. */
    void (*finish)(void *ctx, uint32_t trial, double seconds);
    void *ctx;
    double seconds; /* the sweep is cut off then; 0: never */
};

/* One sweep of request->trials trials. The outcome has no figures of a full search. */
void simulate_source(const struct sim_request *request,
                     const struct sim_source *source,
                     struct sim_outcome *outcome_out);

/* (best - best_full) / |best_full|; 0 when it is not worse, infinite when only the full
 * search found one. */
double sim_outcome_gap(const struct sim_outcome *outcome);

#endif
