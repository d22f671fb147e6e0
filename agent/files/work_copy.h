/* SPDX-License-Identifier: Apache-2.0 */
/* work_copy.h – the copies of a project in which attempts run. */
#ifndef AGENT_FILES_WORK_COPY_H
#define AGENT_FILES_WORK_COPY_H

#include "agent/files/trial_manifest.h"
#include "agent/process/directories.h"
#include "package/package.h"

/* ---- ancestors.c: the directories above a working copy. They repeat the project's
 * path, and their other entries are links to the originals, so `../data` leads where it
 * does from the project. Blocking; any thread. */

struct ancestor {
    char *dir;
    struct stamp stamp;
};

struct ancestors {
    char *top;                   /* stands for "/" */
    char *end;                   /* the place of the copy */
    VEC(struct ancestor) levels; /* from the parent of `end` up to `top` */
    bool has_links;
    struct git_snapshot
        git; /* for a repository among them; borrowed for ancestors_make */
};

/* `original` is the real path of the project; NULL: there is nothing to link to. */
void ancestors_init(struct ancestors *ancestors, const char *top, const char *original);
/* Changes the paths, for a tree that is renamed to `top`. */
void ancestors_move(struct ancestors *ancestors, const char *top);
/* Creates the directories, or undoes what an attempt did to them. */
enum err_code ancestors_make(const struct ancestors *ancestors, struct err *err);
/* Call once `end` exists. */
void ancestors_stamp(struct ancestors *ancestors);
/* Whether no entry was added, replaced or removed since ancestors_stamp. */
bool ancestors_is_unchanged(const struct ancestors *ancestors);
/* Adds the new entries, such as ../model.pkl. */
void ancestors_list_changes(const struct ancestors *ancestors,
                            struct trial_manifest *manifest);
void ancestors_fini(struct ancestors *ancestors);
/* Makes `path` a real, writable directory, in place of any other kind of entry. */
enum err_code directory_restore(const char *path, mode_t mode, struct err *err);

/* ---- work_copy.c: copies of a project, one for each running attempt.
 *
 * Copying and removing a small project costs several times as much as a short trial. So
 * the next attempt reuses a copy, after the changes of the last one are undone.
 *
 * Everything runs on the loop's thread, except where noted. */

struct copy_source;
struct uv_loop_s;
/* Working copies of one directory. */
struct work_copies;
/* One of them; it belongs to one attempt at a time. */
struct work_copy;

/* `parent` is a directory of the agent's own. `original` is the user's directory that
 * the copies stand for; may be NULL or missing. NULL and err when there is no place. */
struct work_copies *work_copies_create(struct uv_loop_s *loop,
                                       const char *original,
                                       const char *parent,
                                       struct err *err) MUST_USE;
/* A further reference if they are copies of that directory, or else NULL. Sweeps that
 * share copies link its datasets only once. NULL allowed. */
struct work_copies *work_copies_share(struct work_copies *copies,
                                      const char *original) MUST_USE;
/* If `dir` passes its group on to new files, so do the copies. */
void work_copies_inherit_group(const struct work_copies *copies, const char *dir);
/* Removes the copies that have been idle for a while. NULL allowed. */
void work_copies_trim(struct work_copies *copies);
/* Call when the directory is no longer needed. Copies are removed as their attempts
 * release them. NULL allowed. */
void work_copies_close(struct work_copies *copies);

/* A copy for an attempt, which may have to be made first. Attempts with the same
 * `source_id` pass the same source to work_copy_make. */
struct work_copy *work_copy_take(struct work_copies *copies,
                                 uint64_t source_id) MUST_USE;
/* Has it made below `top`, which does not exist, so that all attempts of a trial have
 * the same paths. It stays there when it is released, unless it has been returned. */
void work_copy_place(struct work_copy *copy, const char *top);
/* Moves it back for the next trial, or removes it. Any thread. */
void work_copy_return(struct work_copy *copy);
/* Absolute; there once the copy is made. */
const char *work_copy_dir(const struct work_copy *copy);
/* The real path of the user's directory; NULL if it is not here, or `copy` is NULL. */
const char *work_copy_original(const struct work_copy *copy);
const struct ancestors *work_copy_ancestors(const struct work_copy *copy);
bool work_copy_is_made(const struct work_copy *copy);
/* Makes it; any thread. */
enum err_code work_copy_make(struct work_copy *copy,
                             const struct copy_source *source,
                             struct err *err);
/* Replaces the file at this absolute path, which then counts as unchanged. So it must
 * be done for each attempt. Any thread. */
enum err_code work_copy_replace(struct work_copy *copy,
                                const char *path,
                                struct str bytes,
                                struct err *err);
/* After the attempt: true if it is quickly seen to have changed nothing. */
bool work_copy_is_plainly_unchanged(struct work_copy *copy);
/* After the attempt: adds what it did to the copy and its parents. Any thread. */
void work_copy_list_changes(struct work_copy *copy, struct trial_manifest *manifest);
/* The same while it may still change. */
void work_copy_list_changes_so_far(struct work_copy *copy,
                                   struct trial_manifest *manifest);
/* See copy_plan.too_large. */
const char *work_copy_too_large(const struct work_copy *copy);
/* Nothing of the attempt runs any more. With `needs_space`, the copy is not kept. */
void work_copy_release(struct work_copy *copy, bool needs_space);

#endif
