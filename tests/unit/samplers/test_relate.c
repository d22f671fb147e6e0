/* SPDX-License-Identifier: Apache-2.0 */
/* test_relate.c – bounds that name another parameter, orders and sums: whatever is
 * allowed is suggested, all of it equally often. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/rng.h"
#include "core/spec/sweep_spec.h"
#include "samplers/cells.h"
#include "samplers/fresh.h"
#include "samplers/internal.h"
#include "samplers/walk.h"
#include "tests/unit/core/spec_rig.h"

#include <math.h>
#include <string.h>

enum {
    PER_POINT = 60, /* draws for each point of a space */
    POINTS_MAX = 400
};

static struct sweep_spec *read_space(const char *params, const char *more)
{
    AUTO_FREE char *rest = mem_printf("%s\nsearch: {duplicates: allow}\n", more);
    return spec_rig_space(params, rest);
}

/* All points of a finite space: rows of space->len. */
static double *points_of(const struct space *space, size_t *len_out)
{
    double *points = mem_alloc_array(POINTS_MAX * space->len, sizeof *points);
    struct cells cells;
    size_t len = 0;
    cells_init(&cells, space, 0);
    while (cells_find(&cells, cells_count(space), points + len * space->len)) {
        cells_step(&cells);
        len++;
        assert_true(len < POINTS_MAX);
    }
    cells_fini(&cells);
    *len_out = len;
    return points;
}

/* Which of the points is suggested for the trial. */
static size_t
suggested(const struct space *space, uint32_t trial, const double *points, size_t len)
{
    const struct suggest_request request = { .space = space,
                                             .seed = 3,
                                             .trial = trial };
    double x[16] = {};
    size_t size = space->len * sizeof *x;
    struct err err = {};
    size_t at = 0;
    assert_ok(fresh_point(&request, RNG_SUGGEST, x, &err), &err);
    while (at < len && memcmp(points + at * space->len, x, size) != 0) {
        at++;
    }
    assert_true(at < len);
    return at;
}

/* Chi-squared beside an even spread, as sigmas above what is usual. */
static double unevenness(const struct space *space)
{
    size_t len = 0;
    double *AUTO_FREE points = points_of(space, &len);
    unsigned *AUTO_FREE seen = mem_alloc_array(len, sizeof *seen);
    double sum = 0;
    for (uint32_t trial = 0; trial < PER_POINT * len; trial++) {
        seen[suggested(space, trial, points, len)]++;
    }
    for (size_t i = 0; i < len; i++) {
        double off = (double)seen[i] - PER_POINT;
        sum += off * off / PER_POINT;
    }
    double freedom = (double)len - 1;
    return (sum - freedom) / sqrt(2 * freedom);
}

static void points_are_equally_likely(void **)
{
    static const struct {
        const char *params, *more;
    } cases[] = {
        { "  a: {int: [1, 9]}\n  b: {int: [1, a]}\n", "" },
        { "  b: {int: [a, c]}\n  a: {int: [1, 6]}\n  c: {int: [2, 7]}\n", "" },
        { "  a: {float: [0, 1], step: 0.1}\n  b: {float: [a, 2], step: 0.25}\n", "" },
        { "  a: {int: [0, 4]}\n  b: {int: [0, 4]}\n  c: {int: [0, 4]}\n"
          "  d: {int: [0, 4]}\n  e: {int: [0, 4]}\n",
          "order: [a, b, c, d, e]" },
        { "  a: {int: [0, 4]}\n  b: {int: [0, 4]}\n  c: {int: [0, 4]}\n"
          "  d: {int: [0, 4]}\n  e: {int: [0, 4]}\n",
          "order: [[a, b, c], [d, c], [d, e]]\nforbid: [a == 2]" },
        { "  a: {float: [0, 1], step: 0.1}\n  b: {float: [0, 1], step: 0.1}\n"
          "  c: {float: [0, 1], step: 0.1}\n  d: {float: [0, 1], step: 0.1}\n",
          "sum: {of: [a, b, c, d], is: 1}" },
        { "  a: {int: [0, 9]}\n  b: {int: [0, 9]}\n  c: {int: [0, 9]}\n"
          "  d: {int: [0, 9]}\n  e: {int: [0, 9]}\n",
          "sum: [{of: [a, b, c], is: 9}, {of: [c, d, e], is: 7}]" },
        { "  a: {int: [0, 9]}\n  b: {int: [0, 9]}\n  c: {int: [0, 9]}\n"
          "  d: {int: [0, 9]}\n",
          "sum: {of: [a, b, c, d], is: 15}\norder: [a, b, c, d]" },
        { "  a: {int: [0, 30]}\n  b: {int: [0, 30]}\n  c: {int: [0, 30]}\n",
          "forbid: [2 * a + 3 * b + c != 30]" },
        { "  a: {int: [0, 9]}\n  b: {int: [0, 9]}\n  c: {int: [0, 9]}\n",
          "forbid: [a + b + c > 8, a + b < c]" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct sweep_spec *spec = read_space(cases[i].params, cases[i].more);
        double off = unevenness(spec->space);
        if (fabs(off) > 4.5) {
            fail_msg("%s%s: %.1f sigma", cases[i].params, cases[i].more, off);
        }
        sweep_spec_destroy(spec);
    }
}

/* Going through a space passes over nothing, wherever it begins. */
static void cells_are_all_met(void **)
{
    static const char params[] = "  a: {int: [0, 6]}\n  b: {int: [0, 5]}\n"
                                 "  c: {float: [0, 3], step: 0.5}\n"
                                 "  d: {int: [1, 4], when: a > 2}\n"
                                 "  e: {float: [0.1, 9], scale: log, grid: 5}\n";
    static const char *const terms[] = { "a", "b", "c", "d", "e", "2 * a", "b - c" };
    static const char *const signs[] = { ">", "<", "!=", ">=" };
    struct rng rng = rng_stream(1, 0, STR_LIT("cells"), RNG_TEST);
    for (int round = 0; round < 60; round++) {
        const char *words[6];
        for (size_t i = 0; i < ARRAY_LEN(words); i++) {
            words[i] = i % 3 == 1 ? signs[rng_below(&rng, ARRAY_LEN(signs))]
                                  : terms[rng_below(&rng, ARRAY_LEN(terms))];
        }
        AUTO_FREE char *more =
            mem_printf("forbid: ['%s %s %s + 1', '%s + b %s %s + 2']\n", words[0],
                       words[1], words[2], words[3], words[4], words[5]);
        struct sweep_spec *spec = read_space(params, more);
        const struct space *space = spec->space;
        double x[2][5];
        struct cells cells;
        uint64_t end = cells_count(space);
        uint64_t at = rng_below(&rng, end);
        cells_init(&cells, space, at);
        for (; at < end; at++) { /* each raw cell by itself */
            struct cells one;
            cells_init(&one, space, at);
            if (cells_find(&one, at + 1, x[0])) {
                assert_true(cells_find(&cells, end, x[1]));
                assert_int_equal(cells.cell, at);
                assert_memory_equal(x[0], x[1], sizeof x[0]);
                cells_step(&cells);
            }
            cells_fini(&one);
        }
        assert_false(cells_find(&cells, end, x[1]));
        cells_fini(&cells);
        sweep_spec_destroy(spec);
    }
}

static void points_are_counted(void **)
{
    uint64_t points = 0;
    struct sweep_spec *spec = read_space(
        "  a: {int: [1, 100]}\n  b: {int: [1, a]}\n  c: {int: [1, b]}\n", "");
    assert_true(cells_points(spec->space, &points));
    assert_int_equal(points, 171700);
    sweep_spec_destroy(spec);
    spec = read_space("  a: {float: [0, 1], step: 0.05}\n"
                      "  b: {float: [0, 1], step: 0.05}\n"
                      "  c: {float: [0, 1], step: 0.05}\n"
                      "  d: {float: [0, 1], step: 0.05}\n"
                      "  e: {float: [0, 1], step: 0.05}\n",
                      "sum: {of: [a, b, c, d, e], is: 1}");
    assert_true(cells_points(spec->space, &points));
    assert_int_equal(points, 10626);
    sweep_spec_destroy(spec);
}

/* Counting gives what going through the space does, and comes to an end where that
 * would not. */
static void counts_are_exact(void **)
{
    static const char *const relations[] = {
        "order: [a, b, c, d]",
        "sum: {of: [a, b, c, d], is: 9}",
        "forbid: [a >= b, c <= d]",
        "forbid: [2 * a + b > c + 3, b + d != 7]",
        "sum: {of: [a, c], is: 4}\norder: [b, c]",
    };
    for (size_t i = 0; i < ARRAY_LEN(relations); i++) {
        struct sweep_spec *spec =
            read_space("  a: {int: [0, 9]}\n  b: {int: [0, 7]}\n"
                       "  c: {float: [0, 5], step: 0.1}\n  d: {int: [1, 6]}\n",
                       relations[i]);
        uint64_t met = 0;
        uint64_t counted = 0;
        assert_true(cells_points(spec->space, &met));
        assert_true(count_related(spec->space, &counted));
        assert_int_equal(met, counted);
        assert_true(met > 0);
        sweep_spec_destroy(spec);
    }
    uint64_t points = 0;
    struct sweep_spec *spec =
        read_space("  a: {int: [1, 500]}\n  b: {int: [1, a]}\n  c: {int: [1, b]}\n"
                   "  d: {int: [1, c]}\n",
                   "");
    assert_true(cells_points(spec->space, &points));
    assert_int_equal(points, 503ull * 502 * 501 * 500 / 24);
    sweep_spec_destroy(spec);
}

static void
suggest_next(const struct sweep_spec *spec, struct suggest_request *request, double *x)
{
    struct err err = {};
    assert_ok(spec->sampler->suggest(request, x, &request->cursor, &err), &err);
    assert_false(space_is_forbidden(spec->space, x));
}

static void reach_budget(const struct sweep_spec *spec, uint64_t seed)
{
    struct history history;
    history_init(&history, spec->space->len);
    struct suggest_request request = { .space = spec->space,
                                       .options = spec->sampler_options,
                                       .seed = seed,
                                       .history = &history };
    for (; request.trial < 30; request.trial++) {
        double x[7];
        suggest_next(spec, &request, x);
        history_add(&history,
                    (struct history_row){ .trial = request.trial,
                                          .state = TRIAL_FINISHED,
                                          .loss = fabs(x[0] - 0.2) + x[6] },
                    x);
        request.history_len = history.len;
    }
    history_fini(&history);
}

/* Seven ordered floats, and seven shares that add up to one. */
static void every_seed_reaches_its_budget(void **)
{
    static const char *const samplers[] = { "random", "qmc", "tpe", "cmaes", "auto" };
    static const char *const relations[] = {
        "order: [a, b, c, d, e, f, g]", "sum: {of: [a, b, c, d, e, f, g], is: 1}"
    };
    for (size_t i = 0; i < ARRAY_LEN(samplers) * ARRAY_LEN(relations); i++) {
        AUTO_FREE char *more = mem_printf("%s\nsearch: {sampler: %s}\n",
                                          relations[i % 2], samplers[i / 2]);
        struct sweep_spec *spec = spec_rig_space(
            "  a: {float: [0, 1]}\n  b: {float: [0, 1]}\n  c: {float: [0, 1]}\n"
            "  d: {float: [0, 1]}\n  e: {float: [0, 1]}\n  f: {float: [0, 1]}\n"
            "  g: {float: [0, 1]}\n",
            more);
        for (uint64_t seed = 0; seed < 20; seed++) {
            reach_budget(spec, seed);
        }
        sweep_spec_destroy(spec);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(cells_are_all_met),         TEST(points_are_counted),
        TEST(counts_are_exact),          TEST(every_seed_reaches_its_budget),
        TEST(points_are_equally_likely),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
