/* SPDX-License-Identifier: Apache-2.0 */
/* sweeps.c – sweeps as users run them: few noisy trials, run concurrently on a
 * simulated clock, perhaps with early stopping, guesses or a related sweep.
 *
 * A sweep is scored by the true value of the trial that looked best. Without --stop it
 * is scored after 25 and 50 trials; with it, after the time that so many whole
 * trainings at random points take. */
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "analysis/related.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/rng.h"
#include "bench/samplers/bench.h"
#include "core/spec/space.h"
#include "pruners/simulate.h"
#include "samplers/fresh.h"

enum {
    MARKS = 2,
    EARLIER_TRIALS = 50,   /* of a related sweep */
    EARLIER_SEEDS = 1000,  /* from which on its seeds are counted */
    TIMED_TRAININGS = 500, /* to find the mean time of one */
    COMPARED_POINTS = 51,
    TRIALS_PER_TRAINING = 10
};

static const uint32_t marks[MARKS] = { 25, 50 };

struct trial {
    struct sim_curve training;
    double finished; /* seconds; HUGE_VAL: it did not finish */
};

struct sweep {
    const struct problem *problem;
    const struct sweep_spec *spec;
    double diverging; /* share of the trials */
    double worst_loss;
    enum bench_cliff cliff;
    uint64_t seed;
    struct trial *trials;
    uint32_t len;
    struct sim_outcome outcome;
};

/* What is run on one problem with every seed. */
struct task {
    const struct bench *bench;
    const struct problem *problem;
    const struct sweep_spec *spec;
    double training_seconds; /* of all workers together; 0: sweeps count trials */
    double worst_loss;       /* that any of the timed trainings reported */
};

/* As a classifier that falls to chance: flat, with 1 % of noise. */
static void diverge(struct sim_curve *training, double loss, struct rng *rng)
{
    for (size_t i = 0; i < training->curve.len; i++) {
        training->objective = loss + 0.01 * fabs(loss) * rng_normal(rng);
        training->curve.losses[i] = training->objective;
    }
}

/* Each seed has its own limit, in the middle of the range. */
static bool is_beyond_cliff(const struct sweep *sweep, const double *x)
{
    struct rng rng = rng_stream(sweep->seed, 0, STR_LIT("cliff"), RNG_TEST);
    return sweep->cliff != CLIFF_NONE
           && fresh_share(sweep->spec->space, 0, x[0]) > 0.4 + 0.4 * rng_uniform(&rng);
}

static const struct sim_curve *start(void *ctx, uint32_t number, const double *x)
{
    struct sweep *sweep = ctx;
    if (x == NULL) {
        return NULL;
    }
    struct rng rng = rng_stream(sweep->seed, number, STR_LIT("noise"), RNG_TEST);
    struct trial *trial = &sweep->trials[sweep->len++];
    trial->training = problem_train(sweep->problem, x, rng_u64(&rng));
    if (rng_uniform(&rng) < sweep->diverging || is_beyond_cliff(sweep, x)) {
        diverge(&trial->training, sweep->cliff == CLIFF_HUGE ? 1e12 : sweep->worst_loss,
                &rng);
    }
    trial->training.x = mem_dup(x, sweep->spec->space->len * sizeof *x);
    trial->finished = HUGE_VAL;
    return &trial->training;
}

static void finish(void *ctx, uint32_t number, double seconds)
{
    struct sweep *sweep = ctx;
    sweep->trials[number].finished = seconds;
}

static void sweep_fini(struct sweep *sweep)
{
    for (uint32_t i = 0; i < sweep->len; i++) {
        sim_curve_fini(&sweep->trials[i].training);
    }
    mem_free(sweep->trials);
}

static struct sim_sampler sampler_of(const struct sweep_spec *spec)
{
    return (struct sim_sampler){ .ops = spec->sampler,
                                 .options = spec->sampler_options,
                                 .space = spec->space,
                                 .allow_duplicates = !spec->avoid_duplicates };
}

static struct sweep
run(const struct task *task, const struct sim_sampler *sampler, uint64_t seed)
{
    uint32_t trials = (uint32_t)task->bench->trials;
    uint32_t slots = (uint32_t)task->bench->outstanding;
    uint32_t limit = task->spec->run.parallel;
    const struct sim_request request = {
        .rules = &task->spec->stop,
        .trials = task->training_seconds > 0 ? trials * TRIALS_PER_TRAINING : trials,
        .parallel = limit > 0 && limit < slots ? limit : slots,
        .seed = seed,
        .sampler = sampler,
    };
    struct sweep sweep = { .problem = task->problem,
                           .spec = task->spec,
                           .diverging = (double)task->bench->diverge / 100,
                           .worst_loss = task->worst_loss,
                           .cliff = task->bench->cliff,
                           .seed = seed };
    const struct sim_source source = { .start = start,
                                       .finish = finish,
                                       .ctx = &sweep,
                                       .seconds = task->training_seconds * trials };
    sweep.trials = mem_alloc_array(request.trials, sizeof *sweep.trials);
    simulate_source(&request, &source, &sweep.outcome);
    return sweep;
}

/* ---- related sweeps ---- */

/* Moves all points by the same random share of each range, around its ends. */
static void shift(const struct space *space, uint64_t seed, double *x)
{
    struct rng rng = rng_stream(seed, 0, STR_LIT("shift"), RNG_TEST);
    for (size_t i = 0; i < space->len; i++) {
        double by = rng_uniform(&rng);
        double share = isnan(x[i]) ? 0.5 : fresh_share(space, i, x[i]);
        x[i] = fresh_value(space, i, fmod(share + by, 1));
    }
    space_prune(space, x);
}

/* Runs the earlier sweep, and gives the points that `import --related` takes of it. */
static double *related_points(const struct task *task, uint64_t seed, size_t *len_out)
{
    struct bench bench = *task->bench;
    bench.trials = EARLIER_TRIALS;
    const struct task earlier = { .bench = &bench,
                                  .problem =
                                      problems_related(&bench.problems, task->problem),
                                  .spec = task->spec };
    const struct sim_sampler sampler = sampler_of(task->spec);
    const struct space *space = task->spec->space;
    size_t bytes = space->len * sizeof(double);
    ASSERT(earlier.problem != NULL);
    struct sweep sweep = run(&earlier, &sampler, EARLIER_SEEDS + seed);
    double *AUTO_FREE x = mem_alloc_array(sweep.len, bytes);
    double losses[EARLIER_TRIALS];
    for (uint32_t i = 0; i < sweep.len; i++) {
        memcpy(x + i * space->len, sweep.trials[i].training.x, bytes);
        losses[i] = sweep.trials[i].training.objective;
        if (bench.earlier == EARLIER_UNRELATED) {
            shift(space, seed, x + i * space->len);
        }
    }
    size_t chosen[RELATED_POINTS_MAX];
    *len_out = related_choose(space, x, losses, sweep.len, chosen);
    double *points = mem_alloc_array(*len_out, bytes);
    for (size_t i = 0; i < *len_out; i++) {
        memcpy(points + i * space->len, x + chosen[i] * space->len, bytes);
    }
    sweep_fini(&sweep);
    return points;
}

/* ---- guesses ---- */

static void draw_point(const struct space *space, struct rng *rng, double *x_out)
{
    for (size_t i = 0; i < space->len; i++) {
        x_out[i] = fresh_value(space, i, rng_uniform(rng));
    }
}

/* A random point that is worse than another random one would be more often than not. */
static void draw_bad(const struct task *task, struct rng *rng, double *x_out)
{
    const struct space *space = task->spec->space;
    double *AUTO_FREE other = mem_alloc_array(space->len, sizeof *other);
    for (size_t better = 0; 2 * better < COMPARED_POINTS;) {
        draw_point(space, rng, x_out);
        better = 0;
        for (size_t i = 0; i < COMPARED_POINTS; i++) {
            draw_point(space, rng, other);
            better += problem_value(task->problem, other)
                      < problem_value(task->problem, x_out);
        }
    }
}

/* Gives every parameter a guess, a random one if it is irrelevant, and returns the
 * point of trial 0. */
static double *set_guesses(const struct task *task, uint64_t seed)
{
    struct space *space = task->spec->space;
    struct rng rng = rng_stream(seed, 0, STR_LIT("guess"), RNG_TEST);
    double *x = mem_alloc_array(space->len, sizeof *x);
    draw_bad(task, &rng, x);
    if (task->bench->guess == GUESS_USUAL) {
        size_t irrelevant = task->bench->irrelevant ? BENCH_IRRELEVANT : 0;
        memcpy(x, task->problem->guess, (space->len - irrelevant) * sizeof *x);
    }
    for (size_t i = 0; i < space->len; i++) {
        space->params[i].has_guess = true;
        space->params[i].guess = x[i];
    }
    space_prune(space, x);
    return x;
}

/* ---- scores ---- */

static double score(const struct task *task, const struct sweep *sweep, uint32_t mark)
{
    bool timed = task->training_seconds > 0;
    const struct sim_curve *best = NULL;
    for (uint32_t i = 0; i < sweep->len; i++) {
        const struct trial *trial = &sweep->trials[i];
        bool counts = timed ? trial->finished <= task->training_seconds * mark
                            : i < mark && trial->finished < HUGE_VAL;
        if (counts && (best == NULL || trial->training.objective < best->objective)) {
            best = &trial->training;
        }
    }
    return best != NULL ? problem_value(task->problem, best->x) : DBL_MAX;
}

static void time_trainings(struct task *task)
{
    task->worst_loss = -HUGE_VAL;
    const struct space *space = task->spec->space;
    double *AUTO_FREE x = mem_alloc_array(space->len, sizeof *x);
    struct rng rng = rng_stream(0, 0, STR_LIT("time"), RNG_TEST);
    double sum = 0;
    for (uint32_t i = 0; i < TIMED_TRAININGS; i++) {
        draw_point(space, &rng, x);
        struct sim_curve training = problem_train(task->problem, x, i);
        sum += training.seconds[training.curve.len - 1];
        for (size_t k = 0; k < training.curve.len; k++) {
            double loss = training.curve.losses[k];
            task->worst_loss =
                isfinite(loss) ? fmax(task->worst_loss, loss) : task->worst_loss;
        }
        sim_curve_fini(&training);
    }
    if (task->bench->stop != NULL) {
        task->training_seconds =
            sum / TIMED_TRAININGS / (double)task->bench->outstanding;
    }
}

static void add_to(json_t *lists, const char *key, double value)
{
    if (json_object_get(lists, key) == NULL) {
        json_put(lists, key, json_array());
    }
    json_push(json_object_get(lists, key), json_f64(value));
}

static void add_seed(const struct task *task, uint64_t seed, json_t *results)
{
    struct sim_sampler sampler = sampler_of(task->spec);
    double *AUTO_FREE first = NULL;
    if (task->bench->earlier != EARLIER_NONE) {
        first = related_points(task, seed, &sampler.enqueued_len);
    } else if (task->bench->guess != GUESS_NONE) {
        first = set_guesses(task, seed);
        sampler.enqueued_len = 1;
    }
    sampler.enqueued = first;
    struct sweep sweep = run(task, &sampler, seed);
    for (size_t m = 0; m < MARKS && marks[m] <= task->bench->trials; m++) {
        char *AUTO_FREE key = mem_printf("%u", marks[m]);
        add_to(results, key, score(task, &sweep, marks[m]) - task->problem->least);
    }
    add_to(results, "trials", sweep.len);
    add_to(results, "seconds", sweep.outcome.seconds);
    add_to(results, "stopped", sweep.outcome.stopped);
    sweep_fini(&sweep);
}

void bench_sweeps(const struct bench *bench)
{
    json_t *AUTO_JSON all = json_object();
    for (size_t i = 0; i < bench->problems.len; i++) {
        const struct problem *problem = &bench->problems.all[i];
        if (!bench_wants(bench, problem->name)) {
            continue;
        }
        struct sweep_spec *AUTO_SWEEP_SPEC spec = bench_spec(bench, problem);
        struct task task = { .bench = bench, .problem = problem, .spec = spec };
        json_t *results = json_object();
        time_trainings(&task);
        for (uint64_t seed = bench->seed_first; seed <= bench->seed_last; seed++) {
            add_seed(&task, seed, results);
        }
        json_put(all, problem->name, results);
    }
    char *AUTO_FREE text = json_dump_line(all);
    puts(text);
}
