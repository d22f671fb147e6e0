/* SPDX-License-Identifier: Apache-2.0 */
/* tree_sum.h – hashes of files and folders that an environment is made of. */
#ifndef AGENT_MACHINE_TREE_SUM_H
#define AGENT_MACHINE_TREE_SUM_H

#include "base/compiler.h"
#include "base/err.h"
#include "package/blob.h"

/* Names that are never part of a project's source. */
extern const char *const tree_skipped[];
extern const size_t tree_skipped_len;

/* Hashes a file, or a folder with all below it: names, contents, targets of links. In a
 * folder only files that `wants` (NULL: all) are looked at. Blocking; any thread. */
enum err_code tree_sum(const char *path,
                       bool (*wants)(const char *name),
                       struct blob_hash *out,
                       struct err *err);

/* Bytes that the folder takes on disk. Blocking; any thread. */
enum err_code tree_size(const char *path, uint64_t *bytes_out, struct err *err);

#endif
