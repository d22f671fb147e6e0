/* SPDX-License-Identifier: Apache-2.0 */
/* forecast.c – compares the forecasts of analysis/forecast.c with the actual gain from
 * more trials. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "analysis/analysis.h"
#include "analysis/findings/findings.h"
#include "analysis/forecast.h"
#include "base/mem.h"
#include "bench/samplers/bench.h"
#include "core/states.h"

/* A search is asked after so many trials, and again after each further hundred. */
static const uint64_t first_marks[] = { 25, 50 };

struct books {
    unsigned told;   /* forecasts … */
    unsigned held;   /* … whose range held */
    unsigned better; /* … after which something better came */
    double chance;   /* … sum of what they said of that */
    unsigned noisy;  /* … at which noise was reported */
    unsigned bound;  /* … at which a bound was reported */
};

static bool is_mark(uint64_t done)
{
    return done == first_marks[0] || done == first_marks[1]
           || (done > 0 && done % 100 == 0);
}

static double next_loss(const struct bench *bench,
                        const struct problem *problem,
                        struct study *study,
                        uint64_t seed)
{
    struct err err = {};
    uint32_t trial = 0;
    enum err_code code = study_ask(study, &trial, &err);
    if (code == ERR_NOTFOUND) {
        return (double)NAN; /* every point was tried */
    }
    bench_must(code, &err);
    const double *x = study_point(study, trial);
    double loss = bench->noise ? problem_noisy(problem, x, seed << 32 | trial)
                               : problem_value(problem, x);
    bench_must(study_tell(study, trial, loss, &err), &err);
    return loss;
}

/* Corrects the forecast as `winnow explain` does; returns the noise. */
static double correct(struct books *books,
                      const struct study *study,
                      const double *losses,
                      const struct forecast_basis *basis,
                      struct forecast *forecast)
{
    size_t width = study_params(study);
    uint8_t *AUTO_FREE states = mem_alloc_array(basis->done, sizeof *states);
    double *AUTO_FREE x = mem_alloc_array(basis->done * width, sizeof *x);
    for (uint32_t i = 0; i < basis->done; i++) {
        states[i] = TRIAL_FINISHED;
        memcpy(x + i * width, study_point(study, i), width * sizeof *x);
    }
    const struct trials trials = { .space = study_space(study),
                                   .len = basis->done,
                                   .states = states,
                                   .values = losses,
                                   .x = x };
    const struct run_noise repeats = { .freedom = 0 };
    struct noise noise = noise_find(&trials, basis->best[0].at, &repeats);
    struct bounds bounds = bounds_find(&trials, basis->best[0].at);
    forecast_correct(forecast, basis, bounds.cornered, noise.deviation);
    books->noisy += noise.deviation > 0;
    books->bound += bounds.len > 0;
    bounds_fini(&bounds);
    return noise.deviation;
}

static void judge(struct books *books,
                  const struct study *study,
                  const double *losses,
                  uint64_t done)
{
    struct forecast_basis basis = { .done = 0 };
    struct forecast forecast;
    double next = HUGE_VAL;
    for (uint64_t i = 0; i < done; i++) {
        forecast_add(&basis, losses[i]);
    }
    if (!forecast_make(&basis, &forecast)) {
        return;
    }
    for (uint64_t i = done; i < done + FORECAST_TRIALS; i++) {
        next = fmin(next, losses[i]);
    }
    double noise = correct(books, study, losses, &basis, &forecast);
    books->told++;
    books->held += next >= forecast.reach;
    books->better += next < basis.best[0].loss - noise;
    books->chance += forecast.chance;
}

static void run_once(const struct bench *bench,
                     const struct problem *problem,
                     uint64_t seed,
                     struct books *books)
{
    double *AUTO_FREE losses = mem_alloc_array(bench->trials, sizeof *losses);
    struct study *study = bench_study(bench, problem->space, seed);
    uint64_t len = 0;
    while (len < bench->trials) {
        losses[len] = next_loss(bench, problem, study, seed);
        if (isnan(losses[len])) {
            break;
        }
        len++;
    }
    for (uint64_t done = 0; done + FORECAST_TRIALS <= len; done++) {
        if (is_mark(done)) {
            judge(books, study, losses, done);
        }
    }
    study_destroy(study);
}

static void print(const char *name, const struct books *books)
{
    double told = books->told > 0 ? books->told : 1;
    printf("%-32s %6u %7.0f %% %7.0f %% %7.0f %% %7.0f %% %7.0f %%\n", name,
           books->told, 100 * books->held / told, 100 * books->better / told,
           100 * books->chance / told, 100 * books->noisy / told,
           100 * books->bound / told);
}

void bench_forecast(const struct bench *bench)
{
    struct books all = {};
    printf("%-32s %6s %9s %9s %9s %9s %9s\n", bench->label, "count", "covered",
           "improved", "predicted", "noise", "bound");
    for (size_t i = 0; i < bench->problems.len; i++) {
        const struct problem *problem = &bench->problems.all[i];
        struct books books = {};
        if (!bench_wants(bench, problem->name)) {
            continue;
        }
        for (uint64_t seed = bench->seed_first; seed <= bench->seed_last; seed++) {
            run_once(bench, problem, seed, &books);
        }
        print(problem->name, &books);
        all.told += books.told;
        all.held += books.held;
        all.better += books.better;
        all.chance += books.chance;
        all.noisy += books.noisy;
        all.bound += books.bound;
    }
    print("all", &all);
}
