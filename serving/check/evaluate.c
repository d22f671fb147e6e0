/* SPDX-License-Identifier: Apache-2.0 */
/* evaluate.c – runs the model on a private loop, one request at a time.
 *
 * One bad row can fail a request or crash the model. The rows are then bisected
 * until that row is found. */
#include "serving/check/evaluate.h"

#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "serving/model/request.h"
#include "serving/score/response_rows.h"
#include "serving/worker/program.h"

#define REQUEST_BYTES_MAX     ((size_t)1024 * 1024 * 1024)
#define REJECTED_REPORTED_MAX 10
/* The evaluation fails after this many crashes of the model process. */
#define ENDS_MAX 50

/* Rows [from, to) of the chunk. */
struct range {
    size_t from, to;
};

struct evaluation {
    const struct model_folder *folder;
    enum model_kind kind;
    struct held_out *file;
    evaluate_rejected_fn report;
    struct measure *measure;
    uv_loop_t loop;
    struct program *program;
    bool is_ready;
    size_t ends; /* crashes of the model process */
    struct held_rows rows;
    VEC(struct range) left; /* ranges still to be submitted, as a stack */
    struct range sent;
    struct work work; /* the request in flight */
    bool over;
    uint64_t rejected;
    char *first;     /* why the first row is rejected; owned; NULL: none is */
    struct err *err; /* why it failed */
    enum err_code code;
};

static void end(struct evaluation *e, enum err_code code)
{
    e->code = code;
    e->over = true;
    program_end(e->program);
}

/* ---- responses ---- */

static void report_rejected(struct evaluation *e, size_t row, const char *why)
{
    if (e->rejected++ < REJECTED_REPORTED_MAX) {
        e->report(e->rows.at.ptr[row], why);
    }
    if (e->first == NULL) {
        e->first = mem_printf("line %zu: %s", e->rows.at.ptr[row], why);
    }
}

static void refuse(struct evaluation *e, struct range range, const char *why)
{
    size_t middle = range.from + (range.to - range.from) / 2;
    if (middle == range.from) {
        measure_reject(e->measure);
        report_rejected(e, range.from, why);
        return;
    }
    struct range halves[] = { { middle, range.to }, { range.from, middle } };
    vec_push(&e->left, halves[0]);
    vec_push(&e->left, halves[1]);
}

static void measure_row(struct evaluation *e, size_t row, struct str response)
{
    AUTO_JSON json_t *value = NULL;
    struct err err = { 0 };
    enum err_code code = json_parse(response.ptr, response.len, &value, &err);
    if (code != ERR_OK) {
        measure_reject(e->measure);
    } else {
        code =
            measure_add(e->measure, json_array_get(e->rows.labels, row), value, &err);
    }
    if (code != ERR_OK) {
        report_rejected(e, row, err.msg);
    }
}

static void submit_next(struct evaluation *e);

static void on_completed(void *ctx, const struct link_response *responses, size_t len)
{
    struct evaluation *e = ctx;
    struct range sent = e->sent;
    struct response_rows rows = { .text = NULL };
    ASSERT(len == 1);
    work_fini(&e->work);
    if (responses[0].code != ERR_OK) {
        AUTO_FREE char *why = mem_strndup(responses[0].text.ptr, responses[0].text.len);
        refuse(e, sent, why);
        submit_next(e);
        return;
    }
    enum err_code code =
        response_split(responses[0].text, sent.to - sent.from, &rows, e->err);
    for (size_t i = 0; code == ERR_OK && i < rows.values.len; i++) {
        measure_row(e, sent.from + i, rows.values.ptr[i]);
    }
    vec_fini(&rows.values);
    mem_free(rows.text);
    if (code == ERR_OK) {
        submit_next(e);
    } else {
        end(e, code);
    }
}

/* ---- requests ---- */

static enum err_code
read_request(struct evaluation *e, struct range range, struct err *err)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(REQUEST_BYTES_MAX);
    strbuf_adds(&body, "{\"dataframe_records\":[");
    for (size_t i = range.from; i < range.to; i++) {
        strbuf_adds(&body, i > range.from ? "," : "");
        strbuf_add_str(&body, lines_between(&e->rows.sent, i, i + 1));
    }
    strbuf_adds(&body, "]}");
    return request_read(&e->folder->model, e->kind, "application/json",
                        strbuf_str(&body), &e->work, err);
}

static enum err_code next_rows(struct evaluation *e)
{
    enum err_code code = held_out_next(e->file, &e->rows, e->err);
    struct range all = { 0, e->rows.at.len };
    if (code == ERR_OK && all.to > 0) {
        vec_push(&e->left, all);
    }
    return code;
}

/* Submits the next request, or finishes. */
static void submit_next(struct evaluation *e)
{
    for (;;) {
        enum err_code code = e->left.len == 0 ? next_rows(e) : ERR_OK;
        if (code != ERR_OK || e->left.len == 0) {
            end(e, code);
            return;
        }
        struct err err = { 0 };
        e->sent = vec_pop(&e->left);
        if (read_request(e, e->sent, &err) == ERR_OK) {
            struct str rows = { e->work.rows, e->work.rows_len };
            program_predict(e->program, e->work.head, rows, &e->work.count, 1);
            return;
        }
        refuse(e, e->sent, err.msg);
    }
}

/* ---- the program ---- */

static void on_ready(void *ctx)
{
    struct evaluation *e = ctx;
    e->is_ready = true;
    submit_next(e);
}

static void on_ended(void *ctx, const char *why);

static enum err_code start_program(struct evaluation *e)
{
    struct program_config config = {
        .loop = &e->loop,
        .model = &e->folder->model,
        .kind = e->kind,
        .folder = e->folder->path,
        .cb = { .ready = on_ready, .completed = on_completed, .ended = on_ended },
        .ctx = e
    };
    e->is_ready = false;
    return program_start(&config, &e->program, e->err);
}

static void on_ended(void *ctx, const char *why)
{
    struct evaluation *e = ctx;
    if (e->over) {
        return;
    }
    if (e->is_ready && ++e->ends < ENDS_MAX) {
        work_fini(&e->work);
        refuse(e, e->sent, why);
        e->code = start_program(e);
    } else {
        e->code = err_set(e->err, ERR_STATE, "%s", why);
    }
    e->over = e->code != ERR_OK;
}

static enum err_code run_program(struct evaluation *e)
{
    int rc = uv_loop_init(&e->loop);
    ASSERT(rc == 0);
    e->code = start_program(e);
    uv_run(&e->loop, UV_RUN_DEFAULT);
    rc = uv_loop_close(&e->loop);
    ASSERT(rc == 0);
    return e->code;
}

enum err_code evaluate(const struct model_folder *folder,
                       struct held_out *file,
                       evaluate_rejected_fn rejected,
                       struct metrics *out,
                       struct err *err)
{
    struct evaluation e = { .folder = folder,
                            .kind = program_kind(&folder->model),
                            .file = file,
                            .report = rejected,
                            .measure = measure_create(),
                            .err = err };
    enum err_code code = run_program(&e);
    if (code == ERR_OK) {
        struct err cause = { 0 };
        code = measure_end(e.measure, out, &cause);
        err_set(err, code, "%s%s%s", cause.msg, e.first != NULL ? "; " : "",
                e.first != NULL ? e.first : "");
    }
    mem_free(e.first);
    measure_destroy(e.measure);
    held_rows_fini(&e.rows);
    vec_fini(&e.left);
    work_fini(&e.work);
    return code;
}
