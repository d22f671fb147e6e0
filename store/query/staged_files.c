/* SPDX-License-Identifier: Apache-2.0 */
/* staged_files.c – finds staged artifacts in the database. */
#include "store/staged.h"

#include <stdio.h>

#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/work_files.h"
#include "store/query/query.h"
#include "store/store.h"

/* The least or greatest hash with that prefix. */
static struct artifact_hash hash_bound(const char *prefix, char filler)
{
    struct artifact_hash hash = { { 0 } };
    char hex[2 * ARTIFACT_HASH_BYTES + 1] = "";
    memset(hex, filler, sizeof hex - 1);
    memcpy(hex, prefix, strnlen(prefix, sizeof hex - 1));
    (void)artifact_hash_parse(hex, &hash);
    return hash;
}

struct trial_file_list trial_files_find(struct store_reader *reader, const char *prefix)
{
    struct trial_file_list list = { { 0 } };
    struct artifact_hash least = hash_bound(prefix, '0');
    struct artifact_hash greatest = hash_bound(prefix, 'f');
    struct stmt *row = stmt_use(&reader->db, SQL_TRIAL_FILES);
    bind_blob(row, least.bytes, sizeof least.bytes);
    bind_blob(row, greatest.bytes, sizeof greatest.bytes);
    while (stmt_next(row)) {
        struct trial_file file = { .size = col_u64(row, 1),
                                   .run = col_u64(row, 2),
                                   .sweep = col_u32(row, 3),
                                   .trial = col_u32(row, 4),
                                   .is_kept = artifact_is_work_file(col_text(row, 7)),
                                   .has_ended = col_i64(row, 8) != 0 };
        (void)snprintf(file.hash, sizeof file.hash, "%s", col_text(row, 0));
        (void)snprintf(file.run_id.hex, sizeof file.run_id.hex, "%s", col_text(row, 5));
        if (str_is_inner_path(str_from(col_text(row, 7)))) {
            file.staged_path = staged_path(reader->home, file.run_id.hex,
                                           col_i64(row, 6), col_text(row, 7));
            vec_push(&list.items, file);
        }
    }
    IGNORE_ERR(db_end(&reader->db, NULL), "see the header");
    return list;
}

void trial_files_fini(struct trial_file_list *list)
{
    vec_free_members(&list->items, staged_path);
}

struct run_bytes
staged_measure(struct store_reader *reader, uint64_t run, bool counts_absent)
{
    struct run_bytes bytes = {};
    struct stmt *row = stmt_of(&reader->db, SQL_ARTIFACT_SIZES, run);
    while (stmt_next(row)) {
        const char *hash = col_text(row, 0);
        uint64_t size = col_u64(row, 1);
        bytes.all += size;
        bytes.kept += artifact_is_work_file(col_text(row, 2)) ? size : 0;
        if (hash_is_provisional(hash)) {
            bool is_absent = counts_absent
                             && staged_size(reader->home, hash, ".part") < 0
                             && staged_size(reader->home, hash, "") < 0;
            bytes.staged += size;
            bytes.absent += is_absent ? size : 0;
        }
    }
    IGNORE_ERR(db_end(&reader->db, NULL), "see the header");
    return bytes;
}

char *staged_place(struct store_reader *reader, const struct trial_file *file)
{
    if (fsx_exists(file->staged_path)) {
        const char *attempt =
            file->staged_path + strlen(reader->home) + strlen("/" STAGING_DIR "/");
        return mem_strndup(file->staged_path,
                           (size_t)(strchr(attempt, '/') - file->staged_path));
    }
    struct stmt *row = stmt_of(&reader->db, SQL_TAG_ONE, file->run);
    bind_text(row, TAG_FILES_STAGED);
    char *place = stmt_next(row) ? mem_strdup(col_text(row, 0)) : NULL;
    stmt_end(row);
    IGNORE_ERR(db_end(&reader->db, NULL), "see the header");
    return place;
}

/* `relative` is RUN_ID-ATTEMPT/PATH. A report that names it may be on its way until the
 * attempt has ended, or for a lost attempt until the run has. */
static bool is_abandoned(struct store_reader *reader, const char *relative)
{
    struct str path = str_from(relative);
    struct str run;
    struct str number;
    uint64_t attempt = 0;
    if (!str_split_next(&path, '-', &run) || !str_split_next(&path, '/', &number)
        || run.len != sizeof(struct run_id) - 1
        || num_parse_u64(number, &attempt) != ERR_OK) {
        return false;
    }
    AUTO_FREE char *run_id = mem_strndup(run.ptr, run.len);
    struct artifact_hash uuid = hash_bound(run_id, '0');
    struct stmt *row = stmt_use(&reader->db, SQL_STAGED_IS_NEEDED);
    bind_blob(row, uuid.bytes, run.len / 2);
    bind_u64(row, attempt);
    bind_text(row, path.ptr);
    bind_i64(row, END_LOST);
    bind_text(row, PROVISIONAL_HASH_PREFIX "*");
    bool is_needed = stmt_i64(row, 0) != 0;
    return db_end(&reader->db, NULL) == ERR_OK && !is_needed;
}

struct staged_removal staged_collect(struct store_reader *reader, bool dry_run)
{
    struct staged_removal removed = {};
    AUTO_FREE char *dir = fsx_path_join(reader->home, STAGING_DIR);
    AUTO_WALK struct walk walk = walk_open(dir);
    while (walk_next(&walk)) {
        if (!S_ISREG(walk.status.st_mode) || !is_abandoned(reader, walk.relative)) {
            continue;
        }
        removed.files++;
        removed.bytes += (uint64_t)walk.status.st_size;
        if (!dry_run) {
            fsx_remove_with_parents(walk.path, STAGING_DIR);
        }
    }
    return removed;
}

void staged_collect_in(const char *home)
{
    struct store_reader *reader = NULL;
    if (staged_exist(home) && store_reader_open(home, &reader, NULL) == ERR_OK) {
        (void)staged_collect(reader, false);
        store_reader_close(reader);
    }
}
