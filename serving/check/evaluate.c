/* SPDX-License-Identifier: Apache-2.0 */
/* evaluate.c – runs the model on a private loop, one request at a time.
 *
 * One bad row can fail a request or crash the model. The rows are then bisected
 * until that row is found. */
#include "serving/check/check.h"

#include <uv.h>

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "serving/check/internal.h"
#include "serving/model/model.h"
#include "serving/worker/worker.h"

/* Rows per request: models predict many rows nearly as fast as one. */
#define CHUNK_ROWS_MAX        1000
#define TEXT_BYTES_MAX        ((size_t)1024 * 1024 * 1024)
#define REJECTED_REPORTED_MAX 10
/* The evaluation fails after this many crashes of the model process. */
#define ENDS_MAX 50

/* Rows [from, to) of the chunk. */
struct range {
    size_t from, to;
};

struct evaluation {
    const struct evaluate_config *config;
    enum model_kind kind;
    struct held_out file;
    struct measure *measure;
    int results_fd;       /* -1: none */
    json_t *summary;      /* evaluation.json */
    struct sample sample; /* for the reference profile */
    json_t *layout;       /* of the reference, as in serving/monitor/row.c */
    uv_loop_t loop;
    struct program *program;
    struct batch_check *batch_check;
    bool is_ready;
    size_t ends; /* crashes of the model process */
    struct chunk *chunk;
    VEC(struct range) left; /* ranges still to be submitted, as a stack */
    struct range sent;
    struct work work; /* the request in flight */
    bool over;
    uint64_t rejected;
    struct err first_rejection; /* of a row without a label */
    struct err *err;            /* why it failed */
    enum err_code code;
};

static void end(struct evaluation *e, enum err_code code)
{
    e->code = code;
    e->over = true;
    (code == ERR_OK ? program_finish : program_end)(e->program);
}

static void add_warning(struct evaluation *e, struct str text)
{
    AUTO_FREE char *line = mem_strndup(text.ptr, text.len);
    e->config->log("%s", line);
    json_push(json_object_get(e->summary, "warnings"), json_utf8(line));
}

/* ---- responses ---- */

/* Integers beyond 64 bits, which jansson refuses, are kept as strings. */
json_t *evaluate_parse_label(struct str text)
{
    json_t *label = NULL;
    if (json_parse(text.ptr, text.len, &label, NULL) == ERR_OK) {
        return label;
    }
    AUTO_FREE char *digits = mem_strndup(text.ptr, text.len);
    double number = 0.0;
    return num_parse_f64(text, &number) == ERR_OK ? json_utf8(digits) : json_null();
}

static void record_row(struct evaluation *e, size_t at, struct strbuf *results)
{
    const struct reply *reply = &e->chunk->replies[at];
    const struct evaluate_feed *feed = e->config->feed;
    AUTO_JSON json_t *label =
        feed == NULL && e->file.label != NULL
            ? evaluate_parse_label(reader_label(e->file.reader, at))
            : json_null();
    AUTO_JSON json_t *prediction = NULL;
    struct err why = {};
    struct err cause = {};
    if (reply->code != ERR_OK) {
        (void)err_set(&why, reply->code, "%.*s", STR_ARG(reply->text));
    } else if (json_parse(reply->text.ptr, reply->text.len, &prediction, NULL)
               != ERR_OK) {
        (void)err_set(&why, ERR_INVALID,
                      "the prediction is not finite or not JSON: %.*s",
                      STR_ARG(str_head(reply->text, 80)));
    }
    const struct measure_row row = { .line = e->chunk->at.ptr[at],
                                     .label = label,
                                     .prediction = prediction,
                                     .error = why.msg };
    if (feed != NULL) {
        feed->record(feed->ctx, &row);
        return;
    }
    result_files_format_row(&row, results);
    if (measure_add(e->measure, 0, &row, &cause) != ERR_OK
        && (e->file.label != NULL || prediction == NULL)
        && e->rejected++ < REJECTED_REPORTED_MAX) {
        e->config->log("line %zu is rejected: %s", row.line,
                       e->file.label != NULL ? cause.msg : why.msg);
        if (e->rejected == 1) {
            (void)err_set(&e->first_rejection, ERR_STATE, "line %zu: %s", row.line,
                          why.msg);
        }
    }
}

static enum err_code record_chunk(struct evaluation *e)
{
    AUTO_STRBUF struct strbuf results = STRBUF_INIT(TEXT_BYTES_MAX);
    for (size_t i = 0; i < chunk_rows(e->chunk); i++) {
        record_row(e, i, &results);
    }
    chunk_destroy(mem_take(&e->chunk));
    if (results.toobig) {
        return err_set(e->err, ERR_TOOBIG, "the predictions are too large to evaluate");
    }
    return e->results_fd >= 0
               ? fsx_write_all(e->results_fd, results.ptr, results.len, e->err)
               : ERR_OK;
}

static void refuse(struct evaluation *e, struct str why)
{
    size_t middle = e->sent.from + (e->sent.to - e->sent.from) / 2;
    if (middle == e->sent.from) {
        chunk_reject(e->chunk, middle, ERR_INVALID, why);
        return;
    }
    struct range halves[] = { { middle, e->sent.to }, { e->sent.from, middle } };
    vec_push(&e->left, halves[0]);
    vec_push(&e->left, halves[1]);
}

static void submit_next(struct evaluation *e);

static void on_completed(void *ctx, const struct link_response *responses, size_t len)
{
    struct evaluation *e = ctx;
    enum err_code code = ERR_OK;
    if (e->over || !batch_check_completed(e->batch_check, &responses, &len)) {
        return;
    }
    ASSERT(len == 1);
    if (responses[0].code == ERR_OK && e->results_fd >= 0) {
        sample_add(&e->sample, e->config->folder->model.signature, &e->work,
                   responses[0].text, 0);
        program_describe_inputs(e->program, e->layout);
    }
    work_fini(&e->work);
    if (batch_check_verdict(e->batch_check) == BATCH_DEPENDENT) {
        code = err_set(e->err, ERR_STATE, "%s",
                       batch_verdict_text(BATCH_DEPENDENT, BATCH_CHECK_ROWS));
    } else if (responses[0].code != ERR_OK) {
        refuse(e, responses[0].text);
    } else {
        code = chunk_set_response(e->chunk, e->sent.from, e->sent.to, responses[0].text,
                                  e->err);
    }
    if (code == ERR_OK) {
        submit_next(e);
    } else {
        end(e, code);
    }
}

/* ---- requests ---- */

static enum err_code read_request(struct evaluation *e, struct err *err)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(TEXT_BYTES_MAX);
    const char *params = e->config->options->params;
    const char *type =
        reader_request(e->file.reader, e->chunk, e->sent.from, e->sent.to, &body);
    if (params != NULL) {
        strbuf_truncate(&body, body.len - 1);
        strbuf_addf(&body, ",\"params\":%s}", params);
    }
    return request_read(&e->config->folder->model, e->kind, type, strbuf_str(&body),
                        &e->work, err);
}

static enum err_code next_chunk(struct evaluation *e)
{
    size_t rows = e->config->options->batching == BATCHING_OFF ? 1 : CHUNK_ROWS_MAX;
    const struct evaluate_feed *feed = e->config->feed;
    enum err_code code = e->chunk != NULL ? record_chunk(e) : ERR_OK;
    if (code == ERR_OK) {
        code = feed != NULL
                   ? feed->next(feed->ctx, e->file.reader, rows, &e->chunk, e->err)
                   : reader_next(e->file.reader, rows, &e->chunk, e->err);
    }
    if (code == ERR_OK && e->chunk != NULL) {
        struct range all = { 0, chunk_rows(e->chunk) };
        vec_push(&e->left, all);
    }
    return code;
}

static void predict(struct evaluation *e)
{
    const struct link_frame work = {
        .head = e->work.head,
        .rows = { e->work.rows, e->work.rows_len },
        .counts = &e->work.count,
        .counts_len = 1,
        .check = e->config->options->batching == BATCHING_AUTO ? BATCH_CHECK_ROWS
                                                               : BATCH_CHECK_NONE,
    };
    batch_check_predict(e->batch_check, e->program, &work);
}

/* Submits the next request, or finishes. */
static void submit_next(struct evaluation *e)
{
    for (;;) {
        enum err_code code = e->left.len == 0 ? next_chunk(e) : ERR_OK;
        if (code != ERR_OK || e->left.len == 0) {
            end(e, code);
            return;
        }
        struct err err = {};
        e->sent = vec_pop(&e->left);
        if (read_request(e, &err) == ERR_OK) {
            predict(e);
            return;
        }
        refuse(e, str_from(err.msg));
    }
}

/* ---- the program ---- */

static void on_ready(void *ctx)
{
    struct evaluation *e = ctx;
    e->is_ready = true;
    json_put(e->summary, "runtime", json_utf8(program_runtime(e->program)));
    submit_next(e);
}

/* Earlier predictions may belong to other rows, so none of them is measured. */
static void on_stray(void *ctx, const char *why)
{
    struct evaluation *e = ctx;
    if (e->code == ERR_OK) {
        e->code = err_set(e->err, ERR_STATE, "%s", why);
    }
    e->over = true;
}

static void on_ended(void *ctx, const char *why);

static enum err_code start_program(struct evaluation *e)
{
    struct program_config config = {
        .loop = &e->loop,
        .model = &e->config->folder->model,
        .kind = e->kind,
        .folder = e->config->folder->path,
        .cb = { .ready = on_ready,
                .completed = on_completed,
                .ended = on_ended,
                .stray = on_stray },
        .ctx = e,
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
        refuse(e, str_from(why));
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
    AUTO_FREE char *warning =
        e->code == ERR_OK ? program_compare_packages(e->program) : NULL;
    uv_run(&e->loop, UV_RUN_DEFAULT);
    rc = uv_loop_close(&e->loop);
    ASSERT(rc == 0);
    if (warning != NULL && e->code == ERR_OK) {
        add_warning(e, str_from(warning));
    } else if (warning != NULL) {
        AUTO_FREE char *cause = mem_strdup(e->err->msg);
        e->code = err_set(e->err, e->code, "%s; %s", cause, warning);
    }
    return e->code;
}

/* ---- the evaluation ---- */

static enum err_code open_files(struct evaluation *e)
{
    const struct evaluate_config *config = e->config;
    e->file.may_lack_label = config->results != NULL && config->feed == NULL;
    enum err_code code =
        held_out_open(config->data, config->folder->model.signature,
                      &config->options->table, config->label, &e->file, e->err);
    return code == ERR_OK && config->results != NULL
               ? result_files_create(config->results, &e->results_fd, e->err)
               : code;
}

static void add_reference(struct evaluation *e, bool is_classifier)
{
    void *value = NULL;
    bool names_inputs = e->config->folder->model.signature != NULL
                        || json_object_get(e->layout, "inputs") != NULL;
    json_put_bool(json_object_get(e->layout, "ignored"), json_text(e->summary, "label"),
                  true);
    for (size_t at = 0; map_u64_next(&e->sample.rows, &at, NULL, &value);) {
        const struct sample_row *row = value;
        row_learn_layout(e->layout, e->config->folder->model.signature, row->input,
                         row->prediction);
    }
    const json_t *inputs = json_object_get(e->layout, "inputs");
    if (e->file.label == NULL && !names_inputs && json_array_size(inputs) > 1) {
        AUTO_FREE char *names = json_dump_line(inputs);
        AUTO_FREE char *text = mem_printf(
            "the model has no signature, so the reference has all columns: remove any "
            "that requests lack, such as a label, or they will drift: %.2000s",
            names);
        add_warning(e, str_from(text));
    }
    if (json_flag(e->layout, "cut")) {
        add_warning(e, STR_LIT(ROW_CUT_WARNING));
    }
    json_t *reference = profile_reference(&e->sample, e->layout, is_classifier);
    if (reference != NULL) {
        json_put(e->summary, "reference", reference);
    }
}

static enum err_code finish(struct evaluation *e, struct metrics *out)
{
    const struct evaluate_config *config = e->config;
    AUTO_MEASURE_REPORT struct measure_report report = { .warnings = NULL };
    struct str rest = str_from(reader_warnings(e->file.reader));
    struct str line;
    while (str_split_next(&rest, '\n', &line) && line.len > 0) {
        add_warning(e, line);
    }
    if (batch_check_verdict(e->batch_check) == BATCH_UNVERIFIABLE) {
        add_warning(e,
                    str_from(batch_verdict_text(BATCH_UNVERIFIABLE, BATCH_CHECK_ROWS)));
    }
    json_put(e->summary, "label", json_utf8(text_or(e->file.label, HELD_OUT_NO_LABEL)));
    if (config->feed != NULL) {
        return ERR_OK;
    }
    enum err_code code =
        measure_end(e->measure, &config->options->measure, &report, e->err);
    *out = report.versions[0].metrics;
    if (e->file.label == NULL) {
        json_put_bool(e->summary, "unlabelled", true);
        json_put_i64(e->summary, "rejected", (int64_t)e->rejected);
        out->values[METRIC_REJECTED] = (double)e->rejected;
        code = map_u64_len(&e->sample.rows) > 0
                   ? ERR_OK
                   : err_set(e->err, ERR_STATE, "the model predicted none of the rows");
    }
    if (config->results == NULL || code == ERR_STATE || code == ERR_USAGE) {
        return code;
    }
    if (code != ERR_OK) {
        /* The check decides, because the other version may settle the task. */
        config->log("%s", e->err->msg);
    }
    if (e->file.label == NULL && e->rejected > 0) {
        AUTO_FREE char *text = mem_printf(
            "the reference lacks %.0f of %.0f rows, which were rejected; %s",
            (double)e->rejected, out->values[METRIC_ROWS], e->first_rejection.msg);
        add_warning(e, str_from(text));
    }
    add_reference(e, report.task == TASK_CLASSIFICATION);
    return result_files_finish(config->results, e->summary, e->err);
}

enum err_code
evaluate(const struct evaluate_config *config, struct metrics *out, struct err *err)
{
    static const char *const names[] = { "the model" };
    struct evaluation e = { .config = config,
                            .kind = program_kind(&config->folder->model),
                            .measure = measure_create(names, ARRAY_LEN(names)),
                            .results_fd = -1,
                            .summary = config->feed != NULL
                                           ? json_incref(config->feed->summary)
                                           : json_object(),
                            .layout = json_object(),
                            .batch_check = batch_check_create(),
                            .err = err };
    json_put(e.summary, "warnings", json_array());
    json_put(e.layout, "ignored", json_object());
    json_put_bool(e.layout, "underscores",
                  mlmodel_library(&config->folder->model) == MODEL_LIGHTGBM);
    sample_init(&e.sample, 0);
    enum err_code code = open_files(&e);
    code = code == ERR_OK ? run_program(&e) : code;
    code = code == ERR_OK ? finish(&e, out) : code;
    batch_check_destroy(e.batch_check);
    json_decref(e.summary);
    sample_fini(&e.sample);
    json_decref(e.layout);
    fsx_fd_cleanup(&e.results_fd);
    measure_destroy(e.measure);
    chunk_destroy(e.chunk);
    held_out_close(&e.file);
    vec_fini(&e.left);
    work_fini(&e.work);
    return code;
}
