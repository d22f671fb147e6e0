/* SPDX-License-Identifier: Apache-2.0 */
/* local_copy.h – where this machine keeps databases of shared homes.
 *
 *   TMP/winnow-UID/work-TOKEN/      of one process, locked while it lives: store.db
 *   TMP/winnow-UID/replica-HOME-…   read-only database at one position of a journal
 *
 * TMP is the first of $TMPDIR, /tmp, /var/tmp and /dev/shm that is on a local file
 * system and writable. Everything here can be rebuilt from the journal. */
#ifndef STORE_JOURNAL_LOCAL_COPY_H
#define STORE_JOURNAL_LOCAL_COPY_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

struct lease_state;

struct work_dir {
    char *path; /* owned; NULL: none */
    uint64_t token;
    int lock_fd;
};

enum err_code work_dir_create(struct work_dir *out, struct err *err) MUST_USE;
/* Unlocks and removes it. A zeroed one is allowed. */
void work_dir_destroy(struct work_dir *dir);
/* Keeps cleaners of temporary files away. An error if one has removed the database. */
enum err_code work_dir_touch(const struct work_dir *dir, struct err *err) MUST_USE;
/* Removes the directories that killed processes left beside this one. */
void work_dir_remove_abandoned(const struct work_dir *dir);

/* The path (owned) of the database at the end that `state` names. It is restored unless
 * an earlier call did so. ERR_AGAIN: the journal has moved on; read the lease again. */
enum err_code replica_get(const char *journal,
                          const struct lease_state *state,
                          char **path_out,
                          struct err *err) MUST_USE;

#endif
