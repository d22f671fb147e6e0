/* SPDX-License-Identifier: Apache-2.0 */
/* data_list.c – lists an input or output.
 *
 * Unlike a project (scan.c), data has no ignore rules, and its links are followed: data
 * sets are often links into a shared store, and programs read what they point to. */
#include "package/data_hash.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/shared_fs.h"
#include "package/show.h"
#include "package/stat_many.h"

/* The list takes about 400 bytes of memory for each. */
#define DATA_ENTRIES_MAX ((size_t)20000000)
#define BATCH_LEN        ((size_t)2048)

static uint64_t nanoseconds(struct timespec time)
{
    return (uint64_t)time.tv_sec * 1000000000u + (uint64_t)time.tv_nsec;
}

struct file_stamp file_stamp_of(const struct stat *status)
{
    return (struct file_stamp){ .device = status->st_dev,
                                .inode = status->st_ino,
                                .size = (uint64_t)status->st_size,
                                .mtime_ns = nanoseconds(status->st_mtim),
                                .ctime_ns = nanoseconds(status->st_ctim) };
}

char *data_list_path(const struct data_list *list, const char *path)
{
    return path[0] != '\0' ? fsx_path_join(list->root, path) : mem_strdup(list->root);
}

void data_list_add(struct data_list *list, char *path, const struct stat *status)
{
    struct data_entry entry = { .stamp = file_stamp_of(status),
                                .is_directory = S_ISDIR(status->st_mode) };
    entry.path = path;
    entry.links = (uint32_t)status->st_nlink;
    if (!entry.is_directory) {
        list->bytes = num_add_sat_u64(list->bytes, entry.stamp.size);
        list->files++;
        entry.executable = (status->st_mode & S_IXUSR) != 0;
    }
    vec_push(&list->entries, entry);
}

enum err_code data_list_check_cancel(const struct data_list *list, struct err *err)
{
    return list->cancel != NULL && atomic_load(list->cancel)
               ? err_set(err, ERR_CLOSED, "hashing was cancelled")
               : ERR_OK;
}

static enum err_code refuse_entry(const struct data_list *list,
                                  const char *path,
                                  enum err_code code,
                                  const char *problem,
                                  struct err *err)
{
    AUTO_FREE char *full = data_list_path(list, path);
    return err_set(err, code, "'%s' %s", show_path(full).text, problem);
}

static enum err_code
fail_to_read(const struct data_list *list, const char *path, int why, struct err *err)
{
    AUTO_FREE char *full = data_list_path(list, path);
    struct stat status;
    if (why == ENOENT && lstat(full, &status) == 0) {
        return refuse_entry(list, path, ERR_INVALID,
                            "is a broken symbolic link; fix or remove it", err);
    }
    if (why == ENOENT && path[0] != '\0') {
        return refuse_entry(list, path, ERR_AGAIN,
                            "was removed while it was being hashed; try again", err);
    }
    return err_set_errno(err, why, "cannot read '%s'", show_path(full).text);
}

static bool
is_ancestor(const struct data_list *list, uint32_t parent, const struct stat *status)
{
    for (; parent > 0; parent = list->entries.ptr[parent - 1].parent) {
        const struct file_stamp *stamp = &list->entries.ptr[parent - 1].stamp;
        if (stamp->inode == status->st_ino && stamp->device == status->st_dev) {
            return true;
        }
    }
    return false;
}

static enum err_code add_checked(struct data_list *list,
                                 uint32_t parent,
                                 char *path,
                                 const struct stat *status,
                                 struct err *err)
{
    bool is_loop = S_ISDIR(status->st_mode) && is_ancestor(list, parent, status);
    data_list_add(list, path, status);
    list->entries.ptr[list->entries.len - 1].parent = parent;
    if (is_loop) {
        return refuse_entry(list, path, ERR_INVALID,
                            "is in a loop of symbolic links; remove the link", err);
    }
    if (!S_ISDIR(status->st_mode) && !S_ISREG(status->st_mode)) {
        return refuse_entry(list, path, ERR_UNSUPPORTED,
                            "is a pipe, socket or device; only files and directories "
                            "can be hashed",
                            err);
    }
    return list->entries.len <= DATA_ENTRIES_MAX
               ? ERR_OK
               : err_set(err, ERR_TOOBIG,
                         "'%s' has more than %zu files; name an index of them instead",
                         show_path(list->root).text, DATA_ENTRIES_MAX);
}

/* Returns how many entries it has put into `batch`, whose paths the caller frees. */
static size_t read_names(struct dir *dir, const char *path, struct stat_request *batch)
{
    size_t len = 0;
    for (; len < BATCH_LEN && dir_next(dir); len++) {
        char *child = fsx_path_join(path, dir->name);
        batch[len].path = child;
        batch[len].name = child + strlen(child) - strlen(dir->name);
    }
    return len;
}

static enum err_code read_directory(struct data_list *list,
                                    uint32_t parent,
                                    struct stat_request *batch,
                                    struct err *err)
{
    const char *path = parent > 0 ? list->entries.ptr[parent - 1].path : "";
    AUTO_FREE char *full = data_list_path(list, path);
    AUTO_DIR struct dir dir = dir_open(full);
    enum err_code code = ERR_OK;
    for (size_t len = BATCH_LEN; code == ERR_OK && len == BATCH_LEN;) {
        code = data_list_check_cancel(list, err);
        len = read_names(&dir, path, batch);
        stat_many(dir.fd, batch, len);
        for (size_t i = 0; i < len; i++) {
            AUTO_FREE char *child = batch[i].path;
            if (code == ERR_OK && batch[i].error != 0) {
                code = fail_to_read(list, child, batch[i].error, err);
            } else if (code == ERR_OK) {
                code =
                    add_checked(list, parent, mem_take(&child), &batch[i].status, err);
            }
        }
    }
    return dir.error != 0 ? fail_to_read(list, path, dir.error, err) : code;
}

static enum err_code read_tree(struct data_list *list, struct err *err)
{
    AUTO_FREE struct stat_request *batch = mem_alloc(BATCH_LEN * sizeof *batch);
    enum err_code code = read_directory(list, 0, batch, err);
    for (uint32_t i = 0; code == ERR_OK && i < list->entries.len; i++) {
        if (list->entries.ptr[i].is_directory) {
            code = read_directory(list, i + 1, batch, err);
        }
    }
    return code;
}

static int compare_paths(const void *a, const void *b)
{
    return strcmp(((const struct data_entry *)a)->path,
                  ((const struct data_entry *)b)->path);
}

enum err_code data_list_read(struct data_list *list, struct err *err)
{
    struct stat status;
    if (shared_fs_stat(AT_FDCWD, list->root, &status, 0) != 0) {
        return fail_to_read(list, "", errno, err);
    }
    list->is_directory = S_ISDIR(status.st_mode);
    enum err_code code = list->is_directory
                             ? read_tree(list, err)
                             : add_checked(list, 0, mem_strdup(""), &status, err);
    if (code == ERR_OK && list->entries.len > 1) {
        qsort(list->entries.ptr, list->entries.len, sizeof *list->entries.ptr,
              compare_paths);
    }
    return code;
}

void data_list_fini(struct data_list *list)
{
    vec_free_members(&list->entries, path);
}
