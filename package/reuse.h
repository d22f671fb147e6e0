/* SPDX-License-Identifier: Apache-2.0 */
/* reuse.h – while a package is downloaded, takes its unchanged files from earlier
 * packages on this machine. Blocking; any thread, one at a time.
 *
 * A large package for another machine begins with PACKAGE_INDEX_FILE, which older
 * agents ignore. As for rsync, a file is unchanged if it has the same path, size and
 * modification time. If that is wrong, the package's hash reveals it. */
#ifndef PACKAGE_REUSE_H
#define PACKAGE_REUSE_H

#include "base/base.h"
#include "package/scan.h"

/* For each file and directory "OFFSET KIND EXECUTABLE SIZE SECONDS NANOSECONDS PATH" in
 * decimal, and a NUL. The offset of its header counts from the end of the index. */
#define PACKAGE_INDEX_FILE PACKAGE_OWN_DIR "/index"
/* A smaller package has no index. packaging/pools/ssh has the same limit. */
#define PACKAGE_INDEX_FROM_BYTES ((uint64_t)1 << 20)

void package_index_print(const struct scan *scan, struct strbuf *out);

struct package_reuse;

/* The earlier packages are unpacked in `directory`/NAME/`tree`. NULL: there is none. */
struct package_reuse *package_reuse_create(const char *directory,
                                           const char *tree) MUST_USE;
/* Appends to the part of a package of `size` bytes for as long as this machine has what
 * comes next. Returns the offset up to which the caller must then download. */
uint64_t package_reuse_advance(struct package_reuse *self,
                               struct blob_part *part,
                               uint64_t size);
/* NULL allowed. */
void package_reuse_destroy(struct package_reuse *self);

#endif
