/* SPDX-License-Identifier: Apache-2.0 */
/* test_worker.c – a worker in a process of its own, and a front that asks it. Called
 * with arguments it is that worker. */
#include "tests/lib/test.h"

#include <inttypes.h>
#include <string.h>
#include <uv.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "serving/model/model.h"
#include "serving/serving.h"
#include "serving/worker/worker.h"

#define REQUESTS_MAX 1000u
/* Of a question; a machine that is busy needs some for good ones, too. */
#define TIME_LIMIT_MS 4000

struct site {
    struct tmpdir dir;
    uv_loop_t loop;
    uv_timer_t guard; /* ends a test that waits in vain */
    struct dispatcher *dispatcher;
    uv_process_t worker;
    struct mlmodel model;
    struct {
        enum err_code code;
        char *text;
    } responses[REQUESTS_MAX];
    size_t completed;
    bool is_ready;
    char *error;
    int64_t status; /* of the worker's process; -1: it runs */
};

/* ---- the front ---- */

static void
on_completed(void *ctx, uint64_t request, enum err_code code, struct str text)
{
    struct site *site = ctx;
    assert_null(site->responses[request].text);
    site->responses[request].code = code;
    site->responses[request].text = mem_strndup(text.ptr, text.len);
    site->completed++;
}

static void on_ready(void *ctx, uint32_t model, size_t workers)
{
    struct site *site = ctx;
    assert_int_equal(workers, 1);
    dispatcher_activate(site->dispatcher, model);
    site->is_ready = true;
}

static void on_error(void *ctx, uint32_t, const char *why)
{
    struct site *site = ctx;
    mem_free(site->error);
    site->error = mem_strdup(why);
}

static void on_idle(void *, uint32_t) {}

static void on_guard(uv_timer_t *)
{
    fail_msg("nothing happened for 60 s");
}

static void on_exit(uv_process_t *process, int64_t status, int signal_number)
{
    struct site *site = process->data;
    assert_int_equal(signal_number, 0);
    site->status = status;
}

/* ---- a model's folder and its worker ---- */

static void start_worker(struct site *site)
{
    AUTO_FREE char *self = NULL;
    AUTO_FREE char *token = mem_strdup(dispatcher_token(site->dispatcher));
    AUTO_FREE char *out = mem_strdup(tmpdir_path(&site->dir, "counts"));
    struct err err = {};
    assert_ok(fsx_real_path("/proc/self/exe", &self, &err), &err);
    char *args[] = { self, token, out, NULL };
    uv_stdio_container_t stdio[] = { { .flags = UV_IGNORE },
                                     { .flags = UV_INHERIT_FD, .data.fd = 1 },
                                     { .flags = UV_INHERIT_FD, .data.fd = 2 } };
    uv_process_options_t options = { .file = self,
                                     .args = args,
                                     .cwd = site->dir.path,
                                     .exit_cb = on_exit,
                                     .stdio = stdio,
                                     .stdio_count = ARRAY_LEN(stdio) };
    site->worker.data = site;
    site->status = -1;
    assert_int_equal(uv_spawn(&site->loop, &site->worker, &options), 0);
}

static struct work read_request(const struct site *site, const char *body)
{
    struct work work = {};
    struct err err = {};
    assert_ok(request_read(&site->model, MODEL_COMMAND, "application/json",
                           str_from(body), &work, &err),
              &err);
    return work;
}

static void open_site(struct site *site, const char *run)
{
    struct err err = {};
    AUTO_FREE char *text = mem_printf("flavors:\n  command: {run: \"%s\"}\n", run);
    *site = (struct site){ .status = -1 };
    tmpdir_init(&site->dir);
    tmpdir_write(&site->dir, MLMODEL_FILE, text);
    assert_ok(mlmodel_parse(str_from(text), "MLmodel", &site->model, &err), &err);
    assert_int_equal(uv_loop_init(&site->loop), 0);
    assert_int_equal(uv_timer_init(&site->loop, &site->guard), 0);
    assert_int_equal(uv_timer_start(&site->guard, on_guard, 60000, 0), 0);
    const struct dispatcher_config config = { .loop = &site->loop,
                                              .listen = "tcp://127.0.0.1:*",
                                              .dir = tmpdir_path(&site->dir, "front"),
                                              .time_limit_ms = TIME_LIMIT_MS,
                                              .cb = { .completed = on_completed,
                                                      .model_ready = on_ready,
                                                      .model_error = on_error,
                                                      .model_idle = on_idle },
                                              .ctx = site };
    assert_ok(dispatcher_create(&config, &site->dispatcher, &err), &err);
    struct work example = read_request(site, "{\"instances\":[{\"x\":1}]}");
    dispatcher_add(site->dispatcher, 1, &example);
    start_worker(site);
}

static void turn(struct site *site)
{
    uv_run(&site->loop, UV_RUN_ONCE);
}

static void wait_ready(struct site *site)
{
    while (!site->is_ready) {
        turn(site);
    }
}

static void submit(struct site *site, uint64_t number, const char *body)
{
    struct err err = {};
    struct work work = read_request(site, body);
    assert_ok(dispatcher_submit(site->dispatcher, number, &work, &err), &err);
}

/* The worker ends in order when the front does, and has counted. wanted: NULL if that
 * depends on how often the front tried. */
static void close_site(struct site *site, const char *wanted)
{
    AUTO_STRBUF struct strbuf counts = STRBUF_INIT(1000);
    struct err err = {};
    dispatcher_close(site->dispatcher, NULL, NULL);
    while (site->status < 0) {
        turn(site);
    }
    assert_int_equal(site->status, 0);
    assert_ok(fsx_read_file(tmpdir_path(&site->dir, "counts"), &counts, &err), &err);
    if (wanted != NULL) {
        assert_string_equal(strbuf_cstr(&counts), wanted);
    }
    uv_close((uv_handle_t *)&site->worker, NULL);
    uv_close((uv_handle_t *)&site->guard, NULL);
    uv_run(&site->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&site->loop), 0);
    for (size_t i = 0; i < REQUESTS_MAX; i++) {
        mem_free(site->responses[i].text);
    }
    mem_free(site->error);
    mlmodel_fini(&site->model);
    tmpdir_fini(&site->dir);
}

/* ---- tests ---- */

static void wait_responses(struct site *site, size_t len)
{
    while (site->completed < len) {
        turn(site);
    }
}

static void requests_are_completed(void **)
{
    struct site site;
    open_site(&site, "cat");
    wait_ready(&site);
    for (uint64_t i = 0; i < REQUESTS_MAX; i++) {
        AUTO_FREE char *body = mem_printf("{\"instances\":[{\"x\":%" PRIu64 "}]}", i);
        submit(&site, i, body);
    }
    wait_responses(&site, REQUESTS_MAX);
    for (size_t i = 0; i < REQUESTS_MAX; i++) {
        AUTO_FREE char *wanted = mem_printf("[{\"x\":%zu}]", i);
        assert_int_equal(site.responses[i].code, ERR_OK);
        assert_string_equal(site.responses[i].text, wanted);
    }
    /* with the model's example */
    close_site(&site, "1001 1001 0\n");
}

/* The program starts again, and others hear nothing of it. */
static void a_row_that_kills_is_refused(void **)
{
    struct site site;
    open_site(&site,
              "while read -r x; do case $x in *13*) exit 3;; esac; echo 5; done");
    wait_ready(&site);
    submit(&site, 0, "{\"instances\":[{\"x\":12}]}");
    submit(&site, 1, "{\"instances\":[{\"x\":13}]}");
    submit(&site, 2, "{\"instances\":[{\"x\":14}]}");
    wait_responses(&site, 3);
    assert_string_equal(site.responses[0].text, "[5]");
    assert_int_equal(site.responses[1].code, ERR_USAGE);
    assert_string_equal(site.responses[2].text, "[5]");
    assert_non_null(strstr(site.error, "exit status 3"));
    close_site(&site, NULL);
}

/* Nobody else waits for it for ever. */
static void a_program_that_hangs_is_replaced(void **)
{
    struct site site;
    open_site(&site,
              "while read -r x; do case $x in *13*) sleep 1000;; esac; echo 5; done");
    wait_ready(&site);
    submit(&site, 0, "{\"instances\":[{\"x\":13}]}");
    wait_responses(&site, 1);
    submit(&site, 1, "{\"instances\":[{\"x\":14}]}");
    wait_responses(&site, 2);
    assert_int_equal(site.responses[0].code, ERR_TIMEOUT);
    assert_string_equal(site.responses[1].text, "[5]");
    close_site(&site, NULL);
}

static void needs_a_token(void **)
{
    struct err err = {};
    struct worker_config config = { .token = "nonsense", .folder = "/" };
    assert_code(worker_run(&config, &err), ERR_INVALID);
}

/* ---- the worker's process ---- */

static const char *counts_path;

static void write_counts(uint64_t completed, uint64_t rows, uint64_t errors)
{
    struct err err = {};
    AUTO_FREE char *text =
        mem_printf("%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", completed, rows, errors);
    assert_ok(fsx_write_output(counts_path, text, strlen(text), &err), &err);
}

static int be_worker(char **argv)
{
    struct worker_config config = {
        .token = argv[1], .model = 1, .folder = ".", .counted = write_counts
    };
    struct err err = {};
    counts_path = argv[2];
    enum err_code code = worker_run(&config, &err);
    return (int)code;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(requests_are_completed),
        TEST(a_row_that_kills_is_refused),
        TEST(a_program_that_hangs_is_replaced),
        TEST(needs_a_token),
    };
    return argc > 1 ? be_worker(argv) : cmocka_run_group_tests(tests, NULL, NULL);
}
