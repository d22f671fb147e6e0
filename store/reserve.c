/* SPDX-License-Identifier: Apache-2.0 */
/* reserve.c – see reserve.h. Free space is found by allocating it, because statvfs does
 * not show a quota. */
#define _GNU_SOURCE /* fallocate */
#include "store/reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"

#define RESERVE_FILE "reserve"
/* Released at once. Whatever filled the disk may take what a commit leaves of it. */
#define STEP_BYTES ((off_t)1024 * 1024)
/* The second part, and both. */
#define REMOVAL_BYTES (2 * STEP_BYTES)
#define RESERVE_BYTES (6 * STEP_BYTES)
/* Without it, the next write would find the disk full again. */
#define HEADROOM_BYTES STEP_BYTES
/* Enough while it is whole, which is checked often. */
#define PROBE_BYTES ((off_t)64 * 1024)
/* What reserve_refill may leave unused. */
#define REFILL_STEP_BYTES (STEP_BYTES / 4)

/* -1: there is no such file. */
static off_t file_size(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 ? status.st_size : -1;
}

/* `fd` appends. */
static enum err_code allocate(int fd, off_t offset, off_t bytes)
{
    if (fallocate(fd, 0, offset, bytes) == 0) {
        return ERR_OK;
    }
    if (errno == ENOSPC || errno == EDQUOT) {
        return ERR_FULL;
    }
    /* NFS 3 has no fallocate, and reports a lack of space only at the sync. */
    AUTO_FREE char *zeros = mem_alloc((size_t)bytes);
    enum err_code code = fsx_write_all(fd, zeros, (size_t)bytes, NULL);
    return code == ERR_OK && fsync(fd) != 0 ? err_set_errno(NULL, errno, "fsync")
                                            : code;
}

/* Extends the file to `size` if `headroom` more would fit, or leaves it as it is. */
static enum err_code grow(const char *path, off_t size, off_t headroom)
{
    AUTO_FD int fd =
        open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
    off_t before = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;
    if (before < 0) {
        return err_set_errno(NULL, errno, "open");
    }
    off_t bytes = size + headroom - before;
    if (bytes <= 0) {
        return ERR_OK;
    }
    enum err_code code = allocate(fd, before, bytes);
    IGNORE_ERR(ftruncate(fd, code == ERR_OK ? size : before), "it stays larger");
    return code;
}

bool reserve_release(const char *home, enum reserve_use use)
{
    AUTO_FREE char *path = fsx_path_join(home, RESERVE_FILE);
    off_t least = use == RESERVE_FOR_REMOVAL ? 0 : REMOVAL_BYTES;
    off_t size = file_size(path);
    AUTO_FD int fd = size > least ? open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
    return fd >= 0 && ftruncate(fd, MAX_OF(size - STEP_BYTES, least)) == 0;
}

bool reserve_restore(const char *home)
{
    AUTO_FREE char *path = fsx_path_join(home, RESERVE_FILE);
    off_t size = file_size(path);
    bool is_whole = size >= RESERVE_BYTES;
    enum err_code code =
        size < REMOVAL_BYTES ? grow(path, REMOVAL_BYTES, HEADROOM_BYTES) : ERR_OK;
    if (code == ERR_OK) {
        code = grow(path, RESERVE_BYTES, is_whole ? PROBE_BYTES : HEADROOM_BYTES);
    }
    if (code == ERR_FULL && is_whole) {
        reserve_release(home, RESERVE_FOR_WRITES);
    }
    if (code != ERR_OK && code != ERR_FULL) {
        unlink(path); /* the home works without; a short one would count as in use */
    }
    return code != ERR_FULL;
}

void reserve_refill(const char *home)
{
    AUTO_FREE char *path = fsx_path_join(home, RESERVE_FILE);
    off_t size = RESERVE_BYTES;
    while (size > 0 && grow(path, size, 0) == ERR_FULL) {
        size -= REFILL_STEP_BYTES;
    }
}

bool reserve_is_in_use(const char *home)
{
    AUTO_FREE char *path = fsx_path_join(home, RESERVE_FILE);
    off_t size = file_size(path);
    return size >= 0 && size < RESERVE_BYTES;
}
