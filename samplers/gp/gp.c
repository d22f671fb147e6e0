/* SPDX-License-Identifier: Apache-2.0 */
/* gp.c – the `gp` sampler: Bayesian optimization with a Gaussian process and expected
 * improvement (Jones, Schonlau and Welch, "Efficient global optimization of expensive
 * black-box functions", 1998). See docs/reference/samplers.md. */
#include <math.h>

#include "base/minmax.h"
#include "samplers/fresh.h"
#include "samplers/gp/adapt/adapt.h"
#include "samplers/gp/gp.h"
#include "samplers/gp/internal.h"
#include "samplers/open/inferred.h"
#include "samplers/samplers.h"

enum gp_option {
    OPTION_STARTUP_TRIALS,
    OPTION_NR
};

static const struct option_def options[] = {
    [OPTION_STARTUP_TRIALS] = { .name = "startup_trials",
                                .kind = OPTION_INT,
                                .preset = 10,
                                .low = 2,
                                .high = 1e6,
                                .summary = "random trials before the model is used" },
};

static_assert(ARRAY_LEN(options) == OPTION_NR, "an option has no description");

enum {
    LEARNED_MIN = 2 /* trials the model needs, whatever `startup_trials` says */
};

/* The best trial of those that keep all constraints, if any does. */
static size_t best_trial(const struct training_set *training)
{
    size_t best = 0;
    for (size_t i = 1; i < training->len; i++) {
        bool like = training->allowed[i] == training->allowed[best];
        bool better = training->targets[i] > training->targets[best];
        best = (like ? better : training->allowed[i]) ? i : best;
    }
    return best;
}

/* The incumbent: the highest posterior mean of a feasible trial. With noise, the best
 * observed value is mostly luck. */
static double best_observed_mean(const struct process *process,
                                 const struct training_set *training)
{
    double most = -HUGE_VAL;
    for (size_t i = 0; i < training->len; i++) {
        /* The posterior mean at a training point follows from alpha. */
        double mean = training->targets[i] - process->noise * process->alpha[i];
        bool counts = training->allowed[i] || training->constraints == 0;
        most = counts && mean > most ? mean : most;
    }
    return most;
}

/* The highest posterior mean of an open trial. It raises the incumbent, or parallel
 * trials would all get the same point. */
static double best_pending_mean(const struct process *process,
                                const struct dataset *data)
{
    double most = -HUGE_VAL;
    size_t open_len = data->len - data->observed;
    size_t padded = dense_pad(open_len);
    if (open_len == 0) {
        return most;
    }
    struct matrix places = { mem_alloc_array(process->dims * padded, sizeof(double)),
                             padded };
    struct gp_prediction *AUTO_FREE expected =
        mem_alloc_array(padded, sizeof *expected);
    for (size_t d = 0; d < process->dims; d++) {
        memcpy(places.at + d * padded, data->x.at + d * data->x.stride + data->observed,
               open_len * sizeof(double));
    }
    process_at_many(process, padded, places, expected);
    for (size_t i = 0; i < open_len; i++) {
        most = MAX_OF(expected[i].mean, most);
    }
    mem_free(places.at);
    return most;
}

/* `search` comes with its data and the number of stopped trials to avoid. */
static bool maximize_acquisition(const struct suggest_request *request,
                                 const struct training_set *training,
                                 const struct layout *layout,
                                 const struct process *processes,
                                 struct search search,
                                 double *x_out)
{
    const struct dataset *data = search.data;
    struct success_model success;
    struct ray ray;
    double incumbent = -HUGE_VAL;
    size_t trial = best_trial(training);
    bool reached = training->allowed[trial] || training->constraints == 0;
    if (reached && training->objectives > 1) {
        trial = scalarize_objectives(request, training, data, processes, &ray);
        incumbent = ray.reached;
    } else if (reached) {
        double observed = best_observed_mean(&processes[0], training);
        double open = best_pending_mean(&processes[0], data);
        incumbent = MAX_OF(open, observed);
    }
    double *AUTO_FREE best = mem_alloc_array(request->space->len, sizeof *best);
    for (size_t p = 0; p < request->space->len; p++) {
        best[p] = request->history->x[p][training->rows[trial]];
    }
    const struct acquisition acquisition = {
        .processes = processes,
        .objectives = training->objectives,
        .constraints = training->constraints,
        .thresholds = training->thresholds,
        .best = incumbent,
        .ray = &ray,
    };
    search.scorer = scorer_of(request, layout, &success);
    search.known = best;
    search.known_len = 1;
    search.scorer.acquisition = &acquisition;
    return search_point(&search, x_out);
}

struct stopped_trials {
    size_t len;
    double ceiling; /* of their targets */
};

/* Conditions the process of one output. Objectives come first, then constraints. */
static void condition_output(const struct training_set *training,
                             size_t output,
                             struct stopped_trials stopped,
                             struct dataset *data,
                             const double *logs,
                             struct process *process)
{
    double *AUTO_FREE targets = NULL;
    data->y = training_targets(training, output);
    data->observed = training->len;
    if (output < training->objectives && stopped.len > 0) {
        targets = stopped_targets(data, stopped.len, logs, stopped.ceiling);
        data->y = targets;
        data->observed += stopped.len;
    }
    process_init(process, dense_best(), data, logs);
}

static bool suggest_learned(const struct suggest_request *request,
                            const struct training_set *training,
                            double *x_out)
{
    struct layout layout;
    struct dataset data;
    size_t output = training_outputs(training);
    struct unfinished unfinished = stopped_and_open(request);
    struct process *AUTO_FREE processes = mem_alloc_array(output, sizeof *processes);
    layout_init(&layout, request->space);
    dataset_init(&data, &layout, request->history, training, unfinished.points,
                 unfinished.len);
    const double *logs = fit_cache_get(request, &layout);
    const struct stopped_trials stopped = { unfinished.stopped,
                                            stopped_ceiling(training) };
    for (size_t k = 0; k < output; k++) {
        condition_output(training, k, stopped, &data, logs + k * (layout.dims + 2),
                         &processes[k]);
    }
    data.observed = training->len + unfinished.stopped;
    const struct search search = { .data = &data, .stopped = stopped.len };
    bool found =
        maximize_acquisition(request, training, &layout, processes, search, x_out);
    for (size_t k = 0; k < output; k++) {
        process_fini(&processes[k]);
    }
    mem_free(unfinished.points);
    dataset_fini(&data);
    layout_fini(&layout);
    return found;
}

double gp_held_out_error(const struct suggest_request *request)
{
    struct training_set training;
    struct layout layout;
    struct dataset data;
    struct process process;
    double squares = 0;
    double count = 0;
    double least = HUGE_VAL;
    double most = 0;
    training_set_init(&training, request->history, request->history_len);
    if (training.len < LEARNED_MIN) {
        training_set_fini(&training);
        return HUGE_VAL;
    }
    layout_init(&layout, request->space);
    dataset_init(&data, &layout, request->history, &training, NULL, 0);
    condition_output(&training, 0, (struct stopped_trials){}, &data,
                     fit_cache_get(request, &layout), &process);
    for (size_t i = 0; i < training.len; i++) {
        const double *row = process.transposed.at + i * process.len;
        double error = process.alpha[i] / process.ops->dot(process.len, row, row);
        if (training.targets[i] > 0) {
            squares += error * error;
            count++;
            least = fmin(least, training.targets[i]);
            most = fmax(most, training.targets[i]);
        }
    }
    process_fini(&process);
    dataset_fini(&data);
    layout_fini(&layout);
    training_set_fini(&training);
    /* Beside huge penalties all other results look alike, and are easy to predict. */
    return most - least > 0.1 ? squares / count : HUGE_VAL;
}

/* Trials that finished or were stopped early. */
static size_t count_ended(const struct suggest_request *request)
{
    size_t ended = 0;
    for (size_t row = 0; row < request->history_len; row++) {
        ended += split_counts(request->history, row, request->history_len);
    }
    return ended;
}

/* More than a third of the trials fail. */
static bool is_failing(const struct suggest_request *request)
{
    size_t failed = 0;
    for (size_t row = 0; row < request->history_len; row++) {
        failed += split_has_failed(request->history, row, request->history_len);
    }
    return 2 * failed > count_ended(request);
}

/* A random point; or one from TPE, which is better at avoiding failures, if many trials
 * fail. */
static enum err_code
suggest_start(const struct suggest_request *request, double *x_out, struct err *err)
{
    struct suggest_request other = *request;
    uint64_t cursor = 0;
    other.options = NULL;
    return is_failing(request) ? sampler_tpe.suggest(&other, x_out, &cursor, err)
                               : fresh_point(request, RNG_STARTUP, x_out, err);
}

static enum err_code suggest(const struct suggest_request *request,
                             double *x_out,
                             uint64_t *cursor_out,
                             struct err *err)
{
    double values[OPTION_NR];
    option_presets(options, OPTION_NR, values);
    if (request->options != NULL) {
        memcpy(values, request->options, sizeof values);
    }
    double *AUTO_FREE point = mem_alloc_array(request->space->len, sizeof *point);
    struct training_set training;
    training_set_init(&training, request->history, request->history_len);
    bool starting = training.len < LEARNED_MIN
                    || (double)(count_ended(request) + request->open_len)
                           < values[OPTION_STARTUP_TRIALS];
    bool found =
        !starting && !is_failing(request) && suggest_learned(request, &training, point);
    enum err_code code = found ? ERR_OK : suggest_start(request, point, err);
    training_set_fini(&training);
    if (code == ERR_OK) {
        memcpy(x_out, point, request->space->len * sizeof *point);
        *cursor_out = request->cursor;
    }
    return code;
}

static enum err_code gp_suggest(const struct suggest_request *request,
                                double *x_out,
                                uint64_t *cursor_out,
                                struct err *err)
{
    if (request->space->open) {
        return inferred_suggest(gp_suggest, request, x_out, cursor_out, err);
    }
    return suggest(request, x_out, cursor_out, err);
}

static enum err_code adapted_gp_suggest(const struct suggest_request *request,
                                        double *x_out,
                                        uint64_t *cursor_out,
                                        struct err *err)
{
    return adapted_suggest(gp_suggest, request, x_out, cursor_out, err);
}

#define SUMMARY "Bayesian optimization with a Gaussian process and expected improvement"

const struct sampler_ops sampler_gp_plain = {
    .name = "gp",
    .summary = SUMMARY,
    .learns = true,
    .options = options,
    .options_len = ARRAY_LEN(options),
    .suggest = gp_suggest,
};

const struct sampler_ops sampler_gp = {
    .name = "gp",
    .summary = SUMMARY,
    .learns = true,
    .immediate = false,
    .options = options,
    .options_len = ARRAY_LEN(options),
    .uses_budget = true,
    .suggest = adapted_gp_suggest,
};
