/* SPDX-License-Identifier: Apache-2.0 */
/* checkpoint.c – moves committed pages from the WAL into the database, between batches.
 *
 * On the writer's own connection, so that a checkpoint and a commit never meet: from
 * SQLite 3.7.0 to 3.51.2 a commit that restarts the WAL beside a checkpoint of another
 * connection can lose pages (sqlite.org/wal.html, "WAL-reset bug"). Nobody else has a
 * connection that could do one: the home's lock admits one writer, readers are opened
 * read-only, and the checkpoint of the last connection's close has the file for itself.
 * Commits wait meanwhile, so it is done seldom while they keep coming. Knows how long
 * the WAL is. Does not know what the pages hold, nor when the writer is idle.
 */
#include "store/store.h"

#include <sqlite3.h>

#include "store/journal/journal.h"
#include "store/store_internal.h"

/* New pages in the WAL that are worth a round of syncs when nobody waits. If there is
 * no such moment, one commit in so many waits, so that the WAL's file need not be made
 * longer for ever; sooner only when it has grown by 50 MB. */
#define WAL_PAGES_WORTH 1000
#define COMMITS_A_WAIT  1000
#define WAL_PAGES_MANY  12000
/* Beyond this readers have kept the WAL from being begun anew. Then those with an old
 * snapshot are waited for, so long at most. */
#define WAL_PAGES_MAX   (2 * WAL_PAGES_MANY)
#define RESTART_WAIT_MS 200

enum store_due store_checkpoint_due(const struct store *store)
{
    int fresh = store->wal.pages - store->wal.seen;
    if (store->full && fresh > 0) {
        return STORE_DUE_NOW; /* so that the next commit reuses the WAL's space */
    }
    if (fresh < WAL_PAGES_WORTH) {
        return STORE_DUE_NOT;
    }
    return fresh >= WAL_PAGES_MANY || store->wal.commits >= COMMITS_A_WAIT
               ? STORE_DUE_NOW
               : STORE_DUE_IDLE;
}

/* As much as readers allow. */
static int copy(struct sqlite3 *raw, bool *all_out)
{
    int pages = 0;
    int copied = -1;
    int rc = sqlite3_wal_checkpoint_v2(raw, NULL, SQLITE_CHECKPOINT_PASSIVE, &pages,
                                       &copied);
    *all_out = rc == SQLITE_OK && copied == pages;
    return rc;
}

/* All, so that the next commit begins the WAL anew. */
static int restart(struct sqlite3 *raw, bool *all_out)
{
    IGNORE_ERR(sqlite3_busy_timeout(raw, RESTART_WAIT_MS), "fails only when misused");
    int rc =
        sqlite3_wal_checkpoint_v2(raw, NULL, SQLITE_CHECKPOINT_RESTART, NULL, NULL);
    IGNORE_ERR(sqlite3_busy_timeout(raw, DB_BUSY_TIMEOUT_MS), "as above");
    *all_out = rc == SQLITE_OK;
    return rc;
}

enum err_code store_checkpoint(struct store *store, struct err *err)
{
    bool all = false;
    int rc = store->wal.pages > WAL_PAGES_MAX ? restart(store->db.raw, &all)
                                              : copy(store->db.raw, &all);
    if ((rc & 0xff) == SQLITE_INTERRUPT) {
        return ERR_OK; /* all of it is still to be done */
    }
    store->wal.seen = store->wal.pages;
    store->wal.commits = 0;
    store->wal.copied = all;
    if (rc != SQLITE_OK && (rc & 0xff) != SQLITE_BUSY) {
        return db_error(&store->db, rc, "checkpoint", err);
    }
    return store->shared != NULL
               ? journal_writer_compaction_error(store->shared->writer, err)
               : ERR_OK;
}

void store_checkpoint_cut(struct store *store)
{
    sqlite3_interrupt(store->db.raw);
}
