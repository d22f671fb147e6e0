/* SPDX-License-Identifier: Apache-2.0 */
/* page_file.h – the format of journal segments and snapshots: changes to the pages of a
 * SQLite database. Numbers are big-endian.
 *
 *   file    header, then blocks
 *   header  "winnowj1", the position that the file continues (3 × u64), CRC-32 (u32)
 *   block   payload length (u32), pages in the database (u32), CRC-32 of these two and
 *           the payload (u32), payload
 *   payload for each page: number (u32), 1 if the page starts as zeros (u8), then runs
 * of offset (u16), length (u16) and new bytes, closed by a run of length 0
 *
 * A snapshot ends with an empty block. The lease says where a segment ends.
 * A commit changes a few dozen bytes in most of the pages that it touches, so pages
 * that were written recently are stored as differences. */
#ifndef STORE_JOURNAL_PAGE_FILE_H
#define STORE_JOURNAL_PAGE_FILE_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "store/journal/position.h"

#define DB_PAGE_BYTES 4096u

struct page_writer;

/* Creates the file exclusively. It is only ever appended to. After an error of any
 * function the writer can only be closed. */
enum err_code page_writer_create(const char *path,
                                 struct journal_position previous,
                                 struct page_writer **out,
                                 struct err *err) MUST_USE;
/* Adds the new content of a page; numbers start at 1. db_pages is the size that the
 * database has after the transaction. */
enum err_code page_writer_add(struct page_writer *writer,
                              uint32_t number,
                              const uint8_t page[DB_PAGE_BYTES],
                              uint32_t db_pages,
                              struct err *err) MUST_USE;
/* Writes and syncs all that was added; gives the length of the file. */
enum err_code page_writer_sync(struct page_writer *writer,
                               uint64_t *bytes_out,
                               struct err *err) MUST_USE;
/* NULL is allowed. */
void page_writer_close(struct page_writer *writer);

/* Reads the header. ERR_NOTFOUND, ERR_CORRUPT. */
enum err_code page_file_previous(const char *path,
                                 struct journal_position *out,
                                 struct err *err) MUST_USE;

/* For `bytes` of a snapshot. */
#define PAGE_FILE_WHOLE UINT64_MAX

/* Applies the first `bytes` of the file to the database file db_fd. ERR_CORRUPT if the
 * file is shorter or a checksum differs. */
enum err_code
page_file_apply(const char *path, uint64_t bytes, int db_fd, struct err *err) MUST_USE;

/* Writes all pages of the database file db_fd as a new, synced file. */
enum err_code page_file_snapshot(int db_fd, const char *path, struct err *err) MUST_USE;

#endif
