/* SPDX-License-Identifier: Apache-2.0 */
/* test_findings.c – noise, bounds and ranges of functions whose truth is known. */
#include "analysis/findings/findings.h"

#include <math.h>

#include "base/rng.h"
#include "core/states.h"
#include "tests/lib/test.h"
#include "tests/unit/core/spec_rig.h"

#define TRIALS 32u
#define DIMS   3u
#define SEEDS  4u

struct sweep {
    struct sweep_spec *spec;
    uint8_t states[TRIALS];
    double values[TRIALS], x[TRIALS * DIMS];
    struct trials trials;
    size_t best;
};

/* The optimum is at a = `optimum`, b = 0.6. c has no effect, and as with a model-based
 * sampler the later, better trials all have it on a bound. */
static void sweep_init(struct sweep *sweep, uint64_t seed, double optimum, double noise)
{
    struct rng rng = rng_stream(seed, 0, STR_LIT("findings"), RNG_TEST);
    sweep->spec = spec_rig_space("  a: {float: [0, 1]}\n  b: {float: [0, 1]}\n"
                                 "  c: {float: [0, 1]}\n",
                                 "");
    sweep->best = 0;
    for (size_t i = 0; i < TRIALS; i++) {
        double *x = sweep->x + i * DIMS;
        bool late = i >= TRIALS / 2;
        x[0] = late ? fmin(1, optimum + 0.1 * rng_normal(&rng)) : rng_uniform(&rng);
        x[1] = late ? 0.6 + 0.05 * rng_normal(&rng) : rng_uniform(&rng);
        x[2] = late ? 1 : rng_uniform(&rng);
        sweep->states[i] = TRIAL_FINISHED;
        sweep->values[i] = (x[0] - optimum) * (x[0] - optimum)
                           + 2 * (x[1] - 0.6) * (x[1] - 0.6) + noise * rng_normal(&rng);
        sweep->best = sweep->values[i] < sweep->values[sweep->best] ? i : sweep->best;
    }
    sweep->trials = (struct trials){ .space = sweep->spec->space,
                                     .len = TRIALS,
                                     .states = sweep->states,
                                     .values = sweep->values,
                                     .x = sweep->x };
}

static void noise_is_estimated(void **)
{
    const struct run_noise no_repeats = { .freedom = 0 };
    struct sweep sweep;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        sweep_init(&sweep, seed, 0.4, 0.02);
        struct noise noise = noise_find(&sweep.trials, sweep.best, &no_repeats);
        assert_int_equal(noise.source, NOISE_ESTIMATED);
        assert_true(noise.deviation > 0.01 && noise.deviation < 0.04);
        sweep_spec_destroy(sweep.spec);
        sweep_init(&sweep, seed, 0.4, 0);
        assert_true(noise_find(&sweep.trials, sweep.best, &no_repeats).deviation == 0);
        sweep_spec_destroy(sweep.spec);
    }
}

static void only_real_bounds_count(void **)
{
    struct sweep sweep;
    for (uint64_t seed = 0; seed / 2 < SEEDS; seed++) {
        bool outside = seed % 2 == 0;
        sweep_init(&sweep, seed, outside ? 1.3 : 0.4, seed < SEEDS ? 0 : 0.01);
        struct bounds bounds = bounds_find(&sweep.trials, sweep.best);
        assert_int_equal(bounds.len, outside ? 1 : 0);
        assert_true(!outside
                    || (bounds.all[0].param == 0 && bounds.all[0].side == SIDE_UPPER));
        assert_false(bounds.cornered); /* b can still improve */
        bounds_fini(&bounds);
        sweep_spec_destroy(sweep.spec);
    }
}

static void ranges_hold_the_optimum(void **)
{
    struct sweep sweep;
    struct range ranges[DIMS];
    size_t flat = 0;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        sweep_init(&sweep, seed, 0.2, seed % 2 == 0 ? 0 : 0.01);
        ranges_find(&sweep.trials, sweep.best, NULL, ranges);
        assert_true(ranges[0].low <= 0.2 && ranges[0].high >= 0.2);
        assert_true(ranges[1].low <= 0.6 && ranges[1].high >= 0.6);
        assert_true(ranges[0].high - ranges[0].low + ranges[1].high - ranges[1].low
                    < 1.8);
        assert_false(ranges[0].flat || ranges[1].flat);
        flat += ranges[2].flat;
        sweep_spec_destroy(sweep.spec);
    }
    assert_true(flat >= SEEDS / 2);
}

/* Trials with a low c start slowly and are stopped, with forecasts that are too poor.
 */
static void early_effects_do_not_count(void **)
{
    struct sweep sweep;
    struct range ranges[DIMS];
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        sweep_init(&sweep, seed, 0.4, 0);
        for (size_t i = 0; i < TRIALS / 2; i++) {
            sweep.states[i] = TRIAL_PRUNED;
            sweep.values[i] += 2 * (1 - sweep.x[i * DIMS + 2]);
        }
        sweep.best = TRIALS / 2;
        for (size_t i = sweep.best; i < TRIALS; i++) {
            sweep.best = sweep.values[i] < sweep.values[sweep.best] ? i : sweep.best;
        }
        struct bounds bounds = bounds_find(&sweep.trials, sweep.best);
        assert_int_equal(bounds.len, 0);
        ranges_find(&sweep.trials, sweep.best, NULL, ranges);
        assert_true(ranges[2].low == 0 && ranges[2].high == 1);
        bounds_fini(&bounds);
        sweep_spec_destroy(sweep.spec);
    }
}

static void widening_respects_limits(void **)
{
    static const struct {
        const char *param;
        double lower, upper;
    } cases[] = {
        { "  lr: {float: [1e-4, 0.01], scale: log}\n", 1e-5, 0.1 },
        { "  lr: {float: [0.01, 0.1]}\n", 0.001, 0.19 },
        { "  dropout: {float: [0, 0.5]}\n", 0, 0.75 },
        { "  attnDropout: {float: [0.1, 0.3], step: 0.1}\n", 0, 0.5 },
        { "  momentum: {float: [0.5, 0.99]}\n", 0.01, 0.999 },
        { "  subsample: {float: [0.2, 1]}\n", 0.02, 1 },
        { "  mask_prob: {float: [0, 0.8]}\n", 0, 1 },
        { "  x: {float: [-1, 1]}\n", -3, 3 },
        { "  x: {float: [1000.25, 1000.5]}\n", 1000, 1000.75 },
        { "  layers: {int: [1, 4]}\n", 1, 7 },
        { "  width: {int: [64, 256], step: 32}\n", 32, 448 },
        { "  batch: [64, 16, 32]\n", 8, 128 },
        { "  depth: [2, 4, 6]\n", 1, 8 },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct sweep_spec *AUTO_SWEEP_SPEC spec = spec_rig_space(cases[i].param, "");
        double lower = limits_widened(spec->space->params, SIDE_LOWER);
        double upper = limits_widened(spec->space->params, SIDE_UPPER);
        if (lower != cases[i].lower || upper != cases[i].upper) {
            fail_msg("%s became [%.17g, %.17g]", cases[i].param, lower, upper);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(noise_is_estimated),       TEST(only_real_bounds_count),
        TEST(ranges_hold_the_optimum),  TEST(early_effects_do_not_count),
        TEST(widening_respects_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
