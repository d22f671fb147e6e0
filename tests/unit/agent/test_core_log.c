/* SPDX-License-Identifier: Apache-2.0 */
/* test_core_log.c – an attempt that printed a line that a rule of `on_log` waits for.
 */
#include "tests/unit/agent/rig.h"

#include <string.h>

static void
prints(struct rig *rig, uint64_t serial, enum log_action action, const char *line)
{
    struct agent_event event = { .kind = AGENT_EV_LOG_RULE, .serial = serial };
    event.as.log_rule = (struct agent_ev_log_rule){ action, line };
    rig_step(rig, event);
}

static uint64_t run_one(struct rig *rig)
{
    rig_init(rig, 1);
    rig_ready(rig);
    uint64_t serial = rig_assign(rig, 1, 0);
    rig_started(rig, serial);
    return serial;
}

static void a_bad_agent_or_sweep_stops_the_attempt(void **)
{
    static const enum log_action actions[] = { LOG_EXCLUDE_AGENT, LOG_FAIL_SWEEP };
    for (size_t i = 0; i < ARRAY_LEN(actions); i++) {
        struct rig rig;
        uint64_t serial = run_one(&rig);
        prints(&rig, serial, actions[i], "ECC error");
        assert_int_equal(rig_count(&rig, AGENT_FX_TERM), 1);
        rig_exit_termed(&rig, serial);
        const struct rec_ended *ended = &rig_report(&rig)->ended;
        assert_int_equal(ended->end, END_FAILED);
        assert_int_equal(ended->log_actions, actions[i]);
        assert_string_equal(rig_report(&rig)->cause, "it printed: ECC error");
        rig_fini(&rig);
    }
}

/* It ended by itself before TERM came to it, and seemed to be well. */
static void it_has_failed_however_it_ends(void **)
{
    struct rig rig;
    uint64_t serial = run_one(&rig);
    prints(&rig, serial, LOG_FAIL_SWEEP, "no data");
    rig_exit(&rig, serial, 0);
    assert_int_equal(rig_report(&rig)->ended.end, END_FAILED);
    assert_string_equal(rig_report(&rig)->cause, "it printed: no data");
    rig_fini(&rig);
}

static void no_retry_lets_it_run(void **)
{
    struct rig rig;
    uint64_t serial = run_one(&rig);
    prints(&rig, serial, LOG_NO_RETRY, "bad x");
    assert_int_equal(rig_count(&rig, AGENT_FX_TERM), 0);
    rig_exit(&rig, serial, 3);
    const struct rec_ended *ended = &rig_report(&rig)->ended;
    assert_int_equal(ended->end, END_FAILED);
    assert_int_equal(ended->log_actions, LOG_NO_RETRY);
    assert_string_equal(rig_report(&rig)->cause, "exit status 3; it printed: bad x");
    rig_fini(&rig);
    serial = run_one(&rig);
    prints(&rig, serial, LOG_NO_RETRY, "bad x");
    rig_exit(&rig, serial, 0);
    assert_int_equal(rig_report(&rig)->ended.end, END_EXITED);
    assert_null(rig_report(&rig)->cause);
    rig_fini(&rig);
}

static void the_gravest_line_is_told(void **)
{
    struct rig rig;
    uint64_t serial = run_one(&rig);
    prints(&rig, serial, LOG_NO_RETRY, "one");
    prints(&rig, serial, LOG_FAIL_SWEEP, "two");
    prints(&rig, serial, LOG_EXCLUDE_AGENT, "three");
    rig_exit_termed(&rig, serial);
    assert_string_equal(rig_report(&rig)->cause, "it printed: two");
    assert_int_equal(rig_report(&rig)->ended.log_actions, LOG_ACTIONS_OF_ENDS);
    rig_fini(&rig);
}

/* The coordinator's stop was first: it ends by that, and the rule is told. */
static void another_stop_stays_the_reason(void **)
{
    struct rig rig;
    uint64_t serial = run_one(&rig);
    rig_stop(&rig, 1, 0, STOP_PRUNED);
    prints(&rig, serial, LOG_EXCLUDE_AGENT, "ECC error");
    rig_exit_termed(&rig, serial);
    assert_int_equal(rig_report(&rig)->ended.end, END_PRUNED);
    assert_int_equal(rig_report(&rig)->ended.log_actions, LOG_EXCLUDE_AGENT);
    rig_fini(&rig);
}

static void no_retry_does_not_hide_a_preemption(void **)
{
    struct rig rig;
    uint64_t serial = run_one(&rig);
    prints(&rig, serial, LOG_NO_RETRY, "bad x");
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_EXITED,
                                         .serial = serial,
                                         .as.exited.signalled = true });
    rig_sleep(&rig, AGENT_EXIT_GRACE_MS);
    assert_int_equal(rig_report(&rig)->ended.end, END_PREEMPTED);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_bad_agent_or_sweep_stops_the_attempt),
        TEST(it_has_failed_however_it_ends),
        TEST(no_retry_lets_it_run),
        TEST(no_retry_does_not_hide_a_preemption),
        TEST(the_gravest_line_is_told),
        TEST(another_stop_stays_the_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
