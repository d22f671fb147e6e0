/* SPDX-License-Identifier: Apache-2.0 */
/* uploader.h – moves files from HOME/artifacts into the home's bucket, and removes
 * there what no run has any more.
 *
 * HOME/artifacts is where files wait. One is taken away from there only when the server
 * has confirmed it and a link says so (store/offloaded.h), so that a process may end at
 * any moment. Several movers may work at once, each on its share of the files.
 * Blocking. */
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

/* Shares of the files, by the first digit of their hashes. */
#define MOVER_SHARES 4

struct mover {
    const char *home;
    const char *folder; /* in the bucket: the home's id */
    unsigned share;     /* below MOVER_SHARES */
    const atomic_bool *stop;
    /* After each file. May be NULL. */
    void (*moved)(void *ctx, uint64_t bytes);
    bucket_stall_fn stalled; /* may be NULL */
    void *ctx;
    bool repeats; /* more passes follow, which may continue refused deletions */
    /* of the last pass: */
    uint64_t files, bytes; /* that were moved */
    bool blocked;          /* its error keeps all files from being uploaded */
    /* private, see mover_fini: */
    struct bucket *bucket;  /* opened when first needed */
    struct map_str damaged; /* hash → struct timespec: that file's ctime then */
    struct err refusal;     /* of the last deletion that was refused … */
    struct mono delete_at;  /* … none is tried before then … */
    size_t delete_from;     /* … and then the ones after it first */
};

/* Uploads the files that are there now, then deletes unused objects. An error that
 * concerns one file or a deletion is returned, but does not hold up the other files. */
enum err_code mover_pass(struct mover *mover, struct err *err) MUST_USE;
void mover_fini(struct mover *mover);

/* The home leaves its bucket: deletes unused objects and unfinished uploads there. If
 * the server refuses that, the result is ERR_OK and *refusal says why. */
enum err_code mover_clear(const char *home,
                          const char *folder,
                          struct err *refusal,
                          struct err *err) MUST_USE;

/* Files that wait, and their bytes, of one share; MOVER_SHARES: of all. */
struct mover_waiting {
    uint64_t files, bytes;
};
struct mover_waiting mover_waiting(const char *home, unsigned share);

#endif
