/* SPDX-License-Identifier: Apache-2.0 */
/* dir.h – iterates over the entries of a directory. Blocking; any thread.
 *
 *     AUTO_DIR struct dir dir = dir_open(path);
 *     while (dir_next(&dir)) {
 *         use(dir.name);
 *     }
 *
 * A directory that cannot be opened has no entries; `error` gives the reason. */
#ifndef BASE_SYS_DIR_H
#define BASE_SYS_DIR_H

#include "base/compiler.h"

struct dir {
    void *stream;             /* NULL: not open */
    int fd;                   /* of an open stream, for openat and the like; borrowed */
    const char *name;         /* of the current entry; valid until the next call */
    unsigned long long inode; /* of the current entry */
    unsigned char listed_type; /* see dir_type */
    int error;                 /* errno of a failed open or read; 0: none */
};

struct dir dir_open(const char *path) MUST_USE;
/* Takes the descriptor. Accepts the -1 of a failed open and records its errno. */
struct dir dir_from_fd(int fd) MUST_USE;
/* Moves to the next entry, skipping "." and "..". False at the end or on an error. */
bool dir_next(struct dir *dir);
/* The current entry's S_IFMT bits, mostly without a system call; 0: it is gone. */
unsigned dir_type(const struct dir *dir);
/* Accepts a zeroed or closed one. */
void dir_close(struct dir *dir);
#define AUTO_DIR CLEANUP(dir_close)

/* False also if the directory cannot be read. */
bool dir_has_entries(const char *path);

#endif
