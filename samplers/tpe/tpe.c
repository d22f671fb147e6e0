/* SPDX-License-Identifier: Apache-2.0 */
/* tpe.c – the sampler that learns where good points lie, a tree-structured Parzen
 * estimator (Bergstra, Bardenet, Bengio and Kégl, "Algorithms for hyper-parameter
 * optimization", NIPS 2011) over all parameters jointly.
 * Owns nothing. Knows the options and when to use the model. Does not know densities
 * (model.c, parzen.c).
 *
 * The first trials are random. Then the trials known are split into a few good ones and
 * the others, candidates are drawn near the good ones, and the one is suggested whose
 * density among the good is highest compared with that among the others.
 * docs/reference/samplers.md tells it in full. */
#include <math.h>
#include <string.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "core/spec/logscale.h"
#include "core/spec/space.h"
#include "samplers/fresh.h"
#include "samplers/open/inferred.h"
#include "samplers/samplers.h"
#include "samplers/tpe/internal.h"
#include "samplers/tpe/model.h"
#include "samplers/walk.h"

enum {
    ROUNDS_MAX = 16, /* sets of candidates when all of one are forbidden or tried */
    LEARNED_MIN = 2, /* trials the model needs, whatever `startup_trials` says */
    STARTS = 8,      /* random points to choose from while all trials fail */
    NEAR = 64,       /* newest trials that they keep away from */
    FIRST = 3        /* trials after whose failure a sweep pauses by itself */
};

enum tpe_option {
    OPTION_STARTUP_TRIALS,
    OPTION_CANDIDATES,
    OPTION_GAMMA,
    OPTION_MULTIVARIATE,
    OPTION_GROUP,
    OPTION_PRIOR_WEIGHT,
    OPTION_NR
};

static const struct option_def options[] = {
    [OPTION_STARTUP_TRIALS] = { .name = "startup_trials",
                                .kind = OPTION_INT,
                                .preset = 10,
                                .low = 1,
                                .high = 1e6,
                                .summary = "random trials before the model is used" },
    [OPTION_CANDIDATES] = { .name = "candidates",
                            .kind = OPTION_INT,
                            .preset = 24,
                            .low = 1,
                            .high = 10000,
                            .summary = "candidates drawn for each suggestion" },
    [OPTION_GAMMA] = { .name = "gamma",
                       .kind = OPTION_FLOAT,
                       .preset = 0.1,
                       .low = 0.001,
                       .high = 0.5,
                       .summary = "fraction of trials that count as good (at most 25 "
                                  "trials)" },
    [OPTION_MULTIVARIATE] = { .name = "multivariate",
                              .kind = OPTION_BOOL,
                              .preset = 1,
                              .high = 1,
                              .summary =
                                  "model parameters jointly instead of independently" },
    [OPTION_GROUP] = { .name = "group",
                       .kind = OPTION_BOOL,
                       .preset = 1,
                       .high = 1,
                       .summary =
                           "model jointly only parameters that are active together" },
    [OPTION_PRIOR_WEIGHT] = { .name = "prior_weight",
                              .kind = OPTION_FLOAT,
                              .preset = 1,
                              .low = 0.001,
                              .high = 1000,
                              .summary = "weight of the prior, relative to one trial" },
};

static_assert(ARRAY_LEN(options) == OPTION_NR, "an option has no description");

/* Open trials count towards the start: what they will tell was asked at random. So do
 * failed ones that teach; then one other will do. */
static bool is_starting(const struct suggest_request *request,
                        const struct split *split,
                        double startup_trials)
{
    size_t learned = split->below_len + split->above_len;
    size_t failed = split->failed_len;
    return learned < (failed > 0 ? 1 : LEARNED_MIN)
           || (double)(learned + failed + request->open_len) < startup_trials;
}

static bool suggest_learned(const struct suggest_request *request,
                            const struct split *split,
                            const double *values,
                            double *x_out)
{
    /* Good points of several objectives lie far apart, each at its place of the front:
     * what one parameter has of one goes well with what another has of the next. */
    bool several = request->history->more.objectives > 0;
    const struct model_settings settings = {
        .candidates = (size_t)values[OPTION_CANDIDATES],
        .multivariate = values[OPTION_MULTIVARIATE] != 0 && !several,
        .group = values[OPTION_GROUP] != 0,
        .prior_weight = values[OPTION_PRIOR_WEIGHT],
    };
    struct model model;
    bool found = false;
    model_init(&model, request, split, &settings);
    for (size_t round = 0; round < ROUNDS_MAX && !found; round++) {
        found = model_suggest(&model, x_out);
    }
    found = found || walk_repair(request, x_out);
    model_fini(&model);
    return found;
}

/* ---- the start ---- */

/* Half of it, because ranges may overflow. A value may be from before an edit. */
static double on_scale(const struct param *param, double v)
{
    v = MAX_OF(param->low, v);
    v = MIN_OF(param->high, v);
    return 0.5 * (param->log ? logscale_log(v) : v);
}

/* How much of the range of parameter i lies between two of its values. */
static double apart(const struct space *space, size_t i, double a, double b)
{
    const struct param *param = &space->params[i];
    if (isnan(a) || isnan(b) || param->kind == PARAM_CHOICE) {
        return a == b || (isnan(a) && isnan(b)) ? 0 : 1;
    }
    double whole = on_scale(param, param->high) - on_scale(param, param->low);
    return whole > 0 ? fabs(on_scale(param, a) - on_scale(param, b)) / whole : 0;
}

static size_t newest_of(size_t len)
{
    return len < NEAR ? 0 : len - NEAR;
}

/* From the nearest of the newest trials that failed or are open. */
static double distance(const struct suggest_request *request,
                       const struct split *split,
                       const double *x)
{
    size_t len = request->space->len;
    double least = HUGE_VAL;
    for (size_t f = newest_of(split->failed_len); f < split->failed_len; f++) {
        double sum = 0;
        for (size_t i = 0; i < len; i++) {
            double there = request->history->x[i][split->failed[f]];
            sum += apart(request->space, i, x[i], there);
        }
        least = MIN_OF(sum, least);
    }
    for (size_t k = newest_of(request->open_len); k < request->open_len; k++) {
        double sum = 0;
        for (size_t i = 0; i < len; i++) {
            sum += apart(request->space, i, x[i], request->open[k * len + i]);
        }
        least = MIN_OF(sum, least);
    }
    return least;
}

/* A random point. Until a trial has ended well, the first ones and those after a
 * failure are of several the farthest from those that failed or are open: they shall
 * not all fail for one reason. */
static enum err_code start_point(const struct suggest_request *request,
                                 const struct split *split,
                                 double *x_out,
                                 struct err *err)
{
    enum err_code code = fresh_point(request, RNG_STARTUP, x_out, err);
    bool first = request->trial < FIRST && request->open_len > 0;
    bool spread = split->below_len == 0 && (split->failed_len > 0 || first);
    if (code != ERR_OK || !spread) {
        return code;
    }
    size_t len = request->space->len;
    double *AUTO_FREE x = mem_alloc_array(len, sizeof *x);
    double most = distance(request, split, x_out);
    struct suggest_request other = *request;
    for (size_t i = 1; i < STARTS; i++) {
        other.seed = request->seed + i * 0x9e3779b97f4a7c15u;
        if (fresh_point(&other, RNG_STARTUP, x, NULL) != ERR_OK) {
            break;
        }
        double far = distance(request, split, x);
        if (far > most) {
            most = far;
            memcpy(x_out, x, len * sizeof *x);
        }
    }
    return ERR_OK;
}

/* ---- the whole ---- */

static enum err_code tpe_suggest(const struct suggest_request *request,
                                 double *x_out,
                                 uint64_t *cursor_out,
                                 struct err *err)
{
    if (request->space->open) {
        return inferred_suggest(tpe_suggest, request, x_out, cursor_out, err);
    }
    double values[OPTION_NR];
    option_presets(options, OPTION_NR, values);
    if (request->options != NULL) {
        memcpy(values, request->options, sizeof values);
    }
    double *AUTO_FREE point = mem_alloc_array(request->space->len, sizeof *point);
    const struct split *split =
        split_cache_get(request->history, request->history_len, values[OPTION_GAMMA]);
    bool found = !is_starting(request, split, values[OPTION_STARTUP_TRIALS])
                 && suggest_learned(request, split, values, point);
    enum err_code code = found ? ERR_OK : start_point(request, split, point, err);
    if (code == ERR_OK) {
        memcpy(x_out, point, request->space->len * sizeof *point);
        *cursor_out = request->cursor;
    }
    return code;
}

const struct sampler_ops sampler_tpe = {
    .name = "tpe",
    .summary =
        "tree-structured Parzen estimator; learns from finished and pruned trials",
    .learns = true,
    .immediate = false,
    .options = options,
    .options_len = ARRAY_LEN(options),
    .suggest = tpe_suggest,
};
