/* SPDX-License-Identifier: Apache-2.0 */
/* quota.h – accounting for --artifact-quota.
 *
 * A file reserves its size when it is accepted, and counts as stored once it is in
 * HOME/artifacts. Files also disappear without notice, so the directory is recounted on
 * the thread pool while uploads continue. Such a count may or may not see a file that
 * is completed meanwhile. It therefore skips reserved files, and those completed during
 * the count are added to its result. Not thread-safe. */
#ifndef COORDINATOR_FILES_QUOTA_H
#define COORDINATOR_FILES_QUOTA_H

#include <stdbool.h>
#include <stdint.h>

#include "coordinator/files/artifact_files.h"

/* Zeroed: nothing is stored or reserved. */
struct quota {
    uint64_t stored_bytes;    /* the last count, plus files completed since */
    uint64_t reserved_bytes;  /* of `reserved` */
    uint64_t completed_bytes; /* of all files ever completed */
    struct blob_hashes reserved;
};

/* One count of the directory. */
struct quota_count {
    struct blob_hashes skip;  /* for artifact_files_tidy */
    uint64_t completed_bytes; /* of the quota, when the count began */
};

void quota_reserve(struct quota *quota, const struct blob_hash *hash, uint64_t size);
/* Ends a reservation; `stored`: the file is now in the directory. */
void quota_release(struct quota *quota,
                   const struct blob_hash *hash,
                   uint64_t size,
                   bool stored);

void quota_count_begin(const struct quota *quota, struct quota_count *out);
/* Takes the bytes that the count found, and frees the count. */
void quota_count_end(struct quota *quota, struct quota_count *count, uint64_t bytes);

void quota_fini(struct quota *quota);

#endif
