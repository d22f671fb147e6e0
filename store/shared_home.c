/* SPDX-License-Identifier: Apache-2.0 */
/* shared_home.c – detects shared homes, creates their journal, and renames and removes
 * files in them. */
#include "store/shared_home.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "store/copy.h"
#include "store/home_place.h"
#include "store/store_internal.h"

/* The smallest page, and so the smallest database. */
#define SQLITE_BYTES_MIN 512

/* Takes the place of the database, so that earlier releases and SQL shells fail instead
 * of creating an empty one. */
static const char placeholder[] =
    "This home is shared between machines. Its database is in the directory journal.\n"
    "For a SQLite file of it, run: winnow backup DIRECTORY\n";

bool home_is_shared(const char *home)
{
    AUTO_FREE char *lease = mem_printf("%s/" HOME_JOURNAL "/lease", home);
    return fsx_exists(lease);
}

/* ---- creating ---- */

/* The original may be on a file system without locks or shared memory. Closing the copy
 * leaves it without a write-ahead log. */
static enum err_code copy_database(const char *path, const char *copy, struct err *err)
{
    struct db from = { .raw = NULL };
    struct db to = { .raw = NULL };
    int64_t page_bytes = 0;
    enum err_code code = db_open_unshared(&from, path, err);
    code = code == ERR_OK ? db_exec(&from, "PRAGMA user_version", err) : code;
    code =
        code == ERR_OK ? db_number(&from, "PRAGMA page_size", &page_bytes, err) : code;
    code = code == ERR_OK ? db_open(&to, copy, false, err) : code;
    code = code == ERR_OK ? store_copy_pages(&from, &to, err) : code;
    db_close(&from);
    db_close(&to);
    return code == ERR_OK && page_bytes != DB_PAGE_BYTES
               ? err_set(err, ERR_UNSUPPORTED,
                         "'%s' has pages of %lld bytes, not of %u", path,
                         (long long)page_bytes, DB_PAGE_BYTES)
               : code;
}

/* With the schema, so that the home can be read as soon as it exists. */
static enum err_code create_database(const char *path, struct err *err)
{
    struct db db = { .raw = NULL };
    enum err_code code = db_open(&db, path, false, err);
    code = code == ERR_OK ? db_exec(&db, "PRAGMA synchronous = OFF", err) : code;
    code = code == ERR_OK ? migrate_up(&db, err) : code;
    db_close(&db);
    return code;
}

static enum err_code write_first_snapshot(const char *journal,
                                          const char *db_path,
                                          const struct work_dir *work,
                                          struct err *err)
{
    AUTO_FREE char *copy = fsx_path_join(work->path, "first.db");
    AUTO_FREE char *snapshot = snapshot_path(journal, (struct segment_id){ 0, 0 });
    AUTO_FD int fd = open(copy, O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot create '%s'", copy);
    }
    enum err_code code = db_path != NULL ? copy_database(db_path, copy, err)
                                         : create_database(copy, err);
    code = code == ERR_OK ? page_file_snapshot(fd, snapshot, err) : code;
    return code == ERR_OK ? fsx_sync_parent(snapshot, err) : code;
}

static enum err_code write_placeholder(const char *home, struct err *err)
{
    static const char *const leftovers[] = { "store.db-wal", "store.db-shm" };
    AUTO_FREE char *path = fsx_path_join(home, "store.db");
    enum err_code code =
        fsx_write_atomic(path, placeholder, sizeof placeholder - 1, 0600, err);
    for (size_t i = 0; i < ARRAY_LEN(leftovers) && code == ERR_OK; i++) {
        AUTO_FREE char *leftover = fsx_path_join(home, leftovers[i]);
        unlink(leftover);
    }
    return code;
}

/* Renaming a directory fails if the target has entries, so one of several processes
 * wins. */
static enum err_code publish(const char *part, const char *home, struct err *err)
{
    AUTO_FREE char *journal = fsx_path_join(home, HOME_JOURNAL);
    if (rename(part, journal) == 0) {
        return fsx_sync_parent(journal, err);
    }
    int error = errno;
    network_fs_refresh(home);
    return home_is_shared(home)
               ? err_set(err, ERR_EXISTS, "'%s' is already a shared home", home)
               : err_set_errno(err, error == EEXIST ? ENOTEMPTY : error,
                               "cannot create '%s'", journal);
}

enum err_code home_make_shared(const char *home, const char *db_path, struct err *err)
{
    struct work_dir work = { .path = NULL };
    enum err_code code = work_dir_create(&work, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *part = mem_printf("%s/" HOME_JOURNAL ".%" PRIu64, home, work.token);
    code = lease_create(part, err);
    code = code == ERR_OK ? write_first_snapshot(part, db_path, &work, err) : code;
    code = code == ERR_OK ? publish(part, home, err) : code;
    work_dir_destroy(&work);
    if (code != ERR_OK) {
        IGNORE_ERR(fsx_remove_tree(part, NULL), "nothing reads it");
        return code;
    }
    if (db_path == NULL) {
        store_warn_of_artifacts(home);
    }
    return write_placeholder(home, err);
}

/* The creation of the journal may have been interrupted. */
static enum err_code
check_placeholder(const char *home, const char *db, struct err *err)
{
    struct stat status;
    bool exists = stat(db, &status) == 0;
    if (exists && status.st_size >= SQLITE_BYTES_MIN) {
        return err_set(
            err, ERR_STATE,
            "'%s' has two databases, store.db and journal: move away the one "
            "that you do not want",
            home);
    }
    return exists ? ERR_OK : write_placeholder(home, err);
}

enum err_code home_prepare(const char *home, struct err *err)
{
    AUTO_FREE char *db = fsx_path_join(home, "store.db");
    AUTO_FREE char *lock = fsx_path_join(home, "lock");
    const char *network = network_fs_of(home);
    if (network != NULL) {
        network_fs_refresh(home);
    }
    if (home_is_shared(home)) {
        return check_placeholder(home, db, err);
    }
    if (network == NULL) {
        return ERR_OK;
    }
    /* A home has a lock file from the first time that it is written; a backup has none.
     */
    bool has_db = fsx_exists(db);
    if (has_db && fsx_exists(lock) && network_fs_counted_as_local(home)) {
        return ERR_OK;
    }
    if (has_db && fsx_exists(lock)) {
        return err_set(
            err, ERR_UNSUPPORTED,
            "'%s' is a home for one machine, but is on a network file system "
            "(%s): stop its coordinator, then run winnow move-home",
            home, network);
    }
    enum err_code code = home_make_shared(home, has_db ? db : NULL, err);
    return code == ERR_EXISTS && home_is_shared(home) ? ERR_OK : code;
}

/* ---- using ---- */

enum err_code home_holder(const char *home, struct holder *out, struct err *err)
{
    AUTO_FREE char *journal = fsx_path_join(home, HOME_JOURNAL);
    struct lease_state lease;
    *out = (struct holder){ .state = HOLDER_NONE };
    enum err_code code = lease_read(journal, &lease, err);
    if (code == ERR_OK) {
        holder_read(journal, &lease, out);
    }
    if (out->state != HOLDER_NONE && !out->is_this_process
        && home_is_unadopted_copy(home)) {
        holder_fini(out); /* that process holds the original */
        out->lease = lease;
    }
    return code;
}

/* Checking the lease first would not do, because the process can be frozen right after
 * the check. So the file passes through the holder's trash, which the next holder
 * removes. *path_out (owned) is where the file is afterwards. */
static enum err_code
pass_fence(const char *home, const char *path, char **path_out, struct err *err)
{
    AUTO_HOLDER struct holder holder = { .state = HOLDER_NONE };
    struct stat status;
    if (lstat(path, &status) != 0) {
        return err_set_errno(err, errno, "cannot find '%s'", path);
    }
    if (!home_is_shared(home)) {
        *path_out = mem_strdup(path);
        return ERR_OK;
    }
    enum err_code code = home_holder(home, &holder, err);
    if (code != ERR_OK || !holder.is_this_process) {
        return code != ERR_OK
                   ? code
                   : err_set(err, ERR_LOCKED, "another process took over '%s'", home);
    }
    *path_out = mem_printf("%s/trash%s", holder.dir, strrchr(path, '/'));
    if (rename(path, *path_out) == 0) {
        return ERR_OK;
    }
    if (errno != EXDEV) {
        return err_set_errno(err, errno, "cannot rename '%s'", path);
    }
    mem_free(*path_out); /* on another file system the check is all there is */
    *path_out = mem_strdup(path);
    return ERR_OK;
}

enum err_code
home_rename_file(const char *home, const char *from, const char *to, struct err *err)
{
    AUTO_FREE char *path = NULL;
    enum err_code code = pass_fence(home, from, &path, err);
    return code == ERR_OK && rename(path, to) != 0
               ? err_set_errno(err, errno, "cannot rename '%s' to '%s'", from, to)
               : code;
}

enum err_code home_remove_file(const char *home, const char *path, struct err *err)
{
    AUTO_FREE char *fenced = NULL;
    enum err_code code = pass_fence(home, path, &fenced, err);
    return code == ERR_OK && fenced != NULL && unlink(fenced) != 0
               ? err_set_errno(err, errno, "cannot remove '%s'", path)
               : code;
}

bool home_is_held(const char *home)
{
    AUTO_HOLDER struct holder holder;
    return home_holder(home, &holder, NULL) == ERR_OK && holder.state == HOLDER_CURRENT;
}
