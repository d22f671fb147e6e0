/* SPDX-License-Identifier: Apache-2.0 */
/* forecast.c – forecasts a trial's result from its curve and its parameters.
 *
 * Curves are compared after equal numbers of reports, so it does not matter where steps
 * start or what they count. A small Gaussian process, fitted to finished trials, maps a
 * curve's level, its recent progress and the trial's parameters to its result. The
 * parameters let it learn that a low learning rate or a long schedule starts slowly and
 * ends well. All values are normal scores of their ranks, so their scale and a few
 * diverged trials do no harm. */
#include "pruners/internal.h"

#include <math.h>

#include "base/cholesky.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "pruners/pruners.h"

enum {
    /* The first trials show how poor curves end, the latest how those near by do. */
    FIRST_MAX = 12,
    PEERS_MAX = 48,
    ALIKE_MIN = 2, /* finished trials with each of a trial's choices */
    /* When none of so many trials has finished, one in SPARED_EVERY may. */
    DROUGHT = 12,
    SPARED_EVERY = 4
};

/* Shares of the reports of a whole trial between which it may be stopped. */
#define EARLIEST 0.07
#define LATEST   0.8
/* A trial is stopped when its forecast is so many deviations behind the best
 * TARGET_SHARE of the finished trials. */
#define TARGET_SHARE 0.25
#define DEVIATIONS   1.4
/* The prior: the result follows the level by LEVEL_SLOPE, and the rest has these
 * variances, in units of that of the noise. */
#define LEVEL_SLOPE       0.7
#define CONSTANT_VARIANCE 1.0
#define LEVEL_VARIANCE    1.0
#define PROGRESS_VARIANCE 0.5
#define PARAMS_VARIANCE   3.0
#define NOISE_PRIOR       0.2
#define NOISE_PRIOR_COUNT 3.0

/* Finished trials, and behind them the one that is judged. */
struct peers {
    size_t len; /* without that one */
    size_t dims;
    const struct curve *curves[PEERS_MAX];
    double losses[PEERS_MAX];
    double results[PEERS_MAX]; /* scores of the losses */
    double levels[PEERS_MAX + 1];
    double progress[PEERS_MAX + 1];
    double *places; /* rows of `dims` */
};

/* ---- features ---- */

/* Looks are at 1, 2, 3, 4, 6, 8, 12, 16, 24, … reports. */
static bool is_look(size_t reports)
{
    while (reports > 3 && reports % 2 == 0) {
        reports /= 2;
    }
    return reports <= 3;
}

/* The mean of the last eighth of so many reports, or of all if the curve is shorter. */
static double level_at(const struct curve *curve, size_t reports, size_t lookback)
{
    size_t end = MIN_OF(reports, curve->len);
    size_t len = 1 + end / 8;
    double mean = 0;
    for (size_t i = end - len; i < end; i++) {
        mean += curve_recent_best(curve, i, lookback) / (double)len;
    }
    return isnan(mean) ? HUGE_VAL : mean;
}

/* Equal values share their rank. */
static void to_scores(const double *values, size_t len, double *scores_out)
{
    for (size_t i = 0; i < len; i++) {
        double below = 0;
        for (size_t j = 0; j < len; j++) {
            below += values[j] < values[i] ? 1 : values[j] > values[i] ? 0 : 0.5;
        }
        scores_out[i] = rng_normal_quantile(below / (double)len);
    }
}

/* An inactive parameter is at least 1 from every value. */
static bool
set_places(const struct prune_view *view, uint32_t trial, double *places_out)
{
    bool comparable = view->point_of(view->points, trial, places_out);
    for (size_t p = 0; p < view->space->len && comparable; p++) {
        double place = param_place(&view->space->params[p], places_out[p]);
        places_out[p] = isnan(place) ? -1 : place;
    }
    return comparable;
}

/* Adds the i-th finished trial, if it has a curve and can be compared. */
static void add_peer(struct peers *peers, const struct prune_view *view, size_t i)
{
    if (view->finished[i]->len > 1
        && set_places(view, view->finished_trials[i],
                      peers->places + peers->len * peers->dims)) {
        peers->curves[peers->len] = view->finished[i];
        peers->losses[peers->len++] = view->finished_losses[i];
    }
}

static void choose_peers(struct peers *peers, const struct prune_view *view)
{
    size_t first = 0;
    while (first < view->finished_len && peers->len < FIRST_MAX) {
        add_peer(peers, view, first++);
    }
    for (size_t i = view->finished_len; i > first && peers->len < PEERS_MAX; i--) {
        add_peer(peers, view, i - 1);
    }
}

static void describe(struct peers *peers, const struct curve *own, size_t lookback)
{
    double now[PEERS_MAX + 1];
    double before[PEERS_MAX + 1];
    for (size_t i = 0; i <= peers->len; i++) {
        const struct curve *curve = i < peers->len ? peers->curves[i] : own;
        now[i] = level_at(curve, own->len, lookback);
        before[i] = level_at(curve, (own->len + 1) / 2, lookback);
    }
    to_scores(peers->losses, peers->len, peers->results);
    to_scores(now, peers->len + 1, peers->levels);
    to_scores(before, peers->len + 1, peers->progress);
    for (size_t i = 0; i <= peers->len; i++) {
        peers->progress[i] -= peers->levels[i];
    }
}

/* ---- the forecast ---- */

static double covariance(const struct peers *peers, size_t a, size_t b)
{
    double alike = 0;
    for (size_t p = 0; p < peers->dims; p++) {
        double apart = fmin(1, fabs(peers->places[a * peers->dims + p]
                                    - peers->places[b * peers->dims + p]));
        alike += (1 - apart) / (double)peers->dims;
    }
    return CONSTANT_VARIANCE + LEVEL_VARIANCE * peers->levels[a] * peers->levels[b]
           + PROGRESS_VARIANCE * peers->progress[a] * peers->progress[b]
           + PARAMS_VARIANCE * alike + (a == b ? 1 : 0);
}

struct score {
    double mean, deviation;
};

/* The last row of the Cholesky factor over all trials has the conditional distribution
 * of the one that is judged. */
static struct score predict(const struct peers *peers)
{
    size_t n = peers->len + 1;
    double factor[(PEERS_MAX + 1) * (PEERS_MAX + 1)];
    double z[PEERS_MAX + 1];
    for (size_t i = 0; i < n; i++) {
        for (size_t j = 0; j <= i; j++) {
            factor[i * n + j] = covariance(peers, i, j);
        }
    }
    cholesky_factor(n, factor, z);
    double squares = NOISE_PRIOR * NOISE_PRIOR_COUNT;
    for (size_t i = 0;; i++) {
        const double *row = factor + i * n;
        double mean = LEVEL_SLOPE * peers->levels[i];
        for (size_t j = 0; j < i; j++) {
            mean += row[j] * z[j];
        }
        if (i == peers->len) {
            double noise = sqrt(squares / ((double)i + NOISE_PRIOR_COUNT));
            return (struct score){ mean, row[i] * noise };
        }
        z[i] = (peers->results[i] - mean) / row[i];
        squares += z[i] * z[i];
    }
}

/* The loss with that score, interpolated between the finished trials. */
static double loss_at(const struct peers *peers, double score)
{
    size_t below = peers->len;
    size_t above = peers->len;
    for (size_t i = 0; i < peers->len; i++) {
        double here = peers->results[i];
        if (here <= score && (below == peers->len || here > peers->results[below])) {
            below = i;
        } else if (here > score
                   && (above == peers->len || here < peers->results[above])) {
            above = i;
        }
    }
    if (below == peers->len || above == peers->len || !isfinite(peers->losses[above])) {
        return peers->losses[below < peers->len ? below : above];
    }
    double share = (score - peers->results[below])
                   / (peers->results[above] - peers->results[below]);
    return (1 - share) * peers->losses[below] + share * peers->losses[above];
}

/* The score that a trial has to reach. With noise, one that is nearly as good as the
 * best trial may be truly better, and the sampler learns most from such trials. */
static double target_of(const struct peers *peers)
{
    double rank = fmax(2, TARGET_SHARE * (double)peers->len);
    double target = rng_normal_quantile((rank - 0.5) / (double)peers->len);
    double best = HUGE_VAL;
    for (size_t i = 0; i < peers->len; i++) {
        best = fmin(best, peers->results[i]);
    }
    return fmax(target, best); /* several may share the first rank */
}

static bool is_due(const struct peers *peers, size_t reports)
{
    double mean = 0;
    double longest = 0;
    for (size_t i = 0; i < peers->len; i++) {
        mean += (double)peers->curves[i]->len / (double)peers->len;
        longest = fmax(longest, (double)peers->curves[i]->len);
    }
    return peers->len >= AUTO_FINISHED_MIN && (double)reports >= EARLIEST * mean
           && (double)reports <= LATEST * longest;
}

/* The curves of one model family or optimizer say little about those of another. */
static bool has_new_choice(const struct peers *peers, const struct space *space)
{
    const double *own = peers->places + peers->len * peers->dims;
    for (size_t p = 0; p < space->len; p++) {
        size_t alike = 0;
        for (size_t i = 0; i < peers->len; i++) {
            alike += fabs(peers->places[i * peers->dims + p] - own[p]) < 0.5 ? 1 : 0;
        }
        if (space->params[p].kind == PARAM_CHOICE && !space->params[p].ordered
            && alike < ALIKE_MIN) {
            return true;
        }
    }
    return false;
}

/* The worst result that the trial can still have. Where no result is worse than its
 * trial's best report, as with `objective.read: best`, that is its best report. */
static double worst_possible(const struct peers *peers, const struct curve *own)
{
    for (size_t i = 0; i < peers->len; i++) {
        const struct curve *curve = peers->curves[i];
        if (peers->losses[i] > curve_least(curve, 0, curve->len)) {
            return HUGE_VAL;
        }
    }
    return curve_least(own, 0, own->len);
}

/* The best result that a finished trial makes plausible: its own if it was no better at
 * this point, and otherwise its own plus the lead that it had. Ranks cannot see how far
 * behind a trial is. `worst_out` gets the worst level of those trials at this point. */
static double best_plausible(const struct peers *peers,
                             const struct prune_view *view,
                             double *worst_out)
{
    size_t reports = view->own->len;
    double own = level_at(view->own, reports, AUTO_LOOKBACK);
    double best = HUGE_VAL;
    *worst_out = -HUGE_VAL;
    for (size_t i = 0; i < peers->len; i++) {
        double level = level_at(peers->curves[i], reports, AUTO_LOOKBACK);
        best = fmin(best, peers->losses[i] + fmax(0, own - level));
        *worst_out = fmax(*worst_out, level);
    }
    return best;
}

static void bound_forecast(const struct peers *peers,
                           const struct prune_view *view,
                           struct prune_verdict *verdict)
{
    double worst_level = 0;
    double plausible = best_plausible(peers, view, &worst_level);
    if (level_at(view->own, view->own->len, AUTO_LOOKBACK) > worst_level) {
        verdict->threshold = worst_level;
    } else {
        /* The curves may be of another metric than the results. */
        plausible = fmin(plausible, loss_at(peers, HUGE_VAL));
    }
    verdict->forecast = fmax(verdict->forecast, plausible);
}

/* A rule that stops every trial never finds out that it is wrong. */
static bool is_spared(const struct prune_view *view)
{
    return view->finished_len > 0 && view->trial % SPARED_EVERY == 0
           && view->trial > view->finished_trials[view->finished_len - 1] + DROUGHT;
}

void forecast_decide(const struct prune_view *view, struct prune_verdict *verdict)
{
    if (!is_look(view->own->len) || is_spared(view)) {
        return;
    }
    size_t dims = view->space->len;
    double *AUTO_FREE places = mem_alloc_array((PEERS_MAX + 1) * dims, sizeof *places);
    struct peers peers = { .dims = dims, .places = places };
    choose_peers(&peers, view);
    if (!is_due(&peers, view->own->len)
        || !set_places(view, view->trial, places + peers.len * dims)
        || has_new_choice(&peers, view->space)) {
        return;
    }
    describe(&peers, view->own, AUTO_LOOKBACK);
    struct score score = predict(&peers);
    verdict->value = view->own->losses[view->own->len - 1];
    verdict->compared = (uint32_t)peers.len;
    double target = target_of(&peers);
    double worst = worst_possible(&peers, view->own);
    verdict->stop = score.mean - DEVIATIONS * score.deviation > target
                    && worst >= loss_at(&peers, target);
    verdict->forecast = loss_at(&peers, score.mean);
    if (verdict->stop) {
        bound_forecast(&peers, view, verdict);
    }
    if (worst <= verdict->forecast) { /* the trial has already reported that result */
        verdict->forecast = worst;
        verdict->threshold = (double)NAN;
    }
    verdict->has_forecast = verdict->stop && isfinite(verdict->forecast);
}
