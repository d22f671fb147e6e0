/* SPDX-License-Identifier: Apache-2.0 */
/* hash_cache.h – remembers the hashes of files between commands. Nothing here fails: a
 * cache that is missing, damaged or read-only only costs time. Blocking; any thread. */
#ifndef PACKAGE_HASH_CACHE_H
#define PACKAGE_HASH_CACHE_H

#include "base/strbuf.h"
#include "package/data_list.h"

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
