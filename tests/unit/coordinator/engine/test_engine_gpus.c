/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_gpus.c – busy, broken and shared GPUs. */
#include "tests/lib/engine_rig.h"

#include <math.h>
#include <string.h>

#include "base/rng.h"
#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

#define POINTS 16u
#define HEAD(gpus)                                                                     \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nrun: {resources: {gpus: " gpus "}}\n"
#define SWEEP(gpus) HEAD(gpus) "budget: {trials: 40}\n"

static const struct rec_ended no_memory = { .gpu_out_of_memory = true };
static const struct rec_ended no_memory_on_busy = { .gpu_out_of_memory = true,
                                                    .gpu_was_busy = true };

static void connect_agent(struct rig *rig, uint32_t slots, uint64_t gpus, uint64_t busy)
{
    struct msg_hello hello = { .agent_id = "a",
                               .host = "lab",
                               .boot = 1,
                               .slots = slots,
                               .cpus = slots,
                               .gpu_mask = gpus,
                               .gpu_load = { .busy = busy,
                                             .free_mib = { 100, 900, 500, 100 } } };
    rig_step(rig, (struct event){ .kind = EV_HELLO, .peer = 1, .as.hello = hello });
}

static void begin(struct rig *rig, const char *text, uint64_t gpus, uint64_t busy)
{
    rig_init(rig);
    rig->points = POINTS;
    connect_agent(rig, 4, gpus, busy);
    rig_submit(rig, text);
    assert_int_equal(rig->reply_code, ERR_OK);
}

static const struct sweep *sweep(const struct rig *rig)
{
    return engine_sweep(rig->engine, 1);
}

static const struct trial *trial(const struct rig *rig, uint32_t number)
{
    return sweep_trial(sweep(rig), number);
}

/* The first trial that runs on one of these GPUs, or NULL. */
static const struct trial *on(const struct rig *rig, uint64_t gpus)
{
    for (uint32_t i = 0; i < sweep(rig)->trials.len; i++) {
        const struct attempt *live = trial(rig, i)->live;
        if (live != NULL && (live->gpu_mask & gpus) != 0) {
            return live->trial;
        }
    }
    return NULL;
}

static struct attempt_key key_of(const struct trial *running)
{
    ASSERT(running != NULL && running->live != NULL);
    return attempt_key_of(running->live);
}

static void succeed(struct rig *rig, const struct trial *running)
{
    rig_whole(rig, 1, key_of(running), "acc", 1);
}

static void
fail_with(struct rig *rig, const struct trial *running, struct rec_ended ended)
{
    ended.end = END_FAILED;
    struct report report = {
        .key = key_of(running), .first_seq = 1, .has_ended = true, .ended = ended
    };
    rig_step(rig, (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = report });
}

/* Failures arrive before results. */
static void run(struct rig *rig, uint64_t broken)
{
    while (sweep(rig)->live > 0) {
        if (on(rig, broken) != NULL) {
            fail_with(rig, on(rig, broken), (struct rec_ended){});
        } else {
            succeed(rig, on(rig, ~broken));
        }
    }
}

static void pass_minutes(struct rig *rig, unsigned minutes, uint64_t busy)
{
    for (unsigned i = 0; i < minutes * 6; i++) {
        rig_advance(rig, 10 * MS_PER_S);
        rig_step(rig, (struct event){ .kind = EV_HEARTBEAT,
                                      .peer = 1,
                                      .as.heartbeat.gpu_load.busy = busy });
    }
}

static void test_the_blame_table(void **)
{
    static const struct {
        unsigned evidence;
        enum blame blame;
    } rows[] = {
        { 0, BLAME_UNKNOWN },
        { SEEN_OVER_LIMIT | SEEN_BUSY_GPU, BLAME_POINT },
        { SEEN_GPU_OUT_OF_MEMORY, BLAME_POINT },
        { SEEN_GPU_OUT_OF_MEMORY | SEEN_SHARED_GPU, BLAME_NEIGHBOR },
        { SEEN_GPU_OUT_OF_MEMORY | SEEN_BUSY_GPU | SEEN_PLACE_WORKS, BLAME_NEIGHBOR },
        { SEEN_SHARED_GPU, BLAME_NEIGHBOR },
        { SEEN_GPU_OUT_OF_MEMORY | SEEN_SMALL_GPU, BLAME_NEIGHBOR },
        { SEEN_BUSY_GPU, BLAME_UNKNOWN },
        { SEEN_FAULTY_GPU | SEEN_FAILED_ELSEWHERE, BLAME_GPU },
        { SEEN_FAULTY_GPU | SEEN_FAULTY_NODE, BLAME_NODE },
        { SEEN_FULL_DISK | SEEN_PLACE_WORKS, BLAME_NODE },
        { SEEN_FULL_DISK | SEEN_FULL_DISK_ELSEWHERE, BLAME_POINT },
        { SEEN_FULL_DISK_ELSEWHERE, BLAME_UNKNOWN },
        { SEEN_PLACE_WORKS, BLAME_UNKNOWN },
        { SEEN_FAILED_ELSEWHERE, BLAME_UNKNOWN },
        { SEEN_FAILED_ELSEWHERE | SEEN_PLACE_WORKS, BLAME_POINT },
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(blame_for(rows[i].evidence), rows[i].blame);
    }
}

static void test_broken_gpus_lose_no_point(void **)
{
    for (uint64_t broken = 1; broken < 0xf; broken++) {
        struct rig rig;
        begin(&rig, SWEEP("1"), 0xf, 0);
        run(&rig, broken);
        assert_int_equal(sweep(&rig)->counts[TRIAL_FINISHED], POINTS);
        assert_non_null(strstr(rig.warning, "of lab seems to be faulty"));
        rig_fini(&rig);
    }
}

static void test_a_bug_pauses_without_extra_attempts(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0xf, 0);
    run(&rig, 0xf);
    assert_int_equal(sweep(&rig)->state, SWEEP_PAUSED);
    assert_int_equal(rig_records(&rig, REC_ASSIGNED), 6);
    rig_fini(&rig);
}

static void test_a_faulty_gpu_gets_a_probe(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0x3, 0);
    while (on(&rig, 0x1) != NULL) {
        fail_with(&rig, on(&rig, 0x1), (struct rec_ended){});
    }
    while (on(&rig, 0x1) == NULL) {
        succeed(&rig, on(&rig, 0x2));
    }
    assert_null(rig.warning); /* the cause may have passed */
    fail_with(&rig, on(&rig, 0x1), (struct rec_ended){});
    assert_non_null(strstr(rig.warning, "GPU 0 of lab seems to be faulty"));
    pass_minutes(&rig, 9, 0);
    assert_null(on(&rig, 0x1));
    pass_minutes(&rig, 1, 0);
    succeed(&rig, on(&rig, 0x1));
    assert_non_null(on(&rig, 0x1));
    rig_fini(&rig);
}

static void test_large_batches_fail_first(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0xf, 0);
    for (uint32_t i = 0; i < 3; i++) {
        fail_with(&rig, trial(&rig, i), no_memory);
    }
    run(&rig, 0);
    assert_int_equal(sweep(&rig)->counts[TRIAL_FINISHED], POINTS - 3);
    assert_int_equal(rig_records(&rig, REC_ASSIGNED), POINTS);
    rig_fini(&rig);
}

static enum sweep_state state_if_one_fits_in(uint32_t period)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0x1, 0);
    rig.points = 0;
    while (sweep(&rig)->live > 0) {
        if (on(&rig, 0x1)->number % period == 0) {
            succeed(&rig, on(&rig, 0x1));
        } else {
            fail_with(&rig, on(&rig, 0x1), no_memory);
        }
    }
    enum sweep_state state = sweep(&rig)->state;
    rig_fini(&rig);
    return state;
}

static void test_results_offset_large_batches(void **)
{
    assert_int_equal(state_if_one_fits_in(3), SWEEP_FINISHED);
    assert_int_equal(state_if_one_fits_in(10), SWEEP_PAUSED);
}

static void test_busy_gpus_are_not_used(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0xf, 0x5);
    assert_null(on(&rig, 0x5));
    assert_null(rig.warning);
    pass_minutes(&rig, 1, 0x1);
    assert_non_null(on(&rig, 0x4));
    rig_fini(&rig);
}

static void test_a_trial_waits_for_a_free_gpu(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0xf, 0xf);
    assert_non_null(strstr(rig.warning, "the emptiest, GPU 1 of lab"));
    fail_with(&rig, trial(&rig, 0), no_memory_on_busy);
    assert_non_null(strstr(rig.warning, "wait up to 60 minutes"));
    EXPECT(&rig, "s", 0, { EXPLAIN_BACK_OFF, "for a free GPU", "winnow stop s 0" });
    run(&rig, 0);
    assert_int_equal(sweep(&rig)->counts[TRIAL_FINISHED], POINTS - 1);
    rig_restart(&rig);
    connect_agent(&rig, 4, 0xf, 0xf);
    assert_null(on(&rig, 0xf));
    pass_minutes(&rig, 1, 0x7);
    assert_ptr_equal(on(&rig, 0x8), trial(&rig, 0));
    rig_fini(&rig);
}

static void test_more_room_ends_a_wait(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0x1, 0x1);
    fail_with(&rig, trial(&rig, 0), no_memory_on_busy);
    run(&rig, 0);
    rig_step(&rig, (struct event){ .kind = EV_HEARTBEAT,
                                   .peer = 1,
                                   .as.heartbeat.gpu_load = {
                                       .busy = 0x1, .free_mib = { 20000 } } });
    fail_with(&rig, trial(&rig, 0), no_memory_on_busy);
    assert_null(on(&rig, 0x1));
    rig_fini(&rig);
}

static void test_full_gpus_do_not_use_up_a_search(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1") "search: {sampler: learning}\n", 0x1, 0x1);
    while (on(&rig, 0x1) != NULL) {
        fail_with(&rig, on(&rig, 0x1), no_memory_on_busy);
    }
    assert_int_equal(sweep(&rig)->trials.len, 8);
    pass_minutes(&rig, 1, 0);
    run(&rig, 0);
    assert_int_equal(sweep(&rig)->counts[TRIAL_FINISHED], 40);
    rig_fini(&rig);
}

static void test_the_only_free_gpu_is_broken(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0xf, 0xe);
    run(&rig, 0x1);
    assert_int_equal(sweep(&rig)->counts[TRIAL_FINISHED], POINTS);
    assert_non_null(strstr(rig.warning, "GPU 0 of lab seems to be faulty"));
    rig_fini(&rig);
}

static void test_the_wait_has_a_limit(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0x1, 0x1);
    fail_with(&rig, trial(&rig, 0), no_memory_on_busy);
    run(&rig, 0);
    pass_minutes(&rig, GPU_WAIT_MINUTES - 1, 0x1);
    assert_int_equal(trial(&rig, 0)->state, TRIAL_QUEUED);
    pass_minutes(&rig, 1, 0x1);
    assert_int_equal(trial(&rig, 0)->state, TRIAL_FAILED);
    assert_false(trial(&rig, 0)->at_fault);
    assert_int_equal(sweep(&rig)->state, SWEEP_FINISHED);
    rig_fini(&rig);
}

static void test_fractions_use_idle_gpus_first(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("0.25"), 0xf, 0);
    for (uint32_t i = 0; i < 4; i++) {
        assert_ptr_equal(on(&rig, UINT64_C(1) << i), trial(&rig, i));
    }
    rig_fini(&rig);
}

static void test_a_crowded_trial_runs_alone(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("0.5"), 0x1, 0);
    fail_with(&rig, trial(&rig, 0), no_memory);
    pass_minutes(&rig, GPU_WAIT_MINUTES + 1, 0);
    assert_int_equal(sweep(&rig)->live, 1);
    succeed(&rig, trial(&rig, 1));
    assert_int_equal(sweep(&rig)->live, 1);
    fail_with(&rig, trial(&rig, 0), no_memory);
    assert_int_equal(trial(&rig, 0)->state, TRIAL_FAILED);
    assert_true(trial(&rig, 0)->at_fault);
    assert_int_equal(sweep(&rig)->live, 2);
    rig_fini(&rig);
}

static void test_any_failure_on_a_shared_gpu_is_hidden(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("0.5") "search: {sampler: learning}\n", 0x1, 0);
    fail_with(&rig, trial(&rig, 0), (struct rec_ended){ .log_actions = LOG_NO_RETRY });
    rig_ended(&rig, 1, key_of(trial(&rig, 1)), 1, END_EXITED); /* without a result */
    assert_int_equal(sweep(&rig)->live, 1);
    assert_int_equal(sweep(&rig)->failed_since, 0);
    assert_int_equal(sweep(&rig)->known->history.len, 0);
    EXPECT(&rig, "s", 1, { EXPLAIN_BACK_OFF, "waiting to run alone", NULL });
    fail_with(&rig, trial(&rig, 0), (struct rec_ended){});
    assert_int_equal(trial(&rig, 0)->state, TRIAL_FAILED);
    succeed(&rig, trial(&rig, 1));
    assert_int_equal(sweep(&rig)->live, 2);
    rig_fini(&rig);
}

static void test_a_diverged_trial_does_not_run_again(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("0.5"), 0x1, 0);
    rig_whole(&rig, 1, key_of(trial(&rig, 0)), "acc", (double)NAN);
    assert_int_equal(trial(&rig, 0)->state, TRIAL_FAILED);
    rig_fini(&rig);
}

static void set_load(struct rig *rig, struct gpu_load load)
{
    rig_step(rig, (struct event){
                      .kind = EV_HEARTBEAT, .peer = 1, .as.heartbeat.gpu_load = load });
}

static void test_a_large_trial_tries_the_largest_gpu(void **)
{
    const struct gpu_load sizes = { .free_mib = { 8000, 16000, 24000, 23600 } };
    struct rig rig;
    begin(&rig, SWEEP("1"), 0xf, 0);
    set_load(&rig, sizes);
    fail_with(&rig, trial(&rig, 0), no_memory);
    EXPECT(&rig, "s", 0, { EXPLAIN_BACK_OFF, "for the largest GPU", NULL });
    succeed(&rig, trial(&rig, 1));
    assert_null(trial(&rig, 0)->live);
    fail_with(&rig, trial(&rig, 3), no_memory);
    assert_true(trial(&rig, 3)->at_fault);
    assert_ptr_equal(on(&rig, 0x8), trial(&rig, 0));
    fail_with(&rig, trial(&rig, 0), no_memory);
    assert_true(trial(&rig, 0)->at_fault);
    const struct trial *waiting = on(&rig, 0x1);
    fail_with(&rig, waiting, no_memory);
    uint32_t number = waiting->number;
    rig_restart(&rig);
    assert_int_equal(trial(&rig, number)->past->awaits, GPU_LARGEST);
    rig_fini(&rig);
}

static void test_an_exclusive_gpu_is_not_shared(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("0.25"), 0x1, 0);
    set_load(&rig, (struct gpu_load){ .exclusive = 0x1 });
    for (uint32_t i = 0; i < 6; i++) {
        succeed(&rig, trial(&rig, i));
    }
    assert_int_equal(sweep(&rig)->live, 1);
    rig_fini(&rig);
}

static void test_a_substituted_gpu_gets_the_blame(void **)
{
    struct rig rig;
    begin(&rig, SWEEP("1"), 0xf, 0);
    fail_with(&rig, trial(&rig, 0), (struct rec_ended){ .gpu_mask = 0x4 });
    assert_string_equal(trial(&rig, 0)->failed_on.ptr[1]->name, "GPU 2 of lab");
    rig_fini(&rig);
}

static void test_a_broken_gpu_uses_no_budget(void **)
{
    struct rig rig;
    begin(&rig, HEAD("1") "budget: {trials: 8, count: all}\n", 0xf, 0);
    run(&rig, 0x2);
    assert_int_equal(sweep(&rig)->counts[TRIAL_FINISHED], 8);
    rig_fini(&rig);
}

#define SEARCHED 12u
#define BROKEN   0x4u

/* Odd trials are large, and two of them do not fit on a GPU. */
static bool is_crowded_out(const struct rig *rig, const struct trial *large)
{
    for (uint32_t i = 1; large->number % 2 == 1 && i < sweep(rig)->trials.len; i += 2) {
        const struct attempt *other = trial(rig, i)->live;
        if (other != nullptr && other != large->live
            && other->gpu_mask == large->live->gpu_mask) {
            return true;
        }
    }
    return false;
}

/* Each attempt takes a random time, and those that fail take less. */
static void run_in_random_order(struct rig *rig, uint64_t seed)
{
    struct rng rng = rng_stream(seed, 0, str_from("ends"), RNG_TEST);
    struct {
        uint32_t attempt;
        bool is_crowded_out;
        double ends_at;
    } plans[8 * SEARCHED] = {};
    for (double now = 0; sweep(rig)->live > 0;) {
        const struct trial *next = nullptr;
        assert_true(sweep(rig)->trials.len <= ARRAY_LEN(plans));
        for (uint32_t i = 0; i < sweep(rig)->trials.len; i++) {
            const struct attempt *live = trial(rig, i)->live;
            if (live != nullptr && plans[i].attempt != live->number) {
                plans[i].attempt = live->number;
                plans[i].is_crowded_out = is_crowded_out(rig, live->trial);
                bool fails = plans[i].is_crowded_out || live->gpu_mask == BROKEN;
                plans[i].ends_at = now + 1 + 2 * rng_uniform(&rng) + (fails ? 0 : 1);
            }
            if (live != nullptr
                && (next == nullptr
                    || plans[i].ends_at < plans[next->number].ends_at)) {
                next = live->trial;
            }
        }
        ASSERT(next != nullptr && next->live != nullptr);
        now = plans[next->number].ends_at;
        if (next->live->gpu_mask == BROKEN) {
            fail_with(rig, next, (struct rec_ended){});
        } else if (plans[next->number].is_crowded_out) {
            fail_with(rig, next, no_memory);
        } else {
            succeed(rig, next);
        }
    }
}

static void test_a_broken_gpu_changes_no_search(void **)
{
    static const char *const files[] = { HEAD("1") "budget: {trials: 12}\n",
                                         HEAD("0.5") "budget: {trials: 12}\n" };
    for (uint64_t seed = 0; seed < 400; seed++) {
        struct rig rig;
        rig_init(&rig);
        connect_agent(&rig, 8, 0xf, seed / 2 % 2);
        rig_submit(&rig, files[seed % 2]);
        run_in_random_order(&rig, seed);
        for (uint32_t i = 0; i < SEARCHED; i++) {
            assert_int_equal(trial(&rig, i)->state, TRIAL_FINISHED);
        }
        rig_fini(&rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_blame_table),
        cmocka_unit_test(test_broken_gpus_lose_no_point),
        cmocka_unit_test(test_a_bug_pauses_without_extra_attempts),
        cmocka_unit_test(test_a_faulty_gpu_gets_a_probe),
        cmocka_unit_test(test_large_batches_fail_first),
        cmocka_unit_test(test_results_offset_large_batches),
        cmocka_unit_test(test_busy_gpus_are_not_used),
        cmocka_unit_test(test_a_trial_waits_for_a_free_gpu),
        cmocka_unit_test(test_more_room_ends_a_wait),
        cmocka_unit_test(test_full_gpus_do_not_use_up_a_search),
        cmocka_unit_test(test_the_only_free_gpu_is_broken),
        cmocka_unit_test(test_the_wait_has_a_limit),
        cmocka_unit_test(test_fractions_use_idle_gpus_first),
        cmocka_unit_test(test_a_crowded_trial_runs_alone),
        cmocka_unit_test(test_any_failure_on_a_shared_gpu_is_hidden),
        cmocka_unit_test(test_a_diverged_trial_does_not_run_again),
        cmocka_unit_test(test_a_large_trial_tries_the_largest_gpu),
        cmocka_unit_test(test_an_exclusive_gpu_is_not_shared),
        cmocka_unit_test(test_a_substituted_gpu_gets_the_blame),
        cmocka_unit_test(test_a_broken_gpu_uses_no_budget),
        cmocka_unit_test(test_a_broken_gpu_changes_no_search),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
