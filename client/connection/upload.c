/* SPDX-License-Identifier: Apache-2.0 */
/* upload.c – sends a file to a coordinator or a home, piece by piece.
 * Owns: the connection while it sends. Knows: how the verbs of
 * coordinator/files/packages.h answer. Does not know: what the file is.
 *
 * The coordinator says how much it has, which is all there is to going on after a
 * break. Pieces grow while they are answered quickly, so that a slow line does not time
 * out. */
#include "client/connection/connection.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "client/connection/client.h"
#include "coordinator/files/packages.h"
#include "store/access/access.h"
#include "store/rights.h"

#define PIECE_MIN ((size_t)64 * 1024)
#define QUICK_MS  500
#define PAUSE_MS  200
/* Without any progress for so long it is given up. */
#define PATIENCE_MS ((int64_t)60 * 1000)

struct upload {
    const struct where *where;
    const char *verb;
    const struct upload_file *file;
    struct client *client; /* NULL: not connected */
    uint64_t have;
    size_t piece_len;
    char *piece;
    bool whole;
    bool has_asked; /* how much is there, since the last error */
    bool connected; /* it was, at some time */
    int corrupt;    /* times that the coordinator threw away what it had */
};

/* The bytes from `have` on, as many as a piece has. */
static enum err_code read_piece(struct upload *upload, size_t *len_out, struct err *err)
{
    uint64_t left = upload->file->size - upload->have;
    size_t want = left < upload->piece_len ? (size_t)left : upload->piece_len;
    ssize_t n = pread(upload->file->fd, upload->piece, want, (off_t)upload->have);
    if (n < 0 || (size_t)n != want) {
        return err_set(err, ERR_IO, "cannot reread the file for the upload");
    }
    *len_out = want;
    return ERR_OK;
}

/* The directories of a home take files from any process, without its coordinator. */
static enum err_code put(const struct upload *upload,
                         const json_t *args,
                         struct str piece,
                         json_t **out,
                         struct err *err)
{
    if (upload->client != NULL) {
        return client_send_piece(upload->client, upload->verb, args, piece, out, err);
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ERR_MSG_SIZE);
    const struct principal owner = store_owner();
    const struct home_caller caller = { .home = upload->where->home, .who = &owner };
    enum err_code code = package_put_as(&caller, upload->verb, args, piece, &text, err);
    return code == ERR_OK ? json_parse(text.ptr, text.len, out, err) : code;
}

/* Sends the next piece, or asks when `len` is 0. */
static enum err_code send_piece(struct upload *upload, size_t len, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    json_put_str(args, "hash", upload->file->hash.hex);
    json_put_i64(args, "size", (int64_t)upload->file->size);
    json_put_i64(args, "offset", (int64_t)upload->have);
    enum err_code code =
        put(upload, args, str_from_n(upload->piece, len), &answer, err);
    if (code != ERR_OK) {
        return code;
    }
    struct json_reader r = json_reader(answer, err);
    int64_t have = json_read_i64(&r, "have");
    upload->whole = json_read_bool(&r, "whole");
    if (r.code == ERR_OK && (have < 0 || (uint64_t)have > upload->file->size)) {
        return err_set(
            err, ERR_CORRUPT,
            "upload failed: the coordinator reports more bytes than the file has");
    }
    upload->have = r.code == ERR_OK ? (uint64_t)have : upload->have;
    return r.code;
}

/* One step forward: connects and asks, or sends a piece. */
static enum err_code step(struct upload *upload, struct err *err)
{
    if (!upload->has_asked) {
        enum err_code code =
            upload->where->connect != NULL
                ? where_open_client(upload->where, &upload->client, err)
                : ERR_OK;
        upload->has_asked = true;
        upload->connected = upload->connected || code == ERR_OK;
        return code == ERR_OK ? send_piece(upload, 0, err) : code;
    }
    size_t len = 0;
    enum err_code code = read_piece(upload, &len, err);
    struct mono begin = clock_mono();
    if (code == ERR_OK) {
        code = send_piece(upload, len, err);
    }
    bool quick = mono_diff_ms(clock_mono(), begin) < QUICK_MS;
    if (code == ERR_OK && quick && upload->piece_len < PACKAGE_PIECE_MAX) {
        upload->piece_len *= 2;
    } else if (!quick && upload->piece_len > PIECE_MIN) {
        upload->piece_len /= 2;
    }
    return code;
}

/* What may be better in a moment. A connection is opened again only if there was one.
 */
static bool may_pass(struct upload *upload, enum err_code code, struct mono progress)
{
    bool lost = code == ERR_CLOSED || code == ERR_TIMEOUT;
    bool busy = code == ERR_LOCKED || code == ERR_AGAIN;
    if (code == ERR_CORRUPT) { /* an earlier client may have sent other bytes */
        return upload->corrupt++ == 0;
    }
    return (busy || (lost && upload->connected))
           && mono_diff_ms(clock_mono(), progress) < PATIENCE_MS;
}

static enum err_code send_all(struct upload *upload, struct err *err)
{
    struct mono progress = clock_mono();
    while (!upload->whole) {
        uint64_t before = upload->have;
        enum err_code code = step(upload, err);
        if (code == ERR_OK && upload->have > before) {
            progress = clock_mono();
        }
        if (code != ERR_OK) {
            if (!may_pass(upload, code, progress)) {
                return code;
            }
            /* Asked anew how much is there, over a new connection. A line that breaks
             * early lets small pieces through. */
            client_close(upload->client);
            upload->client = NULL;
            upload->has_asked = false;
            upload->piece_len = PIECE_MIN;
            clock_sleep_ms(PAUSE_MS);
        }
    }
    return ERR_OK;
}

enum err_code upload_file(const struct where *where,
                          const char *verb,
                          const struct upload_file *file,
                          struct err *err)
{
    AUTO_FREE char *piece = mem_alloc(PACKAGE_PIECE_MAX);
    struct upload upload = { .where = where,
                             .verb = verb,
                             .file = file,
                             .piece = piece,
                             .piece_len = PIECE_MIN };
    enum err_code code = send_all(&upload, err);
    client_close(upload.client);
    return code;
}

enum err_code upload_blob(const struct where *where,
                          const char *dir,
                          const struct blob_hash *hash,
                          struct err *err)
{
    struct upload_file file = { .hash = *hash };
    enum err_code code = blob_size(dir, hash, &file.size, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *path = blob_path(dir, hash);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    file.fd = fd;
    return upload_file(where, PACKAGE_PUT_VERB, &file, err);
}
