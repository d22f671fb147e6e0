/* SPDX-License-Identifier: Apache-2.0 */
/* test_prior.c – draws from priors, compared with libm's normal distribution. */
#include "core/spec/prior.h"

#include <math.h>

#include "tests/lib/test.h"
#include "tests/unit/core/spec_rig.h"

#define DRAWS 4096

static double normal_cdf(double z)
{
    return erfc(-z / sqrt(2)) / 2;
}

/* For a distribution that is truncated to [low, high], all in deviations. */
static double truncated_cdf(double z, double low, double high)
{
    return (normal_cdf(z) - normal_cdf(low)) / (normal_cdf(high) - normal_cdf(low));
}

static void cdf_matches_libm(void **)
{
    for (int k = -90; k <= 90; k++) {
        const struct param standard = { .sigma = 1 };
        assert_true(fabs(prior_cdf(&standard, k / 10.0) - normal_cdf(k / 10.0))
                    < 1e-14);
    }
}

/* The share of draws whose first parameter is at most `limit`. */
static double share_below(const char *sampler, const char *space, double limit)
{
    AUTO_FREE char *search =
        mem_printf("search: {sampler: %s, duplicates: allow}\n", sampler);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_rig_space(space, search);
    struct suggest_request request = { .space = spec->space, .seed = 1 };
    double below = 0;
    for (; request.trial < DRAWS; request.trial++) {
        double x[2];
        uint64_t cursor = 0;
        assert_int_equal(spec->sampler->suggest(&request, x, &cursor, nullptr), ERR_OK);
        request.cursor = cursor;
        below += x[0] <= limit;
    }
    return below / DRAWS;
}

static void draws_follow_priors(void **)
{
    const struct {
        const char *space;
        double limit, share;
    } cases[] = {
        { "  x: {float: [0, 1], normal: [0.9, 0.2]}\n", 0.7,
          truncated_cdf(-1, -4.5, 0.5) },
        { "  x: {float: [0, 1], normal: [3, 0.5]}\n", 0.9,
          truncated_cdf(-4.2, -6, -4) },
        { "  x: {float: [1e-4, 1], scale: log, normal: [1e-3, 2]}\n", 0.01,
          truncated_cdf(log(10) / 2, log(0.1) / 2, log(1000) / 2) },
        { "  x: {int: [0, 11], step: 2, normal: [8, 4]}\n", 4,
          truncated_cdf(-0.75, -2.25, 0.75) },
        { "  x: {int: [1, 9], scale: log, normal: [2, 1]}\n", 1,
          truncated_cdf(log(0.75), log(0.25), log(4.75)) },
        { "  x: {choice: [a, b, c], weights: [1, 2, 7]}\n", 1, 0.3 },
        /* The relation cuts the distribution at its center. */
        { "  x: {float: [0, y], normal: [0.5, 0.1]}\n  y: {float: [0.5, 0.5]}\n", 0.4,
          truncated_cdf(-1, -5, 0) },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_true(
            fabs(share_below("qmc", cases[i].space, cases[i].limit) - cases[i].share)
            < 0.001);
        assert_true(
            fabs(share_below("random", cases[i].space, cases[i].limit) - cases[i].share)
            < 0.025);
    }
}

static void mistakes_are_named(void **)
{
    static const char *const cases[][2] = {
        { "  x: {float: [0, 1], normal: [0.5]}\n", "[center, sigma]" },
        { "  x: {float: [0, 1], normal: [0.5, 0]}\n", "sigma above 0" },
        { "  x: {float: [0, 1], normal: [9, 0.1]}\n", "outside its range" },
        { "  x: {float: [1, 9], scale: log, normal: [-3, 1]}\n", "not its logarithm" },
        { "  x: {choice: [a, b], weights: [1]}\n", "2 choices, but 1 weights" },
        { "  x: {choice: [a, b], weights: [1, 0]}\n", "above 0" },
        { "  x: {choice: [1, 2], normal: [1, 1]}\n", "cannot be combined" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {};
        assert_non_null(
            strstr(spec_rig_space_error(cases[i][0], "", &err), cases[i][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(cdf_matches_libm),
                                        TEST(draws_follow_priors),
                                        TEST(mistakes_are_named) };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
