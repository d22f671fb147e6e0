/* SPDX-License-Identifier: Apache-2.0 */
/* tar_reader.h – iterates over a tar archive without unpacking it. Blocking. */
#ifndef PACKAGE_TAR_READER_H
#define PACKAGE_TAR_READER_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/compiler.h"

/* The strings are valid until the next call. */
struct tar_reader {
    struct archive *archive;
    const char *error;            /* NULL: none so far */
    const char *compression;      /* "", "+gzip" or "+zstd" */
    const char *path;             /* of the current member */
    const char *link, *hard_link; /* NULL: it is none */
    mode_t mode;
};

/* Reads from the position of `fd`, which stays open. */
struct tar_reader tar_reader_open(int fd) MUST_USE;
/* False at the end or on an error. */
bool tar_reader_next(struct tar_reader *reader);
/* The current member's content, as read(2) returns it. */
ssize_t tar_reader_read(struct tar_reader *reader, void *bytes, size_t n);
void tar_reader_close(struct tar_reader *reader);
#define AUTO_TAR_READER CLEANUP(tar_reader_close)

#endif
