/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of samplers/gp/ use. */
#ifndef SAMPLERS_GP_INTERNAL_H
#define SAMPLERS_GP_INTERNAL_H

#include <stddef.h>

#include "core/sampler.h"
#include "samplers/gp/gp.h"

/* ---- augmented_ei.c: augmented expected improvement for noisy results (Huang and
 * others, "Global optimization of stochastic black-box systems via sequential kriging
 * meta-models", 2006).
 *
 * Without it the search keeps sampling the predicted optimum, where one more noisy
 * value adds little. */

/* The log of the factor: 0 without noise, and lower the smaller `deviation` is relative
 * to the noise. `noise` is a variance, for targets with variance 1; *slope_out is the
 * derivative by the deviation. */
double augmented_ei_log_factor(double deviation, double noise, double *slope_out);

/* ---- dense variants: the variants by name, for dense.c and the files that make them.
 */

/* For any processor the program is compiled for. */
extern const struct dense_ops dense_plain;

/* Only on x86-64. */
extern const struct dense_ops dense_avx2;
extern const struct dense_ops dense_avx512;

/* ---- fit_cache.c: hyperparameters that are reused from one suggestion to the next. */

/* The log hyperparameters (process.c) of each objective and constraint, one after the
 * other. They depend only on a prefix of the history, so a replay finds the same.
 * Borrowed from the history. */
const double *fit_cache_get(const struct suggest_request *request,
                            const struct layout *layout);

/* ---- local_search.c: improves a candidate by local search. */

/* Improves a scored candidate. Alternates between BFGS on all continuous parameters and
 * single moves of each other parameter, until neither helps. */
void local_search_from(const struct scorer *scorer,
                       struct gp_candidates *candidates,
                       size_t index);

/* ---- scalarize.c: chooses the direction in which a multi-objective trial should
 * improve.
 */

/* Writes a ray, different for each trial, and how far along it the other trials are
 * predicted to be. `data` has the training set, of which only feasible trials count if
 * there are any, and the open trials. At least one must count. Returns the index of the
 * training trial that is furthest. */
size_t scalarize_objectives(const struct suggest_request *request,
                            const struct training_set *training,
                            const struct dataset *data,
                            const struct process *processes,
                            struct ray *ray_out);

/* ---- search.c: maximizes the acquisition function over a search space. */

struct search {
    struct scorer scorer;
    const double *known; /* points to begin from, beside random ones: rows, which may be
                            of an older space */
    size_t known_len;
    const struct dataset *data;
    size_t stopped; /* see stopped_crowd; 0: no place is closed */
};

/* Writes the best point found that may be suggested; false when there was none. */
bool search_point(const struct search *search, double *x_out);

/* ---- stopped.c: how the Gaussian process uses pruned trials.
 *
 * Their last values come from early steps and say little about the final result. Their
 * target is the prediction from the finished trials, lowered where that is uncertain:
 * the search does not return there, and well-known regions do not change. Where several
 * trials are pruned and none finishes, the model is too optimistic, so they get a
 * typical target instead.
 *
 * They also stay below the best feasible trial, and a region
 * with many of them is excluded whatever the model predicts. */

/* Rows of points: the latest stopped trials, then the latest open ones. */
struct unfinished {
    double *points; /* owned by the caller */
    size_t len;
    size_t stopped; /* number of stopped trials, which come first */
};

struct unfinished stopped_and_open(const struct suggest_request *request);

/* The target of the best feasible trial, which no pruned trial may exceed. HUGE_VAL if
 * there is none, or with several objectives. */
double stopped_ceiling(const struct training_set *training);

/* `data` has the observed points, then `stopped` pruned ones. Returns the targets of
 * all of these; the caller frees them. `ceiling` is stopped_ceiling, or HUGE_VAL for
 * none. */
double *stopped_targets(const struct dataset *data,
                        size_t stopped,
                        const double *logs,
                        double ceiling);

/* Whether nearly all trials around the place were pruned. The last `stopped` observed
 * points are the pruned ones. */
bool stopped_crowd(const struct dataset *data, size_t stopped, const double *place);

/* ---- warp.c: monotonic transforms that make targets roughly standard normal. */

/* Greater targets are better. All must be finite, and len > 0. */
void warp_objective(size_t len, double *targets);

/* The same for one of several objectives: only values far from the best are compressed.
 */
void warp_pareto(size_t len, double *targets);

/* For the slack of a constraint, which is satisfied from 0 on. Returns the image of 0.
 */
double warp_constraint(size_t len, double *slack);

#endif
