/* SPDX-License-Identifier: Apache-2.0 */
/* test_nodes.c – machines of a job, as batch systems name them. */
#include "agent/machine/machine.h"

#include <string.h>

#include "tests/lib/test.h"

static void check(struct job_texts texts, const char *names, uint32_t len)
{
    struct nodes nodes;
    nodes_of_job(&texts, &nodes);
    if (names == NULL) {
        assert_null(nodes.names);
    } else {
        assert_non_null(nodes.names);
        assert_string_equal(nodes.names, names);
    }
    assert_int_equal(nodes.len, len);
    nodes_fini(&nodes);
}

static void slurm_has_ranges(void **)
{
    static const struct {
        const char *said, *names;
        uint32_t len;
    } cases[] = {
        { "n[1-2]", "n1,n2", 2 },
        { "n[08-11,3],login,m7", "n08,n09,n10,n11,n3,login,m7", 7 },
        { "r[1-2]n[1-2]", "r1n1,r1n2,r2n1,r2n2", 4 },
        { "a.site,b.site", "a.site,b.site", 2 },
        { "a[1-2]-ib", "a1-ib,a2-ib", 2 },
        { "n1", NULL, 1 },
        { "", NULL, 1 },
        /* Not understood: one machine is sure. */
        { "n[1-2", NULL, 1 },
        { "n[2-1],a,b", NULL, 1 },
        { "n[],a,b", "a,b", 2 },
        { "n[x],a,b", NULL, 1 },
        { "n[1-9999999999999999]", NULL, 1 },
        { "a b,c", NULL, 1 },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        check((struct job_texts){ .slurm_nodes = cases[i].said }, cases[i].names,
              cases[i].len);
    }
    /* Each task of srun is an agent of its own. */
    check((struct job_texts){ .slurm_nodes = "n[1-2]", .slurm_tasks = "2" }, NULL, 1);
    check((struct job_texts){ .slurm_nodes = "n[1-2]", .slurm_tasks = "1" }, "n1,n2",
          2);
}

static void others_have_words(void **)
{
    check((struct job_texts){ .pbs_nodes = "b.x\nb.x\na.x\na.x\n", .pbs_task = "1" },
          "b.x,a.x", 2);
    check((struct job_texts){ .pbs_nodes = "b\na\n", .pbs_task = "3" }, NULL, 1);
    check((struct job_texts){ .lsf_hosts = "h1 4 h2 4 " }, "h1,h2", 2);
    check((struct job_texts){ .lsf_hosts = "h1 4" }, NULL, 1);
    check((struct job_texts){}, NULL, 1);
}

static void people_say_it_too(void **)
{
    struct nodes nodes;
    struct err err = {};
    assert_int_equal(nodes_find("a,n[1-2]", &nodes, &err), ERR_OK);
    assert_string_equal(nodes.names, "a,n1,n2");
    nodes_fini(&nodes);
    assert_int_equal(nodes_find("a", &nodes, &err), ERR_OK);
    assert_int_equal(nodes.len, 1);
    nodes_fini(&nodes);
    static const char *const bad[] = { "", "a b", "n[1-", "n[1-5000]", "a=b" };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        assert_int_equal(nodes_find(bad[i], &nodes, &err), ERR_USAGE);
        assert_non_null(strstr(err.msg, "--nodes is '"));
        nodes_fini(&nodes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(slurm_has_ranges),
        TEST(others_have_words),
        TEST(people_say_it_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
