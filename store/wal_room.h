/* SPDX-License-Identifier: Apache-2.0 */
/* wal_room.h – how much is in the WAL, and a file that is longer than that.
 *
 * A commit that makes a file longer has its inode and extents written too, each by a
 * request of its own, before it is on disk; one that writes over zeros has not. SQLite
 * ignores what lies behind the last frame whose checksum holds. Only a matter of speed:
 * whatever fails here is left as it is. On the writer's thread. */
#ifndef STORE_WAL_ROOM_H
#define STORE_WAL_ROOM_H

#include <stdint.h>

struct sqlite3;

struct wal_room {
    int pages;     /* in the WAL after the last commit */
    int seen;      /* of them, by the last checkpoint */
    int commits;   /* since then */
    bool copied;   /* … which left nothing: the next commit begins the WAL anew */
    int fd;        /* of the WAL, to append; -1: none */
    uint64_t used; /* bytes up to the last commit's end */
    uint64_t size; /* of the file, as far as is known */
};

/* path: of the database, which is open and has a WAL. `room` stays where it is. */
void wal_room_open(struct wal_room *room, struct sqlite3 *db, const char *path);
/* After a commit. */
void wal_room_make(struct wal_room *room);
void wal_room_close(struct wal_room *room);

#endif
