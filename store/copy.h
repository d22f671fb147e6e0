/* SPDX-License-Identifier: Apache-2.0 */
/* copy.h – copies the database of a home to another file. */
#ifndef STORE_COPY_H
#define STORE_COPY_H

#include "base/base.h"

struct db;

/* Replaces the content of `to` by one consistent state of `from`. */
enum err_code store_copy_pages(struct db *from, struct db *to, struct err *err);

/* Reads the database as it will be copied. False: the copy is not to be made. */
typedef bool (*store_copy_fn)(void *ctx, struct db *snapshot);

/* Writes the store of `home` as of now to the new file `path`; also while a process
 * writes it, which is not disturbed. The copy is another home by its id. `before` may
 * be NULL; ERR_AGAIN: it returned false. */
enum err_code store_copy(const char *home,
                         const char *path,
                         store_copy_fn before,
                         void *ctx,
                         struct err *err);

#endif
