/* SPDX-License-Identifier: Apache-2.0 */
/* steps.c – measures the best value found within a budget of steps, when trials report
 * intermediate values and may be pruned.
 *
 * A simulated training has BENCH_STEPS steps and converges to the problem's value. It
 * starts above that value by up to the problem's range and descends at its own speed,
 * with a little noise, so curves cross. Trials run sequentially, and only completed
 * trials count as results. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/rng.h"
#include "base/vec.h"
#include "bench/samplers/bench.h"
#include "core/pruner.h"
#include "core/spec/logscale.h"
#include "core/spec/sweep_spec.h"
#include "samplers/fresh.h"

struct run {
    const struct problem *problem;
    uint64_t seed;
    const struct stop_rules *rules;
    struct study *study;
    VEC(struct curve *) finished;
    VEC(uint32_t) finished_trials;
    VEC(double) finished_losses;
    struct rung_table rungs;
    double best;
};

/* Where the value of a parameter stands in its range; in the middle if it has none. */
static double share_of(const struct space *space, size_t i, double v)
{
    return isnan(v) ? 0.5 : fresh_share(space, i, v);
}

void bench_curve(const struct problem *problem,
                 const struct space *space,
                 const double *x,
                 uint64_t draw,
                 double *values_out)
{
    struct rng rng = rng_stream(draw, 0, STR_LIT("curve"), RNG_TEST);
    double last = problem_value(problem, x);
    double high = share_of(space, 0, x[0]) + 0.1 * rng_normal(&rng);
    double fast = share_of(space, space->len - 1, x[space->len - 1]);
    double lift = problem->range * (0.4 + 0.4 * high);
    double speed = (8 + 16 * fast) / BENCH_STEPS;
    double end = logscale_exp(-speed * (BENCH_STEPS - 1));
    for (size_t step = 0; step < BENCH_STEPS; step++) {
        double left = logscale_exp(-speed * (double)step) - end;
        double noise = step + 1 < BENCH_STEPS ? 0.002 * rng_normal(&rng) : 0;
        values_out[step] = last + lift * left + problem->range * noise;
    }
}

/* ---- a run ---- */

static bool
is_stopped(struct run *run, uint32_t trial, const struct curve *own, int64_t step)
{
    if (run->rules->len == 0) {
        return false;
    }
    struct prune_verdict verdict;
    const struct prune_view view = { .rules = run->rules->rules,
                                     .rule = run->rules->rules,
                                     .sweep = run->problem->name,
                                     .space = &(const struct space){},
                                     .trial = trial,
                                     .own = own,
                                     .newest = step,
                                     .finished =
                                         (const struct curve *const *)run->finished.ptr,
                                     .finished_trials = run->finished_trials.ptr,
                                     .finished_losses = run->finished_losses.ptr,
                                     .finished_len = run->finished.len,
                                     .rungs = &run->rungs };
    pruner_judge(&view, &verdict);
    for (size_t i = 0; i < verdict.reached_len; i++) {
        struct rung_entry entry = { .trial = trial, .loss = verdict.reached[i].loss };
        rung_table_add(&run->rungs, verdict.reached[i].key, entry);
    }
    return verdict.stop;
}

/* Runs the next trial; gives the steps it took. */
static uint64_t train(struct run *run)
{
    struct err err = {};
    uint32_t trial = 0;
    double values[BENCH_STEPS];
    bench_must(study_ask(run->study, &trial, &err), &err);
    bench_curve(run->problem, study_space(run->study), study_point(run->study, trial),
                run->seed << 20 | trial, values);
    struct curve *curve = mem_alloc(sizeof *curve);
    for (int64_t step = 0; step < BENCH_STEPS; step++) {
        (void)curve_add(curve, step + 1, values[step]);
        if (step + 1 < BENCH_STEPS && is_stopped(run, trial, curve, step + 1)) {
            bench_must(
                study_tell_pruned(run->study, trial, values[step], step + 1, &err),
                &err);
            curve_fini(curve);
            mem_free(curve);
            return (uint64_t)step + 1;
        }
    }
    double last = values[BENCH_STEPS - 1];
    (void)is_stopped(run, trial, curve, BENCH_STEPS); /* its last rungs */
    bench_must(study_tell(run->study, trial, last, &err), &err);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&run->finished, curve);
    vec_push(&run->finished_trials, trial);
    vec_push(&run->finished_losses, last);
    run->best = MIN_OF(last, run->best);
    return BENCH_STEPS;
}

static void run_fini(struct run *run)
{
    study_destroy(run->study);
    for (size_t i = 0; i < run->finished.len; i++) {
        curve_fini(run->finished.ptr[i]);
        mem_free(run->finished.ptr[i]);
    }
    vec_fini(&run->finished);
    vec_fini(&run->finished_trials);
    vec_fini(&run->finished_losses);
    rung_table_fini(&run->rungs);
}

void bench_train(const struct bench *bench,
                 const struct problem *problem,
                 uint64_t seed,
                 const uint64_t *marks,
                 double *best_out)
{
    struct sweep_spec *AUTO_SWEEP_SPEC spec = bench_spec(bench, problem);
    struct run run = { .problem = problem,
                       .seed = seed,
                       .rules = &spec->stop,
                       .study = bench_study(bench, problem->space, seed),
                       .best = HUGE_VAL };
    uint64_t steps = 0;
    for (size_t mark = 0; steps < bench->trials * BENCH_STEPS;) {
        double before = run.best;
        steps += train(&run);
        for (; marks[mark] * BENCH_STEPS <= steps && marks[mark] <= bench->trials;
             mark++) {
            best_out[mark] = marks[mark] * BENCH_STEPS < steps ? before : run.best;
        }
    }
    run_fini(&run);
}
