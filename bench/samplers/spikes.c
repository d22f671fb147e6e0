/* SPDX-License-Identifier: Apache-2.0 */
/* spikes.c – what pruning costs and saves when validation losses have spikes. */
#include <math.h>
#include <stdio.h>

#include "base/mem.h"
#include "base/rng.h"
#include "bench/samplers/bench.h"
#include "pruners/simulate.h"

enum {
    EPOCHS = 20
};

#define SPIKE_SHARE 0.12

struct sweep {
    uint64_t seed;
    struct sim_curve *trainings;
    double *regrets;
    double best_loss, best_regret; /* of the finished trial that looks best */
};

static const struct sim_curve *start(void *ctx, uint32_t trial, const double *x)
{
    struct sweep *sweep = ctx;
    struct sim_curve *training = &sweep->trainings[trial];
    struct rng rng = rng_stream(sweep->seed, trial, STR_LIT("spikes"), RNG_TEST);
    double regret = 0.04 * pow(log10(x[0]) + 3, 2) + 0.5 * pow(x[1] - 0.4, 2);
    for (int epoch = 1; epoch <= EPOCHS; epoch++) {
        double loss = 0.3 + regret + exp(-epoch / 3.0) + 0.003 * rng_normal(&rng);
        if (rng_uniform(&rng) < SPIKE_SHARE) {
            loss += 0.1 + 0.4 * rng_uniform(&rng);
        }
        (void)curve_add(&training->curve, epoch, loss);
    }
    training->objective = training->curve.losses[EPOCHS - 1];
    training->x = mem_dup(x, 2 * sizeof *x);
    sweep->regrets[trial] = regret;
    return training;
}

static void finish(void *ctx, uint32_t trial, double)
{
    struct sweep *sweep = ctx;
    if (sweep->trainings[trial].objective < sweep->best_loss) {
        sweep->best_loss = sweep->trainings[trial].objective;
        sweep->best_regret = sweep->regrets[trial];
    }
}

/* Returns the regret of one sweep. */
static double run(const struct sim_request *request, struct sim_outcome *outcome_out)
{
    struct sweep sweep = { .seed = request->seed, .best_loss = HUGE_VAL };
    const struct sim_source source = { .start = start,
                                       .finish = finish,
                                       .ctx = &sweep };
    sweep.trainings = mem_alloc_array(request->trials, sizeof *sweep.trainings);
    sweep.regrets = mem_alloc_array(request->trials, sizeof *sweep.regrets);
    simulate_source(request, &source, outcome_out);
    for (uint32_t i = 0; i < request->trials; i++) {
        sim_curve_fini(&sweep.trainings[i]);
    }
    mem_free(sweep.trainings);
    mem_free(sweep.regrets);
    return sweep.best_regret;
}

void bench_spikes(const struct bench *bench)
{
    char name[] = "spikes";
    char space[] =
        "{lr: {float: [1e-5, 1e-1], scale: log}, dropout: {float: [0, 0.6]}}";
    const struct problem problem = { .name = name, .space = space };
    struct sweep_spec *AUTO_SWEEP_SPEC spec = bench_spec(bench, &problem);
    const struct sim_sampler sampler = { .ops = spec->sampler,
                                         .options = spec->sampler_options,
                                         .space = spec->space };
    struct sim_request request = { .rules = &spec->stop,
                                   .trials = (uint32_t)bench->trials,
                                   .parallel = (uint32_t)bench->outstanding,
                                   .seed = bench->seed_first,
                                   .sampler = &sampler };
    double sweeps = (double)(bench->seed_last - bench->seed_first + 1);
    double regret = 0;
    double steps = 0;
    for (; request.seed <= bench->seed_last; request.seed++) {
        struct sim_outcome outcome;
        regret += run(&request, &outcome) / sweeps;
        steps += outcome.steps / sweeps;
    }
    printf("mean regret %.5f, %.1f %% of the steps\n", regret,
           100 * steps / EPOCHS / request.trials);
}
