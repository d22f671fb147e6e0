/* SPDX-License-Identifier: Apache-2.0 */
/* test_pool_response.c – what answers of a site mean for its jobs. */
#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"
#include "tests/unit/coordinator/pool/pool_rig.h"

static uint32_t begin(struct pool_rig *rig)
{
    pool_rig_init(rig);
    uint32_t pool = pool_rig_add(rig, SLURM(", max_jobs: 12"), 0);
    pool_rig_wait(rig, 20);
    return pool;
}

static void test_lines_of_a_look(void **)
{
    struct pool_rig rig;
    begin(&rig);
    uint32_t first = pool_rig_ask(&rig);
    pool_rig_agent(&rig, first, true, true);
    for (int i = 0; i < 11; i++) {
        pool_rig_ask(&rig);
    }
    /* Not all are told of, some only by half, and 11 is not 1. */
    pool_rig_look(&rig, "winnow-0-11\truns\t88\t\nbanner\n\nwinnow-0-2\twaits\t77\t"
                        "(Resources)\twith a tab\nwinnow-0-3\twaits");
    assert_int_equal(pool_rig_job(&rig, first)->state, JOB_RUNS);
    assert_string_equal(pool_rig_job(&rig, first)->id, "4711");
    assert_int_equal(pool_rig_job(&rig, 11)->state, JOB_RUNS);
    assert_string_equal(pool_rig_job(&rig, 11)->id, "88");
    assert_string_equal(pool_rig_job(&rig, 2)->words, "(Resources)\twith a tab");
    assert_string_equal(pool_rig_job(&rig, 3)->id, "4711");
    assert_null(pool_rig_job(&rig, 3)->words);
    pool_rig_fini(&rig);
}

/* A job that changes its state may be missing from one list. */
static void test_a_job_that_vanishes(void **)
{
    struct pool_rig rig;
    uint32_t pool = begin(&rig);
    uint32_t job = pool_rig_ask(&rig);
    pool_rig_look(&rig, "winnow-0-1\twaits\t1\t\n");
    pool_rig_look(&rig, "");
    pool_rig_look(&rig, "winnow-0-1\twaits\t1\t\n");
    pool_rig_look(&rig, "");
    assert_int_equal(pool_rig_pass(&rig, LONG_MS), POOL_LOOK);
    pool_rig_said(&rig, false, "squeue: error"); /* tells nothing */
    assert_non_null(pool_rig_job(&rig, job));
    pool_rig_look(&rig, "");
    assert_null(pool_rig_job(&rig, job));
    assert_int_equal(pool_rig_pool(&rig, pool)->fails, 1);
    assert_non_null(strstr(pool_rig_pool(&rig, pool)->last_words, "does not know it"));
    pool_rig_fini(&rig);
}

/* The agent knows better than the site's books. */
static void test_an_agent_outlives_a_list(void **)
{
    struct pool_rig rig;
    begin(&rig);
    pool_rig_wait(&rig, 1);
    uint32_t job = pool_rig_ask(&rig);
    pool_rig_agent(&rig, job, true, true);
    pool_rig_wait(&rig, 0);
    for (int i = 0; i < 5; i++) {
        pool_rig_look(&rig, "");
    }
    assert_non_null(pool_rig_job(&rig, job));
    pool_rig_agent(&rig, job, false, false);
    assert_int_equal(pool_rig_next(&rig), POOL_LOOK); /* at once */
    pool_rig_said(&rig, true, "");
    assert_null(pool_rig_job(&rig, job));
    pool_rig_fini(&rig);
}

static void test_jobs_that_end_before_their_agent_speaks(void **)
{
    struct pool_rig rig;
    uint32_t pool = begin(&rig);
    for (unsigned i = 1; i <= POOL_FAILS_FIRST; i++) {
        char line[80];
        uint32_t job = pool_rig_ask(&rig);
        (void)snprintf(line, sizeof line, "winnow-0-%u\tended\t1\tFAILED: no module\n",
                       job);
        pool_rig_look(&rig, line);
        assert_null(pool_rig_job(&rig, job));
        assert_int_equal(pool_rig_pool(&rig, pool)->fails, i);
    }
    assert_int_equal(pool_rig_next(&rig), POOL_STOP);
    assert_string_equal(pool_rig_pool(&rig, pool)->stopped,
                        "ended before its agent came: FAILED: no module");
    pool_rig_fini(&rig);
}

/* They would only be followed by more of their kind. */
static void test_agents_that_get_nothing(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    uint32_t pool = pool_rig_add(&rig, SLURM(", max_jobs: 1"), 0);
    pool_rig_wait(&rig, 1);
    uint32_t job = pool_rig_ask(&rig);
    pool_rig_agent(&rig, job, true, false);
    pool_rig_next(&rig);
    pool_rig_agent(&rig, job, false, false);
    assert_int_equal(pool_rig_pass(&rig, LONG_MS), POOL_LOOK);
    pool_rig_said(&rig, true, "winnow-0-1\tended\t1\tCOMPLETED\n");
    assert_int_equal(pool_rig_pool(&rig, pool)->fails, 1);
    assert_non_null(strstr(pool_rig_pool(&rig, pool)->last_words, "got no trial"));
    pool_rig_fini(&rig);
}

static void test_idle_agents_that_are_not_to_blame(void **)
{
    for (int has_outage = 0; has_outage <= 1; has_outage++) {
        struct pool_rig rig;
        pool_rig_init(&rig);
        uint32_t pool = pool_rig_add(&rig, SLURM(", max_jobs: 1"), 0);
        pool_rig_wait(&rig, 1);
        uint32_t job = pool_rig_ask(&rig);
        pool_rig_agent(&rig, job, true, false);
        pool_rig_next(&rig);
        pool_rig_agent(&rig, job, false, false);
        pool_rig_pool(&rig, pool)->trials_wait = !has_outage;
        assert_int_equal(pool_rig_pass(&rig, LONG_MS), POOL_LOOK);
        if (has_outage) {
            pool_rig_said(&rig, false, "no route to host");
            assert_int_equal(pool_rig_pass(&rig, LONG_MS), POOL_LOOK);
        }
        pool_rig_said(&rig, true, "winnow-0-1\tended\t1\tCOMPLETED\n");
        assert_null(pool_rig_job(&rig, job));
        assert_int_equal(pool_rig_pool(&rig, pool)->fails, 0);
        pool_rig_fini(&rig);
    }
}

/* They did their work, and nobody was there to see it. */
static void test_jobs_that_end_while_the_coordinator_is_away(void **)
{
    struct pool_rig rig;
    uint32_t pool = begin(&rig);
    for (int i = 0; i < 8; i++) {
        pool_rig_agent(&rig, pool_rig_ask(&rig), true, true);
    }
    pool_rig_restart(&rig);
    assert_int_equal(pool_rig_next(&rig), POOL_LOOK);
    pool_rig_said(&rig, true,
                  "winnow-0-1\tended\t1\tTIMEOUT\nwinnow-0-2\tended\t1\tTIMEOUT\n"
                  "winnow-0-3\tended\t1\tTIMEOUT\nwinnow-0-4\tended\t1\tTIMEOUT\n"
                  "winnow-0-5\tended\t1\tTIMEOUT\nwinnow-0-6\tended\t1\tTIMEOUT\n");
    assert_int_equal(pool_rig_pool(&rig, pool)->jobs.len, 2);
    assert_int_equal(pool_rig_pool(&rig, pool)->fails, 0);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_fini(&rig);
}

/* A site under load takes a job and says that it did not. */
static void test_a_refused_job_that_is_there(void **)
{
    struct pool_rig rig;
    begin(&rig);
    pool_rig_wait(&rig, 1);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_said(&rig, false, "timed out");
    pool_rig_look(&rig, "");
    pool_rig_look(&rig, "winnow-0-1\twaits\t5\tPriority\n");
    assert_int_equal(pool_rig_job(&rig, 1)->state, JOB_WAITS);
    for (int i = 0; i < 9; i++) { /* no other is asked for */
        pool_rig_look(&rig, "winnow-0-1\twaits\t5\tPriority\n");
    }
    pool_rig_fini(&rig);
}

/* Otherwise coordinators in short jobs would wait for it, one after the other. */
static void test_a_refusal_survives_a_restart(void **)
{
    struct pool_rig rig;
    begin(&rig);
    pool_rig_wait(&rig, 1);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_said(&rig, false, "cannot contact the controller");
    pool_rig_restart(&rig);
    int64_t since_ms = rig.now_ms;
    assert_int_equal(pool_rig_look_until(&rig, ""), POOL_ASK);
    assert_true(rig.now_ms - since_ms < POOL_BACKOFF_MS);
    pool_rig_fini(&rig);
}

/* The coordinator was killed while it asked; the site was slow. */
static void test_a_job_accepted_after_a_restart(void **)
{
    struct pool_rig rig;
    begin(&rig);
    pool_rig_wait(&rig, 1);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_restart(&rig);
    assert_int_equal(pool_rig_next(&rig), POOL_LOOK); /* and no other is asked for */
    pool_rig_said(&rig, true, "");
    pool_rig_look(&rig, "");
    pool_rig_look(&rig, "");
    pool_rig_look(&rig, "winnow-0-1\twaits\t5\t\n");
    assert_int_equal(pool_rig_job(&rig, 1)->state, JOB_WAITS);
    pool_rig_fini(&rig);
}

/* … and nobody needs it any more. */
static void test_a_job_accepted_after_it_was_given_back(void **)
{
    struct pool_rig rig;
    begin(&rig);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_wait(&rig, 0);
    pool_rig_restart(&rig);
    assert_int_equal(pool_rig_look_until(&rig, ""), POOL_BACK);
    pool_rig_said(&rig, true, "");
    for (int i = 0; i < 4; i++) {
        pool_rig_look(&rig, "");
    }
    pool_rig_look(&rig, "winnow-0-1\twaits\t5\t\n");
    assert_int_equal(pool_rig_next(&rig), POOL_BACK); /* again, and at once */
    pool_rig_said(&rig, true, "");
    assert_int_equal(pool_rig_look_until(&rig, ""), NO_ACT);
    assert_null(pool_rig_job(&rig, 1));
    pool_rig_fini(&rig);
}

/* … or it died before the site heard of it. */
static void test_a_job_that_never_was(void **)
{
    struct pool_rig rig;
    uint32_t pool = begin(&rig);
    pool_rig_wait(&rig, 1);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_restart(&rig);
    int64_t since_ms = rig.now_ms;
    assert_int_equal(pool_rig_look_until(&rig, ""), POOL_ASK);
    assert_true(rig.now_ms - since_ms > POOL_UNSURE_MS);
    assert_int_equal(rig.asked, 2);
    pool_rig_said(&rig, true, "6");
    while (pool_rig_job(&rig, 1) != NULL) {
        pool_rig_look(&rig, "winnow-0-2\twaits\t6\t\n");
    }
    assert_true(rig.now_ms - since_ms > POOL_LOST_MS);
    assert_int_equal(pool_rig_pool(&rig, pool)->fails, 0);
    pool_rig_fini(&rig);
}

static void test_a_job_that_is_requeued(void **)
{
    struct pool_rig rig;
    begin(&rig);
    pool_rig_wait(&rig, 1);
    uint32_t job = pool_rig_ask(&rig);
    pool_rig_agent(&rig, job, true, true);
    pool_rig_agent(&rig, job, false, false);
    pool_rig_look(&rig, "winnow-0-1\twaits\t1\tBeginTime\n");
    assert_int_equal(pool_rig_job(&rig, job)->state, JOB_WAITS);
    for (int i = 0; i < 9; i++) {
        pool_rig_look(&rig, "winnow-0-1\twaits\t1\tBeginTime\n");
    }
    pool_rig_agent(&rig, job, true, true);
    assert_int_equal(pool_rig_pool(&rig, 1)->fails, 0);
    pool_rig_fini(&rig);
}

static void test_an_agent_that_connects_during_the_submission(void **)
{
    for (int is_accepted = 0; is_accepted <= 1; is_accepted++) {
        struct pool_rig rig;
        uint32_t pool = begin(&rig);
        assert_int_equal(pool_rig_next(&rig), POOL_ASK);
        pool_rig_agent(&rig, 1, true, true);
        pool_rig_said(&rig, is_accepted, is_accepted ? "77\n" : "timed out");
        const struct pool_job *job = pool_rig_job(&rig, 1);
        assert_int_equal(job->state, JOB_RUNS);
        assert_string_equal(job->id != NULL ? job->id : "", is_accepted ? "77" : "");
        assert_int_equal(pool_rig_pool(&rig, pool)->fails, 0);
        pool_rig_fini(&rig);
    }
}

static void test_an_agent_that_connects_during_a_poll(void **)
{
    struct pool_rig rig;
    begin(&rig);
    uint32_t job = pool_rig_ask(&rig);
    assert_int_equal(pool_rig_pass(&rig, LONG_MS), POOL_LOOK);
    pool_rig_agent(&rig, job, true, true);
    pool_rig_wait(&rig, 0);
    pool_rig_said(&rig, true, "winnow-0-1\twaits\t1\tPriority\n");
    assert_int_equal(pool_rig_job(&rig, job)->state, JOB_RUNS);
    assert_null(pool_rig_job(&rig, job)->words);
    /* A later poll is believed: the agent of a dead node still seems connected. */
    pool_rig_look(&rig, "winnow-0-1\twaits\t1\tBeginTime\n");
    assert_int_equal(pool_rig_job(&rig, job)->state, JOB_WAITS);
    pool_rig_fini(&rig);
}

static void test_a_submit_limit_is_waited_for(void **)
{
    struct pool_rig rig;
    uint32_t key = begin(&rig);
    const struct pool *pool = pool_rig_pool(&rig, key);
    int64_t since_ms = rig.now_ms;
    for (int i = 0; i < 100; i++) {
        assert_int_equal(pool_rig_pass(&rig, POOL_LOOK_MS_MAX), POOL_ASK);
        pool_rig_limited(&rig, "AssocMaxSubmitJobLimit");
    }
    assert_true(rig.now_ms - since_ms > 90 * POOL_LOOK_MS_MAX);
    assert_string_equal(pool->limit, "AssocMaxSubmitJobLimit");
    assert_int_equal(pool->fails + pool->ended + pool->jobs.len, 0);

    uint32_t job = pool_rig_ask(&rig);
    assert_null(pool->limit);
    pool_rig_agent(&rig, job, true, true);
    for (int i = 0; i < 9; i++) {
        assert_int_equal(pool_rig_look_until(&rig, NULL), POOL_ASK);
        pool_rig_limited(&rig, "AssocMaxSubmitJobLimit");
    }
    pool_rig_agent(&rig, job, false, false);
    pool_rig_look(&rig, "winnow-0-101\tended\t1\tTIMEOUT\n");
    assert_int_equal(pool_rig_next(&rig), POOL_ASK); /* its place is free */
    pool_rig_fini(&rig);
}

static void test_max_waiting(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(", max_waiting: 2"), 0);
    pool_rig_wait(&rig, 20);
    pool_rig_agent(&rig, pool_rig_ask(&rig), true, true);
    pool_rig_ask(&rig);
    uint32_t third = pool_rig_ask(&rig);
    assert_int_equal(pool_rig_look_until(&rig, NULL), NO_ACT);
    pool_rig_agent(&rig, third, true, true);
    pool_rig_ask(&rig);
    assert_int_equal(pool_rig_look_until(&rig, NULL), NO_ACT);
    pool_rig_fini(&rig);
}

/* Their agents found no coordinator and exited as idle. */
static void check_jobs_that_started_unobserved(bool restart)
{
    struct pool_rig rig;
    uint32_t pool = begin(&rig);
    pool_rig_agent(&rig, pool_rig_ask(&rig), true, true);
    for (int i = 0; i < 3; i++) {
        pool_rig_ask(&rig);
    }
    pool_rig_wait(&rig, 3);
    if (restart) {
        pool_rig_restart(&rig);
    } else {
        rig.now_ms += LONG_MS;
    }
    pool_rig_look(&rig, "winnow-0-2\tended\t2\tCOMPLETED\nwinnow-0-3\truns\t3\t\n"
                        "winnow-0-4\twaits\t4\t\n");
    assert_int_equal(pool_rig_pool(&rig, pool)->fails, 0);
    pool_rig_wait(&rig, 2);
    pool_rig_look(&rig, "winnow-0-3\tended\t3\tFAILED\nwinnow-0-4\tended\t4\tFAILED\n");
    assert_int_equal(pool_rig_pool(&rig, pool)->fails,
                     1); /* only 4 was seen to start */
    pool_rig_fini(&rig);
}

static void test_jobs_that_start_while_the_coordinator_is_down(void **)
{
    check_jobs_that_started_unobserved(true);
    check_jobs_that_started_unobserved(false); /* suspended */
}

#define RUNS "winnow-0-1\truns\t1\t\n"

static void lose_the_only_agent(struct pool_rig *rig, const char *pool)
{
    pool_rig_init(rig);
    pool_rig_add(rig, pool, 0);
    pool_rig_wait(rig, 1);
    pool_rig_agent(rig, pool_rig_ask(rig), true, true);
    pool_rig_agent(rig, 1, false, false);
}

static void test_a_job_whose_agent_is_lost_is_replaced(void **)
{
    struct pool_rig rig;
    lose_the_only_agent(&rig, SLURM(", max_jobs: 2"));
    int64_t since_ms = rig.now_ms;
    assert_int_equal(pool_rig_look_until(&rig, RUNS), POOL_ASK);
    assert_int_equal(rig.now_ms - since_ms, POOL_SILENT_MS + POOL_TICK_MS);
    assert_false(pool_rig_job(&rig, 1)->leaving);
    pool_rig_fini(&rig);

    lose_the_only_agent(&rig, SLURM(", max_jobs: 1"));
    assert_int_equal(pool_rig_look_until(&rig, RUNS), POOL_BACK);
    assert_true(rig.now_ms - since_ms > POOL_REPLACE_MS);
    pool_rig_said(&rig, true, "");
    assert_int_equal(pool_rig_look_until(&rig, RUNS), POOL_ASK); /* still listed */
    pool_rig_fini(&rig);
}

/* Also the first job, before its agent has connected. */
static void test_an_unreachable_host_holds_no_trial(void **)
{
    static const char line[] = "winnow-0-1\truns\ta/1\tunreachable: a: timed out\n";
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, "{kind: ssh, hosts: 'a,b', max_jobs: 1}", 0);
    pool_rig_wait(&rig, 1);
    pool_rig_ask(&rig);
    for (int i = 0; i < 20; i++) { /* an outage of all hosts does not stop the pool */
        assert_int_equal(pool_rig_look_until(&rig, line), POOL_ASK);
        pool_rig_said(&rig, false, "b: timed out");
    }
    assert_string_equal(pool_rig_job(&rig, 1)->words, "unreachable: a: timed out");
    pool_rig_fini(&rig);
}

static void test_answers_for_a_pool_that_is_gone(void **)
{
    struct pool_rig rig;
    begin(&rig);
    pool_changes changes = {};
    struct pool_answer answer = { .pool = 99, .call = POOL_LOOK, .text = "" };
    pools_handle_response(&rig.pools, &answer, mono_from_ms(1), &changes);
    assert_int_equal(changes.len, 0);
    pool_rig_fini(&rig);
}

static void test_a_surplus_job_stays_once_it_has_trials(void **)
{
    for (int has_trials = 0; has_trials < 2; has_trials++) {
        struct pool_rig rig;
        begin(&rig);
        assert_int_equal(pool_rig_next(&rig), POOL_ASK);
        pool_rig_wait(&rig, 0);
        assert_int_equal(pool_rig_pass(&rig, 2 * POOL_SURPLUS_MS), NO_ACT);
        assert_true(pool_rig_job(&rig, 1)->leaving);
        pool_rig_agent(&rig, 1, true, has_trials);
        pool_rig_job(&rig, 1)->awaited = has_trials;
        pool_rig_said(&rig, true, "17\n");
        assert_int_equal(pool_rig_next(&rig), has_trials ? NO_ACT : POOL_BACK);
        pool_rig_fini(&rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_lines_of_a_look),
        TEST(test_a_job_that_vanishes),
        TEST(test_an_agent_outlives_a_list),
        TEST(test_jobs_that_end_before_their_agent_speaks),
        TEST(test_agents_that_get_nothing),
        TEST(test_idle_agents_that_are_not_to_blame),
        TEST(test_jobs_that_end_while_the_coordinator_is_away),
        TEST(test_a_refused_job_that_is_there),
        TEST(test_a_refusal_survives_a_restart),
        TEST(test_a_job_accepted_after_a_restart),
        TEST(test_a_job_accepted_after_it_was_given_back),
        TEST(test_a_job_that_never_was),
        TEST(test_a_job_that_is_requeued),
        TEST(test_an_agent_that_connects_during_the_submission),
        TEST(test_an_agent_that_connects_during_a_poll),
        TEST(test_a_submit_limit_is_waited_for),
        TEST(test_max_waiting),
        TEST(test_jobs_that_start_while_the_coordinator_is_down),
        TEST(test_a_job_whose_agent_is_lost_is_replaced),
        TEST(test_an_unreachable_host_holds_no_trial),
        TEST(test_answers_for_a_pool_that_is_gone),
        TEST(test_a_surplus_job_stays_once_it_has_trials),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
