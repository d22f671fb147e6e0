/* SPDX-License-Identifier: Apache-2.0 */
/* data_hash.h – identifies inputs and outputs by their content, and stores them as
 * blobs. Blocking; any thread.
 *
 * The hash of a file is its SHA-256. The hash of a directory is the SHA-256 of
 * "directory\0" and, for each file and directory below it in the byte order of their
 * paths, "PATH\0HASH\0", where HASH is hexadecimal, empty for a directory, and preceded
 * by "x" for a file that its owner may execute. Symbolic links are followed. Other
 * modes, owners and times do not count. */
#ifndef PACKAGE_DATA_HASH_H
#define PACKAGE_DATA_HASH_H

#include <stdatomic.h>

#include "base/warn.h"
#include "package/blob.h"

struct data_list;
struct hash_cache;

struct data_options {
    const char *cache_dir;     /* for remembered hashes; NULL: every file is read */
    bool package;              /* check the limits of a package, and compute `blob` */
    warn_fn *notify;           /* announces a long read; may be NULL */
    const atomic_bool *cancel; /* once set, the result is ERR_CLOSED; may be NULL */
};

struct data_version {
    struct blob_hash hash;
    struct blob_hash blob; /* a file's hash, or that of a directory's tar; may be "" */
    uint64_t blob_bytes;
    uint64_t bytes, files; /* of the content */
    bool is_directory;
};

/* `options` may be NULL. ERR_AGAIN: the data changed while it was read.
 * ERR_UNSUPPORTED: a pipe, socket or device. ERR_INVALID: a broken link or a loop.
 * ERR_TOOBIG: beyond the limits of a package. */
enum err_code data_hash(const char *path,
                        const struct data_options *options,
                        struct data_version *out,
                        struct err *err) MUST_USE;

/* Hashes and stores in one pass, so *out describes exactly the stored bytes. A
 * directory becomes a tar for package_unpack, which depends only on the directory's
 * hash. */
enum err_code data_store(const char *path,
                         const char *blob_dir,
                         struct data_version *out,
                         struct err *err) MUST_USE;

/* Fills in the hashes of files that the caller has listed after opening the cache. */
enum err_code data_hash_listed(struct data_list *list,
                               const struct hash_cache *cache,
                               struct err *err) MUST_USE;

#endif
