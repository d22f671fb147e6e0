/* SPDX-License-Identifier: Apache-2.0 */
/* migrated_copy.h – private copies of older stores, migrated to the current schema, so
 * that reading a home never changes it.
 *
 * The user's cache (base/sys/cache.h) holds one copy of each home, as homes/HASH/STAMP.
 * If the cache is unusable, the copy is a temporary file, and without space for
 * that it is in memory. */
#ifndef STORE_MIGRATED_COPY_H
#define STORE_MIGRATED_COPY_H

#include "base/base.h"

struct db;
struct source;

/* As source_open, but opens a copy, which is reused until the store changes. */
enum err_code migrated_copy_open(const char *home,
                                 struct source *source,
                                 struct db *out,
                                 struct err *err);

/* Opens a writable copy of `from`, which disappears when it is closed. */
enum err_code
migrated_copy_open_temporary(struct db *from, struct db *out, struct err *err);

/* Frees the cached copy of a home that has been migrated itself. */
void migrated_copy_discard(const char *home);

#endif
