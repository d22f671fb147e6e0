/* SPDX-License-Identifier: Apache-2.0 */
/* parts.c – resumable multipart uploads. A journal file has "KEY ID" on its first
 * line and the ETag of each uploaded part on the following ones, so a retry sends
 * only the missing parts, also after a crash. If the server no longer has the
 * upload, it starts again. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "store/s3/internal.h"

/* Size of the journal, and of the list of all parts. */
#define JOURNAL_BYTES_MAX ((size_t)(PARTS_MAX + 8) * (BUCKET_ETAG_SIZE + 80))
#define CHUNK_BYTES       ((size_t)256 * 1024)

/* The content of the journal. */
struct upload {
    char *key;          /* URL-encoded; NULL: not started */
    char *id;           /* of the upload, escaped for a query */
    size_t len;         /* parts uploaded */
    struct strbuf list; /* those parts as XML, to complete the upload */
};

static void upload_fini(struct upload *upload)
{
    mem_free(upload->key);
    mem_free(upload->id);
    strbuf_fini(&upload->list);
}
#define AUTO_UPLOAD CLEANUP(upload_fini)

static void add_part(struct upload *upload, struct str tag)
{
    upload->len++;
    strbuf_addf(&upload->list,
                "<Part><PartNumber>%zu</PartNumber><ETag>%.*s</ETag></Part>",
                upload->len, STR_ARG(tag));
}

/* Ignores a last line that a crash has truncated. */
static void read_journal(const char *path, struct upload *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JOURNAL_BYTES_MAX);
    struct str line;
    *out = (struct upload){ .list = STRBUF_INIT(JOURNAL_BYTES_MAX) };
    if (fsx_read_file(path, &text, NULL) != ERR_OK) {
        return;
    }
    struct str rest = strbuf_str(&text);
    while (str_find(rest, STR_LIT("\n")) < rest.len
           && str_split_next(&rest, '\n', &line)) {
        size_t space = str_chr(line, ' ');
        if (out->key != NULL) {
            add_part(out, line);
        } else if (space < line.len) {
            out->key = mem_strndup(line.ptr, space);
            out->id = mem_strndup(line.ptr + space + 1, line.len - space - 1);
        }
    }
}

static enum err_code append_journal(const char *path, const char *line, struct err *err)
{
    AUTO_FD int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW);
    return fd < 0 ? err_set_errno(err, errno, "cannot open '%s'", path)
                  : fsx_write_all(fd, line, strlen(line), err);
}

/* ---- hashing ---- */

/* Adds the bytes [from, end) to both sums; the second may be NULL. */
static enum err_code hash_range(const struct bucket *bucket,
                                const struct bucket_file *file,
                                uint64_t from,
                                uint64_t end,
                                struct blob_sum *const sums[2],
                                struct err *err)
{
    AUTO_FREE char *bytes = mem_alloc(CHUNK_BYTES);
    while (from < end) {
        size_t want = end - from < CHUNK_BYTES ? (size_t)(end - from) : CHUNK_BYTES;
        if (bucket->stop != NULL && atomic_load(bucket->stop)) {
            return err_set(err, ERR_CLOSED, "the upload was cancelled");
        }
        ssize_t n = pread(file->fd, bytes, want, (off_t)from);
        if (n == 0 || (n < 0 && errno != EINTR)) {
            return err_set_errno(err, n == 0 ? EIO : errno, "cannot read the file");
        }
        for (size_t i = 0; n > 0 && i < 2 && sums[i] != NULL; i++) {
            blob_sum_add(sums[i], bytes, (size_t)n);
        }
        from += n > 0 ? (uint64_t)n : 0;
    }
    return ERR_OK;
}

/* The parts' hashes are of the same read that matched the file's own hash, so the
 * server refuses a part that has changed since. */
enum err_code bucket_hash_parts(const struct bucket *bucket,
                                const struct bucket_file *file,
                                struct bucket_parts *out,
                                struct err *err)
{
    struct blob_sum *total = blob_sum_create();
    struct blob_hash hash;
    enum err_code code = ERR_OK;
    out->bytes = PART_BYTES;
    while (file->size / out->bytes >= PARTS_MAX) {
        out->bytes *= 2;
    }
    out->len = (size_t)((file->size + out->bytes - 1) / out->bytes);
    out->hashes = mem_alloc_array(out->len, sizeof *out->hashes);
    for (size_t i = 0; i < out->len && code == ERR_OK; i++) {
        struct blob_sum *const sums[] = { total,
                                          out->len > 1 ? blob_sum_create() : NULL };
        uint64_t end = i + 1 < out->len ? (i + 1) * out->bytes : file->size;
        code = hash_range(bucket, file, i * out->bytes, end, sums, err);
        if (sums[1] != NULL) {
            blob_sum_end(sums[1], &out->hashes[i]);
            blob_sum_destroy(sums[1]);
        }
    }
    blob_sum_end(total, &hash);
    blob_sum_destroy(total);
    return code == ERR_OK && strcmp(hash.hex, file->hash) != 0
               ? err_set(err, ERR_CORRUPT,
                         "the file has been damaged: its bytes do not match its hash")
               : code;
}

/* ---- steps ---- */

static enum err_code create_upload(struct bucket *bucket,
                                   const struct bucket_file *file,
                                   struct upload *upload,
                                   struct err *err)
{
    AUTO_STRBUF struct strbuf response = STRBUF_INIT(CHUNK_BYTES);
    AUTO_STRBUF struct strbuf id = STRBUF_INIT(CHUNK_BYTES);
    AUTO_FREE char *key = bucket_key(bucket, file->folder, file->hash);
    struct bucket_request request = {
        .method = "POST", .key = key, .query = "uploads=", .response = &response
    };
    enum err_code code = bucket_send(bucket->connection, &request, err);
    if (code != ERR_OK) {
        return code;
    }
    url_escape(bucket_element(strbuf_str(&response), "UploadId"), false, &id);
    if (id.len == 0) {
        return err_set(err, ERR_INVALID,
                       "the server returned no UploadId for a multipart upload");
    }
    AUTO_FREE char *line = mem_printf("%s %s\n", key, strbuf_cstr(&id));
    code = fsx_write_atomic(file->journal, line, strlen(line), 0600, err);
    if (code == ERR_OK) {
        upload->key = mem_take(&key);
        upload->id = strbuf_take(&id);
    }
    return code;
}

static enum err_code send_part(struct bucket *bucket,
                               const struct bucket_file *file,
                               struct upload *upload,
                               const struct bucket_parts *parts,
                               struct err *err)
{
    uint64_t from = parts->bytes * upload->len;
    uint64_t left = file->size - from;
    AUTO_FREE char *query =
        mem_printf("partNumber=%zu&uploadId=%s", upload->len + 1, upload->id);
    struct bucket_request request = { .method = "PUT",
                                      .key = upload->key,
                                      .query = query,
                                      .hash = parts->hashes[upload->len].hex,
                                      .fd = file->fd,
                                      .offset = from,
                                      .len = MIN_OF(left, parts->bytes) };
    enum err_code code = bucket_send(bucket->connection, &request, err);
    if (code == ERR_OK && request.etag[0] == '\0') {
        code = err_set(err, ERR_INVALID,
                       "the server returned no ETag for a part of a multipart upload");
    }
    if (code == ERR_OK) {
        AUTO_FREE char *line = mem_printf("%s\n", request.etag);
        add_part(upload, str_from(request.etag));
        code = append_journal(file->journal, line, err);
    }
    return code;
}

static enum err_code
complete_upload(struct bucket *bucket, const struct upload *upload, struct err *err)
{
    struct blob_hash hash;
    AUTO_STRBUF struct strbuf response = STRBUF_INIT(CHUNK_BYTES);
    AUTO_FREE char *query = mem_printf("uploadId=%s", upload->id);
    AUTO_FREE char *body =
        mem_printf("<CompleteMultipartUpload>%s</CompleteMultipartUpload>",
                   strbuf_cstr(&upload->list));
    blob_of_bytes(body, strlen(body), &hash);
    struct bucket_request request = { .method = "POST",
                                      .key = upload->key,
                                      .query = query,
                                      .hash = hash.hex,
                                      .text = str_from(body),
                                      .slow = true,
                                      .response = &response };
    return bucket_send(bucket->connection, &request, err);
}

enum err_code bucket_put_parts(struct bucket *bucket,
                               const struct bucket_file *file,
                               const struct bucket_parts *parts,
                               struct err *err)
{
    AUTO_UPLOAD struct upload upload = { .key = NULL };
    read_journal(file->journal, &upload);
    enum err_code code =
        upload.key == NULL ? create_upload(bucket, file, &upload, err) : ERR_OK;
    while (code == ERR_OK && upload.len < parts->len) {
        code = send_part(bucket, file, &upload, parts, err);
    }
    code = code == ERR_OK ? complete_upload(bucket, &upload, err) : code;
    if (code == ERR_OK || code == ERR_NOTFOUND) {
        unlink(file->journal);
    }
    /* The server has dropped the upload, or completed it although its response was
     * lost. */
    return code == ERR_NOTFOUND ? err_set(
               err, ERR_AGAIN,
               "the server no longer has the multipart upload, so it restarts")
                                : code;
}

enum err_code
bucket_abort_upload(struct bucket *bucket, const char *journal, struct err *err)
{
    AUTO_UPLOAD struct upload upload;
    read_journal(journal, &upload);
    enum err_code code = ERR_OK;
    if (upload.key != NULL) {
        AUTO_FREE char *query = mem_printf("uploadId=%s", upload.id);
        struct bucket_request request = { .method = "DELETE",
                                          .key = upload.key,
                                          .query = query };
        code = bucket_send(bucket->connection, &request, err);
    }
    if (code == ERR_OK || code == ERR_NOTFOUND) {
        unlink(journal);
        return ERR_OK;
    }
    return code;
}
