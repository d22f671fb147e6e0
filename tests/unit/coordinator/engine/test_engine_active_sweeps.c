/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_active_sweeps.c – many sweeps at once: who gets the next slot, and whose
 * time ends next. */
#include <stdio.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"

#define SWEEPS 40
#define SLOTS  80

static void submit(struct rig *rig, int number, const char *budget, int cpus)
{
    char text[512];
    int len = snprintf(text, sizeof text,
                       "sweep: 1\nname: s%d\ncommand: 'true {n}'\n"
                       "objective: {metric: acc, goal: max}\n"
                       "space: {n: {int: [0, 100000]}}\nbudget: {%s}\n"
                       "run: {resources: {cpus: %d}}\n",
                       number, budget, cpus);
    assert_in_range(len, 1, sizeof text - 1);
    rig_submit(rig, text);
}

static const struct sweep *sweep_at(const struct rig *rig, uint32_t key)
{
    return map_u64_get(&rig->engine->sweeps, key);
}

/* Ends the attempt that the agent's n-th slot has, counted from the oldest. */
static void end_one(struct rig *rig, const char *agent_id, size_t n)
{
    const struct agent *agent =
        map_str_get(&rig->engine->agents_by_id, str_from(agent_id));
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (!attempt->prefetch && n-- == 0) {
            struct attempt_key key = { attempt->trial->sweep->key,
                                       attempt->trial->number, attempt->number };
            rig_whole(rig, 1, key, "acc", 0.5);
            return;
        }
    }
}

/* Whoever came first, slots end up spread evenly; paused sweeps give theirs to others
 * and get them back. */
static void slots_are_shared_by_many(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, SLOTS);
    for (int i = 1; i <= SWEEPS; i++) {
        submit(&rig, i, "trials: 100000", i % 3 == 0 ? 1 : 0);
    }
    for (size_t i = 0; i < 600; i++) {
        end_one(&rig, "a", i * 7 % SLOTS);
    }
    for (uint32_t key = 1; key <= SWEEPS; key++) {
        assert_int_equal(sweep_at(&rig, key)->occupying, 2);
    }
    for (int i = 1; i <= SWEEPS / 2; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "s%d", i);
        rig_steer(&rig, STEER_PAUSE, name);
    }
    for (size_t i = 0; i < 600; i++) {
        end_one(&rig, "a", i * 7 % SLOTS);
    }
    for (uint32_t key = 1; key <= SWEEPS; key++) {
        assert_int_equal(sweep_at(&rig, key)->occupying, key <= SWEEPS / 2 ? 0 : 4);
    }
    rig_fini(&rig);
}

/* Each ends at its own time, the last submitted first. */
static void the_next_time_budget_is_the_deadline(void **)
{
    struct rig rig;
    rig_init(&rig);
    for (int i = 1; i <= SWEEPS; i++) {
        char budget[32];
        (void)snprintf(budget, sizeof budget, "time: %ds", 10 * (SWEEPS - i + 1));
        submit(&rig, i, budget, 0);
    }
    for (uint32_t key = SWEEPS; key > 0; key--) {
        struct mono deadline;
        assert_true(engine_deadline(rig.engine, &deadline));
        assert_int_equal(deadline.ns / NS_PER_MS, rig.now_ms + 10000);
        assert_int_equal(sweep_at(&rig, key)->state, SWEEP_RUNNING);
        rig_advance(&rig, 10000);
        assert_int_equal(sweep_at(&rig, key)->state, SWEEP_FINISHED);
    }
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(slots_are_shared_by_many),
        TEST(the_next_time_budget_is_the_deadline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
