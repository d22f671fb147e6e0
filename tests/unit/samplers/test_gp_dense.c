/* SPDX-License-Identifier: Apache-2.0 */
/* test_gp_dense.c – the arithmetic on matrices: every variant that this processor runs
 * gives the same bits, and they are right. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "samplers/gp/gp.h"

#include <math.h>
#include <string.h>

#define N       ((size_t)72) /* more than are summed up together, no multiple of that */
#define DIMS    ((size_t)5)
#define NUMBERS ((size_t)3)

static struct matrix alloc(size_t rows)
{
    return (struct matrix){ mem_alloc_array(rows * N, sizeof(double)), N };
}

static double *element(struct matrix m, size_t row, size_t column)
{
    return m.at + row * m.stride + column;
}

/* What a variant makes of the same points. */
struct dense_results {
    struct dense_points points;
    struct matrix all; /* rows: kernel, factor, inverse, square; then vectors */
};

static struct matrix part(const struct dense_results *results, size_t k)
{
    return matrix_from(results->all, k * N, 0);
}

static void results_init(struct dense_results *results, const struct dense_ops *ops)
{
    static const double differs[DIMS - NUMBERS] = { 0.5, 2 };
    struct rng rng = rng_stream(3, 0, STR_LIT("points"), RNG_TEST);
    struct matrix x = alloc(DIMS);
    for (size_t i = 0; i < DIMS * N; i++) {
        double u = rng_uniform(&rng);
        x.at[i] = i < NUMBERS * N ? 3 * u : floor(3 * u);
    }
    results->points = (struct dense_points){ .x = x,
                                             .len = N,
                                             .numbers = NUMBERS,
                                             .choices = DIMS - NUMBERS,
                                             .differs = differs };
    results->all = alloc(4 * N + 6);
    double place[DIMS];
    double *vectors = part(results, 4).at;
    for (size_t i = 0; i < N; i++) {
        for (size_t d = 0; d < DIMS; d++) {
            place[d] = *element(x, d, i);
        }
        double *row = element(part(results, 0), i, 0);
        ops->kernel(&results->points, place, 0, row, vectors);
        row[i] += 0.1;
        ops->spread(&results->points, place, 8, row, vectors + N);
    }
    ops->lean(&results->points, place, vectors, vectors + N + DIMS);
    memcpy(part(results, 1).at, part(results, 0).at, sizeof(double) * N * N);
    assert_true(dense_factor(ops, N, part(results, 1)));
    dense_invert(ops, N, part(results, 1), part(results, 2));
    dense_square(ops, N, part(results, 2), part(results, 3));
    dense_upper_times(ops, N, part(results, 2), vectors, vectors + 2 * N);
    dense_transpose(N, part(results, 2), part(results, 0));
    dense_lower_times(ops, N, part(results, 0), vectors, vectors + 3 * N);
    vectors[4 * N] = ops->dot(N, vectors, vectors + 2 * N);
}

static void results_fini(struct dense_results *results)
{
    mem_free(results->points.x.at);
    mem_free(results->all.at);
}

static void variants_give_the_same_bits(void **)
{
    size_t len = 0;
    const struct dense_ops *const *variants = dense_variants(&len);
    struct dense_results plain;
    results_init(&plain, variants[0]);
    for (size_t v = 1; v < len; v++) {
        struct dense_results other;
        results_init(&other, variants[v]);
        assert_memory_equal(other.all.at, plain.all.at,
                            (4 * N + 6) * N * sizeof(double));
        results_fini(&other);
    }
    results_fini(&plain);
}

/* Element of a symmetric matrix whose upper half is there. */
static double both_ways(struct matrix m, size_t i, size_t j)
{
    return *element(m, MIN_OF(i, j), MAX_OF(j, i));
}

/* Element of u'u. */
static double product(struct matrix u, size_t i, size_t j)
{
    double sum = 0;
    for (size_t k = 0; k <= i && k <= j; k++) {
        sum += *element(u, k, i) * *element(u, k, j);
    }
    return sum;
}

/* The negative square of the inverse factor, times what was factored, is -1. */
static void inverses_are_right(void **)
{
    struct dense_results results;
    results_init(&results, dense_best());
    for (size_t i = 0; i < N; i++) {
        for (size_t j = 0; j < N; j++) {
            double sum = i == j ? 1 : 0;
            for (size_t k = 0; k < N; k++) {
                sum += both_ways(part(&results, 3), i, k)
                       * product(part(&results, 1), k, j);
            }
            assert_true(fabs(sum) < 1e-11);
        }
    }
    results_fini(&results);
}

static void not_every_matrix_has_a_factor(void **)
{
    struct matrix c = { mem_alloc_array(64, sizeof(double)), 8 };
    for (size_t i = 0; i < 8; i++) {
        *element(c, i, i) = i == 5 ? -1 : 1;
    }
    assert_false(dense_factor(dense_best(), 8, c));
    mem_free(c.at);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(variants_give_the_same_bits),
        TEST(inverses_are_right),
        TEST(not_every_matrix_has_a_factor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
