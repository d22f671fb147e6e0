/* SPDX-License-Identifier: Apache-2.0 */
/* test_core_attempt.c – slots, prefetch, stops, time limits, how ends are named. */
#include "tests/unit/agent/rig.h"

#include <string.h>

static void test_slots_cap_what_runs(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    uint64_t first = rig_assign(&rig, 1, 0);
    assert_int_not_equal(first, 0);
    const struct agent_fx_start *start = &rig_get(&rig, AGENT_FX_START)->as.start;
    assert_int_equal(start->x_len, 2);
    assert_near(start->x[1], 2.5, 0);
    assert_int_equal(start->gpu_mask, 4);
    assert_int_not_equal(rig_assign(&rig, 1, 1), 0);
    assert_int_equal(rig_assign(&rig, 1, 2), 0);
    rig_exit(&rig, first, 0);
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->key.trial, 2);
    rig_fini(&rig);
}

static void test_repeated_assignment_starts_nothing(void **)
{
    struct rig rig;
    rig_init(&rig, 4);
    rig_ready(&rig);
    uint64_t serial = rig_assign(&rig, 1, 0);
    assert_int_equal(rig_assign(&rig, 1, 0), 0);
    rig_exit(&rig, serial, 0);
    assert_int_equal(rig_assign(&rig, 1, 0), 0);
    rig_ack(&rig, 1, 0, 1);
    assert_int_equal(rig_count(&rig, AGENT_FX_FORGET), 1);
    assert_int_equal(rig_assign(&rig, 1, 0), 0); /* even after it was forgotten */
    rig_fini(&rig);
}

static void test_prefetched_starts_only_in_place_of_its_own_sweep(void **)
{
    struct rig rig;
    rig_init(&rig, 3);
    rig_ready(&rig);
    rig_sweep(&rig, 2, 0);
    uint64_t one = rig_assign(&rig, 1, 0);
    uint64_t two = rig_assign(&rig, 2, 0);
    assert_int_equal(rig_prefetch(&rig, 1, 1), 0); /* though a slot is free */
    rig_exit(&rig, two, 0);
    assert_int_equal(rig_count(&rig, AGENT_FX_START), 0);
    rig_exit(&rig, one, 0);
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->key.trial, 1);
    /* It gets no GPUs from its predecessor, whose file was edited to need some. */
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->as.start.gpu_mask, 0);
    rig_fini(&rig);
}

static void test_prefetched_that_crosses_the_end_takes_the_open_place(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    uint64_t one = rig_assign(&rig, 1, 0);
    rig_assign(&rig, 1, 9);
    rig_exit(&rig, one, 0);
    assert_int_not_equal(rig_prefetch(&rig, 1, 1), 0);
    assert_int_equal(rig_prefetch(&rig, 1, 2), 0); /* the place is taken */
    rig_fini(&rig);
}

/* The end went out over an earlier connection and its acknowledgement was lost with it:
 * the coordinator has given the place away already. */
static void test_verdict_on_an_ended_attempt_closes_its_place(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    uint64_t first = rig_assign(&rig, 1, 0);
    rig_started(&rig, first);
    rig_exit(&rig, first, 0);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_DOWN });
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_UP });
    struct verdict verdict = { .key = rig_key(1, 0), .verdict = VERDICT_STOP };
    rig_welcome(&rig, "home-1", &verdict, 1);
    assert_int_not_equal(rig_assign(&rig, 1, 1), 0); /* given the place */
    assert_int_equal(rig_prefetch(&rig, 1, 2), 0);   /* so there is none for this one */
    rig_fini(&rig);
}

/* A superseded attempt that is still being stopped has no place to hand over. */
static void test_superseded_hands_over_nothing(void **)
{
    struct rig rig;
    rig_init(&rig, 3);
    rig_ready(&rig);
    uint64_t old = rig_assign(&rig, 1, 0);
    rig_started(&rig, old);
    rig_stop(&rig, 1, 0, STOP_PRUNED); /* it may be on its way out already */
    rig_stop(&rig, 1, 0, STOP_FENCED);
    assert_int_not_equal(rig_assign(&rig, 1, 1), 0);
    assert_int_equal(rig_prefetch(&rig, 1, 2), 0);
    rig_exit_termed(&rig, old);
    assert_int_equal(rig_count(&rig, AGENT_FX_START), 0);
    assert_int_equal(rig_prefetch(&rig, 1, 3), 0);
    rig_fini(&rig);
}

/* The coordinator gives the devices of an attempt it has given up to the next one,
 * while the old program may still be at work on them. */
static void test_devices_in_use_are_waited_for(void **)
{
    struct rig rig;
    rig_init(&rig, 3);
    rig_ready(&rig);
    rig_sweep(&rig, 2, 0);
    uint64_t old = rig_assign(&rig, 1, 0); /* on device 2 */
    rig_started(&rig, old);
    rig_stop(&rig, 1, 0, STOP_FENCED);
    assert_int_equal(rig_assign(&rig, 2, 0), 0);     /* on device 2 too */
    assert_int_not_equal(rig_assign(&rig, 1, 1), 0); /* on none: passes by */
    rig_exit_termed(&rig, old);
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->key.sweep, 2);
    rig_fini(&rig);
}

/* An assignment itself says that older attempts of its trial were given up. */
static void test_newer_attempt_supersedes_the_older_one(void **)
{
    static const double x[2] = {};
    struct rig rig;
    rig_init(&rig, 3);
    rig_ready(&rig);
    uint64_t old = rig_assign(&rig, 1, 1);
    rig_started(&rig, old);
    struct agent_event event = {
        .kind = AGENT_EV_ASSIGN,
        .as.assign = { .key = rig_key(1, 1), .x = x, .x_len = 2, .revision = 1 }
    };
    event.as.assign.key.attempt = 2;
    rig_step(&rig, event);
    assert_int_equal(rig_get(&rig, AGENT_FX_TERM)->serial, old);
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->key.attempt, 2);
    assert_int_equal(rig_prefetch(&rig, 1, 2), 0);
    rig_exit_termed(&rig, old);
    assert_int_equal(rig_count(&rig, AGENT_FX_START), 0); /* it leaves no place */
    rig_fini(&rig);
}

static void test_acknowledged_end_closes_the_place(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    uint64_t one = rig_assign(&rig, 1, 0);
    rig_assign(&rig, 1, 9);
    rig_exit(&rig, one, 0);
    rig_ack(&rig, 1, 0, 1);
    assert_int_equal(rig_prefetch(&rig, 1, 1), 0);
    rig_fini(&rig);
}

static void test_prefetched_starts_when_nothing_runs(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    assert_int_not_equal(rig_prefetch(&rig, 1, 0), 0);
    assert_int_equal(rig_prefetch(&rig, 1, 1), 0);
    rig_fini(&rig);
}

static void test_recall_only_of_unstarted(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    uint64_t running = rig_assign(&rig, 1, 0);
    rig_prefetch(&rig, 1, 1);
    rig_recall(&rig, 1, 0);
    assert_int_equal(rig.fx.items.len, 0);
    rig_recall(&rig, 1, 1);
    const struct report *report = rig_report(&rig);
    assert_int_equal(report->first_seq, 1);
    assert_false(report->has_started);
    assert_int_equal(report->ended.end, END_CANCELLED);
    assert_string_equal(report->cause, "recalled before it started");
    rig_exit(&rig, running, 0);
    assert_int_equal(rig_count(&rig, AGENT_FX_START), 0);
    rig_fini(&rig);
}

static void test_stop_of_an_unknown_attempt_is_ignored(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    rig_stop(&rig, 1, 77, STOP_CANCELLED);
    assert_int_equal(rig.fx.items.len, 0);
    rig_fini(&rig);
}

static void test_stop_is_one_term_and_a_late_kill(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    uint64_t serial = rig_assign(&rig, 1, 0);
    rig_started(&rig, serial);
    rig_sleep(&rig, AGENT_STARTED_LINGER_MS);
    rig_ack(&rig, 1, 0, 1);
    rig_stop(&rig, 1, 0, STOP_PRUNED);
    assert_int_equal(rig_get(&rig, AGENT_FX_TERM)->as.term.grace_ms, 10000);
    rig_stop(&rig, 1, 0, STOP_CANCELLED); /* the first reason stays */
    assert_int_equal(rig.fx.items.len, 0);
    rig_sleep(&rig, 10000);
    assert_int_equal(rig_count(&rig, AGENT_FX_KILL), 0);
    rig_sleep(&rig, AGENT_KILL_SLACK_MS);
    assert_int_equal(rig_get(&rig, AGENT_FX_KILL)->serial, serial);
    rig_exit_termed(&rig, serial);
    assert_int_equal(rig_report(&rig)->ended.end, END_PRUNED);
    rig_fini(&rig);
}

static void test_program_that_ended_before_the_term_keeps_its_own_end(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    uint64_t serial = rig_assign(&rig, 1, 0);
    rig_started(&rig, serial);
    rig_stop(&rig, 1, 0, STOP_PRUNED);
    rig_exit(&rig, serial, 0);
    assert_int_equal(rig_report(&rig)->ended.end, END_EXITED);
    rig_fini(&rig);
}

static void test_time_limit_ends_timeout(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    rig_sweep(&rig, 1, 60000);
    uint64_t serial = rig_assign(&rig, 1, 0);
    rig_sleep(&rig, 5000);
    rig_started(&rig, serial); /* the limit counts from here */
    rig_sleep(&rig, AGENT_STARTED_LINGER_MS);
    rig_ack(&rig, 1, 0, 1);
    rig_sleep(&rig, 59900);
    assert_int_equal(rig_count(&rig, AGENT_FX_TERM), 0);
    rig_sleep(&rig, 100);
    assert_int_equal(rig_count(&rig, AGENT_FX_TERM), 1);
    rig_exit_termed(&rig, serial);
    assert_int_equal(rig_report(&rig)->ended.end, END_TIMEOUT);
    assert_string_equal(rig_report(&rig)->cause, "time limit of 1m exceeded");
    rig_fini(&rig);
}

struct exit_case {
    struct agent_ev_exited ev;
    uint64_t memory; /* that was asked for */
    enum attempt_end end;
    const char *cause;
};

static const struct exit_case exit_cases[] = {
    { { .ended.exit_status = 0 }, 0, END_EXITED, NULL },
    { { .ended.exit_status = 3 }, 0, END_FAILED, "exit status 3" },
    { { .ended.exit_status = -1, .ended.signal = 11 },
      0,
      END_FAILED,
      "killed by signal 11 (SIGSEGV)" },
    { { .ended.exit_status = -1, .ended.signal = 40 },
      0,
      END_FAILED,
      "killed by signal 40" },
    { { .ended.exit_status = -1, .ended.signal = 9 },
      1,
      END_OOM,
      "killed by signal 9 (SIGKILL), most likely out of memory; it held 0B" },
    { { .ended.exit_status = -1, .ended.signal = 9 },
      0,
      END_FAILED,
      "killed by signal 9 (SIGKILL), not by winnow: perhaps out of memory" },
    { { .ended.exit_status = -1, .ended.signal = 9, .memory = AGENT_MEMORY_FINE },
      1,
      END_FAILED,
      "killed by signal 9 (SIGKILL), not by winnow" },
    { { .ended.exit_status = -1,
        .ended.signal = 9,
        .memory = AGENT_MEMORY_MACHINE,
        .ended.max_rss_bytes = 3u << 30 },
      0,
      END_OOM,
      "out of memory: the machine had no more, and the kernel killed it; it held "
      "3GiB" },
    { { .ended.exit_status = -1,
        .ended.signal = 9,
        .kill_sent = true,
        .memory = AGENT_MEMORY_LIMIT,
        .ended.max_rss_bytes = 3u << 30 },
      1u << 30,
      END_OOM,
      "out of memory: it held 3GiB, run.resources.memory is 1GiB" },
    /* A worker was killed, and its parent gave up. */
    { { .ended.exit_status = 1,
        .memory = AGENT_MEMORY_LIMIT,
        .ended.max_rss_bytes = 5 },
      1u << 30,
      END_OOM,
      "out of memory: it needed more than 1GiB, its run.resources.memory" },
    { { .ended.exit_status = 0, .memory = AGENT_MEMORY_LIMIT }, 1, END_EXITED, NULL },
    { { .ended.exit_status = 2, .memory = AGENT_MEMORY_MACHINE },
      1,
      END_FAILED,
      "exit status 2" },
};

static void test_how_exits_are_named(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(exit_cases); i++) {
        struct rig rig;
        rig_init(&rig, 1);
        rig_ready(&rig);
        rig_step(&rig, (struct agent_event){
                           .kind = AGENT_EV_SWEEP,
                           .as.sweep = { .sweep = 1,
                                         .revision = 1,
                                         .resources = { .memory_bytes =
                                                            exit_cases[i].memory } } });
        uint64_t serial = rig_assign(&rig, 1, 0);
        rig_started(&rig, serial);
        rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_EXITED,
                                             .serial = serial,
                                             .as.exited = exit_cases[i].ev });
        if (rig_count(&rig, AGENT_FX_SPOOL_APPEND) == 0) { /* not believed at once */
            rig_sleep(&rig, AGENT_EXIT_GRACE_MS);
        }
        const struct rec_ended *ended = &rig_report(&rig)->ended;
        assert_int_equal(ended->end, exit_cases[i].end);
        if (exit_cases[i].cause == NULL) {
            assert_null(rig_report(&rig)->cause);
        } else {
            assert_string_equal(rig_report(&rig)->cause, exit_cases[i].cause);
        }
        rig_fini(&rig);
    }
}

/* Events of an end that a signal to the whole job explains, or may explain. */
static const struct agent_ev_exited job_ends[] = {
    { .ended.exit_status = -1, .ended.signal = 15, .signalled = true },
    { .ended.exit_status = 0, .signalled = true },
    { .ended.exit_status = -1, .ended.signal = 9 },
    { .unknown = true },
};

static void test_end_with_its_job_is_preempted(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(job_ends); i++) {
        struct rig rig;
        rig_init(&rig, 1);
        rig_ready(&rig);
        uint64_t serial = rig_assign(&rig, 1, 0);
        rig_started(&rig, serial);
        rig_assign(&rig, 1, 1);
        rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_EXITED,
                                             .serial = serial,
                                             .as.exited = job_ends[i] });
        assert_int_equal(rig_count(&rig, AGENT_FX_SPOOL_APPEND), 0);
        assert_int_equal(rig_count(&rig, AGENT_FX_START), 0); /* only to be ended too */
        rig_sleep(&rig, AGENT_EXIT_GRACE_MS / 2);
        rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_SHUTDOWN,
                                             .as.shutdown_now = true });
        assert_int_equal(rig_count(&rig, AGENT_FX_SPOOL_APPEND), 2);
        for (size_t k = 0; k < rig.fx.items.len; k++) {
            const struct agent_effect *effect = &rig.fx.items.ptr[k];
            if (effect->kind == AGENT_FX_SPOOL_APPEND) {
                assert_int_equal(effect->as.report->said.ended.end, END_PREEMPTED);
                assert_true(!job_ends[i].unknown
                            || effect->as.report->said.ended.exit_status == -1);
            }
        }
        assert_int_equal(rig_count(&rig, AGENT_FX_START), 0);
        rig_fini(&rig);
    }
}

static void test_killed_program_failed_when_its_agent_goes_on(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    uint64_t serial = rig_assign(&rig, 1, 0);
    rig_started(&rig, serial);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_EXITED,
                                         .serial = serial,
                                         .as.exited = job_ends[2] });
    rig_sleep(&rig, AGENT_EXIT_GRACE_MS);
    assert_int_equal(rig_report(&rig)->ended.end, END_FAILED);
    rig_fini(&rig);
}

static void test_what_cannot_start_fails_with_its_cause(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    uint64_t serial = rig_assign(&rig, 1, 0);
    rig_assign(&rig, 1, 1);
    rig_step(&rig, (struct agent_event){
                       .kind = AGENT_EV_EXEC_FAILED,
                       .serial = serial,
                       .as.exec_failed = { .cause = "cannot execute 'foo'" } });
    assert_int_equal(rig_report(&rig)->ended.end, END_FAILED);
    assert_false(rig_report(&rig)->has_started);
    assert_string_equal(rig_report(&rig)->cause, "cannot execute 'foo'");
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->key.trial, 1);
    rig_fini(&rig);
}

static void test_unreadable_sweep_fails_its_attempts_not_others(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    rig_step(&rig,
             (struct agent_event){ .kind = AGENT_EV_SWEEP,
                                   .as.sweep = { .sweep = 2,
                                                 .revision = 1,
                                                 .error = "cannot see '/project'" } });
    assert_int_equal(rig_assign(&rig, 2, 0), 0);
    assert_int_equal(rig_report(&rig)->ended.end, END_FAILED);
    assert_string_equal(rig_report(&rig)->cause, "cannot see '/project'");
    assert_int_equal(rig_assign(&rig, 3, 0), 0); /* no file was sent */
    assert_int_equal(rig_report(&rig)->ended.end, END_LOST);
    assert_int_not_equal(rig_assign(&rig, 1, 0), 0);
    rig_fini(&rig);
}

/* An edited sweep still has attempts of the file before. */
static void test_each_revision_has_its_own_limits(void **)
{
    static const double x[2] = {};
    struct rig rig;
    rig_init(&rig, 3);
    rig_ready(&rig);
    rig_step(&rig, (struct agent_event){
                       .kind = AGENT_EV_SWEEP,
                       .as.sweep = { .sweep = 1, .revision = 2, .grace_ms = 77 } });
    struct agent_event event = { .kind = AGENT_EV_ASSIGN,
                                 .as.assign = { .x = x, .x_len = 2 } };
    static const int64_t graces[] = { 10000, 77 };
    for (uint32_t i = 0; i < 2; i++) {
        event.as.assign.key = rig_key(1, i);
        event.as.assign.revision = i + 1;
        rig_step(&rig, event);
        assert_int_equal(rig_get(&rig, AGENT_FX_START)->as.start.grace_ms, graces[i]);
        assert_int_equal(rig_get(&rig, AGENT_FX_START)->as.start.revision, i + 1);
    }
    event.as.assign.key = rig_key(1, 2);
    event.as.assign.revision = 3; /* no file was sent */
    rig_step(&rig, event);
    assert_int_equal(rig_report(&rig)->ended.end, END_LOST);
    rig_fini(&rig);
}

static void test_key_out_of_range_is_refused(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    assert_int_equal(rig_assign(&rig, UINT32_MAX, 0), 0);
    assert_int_equal(rig_count(&rig, AGENT_FX_NOTE), 1);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_slots_cap_what_runs),
        TEST(test_repeated_assignment_starts_nothing),
        TEST(test_prefetched_starts_only_in_place_of_its_own_sweep),
        TEST(test_prefetched_that_crosses_the_end_takes_the_open_place),
        TEST(test_verdict_on_an_ended_attempt_closes_its_place),
        TEST(test_superseded_hands_over_nothing),
        TEST(test_devices_in_use_are_waited_for),
        TEST(test_newer_attempt_supersedes_the_older_one),
        TEST(test_acknowledged_end_closes_the_place),
        TEST(test_prefetched_starts_when_nothing_runs),
        TEST(test_recall_only_of_unstarted),
        TEST(test_stop_of_an_unknown_attempt_is_ignored),
        TEST(test_stop_is_one_term_and_a_late_kill),
        TEST(test_program_that_ended_before_the_term_keeps_its_own_end),
        TEST(test_time_limit_ends_timeout),
        TEST(test_how_exits_are_named),
        TEST(test_end_with_its_job_is_preempted),
        TEST(test_killed_program_failed_when_its_agent_goes_on),
        TEST(test_what_cannot_start_fails_with_its_cause),
        TEST(test_unreadable_sweep_fails_its_attempts_not_others),
        TEST(test_each_revision_has_its_own_limits),
        TEST(test_key_out_of_range_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
