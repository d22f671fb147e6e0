/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_found.c – what the simulation found in the engine, one scenario each.
 */
#include "tests/lib/engine_rig.h"

#include "base/limits.h"
#include "coordinator/engine/engine_state.h"
#include "core/repeat.h"
#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"             \
    "space:\n  n: {int: [0, 100000]}\n"
#define SWEEP_10 HEAD "name: ten\nbudget: {trials: 10}\n"

static struct attempt_key key(uint32_t sweep, uint32_t trial, uint32_t attempt)
{
    return (struct attempt_key){ sweep, trial, attempt };
}

static uint32_t count(const struct rig *rig, const char *ref, enum trial_state state)
{
    return rig_summary(rig, ref).counts[state];
}

/* A store gives points back behind all events: what they say of time must not count, or
 * it would differ from one restart to the next. */
static void test_time_does_not_depend_on_where_points_stand(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD "name: t\nbudget: {time: 1h}\n");
    rig.now_ms += 20000;
    rig_started(&rig, 1, key(1, 0, 1), 1);
    rig.now_ms += 20000;
    rig_point(&rig, 1, key(1, 0, 1), 2, "acc", 0.5);
    rig_restart(&rig);
    rig_advance(&rig, 1000);
    assert_int_equal(rig_summary(&rig, "t").elapsed_ms, 21000);
    for (size_t i = 0; i + 1 < rig.records.len; i++) { /* the points to the end */
        if (rig.records.ptr[i]->kind == REC_POINTS) {
            struct record *points = rig.records.ptr[i];
            rig.records.ptr[i] = rig.records.ptr[i + 1];
            rig.records.ptr[i + 1] = points;
        }
    }
    rig_restart(&rig);
    assert_int_equal(rig_summary(&rig, "t").elapsed_ms, 20000);
    rig_restart(&rig);
    rig_fini(&rig);
}

/* A crash between the records of a lease's end must not leave half of it. */
static void test_restart_finishes_the_end_of_a_lease(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 2);
    rig_submit(&rig, SWEEP_10);
    rig_advance(&rig, RIG_LEASE_MS + 1);
    assert_int_equal(rig_records(&rig, REC_REQUEUED), 2);
    struct record *last = vec_pop(&rig.records);
    assert_int_equal(last->kind, REC_REQUEUED);
    record_destroy(last);
    rig_restart(&rig);
    assert_int_equal(rig_records(&rig, REC_REQUEUED), 2);
    assert_int_equal(count(&rig, "ten", TRIAL_RUNNING), 0);
    rig_restart(&rig);
    rig_fini(&rig);
}

/* An adopted attempt may bring a sweep above `parallel`; what was prefetched then would
 * keep it there. */
static void test_no_prefetch_above_parallel(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 3);
    rig_submit(&rig, HEAD "name: p\nbudget: {trials: 20}\nrun: {parallel: 3}\n");
    rig_whole(&rig, 1, key(1, 0, 1), "acc", 1.0);
    rig_hello(&rig, 2, "b", 1, 1);
    rig_advance_heard(&rig, 2, RIG_LEASE_MS - 1000);
    rig_advance(&rig, 2000); /* a is silent; b gets one to run and one to wait */
    assert_int_equal(count(&rig, "p", TRIAL_RUNNING), 1);
    rig_clear(&rig);
    struct held_attempt held[] = {
        { .key = key(1, 1, 1), .started = true, .boot = 1 },
        { .key = key(1, 2, 1), .started = true, .boot = 1 },
        { .key = key(1, 3, 1), .started = true, .boot = 1 }
    };
    rig_hello_held(&rig, 3, "a", 1, 3, held, ARRAY_LEN(held));
    assert_int_equal(count(&rig, "p", TRIAL_RUNNING), 4);
    assert_int_equal(rig_count(&rig, TO_AGENT_ASSIGN), 0);
    rig_restart(&rig);
    rig_fini(&rig);
}

/* An agent that was away lost what ran, and began what it had waiting: it has no room
 * for one more. */
static void test_what_waited_and_began_takes_its_room(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD "name: w\nbudget: {trials: 9}\nsearch: {sampler: random}\n");
    rig_whole(&rig, 1, key(1, 0, 1), "acc", 1.0); /* 1 runs, 2 waits */
    rig_advance(&rig, RIG_LEASE_MS + 1);
    rig_clear(&rig);
    struct held_attempt held[] = {
        { .key = key(1, 2, 1), .started = true, .boot = 1 }
    };
    rig_hello_held(&rig, 2, "a", 1, 1, held, ARRAY_LEN(held));
    assert_false(engine_trial(rig.engine, key(1, 2, 1))->live->prefetch);
    for (size_t i = 0; i < rig_count(&rig, TO_AGENT_ASSIGN); i++) {
        assert_true(rig_message(&rig, TO_AGENT_ASSIGN, i)->as.assign.prefetch);
    }
    rig_restart(&rig);
    assert_false(engine_trial(rig.engine, key(1, 2, 1))->live->prefetch);
    rig_fini(&rig);
}

#define COLLECTOR 9

/* Trial 1 runs, and trial 2 is prefetched. */
static void init_with_collector(struct rig *rig)
{
    rig_init(rig);
    rig_step(rig, (struct event){ .kind = EV_COLLECTING, .peer = COLLECTOR });
    rig_hello(rig, 1, "a", 1, 1);
    rig_submit(rig, SWEEP_10 "search: {sampler: random}\n");
    rig_whole(rig, 1, key(1, 0, 1), "acc", 1.0);
    rig_clear(rig);
}

static void test_collected_start_takes_a_slot(void **)
{
    struct rig rig;
    init_with_collector(&rig);
    rig_advance(&rig, RIG_LEASE_MS + 1);
    rig_whole(&rig, COLLECTOR, key(1, 1, 1), "acc", 1.0);
    assert_true(engine_trial(rig.engine, key(1, 2, 1))->live->prefetch);
    rig_started(&rig, COLLECTOR, key(1, 2, 1), 1);
    assert_false(engine_trial(rig.engine, key(1, 2, 1))->live->prefetch);
    rig_fini(&rig);
}

static void test_collected_end_is_acknowledged_to_the_agent_too(void **)
{
    struct rig rig;
    init_with_collector(&rig);
    rig_whole(&rig, 1, key(1, 1, 1), "acc", 1.0);
    size_t direct = rig_count(&rig, TO_AGENT_ACK);
    rig_clear(&rig);
    rig_whole(&rig, COLLECTOR, key(1, 2, 1), "acc", 1.0);
    assert_int_equal(rig_count(&rig, TO_AGENT_ACK), direct + 1);
    rig_fini(&rig);
}

static void test_a_restarted_agent_falls_silent_before_its_result(void **)
{
    struct rig rig;
    const struct held_attempt held = {
        .key = key(1, 1, 1), .started = true, .ended = true, .next_seq = 4, .boot = 1
    };
    init_with_collector(&rig);
    rig_hello_held(&rig, 2, "a", 2, 1, &held, 1);
    rig_whole(&rig, COLLECTOR, held.key, "acc", 1.0);
    rig_advance(&rig, RIG_LEASE_MS + 1);
    rig_hello(&rig, 3, "b", 1, 4);
    rig_whole(&rig, COLLECTOR, held.key, "acc", 1.0);
    assert_int_equal(engine_trial(rig.engine, held.key)->state, TRIAL_FINISHED);
    assert_int_equal(engine_trial(rig.engine, held.key)->attempts, 1);
    rig_fini(&rig);
}

static void test_a_trial_beyond_the_budget_blocks_no_repeat(void **)
{
    struct rig rig;
    const char *edited = "sweep: 1\nname: ten\ncommand: 'echo {n}'\n"
                         "objective: {metric: acc, goal: max}\n"
                         "space: {n: {int: [0, 100000]}}\nbudget: {trials: 1}\n"
                         "repeats: 2\nrun: {resources: {cpus: 2}}\n";
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 2);
    rig_submit(&rig, SWEEP_10 "repeats: 2\n");
    rig_step(&rig, (struct event){
                       .kind = EV_STEER,
                       .token = 1,
                       .as.steer = { .verb = STEER_EDIT,
                                     .sweep = "ten",
                                     .cause = "edited",
                                     .edit = { .text = edited, .source = "s" } } });
    assert_int_equal(rig.reply_code, ERR_OK);
    rig_steer(&rig, STEER_PAUSE, "ten");
    rig_whole(&rig, 1, key(1, 0, 1), "acc", 1.0);
    rig_ended(&rig, 1, key(1, 1, 1), 1, END_PREEMPTED);
    const struct trial *beyond = engine_trial(rig.engine, key(1, 1, 1));
    assert_ptr_equal(list_first(&beyond->sweep->queue), &beyond->queue_node);
    rig_clear(&rig);
    rig_steer(&rig, STEER_RESUME, "ten");
    assert_int_equal(rig_count(&rig, TO_AGENT_ASSIGN), 1);
    rig_fini(&rig);
}

/* Attempts that never start cost no retry, but there is an end to them: agents know no
 * larger numbers. */
static void test_attempts_are_bounded(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, HEAD "name: n\nbudget: {trials: 1}\n");
    for (uint32_t attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
        assert_int_equal(count(&rig, "n", TRIAL_RUNNING), 1);
        rig_ended(&rig, 1, key(1, 0, attempt), 1, END_PREEMPTED);
    }
    assert_int_equal(count(&rig, "n", TRIAL_FAILED), 1);
    rig_restart(&rig);
    rig_fini(&rig);
}

/* Trial 1 may be given up instead of ending, and then passes on no slot. */
static void test_collected_start_takes_a_slot_beside_a_suspect(void **)
{
    struct rig rig;
    init_with_collector(&rig);
    rig_advance(&rig, RIG_LEASE_MS + 1);
    rig_started(&rig, COLLECTOR, key(1, 2, 1), 1);
    assert_int_equal(engine_sweep(rig.engine, 1)->occupying, 1);
    rig_fini(&rig);
}

/* It may start right after the hello, so the only slot allowed is not free for b. */
static void check_adopted_prefetch(const char *text, uint32_t user_slots)
{
    struct rig rig;
    const struct held_attempt held = { .key = key(1, 2, 1), .boot = 1 };
    rig_init(&rig);
    rig.engine->user_slots = user_slots;
    rig_hello(&rig, 1, "a", 1, 1);
    rig_submit(&rig, text);
    rig_whole(&rig, 1, key(1, 0, 1), "acc", 1.0);
    assert_true(engine_trial(rig.engine, held.key)->live->prefetch);
    rig_advance(&rig, RIG_LEASE_MS + 1);
    rig_clear(&rig);
    rig_hello_held(&rig, 2, "a", 1, 1, &held, 1);
    rig_hello(&rig, 3, "b", 1, 1);
    for (size_t i = 0; i < rig_count(&rig, TO_AGENT_ASSIGN); i++) {
        assert_true(rig_message(&rig, TO_AGENT_ASSIGN, i)->as.assign.prefetch);
    }
    rig_fini(&rig);
}

static void test_adopted_prefetch_counts_before_it_starts(void **)
{
    check_adopted_prefetch(SWEEP_10 "run: {parallel: 1}\n", 0);
    check_adopted_prefetch(SWEEP_10, 1);
}

static void finish_with_two_results(struct rig *rig, struct attempt_key at)
{
    rig_started(rig, 1, at, 1);
    rig_point(rig, 1, at, 2, "acc", 1);
    rig_point(rig, 1, at, 3, "size", 1);
    rig_ended(rig, 1, at, 4, END_EXITED);
}

static void test_retried_repeat_joins_the_pareto_front_once(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 2);
    rig_submit(&rig, "sweep: 1\nname: s\ncommand: 'true {n}'\nrepeats: 3\n"
                     "objectives: [{metric: acc, goal: min}, {metric: size}]\n"
                     "space: {n: {int: [0, 9]}}\nbudget: {trials: 1}\n");
    finish_with_two_results(&rig, key(1, 0, 1));
    finish_with_two_results(&rig, key(1, run_number(0, 2), 1));
    rig_ended(&rig, 1, key(1, run_number(0, 3), 1), 1, END_FAILED);
    assert_int_equal(count(&rig, "s", TRIAL_FINISHED), 1);
    const struct ev_steer retry = { .verb = STEER_RETRY,
                                    .sweep = "s",
                                    .trials.states = 1u << TRIAL_FAILED };
    rig_step(&rig, (struct event){ .kind = EV_STEER, .as.steer = retry });
    finish_with_two_results(&rig, key(1, run_number(0, 3), 2));
    assert_int_equal(rig_records(&rig, REC_ENDED), 4);
    assert_int_equal(engine_sweep(rig.engine, 1)->pareto.len, 1);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_time_does_not_depend_on_where_points_stand),
        TEST(test_restart_finishes_the_end_of_a_lease),
        TEST(test_no_prefetch_above_parallel),
        TEST(test_what_waited_and_began_takes_its_room),
        TEST(test_collected_start_takes_a_slot),
        TEST(test_collected_end_is_acknowledged_to_the_agent_too),
        TEST(test_a_restarted_agent_falls_silent_before_its_result),
        TEST(test_a_trial_beyond_the_budget_blocks_no_repeat),
        TEST(test_attempts_are_bounded),
        TEST(test_collected_start_takes_a_slot_beside_a_suspect),
        TEST(test_adopted_prefetch_counts_before_it_starts),
        TEST(test_retried_repeat_joins_the_pareto_front_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
