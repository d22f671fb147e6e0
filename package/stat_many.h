/* SPDX-License-Identifier: Apache-2.0 */
/* stat_many.h – calls stat on many files of one directory, in several threads. These
 * calls are most of the cost of unchanged data, above all on a network file system. */
#ifndef PACKAGE_STAT_MANY_H
#define PACKAGE_STAT_MANY_H

#include <stddef.h>
#include <sys/stat.h>

struct stat_request {
    char *path;       /* for the caller */
    const char *name; /* within the directory */
    struct stat status;
    int error; /* errno, or 0 */
};

/* Fills in `status` and `error`, following symbolic links. Blocking. */
void stat_many(int dir_fd, struct stat_request *requests, size_t len);

#endif
