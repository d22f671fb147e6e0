/* SPDX-License-Identifier: Apache-2.0 */
/* shared_store.c – opens a shared home for writing, taking over its lease if necessary.
 */
#include "store/journal/journal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"

/* Each try that fails means that another process took and released the lease. */
#define TAKE_TRIES 20
/* A lease is renewed ten times in its duration, by a rename. Contenders of all releases
 * read the duration, so a longer one is safe. */
#define RARELY_RENEWED_LEASE_MS 60000

enum err_code shared_store_lease_ms(const char *home, uint64_t *ms_out, struct err *err)
{
    /* The environment does not change. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    const char *text = getenv(HOME_LEASE_ENV);
    int64_t ms =
        network_fs_has_costly_renames(home) ? RARELY_RENEWED_LEASE_MS : HOME_LEASE_MS;
    if (text != NULL && text[0] != '\0'
        && (num_parse_duration_ms(str_from(text), &ms) != ERR_OK || ms <= 0)) {
        return err_set(err, ERR_INVALID,
                       "%s: expected a duration such as 15s, not '%s'", HOME_LEASE_ENV,
                       text);
    }
    *ms_out = (uint64_t)ms;
    return ERR_OK;
}

/* Finds a state of the lease that may be taken over. */
static enum err_code await_free(const char *home,
                                const char *journal,
                                struct lease_state *seen,
                                struct err *err)
{
    bool renewed = false;
    enum err_code code = lease_read(journal, seen, err);
    while (code == ERR_OK) {
        AUTO_HOLDER struct holder holder;
        holder_read(journal, seen, &holder);
        if (holder.state == HOLDER_NONE) {
            return ERR_OK;
        }
        if (renewed || holder.is_this_process) {
            return err_set(err, ERR_LOCKED, "the home '%s' is in use by %s", home,
                           holder.name);
        }
        code = lease_await_expiry(journal, seen, err);
        if (code != ERR_AGAIN) {
            return code;
        }
        renewed = true;
        code = ERR_OK;
    }
    return code;
}

static enum err_code try_take(struct shared_store *shared,
                              const struct lease_state *seen,
                              uint64_t duration_ms,
                              struct err *err)
{
    AUTO_FREE char *dir =
        holder_dir(shared->journal, seen->epoch + 1, shared->work.token);
    enum err_code code = holder_write(dir, shared->work.path, err);
    if (code == ERR_OK) {
        code = lease_take(shared->journal, seen, shared->work.token, duration_ms,
                          &shared->lease, err);
    }
    if (code != ERR_OK) {
        IGNORE_ERR(fsx_remove_tree(dir, NULL), "a later holder removes it");
        return code;
    }
    shared->holder_dir = mem_take(&dir);
    return ERR_OK;
}

static enum err_code take_over(struct shared_store *shared,
                               const char *home,
                               struct lease_state *previous_out,
                               struct err *err)
{
    uint64_t duration_ms = 0;
    enum err_code code = shared_store_lease_ms(home, &duration_ms, err);
    for (unsigned i = 0; code == ERR_OK && i < TAKE_TRIES; i++) {
        code = await_free(home, shared->journal, previous_out, err);
        code = code == ERR_OK ? try_take(shared, previous_out, duration_ms, err) : code;
        if (code != ERR_AGAIN) {
            return code;
        }
        code = ERR_OK;
    }
    return code != ERR_OK ? code
                          : err_set(err, ERR_LOCKED,
                                    "the home '%s' is in use by other processes", home);
}

/* Readers on this machine open store.db as soon as it exists. */
static enum err_code restore(struct shared_store *shared,
                             const struct lease_state *previous,
                             struct err *err)
{
    AUTO_FREE char *scratch = fsx_path_join(shared->work.path, "scratch.db");
    struct journal_writer_config config = { .journal = shared->journal,
                                            .scratch_path = scratch,
                                            .lease = shared->lease,
                                            .epoch = previous->epoch + 1,
                                            .end = previous->end };
    enum err_code code = segments_restore(shared->journal, config.end, false, scratch,
                                          &config.size, err);
    if (code != ERR_OK) {
        return code;
    }
    shared->db_path = fsx_path_join(shared->work.path, "store.db");
    if (rename(scratch, shared->db_path) != 0) {
        return err_set_errno(err, errno, "cannot rename '%s'", scratch);
    }
    shared->writer = journal_writer_create(&config);
    shared->capture = wal_capture_create(shared->writer);
    return ERR_OK;
}

enum err_code
shared_store_open(const char *home, struct shared_store **out, struct err *err)
{
    struct shared_store *shared = mem_alloc(sizeof *shared);
    struct lease_state previous = { .epoch = 0 };
    AUTO_FREE char *real = NULL;
    enum err_code code = fsx_real_path(home, &real, err);
    if (code == ERR_OK) {
        shared->journal = fsx_path_join(real, HOME_JOURNAL);
        code = work_dir_create(&shared->work, err);
    }
    code = code == ERR_OK ? take_over(shared, home, &previous, err) : code;
    code =
        code == ERR_OK ? holder_remove_earlier(shared->journal, &previous, err) : code;
    if (code == ERR_OK) {
        work_dir_remove_abandoned(&shared->work);
        code = restore(shared, &previous, err);
    }
    if (code != ERR_OK) {
        shared_store_close(shared);
        return code;
    }
    *out = shared;
    return ERR_OK;
}

void shared_store_close(struct shared_store *shared)
{
    if (shared == NULL) {
        return;
    }
    wal_capture_destroy(shared->capture);
    /* A compaction needs no lease, so the next holder does not wait for it. */
    lease_release(shared->lease);
    journal_writer_destroy(shared->writer);
    work_dir_destroy(&shared->work);
    mem_free(shared->db_path);
    mem_free(shared->holder_dir);
    mem_free(shared->journal);
    mem_free(shared);
}
