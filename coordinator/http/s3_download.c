/* SPDX-License-Identifier: Apache-2.0 */
/* s3_download.c – see far_file.h.
 *
 * The first piece comes before the answer begins, so that what is wrong can still be
 * said with a status. While one piece is being sent the next is read. Owns how far a
 * client is. Does not know buckets. */
#include "coordinator/http/s3_download.h"

#include "base/mem.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/files/s3_read.h"
#include "coordinator/http/http_thread_internal.h"
#include "http/file_type.h"

/* Two of them fit what may wait in a stream. */
#define PIECE_BYTES (HTTP_STREAM_BYTES_MAX / 2)

/* Lives until its request is over and no piece is being read. */
struct far_file {
    struct front *front;
    uint64_t id;
    char *name;
    struct blob_hash hash;
    uint64_t size;
    uint64_t at, end; /* what is still to be read of the part that is asked for */
    char *held;       /* a piece that the client is not ready for; NULL: none */
    size_t held_len;
    bool begun;   /* the answer has */
    bool wanted;  /* the client is ready for a piece */
    bool reading; /* a piece */
    bool over;    /* the request is */
};

static void far_file_free(struct far_file *file)
{
    mem_free(file->name);
    mem_free(file->held);
    mem_free(file);
}

static void far_file_destroy(struct far_file *file)
{
    map_u64_del(&file->front->far_files, file->id);
    far_file_free(file);
}

void far_files_fini(struct front *front)
{
    size_t at = 0;
    void *item = NULL;
    while (map_u64_next(&front->far_files, &at, NULL, &item)) {
        far_file_free(item);
    }
    map_u64_fini(&front->far_files);
}

static void go_on(struct far_file *file);

static void on_wanted(void *ctx, uint64_t id)
{
    struct far_file *file = ctx;
    UNUSED(id);
    file->wanted = true;
    go_on(file);
}

static void on_over(void *ctx)
{
    struct far_file *file = ctx;
    file->over = true;
    if (!file->reading) {
        far_file_destroy(file);
    }
}

static bool begin(struct far_file *file)
{
    struct http_source source = { .wanted = on_wanted, .over = on_over, .ctx = file };
    AUTO_FREE char *attachment = http_attachment(file->name);
    AUTO_FREE char *etag = mem_printf("\"%s\"", file->hash.hex);
    const struct http_header header = { "Content-Disposition", attachment };
    const struct http_answer head = { .type = http_file_type(file->name),
                                      .is_file = true,
                                      .file_len = file->size,
                                      .etag = etag,
                                      .headers = &header,
                                      .headers_len = 1 };
    file->begun = http_stream_from(file->front->server, file->id, &head, &source);
    if (!file->begun) {
        far_file_destroy(file);
    }
    return file->begun;
}

static void fail(struct far_file *file, enum err_code code, const char *words)
{
    if (file->begun) {
        http_stream_break(file->front->server, file->id);
    } else {
        front_answer_err(file->front, file->id, code, words);
        far_file_destroy(file);
    }
}

static void read_next(struct far_file *file)
{
    uint64_t left = file->end - file->at;
    struct artifact_piece piece = { .hash = file->hash,
                                    .offset = file->at,
                                    .limit = left < PIECE_BYTES ? (size_t)left
                                                                : PIECE_BYTES };
    file->reading = true;
    if (!far_reads_add(file->front->far_reads, 0, file->id, &piece)) {
        file->reading = false;
        fail(file, ERR_AGAIN, "too many files are being read");
    }
}

/* Passes on what is there, if it is wanted, and reads what comes behind it. */
static void go_on(struct far_file *file)
{
    struct http_server *server = file->front->server;
    uint64_t id = file->id;
    if (file->wanted && file->held != NULL) {
        AUTO_FREE char *piece = mem_take(&file->held);
        bool last = file->at == file->end && !file->reading;
        file->wanted = false;
        http_stream_write(server, id, str_from_n(piece, file->held_len));
        if (last) {
            http_stream_end(server, id);
            return;
        }
    }
    if (file->held == NULL && !file->reading && file->at < file->end) {
        read_next(file);
    }
}

void far_file_piece(
    void *ctx, uint64_t peer, uint64_t id, enum err_code code, char *text, size_t len)
{
    struct front *front = ctx;
    struct far_file *file = map_u64_get(&front->far_files, id);
    AUTO_FREE char *piece = text;
    UNUSED(peer);
    file->reading = false;
    if (file->over) {
        far_file_destroy(file);
        return;
    }
    if (code != ERR_OK || len == 0) {
        fail(file, code != ERR_OK ? code : ERR_CORRUPT, text);
        return;
    }
    file->held = mem_take(&piece);
    file->held_len = len;
    file->at += len;
    if (file->begun || begin(file)) {
        go_on(file);
    }
}

void far_file_answer(struct front *front,
                     uint64_t id,
                     const char *name,
                     const struct blob_hash *hash,
                     uint64_t size)
{
    uint64_t offset = 0;
    uint64_t len = 0;
    AUTO_FREE char *etag = mem_printf("\"%s\"", hash->hex);
    if (!http_part_wanted(front->server, id, etag, size, &offset, &len)) {
        return;
    }
    struct far_file *file = mem_alloc(sizeof *file);
    *file = (struct far_file){ .front = front,
                               .id = id,
                               .name = mem_strdup(name),
                               .hash = *hash,
                               .size = size,
                               .at = offset,
                               .end = offset + len };
    map_u64_set(&front->far_files, id, file);
    if (len > 0) {
        read_next(file);
    } else if (begin(file)) {
        http_stream_end(front->server, id);
    }
}
