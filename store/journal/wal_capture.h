/* SPDX-License-Identifier: Apache-2.0 */
/* wal_capture.h – a SQLite VFS that makes the journal the durable part of a commit.
 *
 * With synchronous=FULL, SQLite writes a transaction's pages to its write-ahead log
 * (WAL), syncs the WAL, and only then lets readers see the transaction. This VFS
 * replaces that sync by a commit of the same pages to the journal. So every write is
 * covered, whichever SQL made it, and a transaction that the journal refuses is rolled
 * back unseen. */
#ifndef STORE_JOURNAL_WAL_CAPTURE_H
#define STORE_JOURNAL_WAL_CAPTURE_H

#include "base/compiler.h"
#include "base/err.h"

struct journal_writer;
struct wal_capture;

/* Registers the VFS, for one connection to a database that has no WAL yet. */
struct wal_capture *wal_capture_create(struct journal_writer *writer) MUST_USE;
/* After that connection is closed. NULL is allowed. */
void wal_capture_destroy(struct wal_capture *capture);
/* For sqlite3_open_v2; borrowed. */
const char *wal_capture_vfs(const struct wal_capture *capture);

/* Gives the final result of a transaction for which SQLite returned `code` and reported
 * `wal_frames` in its WAL (-1: it reported none). A failure of the journal replaces
 * SQLite's vaguer message, and it is an error if the journal and the local database
 * disagree about what happened. */
enum err_code wal_capture_conclude(struct wal_capture *capture,
                                   enum err_code code,
                                   int wal_frames,
                                   struct err *err) MUST_USE;

#endif
