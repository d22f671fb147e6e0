/* SPDX-License-Identifier: Apache-2.0 */
/* test_lifetime.c – when an agent in a job exits. */
#include "agent/engine/lifetime.h"
#include "tests/lib/test.h"

/* A job of an hour, looked at after so many minutes. */
static enum lifetime_verdict
judge(struct lifetime *lifetime, int minute, size_t running)
{
    struct lifetime_facts facts = { .now_ms = 60000 * (int64_t)minute + 1,
                                    .running = running };
    return lifetime_decide(lifetime, &facts);
}

static void test_end(void **)
{
    struct lifetime lifetime = { .begun_ms = 1, .ends_ms = 3600000 };
    assert_int_equal(judge(&lifetime, 0, 0), LIFETIME_CONTINUE);
    assert_int_equal(lifetime_deadline_ms(&lifetime), 3600000 - LIFETIME_SAVE_MS);
    assert_int_equal(judge(&lifetime, 59, 1), LIFETIME_CONTINUE);
    assert_int_equal(judge(&lifetime, 60, 1), LIFETIME_EXIT);
}

static void test_lead_time(void **)
{
    struct lifetime lifetime = { .begun_ms = 1, .ends_ms = 3600001, .lead_ms = 600000 };
    assert_int_equal(judge(&lifetime, 49, 1), LIFETIME_CONTINUE);
    assert_int_equal(judge(&lifetime, 50, 1), LIFETIME_EXIT);
    lifetime.lead_ms = 7200000; /* no trial would ever run */
    assert_int_equal(lifetime_lead_ms(&lifetime), 1800000);
}

static void test_idle(void **)
{
    struct lifetime lifetime = { .begun_ms = 1, .idle_exit_ms = 300000 };
    assert_int_equal(judge(&lifetime, 0, 0), LIFETIME_CONTINUE);
    assert_int_equal(judge(&lifetime, 4, 1), LIFETIME_CONTINUE);
    assert_int_equal(judge(&lifetime, 8, 0), LIFETIME_CONTINUE);
    assert_int_equal(judge(&lifetime, 9, 0), LIFETIME_IDLE);
}

/* An agent that holds a trial, or its result. */
static enum lifetime_verdict
judge_link(struct lifetime *lifetime, int minute, bool is_offline)
{
    struct lifetime_facts facts = { .now_ms = 60000 * (int64_t)minute + 1,
                                    .running = 1,
                                    .is_offline = is_offline };
    return lifetime_decide(lifetime, &facts);
}

static void test_abandoned(void **)
{
    struct lifetime lifetime = { .begun_ms = 1, .offline_exit_ms = 600000 };
    assert_int_equal(judge_link(&lifetime, 20, true), LIFETIME_CONTINUE);
    assert_int_equal(judge_link(&lifetime, 29, true), LIFETIME_CONTINUE);
    assert_int_equal(judge_link(&lifetime, 30, false), LIFETIME_CONTINUE);
    assert_int_equal(judge_link(&lifetime, 39, true), LIFETIME_CONTINUE);
    assert_int_equal(judge_link(&lifetime, 40, true), LIFETIME_ABANDONED);
    lifetime.offline_exit_ms = 0;
    assert_int_equal(judge_link(&lifetime, 9999, true), LIFETIME_CONTINUE);
}

static void test_whole_job(void **)
{
    static const int64_t cases[][2] = { { 5000, 2000 },
                                        { 600000, 60000 },
                                        { 36000000, 300000 } };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct lifetime lifetime = { .begun_ms = 1, .ends_ms = 1 + cases[i][0] };
        assert_int_equal(lifetime_whole_job_ms(&lifetime), 1 + cases[i][1]);
    }
}

static void test_suspension(void **)
{
    struct lifetime lifetime = { .begun_ms = 1, .ends_ms = 3600001 };
    assert_int_equal(judge(&lifetime, 50, 1), LIFETIME_CONTINUE);
    assert_false(lifetime_was_suspended(&lifetime, 3001001));
    assert_true(lifetime_was_suspended(&lifetime, 4200001));
    struct lifetime counted = lifetime; /* its batch system does not stop the clock */
    lifetime_resume(&lifetime, 4200001, 600000);
    assert_int_equal(judge(&lifetime, 79, 1), LIFETIME_CONTINUE);
    assert_int_equal(judge(&lifetime, 80, 1), LIFETIME_EXIT);
    assert_true(lifetime_whole_job_ms(&lifetime) > lifetime.begun_ms);
    lifetime_resume(&counted, 4200001, 0);
    assert_int_equal(judge(&counted, 70, 1), LIFETIME_EXIT);
    assert_true(lifetime_whole_job_ms(&counted) < counted.begun_ms);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_end),        cmocka_unit_test(test_lead_time),
        cmocka_unit_test(test_idle),       cmocka_unit_test(test_whole_job),
        cmocka_unit_test(test_suspension), cmocka_unit_test(test_abandoned),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
