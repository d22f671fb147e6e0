/* SPDX-License-Identifier: Apache-2.0 */
/* work_copy.c – makes a directory match the plan of a copy, and keeps it for the next
 * attempt. Stamps show which entries an attempt has changed. */
#include "agent/files/work_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/files/copy_plan.h"
#include "agent/helper/stale_copies.h"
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
    char *own_top;   /* where it is kept between trials, while it has a trial's place */
    bool is_away;    /* its files are in that place */
    struct copy_plan plan;
    bool has_times;  /* see stamps_show_new_entries */
    bool is_used;    /* it was made successfully */
    bool is_made;    /* … and is ready for its attempt */
    bool is_checked; /* since its attempt ended, with this result: */
    bool is_unchanged;
    uint64_t source_id;
    struct mono made_at, kept_at;
};

struct work_copies {
    struct uv_loop_s *loop;
    char *original;               /* real path; NULL: not on this machine */
    char *dir;                    /* of all copies */
    uint64_t last;                /* number of the newest */
    size_t taken;                 /* by attempts */
    size_t users;                 /* 0: it is closed */
    VEC(struct work_copy *) kept; /* the oldest first */
};

/* ---- changes ---- */

/* Without a trailing slash, which would follow a link. */
static char *full_path(const struct work_copy *copy, const char *path)
{
    return path[0] != '\0' ? fsx_path_join(copy->dir, path) : mem_strdup(copy->dir);
}

/* A file that a program opened for update and only read need not be copied again. */
static bool is_link_or_equal_copy(const struct stat *file, const struct stat *link)
{
    return file->st_mode == link->st_mode && file->st_size == link->st_size
           && timespec_is_same(file->st_mtim, link->st_mtim)
           && (file->st_ino == link->st_ino
               || (S_ISREG(file->st_mode) && file->st_nlink == 1));
}

static bool is_intact(const struct work_copy *copy, const struct copy_entry *entry)
{
    AUTO_FREE char *path = full_path(copy, entry->path);
    struct stat now;
    if (entry->kind == COPY_HARD_LINK) { /* each further link changes its ctime */
        return lstat(path, &now) == 0 && is_link_or_equal_copy(&now, &entry->stamp.was);
    }
    return (copy->has_times || entry->kind != COPY_DIRECTORY)
           && stamp_holds(AT_FDCWD, path, &entry->stamp);
}

static bool is_unchanged(struct work_copy *copy)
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
    return copy->plan.entries.len <= ENTRIES_AT_ONCE_MAX && is_unchanged(copy);
}

static void list_change(const struct work_copy *copy,
                        const char *name,
                        enum file_change change,
                        struct trial_manifest *manifest)
{
    AUTO_FREE char *path = full_path(copy, name);
    manifest_add_entry(manifest, (struct file_search){ PLACE_PROJECT, change, path,
                                                       name, copy->ancestors.top,
                                                       .is_temporary = true });
}

static void list_directory(const struct work_copy *copy,
                           struct copy_entry *entry,
                           const char *dir,
                           struct trial_manifest *manifest)
{
    manifest_note_error(manifest, copy_entry_list_added(&copy->plan, entry, dir), dir);
    for (size_t i = 0; i < entry->added.len; i++) {
        list_change(copy, entry->added.ptr[i], FILE_CREATED, manifest);
    }
    if (entry->dataset == NULL || entry->dataset->is_complete) {
        return;
    }
    /* A dataset's files have no entries, so its original shows which were removed. */
    AUTO_DIR struct dir originals = dir_open(entry->source);
    while (dir_next(&originals)) {
        AUTO_FREE char *name = fsx_path_join(entry->path, originals.name);
        AUTO_FREE char *path = full_path(copy, name);
        if (!fsx_exists(path)) {
            manifest_add_file(manifest, PLACE_PROJECT, path, name, FILE_REMOVED);
        }
    }
}

void work_copy_list_changes(struct work_copy *copy, struct trial_manifest *manifest)
{
    if (is_unchanged(copy)) {
        return;
    }
    for (size_t i = 0; i < copy->plan.entries.len; i++) {
        struct copy_entry *entry = copy->plan.entries.ptr[i];
        AUTO_FREE char *path = full_path(copy, entry->path);
        struct stat now;
        /* Nothing is searched through a link that has replaced a directory. */
        entry->is_searched = entry->parent == NULL || entry->parent->is_searched;
        if (!entry->is_searched) {
            manifest_add_file(manifest, PLACE_PROJECT, path, entry->path, FILE_REMOVED);
        } else if (!is_intact(copy, entry)) {
            bool exists = lstat(path, &now) == 0;
            bool is_users = exists && entry->kind == COPY_HARD_LINK
                            && now.st_ino == entry->stamp.was.st_ino;
            entry->is_searched =
                exists && entry->kind == COPY_DIRECTORY && S_ISDIR(now.st_mode);
            if (entry->is_searched) {
                list_directory(copy, entry, path, manifest);
            } else {
                list_change(copy, entry->path, is_users ? FILE_UPDATED : FILE_REPLACED,
                            manifest);
            }
        }
    }
    ancestors_list_changes(&copy->ancestors, manifest);
}

void work_copy_list_changes_so_far(struct work_copy *copy,
                                   struct trial_manifest *manifest)
{
    work_copy_list_changes(copy, manifest);
    copy->is_checked = false;
    for (size_t i = 0; i < copy->plan.entries.len; i++) {
        copy->plan.entries.ptr[i]->is_listed = false;
    }
}

static void stamp_entry(const struct work_copy *copy, struct copy_entry *entry)
{
    AUTO_FREE char *path = full_path(copy, entry->path);
    IGNORE_ERR(
        entry->kind == COPY_HARD_LINK
            ? lstat(path, &entry->stamp.was) != 0
            : !stamp_take_dated(AT_FDCWD, path, entry->status.st_mtim, &entry->stamp),
        "then it counts as changed");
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
    struct copy_entry *entry =
        map_str_get(&copy->plan.by_path, str_from(real + strlen(root) + 1));
    if (entry != NULL) {
        entry->is_replaced = true;
        IGNORE_ERR(!stamp_take(AT_FDCWD, real, &entry->stamp),
                   "then it counts as changed");
        stamp_entry(copy, entry->parent);
    }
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

static enum err_code
make_directory(const struct work_copy *copy, struct copy_entry *entry, struct err *err)
{
    AUTO_FREE char *dir = full_path(copy, entry->path);
    if (directory_restore(dir, entry->status.st_mode, err) != ERR_OK) {
        return err->code;
    }
    int error = copy_entry_list_added(&copy->plan, entry, dir);
    entry->is_listed = false;
    for (size_t i = 0; i < entry->added.len; i++) {
        AUTO_FREE char *path = full_path(copy, entry->added.ptr[i]);
        if (!is_own_bytecode(copy, entry->path, path)
            && fsx_remove_tree(path, err) != ERR_OK) {
            return err->code;
        }
    }
    if (error != 0) {
        return err_set_errno(err, error, "cannot read '%s'", dir);
    }
    return entry->dataset != NULL && !entry->dataset->is_complete
               ? dataset_dir_link_missing(&copy->plan, entry, dir, err)
               : ERR_OK;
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

static enum err_code
make_entry(const struct work_copy *copy, struct copy_entry *entry, struct err *err)
{
    if (entry->kind == COPY_DIRECTORY) {
        return make_directory(copy, entry, err);
    }
    AUTO_FREE char *path = full_path(copy, entry->path);
    if (copy->is_used && remove_outdated(path, err) != ERR_OK) {
        return err->code;
    }
    if (entry->kind == COPY_REPOSITORY) {
        git_stand_in_make(path, copy->plan.repository, copy->ancestors.git);
        return ERR_OK;
    }
    if (entry->kind == COPY_HARD_LINK) {
        return link_file(&copy->plan, entry->source, AT_FDCWD, path, err);
    }
    if (entry->kind == COPY_LINK) {
        return symlink(entry->source, path) == 0
                   ? ERR_OK
                   : err_set_errno(err, errno, "cannot create link '%s'", path);
    }
    struct err why = {};
    bool is_done = fsx_copy_file(entry->source, path, &why) == ERR_OK
                   || (entry->may_change && !fsx_exists(entry->source));
    struct stat made;
    if (lstat(path, &made) == 0 && made.st_mode != entry->status.st_mode) {
        IGNORE_ERR(chmod(path, entry->status.st_mode & 0777),
                   "some mounts have no modes");
    }
    return is_done ? ERR_OK : err_set(err, why.code, "%s", why.msg);
}

/* Parents come first, so nothing is removed or written through a link that an attempt
 * has put in place of a directory. */
static enum err_code
make_entries(struct work_copy *copy, const struct copy_source *source, struct err *err)
{
    copy->ancestors.git.head =
        source->left_out != NULL ? source->left_out->git_head : NULL;
    enum err_code code = ancestors_make(&copy->ancestors, err);
    for (size_t i = 0; code == ERR_OK && i < copy->plan.entries.len; i++) {
        struct copy_entry *entry = copy->plan.entries.ptr[i];
        entry->needs_stamp = !copy->is_used || !is_intact(copy, entry);
        if (entry->needs_stamp) {
            code = make_entry(copy, entry, err);
        }
        if (entry->needs_stamp && entry->parent != NULL
            && !entry->parent->needs_stamp) {
            entry->parent->needs_stamp = !is_intact(copy, entry->parent);
        }
    }
    if (code == ERR_OK && !copy->is_used && !source->is_export) {
        copy->has_times = stamps_show_new_entries(copy->dir);
    }
    for (size_t i = 0; code == ERR_OK && i < copy->plan.entries.len; i++) {
        if (copy->plan.entries.ptr[i]->needs_stamp) {
            stamp_entry(copy, copy->plan.entries.ptr[i]);
        }
    }
    if (code == ERR_OK && copy->has_times) {
        ancestors_stamp(&copy->ancestors);
    }
    return code;
}

/* An attempt may leave files that cannot be removed, such as those of a container's
 * root. */
static enum err_code
start_again(struct work_copy *copy, const struct copy_source *source, struct err *err)
{
    AUTO_FREE char *aside = mem_printf("%s.XXXXXX", copy->ancestors.top);
    if (mkdtemp(aside) == NULL || rename(copy->ancestors.top, aside) != 0) {
        return err->code;
    }
    IGNORE_ERR(fsx_remove_tree(aside, NULL), "it is out of the way");
    *err = (struct err){};
    copy->is_used = false;
    copy_plan_fini(&copy->plan);
    return copy_plan_update(&copy->plan, source, err) == ERR_OK
               ? make_entries(copy, source, err)
               : err->code;
}

/* On another file system, the copy has to be made again. */
static void move_or_remove(struct work_copy *copy, const char *from, const char *to)
{
    AUTO_FREE char *parent = mem_strndup(to, (size_t)(text_base_name(to) - to));
    if (copy->is_used
        && (fsx_mkdirs(parent, 0777, NULL) != ERR_OK || rename(from, to) != 0)) {
        IGNORE_ERR(fsx_remove_tree(from, NULL), "it goes with its parent");
        copy->is_used = false;
        copy_plan_fini(&copy->plan);
        copy->plan = (struct copy_plan){ .too_large = NULL };
    }
}

void work_copy_return(struct work_copy *copy)
{
    move_or_remove(copy, copy->ancestors.top, copy->own_top);
    copy->is_away = copy->is_made = copy->is_checked = false;
}

enum err_code work_copy_make(struct work_copy *copy,
                             const struct copy_source *source,
                             struct err *err)
{
    if (copy->own_top != NULL) {
        move_or_remove(copy, copy->own_top, copy->ancestors.top);
        copy->is_away = true;
    }
    enum err_code code = copy_plan_update(&copy->plan, source, err);
    if (code == ERR_OK && (code = make_entries(copy, source, err)) != ERR_OK
        && copy->is_used) {
        code = start_again(copy, source, err);
    }
    copy->is_made = copy->is_used = code == ERR_OK;
    copy->made_at = clock_mono();
    return code;
}

enum err_code work_copy_export(const struct copy_source *source,
                               const char *dir,
                               struct copy_plan *plan_out,
                               struct err *err)
{
    struct copy_source exported = *source;
    struct work_copy copy = { .dir = dir };
    struct stat status;
    exported.is_export = true;
    enum err_code code = lstat(dir, &status) == 0
                             ? err_set(err, ERR_EXISTS, "'%s' already exists", dir)
                             : work_copy_make(&copy, &exported, err);
    *plan_out = copy.plan;
    return code;
}

/* ---- taking and releasing ---- */

/* Prefers one that was made from the same source. */
static struct work_copy *take_kept(struct work_copies *copies, uint64_t source_id)
{
    size_t at = copies->kept.len - 1;
    while (at > 0 && copies->kept.ptr[at]->source_id != source_id) {
        at--;
    }
    struct work_copy *kept = copies->kept.ptr[at];
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_remove_at(&copies->kept, at);
    kept->plan.is_outdated |= kept->source_id != source_id;
    kept->source_id = source_id;
    /* Later, the user may have edited the project, or a cleaner been at work. */
    kept->is_made = !kept->plan.is_outdated
                    && mono_diff_ms(clock_mono(), kept->made_at) < SCRATCH_TRUST_MS
                    && work_copy_is_plainly_unchanged(kept) && fsx_is_dir(kept->dir);
    kept->is_checked = false;
    return kept;
}

struct work_copy *work_copy_take(struct work_copies *copies, uint64_t source_id)
{
    copies->taken++;
    if (copies->kept.len > 0) {
        return take_kept(copies, source_id);
    }
    struct work_copy *copy = mem_alloc(sizeof *copy);
    copy->copies = copies;
    copy->source_id = source_id;
    AUTO_FREE char *top =
        mem_printf("%s/%llu", copies->dir, (unsigned long long)++copies->last);
    ancestors_init(&copy->ancestors, top, copies->original);
    copy->dir = copy->ancestors.end;
    copy->ancestors.git.cache_dir = copies->dir;
    return copy;
}

static void set_top(struct work_copy *copy, const char *top)
{
    ancestors_move(&copy->ancestors, top);
    copy->dir = copy->ancestors.end;
    copy->is_made = false;
}

void work_copy_place(struct work_copy *copy, const char *top)
{
    copy->own_top = mem_strdup(copy->ancestors.top);
    set_top(copy, top);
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

const char *work_copy_too_large(const struct work_copy *copy)
{
    return copy->plan.too_large;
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
    AUTO_FREE char *own_top = mem_take(&copy->own_top);
    if (own_top != NULL) {
        set_top(copy, own_top);
    }
    if (copies->users == 0 || (copy->is_used && !copy->is_away && !needs_space)) {
        copy->kept_at = clock_mono();
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&copies->kept, copy);
    } else {
        work_copy_remove(copy);
    }
    if (--copies->taken == 0 && copies->users == 0) {
        copies_free(copies);
    }
}

void work_copies_trim(struct work_copies *copies)
{
    while (copies != NULL && copies->kept.len > 0
           && !copies->kept.ptr[0]->plan.has_dataset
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
        (void)err_set_errno(err, errno, "cannot make a folder in '%s'", parent);
        return NULL;
    }
    struct work_copies *copies = mem_alloc(sizeof *copies);
    copies->loop = loop;
    copies->users = 1;
    copies->dir = mem_take(&dir);
    if (original != NULL && fsx_real_path(original, &copies->original, NULL) == ERR_OK
        && strcmp(copies->original, "/") == 0) {
        mem_free(mem_take(&copies->original));
    }
    return copies;
}

struct work_copies *work_copies_share(struct work_copies *copies, const char *original)
{
    AUTO_FREE char *real = NULL;
    if (copies == NULL || copies->original == NULL
        || fsx_real_path(original, &real, NULL) != ERR_OK
        || strcmp(real, copies->original) != 0) {
        return NULL;
    }
    copies->users++;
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
    if (--copies->users == 0 && copies->taken == 0) {
        copies_free(copies);
    }
}
