/* SPDX-License-Identifier: Apache-2.0 */
/* test_project.c – how a packaged project gets into the cache, and into trials. */
#include "tests/unit/agent/cluster.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/fsx.h"

/* More than one piece. */
#define DATA_BYTES 300000

/* A project whose file `data` cannot be compressed or guessed. */
static void make_project(struct cluster *cluster)
{
    AUTO_FREE char *data = mem_alloc(DATA_BYTES);
    for (size_t i = 0; i < DATA_BYTES; i++) {
        data[i] = (char)('a' + (i * 2654435761u >> 16) % 26);
    }
    data[DATA_BYTES - 1] = '\0';
    assert_int_equal(mkdir(tmpdir_path(&cluster->dir, "source"), 0755), 0);
    tmpdir_write(&cluster->dir, "source/run.sh", "echo here is the project\n");
    tmpdir_write(&cluster->dir, "source/data", data);
    cluster_project(cluster, tmpdir_path(&cluster->dir, "source"));
}

static void assert_says(const struct told *told, const char *text)
{
    struct str log = strbuf_str(&told->log);
    if (str_find(log, str_from(text)) == log.len) {
        fail_msg("no '%s' in the log: %.*s", text, STR_ARG(log));
    }
}

static void test_it_is_fetched_once_and_used_by_all(void **state)
{
    struct cluster *cluster = *state;
    make_project(cluster);
    cluster_sweep(cluster, "sh ./run.sh; wc -c < data; pwd", "");
    const struct told *first = cluster_run(cluster, 0);
    assert_int_equal(first->end.end, END_EXITED);
    assert_says(first, "winnow: fetching the project, ");
    assert_says(first, "here is the project\n299999\n");
    assert_int_equal(cluster->given, cluster->project_bytes);
    const struct told *second = cluster_run(cluster, 1);
    assert_int_equal(second->end.end, END_EXITED);
    assert_int_equal(strncmp(second->log.ptr, "here is", 7), 0); /* no news of ours */
    cluster_agent_close(cluster);
    cluster_agent_start(cluster); /* another process of the same machine */
    cluster_sweep(cluster, "sh ./run.sh", "");
    assert_says(cluster_run(cluster, 2), "here is the project\n");
    assert_int_equal(cluster->given, cluster->project_bytes);
}

/* What one trial writes no other one sees. */
static void test_trials_write_in_copies_of_their_own(void **state)
{
    struct cluster *cluster = *state;
    make_project(cluster);
    cluster_sweep(cluster, "ls; echo x >> data; echo y > new", "");
    for (uint32_t i = 0; i < 2; i++) {
        const struct told *told = cluster_run(cluster, i);
        assert_int_equal(told->end.end, END_EXITED);
        assert_says(told, "data\nrun.sh\n");
    }
}

static bool has_given_enough(struct cluster *cluster, uint32_t)
{
    return cluster->given >= cluster->give_max;
}

static bool has_part(struct cluster *cluster, uint32_t)
{
    AUTO_FREE char *path =
        mem_printf("%s/cache/projects/%s/package/%.2s/%s.part", cluster->dir.path,
                   cluster->project.hex, cluster->project.hex, cluster->project.hex);
    struct stat status;
    return stat(path, &status) == 0 && (uint64_t)status.st_size >= cluster->give_max;
}

static void test_an_agent_goes_on_with_what_another_left(void **state)
{
    struct cluster *cluster = *state;
    make_project(cluster);
    cluster->give_max = DATA_BYTES / 2;
    cluster_sweep(cluster, "sh ./run.sh", "");
    cluster_assign(cluster, 0);
    cluster_until(cluster, has_given_enough, 0);
    cluster_until(cluster, has_part, 0);
    cluster_agent_close(cluster); /* as if it was killed: it says nothing */
    uint64_t given = cluster->given;
    cluster->asked = 0;
    cluster->give_max = 0;
    cluster_agent_start(cluster);
    cluster_sweep(cluster, "sh ./run.sh", "");
    assert_says(cluster_run(cluster, 1), "here is the project\n");
    assert_int_equal(cluster->asked_first, given);
    assert_int_equal(cluster->given, cluster->project_bytes);
}

static void test_a_changed_tree_is_fetched_again(void **state)
{
    struct cluster *cluster = *state;
    make_project(cluster);
    cluster_sweep(cluster, "sh ./run.sh", "");
    cluster_run(cluster, 0);
    cluster_agent_close(cluster);
    AUTO_FREE char *path = mem_printf("%s/cache/projects/%s/tree/project/run.sh",
                                      cluster->dir.path, cluster->project.hex);
    assert_int_equal(chmod(path, 0600), 0);
    assert_int_equal(truncate(path, 5), 0);
    cluster->given = 0;
    cluster_agent_start(cluster);
    cluster_sweep(cluster, "sh ./run.sh", "");
    const struct told *told = cluster_run(cluster, 1);
    assert_says(told, "was modified; fetching it again");
    assert_says(told, "here is the project\n");
    assert_int_equal(cluster->given, cluster->project_bytes);
}

static bool both_ended(struct cluster *cluster, uint32_t trial)
{
    return cluster_ended(cluster, trial) && cluster_ended(cluster, trial + 1);
}

static void assert_one_fails(struct cluster *cluster, const char *why)
{
    cluster_assign(cluster, 0);
    cluster_assign(cluster, 1);
    cluster_until(cluster, both_ended, 0);
    const struct told *told = &cluster->told[0];
    assert_int_equal(told->end.end, END_FAILED);
    assert_true(told->end.unprepared);
    assert_non_null(strstr(told->cause, why));
    assert_int_equal(cluster->told[1].end.end, END_CANCELLED);
    cluster_until(cluster, cluster_idle, 0);
    assert_says(told, why);
}

static void test_one_that_the_coordinator_has_not(void **state)
{
    struct cluster *cluster = *state;
    make_project(cluster);
    uint64_t size = cluster->project_bytes;
    cluster->project_bytes = 0;
    cluster_sweep(cluster, "sh ./run.sh", "");
    assert_one_fails(cluster, "the coordinator does not have the project's package");

    /* Somebody brings it there. */
    cluster->project_bytes = size;
    cluster_sweep(cluster, "sh ./run.sh", "");
    cluster_assign(cluster, 2);
    cluster_until(cluster, cluster_ended, 2);
    assert_int_equal(cluster->told[2].end.end, END_EXITED);
}

static void test_one_that_arrives_damaged(void **state)
{
    struct cluster *cluster = *state;
    make_project(cluster);
    cluster->spoils = true;
    cluster_sweep(cluster, "sh ./run.sh", "");
    assert_one_fails(cluster, "has another hash");
    assert_int_equal(cluster->given, 3 * cluster->project_bytes);
}

static void test_a_stop_while_it_is_fetched(void **state)
{
    struct cluster *cluster = *state;
    make_project(cluster);
    cluster->give_max = DATA_BYTES / 2;
    cluster_sweep(cluster, "sh ./run.sh", "");
    cluster_assign(cluster, 0);
    cluster_until(cluster, has_given_enough, 0);
    cluster_stop(cluster, 0, STOP_CANCELLED);
    cluster_until(cluster, cluster_ended, 0);
    assert_int_equal(cluster->told[0].end.end, END_CANCELLED);
    cluster->give_max = 0;
    assert_says(cluster_run(cluster, 1), "here is the project\n");
}

static int setup(void **state)
{
    struct cluster *cluster = mem_alloc(sizeof *cluster);
    cluster_init(cluster, 2);
    *state = cluster;
    return 0;
}

static int teardown(void **state)
{
    cluster_fini(*state);
    mem_free(*state);
    return 0;
}

#define CLUSTER_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_it_is_fetched_once_and_used_by_all),
        CLUSTER_TEST(test_trials_write_in_copies_of_their_own),
        CLUSTER_TEST(test_an_agent_goes_on_with_what_another_left),
        CLUSTER_TEST(test_a_changed_tree_is_fetched_again),
        CLUSTER_TEST(test_one_that_the_coordinator_has_not),
        CLUSTER_TEST(test_one_that_arrives_damaged),
        CLUSTER_TEST(test_a_stop_while_it_is_fetched),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
