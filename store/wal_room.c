/* SPDX-License-Identifier: Apache-2.0 */
/* wal_room.c – see wal_room.h. Knows the layout of a WAL: a head, and frames of a head
 * and a page each. */
#include "store/wal_room.h"

#include <fcntl.h>
#include <limits.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/sys/fsx.h"

#define FILE_HEAD_BYTES  32u
#define FRAME_HEAD_BYTES 24u
#define PAGE_BYTES       4096u
/* Written at once; the next commit waits until these are on disk, too. */
#define PIECE_PAGES 128
/* Of room that is left before more is made: most commits fit. */
#define ROOM_BYTES_LEAST ((uint64_t)64 * 1024)

static int on_commit(void *ctx, sqlite3 *, const char *, int pages)
{
    struct wal_room *room = ctx;
    /* It was begun anew, or a reader has kept it from that, and then some pages are
     * looked at twice. */
    if (pages <= room->pages || room->copied) {
        room->seen = 0;
    }
    room->copied = false;
    room->pages = pages;
    room->commits += room->commits < INT_MAX ? 1 : 0;
    room->used = FILE_HEAD_BYTES + (uint64_t)pages * (FRAME_HEAD_BYTES + PAGE_BYTES);
    return SQLITE_OK;
}

void wal_room_open(struct wal_room *room, struct sqlite3 *db, const char *path)
{
    AUTO_FREE char *wal = mem_printf("%s-wal", path);
    *room = (struct wal_room){ .fd = open(wal, O_WRONLY | O_APPEND | O_CLOEXEC
                                                   | O_NOFOLLOW) };
    sqlite3_wal_hook(db, on_commit, room);
}

static bool is_short(const struct wal_room *room)
{
    return room->used + ROOM_BYTES_LEAST > room->size;
}

/* All pieces are the same page of zeros. Nobody else makes the file longer now. */
static void append_zeros(struct wal_room *room)
{
    AUTO_FREE char *zeros = mem_alloc(PAGE_BYTES);
    struct iovec pages[PIECE_PAGES];
    for (size_t i = 0; i < PIECE_PAGES; i++) {
        pages[i] = (struct iovec){ .iov_base = zeros, .iov_len = PAGE_BYTES };
    }
    ssize_t written = writev(room->fd, pages, PIECE_PAGES);
    room->size += written > 0 ? (uint64_t)written : 0;
}

void wal_room_make(struct wal_room *room)
{
    struct stat status;
    if (room->fd < 0 || !is_short(room) || fstat(room->fd, &status) != 0) {
        return;
    }
    room->size = (uint64_t)status.st_size;
    if (is_short(room)) {
        append_zeros(room);
    }
}

void wal_room_close(struct wal_room *room)
{
    fsx_fd_cleanup(&room->fd);
}
