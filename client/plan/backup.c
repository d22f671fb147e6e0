/* SPDX-License-Identifier: Apache-2.0 */
/* backup.c – keeps and restores the user's files that a tried program replaces. */
#include "client/plan/plan.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/walk.h"

/* Copies and packages leave it out, and unlike /tmp it survives a crash. */
#define PARENT ".winnow"

enum err_code backup_create(char **dir_out, struct err *err)
{
    (void)mkdir(PARENT, 0700);
    AUTO_FREE char *dir = mem_printf(
        "%sbackup-XXXXXX", access(PARENT, W_OK) == 0 ? PARENT "/" : "/var/tmp/winnow-");
    return mkdtemp(dir) != NULL
               ? fsx_real_path(dir, dir_out, err)
               : err_set_errno(err, errno, "cannot create the directory '%s'", dir);
}

static enum err_code make_parent(const char *path, struct err *err)
{
    AUTO_FREE char *parent = mem_strndup(path, (size_t)(text_base_name(path) - path));
    return fsx_mkdirs(parent, 0777, err);
}

/* Replaces `to` with a copy of a file or link, and keeps its times. */
static enum err_code copy_entry(const char *from, const char *to, struct err *err)
{
    struct stat status;
    char target[PATH_BYTES_MAX] = "";
    if (lstat(from, &status) != 0 || (unlink(to) != 0 && errno != ENOENT)
        || (readlink(from, target, sizeof target - 1) > 0 && symlink(target, to) != 0)) {
        return err_set_errno(err, errno, "cannot write '%s'", to);
    }
    if (!S_ISLNK(status.st_mode) && fsx_copy_file(from, to, err) != ERR_OK) {
        return err->code;
    }
    const struct timespec times[] = { status.st_atim, status.st_mtim };
    (void)utimensat(AT_FDCWD, to, times, AT_SYMLINK_NOFOLLOW);
    return ERR_OK;
}

enum err_code backup_restore(const char *dir, json_t *paths, struct err *err)
{
    AUTO_WALK struct walk walk = walk_open(dir);
    bool is_complete = true;
    while (walk_next(&walk)) {
        const char *path = walk.path + strlen(dir);
        struct err why = { 0 };
        if (S_ISDIR(walk.status.st_mode)) {
            continue;
        }
        json_object_set_new_nocheck(paths, path, json_true());
        if (make_parent(path, &why) != ERR_OK
            || (rename(walk.path, path) != 0
                && copy_entry(walk.path, path, &why) != ERR_OK)) {
            is_complete = false;
            *err = why;
        }
    }
    if (!is_complete || walk_check(&walk, err) != ERR_OK) {
        return err->code;
    }
    IGNORE_ERR(fsx_remove_tree(dir, NULL), "only duplicates are left");
    (void)rmdir(PARENT);
    return ERR_OK;
}

enum err_code backup_save(json_t *paths, char **dir_out, struct err *err)
{
    const char *path = NULL;
    json_t *unused = NULL;
    if (backup_create(dir_out, err) != ERR_OK) {
        return err->code;
    }
    json_object_foreach(paths, path, unused)
    {
        AUTO_FREE char *copy = mem_printf("%s%s", *dir_out, path);
        if (make_parent(copy, err) != ERR_OK || copy_entry(path, copy, err) != ERR_OK) {
            return err->code;
        }
    }
    return ERR_OK;
}
