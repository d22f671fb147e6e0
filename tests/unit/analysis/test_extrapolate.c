/* SPDX-License-Identifier: Apache-2.0 */
/* test_extrapolate.c – forecasts for stopped trials whose true final values are known.
 */
#include "tests/lib/test.h"

#include <math.h>

#include "analysis/analysis.h"

#define TRIALS  12
#define REPORTS 8

struct sweep {
    double reports[TRIALS][REPORTS];
    struct learning_curve curves[TRIALS];
    struct extrapolation found[TRIALS];
};

/* Trial i would end at i. The first six finish, three stop after three reports, and
 * three after one. */
static void make_sweep(struct sweep *sweep, double (*report)(double final, size_t k))
{
    for (size_t i = 0; i < TRIALS; i++) {
        for (size_t k = 0; k < REPORTS; k++) {
            sweep->reports[i][k] = report((double)i, k);
        }
        sweep->curves[i] = (struct learning_curve){
            .reports = sweep->reports[i],
            .len = i < 6   ? REPORTS
                   : i < 9 ? 3
                           : 1,
            .stopped = i >= 6,
            .final = i < 6 ? (double)i : (double)NAN,
        };
    }
}

static void expect_finals(struct sweep *sweep, enum objective_read read, bool proxy)
{
    extrapolate_curves(sweep->curves, TRIALS, read, proxy, sweep->found);
    for (size_t i = 0; i < TRIALS; i++) {
        assert_near(sweep->found[i].value, (double)i, 1e-9);
    }
}

static double parallel(double final, size_t k)
{
    return final + 100 / ((double)k + 1);
}

static void test_parallel(void **state)
{
    (void)state;
    struct sweep sweep;
    make_sweep(&sweep, parallel);
    expect_finals(&sweep, READ_LAST, false);
    assert_near(sweep.found[0].remaining, 0, 0);
    assert_true(sweep.found[6].remaining > 0 && sweep.found[6].remaining < 1);
    assert_near(sweep.found[11].remaining, 1, 1e-9);
    assert_near(sweep.found[0].revision, 0, 1e-9);
    assert_true(isnan(sweep.found[11].revision));
}

static void test_best_report(void **state)
{
    (void)state;
    struct sweep sweep;
    make_sweep(&sweep, parallel);
    for (size_t i = 0; i < TRIALS; i++) {
        sweep.reports[i][2] = 500 + 7 * (double)(i % 3);
    }
    expect_finals(&sweep, READ_MIN, false);
}

static double accuracy(double final, size_t k)
{
    return 0.5 + 0.01 * (double)k - 0.02 * final;
}

static void test_proxy_metric(void **state)
{
    (void)state;
    struct sweep sweep;
    make_sweep(&sweep, accuracy);
    expect_finals(&sweep, READ_LAST, true);
}

/* A diverged trial gets no forecast, and does not change those of the others. */
static void test_diverged(void **state)
{
    (void)state;
    struct sweep sweep;
    make_sweep(&sweep, parallel);
    sweep.reports[7][2] = (double)NAN;
    sweep.curves[2].final = 1e200;
    sweep.curves[10].len = 0;
    extrapolate_curves(sweep.curves, TRIALS, READ_LAST, false, sweep.found);
    assert_true(isnan(sweep.found[7].value) && isnan(sweep.found[10].value));
    assert_near(sweep.found[8].value, 8, 1e-9);
    assert_near(sweep.found[11].value, 11, 1e-9);
}

/* Without finished trials all are compared at the last rung. */
static void test_none_finished(void **state)
{
    (void)state;
    struct sweep sweep;
    make_sweep(&sweep, parallel);
    extrapolate_curves(sweep.curves + 6, 6, READ_LAST, false, sweep.found);
    assert_near(sweep.found[5].value, parallel(11, 2), 1e-9);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_parallel), TEST(test_best_report),
                                        TEST(test_proxy_metric), TEST(test_diverged),
                                        TEST(test_none_finished) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
