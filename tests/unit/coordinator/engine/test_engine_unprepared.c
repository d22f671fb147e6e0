/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_unprepared.c – agents that cannot prepare a sweep's project, or whose
 * disk is full. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "core/cause.h"
#include "tests/lib/test.h"

#define BAD  1u /* connections */
#define GOOD 2u

#define HEAD                                                                           \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\n"
#define SWEEP HEAD "budget: {trials: 40}\n"

static size_t attempts_at(const struct rig *rig, const char *id)
{
    const struct agent *agent = map_str_get(&rig->engine->agents_by_id, str_from(id));
    assert_non_null(agent);
    return agent->attempts.len;
}

static size_t told_of_the_sweep(const struct rig *rig)
{
    size_t count = 0;
    for (size_t i = 0; i < rig->sent.len; i++) {
        count += rig->sent.ptr[i].message.kind == TO_AGENT_SWEEP;
    }
    return count;
}

static void cannot(struct rig *rig, uint64_t peer, uint32_t trial, enum attempt_end end)
{
    struct event event = { .kind = EV_REPORT, .peer = peer };
    event.as.report = (struct report){
        .key = { .sweep = 1, .trial = trial, .attempt = 1 },
        .first_seq = 1,
        .has_ended = true,
        .ended = { .end = end, .exit_status = -1, .unprepared = true },
        .cause = "no interpreter 'python9'",
    };
    rig_step(rig, event);
}

static void test_the_sweep_pauses_at_once(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, BAD, "bad", 1, 3);
    rig_submit(&rig, SWEEP);
    cannot(&rig, BAD, 0, END_FAILED);
    cannot(&rig, BAD, 1, END_CANCELLED);
    cannot(&rig, BAD, 2, END_CANCELLED);
    struct sweep_summary summary = rig_summary(&rig, "s");
    assert_int_equal(summary.state, SWEEP_PAUSED);
    assert_string_equal(summary.cause,
                        "agent 'bad' could not prepare it: no interpreter 'python9'");
    assert_int_equal(summary.counts[TRIAL_FAILED], 1);
    assert_int_equal(summary.counts[TRIAL_RUNNING], 0);
    assert_int_equal(attempts_at(&rig, "bad"), 0);
    assert_int_equal(rig.ended.len, 1); /* whoever follows it hears of it */

    /* The user has mended it: everybody may try again, and hears of the project again,
     * which the coordinator may have only now. */
    rig_clear(&rig);
    rig_steer(&rig, STEER_RESUME, "s");
    assert_int_equal(attempts_at(&rig, "bad"), 3);
    assert_int_equal(told_of_the_sweep(&rig), 1);
    rig_fini(&rig);
}

static void test_others_go_on_without_the_agent(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, BAD, "bad", 1, 1);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_submit(&rig, SWEEP);
    assert_int_equal(attempts_at(&rig, "good"), 1);
    cannot(&rig, BAD, 0, END_FAILED);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_FAILED], 0);
    assert_int_equal(attempts_at(&rig, "bad"), 0);
    rig_restart(&rig); /* it follows from the records */
    rig_hello(&rig, BAD, "bad", 1, 1);
    assert_int_equal(attempts_at(&rig, "bad"), 0);

    /* It may try again in a while … */
    rig_advance(&rig, UNPREPARED_REST_MS / 2);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_hello(&rig, BAD, "bad", 1, 1);
    assert_int_equal(attempts_at(&rig, "bad"), 0);
    rig_advance(&rig, UNPREPARED_REST_MS / 2);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_hello(&rig, BAD, "bad", 1, 1);
    assert_int_equal(attempts_at(&rig, "bad"), 1);
    rig_fini(&rig);
}

/* … or when it was started anew, or when nobody else is there. */
static void test_it_is_tried_where_there_is_hope(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, BAD, "bad", 1, 1);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_submit(&rig, SWEEP);
    cannot(&rig, BAD, 0, END_FAILED);
    rig_hello(&rig, BAD, "bad", 2, 1);
    assert_int_equal(attempts_at(&rig, "bad"), 1);
    rig_fini(&rig);
}

static void test_it_pauses_when_the_last_one_cannot_either(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, BAD, "bad", 1, 1);
    rig_hello(&rig, GOOD, "good", 1, 1);
    rig_submit(&rig, SWEEP);
    cannot(&rig, BAD, 0, END_FAILED);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    cannot(&rig, GOOD, 1, END_FAILED);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_PAUSED);
    assert_int_equal(rig_summary(&rig, "s").counts[TRIAL_FAILED], 1);
    rig_fini(&rig);
}

/* Trial 0 fails where it is now; gives that agent's connection. */
static uint64_t fill_disk(struct rig *rig)
{
    const struct trial *trial =
        engine_trial(rig->engine, (struct attempt_key){ .sweep = 1 });
    assert_non_null(trial->live);
    struct event event = { .kind = EV_REPORT, .peer = trial->live->agent->peer };
    event.as.report =
        (struct report){ .key = { .sweep = 1, .attempt = trial->attempts },
                         .first_seq = 1,
                         .has_ended = true,
                         .ended = { .end = END_FAILED, .exit_status = 1 },
                         .cause = cause_text(CAUSE_NO_SPACE) };
    rig_step(rig, event);
    rig_advance(rig, RIG_LEASE_MS / 2);
    return event.peer;
}

static void test_only_a_second_full_disk_is_the_trials_fault(void **)
{
    struct rig rig;
    rig_init(&rig);
    for (uint64_t peer = BAD; peer <= GOOD; peer++) {
        const char *id = peer == BAD ? "bad" : "good";
        rig_step(
            &rig,
            (struct event){
                .kind = EV_HELLO,
                .peer = peer,
                .as.hello = {
                    .agent_id = id, .host = id, .boot = 1, .slots = 1, .cpus = 1 } });
    }
    rig_submit(&rig, HEAD "budget: {trials: 1}\nrun: {retry: {failed: 1}}\n");
    uint64_t first = fill_disk(&rig);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_RUNNING);
    const struct trial *trial =
        engine_trial(rig.engine, (struct attempt_key){ .sweep = 1 });
    for (size_t cause = 0; cause < RETRY_CAUSE_NR; cause++) {
        assert_int_equal(trial->retries[cause], 0);
    }
    assert_int_not_equal(fill_disk(&rig), first);
    assert_int_equal(rig_summary(&rig, "s").state, SWEEP_PAUSED);
    assert_non_null(
        strstr(rig_summary(&rig, "s").cause, "trial 0 needs more free space"));
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_sweep_pauses_at_once),
        TEST(test_others_go_on_without_the_agent),
        TEST(test_it_is_tried_where_there_is_hope),
        TEST(test_it_pauses_when_the_last_one_cannot_either),
        TEST(test_only_a_second_full_disk_is_the_trials_fault),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
