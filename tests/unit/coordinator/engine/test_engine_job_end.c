/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_job_end.c – the reason for a job's end reaches its trials. */
#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space: {n: {int: [0, 100000]}}\nbudget: {trials: 1}\n"
#define OOM "oom: over 128 MB"

struct site {
    struct rig rig;
    size_t answered;
    uint32_t job; /* the newest, which is also its agent's peer */
    struct attempt_key key;
};

static const struct trial *first_trial(const struct site *site)
{
    return engine_trial(site->rig.engine, (struct attempt_key){ .sweep = 1 });
}

static bool has_job(const struct site *site, uint32_t number)
{
    return pools_job(&site->rig.engine->pools, number, NULL) != NULL;
}

/* For one tick. With a reason, the newest job has ended. */
static void serve(struct site *site, const char *reason)
{
    struct rig *rig = &site->rig;
    rig_advance(rig, POOL_TICK_MS);
    for (; site->answered < rig->calls.len; site->answered++) {
        const struct pool_call *call = rig->calls.ptr[site->answered];
        AUTO_FREE char *text =
            call->call == POOL_ASK || reason == NULL
                ? mem_strdup("17\n")
                : mem_printf("w-%u\tended\t17\t%s\n", site->job, reason);
        rig_step(rig, (struct event){ .kind = EV_POOL_SAID,
                                      .as.pool_said = { .pool = call->pool,
                                                        .call = call->call,
                                                        .jobs = call->jobs.ptr,
                                                        .jobs_len = call->jobs.len,
                                                        .ok = true,
                                                        .text = text } });
    }
}

static void begin(struct site *site, const char *sweep)
{
    *site = (struct site){ .job = 0 };
    rig_init(&site->rig);
    rig_step(&site->rig,
             (struct event){ .kind = EV_POOL,
                             .token = 7,
                             .as.pool = { .verb = POOL_VERB_ADD,
                                          .text = "{kind: slurm, max_jobs: 1}" } });
    rig_submit(&site->rig, sweep);
}

static void start_job(struct site *site, uint32_t slots)
{
    char name[POOL_JOB_NAME_SIZE];
    site->job++;
    do {
        serve(site, NULL);
    } while (!has_job(site, site->job));
    pool_job_name(site->rig.engine->home_id, site->job, name);
    rig_step(&site->rig, (struct event){ .kind = EV_HELLO,
                                         .peer = site->job,
                                         .as.hello = { .agent_id = name,
                                                       .host = "node",
                                                       .boot = site->job,
                                                       .job = name,
                                                       .slots = slots,
                                                       .cpus = slots } });
    serve(site, NULL);
    site->key = attempt_key_of(first_trial(site)->live);
    rig_started(&site->rig, site->job, site->key, 1);
}

static void stop_agent(struct site *site, const char *cause)
{
    struct report report = { .key = site->key,
                             .first_seq = 2,
                             .has_ended = true,
                             .cause = cause,
                             .ended = { .end = END_PREEMPTED } };
    rig_step(&site->rig, (struct event){ .kind = EV_HEARTBEAT,
                                         .peer = site->job,
                                         .as.heartbeat.leaving = true });
    rig_step(
        &site->rig,
        (struct event){ .kind = EV_REPORT, .peer = site->job, .as.report = report });
}

static void end_job(struct site *site, const char *reason)
{
    while (has_job(site, site->job)) {
        serve(site, reason);
    }
}

static const char *last_cause(const struct site *site)
{
    const char *cause = NULL;
    for (size_t i = 0; i < site->rig.records.len; i++) {
        const struct record *record = site->rig.records.ptr[i];
        bool is_end = record->kind == REC_ENDED || record->kind == REC_TRIAL_STATE;
        cause = is_end && record->key.trial == 0 ? record->cause : cause;
    }
    return cause;
}

static void test_jobs_until_the_trial_fails(void **)
{
    static const struct {
        const char *run;
        uint32_t slots, jobs;
        bool is_polled_first;
    } cases[] = {
        { "{}", 1, 1, false },
        { "{}", 1, 1, true },
        { "{retry: {oom: 1}}", 1, 2, false },
        { "{}", 2, 3, false },
        { "{checkpoint: {path: /c}, retry: {preempted: 1}}", 2, 2, false },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct site site;
        AUTO_FREE char *text = mem_printf(SWEEP "run: %s\n", cases[i].run);
        begin(&site, text);
        for (uint32_t k = 0; k < cases[i].jobs; k++) {
            start_job(&site, cases[i].slots);
            if (cases[i].is_polled_first) {
                end_job(&site, OOM);
            }
            stop_agent(&site, NULL);
            end_job(&site, OOM);
        }
        assert_non_null(strstr(site.rig.warning, "memory limit: over 128 MB; request"));
        assert_non_null(strstr(last_cause(&site), "run.resources.memory"));
        assert_null(strstr(last_cause(&site), "more often"));
        rig_restart(&site.rig);
        assert_int_equal(first_trial(&site)->state, TRIAL_FAILED);
        if (i == 0) {
            EXPECT(&site.rig, "s", 0,
                   { EXPLAIN_NOT_RETRIED, "not retried", "run.resources.memory" });
        }
        rig_fini(&site.rig);
    }
}

static void test_an_agent_that_is_killed_with_its_job(void **)
{
    struct site site;
    begin(&site, SWEEP);
    while (site.job == 0 || first_trial(&site)->state != TRIAL_FAILED) {
        assert_in_range(site.job, 0, 3);
        start_job(&site, 1);
        rig_step(&site.rig, (struct event){ .kind = EV_PEER_LOST, .peer = site.job });
        end_job(&site, OOM);
        rig_advance(&site.rig, RIG_LEASE_MS);
        /* The attempt is given up when another agent could run the trial. */
        rig_hello(&site.rig, 99, "other", 1, 1);
        rig_step(&site.rig, (struct event){ .kind = EV_BYE, .peer = 99 });
    }
    assert_non_null(strstr(last_cause(&site), "run.resources.memory"));
    rig_fini(&site.rig);
}

static void test_other_ends_fail_no_trial(void **)
{
    static const struct {
        const char *cause, *reason, *warning;
    } cases[] = {
        { NULL, "PREEMPTED", NULL },
        { NULL, "held: no disk", "pool 'slurm': job 17 was held: no disk" },
        /* Slurm also reports the memory of a trial that was killed long before. */
        { "its job reached its time limit", OOM, NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct site site;
        begin(&site, SWEEP);
        start_job(&site, 1);
        stop_agent(&site, cases[i].cause);
        end_job(&site, cases[i].reason);
        assert_int_equal(first_trial(&site)->state, TRIAL_QUEUED);
        assert_string_equal(text_or(site.rig.warning, ""),
                            text_or(cases[i].warning, ""));
        rig_fini(&site.rig);
    }
}

static void test_a_hold_is_explained(void **)
{
    for (int is_polled_first = 0; is_polled_first < 2; is_polled_first++) {
        struct site site;
        begin(&site, SWEEP "run: {retry: {preempted: 1}}\n");
        start_job(&site, 1);
        if (is_polled_first) {
            end_job(&site, "held: no disk");
        }
        stop_agent(&site, nullptr);
        end_job(&site, "held: no disk");
        start_job(&site, 1);
        EXPECT(&site.rig, "s", 0, { EXPLAIN_RUNNING, "attempt 2", nullptr },
               { EXPLAIN_JOBS, "its job was held: no disk", nullptr });
        stop_agent(&site, nullptr);
        assert_int_equal(first_trial(&site)->state, TRIAL_FAILED);
        assert_non_null(strstr(last_cause(&site), "its job was held: no disk"));
        rig_fini(&site.rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_jobs_until_the_trial_fails),
                                        TEST(test_an_agent_that_is_killed_with_its_job),
                                        TEST(test_a_hold_is_explained),
                                        TEST(test_other_ends_fail_no_trial) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
