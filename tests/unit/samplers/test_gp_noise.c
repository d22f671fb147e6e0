/* SPDX-License-Identifier: Apache-2.0 */
/* test_gp_noise.c – the luckiest trial is not the best one, where nothing is noisy
 * nobody says so, and places that are known well are left alone. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/rng.h"
#include "core/spec/logscale.h"
#include "core/spec/space.h"
#include "samplers/gp/gp.h"
#include "samplers/gp/internal.h"
#include "tests/unit/core/spec_rig.h"

#include <math.h>

#define SPACE "  x: {float: [0, 1]}\n  y: {float: [0, 1]}\n"

static double bowl(const double *x)
{
    return (x[0] - 0.3) * (x[0] - 0.3) + (x[1] - 0.6) * (x[1] - 0.6);
}

/* So many trials all over the space, with noise of that deviation. */
static void tell(struct history *history, size_t trials, double noise)
{
    struct rng rng = rng_stream(7, 0, STR_LIT("x"), RNG_SUGGEST);
    history_init(history, 2);
    for (size_t i = 0; i < trials; i++) {
        double x[2] = { rng_uniform(&rng), rng_uniform(&rng) };
        const struct history_row row = { .trial = (uint32_t)i,
                                         .state = TRIAL_FINISHED,
                                         .loss = bowl(x) + noise * rng_normal(&rng) };
        history_add(history, row, x);
    }
}

static void luck_is_seen_through(void **)
{
    struct sweep_spec *spec = spec_rig_space(SPACE, "");
    struct history history;
    struct expected_trial *AUTO_FREE expected = NULL;
    tell(&history, 80, 0.1);
    /* A poor point with the best value, one that failed, and one without end. */
    const double poor[2] = { 0.9, 0.1 };
    const double good[2] = { 0.3, 0.6 };
    history_add(&history, (struct history_row){ 80, TRIAL_FINISHED, .loss = -0.5 },
                poor);
    history_add(&history, (struct history_row){ 81, TRIAL_FAILED, .loss = (double)NAN },
                good);
    history_add(&history, (struct history_row){ 82, TRIAL_FINISHED, .loss = HUGE_VAL },
                poor);
    size_t len = expect_trials(spec->space, &history, &expected);
    assert_int_equal(len, 82);
    for (size_t i = 0; i < 3; i++) {
        const double x[2] = { history.x[0][expected[i].row],
                              history.x[1][expected[i].row] };
        assert_true(bowl(x) < 0.05);
        assert_true(fabs(expected[i].loss - bowl(x)) < 0.1);
    }
    history_fini(&history);
    sweep_spec_destroy(spec);
}

static void exact_results_are_not_noisy(void **)
{
    struct sweep_spec *spec = spec_rig_space(SPACE, "");
    static const struct {
        size_t trials;
        double noise;
    } cases[] = { { 0, 0.1 }, { 9, 0.1 }, { 40, 0 } };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct history history;
        struct expected_trial *AUTO_FREE expected = NULL;
        tell(&history, cases[i].trials, cases[i].noise);
        assert_int_equal(expect_trials(spec->space, &history, &expected), 0);
        history_fini(&history);
    }
    sweep_spec_destroy(spec);
}

static void known_places_bring_no_news(void **)
{
    static const struct {
        double deviation, noise, share;
    } cases[] = { { 1e-9, 1e-3, 1 }, { 3, 3, 0.5 }, { 1e-9, 1, 5e-19 } };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        double deviation = cases[i].deviation;
        double noise = cases[i].noise;
        double slope = 0;
        double ignored = 0;
        double step = 1e-4 * deviation;
        double log = augmented_ei_log_factor(deviation, noise, &slope);
        assert_true(fabs(log - logscale_log(cases[i].share)) < 1e-12);
        double rise = augmented_ei_log_factor(deviation + step, noise, &ignored)
                      - augmented_ei_log_factor(deviation - step, noise, &ignored);
        assert_true(fabs(slope * 2 * step - rise) < 1e-11);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(luck_is_seen_through),
        TEST(exact_results_are_not_noisy),
        TEST(known_places_bring_no_news),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
