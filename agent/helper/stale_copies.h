/* SPDX-License-Identifier: Apache-2.0 */
/* stale_copies.h – removes the working copies that a killed agent left, whose links
 * lead all over the machine. Only libc: both winnow and its helper have it. */
#ifndef AGENT_HELPER_STALE_COPIES_H
#define AGENT_HELPER_STALE_COPIES_H

/* In the work directory; names the newest helper (agent/process/predecessor.h). */
#define HELPER_NOTE_NAME "helper"
/* Of names in its directory attempts/. */
#define WORK_COPIES_PREFIX "project."
/* A link to the marker of an attempt whose copy, PLACED_COPY_NAME, is beside that
 * (agent/saves/directory.h). It loses only the outside links that it was given. */
#define PLACED_COPY_PREFIX     WORK_COPIES_PREFIX "of-"
#define PLACED_COPY_NAME       "project"
#define RECOVERY_MARKER_SUFFIX ".running"

/* `work_dir` is a real path. `is_abandoned` is called after the copies are listed, so
 * an agent that starts later keeps its own. While an attempt awaits recovery, only the
 * links that leave the work directory are removed. Follows no link, enters no mount. */
void stale_copies_remove(const char *work_dir,
                         bool (*is_abandoned)(const char *work_dir));

#endif
