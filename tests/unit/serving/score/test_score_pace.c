/* SPDX-License-Identifier: Apache-2.0 */
/* test_score_pace.c – quick models get many rows at once and slow ones few, and what is
 * said of both. */
#include "tests/lib/test.h"

#include "serving/score/internal.h"

/* Rows a second that workers get through which take so long for each, and for each
 * piece. */
static double rate_of(double row_ms, double chunk_ms, size_t workers)
{
    struct pace pace;
    double clock_ms = 0;
    size_t rows = 0;
    pace_init(&pace, workers);
    for (size_t round = 0; round < 200; round++) {
        size_t chunk = pace_chunk(&pace, 0);
        size_t chunks = 0;
        for (size_t open = 0; pace_chunk(&pace, open) > 0; open += chunk) {
            chunks++;
        }
        double each_ms = chunk_ms + row_ms * (double)chunk;
        size_t turns = (chunks + workers - 1) / workers;
        double all_ms = each_ms * (double)turns;
        for (size_t i = 0; i < chunks; i++) {
            pace_completed(&pace, chunk, (int64_t)all_ms);
        }
        clock_ms += all_ms;
        rows += chunks * chunk;
        assert_true(chunk >= 1 && chunks >= 1);
    }
    return (double)rows * 1000.0 / clock_ms;
}

static void test_finds_a_pace(void **)
{
    /* Most of what the workers could do at best. */
    assert_true(rate_of(0.001, 1, 2) > 0.35 * 2 * 1000 / 0.001);
    assert_true(rate_of(1, 100, 2) > 0.7 * 2 * 1000);
    assert_true(rate_of(1, 2000, 8) > 0.15 * 8 * 1000);
    assert_true(rate_of(60000, 0, 4) > 0.9 * 4 / 60.0);
}

static void test_slow_rows_go_one_by_one(void **)
{
    struct pace pace;
    pace_init(&pace, 3);
    for (int i = 0; i < 100; i++) {
        pace_completed(&pace, pace_chunk(&pace, 0), 100000);
    }
    assert_int_equal(pace_chunk(&pace, 0), 1);
    assert_int_equal(pace_chunk(&pace, 11), 1);
    assert_int_equal(pace_chunk(&pace, 12), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_finds_a_pace),
                                        TEST(test_slow_rows_go_one_by_one) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
