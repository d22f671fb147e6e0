/* SPDX-License-Identifier: Apache-2.0 */
/* files.h – stores and serves artifacts and packages. */
#ifndef COORDINATOR_FILES_FILES_H
#define COORDINATOR_FILES_FILES_H

#include "base/base.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/requests/queries.h"
#include "package/blob.h"
#include "store/rights.h"

/* ---- offloader.c: moves artifacts from HOME/artifacts to the home's bucket while a
 * coordinator runs. Failed uploads are retried. All functions run on the loop's thread.
 */

struct offloader;
struct uv_loop_s;

struct offloader_config {
    struct uv_loop_s *loop; /* borrowed */
    const char *home;       /* borrowed */
    const char *home_id;    /* borrowed */
    /* The bucket does not take files (why: so many wait), once until it does again
     * (NULL). */
    void (*on_error)(void *ctx, const char *why, uint64_t files, uint64_t bytes);
    void *ctx;
};

struct offloader *offloader_create(const struct offloader_config *config) MUST_USE;
/* Perhaps there is something new. */
void offloader_kick(struct offloader *offloader);

struct offloader_stats {
    uint64_t files, bytes;                 /* moved so far */
    uint64_t waiting_files, waiting_bytes; /* for the bucket to take them again */
    bool failing;
};
struct offloader_stats offloader_stats(const struct offloader *offloader);

/* Aborts running uploads; the next coordinator resumes them. */
void offloader_close(struct offloader *offloader, void (*closed)(void *ctx), void *ctx);

/* ---- quota.c: accounting for --artifact-quota.
 *
 * A file reserves its size when it is accepted, and counts as stored once it is in
 * HOME/artifacts. Files also disappear without notice, so the directory is recounted on
 * the thread pool while uploads continue. Such a count may or may not see a file that
 * is completed meanwhile. It therefore skips reserved files, and those completed during
 * the count are added to its result. Not thread-safe. */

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

/* 0 stands for no quota. */
uint64_t quota_smaller(uint64_t a, uint64_t b);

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

/* ---- receipts.c: which hashes a caller may name.
 *
 * Files are stored once, by hash. Whoever can put a hash into a sweep or run can read
 * the file, and an upload that ends early shows that someone else has it. So a caller
 * from whom anything is hidden may name a hash only if something readable has it, or
 * after uploading all its bytes. An empty file, the receipt, records the upload until
 * `gc` removes it. Blocking; any thread. */

/* In HOME/blobs and HOME/artifacts: a directory of unfinished uploads for each caller.
 * The one in HOME/blobs also has the receipts. */
#define RECEIPTS_DIR ".received"

/* The caller's directory below `dir`; owned. */
char *receipts_dir(const struct home_caller *caller, const char *dir) MUST_USE;

/* Whether the caller needs no receipt, or has one. */
bool receipts_have(const struct home_caller *caller, const struct blob_hash *hash);
/* As store_package_is_withheld; also true if the store cannot be read. */
bool package_is_withheld(const struct home_caller *caller, const char *name);
/* The error for such a package. */
enum err_code package_refuse(struct err *err);
/* Also true if something readable has the hash, which takes a query. */
bool receipts_allow(const struct home_caller *caller, const struct blob_hash *hash);

enum err_code receipts_add(const struct home_caller *caller,
                           const struct blob_hash *hash,
                           struct err *err);

/* ---- s3_read.c: reads chunks of files that may be in the home's bucket, on dedicated
 * threads. All functions but s3_read run on the loop's thread. */

struct artifact_piece;
struct bucket_source;
struct s3_reads;

/* Maximum number of queued reads; more are rejected. */
#define S3_READS_WAITING_MAX 4096

/* `done` is called as by queries.h, with the bytes. home is borrowed. */
struct s3_reads *s3_reads_create(struct uv_loop_s *loop,
                                 const char *home,
                                 queries_done_fn done,
                                 void *ctx) MUST_USE;

/* As artifact_read. False: too many wait, and done is not called. */
bool s3_reads_add(struct s3_reads *reads,
                  uint64_t peer,
                  uint64_t id,
                  const struct artifact_piece *piece) MUST_USE;

/* As artifact_read, also of a file in the bucket, which may take long. Any thread. */
enum err_code s3_read(struct bucket_source *source,
                      const struct artifact_piece *piece,
                      struct strbuf *out,
                      struct err *err);

/* Drops what waits. Running ones end, without `done`; then it is freed, and closed (may
 * be NULL) is called from the loop. */
void s3_reads_close(struct s3_reads *reads, void (*closed)(void *ctx), void *ctx);

#endif
