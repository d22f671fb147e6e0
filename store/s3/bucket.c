/* SPDX-License-Identifier: Apache-2.0 */
/* bucket.c – puts, gets and deletes the objects of a home in an S3 bucket. */
#include "store/s3/s3.h"

#include "store/s3/internal.h"

enum err_code bucket_open(const char *address,
                          const char *server,
                          const atomic_bool *stop,
                          struct bucket **out,
                          struct err *err)
{
    struct bucket *bucket = mem_alloc(sizeof *bucket);
    bucket->stop = stop;
    enum err_code code = bucket_address_parse(address, &bucket->address, err);
    if (code == ERR_OK) {
        code = bucket_connection_open(bucket->address.bucket, server, stop,
                                      &bucket->connection, err);
    }
    if (code != ERR_OK) {
        bucket_close(bucket);
        return code;
    }
    *out = bucket;
    return ERR_OK;
}

void bucket_close(struct bucket *bucket)
{
    if (bucket != NULL) {
        bucket_connection_close(bucket->connection);
        bucket_address_fini(&bucket->address);
        mem_free(bucket);
    }
}

void bucket_on_stall(struct bucket *bucket, bucket_stall_fn fn, void *ctx)
{
    bucket_connection_on_stall(bucket->connection, fn, ctx);
}

char *bucket_key(const struct bucket *bucket, const char *folder, const char *name)
{
    AUTO_STRBUF struct strbuf key =
        STRBUF_INIT(3 * (size_t)BUCKET_PREFIX_BYTES_MAX + 256);
    url_escape(str_from(bucket->address.prefix), true, &key);
    strbuf_addf(&key, "%s%s/%s", key.len > 0 ? "/" : "", folder, name);
    return strbuf_take(&key);
}

enum err_code bucket_find(struct bucket *bucket, const char *folder, struct err *err)
{
    AUTO_FREE char *key = bucket_key(bucket, folder, BUCKET_ABOUT);
    struct bucket_request get = { .method = "GET", .key = key };
    return bucket_send(bucket->connection, &get, err);
}

enum err_code bucket_probe(struct bucket *bucket,
                           const char *folder,
                           const char *home,
                           struct err *err)
{
    struct blob_hash hash;
    AUTO_FREE char *key = bucket_key(bucket, folder, BUCKET_ABOUT);
    AUTO_FREE char *text =
        mem_printf("Files of the winnow home %s, named by the SHA-256 of their bytes. "
                   "Its store knows their names: winnow artifacts lists them.\n",
                   home);
    AUTO_STRBUF struct strbuf back = STRBUF_INIT(64 * (size_t)1024);
    blob_of_bytes(text, str_from(text).len, &hash);
    struct bucket_request put = {
        .method = "PUT", .key = key, .hash = hash.hex, .text = str_from(text)
    };
    struct bucket_request get = { .method = "GET", .key = key, .response = &back };
    enum err_code code = bucket_send(bucket->connection, &put, err);
    code = code == ERR_OK ? bucket_send(bucket->connection, &get, err) : code;
    return code == ERR_OK && !str_eq(strbuf_str(&back), str_from(text))
               ? err_set(err, ERR_INVALID,
                         "a test object written to the bucket was read back with "
                         "different content")
               : code;
}

enum err_code
bucket_put(struct bucket *bucket, const struct bucket_file *file, struct err *err)
{
    struct bucket_parts parts = { .hashes = NULL };
    enum err_code code = bucket_hash_parts(bucket, file, &parts, err);
    if (code == ERR_OK && parts.len > 1) {
        code = bucket_put_parts(bucket, file, &parts, err);
    }
    mem_free(parts.hashes);
    if (code != ERR_OK || parts.len > 1) {
        return code;
    }
    AUTO_FREE char *key = bucket_key(bucket, file->folder, file->hash);
    struct bucket_request request = { .method = "PUT",
                                      .key = key,
                                      .hash = file->hash,
                                      .fd = file->fd,
                                      .len = file->size };
    return bucket_send(bucket->connection, &request, err);
}

enum err_code bucket_read(struct bucket *bucket,
                          const struct bucket_file *file,
                          uint64_t offset,
                          size_t limit,
                          struct strbuf *out,
                          struct err *err)
{
    AUTO_FREE char *key = bucket_key(bucket, file->folder, file->hash);
    size_t before = out->len;
    struct bucket_request request = {
        .method = "GET", .key = key, .from = offset, .limit = limit, .response = out
    };
    if (limit == 0) {
        return ERR_OK;
    }
    enum err_code code = bucket_send(bucket->connection, &request, err);
    return code == ERR_OK && out->len - before != limit
               ? err_set(err, ERR_CORRUPT,
                         "the object in the bucket does not have the expected size")
               : code;
}

bool bucket_is_rejection(enum err_code code)
{
    return code == ERR_DENIED || code == ERR_INVALID;
}

enum err_code bucket_remove(struct bucket *bucket,
                            const char *folder,
                            const char *hash,
                            struct err *err)
{
    AUTO_FREE char *key = bucket_key(bucket, folder, hash);
    struct bucket_request request = { .method = "DELETE", .key = key };
    enum err_code code = bucket_send(bucket->connection, &request, err);
    return code == ERR_NOTFOUND ? ERR_OK : code;
}
