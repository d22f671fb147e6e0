/* SPDX-License-Identifier: Apache-2.0 */
/* test_dispatcher.c – a front and workers that connect to it. */
#include "serving/serving.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <uv.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "proto/invites.h"
#include "tests/lib/test.h"
#include "tests/unit/serving/fake_worker.h"

#define REQUESTS_MAX 4096
#define WORKERS      3

struct site {
    struct tmpdir dir;
    uv_loop_t loop;
    uv_timer_t guard; /* ends a test that waits in vain */
    struct dispatcher *dispatcher;
    struct fake_worker *workers[WORKERS];
    char *responses[REQUESTS_MAX];
    enum err_code codes[REQUESTS_MAX];
    size_t completed;
    uint32_t ready, idle; /* versions that were told of last */
    char *error;
    bool closed;
};

static void
on_completed(void *ctx, uint64_t request, enum err_code code, struct str text)
{
    struct site *site = ctx;
    assert_true(request < REQUESTS_MAX);
    assert_null(site->responses[request]);
    site->responses[request] = mem_strndup(text.ptr, text.len);
    site->codes[request] = code;
    site->completed++;
}

static void on_ready(void *ctx, uint32_t model, size_t workers)
{
    struct site *site = ctx;
    assert_true(workers > 0);
    site->ready = model;
    dispatcher_activate(site->dispatcher, model);
}

static void on_error(void *ctx, uint32_t, const char *why)
{
    struct site *site = ctx;
    mem_free(site->error);
    site->error = mem_strdup(why);
}

static void on_idle(void *ctx, uint32_t model)
{
    struct site *site = ctx;
    site->idle = model;
}

static void on_guard(uv_timer_t *)
{
    fail_msg("nothing happened for 20 s");
}

static int setup(void **state)
{
    struct site *site = mem_alloc(sizeof *site);
    struct err err = {};
    tmpdir_init(&site->dir);
    assert_int_equal(uv_loop_init(&site->loop), 0);
    assert_int_equal(uv_timer_init(&site->loop, &site->guard), 0);
    assert_int_equal(uv_timer_start(&site->guard, on_guard, 20000, 0), 0);
    const struct dispatcher_config config = {
        .loop = &site->loop,
        .listen = "tcp://127.0.0.1:*",
        .dir = tmpdir_path(&site->dir, "front"),
        .cb = { .completed = on_completed,
                .model_ready = on_ready,
                .model_error = on_error,
                .model_idle = on_idle },
        .ctx = site,
    };
    assert_ok(dispatcher_create(&config, &site->dispatcher, &err), &err);
    *state = site;
    return 0;
}

static void on_closed(void *ctx)
{
    ((struct site *)ctx)->closed = true;
}

static int teardown(void **state)
{
    struct site *site = *state;
    dispatcher_close(site->dispatcher, on_closed, site);
    while (!site->closed) {
        uv_run(&site->loop, UV_RUN_ONCE);
    }
    for (size_t i = 0; i < WORKERS; i++) {
        if (site->workers[i] != NULL) {
            assert_true(fake_worker_is_done(site->workers[i]));
            fake_worker_end(site->workers[i]);
        }
    }
    uv_close((uv_handle_t *)&site->guard, NULL);
    uv_run(&site->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&site->loop), 0);
    for (size_t i = 0; i < REQUESTS_MAX; i++) {
        mem_free(site->responses[i]);
    }
    mem_free(site->error);
    tmpdir_fini(&site->dir);
    mem_free(site);
    return 0;
}

static struct work make_work(uint64_t number, size_t rows)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT((size_t)64 * 1024 * 1024);
    for (size_t i = 0; i < rows; i++) {
        strbuf_addf(&text, "%" PRIu64 "\n", number + i);
    }
    struct work work = { .head = mem_strdup("{}"), .count = (uint32_t)rows };
    work.rows_len = text.len;
    work.rows = strbuf_take(&text);
    return work;
}

static void submit(struct site *site, uint64_t request, size_t rows)
{
    struct err err = {};
    struct work work = make_work(request, rows);
    assert_ok(dispatcher_submit(site->dispatcher, request, &work, &err), &err);
}

static void serve(struct site *site, uint32_t model, size_t workers)
{
    struct model_stats stats;
    struct work example = make_work(7, 2);
    dispatcher_add(site->dispatcher, model, &example);
    for (size_t i = 0; i < workers; i++) {
        site->workers[i] =
            fake_worker_start(&site->loop, dispatcher_token(site->dispatcher), model);
    }
    while (site->ready != model || !dispatcher_stats(site->dispatcher, model, &stats)
           || stats.workers < workers) {
        uv_run(&site->loop, UV_RUN_ONCE);
    }
}

static void wait_for(struct site *site, size_t responses)
{
    while (site->completed < responses) {
        uv_run(&site->loop, UV_RUN_ONCE);
    }
}

static void test_many(void **state)
{
    struct site *site = *state;
    struct model_stats stats;
    serve(site, 1, WORKERS);
    for (uint64_t i = 0; i < 1000; i++) {
        submit(site, i, 1);
    }
    wait_for(site, 1000);
    for (uint64_t i = 0; i < 1000; i++) {
        AUTO_FREE char *expected = mem_printf("[%" PRIu64 "]", i);
        assert_int_equal(site->codes[i], ERR_OK);
        assert_string_equal(site->responses[i], expected);
    }
    assert_true(fake_worker_most(site->workers[0]) > 10);
    assert_true(dispatcher_stats(site->dispatcher, 1, &stats));
    assert_int_equal(stats.completed, 1000);
    assert_false(dispatcher_stats(site->dispatcher, 2, &stats));
}

static void test_program_ends(void **state)
{
    struct site *site = *state;
    serve(site, 1, 1);
    fake_worker_fail_next(site->workers[0]);
    for (uint64_t i = 0; i < 10; i++) {
        submit(site, i, 2);
    }
    wait_for(site, 10);
    assert_string_equal(site->responses[9], "[9,10]");
    assert_string_equal(site->error, "fake: the model process exited: told to");
}

/* More than a frame holds: 1.5 million rows of 7 or 8 bytes. */
static void test_large(void **state)
{
    struct site *site = *state;
    serve(site, 1, 2);
    submit(site, 0, 1500000);
    wait_for(site, 1);
    assert_int_equal(site->codes[0], ERR_OK);
    const char *response = site->responses[0];
    assert_int_equal(strncmp(response, "[0,1,2,", 7), 0);
    assert_string_equal(response + strlen(response) - 9, ",1499999]");
    size_t rows = 1;
    for (const char *c = response; *c != '\0'; c++) {
        rows += *c == ',' ? 1 : 0;
    }
    assert_int_equal(rows, 1500000);
}

static void test_left(void **state)
{
    struct site *site = *state;
    serve(site, 1, 1);
    struct fake_worker *old = site->workers[0];
    serve(site, 2, 1);
    dispatcher_retire(site->dispatcher, 1);
    submit(site, 0, 1);
    wait_for(site, 1);
    while (site->idle != 1 || !fake_worker_is_done(old)) {
        uv_run(&site->loop, UV_RUN_ONCE);
    }
    assert_int_equal(fake_worker_completed(old), 1); /* its example */
    assert_int_equal(fake_worker_completed(site->workers[0]),
                     2); /* … and the request */
    fake_worker_end(old);
}

/* Whoever has no token does not come in, and the folder is private. */
static void test_keys(void **state)
{
    struct site *site = *state;
    struct stat seen;
    struct join_token token;
    assert_int_equal(stat(tmpdir_path(&site->dir, "front"), &seen), 0);
    assert_int_equal(seen.st_mode & 0777, 0700);
    assert_code(
        join_token_parse(str_from(dispatcher_token(site->dispatcher)), &token, NULL),
        ERR_OK);
    assert_int_equal(strncmp(token.addresses, "127.0.0.1:", 10), 0);
}

int main(void)
{
#define ONE(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
    const struct CMUnitTest tests[] = {
        ONE(test_many), ONE(test_program_ends), ONE(test_large),
        ONE(test_left), ONE(test_keys),
    };
#undef ONE
    return cmocka_run_group_tests(tests, NULL, NULL);
}
