/* SPDX-License-Identifier: Apache-2.0 */
/* test_lifetime.c – when an agent in a job stops taking trials, and when it ends. */
#include "agent/engine/lifetime.h"
#include "tests/lib/test.h"

/* A job of an hour, looked at after so many minutes. */
static enum life_verdict
judge(struct life *life, int minute, int trial_minutes, size_t running)
{
    struct life_facts facts = { .now_ms = 60000 * (int64_t)minute + 1,
                                .trial_ms = 60000 * (int64_t)trial_minutes,
                                .running = running };
    return life_judge(life, &facts);
}

static void test_end(void **state)
{
    UNUSED(state);
    struct life life = { .begun_ms = 1, .ends_ms = 3600000 };
    assert_int_equal(judge(&life, 0, 0, 0), LIFE_GO_ON);
    assert_int_equal(judge(&life, 49, 10, 1), LIFE_GO_ON);
    assert_int_equal(judge(&life, 50, 10, 1), LIFE_DRAIN);
    /* Longer than any job: they go on from checkpoints. */
    assert_int_equal(judge(&life, 50, 80, 1), LIFE_GO_ON);
    assert_int_equal(judge(&life, 59, 80, 1), LIFE_GO_ON);
    assert_int_equal(judge(&life, 60, 80, 1), LIFE_LEAVE);
}

static void test_lead_time(void **state)
{
    UNUSED(state);
    struct life life = { .begun_ms = 1, .ends_ms = 3600001, .lead_ms = 600000 };
    assert_int_equal(judge(&life, 49, 0, 1), LIFE_GO_ON);
    assert_int_equal(judge(&life, 50, 0, 1), LIFE_LEAVE);
    life.lead_ms = 7200000; /* no trial would ever run */
    assert_int_equal(life_lead_ms(&life), 1800000);
}

static void test_idle(void **state)
{
    UNUSED(state);
    struct life life = { .begun_ms = 1, .idle_exit_ms = 300000 };
    assert_int_equal(judge(&life, 0, 0, 0), LIFE_GO_ON);
    assert_int_equal(judge(&life, 4, 0, 1), LIFE_GO_ON);
    assert_int_equal(judge(&life, 8, 0, 0), LIFE_GO_ON);
    assert_int_equal(judge(&life, 9, 0, 0), LIFE_IDLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_end),
        cmocka_unit_test(test_lead_time),
        cmocka_unit_test(test_idle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
