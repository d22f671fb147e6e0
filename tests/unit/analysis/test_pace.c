/* SPDX-License-Identifier: Apache-2.0 */
/* test_pace.c – the time left of a sweep. */
#include "analysis/pace.h"

#include "base/base.h"
#include "tests/lib/test.h"

#define TRIALS 400
#define BEGIN  1000000

/* Times are in seconds since the sweep began. An end of 0: it is running. */
static const struct {
    const char *name;
    int64_t trials[6][2];
    size_t len;
    int64_t failed, total, budget, now, left;
} rows[] = {
    { "a round has just ended", { { 0, 100 }, { 0, 100 } }, 2, 0, 6, 0, 100, 200 },
    { "elapsed time counts",
      { { 0, 100 }, { 0, 100 }, { 100 }, { 100 } },
      4,
      0,
      6,
      0,
      130,
      170 },
    { "one trial is a round",
      { { 0, 100 }, { 0, 100 }, { 100 }, { 100 } },
      4,
      0,
      5,
      0,
      130,
      170 },
    { "the last round", { { 0, 100 }, { 0, 100 }, { 100 } }, 3, 0, 3, 0, 130, 70 },
    { "more slots", { { 0, 100 }, { 100 }, { 100 } }, 3, 0, 5, 0, 150, 150 },
    { "fewer slots", { { 0, 100 }, { 0, 100 }, { 100 } }, 3, 0, 5, 0, 150, 250 },
    { "failures take time",
      { { 0, 100 }, { 100, 200 }, { 200 } },
      3,
      1,
      2,
      0,
      200,
      200 },
    { "after a pause", { { 0, 100 }, { 9000 } }, 2, 0, 3, 0, 9010, 190 },
    { "the budget", { { 0, 100 }, { 100 } }, 2, 0, 9, 300, 130, 170 },
    { "a spent budget", { { 0, 100 }, { 100 } }, 2, 0, 9, 100, 130, 0 },
    { "nothing runs", { { 0, 100 }, { 0, 100 } }, 2, 0, 6, 0, 200, 0 },
    { "one short trial",
      { { 0, 10 }, { 0 }, { 0 }, { 0 }, { 10 } },
      5,
      0,
      9,
      0,
      11,
      0 },
    { "the others take longer",
      { { 0, 10 }, { 10, 20 }, { 0 }, { 20 } },
      4,
      0,
      90,
      0,
      21,
      0 },
    { "the last one hangs",
      { { 0, 10 }, { 10, 20 }, { 20, 30 }, { 30 } },
      4,
      0,
      4,
      0,
      90,
      0 },
};

static void test_time_left(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        int64_t starts[6];
        int64_t ends[6];
        struct pace_sweep sweep = { starts,
                                    ends,
                                    rows[i].len,
                                    -rows[i].failed,
                                    rows[i].failed,
                                    (uint64_t)rows[i].total,
                                    rows[i].budget * 1000 };
        for (size_t k = 0; k < sweep.len; k++) {
            int64_t end = rows[i].trials[k][1];
            starts[k] = BEGIN + rows[i].trials[k][0] * 1000;
            ends[k] = end > 0 ? BEGIN + end * 1000 : 0;
            sweep.done += end > 0;
        }
        int64_t left_ms = pace_left_ms(&sweep, BEGIN + rows[i].now * 1000);
        if (left_ms != rows[i].left * 1000) {
            fail_msg("%s: %lld ms", rows[i].name, (long long)left_ms);
        }
    }
}

static void test_gaps_between_short_trials_count(void **)
{
    int64_t starts[TRIALS];
    int64_t ends[TRIALS];
    for (int64_t i = 0; i < TRIALS; i++) {
        starts[i] = BEGIN + 10 * i;
        ends[i] = starts[i] + 1;
    }
    const struct pace_sweep sweep = { starts, ends, TRIALS, TRIALS,
                                      .total = TRIALS + 1000 };
    assert_in_range(pace_left_ms(&sweep, ends[TRIALS - 1]), 9500, 10500);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_time_left),
                                        TEST(test_gaps_between_short_trials_count) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
