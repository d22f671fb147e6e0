/* SPDX-License-Identifier: Apache-2.0 */
/* walk.c – a queue of directories, of which one is open at a time. */
#include "base/sys/walk.h"

#include <errno.h>
#include <fcntl.h>

#include "base/base.h"
#include "base/sys/fsx.h"

struct walk walk_open(const char *root)
{
    char *prefix = fsx_path_join(root, "");
    struct walk walk = { .depth_end = 1, .root_len = strlen(prefix) };
    vec_push(&walk.queue, prefix);
    return walk;
}

static void record_error(struct walk *walk, int error, const char *path)
{
    bool has_disappeared = error == ENOENT && strlen(path) > walk->root_len;
    if (error != 0 && !has_disappeared && walk->error == 0) {
        walk->error = error;
        walk->error_path = mem_strdup(path);
    }
}

static bool open_next_directory(struct walk *walk)
{
    dir_close(&walk->dir);
    if (walk->opened == walk->queue.len) {
        return false;
    }
    if (walk->opened == walk->depth_end) {
        walk->depth++;
        walk->depth_end = walk->queue.len;
    }
    int flags =
        O_RDONLY | O_DIRECTORY | O_CLOEXEC | (walk->opened > 0 ? O_NOFOLLOW : 0);
    walk->dir = dir_from_fd(open(walk->queue.ptr[walk->opened++], flags));
    walk->listed = 0;
    return true;
}

static bool next_in_directory(struct walk *walk)
{
    const char *parent = walk->queue.ptr[walk->opened - 1];
    struct dir *dir = &walk->dir;
    while (dir_next(dir)) {
        mem_free(walk->path);
        walk->path = fsx_path_join(parent, dir->name);
        if (fstatat(dir->fd, dir->name, &walk->status, AT_SYMLINK_NOFOLLOW) == 0) {
            return true;
        }
        record_error(walk, errno, walk->path);
    }
    record_error(walk, dir->error, parent);
    return false;
}

bool walk_next(struct walk *walk)
{
    if (walk->descends) {
        vec_push(&walk->queue, mem_take(&walk->path));
        walk->descends = false;
    }
    while (walk->opened == 0 || !next_in_directory(walk)) {
        if (!open_next_directory(walk)) {
            return false;
        }
    }
    walk->relative = walk->path + walk->root_len;
    walk->name = text_base_name(walk->path);
    walk->index = walk->listed++;
    walk->descends = S_ISDIR(walk->status.st_mode);
    return true;
}

void walk_prune(struct walk *walk)
{
    walk->descends = false;
}

void walk_skip_siblings(struct walk *walk)
{
    dir_close(&walk->dir);
}

enum err_code walk_check(const struct walk *walk, struct err *err)
{
    return walk->error == 0
               ? ERR_OK
               : err_set_errno(err, walk->error, "cannot read '%s'", walk->error_path);
}

void walk_close(struct walk *walk)
{
    dir_close(&walk->dir);
    vec_destroy_all(&walk->queue, mem_free);
    mem_free(walk->path);
    mem_free(walk->error_path);
}
