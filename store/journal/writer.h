/* SPDX-License-Identifier: Apache-2.0 */
/* writer.h – appends transactions to the journal under a lease, and has the journal
 * compacted in the background when it has grown. One thread uses a writer. */
#ifndef STORE_JOURNAL_WRITER_H
#define STORE_JOURNAL_WRITER_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "store/journal/page_file.h"
#include "store/journal/segments.h"

struct journal_writer;
struct lease;

struct journal_writer_config {
    const char *journal;         /* directory; copied */
    const char *scratch_path;    /* local file for compactions; copied */
    struct lease *lease;         /* borrowed until journal_writer_destroy */
    uint64_t epoch;              /* of the lease */
    struct journal_position end; /* when the lease was taken */
    struct segments_size size;   /* of the journal up to there */
};

struct journal_writer *
journal_writer_create(const struct journal_writer_config *config) MUST_USE;
/* Waits for a compaction that is running. NULL is allowed. */
void journal_writer_destroy(struct journal_writer *writer);

/* A transaction is its pages, as for page_writer_add, then a commit. After an error of
 * either function the transaction is dropped; after ERR_FULL it may be written again.
 */
enum err_code journal_writer_add(struct journal_writer *writer,
                                 uint32_t number,
                                 const uint8_t page[DB_PAGE_BYTES],
                                 uint32_t db_pages,
                                 struct err *err) MUST_USE;
/* Without pages it only confirms that the lease is still ours. */
enum err_code journal_writer_commit(struct journal_writer *writer,
                                    struct err *err) MUST_USE;
/* Drops the pages that were added since the last commit. */
void journal_writer_abort(struct journal_writer *writer);

/* The error of the last compaction, once. The journal is complete without it. */
enum err_code journal_writer_compaction_error(struct journal_writer *writer,
                                              struct err *err) MUST_USE;

#endif
