/* SPDX-License-Identifier: Apache-2.0 */
/* work_copy.c – makes a directory match the plan of a copy, and keeps it for the next
 * attempt. Stamps show which entries an attempt has changed. */
#include "agent/process/directories.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/helper/stale_copies.h"
#include "agent/process/copy_plan.h"
#include "agent/process/scratch.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/remove_later.h"

/* With more, the loop does not wait for the answers of the file system. */
#define ENTRIES_AT_ONCE_MAX 64
/* A copy that is idle for longer only takes space. */
#define IDLE_MS_MAX 10000
#define BYTECODE    "__pycache__"

struct work_copy {
    struct work_copies *copies;
    struct ancestors ancestors;
    const char *dir; /* below its ancestors */
    struct copy_plan plan;
    bool is_used;    /* it was made successfully */
    bool is_made;    /* … and is ready for its attempt */
    bool is_checked; /* since its attempt ended, with this result: */
    bool is_unchanged;
    struct mono made_at, kept_at;
};

struct work_copies {
    struct uv_loop_s *loop;
    char *original; /* real path; NULL: not on this machine */
    char *dir;      /* of all copies */
    uint64_t last;  /* number of the newest */
    size_t taken;   /* by attempts */
    bool is_closed;
    VEC(struct work_copy *) kept; /* the oldest first */
};

/* ---- changes ---- */

/* Without a trailing slash, which would follow a link. */
static char *full_path(const struct work_copy *copy, const char *path)
{
    return path[0] != '\0' ? fsx_path_join(copy->dir, path) : mem_strdup(copy->dir);
}

static bool is_intact(const struct work_copy *copy, const struct copy_entry *entry)
{
    AUTO_FREE char *path = full_path(copy, entry->path);
    return stamp_holds(AT_FDCWD, path, &entry->stamp);
}

bool work_copy_is_unchanged(struct work_copy *copy)
{
    if (!copy->is_checked) {
        copy->is_unchanged = copy->is_made && ancestors_is_unchanged(&copy->ancestors);
        for (size_t i = 0; copy->is_unchanged && i < copy->plan.entries.len; i++) {
            copy->is_unchanged = is_intact(copy, copy->plan.entries.ptr[i]);
        }
        copy->is_checked = true;
    }
    return copy->is_unchanged;
}

bool work_copy_is_plainly_unchanged(struct work_copy *copy)
{
    return copy->plan.entries.len <= ENTRIES_AT_ONCE_MAX
           && work_copy_is_unchanged(copy);
}

bool work_copy_has_original(const struct work_copy *copy, const char *path)
{
    const struct copy_entry *entry = copy_plan_find(&copy->plan, path);
    return entry != NULL && is_intact(copy, entry);
}

static void stamp_changed(struct work_copy *copy)
{
    for (size_t i = 0; i < copy->plan.entries.len; i++) {
        struct copy_entry *entry = copy->plan.entries.ptr[i];
        AUTO_FREE char *path = full_path(copy, entry->path);
        IGNORE_ERR(!is_intact(copy, entry)
                       && !stamp_take(AT_FDCWD, path, &entry->stamp),
                   "then it counts as changed");
    }
}

enum err_code work_copy_replace(struct work_copy *copy,
                                const char *path,
                                struct str bytes,
                                struct err *err)
{
    AUTO_FREE char *root = NULL;
    AUTO_FREE char *real = NULL; /* the program may open it by either name */
    if (fsx_real_path(copy->dir, &root, err) != ERR_OK
        || fsx_real_path(path, &real, err) != ERR_OK) {
        return err->code;
    }
    if (!text_has_head(real, root, '/')) {
        return err_set(err, ERR_STATE, "cannot replace '%s': trials share it", real);
    }
    enum err_code code = overlay_write(real, bytes, err);
    stamp_changed(copy);
    return code;
}

/* ---- making ---- */

/* Whether `path`, in `dir`, has only the bytecode of the project's own modules, which
 * every trial would write again. Python can mistake that of a generated module for the
 * next trial's, as it compares only whole seconds and sizes. */
static bool
is_own_bytecode(const struct work_copy *copy, const char *dir, const char *path)
{
    if (strcmp(text_base_name(path), BYTECODE) != 0) {
        return false;
    }
    AUTO_DIR struct dir files = dir_open(path);
    bool is_own = files.error == 0;
    while (is_own && dir_next(&files)) {
        AUTO_FREE char *name =
            mem_printf("%.*s.py", (int)strcspn(files.name, "."), files.name);
        AUTO_FREE char *module = fsx_path_join(dir, name);
        is_own = str_ends(str_from(files.name), STR_LIT(".pyc"))
                 && copy_plan_find(&copy->plan, module) != NULL;
    }
    return is_own;
}

static enum err_code make_directory(const struct work_copy *copy,
                                    const struct copy_entry *entry,
                                    struct err *err)
{
    AUTO_FREE char *dir = full_path(copy, entry->path);
    if (directory_restore(dir, entry->status.st_mode, err) != ERR_OK) {
        return err->code;
    }
    AUTO_DIR struct dir entries = dir_open(dir);
    while (dir_next(&entries)) {
        AUTO_FREE char *name = fsx_path_join(entry->path, entries.name);
        AUTO_FREE char *path = fsx_path_join(dir, entries.name);
        if (copy_plan_find(&copy->plan, name) == NULL
            && !is_own_bytecode(copy, entry->path, path)
            && fsx_remove_tree(path, err) != ERR_OK) {
            return err->code;
        }
    }
    return entries.error == 0
               ? ERR_OK
               : err_set_errno(err, entries.error, "cannot read '%s'", dir);
}

static enum err_code remove_outdated(const char *path, struct err *err)
{
    AUTO_FREE char *bytecode =
        mem_printf("%.*s" BYTECODE, (int)(text_base_name(path) - path), path);
    if (str_ends(str_from(path), STR_LIT(".py"))
        && fsx_remove_tree(bytecode, err) != ERR_OK) {
        return err->code;
    }
    return fsx_remove_tree(path, err);
}

static enum err_code make_entry(const struct work_copy *copy,
                                const struct copy_entry *entry,
                                struct err *err)
{
    if (entry->kind == COPY_DIRECTORY) {
        return make_directory(copy, entry, err);
    }
    AUTO_FREE char *path = full_path(copy, entry->path);
    if (copy->is_used && remove_outdated(path, err) != ERR_OK) {
        return err->code;
    }
    if (entry->kind == COPY_LINK) {
        return symlink(entry->source, path) == 0
                   ? ERR_OK
                   : err_set_errno(err, errno, "cannot create link '%s'", path);
    }
    struct err why = { 0 };
    bool is_done = fsx_copy_file(entry->source, path, &why) == ERR_OK
                   || (entry->may_change && !fsx_exists(entry->source));
    return is_done ? ERR_OK : err_set(err, why.code, "%s", why.msg);
}

/* Parents come first, so nothing is removed or written through a link that an attempt
 * has put in place of a directory. */
static enum err_code make_entries(struct work_copy *copy, struct err *err)
{
    enum err_code code = ancestors_make(&copy->ancestors, err);
    bool has_changed = false;
    for (size_t i = 0; code == ERR_OK && i < copy->plan.entries.len; i++) {
        const struct copy_entry *entry = copy->plan.entries.ptr[i];
        if (!copy->is_used || !is_intact(copy, entry)) {
            code = make_entry(copy, entry, err);
            has_changed = true;
        }
    }
    if (code != ERR_OK) {
        return code;
    }
    if (has_changed) {
        stamp_changed(copy);
    }
    ancestors_stamp(&copy->ancestors);
    return ERR_OK;
}

/* An attempt may leave files that cannot be removed, such as those of a container's
 * root. */
static enum err_code start_again(struct work_copy *copy, struct err *err)
{
    AUTO_FREE char *aside = mem_printf("%s.XXXXXX", copy->ancestors.top);
    if (mkdtemp(aside) == NULL || rename(copy->ancestors.top, aside) != 0) {
        return err->code;
    }
    IGNORE_ERR(fsx_remove_tree(aside, NULL), "it is out of the way");
    *err = (struct err){ 0 };
    copy->is_used = false;
    return make_entries(copy, err);
}

enum err_code work_copy_make(struct work_copy *copy,
                             const struct copy_source *source,
                             struct err *err)
{
    enum err_code code = copy_plan_update(&copy->plan, source, err);
    if (code == ERR_OK && (code = make_entries(copy, err)) != ERR_OK && copy->is_used) {
        code = start_again(copy, err);
    }
    copy->is_made = copy->is_used = code == ERR_OK;
    copy->made_at = clock_mono();
    return code;
}

/* ---- taking and releasing ---- */

struct work_copy *work_copy_take(struct work_copies *copies)
{
    copies->taken++;
    if (copies->kept.len > 0) {
        struct work_copy *kept = vec_pop(&copies->kept);
        /* Later, the user may have edited the project, or a cleaner been at work. */
        kept->is_made = mono_diff_ms(clock_mono(), kept->made_at) < SCRATCH_TRUST_MS
                        && work_copy_is_plainly_unchanged(kept)
                        && fsx_is_dir(kept->dir);
        kept->is_checked = false;
        return kept;
    }
    struct work_copy *copy = mem_alloc(sizeof *copy);
    copy->copies = copies;
    AUTO_FREE char *top =
        mem_printf("%s/%llu", copies->dir, (unsigned long long)++copies->last);
    ancestors_init(&copy->ancestors, top, copies->original);
    copy->dir = copy->ancestors.end;
    return copy;
}

const char *work_copy_dir(const struct work_copy *copy)
{
    return copy->dir;
}

const char *work_copy_original(const struct work_copy *copy)
{
    return copy != NULL ? copy->copies->original : NULL;
}

const struct ancestors *work_copy_ancestors(const struct work_copy *copy)
{
    return &copy->ancestors;
}

bool work_copy_is_made(const struct work_copy *copy)
{
    return copy->is_made;
}

static void work_copy_free(struct work_copy *copy)
{
    copy_plan_fini(&copy->plan);
    ancestors_fini(&copy->ancestors);
    mem_free(copy);
}

static void work_copy_remove(struct work_copy *copy)
{
    tree_remove_later(copy->copies->loop, mem_take(&copy->ancestors.top));
    work_copy_free(copy);
}

/* All copies are back and nobody wants another one. */
static void copies_free(struct work_copies *copies)
{
    vec_destroy_all(&copies->kept, work_copy_free);
    tree_remove_later(copies->loop, mem_take(&copies->dir));
    mem_free(copies->original);
    mem_free(copies);
}

void work_copy_release(struct work_copy *copy, bool needs_space)
{
    struct work_copies *copies = copy->copies;
    if (copies->is_closed || (copy->is_used && !needs_space)) {
        copy->kept_at = clock_mono();
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&copies->kept, copy);
    } else {
        work_copy_remove(copy);
    }
    if (--copies->taken == 0 && copies->is_closed) {
        copies_free(copies);
    }
}

void work_copies_trim(struct work_copies *copies)
{
    while (copies != NULL && copies->kept.len > 0
           && mono_diff_ms(clock_mono(), copies->kept.ptr[0]->kept_at) > IDLE_MS_MAX) {
        work_copy_remove(copies->kept.ptr[0]);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_remove_at(&copies->kept, 0);
    }
}

/* ---- all ---- */

struct work_copies *work_copies_create(struct uv_loop_s *loop,
                                       const char *original,
                                       const char *parent,
                                       struct err *err)
{
    AUTO_FREE char *dir = fsx_path_join(parent, WORK_COPIES_PREFIX "XXXXXX");
    if (mkdtemp(dir) == NULL) {
        err_set_errno(err, errno, "cannot make a folder in '%s'", parent);
        return NULL;
    }
    struct work_copies *copies = mem_alloc(sizeof *copies);
    copies->loop = loop;
    copies->dir = mem_take(&dir);
    if (original != NULL && fsx_real_path(original, &copies->original, NULL) == ERR_OK
        && strcmp(copies->original, "/") == 0) {
        mem_free(mem_take(&copies->original));
    }
    return copies;
}

void work_copies_inherit_group(const struct work_copies *copies, const char *dir)
{
    struct stat status;
    if (stat(dir, &status) == 0 && (status.st_mode & S_ISGID) != 0
        && chown(copies->dir, (uid_t)-1, status.st_gid) == 0) {
        IGNORE_ERR(chmod(copies->dir, S_ISGID | S_IRWXU),
                   "then they have the user's group");
    }
}

void work_copies_close(struct work_copies *copies)
{
    if (copies == NULL) {
        return;
    }
    copies->is_closed = true;
    if (copies->taken == 0) {
        copies_free(copies);
    }
}
