/* SPDX-License-Identifier: Apache-2.0 */
/* test_cpu_claim.c – where CPUs are, and agents that share a machine. */
#include "agent/machine/cpu_claim.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>

#include "agent/machine/limit_text.h"
#include "base/mem.h"
#include "base/sys/fsx.h"

static void put(struct tmpdir *dir, const char *path, const char *text)
{
    AUTO_FREE char *full = mem_printf("%s/sys/devices/system/%s", dir->path, path);
    struct err err = {};
    char *slash = strrchr(full, '/');
    *slash = '\0';
    assert_ok(fsx_mkdirs(full, 0700, &err), &err);
    *slash = '/';
    assert_ok(fsx_write_atomic(full, text, strlen(text), 0600, &err), &err);
}

/* Two nodes of two cores with two threads, numbered as Linux does it. */
static void test_cores_and_nodes(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct cpu_set allowed;
    struct cpu_place places[CPUS_PER_AGENT_MAX];
    static const uint16_t order[] = { 0, 4, 1, 5, 2, 6, 3, 7 };
    tmpdir_init(&dir);
    struct resources_system system = { .root = dir.path };
    assert_true(limit_text_cpu_list("0-7", &allowed));
    /* Nothing is known: each is a core of its own. */
    assert_int_equal(cpu_places_find(&system, &allowed, places), 8);
    assert_int_equal(places[5].core, 5);
    put(&dir, "node/online", "0-1\n");
    put(&dir, "node/node0/cpulist", "0-1,4-5\n");
    put(&dir, "node/node1/cpulist", "2-3,6-7\n");
    for (uint32_t cpu = 0; cpu < 8; cpu++) {
        AUTO_FREE char *path =
            mem_printf("cpu/cpu%u/topology/thread_siblings_list", cpu);
        AUTO_FREE char *text = mem_printf("%u,%u\n", cpu % 4, cpu % 4 + 4);
        put(&dir, path, text);
    }
    assert_int_equal(cpu_places_find(&system, &allowed, places), 8);
    for (size_t i = 0; i < 8; i++) {
        assert_int_equal(places[i].cpu, order[i]);
        assert_int_equal(places[i].core, order[i] % 4);
        assert_int_equal(places[i].node, i / 4);
    }
    assert_true(limit_text_cpu_list("5-6", &allowed));
    assert_int_equal(cpu_places_find(&system, &allowed, places), 2);
}

static struct resources_found
offer(const char *allowed, uint32_t cpus, enum resource_source by)
{
    struct resources_found found = { .cpus = cpus, .cpus_by = by };
    assert_true(limit_text_cpu_list(allowed, &found.allowed));
    return found;
}

static void test_agents_of_one_machine(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct cpu_claim one;
    struct cpu_claim two;
    struct cpu_claim three;
    struct err err = {};
    tmpdir_init(&dir);
    setenv(CPU_CLAIM_ENV, tmpdir_path(&dir, "cpus"), 1);
    struct resources_found half = offer("0-7", 4, RESOURCES_BY_OPTION);
    assert_ok(cpu_claim_take(&half, &one, &err), &err);
    assert_ok(cpu_claim_take(&half, &two, &err), &err);
    assert_int_equal(one.len, 4);
    for (size_t i = 0; i < 4; i++) {
        for (size_t k = 0; k < 4; k++) {
            assert_int_not_equal(one.places[i].cpu, two.places[k].cpu);
        }
    }
    cpu_claim_release(&one);
    struct resources_found more = offer("0-7", 5, RESOURCES_BY_OPTION);
    assert_code(cpu_claim_take(&more, &three, &err), ERR_LOCKED);
    assert_non_null(strstr(err.msg, "only 4 CPUs"));
    assert_int_equal(three.len, 0);
    assert_ok(cpu_claim_take(&half, &three, &err), &err); /* nothing stayed taken */
    cpu_claim_release(&two);
    cpu_claim_release(&three);
    cpu_claim_release(&three); /* harmless */
}

static void test_what_cannot_be_claimed(void **)
{
    struct cpu_claim claim;
    struct err err = {};
    struct resources_found quota = offer("0-7", 2, RESOURCES_BY_CGROUP);
    assert_code(cpu_claim_take(&quota, &claim, &err), ERR_STATE);
    struct resources_found many = offer("0-7", 16, RESOURCES_BY_OPTION);
    assert_code(cpu_claim_take(&many, &claim, &err), ERR_STATE);
    assert_non_null(strstr(err.msg, "offers 16 CPUs, but only 8 are available"));
    struct resources_found none = { .cpus = 2000 };
    assert_code(cpu_claim_take(&none, &claim, &err), ERR_UNSUPPORTED);
    cpu_claim_release(&claim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_cores_and_nodes),
        TEST(test_agents_of_one_machine),
        TEST(test_what_cannot_be_claimed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
