/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_interruption.c – what is reported when a job starts or ends. */
#include "coordinator/engine/engine_state.h"
#include "core/cause.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 9]}\nbudget: {trials: 1}\npools: slurm\n"
#define ATTEMPT ((struct attempt_key){ .sweep = 1, .attempt = 1 })

static void respond(struct rig *rig, const struct pool_call *call, const char *text)
{
    rig_step(rig, (struct event){ .kind = EV_POOL_SAID,
                                  .as.pool_said = { .pool = call->pool,
                                                    .call = call->call,
                                                    .jobs = call->jobs.ptr,
                                                    .jobs_len = call->jobs.len,
                                                    .ok = true,
                                                    .text = text } });
}

static void submit_job(struct rig *rig)
{
    rig_init(rig);
    rig_submit(rig, SWEEP);
    rig_advance(rig, POOL_TICK_MS);
    respond(rig, rig->calls.ptr[0], "17\n");
}

static void start_in_job(struct rig *rig)
{
    submit_job(rig);
    rig_step(rig, (struct event){ .kind = EV_HELLO,
                                  .peer = 1,
                                  .as.hello = { .agent_id = "a",
                                                .host = "node",
                                                .boot = 1,
                                                .job = "winnow-00000000-1",
                                                .slots = 1,
                                                .cpus = 1 } });
    rig_started(rig, 1, ATTEMPT, 1);
}

static void test_a_job_that_does_not_connect(void **)
{
    struct rig rig;
    size_t answered = 1;
    submit_job(&rig);
    for (int seconds = 1; seconds <= 70; seconds++) {
        for (; answered < rig.calls.len; answered++) {
            respond(&rig, rig.calls.ptr[answered], "winnow-00000000-1\truns\t17\n");
        }
        rig_advance(&rig, 1000);
        if (seconds == 30) {
            EXPECT(&rig, "s", OF_SWEEP, { EXPLAIN_JOBS, "is starting", NULL });
        }
    }
    EXPECT(&rig, "s", OF_SWEEP, { EXPLAIN_JOBS, "running, but not connected", NULL });
    rig_fini(&rig);
}

static void test_interruptions_are_reported(void **)
{
    const struct {
        enum attempt_end end;
        const char *cause, *event;
    } cases[] = {
        { END_PREEMPTED, cause_text(CAUSE_JOB_PREEMPTED), "was preempted" },
        { END_PREEMPTED, cause_text(CAUSE_JOB_TIME_LIMIT), "reached its time limit" },
        { END_PREEMPTED, "the agent shut down", "was preempted or cancelled" },
        { END_LOST, cause_text(CAUSE_NO_SPACE), NULL },
        { END_CANCELLED, NULL, NULL },
        { END_FAILED, NULL, NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig rig;
        start_in_job(&rig);
        struct report report = { .key = ATTEMPT,
                                 .first_seq = 2,
                                 .has_ended = true,
                                 .cause = cases[i].cause,
                                 .ended = { .end = cases[i].end, .start_ms = 1 } };
        rig_step(&rig,
                 (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = report });
        AUTO_FREE char *line = mem_printf("trial 0 of 's': job 17 %s; starts again",
                                          text_or(cases[i].event, ""));
        assert_string_equal(text_or(rig.notice, ""),
                            cases[i].event != NULL ? line : "");
        rig_fini(&rig);
    }
}

static void test_a_lost_job_is_reported(void **)
{
    struct rig rig;
    start_in_job(&rig);
    rig_step(&rig, (struct event){ .kind = EV_BYE, .peer = 1 });
    assert_string_equal(rig.notice, "trial 0 of 's': job 17 was lost; starts again");
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_job_that_does_not_connect),
        TEST(test_interruptions_are_reported),
        TEST(test_a_lost_job_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
