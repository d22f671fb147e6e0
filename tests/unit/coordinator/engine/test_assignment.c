/* SPDX-License-Identifier: Apache-2.0 */
/* test_assignment.c – agents get, fetch and report only their own work. */
#include "coordinator/engine/agents/agents.h"
#include "tests/lib/engine_rig.h"

#include "base/mem.h"
#include "tests/lib/test.h"

#define A 1u /* connections */
#define B 2u

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 1}\n"                           \
    "run: {retry: {failed: 3, backoff: 0s}}\n"

static const struct attempt_key FIRST = { 1, 0, 1 };

static void join(struct rig *rig, uint64_t peer, struct msg_hello hello)
{
    hello.host = "host";
    hello.boot = hello.boot > 0 ? hello.boot : 1;
    hello.slots = hello.cpus = 1;
    hello.confined = true;
    rig_step(rig, (struct event){ .kind = EV_HELLO, .peer = peer, .as.hello = hello });
}

static const struct agent *agent_of(const struct rig *rig, const char *id)
{
    return map_str_get(&rig->engine->agents_by_id, str_from(id));
}

static void reports_of_others_are_discarded(void **)
{
    struct rig rig;
    struct forwarder trial;
    rig_init(&rig);
    join(&rig, A, (struct msg_hello){ .agent_id = "a", .user = "a" });
    rig_submit(&rig, SWEEP);
    join(&rig, B, (struct msg_hello){ .agent_id = "b", .user = "b" });
    size_t before = rig.records.len;
    rig_point(&rig, B, FIRST, 1, 0, 0.5);
    assert_int_equal(rig.records.len, before);
    assert_code(engine_find_forwarder(rig.engine, B, FIRST, &trial, NULL), ERR_DENIED);
    assert_code(engine_find_forwarder(rig.engine, A, FIRST, &trial, NULL), ERR_OK);
    assert_int_equal(trial.run_key, engine_trial(rig.engine, FIRST)->run_key);

    /* The trial moves on, and each agent keeps its own attempt across a restart. */
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = A });
    rig_restart_stored(&rig);
    join(&rig, A, (struct msg_hello){ .agent_id = "a", .user = "a" });
    join(&rig, B, (struct msg_hello){ .agent_id = "b", .user = "b" });
    struct attempt_key second = { 1, 0, 2 };
    assert_true(agent_may_report(rig.engine, agent_of(&rig, "a"), FIRST));
    assert_false(agent_may_report(rig.engine, agent_of(&rig, "a"), second));
    assert_false(agent_may_report(rig.engine, agent_of(&rig, "b"), FIRST));
    assert_true(agent_may_report(rig.engine, agent_of(&rig, "b"), second));
    assert_code(engine_find_forwarder(rig.engine, A, FIRST, &trial, NULL), ERR_DENIED);
    rig_fini(&rig);
}

static void an_id_cannot_be_taken_over(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "host-0123abcd", 1, 1);
    rig_clear(&rig);
    join(&rig, B,
         (struct msg_hello){ .agent_id = "host-0123abcd", .user = "host", .boot = 2 });
    assert_int_equal(rig_count(&rig, TO_AGENT_REFUSE), 1);
    assert_int_equal(agent_of(&rig, "host-0123abcd")->peer, A);
    rig_fini(&rig);
}

static void secrets_and_owners_decide_placement(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_submit(&rig, SWEEP "secrets: [TOKEN]\n");
    join(&rig, 1, (struct msg_hello){ .agent_id = "bare" });
    join(&rig, 2,
         (struct msg_hello){ .agent_id = "a", .variables = ",TOKEN_2,A_TOKEN," });
    join(&rig, 3,
         (struct msg_hello){ .agent_id = "b", .variables = ",TOKEN,", .owner = "bob" });
    assert_int_equal(rig_records(&rig, REC_ASSIGNED), 0);
    join(&rig, 4, (struct msg_hello){ .agent_id = "c", .variables = ",A,TOKEN," });
    assert_int_equal(agent_of(&rig, "c")->attempts.len, 1);
    rig_fini(&rig);
}

static void only_assigned_packages_are_served(void **)
{
    static const char hash[] =
        "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    struct rig rig;
    rig_init(&rig);
    join(&rig, A, (struct msg_hello){ .agent_id = "a" });
    rig_submit(&rig, SWEEP);
    join(&rig, B, (struct msg_hello){ .agent_id = "b" });
    assert_false(engine_peer_may_fetch(rig.engine, A, hash));
    engine_sweep(rig.engine, 1)->revisions.ptr[0]->project = mem_strdup(hash);
    assert_true(engine_peer_may_fetch(rig.engine, A, hash));
    assert_false(engine_peer_may_fetch(rig.engine, B, hash));
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(reports_of_others_are_discarded),
        TEST(an_id_cannot_be_taken_over),
        TEST(secrets_and_owners_decide_placement),
        TEST(only_assigned_packages_are_served),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
