/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_quarantine.c – an agent on which everything fails, while it works
 * elsewhere.
 */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"

#define BAD  1u /* connections */
#define GOOD 2u

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\n"                                                \
    "budget: {trials: 40, failures: {first: 0, max: 100%}}\n"                          \
    "run: {retry: {backoff: 0s}}\n"

static struct agent *agent(const struct rig *rig, const char *id)
{
    struct agent *found = map_str_get(&rig->engine->agents_by_id, str_from(id));
    assert_non_null(found);
    return found;
}

/* The key of the attempt that runs there, its slot's; it has one. */
static struct attempt_key running_at(const struct rig *rig, const char *id)
{
    LIST_FOREACH (node, &agent(rig, id)->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (!attempt->prefetch) {
            return attempt_key_of(attempt);
        }
    }
    fail_msg("nothing runs at '%s'", id);
    return (struct attempt_key){ 0, 0, 0 };
}

static bool is_idle(const struct rig *rig, const char *id)
{
    return list_is_empty(&agent(rig, id)->attempts);
}

static void begin(struct rig *rig)
{
    rig_init(rig);
    rig_hello(rig, BAD, "bad", 1, 1);
    rig_hello(rig, GOOD, "good", 1, 1);
    rig_submit(rig, SWEEP);
    assert_int_equal(rig->reply_code, ERR_OK);
    rig_whole(rig, BAD, running_at(rig, "bad"), "acc", 1); /* it was in order once */
}

static void fail_once(struct rig *rig)
{
    rig_ended(rig, BAD, running_at(rig, "bad"), 1, END_FAILED);
}

static void succeed_once(struct rig *rig)
{
    rig_whole(rig, GOOD, running_at(rig, "good"), "acc", 1);
}

/* Time passes, and both are heard every now and then. */
static void pass(struct rig *rig, int64_t ms)
{
    for (int64_t left_ms = ms; left_ms > 0; left_ms -= 10 * MS_PER_S) {
        rig_advance(rig, left_ms < 10 * MS_PER_S ? left_ms : 10 * MS_PER_S);
        rig_step(rig, (struct event){ .kind = EV_HEARTBEAT, .peer = BAD });
        rig_step(rig, (struct event){ .kind = EV_HEARTBEAT, .peer = GOOD });
    }
}

/* Five failures beside a success. */
static void fail_until_quarantined(struct rig *rig)
{
    begin(rig);
    fail_once(rig);
    succeed_once(rig);
    for (unsigned i = 1; i < QUARANTINE_FAILURES; i++) {
        assert_false(agent(rig, "bad")->quarantined);
        fail_once(rig);
    }
    assert_true(agent(rig, "bad")->quarantined);
}

static void set_aside(struct rig *rig)
{
    fail_until_quarantined(rig);
    while (!is_idle(rig, "bad")) { /* what it had taken in advance comes back */
        rig_ended(rig, BAD, running_at(rig, "bad"), 1, END_CANCELLED);
    }
}

/* The last word on an agent. */
static struct rec_agent_state last_state(const struct rig *rig, const char **cause_out)
{
    struct rec_agent_state state = { 0 };
    for (size_t i = 0; i < rig->records.len; i++) {
        if (rig->records.ptr[i]->kind == REC_AGENT_STATE) {
            state = rig->records.ptr[i]->as.agent_state;
            *cause_out = rig->records.ptr[i]->cause;
        }
    }
    return state;
}

static void test_it_is_set_aside_and_its_trials_run_elsewhere(void **state)
{
    UNUSED(state);
    struct rig rig;
    set_aside(&rig);
    assert_true(is_idle(&rig, "bad"));
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_FAILED], 0);
    assert_int_equal(rig_records(&rig, REC_TRIAL_STATE), QUARANTINE_FAILURES);
    const char *cause = "";
    assert_true(last_state(&rig, &cause).aside);
    assert_non_null(strstr(cause, "its last 5 attempts failed (s/"));
    assert_non_null(strstr(cause, "ended well at agent 'good'"));
    for (unsigned i = 0; i < 38; i++) {
        succeed_once(&rig);
    }
    struct sweep_summary summary = rig_summary(&rig, "s");
    assert_int_equal(summary.state, SWEEP_FINISHED);
    assert_int_equal(summary.counts[TRIAL_FINISHED], 40);
    assert_int_equal(summary.counts[TRIAL_FAILED], 0);
    rig_fini(&rig);
}

/* The agent starts its prefetched attempt before the recall arrives. */
static void test_a_late_recall_loses_no_trial(void **state)
{
    UNUSED(state);
    struct rig rig;
    fail_until_quarantined(&rig);
    assert_false(is_idle(&rig, "bad"));
    LIST_FOREACH (node, &agent(&rig, "bad")->attempts) {
        container_of(node, struct attempt, agent_node)->stop = STOP_RECALLED;
    }
    fail_once(&rig);
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_FAILED], 0);
    rig_fini(&rig);
}

static void test_a_success_wipes_its_failures_out(void **state)
{
    UNUSED(state);
    struct rig rig;
    begin(&rig);
    succeed_once(&rig);
    for (unsigned i = 0; i < 3 * QUARANTINE_FAILURES; i++) {
        if (i % QUARANTINE_FAILURES == QUARANTINE_FAILURES - 1) {
            rig_whole(&rig, BAD, running_at(&rig, "bad"), "acc", 0);
        } else {
            fail_once(&rig);
        }
        succeed_once(&rig);
    }
    assert_false(agent(&rig, "bad")->quarantined);
    rig_fini(&rig);
}

static void fail_elsewhere(struct rig *rig)
{
    rig_ended(rig, GOOD, running_at(rig, "good"), 1, END_FAILED);
}

/* When nobody does better the sweep's own breaker decides. */
static void test_not_without_evidence(void **state)
{
    UNUSED(state);
    struct rig rig;
    begin(&rig);
    fail_elsewhere(&rig);
    for (unsigned i = 0; i < QUARANTINE_FAILURES; i++) {
        fail_once(&rig);
    }
    assert_false(agent(&rig, "bad")->quarantined);
    succeed_once(&rig); /* now somebody did */
    assert_true(agent(&rig, "bad")->quarantined);
    rig_fini(&rig);
}

#define STRICT                                                                         \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 40}\n"                          \
    "run: {retry: {failed: 1, backoff: 0s}}\n"

/* One trial runs for long elsewhere; until it has ended nobody knows whose fault it is.
 */
static void test_new_ones_are_trusted_less(void **state)
{
    UNUSED(state);
    struct rig rig;
    begin(&rig);
    rig_hello(&rig, BAD, "bad", 2, 1); /* its node came back without its GPU */
    succeed_once(&rig);
    for (unsigned i = 0; i < QUARANTINE_TRIALS; i++) {
        assert_false(agent(&rig, "bad")->quarantined);
        fail_once(&rig);
    }
    assert_true(agent(&rig, "bad")->quarantined);
    rig_fini(&rig);
}

static void test_failures_wait_for_who_will_tell(void **state)
{
    UNUSED(state);
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, BAD, "bad", 1, 1);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_submit(&rig, STRICT);
    while (!agent(&rig, "bad")->quarantined) {
        fail_once(&rig);
        assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    }
    const char *cause = "";
    assert_true(last_state(&rig, &cause).aside);
    assert_non_null(strstr(cause, "none failed at agent 'good'"));
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_FAILED], 0);
    const struct sweep *sweep = engine_sweep(rig.engine, 1);
    for (size_t i = 0; i < sweep->trials.len; i++) { /* their tries are given back */
        assert_int_equal(sweep->trials.ptr[i]->retries[RETRY_FAILED], 0);
    }
    succeed_once(&rig);
    assert_true(agent(&rig, "bad")->quarantined);
    rig_fini(&rig);
}

static void test_the_sweep_is_at_fault_when_all_fail(void **state)
{
    UNUSED(state);
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, BAD, "bad", 1, 1);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_submit(&rig, STRICT);
    while (!agent(&rig, "bad")->quarantined) {
        fail_once(&rig);
    }
    fail_elsewhere(&rig);
    assert_false(agent(&rig, "bad")->quarantined); /* it was not its fault */
    for (unsigned i = 0; i < 20 && rig_summary(&rig, "s").state == SWEEP_RUNNING; i++) {
        if (is_idle(&rig, "good")) {
            fail_once(&rig);
        } else {
            fail_elsewhere(&rig);
        }
    }
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_PAUSED);
    rig_fini(&rig);
}

static void test_not_the_only_one(void **state)
{
    UNUSED(state);
    struct rig rig;
    begin(&rig);
    fail_once(&rig);
    succeed_once(&rig);
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = GOOD });
    for (unsigned i = 0; i < 2 * QUARANTINE_FAILURES; i++) {
        fail_once(&rig);
    }
    assert_false(agent(&rig, "bad")->quarantined);
    rig_hello(&rig, GOOD, "good", 2, 1);
    assert_true(agent(&rig, "bad")->quarantined);
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_FAILED], 0);
    rig_fini(&rig);
}

static void test_not_for_one_trial(void **state)
{
    UNUSED(state);
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, BAD, "bad", 1, 1);
    rig_submit(&rig, "sweep: 1\nname: s\ncommand: 'true {n}'\n"
                     "objective: {metric: acc}\nspace:\n  n: {int: [0, 9]}\n"
                     "budget: {trials: 2}\nrun: {retry: {failed: 9, backoff: 0s}}\n");
    rig_hello(&rig, GOOD, "good", 1, 1);
    fail_once(&rig);
    succeed_once(&rig);
    for (unsigned i = 1; i < QUARANTINE_FAILURES + 1; i++) {
        const char *where = is_idle(&rig, "bad") ? "good" : "bad";
        if (strcmp(where, "good") == 0) {
            break; /* it is taken last once it has failed so often */
        }
        fail_once(&rig);
    }
    assert_false(agent(&rig, "bad")->quarantined);
    assert_int_equal(rig_records(&rig, REC_AGENT_STATE), 0);
    rig_fini(&rig);
}

static void test_lost_and_cancelled_say_nothing(void **state)
{
    UNUSED(state);
    static const enum attempt_end ends[] = { END_PREEMPTED, END_TIMEOUT,
                                             END_CANCELLED };
    struct rig rig;
    begin(&rig);
    succeed_once(&rig);
    for (size_t i = 0; i < 4 * ARRAY_LEN(ends); i++) {
        rig_ended(&rig, BAD, running_at(&rig, "bad"), 1, ends[i % ARRAY_LEN(ends)]);
        succeed_once(&rig);
    }
    assert_int_equal(agent(&rig, "bad")->failure_streak.len, 0);
    rig_fini(&rig);
}

static void test_a_probe_after_its_rest(void **state)
{
    UNUSED(state);
    struct rig rig;
    set_aside(&rig);
    pass(&rig, QUARANTINE_REST_MS - 1);
    assert_true(is_idle(&rig, "bad"));
    succeed_once(&rig);
    assert_true(is_idle(&rig, "bad"));
    pass(&rig, 1);
    assert_int_equal(agent(&rig, "bad")->attempts.len, 1);
    fail_once(&rig); /* it rests again, and the trial is not hurt */
    assert_true(is_idle(&rig, "bad"));
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_FAILED], 0);
    pass(&rig, QUARANTINE_REST_MS);
    rig_whole(&rig, BAD, running_at(&rig, "bad"), "acc", 1);
    assert_false(agent(&rig, "bad")->quarantined);
    const char *cause = "";
    assert_false(last_state(&rig, &cause).aside);
    assert_false(is_idle(&rig, "bad"));
    rig_fini(&rig);
}

static void test_a_new_process_is_in_use_at_once(void **state)
{
    UNUSED(state);
    struct rig rig;
    set_aside(&rig);
    rig_hello(&rig, BAD, "bad", 2, 1);
    assert_false(agent(&rig, "bad")->quarantined);
    assert_false(is_idle(&rig, "bad"));
    rig_fini(&rig);
}

static void test_a_restart_keeps_it(void **state)
{
    UNUSED(state);
    struct rig rig;
    set_aside(&rig);
    rig.now_ms += QUARANTINE_REST_MS / 2;
    rig_restart(&rig);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_hello(&rig, BAD, "bad", 1, 1);
    assert_true(agent(&rig, "bad")->quarantined);
    assert_true(is_idle(&rig, "bad"));
    pass(&rig, QUARANTINE_REST_MS / 2 - 1);
    assert_true(is_idle(&rig, "bad"));
    pass(&rig, 1);
    assert_false(is_idle(&rig, "bad"));
    rig_fini(&rig);
}

/* What only it could run it does run, come what may. */
static void test_it_works_when_nobody_else_can(void **state)
{
    UNUSED(state);
    struct rig rig;
    set_aside(&rig);
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = GOOD });
    assert_true(agent(&rig, "bad")->quarantined);
    assert_false(is_idle(&rig, "bad"));
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_is_set_aside_and_its_trials_run_elsewhere),
        cmocka_unit_test(test_a_late_recall_loses_no_trial),
        cmocka_unit_test(test_a_success_wipes_its_failures_out),
        cmocka_unit_test(test_not_without_evidence),
        cmocka_unit_test(test_new_ones_are_trusted_less),
        cmocka_unit_test(test_failures_wait_for_who_will_tell),
        cmocka_unit_test(test_the_sweep_is_at_fault_when_all_fail),
        cmocka_unit_test(test_not_the_only_one),
        cmocka_unit_test(test_not_for_one_trial),
        cmocka_unit_test(test_lost_and_cancelled_say_nothing),
        cmocka_unit_test(test_a_probe_after_its_rest),
        cmocka_unit_test(test_a_new_process_is_in_use_at_once),
        cmocka_unit_test(test_a_restart_keeps_it),
        cmocka_unit_test(test_it_works_when_nobody_else_can),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
