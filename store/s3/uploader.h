/* SPDX-License-Identifier: Apache-2.0 */
/* uploader.h – moves files from HOME/artifacts into the home's bucket, and deletes
 * objects that no run uses. A local file is removed only after the server has
 * confirmed the upload and a link records it (store/offloaded.h), so the process may
 * exit at any moment. Several uploaders may run concurrently, each on its own shard
 * of the files. Blocking. */
#ifndef STORE_S3_UPLOADER_H
#define STORE_S3_UPLOADER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/map.h"
#include "base/times.h"
#include "store/s3/request.h"

struct bucket;

/* Files are sharded by the first digit of their hash. */
#define UPLOADER_SHARDS 4

struct uploader {
    const char *home;
    const char *folder; /* in the bucket: the home's id */
    unsigned shard;     /* below UPLOADER_SHARDS */
    const atomic_bool *stop;
    /* After each file. May be NULL. */
    void (*moved)(void *ctx, uint64_t bytes);
    bucket_stall_fn stalled; /* may be NULL */
    void *ctx;
    bool repeats; /* more passes follow, which may continue refused deletions */
    /* of the last pass: */
    uint64_t files, bytes; /* that were moved */
    bool blocked;          /* its error keeps all files from being uploaded */
    /* private, see uploader_fini: */
    struct bucket *bucket;  /* opened when first needed */
    struct map_str damaged; /* hash → struct timespec: that file's ctime then */
    struct err rejection;   /* of the last deletion that was refused … */
    struct mono delete_at;  /* … none is tried before then … */
    size_t delete_from;     /* … and then the ones after it first */
};

/* Uploads the files that are there now, then deletes unused objects. An error that
 * concerns one file or a deletion is returned, but does not hold up the other files. */
enum err_code uploader_pass(struct uploader *uploader, struct err *err) MUST_USE;
void uploader_fini(struct uploader *uploader);

/* For a home that leaves its bucket: deletes unused objects and unfinished uploads.
 * If the server rejects that, the result is ERR_OK and *rejection has the reason. */
enum err_code uploader_clear(const char *home,
                             const char *folder,
                             struct err *rejection,
                             struct err *err) MUST_USE;

/* Number and size of the pending files of a shard, or of all with UPLOADER_SHARDS. */
struct uploader_pending {
    uint64_t files, bytes;
};
struct uploader_pending uploader_pending(const char *home, unsigned shard);

#endif
