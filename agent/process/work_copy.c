/* SPDX-License-Identifier: Apache-2.0 */
/* work_copy.c – makes copies of a project, and stamps each entry to see whether a copy
 * can be reused.
 *
 * _GNU_SOURCE for O_PATH. */
#define _GNU_SOURCE
#include "agent/process/directories.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#include "agent/process/scratch.h"
#include "base/sys/beneath.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/remove_later.h"
#include "base/sys/walk.h"

/* Copies with more are removed: it would take long to look through them, and the disk
 * would stay full for nothing. */
#define KEPT_ENTRIES_MAX 2000
#define KEPT_BYTES_MAX   ((int64_t)64 * 1024 * 1024)
/* With more, the loop does not wait for the answers of the file system. */
#define ENTRIES_AT_ONCE_MAX 64
/* Of the project itself: neither is for its programs. */
static const char *const skip[] = { ".winnow", ".git" };

struct entry {
    char *path; /* below the copy; "." is the copy itself */
    struct stamp stamp;
};

struct work_copy {
    struct work_copies *copies;
    struct ancestors ancestors;
    const char *dir; /* below its ancestors */
    bool is_made;
    bool is_stamped;  /* `entries` has all of them */
    bool can_be_kept; /* … and it is small */
    bool is_checked;  /* since its attempt ended, with this result: */
    bool is_unchanged;
    struct mono kept_at;
    VEC(struct entry) entries; /* sorted by path */
    uv_work_t look;
};

struct addition {
    char *path, *source;
    enum entry_placement placement;
};

struct work_copies {
    struct uv_loop_s *loop;
    char *from;
    char *original; /* real path; NULL: not on this machine */
    char *dir;      /* of all copies */
    uint64_t last;  /* number of the newest */
    size_t taken;   /* by attempts */
    bool is_closed;
    bool has_outer_links; /* possibly; a package has none */
    VEC(struct work_copy *) kept;
    VEC(struct addition) additions;
};

/* ---- what it is like ---- */

static bool entry_add(struct work_copy *copy, int root, const char *path)
{
    struct entry entry = { 0 };
    if (!stamp_take(root, path, &entry.stamp)) {
        return false;
    }
    entry.path = mem_strdup(path);
    vec_push(&copy->entries, entry);
    return true;
}

static int by_path(const void *a, const void *b)
{
    return strcmp(((const struct entry *)a)->path, ((const struct entry *)b)->path);
}

static void stamp_all(struct work_copy *copy)
{
    AUTO_FD int root = open(copy->dir, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    bool added = root >= 0 && entry_add(copy, root, ".");
    int64_t bytes = 0;
    AUTO_WALK struct walk walk = walk_open(copy->dir);
    while (added && walk_next(&walk)) {
        bytes += walk.status.st_size;
        added = entry_add(copy, root, walk.relative);
    }
    added = added && walk.error == 0;
    if (copy->entries.len > 0) {
        qsort(copy->entries.ptr, copy->entries.len, sizeof *copy->entries.ptr, by_path);
    }
    copy->is_stamped = added;
    copy->can_be_kept =
        added && bytes <= KEPT_BYTES_MAX && copy->entries.len <= KEPT_ENTRIES_MAX;
}

static bool is_unchanged(const struct work_copy *copy)
{
    AUTO_FD int root = open(copy->dir, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    bool unchanged =
        root >= 0 && copy->is_stamped && ancestors_is_unchanged(&copy->ancestors);
    for (size_t i = 0; unchanged && i < copy->entries.len; i++) {
        const struct entry *entry = &copy->entries.ptr[i];
        unchanged = stamp_holds(root, entry->path, &entry->stamp);
    }
    return unchanged;
}

bool work_copy_is_unchanged(struct work_copy *copy)
{
    if (!copy->is_checked) {
        copy->is_unchanged = is_unchanged(copy);
        copy->is_checked = true;
    }
    return copy->is_unchanged;
}

bool work_copy_is_plainly_unchanged(struct work_copy *copy)
{
    return copy->entries.len <= ENTRIES_AT_ONCE_MAX && work_copy_is_unchanged(copy);
}

bool work_copy_has_original(const struct work_copy *copy, const char *path)
{
    const struct entry key = { .path = unconst(path) };
    const struct entry *entry =
        copy->entries.len > 0
            ? bsearch(&key, copy->entries.ptr, copy->entries.len, sizeof key, by_path)
            : NULL;
    AUTO_FREE char *full = fsx_path_join(copy->dir, path);
    return entry != NULL && stamp_holds(AT_FDCWD, full, &entry->stamp);
}

/* ---- one copy ---- */

static void work_copy_free(struct work_copy *copy)
{
    vec_free_members(&copy->entries, path);
    ancestors_fini(&copy->ancestors);
    mem_free(copy);
}

/* A cleaner may have been at work since it was kept. */
static bool is_still_usable(const struct work_copy *copy)
{
    if (!copy->is_made) {
        return ancestors_is_unchanged(&copy->ancestors);
    }
    return mono_diff_ms(clock_mono(), copy->kept_at) < SCRATCH_TRUST_MS
               ? fsx_is_dir(copy->dir)
               : is_unchanged(copy);
}

static char *unused_path(struct work_copies *copies)
{
    return mem_printf("%s/%llu", copies->dir, (unsigned long long)++copies->last);
}

struct work_copy *work_copy_take(struct work_copies *copies)
{
    copies->taken++;
    while (copies->kept.len > 0) {
        struct work_copy *kept = vec_pop(&copies->kept);
        if (is_still_usable(kept)) {
            kept->is_checked = false;
            return kept;
        }
        tree_remove_later(copies->loop, mem_take(&kept->ancestors.top));
        work_copy_free(kept);
    }
    struct work_copy *copy = mem_alloc(sizeof *copy);
    copy->copies = copies;
    AUTO_FREE char *top = unused_path(copies);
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

/* A relative link that leaves the project would dangle in the copy. */
static void repoint_link(const char *link, const char *original, const char *root)
{
    char first = '/';
    AUTO_FREE char *target = NULL;
    if (readlink(link, &first, 1) == 1 && first != '/'
        && fsx_real_path(original, &target, NULL) == ERR_OK
        && (!fsx_exists(link)
            || (!text_has_head(target, root, '/') && strcmp(target, root) != 0))
        && unlink(link) == 0) {
        IGNORE_ERR(symlink(target, link), "then it is missing, as a dangling one is");
    }
}

static void repoint_links(const struct work_copy *copy)
{
    AUTO_FREE char *root = NULL;
    if (fsx_real_path(copy->copies->from, &root, NULL) != ERR_OK) {
        return;
    }
    AUTO_WALK struct walk walk = walk_open(copy->dir);
    while (walk_next(&walk)) {
        if (S_ISLNK(walk.status.st_mode)) {
            AUTO_FREE char *original = fsx_path_join(root, walk.relative);
            repoint_link(walk.path, original, root);
        }
    }
}

/* What is gone from the user's directory is missing, as it would be there. */
static enum err_code
add(const struct work_copy *copy, const struct addition *addition, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(copy->dir, addition->path);
    AUTO_FREE char *parent = mem_strndup(
        addition->path, (size_t)(text_base_name(addition->path) - addition->path));
    AUTO_FD int root = open(copy->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    AUTO_FD int inside = beneath_open(root, parent[0] != '\0' ? parent : ".",
                                      O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (inside < 0 || !fsx_exists(addition->source)) {
        return ERR_OK;
    }
    if (addition->placement == ENTRY_SPLIT) {
        return fsx_mkdirs(path, 0777, err);
    }
    if (addition->placement == ENTRY_COPIED) {
        return fsx_is_dir(addition->source)
                   ? fsx_copy_tree(addition->source, path, NULL, 0, err)
                   : fsx_copy_file(addition->source, path, err);
    }
    return symlink(addition->source, path) == 0
               ? ERR_OK
               : err_set_errno(err, errno, "cannot create link '%s'", path);
}

static enum err_code copy_and_link(const struct work_copy *copy, struct err *err)
{
    const struct work_copies *copies = copy->copies;
    size_t len = ARRAY_LEN(skip) + copies->additions.len;
    AUTO_FREE const char **left_out = mem_alloc_array(len, sizeof *left_out);
    for (size_t i = 0; i < len; i++) {
        left_out[i] = i < copies->additions.len ? copies->additions.ptr[i].path
                                                : skip[i - copies->additions.len];
    }
    enum err_code code = fsx_copy_tree(copies->from, copy->dir, left_out, len, err);
    for (size_t i = 0; i < copies->additions.len && code == ERR_OK; i++) {
        code = add(copy, &copies->additions.ptr[i], err);
    }
    return code;
}

void work_copy_accept(struct work_copy *copy)
{
    vec_free_members(&copy->entries, path);
    stamp_all(copy);
}

enum err_code work_copy_make(struct work_copy *copy, struct err *err)
{
    enum err_code code = fsx_mkdirs(copy->ancestors.levels.ptr[0].dir, 0700, err);
    if (code == ERR_OK) {
        code = copy_and_link(copy, err);
    }
    copy->is_made = code == ERR_OK;
    if (copy->is_made) {
        ancestors_complete(&copy->ancestors);
    }
    if (copy->is_made && copy->copies->has_outer_links) {
        repoint_links(copy);
    }
    if (copy->is_made) {
        stamp_all(copy);
    }
    return code;
}

/* All copies are back and nobody wants another one. */
static void copies_free(struct work_copies *copies)
{
    vec_destroy_all(&copies->kept, work_copy_free);
    tree_remove_later(copies->loop, mem_take(&copies->dir));
    for (size_t i = 0; i < copies->additions.len; i++) {
        mem_free(copies->additions.ptr[i].source);
    }
    vec_free_members(&copies->additions, path);
    mem_free(copies->from);
    mem_free(copies->original);
    mem_free(copies);
}

static void check_run(uv_work_t *work)
{
    struct work_copy *copy = container_of(work, struct work_copy, look);
    (void)work_copy_is_unchanged(copy);
}

/* Removes the copy from its ancestors, which may have taken longer to make. */
static bool keep_only_ancestors(struct work_copy *copy)
{
    AUTO_FREE char *aside = unused_path(copy->copies);
    if (!ancestors_is_unchanged(&copy->ancestors) || rename(copy->dir, aside) != 0) {
        return false;
    }
    tree_remove_later(copy->copies->loop, mem_take(&aside));
    ancestors_complete(&copy->ancestors);
    vec_free_members(&copy->entries, path);
    copy->is_made = copy->is_stamped = copy->can_be_kept = false;
    return true;
}

static void check_done(uv_work_t *work, int status)
{
    UNUSED(status);
    struct work_copy *copy = container_of(work, struct work_copy, look);
    struct work_copies *copies = copy->copies;
    copies->taken--;
    if (!copies->is_closed
        && ((copy->can_be_kept && copy->is_unchanged) || keep_only_ancestors(copy))) {
        copy->kept_at = clock_mono();
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&copies->kept, copy);
        return;
    }
    if (!copies->is_closed) { /* else it goes with the others */
        tree_remove_later(copies->loop, mem_take(&copy->ancestors.top));
    }
    work_copy_free(copy);
    if (copies->is_closed && copies->taken == 0) {
        copies_free(copies);
    }
}

void work_copy_release(struct work_copy *copy)
{
    bool is_kept = copy->can_be_kept && !copy->copies->is_closed;
    if (is_kept && !copy->is_checked && copy->entries.len > ENTRIES_AT_ONCE_MAX
        && uv_queue_work(copy->copies->loop, &copy->look, check_run, check_done) == 0) {
        return;
    }
    if (is_kept) {
        check_run(&copy->look);
    }
    check_done(&copy->look, 0);
}

/* ---- all ---- */

struct work_copies *work_copies_create(struct uv_loop_s *loop,
                                       const char *from,
                                       const char *original,
                                       const char *parent,
                                       struct err *err)
{
    AUTO_FREE char *dir = fsx_path_join(parent, "project.XXXXXX");
    if (mkdtemp(dir) == NULL) {
        err_set_errno(err, errno, "cannot make a folder in '%s'", parent);
        return NULL;
    }
    struct work_copies *copies = mem_alloc(sizeof *copies);
    copies->loop = loop;
    copies->from = mem_strdup(from);
    copies->dir = mem_take(&dir);
    if (original != NULL && fsx_real_path(original, &copies->original, NULL) == ERR_OK
        && strcmp(copies->original, "/") == 0) {
        mem_free(mem_take(&copies->original));
    }
    return copies;
}

void work_copies_add(struct work_copies *copies,
                     const char *path,
                     const char *source,
                     enum entry_placement placement)
{
    struct addition addition = { mem_strdup(path), mem_strdup(source), placement };
    vec_push(&copies->additions, addition);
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

void work_copies_keep_outer_links(struct work_copies *copies)
{
    copies->has_outer_links = true;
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
