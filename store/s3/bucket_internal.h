/* SPDX-License-Identifier: Apache-2.0 */
/* bucket_internal.h – shared by bucket.c and parts.c. */
#ifndef STORE_S3_BUCKET_INTERNAL_H
#define STORE_S3_BUCKET_INTERNAL_H

#include "package/blob.h"
#include "store/s3/address.h"
#include "store/s3/bucket.h"
#include "store/s3/request.h"

struct bucket {
    struct bucket_address address;
    struct bucket_connection *connection;
    const atomic_bool *stop; /* may be NULL */
};

/* PREFIX/FOLDER/NAME, URL-encoded (mem_free). */
char *
bucket_key(const struct bucket *bucket, const char *folder, const char *name) MUST_USE;

/* Larger files use a multipart upload, with parts of at least this size. */
#define PART_BYTES ((uint64_t)16 * 1024 * 1024)
/* S3's limit for one upload. */
#define PARTS_MAX 10000

/* A file's parts, and the SHA-256 of each. */
struct bucket_parts {
    uint64_t bytes; /* of each but the last */
    size_t len;
    struct blob_hash *hashes; /* mem_free, also after an error */
};

/* Reads the file once. ERR_CORRUPT: its bytes do not have the hash that names it. */
enum err_code bucket_hash_parts(const struct bucket *bucket,
                                const struct bucket_file *file,
                                struct bucket_parts *out,
                                struct err *err) MUST_USE;
enum err_code bucket_put_parts(struct bucket *bucket,
                               const struct bucket_file *file,
                               const struct bucket_parts *parts,
                               struct err *err) MUST_USE;

#endif
