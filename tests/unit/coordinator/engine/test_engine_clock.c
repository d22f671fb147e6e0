/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_clock.c – durations do not change when the wall clock is set, or when the
 * next coordinator's clock differs. */
#include "tests/lib/engine_rig.h"

#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\n"
#define HOUR_MS ((int64_t)3600 * MS_PER_S)

static const int64_t jumps_ms[] = { 5 * HOUR_MS, -5 * HOUR_MS, 2000, -2000 };

static void begin(struct rig *rig, const char *text)
{
    rig_init(rig);
    rig->wall_ahead_ms = 1000 * HOUR_MS;
    rig_submit(rig, text);
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void expect_end_after(struct rig *rig, int64_t ms)
{
    struct mono deadline = {};
    assert_true(engine_deadline(rig->engine, &deadline));
    assert_int_equal(deadline.ns, (rig->now_ms + ms) * NS_PER_MS);
    rig_advance(rig, ms - 1);
    assert_int_equal(rig_summary(rig, "s").state, SWEEP_RUNNING);
    rig_advance(rig, 1);
    assert_int_equal(rig_summary(rig, "s").end, SWEEP_END_TIME);
}

static void test_budget_ignores_a_jump(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(jumps_ms); i++) {
        struct rig rig;
        begin(&rig, HEAD "budget: {time: 50s}\n");
        rig_advance(&rig, 10000);
        rig.wall_ahead_ms += jumps_ms[i];
        rig_advance(&rig, 5000);
        assert_int_equal(rig_summary(&rig, "s").elapsed_ms, 15000);
        expect_end_after(&rig, 35000);
        rig_restart(&rig);
        assert_int_equal(rig_summary(&rig, "s").elapsed_ms, 50000);
        rig_fini(&rig);
    }
}

static void test_budget_ignores_the_clocks_of_later_coordinators(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(jumps_ms); i++) {
        struct rig rig;
        begin(&rig, HEAD "budget: {time: 50s}\n");
        for (int64_t round = 1; round <= 3; round++) {
            rig_advance(&rig, 10000);
            rig_steer(&rig, STEER_PAUSE, "s");
            rig.wall_ahead_ms += round == 2 ? jumps_ms[i] : 0;
            rig_steer(&rig, STEER_RESUME, "s");
            rig.wall_ahead_ms += jumps_ms[i];
            rig_restart(&rig);
            rig_restart(&rig);
            assert_int_equal(rig_summary(&rig, "s").elapsed_ms, round * 10000);
        }
        expect_end_after(&rig, 20000);
        rig_fini(&rig);
    }
}

/* As with trials that run for hours, under coordinators in short batch jobs. */
static void test_budget_counts_time_without_records(void **)
{
    struct rig rig;
    begin(&rig, HEAD "budget: {time: 1h}\n");
    for (int i = 0; i < 63; i++) {
        rig_advance(&rig, 10000);
    }
    rig_restart(&rig);
    assert_int_equal(rig_summary(&rig, "s").elapsed_ms, 600000);
    rig_fini(&rig);
}

static void test_backoff_ignores_a_jump_before_a_restart(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(jumps_ms); i++) {
        struct rig rig;
        begin(&rig,
              HEAD "budget: {trials: 1}\nrun: {retry: {failed: 5, backoff: 20s}}\n");
        rig_hello(&rig, 1, "a", 1, 1);
        rig_ended(&rig, 1, (struct attempt_key){ 1, 0, 1 }, 1, END_FAILED);
        rig.wall_ahead_ms += jumps_ms[i];
        rig_advance(&rig, 5000);
        rig_restart(&rig);
        rig_hello(&rig, 2, "a", 1, 1);
        rig_advance(&rig, 14999);
        assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_RUNNING], 0);
        rig_advance(&rig, 1);
        assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_RUNNING], 1);
        rig_fini(&rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_budget_ignores_a_jump),
        TEST(test_budget_ignores_the_clocks_of_later_coordinators),
        TEST(test_budget_counts_time_without_records),
        TEST(test_backoff_ignores_a_jump_before_a_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
