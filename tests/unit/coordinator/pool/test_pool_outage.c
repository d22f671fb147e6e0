/* SPDX-License-Identifier: Apache-2.0 */
/* test_pool_outage.c – jobs on hosts that are cut off, or restart. */
#include "core/spec/pool_spec.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/pool/pool_rig.h"

#define RUNS         "winnow-0-1\truns\ta/1\t\n"
#define CUT_OFF      "winnow-0-1\truns\ta/1\tunreachable: a: timed out\n"
#define ENDED(words) "winnow-0-1\tended\ta/1\t" words "\n"

/* The agent of the pool's only job has worked, and has just lost its connection. */
static struct pool *begin(struct pool_rig *rig)
{
    pool_rig_init(rig);
    uint32_t key = pool_rig_add(rig, "{kind: ssh, hosts: a}", 0);
    pool_rig_wait(rig, 1);
    pool_rig_agent(rig, pool_rig_ask(rig), true, true);
    pool_rig_wait(rig, 0);
    pool_rig_agent(rig, 1, false, false);
    return pool_rig_pool(rig, key);
}

static void test_silence_counts_from_the_end_of_an_outage(void **)
{
    static const char *const during[] = { CUT_OFF, NULL };
    for (size_t i = 0; i < ARRAY_LEN(during); i++) {
        struct pool_rig rig;
        begin(&rig);
        assert_int_equal(pool_rig_look_until(&rig, during[i]), NO_ACT);
        pool_rig_look(&rig, RUNS);
        int64_t back_ms = rig.now_ms;
        pool_rig_wait(&rig, 1);
        assert_int_equal(pool_rig_look_until(&rig, RUNS), POOL_BACK);
        assert_in_range(rig.now_ms - back_ms, POOL_REPLACE_MS,
                        POOL_REPLACE_MS + POOL_LOOK_MS_MAX);
        pool_rig_fini(&rig);
    }
}

static void test_which_ends_need_another_job(void **)
{
    static const struct {
        const char *line;
        bool was_cancelled;
        enum pool_act_kind next;
    } rows[] = { { ENDED("interrupted: killed"), false, POOL_ASK },
                 { ENDED("undelivered: in a:/x"), true, POOL_ASK },
                 { ENDED("undelivered: in a:/x"), false, NO_ACT },
                 { ENDED("idle"), true, NO_ACT } };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct pool_rig rig;
        const struct pool *pool = begin(&rig);
        struct pool_job *job = pool_rig_job(&rig, 1);
        job->leaving = job->told = rows[i].was_cancelled;
        pool_rig_look(&rig, rows[i].line);
        assert_int_equal(pool_awaits_agent(pool, mono_from_ms(rig.now_ms)),
                         rows[i].next == POOL_ASK);
        assert_int_equal(pool_rig_pass(&rig, LONG_MS), rows[i].next);
        pool_rig_fini(&rig);
    }
}

static void test_a_delivery_is_asked_for_until_it_is_accepted(void **)
{
    struct pool_rig rig;
    struct pool *pool = begin(&rig);
    pool->unused = true;
    pool_rig_look(&rig, ENDED("interrupted"));
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    pool_rig_limited(&rig, "all places are taken");
    assert_int_equal(pool->undelivered, 1);
    pool_rig_ask(&rig);
    assert_int_equal(pool->undelivered, 0);
    pool_rig_fini(&rig);
}

static void test_a_command_waits_only_so_long_for_a_host(void **)
{
    struct pool_rig rig;
    struct pool *pool = begin(&rig);
    struct mono lost = mono_from_ms(rig.now_ms);
    assert_true(pool_awaits_agent(pool, lost));
    pool_rig_look(&rig, CUT_OFF);
    assert_false(pool_awaits_agent(pool, lost));
    assert_true(pool_has_lost_agent(pool, mono_add_ms(lost, POOL_OUTAGE_MS - 1)));
    assert_false(pool_has_lost_agent(pool, mono_add_ms(lost, POOL_OUTAGE_MS)));
    pool->features |= POOL_SHARES_FILES;
    assert_false(pool_has_lost_agent(pool, lost));
    pool_rig_fini(&rig);
}

static void test_a_delivery_that_dies_before_it_connects(void **)
{
    struct pool_rig rig;
    begin(&rig);
    pool_rig_look(&rig, ENDED("interrupted"));
    assert_int_equal(pool_rig_ask(&rig), 2);
    pool_rig_look(&rig, "winnow-0-2\tended\ta/2\tinterrupted\n");
    assert_int_equal(pool_rig_pass(&rig, LONG_MS), POOL_ASK);
    pool_rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_silence_counts_from_the_end_of_an_outage),
        TEST(test_which_ends_need_another_job),
        TEST(test_a_delivery_is_asked_for_until_it_is_accepted),
        TEST(test_a_command_waits_only_so_long_for_a_host),
        TEST(test_a_delivery_that_dies_before_it_connects),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
