/* SPDX-License-Identifier: Apache-2.0 */
/* test_fair_share.c – accounts of slots and time. test_engine_fair.c has what comes of
 * them.
 */
#include "core/fair_share.h"

#include "base/times.h"
#include "tests/lib/test.h"

static int64_t at_s(int64_t s)
{
    return s * MS_PER_S * NS_PER_MS;
}

static void time_counts_by_weight(void **)
{
    struct fair_share one = { .weight = 1 };
    struct fair_share four = { .weight = 4 };
    fair_share_charge(&one, 0, at_s(5));
    fair_share_charge(&four, 0, at_s(5));
    fair_share_charge(&one, 2, at_s(15));
    fair_share_charge(&four, 8, at_s(15));
    assert_true(one.used == 20.0 && four.used == 20.0);
    /* Before it is counted, too; and what each holds counts ahead. */
    assert_int_equal(fair_share_key(&one, 1, at_s(25)), 20000 + 10000 + 4000);
    assert_int_equal(fair_share_key(&four, 1, at_s(25)), 20000 + 2500 + 1000);
}

static void slots_count_as_long_as_trials_take(void **)
{
    struct fair_share account = { .weight = 1 };
    assert_int_equal(fair_share_pace_s(&account), 4);
    fair_share_trial_took(&account, at_s(100));
    assert_int_equal(fair_share_pace_s(&account), 256);
    for (int i = 0; i < 40; i++) {
        fair_share_trial_took(&account, at_s(1));
    }
    assert_int_equal(fair_share_pace_s(&account), 4);
    fair_share_trial_took(&account, INT64_MAX);
    assert_in_range(fair_share_pace_s(&account), 1 << 20, 1 << 20);
    assert_true(fair_share_key(&account, UINT32_MAX, INT64_MAX) > 0);
}

static void a_line_has_a_level(void **)
{
    struct fair_queue queue = {};
    struct fair_queue sum = {};
    struct fair_share a = { .used = 10, .weight = 1 };
    struct fair_share b = { .used = 40, .weight = 2 };
    assert_true(fair_queue_level(&queue) == 0.0 && fair_queue_share(&queue) == 0.0);
    fair_queue_join(&queue, &a, 1);
    fair_queue_join(&queue, &b, 5);
    assert_true(fair_queue_level(&queue) == 30.0 && fair_queue_share(&queue) == 2.0);
    fair_queue_add(&sum, &queue, at_s(10));
    assert_true(fair_queue_level(&sum) == 50.0);
    fair_share_charge(&a, 1, at_s(10));
    fair_queue_leave(&queue, &a, 1);
    assert_true(fair_queue_level(&queue) == 65.0);
    fair_share_charge(&b, 5, at_s(10));
    assert_true(b.used == 65.0);
    fair_queue_leave(&queue, &b, 5);
    assert_true(queue.used == 0.0 && queue.weight == 0.0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(time_counts_by_weight),
        TEST(slots_count_as_long_as_trials_take),
        TEST(a_line_has_a_level),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
