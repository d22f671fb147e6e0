/* SPDX-License-Identifier: Apache-2.0 */
/* pack.h – a project's folder as one file: a tar whose bytes depend only on the names,
 * contents, executable bits and link targets in the folder, not on times, owners or the
 * order in which the file system lists them, apart from what a filter adds in
 * `.winnow`. Blocking; any thread. */
#ifndef PACKAGE_PACK_H
#define PACKAGE_PACK_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/map.h"
#include "package/blob.h"
#include "package/show.h"

struct left_out;

/* What agents can take from the directory itself (package/left_out.c). */
enum package_sharing {
    SHARE_NOTHING,
    SHARE_IGNORED, /* outer links, virtual environments, and what .winnowignore names */
    SHARE_GIT_IGNORED /* also large entries that git ignores */
};

/* A part of a directory. Paths are relative to it, and include everything below them.
 */
struct package_filter {
    char **only; /* patterns of base/glob.h; none: everything */
    size_t only_len;
    char **without; /* paths */
    size_t without_len;
    const char *workdir; /* `project.workdir`; borrowed */
    bool may_miss;       /* a pattern that matches nothing is no error */
    enum package_sharing sharing;
    bool is_frozen; /* sharing then covers all data, ignored or not, and the commit is
                       noted */
    struct map_str code; /* never data: that, used code, and their parents */
    char *
        *unshared; /* patterns of files that trials must not share, although ignored */
    size_t unshared_len;
    /* To compare the directory with a package: what that left out. Other links that
     * leave the directory are then listed. NULL: it is not compared. */
    const struct left_out *compared;
    bool
        versions_private; /* private files are packaged although they could be shared */
    /* Whether trials may need the private directory of this name. NULL: they may. */
    bool (*needs_dir)(const char *root, const char *sweep_text, const char *name);
    const char *sweep_text; /* borrowed */
    bool is_sent;           /* it gets the times and modes of its files */
    const char *repository; /* a `.git` that it gets; NULL: none */
};

/* What a package may hold, packed or unpacked. 0: the maximum of base/limits.h. */
struct package_limits {
    uint64_t bytes_max;                  /* content of all files together */
    uint64_t files_max;                  /* files, folders and links */
    const struct package_filter *filter; /* for packing; NULL: none */
};

struct package_info {
    struct blob_hash hash;
    uint64_t bytes;         /* of the tar */
    uint64_t content_bytes; /* of the files in it */
    uint64_t files;         /* files, folders and links */
    uint64_t private_files; /* see file_is_private */
    struct shown first_private;
};

/* Packs the folder into the blobs under blob_dir (made if absent). Left out: `.git`,
 * `.winnow` and `__pycache__` at any depth, and what a `.winnowignore` names
 * (package/ignore.h). Errors name the path and say what to do:
 * ERR_TOOBIG beyond the limits; ERR_UNSUPPORTED a socket, pipe or device; ERR_INVALID a
 * link that leaves the folder; ERR_DENIED an unreadable file; ERR_AGAIN a file that
 * went on changing while it was read. limits may be NULL. */
enum err_code package_pack(const char *folder,
                           const struct package_limits *limits,
                           const char *blob_dir,
                           struct package_info *info_out,
                           struct err *err);

/* What would be packed, without reading it: content_bytes and files. The errors are the
 * same, but for files that cannot be read. */
enum err_code package_measure(const char *folder,
                              const struct package_limits *limits,
                              struct package_info *info_out,
                              struct err *err);

#endif
