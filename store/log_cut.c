/* SPDX-License-Identifier: Apache-2.0 */
/* log_cut.c – takes the middle out of logs that grow too long.
 *
 * The beginning and the end of a log stay where they are, so that all offsets mean what
 * they meant; between them the file gets a hole. Which bytes are gone is a row of
 * log_cuts, written with the piece that made the log too long; the hole is made after
 * the commit. A crash between the two costs disk space until the log is cut again.
 *
 * Owns where a log is cut. Does not know how it is shown (query_log.c).
 */
#define _GNU_SOURCE /* fallocate */
#include "store/store_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"

/* Holes are made of whole blocks. The file begins at a multiple of it, too. */
#define BLOCK_BYTES ((uint64_t)4096)

struct log_cut log_cut_find(const struct log_ref *log)
{
    struct log_cut cut = {};
    struct stmt *row = stmt_of(log->db, SQL_LOG_CUT_FIND, log->run);
    bind_i64(row, log->attempt);
    if (stmt_next(row)) {
        cut = (struct log_cut){ col_u64(row, 0), col_u64(row, 1) };
        stmt_end(row);
    }
    return cut;
}

/* Says what is gone, and frees it after the commit. */
static void
put_cut(struct logs *logs, const struct log_ref *log, const struct log_cut *cut)
{
    struct stmt *stmt = stmt_of(log->db, SQL_LOG_CUT_PUT, log->run);
    bind_i64(stmt, log->attempt);
    bind_u64(stmt, cut->from);
    bind_u64(stmt, cut->to);
    stmt_do(stmt);
    struct log_hole hole = { log_file_path(log), *cut };
    vec_push(&logs->holes, hole);
}

void log_cut_old(struct logs *logs, const struct log_ref *log, uint64_t to)
{
    struct log_cut was = log_cut_find(log);
    struct log_cut cut = { LOG_HEAD_BYTES, to };
    if (was.from != cut.from || was.to < cut.to) {
        logs_forget_end(logs, log);
        put_cut(logs, log, &cut);
    }
}

/* Half of what may stay is its beginning; a quarter at the end leaves room to grow. */
void log_cut_make(struct logs *logs, const struct log_ref *log, struct log_end *end)
{
    uint64_t limit = logs->limit;
    struct log_cut *cut = &end->cut;
    if (end->size - (cut->to - cut->from) <= limit) {
        return;
    }
    if (cut->to == 0) {
        cut->from = limit / 2 / BLOCK_BYTES * BLOCK_BYTES;
    }
    cut->to = (end->size - limit / 4) / BLOCK_BYTES * BLOCK_BYTES;
    put_cut(logs, log, cut);
}

void log_holes_forget(struct logs *logs)
{
    for (size_t i = 0; i < logs->holes.len; i++) {
        mem_free(logs->holes.ptr[i].path);
    }
    vec_reset(&logs->holes);
}

void log_holes_make(struct logs *logs)
{
    for (size_t i = 0; i < logs->holes.len; i++) {
        const struct log_hole *hole = &logs->holes.ptr[i];
        AUTO_FD int fd = open(hole->path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
        if (fd >= 0
            && fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                         (off_t)(hole->cut.from - LOG_HEAD_BYTES),
                         (off_t)(hole->cut.to - hole->cut.from))
                   != 0
            && errno == EOPNOTSUPP) {
            logs->no_holes = true;
        }
    }
    log_holes_forget(logs);
}
