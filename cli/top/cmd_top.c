/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_top.c – `winnow top`: the event loop that connects the terminal, the model and
 * a worker thread that polls for data. */
#include "cli/io/io.h"

#include <signal.h>
#include <unistd.h>

#include <uv.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "cli/io/output.h"
#include "cli/top/internal.h"

/* The pause between polls is a multiple of the last poll's duration, within limits. */
#define PAUSE_FACTOR ((uint64_t)200)
#define PAUSE_MS_MIN ((uint64_t)1000)
#define PAUSE_MS_MAX ((uint64_t)20000)

/* Size of the snapshot when stdout is not a terminal. */
#define PLAIN_ROWS 40
#define PLAIN_COLS 120

#define EXIT_INTERRUPTED 130

/* The first three exit; the others redraw. */
static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGWINCH, SIGCONT };

struct top {
    struct top_model model;
    struct top_fetch *fetch;
    uv_loop_t loop;
    uv_poll_t keys;
    uv_timer_t timer;
    uv_signal_t signals[ARRAY_LEN(signals)];
    uv_work_t work;
    bool busy; /* the worker thread owns request and update */
    struct top_request request;
    struct top_update update;
    int64_t took_ms;
    int status;
};

static void draw(struct top *top, bool force)
{
    AUTO_CANVAS struct canvas canvas = { .rows = 0 };
    canvas_init(&canvas, top->model.rows, top->model.cols);
    top_view(&top->model, clock_wall().ms, &canvas);
    screen_draw(&canvas, force);
}

/* ---- polling ---- */

static void start_fetch(struct top *top);

static void on_time(uv_timer_t *timer)
{
    start_fetch(timer->data);
}

static void do_work(uv_work_t *work)
{
    struct top *top = work->data;
    struct mono start = clock_mono();
    top_fetch(top->fetch, &top->request, &top->update);
    top->took_ms = mono_until_ms(clock_mono(), start);
}

static void on_work(uv_work_t *work, int)
{
    struct top *top = work->data;
    top->busy = false;
    top_model_take(&top->model, &top->update);
    top_update_fini(&top->update);
    top_request_fini(&top->request);
    draw(top, false);
    if (top->model.force || top->model.action.wanted) {
        start_fetch(top);
        return;
    }
    uint64_t pause_ms = (uint64_t)top->took_ms * PAUSE_FACTOR;
    pause_ms = pause_ms < PAUSE_MS_MIN ? PAUSE_MS_MIN : MIN_OF(PAUSE_MS_MAX, pause_ms);
    IGNORE_ERR(uv_timer_start(&top->timer, on_time, pause_ms, 0), "it is open");
}

/* If a fetch is in progress, on_work starts the next one. */
static void start_fetch(struct top *top)
{
    if (!top->busy) {
        top_model_request(&top->model, &top->request);
        top->busy = true;
        IGNORE_ERR(uv_queue_work(&top->loop, &top->work, do_work, on_work),
                   "it fails only without a function");
    }
}

/* ---- the terminal ---- */

static void on_keys(uv_poll_t *poll, int status, int)
{
    struct top *top = poll->data;
    uint32_t key = 0;
    if (status < 0) {
        uv_stop(&top->loop); /* the terminal is gone */
        return;
    }
    while ((key = screen_key()) != 0) {
        enum top_effect effect = top_model_key(&top->model, key);
        if (effect == TOP_QUIT) {
            uv_stop(&top->loop);
            return;
        }
        if (effect == TOP_FETCH) {
            start_fetch(top);
        }
    }
    draw(top, false);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct top *top = handle->data;
    int rows = 0;
    int cols = 0;
    if (number != SIGWINCH && number != SIGCONT) {
        top->status = EXIT_INTERRUPTED;
        uv_stop(&top->loop);
        return;
    }
    screen_size(&rows, &cols);
    top_model_resize(&top->model, rows, cols);
    draw(top, true);
    start_fetch(top);
}

static void loop_open(struct top *top)
{
    IGNORE_ERR(uv_loop_init(&top->loop), "without descriptors nothing below works");
    IGNORE_ERR(uv_timer_init(&top->loop, &top->timer), "never fails");
    top->timer.data = top->work.data = top;
    for (size_t i = 0; i < ARRAY_LEN(signals); i++) {
        IGNORE_ERR(uv_signal_init(&top->loop, &top->signals[i]), "as above");
        top->signals[i].data = top;
        IGNORE_ERR(uv_signal_start(&top->signals[i], on_signal, signals[i]), "known");
    }
}

static void loop_close(struct top *top)
{
    uv_close((uv_handle_t *)&top->timer, NULL);
    for (size_t i = 0; i < ARRAY_LEN(signals); i++) {
        uv_close((uv_handle_t *)&top->signals[i], NULL);
    }
    IGNORE_ERR(uv_run(&top->loop, UV_RUN_DEFAULT), "until all are closed");
    IGNORE_ERR(uv_loop_close(&top->loop), "nothing is open");
}

/* Runs the view until a key or a signal ends it. */
static void show(struct top *top)
{
    int rows = 0;
    int cols = 0;
    screen_size(&rows, &cols);
    top_model_resize(&top->model, rows, cols);
    IGNORE_ERR(uv_poll_init(&top->loop, &top->keys, STDIN_FILENO), "a terminal");
    top->keys.data = top;
    IGNORE_ERR(uv_poll_start(&top->keys, UV_READABLE, on_keys), "it is open");
    start_fetch(top);
    IGNORE_ERR(uv_run(&top->loop, UV_RUN_DEFAULT), "it was stopped");
    uv_close((uv_handle_t *)&top->keys, NULL);
    screen_close();
    if (top->busy && !top->request.action.wanted) {
        /* Do not make the user wait for a fetch from an unresponsive coordinator. */
        _exit(top->status);
    }
}

/* Prints a snapshot as plain text. */
static int print(struct top *top)
{
    AUTO_CANVAS struct canvas canvas = { .rows = 0 };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    int cols = output_width() > 0 ? (int)output_width() : PLAIN_COLS;
    top_model_resize(&top->model, PLAIN_ROWS, cols);
    top_model_request(&top->model, &top->request);
    top_fetch(top->fetch, &top->request, &top->update);
    if (top->update.disconnected) {
        return output_fail(&top->update.error);
    }
    top_model_take(&top->model, &top->update);
    canvas_init(&canvas, PLAIN_ROWS, cols);
    top_view(&top->model, clock_wall().ms, &canvas);
    canvas.rows--; /* omit the footer with the key hints */
    canvas_lines(&canvas, &text);
    while (text.len > 1 && text.ptr[text.len - 2] == '\n') {
        strbuf_truncate(&text, text.len - 1);
    }
    return output_flush(&text);
}

/* The id of the sweep that is named. */
static enum err_code
find_sweep(const struct where *where, const char *name, char **id_out, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    if (where_ask(where, "resolve", "ref", name, &found, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *matrix = NULL;
    if (strcmp(json_text(found, "kind"), "matrix") == 0
        && where_ask(where, "show", "ref", name, &matrix, err) == ERR_OK) {
        *id_out = mem_strdup(json_text(matrix, "first_cell"));
        return ERR_OK;
    }
    if (strcmp(json_text(found, "kind"), "sweep") != 0) {
        return err_set(err, ERR_USAGE, "'%s' is a %s, expected a sweep", name,
                       json_text(found, "kind"));
    }
    *id_out = mem_strdup(json_text(found, "run_id"));
    return ERR_OK;
}

static int cmd_top(const struct opts *opts)
{
    struct top top = { .busy = false };
    struct where where;
    struct err err = {};
    AUTO_FREE char *sweep = NULL;
    where_resolve(opts, &where);
    if ((opts->args_len > 0
         && find_sweep(&where, opts->args[0], &sweep, &err) != ERR_OK)
        || top_fetch_open(&where, &top.fetch, &err) != ERR_OK) {
        return output_fail(&err);
    }
    top_model_init(&top.model, where.connect != NULL ? where.connect : where.home,
                   sweep);
    /* Before screen_open, since ncurses does not replace existing signal handlers. */
    loop_open(&top);
    bool shown = screen_open();
    if (shown) {
        show(&top);
    }
    loop_close(&top);
    if (!shown) {
        if (output_stdout_is_tty()) {
            output_say("this terminal does not support the full-screen view; printing "
                       "a snapshot");
        }
        top.status = print(&top);
    }
    top_update_fini(&top.update);
    top_request_fini(&top.request);
    top_model_fini(&top.model);
    top_fetch_close(top.fetch);
    return top.status;
}

/* clang-format off */
const struct verb cli_top = {
    .name = "top", .fn = cmd_top, .args = "[SWEEP]", .args_max = 1,
    .options = OPTS(TARGET_OPTIONS),
    .summary = "Monitor and control sweeps in the terminal",
    .text = "Shows all sweeps and, for the selected one, the best value so far, throughput,\n"
            "remaining time, agents, recent failures and trials. You can sort and filter\n"
            "trials, open a learning curve or log, and pause, stop or retry. Press ? for the\n"
            "keys and q to quit; sweeps keep running. Without a terminal, it prints one page\n"
            "and exits.\n\n"
            REF_TEXT,
    .example = "  winnow top\n  winnow top digits --connect tcp://lab:5570\n",
};
/* clang-format on */
