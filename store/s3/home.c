/* SPDX-License-Identifier: Apache-2.0 */
/* home.c – configures a home's bucket, reads and checks offloaded files, and
 * downloads them all when the home leaves the bucket. */
#include "store/s3/s3.h"

#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "store/offloaded.h"
#include "store/s3/internal.h"

/* Size of one download request. */
#define CHUNK_BYTES ((size_t)8 * 1024 * 1024)

static void count_file(void *ctx, const char *, const struct offloaded *)
{
    size_t *files = ctx;
    (*files)++;
}

enum err_code bucket_of_home(const char *home,
                             const atomic_bool *stop,
                             struct bucket **out,
                             struct err *err)
{
    AUTO_FREE char *address = offloaded_address(home);
    AUTO_FREE char *server = offloaded_server(home);
    return address == NULL ? err_set(err, ERR_STATE, "the home has no bucket")
                           : bucket_open(address, server, stop, out, err);
}

/* The configured server as a home records it: "REGION" or "REGION ENDPOINT"
 * (mem_free). */
static enum err_code server_now(char **out, struct err *err)
{
    AUTO_AWS_PROFILE struct aws_profile profile = { .name = NULL };
    AUTO_BUCKET_ACCESS struct bucket_access access = { .region = NULL };
    enum err_code code = aws_profile_read(&profile, err);
    code = code == ERR_OK ? bucket_access_read(&profile, "", &access, err) : code;
    if (code == ERR_OK) {
        *out = access.endpoint != NULL
                   ? mem_printf("%s %s", access.region, access.endpoint)
                   : mem_strdup(access.region);
    }
    return code;
}

/* Whether the endpoints are equal; without one, the previous endpoint applies. */
static bool is_same_server(const char *now, const char *before)
{
    const char *a = strchr(now, ' ');
    const char *b = strchr(before, ' ');
    return a == NULL || (b != NULL && strcmp(a, b) == 0);
}

/* Tests a bucket and records it. `files` is the number that the home has offloaded. */
static enum err_code try_new(const char *home,
                             const char *home_id,
                             const char *address,
                             const char *server,
                             size_t files,
                             struct err *err)
{
    struct bucket *bucket = NULL;
    enum err_code code = bucket_open(address, server, NULL, &bucket, err);
    if (code == ERR_OK && files > 0) {
        code = bucket_find(bucket, home_id, err);
    } else if (code == ERR_OK) {
        code = bucket_probe(bucket, home_id, home, err);
    }
    bucket_close(bucket);
    if (code == ERR_NOTFOUND) {
        return err_set(err, ERR_STATE,
                       "%zu files of this home are in %.60s, but not on the server "
                       "that is now configured: check AWS_ENDPOINT_URL",
                       files, address);
    }
    return code == ERR_OK ? offloaded_set_address(home, address, server, err) : code;
}

enum err_code bucket_choose(const char *home,
                            const char *home_id,
                            const char *address,
                            struct err *err)
{
    AUTO_BUCKET_ADDRESS struct bucket_address parsed = { .bucket = NULL };
    size_t files = 0;
    AUTO_FREE char *server = NULL;
    enum err_code code = bucket_address_parse(address, &parsed, err);
    code = code == ERR_OK ? server_now(&server, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *text = bucket_address_print(&parsed);
    AUTO_FREE char *now = offloaded_address(home);
    AUTO_FREE char *before = offloaded_server(home);
    bool same = now != NULL && strcmp(now, text) == 0;
    if (same && is_same_server(server, before)) {
        return ERR_OK;
    }
    offloaded_each(home, count_file, &files);
    if (now != NULL && !same && files > 0) {
        return err_set(err, ERR_STATE,
                       "%zu files of this home are in %.100s: download them with "
                       "winnow offload --undo before changing the bucket",
                       files, now);
    }
    return try_new(home, home_id, text, server, files, err);
}

static enum err_code need_bucket(struct bucket_source *source, struct err *err)
{
    return source->bucket != NULL
               ? ERR_OK
               : bucket_of_home(source->home, source->stop, &source->bucket, err);
}

enum err_code bucket_fetch(struct bucket_source *source,
                           const struct bucket_range *range,
                           struct strbuf *out,
                           struct err *err)
{
    struct offloaded offloaded;
    if (!offloaded_find(source->home, range->hash, &offloaded)) {
        return err_set(err, ERR_NOTFOUND,
                       "the file's content is not stored in this home (yet)");
    }
    const struct bucket_file file = { .folder = offloaded.folder, .hash = range->hash };
    uint64_t left = range->offset < offloaded.size ? offloaded.size - range->offset : 0;
    size_t len = left < range->limit ? (size_t)left : range->limit;
    enum err_code code = need_bucket(source, err);
    return code == ERR_OK
               ? bucket_read(source->bucket, &file, range->offset, len, out, err)
               : code;
}

static enum err_code
check_object(struct bucket_source *source, const char *hash, struct err *err)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(CHUNK_BYTES);
    struct offloaded offloaded = { .size = 0 };
    struct blob_hash found;
    bool large =
        offloaded_find(source->home, hash, &offloaded) && offloaded.size > CHUNK_BYTES;
    const struct bucket_range range = { .hash = hash,
                                        .offset = large ? offloaded.size - 1 : 0,
                                        .limit = CHUNK_BYTES };
    enum err_code code = bucket_fetch(source, &range, &bytes, err);
    if (code != ERR_OK || large) {
        return code;
    }
    blob_of_bytes(strbuf_cstr(&bytes), bytes.len, &found);
    return strcmp(found.hex, hash) == 0 ? ERR_OK : ERR_CORRUPT;
}

enum err_code bucket_check_file(void *checker, const char *hash)
{
    struct bucket_checker *self = checker;
    struct mono began = clock_mono();
    struct err err = {};
    if (self->left_ms <= 0 || self->failure.code != ERR_OK) {
        return ERR_TIMEOUT;
    }
    enum err_code code = check_object(&self->source, hash, &err);
    self->left_ms -= mono_until_ms(clock_mono(), began);
    if (code != ERR_OK && code != ERR_NOTFOUND && code != ERR_CORRUPT) {
        self->failure = err;
    }
    return code;
}

void bucket_check_server(struct bucket_checker *checker, const char *home_id)
{
    struct err err = {};
    if (checker->source.bucket != NULL || checker->failure.code != ERR_OK) {
        return;
    }
    enum err_code code = need_bucket(&checker->source, &err);
    code = code == ERR_OK ? bucket_find(checker->source.bucket, home_id, &err) : code;
    if (code != ERR_OK && code != ERR_NOTFOUND) { /* a backup has no directory there */
        checker->failure = err;
    }
}

/* ---- leaving the bucket ---- */

struct downloads {
    VEC(struct blob_hash) files;
};

static void collect_file(void *ctx, const char *hex, const struct offloaded *)
{
    struct downloads *downloads = ctx;
    struct blob_hash hash;
    if (blob_hash_parse(str_from(hex), &hash)) {
        vec_push(&downloads->files, hash);
    }
}

static enum err_code fill_part(struct bucket_source *source,
                               const struct blob_hash *hash,
                               struct blob_part *part,
                               struct err *err)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(CHUNK_BYTES);
    enum err_code code = ERR_OK;
    do {
        const struct bucket_range range = { .hash = hash->hex,
                                            .offset = blob_part_have(part),
                                            .limit = CHUNK_BYTES };
        strbuf_reset(&bytes);
        code = bucket_fetch(source, &range, &bytes, err);
        if (code == ERR_OK && bytes.len > 0) {
            code = blob_part_write(part, range.offset, bytes.ptr, bytes.len, err);
        }
    } while (code == ERR_OK && bytes.len > 0);
    return code == ERR_OK ? blob_part_finish(part, err) : code;
}

static enum err_code download_file(struct bucket_source *source,
                                   const struct blob_hash *hash,
                                   uint64_t size,
                                   struct err *err)
{
    struct blob_part *part = NULL;
    AUTO_FREE char *dir = fsx_path_join(source->home, "artifacts");
    enum err_code code = blob_part_open(dir, hash, size, &part, err);
    if (code == ERR_OK) {
        code = fill_part(source, hash, part, err);
    }
    blob_part_close(part);
    return code == ERR_EXISTS ? ERR_OK : code;
}

/* A rejected deletion is only recorded: it must not stop the downloads. */
static enum err_code try_remove(struct bucket *bucket,
                                const char *folder,
                                const char *name,
                                struct err *rejection,
                                struct err *err)
{
    struct err own = {};
    enum err_code code = bucket_remove(bucket, folder, name, &own);
    if (bucket_is_rejection(code)) {
        *rejection = own;
        return ERR_OK;
    }
    return code == ERR_OK ? ERR_OK : err_set(err, code, "%s", own.msg);
}

enum err_code bucket_leave(const char *home,
                           const char *home_id,
                           const struct bucket_progress *progress,
                           struct err *rejection,
                           struct err *err)
{
    struct downloads downloads = { .files = {} };
    struct bucket_source source = { .home = home };
    size_t failed = 0;
    enum err_code code = uploader_clear(home, home_id, rejection, err);
    code = code == ERR_OK ? need_bucket(&source, err) : code;
    offloaded_each(home, collect_file, &downloads);
    for (size_t i = 0; i < downloads.files.len && code == ERR_OK; i++) {
        const struct blob_hash *hash = &downloads.files.ptr[i];
        struct offloaded offloaded = { .size = 0 };
        IGNORE_ERR(!offloaded_find(home, hash->hex, &offloaded), "it was listed");
        code = download_file(&source, hash, offloaded.size, err);
        if (code == ERR_NOTFOUND || code == ERR_CORRUPT || bucket_is_rejection(code)) {
            progress->failed(progress->ctx, hash->hex, err->msg);
            failed++;
            code = ERR_OK;
            continue;
        }
        if (code == ERR_OK && strcmp(offloaded.folder, home_id) == 0) {
            code =
                try_remove(source.bucket, offloaded.folder, hash->hex, rejection, err);
        }
        if (code == ERR_OK) {
            offloaded_drop(home, hash->hex);
            progress->fetched(progress->ctx, offloaded.size);
        }
    }
    if (code == ERR_OK && failed > 0) {
        code = err_set(err, ERR_CORRUPT,
                       "%zu file%s could not be fetched, so the home keeps its bucket: "
                       "make the objects readable or remove their runs with winnow rm, "
                       "then repeat winnow offload --undo",
                       failed, failed == 1 ? "" : "s");
    }
    if (code == ERR_OK) {
        code = try_remove(source.bucket, home_id, BUCKET_ABOUT, rejection, err);
    }
    bucket_close(source.bucket);
    vec_fini(&downloads.files);
    AUTO_FREE char *dir = offloaded_dir(home);
    return code == ERR_OK ? fsx_remove_tree(dir, err) : code;
}
