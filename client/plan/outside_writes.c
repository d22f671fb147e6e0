/* SPDX-License-Identifier: Apache-2.0 */
/* outside_writes.c – sorts what a tried program changed outside its copy by the cure.
 * _GNU_SOURCE for statx. */
#define _GNU_SOURCE
#include "client/plan/plan.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/files/trial_manifest.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"

/* A program that writes to more directories unpacks data, which copies would repeat. */
#define LINKED_MAX 16u

json_t *outside_writes_create(void)
{
    return json_pack("{s{}s{}s{}s{}}", "linked", "shared", "refused", "replaced");
}

static void add(const struct outside_writes *writes, const char *kind, const char *path)
{
    json_object_set_new_nocheck(json_object_get(writes->found, kind), path,
                                json_true());
}

static void add_replaced(const struct outside_writes *writes, const char *path)
{
    struct stat status;
    if (lstat(path, &status) == 0 && S_ISREG(status.st_mode)) {
        add(writes, "replaced", path);
    }
}

/* Lists the path for `project.writes`, if the program reached it through a link that
 * the copy has in its place. */
static bool
add_linked(const struct outside_writes *writes, const char *given, const char *real)
{
    if (!text_has_head(given, writes->copy, '/')
        || !text_has_head(real, writes->project, '/')
        || strcmp(writes->copy, writes->project) == 0 || !str_is_utf8(str_from(real))
        || json_object_size(json_object_get(writes->found, "linked")) == LINKED_MAX) {
        return false;
    }
    const char *inner = real + strlen(writes->project) + 1;
    AUTO_FREE char *own = fsx_path_join(writes->copy, inner);
    AUTO_FREE char *target = NULL;
    if (fsx_real_path(own, &target, NULL) == ERR_OK ? strcmp(target, real) != 0
                                                    : fsx_exists(real)) {
        return false;
    }
    add(writes, "linked", inner);
    return true;
}

/* False if that is unknown. A file that was only renamed is not new. */
static bool is_new(const char *path, struct timespec since)
{
#ifdef STATX_BTIME
    struct statx status;
    return statx(AT_FDCWD, path, 0, STATX_BTIME, &status) == 0
           && (status.stx_mask & STATX_BTIME) != 0
           && (status.stx_btime.tv_sec != since.tv_sec
                   ? status.stx_btime.tv_sec > since.tv_sec
                   : status.stx_btime.tv_nsec >= since.tv_nsec);
#else
    UNUSED(path);
    UNUSED(since);
    return false;
#endif
}

/* Trials would find it in their copies, and might resume from it. */
static void remove_new_file(const struct outside_writes *writes, const char *real)
{
    AUTO_FREE char *path = mem_strdup(real);
    for (bool is_gone = unlink(path) == 0; is_gone;) {
        path[text_base_name(path) - path - 1] = '\0';
        is_gone = is_new(path, writes->since) && rmdir(path) == 0;
    }
}

/* Only mkdtemp makes a new directory private when the umask does not. */
static bool is_in_temporary_directory(const struct outside_writes *writes,
                                      const struct trial_file *file)
{
    AUTO_FREE char *path = mem_strdup(file->path);
    struct stat status;
    bool is_public = stat(path, &status) == 0 && (status.st_mode & S_IRWXG) != 0;
    while (is_public && text_base_name(path) > path + 1) {
        path[text_base_name(path) - path - 1] = '\0';
        if (!is_new(path, writes->since) || stat(path, &status) != 0) {
            return false;
        }
        if ((status.st_mode & S_IRWXG) == 0) {
            return true;
        }
    }
    return false;
}

static void add_write(const struct outside_writes *writes,
                      const struct trial_file *file)
{
    struct stat status;
    if (file->change == FILE_UPDATED) {
        /* Trials can share a log, and data that is opened for update but only read. */
        if (stat(file->path, &status) == 0 && status.st_mtime >= writes->since.tv_sec) {
            add_linked(writes, file->name, file->path);
        }
        return;
    }
    if (file->existed) { /* also if the trial wrote the same bytes */
        add_replaced(writes, file->path);
    }
    AUTO_FREE char *parent =
        mem_strndup(file->path, (size_t)(text_base_name(file->path) - file->path) - 1);
    while (strlen(parent) > strlen(writes->project) && is_new(parent, writes->since)) {
        parent[text_base_name(parent) - parent - 1] = '\0';
    }
    if (!add_linked(writes, file->name, parent)
        && !add_linked(writes, file->name, file->path)) {
        if (!file->is_exclusive && !is_in_temporary_directory(writes, file)) {
            add(writes, "shared", file->path);
        }
    } else if (file->change == FILE_CREATED && is_new(file->path, writes->since)) {
        remove_new_file(writes, file->path);
    }
}

static void add_refused(const struct outside_writes *writes, struct str link)
{
    AUTO_FREE char *given = mem_strndup(link.ptr, link.len);
    AUTO_FREE char *real = NULL;
    if (fsx_real_path(given, &real, NULL) != ERR_OK) {
        return;
    }
    add(writes, "refused", real);
    if (!add_linked(writes, given, real)) {
        add(writes, "shared", real);
    }
    AUTO_WALK struct walk walk = walk_open(real);
    while (walk_next(&walk)) {
        add_replaced(writes, walk.path);
    }
}

static void add_all_refused(const struct outside_writes *writes)
{
    AUTO_STRBUF struct strbuf events = STRBUF_INIT(YAML_BYTES_MAX);
    struct str rest = input_file_read(writes->home, "events", &events)
                          ? strbuf_str(&events)
                          : STR_LIT("");
    struct str line;
    struct str word;
    while (str_split_next(&rest, '\n', &line)) {
        if (str_split_next(&line, ' ', &word) && str_eq_c(word, "refused")) {
            add_refused(writes, line);
        }
    }
}

void outside_writes_read(struct outside_writes writes,
                         const struct trial_directories *trial)
{
    AUTO_FREE char *project = NULL;
    AUTO_FREE char *copy = NULL;
    AUTO_FREE char *home = NULL;
    if (fsx_real_path(trial->original, &project, NULL) != ERR_OK
        || fsx_real_path(trial->top, &copy, NULL) != ERR_OK
        || fsx_real_path(writes.home, &home, NULL) != ERR_OK) {
        return;
    }
    writes.project = project;
    writes.copy = copy;
    writes.since = trial->since;
    add_all_refused(&writes);
    for (size_t i = 0; i < trial->manifest->files.len; i++) {
        const struct trial_file *file = trial->manifest->files.ptr[i];
        AUTO_FREE char *original = fsx_path_join(project, file->name);
        if (file->place == PLACE_OUTSIDE && strstr(file->path, trial->run_id) == NULL
            && !text_has_head(file->path, home, '/')) {
            add_write(&writes, file);
        } else if (file->place == PLACE_PROJECT && strcmp(copy, project) != 0
                   && file->change != FILE_UNCHANGED && !file->is_in_cache) {
            add_replaced(&writes, original);
        }
    }
}
