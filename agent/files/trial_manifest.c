/* SPDX-License-Identifier: Apache-2.0 */
/* trial_manifest.c – searches directories for an attempt's files. Links are described,
 * and never searched. */
#include "agent/files/trial_manifest.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "agent/helper/writes.h"
#include "agent/process/directories.h"
#include "base/glob.h"
#include "base/sys/beneath.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/spec/project_path.h"
#include "package/package.h"

/* A dataset beside the program is not searched for ever. */
#define ENTRIES_MAX 1000000u

struct trial_file *manifest_add_file(struct trial_manifest *manifest,
                                     enum file_place place,
                                     const char *path,
                                     const char *name,
                                     enum file_change change)
{
    struct trial_file *file = map_str_get(&manifest->by_path[place], str_from(path));
    if (file == NULL) {
        file = mem_alloc(sizeof *file);
        *file = (struct trial_file){ place, change, mem_strdup(path),
                                     .name = mem_strdup(name) };
        map_str_set(&manifest->by_path[place], str_from(path), file);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&manifest->files, file);
    }
    return file;
}

const struct trial_file *manifest_find(const struct trial_manifest *manifest,
                                       enum file_place place,
                                       const char *path)
{
    return map_str_get(&manifest->by_path[place], str_from(path));
}

bool manifest_is_in_cache(struct trial_manifest *manifest,
                          const char *path,
                          const char *rest)
{
    bool found = false;
    for (const char *end = strchr(rest, '/'); end != NULL && !found;
         end = strchr(end + 1, '/')) {
        AUTO_FREE char *dir = mem_strndup(path, (size_t)(end - path));
        if (!map_str_has(&manifest->caches, str_from(dir))) {
            map_str_set(&manifest->caches, str_from(dir),
                        entry_is_cache(dir) ? manifest : NULL);
        }
        found = map_str_get(&manifest->caches, str_from(dir)) != NULL;
    }
    return found;
}

static bool
is_in_project_cache(struct trial_manifest *manifest, const char *path, const char *name)
{
    while (text_has_head(name, "..", '/')) {
        name += strlen("../");
    }
    return str_ends(str_from(path), str_from(name))
           && manifest_is_in_cache(manifest, path, path + strlen(path) - strlen(name));
}

/* ---- one file ---- */

/* Replaces `status` by that of the target, if that is a file below the root. */
static void describe_link(struct trial_file *file, struct stat *status)
{
    AUTO_FREE char *root = NULL;
    AUTO_FREE char *real = NULL;
    char target[PATH_BYTES_MAX + 1] = "";
    file->is_link = true;
    file->leaves_root = fsx_real_path(file->root, &root, NULL) != ERR_OK
                        || fsx_real_path(file->path, &real, NULL) != ERR_OK
                        || !project_path_contains(root, real)
                        || stat(real, status) != 0;
    if (file->leaves_root) {
        IGNORE_ERR(readlink(file->path, target, sizeof target - 1), "then it is gone");
        file->link = mem_strdup(text_or(real, target));
        return;
    }
    const char *inner = real + strlen(root) + (real[strlen(root)] == '/');
    if (S_ISREG(status->st_mode)) {
        file->content = mem_strdup(inner);
        return;
    }
    const char *own = file->path + strlen(file->root) + 1;
    AUTO_FREE char *dir = mem_strndup(own, (size_t)(text_base_name(own) - own));
    file->link = project_path_relative(dir, inner);
}

static void add_found(struct trial_manifest *manifest,
                      const struct file_search *search,
                      const char *path,
                      const char *name,
                      struct stat status)
{
    bool is_project = search->place == PLACE_PROJECT;
    if (manifest_find(manifest, search->place, path) != NULL
        || (is_project && entry_is_database(path))) {
        return;
    }
    struct trial_file *file =
        manifest_add_file(manifest, search->place, path, name, search->change);
    file->root = search->root;
    file->is_temporary = search->is_temporary;
    file->is_in_cache = is_project && is_in_project_cache(manifest, path, name);
    file->is_directory = S_ISDIR(status.st_mode);
    file->is_open = S_ISREG(status.st_mode) && (status.st_mode & WRITES_OPEN_MODE) != 0;
    if (S_ISLNK(status.st_mode)) {
        describe_link(file, &status);
    } else if (S_ISREG(status.st_mode)) {
        file->content = mem_strdup(path + strlen(search->root) + 1);
    }
    file->has_other_names = status.st_nlink > 1;
    file->size = file->content != NULL ? (uint64_t)status.st_size : 0;
    file->inode = status.st_ino;
    file->modified_ns = timespec_ns(status.st_mtim);
}

void manifest_note_error(struct trial_manifest *manifest, int error, const char *path)
{
    if (error != 0 && error != ENOENT && error != ENOTDIR
        && manifest->err.code == ERR_OK) {
        (void)err_set_errno(&manifest->err, error, "cannot read '%s'", path);
    }
}

int trial_file_open(const struct trial_file *file)
{
    AUTO_FD int root = open(file->root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return root < 0 ? -1
                    : beneath_open(root, file->content,
                                   O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

/* ---- directories ---- */

static bool is_reached(const struct trial_manifest *manifest, const char *name)
{
    const char *dir = project_path_from_workdir(manifest->workdir, name);
    bool found = false;
    for (size_t i = 0; dir != NULL && i < manifest->patterns.len && !found; i++) {
        found = glob_reaches(str_from(manifest->patterns.ptr[i]), str_from(dir));
    }
    return found;
}

static bool is_entered(struct trial_manifest *manifest,
                       const struct file_search *search,
                       const char *path,
                       const char *name)
{
    if (search->place != PLACE_PROJECT) {
        return true;
    }
    if (is_reached(manifest, name)) {
        return !entry_is_home(path);
    }
    AUTO_FREE char *inner_path = fsx_path_join(path, "");
    AUTO_FREE char *inner_name = fsx_path_join(name, "");
    return !search->only_patterns
           && !is_in_project_cache(manifest, inner_path, inner_name);
}

/* By the ctime, because a file may have been given an older date. But the ctime of the
 * user's data also changes when a working copy links to it. */
static bool is_new(const struct stat *status, struct timespec since)
{
    struct timespec changed = status->st_nlink > 1 ? status->st_mtim : status->st_ctim;
    return since.tv_sec == 0 || !timespec_is_before(changed, since);
}

void manifest_add_tree(struct trial_manifest *manifest, struct file_search search)
{
    search.root = text_or(search.root, search.dir);
    AUTO_WALK struct walk walk = walk_open(search.dir);
    for (size_t entries = 1; walk_next(&walk); entries++) {
        AUTO_FREE char *name = fsx_path_join(text_or(search.name, ""), walk.relative);
        bool is_directory = S_ISDIR(walk.status.st_mode);
        if (is_directory && !is_entered(manifest, &search, walk.path, name)) {
            walk_prune(&walk);
        } else if ((!is_directory || manifest->lists_directories)
                   && is_new(&walk.status, search.since)) {
            add_found(manifest, &search, walk.path, name, walk.status);
        }
        if (walk.depth > 0 && walk.index + 1 == search.siblings_max) {
            walk_skip_siblings(&walk);
        }
        if (entries == search.entries_max
            || (entries == ENTRIES_MAX && search.since.tv_sec > 0)) {
            (void)err_set(&manifest->err, ERR_TOOBIG,
                          "only the first %zu files were searched", entries);
            return;
        }
    }
    if (walk.error != ENOENT && manifest->err.code == ERR_OK) {
        IGNORE_ERR(walk_check(&walk, &manifest->err), "the manifest has it");
    }
}

void manifest_add_entry(struct trial_manifest *manifest, struct file_search search)
{
    struct stat status = {};
    if (lstat(search.dir, &status) != 0) {
        int error = errno;
        manifest_note_error(manifest, error, search.dir);
        if (error != ENOENT && error != ENOTDIR) {
            return;
        }
        search.change = FILE_REMOVED;
    }
    if (!S_ISDIR(status.st_mode)) {
        add_found(manifest, &search, search.dir, search.name, status);
    } else if (is_entered(manifest, &search, search.dir, search.name)) {
        search.change = FILE_CREATED;
        if (manifest->lists_directories) {
            add_found(manifest, &search, search.dir, search.name, status);
        }
        manifest_add_tree(manifest, search);
    }
}

void manifest_add_matches(struct trial_manifest *manifest,
                          const char *work_dir,
                          struct timespec since)
{
    if (manifest->patterns.len > 0) {
        manifest_add_tree(manifest,
                          (struct file_search){ PLACE_PROJECT, FILE_REPLACED, work_dir,
                                                manifest->workdir, .since = since,
                                                .only_patterns = true });
    }
}

static bool has_written_below(const struct trial_manifest *manifest, const char *dir)
{
    bool found = false;
    for (size_t i = 0; i < manifest->files.len && !found; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        found = file->content != NULL && text_has_head(file->path, dir, '/');
    }
    return found;
}

void manifest_add_models(struct trial_manifest *manifest, const char *work_dir)
{
    for (size_t i = 0; i < manifest->patterns.len; i++) {
        const char *pattern = manifest->patterns.ptr[i];
        const char *last = text_base_name(pattern);
        if (last == pattern || last[strspn(last, "*")] != '\0') {
            continue;
        }
        AUTO_FREE char *inner = mem_strndup(pattern, (size_t)(last - pattern) - 1);
        AUTO_FREE char *name = project_path_from_top(manifest->workdir, inner);
        AUTO_FREE char *dir = fsx_path_join(work_dir, inner);
        AUTO_FREE char *mlmodel = fsx_path_join(dir, "MLmodel");
        if (has_written_below(manifest, dir)
            && manifest_find(manifest, PLACE_PROJECT, mlmodel) == NULL
            && fsx_exists(mlmodel)) {
            manifest_add_tree(manifest, (struct file_search){
                                            PLACE_PROJECT, FILE_UNCHANGED, dir, name,
                                            .root = work_dir, .only_patterns = true });
        }
    }
}

static void trial_file_destroy(struct trial_file *file)
{
    mem_free(file->path);
    mem_free(file->name);
    mem_free(file->content);
    mem_free(file->link);
    mem_free(file);
}

void trial_manifest_fini(struct trial_manifest *manifest)
{
    vec_fini(&manifest->patterns);
    vec_destroy_all(&manifest->files, trial_file_destroy);
    for (size_t i = 0; i < PLACE_NR; i++) {
        map_str_fini(&manifest->by_path[i]);
    }
    map_str_fini(&manifest->caches);
}
