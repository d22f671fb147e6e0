/* SPDX-License-Identifier: Apache-2.0 */
/* test_core_cpus.c – which CPUs an attempt gets, on machines of several shapes. */
#include "agent/engine/core_cpus.h"
#include "tests/lib/test.h"

/* `threads` CPUs a core, numbered as Linux does: the first thread of every core first.
 */
static void
make_machine(struct cpu_pool *pool, uint16_t nodes, uint16_t cores, uint16_t threads)
{
    struct cpu_place places[CPUS_PER_AGENT_MAX];
    size_t len = 0;
    uint16_t all = (uint16_t)(nodes * cores);
    for (uint16_t thread = 0; thread < threads; thread++) {
        for (uint16_t core = 0; core < all; core++) {
            places[len++] = (struct cpu_place){ .cpu = (uint16_t)(thread * all + core),
                                                .core = core,
                                                .node = (uint16_t)(core / cores) };
        }
    }
    cpu_pool_init(pool, places, len);
}

/* Takes n and compares the first 64 CPUs of the set. */
static struct cpu_set take(struct cpu_pool *pool, uint32_t n, uint64_t expected)
{
    struct cpu_set set;
    assert_true(cpu_pool_take(pool, n, &set));
    assert_int_equal(cpu_set_count(&set), n);
    assert_int_equal(set.bits[0], expected);
    return set;
}

static void test_each_gets_its_own(void **)
{
    struct cpu_pool pool;
    struct cpu_set set;
    make_machine(&pool, 1, 4, 1);
    take(&pool, 1, 0x1);
    struct cpu_set second = take(&pool, 2, 0x6);
    take(&pool, 1, 0x8);
    assert_false(cpu_pool_take(&pool, 1, &set));
    cpu_pool_give(&pool, &second);
    assert_false(cpu_pool_take(&pool, 3, &set)); /* and takes none of the two */
    take(&pool, 2, 0x6);
    cpu_pool_fini(&pool);
}

static void test_siblings_stay_together(void **)
{
    struct cpu_pool pool;
    make_machine(&pool, 1, 4, 2); /* core 0 is CPUs 0 and 4 */
    take(&pool, 2, 0x11);
    take(&pool, 3, 0x26);
    take(&pool, 2, 0x88);
    take(&pool, 1, 0x40);
    cpu_pool_fini(&pool);
}

/* With few trials each has a core for itself. */
static void test_single_ones_spread_over_cores(void **)
{
    struct cpu_pool pool;
    make_machine(&pool, 1, 2, 2);
    take(&pool, 1, 0x1);
    take(&pool, 1, 0x2);
    take(&pool, 1, 0x4);
    take(&pool, 1, 0x8);
    cpu_pool_fini(&pool);
}

static void test_one_node_if_it_fits(void **)
{
    struct cpu_pool pool;
    make_machine(&pool, 2, 4, 1); /* CPUs 0-3 and 4-7 */
    take(&pool, 3, 0x07);
    take(&pool, 3, 0x70); /* not the one left of node 0 and two more */
    take(&pool, 2, 0x88); /* no node has two left */
    cpu_pool_fini(&pool);
}

static void test_no_cpus_to_give(void **)
{
    struct cpu_pool pool;
    struct cpu_set set;
    cpu_pool_init(&pool, NULL, 0);
    assert_false(cpu_pool_take(&pool, 1, &set));
    cpu_pool_fini(&pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_each_gets_its_own),
        TEST(test_siblings_stay_together),
        TEST(test_single_ones_spread_over_cores),
        TEST(test_one_node_if_it_fits),
        TEST(test_no_cpus_to_give),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
