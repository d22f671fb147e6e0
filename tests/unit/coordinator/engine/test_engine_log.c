/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_log.c – what becomes of trials, agents and sweeps when a rule of `on_log`
 * matched. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"

#define A 1u /* connections */
#define B 2u

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 40}\n"                          \
    "run: {retry: {failed: 3, backoff: 0s}}\n"

static size_t attempts_at(const struct rig *rig, const char *id)
{
    const struct agent *agent = map_str_get(&rig->engine->agents_by_id, str_from(id));
    assert_non_null(agent);
    return agent->attempts.len;
}

static void ends(struct rig *rig,
                 uint64_t peer,
                 struct attempt_key key,
                 enum attempt_end end,
                 unsigned actions)
{
    struct event event = { .kind = EV_REPORT, .peer = peer };
    event.as.report = (struct report){
        .key = key,
        .first_seq = 1,
        .has_started = true,
        .has_ended = true,
        .ended = { .end = end, .exit_status = 1, .log_actions = actions },
        .cause = "it printed: ECC error",
    };
    rig_step(rig, event);
}

static const struct trial *trial_of(const struct rig *rig, uint32_t number)
{
    return engine_trial(rig->engine, (struct attempt_key){ 1, number, 0 });
}

/* Of the attempt that ended last. */
static const char *last_cause(const struct rig *rig)
{
    const char *cause = NULL;
    for (size_t i = 0; i < rig->records.len; i++) {
        const struct record *record = rig->records.ptr[i];
        cause = record->kind == REC_ENDED ? record->cause : cause;
    }
    return cause;
}

static void a_failure_is_final(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 3);
    rig_submit(&rig, SWEEP);
    ends(&rig, A, (struct attempt_key){ 1, 0, 1 }, END_FAILED, 0);
    assert_int_not_equal(trial_of(&rig, 0)->state, TRIAL_FAILED);
    ends(&rig, A, (struct attempt_key){ 1, 1, 1 }, END_FAILED, LOG_NO_RETRY);
    assert_int_equal(trial_of(&rig, 1)->state, TRIAL_FAILED);
    assert_string_equal(last_cause(&rig),
                        "it printed: ECC error; not tried again, by on_log");
    /* One that was taken away has not failed. */
    ends(&rig, A, (struct attempt_key){ 1, 2, 1 }, END_PREEMPTED, LOG_NO_RETRY);
    assert_int_not_equal(trial_of(&rig, 2)->state, TRIAL_FAILED);
    rig_fini(&rig);
}

static void an_excluded_agent_gets_nothing_more(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 1);
    rig_hello(&rig, B, "b", 1, 1);
    rig_submit(&rig, SWEEP);
    assert_int_equal(attempts_at(&rig, "a"), 1);
    uint32_t at_a = trial_of(&rig, 0)->live->agent->peer == A ? 0 : 1;
    ends(&rig, A, (struct attempt_key){ 1, at_a, 1 }, END_FAILED, LOG_EXCLUDE_AGENT);
    /* Tried elsewhere, at no cost. */
    assert_int_equal(trial_of(&rig, at_a)->state, TRIAL_QUEUED);
    assert_int_equal(trial_of(&rig, at_a)->retries[RETRY_FAILED], 0);
    assert_int_equal(attempts_at(&rig, "a"), 0);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    ends(&rig, B, (struct attempt_key){ 1, 1 - at_a, 1 }, END_FAILED, LOG_NO_RETRY);
    assert_int_equal(trial_of(&rig, at_a)->live->agent->peer, B);

    /* Also later, started anew, and with nobody else there. */
    rig_restart(&rig);
    rig_hello(&rig, A, "a", 2, 1);
    rig_advance(&rig, 2 * UNPREPARED_REST_MS);
    rig_hello(&rig, A, "a", 2, 1);
    assert_int_equal(attempts_at(&rig, "a"), 0);

    rig_steer(&rig, STEER_PAUSE, "s");
    rig_steer(&rig, STEER_RESUME, "s");
    assert_int_equal(attempts_at(&rig, "a"), 1);
    rig_fini(&rig);
}

static void a_sweep_without_agents_pauses(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 2);
    rig_submit(&rig, SWEEP);
    ends(&rig, A, (struct attempt_key){ 1, 0, 1 }, END_FAILED, LOG_EXCLUDE_AGENT);
    struct sweep_summary summary = rig_summary(&rig, "s");
    assert_int_equal(summary.state, SWEEP_PAUSED);
    assert_string_equal(summary.cause,
                        "agent 'a' was excluded and no other can run it: "
                        "it printed: ECC error");
    rig_fini(&rig);
}

static void the_sweep_fails(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 2);
    rig_submit(&rig, SWEEP);
    rig_clear(&rig);
    ends(&rig, A, (struct attempt_key){ 1, 1, 1 }, END_FAILED, LOG_FAIL_SWEEP);
    struct sweep_summary summary = rig_summary(&rig, "s");
    assert_int_equal(summary.state, SWEEP_FAILED);
    assert_string_equal(summary.cause, "trial 1: it printed: ECC error");
    assert_int_equal(rig_count(&rig, TO_AGENT_STOP), 1); /* of trial 0 */
    rig_restart(&rig);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_FAILED);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_failure_is_final),
        TEST(an_excluded_agent_gets_nothing_more),
        TEST(a_sweep_without_agents_pauses),
        TEST(the_sweep_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
