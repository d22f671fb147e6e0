/* SPDX-License-Identifier: Apache-2.0 */
/* pipeline.c – moves chunks from the reader through the workers to the writer.
 *
 *     reader ──thread──► chunks, in order ──requests──► dispatcher
 *     writer ◄──thread── the first, once complete ◄──responses──┘
 *
 * Reader and writer each run on the thread pool, one chunk at a time. A rejected
 * request is bisected until the bad row is found. A row that timed out may only have
 * waited behind a slow one, so it is retried with no other request open. */
#include "serving/score/score.h"

#include <uv.h>

#include "base/sys/clock.h"
#include "serving/score/internal.h"

/* Approximate memory limit for all open chunks. */
#define OPEN_BYTES_MAX ((size_t)64 * 1024 * 1024)
#define BODY_BYTES_MAX ((size_t)256 * 1024 * 1024)

/* Rows [from, to) of a chunk. */
struct request {
    struct chunk *chunk;
    size_t from;
    size_t to;
    struct mono sent_at;
    struct work work; /* while it is open: a copy, for the sample */
    bool is_isolated; /* no other request is open while it is */
};

/* A job on the thread pool, and its result. */
struct job {
    uv_work_t work;
    bool busy;
    struct chunk *chunk;
    size_t rows;           /* reader: maximum number of rows */
    struct work request;   /* reader: the request for the whole chunk */
    enum err_code refused; /* reader: why that request could not be built */
    enum err_code code;
    struct err err;
};

struct pipeline {
    struct pipeline_config config;
    struct dispatcher *dispatcher;
    struct pace pace;
    VEC(struct chunk *) chunks; /* in order */
    struct map_u64 requests;    /* by their number; owned */
    uint64_t last_request;
    uint64_t isolated_request;     /* the latest one with is_isolated */
    VEC(struct request) again;     /* parts of chunks, to be submitted */
    VEC(struct request) timed_out; /* single rows, to be retried in isolation */
    size_t rows;                   /* in all chunks */
    size_t bytes;                  /* their memory */
    struct job reading;
    struct job writing;
    bool read_all;
    bool finishing;      /* dispatcher_finish was called */
    bool model_finished; /* and has completed */
    enum err_code code;  /* not ERR_OK: the pipeline is failing */
    struct err err;
    bool ended;
    struct pipeline_stats stats;
};

static void pump(struct pipeline *pipeline);

static void request_destroy(struct request *request)
{
    if (request != NULL) {
        work_fini(&request->work);
        mem_free(request);
    }
}

/* ---- the end --------------------------------------------------------------------- */

static void end_if_idle(struct pipeline *pipeline)
{
    if (!pipeline->ended && !pipeline->reading.busy && !pipeline->writing.busy) {
        pipeline->ended = true;
        pipeline->config.ended(pipeline->config.ctx, pipeline->code, pipeline->err.msg);
    }
}

static void fail(struct pipeline *pipeline, const struct err *err)
{
    atomic_store(pipeline->config.stop, true);
    if (pipeline->code == ERR_OK) {
        pipeline->code = err_set(&pipeline->err, err->code, "%s", err->msg);
    }
}

void pipeline_fail(struct pipeline *pipeline, enum err_code code, const char *why)
{
    struct err err = {};
    (void)err_set(&err, code, "%s", why);
    fail(pipeline, &err);
    end_if_idle(pipeline);
}

/* ---- requests -------------------------------------------------------------------- */

static enum err_code make_request(const struct pipeline *pipeline,
                                  const struct chunk *chunk,
                                  size_t from,
                                  size_t to,
                                  struct work *out,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(BODY_BYTES_MAX);
    const char *type = reader_request(pipeline->config.reader, chunk, from, to, &body);
    if (pipeline->config.params != NULL && !body.toobig) {
        strbuf_truncate(&body, body.len - 1); /* the closing brace */
        strbuf_addf(&body, ",\"params\":%s}", pipeline->config.params);
    }
    return request_read(pipeline->config.model, pipeline->config.kind, type,
                        strbuf_str(&body), out, err);
}

/* Whether the rows caused the error, so that a subset of them may succeed. */
static bool is_about_rows(enum err_code code)
{
    return code == ERR_USAGE || code == ERR_INVALID || code == ERR_TOOBIG
           || code == ERR_TIMEOUT;
}

/* Bisects a failed request. A single row is rejected, or retried after a timeout. */
static void refused(struct pipeline *pipeline,
                    const struct request *request,
                    enum err_code code,
                    struct str why)
{
    size_t half = request->from + (request->to - request->from) / 2;
    if (half > request->from) {
        struct request first = { .chunk = request->chunk,
                                 .from = request->from,
                                 .to = half };
        struct request second = { .chunk = request->chunk,
                                  .from = half,
                                  .to = request->to };
        vec_push(&pipeline->again, second);
        vec_push(&pipeline->again, first);
    } else if (code == ERR_TIMEOUT && !request->is_isolated) {
        vec_push(&pipeline->timed_out, *request);
    } else {
        chunk_reject(request->chunk, request->from, code, why);
        /* Rows after a rejected one are not written. */
        pipeline->read_all = pipeline->read_all || !pipeline->config.errors;
    }
}

/* Takes work. */
static void
submit(struct pipeline *pipeline, const struct request *request, struct work *work)
{
    struct err err = {};
    struct request *open = mem_dup(request, sizeof *request);
    uint64_t number = ++pipeline->last_request;
    open->sent_at = clock_mono();
    open->work =
        pipeline->config.sample != NULL ? work_for_sample(work) : (struct work){};
    (void)map_u64_set(&pipeline->requests, number, open);
    enum err_code code = dispatcher_submit(pipeline->dispatcher, number, work, &err);
    if (code == ERR_OK) {
        return;
    }
    request_destroy(map_u64_del(&pipeline->requests, number));
    if (is_about_rows(code)) {
        refused(pipeline, request, code, str_from(err.msg));
    } else {
        fail(pipeline, &err);
    }
}

/* Takes the timed-out row that comes first in the input, since the writer waits for
 * it. */
static struct request take_timed_out(struct pipeline *pipeline)
{
    const struct request *all = pipeline->timed_out.ptr;
    size_t first = 0;
    for (size_t i = 1; i < pipeline->timed_out.len; i++) {
        if (all[i].chunk->begin.rows + all[i].from
            < all[first].chunk->begin.rows + all[first].from) {
            first = i;
        }
    }
    struct request request = all[first];
    vec_remove_at(&pipeline->timed_out, first);
    request.is_isolated = true;
    return request;
}

/* False: no retry is due. */
static bool next_retry(struct pipeline *pipeline, struct request *out)
{
    if (pipeline->again.len > 0) {
        *out = vec_pop(&pipeline->again);
        return true;
    }
    if (pipeline->timed_out.len > 0 && map_u64_len(&pipeline->requests) == 0
        && !pipeline->reading.busy) {
        *out = take_timed_out(pipeline);
        pipeline->isolated_request = pipeline->last_request + 1;
        return true;
    }
    return false;
}

static void submit_retries(struct pipeline *pipeline)
{
    struct request request;
    while (pipeline->code == ERR_OK && next_retry(pipeline, &request)) {
        struct work work = {};
        struct err err = {};
        enum err_code code = make_request(pipeline, request.chunk, request.from,
                                          request.to, &work, &err);
        if (code == ERR_OK) {
            submit(pipeline, &request, &work);
        } else {
            refused(pipeline, &request, code, str_from(err.msg));
        }
    }
}

void pipeline_completed(struct pipeline *pipeline,
                        uint64_t number,
                        enum err_code code,
                        struct str text)
{
    AUTO_FREE struct request *request = map_u64_del(&pipeline->requests, number);
    struct err err = {};
    if (request == NULL) {
        return;
    }
    struct sample *sample = pipeline->config.sample;
    if (sample != NULL && code == ERR_OK && pipeline->code == ERR_OK) {
        /* Keys by row number give the same sample in whatever order responses come. */
        sample->counter = request->chunk->begin.rows + request->from;
        sample_add(sample, pipeline->config.model->signature, &request->work, text,
                   clock_wall().ms);
    }
    work_fini(&request->work);
    if (pipeline->code != ERR_OK) {
        return;
    }
    size_t rows = request->to - request->from;
    pace_completed(&pipeline->pace, rows, mono_diff_ms(clock_mono(), request->sent_at));
    if (code == ERR_OK) {
        code =
            chunk_set_response(request->chunk, request->from, request->to, text, &err);
    } else if (is_about_rows(code)) {
        refused(pipeline, request, code, text);
        code = ERR_OK;
    } else {
        (void)err_set(&err, code, "%.*s", STR_ARG(text));
    }
    if (code != ERR_OK) {
        fail(pipeline, &err);
    }
    pump(pipeline);
}

/* ---- reading --------------------------------------------------------------------- */

static void read_chunk(uv_work_t *work)
{
    struct pipeline *pipeline = work->data;
    struct job *job = &pipeline->reading;
    job->code = reader_next(pipeline->config.reader, job->rows, &job->chunk, &job->err);
    if (job->code == ERR_OK && job->chunk != NULL && !pipeline->config.is_unbatched) {
        job->refused = make_request(pipeline, job->chunk, 0, chunk_rows(job->chunk),
                                    &job->request, &job->err);
    }
}

/* Queues a request for each row; the first row ends up on top. */
static void queue_rows(struct pipeline *pipeline, struct chunk *chunk)
{
    for (size_t to = chunk_rows(chunk); to > 0; to--) {
        struct request row = { .chunk = chunk, .from = to - 1, .to = to };
        vec_push(&pipeline->again, row);
    }
}

static void on_read(uv_work_t *work, int)
{
    struct pipeline *pipeline = work->data;
    struct job *job = &pipeline->reading;
    struct chunk *chunk = mem_take(&job->chunk);
    job->busy = false;
    pipeline->read_all = pipeline->read_all || chunk == NULL;
    if (chunk != NULL && pipeline->code != ERR_OK) {
        work_fini(&job->request);
        chunk_destroy(chunk);
    } else if (chunk != NULL) {
        struct request all = { .chunk = chunk, .to = chunk_rows(chunk) };
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&pipeline->chunks, chunk);
        pipeline->rows += chunk_rows(chunk);
        pipeline->bytes += chunk_bytes(chunk);
        if (pipeline->config.is_unbatched) {
            queue_rows(pipeline, chunk);
        } else if (job->refused == ERR_OK) {
            submit(pipeline, &all, &job->request);
        } else {
            refused(pipeline, &all, job->refused, str_from(job->err.msg));
        }
        job->request = (struct work){};
    }
    pump(pipeline);
}

static void
run(struct pipeline *pipeline, struct job *job, uv_work_cb work, uv_after_work_cb after)
{
    job->busy = true;
    job->work.data = pipeline;
    job->err = (struct err){};
    int rc = uv_queue_work(pipeline->config.loop, &job->work, work, after);
    ASSERT(rc == 0);
}

static void read_if_due(struct pipeline *pipeline)
{
    size_t rows = pace_chunk(&pipeline->pace, pipeline->rows);
    bool isolating =
        pipeline->timed_out.len > 0
        || map_u64_get(&pipeline->requests, pipeline->isolated_request) != NULL;
    if (!pipeline->read_all && !pipeline->reading.busy && !isolating && rows > 0
        && pipeline->bytes < OPEN_BYTES_MAX) {
        pipeline->reading.rows = rows;
        run(pipeline, &pipeline->reading, read_chunk, on_read);
    }
}

/* ---- writing --------------------------------------------------------------------- */

static void write_chunk(uv_work_t *work)
{
    struct pipeline *pipeline = work->data;
    struct job *job = &pipeline->writing;
    job->code = job->chunk != NULL
                    ? writer_add(pipeline->config.writer, job->chunk, &job->err)
                    : writer_finish(pipeline->config.writer, &job->err);
}

static void on_written(uv_work_t *work, int)
{
    struct pipeline *pipeline = work->data;
    struct job *job = &pipeline->writing;
    struct chunk *chunk = mem_take(&job->chunk);
    job->busy = false;
    if (job->code != ERR_OK) {
        fail(pipeline, &job->err);
    } else if (chunk == NULL) {
        end_if_idle(pipeline);
        return;
    } else {
        pipeline->stats.rows = chunk->end.rows;
        pipeline->stats.refused = writer_failed_rows(pipeline->config.writer);
        pipeline->stats.bytes = chunk->end.text;
        pipeline->stats.input = chunk->end.hash;
    }
    if (chunk != NULL) {
        pipeline->rows -= chunk_rows(chunk);
        pipeline->bytes -= chunk_bytes(chunk);
        chunk_destroy(chunk);
    }
    pump(pipeline);
}

static void write_if_due(struct pipeline *pipeline)
{
    bool any = pipeline->chunks.len > 0;
    bool over = !any && pipeline->read_all && !pipeline->reading.busy;
    if (pipeline->writing.busy
        || (any ? !chunk_is_complete(pipeline->chunks.ptr[0]) : !over)) {
        return;
    }
    if (any) {
        pipeline->writing.chunk = pipeline->chunks.ptr[0];
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_remove_at(&pipeline->chunks, 0);
    } else if (!pipeline->model_finished) {
        /* A surplus line of the model may yet invalidate all rows. */
        if (!pipeline->finishing) {
            pipeline->finishing = true;
            dispatcher_finish(pipeline->dispatcher);
        }
        return;
    } else if (pipeline->reading.code != ERR_OK) {
        fail(pipeline,
             &pipeline->reading.err); /* all rows before the bad one are written */
        end_if_idle(pipeline);
        return;
    }
    run(pipeline, &pipeline->writing, write_chunk, on_written);
}

/* ---- all ------------------------------------------------------------------------- */

/* Starts whichever retries, writes and reads are due. */
static void pump(struct pipeline *pipeline)
{
    submit_retries(pipeline);
    if (pipeline->code != ERR_OK) {
        end_if_idle(pipeline);
        return;
    }
    write_if_due(pipeline);
    read_if_due(pipeline);
}

struct pipeline *pipeline_create(const struct pipeline_config *config)
{
    struct pipeline *pipeline = mem_alloc(sizeof *pipeline);
    pipeline->config = *config;
    pipeline->stats.rows = writer_rows(config->writer);
    pipeline->stats.refused = writer_failed_rows(config->writer);
    pace_init(&pipeline->pace, config->workers);
    return pipeline;
}

void pipeline_begin(struct pipeline *pipeline, struct dispatcher *dispatcher)
{
    pipeline->dispatcher = dispatcher;
    pump(pipeline);
}

void pipeline_model_finished(struct pipeline *pipeline)
{
    pipeline->model_finished = true;
    pump(pipeline);
}

void pipeline_destroy(struct pipeline *pipeline)
{
    if (pipeline == NULL) {
        return;
    }
    map_u64_destroy_all(&pipeline->requests, request_destroy);
    vec_destroy_all(&pipeline->chunks, chunk_destroy);
    vec_fini(&pipeline->again);
    vec_fini(&pipeline->timed_out);
    mem_free(pipeline);
}

struct pipeline_stats pipeline_stats(const struct pipeline *pipeline)
{
    return pipeline->stats;
}
