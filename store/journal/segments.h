/* SPDX-License-Identifier: Apache-2.0 */
/* segments.h – the files that hold the database of a shared home.
 *
 *   JOURNAL/segment-EPOCH-N    transactions; its header names the position it continues
 *   JOURNAL/snapshot-EPOCH-N   the whole database as it was before that segment
 *
 * The database at a position is the newest snapshot on the chain of segments that leads
 * there, plus the segments after that snapshot. Files are never modified, only appended
 * to or deleted, and only deleted once a later snapshot has replaced them. */
#ifndef STORE_JOURNAL_SEGMENTS_H
#define STORE_JOURNAL_SEGMENTS_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "store/journal/position.h"

/* Owned. */
char *segment_path(const char *journal, struct segment_id id) MUST_USE;
char *snapshot_path(const char *journal, struct segment_id id) MUST_USE;

/* How much a restore had to read. */
struct segments_size {
    uint64_t snapshot_bytes; /* of the database that the snapshot holds */
    uint64_t segment_bytes;
    uint64_t segments;
};

/* Writes the database at `end` to the local file db_path. Retries for some seconds
 * while files seem missing or short, because this machine's view of them may be stale;
 * then ERR_CORRUPT. With `follow`, gives up with ERR_AGAIN as soon as the lease names
 * another end, because its holder may have deleted the files. */
enum err_code segments_restore(const char *journal,
                               struct journal_position end,
                               bool follow,
                               const char *db_path,
                               struct segments_size *size_out,
                               struct err *err) MUST_USE;

/* Publishes the snapshot for segment `id`, which must be committed, and deletes the
 * files that it replaces. It is built from the journal, so it does not hold up the
 * writer. scratch_path is a local file, removed afterwards. */
enum err_code segments_compact(const char *journal,
                               struct segment_id id,
                               const char *scratch_path,
                               struct err *err) MUST_USE;

#endif
