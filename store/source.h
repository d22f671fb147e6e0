/* SPDX-License-Identifier: Apache-2.0 */
/* source.h – the SQLite file that a reader of a home opens: HOME/store.db of a local
 * home. For a shared home it is the writer's working copy if that is on this machine,
 * and otherwise a replica of everything that has been committed. */
#ifndef STORE_SOURCE_H
#define STORE_SOURCE_H

#include "base/base.h"
#include "store/journal/journal.h"

struct db;

struct source {
    char *lock_path; /* locked while a process writes the file; NULL: a replica */
    char *journal;   /* NULL: a local home */
    char *watched;   /* a file whose later changes the reader misses; NULL: none */
    uint64_t stamp;  /* of its state; see source_watch_file */
    struct lease_state lease; /* when it was opened */
    bool held;                /* a replica: the lease was current then */
};

/* Opens `db` read-only. ERR_NOTFOUND: the home has no store. After an error too, both
 * need closing. */
enum err_code
source_open(const char *home, struct source *source, struct db *db, struct err *err);
void source_close(struct source *source);

/* From now on, a change of the SQLite file `path` makes the source outdated. Two equal
 * values of `stamp` mean equal content. */
void source_watch_file(struct source *source, const char *path);

/* A process writes the home. */
bool source_is_held(const struct source *source);
/* No command or coordinator holds the sweep with this key, so it starts no trials. */
bool source_is_interrupted(const struct source *source, uint32_t sweep);
/* The home has changes, or a writer, that this file will never show. */
bool source_is_outdated(const struct source *source);

#endif
