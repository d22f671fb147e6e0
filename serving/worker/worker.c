/* SPDX-License-Identifier: Apache-2.0 */
/* worker.c – the worker process; serving/scoring.proto describes its messages.
 *
 *   program     starting ──► ready ◄──► at work
 *                  ▲           │           │
 *                  └── pause ◄─┴─── ended ◄┘
 *
 * A batch belongs to the connection that delivered it. If that closes, the
 * response is dropped, because the dispatcher retries on another worker. The
 * dispatcher may send only after READY, and READY is sent only while the program
 * is idle. */
#include "serving/worker/worker.h"

#include <signal.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "proto/invites.h"
#include "serving/worker/internal.h"

/* The worker exits after this long without a dispatcher. */
#define OFFLINE_TIMEOUT_MS 30000
/* Interval between reports of the request counts. */
#define COUNT_MS 10000
/* Before a program that has ended starts again. */
#define PAUSE_MS_MIN      100
#define PAUSE_MS_MAX      10000
#define MLMODEL_BYTES_MAX ((size_t)4 * 1024 * 1024)

enum timer {
    TIMER_BEAT,
    TIMER_OFFLINE,
    TIMER_COUNT,
    TIMER_PAUSE,
    TIMER_NR
};

struct worker {
    const struct worker_config *config;
    uv_loop_t loop;
    uv_timer_t timers[TIMER_NR];
    uv_signal_t term;
    bool is_over;

    struct join_token token;
    struct connection *connection; /* NULL: it could not be opened */
    bool is_connected;
    bool was_connected;
    struct err error; /* why not */

    struct mlmodel model;
    char *warning;           /* of its packages; NULL: none */
    struct program *program; /* NULL: none runs */
    bool is_loaded;          /* and the model is loaded */
    bool is_open;            /* READY was sent on this connection and still holds */
    bool restarts;           /* the program was stopped on purpose */
    bool is_finishing;       /* FINISH was received */
    bool is_stray;           /* the program is ending over a stray line */
    int64_t pause_ms;        /* before the next start */

    struct batch_check *check;
    bool is_busy;
    uint64_t batch; /* the batch in progress; 0: its response is not needed */
    uint64_t batch_rows;
    struct link_read *next_hold; /* NULL: no batch waits */
    struct link_frame next;

    uint64_t completed;
    uint64_t rows;
    uint64_t errors;
    uint64_t counted; /* `completed` at the last report */
};

/* ---- to the dispatcher ---- */

static void say(struct worker *worker, const struct link_frame *frame)
{
    uint8_t *data = NULL;
    size_t len = 0;
    struct err err = {};
    if (!worker->is_connected) {
        return;
    }
    enum err_code code = link_pack(frame, &data, &len, &err);
    if (code == ERR_OK) {
        code = connection_send(worker->connection, data, len);
    }
    if (code != ERR_OK) {
        /* the connection is closing, and the dispatcher retries on another worker */
        log_warn("worker.unsent", "kind=%d reason=%s", (int)frame->kind,
                 err_name(code));
    }
}

/* As many frames as the responses need. */
static void
send_done(struct worker *worker, const struct link_response *responses, size_t n)
{
    struct link_frame done = { .kind = LINK_DONE,
                               .batch = worker->batch,
                               .responses = responses,
                               .verdict = batch_check_verdict(worker->check) };
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++) {
        if (done.responses_len == LINK_PARTS_MAX
            || bytes + responses[i].text.len > LINK_BYTES_MAX) {
            say(worker, &done);
            done.responses = responses + i;
            done.responses_len = 0;
            bytes = 0;
        }
        done.responses_len++;
        bytes += responses[i].text.len;
    }
    say(worker, &done);
}

static void send_ready(struct worker *worker)
{
    if (worker->is_connected && worker->is_loaded && !worker->is_busy
        && !worker->is_open) {
        worker->is_open = true;
        say(worker, &(struct link_frame){ .kind = LINK_READY,
                                          .text = program_runtime(worker->program) });
    }
}

/* ---- batches ---- */

static void begin(struct worker *worker, const struct link_frame *work)
{
    worker->is_busy = true;
    worker->batch = work->batch;
    worker->batch_rows = 0;
    for (size_t i = 0; i < work->counts_len; i++) {
        worker->batch_rows += work->counts[i];
    }
    batch_check_predict(worker->check, worker->program, work);
}

static void forget_next(struct worker *worker)
{
    link_release(worker->next_hold);
    worker->next_hold = NULL;
}

static void forget_batches(struct worker *worker)
{
    forget_next(worker);
    worker->batch = 0;
    worker->is_open = false;
}

/* Takes hold. */
static void
on_work(struct worker *worker, const struct link_frame *work, struct link_read *hold)
{
    if (worker->is_open && worker->is_busy && worker->next_hold == NULL) {
        worker->next = *work;
        worker->next_hold = hold;
        return;
    }
    if (worker->is_open && !worker->is_busy) {
        begin(worker, work);
    }
    link_release(hold);
}

static void
count(struct worker *worker, const struct link_response *responses, size_t n)
{
    worker->completed += n;
    worker->rows += worker->batch_rows;
    for (size_t i = 0; i < n; i++) {
        worker->errors += responses[i].code != ERR_OK;
    }
}

static void on_completed(void *ctx, const struct link_response *responses, size_t len)
{
    struct worker *worker = ctx;
    if (!batch_check_completed(worker->check, &responses, &len)) {
        return;
    }
    worker->is_busy = false;
    worker->pause_ms = PAUSE_MS_MIN;
    if (worker->batch != 0) {
        send_done(worker, responses, len);
        count(worker, responses, len);
    }
    if (worker->next_hold != NULL) {
        begin(worker, &worker->next);
        forget_next(worker);
    } else {
        send_ready(worker);
    }
}

/* ---- the program ---- */

static void on_loaded(void *ctx)
{
    struct worker *worker = ctx;
    worker->is_loaded = true;
    log_info("worker.ready", "runtime=\"%s\"", program_runtime(worker->program));
    send_ready(worker);
}

static void on_pause_over(uv_timer_t *timer);

static void start_later(struct worker *worker, const char *why)
{
    log_warn("worker.program_ended", "reason=\"%s\" again_ms=%lld", why,
             (long long)worker->pause_ms);
    say(worker, &(struct link_frame){ .kind = LINK_FAILED,
                                      .batch = worker->is_busy ? worker->batch : 0,
                                      .text = why,
                                      .is_stray = worker->is_stray });
    uv_timer_start(&worker->timers[TIMER_PAUSE], on_pause_over,
                   (uint64_t)worker->pause_ms, 0);
    worker->pause_ms *= 2;
    if (worker->pause_ms > PAUSE_MS_MAX) {
        worker->pause_ms = PAUSE_MS_MAX;
    }
}

static void on_stray(void *ctx, const char *why)
{
    struct worker *worker = ctx;
    UNUSED(why); /* on_ended gets it too */
    worker->is_stray = true;
}

static void on_ended(void *ctx, const char *why);

static void start_program(struct worker *worker)
{
    struct err err = {};
    struct program_config config = { .loop = &worker->loop,
                                     .model = &worker->model,
                                     .kind = program_kind(&worker->model),
                                     .folder = worker->config->folder,
                                     .cb = { .ready = on_loaded,
                                             .completed = on_completed,
                                             .ended = on_ended,
                                             .stray = on_stray },
                                     .ctx = worker };
    worker->is_stray = false;
    worker->is_finishing = false;
    if (program_start(&config, &worker->program, &err) != ERR_OK) {
        start_later(worker, err.msg);
    }
}

static void on_pause_over(uv_timer_t *timer)
{
    start_program(timer->data);
}

static void on_ended(void *ctx, const char *why)
{
    struct worker *worker = ctx;
    bool restarts = worker->restarts;
    worker->program = NULL;
    worker->restarts = false;
    worker->is_loaded = false;
    if (worker->is_over) {
        return;
    }
    if (worker->is_finishing && !worker->is_stray && !restarts) {
        say(worker, &(struct link_frame){ .kind = LINK_FINISH });
    } else if (restarts) {
        worker->is_busy = false;
        start_program(worker);
    } else {
        start_later(worker, why);
        worker->is_busy = false;
        forget_batches(worker);
    }
}

static void restart(struct worker *worker)
{
    forget_batches(worker);
    if (worker->program != NULL && !worker->restarts) {
        worker->restarts = true;
        worker->is_loaded = false;
        program_end(worker->program);
    }
}

static void finish_program(struct worker *worker)
{
    if (!worker->is_loaded || worker->is_busy) {
        say(worker, &(struct link_frame){ .kind = LINK_FINISH });
        return;
    }
    forget_batches(worker);
    worker->is_loaded = false;
    worker->is_finishing = true;
    program_finish(worker->program);
}

/* ---- the end ---- */

/* Closes all handles, which ends the loop. */
static void finish(struct worker *worker)
{
    if (worker->is_over) {
        return;
    }
    worker->is_over = true;
    worker->is_connected = false;
    forget_batches(worker);
    if (worker->program != NULL && !worker->restarts) {
        program_end(worker->program);
    }
    if (worker->connection != NULL) {
        connection_close(worker->connection);
    }
    for (size_t i = 0; i < TIMER_NR; i++) {
        uv_close((uv_handle_t *)&worker->timers[i], NULL);
    }
    uv_close((uv_handle_t *)&worker->term, NULL);
}

static void on_term(uv_signal_t *signal, int)
{
    finish(signal->data);
}

static void on_offline_timeout(uv_timer_t *timer)
{
    finish(timer->data);
}

/* ---- the connection ---- */

static void on_up(void *ctx)
{
    struct worker *worker = ctx;
    char host[256] = "";
    worker->is_connected = true;
    worker->was_connected = true;
    uv_timer_stop(&worker->timers[TIMER_OFFLINE]);
    IGNORE_ERR(gethostname(host, sizeof host - 1), "then it has no name");
    AUTO_FREE char *where = mem_printf("%s, process %ld", host, (long)getpid());
    say(worker, &(struct link_frame){ .kind = LINK_HELLO,
                                      .model = worker->config->model,
                                      .text = where,
                                      .warning = worker->warning });
    send_ready(worker);
}

static void on_down(void *ctx)
{
    struct worker *worker = ctx;
    worker->is_connected = false;
    forget_batches(worker);
    uv_timer_start(&worker->timers[TIMER_OFFLINE], on_offline_timeout,
                   OFFLINE_TIMEOUT_MS, 0);
}

static void on_recv(void *ctx, const uint8_t *data, size_t len)
{
    struct worker *worker = ctx;
    struct link_frame frame;
    struct link_read *hold = NULL;
    struct err err = {};
    if (link_read(data, len, &frame, &hold, &err) != ERR_OK) {
        log_error("worker.frame", "reason=\"%s\"", err.msg);
        return;
    }
    if (frame.kind == LINK_WORK) {
        on_work(worker, &frame, hold);
        return;
    }
    link_release(hold);
    if (frame.kind == LINK_RESTART) {
        restart(worker);
    } else if (frame.kind == LINK_FINISH) {
        finish_program(worker);
    } else if (frame.kind == LINK_BYE) {
        finish(worker);
    }
}

static void on_error(void *ctx, const struct err *err)
{
    struct worker *worker = ctx;
    worker->error = *err;
}

/* ---- its life ---- */

static void on_beat(uv_timer_t *timer)
{
    say(timer->data, &(struct link_frame){ .kind = LINK_BEAT });
}

static void report_counts(struct worker *worker)
{
    worker->counted = worker->completed;
    worker->config->counted(worker->completed, worker->rows, worker->errors);
}

static void on_count(uv_timer_t *timer)
{
    struct worker *worker = timer->data;
    if (worker->completed != worker->counted) {
        report_counts(worker);
    }
}

static void start_timers(struct worker *worker)
{
    uv_timer_t *timers = worker->timers;
    uv_timer_start(&timers[TIMER_BEAT], on_beat, LINK_BEAT_MS, LINK_BEAT_MS);
    uv_timer_start(&timers[TIMER_OFFLINE], on_offline_timeout, OFFLINE_TIMEOUT_MS, 0);
    uv_timer_start(&timers[TIMER_COUNT], on_count, COUNT_MS, COUNT_MS);
}

static enum err_code open_all(struct worker *worker, struct err *err)
{
    int rc = uv_loop_init(&worker->loop);
    ASSERT(rc == 0);
    for (size_t i = 0; i < TIMER_NR; i++) {
        rc = uv_timer_init(&worker->loop, &worker->timers[i]);
        ASSERT(rc == 0);
        worker->timers[i].data = worker;
    }
    rc = uv_signal_init(&worker->loop, &worker->term);
    ASSERT(rc == 0);
    worker->term.data = worker;
    rc = uv_signal_start(&worker->term, on_term, SIGTERM);
    ASSERT(rc == 0);
    start_timers(worker);
    const struct connection_config connection = { .loop = &worker->loop,
                                                  .token = &worker->token,
                                                  .up = on_up,
                                                  .down = on_down,
                                                  .recv = on_recv,
                                                  .error = on_error,
                                                  .ctx = worker };
    return connection_open(&connection, &worker->connection, err);
}

static enum err_code
read_model(const char *folder, struct mlmodel *out, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(folder, MLMODEL_FILE);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(MLMODEL_BYTES_MAX);
    enum err_code code = fsx_read_text(path, &text, err);
    return code == ERR_OK ? mlmodel_parse(strbuf_str(&text), path, out, err) : code;
}

static enum err_code run(struct worker *worker, struct err *err)
{
    enum err_code code = open_all(worker, err);
    if (code == ERR_OK) {
        start_program(worker);
        worker->warning =
            worker->program != NULL ? program_compare_packages(worker->program) : NULL;
    } else {
        finish(worker);
    }
    int rc = uv_run(&worker->loop, UV_RUN_DEFAULT);
    ASSERT(rc == 0);
    rc = uv_loop_close(&worker->loop);
    ASSERT(rc == 0);
    if (code == ERR_OK && !worker->was_connected && worker->error.code != ERR_OK) {
        code = err_set(err, worker->error.code, "cannot connect to the dispatcher: %s",
                       worker->error.msg);
    }
    return code;
}

enum err_code worker_run(const struct worker_config *config, struct err *err)
{
    struct worker worker = { .config = config, .pause_ms = PAUSE_MS_MIN };
    enum err_code code = join_token_parse(str_from(config->token), &worker.token, err);
    if (code == ERR_OK) {
        code = read_model(config->folder, &worker.model, err);
    }
    if (code == ERR_OK) {
        worker.check = batch_check_create();
        report_counts(&worker); /* or the agent takes a slow start for buffering */
        code = run(&worker, err);
        batch_check_destroy(worker.check);
        report_counts(&worker);
    }
    mlmodel_fini(&worker.model);
    mem_free(worker.warning);
    return code;
}
