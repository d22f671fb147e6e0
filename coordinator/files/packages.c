/* SPDX-License-Identifier: Apache-2.0 */
/* packages.c – receives packages and model files from clients in chunks, into
 * HOME/blobs and HOME/artifacts.
 * Stateless: an upload's progress is the length of its file, so the client, this
 * process or the connection may die at any time. Garbage is collected elsewhere. */
#include "coordinator/files/packages.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/files/files.h"
#include "store/s3/s3.h"

#include <inttypes.h>
#include <unistd.h>

/* Left free for the store, which must be able to write on. */
#define SPARE_BYTES ((uint64_t)64 * 1024 * 1024)
/* A tar has a header for each entry beside the contents. */
#define SIZE_MAX_BYTES (PACKAGE_BYTES_MAX + PACKAGE_FILES_MAX * 2048)
/* Time that a request spends copying from an artifact; well below client timeouts. */
#define COPY_MS 2000

struct put {
    struct blob_hash hash;
    uint64_t size, offset;
};

static enum err_code read_put(const json_t *args, struct put *out, struct err *err)
{
    const char *hash = NULL;
    int64_t size = 0;
    int64_t offset = 0;
    enum err_code code = json_get_str(args, "hash", "", &hash, err);
    if (code == ERR_OK) {
        code = json_get_i64(args, "size", "", &size, err);
    }
    if (code == ERR_OK) {
        code = json_opt_i64(args, "offset", "", &offset, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (!blob_hash_parse(str_from(hash), &out->hash) || size < 0 || offset < 0) {
        return err_set(err, ERR_INVALID, "expected a SHA-256, a size and an offset");
    }
    out->size = (uint64_t)size;
    out->offset = (uint64_t)offset;
    return ERR_OK;
}

static enum err_code check_package(const char *home, uint64_t bytes, struct err *err)
{
    uint64_t free_bytes = 0;
    enum err_code code = fsx_free_bytes(home, &free_bytes, err);
    if (code != ERR_OK || free_bytes >= num_add_sat_u64(bytes, SPARE_BYTES)) {
        return code;
    }
    char text[NUM_TEXT_SIZE];
    num_format_size_about(bytes, text);
    return err_set(err, ERR_FULL,
                   "the coordinator's disk has no free space for another %s", text);
}

/* A directory of the home, and its check for free space. */
struct shelf {
    const char *dir;
    enum err_code (*check)(const char *home, uint64_t bytes, struct err *err);
};

static enum err_code take_piece(const char *home,
                                const struct shelf *shelf,
                                struct blob_part *part,
                                const struct put *put,
                                struct str piece,
                                struct err *err)
{
    enum err_code code = shelf->check(home, put->size - blob_part_have(part), err);
    if (code == ERR_OK && piece.len > 0) {
        code = blob_part_write(part, put->offset, piece.ptr, piece.len, err);
    }
    if (code == ERR_OK && blob_part_have(part) == put->size) {
        code = blob_part_finish(part, err);
    }
    return code;
}

/* *have_out: so many bytes need not be sent (again). */
static enum err_code take(const char *home,
                          const struct shelf *shelf,
                          const struct put *put,
                          struct str piece,
                          uint64_t *have_out,
                          struct err *err)
{
    struct blob_part *part = NULL;
    enum err_code code = blob_part_open(shelf->dir, &put->hash, put->size, &part, err);
    if (code == ERR_EXISTS) {
        return ERR_OK;
    }
    if (code == ERR_OK) {
        code = take_piece(home, shelf, part, put, piece, err);
        *have_out = blob_part_have(part);
        blob_part_close(part);
    }
    return code;
}

static enum err_code copy_artifact(const char *home,
                                   const struct shelf *shelf,
                                   struct blob_part *part,
                                   struct put put,
                                   struct err *err)
{
    struct bucket_source source = { .home = home };
    struct mono start = clock_mono();
    enum err_code code = ERR_OK;
    do {
        AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(ARTIFACT_READ_MAX);
        put.offset = blob_part_have(part);
        struct artifact_piece piece = { put.hash, put.offset, ARTIFACT_READ_MAX };
        code = put.offset < put.size ? s3_read(&source, &piece, &bytes, err) : ERR_OK;
        if (code == ERR_OK && put.offset < put.size && bytes.len == 0) {
            code = err_set(err, ERR_CORRUPT, "the stored file is truncated");
        }
        if (code == ERR_OK) {
            code = take_piece(home, shelf, part, &put, strbuf_str(&bytes), err);
        }
    } while (code == ERR_OK && blob_part_have(part) < put.size
             && mono_diff_ms(clock_mono(), start) < COPY_MS);
    bucket_close(source.bucket);
    return code;
}

/* The blob outlives the artifact, which goes with its run or by a `keep` rule. A hard
 * link takes no space; a file in the bucket is copied. */
static enum err_code take_artifact(const char *home,
                                   const struct shelf *shelf,
                                   const struct put *put,
                                   uint64_t *have_out,
                                   struct err *err)
{
    AUTO_FREE char *artifacts = artifact_files_dir(home);
    AUTO_FREE char *from = blob_path(artifacts, &put->hash);
    AUTO_FREE char *to = blob_path(shelf->dir, &put->hash);
    AUTO_FREE char *unfinished = mem_printf("%s.part", to);
    struct blob_part *part = NULL;
    enum err_code code = blob_part_open(shelf->dir, &put->hash, put->size, &part, err);
    if (code != ERR_OK) {
        return code == ERR_EXISTS ? ERR_OK : code;
    }
    blob_touch(artifacts, &put->hash); /* gc must not take the link for an old blob */
    if (link(from, to) == 0) {
        unlink(unfinished);
        code = fsx_sync_parent(to, err);
    } else {
        code = copy_artifact(home, shelf, part, *put, err);
        *have_out = blob_part_have(part);
    }
    blob_part_close(part);
    return code;
}

static void answer(const struct put *put, uint64_t have, struct strbuf *out)
{
    strbuf_addf(out, "{\"have\":%" PRIu64 ",\"whole\":%s}", have,
                have == put->size ? "true" : "false");
}

enum err_code package_put(const char *home,
                          const json_t *args,
                          struct str piece,
                          struct strbuf *out,
                          struct err *err)
{
    struct put put = { .size = 0 };
    enum err_code code = read_put(args, &put, err);
    if (code == ERR_OK && put.size > SIZE_MAX_BYTES) {
        return err_set(err, ERR_TOOBIG, "a package of %" PRIu64 " bytes", put.size);
    }
    AUTO_FREE char *dir = fsx_path_join(home, BLOB_FOLDER);
    const struct shelf shelf = { .dir = dir, .check = check_package };
    uint64_t have = put.size;
    if (code == ERR_OK) {
        code = json_flag(args, "from_artifact")
                   ? take_artifact(home, &shelf, &put, &have, err)
                   : take(home, &shelf, &put, piece, &have, err);
    }
    if (code == ERR_OK) {
        answer(&put, have, out);
    }
    return code;
}

enum err_code artifact_put(const char *home,
                           const json_t *args,
                           struct str piece,
                           struct strbuf *out,
                           struct err *err)
{
    struct put put = { .size = 0 };
    enum err_code code = read_put(args, &put, err);
    AUTO_FREE char *dir = artifact_files_dir(home);
    const struct shelf shelf = { .dir = dir, .check = artifact_files_fit };
    uint64_t have = put.size;
    if (code == ERR_OK && !artifact_files_have(home, &put.hash)) {
        code = take(home, &shelf, &put, piece, &have, err);
    }
    if (code == ERR_OK) {
        answer(&put, have, out);
    }
    return code;
}

/* ---- callers from whom something is hidden ---- */

/* Another request of the same caller, with the same bytes, may have moved the file. */
static enum err_code share_file(const char *dir,
                                const char *path,
                                const struct blob_hash *hash,
                                struct err *err)
{
    struct err failure = {};
    return blob_keep_file(dir, path, hash, &failure) == ERR_OK
                   || blob_size(dir, hash, NULL, NULL) == ERR_OK
               ? ERR_OK
               : err_set(err, failure.code, "%s", failure.msg);
}

/* The bytes join those of everybody else only when they are complete and verified. */
static enum err_code take_privately(const struct home_caller *caller,
                                    struct shelf shared,
                                    const struct put *put,
                                    struct str piece,
                                    struct strbuf *out,
                                    struct err *err)
{
    AUTO_FREE char *dir = receipts_dir(caller, shared.dir);
    AUTO_FREE char *path = blob_path(dir, &put->hash);
    const struct shelf own = { .dir = dir, .check = shared.check };
    uint64_t have = put->size;
    enum err_code code = take(caller->home, &own, put, piece, &have, err);
    if (code == ERR_OK && have == put->size) {
        code = share_file(shared.dir, path, &put->hash, err);
        code = code == ERR_OK ? receipts_add(caller, &put->hash, err) : code;
    }
    if (code == ERR_OK) {
        answer(put, have, out);
    }
    return code;
}

enum err_code package_put_as(const struct home_caller *caller,
                             const char *verb,
                             const json_t *args,
                             struct str piece,
                             struct strbuf *out,
                             struct err *err)
{
    struct put put = { .size = 0 };
    const char *home = caller->home;
    bool is_package = strcmp(verb, PACKAGE_PUT_VERB) == 0;
    bool copies = is_package && json_flag(args, "from_artifact");
    enum err_code code = read_put(args, &put, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *dir =
        is_package ? fsx_path_join(home, BLOB_FOLDER) : artifact_files_dir(home);
    bool is_stored = is_package ? blob_size(dir, &put.hash, NULL, NULL) == ERR_OK
                                : artifact_files_have(home, &put.hash);
    bool allowed = copies || (is_stored && piece.len == 0)
                       ? receipts_allow(caller, &put.hash)
                       : receipts_have(caller, &put.hash);
    if (allowed || (is_package && put.size > SIZE_MAX_BYTES)) {
        return is_package ? package_put(home, args, piece, out, err)
                          : artifact_put(home, args, piece, out, err);
    }
    if (copies) {
        return err_set(err, ERR_NOTFOUND, "no artifact has the hash %.12s…",
                       put.hash.hex);
    }
    const struct shelf shared = { .dir = dir,
                                  .check =
                                      is_package ? check_package : artifact_files_fit };
    return take_privately(caller, shared, &put, piece, out, err);
}
