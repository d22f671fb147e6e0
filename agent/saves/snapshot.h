/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot.h – a directory with a trial's own files as they were at one moment.
 *
 * Large files are hard links, which the preloaded library separates before a program
 * overwrites one. Small files are copies, so appending to them changes no snapshot.
 * Blocking; any thread. */
#ifndef AGENT_SAVES_SNAPSHOT_H
#define AGENT_SAVES_SNAPSHOT_H

#include "agent/files/trial_manifest.h"
#include "agent/saves/engine/rollback.h"

struct snapshot_source {
    trial_files files;   /* with directories */
    const char *earlier; /* a snapshot whose copies are reused; it need not exist */
    bool is_running;     /* so a file that has changed since its listing is ERR_AGAIN */
    bool may_copy;       /* large files too, where there are no hard links */
};

/* `dir` appears when it is complete. */
enum err_code
snapshot_take(const char *dir, struct snapshot_source source, struct err *err);
/* The same from files that are anywhere: each has its `content`, or is a `link`. */
enum err_code snapshot_assemble(const char *dir, trial_files files, struct err *err);
/* The manifest from which it was taken, with paths into `dir`, which must outlive it.
 */
struct trial_manifest snapshot_list_files(const char *dir) MUST_USE;
struct listing listing_of(const struct trial_manifest *manifest);
/* See WRITES_OPEN_MODE. */
void snapshot_set_open(const char *path, bool is_open);
/* Makes it survive a loss of power. */
void snapshot_sync(const char *dir);

/* `links` counts, by inode, the names that large files have in snapshots. */
void snapshot_count_links(const char *dir, struct map_u64 *links);
/* Whether the file has more names than those, and `own` further ones. */
bool snapshot_file_is_shared(const struct trial_file *file,
                             const struct map_u64 *links,
                             size_t own);
/* Replaces such files of a trial by copies, since the store may have the other name. */
enum err_code
snapshot_unshare(trial_files files, const struct map_u64 *links, struct err *err);

/* Puts the files of one place below `to`, and removes those that the trial had removed.
 */
enum err_code snapshot_restore(trial_files files,
                               enum file_place place,
                               const char *to,
                               const struct map_u64 *links,
                               struct err *err);

#endif
