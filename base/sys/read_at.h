/* SPDX-License-Identifier: Apache-2.0 */
/* read_at.h – pread that continues after a signal. Errors are -1 with errno. */
#ifndef BASE_SYS_READ_AT_H
#define BASE_SYS_READ_AT_H

#include <errno.h>
#include <stdint.h>
#include <unistd.h>

/* One successful pread. */
static inline ssize_t read_some_at(int fd, void *bytes, size_t n, uint64_t offset)
{
    ssize_t got = -1;
    do {
        got = pread(fd, bytes, n, (off_t)offset);
    } while (got < 0 && errno == EINTR);
    return got;
}

/* Reads fewer than n bytes only at the end of the file. */
static inline ssize_t read_all_at(int fd, void *bytes, size_t n, uint64_t offset)
{
    size_t done = 0;
    for (ssize_t got = 1; done < n && got > 0; done += (size_t)got) {
        got = read_some_at(fd, (char *)bytes + done, n - done, offset + done);
        if (got < 0) {
            return -1;
        }
    }
    return (ssize_t)done;
}

#endif
