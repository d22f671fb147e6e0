/* SPDX-License-Identifier: Apache-2.0 */
/* test_local_cluster.c – commands that need trials use the coordinator of the home, or
 * start a local cluster if none is running. */
#include "tests/lib/test.h"

#include <string.h>
#include <time.h>

#include "base/json.h"
#include "cli/serve/internal.h"

/* One trial that says on which try it is. */
static const char sweep_file[] = "sweep: 1\n"
                                 "name: hello\n"
                                 "command: echo score=7\n"
                                 "objective: {metric: score, goal: max}\n"
                                 "space: {x: {int: [1, 1]}}\n"
                                 "search: {sampler: grid}\n"
                                 "project: {package: false}\n";

static const char *state_of(const struct where *where, const char *sweep, json_t **hold)
{
    AUTO_JSON json_t *args = json_object();
    struct err err = { 0 };
    json_put_str(args, "ref", sweep);
    json_decref(*hold);
    *hold = NULL;
    assert_ok(where_request(where, "show", args, hold, &err), &err);
    return json_string_value(json_object_get(*hold, "state"));
}

static void trials_run_in_this_process(void **unused)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_JSON json_t *answer = NULL;
    AUTO_JSON json_t *hold = NULL;
    struct err err = { 0 };
    struct opts opts = { .values[OPT_HTTP] = "127.0.0.1:0" };
    struct cluster first = { .slots = 2, .web = OPT_HTTP };
    struct cluster second = { .slots = 2, .web = OPT_WEB };
    UNUSED(unused);
    tmpdir_init(&dir);
    struct where where = { .home = tmpdir_path(&dir, "home") };
    assert_ok(cluster_open(&first, &opts, &where, &err), &err);
    assert_false(first.is_remote);
    assert_non_null(cluster_thread_http(first.thread));
    struct ev_submit submit = { .text = sweep_file,
                                .source = "hello.yaml",
                                .directory = dir.path };
    assert_ok(where_submit(&where, &submit, &answer, &err), &err);
    const char *id = json_string_value(json_object_get(answer, "id"));
    for (int tries = 0; strcmp(state_of(&where, id, &hold), "finished") != 0; tries++) {
        assert_true(tries < 3000);
        nanosleep(&(struct timespec){ .tv_nsec = 10000000 }, NULL);
    }
    /* Whoever comes second uses the first one's, and takes nothing away from it. */
    assert_ok(cluster_open(&second, &opts, &where, &err), &err);
    assert_null(second.thread);
    cluster_close(&second);
    assert_string_equal(state_of(&where, id, &hold), "finished");
    cluster_close(&first);
    assert_code(where_request(&where, "ping", NULL, NULL, &err), ERR_CLOSED);
}

static void a_home_that_cannot_be_is_an_error(void **unused)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct err err = { 0 };
    struct opts opts = { .values[OPT_HTTP] = "127.0.0.1:0" };
    struct cluster first = { .slots = 2, .web = OPT_HTTP };
    UNUSED(unused);
    tmpdir_init(&dir);
    struct where where = { .home = tmpdir_write(&dir, "file", "no folder") };
    assert_true(cluster_open(&first, &opts, &where, &err) != ERR_OK);
    assert_null(first.thread);
    assert_non_null(strstr(err.msg, "file"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(trials_run_in_this_process),
        TEST(a_home_that_cannot_be_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
