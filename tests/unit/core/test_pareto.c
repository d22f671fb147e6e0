/* SPDX-License-Identifier: Apache-2.0 */
/* test_pareto.c – ranks, crowding and volumes of results: against Optuna's
 * (tests/golden/README.md), and against their definitions on small grids, where equal
 * numbers and equal results are common. */
#include "tests/lib/test.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/rng.h"
#include "core/pareto.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum {
    SIDE = 5, /* numbers of a grid: 0 … 4 */
    MOST = 24,
    DIMS_MAX = 5
};

/* ---- against Optuna's ---- */

static double number(const json_t *value)
{
    return json_is_string(value) ? HUGE_VAL : json_number_value(value);
}

static double *numbers(const json_t *array)
{
    size_t len = json_array_size(array);
    double *out = mem_alloc_array(len, sizeof *out);
    for (size_t i = 0; i < len; i++) {
        out[i] = number(json_array_get(array, i));
    }
    return out;
}

/* Rows without infinite numbers move to the front; gives how many they are. */
static size_t keep_finite(double *rows, size_t len, size_t dims)
{
    size_t kept = 0;
    for (size_t i = 0; i < len; i++) {
        bool finite = true;
        for (size_t k = 0; k < dims; k++) {
            finite = finite && isfinite(rows[i * dims + k]);
        }
        if (finite) {
            memmove(rows + kept++ * dims, rows + i * dims, dims * sizeof *rows);
        }
    }
    return kept;
}

static void check_golden(const json_t *golden)
{
    const json_t *values = json_object_get(golden, "values");
    size_t len = json_array_size(values);
    size_t dims = json_array_size(json_array_get(values, 0));
    double *AUTO_FREE rows = mem_alloc_array(len * dims, sizeof *rows);
    for (size_t i = 0; i < len * dims; i++) {
        rows[i] = number(json_array_get(json_array_get(values, i / dims), i % dims));
    }
    const struct results results = { rows, len, dims };
    double *AUTO_FREE missed = numbers(json_object_get(golden, "violation"));
    double *AUTO_FREE crowding = numbers(json_object_get(golden, "crowding"));
    double *AUTO_FREE reference = numbers(json_object_get(golden, "reference"));
    uint32_t *AUTO_FREE rank = mem_alloc_array(len, sizeof *rank);
    double *AUTO_FREE apart = mem_alloc_array(len, sizeof *apart);
    if (json_is_null(json_object_get(golden, "violation"))) {
        pareto_ranks(results, rank);
    } else {
        pareto_ranks_constrained(results, missed, rank);
    }
    pareto_crowding(results, rank, apart);
    for (size_t i = 0; i < len; i++) {
        const json_t *wanted = json_array_get(json_object_get(golden, "rank"), i);
        assert_int_equal(rank[i], json_integer_value(wanted));
        assert_true(apart[i] == crowding[i] || fabs(apart[i] - crowding[i]) < 1e-12);
    }
    double volume = json_number_value(json_object_get(golden, "hypervolume_of_finite"));
    const struct results finite = { rows, keep_finite(rows, len, dims), dims };
    assert_near(pareto_volume(finite, reference), volume, 1e-12 * volume);
}

static void agrees_with_optuna(void **)
{
    json_error_t error;
    json_t *golden = json_load_file(GOLDEN "/fronts.json", 0, &error);
    assert_non_null(golden);
    const json_t *fronts = json_object_get(golden, "fronts");
    assert_int_equal(json_array_size(fronts), 20);
    for (size_t i = 0; i < json_array_size(fronts); i++) {
        check_golden(json_array_get(fronts, i));
    }
    json_decref(golden);
}

/* ---- against the definitions ---- */

struct grid {
    double rows[MOST * DIMS_MAX];
    struct results results;
};

static void grid_init(struct grid *grid, uint64_t number)
{
    struct rng rng = rng_stream(1, number, str_from("grid"), RNG_TEST);
    size_t dims = 1 + rng_below(&rng, DIMS_MAX);
    size_t len = 1 + rng_below(&rng, MOST);
    grid->results = (struct results){ grid->rows, len, dims };
    for (size_t i = 0; i < len * dims; i++) {
        grid->rows[i] = (double)rng_below(&rng, SIDE);
    }
}

/* a is nowhere worse than b. */
static bool is_as_good(const double *a, const double *b, size_t dims)
{
    for (size_t k = 0; k < dims; k++) {
        if (a[k] > b[k]) {
            return false;
        }
    }
    return true;
}

static bool beats(const struct results *r, size_t a, size_t b)
{
    const double *x = r->rows + a * r->dims;
    const double *y = r->rows + b * r->dims;
    return is_as_good(x, y, r->dims) && !is_as_good(y, x, r->dims);
}

/* One more than the greatest rank of those that beat it. */
static uint32_t
rank_by_definition(const struct results *r, size_t i, const uint32_t *rank)
{
    uint32_t least = 0;
    for (size_t j = 0; j < r->len; j++) {
        if (beats(r, j, i) && rank[j] >= least) {
            least = rank[j] + 1;
        }
    }
    return least;
}

static void ranks_follow_from_who_beats_whom(void **)
{
    for (uint64_t number = 0; number < 500; number++) {
        struct grid grid;
        uint32_t rank[MOST];
        grid_init(&grid, number);
        pareto_ranks(grid.results, rank);
        for (size_t i = 0; i < grid.results.len; i++) {
            assert_int_equal(rank[i], rank_by_definition(&grid.results, i, rank));
        }
    }
}

/* Counts the cells of the grid that some result beats. */
static double count_cells(struct results results, const uint32_t *among, size_t len)
{
    size_t cells = 1;
    size_t beaten = 0;
    for (size_t k = 0; k < results.dims; k++) {
        cells *= SIDE;
    }
    for (size_t cell = 0; cell < cells; cell++) {
        double at[DIMS_MAX];
        size_t rest = cell;
        for (size_t k = 0; k < results.dims; k++) {
            at[k] = (double)(rest % SIDE);
            rest /= SIDE;
        }
        size_t i = 0;
        while (
            i < len
            && !is_as_good(results.rows + among[i] * results.dims, at, results.dims)) {
            i++;
        }
        beaten += i < len;
    }
    return (double)beaten;
}

static const double corner[DIMS_MAX] = { SIDE, SIDE, SIDE, SIDE, SIDE };

static void volume_is_what_is_beaten(void **)
{
    uint32_t all[MOST];
    for (uint32_t i = 0; i < MOST; i++) {
        all[i] = i;
    }
    for (uint64_t number = 0; number < 300; number++) {
        struct grid grid;
        grid_init(&grid, number);
        double wanted = count_cells(grid.results, all, grid.results.len);
        assert_true(pareto_volume(grid.results, corner) == wanted);
    }
}

/* Each one chosen adds as much as any other would. */
static void chosen_add_most(void **)
{
    for (uint64_t number = 0; number < 100; number++) {
        struct grid grid;
        uint32_t chosen[MOST];
        bool is_chosen[MOST] = { false };
        grid_init(&grid, number);
        size_t len = grid.results.len;
        pareto_select(grid.results, corner, len, chosen);
        for (size_t n = 0; n < len && n < 4; n++) {
            uint32_t next = chosen[n];
            double most = count_cells(grid.results, chosen, n + 1);
            for (uint32_t i = 0; i < len; i++) {
                chosen[n] = i;
                assert_true(count_cells(grid.results, chosen, n + 1) <= most);
            }
            chosen[n] = next;
        }
        for (size_t n = 0; n < len; n++) {
            assert_false(is_chosen[chosen[n]]);
            is_chosen[chosen[n]] = true;
        }
    }
}

/* ---- the rest ---- */

static void constraints_come_first(void **)
{
    const double nan = (double)NAN;
    const double rows[] = { 0, 0, 5, 5, 4, 6, 6, 6, 1, 1, 0, 9, 1, 1, 2, 2 };
    const double missed[] = { 2, 0, 0, 0, 0.5, 0.5, nan, nan };
    const uint32_t wanted[] = { 3, 0, 0, 1, 2, 2, 4, 5 };
    uint32_t rank[8];
    pareto_ranks_constrained((struct results){ rows, 8, 2 }, missed, rank);
    assert_memory_equal(rank, wanted, sizeof rank);
}

static void infinite_numbers_are_numbers(void **)
{
    const double inf = HUGE_VAL;
    const double rows[] = { inf, 0, 1, 1, inf, inf, 2, 2, inf, 0 };
    const struct results results = { rows, 5, 2 };
    const uint32_t ranks[] = { 0, 0, 2, 1, 0 };
    uint32_t rank[5];
    uint32_t chosen[5];
    double reference[2];
    pareto_ranks(results, rank);
    assert_memory_equal(rank, ranks, sizeof rank);
    pareto_reference(results, reference);
    assert_near(reference[0], 2.2, 1e-12);
    assert_near(pareto_volume(results, reference), 1.44, 1e-12);
    pareto_select(results, reference, 5, chosen);
    assert_int_equal(chosen[0], 1);
    assert_int_equal(chosen[4], 4); /* equals another */
    const double best[] = { -inf, 1, 0, 0 };
    pareto_reference((struct results){ best, 2, 2 }, reference);
    assert_true(pareto_volume((struct results){ best, 2, 2 }, reference) == inf);
    pareto_select((struct results){ best, 2, 2 }, reference, 2, chosen);
    assert_int_equal(chosen[0], 0);
}

static void many_are_ranked(void **)
{
    size_t len = 100000;
    double *AUTO_FREE rows = mem_alloc_array(2 * len, sizeof *rows);
    uint32_t *AUTO_FREE rank = mem_alloc_array(len, sizeof *rank);
    for (size_t i = 0; i < len; i++) {
        size_t thousands = i / 1000;
        rows[2 * i] = (double)thousands;
        rows[2 * i + 1] = (double)(i % 1000);
    }
    pareto_ranks((struct results){ rows, len, 2 }, rank);
    for (size_t i = 0; i < len; i++) {
        assert_int_equal(rank[i], i / 1000 + i % 1000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(agrees_with_optuna),       TEST(ranks_follow_from_who_beats_whom),
        TEST(volume_is_what_is_beaten), TEST(chosen_add_most),
        TEST(constraints_come_first),   TEST(infinite_numbers_are_numbers),
        TEST(many_are_ranked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
