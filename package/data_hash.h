/* SPDX-License-Identifier: Apache-2.0 */
/* data_hash.h – identifies inputs and outputs by the hash of their content. */
#ifndef PACKAGE_DATA_HASH_H
#define PACKAGE_DATA_HASH_H

#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/base.h"
#include "base/warn.h"
#include "package/blob.h"

/* ---- data_hash.c: identifies inputs and outputs by their content, and stores them as
 * blobs. Blocking; any thread.
 *
 * The hash of a file is its SHA-256. The hash of a directory is the SHA-256 of
 * "directory\0" and, for each file and directory below it in the byte order of their
 * paths, "PATH\0HASH\0", where HASH is hexadecimal, empty for a directory, and preceded
 * by "x" for a file that its owner may execute. Symbolic links are followed. Other
 * modes, owners and times do not count. */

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
                        struct err *err);

/* Hashes and stores in one pass, so *out describes exactly the stored bytes. A
 * directory becomes a tar for package_unpack, which depends only on the directory's
 * hash. */
enum err_code data_store(const char *path,
                         const char *blob_dir,
                         struct data_version *out,
                         struct err *err);

/* Fills in the hashes of files that the caller has listed after opening the cache. */
enum err_code data_hash_listed(struct data_list *list,
                               const struct hash_cache *cache,
                               struct err *err);

/* ---- data_list.c: the files of an input or output, with what stat reports of them.
 * Blocking; any thread. */

/* A file with an equal stamp is taken to have equal content. Has no padding. */
struct file_stamp {
    uint64_t device, inode, size;
    uint64_t mtime_ns, ctime_ns;
};
struct file_stamp file_stamp_of(const struct stat *status);

struct data_entry {
    char *path; /* relative to `root`; "" for a root that is a file; owned */
    struct file_stamp stamp;
    struct blob_hash hash; /* "": a directory, or not known yet */
    bool is_directory, executable;
    uint32_t links;
    uint32_t parent; /* only while listing: index + 1, or 0 for the root */
};

struct data_list {
    const char *root;               /* borrowed */
    const atomic_bool *cancel;      /* borrowed; may be NULL */
    VEC(struct data_entry) entries; /* sorted by the bytes of their paths */
    uint64_t bytes, files;
    bool is_directory;
};

/* Lists list->root: a file, or everything below a directory, following symbolic links.
 * Takes one stat for each entry. */
enum err_code data_list_read(struct data_list *list, struct err *err);
/* ERR_CLOSED once list->cancel is set. */
enum err_code data_list_check_cancel(const struct data_list *list, struct err *err);
/* Takes `path`. */
void data_list_add(struct data_list *list, char *path, const struct stat *status);
/* The path of an entry including the root; owned. */
char *data_list_path(const struct data_list *list, const char *path) MUST_USE;
void data_list_fini(struct data_list *list);
#define AUTO_DATA_LIST CLEANUP(data_list_fini)

/* ---- hash_cache.c: remembers the hashes of files between commands. Nothing here
 * fails: a cache that is missing, damaged or read-only only costs time. Blocking; any
 * thread. */

/* The remembered hashes of one file or directory. */
struct hash_cache {
    char *path;          /* of the table; NULL: nothing is remembered */
    struct strbuf table; /* as it was read */
    uint64_t opened_ns;
    /* The package of the directory when its hash was `packed`; "": not known. */
    struct blob_hash packed, blob;
    uint64_t blob_bytes;
};

/* Call it before the files are listed. `cache_dir` may be NULL. `variant` distinguishes
 * different selections of files from one root. */
struct hash_cache
hash_cache_open(const char *cache_dir, const char *root, const char *variant) MUST_USE;
/* Fills in the hashes that are remembered. */
void hash_cache_recall(const struct hash_cache *cache, struct data_list *list);
/* Replaces the table by the hashes in `list`, except those of recently changed files.
 */
void hash_cache_save(const struct hash_cache *cache, const struct data_list *list);
void hash_cache_fini(struct hash_cache *cache);
#define AUTO_HASH_CACHE CLEANUP(hash_cache_fini)

#endif
