/* SPDX-License-Identifier: Apache-2.0 */
/* test_repeat.c – numbers, seeds and values of the runs of one trial. */
#include "core/repeat.h"

#include <math.h>

#include "base/limits.h"
#include "base/rng.h"
#include "tests/lib/test.h"

static void numbers_tell_trial_and_run(void **)
{
    static const uint32_t trials[] = { 0, 7, RUNS_TRIALS_MAX - 1 };
    for (size_t i = 0; i < ARRAY_LEN(trials); i++) {
        for (uint32_t run = 1; run <= RUNS_MAX; run++) {
            uint32_t number = run_number(trials[i], run);
            struct run_of of = run_of_number(number);
            assert_int_equal(of.trial, trials[i]);
            assert_int_equal(of.run, run);
            assert_true(number < TRIALS_MAX); /* as released agents want it */
        }
    }
}

static void seeds_differ(void **)
{
    uint32_t seeds[3 * RUNS_MAX];
    size_t len = 0;
    assert_int_equal(seed_of_run(42, 0), 42);
    for (uint32_t trial = 0; trial < 3; trial++) {
        for (uint32_t run = 1; run <= RUNS_MAX; run++) {
            uint32_t seed = seed_of_run(UINT64_MAX / 3, run_number(trial, run));
            assert_true(seed <= INT32_MAX);
            for (size_t i = 0; i < len; i++) {
                assert_int_not_equal(seeds[i], seed);
            }
            seeds[len++] = seed;
        }
    }
    /* `reproduce` gives the run's seed to a sweep, whose trial 0 has it then. */
    assert_int_equal(seed_of_run(seeds[5], 0), seeds[5]);
}

static void values_come_together(void **)
{
    static const double values[] = { 1, 2, 9, 4 };
    struct repeat_rules rules = { .most = 4 };
    struct run_summary all = runs_summarize(&rules, values, 4);
    assert_true(fabs(all.value - (4)) <= 1e-12);
    assert_true(fabs(all.spread - (sqrt(38.0 / 3))) <= 1e-12);
    rules.median = true;
    assert_true(fabs(runs_summarize(&rules, values, 4).value - (3)) <= 1e-12);
    assert_true(fabs(runs_summarize(&rules, values, 3).value - (2)) <= 1e-12);
    assert_true(fabs(runs_summarize(&rules, values, 1).value - (1)) <= 0);
    assert_true(isnan(runs_summarize(&rules, values, 1).spread));
    assert_true(isnan(runs_summarize(&rules, values, 0).value));
}

/* Of two trials that are equally good, one is taken for worse about as seldom as said,
 * both ways together. */
static void margins_hold(void **)
{
    const struct repeat_rules rules = { .most = 5 };
    struct rng rng = rng_stream(7, 0, STR_LIT("noise"), RNG_TEST);
    uint32_t wrong = 0;
    for (int i = 0; i < 4000; i++) {
        struct run_summary pair[2];
        struct run_noise noise = {};
        for (size_t k = 0; k < 2; k++) {
            double values[5];
            for (size_t n = 0; n < 5; n++) {
                values[n] = rng_normal(&rng);
            }
            pair[k] = runs_summarize(&rules, values, 5);
            run_noise_add(&noise, &pair[k]);
        }
        wrong += fabs(pair[0].value - pair[1].value) > run_noise_margin(&noise, 5, 5);
    }
    assert_in_range(wrong, 80, 240); /* 2 to 6 % */
    const struct run_noise little = { .squares = 1, .freedom = 1 };
    assert_true(isinf(run_noise_margin(&little, 5, 5)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(numbers_tell_trial_and_run),
        TEST(seeds_differ),
        TEST(values_come_together),
        TEST(margins_hold),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
