/* SPDX-License-Identifier: Apache-2.0 */
/* walk.h – iterates over a directory tree, breadth first. Symbolic links below the root
 * are never followed. Blocking; any thread.
 *
 *     AUTO_WALK struct walk walk = walk_open(root);
 *     while (walk_next(&walk)) {
 *         if (walk.name[0] == '.') {
 *             walk_prune(&walk);
 *         }
 *     }
 *
 * Entries that disappear meanwhile are skipped. So are those that cannot be read, and
 * the first of them is recorded in `error`. */
#ifndef BASE_SYS_WALK_H
#define BASE_SYS_WALK_H

#include <sys/stat.h>

#include "base/err.h"
#include "base/sys/dir.h"
#include "base/vec.h"

struct walk {
    /* The current entry; valid until the next call. */
    char *path;           /* starts with the root */
    const char *relative; /* to the root */
    const char *name;
    size_t depth; /* 0: directly in the root */
    size_t index; /* among the entries of its directory */
    struct stat status;

    int error; /* errno; 0: none */
    char *error_path;

    struct dir dir; /* the rest is private */
    VEC(char *) queue;
    size_t opened, depth_end, root_len, listed;
    bool descends;
};

struct walk walk_open(const char *root) MUST_USE;
bool walk_next(struct walk *walk);
/* Does not descend into the current entry. */
void walk_prune(struct walk *walk);
/* Skips the remaining entries of the directory that holds the current one. */
void walk_skip_siblings(struct walk *walk);
/* Fails if an entry could not be read. */
enum err_code walk_check(const struct walk *walk, struct err *err);
void walk_close(struct walk *walk);
#define AUTO_WALK CLEANUP(walk_close)

#endif
