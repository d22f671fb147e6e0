/* SPDX-License-Identifier: Apache-2.0 */
/* log_clean.c – frees the logs of attempts that ended long ago.
 *
 * A walk over HOME/logs, a few runs with each batch that is written anyway, begun anew
 * an hour after it ended. Of an old log the first LOG_HEAD_BYTES stay, which are in the
 * database, and of one that did not end well also the last LOG_END_BYTES, for ever.
 *
 * Owns the walk. Knows the clock. Does not know how bytes are taken out (log_cut.c). */
#include "store/store_internal.h"

#include <string.h>

#include "base/limits.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"

/* Runs looked at with one batch. */
#define RUNS_AT_ONCE  16
#define WALK_EVERY_MS ((int64_t)60 * 60 * 1000)

/* All that it printed tells of a good end what its metrics do not. */
static bool ended_well(int64_t end)
{
    return end == END_EXITED || end == END_PRUNED;
}

static void clean_attempt(struct logs *logs, const struct log_ref *log, bool well)
{
    uint64_t size = logs_size(log);
    uint64_t end = well ? 0 : LOG_END_BYTES;
    if (size > LOG_HEAD_BYTES + end) {
        log_cut_old(logs, log, size - end);
    }
}

static void clean_run(struct store *store, const char *id, int64_t before_ms)
{
    struct run_id run_id;
    uint8_t uuid[16];
    if (strlen(id) != sizeof run_id.hex - 1) {
        return; /* none of ours */
    }
    memcpy(run_id.hex, id, sizeof run_id.hex);
    uuid_from_hex(id, uuid);
    struct stmt *row = stmt_use(&store->db, SQL_LOGS_ENDED);
    bind_blob(row, uuid, sizeof uuid);
    bind_i64(row, before_ms);
    while (stmt_next(row)) {
        struct log_ref log = { .db = &store->db,
                               .dir = store->logs.dir,
                               .run_id = &run_id,
                               .run = col_u64(row, 0),
                               .attempt = col_u32(row, 1) };
        clean_attempt(&store->logs, &log, ended_well(col_i64(row, 2)));
    }
}

void logs_clean(struct store *store)
{
    struct log_clean *clean = &store->log_clean;
    int64_t now = clean->age_ms > 0 ? clock_wall().ms : 0;
    if (!db_ok(&store->db)) {
        return; /* the walk goes on from here */
    }
    if (clean->dir.stream == NULL && now > clean->next_ms) {
        clean->dir = dir_open(store->logs.dir);
        clean->next_ms = now + WALK_EVERY_MS;
    }
    for (int i = 0; i < RUNS_AT_ONCE && clean->dir.stream != NULL; i++) {
        if (dir_next(&clean->dir)) {
            clean_run(store, clean->dir.name, now - clean->age_ms);
        } else {
            dir_close(&clean->dir);
        }
    }
}
