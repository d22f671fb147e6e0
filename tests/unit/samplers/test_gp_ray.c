/* SPDX-License-Identifier: Apache-2.0 */
/* test_gp_ray.c – what several objectives are expected to gain along a ray, beside a
 * plain sum over many places, and its derivatives beside small differences. */
#include "tests/lib/test.h"

#include "samplers/gp/gp.h"

#include <math.h>

enum {
    PLACES = 40000
};

/* The chance that all objectives pass a place, added up from `reached` on. */
static double plain_gain(const struct ray *ray, const struct gp_prediction *expected)
{
    double sum = 0;
    double step = 40.0 / PLACES;
    for (size_t i = 0; i < PLACES; i++) {
        double at = ray->reached + ((double)i + 0.5) * step;
        double log = 0;
        for (size_t k = 0; k < ray->dims; k++) {
            double mean = expected[k].mean - ray->from[k] - at * ray->by[k];
            double slope = 0;
            log += log_normal_cdf(mean / expected[k].deviation, &slope);
        }
        sum += step * exp(log);
    }
    return log(sum);
}

static const struct gp_prediction cases[][3] = {
    { { 1, 1 }, { 1, 1 }, { 1, 1 } },
    { { 3, 0.01 }, { 1, 2 }, { 5, 0.5 } },     /* one is known, another hardly */
    { { -2, 0.5 }, { 4, 0.1 }, { 0, 1 } },     /* one is far from getting there */
    { { 9, 0.05 }, { 9.5, 0.001 }, { 12, 1 } } /* all are far beyond */
};

static void the_gain_is_the_sum_of_chances(void **)
{
    for (size_t dims = 1; dims <= 3; dims++) {
        const struct ray ray = {
            .dims = dims, .from = { -1, 0, -0.5 }, .by = { 0.5, 1, 0.8 }, .reached = 0.5
        };
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
            struct gp_prediction slopes[3];
            assert_near(ray_gain(&ray, cases[i], slopes), plain_gain(&ray, cases[i]),
                        2e-4);
        }
    }
}

static void alone_it_is_the_expected_improvement(void **)
{
    const struct ray ray = { .dims = 1, .from = {}, .by = { 1 }, .reached = 2 };
    for (int half = -120; half < 20; half += 7) {
        double mean = 0.5 * half;
        const struct gp_prediction expected = { mean, 1.5 };
        struct gp_prediction slope;
        double gain = ray_gain(&ray, &expected, &slope);
        struct log_ei excess = log_ei_at((mean - 2) / 1.5);
        assert_near(gain, excess.log + log(1.5), 1e-4 * (1 + fabs(gain)));
        assert_near(slope.mean, excess.by_mean / 1.5, 1e-3 * (1 + slope.mean));
    }
}

static void slopes_are_derivatives(void **)
{
    const double by = 1e-4;
    const struct ray ray = {
        .dims = 3, .from = { -1, 0, -0.5 }, .by = { 0.5, 1, 0.8 }, .reached = 0.5
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct gp_prediction slopes[3];
        struct gp_prediction other[3];
        (void)ray_gain(&ray, cases[i], slopes);
        for (size_t k = 0; k < 3; k++) {
            struct gp_prediction here[3] = { cases[i][0], cases[i][1], cases[i][2] };
            double size = by * here[k].deviation;
            here[k].mean += size;
            double more = ray_gain(&ray, here, other);
            here[k].mean -= 2 * size;
            double less = ray_gain(&ray, here, other);
            double slope = (more - less) / (2 * size);
            assert_near(slopes[k].mean, slope, 0.01 * (1 + fabs(slope)));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_gain_is_the_sum_of_chances),
        TEST(alone_it_is_the_expected_improvement),
        TEST(slopes_are_derivatives),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
