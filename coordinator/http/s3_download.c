/* SPDX-License-Identifier: Apache-2.0 */
/* s3_download.c – streams a file from the bucket to an HTTP client.
 *
 * The first chunk is read before the response starts, so that an error can still be
 * reported with a status code. The next chunk is read while one is being sent. */
#include "coordinator/http/internal.h"

#include "coordinator/files/artifact_files.h"
#include "coordinator/http/http_thread_internal.h"
#include "http/file_type.h"

/* Two of them fit what may wait in a stream. */
#define PIECE_BYTES (HTTP_STREAM_BYTES_MAX / 2)

/* Lives until its request has ended and no chunk is being read. */
struct s3_download {
    struct http_thread *http;
    uint64_t id;
    char *name;
    struct blob_hash hash;
    uint64_t size;
    uint64_t at, end; /* the unread part of the requested range */
    char *held;       /* a chunk that the client is not ready for; NULL: none */
    size_t held_len;
    bool begun;   /* the answer has */
    bool wanted;  /* the client is ready for a chunk */
    bool reading; /* a chunk */
    bool over;    /* the request is */
};

static void s3_download_free(struct s3_download *file)
{
    mem_free(file->name);
    mem_free(file->held);
    mem_free(file);
}

static void s3_download_destroy(struct s3_download *file)
{
    map_u64_del(&file->http->s3_downloads, file->id);
    s3_download_free(file);
}

void s3_downloads_fini(struct http_thread *http)
{
    map_u64_destroy_all(&http->s3_downloads, s3_download_free);
}

static void go_on(struct s3_download *file);

static void on_wanted(void *ctx, uint64_t)
{
    struct s3_download *file = ctx;
    file->wanted = true;
    go_on(file);
}

static void on_over(void *ctx)
{
    struct s3_download *file = ctx;
    file->over = true;
    if (!file->reading) {
        s3_download_destroy(file);
    }
}

static bool begin(struct s3_download *file)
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
    file->begun = http_stream_from(file->http->server, file->id, &head, &source);
    if (!file->begun) {
        s3_download_destroy(file);
    }
    return file->begun;
}

static void fail(struct s3_download *file, enum err_code code, const char *words)
{
    if (file->begun) {
        http_stream_break(file->http->server, file->id);
    } else {
        http_thread_answer_err(file->http, file->id, code, words);
        s3_download_destroy(file);
    }
}

static void read_next(struct s3_download *file)
{
    uint64_t left = file->end - file->at;
    struct artifact_piece piece = { .hash = file->hash,
                                    .offset = file->at,
                                    .limit = left < PIECE_BYTES ? (size_t)left
                                                                : PIECE_BYTES };
    file->reading = true;
    if (!s3_reads_add(file->http->s3_reads, 0, file->id, &piece)) {
        file->reading = false;
        fail(file, ERR_AGAIN, "too many files are being read");
    }
}

/* Sends the available chunk if the client is ready, and reads the next one. */
static void go_on(struct s3_download *file)
{
    struct http_server *server = file->http->server;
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

void s3_download_on_chunk(
    void *ctx, uint64_t, uint64_t id, enum err_code code, char *text, size_t len)
{
    struct http_thread *http = ctx;
    struct s3_download *file = map_u64_get(&http->s3_downloads, id);
    AUTO_FREE char *piece = text;
    file->reading = false;
    if (file->over) {
        s3_download_destroy(file);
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

void s3_download_answer(struct http_thread *http,
                        uint64_t id,
                        const char *name,
                        const struct blob_hash *hash,
                        uint64_t size)
{
    uint64_t offset = 0;
    uint64_t len = 0;
    AUTO_FREE char *etag = mem_printf("\"%s\"", hash->hex);
    if (!http_part_wanted(http->server, id, etag, size, &offset, &len)) {
        return;
    }
    struct s3_download *file = mem_alloc(sizeof *file);
    *file = (struct s3_download){ .http = http,
                                  .id = id,
                                  .name = mem_strdup(name),
                                  .hash = *hash,
                                  .size = size,
                                  .at = offset,
                                  .end = offset + len };
    map_u64_set(&http->s3_downloads, id, file);
    if (len > 0) {
        read_next(file);
    } else if (begin(file)) {
        http_stream_end(http->server, id);
    }
}
