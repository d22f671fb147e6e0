/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot.c – links and copies a trial's files into a snapshot and back. */
#include "agent/saves/snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/helper/writes.h"
#include "agent/process/directories.h"
#include "base/sort.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "core/work_files.h"

/* In a snapshot, for a given file that the trial has removed, and for "..". */
#define REMOVED_SUFFIX ".winnow-removed"
#define PARENT_NAME    ".winnow-parent"
/* Programs find their latest checkpoint by its ctime, which cannot be set. So the
 * newest entries are dated in different ticks of the clock. */
#define ORDERED_MAX 32
#define TICK_MS     10

static const char *const place_names[PLACE_OUTSIDE] = { [PLACE_ARTIFACTS] = "artifacts",
                                                        [PLACE_PROJECT] = "project",
                                                        [PLACE_CHECKPOINT] =
                                                            "checkpoint" };

static char *replace_parents(const char *name, const char *from, const char *to)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    for (; text_has_head(name, from, '/'); name += strlen(from) + 1) {
        strbuf_addf(&text, "%s/", to);
    }
    strbuf_adds(&text, strcmp(name, from) == 0 ? to : name);
    return strbuf_take(&text);
}

static char *saved_path(const char *dir, const struct trial_file *file)
{
    AUTO_FREE char *name = replace_parents(file->name, "..", PARENT_NAME);
    return mem_printf("%s/%s/%s%s", dir, place_names[file->place], name,
                      file->change == FILE_REMOVED ? REMOVED_SUFFIX : "");
}

static bool is_large(const struct trial_file *file)
{
    return !file->is_link && file->size >= STAGED_BYTES_MIN;
}

static void set_date(const char *path, const struct trial_file *file)
{
    const int64_t ns_per_s = MS_PER_S * NS_PER_MS;
    const struct timespec modified = { file->modified_ns / ns_per_s,
                                       file->modified_ns % ns_per_s };
    /* Many FUSE file systems ignore a request that omits the access time. */
    const struct timespec times[] = { { .tv_nsec = UTIME_NOW }, modified };
    IGNORE_ERR(utimensat(AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW),
               "then it looks new");
}

void snapshot_set_open(const char *path, bool is_open)
{
    struct stat status;
    IGNORE_ERR(
        stat(path, &status) == 0
            && chmod(path, (status.st_mode & 0777) | (is_open ? WRITES_OPEN_MODE : 0)),
        "some mounts have no modes");
}

static enum err_code
copy_dated(const struct trial_file *file, const char *to, struct err *err)
{
    char target[PATH_BYTES_MAX + 1] = "";
    if (file->is_link
        && (readlink(file->path, target, sizeof target - 1) < 0
            || symlink(target, to) != 0)) {
        return err_set_errno(err, errno, "cannot copy the link '%s'", file->path);
    }
    enum err_code code = file->is_link ? ERR_OK : fsx_copy_file(file->path, to, err);
    if (file->is_open) {
        snapshot_set_open(to, true);
    }
    set_date(to, file);
    return code;
}

/* ---- taking ---- */

static bool is_as_listed(const char *path, const struct trial_file *file)
{
    struct stat now;
    return lstat(path, &now) == 0 && (uint64_t)now.st_size == file->size
           && timespec_ns(now.st_mtim) == file->modified_ns
           && ((now.st_mode & WRITES_OPEN_MODE) != 0) == file->is_open;
}

static bool is_saved(const struct trial_file *file)
{
    return file->change != FILE_UPDATED && !file->is_in_cache && file->name[0] != '\0'
           && (file->content != NULL || file->is_link || file->is_directory
               || file->change == FILE_REMOVED);
}

static enum err_code save_content(const struct snapshot_source *source,
                                  const struct trial_file *file,
                                  const char *to,
                                  struct err *err)
{
    AUTO_FREE char *earlier = saved_path(source->earlier, file);
    if (is_large(file)
            ? link(file->path, to) == 0
            : !file->is_link && is_as_listed(earlier, file) && link(earlier, to) == 0) {
        return ERR_OK;
    }
    return is_large(file) && !source->may_copy
               ? err_set_errno(err, errno, "cannot link to '%s'", file->path)
               : copy_dated(file, to, err);
}

static enum err_code save_file(const char *dir,
                               const struct snapshot_source *source,
                               const struct trial_file *file,
                               struct err *err)
{
    AUTO_FREE char *to = saved_path(dir, file);
    AUTO_FREE char *parent = mem_strndup(
        to, file->is_directory ? strlen(to) : (size_t)(text_base_name(to) - to));
    enum err_code code = fsx_is_dir(parent) ? ERR_OK : fsx_mkdirs(parent, 0777, err);
    if (code != ERR_OK || file->is_directory) {
        return code;
    }
    code = file->change == FILE_REMOVED ? overlay_write(to, STR_LIT(""), err)
                                        : save_content(source, file, to, err);
    /* A save that began just before the link is writing to the snapshot's file too. */
    bool is_save = !file->is_link && !file->is_open && trial_file_is_state(file);
    if (source->is_running
        && (code == ERR_NOTFOUND || (is_save && !is_as_listed(file->path, file)))) {
        return err_set(err, ERR_AGAIN, "'%s' is being written", file->path);
    }
    return code;
}

/* Renames `part`, or removes it after an error. */
static enum err_code
publish(const char *part, const char *dir, enum err_code code, struct err *err)
{
    if (code == ERR_OK && rename(part, dir) != 0) {
        code = err_set_errno(err, errno, "cannot create '%s'", dir);
    }
    IGNORE_ERR(code != ERR_OK && fsx_remove_tree(part, NULL), "it only takes space");
    return code;
}

enum err_code
snapshot_take(const char *dir, struct snapshot_source source, struct err *err)
{
    trial_files files = source.files;
    AUTO_FREE char *part = mem_printf("%s.part", dir);
    enum err_code code = fsx_remove_tree(part, err);
    code = code == ERR_OK ? fsx_mkdirs(part, 0777, err) : code;
    for (size_t i = 0; code == ERR_OK && i < files.len; i++) {
        code = is_saved(files.ptr[i]) ? save_file(part, &source, files.ptr[i], err)
                                      : ERR_OK;
    }
    for (size_t i = 0; code == ERR_OK && i < files.len; i++) {
        if (files.ptr[i]->is_directory && is_saved(files.ptr[i])) {
            AUTO_FREE char *path = saved_path(part, files.ptr[i]);
            set_date(path, files.ptr[i]);
        }
    }
    return publish(part, dir, code, err);
}

/* ---- assembling ---- */

/* Links come last and the deepest first, so nothing is written through one. A directory
 * gets the date of its newest file. */
static int in_order_of_assembly(const void *a, const void *b)
{
    const struct trial_file *x = *(struct trial_file *const *)a;
    const struct trial_file *y = *(struct trial_file *const *)b;
    if (x->link != NULL && y->link != NULL) {
        return (strlen(x->name) < strlen(y->name))
               - (strlen(x->name) > strlen(y->name));
    }
    return x->link != NULL   ? 1
           : y->link != NULL ? -1
                             : compare_i64(&x->modified_ns, &y->modified_ns);
}

/* Two names of one file would let a program change both at once. */
static enum err_code assemble_file(const char *dir,
                                   const struct trial_file *file,
                                   struct map_str *linked,
                                   struct err *err)
{
    AUTO_FREE char *to = saved_path(dir, file);
    AUTO_FREE char *parent = mem_strndup(to, (size_t)(text_base_name(to) - to));
    enum err_code code = fsx_mkdirs(parent, 0777, err);
    if (code == ERR_OK && file->link != NULL) {
        code = symlink(file->link, to) == 0
                   ? ERR_OK
                   : err_set_errno(err, errno, "cannot create '%s'", to);
    } else if (code == ERR_OK && file->content != NULL) {
        bool is_linked = is_large(file) && !map_str_has(linked, str_from(file->content))
                         && link(file->content, to) == 0;
        map_str_set(linked, str_from(file->content), NULL);
        code = is_linked ? ERR_OK : fsx_copy_file(file->content, to, err);
    }
    for (; strlen(to) > strlen(dir); *strrchr(to, '/') = '\0') {
        set_date(to, file);
    }
    return code;
}

enum err_code snapshot_assemble(const char *dir, trial_files files, struct err *err)
{
    AUTO_FREE char *part = mem_printf("%s.part", dir);
    struct map_str linked = {};
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    qsort(files.ptr, files.len, sizeof *files.ptr, in_order_of_assembly);
    enum err_code code = fsx_remove_tree(part, err);
    for (size_t i = 0; code == ERR_OK && i < files.len; i++) {
        code = assemble_file(part, files.ptr[i], &linked, err);
    }
    map_str_fini(&linked);
    return publish(part, dir, code, err);
}

/* ---- reading ---- */

struct trial_manifest snapshot_list_files(const char *dir)
{
    struct trial_manifest manifest = { .lists_directories = true };
    for (enum file_place place = 0; place < PLACE_OUTSIDE; place++) {
        AUTO_FREE char *top = fsx_path_join(dir, place_names[place]);
        manifest_add_tree(
            &manifest, (struct file_search){ place, FILE_CREATED, top, .root = dir });
    }
    for (size_t i = 0; i < manifest.files.len; i++) {
        struct trial_file *file = manifest.files.ptr[i];
        AUTO_FREE char *saved = mem_take(&file->name);
        if (str_ends(str_from(saved), STR_LIT(REMOVED_SUFFIX))) {
            saved[strlen(saved) - strlen(REMOVED_SUFFIX)] = '\0';
            file->change = FILE_REMOVED;
            mem_free(mem_take(&file->content));
        }
        file->name = replace_parents(saved, PARENT_NAME, "..");
    }
    return manifest;
}

struct listing listing_of(const struct trial_manifest *manifest)
{
    return (struct listing){ manifest->files, manifest->err.code != ERR_OK };
}

void snapshot_sync(const char *dir)
{
    CLEANUP(trial_manifest_fini)
    struct trial_manifest manifest = snapshot_list_files(dir);
    for (size_t i = 0; i < manifest.files.len; i++) {
        const struct trial_file *file = manifest.files.ptr[i];
        if (trial_file_is_state(file)) {
            AUTO_FD int fd = trial_file_open(file);
            IGNORE_ERR(fd >= 0 && fdatasync(fd) != 0,
                       "the program's own save was no safer");
        }
    }
}

void snapshot_count_links(const char *dir, struct map_u64 *links)
{
    CLEANUP(trial_manifest_fini)
    struct trial_manifest manifest = snapshot_list_files(dir);
    for (size_t i = 0; i < manifest.files.len; i++) {
        struct stat status;
        if (is_large(manifest.files.ptr[i])
            && lstat(manifest.files.ptr[i]->path, &status) == 0) {
            size_t *count = map_u64_get(links, status.st_ino);
            count = count != NULL ? count : mem_alloc(sizeof *count);
            ++*count;
            map_u64_set(links, status.st_ino, count);
        }
    }
}

bool snapshot_file_is_shared(const struct trial_file *file,
                             const struct map_u64 *links,
                             size_t own)
{
    struct stat status;
    if (!file->has_other_names || stat(file->path, &status) != 0) {
        return file->has_other_names;
    }
    const size_t *count = map_u64_get(links, status.st_ino);
    return status.st_nlink > own + (count != NULL ? *count : 0);
}

enum err_code
snapshot_unshare(trial_files files, const struct map_u64 *links, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < files.len; i++) {
        const struct trial_file *file = files.ptr[i];
        if (is_large(file) && snapshot_file_is_shared(file, links, 1)) {
            AUTO_FREE char *copy = mem_printf("%s.copy", file->root);
            unlink(copy);
            code = copy_dated(file, copy, err);
            if (code == ERR_OK && rename(copy, file->path) != 0) {
                code = err_set_errno(err, errno, "cannot replace '%s'", file->path);
            }
            unlink(copy);
        }
    }
    return code;
}

/* ---- restoring ---- */

static enum err_code restore_file(const struct trial_file *file,
                                  const char *to,
                                  const struct map_u64 *links,
                                  struct err *err)
{
    struct stat status;
    if (file->is_directory && lstat(to, &status) == 0 && S_ISDIR(status.st_mode)) {
        return ERR_OK;
    }
    enum err_code code = fsx_remove_tree(to, err);
    if (code != ERR_OK || file->change == FILE_REMOVED) {
        return code;
    }
    if (file->is_directory) {
        return fsx_mkdirs(to, 0777, err);
    }
    return is_large(file) && !snapshot_file_is_shared(file, links, 0)
                   && link(file->path, to) == 0
               ? ERR_OK
               : copy_dated(file, to, err);
}

static int oldest_first(const void *a, const void *b)
{
    return compare_i64(&((const struct trial_file *)a)->modified_ns,
                       &((const struct trial_file *)b)->modified_ns);
}

/* Parents are listed first, so nothing is removed or written through a link. */
enum err_code snapshot_restore(trial_files files,
                               enum file_place place,
                               const char *to,
                               const struct map_u64 *links,
                               struct err *err)
{
    AUTO_VEC VEC(struct trial_file) dated = {};
    for (size_t i = 0; i < files.len; i++) {
        const struct trial_file *file = files.ptr[i];
        AUTO_FREE char *path = fsx_path_join(to, file->name);
        if (file->place == place && restore_file(file, path, links, err) != ERR_OK) {
            return err->code;
        }
        if (file->place == place && (file->is_directory || path_is_model(file->name))) {
            vec_push(&dated, *file);
        }
    }
    if (dated.len > 0) {
        qsort(dated.ptr, dated.len, sizeof *dated.ptr, oldest_first);
    }
    for (size_t i = 0; i < dated.len; i++) {
        AUTO_FREE char *path = fsx_path_join(to, dated.ptr[i].name);
        if (i > 0 && dated.len - i <= ORDERED_MAX) {
            clock_sleep_ms(TICK_MS);
        }
        set_date(path, &dated.ptr[i]);
    }
    return ERR_OK;
}
