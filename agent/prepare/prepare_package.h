/* SPDX-License-Identifier: Apache-2.0 */
/* prepare_package.h – a blob of the coordinator as an entry of the machine's cache, for
 * the steps that prepare projects and inputs. */
#ifndef AGENT_PREPARE_PREPARE_PACKAGE_H
#define AGENT_PREPARE_PREPARE_PACKAGE_H

#include "base/base.h"
#include "package/blob.h"

struct cache_entry;
struct preparation;

/* `dir` is the entry's directory. */
struct package_ops {
    const char *kind; /* of cache entries */
    const char *tree; /* in an entry: files that later packages may reuse; NULL: none */
    /* A modified entry is replaced without waiting for the programs that use it. */
    bool replaces_in_use;
    /* On the thread pool: makes the entry from the blob's file, which it may move.
     * *bytes_out is the disk space taken. */
    enum err_code (*install)(const struct preparation *prep,
                             const char *dir,
                             const char *blob,
                             uint64_t *bytes_out,
                             struct err *err);
    /* On the thread pool: false if an existing entry was modified. */
    bool (*is_intact)(const struct preparation *prep, const char *dir);
    /* Called once. Takes what `entry` holds; NULL after the error `err`. */
    void (*done)(struct preparation *prep,
                 struct cache_entry *entry,
                 const struct err *err);
};

struct package_request {
    const struct package_ops *ops;
    char label[96];       /* for messages: "the project" */
    struct blob_hash key; /* the entry's name */
    struct blob_hash blob;
    uint64_t blob_bytes;
};

/* Fetches and installs the blob unless the cache has it. Uses prep->work until `done`.
 */
void package_begin(struct preparation *prep, const struct package_request *request);
void package_hurry(struct preparation *prep);

#endif
