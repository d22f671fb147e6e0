/* SPDX-License-Identifier: Apache-2.0 */
/* test_explain_room.c – what is told of sweeps that were edited, of trials that a user
 * asked for, of checkpoints and of agents that are set aside. */
#include <stdio.h>
#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

#define COMMAND                                                                        \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"
#define SPACE  "space:\n  n: {int: [0, 100000]}\n"
#define HEAD   COMMAND SPACE
#define BUDGET "budget: {trials: 100, failures: {first: 0, max: 100%}}\n"

static struct attempt_key key(uint32_t trial, uint32_t attempt)
{
    return (struct attempt_key){ 1, trial, attempt };
}

static void edit(struct rig *rig, const char *text)
{
    rig_step(rig, (struct event){
                      .kind = EV_STEER,
                      .token = 1,
                      .as.steer = { .verb = STEER_EDIT,
                                    .sweep = "s",
                                    .cause = "edited",
                                    .edit = { .text = text, .source = "new.yaml" } } });
    if (rig->reply_code != ERR_OK) {
        fail_msg("%s", rig->reply);
    }
}

static void enqueue(struct rig *rig, const char *points)
{
    rig_step(rig, (struct event){ .kind = EV_STEER,
                                  .token = 1,
                                  .as.steer = { .verb = STEER_ENQUEUE,
                                                .sweep = "s",
                                                .cause = "by test",
                                                .points = points,
                                                .points_len = strlen(points) } });
    if (rig->reply_code != ERR_OK) {
        fail_msg("%s", rig->reply);
    }
}

/* An agent without devices, with one slot. */
static void hello_small(struct rig *rig, uint64_t peer, const char *id)
{
    rig_step(
        rig,
        (struct event){
            .kind = EV_HELLO,
            .peer = peer,
            .as.hello = {
                .agent_id = id, .host = "node", .boot = 1, .slots = 1, .cpus = 1 } });
}

static uint32_t running_at(const struct rig *rig, const char *id)
{
    const struct agent *agent = map_str_get(&rig->engine->agents_by_id, str_from(id));
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (!attempt->prefetch) {
            return attempt->trial->number;
        }
    }
    fail_msg("nothing runs at '%s'", id);
    return 0;
}

/* ---- edited sweeps ---- */

static void test_resources_of_the_newest_file(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD BUDGET);
    EXPECT(&rig, "s", 1, { EXPLAIN_AGENTS_FULL, "1 of 1 slot", "winnow agent" });
    edit(&rig, HEAD BUDGET "run: {resources: {gpus: 3}}\n");
    EXPECT(&rig, "s", 1,
           { EXPLAIN_RESOURCES, "no connected agent can run it: 3 gpus requested",
             "winnow edit s --set run.resources.gpus=2" });
    struct explanation found;
    explain(rig.engine, "s", 0, &found);
    assert_int_equal(found.revision, 2);
    assert_int_equal(found.trial.attempt.revision, 1);
    explanation_fini(&found);
    rig_fini(&rig);
}

/* A trial of an old layout keeps the old file; nothing is given out before the head of
 * the queue, which needs more. */
static void test_behind_a_head_that_nobody_can_run(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD BUDGET);
    edit(&rig, COMMAND "space:\n  n: {float: [0, 100000]}\n" BUDGET
                       "run: {resources: {gpus: 3}}\n");
    enqueue(&rig, "[{\"n\": 7}]");
    uint32_t next = (uint32_t)rig_records(&rig, REC_TRIAL_CREATED) - 1;
    char ahead[96];
    char nobody[128];
    snprintf(
        ahead, sizeof ahead,
        "trial %u is ahead of it in the queue and needs different resources: ", next);
    snprintf(nobody, sizeof nobody,
             "no connected agent can run trial %u, which is next: 3 gpus", next);
    EXPECT(&rig, "s", 1, { EXPLAIN_BEHIND, ahead, NULL },
           { EXPLAIN_RESOURCES, nobody, "--set run.resources.gpus=2" });
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_RESOURCES, nobody, "--set run.resources.gpus=2" });
    EXPECT(&rig, "s", (int)next,
           { EXPLAIN_RESOURCES, "can run it: 3 gpus", "run.resources.gpus=2" });
    struct explanation found;
    explain(rig.engine, "s", (int)next, &found);
    assert_true(found.trial.asked);
    explanation_fini(&found);
    rig_fini(&rig);
}

/* An edit does not change what trials of an older layout need. */
static void test_old_needs_are_not_edited_away(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD BUDGET "run: {resources: {gpus: 2}}\n");
    edit(&rig, COMMAND "space:\n  n: {float: [0, 100000]}\n" BUDGET);
    hello_small(&rig, 2, "b");
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = 1 });
    EXPECT(&rig, "s", 0,
           { EXPLAIN_RESOURCES, "2 gpus requested, but the most available is 0 gpus",
             "start an agent on a larger machine" });
    struct explanation found;
    explain(rig.engine, "s", 0, &found);
    assert_string_equal(found.reasons.ptr[0].change,
                        "start an agent on a larger machine");
    explanation_fini(&found);
    rig_fini(&rig);
}

static void test_queued_beyond_a_lowered_budget(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 2);
    rig_submit(&rig, HEAD BUDGET);
    edit(&rig, HEAD "budget: {trials: 2}\n");
    rig_hello(&rig, 2, "b", 1, 2);
    EXPECT(
        &rig, "s", 2,
        { EXPLAIN_BUDGET,
          "2 trials are running or complete and budget.trials is 2; it starts only if",
          "winnow edit s --set budget.trials=4" });
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_BUDGET, "a queued trial starts only if", "budget.trials=4" },
           { EXPLAIN_WORKING, "2 attempts are running", NULL });
    rig_fini(&rig);
}

static void test_outside_an_edited_space(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD BUDGET);
    edit(&rig, COMMAND "space:\n  n: {int: [50, 100]}\n" BUDGET);
    struct explanation found;
    explain(rig.engine, "s", 0, &found);
    assert_int_equal(found.trial.outside, 2);
    assert_int_equal(found.reasons.ptr[0].code, EXPLAIN_PREPARING);
    explanation_fini(&found);
    EXPECT(&rig, "s", 1,
           { EXPLAIN_NOT_RETRIED, "a cancelled trial",
             "winnow edit s, so that the space includes its parameters; then winnow "
             "retry s 1" });
    rig_fini(&rig);
}

static void test_ends_that_an_edit_can_change(void **)
{
    static const struct {
        enum attempt_end end;
        const char *file, *text, *change;
    } cases[] = {
        { END_TIMEOUT, HEAD BUDGET "run: {time_limit: 1h}\n", "run.retry.timeout is 0",
          "winnow edit s --set run.time_limit=DURATION; then winnow retry s 0" },
        /* It used a whole job, which run.time_limit does not lengthen. */
        { END_TIMEOUT, HEAD BUDGET, "run.retry.timeout is 0", "winnow retry s 0" },
        { END_OOM, HEAD BUDGET, "run.retry.oom is 0",
          "winnow edit s --set run.resources.memory=SIZE; then winnow retry s 0" },
        { END_FAILED, HEAD BUDGET, "run.retry.failed is 0", "winnow retry s 0" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig rig;
        rig_init(&rig);
        rig_hello(&rig, 1, "a", 1, 1);
        rig_submit(&rig, cases[i].file);
        rig_ended(&rig, 1, key(0, 1), 1, cases[i].end);
        EXPECT(&rig, "s", 0, { EXPLAIN_RETRY_LIMIT, cases[i].text, cases[i].change });
        rig_fini(&rig);
    }
}

static void test_what_lets_an_ended_sweep_go_on(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD "budget: {trials: 1}\n");
    rig_whole(&rig, 1, key(0, 1), "acc", 1);
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_OVER, "the sweep is finished: trial budget used up",
             "winnow edit s --set budget.trials=2, or start a new sweep" });
    edit(&rig, HEAD "budget: {trials: 9, target: 0.5}\n");
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_OVER, "the sweep is finished: trial budget used up",
             "winnow edit s --set budget.trials=18" });
    edit(&rig, HEAD "budget: {trials: 9}\n");
    rig_steer(&rig, STEER_STOP, "s");
    rig_ended(&rig, 1, key(1, 1), 1, END_CANCELLED);
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_OVER, "the sweep is stopped: by user",
             "winnow resume s, or start a new sweep: winnow run FILE" });
    rig_fini(&rig);
}

/* ---- checkpoints ---- */

static void begins(struct rig *rig, uint64_t peer, struct attempt_key key, bool resumed)
{
    struct report report = { .key = key,
                             .first_seq = 1,
                             .has_started = true,
                             .started = { .time_ms = 1, .resumed = resumed } };
    rig_step(rig,
             (struct event){ .kind = EV_REPORT, .peer = peer, .as.report = report });
}

static void test_checkpoints(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD BUDGET "run: {checkpoint: local, resources: {gpus: 1}}\n");
    begins(&rig, 1, key(0, 1), false);
    EXPECT(&rig, "s", 0,
           { EXPLAIN_RUNNING, "attempt 1 is running on agent 'a'", NULL });
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = 1 });
    struct explanation found;
    explain(rig.engine, "s", 0, &found);
    assert_string_equal(found.trial.holder, "a");
    explanation_fini(&found);
    rig_hello(&rig, 2, "b", 1, 1); /* takes another trial, and is full then */
    EXPECT(&rig, "s", 0,
           { EXPLAIN_CHECKPOINT,
             "agent 'a' has its checkpoint and is not connected; in 30s the trial "
             "restarts",
             "make that agent available again" },
           { EXPLAIN_AGENTS_FULL, "1 of 1 slot", "winnow agent" });
    rig_advance(&rig, RIG_LEASE_MS - 1);
    rig_step(&rig, (struct event){ .kind = EV_HEARTBEAT, .peer = 2 });
    rig_advance(&rig, 1);
    EXPECT(&rig, "s", 0,
           { EXPLAIN_CHECKPOINT, "restarts from scratch on the first free agent",
             "available again" },
           { EXPLAIN_AGENTS_FULL, "1 of 1 slot", "winnow agent" });
    rig_whole(&rig, 2, key(1, 1), "acc", 1);
    begins(&rig, 2, key(0, 2), false);
    EXPECT(&rig, "s", 0,
           { EXPLAIN_RUNNING,
             "attempt 2 is running on agent 'b', from scratch: the agent that has its "
             "checkpoint was not available",
             NULL });
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = 2 });
    rig_hello(&rig, 3, "b", 2, 1);
    begins(&rig, 3, key(0, 3), true);
    EXPECT(&rig, "s", 0,
           { EXPLAIN_RUNNING, "attempt 3 is running on agent 'b', from its checkpoint",
             NULL });
    explain(rig.engine, "s", 0, &found);
    assert_true(found.trial.attempt.resumed);
    assert_null(found.trial.holder); /* only of interest while it waits */
    explanation_fini(&found);
    rig_fini(&rig);
}

/* ---- agents that are set aside ---- */

static void set_aside(struct rig *rig)
{
    rig_init(rig);
    rig_hello(rig, 1, "bad", 1, 1);
    rig_hello(rig, 2, "good", 1, 1);
    rig_submit(rig, HEAD BUDGET "run: {retry: {backoff: 0s}}\n");
    for (unsigned i = 0; i < SUSPECT_FIRST_FAILURES; i++) {
        rig_ended(rig, 1, key(running_at(rig, "bad"), 1), 1, END_FAILED);
    }
    for (unsigned i = 0; i < SUSPECT_FIRST_FAILURES; i++) {
        rig_whole(rig, 2, key(running_at(rig, "good"), i == 0 ? 1 : 2), "acc", 1);
    }
}

static void test_agents_set_aside(void **)
{
    struct rig rig;
    set_aside(&rig);
    struct explanation found;
    explain(rig.engine, "s", OF_SWEEP, &found);
    const struct explain_agent *bad = &found.agents.ptr[0];
    assert_string_equal(bad->id, "bad");
    assert_true(bad->quarantined);
    assert_non_null(strstr(bad->quarantine_cause, "trials keep failing on bad"));
    assert_int_equal(bad->probe_left_ms, PROBE_INTERVAL_MS);
    assert_null(found.agents.ptr[1].quarantine_cause);
    explanation_fini(&found);
    /* Only the agent that is aside has room. */
    EXPECT(&rig, "s", 5,
           { EXPLAIN_AGENTS_FULL, "1 of 1 slot on 1 agent is in use", "winnow agent" },
           { EXPLAIN_ASIDE, "agent 'bad' is quarantined: trials keep failing on bad",
             "restart that agent" });
    /* Who did well may still come back: until then there is nobody else. */
    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = 2 });
    EXPECT(&rig, "s", 5,
           { EXPLAIN_ASIDE, "one test attempt in 10m00s", "restart that agent" });
    rig_fini(&rig);
}

static void test_agents_that_cannot_prepare_it(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "bad", 1, 1);
    rig_hello(&rig, 2, "good", 1, 1);
    rig_submit(&rig, HEAD BUDGET);
    struct event event = { .kind = EV_REPORT, .peer = 1 };
    event.as.report =
        (struct report){ .key = key(running_at(&rig, "bad"), 1),
                         .first_seq = 1,
                         .has_ended = true,
                         .ended = { .end = END_FAILED, .unprepared = true },
                         .cause = "no such project" };
    rig_step(&rig, event);
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_AGENTS_FULL, "1 of 1 slot on 1 agent is in use", "winnow agent" },
           { EXPLAIN_UNPREPARED, "agent 'bad' could not prepare it: no such project; ",
             "restart that agent" });
    rig_fini(&rig);
}

static void test_excluded_by_a_line(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "bad", 1, 1);
    rig_hello(&rig, 2, "good", 1, 1);
    rig_submit(&rig, HEAD BUDGET);
    struct event event = { .kind = EV_REPORT, .peer = 1 };
    event.as.report = (struct report){ .key = key(running_at(&rig, "bad"), 1),
                                       .first_seq = 1,
                                       .has_ended = true,
                                       .ended = { .end = END_FAILED,
                                                  .log_actions = LOG_EXCLUDE_AGENT },
                                       .cause = "it printed: ECC error" };
    rig_step(&rig, event);
    EXPECT(
        &rig, "s", OF_SWEEP,
        { EXPLAIN_AGENTS_FULL, "1 of 1 slot on 1 agent is in use", "winnow agent" },
        { EXPLAIN_EXCLUDED,
          "agent 'bad' was excluded from this sweep by on_log: it printed: ECC error",
          "winnow pause s, then winnow resume s" });
    rig_fini(&rig);
}

static void test_evidence_survives_a_restart(void **)
{
    struct rig rig;
    set_aside(&rig);
    rig_restart(&rig);
    rig_hello(&rig, 1, "bad", 1, 1);
    struct explanation found;
    explain(rig.engine, "s", OF_SWEEP, &found);
    assert_non_null(
        strstr(found.agents.ptr[0].quarantine_cause, "trials keep failing"));
    explanation_fini(&found);
    rig_hello(&rig, 1, "bad", 2, 1); /* a new process of it */
    explain(rig.engine, "s", OF_SWEEP, &found);
    assert_false(found.agents.ptr[0].quarantined);
    assert_null(found.agents.ptr[0].quarantine_cause);
    explanation_fini(&found);
    rig_fini(&rig);
}

/* ---- what a user asked for ---- */

static void test_retried_by_a_user(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD BUDGET);
    rig_ended(&rig, 1, key(0, 1), 1, END_FAILED);
    struct explanation found;
    explain(rig.engine, "s", 0, &found);
    assert_false(found.trial.asked);
    explanation_fini(&found);
    rig_steer(&rig, STEER_RETRY, "s");
    explain(rig.engine, "s", 0, &found);
    assert_true(found.trial.asked);
    assert_int_equal(found.trial.queue_place, 1);
    assert_int_equal(found.reasons.ptr[0].code, EXPLAIN_AGENTS_FULL);
    explanation_fini(&found);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_resources_of_the_newest_file),
        TEST(test_behind_a_head_that_nobody_can_run),
        TEST(test_old_needs_are_not_edited_away),
        TEST(test_queued_beyond_a_lowered_budget),
        TEST(test_outside_an_edited_space),
        TEST(test_ends_that_an_edit_can_change),
        TEST(test_what_lets_an_ended_sweep_go_on),
        TEST(test_checkpoints),
        TEST(test_agents_set_aside),
        TEST(test_agents_that_cannot_prepare_it),
        TEST(test_excluded_by_a_line),
        TEST(test_evidence_survives_a_restart),
        TEST(test_retried_by_a_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
