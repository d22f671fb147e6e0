/* SPDX-License-Identifier: Apache-2.0 */
/* test_ranking.c – every place of a ranking that grows is what sorting gives. */
#include "core/ranking.h"

#include <math.h>
#include <string.h>

#include "base/rng.h"
#include "tests/lib/test.h"

#define LEN 700

/* Puts the value into its place. */
static void insert(double *sorted, size_t len, double value)
{
    size_t at = len;
    for (; at > 0 && sorted[at - 1] > value; at--) {
        sorted[at] = sorted[at - 1];
    }
    sorted[at] = value;
}

static void check(double (*value_of)(struct rng *rng, size_t i))
{
    struct ranking ranking = { .zeros = { false } };
    struct rng rng = rng_stream(1, 0, str_from("ranking"), RNG_TEST);
    double sorted[LEN];
    for (size_t i = 0; i < LEN; i++) {
        double value = value_of(&rng, i);
        insert(sorted, i, value);
        ranking_add(&ranking, value);
        assert_int_equal(ranking_len(&ranking), i + 1);
        for (size_t k = 0; k <= i; k++) {
            assert_true(ranking_kth(&ranking, k) == sorted[k]);
        }
    }
    ranking_fini(&ranking);
}

static double any(struct rng *rng, size_t)
{
    return rng_normal(rng);
}

static double few(struct rng *rng, size_t)
{
    uint64_t value = rng_below(rng, 7);
    return value == 5 ? HUGE_VAL : value == 6 ? -HUGE_VAL : (double)value;
}

static double ascending(struct rng *, size_t i)
{
    return (double)i;
}

static double descending(struct rng *, size_t i)
{
    return -(double)i;
}

static void places_are_those_of_sorting(void **)
{
    check(any);
    check(few);
    check(ascending);
    check(descending);
}

static void both_zeros_are_noticed(void **)
{
    struct ranking ranking = { .zeros = { false } };
    assert_int_equal(ranking_len(&ranking), 0);
    ranking_add(&ranking, 1);
    ranking_add(&ranking, -0.0);
    assert_true(!ranking.zeros[0] && ranking.zeros[1]);
    ranking_add(&ranking, 0.0);
    assert_true(ranking.zeros[0] && ranking.zeros[1]);
    ranking_fini(&ranking);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(places_are_those_of_sorting),
                                        TEST(both_zeros_are_noticed) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
