/* SPDX-License-Identifier: Apache-2.0 */
/* test_core_prepare.c – attempts that wait for their project, and what becomes of them
 * when it cannot be had. */
#include "tests/unit/agent/rig.h"

/* Sweep 1 needs to be prepared; a second revision too. */
static void begin(struct rig *rig, uint32_t slots)
{
    rig_init(rig, slots);
    rig_ready(rig);
    for (uint32_t revision = 1; revision <= 2; revision++) {
        rig_step(rig, (struct agent_event){ .kind = AGENT_EV_SWEEP,
                                            .as.sweep = { .sweep = 1,
                                                          .revision = revision,
                                                          .grace_ms = 10000,
                                                          .time_limit_ms = 60000,
                                                          .prepare = true } });
    }
}

static void news_of(struct rig *rig,
                    uint32_t revision,
                    enum agent_preparation what,
                    const char *cause)
{
    rig_step(rig, (struct agent_event){ .kind = AGENT_EV_PREPARATION,
                                        .as.preparation = { .sweep = 1,
                                                            .revision = revision,
                                                            .what = what,
                                                            .cause = cause } });
}

static void news(struct rig *rig, enum agent_preparation what)
{
    news_of(rig, 1, what, "no such project");
}

/* How the attempt of that trial ended in the last step. */
static const struct report *end_of(const struct rig *rig, uint32_t trial)
{
    for (size_t i = 0; i < rig->fx.items.len; i++) {
        const struct agent_effect *effect = &rig->fx.items.ptr[i];
        if (effect->kind == AGENT_FX_SPOOL_APPEND
            && effect->as.report->said.key.trial == trial) {
            assert_true(effect->as.report->said.has_ended);
            return &effect->as.report->said;
        }
    }
    fail_msg("trial %u did not end", trial);
    return NULL;
}

static void test_attempts_wait_in_their_slots_and_start_when_ready(void **)
{
    struct rig rig;
    begin(&rig, 2);
    assert_int_equal(rig_assign(&rig, 1, 0), 0);
    assert_int_equal(rig_get(&rig, AGENT_FX_PREPARE)->key.trial, 0);
    assert_int_equal(rig_assign(&rig, 1, 1), 0);
    assert_int_equal(rig_count(&rig, AGENT_FX_PREPARE), 1);
    rig_assign(&rig, 1, 2); /* no slot: it waits for one first */
    assert_int_equal(rig_count(&rig, AGENT_FX_PREPARE), 0);
    rig_sleep(&rig, 3600 * MS_PER_S); /* the time limit is the program's */
    assert_int_equal(rig_count(&rig, AGENT_FX_SPOOL_APPEND), 0);
    news(&rig, AGENT_PREPARATION_READY);
    assert_int_equal(rig_count(&rig, AGENT_FX_START), 2);
    uint64_t first = rig_get(&rig, AGENT_FX_START)->serial;
    rig_started(&rig, first);
    rig_exit(&rig, first, 0);
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->key.trial, 2); /* at once */
    assert_int_equal(rig_count(&rig, AGENT_FX_PREPARE), 0);
    rig_fini(&rig);
}

static void test_what_was_let_go_is_prepared_again(void **)
{
    struct rig rig;
    begin(&rig, 1);
    rig_assign(&rig, 1, 0);
    news(&rig, AGENT_PREPARATION_READY);
    rig_exit(&rig, rig_get(&rig, AGENT_FX_START)->serial, 0);
    news(&rig, AGENT_PREPARATION_GONE);
    assert_int_equal(rig_assign(&rig, 1, 1), 0);
    assert_int_equal(rig_count(&rig, AGENT_FX_PREPARE), 1);
    rig_fini(&rig);
}

static void test_a_stop_ends_the_wait(void **)
{
    struct rig rig;
    begin(&rig, 1);
    rig_assign(&rig, 1, 0);
    uint64_t serial = rig_get(&rig, AGENT_FX_PREPARE)->serial;
    rig_assign(&rig, 1, 1);
    rig_stop(&rig, 1, 0, STOP_CANCELLED);
    assert_int_equal(end_of(&rig, 0)->ended.end, END_CANCELLED);
    assert_false(end_of(&rig, 0)->ended.unprepared);
    assert_int_equal(rig_get(&rig, AGENT_FX_LEAVE)->serial, serial);
    assert_int_equal(rig_count(&rig, AGENT_FX_TERM), 0);
    assert_int_equal(rig_get(&rig, AGENT_FX_PREPARE)->key.trial, 1);
    rig_recall(&rig, 1, 1); /* its program does not run, so it may be called back */
    assert_int_equal(end_of(&rig, 1)->ended.end, END_CANCELLED);
    news(&rig, AGENT_PREPARATION_READY);
    assert_int_equal(rig.fx.items.len, 0);
    rig_fini(&rig);
}

static void test_a_drain_does_not_wait_for_it(void **)
{
    struct rig rig;
    begin(&rig, 1);
    rig_assign(&rig, 1, 0);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_SHUTDOWN });
    assert_int_equal(end_of(&rig, 0)->ended.end, END_PREEMPTED);
    rig_ack(&rig, 1, 0, 1);
    assert_int_equal(rig_count(&rig, AGENT_FX_EXIT), 1);
    rig_fini(&rig);
}

static void test_it_goes_on_without_the_coordinator(void **)
{
    struct rig rig;
    begin(&rig, 1);
    rig_assign(&rig, 1, 0);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_DOWN });
    news(&rig, AGENT_PREPARATION_READY);
    assert_int_equal(rig_count(&rig, AGENT_FX_START), 1);
    rig_fini(&rig);
}

static void test_one_attempt_tells_of_a_failure(void **)
{
    struct rig rig;
    begin(&rig, 2);
    rig_assign(&rig, 1, 0);
    rig_assign(&rig, 1, 1);
    rig_assign(&rig, 1, 2);
    rig_prefetch(&rig, 1, 3);
    news(&rig, AGENT_PREPARATION_FAILED);
    assert_int_equal(end_of(&rig, 0)->ended.end, END_FAILED);
    assert_string_equal(end_of(&rig, 0)->cause, "no such project");
    for (uint32_t trial = 0; trial < 4; trial++) {
        assert_true(end_of(&rig, trial)->ended.unprepared);
        assert_int_equal(end_of(&rig, trial)->ended.end,
                         trial == 0 ? END_FAILED : END_CANCELLED);
    }
    /* It is told before the others are given back: they must not come again. */
    assert_int_equal(rig_get(&rig, AGENT_FX_SPOOL_APPEND)->as.report->said.key.trial,
                     0);
    assert_int_equal(rig_count(&rig, AGENT_FX_PREPARE), 0);

    /* Given out before the coordinator heard of it. */
    rig_assign(&rig, 1, 4);
    news(&rig, AGENT_PREPARATION_FAILED);
    assert_int_equal(end_of(&rig, 4)->ended.end, END_CANCELLED);

    /* It knows now and tries again. */
    rig_ack(&rig, 1, 0, 1);
    rig_assign(&rig, 1, 5);
    news(&rig, AGENT_PREPARATION_FAILED);
    assert_int_equal(end_of(&rig, 5)->ended.end, END_FAILED);
    rig_fini(&rig);
}

/* The next revision may have another project. */
static void test_revisions_are_prepared_apart(void **)
{
    static const double x[2] = {};
    struct rig rig;
    begin(&rig, 2);
    rig_assign(&rig, 1, 0);
    struct agent_event event = {
        .kind = AGENT_EV_ASSIGN,
        .as.assign = { .key = rig_key(1, 1), .x = x, .x_len = 2, .revision = 2 }
    };
    rig_step(&rig, event);
    assert_int_equal(rig_get(&rig, AGENT_FX_PREPARE)->as.prepare.revision, 2);
    news(&rig, AGENT_PREPARATION_FAILED);
    assert_int_equal(rig_count(&rig, AGENT_FX_SPOOL_APPEND), 1);
    news_of(&rig, 2, AGENT_PREPARATION_READY, NULL);
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->key.trial, 1);
    rig_fini(&rig);
}

/* A file that cannot be used here is a failed preparation too. */
static void test_an_unusable_file_fails_one_attempt(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    rig_step(&rig,
             (struct agent_event){
                 .kind = AGENT_EV_SWEEP,
                 .as.sweep = { .sweep = 1, .revision = 1, .error = "bad file" } });
    rig_assign(&rig, 1, 0);
    assert_int_equal(end_of(&rig, 0)->ended.end, END_FAILED);
    assert_string_equal(end_of(&rig, 0)->cause, "bad file");
    rig_assign(&rig, 1, 1);
    assert_int_equal(end_of(&rig, 1)->ended.end, END_CANCELLED);
    rig_fini(&rig);
}

/* What is ready belongs to the other home's sweep of that number. */
static void test_another_home_is_prepared_anew(void **)
{
    struct rig rig;
    begin(&rig, 1);
    rig_assign(&rig, 1, 0);
    news(&rig, AGENT_PREPARATION_READY);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_DOWN });
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_UP });
    rig_welcome(&rig, "home-2", NULL, 0);
    rig_assign(&rig, 1, 1);
    rig_exit_termed(&rig, 1);
    assert_int_equal(rig_count(&rig, AGENT_FX_START), 0);
    assert_int_equal(rig_count(&rig, AGENT_FX_PREPARE), 1);
    rig_fini(&rig);
}

/* Scratch file systems are cleaned while agents run. */
static void test_what_is_gone_is_prepared_again(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    rig_step(&rig, (struct agent_event){
                       .kind = AGENT_EV_SWEEP,
                       .as.sweep = { .sweep = 1, .revision = 1, .prepare = true } });
    struct agent_event ready = { .kind = AGENT_EV_PREPARATION };
    ready.as.preparation = (struct agent_ev_preparation){
        .sweep = 1, .revision = 1, .what = AGENT_PREPARATION_READY
    };
    rig_assign(&rig, 1, 0);
    uint64_t serial = rig_get(&rig, AGENT_FX_PREPARE)->serial;
    rig_step(&rig, ready);
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->serial, serial);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_EXEC_FAILED,
                                         .serial = serial,
                                         .as.exec_failed.gone = true });
    assert_int_equal(rig_count(&rig, AGENT_FX_SPOOL_APPEND), 0);
    assert_int_equal(rig_get(&rig, AGENT_FX_PREPARE)->serial, serial);
    rig_step(&rig, ready);
    assert_int_equal(rig_get(&rig, AGENT_FX_START)->serial, serial);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_attempts_wait_in_their_slots_and_start_when_ready),
        TEST(test_what_was_let_go_is_prepared_again),
        TEST(test_what_is_gone_is_prepared_again),
        TEST(test_a_stop_ends_the_wait),
        TEST(test_a_drain_does_not_wait_for_it),
        TEST(test_it_goes_on_without_the_coordinator),
        TEST(test_one_attempt_tells_of_a_failure),
        TEST(test_revisions_are_prepared_apart),
        TEST(test_an_unusable_file_fails_one_attempt),
        TEST(test_another_home_is_prepared_anew),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
