/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_drain.c – an agent that a user drains, and what is said of it. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

#define A 1u /* connections */
#define B 2u

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 40}\n"

static void drain(struct rig *rig, const char *agent, bool undo)
{
    struct event event = { .kind = EV_DRAIN, .token = 7 };
    event.as.drain =
        (struct ev_drain){ .agent = agent, .undo = undo, .cause = "by user" };
    rig_step(rig, event);
}

static const struct agent *agent(const struct rig *rig, const char *id)
{
    const struct agent *found = map_str_get(&rig->engine->agents_by_id, str_from(id));
    assert_non_null(found);
    return found;
}

/* The attempt that runs at the agent; trial UINT32_MAX: none does. */
static struct attempt_key running_at(const struct rig *rig, const char *id)
{
    LIST_FOREACH (node, &agent(rig, id)->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (!attempt->prefetch) {
            return attempt_key_of(attempt);
        }
    }
    return (struct attempt_key){ .trial = UINT32_MAX };
}

static void begin(struct rig *rig)
{
    rig_init(rig);
    rig_hello(rig, A, "node7", 1, 1);
    rig_hello(rig, B, "node8-0a", 1, 1);
    rig_submit(rig, SWEEP);
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void test_a_host_is_drained_with_all_its_agents(void **)
{
    struct rig rig;
    rig_init(&rig);
    static const char *const hosts[] = { "lab.example.org", "lab.example.org", "lab2" };
    static const char *const ids[] = { "x", "y", "z" };
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        struct msg_hello hello = {
            .agent_id = ids[i], .host = hosts[i], .boot = 1, .slots = 1
        };
        rig_step(&rig,
                 (struct event){ .kind = EV_HELLO, .peer = i + 1, .as.hello = hello });
    }
    drain(&rig, "lab", false);
    rig_restart(&rig);
    assert_true(agent(&rig, "x")->drains_host && agent(&rig, "y")->drained);
    assert_false(agent(&rig, "z")->drained);
    drain(&rig, "lab", true);
    assert_false(agent(&rig, "x")->drains_host || agent(&rig, "y")->drained);
    rig_fini(&rig);
}

static void test_what_runs_ends_and_nothing_follows(void **)
{
    struct rig rig;
    begin(&rig);
    struct attempt_key last = running_at(&rig, "node7");
    drain(&rig, "node7", false);
    assert_string_equal(rig.reply,
                        "{\"agent\":\"node7\",\"drained\":true,\"running\":1}");
    rig_whole(&rig, A, last, "acc", 1);
    assert_true(list_is_empty(&agent(&rig, "node7")->attempts));
    rig_whole(&rig, B, running_at(&rig, "node8-0a"), "acc", 1);
    assert_int_not_equal(running_at(&rig, "node8-0a").trial, UINT32_MAX);
    drain(&rig, "node7", false); /* again: nothing new is recorded */
    assert_int_equal(rig_records(&rig, REC_AGENT_STATE), 1);
    drain(&rig, "node7", true);
    assert_int_not_equal(running_at(&rig, "node7").trial, UINT32_MAX);
    rig_fini(&rig);
}

static void test_it_outlives_restarts(void **)
{
    struct rig rig;
    begin(&rig);
    drain(&rig, "node7", false);
    rig_restart(&rig);
    assert_true(agent(&rig, "node7")->drained);
    rig_hello(&rig, A, "node7", 2, 1); /* the machine was serviced */
    assert_int_equal(running_at(&rig, "node7").trial, UINT32_MAX);
    drain(&rig, "node7", true);
    rig_restart(&rig);
    assert_false(agent(&rig, "node7")->drained);
    rig_fini(&rig);
}

/* What waits there for its slot comes back. */
static void test_prefetched_attempts_are_called_back(void **)
{
    struct rig rig;
    begin(&rig);
    rig_whole(&rig, A, running_at(&rig, "node7"), "acc", 1);
    assert_int_equal(agent(&rig, "node7")->prefetched, 1);
    rig_clear(&rig);
    drain(&rig, "node7", false);
    const struct message *stop = rig_message(&rig, TO_AGENT_STOP, 0);
    assert_non_null(stop);
    assert_true(stop->as.stop.only_unstarted);
    rig_fini(&rig);
}

static void test_which_agent(void **)
{
    struct rig rig;
    begin(&rig);
    drain(&rig, "node8", false);
    assert_int_equal(rig.reply_code, ERR_OK);
    assert_true(agent(&rig, "node8-0a")->drained);
    drain(&rig, "nod", false);
    assert_int_equal(rig.reply_code, ERR_NOTFOUND);
    assert_non_null(strstr(rig.reply, "it matches 2 agents"));
    drain(&rig, "nodr7", false);
    assert_string_equal(rig.reply, "no agent 'nodr7', did you mean 'node7'?");
    drain(&rig, "", false);
    assert_int_equal(rig.reply_code, ERR_NOTFOUND);
    rig_fini(&rig);
}

/* What runs there ends, and what waited there is given back. */
static void empty(struct rig *rig, uint64_t peer, const char *id)
{
    drain(rig, id, false);
    rig_whole(rig, peer, running_at(rig, id), "acc", 1);
    while (!list_is_empty(&agent(rig, id)->attempts)) {
        rig_ended(rig, peer, running_at(rig, id), 1, END_CANCELLED);
    }
}

static void test_it_is_explained(void **)
{
    struct rig rig;
    begin(&rig);
    empty(&rig, A, "node7");
    empty(&rig, B, "node8-0a");
    EXPECT(&rig, "s", OF_SWEEP,
           { EXPLAIN_DRAINED, "(and 1 more) is drained and receives no new trials",
             "winnow drain node" });
    drain(&rig, "node8", true);
    EXPECT(
        &rig, "s", OF_SWEEP, { EXPLAIN_AGENTS_FULL, "1 of 1 slot", "winnow agent" },
        { EXPLAIN_DRAINED, "agent 'node7' is drained", "winnow drain node7 --undo" });
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_runs_ends_and_nothing_follows),
        cmocka_unit_test(test_it_outlives_restarts),
        cmocka_unit_test(test_prefetched_attempts_are_called_back),
        cmocka_unit_test(test_which_agent),
        cmocka_unit_test(test_a_host_is_drained_with_all_its_agents),
        cmocka_unit_test(test_it_is_explained),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
