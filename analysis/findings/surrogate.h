/* SPDX-License-Identifier: Apache-2.0 */
/* surrogate.h – a Gaussian process of a sweep's results, fitted to draw conclusions.
 *
 * Unlike a sampler's model it prefers explanations with few parameters, and it can be
 * compared with a fit that lacks one parameter or the noise. */
#ifndef ANALYSIS_FINDINGS_SURROGATE_H
#define ANALYSIS_FINDINGS_SURROGATE_H

#include "analysis/table.h"
#include "samplers/gp/process.h"

/* Trials that a fit needs, and the most that it uses. */
#define SURROGATE_TRIALS_MIN 8u
#define SURROGATE_TRIALS_MAX 96u

/* Which trials are used. */
enum surrogate_scope {
    SURROGATE_LOCAL,  /* finished ones, those nearest to the best */
    SURROGATE_GLOBAL, /* stopped ones too: the best, and an even sample of the others */
    SURROGATE_GOOD    /* the same of the better half */
};

/* The process models y = (f(loss - least) - mean) / deviation. f(d) is d when offset is
 * 0, and log(d + offset) otherwise. */
struct surrogate_warp {
    double least, offset, mean, deviation;
};

struct surrogate {
    const struct trials *trials; /* borrowed */
    size_t best;                 /* a row of `trials` */
    size_t len, dims;
    uint32_t rows[SURROGATE_TRIALS_MAX]; /* of `trials` */
    double losses[SURROGATE_TRIALS_MAX];
    double y[SURROGATE_TRIALS_MAX];
    struct surrogate_warp warp;
    struct dataset data;
    struct process process;
    /* private: */
    size_t *params;       /* of each dimension */
    struct scale *scales; /* of each parameter */
    double *logs;         /* as process.h describes them */
    double cost;          /* of the fit, in nats */
    double *place;        /* scratch */
};

/* The value of a trial with less being better; NaN: it has none. */
double trials_loss(const struct trials *trials, size_t row);
const double *trials_point(const struct trials *trials, size_t row);

/* NULL when there are too few trials, or their results or points are all equal. `best`
 * is a row of `trials`. */
struct surrogate *
surrogate_create(const struct trials *trials, size_t best, enum surrogate_scope scope);
void surrogate_destroy(struct surrogate *surrogate);
void surrogate_cleanup(struct surrogate **surrogate);
#define AUTO_SURROGATE CLEANUP(surrogate_cleanup)

/* The posterior at a point of the space, on the scale of y: less is better. */
struct gp_prediction surrogate_at(const struct surrogate *surrogate, const double *x);

/* How much worse the results are explained without the parameter, or without noise, as
 * the logarithm of a likelihood ratio. Near or below 0: they do not need it. */
double surrogate_effect_evidence(const struct surrogate *surrogate, size_t param);
double surrogate_noise_evidence(const struct surrogate *surrogate);

/* Whether finished trials alone show an effect of the parameter, or no stopped ones
 * were used. A parameter such as warm-up changes early values, and thereby the
 * forecasts for stopped trials, without changing any final value. */
bool surrogate_effect_is_final(const struct surrogate *surrogate, size_t param);

/* The standard deviation of the fitted noise near the best value, as a loss. */
double surrogate_noise(const struct surrogate *surrogate);

#endif
