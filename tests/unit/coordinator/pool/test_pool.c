/* SPDX-License-Identifier: Apache-2.0 */
/* test_pool.c – how many jobs are asked for, and when they are given back. */
#include <string.h>

#include "tests/lib/test.h"
#include "tests/unit/coordinator/pool/pool_rig.h"

static void test_jobs_come_for_trials_that_wait(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    assert_int_equal(pool_rig_next(&rig), NO_ACT);
    uint32_t pool = pool_rig_add(&rig, SLURM(""), 0);
    assert_int_equal(pool_rig_pass(&rig, LONG_MS), NO_ACT);
    assert_false(pools_mark_dirty(&rig.pools));
    pool_rig_wait(&rig, 1);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    assert_int_equal(rig.act.pool->key, pool);
    assert_int_equal(rig.act.size.slots, 1);
    assert_int_equal(rig.act.size.cpus, 1);
    assert_true(pools_mark_dirty(&rig.pools));
    assert_int_equal(pool_rig_next(&rig), NO_ACT); /* one call at a time */
    pool_rig_said(&rig, true, "4711\n");
    assert_int_equal(pool_rig_next(&rig), NO_ACT);
    assert_string_equal(pool_rig_job(&rig, rig.asked)->id, "4711");
    pool_rig_fini(&rig);
}

/* What is wrong with the first is wrong with all. */
static void test_the_first_goes_alone(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(", max_jobs: 4"), 0);
    pool_rig_wait(&rig, 50);
    uint32_t first = pool_rig_ask(&rig);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(pool_rig_pass(&rig, 2 * POOL_LOOK_MS_MAX), POOL_LOOK);
        pool_rig_said(&rig, true, "winnow-0-1\twaits\t4711\tPriority\n");
    }
    assert_string_equal(pool_rig_job(&rig, first)->words, "Priority");
    pool_rig_agent(&rig, first, true, true);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(pool_rig_next(&rig), POOL_ASK);
        pool_rig_said(&rig, true, "4712");
    }
    assert_int_equal(pool_rig_next(&rig), NO_ACT); /* max_jobs */
    pool_rig_fini(&rig);
}

static void test_a_job_is_for_as_many_trials_as_it_has_slots(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(", slots: 4"), 0);
    pool_rig_wait(&rig, 13);
    uint32_t first = pool_rig_ask(&rig);
    pool_rig_agent(&rig, first, true, true);
    pool_rig_wait(&rig, 9);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(pool_rig_next(&rig), POOL_ASK);
        pool_rig_said(&rig, true, "4712");
    }
    assert_int_equal(pool_rig_next(&rig), NO_ACT);
    pool_rig_fini(&rig);
}

static void test_steps_end_when_no_trial_fits(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, "{kind: srun, max_jobs: 1}", 0);
    pool_rig_wait(&rig, 3);
    uint32_t step = pool_rig_ask(&rig);
    pool_rig_agent(&rig, step, true, false);
    pool_rig_agent(&rig, step, false, false);
    assert_int_equal(pool_rig_look_until(&rig, "winnow-0-1\tended\t\t\n"), POOL_STOP);
    pool_rig_fini(&rig);
}

static void test_who_is_served(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(""), 2);
    pool_rig_wait(&rig, 3);
    assert_int_equal(pool_rig_next(&rig), NO_ACT); /* it is of sweep 2 */
    uint32_t all = pool_rig_add(&rig, "{kind: slurm, name: all}", 0);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    assert_int_equal(rig.act.pool->key, all);
    rig.needs[0].sweep = 2;
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    assert_int_equal(rig.act.pool->sweep, 2);
    pool_rig_fini(&rig);
}

static void test_refusals_back_off_and_stop(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    uint32_t pool = pool_rig_add(&rig, SLURM(""), 0);
    pool_rig_wait(&rig, 20);
    int64_t last_ms = 0;
    for (unsigned i = 0; i < POOL_FAILS_FIRST; i++) {
        assert_int_equal(pool_rig_look_until(&rig, ""), POOL_ASK);
        if (i > 0) {
            assert_true(rig.now_ms - last_ms >= POOL_BACKOFF_MS << (i - 1));
        }
        last_ms = rig.now_ms;
        pool_rig_said(&rig, false, "invalid partition");
    }
    assert_int_equal(pool_rig_next(&rig), POOL_STOP);
    assert_string_equal(pool_rig_pool(&rig, pool)->stopped, "invalid partition");
    assert_int_equal(pool_rig_look_until(&rig, ""), NO_ACT); /* nothing is left */
    assert_int_equal(pool_rig_pool(&rig, pool)->jobs.len, 0);
    pool_rig_restart(&rig);
    assert_int_equal(pool_rig_pass(&rig, LONG_MS), NO_ACT);
    struct record again = { .kind = REC_POOL,
                            .as.pool = { .pool = pool, .text = SLURM("") } };
    pool_rig_record(&rig, &again);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    assert_int_equal(rig.asked, POOL_FAILS_FIRST + 1); /* no name twice */
    pool_rig_fini(&rig);
}

/* A user may have only so many jobs at once, whatever max_jobs says. */
static void test_a_limit_of_the_site(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    uint32_t pool = pool_rig_add(&rig, SLURM(""), 0);
    pool_rig_wait(&rig, 50);
    uint32_t works = pool_rig_ask(&rig);
    pool_rig_agent(&rig, works, true, true);
    for (unsigned refused = 0; refused < 2 * POOL_FAILS_MAX; refused++) {
        int64_t since_ms = rig.now_ms;
        assert_int_equal(pool_rig_look_until(&rig, "winnow-0-1\truns\t1\t\n"),
                         POOL_ASK);
        assert_true(refused <= POOL_REFUSED_DOUBLINGS
                    || rig.now_ms - since_ms >= POOL_BACKOFF_MS
                                                    << POOL_REFUSED_DOUBLINGS);
        pool_rig_said(&rig, false, "QOSMaxSubmitJobPerUserLimit");
        pool_rig_agent(&rig, works, true, true);
    }
    assert_null(pool_rig_pool(&rig, pool)->stopped);
    pool_rig_agent(&rig, works, false, false);
    pool_rig_look(&rig, "winnow-0-1\tended\t1\tTIMEOUT\n");
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_fini(&rig);
}

/* Between two suggestions there may be a moment without trials. */
static void test_jobs_that_nobody_needs_go_back(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(""), 0);
    pool_rig_wait(&rig, 3);
    uint32_t first = pool_rig_ask(&rig);
    pool_rig_agent(&rig, first, true, true);
    uint32_t second = pool_rig_ask(&rig);
    uint32_t third = pool_rig_ask(&rig);
    pool_rig_wait(&rig, 0);
    assert_int_equal(pool_rig_pass(&rig, 1000), NO_ACT);
    pool_rig_wait(&rig, 3);
    pool_rig_ask(&rig);
    pool_rig_wait(&rig, 1);
    assert_int_equal(pool_rig_look_until(&rig, NULL), POOL_BACK);
    assert_false(pool_rig_job(&rig, first)->leaving);
    assert_false(pool_rig_job(&rig, second)->leaving); /* the oldest is nearest */
    assert_true(pool_rig_job(&rig, third)->leaving);
    pool_rig_fini(&rig);
}

/* Small trials and large ones: each gets its jobs, and nothing is asked for only to be
 * given back. */
static void test_sweeps_that_need_different_jobs(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(""), 0);
    pool_rig_wait(&rig, 1);
    pool_rig_agent(&rig, pool_rig_ask(&rig), true, true);
    rig.needs[0] = (struct pool_need){ .sweep = 1, .cpus = 1, .trials = 3 };
    rig.needs[1] = (struct pool_need){ .sweep = 2, .cpus = 1, .gpus = 1, .trials = 5 };
    rig.needs_len = 2;
    unsigned with_gpu = 0;
    for (int i = 0; i < 8; i++) {
        with_gpu += pool_rig_job(&rig, pool_rig_ask(&rig))->size.gpus;
    }
    assert_int_equal(with_gpu, 5);
    assert_int_equal(pool_rig_look_until(&rig, NULL), NO_ACT);
    rig.needs[1].trials = 4; /* that job would do for the others too */
    rig.needs[0].trials = 4;
    assert_int_equal(pool_rig_look_until(&rig, NULL), NO_ACT);
    pool_rig_fini(&rig);
}

static void test_several_pools_share_the_trials(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    uint32_t a = pool_rig_add(&rig, "{kind: slurm, name: a, max_jobs: 3}", 0);
    uint32_t b = pool_rig_add(&rig, "{kind: slurm, name: b, max_jobs: 3}", 0);
    pool_rig_wait(&rig, 9);
    uint32_t first = pool_rig_ask(&rig);
    uint32_t second = pool_rig_ask(&rig);
    pool_rig_agent(&rig, first, true, true);
    pool_rig_agent(&rig, second, true, true);
    for (int i = 0; i < 4; i++) {
        pool_rig_ask(&rig);
    }
    assert_int_equal(pool_rig_pool(&rig, a)->jobs.len, 3);
    assert_int_equal(pool_rig_pool(&rig, b)->jobs.len, 3);
    pool_rig_wait(&rig, 2); /* for four jobs that wait */
    assert_int_equal(pool_rig_look_until(&rig, NULL), POOL_BACK);
    unsigned leaving = 0;
    for (uint32_t job = 1; job <= 6; job++) {
        leaving += pool_rig_job(&rig, job)->leaving ? 1 : 0;
    }
    assert_int_equal(leaving, 2);
    pool_rig_fini(&rig);
}

/* After a restart all agents are away for a moment, with their trials. */
static void test_agents_that_are_away_push_nobody_out(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(""), 0);
    pool_rig_wait(&rig, 4);
    pool_rig_agent(&rig, pool_rig_ask(&rig), true, true);
    pool_rig_agent(&rig, pool_rig_ask(&rig), true, true);
    pool_rig_wait(&rig, 2);
    pool_rig_ask(&rig);
    pool_rig_ask(&rig);
    pool_rig_restart(&rig);
    assert_int_equal(pool_rig_look_until(&rig, NULL), NO_ACT);
    pool_rig_fini(&rig);
}

/* The disk is full for a while, or the coordinator is to be started anew. */
static void test_what_waits_is_kept_while_nothing_may_begin(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(""), 0);
    pool_rig_wait(&rig, 4);
    pool_rig_agent(&rig, pool_rig_ask(&rig), true, true);
    pool_rig_ask(&rig);
    rig.pools.held = true;
    assert_int_equal(pool_rig_look_until(&rig, "winnow-0-2\twaits\t1\t\n"), NO_ACT);
    pool_rig_wait(&rig, 0);
    assert_int_equal(pool_rig_look_until(&rig, "winnow-0-2\twaits\t1\t\n"), NO_ACT);
    rig.pools.held = false;
    assert_int_equal(pool_rig_look_until(&rig, "winnow-0-2\twaits\t1\t\n"), POOL_BACK);
    pool_rig_fini(&rig);
}

static void test_never_more_than_max_jobs(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig, SLURM(", max_jobs: 1"), 0);
    pool_rig_wait(&rig, 9);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_said(&rig, false, "timed out");
    assert_int_equal(pool_rig_look_until(&rig, ""), POOL_ASK);
    pool_rig_said(&rig, true, "8");
    pool_rig_look(&rig, "winnow-0-1\twaits\t7\t\nwinnow-0-2\twaits\t8\t\n");
    assert_int_equal(pool_rig_look_until(&rig, NULL), POOL_BACK);
    assert_false(pool_rig_job(&rig, 1)->leaving);
    assert_true(pool_rig_job(&rig, 2)->leaving);
    pool_rig_fini(&rig);
}

static void test_a_pool_goes_when_its_jobs_have(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    uint32_t pool = pool_rig_add(&rig, SLURM(""), 0);
    pool_rig_wait(&rig, 3);
    uint32_t job = pool_rig_ask(&rig);
    pool_rig_agent(&rig, job, true, true);
    struct record leaves = { .kind = REC_POOL,
                             .as.pool = {
                                 .pool = pool, .text = SLURM(""), .leaving = true } };
    pool_rig_record(&rig, &leaves);
    assert_int_equal(pool_rig_next(&rig), POOL_BACK);
    pool_rig_said(&rig, false, "the controller is away");
    assert_int_equal(pool_rig_look_until(&rig, "winnow-0-1\truns\t4711\t\n"),
                     POOL_BACK); /* once more */
    pool_rig_said(&rig, true, "");
    pool_rig_look(&rig, "winnow-0-1\tended\t4711\tCANCELLED\n");
    assert_null(pool_rig_job(&rig, job));
    assert_string_equal(pool_rig_pool(&rig, pool)->last_words, "given back");
    assert_int_equal(pool_rig_next(&rig), POOL_DROP);
    assert_null(pools_find(&rig.pools, pool));
    assert_int_equal(pool_rig_pass(&rig, LONG_MS), NO_ACT);
    pool_rig_fini(&rig);
}

/* `winnow run` waits for it. */
static void test_a_refused_job_holds_up_nobody(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    uint32_t pool = pool_rig_add(&rig, SLURM(""), 0);
    pool_rig_wait(&rig, 1);
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_said(&rig, false, "invalid partition");
    int64_t since_ms = rig.now_ms;
    struct record leaves = { .kind = REC_POOL,
                             .as.pool = {
                                 .pool = pool, .text = SLURM(""), .leaving = true } };
    pool_rig_record(&rig, &leaves);
    assert_int_equal(pool_rig_next(&rig), POOL_BACK);
    pool_rig_said(&rig, true, "");
    assert_int_equal(pool_rig_look_until(&rig, ""), POOL_DROP);
    assert_true(rig.now_ms - since_ms < 10 * MS_PER_S);
    pool_rig_fini(&rig);
}

/* `winnow rm` deletes what was recorded of the sweep, with the pool of its file. */
static void test_a_deleted_pool_leaves_its_numbers(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    uint32_t pool = pool_rig_add(&rig, SLURM(""), 1);
    pool_rig_wait(&rig, 1);
    uint32_t job = pool_rig_ask(&rig);
    record_destroy(rig.records.ptr[0]);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_remove_at(&rig.records, 0);
    pool_rig_restart(&rig);
    assert_int_equal(pool_rig_next(&rig), NO_ACT);
    assert_int_equal(pool_rig_add(&rig, SLURM(""), 0), pool + 1);
    assert_int_equal(pool_rig_ask(&rig), job + 1);
    pool_rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_jobs_come_for_trials_that_wait),
        TEST(test_the_first_goes_alone),
        TEST(test_a_job_is_for_as_many_trials_as_it_has_slots),
        TEST(test_who_is_served),
        TEST(test_steps_end_when_no_trial_fits),
        TEST(test_refusals_back_off_and_stop),
        TEST(test_a_limit_of_the_site),
        TEST(test_jobs_that_nobody_needs_go_back),
        TEST(test_sweeps_that_need_different_jobs),
        TEST(test_several_pools_share_the_trials),
        TEST(test_agents_that_are_away_push_nobody_out),
        TEST(test_what_waits_is_kept_while_nothing_may_begin),
        TEST(test_never_more_than_max_jobs),
        TEST(test_a_pool_goes_when_its_jobs_have),
        TEST(test_a_refused_job_holds_up_nobody),
        TEST(test_a_deleted_pool_leaves_its_numbers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
