/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_holds.c – a sweep starts trials only while it is held, and only on the
 * agents of its holder. */
#include "tests/lib/engine_rig.h"

#include "tests/lib/test.h"

#define SWEEP(name, budget)                                                            \
    "sweep: 1\nname: " name                                                            \
    "\ncommand: 'true {n}'\nobjective: {metric: acc, goal: min}\n"                     \
    "space:\n  n: {int: [0, 100000]}\nbudget: " budget "\n"

enum {
    FIRST = 1,
    SECOND,
    FIRST_AGENT,
    SECOND_AGENT
};

static struct sweep_summary reserve(struct rig *rig, const char *text, const char *name)
{
    struct event event = { .kind = EV_SUBMIT, .token = 1 };
    event.as.submit = (struct ev_submit){ .text = text,
                                          .text_len = strlen(text),
                                          .source = "sweep.yaml",
                                          .directory = "/",
                                          .reserve = true };
    event.as.submit.run_id = run_id_from_bytes((const uint8_t[16]){ (uint8_t)name[0] });
    rig_step(rig, event);
    assert_int_equal(rig->reply_code, ERR_OK);
    return rig_summary(rig, name);
}

static struct ev_hold hold_of(const struct sweep_summary *sweep, uint64_t command)
{
    return (struct ev_hold){ .holder = holder_id(sweep->run_id.hex),
                             .command = command,
                             .sweeps = &sweep->sweep,
                             .sweeps_len = 1 };
}

static void hold(struct rig *rig, uint64_t peer, struct ev_hold ev)
{
    assert_int_equal(engine_check_hold(rig->engine, &ev, NULL), ERR_OK);
    rig_step(rig, (struct event){ .kind = EV_HOLD, .peer = peer, .as.hold = ev });
}

static void
bring_agent(struct rig *rig, uint64_t peer, const struct sweep_summary *sweep)
{
    rig_step(rig, (struct event){ .kind = EV_HELLO,
                                  .peer = peer,
                                  .as.hello = { .agent_id = sweep->name,
                                                .host = "node",
                                                .boot = 1,
                                                .slots = 1,
                                                .cpus = 1,
                                                .holder = sweep->run_id.hex } });
}

static void test_each_holder_has_its_own_agents(void **)
{
    struct rig rig;
    rig_init(&rig);
    struct sweep_summary a = reserve(&rig, SWEEP("a", "{trials: 9}"), "a");
    struct sweep_summary b = reserve(&rig, SWEEP("b", "{trials: 9}"), "b");
    bring_agent(&rig, FIRST_AGENT, &a);
    assert_true(rig_summary(&rig, "a").is_unheld);
    assert_int_equal(rig_summary(&rig, "a").live, 0);

    hold(&rig, FIRST, hold_of(&a, 1));
    hold(&rig, SECOND, hold_of(&b, 2));
    rig_hello(&rig, SECOND_AGENT, "shared", 1, 4);
    assert_true(rig_summary(&rig, "a").live > 0);
    assert_int_equal(rig_summary(&rig, "b").live, 0);

    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = FIRST });
    assert_true(rig_summary(&rig, "a").is_unheld);
    assert_false(rig_summary(&rig, "b").is_unheld);
    rig_fini(&rig);
}

static void test_only_an_adopter_gives_way(void **)
{
    struct rig rig;
    rig_init(&rig);
    struct sweep_summary a = reserve(&rig, SWEEP("a", "{trials: 9}"), "a");
    struct sweep_summary b = reserve(&rig, SWEEP("b", "{trials: 9}"), "b");
    const uint32_t both[] = { a.sweep, b.sweep };
    struct ev_hold adopter = hold_of(&a, 1);
    adopter.sweeps = both;
    adopter.sweeps_len = 2;
    adopter.adopted_len = 1;
    hold(&rig, FIRST, adopter);
    assert_int_equal(rig_summary(&rig, "b").holder, adopter.holder);

    const struct ev_hold again = hold_of(&a, 2);
    assert_int_equal(engine_check_hold(rig.engine, &again, NULL), ERR_EXISTS);
    hold(&rig, SECOND, hold_of(&b, 2));
    hold(&rig, FIRST, adopter);
    assert_int_equal(rig_summary(&rig, "b").holder, holder_id(b.run_id.hex));
    rig_fini(&rig);
}

static void test_time_counts_only_while_it_is_held(void **)
{
    struct rig rig;
    rig_init(&rig);
    struct sweep_summary a = reserve(&rig, SWEEP("a", "{time: 10s}"), "a");
    hold(&rig, FIRST, hold_of(&a, 1));
    rig_advance(&rig, 4000);
    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = FIRST });
    rig_advance(&rig, 60000);
    hold(&rig, FIRST, hold_of(&a, 2));
    rig_advance(&rig, 1000);
    assert_int_equal(rig_summary(&rig, "a").state, SWEEP_RUNNING);
    assert_int_equal(rig_summary(&rig, "a").elapsed_ms, 5000);
    rig_fini(&rig);
}

static void confirm_and_reserve(struct rig *rig)
{
    rig_step(rig,
             (struct event){ .kind = EV_STEER,
                             .token = 1,
                             .as.steer = { .verb = STEER_CONFIRM,
                                           .sweep = "a",
                                           .reserve = true,
                                           .cause = "confirmed",
                                           .confirm = { .best = 1, .runs = 2 } } });
}

static void test_confirm_reserves_against_a_joining_agent(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_submit(&rig, SWEEP("a", "{trials: 1}"));
    confirm_and_reserve(&rig);
    assert_int_equal(rig.reply_code, ERR_STATE); /* no trial has finished */
    assert_false(rig_summary(&rig, "a").is_unheld);

    rig_hello(&rig, SECOND_AGENT, "shared", 1, 1);
    rig_whole(&rig, SECOND_AGENT, (struct attempt_key){ 1, 0, 1 }, "acc", 1);
    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = SECOND_AGENT });
    confirm_and_reserve(&rig);
    rig_hello(&rig, SECOND_AGENT, "shared", 2, 1);
    struct sweep_summary a = rig_summary(&rig, "a");
    assert_int_equal(a.state, SWEEP_RUNNING);
    assert_int_equal(a.live, 0);
    assert_int_equal(engine_service(rig.engine, a.sweep), SERVICE_NONE);

    hold(&rig, FIRST, hold_of(&a, 1));
    bring_agent(&rig, FIRST_AGENT, &a);
    assert_true(rig_summary(&rig, "a").live > 0);
    rig_fini(&rig);
}

/* The agent of the killed command never returns, so no later event concerns the sweep.
 */
static void test_a_sweep_finishes_when_its_last_trial_is_lost(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig.points = 1;
    struct sweep_summary a =
        reserve(&rig, SWEEP("a", "{trials: 9}") "run: {retry: {lost: 0}}\n", "a");
    hold(&rig, FIRST, hold_of(&a, 1));
    bring_agent(&rig, FIRST_AGENT, &a);
    rig_started(&rig, FIRST_AGENT, (struct attempt_key){ 1, 0, 1 }, 1);
    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = FIRST_AGENT });
    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = FIRST });
    rig_advance(&rig, 60000);

    a.name = "another-agent";
    hold(&rig, SECOND, hold_of(&a, 2));
    bring_agent(&rig, SECOND_AGENT, &a);
    assert_int_equal(rig_summary(&rig, "a").counts[TRIAL_FAILED], 1);
    assert_int_equal(rig_summary(&rig, "a").state, SWEEP_FINISHED);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_holder_has_its_own_agents),
        cmocka_unit_test(test_only_an_adopter_gives_way),
        cmocka_unit_test(test_time_counts_only_while_it_is_held),
        cmocka_unit_test(test_confirm_reserves_against_a_joining_agent),
        cmocka_unit_test(test_a_sweep_finishes_when_its_last_trial_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
