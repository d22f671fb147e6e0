/* SPDX-License-Identifier: Apache-2.0 */
/* auto.c – the rule that needs no options: chooses early in a trial's life, by what it
 * learns from finished trials, and lets the chosen ones run to their end.
 * Owns nothing. Knows rung entries of all trials and the curves of finished ones. Does
 * not know how long the trial itself will be.
 *
 * Where the sampler learns from results, forecast.c decides instead: a sampler avoids
 * the region of a trial that was stopped, so stopping a slow starter costs far more.
 *
 * Rungs are the powers of two of the step. At each, a trial's value is read off its
 * curve between two reports, so that trials are compared at equal cost whatever their
 * reports' spacing; only the last rung that a report passes is judged. The length of a
 * trial is the mean of the finished ones.
 *
 * - From FIRST to EARLY of a length the best KEEP go on. Where one of the TOP best
 *   finished trials would have been stopped by that, the cut is loosened until it would
 *   not have been, to at most KEEP_MOST: early ranks are believed as far as they held.
 * - From there to LATE of a length a rung stops only what exceeds the QUOTA of all
 *   trials. Late in its life a curve is shaped by its schedule: to compare a long trial
 *   with a short one there stops the wrong one.
 * - Where trials from the worse half of a rung ended better than those from its better
 *   half, curves cross. That rung and all later ones then let more pass, up to all.
 * - A finished trial counts only at rungs that lie in the first 1/LIFE of its life, for
 *   the same reason.
 * - The first AUTO_PIONEERS and a share of the others, by their number, are not judged
 *   at all: from them the rule learns what it would have missed.
 * - While no trial has finished, the better half goes on at each rung, from a trial's
 *   SETTLED-th report on.
 *
 * Until a few trials have finished, first_round.c also stops hopeless ones, with any
 * sampler. */
#include <limits.h>
#include <math.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/sort.h"
#include "pruners/internal.h"
#include "pruners/pruners.h"

enum {
    MAX,
    EXPLORE
};
enum {
    TOP = 5,
    SETTLED = 4,
    EVIDENCE_MIN = 4,  /* trials at a rung from which crossing is judged … */
    EVIDENCE_MAX = 512 /* … and the most that are read, to bound the time */
};

/* Shares of a trial's length. */
#define FIRST 0.02
#define EARLY 0.2
#define LATE  0.7
/* Shares of the trials at a rung. */
#define KEEP      0.3
#define KEEP_MOST 0.45
#define MARGIN    0.05 /* worse than the best finished trials, and still good */
/* The relative gain of slow starters at which every trial passes. */
#define CROSSING_GAIN 0.01
/* Share of all trials. */
#define QUOTA    0.06
#define LIFE     3.0
#define STEP_MAX 1e15

static const struct option_def options[] = {
    { .name = "max",
      .kind = OPTION_INT,
      .low = 0,
      .high = STEP_MAX,
      .summary = "steps of a full trial; 0: learned from finished trials" },
    { .name = "explore",
      .kind = OPTION_FLOAT,
      .preset = 0.02,
      .low = 0,
      .high = 1,
      .summary = "fraction of trials that are never pruned" },
};

/* ---- lengths and values ---- */

static double last_step(const struct curve *curve)
{
    return curve->len > 0 ? (double)curve->steps[curve->len - 1] : 0;
}

/* Steps of a whole trial; 0: not known. */
static double length_of(const struct prune_view *view)
{
    double sum = 0;
    size_t known = 0;
    if (view->rule->options[MAX] > 0) {
        return view->rule->options[MAX];
    }
    for (size_t i = 0; i < view->finished_len; i++) {
        sum += last_step(view->finished[i]);
        known += view->finished[i]->len > 0 ? 1u : 0u;
    }
    return known > 0 ? sum / (double)known : 0;
}

/* The loss at that step, on the line between the reports around it. */
static double loss_at(const struct curve *curve, double step)
{
    size_t low = 0;
    size_t high = curve->len - 1;
    if (step <= (double)curve->steps[0]) {
        return curve->losses[0];
    }
    if (step >= (double)curve->steps[high]) {
        return curve_recent_best(curve, high, AUTO_LOOKBACK);
    }
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if ((double)curve->steps[middle] <= step) {
            low = middle;
        } else {
            high = middle;
        }
    }
    double from = (double)curve->steps[low];
    double share = (step - from) / ((double)curve->steps[high] - from);
    double before = curve_recent_best(curve, low, AUTO_LOOKBACK);
    double after = curve_recent_best(curve, high, AUTO_LOOKBACK);
    return before + share * (after - before);
}

/* Rungs also fail where steps start so late that no power of two falls early in a
 * trial, as when all continue one checkpoint. */
static bool uses_forecast(const struct prune_view *view)
{
    const struct curve *first = view->finished_len > 0 ? view->finished[0] : NULL;
    bool starts_late = first != NULL && first->len > SETTLED
                       && (double)first->steps[0] > EARLY * last_step(first);
    return view->sampler_learns || starts_late;
}

/* True for the same trials whatever happens. */
static bool is_never_pruned(const struct prune_view *view)
{
    uint64_t mixed = ((uint64_t)view->trial + 1) * 0x9e3779b97f4a7c15u;
    mixed = (mixed ^ mixed >> 30) * 0xbf58476d1ce4e5b9u;
    mixed = (mixed ^ mixed >> 27) * 0x94d049bb133111ebu;
    mixed ^= mixed >> 31;
    return ldexp((double)(mixed >> 11), -53) < view->rule->options[EXPLORE];
}

static bool is_explorer(const struct prune_view *view)
{
    return (view->trial < AUTO_PIONEERS && !uses_forecast(view))
           || is_never_pruned(view);
}

/* ---- rungs ---- */

static struct rung_key key_of(const struct prune_view *view, uint16_t number)
{
    return (struct rung_key){ .leaf = view->rule->leaf, .number = number };
}

static uint16_t rung_below(int64_t step)
{
    uint16_t number = 0;
    while (number < 62 && step >> (number + 1) > 0) {
        number++;
    }
    return number;
}

/* Enters the trial at the rungs that it passed; gives whether there are any. A first
 * report enters the last only. */
static bool enter(const struct prune_view *view, struct prune_verdict *verdict)
{
    const struct curve *own = view->own;
    uint16_t reached = rung_below(own->steps[own->len - 1]);
    uint16_t number = own->len > 1 ? rung_below(own->steps[0]) : reached;
    for (; number <= reached; number++) {
        struct rung_key key = key_of(view, number);
        const struct rung *rung = rung_table_find(view->rungs, key);
        bool known = rung != NULL && rung_has(rung, view->trial);
        if (!known && verdict->reached_len < PRUNE_RUNGS_MAX) {
            double loss = loss_at(own, ldexp(1, number));
            verdict->reached[verdict->reached_len++] =
                (struct prune_rung){ .key = key,
                                     .loss = isnan(loss) ? HUGE_VAL : loss };
            verdict->rung = number;
        }
    }
    return verdict->rung >= 0;
}

static bool has_finished(const struct prune_view *view, uint32_t trial)
{
    for (size_t i = 0; i < view->finished_len && i < EVIDENCE_MAX; i++) {
        if (view->finished_trials[i] == trial) {
            return true;
        }
    }
    return false;
}

/* Whether the trial was in the worse half of the first trials at the rung. */
static bool was_behind(const struct rung *rung, uint32_t trial)
{
    double first[2 * AUTO_PIONEERS];
    double own = -HUGE_VAL;
    size_t len = 0;
    for (; len < rung->entries.len && len < ARRAY_LEN(first); len++) {
        first[len] = rung->entries.ptr[len].loss;
        own = rung->entries.ptr[len].trial == trial ? first[len] : own;
    }
    return len > 0 && own > losses_kth(first, len, (len - 1) / 2);
}

/* A pioneer that fell behind and got no further, as when the first round stopped it.
 * Returns the last rung that it reached, or -1 for any other trial. */
static int dropped_at(const struct prune_view *view, uint32_t trial)
{
    if (view->like_optuna || view->finished_len == 0 || has_finished(view, trial)) {
        return -1;
    }
    int last = rung_below((int64_t)last_step(view->finished[0]));
    for (int number = last; number >= 0; number--) {
        const struct rung *rung =
            rung_table_find(view->rungs, key_of(view, (uint16_t)number));
        if (rung != NULL && rung_has(rung, trial)) {
            return number < last && was_behind(rung, trial) ? number : -1;
        }
    }
    return -1;
}

/* Pioneers that were dropped before that rung. They are the sample from which `auto`
 * learns, so without its worst members slow starters would look better than they are.
 */
static size_t dropped_before(const struct prune_view *view, int number)
{
    size_t count = 0;
    for (uint32_t trial = 0; trial < AUTO_PIONEERS; trial++) {
        int reached = dropped_at(view, trial);
        count += reached >= 0 && reached < number ? 1u : 0u;
    }
    return count;
}

/* All that reached the rung before, but for those that were near their end there.
 * Dropped pioneers take the last places. */
static struct prune_field field_at(const struct prune_view *view, uint16_t number)
{
    const struct rung *rung = rung_table_find(view->rungs, key_of(view, number));
    size_t entries = rung != NULL ? rung->entries.len : 0;
    struct prune_field field = {
        .key = key_of(view, number),
        .losses = mem_alloc_array(entries + AUTO_PIONEERS + 1, sizeof(double)),
    };
    for (size_t i = 0; i < entries; i++) {
        if (rung->entries.ptr[i].trial >= field.newest) {
            field.newest = rung->entries.ptr[i].trial + 1;
        }
    }
    AUTO_FREE bool *is_short = mem_alloc_array(field.newest + 1, sizeof *is_short);
    for (size_t i = 0; i < view->finished_len; i++) {
        if (view->finished_trials[i] < field.newest) {
            is_short[view->finished_trials[i]] =
                last_step(view->finished[i]) < LIFE * ldexp(1, number);
        }
    }
    for (size_t i = 0; i < entries; i++) {
        if (!is_short[rung->entries.ptr[i].trial]) {
            field.losses[field.len++] = rung->entries.ptr[i].loss;
        }
    }
    for (size_t i = dropped_before(view, number); i > 0; i--) {
        field.losses[field.len++] = HUGE_VAL;
    }
    return field;
}

/* ---- how many go on ---- */

/* The next best finished trial behind one of loss `behind`; finished_len: none. */
static size_t next_best(const struct prune_view *view, double behind)
{
    size_t best = view->finished_len;
    for (size_t i = 0; i < view->finished_len; i++) {
        double loss = view->finished_losses[i];
        if (loss > behind
            && (best == view->finished_len || loss < view->finished_losses[best])) {
            best = i;
        }
    }
    return best;
}

/* The share of the field that had to go on for the best finished trials to be in it. */
static double share_of_best(const struct prune_view *view,
                            const struct prune_field *field,
                            double step)
{
    double share = 0;
    double loss = -HUGE_VAL;
    for (size_t n = 0; n < TOP && n < view->finished_len / 3; n++) {
        size_t best = next_best(view, loss);
        if (best == view->finished_len) {
            break;
        }
        loss = view->finished_losses[best];
        if (last_step(view->finished[best]) < LIFE * step) {
            continue;
        }
        double there = loss_at(view->finished[best], step);
        size_t better = 0;
        for (size_t i = 0; i < field->len; i++) {
            better += field->losses[i] < there ? 1u : 0u;
        }
        share = fmax(share, (double)better / (double)(field->len + 1));
    }
    return share;
}

/* By how much the best finished trial from the worse half of the rung beat those from
 * its better half, relative to its result. Far more of the better half finish, so it is
 * compared with the one of the same quantile, not with their best. */
static double gain_of_slow(const struct prune_view *view, uint16_t number)
{
    const struct rung *rung = rung_table_find(view->rungs, key_of(view, number));
    double step = ldexp(1, number);
    double entries[EVIDENCE_MAX];
    double fast[EVIDENCE_MAX];
    double slow[EVIDENCE_MAX];
    size_t len = 0;
    size_t fast_len = 0;
    size_t slow_len = 0;
    for (; rung != NULL && len < rung->entries.len && len < EVIDENCE_MAX; len++) {
        entries[len] = rung->entries.ptr[len].loss;
    }
    if (len < EVIDENCE_MIN) {
        return 0;
    }
    double middle = losses_kth(entries, len, len / 2);
    for (size_t i = 0; i < view->finished_len && i < EVIDENCE_MAX; i++) {
        double result = view->finished_losses[i];
        if (last_step(view->finished[i]) < LIFE * step || !isfinite(result)) {
            continue;
        }
        if (loss_at(view->finished[i], step) <= middle) {
            fast[fast_len++] = result;
        } else {
            slow[slow_len++] = result;
        }
    }
    if (fast_len == 0 || slow_len == 0) {
        return 0;
    }
    size_t rank = fast_len / (slow_len + dropped_before(view, INT_MAX));
    rank = rank < fast_len ? rank : fast_len - 1;
    double best = losses_least(slow, slow_len);
    double gain = losses_kth(fast, fast_len, rank) - best;
    /* Beside an error rate near 0 every difference would look large. */
    double scale = fmax(fabs(best), fabs(losses_kth(slow, slow_len, slow_len / 2)));
    return gain > 0 ? gain / scale : 0;
}

/* The share that passes because curves cross. Slow starters that passed one rung are
 * still behind at the next, where too few of them have been seen to show it. */
static double
share_for_crossing(const struct prune_view *view, double step, double length)
{
    double gain = 0;
    for (uint16_t number = 0; ldexp(1, number) <= step; number++) {
        if (ldexp(1, number) >= FIRST * length) {
            gain = fmax(gain, gain_of_slow(view, number));
        }
    }
    return fmin(1, gain / CROSSING_GAIN);
}

/* Sets the share of the field that passes by the evidence of the finished trials; the
 * same for every trial at the rung. */
static void
look_back(const struct prune_view *view, struct prune_field *field, double step)
{
    field->length = length_of(view);
    if (step >= FIRST * field->length && step <= EARLY * field->length) {
        field->share =
            fmin(fmax(share_of_best(view, field, step) + MARGIN, KEEP), KEEP_MOST);
    }
    if (step <= LATE * field->length) {
        field->share =
            fmax(field->share, share_for_crossing(view, step, field->length));
    }
}

/* How many of the field and the trial itself go on from the rung. */
static double
places(const struct prune_view *view, const struct prune_field *field, double step)
{
    double length = field->length;
    double all = (double)(field->len + 1);
    uint32_t trials = view->trial < field->newest ? field->newest : view->trial + 1;
    if (length <= 0) {
        return view->own->len < SETTLED ? all : all / 2;
    }
    if (step < FIRST * length || step > LATE * length) {
        return all;
    }
    if (step > EARLY * length) {
        return fmax(QUOTA * trials, all * field->share);
    }
    return all * field->share;
}

/* The worst loss with which a trial of this loss still goes on; HUGE_VAL: any. */
static double threshold_at(const struct prune_view *view,
                           struct prune_field *field,
                           double step,
                           double own)
{
    look_back(view, field, step);
    double goes_on = ceil(places(view, field, step));
    field->losses[field->len] = own;
    if (goes_on > (double)field->len) {
        return HUGE_VAL;
    }
    return losses_kth(field->losses, field->len + 1,
                      goes_on > 1 ? (size_t)goes_on - 1 : 0);
}

static void decide_at_rung(const struct prune_view *view, struct prune_verdict *verdict)
{
    uint16_t number = (uint16_t)verdict->rung;
    struct prune_field field = field_at(view, number);
    verdict->value = verdict->reached[verdict->reached_len - 1].loss;
    verdict->compared = (uint32_t)field.len;
    verdict->threshold = threshold_at(view, &field, ldexp(1, number), verdict->value);
    verdict->stop = verdict->value > verdict->threshold;
    mem_free(field.losses);
}

/* Compares at the last rung that enough others have reached: the trial may be ahead of
 * them in steps. */
static void decide_in_first_round(const struct prune_view *view,
                                  struct prune_verdict *verdict)
{
    const struct curve *own = view->own;
    for (int number = rung_below(own->steps[own->len - 1]); number >= 0; number--) {
        const struct rung *rung =
            rung_table_find(view->rungs, key_of(view, (uint16_t)number));
        if (rung != NULL
            && rung->entries.len - (rung_has(rung, view->trial) ? 1 : 0)
                   >= FIRST_ROUND_PEERS) {
            first_round_decide(view, rung, verdict);
            return;
        }
    }
}

static void decide(const struct prune_view *view, struct prune_verdict *verdict)
{
    if (isnan(curve_last(view->own))) {
        return; /* what is not a number ends the trial without us */
    }
    bool is_first_round = view->finished_len < AUTO_FINISHED_MIN;
    bool forecasts = uses_forecast(view);
    bool entered = (is_first_round || !forecasts) && enter(view, verdict);
    if (!is_explorer(view) && forecasts) {
        forecast_decide(view, verdict);
    } else if (!is_explorer(view) && entered) {
        decide_at_rung(view, verdict);
    }
    if (is_first_round && !verdict->stop && !is_never_pruned(view)) {
        decide_in_first_round(view, verdict);
    }
}

static size_t rungs(const struct stop_rule *rule,
                    uint16_t bracket,
                    int64_t longest,
                    int64_t *steps_out,
                    size_t max)
{
    double length = rule->options[MAX] > 0 ? rule->options[MAX] : (double)longest;
    size_t len = 0;
    for (int number = 0; number < 63 && len < max && bracket == 0; number++) {
        double step = ldexp(1, number);
        if (step >= FIRST * length && step <= LATE * length) {
            steps_out[len++] = (int64_t)step;
        }
    }
    return len;
}

/* Sorted, so that each further trial finds its place at once. */
static const struct prune_field *
remember(const struct prune_view *view, struct prune_memo *memo, uint16_t number)
{
    struct rung_key key = key_of(view, number);
    for (size_t i = 0; i < memo->fields.len; i++) {
        const struct prune_field *known = &memo->fields.ptr[i];
        if (known->key.leaf == key.leaf && known->key.number == key.number) {
            return known;
        }
    }
    struct prune_field field = field_at(view, number);
    look_back(view, &field, ldexp(1, number));
    sort_doubles(field.losses, field.len);
    vec_push(&memo->fields, field);
    return &memo->fields.ptr[memo->fields.len - 1];
}

static size_t
limits(const struct prune_view *view, struct limit *limits_out, size_t max)
{
    if (uses_forecast(view)) {
        return 0; /* a forecast needs the other trials */
    }
    struct prune_memo mine = { .fields = {} };
    struct prune_memo *memo = view->memo != NULL ? view->memo : &mine;
    const struct curve *own = view->own;
    size_t len = 0;
    uint16_t number = (uint16_t)(rung_below(own->steps[own->len - 1]) + 1);
    for (; len < max && number < 63 && !is_explorer(view); number++) {
        const struct prune_field *field = remember(view, memo, number);
        double goes_on = ceil(places(view, field, ldexp(1, number)));
        if (field->len == 0) {
            break;
        }
        double loss = goes_on <= (double)field->len
                          ? field->losses[goes_on > 1 ? (size_t)goes_on - 1 : 0]
                          : HUGE_VAL;
        if (loss < HUGE_VAL) {
            limits_out[len] =
                pruner_rung_limit(view, number, (int64_t)1 << number, loss);
            limits_out[len++].reports = AUTO_LOOKBACK;
        }
    }
    prune_memo_fini(&mine);
    return len;
}

const struct pruner_ops pruner_auto = {
    .name = "auto",
    .summary =
        "prunes trials that are unlikely to end well, judging by the finished trials",
    .options = options,
    .options_len = ARRAY_LEN(options),
    .decide = decide,
    .rungs = rungs,
    .limits = limits,
};
