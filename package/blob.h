/* SPDX-License-Identifier: Apache-2.0 */
/* blob.h – files named by the SHA-256 of their bytes: DIR/ab/<64 hex digits>. A file
 * under such a name is whole and never changes, so whoever finds one may read it
 * without a lock. Blocking; any thread, one at a time for a part or a sum. */
#ifndef PACKAGE_BLOB_H
#define PACKAGE_BLOB_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/provisional_hash.h"
#include "base/str.h"

#define BLOB_HEX_LEN 64
/* Folder of a home in which packages of projects lie. */
#define BLOB_FOLDER "blobs"

/* 64 lower-case hex digits and a NUL; an empty text is "none". */
struct blob_hash {
    char hex[BLOB_HEX_LEN + 1];
};

/* False, and *out untouched, unless text is exactly 64 digits of 0-9a-f. */
bool blob_hash_parse(struct str text, struct blob_hash *out);
bool blob_hash_eq(const struct blob_hash *a, const struct blob_hash *b);
/* A new one, which nobody can guess. */
struct blob_hash blob_hash_provisional(void);

/* ---- hashing ---- */

/* A hash over bytes that come in pieces. */
struct blob_sum;
struct blob_sum *blob_sum_create(void) MUST_USE;
void blob_sum_add(struct blob_sum *sum, const void *bytes, size_t n);
/* Another one that goes on from there. */
struct blob_sum *blob_sum_copy(const struct blob_sum *sum) MUST_USE;
/* The hash of what was added. The sum can only be destroyed afterwards. */
void blob_sum_end(struct blob_sum *sum, struct blob_hash *out);
/* NULL allowed. */
void blob_sum_destroy(struct blob_sum *sum);

void blob_of_bytes(const void *bytes, size_t n, struct blob_hash *out);
/* Reads fd from where it stands to its end. */
enum err_code
blob_of_fd(int fd, struct blob_hash *hash_out, uint64_t *size_out, struct err *err);
enum err_code blob_of_file(const char *path,
                           struct blob_hash *hash_out,
                           uint64_t *size_out,
                           struct err *err);

/* Copies from where fd stands to its end into a new file `path`, which only the owner
 * may read. */
enum err_code blob_copy_fd(int fd,
                           const char *path,
                           struct blob_hash *hash_out,
                           uint64_t *size_out,
                           struct err *err);

/* ---- what is there ---- */

/* DIR/ab/<hash>, owned; nothing is looked at. */
char *blob_path(const char *dir, const struct blob_hash *hash) MUST_USE;
/* ERR_NOTFOUND: not there, or not wholly. size_out may be NULL. */
enum err_code blob_size(const char *dir,
                        const struct blob_hash *hash,
                        uint64_t *size_out,
                        struct err *err);
/* Says that the blob is wanted now, so that it is not taken for left over. */
void blob_touch(const char *dir, const struct blob_hash *hash);
/* Keeps small content, durably; what is there already is left alone. */
enum err_code blob_keep_bytes(const char *dir,
                              const void *bytes,
                              size_t n,
                              struct blob_hash *hash_out,
                              struct err *err);
/* Moves a whole file, which its writer has hashed, under its name, durably. It must lie
 * on the file system of dir and is gone afterwards, also if the blob was there already.
 */
enum err_code blob_keep_file(const char *dir,
                             const char *path,
                             const struct blob_hash *hash,
                             struct err *err);

/* ---- one that arrives in pieces ---- */

/* DIR/ab/<hash>.part, locked while it is open. What was written stays when the writer
 * dies, and the next one goes on behind it. */
struct blob_part;

/* Makes the folders. ERR_EXISTS: the blob is there, whole. ERR_LOCKED: somebody else is
 * writing it, here or in another process; try again later. */
enum err_code blob_part_open(const char *dir,
                             const struct blob_hash *hash,
                             uint64_t size,
                             struct blob_part **part_out,
                             struct err *err);
/* Bytes that need not be sent (again); equal to the size when all are there. */
uint64_t blob_part_have(const struct blob_part *part);
/* False unless all of these bytes are there. */
bool blob_part_read(const struct blob_part *part,
                    uint64_t offset,
                    void *bytes,
                    size_t n);
/* Bytes for [offset, offset + n). What is there already is skipped; a gap or an end
 * beyond the size is ERR_INVALID. */
enum err_code blob_part_write(struct blob_part *part,
                              uint64_t offset,
                              const void *bytes,
                              size_t n,
                              struct err *err);
/* All bytes are there (else ERR_STATE): compares the hash, syncs, gives the file its
 * name. ERR_CORRUPT: these are other bytes; they are thrown away, and have is 0 again.
 * Takes the time to read the file if an earlier writer began it. */
enum err_code blob_part_finish(struct blob_part *part, struct err *err);
/* Lets go of the lock; what is not finished stays for the next writer. NULL allowed. */
void blob_part_close(struct blob_part *part);

#endif
