/* SPDX-License-Identifier: Apache-2.0 */
/* nesting.c – keeps the parents of runs in line with their tags, and free of cycles.
 *
 * A run whose link would close a cycle has no parent, so it is the root of the tree
 * that contains the rest of that cycle. Only roots therefore need a second check. */
#include "store/track/track.h"

/* The run that the tag names; 0: none. */
static uint64_t tagged_parent(struct db *db, uint64_t run)
{
    struct stmt *row = stmt_of(db, SQL_TAG_ONE, run);
    bind_text(row, PARENT_TAG);
    if (!stmt_next(row)) {
        return 0;
    }
    uint64_t parent = track_find_run(db, col_text(row, 0)).run;
    stmt_end(row);
    return parent;
}

static uint64_t root_of(struct db *db, uint64_t run)
{
    return stmt_u64(stmt_of(db, SQL_RUN_ROOT, run));
}

static void set_parent(struct db *db, uint64_t run, uint64_t parent)
{
    struct stmt *stmt = stmt_of(db, SQL_RUN_PARENT, run);
    bind_u64(stmt, parent);
    stmt_do(stmt);
}

/* A run without children closes no cycle, which spares a new run the walk to the root.
 */
static void link_root(struct db *db, uint64_t root, uint64_t parent)
{
    if (parent == 0 || parent == root) {
        return;
    }
    bool has_children = stmt_i64(stmt_of(db, SQL_RUN_HAS_CHILDREN, root), 0) != 0;
    if (!has_children || root_of(db, parent) != root) {
        set_parent(db, root, parent);
    }
}

void nesting_update(struct db *db, uint64_t run)
{
    uint64_t parent = tagged_parent(db, run);
    uint64_t old_parent = stmt_u64(stmt_of(db, SQL_RUN_PARENT_OF, run));
    if (old_parent == 0) {
        link_root(db, run, parent);
    } else if (parent != old_parent) {
        uint64_t old_root = root_of(db, run);
        set_parent(db, run, 0);
        link_root(db, old_root,
                  tagged_parent(db, old_root)); /* its cycle may be gone */
        link_root(db, run, parent);
    }
}

void nesting_adopt(struct db *db, uint64_t run, const char *run_id)
{
    struct stmt *stmt = stmt_of(db, SQL_RUN_ADOPT, run);
    bind_text(stmt, PARENT_TAG);
    bind_text(stmt, run_id);
    stmt_do(stmt);
}

uint64_t nesting_find_parent(struct db *db, const char *run_id)
{
    uint64_t run = track_find_run(db, run_id).run;
    return run != 0 && tagged_parent(db, root_of(db, run)) != run ? run : 0;
}
