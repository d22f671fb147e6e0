/* SPDX-License-Identifier: Apache-2.0 */
/* file_claim.c – claims on metrics files, implemented as byte-range locks on a file in
 * shared memory.
 *
 * The metrics files themselves cannot be locked: they may not exist yet, and may be
 * replaced. A lock is released when its process exits, however it exits. The lock file
 * belongs to the user, so other users cannot block trials.
 *
 * _GNU_SOURCE for open file description locks (F_OFD_SETLK). */
#define _GNU_SOURCE
#include "agent/follow/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/kernel_numbers.h"

#define CLAIMS_FILE "/dev/shm/winnow-files"

int file_claims_open(void)
{
    AUTO_FREE char *path = mem_printf(CLAIMS_FILE "-%u", (unsigned)geteuid());
    struct stat status;
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (fd >= 0
        && (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)
            || status.st_uid != geteuid())) {
        close(fd);
        return -1;
    }
    return fd;
}

void file_claims_close(int claims)
{
    struct flock all = { .l_type = F_UNLCK, .l_whence = SEEK_SET };
    if (claims >= 0) {
        /* A child process shares the descriptor until it has executed its program. */
        IGNORE_ERR(fcntl(claims, F_OFD_SETLK, &all),
                   "then they end with the last close");
        close(claims);
    }
}

/* The byte that stands for the files; those to be joined have the odd ones. */
static struct flock lock_of(const char *pattern, short type, bool joined)
{
    uint64_t at = str_hash64(str_from(pattern)) >> 3;
    return (struct flock){ .l_type = type,
                           .l_whence = SEEK_SET,
                           .l_start = (off_t)(at << 1 | (joined ? 1 : 0)),
                           .l_len = 1 };
}

bool file_claim_take(int claims, const char *pattern)
{
    struct flock lock = lock_of(pattern, F_WRLCK, false);
    return claims < 0 || fcntl(claims, F_OFD_SETLK, &lock) == 0
           || (errno != EAGAIN && errno != EACCES);
}

void file_claim_join(int claims, const char *pattern)
{
    struct flock lock = lock_of(pattern, F_RDLCK, true);
    if (claims >= 0) {
        IGNORE_ERR(fcntl(claims, F_OFD_SETLK, &lock), "then we seem to be alone");
    }
}

bool file_claim_is_alone(int claims, const char *pattern)
{
    struct flock lock = lock_of(pattern, F_WRLCK, true);
    return claims < 0 || fcntl(claims, F_OFD_GETLK, &lock) != 0
           || lock.l_type == F_UNLCK;
}
