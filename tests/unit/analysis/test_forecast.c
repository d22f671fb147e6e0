/* SPDX-License-Identifier: Apache-2.0 */
/* test_forecast.c – what more trials would bring: searches that learn, that stand
 * still, and such that say nothing. */
#include "analysis/analysis.h"

#include <math.h>

#include "analysis/forecast.h"
#include "base/rng.h"
#include "tests/lib/test.h"

static struct forecast of(double (*loss_of)(uint32_t i, struct rng *rng), uint32_t len)
{
    struct forecast_basis basis = { .done = 0 };
    struct forecast forecast = { .chance = (double)NAN };
    struct rng rng = rng_stream(4, 0, STR_LIT("forecast"), RNG_TEST);
    for (uint32_t i = 0; i < len; i++) {
        forecast_add(&basis, loss_of(i, &rng));
    }
    if (forecast_make(&basis, &forecast)) {
        assert_true(forecast.reach <= basis.best[0].loss);
    }
    return forecast;
}

static double learning(uint32_t i, struct rng *rng)
{
    return exp(-(double)i / 40) * (1 + rng_uniform(rng));
}

static double standing(uint32_t i, struct rng *rng)
{
    return i == 3 ? 0.0 : 1 + rng_uniform(rng);
}

static double infinite(uint32_t i, struct rng *rng)
{
    return i > 2 ? HUGE_VAL : rng_uniform(rng);
}

static void searches_are_told_apart(void **)
{
    assert_true(of(learning, 200).chance > 0.7);
    assert_true(of(standing, 200).chance < 0.2);
    assert_true(isnan(of(learning, FORECAST_FROM - 1).chance));
    assert_true(isnan(of(infinite, 200).chance));
}

/* Values of random search: the range holds as often as it says, or more. */
static void range_holds(void **)
{
    struct rng rng = rng_stream(5, 0, STR_LIT("forecast"), RNG_TEST);
    int held = 0;
    int better = 0;
    double chance = 0;
    for (int run = 0; run < 400; run++) {
        struct forecast_basis basis = { .done = 0 };
        struct forecast forecast;
        double next = HUGE_VAL;
        for (int i = 0; i < 100; i++) {
            double x = rng_uniform(&rng);
            double y = rng_uniform(&rng);
            forecast_add(&basis, x * x + y * y);
        }
        for (int i = 0; i < FORECAST_TRIALS; i++) {
            double x = rng_uniform(&rng);
            double y = rng_uniform(&rng);
            next = fmin(next, x * x + y * y);
        }
        assert_true(forecast_make(&basis, &forecast));
        held += next >= forecast.reach;
        better += next < basis.best[0].loss;
        chance += forecast.chance;
    }
    assert_in_range(held, 400 * 0.85, 400);
    assert_true(fabs(better - chance) < 400 * 0.2);
}

static void first_of_equals_counts(void **)
{
    struct forecast_basis basis = { .done = 0 };
    for (int i = 0; i < 50; i++) {
        forecast_add(&basis, i % 5 == 4 ? (double)NAN : i % 5);
    }
    assert_int_equal(basis.done, 50);
    assert_int_equal(basis.len, FORECAST_KEPT);
    assert_int_equal(basis.best[0].at, 0);
    assert_int_equal(basis.best[9].at, 45);
    assert_true(basis.best[10].loss == 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(searches_are_told_apart),
        TEST(range_holds),
        TEST(first_of_equals_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
