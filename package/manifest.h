/* SPDX-License-Identifier: Apache-2.0 */
/* manifest.h – what is in a project, file by file, and how two projects differ. A
 * project is a package (the tar among the blobs) or a folder, as it would be packed.
 * Blocking; any thread. */
#ifndef PACKAGE_MANIFEST_H
#define PACKAGE_MANIFEST_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "package/blob.h"
#include "package/scan.h"

struct manifest_entry {
    char *path;   /* owned */
    char *target; /* of a link, else NULL; owned */
    enum package_kind kind;
    bool executable;
    uint64_t size;
    struct blob_hash hash; /* of a file's content, else "" */
};

struct manifest {
    char *place; /* the package or the folder; owned */
    bool is_package;
    VEC(struct manifest_entry) entries; /* in the order of a package */
    struct left_out left_out;
};

/* Reads all of it. The errors are those of unpacking or packing. `filter` may be NULL.
 */
enum err_code
manifest_read_package(const char *tar, struct manifest *out, struct err *err);
enum err_code manifest_read_folder(const char *folder,
                                   const struct package_filter *filter,
                                   struct manifest *out,
                                   struct err *err);
/* A zeroed one is allowed. */
void manifest_fini(struct manifest *manifest);

/* A path that is not the same in both: `was` NULL: added; `is` NULL: removed. */
struct manifest_change {
    const struct manifest_entry *was, *is;
};
struct manifest_changes {
    VEC(struct manifest_change) all; /* by path; borrow from both manifests */
};
void manifest_compare(const struct manifest *was,
                      const struct manifest *is,
                      struct manifest_changes *out);

/* Appends the content of a file of the manifest; ERR_TOOBIG beyond what buf takes. */
enum err_code manifest_read_file(const struct manifest *manifest,
                                 const struct manifest_entry *entry,
                                 struct strbuf *buf,
                                 struct err *err);

#endif
