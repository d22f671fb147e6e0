/* SPDX-License-Identifier: Apache-2.0 */
/* s3_read.c – see far_reads.h. Owns what waits and a connection for each thread. Does
 * not know who asks. */
#include "coordinator/files/s3_read.h"

#include <stdatomic.h>

#include "base/assert.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/thread_pool.h"
#include "store/s3/bucket.h"
#include "store/s3/home.h"

struct far_reads {
    struct crew *crew;
    queries_done_fn done;
    void *ctx;
    struct list waiting;
    struct bucket_source sources[CREW_MAX]; /* of each thread */
    atomic_bool stop;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

struct piece_read {
    struct crew_job job;
    struct list_node node;
    struct far_reads *owner;
    uint64_t peer, id;
    struct artifact_piece piece;
    struct strbuf text;
    enum err_code code;
    struct err err;
};

/* Files go there while they are read, but never before a link says so. */
enum err_code far_read(struct bucket_source *source,
                       const struct artifact_piece *piece,
                       struct strbuf *out,
                       struct err *err)
{
    const struct bucket_piece there = { .hash = piece->hash.hex,
                                        .offset = piece->offset,
                                        .limit = piece->limit };
    enum err_code code = artifact_read(source->home, piece, out, err);
    return code == ERR_NOTFOUND ? bucket_fetch(source, &there, out, err) : code;
}

static void read_destroy(struct piece_read *read)
{
    strbuf_fini(&read->text);
    mem_free(read);
}

static void on_run(struct crew_job *job)
{
    struct piece_read *read = container_of(job, struct piece_read, job);
    struct far_reads *reads = read->owner;
    read->code =
        far_read(&reads->sources[job->thread], &read->piece, &read->text, &read->err);
}

static void start(struct far_reads *reads);

static void on_done(struct crew_job *job)
{
    struct piece_read *read = container_of(job, struct piece_read, job);
    struct far_reads *reads = read->owner;
    if (!atomic_load(&reads->stop)) {
        if (read->code != ERR_OK) {
            strbuf_fini(&read->text);
            read->text = STRBUF_INIT(ERR_MSG_SIZE);
            strbuf_adds(&read->text, read->err.msg);
        }
        size_t len = read->text.len;
        reads->done(reads->ctx, read->peer, read->id, read->code,
                    strbuf_take(&read->text), len);
    }
    read_destroy(read);
    start(reads);
}

static void start(struct far_reads *reads)
{
    for (unsigned i = 0; i < CREW_MAX && !list_is_empty(&reads->waiting); i++) {
        if (crew_is_free(reads->crew, i)) {
            struct piece_read *read =
                container_of(list_pop_head(&reads->waiting), struct piece_read, node);
            crew_give(reads->crew, i, &read->job);
        }
    }
}

struct far_reads *far_reads_create(struct uv_loop_s *loop,
                                   const char *home,
                                   queries_done_fn done,
                                   void *ctx)
{
    struct far_reads *reads = mem_alloc(sizeof *reads);
    reads->crew = crew_create(loop);
    reads->done = done;
    reads->ctx = ctx;
    list_init(&reads->waiting);
    atomic_init(&reads->stop, false);
    for (unsigned i = 0; i < CREW_MAX; i++) {
        reads->sources[i] =
            (struct bucket_source){ .home = home, .stop = &reads->stop };
    }
    return reads;
}

bool far_reads_add(struct far_reads *reads,
                   uint64_t peer,
                   uint64_t id,
                   const struct artifact_piece *piece)
{
    if (reads->waiting.len >= FAR_READS_WAITING_MAX || atomic_load(&reads->stop)) {
        return false;
    }
    struct piece_read *read = mem_alloc(sizeof *read);
    *read = (struct piece_read){ .job = { .run = on_run, .done = on_done },
                                 .owner = reads,
                                 .peer = peer,
                                 .id = id,
                                 .piece = *piece,
                                 .text = STRBUF_INIT(piece->limit) };
    list_add_tail(&reads->waiting, &read->node);
    start(reads);
    return true;
}

static void on_closed(void *ctx)
{
    struct far_reads *reads = ctx;
    void (*closed)(void *ctx) = reads->closed;
    void *closed_ctx = reads->closed_ctx;
    for (unsigned i = 0; i < CREW_MAX; i++) {
        bucket_close(reads->sources[i].bucket);
    }
    mem_free(reads);
    if (closed != NULL) {
        closed(closed_ctx);
    }
}

void far_reads_close(struct far_reads *reads, void (*closed)(void *ctx), void *ctx)
{
    atomic_store(&reads->stop, true);
    while (!list_is_empty(&reads->waiting)) {
        read_destroy(
            container_of(list_pop_head(&reads->waiting), struct piece_read, node));
    }
    reads->closed = closed;
    reads->closed_ctx = ctx;
    crew_close(reads->crew, on_closed, reads);
}
