/* SPDX-License-Identifier: Apache-2.0 */
/* archive.h – a snapshot as one tar file, which arrives on another machine whole
 * or not at all. Unlike a package, it keeps times, modes and all links. Blocking; any
 * thread. */
#ifndef AGENT_SAVES_ARCHIVE_H
#define AGENT_SAVES_ARCHIVE_H

#include <stdatomic.h>

#include "base/base.h"
#include "package/blob.h"

struct save_archive {
    const char *snapshot;         /* its directory */
    const char *checkpoint_dir;   /* the trial's, on this machine */
    const char *path;             /* of the tar file */
    const atomic_bool *cancelled; /* may be NULL */
    /* Results: */
    struct blob_hash hash;
    uint64_t size;
    bool has_stale_paths; /* a saved file names the directory on the other machine */
};

/* Sets `hash` and `size`. ERR_FULL: it would be larger than `room`. */
enum err_code
save_archive_pack(struct save_archive *archive, uint64_t room, struct err *err);
/* Creates `snapshot`, and sets `has_stale_paths`. Nothing is written outside it. */
enum err_code save_archive_unpack(struct save_archive *archive, struct err *err);

#endif
