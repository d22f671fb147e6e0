/* SPDX-License-Identifier: Apache-2.0 */
/* test_score_pipeline.c – each row is asked, whatever its neighbours do, and written
 * once and in order, however answers come. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#include <uv.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/sys/fsx.h"
#include "serving/score/score.h"

#define TEXT_MAX ((size_t)64 * 1024 * 1024)

/* ---- workers that answer in any order ---- */

struct sent {
    uint64_t request;
    struct work work;
};

struct dispatcher {
    struct pipeline *pipeline;
    uv_idle_t idle;
    VEC(struct sent) open;
    struct rng rng;
    size_t open_rows_max;
    size_t request_rows_max;
    bool finishing;
};

enum err_code dispatcher_submit(struct dispatcher *dispatcher,
                                uint64_t request,
                                struct work *work,
                                struct err *)
{
    struct sent sent = { request, *work };
    size_t rows = 0;
    if (work->count > dispatcher->request_rows_max) {
        dispatcher->request_rows_max = work->count;
    }
    *work = (struct work){};
    vec_push(&dispatcher->open, sent);
    for (size_t i = 0; i < dispatcher->open.len; i++) {
        rows += dispatcher->open.ptr[i].work.count;
    }
    dispatcher->open_rows_max = MAX_OF(rows, dispatcher->open_rows_max);
    return ERR_OK;
}

void dispatcher_finish(struct dispatcher *dispatcher)
{
    assert_int_equal(dispatcher->open.len, 0);
    dispatcher->finishing = true;
}

/* A row with `slow` times out, and so does all that is open at that time. */
static void time_out_all(struct dispatcher *dispatcher, struct sent *slow)
{
    size_t len = dispatcher->open.len;
    vec_push(&dispatcher->open, *slow);
    for (size_t i = 0; i <= len; i++) {
        struct sent sent = dispatcher->open.ptr[0];
        vec_remove_at(&dispatcher->open, 0);
        pipeline_completed(dispatcher->pipeline, sent.request, ERR_TIMEOUT,
                           STR_LIT("timed out"));
        work_fini(&sent.work);
    }
}

/* The number in each row and half; rows with `bad` spoil the request. */
static void response(struct dispatcher *dispatcher, struct sent *sent)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    struct str rest = { sent->work.rows, sent->work.rows_len };
    struct str line;
    bool bad = str_find(rest, STR_LIT("bad")) < rest.len;
    if (str_find(rest, STR_LIT("slow")) < rest.len) {
        time_out_all(dispatcher, sent);
        return;
    }
    while (str_split_next(&rest, '\n', &line) && line.len > 0) {
        /* A copy, because ASan checks a string up to its NUL in each call. */
        AUTO_FREE char *row = mem_strndup(line.ptr, line.len);
        size_t at = strcspn(row, "0123456789");
        size_t len = strspn(row + at, "0123456789");
        strbuf_addf(&text, "%s%.*s.5", text.len > 0 ? "," : "[", (int)len,
                    line.ptr + at);
    }
    strbuf_addc(&text, ']');
    pipeline_completed(dispatcher->pipeline, sent->request, bad ? ERR_USAGE : ERR_OK,
                       bad ? STR_LIT("this is bad") : strbuf_str(&text));
    work_fini(&sent->work);
}

static void on_idle(uv_idle_t *idle)
{
    struct dispatcher *dispatcher = idle->data;
    if (dispatcher->open.len > 0) {
        size_t at = (size_t)rng_below(&dispatcher->rng, dispatcher->open.len);
        struct sent sent = dispatcher->open.ptr[at];
        vec_remove_at(&dispatcher->open, at);
        response(dispatcher, &sent);
    } else if (dispatcher->finishing) {
        dispatcher->finishing = false;
        pipeline_model_finished(dispatcher->pipeline);
    }
}

/* ---- runs ---- */

struct run {
    struct dispatcher dispatcher;
    bool is_unbatched;
    enum err_code code;
    char why[ERR_MSG_SIZE];
    struct pipeline_stats stats;
};

static void on_ended(void *ctx, enum err_code code, const char *why)
{
    struct run *run = ctx;
    run->code = code;
    (void)snprintf(run->why, sizeof run->why, "%s", why);
    uv_close((uv_handle_t *)&run->dispatcher.idle, NULL);
}

static void score(struct run *run, const char *in, const char *out, bool errors)
{
    static const struct mlmodel model;
    atomic_bool stop = false;
    uv_loop_t loop;
    struct err err = {};
    char *why = NULL;
    struct pipeline_config config = { .loop = &loop,
                                      .model = &model,
                                      .kind = MODEL_COMMAND,
                                      .workers = 2,
                                      .is_unbatched = run->is_unbatched,
                                      .errors = errors,
                                      .stop = &stop,
                                      .ended = on_ended,
                                      .ctx = run };
    struct reader_config input = { .path = in, .output = READER_CSV, .stop = &stop };
    struct writer_config output = { .path = out, .model = "m/1", .errors = errors };
    assert_ok(reader_open(&input, &config.reader, &err), &err);
    assert_ok(writer_open(&output, config.reader, &config.writer, &why, &err), &err);
    assert_null(why);
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(uv_idle_init(&loop, &run->dispatcher.idle), 0);
    run->dispatcher.idle.data = &run->dispatcher;
    run->dispatcher.rng = rng_stream(7, 0, STR_LIT(""), RNG_TEST);
    assert_int_equal(uv_idle_start(&run->dispatcher.idle, on_idle), 0);
    struct pipeline *pipeline = pipeline_create(&config);
    run->dispatcher.pipeline = pipeline;
    pipeline_begin(pipeline, &run->dispatcher);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    run->stats = pipeline_stats(pipeline);
    assert_int_equal(uv_loop_close(&loop), 0);
    pipeline_destroy(pipeline);
    writer_close(config.writer);
    reader_close(config.reader);
    for (size_t i = 0; i < run->dispatcher.open.len; i++) {
        work_fini(&run->dispatcher.open.ptr[i].work);
    }
    vec_fini(&run->dispatcher.open);
}

/* Numbers from 0 on; each `every` is bad. */
static const char *write_rows(struct tmpdir *dir, size_t rows, size_t every)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    strbuf_adds(&text, "a,b\n");
    for (size_t i = 0; i < rows; i++) {
        strbuf_addf(&text, "%zu,%s\n", i, i % every == every - 1 ? "bad" : "x");
    }
    return tmpdir_write(dir, "in", strbuf_cstr(&text));
}

static void test_all_rows_in_order(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_STRBUF struct strbuf expected = STRBUF_INIT(TEXT_MAX);
    AUTO_STRBUF struct strbuf found = STRBUF_INIT(TEXT_MAX);
    struct run run = { .code = ERR_INTERNAL };
    struct err err = {};
    const size_t rows = 100000;
    tmpdir_init(&dir);
    score(&run, write_rows(&dir, rows, 997), tmpdir_path(&dir, "out"), true);
    assert_string_equal(run.why, "");
    assert_int_equal(run.code, ERR_OK);
    assert_int_equal(run.stats.rows, rows);
    assert_int_equal(run.stats.refused, rows / 997);
    strbuf_adds(&expected, "a,b,prediction,error\n");
    for (size_t i = 0; i < rows; i++) {
        bool bad = i % 997 == 996;
        strbuf_addf(&expected, bad ? "%zu,bad,,this is bad\n" : "%zu,x,%zu.5,\n", i, i);
    }
    assert_ok(fsx_read_file(tmpdir_path(&dir, "out"), &found, &err), &err);
    assert_true(str_eq(strbuf_str(&found), strbuf_str(&expected)));
}

static void test_ends_at_a_bad_row(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct run run = { .code = ERR_OK };
    tmpdir_init(&dir);
    score(&run, write_rows(&dir, 100000, 5000), tmpdir_path(&dir, "out"), false);
    assert_int_equal(run.code, ERR_USAGE);
    assert_string_equal(run.why, "row 5000, line 5001: this is bad");
    assert_true(run.stats.rows > 0 && run.stats.rows < 5000);
    assert_false(fsx_exists(tmpdir_path(&dir, "out")));
    assert_true(fsx_exists(tmpdir_path(&dir, "out.part")));
}

static void test_timeout_names_the_slow_row(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    tmpdir_init(&dir);
    strbuf_adds(&text, "a,b\n");
    for (size_t i = 0; i < 200; i++) {
        strbuf_addf(&text, "%zu,%s\n", i, i == 57 ? "slow" : "x");
    }
    const char *in = tmpdir_write(&dir, "in", strbuf_cstr(&text));
    struct run stopping = { .is_unbatched = true };
    score(&stopping, in, tmpdir_path(&dir, "first"), false);
    assert_string_equal(stopping.why, "row 58, line 59: timed out");
    assert_int_equal(stopping.dispatcher.request_rows_max, 1);
    struct run continuing = { .is_unbatched = false };
    score(&continuing, in, tmpdir_path(&dir, "second"), true);
    assert_int_equal(continuing.stats.rows, 200);
    assert_int_equal(continuing.stats.refused, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_all_rows_in_order),
                                        TEST(test_ends_at_a_bad_row),
                                        TEST(test_timeout_names_the_slow_row) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
