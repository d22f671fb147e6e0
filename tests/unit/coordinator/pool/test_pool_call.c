/* SPDX-License-Identifier: Apache-2.0 */
/* test_pool_call.c – names of jobs, and the words and variables of calls. */
#include "coordinator/pool/pool.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "coordinator/pool/pool_before.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/pool/pool_rig.h"

#define HOME "0123456789abcdef0123456789abcdef"

static void test_names(void **)
{
    char name[POOL_JOB_NAME_SIZE];
    pool_job_name(HOME, UINT32_MAX, name);
    assert_string_equal(name, "winnow-01234567-4294967295");
    assert_int_equal(pool_job_number(name, HOME), UINT32_MAX);
    static const char *const others[] = {
        "",        "-",
        "winnow",  "winnow-01234567-",
        "winnow-", "winnow-01234567-007",
        "17",      "winnow-01234567-4294967296",
        "x-1",     "winnow-76543210-1", /* of another home */
    };
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        assert_int_equal(pool_job_number(others[i], HOME), 0);
    }
    assert_int_equal(pool_job_number(NULL, HOME), 0);
}

static bool has(const struct pool_call *call, const char *variable)
{
    size_t found = 0;
    for (size_t i = 0; i < call->env.len; i++) {
        found += strcmp(call->env.ptr[i], variable) == 0 ? 1u : 0u;
    }
    return found == 1;
}

static void test_a_job_is_asked_for(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    pool_rig_add(&rig,
                 "{kind: slurm, partition: short, slots: 4, time: 90.5s, lead_time: "
                 "20s, idle: 1ms, "
                 "before: \"module load cuda\", args: [--qos=x, 'a b']}",
                 0);
    rig.needs[0] = (struct pool_need){ .sweep = 1,
                                       .cpus = 2,
                                       .gpus = 1,
                                       .memory_bytes = ((uint64_t)1 << 30) + 1,
                                       .trials = 1 };
    rig.needs_len = 1;
    assert_int_equal(pool_rig_next(&rig), POOL_ASK);
    struct pool_call *call =
        pool_call_make(rig.act.pool, POOL_ASK, pool_rig_job(&rig, rig.asked), HOME);
    assert_string_equal(call->program, "slurm");
    assert_int_equal(call->words.len, 3);
    assert_string_equal(call->words.ptr[0], "ask");
    assert_string_equal(call->words.ptr[1], "--qos=x");
    assert_string_equal(call->words.ptr[2], "a b");
    assert_true(has(call, "WINNOW_JOB=winnow-01234567-1"));
    assert_true(has(call, "WINNOW_POOL_PARTITION=short"));
    AUTO_FREE char *script = pool_before_script("module load cuda");
    AUTO_FREE char *before = mem_printf("WINNOW_BEFORE=%s", script);
    assert_true(has(call, before));
    assert_true(has(call, "WINNOW_SLOTS=4"));
    assert_true(has(call, "WINNOW_CPUS=8")); /* of the whole job, as all below */
    assert_true(has(call, "WINNOW_GPUS=4"));
    assert_true(has(call, "WINNOW_MEMORY_MB=4097"));
    assert_true(has(call, "WINNOW_TIME_S=91"));
    assert_true(has(call, "WINNOW_IDLE_S=1"));
    assert_true(has(call, "WINNOW_LEAD_TIME_S=20"));
    assert_int_equal(call->jobs.len, 1);
    pool_call_destroy(call);
    pool_rig_fini(&rig);
}

/* `look` is about all jobs, `back` about those that are to go and were not told. */
static void test_jobs_are_named(void **)
{
    struct pool_rig rig;
    pool_rig_init(&rig);
    uint32_t key = pool_rig_add(&rig, SLURM(", args: [--qos=x]"), 0);
    pool_rig_wait(&rig, 9);
    pool_rig_agent(&rig, pool_rig_ask(&rig), true, true);
    pool_rig_ask(&rig);
    pool_rig_ask(&rig);
    struct pool *pool = pool_rig_pool(&rig, key);
    struct pool_call *look = pool_call_make(pool, POOL_LOOK, NULL, HOME);
    assert_int_equal(look->words.len, 4);
    assert_string_equal(look->words.ptr[0], "look");
    assert_string_equal(look->words.ptr[3], "winnow-01234567-3");
    assert_true(has(look, "WINNOW_ID_3=4711"));
    pool_rig_job(&rig, 2)->leaving = true;
    struct pool_call *back = pool_call_make(pool, POOL_BACK, NULL, HOME);
    assert_int_equal(back->words.len, 2);
    assert_string_equal(back->words.ptr[0], "back");
    assert_string_equal(back->words.ptr[1], "winnow-01234567-2");
    assert_int_equal(back->jobs.ptr[0], 2);
    assert_true(pool_rig_job(&rig, 2)->told);
    pool_call_destroy(look);
    pool_call_destroy(back);
    pool_call_destroy(NULL);
    pool_rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_names),
        TEST(test_a_job_is_asked_for),
        TEST(test_jobs_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
