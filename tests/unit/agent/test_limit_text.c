/* SPDX-License-Identifier: Apache-2.0 */
/* test_limit_text.c – texts of /proc, /sys and Slurm, also damaged ones. */
#include "agent/machine/limit_text.h"
#include "tests/lib/test.h"

#define MIB ((uint64_t)1024 * 1024)

static void test_cpu_lists(void **)
{
    struct cpu_set set;
    assert_true(limit_text_cpu_list("0-3,8,10-11\n", &set));
    assert_int_equal(set.bits[0], 0xd0f);
    assert_true(limit_text_cpu_list("0-4095", &set)); /* more than can be named */
    assert_int_equal(cpu_set_count(&set), CPUS_PER_AGENT_MAX);
    static const char *const bad[] = { "", "\n", "3-1", "a", "1,", "0-", "-1", "1 2" };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        assert_false(limit_text_cpu_list(bad[i], &set));
    }
}

static void test_cpu_quotas(void **)
{
    assert_int_equal(limit_text_cpu_max("max 100000\n"), 0);
    assert_int_equal(limit_text_cpu_max("200000 100000\n"), 2);
    assert_int_equal(limit_text_cpu_max("250000 100000"), 3);
    assert_int_equal(limit_text_cpu_max("5 0"), 0);
    assert_int_equal(limit_text_cpu_max(""), 0);
    assert_int_equal(limit_text_cpu_quota("-1\n", "100000\n"), 0);
    assert_int_equal(limit_text_cpu_quota("50000\n", "100000\n"), 1);
    assert_int_equal(limit_text_cpu_quota("400000\n", "100000\n"), 4);
    assert_int_equal(limit_text_cpu_quota("400000\n", ""), 0);
}

static void test_memory(void **)
{
    assert_int_equal(limit_text_memory("max\n"), 0);
    assert_int_equal(limit_text_memory("1048576\n"), MIB);
    assert_int_equal(limit_text_memory("9223372036854771712\n"), 0);
    assert_int_equal(
        limit_text_meminfo("MemTotal:       1024 kB\nMemFree: 5 kB\n", "MemTotal:"),
        MIB);
    assert_int_equal(limit_text_meminfo("nothing", "MemFree:"), 0);
}

/* Captured from Slurm 22.05. */
static void test_slurm(void **)
{
    struct slurm_texts batch = { .cpus_on_node = "3",
                                 .gtids = "0",
                                 .mem_per_cpu = "512" };
    assert_int_equal(limit_text_slurm_cpus(&batch), 3);
    assert_int_equal(limit_text_slurm_memory(&batch), 1536 * MIB);
    struct slurm_texts tasks = { .cpus_on_node = "4",
                                 .gtids = "0,1",
                                 .mem_per_node = "1500" };
    assert_int_equal(limit_text_slurm_cpus(&tasks), 2);
    assert_int_equal(limit_text_slurm_memory(&tasks), 750 * MIB);
    tasks.gtids = "8,9,10,11,12,13"; /* srun --overcommit */
    assert_int_equal(limit_text_slurm_cpus(&tasks), 1);
    struct slurm_texts whole = { .cpus_on_node = "4", .mem_per_node = "0" };
    assert_int_equal(limit_text_slurm_memory(&whole), 0);
    struct slurm_texts none = { .cpus_on_node = "x" };
    assert_int_equal(limit_text_slurm_cpus(&none), 0);
}

static void test_hosts(void **)
{
    assert_int_equal(limit_text_host_slots("a 4 b 8", "b.example.org"), 8);
    assert_int_equal(limit_text_host_slots("a 4 b 8 a 1", "a"), 5);
    assert_int_equal(limit_text_host_slots("a 4 b 8", "c"), 0);
    assert_int_equal(limit_text_host_slots("alias 4", "c"), 4);
    assert_int_equal(limit_text_host_slots("10.0.0.1 4 10.0.0.2 8", "10.0.0.2"), 8);
    assert_int_equal(limit_text_host_slots("a\na\nb\n", "a"), 2);
    assert_int_equal(limit_text_host_slots("a 2 q@a 0,1\nb 3 q@b <NULL>\n", "b"), 3);
    assert_int_equal(limit_text_host_slots("", "a"), 0);
    assert_int_equal(limit_text_host_slots("a 99999999999", "a"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_cpu_lists), TEST(test_cpu_quotas), TEST(test_memory),
        TEST(test_slurm),     TEST(test_hosts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
