/* SPDX-License-Identifier: Apache-2.0 */
/* cma.c – the `cmaes` sampler. Numeric parameters come from CMA-ES and all others from
 * TPE. A point that is forbidden or was tried is redrawn. See
 * docs/reference/samplers.md. */
#include <math.h>

#include "base/base.h"
#include "core/spec/prior.h"
#include "samplers/cma/internal.h"
#include "samplers/fresh.h"
#include "samplers/open/inferred.h"
#include "samplers/relate.h"
#include "samplers/samplers.h"
#include "samplers/walk.h"

enum {
    PRIOR_STARTS = 8,   /* the default of startup_trials if the space has priors */
    ROUNDS_MAX = 100,   /* points drawn to find one that may be suggested … */
    ROUNDS_TPE_MAX = 10 /* … and where TPE has to complete each */
};

/* Each round draws that much wider, so that what surrounds tried points is found. */
#define WIDER 1.05

enum cma_option {
    OPTION_POPULATION,
    OPTION_SIGMA,
    OPTION_STARTUP_TRIALS,
    OPTION_RESTARTS,
    OPTION_NR
};

static const char *const restarts[RUNS_KIND_NR] = {
    [RUNS_IPOP] = "ipop", [RUNS_BIPOP] = "bipop", [RUNS_NONE] = "none"
};

static const struct option_def options[] = {
    [OPTION_POPULATION] = { .name = "population",
                            .kind = OPTION_INT,
                            .preset = 0,
                            .low = 0,
                            .high = 10000,
                            .summary = "trials per generation; 0: 4 + 3 ln n" },
    [OPTION_SIGMA] = { .name = "sigma",
                       .kind = OPTION_FLOAT,
                       .preset = 0.2,
                       .low = 1e-6,
                       .high = 1,
                       .summary =
                           "initial standard deviation, as a fraction of the range" },
    [OPTION_STARTUP_TRIALS] = { .name = "startup_trials",
                                .kind = OPTION_INT,
                                .preset = 0,
                                .low = 0,
                                .high = 1e6,
                                .summary =
                                    "random trials that determine the initial mean" },
    [OPTION_RESTARTS] = { .name = "restarts",
                          .kind = OPTION_WORD,
                          .preset = RUNS_IPOP,
                          .words = restarts,
                          .words_len = RUNS_KIND_NR,
                          .summary = "restart strategy after convergence" },
};

static_assert(ARRAY_LEN(options) == OPTION_NR, "an option has no description");

/* Nothing is left to TPE. */
static bool is_all_numeric(const struct space *space)
{
    for (size_t i = 0; i < space->len; i++) {
        bool fixed = space_cardinality(space, i) == 1 && space->params[i].when == NULL;
        if (!fixed && !coords_include(space, i)) {
            return false;
        }
    }
    return true;
}

static enum err_code complete(const struct suggest_request *request,
                              const struct cma_state *cma,
                              const double *at,
                              uint64_t round,
                              double *x,
                              struct err *err)
{
    const struct space *space = request->space;
    for (size_t i = 0; i < space->len; i++) {
        x[i] = space_snap(space, i, space->params[i].low);
    }
    coords_put(&cma->coords, at, x);
    return is_all_numeric(space) ? ERR_OK : tpe_fill(request, round, x, err);
}

static enum err_code suggest_learned(const struct suggest_request *request,
                                     struct cma_state *cma,
                                     double *x,
                                     struct err *err)
{
    bool numeric = is_all_numeric(request->space);
    size_t rounds = numeric ? ROUNDS_MAX : ROUNDS_TPE_MAX;
    double *AUTO_FREE at = mem_alloc_array(cma->coords.dims, sizeof *at);
    struct rng rng =
        rng_stream(request->seed, request->trial, STR_LIT(""), RNG_CANDIDATES);
    double wider = 1;
    if (cma_retest_point(cma, request, x) && !space_is_forbidden(request->space, x)
        && !suggest_is_tried(request, x)) {
        return ERR_OK;
    }
    for (size_t round = 0; round < rounds; round++) {
        if (round > 0 || !cma_sample_mean(cma, request->trial, at)) {
            cma_choose(cma, wider, &rng, at);
        }
        enum err_code code = complete(request, cma, at, round, x, err);
        if (code != ERR_OK) {
            return code;
        }
        if (relate_can(request->space)) {
            IGNORE_ERR(relate_repair(request->space, x), "the next round may do");
        }
        if (!space_is_forbidden(request->space, x) && !suggest_is_tried(request, x)) {
            return ERR_OK;
        }
        wider *= WIDER;
    }
    return walk_repair(request, x) ? ERR_OK : fresh_point(request, RNG_SUGGEST, x, err);
}

static bool has_coordinates(const struct space *space)
{
    for (size_t i = 0; i < space->len; i++) {
        if (coords_include(space, i)) {
            return true;
        }
    }
    return false;
}

static enum err_code suggest_any(const struct suggest_request *request,
                                 const double *values,
                                 double *x,
                                 struct err *err)
{
    const struct cma_settings settings = {
        .seed = request->seed,
        .population = (size_t)values[OPTION_POPULATION],
        .sigma = values[OPTION_SIGMA],
        .first = (size_t)values[OPTION_STARTUP_TRIALS],
        .restarts = (enum runs_kind)values[OPTION_RESTARTS],
    };
    if (request->trial < settings.first) {
        return fresh_point(request, RNG_STARTUP, x, err);
    }
    if (request->history != NULL) {
        return suggest_learned(request, cma_state_for(request, &settings), x, err);
    }
    struct history empty;
    history_init(&empty, request->space->len);
    struct suggest_request ask = *request;
    ask.history = &empty;
    enum err_code code = suggest_learned(&ask, cma_state_for(&ask, &settings), x, err);
    history_fini(&empty);
    return code;
}

static enum err_code cma_suggest(const struct suggest_request *request,
                                 double *x_out,
                                 uint64_t *cursor_out,
                                 struct err *err)
{
    if (request->space->open) {
        return inferred_suggest(cma_suggest, request, x_out, cursor_out, err);
    }
    double values[OPTION_NR];
    option_presets(options, OPTION_NR, values);
    if (request->options != NULL) {
        memcpy(values, request->options, sizeof values);
    }
    if (values[OPTION_STARTUP_TRIALS] == 0 && prior_in_space(request->space)) {
        values[OPTION_STARTUP_TRIALS] = PRIOR_STARTS;
    }
    if (!has_coordinates(request->space)) {
        struct suggest_request ask = *request;
        ask.options = NULL;
        return sampler_tpe.suggest(&ask, x_out, cursor_out, err);
    }
    double *AUTO_FREE x = mem_alloc_array(request->space->len, sizeof *x);
    enum err_code code = suggest_any(request, values, x, err);
    if (code == ERR_OK) {
        memcpy(x_out, x, request->space->len * sizeof *x);
        *cursor_out = request->cursor;
    }
    return code;
}

const struct sampler_ops sampler_cma = {
    .name = "cmaes",
    .summary = "CMA-ES: adapts the mean and covariance of a normal distribution to the "
               "best trials",
    .learns = true,
    .immediate = false,
    .options = options,
    .options_len = ARRAY_LEN(options),
    .suggest = cma_suggest,
};
