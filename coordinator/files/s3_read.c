/* SPDX-License-Identifier: Apache-2.0 */
/* s3_read.c – a queue of reads, served by threads that each have a connection to the
 * bucket. */
#include "coordinator/files/files.h"

#include <stdatomic.h>

#include "base/list.h"
#include "coordinator/thread_pool.h"
#include "store/s3/s3.h"

struct s3_reads {
    struct thread_pool *thread_pool;
    queries_done_fn done;
    void *ctx;
    struct list waiting;
    struct bucket_source sources[THREAD_POOL_MAX]; /* of each thread */
    atomic_bool stop;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

struct piece_read {
    struct thread_pool_job job;
    struct list_node node;
    struct s3_reads *owner;
    uint64_t peer, id;
    struct artifact_piece piece;
    struct strbuf text;
    enum err_code code;
    struct err err;
};

/* A file may be offloaded while it is read, but its link is always created first. */
enum err_code s3_read(struct bucket_source *source,
                      const struct artifact_piece *piece,
                      struct strbuf *out,
                      struct err *err)
{
    const struct bucket_range there = { .hash = piece->hash.hex,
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

static void on_run(struct thread_pool_job *job)
{
    struct piece_read *read = container_of(job, struct piece_read, job);
    struct s3_reads *reads = read->owner;
    read->code =
        s3_read(&reads->sources[job->thread], &read->piece, &read->text, &read->err);
}

static void start(struct s3_reads *reads);

static void on_done(struct thread_pool_job *job)
{
    struct piece_read *read = container_of(job, struct piece_read, job);
    struct s3_reads *reads = read->owner;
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

static void start(struct s3_reads *reads)
{
    for (unsigned i = 0; i < THREAD_POOL_MAX && !list_is_empty(&reads->waiting); i++) {
        if (thread_pool_is_free(reads->thread_pool, i)) {
            struct piece_read *read =
                container_of(list_pop_head(&reads->waiting), struct piece_read, node);
            thread_pool_submit(reads->thread_pool, i, &read->job);
        }
    }
}

struct s3_reads *s3_reads_create(struct uv_loop_s *loop,
                                 const char *home,
                                 queries_done_fn done,
                                 void *ctx)
{
    struct s3_reads *reads = mem_alloc(sizeof *reads);
    reads->thread_pool = thread_pool_create(loop);
    reads->done = done;
    reads->ctx = ctx;
    list_init(&reads->waiting);
    atomic_init(&reads->stop, false);
    for (unsigned i = 0; i < THREAD_POOL_MAX; i++) {
        reads->sources[i] =
            (struct bucket_source){ .home = home, .stop = &reads->stop };
    }
    return reads;
}

bool s3_reads_add(struct s3_reads *reads,
                  uint64_t peer,
                  uint64_t id,
                  const struct artifact_piece *piece)
{
    if (reads->waiting.len >= S3_READS_WAITING_MAX || atomic_load(&reads->stop)) {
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
    struct s3_reads *reads = ctx;
    void (*closed)(void *ctx) = reads->closed;
    void *closed_ctx = reads->closed_ctx;
    for (unsigned i = 0; i < THREAD_POOL_MAX; i++) {
        bucket_close(reads->sources[i].bucket);
    }
    mem_free(reads);
    if (closed != NULL) {
        closed(closed_ctx);
    }
}

void s3_reads_close(struct s3_reads *reads, void (*closed)(void *ctx), void *ctx)
{
    atomic_store(&reads->stop, true);
    while (!list_is_empty(&reads->waiting)) {
        read_destroy(
            container_of(list_pop_head(&reads->waiting), struct piece_read, node));
    }
    reads->closed = closed;
    reads->closed_ctx = ctx;
    thread_pool_close(reads->thread_pool, on_closed, reads);
}
