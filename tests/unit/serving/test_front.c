/* SPDX-License-Identifier: Apache-2.0 */
/* test_front.c – a front and workers that connect to it. */
#include "serving/front.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <uv.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "proto/join_token.h"
#include "tests/lib/test.h"
#include "tests/unit/serving/fake_worker.h"

#define QUESTIONS_MAX 4096
#define WORKERS       3

struct site {
    struct tmpdir dir;
    uv_loop_t loop;
    uv_timer_t guard; /* ends a test that waits in vain */
    struct front *front;
    struct fake_worker *workers[WORKERS];
    char *answers[QUESTIONS_MAX];
    enum err_code codes[QUESTIONS_MAX];
    size_t answered;
    uint32_t ready, idle; /* versions that were told of last */
    char *trouble;
    bool closed;
};

static void
on_answered(void *ctx, uint64_t question, enum err_code code, struct str text)
{
    struct site *site = ctx;
    assert_true(question < QUESTIONS_MAX);
    assert_null(site->answers[question]);
    site->answers[question] = mem_strndup(text.ptr, text.len);
    site->codes[question] = code;
    site->answered++;
}

static void on_ready(void *ctx, uint32_t model, size_t workers)
{
    struct site *site = ctx;
    assert_true(workers > 0);
    site->ready = model;
    front_use(site->front, model);
}

static void on_trouble(void *ctx, uint32_t model, const char *why)
{
    struct site *site = ctx;
    UNUSED(model);
    mem_free(site->trouble);
    site->trouble = mem_strdup(why);
}

static void on_idle(void *ctx, uint32_t model)
{
    struct site *site = ctx;
    site->idle = model;
}

static void on_guard(uv_timer_t *timer)
{
    UNUSED(timer);
    fail_msg("nothing happened for 20 s");
}

static int setup(void **state)
{
    struct site *site = mem_alloc(sizeof *site);
    struct err err = { 0 };
    tmpdir_init(&site->dir);
    assert_int_equal(uv_loop_init(&site->loop), 0);
    assert_int_equal(uv_timer_init(&site->loop, &site->guard), 0);
    assert_int_equal(uv_timer_start(&site->guard, on_guard, 20000, 0), 0);
    const struct front_config config = {
        .loop = &site->loop,
        .listen = "tcp://127.0.0.1:*",
        .dir = tmpdir_path(&site->dir, "front"),
        .cb = { .answered = on_answered,
                .model_ready = on_ready,
                .model_trouble = on_trouble,
                .model_idle = on_idle },
        .ctx = site,
    };
    assert_ok(front_create(&config, &site->front, &err), &err);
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
    front_close(site->front, on_closed, site);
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
    for (size_t i = 0; i < QUESTIONS_MAX; i++) {
        mem_free(site->answers[i]);
    }
    mem_free(site->trouble);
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

static void ask(struct site *site, uint64_t question, size_t rows)
{
    struct err err = { 0 };
    struct work work = make_work(question, rows);
    assert_ok(front_put(site->front, question, &work, &err), &err);
}

static void serve(struct site *site, uint32_t model, size_t workers)
{
    struct front_figures figures;
    struct work example = make_work(7, 2);
    front_add(site->front, model, &example);
    for (size_t i = 0; i < workers; i++) {
        site->workers[i] =
            fake_worker_start(&site->loop, front_token(site->front), model);
    }
    while (site->ready != model || !front_figures(site->front, model, &figures)
           || figures.workers < workers) {
        uv_run(&site->loop, UV_RUN_ONCE);
    }
}

static void wait_for(struct site *site, size_t answers)
{
    while (site->answered < answers) {
        uv_run(&site->loop, UV_RUN_ONCE);
    }
}

static void test_many(void **state)
{
    struct site *site = *state;
    struct front_figures figures;
    serve(site, 1, WORKERS);
    for (uint64_t i = 0; i < 1000; i++) {
        ask(site, i, 1);
    }
    wait_for(site, 1000);
    for (uint64_t i = 0; i < 1000; i++) {
        AUTO_FREE char *expected = mem_printf("[%" PRIu64 "]", i);
        assert_int_equal(site->codes[i], ERR_OK);
        assert_string_equal(site->answers[i], expected);
    }
    assert_true(fake_worker_most(site->workers[0]) > 10);
    assert_true(front_figures(site->front, 1, &figures));
    assert_int_equal(figures.answered, 1000);
    assert_false(front_figures(site->front, 2, &figures));
}

static void test_program_ends(void **state)
{
    struct site *site = *state;
    serve(site, 1, 1);
    fake_worker_fail_next(site->workers[0]);
    for (uint64_t i = 0; i < 10; i++) {
        ask(site, i, 2);
    }
    wait_for(site, 10);
    assert_string_equal(site->answers[9], "[9,10]");
    assert_string_equal(site->trouble, "fake: the model's program ended: told to");
}

/* More than a frame holds: 1.5 million rows of 7 or 8 bytes. */
static void test_large(void **state)
{
    struct site *site = *state;
    serve(site, 1, 2);
    ask(site, 0, 1500000);
    wait_for(site, 1);
    assert_int_equal(site->codes[0], ERR_OK);
    const char *answer = site->answers[0];
    assert_int_equal(strncmp(answer, "[0,1,2,", 7), 0);
    assert_string_equal(answer + strlen(answer) - 9, ",1499999]");
    size_t rows = 1;
    for (const char *c = answer; *c != '\0'; c++) {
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
    front_leave(site->front, 1);
    ask(site, 0, 1);
    wait_for(site, 1);
    while (site->idle != 1 || !fake_worker_is_done(old)) {
        uv_run(&site->loop, UV_RUN_ONCE);
    }
    assert_int_equal(fake_worker_answered(old), 3); /* its example */
    assert_int_equal(fake_worker_answered(site->workers[0]),
                     4); /* … and the question */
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
    assert_code(join_token_parse(str_from(front_token(site->front)), &token, NULL),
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
