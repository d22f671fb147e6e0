/* SPDX-License-Identifier: Apache-2.0 */
/* test_walk.c – spaces in which `forbid` leaves little: every sampler finds allowed
 * points, a walk meets them as often as draws do, and nothing is said to be nothing. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "core/spec/sweep_spec.h"
#include "samplers/fresh.h"
#include "samplers/walk.h"
#include "tests/unit/core/spec_rig.h"

#include <math.h>
#include <string.h>

enum {
    DIMS_MAX = 8,
    POINTS = 1500
};

#define FLOAT(name) "  " name ": {float: [0, 1]}\n"
#define SEVEN                                                                          \
    FLOAT("a") FLOAT("b") FLOAT("c") FLOAT("d") FLOAT("e") FLOAT("f") FLOAT("g")
#define CENTS(name) "  " name ": {float: [0, 1], step: 0.01}\n"
#define WIDE(name)  "  " name ": {int: [1, 100000]}\n"
#define SIZE(name)  "  " name ": {float: [1e-6, 1], scale: log}\n"

/* Sums over points: of each parameter's share and its square, of products of
 * neighbours, and how often it was active. */
struct sums {
    double share[DIMS_MAX], square[DIMS_MAX], product[DIMS_MAX], active[DIMS_MAX];
};

static void add(struct sums *sums, const struct space *space, const double *x)
{
    double before = 0.5;
    for (size_t i = 0; i < space->len; i++) {
        if (isnan(x[i])) {
            continue;
        }
        double share = fresh_share(space, i, x[i]);
        sums->share[i] += share / POINTS;
        sums->square[i] += share * share / POINTS;
        sums->product[i] += share * before / POINTS;
        sums->active[i] += 1.0 / POINTS;
        before = share;
    }
}

static void take_both(const struct space *space, uint32_t trial, struct sums sums[2])
{
    const struct suggest_request request = { .space = space,
                                             .seed = 5,
                                             .trial = trial };
    struct err err = {};
    double x[DIMS_MAX];
    assert_ok(fresh_point(&request, RNG_SUGGEST, x, &err), &err);
    add(&sums[0], space, x);
    assert_true(walk_point(&request, RNG_TEST, x));
    assert_false(space_is_forbidden(space, x));
    add(&sums[1], space, x);
}

/* Means of what lies in [0, 1] differ by less than 5 sigma of two samples. */
static void expect_alike(const struct sums sums[2], const char *forbid)
{
    const double *draws = sums[0].share;
    const double *walks = sums[1].share;
    for (size_t k = 0; k < sizeof *sums / sizeof(double); k++) {
        if (fabs(draws[k] - walks[k]) > 5 * sqrt(2 * 0.25 / POINTS)) {
            fail_msg("%s: sum %zu is %g, not %g", forbid, k, walks[k], draws[k]);
        }
    }
}

/* Where both work, they give the same distribution. */
static void walks_are_like_draws(void **)
{
    static const struct {
        const char *space, *forbid;
    } cases[] = {
        { FLOAT("a") FLOAT("b") FLOAT("c"), "a > b, b > c" },
        { FLOAT("a") FLOAT("b") FLOAT("c") FLOAT("d"), "a > b, c > b, c > d" },
        { FLOAT("a") FLOAT("b") FLOAT("c"), "a + b + c > 0.7" },
        { FLOAT("a") FLOAT("b"), "a + b < 1.9" },
        { FLOAT("a") FLOAT("b"), "a > 0.1 and a < 0.8 or b > 0.3" },
        { SIZE("a") SIZE("b") "  c: {int: [1, 9]}\n", "a < b * c, a > 0.01" },
        { "  a: {float: [0, 1], step: 0.1}\n  b: {float: [0, 1], step: 0.1}\n",
          "a + b != 1" },
        { "  k: [x, y, z]\n  a: {float: [0, 1], when: k == x}\n" FLOAT("b"),
          "a * a > b / 16, b < 0.5 and k == y" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *more = mem_printf("forbid: [%s]\n", cases[i].forbid);
        struct sweep_spec *spec = spec_rig_space(cases[i].space, more);
        struct sums sums[2] = {};
        for (uint32_t trial = 0; trial < POINTS; trial++) {
            take_both(spec->space, trial, sums);
        }
        expect_alike(sums, cases[i].forbid);
        sweep_spec_destroy(spec);
    }
}

static void expect_point(const struct sweep_spec *spec, struct suggest_request *request)
{
    struct err err = {};
    double x[DIMS_MAX];
    assert_ok(spec->sampler->suggest(request, x, &request->cursor, &err), &err);
    assert_false(space_is_forbidden(spec->space, x));
}

/* Suggests a few points of a space. */
static void expect_points(const char *params, const char *forbid, const char *sampler)
{
    AUTO_FREE char *more =
        mem_printf("forbid: [%s]\nsearch: {sampler: %s}\n", forbid, sampler);
    struct sweep_spec *spec = spec_rig_space(params, more);
    struct suggest_request request = { .space = spec->space,
                                       .options = spec->sampler_options };
    for (; request.trial < 5; request.trial++) {
        expect_point(spec, &request);
    }
    sweep_spec_destroy(spec);
}

/* One in 5,040 points and fewer. */
static void little_is_found(void **)
{
    static const struct {
        const char *space, *forbid;
    } cases[] = {
        { SEVEN, "a > b, b > c, c > d, d > e, e > f, f > g" },
        { SEVEN, "a >= b, b >= c, a >= d, d >= c, c >= e, e >= f, f >= g" },
        { SEVEN, "a + b + c + d + e + f + g > 0.3" },
        { SEVEN, "a + b + c + d + e + f + g != 1" },
        { CENTS("a") CENTS("b") CENTS("c") CENTS("d") CENTS("e"),
          "a + b + c + d + e != 1, a < b, b < c, c < d, d < e" },
        { WIDE("a") WIDE("b") WIDE("c"), "a + b != c, a * 10 > b" },
        { SIZE("a") SIZE("b") SIZE("c"), "a * b * c > 1e-17" },
        { "  k: [x, y]\n  a: {float: [0, 1], when: k == x}\n" FLOAT("b"),
          "k == y, a < 0.999, b > a / 1000" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        expect_points(cases[i].space, cases[i].forbid, "random");
        expect_points(cases[i].space, cases[i].forbid, "qmc");
        expect_points(cases[i].space, cases[i].forbid, "tpe");
    }
}

/* What is asked for is as near as swapping makes it; the rest stays. */
static void repairs_change_little(void **)
{
    struct sweep_spec *spec = spec_rig_space(
        FLOAT("a") FLOAT("b") FLOAT("c") FLOAT("d"), "forbid: [a > b, b > c]\n");
    const struct suggest_request request = { .space = spec->space };
    double x[] = { 0.75, 0.5, 0.25, 0.125 };
    assert_true(walk_repair(&request, x));
    assert_memory_equal(x, ((double[]){ 0.25, 0.5, 0.75, 0.125 }), sizeof x);
    assert_false(walk_repair(&request, x)); /* nothing is wrong with it */
    sweep_spec_destroy(spec);
}

static void a_tiny_region_is_reached(void **)
{
    struct sweep_spec *spec = spec_rig_space(
        FLOAT("a") FLOAT("b"), "forbid: [a + b > 1e-6]\nsearch: {sampler: random}\n");
    const struct suggest_request request = { .space = spec->space };
    struct err err = {};
    double x[2];
    assert_ok(fresh_point(&request, RNG_SUGGEST, x, &err), &err);
    assert_true(x[0] + x[1] <= 1e-6);
    sweep_spec_destroy(spec);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(walks_are_like_draws),
        TEST(little_is_found),
        TEST(repairs_change_little),
        TEST(a_tiny_region_is_reached),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
