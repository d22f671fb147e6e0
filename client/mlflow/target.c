/* SPDX-License-Identifier: Apache-2.0 */
/* target.c – see target.h.
 *
 *     DIR/.winnow-export       whose export it is, and whether it is whole; also the
 * lock DIR/0/.winnow-new/new    the open item; `old` is the one it replaces
 *     DIR/ITEM/.winnow-stamp   written last: whatever is newer, somebody else wrote
 *
 * What is being made lies in a place where MLflow looks for runs and takes no notice of
 * folders that are none. Knows openat and friends: every step is relative to an open
 * folder and follows no link. Does not know what is written. */
#include "client/mlflow/target.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/shared_fs.h"
#include "base/vec.h"

#define STATE_NAME ".winnow-export"
#define STAMP_NAME ".winnow-stamp"
#define STAGE_PATH "0/.winnow-new"

enum {
    OPEN_DIR = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC,
    /* Longer ones are not ours. */
    SMALL_FILE_BYTES_MAX = 4096
};

struct item {
    int dir;    /* -1: none is open */
    int parent; /* folder of its place */
    char *name; /* in it */
    char *path; /* for messages */
    char *stamp;
    bool replaces;
};

struct target {
    char *path;
    char *origin;
    int root, state, stage;
    bool written; /* something, since it was opened */
    struct item item;
};

/* ---- paths ---- */

/* ERR_UNSUPPORTED when it is about the name: in use, or none that a file can have. */
static enum err_code fail(const char *path, int errnum, struct err *err)
{
    switch (errnum) {
    case EEXIST:
    case EISDIR:
    case ENOTEMPTY:
        return err_set(err, ERR_UNSUPPORTED,
                       "a file or directory of that name already exists");
    case ENOTDIR:
    case ELOOP:
        return err_set(err, ERR_UNSUPPORTED,
                       "a parent in its path exists and is not a directory");
    case ENAMETOOLONG:
        return err_set(err, ERR_UNSUPPORTED, "its name is too long for a file");
    case EINVAL:
    case EILSEQ:
        return err_set(err, ERR_UNSUPPORTED, "its name is not a valid file name");
    default:
        return err_set_errno(err, errnum, "cannot write '%.150s'", path);
    }
}

/* Opens the folder that holds the last name of `path`, making it; *name_out is borrowed
 * from path. */
static enum err_code open_parent(
    int root, const char *path, int *fd_out, const char **name_out, struct err *err)
{
    AUTO_FD int fd = fcntl(root, F_DUPFD_CLOEXEC, 0);
    const char *at = path;
    if (!str_is_inner_path(str_from(path))) {
        return fail(path, EINVAL, err);
    }
    for (const char *slash = strchr(at, '/'); slash != NULL; slash = strchr(at, '/')) {
        AUTO_FREE char *name = mem_strndup(at, (size_t)(slash - at));
        if (mkdirat(fd, name, 0777) != 0 && errno != EEXIST) {
            return fail(path, errno, err);
        }
        int next = openat(fd, name, OPEN_DIR);
        if (next < 0) {
            return fail(path, errno, err);
        }
        fsx_fd_cleanup(&fd);
        fd = next;
        at = slash + 1;
    }
    *name_out = at;
    *fd_out = fsx_fd_take(&fd);
    return ERR_OK;
}

static enum err_code create_at(int root, const char *path, int *fd_out, struct err *err)
{
    AUTO_FD int parent = -1;
    const char *name = "";
    enum err_code code = open_parent(root, path, &parent, &name, err);
    if (code != ERR_OK) {
        return code;
    }
    int fd = openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
                    0666);
    *fd_out = fd;
    return fd >= 0 ? ERR_OK : fail(path, errno, err);
}

static enum err_code
write_at(int root, const char *path, struct str text, struct err *err)
{
    AUTO_FD int fd = -1;
    enum err_code code = create_at(root, path, &fd, err);
    return code == ERR_OK ? fsx_write_all(fd, text.ptr, text.len, err) : code;
}

/* ---- the folder ---- */

/* "…\nunfinished\n" or "…\nwhole\n". */
static enum err_code
write_state(struct target *target, const char *word, struct err *err)
{
    AUTO_FREE char *text =
        mem_printf("winnow export --mlflow of %s\n%s\n", target->origin, word);
    if (ftruncate(target->state, 0) != 0 || lseek(target->state, 0, SEEK_SET) != 0) {
        return err_set_errno(err, errno, "cannot write into '%s'", target->path);
    }
    return fsx_write_all(target->state, text, strlen(text), err);
}

static enum err_code check_origin(struct target *target, struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SMALL_FILE_BYTES_MAX);
    AUTO_FREE char *line = mem_printf("winnow export --mlflow of %s\n", target->origin);
    enum err_code code = fsx_read_fd(target->state, target->path, &text, err);
    if (code == ERR_OK && text.len > 0
        && !str_starts(strbuf_str(&text), str_from(line))) {
        return err_set(err, ERR_EXISTS,
                       "'%s' is the export of another home: specify a new directory",
                       target->path);
    }
    return code;
}

static bool is_empty(const char *path)
{
    AUTO_DIR struct dir dir = dir_open(path);
    return !dir_next(&dir) && dir.error == 0;
}

static enum err_code take_folder(struct target *target, struct err *err)
{
    AUTO_FREE char *state = fsx_path_join(target->path, STATE_NAME);
    bool ours = fsx_exists(state);
    if (!ours && !is_empty(target->path)) {
        return err_set(err, ERR_EXISTS,
                       "'%s' contains other files: specify a new or empty directory",
                       target->path);
    }
    target->root = open(target->path, OPEN_DIR);
    target->state = openat(target->root, STATE_NAME,
                           O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);
    if (target->state < 0) {
        return err_set_errno(err, errno, "cannot write into '%s'", target->path);
    }
    if (flock(target->state, LOCK_EX | LOCK_NB) != 0) {
        return err_set(err, ERR_LOCKED, "another export is writing '%s'", target->path);
    }
    enum err_code code = check_origin(target, err);
    return code == ERR_OK ? write_state(target, "unfinished", err) : code;
}

/* An empty one; what an export that was killed left there goes. */
static enum err_code make_stage(struct target *target, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(target->path, STAGE_PATH);
    AUTO_FD int parent = -1;
    const char *name = NULL;
    enum err_code code = open_parent(target->root, STAGE_PATH, &parent, &name, err);
    if (code == ERR_OK) {
        code = fsx_remove_tree(path, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (mkdirat(parent, name, 0777) == 0) {
        target->stage = openat(parent, name, OPEN_DIR);
    }
    return target->stage >= 0 ? ERR_OK
                              : err_set_errno(err, errno, "cannot create '%s'", path);
}

enum err_code
target_open(const char *dir, const char *origin, struct target **out, struct err *err)
{
    enum err_code code = fsx_mkdirs(dir, 0777, err);
    if (code != ERR_OK) {
        return code;
    }
    struct target *target = mem_alloc(sizeof *target);
    target->origin = mem_strdup(origin);
    target->root = target->state = target->stage = -1;
    target->item.dir = target->item.parent = -1;
    code = fsx_real_path(dir, &target->path, err);
    if (code == ERR_OK) {
        code = take_folder(target, err);
    }
    if (code == ERR_OK) {
        code = make_stage(target, err);
    }
    if (code != ERR_OK) {
        target_close(target);
        return code;
    }
    *out = target;
    return ERR_OK;
}

const char *target_path(const struct target *target)
{
    return target->path;
}

static void remove_stage(const struct target *target)
{
    AUTO_FREE char *path = fsx_path_join(target->path, STAGE_PATH);
    IGNORE_ERR(fsx_remove_tree(path, NULL), "the next export removes it");
}

enum err_code target_finish(struct target *target, struct err *err)
{
    ASSERT(target->item.dir < 0);
    remove_stage(target);
    /* Millions of files: one by one takes hours. */
    if (target->written && shared_fs_sync_tree(target->root) != 0) {
        return err_set_errno(err, errno, "cannot write '%s'", target->path);
    }
    return write_state(target, "whole", err);
}

static void item_fini(struct item *item)
{
    fsx_fd_cleanup(&item->dir);
    fsx_fd_cleanup(&item->parent);
    mem_free(item->name);
    mem_free(item->path);
    mem_free(item->stamp);
    *item = (struct item){ .dir = -1, .parent = -1 };
}

void target_close(struct target *target)
{
    if (target == NULL) {
        return;
    }
    item_fini(&target->item);
    if (target->stage >= 0) {
        remove_stage(target);
    }
    fsx_fd_cleanup(&target->stage);
    fsx_fd_cleanup(&target->state);
    fsx_fd_cleanup(&target->root);
    mem_free(target->path);
    mem_free(target->origin);
    mem_free(target);
}

/* ---- what is there ---- */

static bool is_newer(const struct stat *a, const struct stat *b)
{
    return a->st_mtim.tv_sec != b->st_mtim.tv_sec
               ? a->st_mtim.tv_sec > b->st_mtim.tv_sec
               : a->st_mtim.tv_nsec > b->st_mtim.tv_nsec;
}

struct names {
    VEC(char *) all;
};

/* Something in the folder `path` of the item is newer; folders in it go to `more`. */
static bool
has_newer(int item, const char *path, const struct stat *than, struct names *more)
{
    int fd = openat(item, path, OPEN_DIR);
    AUTO_DIR struct dir dir = dir_from_fd(fd);
    bool newer = dir.error != 0;
    while (!newer && dir_next(&dir)) {
        struct stat here = {};
        const char *name = dir.name;
        newer =
            fstatat(fd, name, &here, AT_SYMLINK_NOFOLLOW) != 0 || is_newer(&here, than);
        if (S_ISDIR(here.st_mode)) {
            vec_push(&more->all, mem_printf("%s/%s", path, name));
        }
    }
    return newer;
}

/* Something in these folders, or below them, is newer; takes the names. */
static bool is_changed(int item, struct names *folders, const struct stat *stamp)
{
    bool changed = false;
    while (folders->all.len > 0) {
        AUTO_FREE char *path = vec_pop(&folders->all);
        changed = changed || has_newer(item, path, stamp, folders);
    }
    vec_fini(&folders->all);
    return changed;
}

/* TARGET_OPEN: it may be replaced, unless it was changed since *status_out. */
static enum target_found
compare_stamp(int folder, const char *stamp, struct stat *status_out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SMALL_FILE_BYTES_MAX);
    AUTO_FD int fd = openat(folder, STAMP_NAME, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, status_out) != 0
        || fsx_read_fd(fd, STAMP_NAME, &text, NULL) != ERR_OK) {
        return TARGET_CHANGED;
    }
    return str_eq_c(strbuf_str(&text), stamp) ? TARGET_SAME : TARGET_OPEN;
}

static enum target_found compare(int item, const char *stamp)
{
    struct stat status;
    struct names whole = {};
    enum target_found found = compare_stamp(item, stamp, &status);
    if (found != TARGET_OPEN) {
        return found;
    }
    vec_push(&whole.all, mem_strdup("."));
    return is_changed(item, &whole, &status) ? TARGET_CHANGED : TARGET_OPEN;
}

/* ---- items ---- */

enum err_code target_begin(struct target *target,
                           const char *path,
                           const char *stamp,
                           enum target_found *out,
                           struct err *err)
{
    struct item item = { .dir = -1, .parent = -1 };
    const char *name = NULL;
    ASSERT(target->item.dir < 0);
    enum err_code code = open_parent(target->root, path, &item.parent, &name, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FD int there = openat(item.parent, name, OPEN_DIR);
    item.replaces = there >= 0;
    enum target_found found = there >= 0        ? compare(there, stamp)
                              : errno == ENOENT ? TARGET_OPEN
                                                : TARGET_CHANGED;
    if (found == TARGET_OPEN && mkdirat(target->stage, "new", 0777) == 0) {
        item.dir = openat(target->stage, "new", OPEN_DIR);
    }
    if (found == TARGET_OPEN && item.dir < 0) {
        code = fail(path, errno, err);
    }
    if (code != ERR_OK || found != TARGET_OPEN) {
        item_fini(&item);
        *out = found;
        return code;
    }
    item.name = mem_strdup(name);
    item.path = mem_strdup(path);
    item.stamp = mem_strdup(stamp);
    target->item = item;
    target->written = true;
    *out = found;
    return ERR_OK;
}

enum err_code
target_create(struct target *target, const char *path, int *fd_out, struct err *err)
{
    ASSERT(target->item.dir >= 0);
    return create_at(target->item.dir, path, fd_out, err);
}

enum err_code
target_write(struct target *target, const char *path, struct str text, struct err *err)
{
    ASSERT(target->item.dir >= 0);
    return write_at(target->item.dir, path, text, err);
}

enum err_code target_remove(struct target *target, const char *path, struct err *err)
{
    AUTO_FD int parent = -1;
    const char *name = NULL;
    ASSERT(target->item.dir >= 0);
    enum err_code code = open_parent(target->item.dir, path, &parent, &name, err);
    return code == ERR_OK && unlinkat(parent, name, 0) != 0 ? fail(path, errno, err)
                                                            : code;
}

enum err_code target_make(struct target *target, const char *path, struct err *err)
{
    ASSERT(target->item.dir >= 0);
    return mkdirat(target->item.dir, path, 0777) == 0 ? ERR_OK : fail(path, errno, err);
}

enum err_code target_end(struct target *target, struct err *err)
{
    struct item *item = &target->item;
    AUTO_FREE char *old = mem_printf("%s/" STAGE_PATH "/old", target->path);
    ASSERT(item->dir >= 0);
    enum err_code code = write_at(item->dir, STAMP_NAME, str_from(item->stamp), err);
    if (code == ERR_OK && item->replaces
        && renameat(item->parent, item->name, target->stage, "old") != 0) {
        code = fail(item->path, errno, err);
    }
    if (code == ERR_OK
        && renameat(target->stage, "new", item->parent, item->name) != 0) {
        code = fail(item->path, errno, err);
    }
    if (code == ERR_OK && item->replaces) {
        code = fsx_remove_tree(old, err);
    }
    item_fini(item);
    return code;
}

/* ---- what belongs to no item ---- */

enum err_code
target_put(struct target *target, const char *path, struct str text, struct err *err)
{
    AUTO_FD int parent = -1;
    const char *name = NULL;
    enum err_code code = open_parent(target->root, path, &parent, &name, err);
    if (code == ERR_OK) {
        code = write_at(target->stage, "put", text, err);
    }
    if (code == ERR_OK && renameat(target->stage, "put", parent, name) != 0) {
        code = fail(path, errno, err);
        unlinkat(target->stage, "put", 0);
    }
    return code;
}

enum err_code
target_move(struct target *target, const char *from, const char *to, struct err *err)
{
    AUTO_FD int parent = -1;
    const char *name = NULL;
    struct stat status;
    if (fstatat(target->root, from, &status, AT_SYMLINK_NOFOLLOW) != 0
        || fstatat(target->root, to, &status, AT_SYMLINK_NOFOLLOW) == 0) {
        return ERR_OK;
    }
    enum err_code code = open_parent(target->root, to, &parent, &name, err);
    return code == ERR_OK && renameat(target->root, from, parent, name) != 0
               ? fail(from, errno, err)
               : code;
}

enum target_found target_compare(struct target *target,
                                 const char *folder,
                                 const char *file,
                                 const char *below,
                                 const char *stamp)
{
    AUTO_FD int fd = openat(target->root, folder, OPEN_DIR);
    struct names folders = {};
    struct stat status;
    struct stat written;
    if (fd < 0 || fstatat(fd, file, &written, AT_SYMLINK_NOFOLLOW) != 0) {
        return TARGET_OPEN;
    }
    enum target_found found = compare_stamp(fd, stamp, &status);
    if (found != TARGET_OPEN) {
        return found;
    }
    bool changed = is_newer(&written, &status);
    if (fstatat(fd, below, &written, AT_SYMLINK_NOFOLLOW) == 0) {
        vec_push(&folders.all, mem_strdup(below));
        changed = is_changed(fd, &folders, &status) || changed;
    }
    return changed ? TARGET_CHANGED : TARGET_OPEN;
}

enum err_code target_stamp(struct target *target,
                           const char *folder,
                           const char *stamp,
                           struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(folder, STAMP_NAME);
    return target_put(target, path, str_from(stamp), err);
}
