/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_room.c – a trial that needs much beside many that need little. */
#include "coordinator/engine/engine_state.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

#define HEAD                                                                           \
    "sweep: 1\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"             \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 1000}\n"
#define SMALL HEAD "name: small\n"
#define BIG   HEAD "name: big\nrun: {resources: {cpus: 8}}\n"

/* The attempt of the sweep that runs longest at the agent, or NULL. */
static const struct attempt *
oldest(const struct rig *rig, const char *agent_id, uint32_t sweep)
{
    const struct agent *agent =
        map_str_get(&rig->engine->agents_by_id, str_from(agent_id));
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (attempt->trial->sweep->key == sweep && !attempt->prefetch) {
            return attempt;
        }
    }
    return NULL;
}

/* One of the small sweep's attempts ends each second, for so many seconds or until the
 * other sweep runs; gives how many that took. */
static int seconds_until_big_runs(struct rig *rig, const char *agent_id, int most)
{
    for (int second = 0; second < most; second++) {
        if (oldest(rig, agent_id, 2) != NULL) {
            return second;
        }
        const struct attempt *attempt = oldest(rig, agent_id, 1);
        if (attempt != NULL) {
            struct attempt_key key = { 1, attempt->trial->number, attempt->number };
            rig_whole(rig, 1, key, "acc", 0.5);
        }
        rig_advance(rig, 1000);
    }
    return most;
}

static uint32_t slots_of(const struct rig *rig, uint32_t sweep)
{
    const struct sweep *found = map_u64_get(&rig->engine->sweeps, sweep);
    return found->occupying;
}

static void begin(struct rig *rig, const char *big)
{
    rig_init(rig);
    rig_hello(rig, 1, "a", 1, 8);
    rig_submit(rig, SMALL);
    rig_submit(rig, big);
    assert_int_equal(slots_of(rig, 1), 8);
}

static void test_many_small_ones_do_not_starve_a_big_one(void **)
{
    struct rig rig;
    begin(&rig, BIG);
    /* The others go on for a lease, then end one by one. */
    int second = seconds_until_big_runs(&rig, "a", 100);
    assert_in_range(second, RIG_LEASE_MS / 1000, RIG_LEASE_MS / 1000 + 10);
    assert_int_equal(slots_of(&rig, 1), 0);
    /* When it has had its share the small ones get theirs before the next big one. */
    for (int i = 0; i < 60; i++) {
        rig_advance(&rig, 1000);
        rig_step(&rig, (struct event){ .kind = EV_HEARTBEAT, .peer = 1 });
    }
    struct attempt_key key = { 2, oldest(&rig, "a", 2)->trial->number, 1 };
    rig_whole(&rig, 1, key, "acc", 0.5);
    assert_int_not_equal(slots_of(&rig, 1), 0);
    rig_fini(&rig);
}

/* A sampler that learns is asked only when there is room: its queue is empty. */
static void test_also_when_nothing_is_queued(void **)
{
    struct rig rig;
    begin(&rig, BIG "search: {sampler: learning}\n");
    assert_in_range(seconds_until_big_runs(&rig, "a", 100), RIG_LEASE_MS / 1000,
                    RIG_LEASE_MS / 1000 + 10);
    rig_fini(&rig);
}

/* What does not stand in its way goes on: it waits for a device, others need none. */
static void test_only_what_it_needs_is_kept(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 8);
    rig_submit(&rig, HEAD "name: holds\nrun: {parallel: 1, resources: {gpus: 2}}\n");
    rig_submit(&rig, HEAD "name: waits\nrun: {resources: {gpus: 1}}\n");
    rig_submit(&rig, HEAD "name: plain\n");
    for (int second = 0; second < RIG_LEASE_MS / 1000; second++) {
        rig_advance(&rig, 1000);
        rig_step(&rig, (struct event){ .kind = EV_HEARTBEAT, .peer = 1 });
    }
    assert_int_equal(slots_of(&rig, 2), 0);
    assert_int_equal(slots_of(&rig, 3), 7);
    for (int i = 0; i < 20; i++) {
        const struct attempt *attempt = oldest(&rig, "a", 3);
        struct attempt_key key = { 3, attempt->trial->number, attempt->number };
        rig_whole(&rig, 1, key, "acc", 0.5);
        assert_in_range(slots_of(&rig, 3), 6, 7); /* one slot and CPU are kept */
    }
    rig_fini(&rig);
}

/* Nobody could ever run it, or nobody else wants anything: nothing is kept. */
static void test_nothing_is_kept_in_vain(void **)
{
    struct rig rig;
    begin(&rig, HEAD "name: huge\nrun: {resources: {cpus: 9}}\n");
    assert_int_equal(seconds_until_big_runs(&rig, "a", 60), 60);
    assert_int_equal(slots_of(&rig, 1), 8);
    rig_fini(&rig);
    begin(&rig, BIG);
    assert_int_equal(seconds_until_big_runs(&rig, "a", RIG_LEASE_MS / 1000 + 2),
                     RIG_LEASE_MS / 1000 + 2);
    assert_in_range(slots_of(&rig, 1), 5, 7);
    rig_steer(&rig, STEER_PAUSE, "big");
    assert_int_equal(slots_of(&rig, 1), 8);
    rig_fini(&rig);
}

static void test_it_is_explained(void **)
{
    struct rig rig;
    begin(&rig, BIG);
    assert_int_equal(seconds_until_big_runs(&rig, "a", 5), 5);
    EXPECT(&rig, "big", OF_SWEEP, { EXPLAIN_AGENTS_FULL, "8 of 8 slots", "" },
           { EXPLAIN_KEPT, "in 25.0s an agent starts to reserve them", NULL });
    assert_int_equal(seconds_until_big_runs(&rig, "a", RIG_LEASE_MS / 1000 - 3),
                     RIG_LEASE_MS / 1000 - 3);
    EXPECT(&rig, "big", OF_SWEEP, { EXPLAIN_AGENTS_FULL, "free slot has 8 cpus", "" },
           { EXPLAIN_KEPT,
             "agent 'a' is reserving resources for it as they become free", NULL });
    const struct agent *agent = map_u64_get(&rig.engine->peers, 1);
    rig_started(&rig, 1,
                attempt_key_of(container_of(list_first(&agent->attempts),
                                            struct attempt, agent_node)),
                1);
    EXPECT(&rig, "small", OF_SWEEP, { EXPLAIN_AGENTS_FULL, "free slot has 1 cpu", "" },
           { EXPLAIN_KEPT, "agent 'a' is reserving 8 cpus for sweep 'big'",
             "winnow pause big" },
           { EXPLAIN_OTHER_SWEEP, "the next free slot goes to sweep 'big'", "" });
    rig_fini(&rig);
}

/* It takes a whole agent that has the machines, and is alone there. */
static void test_a_trial_of_several_machines(void **)
{
    struct rig rig;
    rig_init(&rig);
    struct event hello = { .kind = EV_HELLO,
                           .peer = 2,
                           .as.hello = { .agent_id = "wide",
                                         .host = "n1",
                                         .boot = 1,
                                         .slots = 4,
                                         .cpus = 4,
                                         .nodes = 2 } };
    rig_hello(&rig, 1, "a", 1, 8);
    rig_submit(&rig, HEAD "name: wide\nrun: {resources: {nodes: 2}}\n");
    EXPECT(&rig, "wide", OF_SWEEP,
           { EXPLAIN_RESOURCES, "2 nodes requested, but the most available is 1 node",
             "--set run.resources.nodes=1" });
    rig_step(&rig, hello);
    assert_int_equal(slots_of(&rig, 1), 1);
    rig_submit(&rig, SMALL);
    assert_int_equal(slots_of(&rig, 2), 8);
    /* Also when the coordinator has started again, and knows the agent only now. */
    const struct attempt *attempt = oldest(&rig, "wide", 1);
    struct attempt_key key = { 1, attempt->trial->number, 1 };
    struct held_attempt held = {
        .key = key, .started = true, .next_seq = 1, .boot = 1
    };
    rig_restart(&rig);
    hello.as.hello.held = &held;
    hello.as.hello.held_len = 1;
    rig_step(&rig, hello);
    assert_int_equal(slots_of(&rig, 1), 1);
    assert_null(oldest(&rig, "wide", 2));
    rig_whole(&rig, 2, key, "acc", 0.5);
    assert_int_equal(slots_of(&rig, 1) + (oldest(&rig, "wide", 2) != NULL), 1);
    rig_fini(&rig);
}

static void test_fractions_spread_over_gpus(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 8);
    rig_submit(&rig, SMALL "run: {parallel: 3, resources: {gpus: 0.25}}\n");
    const struct agent *agent = oldest(&rig, "a", 1)->agent;
    assert_int_equal(agent->used_gpus, 3);
    /* What is left of both devices together would hold a second one. */
    rig_submit(&rig, HEAD "name: big\nrun: {resources: {gpus: 0.6}}\n");
    assert_int_equal(slots_of(&rig, 2), 1);
    assert_int_equal(oldest(&rig, "a", 2)->gpu_mask, 2);
    rig_restart(&rig);
    assert_int_equal(oldest(&rig, "a", 1)->agent->used_gpu_parts[0], 5000);
    rig_fini(&rig);
}

static void test_fractions_do_not_starve_whole_gpus(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 16);
    rig_submit(&rig, SMALL "run: {resources: {gpus: 0.25}}\n");
    assert_int_equal(slots_of(&rig, 1), 8);
    rig_submit(&rig, HEAD "name: big\nrun: {resources: {gpus: 1}}\n");
    assert_in_range(seconds_until_big_runs(&rig, "a", 100), 1, 50);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_many_small_ones_do_not_starve_a_big_one),
        TEST(test_also_when_nothing_is_queued),
        TEST(test_only_what_it_needs_is_kept),
        TEST(test_nothing_is_kept_in_vain),
        TEST(test_it_is_explained),
        TEST(test_a_trial_of_several_machines),
        TEST(test_fractions_spread_over_gpus),
        TEST(test_fractions_do_not_starve_whole_gpus),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
