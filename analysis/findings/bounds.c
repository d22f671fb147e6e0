/* SPDX-License-Identifier: Apache-2.0 */
/* bounds.c – tests whether results improve towards a bound.
 *
 * A model-based sampler often leaves a parameter without effect on a bound, so neither
 * the best value nor its correlation with results is evidence. The parameter must have
 * an effect when all others are accounted for. */
#include "analysis/findings/findings.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "core/states.h"

/* A best value within this share of the range is near a bound. */
#define NEAR_SHARE 0.2
/* On average this many best trials must be that near, unless the best is on it. */
#define CROWD 4u
/* Steps of a profile. An optimum within one step of the bound counts as on it. */
#define PROFILE_STEPS 50u
/* The bound must beat the value INSIDE_SHARE of the range inside it by this many
 * standard deviations of the model. Otherwise the optimum may be just inside. */
#define INSIDE_SHARE      0.15
#define INSIDE_DEVIATIONS 2.0
/* The likelihood ratio, in nats, that shows an effect. */
#define EVIDENCE_MIN 2.5
/* More is needed to extrapolate to a bound that the best trial is not on. */
#define EVIDENCE_NEAR_MIN 6.0
/* An effect below this share of the results' deviation is not worth a wider range. */
#define EFFECT_MIN 0.02
/* Pairs of trials that must agree without a model, if other parameters vary too. */
#define PAIRS_MIN 6u
/* Bounds the time of a sweep with many parameters. */
#define TESTS_MAX 12u

enum support {
    SUPPORT_NONE,
    SUPPORT_EARLY, /* it rests on the forecasts for pruned trials */
    SUPPORT_FULL
};

struct search {
    const struct trials *trials;
    size_t best;
    struct surrogate *model; /* NULL: not fitted yet, or impossible */
    bool fitted;
    size_t tests;
};

static const struct surrogate *model_of(struct search *search)
{
    if (!search->fitted) {
        search->fitted = true;
        search->model =
            surrogate_create_rough(search->trials, search->best, SURROGATE_GLOBAL);
    }
    return search->model;
}

static bool param_varies(const struct trials *trials, size_t best, size_t param)
{
    double own = trials_point(trials, best)[param];
    for (size_t row = 0; row < trials->len && !isnan(own); row++) {
        double other = trials_point(trials, row)[param];
        if (!isnan(other) && other != own) {
            return true;
        }
    }
    return false;
}

/* Without a model, as in a small grid: of each two trials that differ only in the
 * parameter, the one nearer to the bound is better. */
static bool pairs_agree(const struct search *search, const struct bound *bound)
{
    const struct trials *trials = search->trials;
    const struct param *param = &trials->space->params[bound->param];
    double sign = bound->side == SIDE_UPPER ? 1 : -1;
    size_t pairs = 0;
    size_t others = 0;
    for (size_t a = 0; a < trials->len; a++) {
        for (size_t b = 0; b < a && trials->states[a] == TRIAL_FINISHED; b++) {
            double step = limits_number(param, trials_point(trials, a)[bound->param])
                          - limits_number(param, trials_point(trials, b)[bound->param]);
            if (trials->states[b] != TRIAL_FINISHED || !(fabs(step) > 0)
                || !trials_agree(trials, a, b, bound->param)) {
                continue;
            }
            if (!(sign * step * (trials_loss(trials, b) - trials_loss(trials, a))
                  > 0)) {
                return false;
            }
            pairs++;
        }
    }
    for (size_t p = 0; p < trials->space->len; p++) {
        others += p != bound->param && param_varies(trials, search->best, p);
    }
    return pairs >= (others > 0 ? PAIRS_MIN : 3);
}

/* What the model expects along one parameter through the best point. */
struct profile {
    double least, best_place;
    double rise;          /* from the least to the greatest */
    double ends[SIDE_NR]; /* at the bounds */
};

static struct profile profile_of(struct search *search, const struct param_scale *scale)
{
    size_t bytes = search->trials->space->len * sizeof(double);
    double *AUTO_FREE x = mem_dup(trials_point(search->trials, search->best), bytes);
    uint32_t steps = scale->choices > 0 ? scale->choices - 1 : PROFILE_STEPS;
    struct profile profile = { .least = HUGE_VAL };
    double most = -HUGE_VAL;
    for (uint32_t i = 0; i <= steps; i++) {
        double place = scale->choices > 0 ? i : (double)i / steps;
        x[scale->param] = scale_value(scale, place);
        double mean = surrogate_at(search->model, x).mean;
        profile.ends[i == 0 ? SIDE_LOWER : SIDE_UPPER] = mean;
        if (mean < profile.least) {
            profile.least = mean;
            profile.best_place = scale_place(scale, x[scale->param]);
        }
        most = fmax(most, mean);
    }
    profile.rise = most - profile.least;
    return profile;
}

/* The mean distance of the best trials from a place; the model has them first. */
static double crowd_distance(const struct surrogate *model,
                             const struct param_scale *scale,
                             double end)
{
    double sum = 0;
    size_t len = 0;
    for (size_t i = 0; i < model->len && len < CROWD; i++) {
        double place = scale_place(
            scale, trials_point(model->trials, model->rows[i])[scale->param]);
        if (!isnan(place)) {
            sum += fabs(place - end);
            len++;
        }
    }
    return len > 0 ? sum / (double)len : HUGE_VAL;
}

/* Whether the model is sure that results still improve on the last stretch to the
 * bound. */
static bool improves_to_the_end(const struct search *search,
                                const struct param_scale *scale,
                                enum side side)
{
    size_t bytes = search->trials->space->len * sizeof(double);
    double *AUTO_FREE x = mem_dup(trials_point(search->trials, search->best), bytes);
    double end = scale_value(scale, side == SIDE_UPPER);
    x[scale->param] = end;
    double at_end = surrogate_at(search->model, x).mean;
    /* With few values the nearest other one is farther inside. */
    for (int steps = 1; x[scale->param] == end && steps * INSIDE_SHARE < 1; steps++) {
        double inside = steps * INSIDE_SHARE;
        x[scale->param] = scale_value(scale, side == SIDE_UPPER ? 1 - inside : inside);
    }
    const struct gp_prediction inner = surrogate_at(search->model, x);
    return inner.mean - at_end >= INSIDE_DEVIATIONS * inner.deviation;
}

static enum support model_support(struct search *search,
                                  const struct param_scale *scale,
                                  const struct bound *bound)
{
    if (model_of(search) == NULL) {
        return SUPPORT_NONE;
    }
    const struct profile profile = profile_of(search, scale);
    double end = scale_place(scale, scale_value(scale, bound->side == SIDE_UPPER));
    bool at_end = fabs(profile.best_place - end) <= 1.01 / PROFILE_STEPS;
    /* Noise may move the model's optimum a little from a bound that the best trial is
     * on. */
    bool as_good = bound->exact
                   && profile.ends[bound->side] - profile.least
                          <= sqrt(search->model->process.noise) / 2;
    bool crowded =
        bound->exact || crowd_distance(search->model, scale, end) <= NEAR_SHARE;
    /* Forecasts are too rough for a model to be sure of the last stretch. */
    const struct trials *trials = search->trials;
    bool excused = bound->exact && fabs(profile.best_place - end) <= INSIDE_SHARE
                   && memchr(trials->states, TRIAL_PRUNED, trials->len) != NULL;
    if (!((at_end || as_good || excused) && crowded && profile.rise >= EFFECT_MIN)) {
        return SUPPORT_NONE;
    }
    bool sure = (at_end || as_good) && improves_to_the_end(search, scale, bound->side);
    if (!(sure || excused) || search->tests++ >= TESTS_MAX
        || !(surrogate_effect_evidence(search->model, bound->param)
             >= (bound->exact ? EVIDENCE_MIN : EVIDENCE_NEAR_MIN))) {
        return SUPPORT_NONE;
    }
    return sure && surrogate_effect_is_final(search->model, bound->param)
               ? SUPPORT_FULL
               : SUPPORT_EARLY;
}

/* Whether the best trial is near a bound that is a number. After an edit it may be
 * beyond it: the user has excluded these values, so that is not reported. */
static bool is_near(const struct search *search,
                    const struct param_scale *scale,
                    struct bound *bound_out)
{
    const struct param *param = &search->trials->space->params[scale->param];
    double own = trials_point(search->trials, search->best)[scale->param];
    double place = scale_place(scale, own);
    enum side side = place > 0.5 ? SIDE_UPPER : SIDE_LOWER;
    double end = limits_bound(param, side);
    double width = limits_bound(param, SIDE_UPPER) - limits_bound(param, SIDE_LOWER);
    double inside = (side == SIDE_UPPER ? -1 : 1) * (limits_number(param, own) - end);
    *bound_out = (struct bound){
        .param = scale->param,
        .side = side,
        .exact = inside <= 1e-9 * (param->log ? end : width),
        .natural = limits_is_natural(param, side),
    };
    return inside >= 0
           && (side == SIDE_UPPER ? param->high_name : param->low_name) == NULL
           && (bound_out->exact || fmin(place, 1 - place) <= NEAR_SHARE);
}

/* A trial on the bound that differs from the best one in nothing else was not
 * better. */
static bool is_refuted(const struct search *search, const struct bound *bound)
{
    const struct trials *trials = search->trials;
    const struct param *param = &trials->space->params[bound->param];
    double end = limits_bound(param, bound->side);
    for (size_t row = 0;
         row < trials->len && !bound->exact && param->kind != PARAM_FLOAT; row++) {
        if (limits_number(param, trials_point(trials, row)[bound->param]) == end
            && trials_agree(trials, row, search->best, bound->param)) {
            return true;
        }
    }
    return false;
}

/* Returns whether changing this parameter may improve the best trial. */
static bool examine(struct search *search, size_t param, struct bounds *bounds)
{
    const struct space *space = search->trials->space;
    const double none[2] = { (double)NAN, (double)NAN };
    struct param_scale scale;
    struct bound bound;
    bool open = true;
    scale_init(&scale, space, param, none);
    if (limits_apply(space, param) && is_near(search, &scale, &bound)
        && !is_refuted(search, &bound)) {
        enum support support = pairs_agree(search, &bound)
                                   ? SUPPORT_FULL
                                   : model_support(search, &scale, &bound);
        if (support == SUPPORT_FULL) {
            bounds->all[bounds->len + bounds->early_len] = bounds->all[bounds->len];
            bounds->all[bounds->len++] = bound;
            open = !bound.exact;
        } else if (support == SUPPORT_EARLY) {
            bounds->all[bounds->len + bounds->early_len++] = bound;
        }
    }
    scale_fini(&scale);
    return open;
}

static bool is_flat(struct search *search, size_t param)
{
    const double none[2] = { (double)NAN, (double)NAN };
    struct param_scale scale;
    scale_init(&scale, search->trials->space, param, none);
    bool flat =
        model_of(search) != NULL && profile_of(search, &scale).rise < EFFECT_MIN;
    scale_fini(&scale);
    return flat;
}

struct bounds bounds_find(const struct trials *trials, size_t best)
{
    size_t len = trials->space->len;
    struct bounds bounds = { .all = mem_alloc_array(len + 1, sizeof *bounds.all) };
    struct search search = { .trials = trials, .best = best };
    bool *AUTO_FREE open = mem_alloc_array(len + 1, sizeof *open);
    for (size_t p = 0; p < len; p++) {
        open[p] = param_varies(trials, best, p) && examine(&search, p, &bounds);
    }
    bounds.cornered = bounds.len > 0;
    for (size_t p = 0; p < len && bounds.cornered; p++) {
        bounds.cornered = !open[p] || is_flat(&search, p);
    }
    surrogate_destroy(search.model);
    return bounds;
}

void bounds_fini(struct bounds *bounds)
{
    mem_free(bounds->all);
    bounds->all = NULL;
}
