/* SPDX-License-Identifier: Apache-2.0 */
/* candidates.h – a batch of candidate points and their scores.
 *
 * A candidate also has values for its inactive parameters, since a move may activate
 * them. */
#ifndef SAMPLERS_GP_CANDIDATES_H
#define SAMPLERS_GP_CANDIDATES_H

#include <stddef.h>

#include "core/sampler.h"
#include "samplers/gp/acquisition.h"
#include "samplers/gp/layout.h"
#include "samplers/tpe/success_model.h"

/* Inputs for scoring a candidate. */
struct scorer {
    const struct suggest_request *request;
    const struct layout *layout;
    const struct acquisition *acquisition; /* NULL: the same everywhere */
    const struct success_model *success;
    double log_success_min; /* below it a point is the last resort */
};

/* Subtracted from the score where trials fail; exceeds any difference of acquisition
 * values. */
#define FAILURE_PENALTY 1e9

/* A scorer without an acquisition function, which borrows *success_out. */
struct scorer scorer_of(const struct suggest_request *request,
                        const struct layout *layout,
                        struct success_model *success_out);

struct gp_candidates {
    size_t len, capacity;
    size_t width;  /* parameters */
    double *raw;   /* rows of points … */
    double *x;     /* … the same, pruned */
    double *score; /* -infinite: may not be suggested */
};

void gp_candidates_init(struct gp_candidates *candidates,
                        size_t capacity,
                        size_t width);
void gp_candidates_fini(struct gp_candidates *candidates);

static inline double *gp_candidates_raw(const struct gp_candidates *candidates,
                                        size_t i)
{
    return candidates->raw + i * candidates->width;
}

static inline double *gp_candidates_point(const struct gp_candidates *candidates,
                                          size_t i)
{
    return candidates->x + i * candidates->width;
}

/* Copies the active values of a pruned point to candidate i. */
void gp_candidates_keep(struct gp_candidates *candidates, size_t i, const double *x);

/* Computes x and the score of all candidates from their raw values, which are repaired
 * if they violate a relation. */
void gp_candidates_score(struct gp_candidates *candidates, const struct scorer *scorer);

/* The best one, the first of equals; len > 0. */
size_t gp_candidates_best(const struct gp_candidates *candidates);

#endif
