/* SPDX-License-Identifier: Apache-2.0 */
/* ensemble.h – combines the models of several samplers. Pure. */
#ifndef SAMPLERS_ENSEMBLE_ENSEMBLE_H
#define SAMPLERS_ENSEMBLE_ENSEMBLE_H

#include <stddef.h>
#include <stdint.h>

#include "core/sampler.h"
#include "samplers/gp/gp.h"

/* ---- ensemble.c: suggestions from an ensemble of Gaussian processes, made for a few
 * dozen noisy trials with choices and irrelevant parameters. One objective, no
 * constraints.
 */

enum {
    ENSEMBLE_PARAMS_MAX = 64 /* a fit takes time in proportion to them */
};

/* Writes the allowed, untried point with the greatest expected improvement that it
 * finds. False: it found none, or the model predicts trials no better than chance. */
bool ensemble_suggest(const struct suggest_request *request, double *x_out);

/* ---- observations.c: the trials of a sweep as inputs and targets of a model. */

/* Numbers have coordinates from 0 to 1. Choices are this far apart, and an inactive
 * parameter lies this far below 0, so that one kernel serves all kinds. */
#define OBSERVATIONS_FAR 50.0

struct observations {
    size_t ended;    /* the first `ended` rows have a target */
    size_t len;      /* the others are queued or running */
    size_t dims;     /* of the layout */
    size_t numbers;  /* the first `numbers` dimensions are numeric */
    struct matrix x; /* one row for each dimension; its stride is the padded `len` */
    double *y;       /* mean 0 and variance 1; greater is better */
    double *noise;   /* variance beyond that of a finished trial's result */
    uint32_t *rows;  /* of the history, for those that ended */
    /* `x` with the fidelity of the next trial; `at` is NULL without one. */
    struct matrix moved;
};

/* Takes the best and the latest of the first `rows` rows of the request's history, at
 * least one of which has a result, and the latest open trials if `with_open`. */
void observations_init(struct observations *data,
                       const struct suggest_request *request,
                       const struct layout *layout,
                       size_t rows,
                       bool with_open);
void observations_fini(struct observations *data);

/* Writes the coordinates of the point x into a column of `out`. */
void observations_encode(const struct layout *layout,
                         const double *x,
                         struct matrix out,
                         size_t column);

/* Whether a column of `points` has the same active parameters as observation i. */
bool observations_same_branch(const struct observations *data,
                              size_t i,
                              struct matrix points,
                              size_t column);

/* Whether a column of `points` is practically one of the observations. */
bool observations_contain(const struct observations *data,
                          struct matrix points,
                          size_t column);

#endif
