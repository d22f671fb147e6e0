/* SPDX-License-Identifier: Apache-2.0 */
/* gp.c – the sampler that models the objective by a Gaussian process and suggests where
 * it expects the greatest improvement (Jones, Schonlau and Welch, "Efficient global
 * optimization of expensive black-box functions", 1998).
 * Owns what is kept from one suggestion to the next. Knows the options and when to use
 * the model. Does not know its arithmetic. docs/reference/samplers.md tells it in full.
 */
#include <math.h>
#include <string.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "core/spec/space.h"
#include "samplers/fresh.h"
#include "samplers/gp/dataset.h"
#include "samplers/gp/fit_cache.h"
#include "samplers/gp/scalarize.h"
#include "samplers/gp/search.h"
#include "samplers/gp/stopped.h"
#include "samplers/gp/training_set.h"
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
                                .summary = "random trials to begin with" },
};

static_assert(ARRAY_LEN(options) == OPTION_NR, "an option has no description");

enum {
    LEARNED_MIN = 2 /* trials the model needs, whatever `startup_trials` says */
};

/* The best trial of those that keep all constraints, if any does. */
static size_t best_trial(const struct lessons *lessons)
{
    size_t best = 0;
    for (size_t i = 1; i < lessons->len; i++) {
        bool like = lessons->allowed[i] == lessons->allowed[best];
        bool better = lessons->worth[i] > lessons->worth[best];
        best = (like ? better : lessons->allowed[i]) ? i : best;
    }
    return best;
}

/* The value to improve on: the most that the objective's model expects of a trial that
 * keeps the constraints. With noise the best value itself is mostly luck. */
static double expected_of_told(const struct process *process,
                               const struct lessons *lessons)
{
    double most = -HUGE_VAL;
    for (size_t i = 0; i < lessons->len; i++) {
        /* What the model expects where it was told something needs no new look. */
        double mean = lessons->worth[i] - process->noise * process->pull[i];
        bool counts = lessons->allowed[i] || lessons->constraints == 0;
        most = counts && mean > most ? mean : most;
    }
    return most;
}

/* The most that the objective's model expects of an open trial. What others will reach
 * is no improvement: without this all would go where one already is. */
static double expected_of_open(const struct process *process,
                               const struct sightings *seen)
{
    double most = -HUGE_VAL;
    size_t open_len = seen->len - seen->told;
    size_t room = dense_pad(open_len);
    if (open_len == 0) {
        return most;
    }
    struct matrix places = { mem_alloc_array(process->dims * room, sizeof(double)),
                             room };
    struct expected *AUTO_FREE expected = mem_alloc_array(room, sizeof *expected);
    for (size_t d = 0; d < process->dims; d++) {
        memcpy(places.at + d * room, seen->x.at + d * seen->x.stride + seen->told,
               open_len * sizeof(double));
    }
    process_at_many(process, room, places, expected);
    for (size_t i = 0; i < open_len; i++) {
        most = expected[i].mean > most ? expected[i].mean : most;
    }
    mem_free(places.at);
    return most;
}

static bool look_for_best(const struct suggest_request *request,
                          const struct lessons *lessons,
                          const struct layout *layout,
                          const struct process *processes,
                          const struct sightings *seen,
                          size_t avoided,
                          double *x_out)
{
    struct chance chance;
    struct ray ray;
    double worth = -HUGE_VAL;
    size_t trial = best_trial(lessons);
    bool reached = lessons->allowed[trial] || lessons->constraints == 0;
    if (reached && lessons->objectives > 1) {
        trial = aim_at(request, lessons, seen, processes, &ray);
        worth = ray.reached;
    } else if (reached) {
        double told = expected_of_told(&processes[0], lessons);
        double open = expected_of_open(&processes[0], seen);
        worth = open > told ? open : told;
    }
    double *AUTO_FREE best = mem_alloc_array(request->space->len, sizeof *best);
    for (size_t p = 0; p < request->space->len; p++) {
        best[p] = request->history->x[p][lessons->rows[trial]];
    }
    const struct promise promise = {
        .processes = processes,
        .objectives = lessons->objectives,
        .constraints = lessons->constraints,
        .holds = lessons->holds,
        .best = worth,
        .ray = &ray,
    };
    struct search search = { .judge = judge_of(request, layout, &chance),
                             .known = best,
                             .known_len = 1,
                             .seen = seen,
                             .stopped = avoided };
    search.judge.promise = &promise;
    return search_point(&search, x_out);
}

/* What is known of one thing that is sought: an objective or, behind them, a
 * constraint. */
static void learn(const struct lessons *lessons,
                  size_t sought,
                  size_t stopped,
                  bool previous,
                  struct sightings *seen,
                  const double *logs,
                  struct process *process)
{
    double *AUTO_FREE worth = NULL;
    seen->y = lessons_worth(lessons, sought);
    seen->told = lessons->len;
    if (sought < lessons->objectives && stopped > 0) {
        worth = stopped_worth(seen, stopped, logs,
                              previous ? HUGE_VAL : stopped_ceiling(lessons));
        seen->y = worth;
        seen->told += stopped;
    }
    process_init(process, dense_best(), seen, logs);
}

static bool suggest_learned(const struct suggest_request *request,
                            const struct lessons *lessons,
                            bool previous,
                            double *x_out)
{
    struct layout layout;
    struct sightings seen;
    size_t sought = lessons_sought(lessons);
    struct beside beside = stopped_and_open(request);
    struct process *AUTO_FREE processes = mem_alloc_array(sought, sizeof *processes);
    layout_init(&layout, request->space);
    seen_init(&seen, &layout, request->history, lessons, beside.points, beside.len);
    const double *logs = fits_for(request, &layout);
    for (size_t k = 0; k < sought; k++) {
        learn(lessons, k, beside.stopped, previous, &seen, logs + k * (layout.dims + 2),
              &processes[k]);
    }
    seen.told = lessons->len + beside.stopped;
    bool found = look_for_best(request, lessons, &layout, processes, &seen,
                               previous ? 0 : beside.stopped, x_out);
    for (size_t k = 0; k < sought; k++) {
        process_fini(&processes[k]);
    }
    mem_free(beside.points);
    seen_fini(&seen);
    layout_fini(&layout);
    return found;
}

double gp_held_out_error(const struct suggest_request *request)
{
    struct lessons lessons;
    struct layout layout;
    struct sightings seen;
    struct process process;
    double squares = 0;
    double count = 0;
    double least = HUGE_VAL;
    double most = 0;
    lessons_init(&lessons, request->history, request->history_len);
    if (lessons.len < LEARNED_MIN) {
        lessons_fini(&lessons);
        return HUGE_VAL;
    }
    layout_init(&layout, request->space);
    seen_init(&seen, &layout, request->history, &lessons, NULL, 0);
    learn(&lessons, 0, 0, false, &seen, fits_for(request, &layout), &process);
    for (size_t i = 0; i < lessons.len; i++) {
        const double *row = process.transposed.at + i * process.len;
        double error = process.pull[i] / process.ops->dot(process.len, row, row);
        if (lessons.worth[i] > 0) {
            squares += error * error;
            count++;
            least = fmin(least, lessons.worth[i]);
            most = fmax(most, lessons.worth[i]);
        }
    }
    process_fini(&process);
    seen_fini(&seen);
    layout_fini(&layout);
    lessons_fini(&lessons);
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
    for (size_t row = 0; row < request->history_len && request->failures_teach; row++) {
        failed += split_has_failed(request->history, row, request->history_len);
    }
    return 2 * failed > count_ended(request);
}

/* At random; or, where most trials fail, by who is best at finding those that do not.
 */
static enum err_code
suggest_start(const struct suggest_request *request, double *x_out, struct err *err)
{
    struct suggest_request other = *request;
    uint64_t cursor = 0;
    other.options = NULL;
    return is_failing(request) ? sampler_tpe.suggest(&other, x_out, &cursor, err)
                               : fresh_point(request, RNG_STARTUP, x_out, err);
}

/* `previous`: as before SWEEP_RULES 3. */
static enum err_code suggest(const struct suggest_request *request,
                             bool previous,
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
    struct lessons lessons;
    lessons_init(&lessons, request->history, request->history_len);
    bool starting = lessons.len < LEARNED_MIN
                    || (double)(count_ended(request) + request->open_len)
                           < values[OPTION_STARTUP_TRIALS];
    bool found = !starting && !is_failing(request)
                 && suggest_learned(request, &lessons, previous, point);
    enum err_code code = found ? ERR_OK : suggest_start(request, point, err);
    lessons_fini(&lessons);
    if (code == ERR_OK) {
        memcpy(x_out, point, request->space->len * sizeof *point);
        *cursor_out = request->cursor;
    }
    return code;
}

static enum err_code previous_suggest(const struct suggest_request *request,
                                      double *x_out,
                                      uint64_t *cursor_out,
                                      struct err *err)
{
    return suggest(request, true, x_out, cursor_out, err);
}

static enum err_code gp_suggest(const struct suggest_request *request,
                                double *x_out,
                                uint64_t *cursor_out,
                                struct err *err)
{
    return suggest(request, false, x_out, cursor_out, err);
}

#define SUMMARY "models the objective and goes where it expects most"

static const struct sampler_ops previous_gp = {
    .name = "gp",
    .summary = SUMMARY,
    .learns = true,
    .options = options,
    .options_len = ARRAY_LEN(options),
    .suggest = previous_suggest,
};

const struct sampler_ops sampler_gp = {
    .name = "gp",
    .summary = SUMMARY,
    .learns = true,
    .immediate = false,
    .options = options,
    .options_len = ARRAY_LEN(options),
    .suggest = gp_suggest,
    .previous = &previous_gp,
};
