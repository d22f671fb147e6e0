/* SPDX-License-Identifier: Apache-2.0 */
/* kept_files.c – measures the files of ranked trials for core/keep_plan.h, and deletes
 * those that its plan does not keep. */
#include "store/store_internal.h"

#include "base/base.h"
#include "base/minmax.h"
#include "base/provisional_hash.h"
#include "core/work_files.h"
#include "store/staged.h"

enum column {
    COL_PATH,
    COL_SIZE,
    COL_HASH,
    COL_ATTEMPT
};

/* A run's files that a rule covers; a NULL pattern stands for `keep_files`. */
struct file_set {
    struct store *store;
    uint64_t run;
    const char *pattern;
};

static struct stmt *select_files(struct file_set set)
{
    return stmt_of(&set.store->db, SQL_ARTIFACTS_BY_SIZE, set.run);
}

static bool next_file(struct file_set set, struct stmt *row)
{
    bool found = false;
    while (!found && stmt_next(row)) {
        const char *path = col_text(row, COL_PATH);
        found = set.pattern != NULL ? artifact_rule_covers(set.pattern, path)
                                    : artifact_is_work_file(path);
    }
    return found;
}

static bool has_files(struct file_set set)
{
    struct stmt *row = select_files(set);
    bool found = next_file(set, row);
    stmt_end(row);
    return found;
}

static int64_t tagged_attempt(struct file_set set, const char *tag)
{
    struct stmt *row = stmt_of(&set.store->db, SQL_TAG_ONE, set.run);
    bind_text(row, tag);
    return stmt_i64(row, 0);
}

static struct trial_files
measure_files(struct file_set set, uint64_t small_max, uint64_t loser_max)
{
    struct trial_files files = { .state = FILES_STORED };
    int64_t attempt = 0;
    struct stmt *row = select_files(set);
    while (next_file(set, row)) {
        uint64_t size = col_u64(row, COL_SIZE);
        const char *hash = col_text(row, COL_HASH);
        *(files.small_bytes + size <= small_max ? &files.small_bytes
                                                : &files.large_bytes) += size;
        files.loser_bytes += files.loser_bytes + size <= loser_max ? size : 0;
        if (files.state != FILES_REFUSED && hash_is_provisional(hash)) {
            files.state =
                staged_is_refused(set.store->home, hash) ? FILES_REFUSED : FILES_COMING;
        }
        attempt = MAX_OF(col_i64(row, COL_ATTEMPT), attempt);
    }
    if (attempt == 0 || attempt <= tagged_attempt(set, TAG_FILES_TRIMMED)
        || attempt <= tagged_attempt(set, TAG_FILES_DROPPED)) {
        files.state = FILES_PARTIAL;
    }
    return files;
}

static void delete_files(struct file_set set, const struct trial_files *files)
{
    struct artifact_paths paths = { { 0 } };
    bool is_loser = files->fate == FATE_SMALLEST;
    uint64_t kept = is_loser ? files->loser_bytes : files->small_bytes;
    uint64_t sum = 0;
    int64_t attempt = 0;
    struct stmt *row = select_files(set);
    while (next_file(set, row)) {
        sum += col_u64(row, COL_SIZE);
        attempt = MAX_OF(col_i64(row, COL_ATTEMPT), attempt);
        if (files->fate == FATE_DELETED || sum > kept) {
            vec_push(&paths.items, mem_strdup(col_text(row, COL_PATH)));
        }
    }
    if (files->fate != FATE_DELETED && paths.items.len > 0) {
        AUTO_FREE char *value = mem_printf("%lld", (long long)attempt);
        int64_t key =
            names_key(set.store, is_loser ? TAG_FILES_DROPPED : TAG_FILES_TRIMMED);
        struct stmt *tag = stmt_of(&set.store->db, SQL_TAG_PUT, set.run);
        bind_i64(tag, key);
        bind_text(tag, value);
        stmt_do(tag);
    }
    artifacts_drop_unregistered(set.store, set.run, &paths);
}

void kept_files_apply(struct store *store, const struct keep_ranking *ranking)
{
    struct file_set set = { store, ranking->run, ranking->pattern };
    /* Trials that write nothing may end thousands of times a second. */
    if (ranking->run != 0 && ranking->shortage == 0 && !has_files(set)) {
        return;
    }
    AUTO_FREE struct trial_files *files = mem_alloc_array(ranking->len, sizeof *files);
    for (size_t i = 0; i < ranking->len; i++) {
        set.run = ranking->trials[i].run;
        files[i] = measure_files(set, keep_small_bytes(ranking), ranking->loser_bytes);
    }
    keep_plan(ranking, files);
    for (size_t i = 0; i < ranking->len; i++) {
        if (files[i].fate >= FATE_TRIMMED) {
            set.run = ranking->trials[i].run;
            delete_files(set, &files[i]);
        }
    }
}

bool kept_files_await_successor(struct store *store, const struct record *record)
{
    const struct rec_artifacts_dropped *dropped = &record->as.artifacts_dropped;
    const struct file_set own = { store, record->run_key, dropped->path };
    const struct file_set successor = { store, dropped->successor, dropped->path };
    enum files_state state =
        successor.run != 0 ? measure_files(successor, 0, 0).state : FILES_PARTIAL;
    return (state == FILES_COMING || state == FILES_REFUSED)
           && (state == FILES_COMING || measure_files(own, 0, 0).state == FILES_STORED);
}
