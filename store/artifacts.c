/* SPDX-License-Identifier: Apache-2.0 */
/* artifacts.c – files of runs: which there are, and the removal of bytes that no run
 * has any more.
 *
 * Owns the table `artifacts` and the end of files in HOME/artifacts. Knows where a hash
 * lies there. Does not know how bytes come in (coordinator/files/uploads.c).
 *
 * Bytes go after the commit that took their last name away, and before the next batch.
 * Whoever offers the same bytes again is answered after the commit that names them
 * anew, so after that removal: nobody is told that bytes are there which are about to
 * go. The same holds for those that are in a bucket (offloaded.h). The commit lists
 * them, so that the next writer removes them if this one is killed first. */
#include "store/store_internal.h"

#include <string.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/glob.h"
#include "base/mem.h"
#include "base/provisional_hash.h"
#include "base/sys/fsx.h"
#include "core/discarded.h"
#include "core/output_names.h"
#include "core/spec/spec_continue.h"
#include "core/work_files.h"
#include "store/claims.h"
#include "store/offloaded.h"
#include "store/shared_home.h"

char *artifact_file(const char *home, const struct artifact_hash *hash)
{
    char hex[2 * ARTIFACT_HASH_BYTES + 1];
    artifact_hash_print(hash, hex);
    return mem_printf("%s/artifacts/%.2s/%s", home, hex, hex);
}

static int digit(char c)
{
    return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

bool artifact_hash_parse(const char *hex, struct artifact_hash *out)
{
    if (hex == NULL || strlen(hex) != sizeof out->bytes * 2) {
        return false;
    }
    for (size_t i = 0; i < sizeof out->bytes; i++) {
        int high = digit(hex[2 * i]);
        int low = digit(hex[2 * i + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        out->bytes[i] = (uint8_t)(high * 16 + low);
    }
    return true;
}

void artifact_hash_print(const struct artifact_hash *hash,
                         char hex[2 * ARTIFACT_HASH_BYTES + 1])
{
    ascii_hex_print(hash->bytes, sizeof hash->bytes, hex);
}

bool artifact_is_wanted(struct db *db, const struct artifact_hash *hash)
{
    struct stmt *row = stmt_use(db, SQL_ARTIFACT_WANTED);
    bind_blob(row, hash->bytes, sizeof hash->bytes);
    bool found = stmt_next(row);
    stmt_end(row);
    return found;
}

/* ---- the writer ---- */

/* Notes the bytes that a column names: perhaps nothing else does. */
static void release_bytes(struct store *store, struct stmt *row, int column)
{
    struct artifact_hash hash;
    size_t len = 0;
    const void *bytes = col_blob(row, column, &len);
    if (bytes != NULL && len >= sizeof hash.bytes) { /* also of a claim */
        memcpy(hash.bytes, bytes, sizeof hash.bytes);
        vec_push(&store->released, hash);
    }
}

/* The same for those that the path has now. */
static void release(struct store *store, uint64_t run, const char *path)
{
    struct stmt *row = stmt_of(&store->db, SQL_ARTIFACT_HASH, run);
    bind_text(row, path);
    if (stmt_next(row)) {
        release_bytes(store, row, 0);
        stmt_end(row);
    }
}

static bool has_arrived(const struct store *store, const char *hex)
{
    AUTO_FREE char *path = mem_printf("%s/artifacts/%.2s/%s", store->home, hex, hex);
    return fsx_exists(path) || offloaded_find(store->home, hex, NULL);
}

/* Before a newer save is added: of the others, only the last that has arrived stays. */
static void drop_older_saves(struct store *store, uint64_t run)
{
    struct artifact_paths paths = { { 0 } };
    AUTO_FREE char *kept = NULL;
    struct stmt *row = stmt_of(&store->db, SQL_ARTIFACTS_BY_SIZE, run);
    while (stmt_next(row)) {
        char *path = artifact_is_for_resuming(col_text(row, 0))
                         ? mem_strdup(col_text(row, 0))
                         : NULL;
        if (path != NULL && strcmp(path, text_or(kept, "")) > 0
            && has_arrived(store, col_text(row, 2))) {
            char *older = kept;
            kept = path;
            path = older;
        }
        if (path != NULL) {
            vec_push(&paths.items, path);
        }
    }
    artifacts_drop_unregistered(store, run, &paths);
}

bool artifacts_note_receipt(struct store *store, const struct record *record)
{
    if (record->receipt == 0) {
        return true;
    }
    struct stmt *stmt = stmt_of(&store->db, SQL_FILE_RECEIPT_PUT, record->run_key);
    bind_i64(stmt, (int64_t)record->receipt);
    stmt_do(stmt);
    return db_changes(&store->db) > 0;
}

/* The hash of the same file as the run stored it before that attempt; owned; nullptr:
 * it has none. */
static char *stored_hash(struct store *store,
                         uint64_t run,
                         int64_t attempt,
                         const struct rec_note *file)
{
    struct stmt *row = stmt_of(&store->db, SQL_ARTIFACT_SAME, run);
    bind_text(row, file->name);
    bind_u64(row, file->size);
    bind_i64(row, file->time_ms);
    bind_i64(row, attempt);
    AUTO_FREE char *hex = stmt_next(row) ? mem_strdup(col_text(row, 0)) : nullptr;
    stmt_end(row);
    return hex != nullptr && !hash_is_provisional(hex) && has_arrived(store, hex)
               ? mem_take(&hex)
               : nullptr;
}

/* A large file that an attempt got from the one before it, or from the member that it
 * copies, and has not changed, is neither sent nor hashed again. A time in whole
 * seconds may hide a change. */
static char *known_hash(struct store *store,
                        const struct record *record,
                        const struct rec_note *file)
{
    if (!hash_is_provisional(text_or(file->value, ""))
        || file->time_ms % MS_PER_S == 0) {
        return nullptr;
    }
    char *own = stored_hash(store, record->run_key, record->key.attempt, file);
    if (own != nullptr) {
        return own;
    }
    struct stmt *row = stmt_of(&store->db, SQL_SOURCE_IN_SWEEP, record->run_key);
    bind_text(row, TAG_SOURCE_RUN);
    uint64_t source = stmt_u64(row);
    return source != 0 ? stored_hash(store, source, INT64_MAX, file) : nullptr;
}

void artifacts_put(struct store *store,
                   const struct record *record,
                   const struct rec_note *file)
{
    struct claim hash = { .len = 0 };
    AUTO_FREE char *known = known_hash(store, record, file);
    if (file->value == NULL || !claim_parse(text_or(known, file->value), &hash)) {
        db_fail(&store->db, ERR_CORRUPT, "an artifact has no hash");
    }
    if (artifact_is_for_resuming(file->name)) {
        drop_older_saves(store, record->run_key);
    }
    release(store, record->run_key, file->name);
    struct stmt *stmt = stmt_of(&store->db, SQL_ARTIFACT_PUT, record->run_key);
    bind_text(stmt, file->name);
    bind_blob(stmt, hash.bytes, hash.len);
    bind_u64(stmt, file->size);
    bind_i64(stmt, file->time_ms);
    bind_i64(stmt, record->key.attempt);
    stmt_do(stmt);
}

void artifacts_drop(struct store *store, uint64_t run, const char *path)
{
    static const enum sql_id steps[] = { SQL_ARTIFACTS_BELOW, SQL_ARTIFACTS_DROP };
    AUTO_FREE char *first = path != NULL ? mem_printf("%s/", path) : mem_strdup("");
    AUTO_FREE char *end = /* '0' follows '/' */
        path != NULL ? mem_printf("%s0", path) : mem_strdup("\xff");
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        struct stmt *row = stmt_of(&store->db, steps[i], run);
        bind_text(row, path);
        bind_text(row, first);
        bind_text(row, end);
        while (stmt_next(row)) {
            release_bytes(store, row, 1);
        }
    }
}

void artifacts_release_gone(struct store *store)
{
    struct stmt *row = stmt_use(&store->db, SQL_GONE_ARTIFACTS);
    while (stmt_next(row)) {
        release_bytes(store, row, 0);
    }
}

/* What follows the run's id in the sources of model versions. A client may leave out a
 * version's run_id, so that column is of no use. */
static const char registered_sql[] =
    "SELECT substr(place, instr(place, id) + 32"
    " + CASE WHEN place GLOB 'runs:*' THEN 0 ELSE length('/artifacts') END)"
    " FROM (SELECT lower(hex(uuid)) AS id FROM runs WHERE id = ?),"
    " (SELECT coalesce(location, source) AS place FROM model_versions)"
    " WHERE instr(place, id) > 0";
static const char of_attempt_sql[] =
    "SELECT path FROM artifacts WHERE run = ? AND attempt = ?";

static bool is_within(const char *path, const char *folder)
{
    folder += strspn(folder, "/");
    size_t len = strlen(folder);
    while (len > 0 && folder[len - 1] == '/') {
        len--;
    }
    return len == 0
           || (strncmp(path, folder, len) == 0
               && (path[len] == '\0' || path[len] == '/'));
}

void artifacts_drop_unregistered(struct store *store,
                                 uint64_t run,
                                 struct artifact_paths *paths)
{
    AUTO_STMT struct stmt row = { .db = &store->db };
    if (paths->items.len == 0) {
        return;
    }
    AUTO_FREE char *needed_by = source_needed_by(&store->db, run);
    DB_TRY(&store->db, stmt_open(&row, &store->db, registered_sql, &store->db.failure));
    bind_u64(&row, run);
    while (stmt_next(&row)) {
        for (size_t i = 0; i < paths->items.len; i++) {
            char **path = &paths->items.ptr[i];
            if (*path != NULL && is_within(*path, col_text(&row, 0))) {
                mem_free(mem_take(path));
            }
        }
    }
    for (size_t i = 0; i < paths->items.len; i++) {
        if (paths->items.ptr[i] != NULL && needed_by == NULL) {
            artifacts_drop(store, run, paths->items.ptr[i]);
        }
    }
    vec_destroy_all(&paths->items, mem_free);
}

/* Each of winnow's own directories has its own rule: one such as `*.csv` or `**` must
 * not remove what the next step needs, for example. */
bool artifact_rule_covers(const char *pattern, const char *path)
{
    const char *own = is_within(path, OUTPUTS_DIR)            ? OUTPUTS_PATTERN
                      : is_within(path, RESUME_FILES_DIR)     ? RESUME_FILES_PATTERN
                      : is_within(path, WORK_FILES_DIR)       ? WORK_FILES_PATTERN
                      : is_within(path, CHECKPOINT_FILES_DIR) ? CHECKPOINT_FILES_PATTERN
                                                              : NULL;
    return own != NULL ? strcmp(pattern, own) == 0
                       : glob_match(str_from(pattern), str_from(path));
}

static void find_expired(struct store *store,
                         const struct record *record,
                         struct artifact_paths *paths)
{
    const struct rec_artifacts_dropped *dropped = &record->as.artifacts_dropped;
    struct stmt *row = stmt_of(&store->db, SQL_ARTIFACTS_NEWEST, record->run_key);
    uint32_t kept = 0;
    while (stmt_next(row)) {
        const char *path = col_text(row, 0);
        if (artifact_rule_covers(dropped->path, path) && kept++ >= dropped->keep) {
            vec_push(&paths->items, mem_strdup(path));
        }
    }
}

/* The files of earlier attempts, provided that the record's attempt has stored some. */
static void
find_replaced(struct db *db, const struct record *record, struct artifact_paths *paths)
{
    struct stmt *row = stmt_of(db, SQL_ARTIFACTS_BY_SIZE, record->run_key);
    bool has_newer = false;
    while (stmt_next(row)) {
        const char *path = col_text(row, 0);
        if (!artifact_rule_covers(record->as.artifacts_dropped.path, path)) {
            continue;
        }
        if (col_i64(row, 3) != record->key.attempt) {
            vec_push(&paths->items, mem_strdup(path));
        } else {
            has_newer = true;
        }
    }
    for (size_t i = 0; !has_newer && i < paths->items.len; i++) {
        mem_free(mem_take(&paths->items.ptr[i]));
    }
}

static void
find_discarded(struct db *db, const struct record *record, struct artifact_paths *paths)
{
    AUTO_STMT struct stmt row = { .db = db };
    DB_TRY(db, stmt_open(&row, db, of_attempt_sql, &db->failure));
    bind_u64(&row, record->run_key);
    bind_i64(&row, record->key.attempt);
    while (stmt_next(&row)) {
        vec_push(&paths->items, mem_strdup(col_text(&row, 0)));
    }
}

void artifacts_keep(struct store *store, const struct record *record)
{
    struct artifact_paths paths = { { 0 } };
    if (record->kind == REC_ARTIFACTS_DROPPED && record->key.attempt != 0) {
        find_replaced(&store->db, record, &paths);
    } else if (record->kind == REC_ARTIFACTS_DROPPED
               && !kept_files_await_successor(store, record)) {
        find_expired(store, record, &paths);
    } else if (record_discards_attempt(record)) {
        find_discarded(&store->db, record, &paths);
    }
    artifacts_drop_unregistered(store, record->run_key, &paths);
}

/* A file that is still being written is left to who writes it, and what is in a bucket
 * to who removes it there. */
static void remove_bytes(const struct store *store, const struct artifact_hash *hash)
{
    char hex[2 * ARTIFACT_HASH_BYTES + 1];
    AUTO_FREE char *path = artifact_file(store->home, hash);
    AUTO_FREE char *refused = mem_printf("%s.refused", path);
    IGNORE_ERR(home_remove_file(store->home, path, NULL), "it may never have arrived");
    unlink(refused);
    artifact_hash_print(hash, hex);
    if (hash_is_provisional(hex)) { /* no other run can come to need it */
        AUTO_FREE char *part = mem_printf("%s.part", path);
        unlink(part);
    }
    offloaded_release(store->home, hex);
}

void artifacts_store_released(struct store *store)
{
    if (store->released.len > 0) {
        struct stmt *put = stmt_use(&store->db, SQL_RELEASED_PUT);
        bind_blob(put, store->released.ptr,
                  store->released.len * sizeof *store->released.ptr);
        stmt_do(put);
    }
}

void artifacts_recover(struct store *store)
{
    struct stmt *row = stmt_use(&store->db, SQL_RELEASED);
    struct str rest = str_from(stmt_next(row) ? col_text(row, 0) : "");
    char hex[2 * ARTIFACT_HASH_BYTES + 1] = "";
    struct artifact_hash hash;
    for (size_t at = 0; at + sizeof hex - 1 <= rest.len; at += sizeof hex - 1) {
        memcpy(hex, rest.ptr + at, sizeof hex - 1);
        if (artifact_hash_parse(hex, &hash)) {
            vec_push(&store->released, hash);
        }
    }
    stmt_end(row);
    IGNORE_ERR(db_end(&store->db, NULL), "then the files are left to `winnow gc`");
    artifacts_committed(store);
}

void artifacts_committed(struct store *store)
{
    AUTO_FD int lock = store->released.len > 0 ? offloaded_lock(store->home) : -1;
    UNUSED(lock); /* -1: no bucket, and nobody else takes files away */
    for (size_t i = 0; i < store->released.len; i++) {
        /* A claim may be about to be confirmed. */
        bool wanted = artifact_is_wanted(&store->db, &store->released.ptr[i])
                      || claims_exist(&store->db, store->released.ptr[i].bytes);
        if (db_end(&store->db, NULL) == ERR_OK && !wanted) {
            remove_bytes(store, &store->released.ptr[i]);
        }
    }
    vec_reset(&store->released);
}
