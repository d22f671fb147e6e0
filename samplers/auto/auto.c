/* SPDX-License-Identifier: Apache-2.0 */
/* auto.c – the `auto` sampler, which picks one of the other samplers for each trial.
 *
 * A Gaussian process is far better than TPE on smooth objectives, and worse on those
 * with many local minima. So they alternate, and TPE gets more trials when its recent
 * points were better. Each learns from the other's trials, so the pair beats either
 * alone, even where the process is the better one.
 *
 * Most real objectives are too noisy for that process to predict well. Its trials then
 * go to an ensemble that is made for noise. See docs/reference/samplers.md, and
 * bench/tuning/README.md for measurements. */
#include "base/minmax.h"
#include "samplers/auto/internal.h"
#include "samplers/ensemble/ensemble.h"
#include "samplers/fresh.h"
#include "samplers/gp/adapt/adapt.h"
#include "samplers/gp/cost/cost.h"
#include "samplers/open/inferred.h"
#include "samplers/samplers.h"

#include "core/spec/fidelity.h"

enum {
    START = 8,         /* trials that cover the space before any model is asked */
    MODEL_LEAST = 2,   /* that ended well, for a model */
    LONG = 48,         /* from this trial on a second opinion pays in any case */
    SHORT_SHARE = 10,  /* one trial in so many may lack a result */
    DIVERGED_EACH = 3, /* with more for each result, the ensemble gives way to TPE */
    CHEAPER_DRAWS = 7,
    TURN = 8,          /* trials that are shared out at a time */
    SHARE_MAX = 6,     /* of TPE in them */
    ROUND_TPE = 6,     /* latest trials that are compared … */
    ROUND_GP = 12,     /* … with so many of the process */
    ROUND_LEAST = 3,   /* … or fewer of each, but not below that */
    MANY_CHEAP = 1024, /* as MANY and LONG, while costs matter */
    MANY = 256,        /* from this trial on the process makes few … */
    LAG = 4            /* … and so many later for each open one */
};

/* With a smaller gp_held_out_error the process is asked, not the ensemble. */
#define GP_ERROR_MAX 0.3

/* Trials that go to TPE whatever its share, so that there is something to compare. */
static bool is_always_tpe(uint32_t trial)
{
    return trial % TURN == 0;
}

static bool is_always_gp(uint32_t trial)
{
    return trial % (TURN / 2) == 1;
}

/* In how many pairs of latest trials, one of each, that of TPE was better: from 0 to 1;
 * 1/2 while they are few, or where more than one number says what is better. */
static double compare_latest(const struct history *history, size_t rows)
{
    double tpe[ROUND_TPE];
    double gp[ROUND_GP];
    size_t tpe_len = 0;
    size_t gp_len = 0;
    double better = 0;
    for (size_t row = rows; row > 0 && (tpe_len < ROUND_TPE || gp_len < ROUND_GP);
         row--) {
        uint32_t trial = history->trial[row - 1];
        if (trial == HISTORY_PRIOR || trial < LONG
            || history->state[row - 1] != TRIAL_FINISHED) {
            continue;
        }
        if (is_always_tpe(trial) && tpe_len < ROUND_TPE) {
            tpe[tpe_len++] = history->loss[row - 1];
        } else if (is_always_gp(trial) && gp_len < ROUND_GP) {
            gp[gp_len++] = history->loss[row - 1];
        }
    }
    for (size_t i = 0; i < tpe_len; i++) {
        for (size_t k = 0; k < gp_len; k++) {
            better += tpe[i] < gp[k] ? 1 : tpe[i] == gp[k] ? 0.5 : 0;
        }
    }
    bool plain = history->more.objectives == 0 && history->more.constraints == 0;
    return !plain || tpe_len < ROUND_LEAST || gp_len < ROUND_LEAST
               ? 0.5
               : better / (double)(tpe_len * gp_len);
}

/* How many trials of a turn TPE makes. */
static uint32_t share_of_tpe(const struct suggest_request *request)
{
    if (request->trial < LONG) {
        return 0;
    }
    double better = compare_latest(request->history, request->history_len);
    return better > 0.80 ? SHARE_MAX : better > 0.65 ? 3 : 1;
}

/* Whether the trial is one of those. */
static bool is_of_tpe(uint32_t trial, uint32_t share)
{
    static const uint8_t order[TURN] = { 0, 6, 2, 4, 1, 7, 3, 5 };
    return order[trial % TURN] < share;
}

/* With this many results TPE's points are about as good and cost a fiftieth. The
 * process then gets one trial in 8, and ever fewer, so that sweeps of many short trials
 * do not wait for it. With many open trials the limit is up to twice as high. */
static bool is_past_gp(uint32_t trial, size_t stopped, size_t open)
{
    size_t late = open < MANY / LAG ? open * LAG : MANY;
    size_t full = trial > stopped + late ? trial - stopped - late : 0;
    uint32_t every = TURN;
    while (every < full / MANY * TURN) {
        every *= 2;
    }
    return full >= MANY && trial % every != 1;
}

static uint32_t at_most(uint64_t known)
{
    return (uint32_t)(MIN_OF(known, AUTO_KNOWN_MAX));
}

/* The process needs final results, but can handle pruned trials. If more than a few
 * failed or have the value of an early step, only TPE is used. */
static bool is_for_tpe(struct trial_counts known)
{
    return known.ended - known.stopped < MODEL_LEAST
           || (known.failed + known.early) * SHORT_SHARE > known.ended;
}

static struct trial_counts known_of(const struct suggest_request *request)
{
    return request->history != NULL
               ? trial_counts_of(request->history, request->history_len)
               : (struct trial_counts){};
}

/* The ensemble has one model, of results and forecasts. */
static bool suits_ensemble(const struct suggest_request *request,
                           struct trial_counts known)
{
    return request->history != NULL && request->history->width == request->history->dims
           && request->space->len <= ENSEMBLE_PARAMS_MAX
           && known.stopped * SHORT_SHARE <= known.ended;
}

static struct auto_origin
choose(const struct suggest_request *request, struct trial_counts known, size_t start)
{
    struct auto_origin origin = { .trial = request->trial,
                                  .known = at_most(known.ended) };
    size_t begun = known.ended + known.failed + request->open_len;
    bool starting = known.ended < MODEL_LEAST || begun < start;
    bool only_failed = known.ended == 0 && known.failed > 0;
    /* Only the models weigh durations and levels, and cheap trials are many. */
    bool is_cheap = (request->durations != NULL || request->fidelity > 0)
                    && request->trial < MANY_CHEAP;
    bool alone =
        is_for_tpe(known)
        || (!is_cheap && is_past_gp(request->trial, known.stopped, request->open_len));
    if (only_failed || (!starting && alone)) {
        origin.maker = AUTO_TPE;
    } else if (starting) {
        origin.maker = AUTO_START;
    } else {
        origin.share = is_cheap ? 0 : share_of_tpe(request);
        origin.maker = is_of_tpe(request->trial, origin.share) ? AUTO_TPE : AUTO_GP;
    }
    return origin;
}

/* The default options, without startup trials: `auto` has run its own. */
static double *options_of(const struct sampler_ops *ops)
{
    double *options = mem_alloc_array(ops->options_len, sizeof *options);
    option_presets(ops->options, ops->options_len, options);
    size_t startup = option_find(ops->options, ops->options_len, "startup_trials");
    if (startup < ops->options_len) {
        options[startup] = MODEL_LEAST;
    }
    return options;
}

/* Asks the sampler that the origin names. */
static enum err_code ask(const struct suggest_request *request,
                         struct auto_origin *origin,
                         double *x_out,
                         struct err *err)
{
    const struct sampler_ops *maker = origin->maker == AUTO_START ? &sampler_qmc
                                      : origin->maker == AUTO_GP  ? &sampler_gp_plain
                                                                  : &sampler_tpe;
    struct auto_origin before = auto_origin_unpack(request->cursor);
    bool in_sequence = before.maker == AUTO_START || before.maker == AUTO_GUESS;
    double *AUTO_FREE options = options_of(maker);
    struct suggest_request asked = *request;
    uint64_t next = 0;
    asked.options = options;
    asked.ignores_priors = fresh_is_unbiased(request->trial);
    asked.cursor = in_sequence ? before.known : request->trial;
    enum err_code code = maker->suggest(&asked, x_out, &next, err);
    origin->known = origin->maker == AUTO_START ? at_most(next) : origin->known;
    return code;
}

/* As `choose`, but the ensemble or an exploring point may replace the process. */
static struct auto_origin choose_maker(const struct suggest_request *request)
{
    struct trial_counts known = known_of(request);
    size_t failed = known.failed;
    bool suits = suits_ensemble(request, known);
    size_t failed_max = known.ended * (request->has_diverged ? DIVERGED_EACH : 1);
    bool few_fail = suits && known.ended + failed >= START && failed <= failed_max;
    known.early = 0; /* these are more often short trainings than stopped ones */
    known.failed = few_fail ? 0 : failed; /* the ensemble learns from these too */
    struct auto_origin origin = choose(request, known, few_fail ? 0 : START);
    if (origin.maker != AUTO_GP) {
        return origin;
    }
    bool one_result = request->history->width == request->history->dims;
    bool failing = failed * SHORT_SHARE > known.ended;
    if (request->fidelity > 0) { /* the other model does not know levels */
        origin.maker =
            request->space->len <= ENSEMBLE_PARAMS_MAX ? AUTO_ENSEMBLE : AUTO_TPE;
    } else if (one_result && request->trial % 2 == 0
               && explore_has_converged(request)) {
        origin.maker = AUTO_EXPLORE;
    } else if (suits && (failing || gp_held_out_error(request) > GP_ERROR_MAX)) {
        origin.maker = AUTO_ENSEMBLE;
    }
    return origin;
}

/* Replaces an initial point by a random one that is likely to take less time. */
static void cheapen(const struct suggest_request *request, double *x)
{
    struct suggest_request other = *request;
    AUTO_FREE double *drawn = mem_alloc_array(request->space->len, sizeof *drawn);
    for (size_t i = 0; i < CHEAPER_DRAWS; i++) {
        other.seed += 0x9e3779b97f4a7c15U;
        if (fresh_point(&other, RNG_STARTUP, drawn, NULL) == ERR_OK
            && duration_model_rate(request->durations, drawn)
                   > duration_model_rate(request->durations, x)) {
            memcpy(x, drawn, request->space->len * sizeof *x);
        }
    }
}

/* `whole` is for the ensemble. In `request`, a fidelity has only the next trial's
 * value. */
static enum err_code level_suggest(const struct suggest_request *whole,
                                   const struct suggest_request *request,
                                   double *x_out,
                                   uint64_t *cursor_out,
                                   struct err *err)
{
    struct auto_origin origin = choose_maker(whole);
    enum err_code code = ERR_OK;
    if (origin.maker == AUTO_ENSEMBLE && !ensemble_suggest(whole, x_out)) {
        origin.maker = AUTO_TPE;
    }
    if (origin.maker != AUTO_ENSEMBLE && origin.maker != AUTO_EXPLORE) {
        code = ask(request, &origin, x_out, err);
    }
    /* Imported trials of a sweep with the same seed have the same quasi-random points.
     */
    bool may_repeat = origin.maker == AUTO_GP
                      || (origin.maker == AUTO_START && request->history_len > 0);
    if (code == ERR_OK && may_repeat && explore_is_repeat(request, x_out)) {
        origin.maker = AUTO_EXPLORE;
    }
    if (origin.maker == AUTO_EXPLORE) {
        code = explore_point(request, x_out, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (origin.maker == AUTO_START && !fresh_is_unbiased(request->trial)
        && near_guess(request, x_out)) {
        origin.maker = AUTO_GUESS;
    }
    if (origin.maker == AUTO_START && request->durations != NULL) {
        cheapen(request, x_out);
    }
    *cursor_out = auto_origin_pack(origin);
    return ERR_OK;
}

/* A level whose points are all tried or forbidden gives way to the next. */
static enum err_code closed_suggest(const struct suggest_request *request,
                                    double *x_out,
                                    uint64_t *cursor_out,
                                    struct err *err)
{
    int32_t i = fidelity_find(request->space);
    if (i < 0) {
        return level_suggest(request, request, x_out, cursor_out, err);
    }
    for (uint32_t level = level_choose(request, (size_t)i);; level++) {
        bool is_full = level + 1 == FIDELITY_LEVELS;
        struct suggest_request whole = *request;
        whole.fidelity = fidelity_value(request->space, (size_t)i, level);
        struct space space = level_pin(request->space, (size_t)i, whole.fidelity);
        struct suggest_request pinned = whole;
        pinned.space = &space;
        enum err_code code =
            level_suggest(&whole, &pinned, x_out, cursor_out, is_full ? err : NULL);
        mem_free(space.params);
        if (code == ERR_OK || is_full) {
            return code;
        }
    }
}

/* Families that do not lead get one trial in three, and later one in two. */
static bool is_for_families(const struct suggest_request *request,
                            struct trial_counts known)
{
    uint32_t trial = request->trial;
    return known.ended >= START && request->history_len < MANY
           && request->history->width == request->history->dims
           && (trial < LONG ? trial % 3 == 0 : trial % 4 >= 2);
}

/* For an open space with its inferred conditions. */
static enum err_code open_suggest(const struct suggest_request *request,
                                  double *x_out,
                                  uint64_t *cursor_out,
                                  struct err *err)
{
    struct trial_counts known = known_of(request);
    if (!is_for_families(request, known) || !families_suggest(request, x_out)) {
        return closed_suggest(request, x_out, cursor_out, err);
    }
    *cursor_out = auto_origin_pack((struct auto_origin){
        .trial = request->trial, .maker = AUTO_FAMILY, .known = at_most(known.ended) });
    return ERR_OK;
}

enum err_code auto_plain_suggest(const struct suggest_request *request,
                                 double *x_out,
                                 uint64_t *cursor_out,
                                 struct err *err)
{
    return request->space->open
               ? inferred_suggest(open_suggest, request, x_out, cursor_out, err)
               : closed_suggest(request, x_out, cursor_out, err);
}

static enum err_code adapted_auto_suggest(const struct suggest_request *request,
                                          double *x_out,
                                          uint64_t *cursor_out,
                                          struct err *err)
{
    return adapted_suggest(auto_plain_suggest, request, x_out, cursor_out, err);
}

static void auto_explain(const struct space *space, uint64_t cursor, struct strbuf *out)
{
    auto_origin_print(auto_origin_unpack(cursor), space->len, out);
}

const struct sampler_ops sampler_auto = {
    .name = "auto",
    .summary =
        "chooses among quasi-random, Gaussian process and TPE sampling for each trial",
    .learns = true,
    .uses_budget = true,
    .sets_fidelity = true,
    .suggest = adapted_auto_suggest,
    .explain = auto_explain,
};
