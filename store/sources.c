/* SPDX-License-Identifier: Apache-2.0 */
/* sources.c – finds the runs whose files an unfinished sweep continues from. */
#include "store/store_internal.h"

#include "core/spec/spec_continue.h"

static bool is_among(struct db *db, const char *run_id, uint64_t run)
{
    uint8_t uuid[16];
    uuid_from_hex(run_id, uuid);
    struct stmt *row = stmt_of(db, SQL_SOURCE_IS_RUN, run);
    bind_blob(row, uuid, sizeof uuid);
    return stmt_i64(row, 0) != 0;
}

static bool has_run(struct db *db, const struct trial_source *source, uint64_t run)
{
    bool found = is_among(db, source->run, run);
    for (size_t i = 0; i < source->seeds.len && !found; i++) {
        found = is_among(db, source->seeds.ptr[i].run, run);
    }
    return found;
}

char *source_needed_by(struct db *db, uint64_t run)
{
    struct stmt *row = stmt_use(db, SQL_UNFINISHED_CONTINUATIONS);
    char *id = NULL;
    while (id == NULL && stmt_next(row)) {
        AUTO_CONTINUE_SPEC struct continue_spec *spec =
            continue_spec_stored(col_text(row, 1));
        for (size_t i = 0;
             spec != NULL && spec->takes_files && i < spec->sources.len && id == NULL;
             i++) {
            id = has_run(db, &spec->sources.ptr[i], run) ? mem_strdup(col_text(row, 0))
                                                         : NULL;
        }
    }
    stmt_end(row);
    return id;
}
