/* SPDX-License-Identifier: Apache-2.0 */
/* work_copy.h – copies of a project, one for each running attempt.
 *
 * Copying and removing a small project costs several times as much as a short trial. So
 * a copy that an attempt left completely unchanged is reused for the next attempt; any
 * other is removed.
 *
 * Everything runs on the loop's thread, except where noted. */
#ifndef AGENT_PROCESS_WORK_COPY_H
#define AGENT_PROCESS_WORK_COPY_H

#include "base/compiler.h"
#include "base/err.h"
#include "package/ignored_data.h"

#include <stdbool.h>

struct uv_loop_s;
/* Copies of one folder. */
struct work_copies;
/* One of them; it belongs to one attempt at a time. */
struct work_copy;

/* `from` does not change while there are copies of it, `parent` is a folder of the
 * agent's own. NULL and err when there is no place for copies. */
struct work_copies *work_copies_create(struct uv_loop_s *loop,
                                       const char *from,
                                       const char *parent,
                                       struct err *err) MUST_USE;
/* Copies get `source` at this relative path, instead of a top-level entry of that name.
 * Before the first copy is taken, and parents first. */
void work_copies_add(struct work_copies *copies,
                     const char *path,
                     const char *source,
                     enum entry_placement placement);
/* If `dir` passes its group on to new files, so do the copies. */
void work_copies_inherit_group(const struct work_copies *copies, const char *dir);
/* Relative links that leave the directory keep their targets in copies. Before the
 * first copy is taken. */
void work_copies_keep_outer_links(struct work_copies *copies);
/* The folder is not needed any more. Copies go when their attempts give them back. NULL
 * allowed. */
void work_copies_close(struct work_copies *copies);

/* A copy for an attempt, which may have to be made first. */
struct work_copy *work_copy_take(struct work_copies *copies) MUST_USE;
/* Absolute; there once the copy is made. */
const char *work_copy_dir(const struct work_copy *copy);
bool work_copy_is_made(const struct work_copy *copy);
/* Makes it; any thread. */
enum err_code work_copy_make(struct work_copy *copy, struct err *err) MUST_USE;
/* The agent has changed the copy in a way that it repeats for each attempt, so this
 * does not prevent its reuse. Any thread. */
void work_copy_accept(struct work_copy *copy);
/* After the attempt: true if it is quickly seen to have changed nothing. */
bool work_copy_is_plainly_unchanged(struct work_copy *copy);
/* After the attempt: whether it changed nothing. Any thread. */
bool work_copy_is_unchanged(struct work_copy *copy);
/* Whether the copy had this relative path before the attempt, and it is still the same.
 * Any thread. */
bool work_copy_has_original(const struct work_copy *copy, const char *path);
/* Nothing of the attempt runs any more. */
void work_copy_release(struct work_copy *copy);

#endif
