/* SPDX-License-Identifier: Apache-2.0 */
/* depot.c – files that wait for the coordinator.
 * Owns their folder and how much is in it. Knows the layout of package/blob.h.
 * Does not know whose they are, nor when they may go: the core says so.
 *
 * No fsync: what is here survives the agent's death, as its spool does; what must
 * survive the machine's is the coordinator's business. */
#include "agent/depot.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "base/str.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/read_at.h"
#include "base/text.h"
#include "core/work_files.h"

#define NEW_NAME "new"
/* Part of the disk's free space that is left to others: one in so many. */
#define SPARE_PART 10u

struct depot {
    char *dir, *new_dir;
    uint64_t bytes, bytes_max;
    struct map_str files; /* hash → struct depot_file */
    uint64_t last_number;
};

struct depot_file {
    struct blob_hash hash;
    uint64_t number;
};

static void file_note(struct depot *depot, const struct blob_hash *hash)
{
    struct depot_file file = { .hash = *hash, .number = ++depot->last_number };
    mem_free(
        map_str_set(&depot->files, str_from(hash->hex), mem_dup(&file, sizeof file)));
}

static uint64_t size_of(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 && status.st_size > 0 ? (uint64_t)status.st_size
                                                           : 0;
}

/* Tells of the files in DIR/ab. */
static void
scan_folder(struct depot *depot, const char *folder, depot_found_fn found, void *ctx)
{
    AUTO_FREE char *path = fsx_path_join(depot->dir, folder);
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        struct blob_hash hash;
        if (blob_hash_parse(str_from(dir.name), &hash)) {
            AUTO_FREE char *file = fsx_path_join(path, dir.name);
            struct stat status;
            depot->bytes += size_of(file);
            file_note(depot, &hash);
            found(ctx, &hash, stat(file, &status) == 0 ? (uint64_t)status.st_size : 0);
        }
    }
}

static void scan(struct depot *depot, depot_found_fn found, void *ctx)
{
    AUTO_DIR struct dir dir = dir_open(depot->dir);
    while (dir_next(&dir)) {
        if (strlen(dir.name) == 2 && dir.name[0] != '.') {
            scan_folder(depot, dir.name, found, ctx);
        }
    }
}

void depot_unlink(const char *path)
{
    char target[PATH_MAX] = "";
    if (readlink(path, target, sizeof target - 1) > 0) {
        int dir_len = target[0] == '/' ? 0 : (int)(text_base_name(path) - path);
        AUTO_FREE char *staged = mem_printf("%.*s%s", dir_len, path, target);
        fsx_remove_with_parents(staged, STAGING_DIR);
    }
    unlink(path);
}

bool depot_has_unfinished(const char *dir)
{
    AUTO_FREE char *new_dir = fsx_path_join(dir, NEW_NAME);
    return dir_has_entries(new_dir);
}

void depot_remove_unfinished(const char *dir)
{
    AUTO_FREE char *new_dir = fsx_path_join(dir, NEW_NAME);
    AUTO_DIR struct dir entries = dir_open(new_dir);
    while (dir_next(&entries)) {
        AUTO_FREE char *path = fsx_path_join(new_dir, entries.name);
        depot_unlink(path);
        IGNORE_ERR(fsx_remove_tree(path, NULL), "it only takes space");
    }
}

enum err_code depot_open(const char *dir,
                         uint64_t bytes_max,
                         depot_found_fn found,
                         void *ctx,
                         struct depot **depot_out,
                         struct err *err)
{
    struct depot *depot = mem_alloc(sizeof *depot);
    depot->dir = mem_strdup(dir);
    depot->new_dir = fsx_path_join(dir, NEW_NAME);
    depot->bytes_max = bytes_max;
    depot_remove_unfinished(dir);
    enum err_code code = fsx_mkdirs(depot->new_dir, 0700, err);
    if (code != ERR_OK) {
        depot_close(depot);
        return code;
    }
    scan(depot, found, ctx);
    *depot_out = depot;
    return ERR_OK;
}

enum err_code depot_renew(struct depot *depot, struct err *err)
{
    return fsx_mkdirs(depot->new_dir, 0700, err);
}

void depot_close(struct depot *depot)
{
    if (depot != NULL) {
        map_str_destroy_all(&depot->files, mem_free);
        mem_free(depot->dir);
        mem_free(depot->new_dir);
        mem_free(depot);
    }
}

const char *depot_new_dir(const struct depot *depot)
{
    return depot->new_dir;
}

uint64_t depot_room(const struct depot *depot)
{
    uint64_t room =
        depot->bytes < depot->bytes_max ? depot->bytes_max - depot->bytes : 0;
    uint64_t free = 0;
    if (fsx_free_bytes(depot->dir, &free, NULL) != ERR_OK) {
        return room;
    }
    free -= free / SPARE_PART;
    return MIN_OF(free, room);
}

/* `path` becomes `to`, whose folder may be missing. */
static enum err_code move(const char *path, const char *to, struct err *err)
{
    if (rename(path, to) == 0) {
        return ERR_OK;
    }
    if (errno == ENOENT) {
        AUTO_FREE char *dir = mem_strndup(to, (size_t)(strrchr(to, '/') - to));
        IGNORE_ERR(mkdir(dir, 0700), "the next step says what is wrong");
        if (rename(path, to) == 0) {
            return ERR_OK;
        }
    }
    return err_set_errno(err, errno, "cannot be stored");
}

enum err_code depot_add(struct depot *depot,
                        const struct blob_hash *hash,
                        const char *path,
                        struct err *err)
{
    AUTO_FREE char *to = blob_path(depot->dir, hash);
    uint64_t before = size_of(to);
    enum err_code code = move(path, to, err);
    if (code == ERR_OK) {
        depot->bytes += size_of(to) - before;
        file_note(depot, hash);
    }
    return code;
}

ssize_t depot_read(const struct depot *depot,
                   const struct blob_hash *hash,
                   uint64_t offset,
                   void *bytes,
                   size_t n)
{
    AUTO_FD int fd = depot_file(depot, hash);
    return fd < 0 ? -1 : read_some_at(fd, bytes, n, offset);
}

int depot_file(const struct depot *depot, const struct blob_hash *hash)
{
    AUTO_FREE char *path = blob_path(depot->dir, hash);
    return open(path, O_RDONLY | O_CLOEXEC);
}

void depot_drop(struct depot *depot, const struct blob_hash *hash)
{
    AUTO_FREE char *path = blob_path(depot->dir, hash);
    uint64_t size = size_of(path);
    mem_free(map_str_del(&depot->files, str_from(hash->hex)));
    depot_unlink(path);
    depot->bytes -= MIN_OF(size, depot->bytes);
}

void depot_each(const struct depot *depot, uint64_t after, depot_file_fn fn, void *ctx)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_str_next(&depot->files, &pos, NULL, &value)) {
        const struct depot_file *file = value;
        if (file->number > after) {
            AUTO_FREE char *path = blob_path(depot->dir, &file->hash);
            fn(ctx, &file->hash, path);
        }
    }
}

uint64_t depot_newest(const struct depot *depot)
{
    uint64_t newest = 0;
    size_t pos = 0;
    void *value = NULL;
    while (map_str_next(&depot->files, &pos, NULL, &value)) {
        const struct depot_file *file = value;
        newest = MAX_OF(file->number, newest);
    }
    return newest;
}
