/* SPDX-License-Identifier: Apache-2.0 */
/* candidates.h – points of a space that are compared by what they promise.
 *
 * A spot has a value for every parameter, so that those that a move makes active have
 * one. */
#ifndef SAMPLERS_GP_CANDIDATES_H
#define SAMPLERS_GP_CANDIDATES_H

#include <stddef.h>

#include "core/sampler.h"
#include "samplers/gp/acquisition.h"
#include "samplers/gp/layout.h"
#include "samplers/tpe/success_model.h"

/* What a spot is judged by. */
struct judge {
    const struct suggest_request *request;
    const struct layout *layout;
    const struct promise *promise; /* NULL: all promise the same */
    const struct chance *chance;   /* to end well */
    double chance_least; /* its logarithm: with less a point is the last resort */
};

/* What a spot is worth less where trials fail; more than promises differ. */
#define SPOTS_HOPELESS 1e9

/* A judge without a promise, which borrows *chance_out. */
struct judge judge_of(const struct suggest_request *request,
                      const struct layout *layout,
                      struct chance *chance_out);

struct spots {
    size_t len, room;
    size_t width;  /* parameters */
    double *raw;   /* rows of points … */
    double *x;     /* … the same, pruned */
    double *worth; /* -infinite: may not be suggested */
};

void spots_init(struct spots *spots, size_t room, size_t width);
void spots_fini(struct spots *spots);

static inline double *spots_raw(const struct spots *spots, size_t i)
{
    return spots->raw + i * spots->width;
}

static inline double *spots_point(const struct spots *spots, size_t i)
{
    return spots->x + i * spots->width;
}

/* Spot i takes over the values of a pruned point. */
void spots_keep(struct spots *spots, size_t i, const double *x);

/* Fills in x and worth of all from their raw values, which change if parameters are
 * related and that does not hold. */
void spots_judge(struct spots *spots, const struct judge *judge);

/* The best one, the first of equals; len > 0. */
size_t spots_best(const struct spots *spots);

#endif
