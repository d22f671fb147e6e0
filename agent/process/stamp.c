/* SPDX-License-Identifier: Apache-2.0 */
/* stamp.c – detects changes to a file by its timestamps. */
#include "agent/process/directories.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/times.h"

/* More than the tick of the roughest clock. */
#define DATED_BACK_S 10
#define TICK_S_MAX   2

int64_t timespec_ns(struct timespec time)
{
    return num_add_sat_i64(num_mul_sat_i64(time.tv_sec, MS_PER_S * NS_PER_MS),
                           time.tv_nsec);
}

bool timespec_is_same(struct timespec a, struct timespec b)
{
    return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

bool timespec_is_before(struct timespec a, struct timespec b)
{
    return a.tv_sec != b.tv_sec ? a.tv_sec < b.tv_sec : a.tv_nsec < b.tv_nsec;
}

bool stamp_take_dated(int at,
                      const char *path,
                      struct timespec modified,
                      struct stamp *stamp_out)
{
    /* A clock without fractions may give the next write the same time. */
    if (modified.tv_nsec == 0 && llabs(time(NULL) - modified.tv_sec) <= TICK_S_MAX) {
        modified.tv_sec -= TICK_S_MAX;
    }
    const struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, modified };
    return utimensat(at, path, times, AT_SYMLINK_NOFOLLOW) == 0
           && fstatat(at, path, &stamp_out->was, AT_SYMLINK_NOFOLLOW) == 0;
}

bool stamp_take(int at, const char *path, struct stamp *stamp_out)
{
    struct timespec modified = {};
    IGNORE_ERR(clock_gettime(CLOCK_REALTIME, &modified), "the clock is there");
    modified.tv_sec -= DATED_BACK_S;
    return stamp_take_dated(at, path, modified, stamp_out);
}

bool stat_is_same(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && timespec_is_same(a->st_ctim, b->st_ctim)
           && timespec_is_same(a->st_mtim, b->st_mtim) && a->st_mode == b->st_mode
           && a->st_nlink == b->st_nlink && a->st_uid == b->st_uid
           && a->st_gid == b->st_gid && a->st_size == b->st_size;
}

bool stamp_holds(int at, const char *path, const struct stamp *stamp)
{
    struct stat now;
    return fstatat(at, path, &now, AT_SYMLINK_NOFOLLOW) == 0
           && stat_is_same(&now, &stamp->was);
}

bool stamps_show_new_entries(const char *dir)
{
    AUTO_FREE char *probe = mem_printf("%s/.winnow-probe", dir);
    struct stamp stamp;
    bool shows = stamp_take(AT_FDCWD, dir, &stamp)
                 && overlay_write(probe, STR_LIT(""), NULL) == ERR_OK
                 && !stamp_holds(AT_FDCWD, dir, &stamp);
    unlink(probe);
    return shows;
}
