/* SPDX-License-Identifier: Apache-2.0 */
/* ranges.c – narrows ranges and finds parameters without effect.
 *
 * Part of a range is dropped only if two independent tests agree: the model finds no
 * point there that might match the best, and several trials ran there, none of them
 * among the best. An end at which every trial collapsed needs no model. */
#include "analysis/findings/findings.h"

#include <math.h>

#include "analysis/importance.h"
#include "base/base.h"
#include "base/rng.h"
#include "core/states.h"

#define CANDIDATES 2000u
/* A point is plausible if it is within this many standard deviations of the best. */
#define DEVIATIONS 2.5
/* It may miss it by this share of the results' deviation: the model is too sure of the
 * floor of a narrow valley, along which a much better point may lie. */
#define TOLERANCE 0.2
/* Shares of the range: added on each side, and the least that is worth dropping. */
#define MARGIN_SHARE 0.08
#define DROP_SHARE   0.12
/* Trials that must lie in a part that is dropped, and the best ones that must not. */
#define WITNESSES_MIN 3u
#define KEPT_BEST     5u
/* Results this many times as far from the best as all others have collapsed. */
#define COLLAPSE_DISTANCES 4
/* Shares of the results' deviation: the most by which a flat parameter moves the model
 * of all trials and that of the good ones, and the noise in which an effect may
 * hide. */
#define FLAT_SHARE       0.02
#define FLAT_SHARE_GOOD  0.2
#define FLAT_NOISE_SHARE 0.3
/* Results that are needed for each parameter before one is called flat. */
#define FLAT_TRIALS_EACH 4u
/* With more failed trials none is. */
#define FLAT_FAILURES_MAX 1u
/* A parameter with a larger share of the variance is never negligible. */
#define NEGLIGIBLE_SHARE 0.05

/* Places on the scale of a parameter. */
struct span {
    double low, high;
};

struct survey {
    const struct surrogate *model; /* its trials are sorted, the best first */
    struct param_scale *scales;
    struct span *spans;
    size_t len;
    struct counted counted;
    const bool *lasting;
};

static bool effect_lasts(const struct survey *survey, size_t param)
{
    return (survey->lasting != NULL && survey->lasting[param])
           || surrogate_effect_is_final(survey->model, param);
}

static const double *point_at(const struct survey *survey, size_t i)
{
    return trials_point(survey->model->trials, survey->model->rows[i]);
}

static void cover(struct survey *survey, const double *x)
{
    for (size_t p = 0; p < survey->len; p++) {
        double place = scale_place(&survey->scales[p], x[p]);
        survey->spans[p].low = fmin(survey->spans[p].low, place);
        survey->spans[p].high = fmax(survey->spans[p].high, place);
    }
}

static double draw_value(const struct param_scale *scale, struct rng *rng)
{
    return scale->choices > 0 ? (double)rng_below(rng, scale->choices)
                              : scale_value(scale, rng_uniform(rng));
}

/* A good trial with some or all parameters drawn again. */
static void draw_candidate(const struct survey *survey, struct rng *rng, double *x)
{
    size_t parents = survey->model->len / 4;
    const double *parent = point_at(survey, rng_below(rng, parents));
    double share = fmin(1, 1.5 * rng_uniform(rng));
    for (size_t p = 0; p < survey->len; p++) {
        bool keeps = !isnan(parent[p]) && rng_uniform(rng) >= share;
        x[p] = keeps ? parent[p] : draw_value(&survey->scales[p], rng);
    }
    space_prune(survey->model->trials->space, x);
}

static void cover_plausible(struct survey *survey)
{
    const struct surrogate *model = survey->model;
    double *AUTO_FREE x = mem_alloc_array(survey->len, sizeof *x);
    struct rng rng = rng_stream(0, model->len, STR_LIT("ranges"), RNG_CANDIDATES);
    double target = HUGE_VAL;
    for (size_t i = 0; i < model->len; i++) {
        struct gp_prediction at = surrogate_at(model, point_at(survey, i));
        target = fmin(target, at.mean + at.deviation);
    }
    for (size_t i = 0; i < KEPT_BEST || i < model->len / 5; i++) {
        cover(survey, point_at(survey, i));
    }
    for (size_t i = 0; i < CANDIDATES; i++) {
        draw_candidate(survey, &rng, x);
        struct gp_prediction at = surrogate_at(model, x);
        if (at.mean - DEVIATIONS * at.deviation <= target + TOLERANCE) {
            cover(survey, x);
        }
    }
}

/* Trials with a place from `from` to `to`. */
static size_t
witnesses(const struct survey *survey, size_t param, double from, double to)
{
    size_t count = 0;
    for (size_t i = 0; i < survey->model->len; i++) {
        double place = scale_place(&survey->scales[param], point_at(survey, i)[param]);
        count += place >= from && place <= to;
    }
    return count;
}

static void narrow(const struct survey *survey, size_t param, struct range *range)
{
    const struct param_scale *scale = &survey->scales[param];
    const struct param *p = &scale->space->params[param];
    double low = survey->spans[param].low - MARGIN_SHARE;
    double high = survey->spans[param].high + MARGIN_SHARE;
    if (!(low < high)) {
        return; /* no plausible point has the parameter */
    }
    if (witnesses(survey, param, -HUGE_VAL, HUGE_VAL) < RANGES_TRIALS_MIN) {
        return; /* it is conditional, and too few trials have it */
    }
    bool drops_low =
        low >= DROP_SHARE && witnesses(survey, param, 0, low) >= WITNESSES_MIN;
    bool drops_high =
        1 - high >= DROP_SHARE && witnesses(survey, param, high, 1) >= WITNESSES_MIN;
    if (!(drops_low || drops_high) || !effect_lasts(survey, param)) {
        return;
    }
    if (drops_low) {
        range->low = limits_number(p, scale_value(scale, low));
    }
    if (drops_high) {
        range->high = limits_number(p, scale_value(scale, high));
    }
}

/* Whether all trials from the place `from` to that end of the range collapsed. If they
 * are many, they are no outliers, but still far worse than all others. */
static bool
collapses_from(const struct survey *survey, size_t param, double from, enum side side)
{
    const struct surrogate *model = survey->model;
    double best = trials_loss(model->trials, model->best);
    double best_beyond = HUGE_VAL;
    double worst_within = best;
    size_t beyond = 0;
    size_t within = 0;
    bool outliers = true;
    for (size_t i = 0; i < model->len; i++) {
        double place = scale_place(&survey->scales[param], point_at(survey, i)[param]);
        double loss = trials_loss(model->trials, model->rows[i]);
        if (side == SIDE_UPPER ? place >= from : place <= from) {
            beyond++;
            best_beyond = fmin(best_beyond, loss);
            outliers = outliers && i >= model->len / 2
                       && counted_is_outlier(&survey->counted,
                                             model->trials->values[model->rows[i]]);
        } else if (!isnan(place)) {
            within++;
            worst_within = fmax(worst_within, loss);
        }
    }
    return beyond >= WITNESSES_MIN && within >= KEPT_BEST
           && (outliers
               || best_beyond - best > COLLAPSE_DISTANCES * (worst_within - best));
}

/* The best value is often just before a collapse, which a smooth model cannot locate.
 * So the range ends at the first trial that collapsed. */
static void
cut_collapsed(const struct survey *survey, size_t param, struct range *range)
{
    const struct param_scale *scale = &survey->scales[param];
    struct range cut = *range;
    for (size_t i = 0; i < survey->model->len; i++) {
        double x = point_at(survey, i)[param];
        if (collapses_from(survey, param, scale_place(scale, x), SIDE_LOWER)) {
            cut.low = fmax(cut.low, limits_number(&scale->space->params[param], x));
        }
        if (collapses_from(survey, param, scale_place(scale, x), SIDE_UPPER)) {
            cut.high = fmin(cut.high, limits_number(&scale->space->params[param], x));
        }
    }
    if ((cut.low > range->low || cut.high < range->high)
        && effect_lasts(survey, param)) {
        *range = cut;
    }
}

/* Trials cover the range, or have every item. */
static bool is_explored(const struct survey *survey, size_t param)
{
    uint32_t choices = survey->scales[param].choices;
    for (uint32_t i = 0; i < choices; i++) {
        if (witnesses(survey, param, i, i) < WITNESSES_MIN) {
            return false;
        }
    }
    return choices > 0
           || (witnesses(survey, param, 0, 0.34) >= WITNESSES_MIN
               && witnesses(survey, param, 0.66, 1) >= WITNESSES_MIN);
}

/* Whether drawing the parameter again changes no prediction by more than `share` of the
 * results' deviation, or half the noise. */
static bool is_ignored(const struct survey *survey,
                       const struct surrogate *model,
                       size_t param,
                       double share)
{
    double *AUTO_FREE x = mem_alloc_array(survey->len, sizeof *x);
    struct rng rng = rng_stream(0, param, STR_LIT("flat"), RNG_CANDIDATES);
    double change_max = fmax(share, sqrt(model->process.noise) / 2);
    bool ignored = true;
    for (size_t i = 0; i < model->len && ignored; i++) {
        memcpy(x, trials_point(model->trials, model->rows[i]), survey->len * sizeof *x);
        double own = surrogate_at(model, x).mean;
        x[param] =
            isnan(x[param]) ? x[param] : draw_value(&survey->scales[param], &rng);
        ignored = fabs(surrogate_at(model, x).mean - own) < change_max;
    }
    return ignored;
}

/* The model has no failed trials, so it cannot see which parameters make them fail. */
static bool has_failures(const struct trials *trials)
{
    size_t failed = 0;
    for (size_t row = 0; row < trials->len; row++) {
        failed += trials->states[row] == TRIAL_FAILED;
    }
    return failed > FLAT_FAILURES_MAX;
}

/* Next to a region in which training diverges every other effect looks small, so a
 * model of the good trials alone has to agree. */
static bool
is_flat(const struct survey *survey, const struct surrogate *good, size_t param)
{
    const struct surrogate *model = survey->model;
    return good != NULL && !has_failures(model->trials)
           && model->len >= FLAT_TRIALS_EACH * model->dims
           && sqrt(model->process.noise) < FLAT_NOISE_SHARE
           && is_explored(survey, param) && is_ignored(survey, model, param, FLAT_SHARE)
           && is_ignored(survey, good, param, FLAT_SHARE_GOOD);
}

static void find_ranges(const struct trials *trials,
                        size_t best,
                        const bool *lasting,
                        bool narrows,
                        struct range *ranges_out)
{
    const struct space *space = trials->space;
    const double none[2] = { (double)NAN, (double)NAN };
    for (size_t p = 0; p < space->len; p++) {
        bool ordered = limits_apply(space, p);
        ranges_out[p] = (struct range){
            .low = ordered ? limits_bound(&space->params[p], SIDE_LOWER) : (double)NAN,
            .high = ordered ? limits_bound(&space->params[p], SIDE_UPPER) : (double)NAN,
        };
    }
    struct surrogate *AUTO_SURROGATE model =
        surrogate_create(trials, best, SURROGATE_GLOBAL);
    if (model == NULL || model->len < RANGES_TRIALS_MIN) {
        return;
    }
    struct surrogate *AUTO_SURROGATE good =
        surrogate_create(trials, best, SURROGATE_GOOD);
    struct param_scale *AUTO_FREE scales = mem_alloc_array(space->len, sizeof *scales);
    struct span *AUTO_FREE spans = mem_alloc_array(space->len, sizeof *spans);
    struct survey survey = { model,  scales, spans, space->len, count_trials(trials),
                             lasting };
    for (size_t p = 0; p < space->len; p++) {
        scale_init(&scales[p], space, p, none);
        spans[p] = (struct span){ HUGE_VAL, -HUGE_VAL };
    }
    if (narrows) {
        cover(&survey, trials_point(trials, best));
        cover_plausible(&survey);
    }
    for (size_t p = 0; p < space->len; p++) {
        ranges_out[p].flat = is_flat(&survey, good, p);
        if (narrows && limits_apply(space, p)) {
            narrow(&survey, p, &ranges_out[p]);
            cut_collapsed(&survey, p, &ranges_out[p]);
        }
    }
    counted_fini(&survey.counted);
    for (size_t p = 0; p < space->len; p++) {
        scale_fini(&scales[p]);
    }
}

void ranges_find(const struct trials *trials,
                 size_t best,
                 const bool *lasting,
                 struct range *ranges_out)
{
    find_ranges(trials, best, lasting, true, ranges_out);
}

/* Returns a flag for each parameter. Only the counted trials have their points. */
static bool *find_flat(const struct trials *trials, const struct counted *counted)
{
    size_t len = trials->space->len;
    bool *flat = mem_alloc_array(len + 1, sizeof *flat);
    struct range *AUTO_FREE ranges = mem_alloc_array(len + 1, sizeof *ranges);
    double *AUTO_FREE values = mem_alloc_array(trials->len + 1, sizeof *values);
    struct trials sample = *trials;
    size_t best = SIZE_MAX;
    sample.values = values;
    for (size_t row = 0, next = 0; row < trials->len; row++) {
        bool counts = next < counted->len && counted->rows[next] == row;
        next += counts;
        values[row] = counts ? trials->values[row] : (double)NAN;
        if (isfinite(values[row]) && trials->states[row] == TRIAL_FINISHED
            && (best == SIZE_MAX
                || trials_loss(trials, row) < trials_loss(trials, best))) {
            best = row;
        }
    }
    if (best != SIZE_MAX) {
        find_ranges(&sample, best, NULL, false, ranges);
    }
    for (size_t p = 0; p < len; p++) {
        flat[p] = ranges[p].flat;
    }
    return flat;
}

static bool has_small_share(const struct weight *weight)
{
    return weight->verdict == VERDICT_UNSEEN
           || (weight->verdict == VERDICT_SEEN
               && weight->share.mean <= NEGLIGIBLE_SHARE);
}

void importance_find_negligible(struct importance *importance,
                                const struct trials *trials)
{
    AUTO_FREE bool *flat = NULL;
    for (size_t i = 0; i < importance->len; i++) {
        struct weight *weight = &importance->weights[i];
        if (has_small_share(weight)) {
            flat = flat != NULL ? flat : find_flat(trials, &importance->counted);
            weight->negligible = flat[weight->param];
        }
    }
}
