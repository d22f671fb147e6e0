/* SPDX-License-Identifier: Apache-2.0 */
/* local_copy.c – creates, locks and cleans up the local working copies and replicas. */
#include "store/journal/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"

/* A work directory also holds a Unix socket, whose path has at most 107 bytes. */
#define TMP_BYTES_MAX 48
#define NAMES_MAX     100
/* A directory is locked moments after it is created. */
#define ABANDONED_AFTER_S 60
/* Bytes 18 and 19 of a SQLite file; 1 means that it has no write-ahead log. */
#define DB_VERSIONS_OFFSET 18

static bool make_private_dir(const char *path)
{
    struct stat status;
    IGNORE_ERR(mkdir(path, 0700), "lstat tells");
    return lstat(path, &status) == 0 && S_ISDIR(status.st_mode)
           && status.st_uid == geteuid() && (status.st_mode & 022) == 0
           && access(path, W_OK) == 0;
}

/* Owned; NULL if `tmp` is not usable. Someone else may have a name already: in rootless
 * containers that share /tmp, every user has the id 0. */
static char *private_dir_in(const char *tmp)
{
    if (tmp == NULL || tmp[0] != '/' || strlen(tmp) > TMP_BYTES_MAX
        || network_fs_of(tmp) != NULL) {
        return NULL;
    }
    for (int i = 0; i < NAMES_MAX; i++) {
        AUTO_FREE char *path =
            i == 0 ? mem_printf("%s/winnow-%ld", tmp, (long)geteuid())
                   : mem_printf("%s/winnow-%ld.%d", tmp, (long)geteuid(), i);
        if (make_private_dir(path)) {
            return mem_take(&path);
        }
    }
    return NULL;
}

static enum err_code find_root(char **out, struct err *err)
{
    /* The environment does not change. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    const char *const places[] = { getenv("TMPDIR"), "/tmp", "/var/tmp", "/dev/shm" };
    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        *out = private_dir_in(places[i]);
        if (*out != NULL) {
            return ERR_OK;
        }
    }
    return err_set(
        err, ERR_IO,
        "no local directory for the working copy of the store: set TMPDIR to "
        "a short path on a local disk");
}

/* ---- work directories ---- */

enum err_code work_dir_create(struct work_dir *out, struct err *err)
{
    AUTO_FREE char *root = NULL;
    enum err_code code = find_root(&root, err);
    if (code != ERR_OK) {
        return code;
    }
    struct work_dir dir = { .lock_fd = -1 };
    clock_entropy(&dir.token, sizeof dir.token);
    dir.path = mem_printf("%s/work-%" PRIu64, root, dir.token);
    AUTO_FREE char *lock = fsx_path_join(dir.path, "lock");
    code = fsx_mkdirs(dir.path, 0700, err);
    code = code == ERR_OK ? fsx_lock(lock, &dir.lock_fd, NULL, err) : code;
    if (code != ERR_OK) {
        work_dir_destroy(&dir);
        return code;
    }
    *out = dir;
    return ERR_OK;
}

void work_dir_destroy(struct work_dir *dir)
{
    if (dir->path != NULL) {
        fsx_fd_cleanup(&dir->lock_fd); /* first: readers trust a locked directory */
        IGNORE_ERR(fsx_remove_tree(dir->path, NULL), "a later process removes it");
        mem_free(mem_take(&dir->path));
    }
}

enum err_code work_dir_touch(const struct work_dir *dir, struct err *err)
{
    static const char *const needed[] = { "lock", "store.db", "store.db-wal",
                                          "store.db-shm" };
    for (size_t i = 0; i < ARRAY_LEN(needed); i++) {
        AUTO_FREE char *path = fsx_path_join(dir->path, needed[i]);
        if (utimensat(AT_FDCWD, path, NULL, 0) != 0 && errno == ENOENT) {
            return err_set(err, ERR_IO,
                           "the working copy of the store in '%s' was deleted",
                           dir->path);
        }
    }
    return ERR_OK;
}

static void remove_if_abandoned(void *, const char *root, const char *name)
{
    struct stat status;
    uint64_t token = 0;
    AUTO_FREE char *path = fsx_path_join(root, name);
    AUTO_FREE char *lock = fsx_path_join(path, "lock");
    if (directory_name_numbers(name, "work", &token, 1) && lstat(path, &status) == 0
        && clock_wall().ms / MS_PER_S - status.st_mtime > ABANDONED_AFTER_S
        && !fsx_is_locked(lock)) {
        IGNORE_ERR(fsx_remove_tree(path, NULL), "a later process removes it");
    }
}

void work_dir_remove_abandoned(const struct work_dir *dir)
{
    AUTO_FREE char *root = fsx_path_join(dir->path, "..");
    IGNORE_ERR(directory_each(root, remove_if_abandoned, NULL, NULL),
               "only a clean-up");
}

/* ---- replicas ---- */

static void remove_if_same_home(void *ctx, const char *root, const char *name)
{
    if (str_starts(str_from(name), str_from(ctx))) {
        AUTO_FREE char *path = fsx_path_join(root, name);
        unlink(path); /* readers that have it open are not affected */
    }
}

/* Readers then need no files beside it, and it survives a crash of this machine. */
static enum err_code seal(const char *path, struct err *err)
{
    struct stat status;
    AUTO_FD int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &status) != 0
        || (status.st_size > 0 && pwrite(fd, "\1\1", 2, DB_VERSIONS_OFFSET) != 2)
        || fsync(fd) != 0) {
        return err_set_errno(err, errno, "cannot write '%s'", path);
    }
    return ERR_OK;
}

static enum err_code build_replica(const char *journal,
                                   struct journal_position end,
                                   const char *path,
                                   struct err *err)
{
    struct work_dir dir = { .path = NULL };
    struct segments_size size;
    enum err_code code = work_dir_create(&dir, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *part = fsx_path_join(dir.path, "replica.db");
    code = segments_restore(journal, end, true, part, &size, err);
    code = code == ERR_OK ? seal(part, err) : code;
    if (code == ERR_OK && rename(part, path) != 0) {
        code = err_set_errno(err, errno, "cannot rename '%s'", part);
    }
    work_dir_destroy(&dir);
    return code;
}

enum err_code replica_get(const char *journal,
                          const struct lease_state *state,
                          char **path_out,
                          struct err *err)
{
    AUTO_FREE char *root = NULL;
    AUTO_FREE char *real = NULL;
    enum err_code code = find_root(&root, err);
    code = code == ERR_OK ? fsx_real_path(journal, &real, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    /* The token tells this home from an earlier one at the same path. */
    AUTO_FREE char *prefix =
        mem_printf("replica-%" PRIu64 "-", str_hash64(str_from(real)));
    AUTO_FREE char *path = mem_printf(
        "%s/%s%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu64, root, prefix, state->token,
        state->end.segment.epoch, state->end.segment.number, state->end.bytes);
    if (!fsx_exists(path)) {
        IGNORE_ERR(directory_each(root, remove_if_same_home, prefix, NULL),
                   "only a clean-up");
        code = build_replica(journal, state->end, path, err);
    }
    if (code == ERR_OK) {
        *path_out = mem_take(&path);
    }
    return code;
}
