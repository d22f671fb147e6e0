/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_returns.c – agents that come back, and agents that are free. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/engine_sweep.h"
#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nspace: {n: {int: [0, 100000]}}\n"         \
    "objective: {metric: acc, goal: max, read: best}\n"
#define ONE HEAD "budget: {trials: 1}\n"

enum {
    A = 1,
    B,
    A_AGAIN,
    B_AGAIN
}; /* connections */

static struct attempt_key key(uint32_t trial, uint32_t attempt)
{
    return (struct attempt_key){ .sweep = 1, .trial = trial, .attempt = attempt };
}

static const struct trial *trial_of(const struct rig *rig, uint32_t number)
{
    return engine_trial(rig->engine, key(number, 0));
}

static void
come_back(struct rig *rig, uint64_t peer, struct attempt_key of, uint64_t entries)
{
    struct held_attempt held = { .key = of,
                                 .started = true,
                                 .is_intact = true,
                                 .next_seq = entries + 1,
                                 .boot = 1 };
    rig_hello_held(rig, peer, peer == A_AGAIN ? "a" : "b", 1, 1, &held, 1);
}

static void heartbeat(struct rig *rig, uint64_t peer)
{
    rig_step(rig, (struct event){ .kind = EV_HEARTBEAT, .peer = peer });
}

/* ---- time to return ---- */

static void begin_two(struct rig *rig)
{
    rig_init(rig);
    rig_hello(rig, A, "a", 1, 1);
    rig_hello(rig, B, "b", 1, 1);
    rig_submit(rig, HEAD "budget: {trials: 2}\n");
    rig_started(rig, A, key(0, 1), 1);
    rig_started(rig, B, key(1, 1), 1);
}

static void test_the_first_one_back_leaves_the_others_a_lease(void **)
{
    for (int returns = 0; returns < 2; returns++) {
        struct rig rig;
        begin_two(&rig);
        rig_advance(&rig, RIG_LEASE_MS * 3 / 2);
        come_back(&rig, A_AGAIN, key(0, 1), 1);
        rig_ended(&rig, A_AGAIN, key(0, 1), 2, END_PRUNED);
        rig_advance_heard(&rig, A_AGAIN, RIG_LEASE_MS - 1);
        assert_int_equal(trial_of(&rig, 1)->attempts, 1);
        if (returns) {
            come_back(&rig, B_AGAIN, key(1, 1), 1);
        }
        rig_advance(&rig, RIG_LEASE_MS / 3);
        assert_int_equal(trial_of(&rig, 1)->attempts, returns ? 1 : 2);
        rig_fini(&rig);
    }
}

static void test_also_if_it_is_back_just_in_time(void **)
{
    struct rig rig;
    begin_two(&rig);
    rig_advance(&rig, RIG_LEASE_MS - 1000);
    rig_ended(&rig, A, key(0, 1), 2, END_PRUNED);
    rig_advance(&rig, 5000);
    assert_int_equal(trial_of(&rig, 1)->attempts, 1);
    rig_fini(&rig);
}

static void test_no_trial_moves_to_an_agent_that_is_silent_too(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 1);
    rig_submit(&rig, ONE);
    rig_advance(&rig, RIG_LEASE_MS / 3);
    rig_hello(&rig, B, "b", 1, 1);
    rig_advance(&rig, RIG_LEASE_MS * 2 / 3);
    assert_int_equal(trial_of(&rig, 0)->state, TRIAL_QUEUED);
    assert_int_equal(trial_of(&rig, 0)->attempts, 1);
    rig_fini(&rig);
}

/* ---- the attempt that is ahead ---- */

/* Attempt 1 has reported 0.5. Attempt 2 has ten entries, and a better value. */
static void begin_copy(struct rig *rig, const char *sweep)
{
    rig_init(rig);
    rig_hello(rig, A, "a", 1, 1);
    rig_submit(rig, sweep);
    rig_started(rig, A, key(0, 1), 1);
    rig_point(rig, A, key(0, 1), 2, "acc", 0.5);
    rig_advance(rig, RIG_LEASE_MS);
    rig_hello(rig, B, "b", 1, 1);
    rig_started(rig, B, key(0, 2), 1);
    for (uint64_t seq = 2; seq <= 10; seq++) {
        rig_point(rig, B, key(0, 2), seq, "acc", 0.9);
    }
    rig_clear(rig);
}

static void test_the_attempt_that_is_ahead_continues(void **)
{
    struct rig rig;
    begin_copy(&rig, ONE "run: {retry: {lost: 1}}\n");
    come_back(&rig, A_AGAIN, key(0, 1), 30);
    assert_int_equal(rig.verdict.verdict, VERDICT_KEEP);
    assert_int_equal(rig.verdict.acked_seq, 2);
    assert_int_equal(rig_message(&rig, TO_AGENT_STOP, 0)->as.stop.key.attempt, 2);
    assert_int_equal(trial_of(&rig, 0)->retries[RETRY_LOST], 0);
    size_t records = rig.records.len;
    rig_point(&rig, B, key(0, 2), 11, "acc", 0.99);
    assert_int_equal(rig.records.len, records);
    rig_restart_stored(&rig);
    come_back(&rig, A_AGAIN, key(0, 1), 30);
    rig_point(&rig, A_AGAIN, key(0, 1), 3, "acc", 0.25);
    rig_ended(&rig, A_AGAIN, key(0, 1), 4, END_EXITED);
    assert_true(rig_summary(&rig, "s").best_value == 0.5);
    rig_fini(&rig);
}

static void test_otherwise_the_newer_one_does(void **)
{
    static const struct {
        const char *sweep;
        uint64_t entries;
        bool restarts;
    } cases[] = { { ONE, 5, false },
                  { ONE, 30, true },
                  { ONE "run: {checkpoint: {path: /shared}}\n", 30, false } };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig rig;
        begin_copy(&rig, cases[i].sweep);
        if (cases[i].restarts) {
            rig_restart_stored(&rig);
        }
        come_back(&rig, A_AGAIN, key(0, 1), cases[i].entries);
        assert_int_equal(rig.verdict.verdict, VERDICT_STOP);
        assert_int_equal(trial_of(&rig, 0)->live->number, 2);
        rig_fini(&rig);
    }
}

static void test_a_withdrawn_number_is_not_used_again(void **)
{
    struct rig rig;
    begin_copy(&rig, ONE);
    come_back(&rig, A_AGAIN, key(0, 1), 30);
    rig_ended(&rig, A_AGAIN, key(0, 1), 3, END_PREEMPTED);
    assert_int_equal(trial_of(&rig, 0)->live->number, 3);
    size_t records = rig.records.len;
    rig_point(&rig, B, key(0, 2), 11, "acc", 0.99);
    assert_int_equal(rig.records.len, records);
    rig_fini(&rig);
}

/* ---- idle agents ---- */

static void test_a_free_agent_gets_a_waiting_trial(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 1);
    rig_submit(&rig, HEAD "budget: {trials: 3}\n");
    rig_whole(&rig, A, key(0, 1), "acc", 0.5);
    assert_true(trial_of(&rig, 2)->live->prefetch);
    rig_clear(&rig);
    rig_hello(&rig, B, "b", 1, 1);
    heartbeat(&rig, B);
    assert_int_equal(rig_count(&rig, TO_AGENT_STOP), 1);
    assert_int_equal(rig_message(&rig, TO_AGENT_STOP, 0)->as.stop.reason,
                     STOP_RECALLED);
    rig_ended(&rig, A, key(2, 1), 1, END_CANCELLED);
    assert_string_equal(trial_of(&rig, 2)->live->agent->id, "b");
    assert_false(trial_of(&rig, 2)->live->prefetch);
    rig_fini(&rig);
}

static void test_it_continues_after_the_patience_is_used_up(void **)
{
    struct rig rig;
    begin_copy(&rig, HEAD "budget: {trials: 9, patience: 1}\n");
    rig_hello(&rig, B_AGAIN, "c", 1, 1);
    rig_whole(&rig, B_AGAIN, key(1, 1), "acc", 0.5);
    rig_whole(&rig, B_AGAIN, key(2, 1), "acc", 0.25);
    assert_true(sweep_is_over(rig.engine, trial_of(&rig, 0)->sweep, nullptr));
    come_back(&rig, A_AGAIN, key(0, 1), 30);
    assert_int_equal(rig.verdict.verdict, VERDICT_KEEP);
    rig_fini(&rig);
}

static void test_it_continues_after_its_end_was_collected(void **)
{
    const uint64_t collector = 9;
    struct rig rig;
    begin_copy(&rig, ONE);
    rig_step(&rig, (struct event){ .kind = EV_COLLECTING, .peer = collector });
    rig_ended(&rig, collector, key(0, 1), 3, END_EXITED);
    const struct held_attempt held = {
        .key = key(0, 1), .ended = true, .is_intact = true, .next_seq = 4, .boot = 1
    };
    rig_hello_held(&rig, A_AGAIN, "a", 1, 1, &held, 1);
    assert_int_equal(rig.verdict.acked_seq, 2);
    rig_ended(&rig, A_AGAIN, key(0, 1), 3, END_EXITED);
    assert_true(rig_summary(&rig, "s").best_value == 0.5);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_first_one_back_leaves_the_others_a_lease),
        TEST(test_also_if_it_is_back_just_in_time),
        TEST(test_no_trial_moves_to_an_agent_that_is_silent_too),
        TEST(test_the_attempt_that_is_ahead_continues),
        TEST(test_otherwise_the_newer_one_does),
        TEST(test_a_withdrawn_number_is_not_used_again),
        TEST(test_a_free_agent_gets_a_waiting_trial),
        TEST(test_it_continues_after_the_patience_is_used_up),
        TEST(test_it_continues_after_its_end_was_collected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
