/* SPDX-License-Identifier: Apache-2.0 */
/* asha.c – successive halving without waiting (Li et al., "A system for massively
 * parallel hyperparameter tuning", MLSys 2020), the variant that stops; and Hyperband
 * over it (Li et al., JMLR 18, 2018).
 * Owns nothing. Knows rung entries of all trials, running and stopped ones too. Does
 * not know more of other trials.
 *
 * A trial reaches rung r with its first report at or behind step min * eta^(early + r).
 * Its value there is compared with those of the trials that were there before: it goes
 * on when it is among the best 1/eta, its own value counted; the first always goes on.
 * Hyperband deals the trials to brackets, by a hash of name and number, that differ in
 * `early`; each is compared within its bracket only.
 *
 * `halving` has two rungs at shares of each trial's own length, because a learning
 * rate's schedule scales with that. Its samplers learn from the stopped trials too. */
#include <math.h>
#include <stdio.h>
#include <zlib.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "core/spec/space.h"
#include "pruners/pruners.h"

enum {
    ASHA_MIN,
    ASHA_MAX,
    ASHA_ETA,
    ASHA_EARLY,
    ASHA_BOOTSTRAP,
    ASHA_MODE,
    ASHA_UNIT
};
enum {
    MODE_STOP,
    MODE_PROMOTE
};
enum {
    HB_MIN,
    HB_MAX,
    HB_ETA,
    HB_BOOTSTRAP
};

#define STEP_MAX     1e15
#define BRACKETS_MAX 64u
#define AUTO_SHARE   100 /* min: auto is this part of a finished trial's length */

/* ---- one race ---- */

struct race {
    double min; /* step of rung 0 before `early` */
    double max; /* no rung from here on; 0: none */
    double eta;
    double early;
    double bootstrap;
    uint16_t bracket;
    bool promotes;       /* who is stopped may go on later */
    bool counts_reports; /* the steps above are numbers of reports */
    bool is_halving;     /* the rungs are HALVING_SHARES of `max`, and a tie stops */
};

static const double HALVING_SHARES[] = { 0.12, 0.36 };

static double rung_step(const struct race *race, uint16_t number)
{
    if (race->is_halving) {
        return number < ARRAY_LEN(HALVING_SHARES)
                   ? fmax(1, nearbyint(HALVING_SHARES[number] * race->max))
                   : HUGE_VAL;
    }
    return race->min * pow(race->eta, race->early + number);
}

static size_t reached(const struct rung *rung)
{
    return rung != NULL ? rung->entries.len : 0;
}

/* Of so many trials at a rung, how many go on. The first always does, unless it can do
 * so later. */
static size_t places(const struct race *race, size_t len)
{
    size_t best = len / (size_t)race->eta;
    bool waits = (double)len <= race->bootstrap;
    return waits ? 0 : best == 0 && !race->promotes ? 1 : best;
}

/* The k-th least as losses_kth finds it, which depends on the order of arrival where 0
 * and -0 are equal. */
static double kth_selected(const struct rung *rung, const double *own, size_t k)
{
    size_t len = reached(rung);
    AUTO_FREE double *values = mem_alloc_array(len + 1, sizeof *values);
    for (size_t i = 0; i < len; i++) {
        values[i] = rung->entries.ptr[i].loss;
    }
    if (own != NULL) {
        values[len++] = *own;
    }
    return losses_kth(values, len, k);
}

static double kth_ranked(const struct rung *rung, const double *own, size_t k)
{
    size_t len = reached(rung);
    double above = k < len ? ranking_kth(&rung->losses, k) : HUGE_VAL;
    if (own == NULL || *own >= above) {
        return above;
    }
    double below = k > 0 ? ranking_kth(&rung->losses, k - 1) : -HUGE_VAL;
    return MAX_OF(*own, below);
}

/* Both 0 and -0 are among them. */
static bool zeros_differ(const struct rung *rung, const double *own)
{
    bool zeros[2] = { false };
    for (size_t i = 0; i < ARRAY_LEN(zeros); i++) {
        zeros[i] = (rung != NULL && rung->losses.zeros[i])
                   || (own != NULL && *own == 0 && (signbit(*own) != 0) == (i == 1));
    }
    return zeros[0] && zeros[1];
}

/* The k-th least (from 0) of the rung's values and `own`, which may be NULL. The same
 * bits whatever finds it, since verdicts are compared by them when they are checked. */
static double kth_least(const struct rung *rung, const double *own, size_t k)
{
    double found = kth_ranked(rung, own, k);
    return found == 0 && zeros_differ(rung, own) ? kth_selected(rung, own, k) : found;
}

/* The trial stands at the rung with this value: does it go on? */
static bool passes(const struct race *race,
                   const struct rung *rung,
                   double value,
                   struct prune_verdict *verdict)
{
    size_t best = places(race, reached(rung) + 1);
    verdict->compared = (uint32_t)reached(rung);
    if (best == 0) { /* nobody does yet */
        verdict->threshold = (double)NAN;
        return false;
    }
    if (race->is_halving && best <= reached(rung)) {
        verdict->threshold = kth_least(rung, nullptr, best - 1);
        return value < verdict->threshold;
    }
    verdict->threshold = kth_least(rung, &value, best - 1);
    return value <= verdict->threshold;
}

static struct rung_key
key_of(const struct prune_view *view, const struct race *race, uint16_t number)
{
    return (struct rung_key){ .leaf = view->rule->leaf,
                              .bracket = race->bracket,
                              .number = number };
}

/* The first rung that the trial has not an entry at. */
static uint16_t next_rung(const struct prune_view *view, const struct race *race)
{
    uint16_t number = 0;
    for (;; number++) {
        const struct rung *rung =
            rung_table_find(view->rungs, key_of(view, race, number));
        if (rung == NULL || !rung_has(rung, view->trial)) {
            return number;
        }
    }
}

static void run(const struct prune_view *view,
                const struct race *race,
                struct prune_verdict *verdict)
{
    double step = race->counts_reports ? (double)view->own->len
                                       : (double)view->own->steps[view->own->len - 1];
    double value = curve_last(view->own);
    uint16_t number = next_rung(view, race);
    for (; step >= rung_step(race, number); number++) {
        if (race->max > 0 && rung_step(race, number) >= race->max) {
            return;
        }
        verdict->rung = number;
        verdict->value = value;
        if (isnan(value)) {
            verdict->stop = true;
            return;
        }
        if (verdict->reached_len == PRUNE_RUNGS_MAX) {
            return;
        }
        struct rung_key key = key_of(view, race, number);
        verdict->reached[verdict->reached_len++] =
            (struct prune_rung){ .key = key, .loss = value };
        if (!passes(race, rung_table_find(view->rungs, key), value, verdict)) {
            verdict->stop = true;
            return;
        }
    }
}

/* Length of the first finished trial that reported, so that what follows from it never
 * changes again; -1: none yet. */
static int64_t first_length(const struct prune_view *view)
{
    for (size_t i = 0; i < view->finished_len; i++) {
        const struct curve *curve = view->finished[i];
        if (curve->len > 0) {
            return curve->steps[curve->len - 1];
        }
    }
    return -1;
}

static size_t
race_steps(const struct race *race, double longest, int64_t *out, size_t max)
{
    size_t len = 0;
    for (; len < max; len++) {
        double step = ceil(rung_step(race, (uint16_t)len));
        if (step > longest || (race->max > 0 && step >= race->max)) {
            break;
        }
        out[len] = (int64_t)step;
    }
    return len;
}

/* What each rung of the race demands now. */
static size_t race_limits(const struct prune_view *view,
                          const struct race *race,
                          struct limit *out,
                          size_t max)
{
    size_t len = 0;
    for (uint16_t number = next_rung(view, race); len < max; number++) {
        struct rung_key key = key_of(view, race, number);
        const struct rung *rung = rung_table_find(view->rungs, key);
        size_t best = places(race, reached(rung) + 1);
        bool first = reached(rung) == 0;
        if ((first && best > 0)
            || (race->max > 0 && rung_step(race, number) >= race->max)) {
            break;
        }
        /* One more value, worse than all, does not move the place that is looked at. */
        double worst = HUGE_VAL;
        double loss = best > 0 ? kth_least(rung, &worst, best - 1) : -HUGE_VAL;
        out[len++] = pruner_rung_limit(view, number,
                                       (int64_t)ceil(rung_step(race, number)), loss);
        if (first) { /* nobody gets beyond */
            break;
        }
    }
    return len;
}

/* Trials stopped at each rung may go on; see core/pruner.h. */
static size_t race_passes(const struct prune_view *view,
                          const struct race *race,
                          uint64_t most,
                          struct prune_pass *out,
                          size_t max)
{
    size_t ever = places(race, most);
    uint16_t top = 0;
    size_t len = 0;
    while (top < PRUNE_RUNGS_MAX
           && rung_table_find(view->rungs, key_of(view, race, top)) != NULL) {
        top++;
    }
    for (; top > 0 && len < max; top--) {
        struct rung_key key = key_of(view, race, top - 1);
        const struct rung *rung = rung_table_find(view->rungs, key);
        size_t best = places(race, reached(rung));
        out[len++] = (struct prune_pass){
            .key = key,
            .step = (int64_t)ceil(rung_step(race, key.number)),
            .reached = (uint32_t)reached(rung),
            .places = (uint32_t)best,
            .now = best > 0 ? kth_least(rung, NULL, best - 1) : -HUGE_VAL,
            .ever = ever > 0 && ever < reached(rung) ? kth_least(rung, NULL, ever - 1)
                                                     : HUGE_VAL,
        };
    }
    return len;
}

/* ---- asha ---- */

static const char *const modes[] = { "stop", "promote" };
static const char *const units[] = { "steps", "reports" };

static const struct option_def asha_options[] = {
    { .name = "min",
      .kind = OPTION_INT,
      .preset = 1,
      .low = 0,
      .high = STEP_MAX,
      .summary =
          "step of the first rung; 0: 1/100 of the first finished trial's steps" },
    { .name = "max",
      .kind = OPTION_INT,
      .low = 0,
      .high = STEP_MAX,
      .summary = "step from which there are no more rungs; 0: no limit" },
    { .name = "eta",
      .kind = OPTION_INT,
      .preset = 3,
      .low = 2,
      .high = 1e6,
      .summary =
          "reduction factor: 1 in eta trials continues, for eta times as many steps" },
    { .name = "early",
      .kind = OPTION_INT,
      .low = 0,
      .high = 60,
      .summary = "number of initial rungs to skip" },
    { .name = "bootstrap",
      .kind = OPTION_INT,
      .low = 0,
      .high = 1e6,
      .summary = "trials that must reach a rung before any continues" },
    { .name = "mode",
      .kind = OPTION_WORD,
      .preset = MODE_STOP,
      .words = modes,
      .words_len = ARRAY_LEN(modes),
      .summary = "promote: resume a pruned trial from its checkpoint if it later ranks "
                 "high enough" },
    /* Unset by default, and so not printed: earlier releases do not know the key. */
    { .name = "unit",
      .kind = OPTION_WORD,
      .preset = -HUGE_VAL,
      .low = -HUGE_VAL,
      .words = units,
      .words_len = ARRAY_LEN(units),
      .summary = "reports: min and max count reports of the metric instead of steps" },
};

bool asha_counts_reports(const struct stop_rule *rule)
{
    return rule->ops == &pruner_asha && rule->options[ASHA_UNIT] > 0;
}

static enum err_code asha_check(const double *values, struct err *err)
{
    if (values[ASHA_UNIT] > 0 && (values[ASHA_MIN] == 0 || values[ASHA_MODE] > 0)) {
        return err_set(err, ERR_INVALID,
                       "'unit: reports' needs a 'min' of at least 1, and 'mode: stop'");
    }
    if (values[ASHA_MAX] > 0 && values[ASHA_MIN] > values[ASHA_MAX]) {
        return err_set(err, ERR_INVALID, "'min' must not be above 'max'");
    }
    if (values[ASHA_MIN] == 0 && values[ASHA_BOOTSTRAP] > 0) {
        return err_set(err, ERR_INVALID, "'bootstrap' needs a 'min' of at least 1");
    }
    return ERR_OK;
}

/* False while `min: 0` is not known. */
static bool asha_race(const struct prune_view *view, struct race *race)
{
    const double *values = view->rule->options;
    *race = (struct race){ .min = values[ASHA_MIN],
                           .max = values[ASHA_MAX],
                           .eta = values[ASHA_ETA],
                           .early = values[ASHA_EARLY],
                           .bootstrap = values[ASHA_BOOTSTRAP],
                           .promotes = values[ASHA_MODE] > 0,
                           .counts_reports = asha_counts_reports(view->rule) };
    if (race->min == 0) {
        int64_t length = first_length(view);
        int64_t share = length / AUTO_SHARE;
        race->min = share > 1 ? (double)share : 1;
        return length >= 0;
    }
    return true;
}

static void asha_decide(const struct prune_view *view, struct prune_verdict *verdict)
{
    struct race race;
    if (asha_race(view, &race)) {
        run(view, &race, verdict);
    }
}

static size_t asha_rungs(const struct stop_rule *rule,
                         uint16_t bracket,
                         int64_t longest,
                         int64_t *steps_out,
                         size_t max)
{
    const double *values = rule->options;
    int64_t share = longest / AUTO_SHARE;
    double length = (double)share;
    struct race race = { .min = values[ASHA_MIN] > 0 ? values[ASHA_MIN]
                                                     : MAX_OF(length, 1),
                         .max = values[ASHA_MAX],
                         .eta = values[ASHA_ETA],
                         .early = values[ASHA_EARLY] };
    return bracket == 0 ? race_steps(&race, (double)longest, steps_out, max) : 0;
}

static size_t asha_limits(const struct prune_view *view, struct limit *out, size_t max)
{
    struct race race;
    /* A disconnected agent compares steps, and the step of a later report is unknown.
     */
    return asha_race(view, &race) && !race.counts_reports
               ? race_limits(view, &race, out, max)
               : 0;
}

static bool asha_promotes(const double *options)
{
    return options[ASHA_MODE] > 0;
}

static size_t asha_passes(const struct prune_view *view,
                          uint64_t most,
                          struct prune_pass *out,
                          size_t max)
{
    struct race race;
    return asha_race(view, &race) ? race_passes(view, &race, most, out, max) : 0;
}

const struct pruner_ops pruner_asha = {
    .name = "asha",
    .summary = "asynchronous successive halving: the best 1/eta of the trials continue "
               "at each rung",
    .options = asha_options,
    .options_len = ARRAY_LEN(asha_options),
    .check = asha_check,
    .decide = asha_decide,
    .rungs = asha_rungs,
    .limits = asha_limits,
    .promotes = asha_promotes,
    .passes = asha_passes,
};

/* ---- halving ---- */

static const struct option_def halving_options[] = {
    { .name = "max",
      .kind = OPTION_INT,
      .preset = -HUGE_VAL,
      .low = -HUGE_VAL,
      .high = STEP_MAX,
      .summary = "steps of a full trial, or the parameter that sets them; required" },
};

static struct race halving_race(double length)
{
    return (struct race){ .max = length, .eta = 3, .is_halving = true };
}

/* NaN: unknown. */
static double own_length(const struct prune_view *view)
{
    if (view->rule->length == nullptr) {
        return view->rule->options[0];
    }
    if (view->length > 0) {
        return (double)view->length;
    }
    int32_t at = space_find_all(view->space, view->rule->length);
    AUTO_FREE double *x = mem_alloc_array(view->space->len + 1, sizeof *x);
    double length = (double)NAN;
    if (at < 0 || !view->point_of(view->points, view->trial, x)) {
        return length;
    }
    double v = space_at(view->space, (size_t)at, x);
    return value_number(space_value(view->space, (size_t)at, v), &length) ? length
                                                                          : (double)NAN;
}

static void halving_decide(const struct prune_view *view, struct prune_verdict *verdict)
{
    struct race race = halving_race(own_length(view));
    if ((double)view->newest < race.max) {
        run(view, &race, verdict);
        verdict->has_forecast = verdict->stop && isfinite(verdict->value);
        verdict->forecast = verdict->value;
    }
}

static size_t halving_rungs(const struct stop_rule *rule,
                            uint16_t bracket,
                            int64_t longest,
                            int64_t *steps_out,
                            size_t max)
{
    struct race race =
        halving_race(rule->length != nullptr ? (double)longest : rule->options[0]);
    return bracket == 0 ? race_steps(&race, (double)longest, steps_out, max) : 0;
}

/* It has no limits for agents, which would not record the forecast. */
const struct pruner_ops pruner_halving = {
    .name = PRUNER_HALVING,
    .summary =
        "for short budgets: the best third continues at 12 % and 36 % of a trial",
    .options = halving_options,
    .options_len = ARRAY_LEN(halving_options),
    .has_length = true,
    .decide = halving_decide,
    .rungs = halving_rungs,
};

/* ---- hyperband ---- */

static const struct option_def hyperband_options[] = {
    { .name = "min",
      .kind = OPTION_INT,
      .preset = 1,
      .low = 1,
      .high = STEP_MAX,
      .summary = "step of the first rung in the most aggressive bracket" },
    { .name = "max",
      .kind = OPTION_INT,
      .low = 0,
      .high = STEP_MAX,
      .summary = "steps of a full trial; 0: taken from the first finished trial" },
    { .name = "eta",
      .kind = OPTION_INT,
      .preset = 3,
      .low = 2,
      .high = 1e6,
      .summary =
          "reduction factor: 1 in eta trials continues, for eta times as many steps" },
    { .name = "bootstrap",
      .kind = OPTION_INT,
      .low = 0,
      .high = 1e6,
      .summary = "trials that must reach a rung before any continues" },
};

static enum err_code hyperband_check(const double *values, struct err *err)
{
    return values[HB_MAX] == 0 || values[HB_MIN] <= values[HB_MAX]
               ? ERR_OK
               : err_set(err, ERR_INVALID, "'min' must not be above 'max'");
}

static uint32_t bracket_count(const double *values, double max)
{
    double count = floor(log(max / values[HB_MIN]) / log(values[HB_ETA])) + 1;
    return count < 1 ? 1 : count > BRACKETS_MAX ? BRACKETS_MAX : (uint32_t)count;
}

/* Trials in `count` whole rounds that bracket b gets. */
static uint64_t bracket_share(double eta, uint32_t count, uint32_t b)
{
    uint32_t rungs = count - 1 - b;
    return (uint64_t)ceil((double)count * pow(eta, rungs) / (rungs + 1));
}

static uint32_t bracket_of(const struct prune_view *view, double eta, uint32_t count)
{
    char text[NAME_BYTES_MAX + 16];
    uint64_t total = 0;
    for (uint32_t b = 0; b < count; b++) {
        total += bracket_share(eta, count, b);
    }
    int len = snprintf(text, sizeof text, "%s_%u", view->sweep, view->trial);
    ASSERT(len > 0 && (size_t)len < sizeof text);
    ASSERT(total > 0);
    uint64_t place = crc32(0, (const Bytef *)text, (uInt)len) % total;
    uint32_t b = 0;
    while (place >= bracket_share(eta, count, b)) {
        place -= bracket_share(eta, count, b++);
    }
    return b;
}

/* False while `max: 0` is not known. */
static bool hyperband_race(const struct prune_view *view, struct race *race)
{
    const double *values = view->rule->options;
    int64_t length = first_length(view);
    double max = values[HB_MAX] > 0 ? values[HB_MAX] : (double)(length + 1);
    if (values[HB_MAX] == 0 && length < 0) {
        return false;
    }
    uint32_t count = bracket_count(values, max);
    uint32_t bracket = bracket_of(view, values[HB_ETA], count);
    *race = (struct race){ .min = values[HB_MIN],
                           .eta = values[HB_ETA],
                           .early = bracket,
                           .bootstrap = values[HB_BOOTSTRAP],
                           .bracket = (uint16_t)bracket };
    return true;
}

static void hyperband_decide(const struct prune_view *view,
                             struct prune_verdict *verdict)
{
    struct race race;
    if (hyperband_race(view, &race)) {
        run(view, &race, verdict);
    }
}

static size_t hyperband_rungs(const struct stop_rule *rule,
                              uint16_t bracket,
                              int64_t longest,
                              int64_t *steps_out,
                              size_t max)
{
    const double *values = rule->options;
    double whole = values[HB_MAX] > 0 ? values[HB_MAX] : (double)longest + 1;
    struct race race = { .min = values[HB_MIN],
                         .eta = values[HB_ETA],
                         .early = bracket };
    return bracket < bracket_count(values, whole)
               ? race_steps(&race, whole - 1, steps_out, max)
               : 0;
}

static size_t
hyperband_limits(const struct prune_view *view, struct limit *out, size_t max)
{
    struct race race;
    return hyperband_race(view, &race) ? race_limits(view, &race, out, max) : 0;
}

const struct pruner_ops pruner_hyperband = {
    .name = "hyperband",
    .summary = "several brackets of asha that start pruning at different steps",
    .options = hyperband_options,
    .options_len = ARRAY_LEN(hyperband_options),
    .check = hyperband_check,
    .decide = hyperband_decide,
    .rungs = hyperband_rungs,
    .limits = hyperband_limits,
};
