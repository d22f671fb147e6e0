/* SPDX-License-Identifier: Apache-2.0 */
/* memory_file.c – memfd_create, with an unlinked temporary file as fallback. The system
 * call needs Linux 3.17 and its wrapper glibc 2.27, hence _GNU_SOURCE for syscall. */
#define _GNU_SOURCE
#include "base/sys/memory_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/sys/kernel_numbers.h"

#define CLOSED_ON_EXEC 1u /* MFD_CLOEXEC */

/* `path` ends with XXXXXX. */
static int unnamed(char *path)
{
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0) {
        unlink(path);
    }
    return fd;
}

int memory_file_open(const char *name)
{
    int fd = (int)syscall(SYS_memfd_create, name, CLOSED_ON_EXEC);
    if (fd < 0 && errno == ENOSYS) {
        char in_memory[] = "/dev/shm/winnow-XXXXXX";
        char on_disk[] = "/tmp/winnow-XXXXXX";
        fd = unnamed(in_memory);
        fd = fd < 0 ? unnamed(on_disk) : fd;
    }
    return fd;
}
