/* SPDX-License-Identifier: Apache-2.0 */
/* scan.h – for readers that copy a store's views elsewhere and must find what changed.
 */
#ifndef STORE_QUERY_SCAN_H
#define STORE_QUERY_SCAN_H

#include "store/stmt.h"

struct store_reader;

/* The read-only connection; borrowed. Its views ignore permissions. */
struct db *scan_db(struct store_reader *reader);

typedef void scan_hash_fn(void *ctx, int64_t key, uint64_t hash);
/* Runs statements of the form `SELECT hash_rows(KEY, VALUE…) FROM …`, and calls `fn`
 * for each row with a hash of all arguments. An aggregate is much faster than fetching
 * the rows. Errors are left in `db`. */
void scan_hashes(struct db *db, const char *sql, scan_hash_fn *fn, void *ctx);

#endif
