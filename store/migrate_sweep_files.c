/* SPDX-License-Identifier: Apache-2.0 */
/* migrate_sweep_files.c – writes former defaults into every copy of a stored sweep
 * file.
 */
#include "store/store_internal.h"

#include "core/spec/former_defaults.h"
#include "store/events_internal.h"

static const char **file_of(struct record *record)
{
    return record->kind == REC_SWEEP_CREATED ? &record->as.sweep_created.text
                                             : &record->as.sweep_edited.text;
}

static void rewrite_file(struct db *db, int64_t event, struct record *record)
{
    uint32_t revision =
        record->kind == REC_SWEEP_CREATED ? 1 : record->as.sweep_edited.revision;
    events_rewrite(db, event, record);
    struct stmt *stmt = stmt_of(db, SQL_REVISION_SET_TEXT, record->key.sweep);
    bind_i64(stmt, revision);
    bind_text(stmt, *file_of(record));
    stmt_do(stmt);
    stmt_do(stmt_of(db, SQL_SWEEP_TAKE_NEWEST_TEXT, record->key.sweep));
}

/* The event is read on its own, because a row must not change while it is scanned. */
static void migrate_event(struct db *db, int64_t event, uint32_t rules)
{
    struct event_scratch scratch = {};
    struct record record;
    struct stmt *row = stmt_of(db, SQL_EVENT_BY_ID, (uint64_t)event);
    struct record *copy =
        events_next(row, &scratch, &record) ? record_clone(&record) : nullptr;
    stmt_end(row);
    event_scratch_fini(&scratch);
    if (copy == nullptr) {
        return;
    }
    AUTO_FREE char *text = former_defaults_add(*file_of(copy), rules);
    if (strcmp(text, *file_of(copy)) != 0) {
        *file_of(copy) = text;
        rewrite_file(db, event, copy);
    }
    mem_free(copy);
}

void migrate_sweep_files(struct db *db)
{
    struct stored_file {
        int64_t event;
        uint32_t rules;
    };
    AUTO_VEC VEC(struct stored_file) files = {};
    struct stmt *row = stmt_of(db, SQL_SWEEP_FILES_BEFORE, SWEEP_RULES);
    while (stmt_next(row)) {
        vec_push(&files, ((struct stored_file){ col_i64(row, 0), col_u32(row, 1) }));
    }
    for (size_t i = 0; i < files.len && db_ok(db); i++) {
        migrate_event(db, files.ptr[i].event, files.ptr[i].rules);
    }
}
