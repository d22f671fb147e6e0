/* SPDX-License-Identifier: Apache-2.0 */
/* query_artifacts.c – `artifacts`: the files of a run, of all trials of a sweep, or
 * what lies directly in one folder of a run.
 *
 * Whether the bytes are here is looked up in HOME/artifacts at the moment of asking, or
 * among the links to those in a bucket.
 * Does not know how they come there.
 */
#include "store/query/query.h"

#include <string.h>
#include <sys/stat.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "core/work_files.h"
#include "store/claims.h"
#include "store/offloaded.h"
#include "store/staged.h"
#include "store/store.h"
#include "store/track/registry.h"

/* Columns of SQL_ARTIFACTS_OF and its kin. */
enum column {
    COL_PATH,
    COL_HASH,
    COL_SIZE,
    COL_TIME,
    COL_ATTEMPT,
    COL_NUMBER,
    COL_UUID
};

/* The character that follows '/'. */
#define BEHIND_SLASH "0"

/* ---- bytes ---- */

/* Whether the file is here; else how far it has come, and why it does not. */
static void put_state(const struct store_reader *reader,
                      const char *hex,
                      const char *sender,
                      json_t *object)
{
    struct stat status;
    AUTO_FREE char *dir = claim_upload_dir(reader->home, sender);
    AUTO_FREE char *file = mem_printf("%s/%.2s/%s", dir, hex, hex);
    AUTO_FREE char *part = mem_printf("%s.part", file);
    AUTO_FREE char *refused = mem_printf("%s.refused", file);
    AUTO_STRBUF struct strbuf why = STRBUF_INIT(CAUSE_BYTES_MAX);
    bool local = stat(file, &status) == 0;
    if (sender != NULL) {
        json_put_str(object, "sender", sender);
    }
    if (local && hash_is_provisional(hex)) {
        json_put_str(object, "staged", file);
    }
    if (sender == NULL && !hash_is_provisional(hex)
        && (local || offloaded_find(reader->home, hex, NULL))) {
        json_put_str(object, "state", "here");
        if (!local) {
            json_put_str(object, "place", "bucket");
        }
    } else if (fsx_read_file(refused, &why, NULL) == ERR_OK) {
        json_put_str(object, "state", "refused");
        json_put_str(object, "cause", strbuf_cstr(&why));
    } else {
        bool begun = local || stat(part, &status) == 0;
        json_put_str(object, "state", "coming");
        json_put_i64(object, "have", begun ? (int64_t)status.st_size : 0);
    }
    if (!local && (stat(refused, &status) == 0 || stat(part, &status) == 0)) {
        json_put_i64(object, "state_time",
                     status.st_mtim.tv_sec * MS_PER_S
                         + status.st_mtim.tv_nsec / NS_PER_MS);
    }
}

static json_t *file_json(const struct store_reader *reader, struct stmt *row)
{
    json_t *object = json_object();
    struct artifact_hash hash;
    size_t len = 0;
    const void *bytes = col_blob(row, COL_HASH, &len);
    put_col_uuid(object, "run_id", row, COL_UUID);
    put_col_i64(object, "trial", row, COL_NUMBER);
    put_col_text(object, "path", row, COL_PATH);
    put_col_i64(object, "size", row, COL_SIZE);
    put_col_i64(object, "time", row, COL_TIME);
    put_col_i64(object, "attempt", row, COL_ATTEMPT);
    if (bytes != NULL && len >= sizeof hash.bytes) {
        AUTO_FREE char *sender = claim_sender(row, COL_HASH);
        char hex[2 * ARTIFACT_HASH_BYTES + 1];
        memcpy(hash.bytes, bytes, sizeof hash.bytes);
        artifact_hash_print(&hash, hex);
        json_put_optional(object, "hash", hash_is_provisional(hex) ? NULL : hex);
        put_state(reader, hex, sender, object);
        if (hash_is_provisional(hex)) {
            AUTO_FREE char *path =
                staged_path(reader->home, json_text(object, "run_id"),
                            col_i64(row, COL_ATTEMPT), col_text(row, COL_PATH));
            json_put_optional(object, "staged", fsx_exists(path) ? path : NULL);
        }
    }
    return object;
}

static bool is_in_home(const struct store_reader *reader, struct stmt *row)
{
    struct artifact_hash hash;
    char hex[2 * ARTIFACT_HASH_BYTES + 1];
    size_t len = 0;
    const void *bytes = col_blob(row, COL_HASH, &len);
    if (len != sizeof hash.bytes) { /* a claim has its sender too */
        return false;
    }
    memcpy(hash.bytes, bytes, len);
    artifact_hash_print(&hash, hex);
    AUTO_FREE char *dir = claim_upload_dir(reader->home, nullptr);
    AUTO_FREE char *file = mem_printf("%s/%.2s/%s", dir, hex, hex);
    return !hash_is_provisional(hex) && fsx_exists(file);
}

/* ---- lists ---- */

static void
push_files(const struct store_reader *reader, struct stmt *row, json_t *array)
{
    while (stmt_next(row)) {
        json_push(array, file_json(reader, row));
    }
}

void artifacts_level(
    struct db *db, uint64_t run, const char *folder, artifact_entry_fn fn, void *ctx)
{
    AUTO_FREE char *from = mem_strdup(folder);
    size_t prefix = strlen(folder);
    for (;;) {
        struct stmt *row = stmt_of(db, SQL_ARTIFACT_FROM, run);
        bind_text(row, from);
        if (!stmt_next(row)) {
            return;
        }
        const char *path = col_text(row, COL_PATH);
        if (path == NULL || strncmp(path, folder, prefix) != 0) {
            stmt_end(row);
            return;
        }
        mem_free(from);
        size_t len = prefix + strcspn(path + prefix, "/");
        if (path[len] == '/') {
            AUTO_FREE char *name = mem_strndup(path, len);
            fn(ctx, name, NULL);
            from = mem_printf("%s" BEHIND_SLASH, name);
        } else {
            fn(ctx, path, row);
            from = mem_printf("%s\x01", path); /* the least name behind it */
        }
        stmt_end(row);
    }
}

/* Where the entries of a level go. */
struct level {
    const struct store_reader *reader;
    json_t *array;
};

static void push_entry(void *ctx, const char *path, struct stmt *row)
{
    const struct level *level = ctx;
    json_t *object = row != NULL ? file_json(level->reader, row) : json_object();
    if (row == NULL) {
        json_put_str(object, "path", path);
        json_put_bool(object, "folder", true);
    }
    json_push(level->array, object);
}

void push_artifacts_below(struct store_reader *reader,
                          uint64_t run,
                          const char *path,
                          json_t *array)
{
    AUTO_FREE char *first = mem_printf("%s/", path);
    AUTO_FREE char *end = mem_printf("%s" BEHIND_SLASH, path);
    struct stmt *row = stmt_of(&reader->db, SQL_ARTIFACTS_BELOW, run);
    bind_text(row, path);
    bind_text(row, first);
    bind_text(row, end);
    push_files(reader, row, array);
}

/* Totals, and only the files that are not stored, so that many files cost little. */
static json_t *summarize(const struct store_reader *reader, struct stmt *row)
{
    json_t *summary = json_object();
    json_t *unstored = put_array(summary, "unstored");
    int64_t bytes = 0;
    int64_t checkpoint_bytes = 0;
    int64_t work_files = 0;
    while (stmt_next(row)) {
        const char *path = col_text(row, COL_PATH);
        bytes += col_i64(row, COL_SIZE);
        checkpoint_bytes +=
            text_has_head(path, CHECKPOINT_FILES_DIR, '/') ? col_i64(row, COL_SIZE) : 0;
        work_files += artifact_is_work_file(path);
        AUTO_JSON json_t *file =
            is_in_home(reader, row) ? nullptr : file_json(reader, row);
        if (file != nullptr && strcmp(json_text(file, "state"), "here") != 0) {
            json_push(unstored, json_incref(file));
        }
    }
    json_put_i64(summary, "bytes", bytes);
    json_put_i64(summary, "checkpoint_bytes", checkpoint_bytes);
    json_put_i64(summary, "work_files", work_files);
    return summary;
}

/* A run, or a logged model, which has files as a run has them. */
static struct ref find_holder(struct store_reader *reader, const char *text)
{
    if (strncmp(text, "m-", 2) != 0 || !run_id_is_valid(text + 2)) {
        return ref_find(reader, text);
    }
    return (struct ref){ .run = model_files_key(&reader->db, text) };
}

json_t *query_artifacts(struct store_reader *reader, struct json_reader *args)
{
    const char *path = "";
    bool level = false;
    bool summary = false;
    const char *text = json_read_str(args, "run");
    json_read_opt_str(args, "path", &path);
    json_read_opt_bool(args, "level", &level);
    json_read_opt_bool(args, "summary", &summary);
    AUTO_REF struct ref ref = find_holder(reader, text);
    enum sql_id all = ref.kind == RUN_SWEEP ? SQL_ARTIFACTS_OF_SWEEP : SQL_ARTIFACTS_OF;
    if (summary) {
        return summarize(reader, stmt_of(&reader->db, all, ref.run));
    }
    json_t *array = json_array();
    if (level) {
        AUTO_FREE char *folder = mem_printf("%s%s", path, path[0] != '\0' ? "/" : "");
        struct level entries = { .reader = reader, .array = array };
        artifacts_level(&reader->db, ref.run, folder, push_entry, &entries);
    } else if (path[0] != '\0') {
        push_artifacts_below(reader, ref.run, path, array);
    } else {
        push_files(reader, stmt_of(&reader->db, all, ref.run), array);
        push_files(reader, stmt_of(&reader->db, SQL_ARTIFACTS_OF_MODELS, ref.run),
                   array);
    }
    return array;
}

enum err_code store_artifact_wanted(struct store_reader *reader,
                                    const char *hash,
                                    bool *wanted_out,
                                    struct err *err)
{
    struct artifact_hash key;
    if (!artifact_hash_parse(hash, &key)) {
        return err_set(err, ERR_INVALID, "'%.80s' is not a SHA-256 hash", hash);
    }
    *wanted_out = artifact_is_wanted(&reader->db, &key);
    return db_end(&reader->db, err);
}

/* Of the nearest sweep above the run that has one; 0: there is none. */
static int64_t quota_of_run(struct db *db, uint64_t run, const json_t *quotas)
{
    struct stmt *row = stmt_of(db, SQL_RUN_ANCESTOR_SWEEPS, run);
    int64_t quota = 0;
    while (quota == 0 && stmt_next(row)) {
        quota = json_integer_value(json_object_get(quotas, col_text(row, 0)));
    }
    stmt_end(row);
    return quota;
}

uint64_t store_artifact_quota(struct store_reader *reader,
                              const char *hash,
                              const json_t *quotas)
{
    struct db *db = &reader->db;
    struct artifact_hash key;
    int64_t largest = 0;
    if (quotas == NULL || !artifact_hash_parse(hash, &key)) {
        return 0;
    }
    struct stmt *row = stmt_use(db, SQL_ARTIFACT_OWNERS);
    bind_blob(row, key.bytes, sizeof key.bytes);
    while (stmt_next(row)) {
        const char *model_source = col_text(row, 1);
        uint64_t run = model_source != NULL ? track_find_run(db, model_source).run
                                            : col_u64(row, 0);
        int64_t quota = quota_of_run(db, run, quotas);
        largest = MAX_OF(quota, largest);
    }
    return db_end(db, NULL) == ERR_OK ? (uint64_t)largest : 0;
}

enum err_code store_hash_is_claimed(struct store_reader *reader,
                                    const char *hash,
                                    bool *claimed_out,
                                    struct err *err)
{
    struct claim claim;
    *claimed_out = claim_parse(hash, &claim) && claims_exist(&reader->db, claim.bytes);
    return db_end(&reader->db, err);
}
