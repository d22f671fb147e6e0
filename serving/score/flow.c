/* SPDX-License-Identifier: Apache-2.0 */
/* flow.c – moves chunks from the reader through the workers to the writer.
 *
 *     reader ──thread──► chunks, in order ──requests──► dispatcher
 *     writer ◄──thread── the first, once complete ◄──responses──┘
 *
 * Reader and writer each run on the thread pool, one chunk at a time. A rejected
 * request is bisected until the bad row is found. */
#include "serving/score/flow.h"

#include <uv.h>

#include "base/assert.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "serving/model/question.h"
#include "serving/score/pace.h"

/* Memory that chunks may take together, about. */
#define OPEN_BYTES_MAX ((size_t)64 * 1024 * 1024)
#define BODY_BYTES_MAX ((size_t)256 * 1024 * 1024)

/* Rows [from, to) of a chunk. */
struct question {
    struct piece *piece;
    size_t from;
    size_t to;
    struct mono asked_at;
};

/* A job on the thread pool, and its result. */
struct errand {
    uv_work_t work;
    bool busy;
    struct piece *piece;
    size_t rows;           /* reader: maximum number of rows */
    struct work question;  /* reader: the request for the whole chunk */
    enum err_code refused; /* reader: why that request could not be built */
    enum err_code code;
    struct err err;
};

struct flow {
    struct flow_config config;
    struct front *front;
    struct pace pace;
    VEC(struct piece *) pieces; /* in order */
    struct map_u64 questions;   /* by their number; owned */
    uint64_t last_question;
    VEC(struct question) again; /* halves of rejected requests, to be submitted */
    size_t rows;                /* in all chunks */
    size_t bytes;               /* their memory */
    struct errand reading;
    struct errand writing;
    bool read_all;
    enum err_code code; /* not ERR_OK: it ends */
    struct err err;
    bool ended;
    struct flow_figures figures;
};

static void pump(struct flow *flow);

/* ---- the end --------------------------------------------------------------------- */

static void end_if_idle(struct flow *flow)
{
    if (!flow->ended && !flow->reading.busy && !flow->writing.busy) {
        flow->ended = true;
        flow->config.ended(flow->config.ctx, flow->code, flow->err.msg);
    }
}

static void fail(struct flow *flow, const struct err *err)
{
    atomic_store(flow->config.stop, true);
    if (flow->code == ERR_OK) {
        flow->code = err_set(&flow->err, err->code, "%s", err->msg);
    }
}

void flow_fail(struct flow *flow, enum err_code code, const char *why)
{
    struct err err = { 0 };
    (void)err_set(&err, code, "%s", why);
    fail(flow, &err);
    end_if_idle(flow);
}

/* ---- requests -------------------------------------------------------------------- */

static enum err_code make_question(const struct flow *flow,
                                   const struct piece *piece,
                                   size_t from,
                                   size_t to,
                                   struct work *out,
                                   struct err *err)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(BODY_BYTES_MAX);
    const char *type = reader_question(flow->config.reader, piece, from, to, &body);
    return question_read(flow->config.model, flow->config.kind, type, strbuf_str(&body),
                         out, err);
}

/* Whether the error is about the rows, so that fewer of them may have a response. */
static bool is_about_rows(enum err_code code)
{
    return code == ERR_USAGE || code == ERR_INVALID || code == ERR_TOOBIG
           || code == ERR_TIMEOUT;
}

/* There is no response to all of these rows together. */
static void refused(struct flow *flow,
                    const struct question *question,
                    enum err_code code,
                    struct str why)
{
    size_t half = question->from + (question->to - question->from) / 2;
    if (half == question->from) {
        piece_refuse(question->piece, question->from, code, why);
        flow->figures.refused++;
        /* Rows after a rejected one are not written. */
        flow->read_all = flow->read_all || !flow->config.errors;
        return;
    }
    struct question first = { question->piece, question->from, half, { 0 } };
    struct question second = { question->piece, half, question->to, { 0 } };
    vec_push(&flow->again, second);
    vec_push(&flow->again, first);
}

/* Takes work. */
static void ask(struct flow *flow, const struct question *question, struct work *work)
{
    struct err err = { 0 };
    struct question *open = mem_dup(question, sizeof *question);
    uint64_t number = ++flow->last_question;
    open->asked_at = clock_mono();
    (void)map_u64_set(&flow->questions, number, open);
    enum err_code code = front_put(flow->front, number, work, &err);
    if (code == ERR_OK) {
        return;
    }
    mem_free(map_u64_del(&flow->questions, number));
    if (is_about_rows(code)) {
        refused(flow, question, code, str_from(err.msg));
    } else {
        fail(flow, &err);
    }
}

static void ask_again(struct flow *flow)
{
    while (flow->again.len > 0 && flow->code == ERR_OK) {
        struct question question = vec_pop(&flow->again);
        struct work work = { 0 };
        struct err err = { 0 };
        enum err_code code = make_question(flow, question.piece, question.from,
                                           question.to, &work, &err);
        if (code == ERR_OK) {
            ask(flow, &question, &work);
        } else {
            refused(flow, &question, code, str_from(err.msg));
        }
    }
}

void flow_answered(struct flow *flow,
                   uint64_t number,
                   enum err_code code,
                   struct str text)
{
    AUTO_FREE struct question *question = map_u64_del(&flow->questions, number);
    struct err err = { 0 };
    if (question == NULL || flow->code != ERR_OK) {
        return;
    }
    size_t rows = question->to - question->from;
    pace_answered(&flow->pace, rows, mono_diff_ms(clock_mono(), question->asked_at));
    if (code == ERR_OK) {
        code = piece_answer(question->piece, question->from, question->to, text, &err);
    } else if (is_about_rows(code)) {
        refused(flow, question, code, text);
        code = ERR_OK;
    } else {
        (void)err_set(&err, code, "%.*s", STR_ARG(text));
    }
    if (code != ERR_OK) {
        fail(flow, &err);
    }
    pump(flow);
}

/* ---- reading --------------------------------------------------------------------- */

static void read_piece(uv_work_t *work)
{
    struct flow *flow = work->data;
    struct errand *errand = &flow->reading;
    errand->code =
        reader_next(flow->config.reader, errand->rows, &errand->piece, &errand->err);
    if (errand->code == ERR_OK && errand->piece != NULL) {
        errand->refused =
            make_question(flow, errand->piece, 0, piece_rows(errand->piece),
                          &errand->question, &errand->err);
    }
}

static void on_read(uv_work_t *work, int status)
{
    struct flow *flow = work->data;
    struct errand *errand = &flow->reading;
    struct piece *piece = mem_take(&errand->piece);
    UNUSED(status);
    errand->busy = false;
    flow->read_all = flow->read_all || piece == NULL;
    if (piece != NULL && flow->code != ERR_OK) {
        work_fini(&errand->question);
        piece_destroy(piece);
    } else if (piece != NULL) {
        struct question all = { piece, 0, piece_rows(piece), { 0 } };
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&flow->pieces, piece);
        flow->rows += piece_rows(piece);
        flow->bytes += piece_bytes(piece);
        if (errand->refused == ERR_OK) {
            ask(flow, &all, &errand->question);
        } else {
            refused(flow, &all, errand->refused, str_from(errand->err.msg));
        }
        errand->question = (struct work){ 0 };
    }
    pump(flow);
}

static void
run(struct flow *flow, struct errand *errand, uv_work_cb work, uv_after_work_cb after)
{
    errand->busy = true;
    errand->work.data = flow;
    errand->err = (struct err){ 0 };
    int rc = uv_queue_work(flow->config.loop, &errand->work, work, after);
    ASSERT(rc == 0);
}

static void read_if_due(struct flow *flow)
{
    size_t rows = pace_piece(&flow->pace, flow->rows);
    if (!flow->read_all && !flow->reading.busy && rows > 0
        && flow->bytes < OPEN_BYTES_MAX) {
        flow->reading.rows = rows;
        run(flow, &flow->reading, read_piece, on_read);
    }
}

/* ---- writing --------------------------------------------------------------------- */

static void write_piece(uv_work_t *work)
{
    struct flow *flow = work->data;
    struct errand *errand = &flow->writing;
    errand->code = errand->piece != NULL
                       ? writer_add(flow->config.writer, errand->piece, &errand->err)
                       : writer_finish(flow->config.writer, &errand->err);
}

static void on_written(uv_work_t *work, int status)
{
    struct flow *flow = work->data;
    struct errand *errand = &flow->writing;
    struct piece *piece = mem_take(&errand->piece);
    UNUSED(status);
    errand->busy = false;
    if (errand->code != ERR_OK) {
        fail(flow, &errand->err);
    } else if (piece == NULL) {
        end_if_idle(flow);
        return;
    } else {
        flow->figures.rows = piece->end.rows;
        flow->figures.bytes = piece->end.text;
    }
    if (piece != NULL) {
        flow->rows -= piece_rows(piece);
        flow->bytes -= piece_bytes(piece);
        piece_destroy(piece);
    }
    pump(flow);
}

static void write_if_due(struct flow *flow)
{
    bool any = flow->pieces.len > 0;
    bool over = !any && flow->read_all && !flow->reading.busy;
    if (flow->writing.busy || (any ? !piece_is_whole(flow->pieces.ptr[0]) : !over)) {
        return;
    }
    if (any) {
        flow->writing.piece = flow->pieces.ptr[0];
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_remove_at(&flow->pieces, 0);
    } else if (flow->reading.code != ERR_OK) {
        fail(flow, &flow->reading.err); /* all rows before the bad one are written */
        end_if_idle(flow);
        return;
    }
    run(flow, &flow->writing, write_piece, on_written);
}

/* ---- all ------------------------------------------------------------------------- */

/* Does what is due. */
static void pump(struct flow *flow)
{
    ask_again(flow);
    if (flow->code != ERR_OK) {
        end_if_idle(flow);
        return;
    }
    write_if_due(flow);
    read_if_due(flow);
}

struct flow *flow_create(const struct flow_config *config)
{
    struct flow *flow = mem_alloc(sizeof *flow);
    flow->config = *config;
    flow->figures.rows = writer_rows(config->writer);
    pace_init(&flow->pace, config->workers);
    return flow;
}

void flow_begin(struct flow *flow, struct front *front)
{
    flow->front = front;
    pump(flow);
}

void flow_destroy(struct flow *flow)
{
    if (flow == NULL) {
        return;
    }
    size_t pos = 0;
    void *question = NULL;
    while (map_u64_next(&flow->questions, &pos, NULL, &question)) {
        mem_free(question);
    }
    map_u64_fini(&flow->questions);
    for (size_t i = 0; i < flow->pieces.len; i++) {
        piece_destroy(flow->pieces.ptr[i]);
    }
    vec_fini(&flow->pieces);
    vec_fini(&flow->again);
    mem_free(flow);
}

struct flow_figures flow_figures(const struct flow *flow)
{
    return flow->figures;
}
