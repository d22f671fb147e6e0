/* SPDX-License-Identifier: Apache-2.0 */
/* findings.h – conclusions about a sweep's best trial and its ranges. Pure. */
#ifndef ANALYSIS_FINDINGS_FINDINGS_H
#define ANALYSIS_FINDINGS_FINDINGS_H

#include <stddef.h>
#include <stdint.h>

#include "analysis/analysis.h"
#include "analysis/failures.h"
#include "base/json.h"
#include "core/reduce.h"
#include "core/repeat.h"
#include "core/spec/space.h"
#include "samplers/gp/gp.h"

/* ---- limits.c: how far the range of a parameter can sensibly be widened, judged by
 * its name and its bounds. */

enum side {
    SIDE_LOWER,
    SIDE_UPPER,
    SIDE_NR
};
const char *side_name(enum side side);

/* Whether the parameter is a number or an ordered list with at least three values, and
 * not a fidelity, nor a seed or a fold, whose order means nothing. */
bool limits_apply(const struct space *space, size_t param);

/* An internal value as the number that the program gets. */
double limits_number(const struct param *param, double x);
/* The least or greatest number of the range or list. */
double limits_bound(const struct param *param, enum side side);

/* No wider range makes sense: the bound is 0, or 1 for a count or a probability. */
bool limits_is_natural(const struct param *param, enum side side);

/* The bound of a wider range, or the next item of a longer list. Equal to limits_bound
 * at a natural limit, and when no whole step fits before it. */
double limits_widened(const struct param *param, enum side side);

/* The nearest number with two significant digits on that side of `number`. */
double limits_round(double number, enum side side);

/* ---- bounds.c: parameters whose best value lies on a bound because results improve
 * towards it, and not by accident. */

struct bound {
    size_t param;
    enum side side;
    bool exact;   /* the best trial is on it; else the best trials are near it */
    bool natural; /* a wider range makes no sense */
};

struct bounds {
    struct bound *all; /* owned */
    size_t len;
    /* Those that only the forecasts for pruned trials show. They follow the first
     * `len`. */
    size_t early_len;
    /* The best trial is exactly on a bound in every parameter that has an effect, so
     * the space has no better point. */
    bool cornered;
};

/* `best` is a row of `trials`. */
struct bounds bounds_find(const struct trials *trials, size_t best);
void bounds_fini(struct bounds *bounds);

/* ---- noise.c: how much the result of one point varies, near the best point of a
 * sweep. */

enum noise_source {
    NOISE_UNKNOWN,    /* none was found; there may be too few trials */
    NOISE_REPEATS,    /* measured by further runs of trials */
    NOISE_DUPLICATES, /* measured by trials with the same point */
    NOISE_ESTIMATED,  /* by the scatter of similar trials; may be mere roughness */
    NOISE_SOURCE_NR
};
const char *noise_source_name(enum noise_source source);

struct noise {
    enum noise_source source;
    double deviation; /* of one run; 0: the program is deterministic, or unknown */
    uint32_t freedom; /* degrees of freedom of a measurement; 0: an estimate */
};

/* `repeats` pools the further runs of the best trials, and is preferred when it has
 * any. `best` is a row of `trials`. */
struct noise
noise_find(const struct trials *trials, size_t best, const struct run_noise *repeats);

/* The smallest significant difference between means of a_runs and b_runs runs. */
double noise_margin(const struct noise *noise, uint32_t a_runs, uint32_t b_runs);

/* The noise of several trials, without the erratic ones: those whose runs differ far
 * more than the others', as when one run has collapsed. */
struct noise_pool {
    struct run_noise steady;
    double spread_max; /* of a trial that is not erratic */
};

struct noise_pool noise_pool_make(const struct run_summary *trials, size_t len);
bool noise_is_erratic(const struct noise_pool *pool, const struct run_summary *runs);

/* The noise for comparing two trials: `usual`, but an erratic one brings its own. */
struct noise noise_between(const struct noise *usual,
                           const struct noise_pool *pool,
                           const struct run_summary *a,
                           const struct run_summary *b);

/* Whether two trials have the same values in all parameters but `except` (SIZE_MAX:
 * none). */
bool trials_agree(const struct trials *trials, size_t a, size_t b, size_t except);

/* ---- leaderboard.c: ranks the best trials of a sweep by repeated runs, and tests
 * whether the leader is significantly better.
 *
 * A trial is ranked by its repeats only: its first run may have made it a finalist by
 * chance. */

/* One of the trials that are compared. */
struct finalist {
    json_t *trial;           /* result of the query `show`; only carried along */
    double first;            /* value of the first run */
    double values[RUNS_MAX]; /* of the repeats with a finite result */
    struct run_summary runs; /* summary of `values` */
    uint32_t lost;           /* repeats that failed or have no finite result */
    uint32_t diverged;       /* outliers among `values`; they stay in the mean */
    double missed;           /* constraint violation, as results_missed returns it */
    uint32_t runs_missed;    /* repeats that violate a constraint */
};

struct leaderboard {
    struct finalist finalists[RUNS_MAX];
    size_t len;
    bool maximize;
    struct noise_pool pool; /* of the finalists without a diverged run */
};

/* Counts diverged runs, pools the noise and sorts the finalists, best first. Call it
 * once, before the functions below. */
void leaderboard_sort(struct leaderboard *leaderboard);

/* Whether the finalist's runs vary far more than those of the others. */
bool leaderboard_is_erratic(const struct leaderboard *leaderboard,
                            const struct finalist *finalist);
/* The pooled noise, or the finalist's own if it is erratic. */
struct run_noise leaderboard_noise(const struct leaderboard *leaderboard,
                                   const struct finalist *finalist);
/* Whether the leader is significantly better. Both need at least two repeats. */
bool leaderboard_is_beaten(const struct leaderboard *leaderboard,
                           const struct finalist *finalist);

/* Repeats that failed or diverged. */
uint32_t finalist_failures(const struct finalist *finalist);
/* Whether more repeats failed than succeeded, which is also the rule of `repeats`. */
bool finalist_is_unreliable(const struct finalist *finalist);
bool finalist_has_identical_runs(const struct finalist *finalist);

/* ---- ranges.c: the part of each parameter's range in which the optimum may lie. */

/* With fewer results no range is narrowed and no parameter called flat. */
#define RANGES_TRIALS_MIN 15u

struct range {
    /* Numbers as the program gets them. They are the parameter's bounds where the data
     * excludes nothing, and NaN for what has no order. */
    double low, high;
    bool flat; /* the model has seen enough of it and finds no effect */
};

/* Writes one range for each parameter. `best` is a row of `trials`. `lasting` has a
 * flag for each parameter whose effect is known to outlast the start of a curve, or is
 * NULL. */
void ranges_find(const struct trials *trials,
                 size_t best,
                 const bool *lasting,
                 struct range *ranges_out);

/* ---- learnt.c: linear ranges that act on a log scale, and where training diverges. */

struct learnt {
    struct space space;     /* the trials', with a warp for each such range */
    struct rule divergence; /* a threshold, whose trait is a parameter; or none */
    double least_diverged;  /* the least loss that counts as diverged */
};

struct learnt learnt_find(const struct trials *trials);
void learnt_fini(struct learnt *learnt);

/* ---- rereading.c: whether the best report or a trailing mean clearly selects another
 * trial than the last report does. Curves hold losses: less is better. */

/* Shorter curves do not show their noise. */
#define REREADING_REPORTS_MIN 4u

struct curve_summary {
    size_t window;
    double best;
    double mean;     /* of the last window */
    double progress; /* by how much that improves on the window before, at least 0 */
    double jitter;   /* standard deviation around the trend; NaN: unknown */
};

/* How many reports to average in curves of this length. */
size_t rereading_window(size_t len);
struct curve_summary curve_summarize(const double *losses, size_t len, size_t window);

struct rereading {
    size_t winner; /* 0: the leader remains */
    enum objective_read read;
    double loss, leader_loss; /* by that `read` */
};

/* The first curve is the leader by last reports. `noise` is the standard deviation of
 * the last report between runs, or 0. */
struct rereading
rereading_find(const struct curve_summary *curves, size_t len, double noise);

/* ---- surrogate.c: a Gaussian process of a sweep's results, fitted to draw
 * conclusions.
 *
 * Unlike a sampler's model it prefers explanations with few parameters, and it can be
 * compared with a fit that lacks one parameter or the noise. */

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
    size_t *params;             /* of each dimension */
    struct param_scale *scales; /* of each parameter */
    double *logs;               /* as process.h describes them */
    double cost;                /* of the fit, in nats */
    double *place;              /* scratch */
};

/* The value of a trial with less being better; NaN: it has none. */
double trials_loss(const struct trials *trials, size_t row);
const double *trials_point(const struct trials *trials, size_t row);

/* NULL when there are too few trials, or their results or points are all equal. `best`
 * is a row of `trials`. */
struct surrogate *
surrogate_create(const struct trials *trials, size_t best, enum surrogate_scope scope);
/* The same with a quicker fit, for decisions. Its numbers are off by about a percent.
 */
struct surrogate *surrogate_create_rough(const struct trials *trials,
                                         size_t best,
                                         enum surrogate_scope scope);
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
