/* SPDX-License-Identifier: Apache-2.0 */
/* receipts.h – which hashes a caller may name.
 *
 * Files are stored once, by hash. Whoever can put a hash into a sweep or run can read
 * the file, and an upload that ends early shows that someone else has it. So a caller
 * from whom anything is hidden may name a hash only if something readable has it, or
 * after uploading all its bytes. An empty file, the receipt, records the upload until
 * `gc` removes it. Blocking; any thread. */
#ifndef COORDINATOR_FILES_RECEIPTS_H
#define COORDINATOR_FILES_RECEIPTS_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "package/blob.h"
#include "store/rights.h"

/* In HOME/blobs and HOME/artifacts: a directory of unfinished uploads for each caller.
 * The one in HOME/blobs also has the receipts. */
#define RECEIPTS_DIR ".received"

/* The caller's directory below `dir`; owned. */
char *receipts_dir(const struct home_caller *caller, const char *dir) MUST_USE;

/* Whether the caller needs no receipt, or has one. */
bool receipts_have(const struct home_caller *caller, const struct blob_hash *hash);
/* Also true if something readable has the hash, which takes a query. */
bool receipts_allow(const struct home_caller *caller, const struct blob_hash *hash);

enum err_code receipts_add(const struct home_caller *caller,
                           const struct blob_hash *hash,
                           struct err *err) MUST_USE;

#endif
