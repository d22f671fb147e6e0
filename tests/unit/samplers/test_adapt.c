/* SPDX-License-Identifier: Apache-2.0 */
/* test_adapt.c – scales and divergence of functions whose truth is known. */
#include "samplers/gp/adapt/adapt.h"

#include <math.h>

#include "base/rng.h"
#include "core/spec/logscale.h"
#include "samplers/fresh.h"
#include "samplers/samplers.h"
#include "tests/lib/test.h"
#include "tests/unit/core/spec_rig.h"

enum {
    DIMS = 4,
    TRIALS = 40
};

#define SPACE                                                                          \
    "  lr: {float: [1e-5, 0.01]}\n  gamma: {float: [0.9, 0.9999]}\n"                   \
    "  trees: {int: [10, 5000]}\n  share: {float: [0.001, 1]}\n"

static double square(double v)
{
    return v * v;
}

static double loss_at(const double *x)
{
    return square(log10(x[0]) + 3.3) + square(log10(1 - x[1]) + 2.3)
           + square(log10(x[2]) - 2.4) + 4 * square(x[3] - 0.6);
}

static void add(struct history *history, double loss, const double *x)
{
    history_add(
        history,
        (struct history_row){ (uint32_t)history->len, TRIAL_FINISHED, .loss = loss },
        x);
}

static void a_warp_is_a_log_scale(void **)
{
    /* From 1 to 1000, the middle of a log scale is the root of 1000. */
    double middle = (sqrt(1000) - 1) / 999;
    assert_true(fabs(logscale_warp(999, middle) - 0.5) < 1e-12);
    assert_true(fabs(logscale_unwarp(999, 0.5) - middle) < 1e-12);
    assert_true(fabs(logscale_warp(-999, 1 - middle) - 0.5) < 1e-12);
    assert_true(fabs(logscale_unwarp(-999, 0.5) - (1 - middle)) < 1e-12);
}

static void scales_are_found_from_either_end(void **)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_rig_space(SPACE, "");
    for (uint64_t seed = 0; seed < 3; seed++) {
        struct rng rng = rng_stream(seed, 0, STR_LIT("adapt"), RNG_TEST);
        CLEANUP(history_fini) struct history history;
        struct learnt_scale scales[DIMS];
        history_init(&history, DIMS);
        for (size_t i = 0; i < 60; i++) {
            double x[DIMS];
            for (size_t p = 0; p < DIMS; p++) {
                double u = square(rng_uniform(&rng));
                x[p] = fresh_value(spec->space, p, p == 1 ? 1 - u : u);
            }
            add(&history, loss_at(x), x);
        }
        scales_find(spec->space, &history, history.len, scales);
        assert_true(scales[0].warp >= 100 && scales[0].evidence > 8);
        assert_true(scales[1].warp <= -100 && scales[1].evidence > 8);
        assert_true(scales[2].warp >= 10);
        assert_true(scales[3].warp == 0);
    }
}

/* The points say nothing about the losses. */
static double limit_of(const double *losses, size_t len)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec =
        spec_rig_space("  x: {float: [0, 1]}\n", "");
    CLEANUP(history_fini) struct history history;
    struct rng rng = rng_stream(1, 0, STR_LIT("adapt"), RNG_TEST);
    history_init(&history, 1);
    for (size_t i = 0; i < len; i++) {
        add(&history, losses[i], &(double){ rng_uniform(&rng) });
    }
    return diverged_limit(spec->space, &history, len);
}

static void gaps_and_plateaus_have_diverged(void **)
{
    const double huge[] = { 0.5, 1e6, 0.9, 0.7, 3e9, 1.4, 0.6 };
    const double chance[] = { 0.5, 2.31, 0.9, 2.29, 1.7, 2.3, 1.3, 0.6, 2.3 };
    const double even[] = { 0.5, 2.3, 0.9, 2, 1.7, 1.5, 1.3, 0.7, 1.1 };
    const double converged[] = {
        3, 1, 2.5, 2, 1.5, 4, 0.7, 3.5, 1e-3, 2e-3, 3e-3, 4e-3
    };
    double limit = limit_of(huge, ARRAY_LEN(huge));
    assert_true(limit > 1.4 && limit < 1e6);
    limit = limit_of(chance, ARRAY_LEN(chance));
    assert_true(limit > 1.7 && limit < 2.29);
    assert_true(limit_of(even, ARRAY_LEN(even)) == HUGE_VAL);
    assert_true(limit_of(converged, ARRAY_LEN(converged)) == HUGE_VAL);
}

static void suggest_all(const struct sampler_ops *sampler,
                        const struct space *space,
                        struct history *history,
                        uint64_t *cursors)
{
    struct suggest_request request = {
        space,
        .seed = 5,
        .history = history,
    };
    for (; request.trial < TRIALS; request.history_len = ++request.trial) {
        double x[DIMS];
        cursors[request.trial] = request.cursor;
        assert_int_equal(sampler->suggest(&request, x, &request.cursor, NULL), ERR_OK);
        for (size_t p = 0; p < DIMS; p++) {
            assert_true(x[p] >= space->params[p].low && x[p] <= space->params[p].high);
        }
        add(history, x[3] > 0.7 ? 1e6 : loss_at(x), x);
    }
}

/* Backwards, so that each request finds the caches of a longer history. */
static void suggestions_follow_from_their_prefix(void **)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_rig_space(SPACE, "");
    const struct sampler_ops *samplers[] = { &sampler_auto, &sampler_gp };
    for (size_t s = 0; s < ARRAY_LEN(samplers); s++) {
        CLEANUP(history_fini) struct history history;
        uint64_t cursors[TRIALS];
        history_init(&history, DIMS);
        suggest_all(samplers[s], spec->space, &history, cursors);
        for (uint32_t i = TRIALS; i-- > 0;) {
            const struct suggest_request request = {
                spec->space,          .seed = 5,           .trial = i,
                .cursor = cursors[i], .history = &history, .history_len = i,
            };
            double x[DIMS];
            uint64_t next = 0;
            assert_int_equal(samplers[s]->suggest(&request, x, &next, NULL), ERR_OK);
            for (size_t p = 0; p < DIMS; p++) {
                assert_true(x[p] == history.x[p][i]);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_warp_is_a_log_scale),
        TEST(scales_are_found_from_either_end),
        TEST(gaps_and_plateaus_have_diverged),
        TEST(suggestions_follow_from_their_prefix),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
