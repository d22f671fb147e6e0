/* SPDX-License-Identifier: Apache-2.0 */
/* mirror.c – reproduces the directories above a project around its working copy. */
#include "agent/process/directories.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"

/* A directory with more entries gets no links. Programs often refer to the project's
 * neighbours, but hardly to other users' entries in /home or /scratch. */
#define PARENT_LINKS_MAX   20000
#define ANCESTOR_LINKS_MAX 1000

void mirror_init(struct mirror *mirror, const char *top, const char *original)
{
    *mirror = (struct mirror){ .top = mem_strdup(top), .has_links = original != NULL };
    mirror->end = mem_printf("%s%s", top, text_or(original, "/project"));
    for (size_t len = strlen(mirror->end); len-- > strlen(top);) {
        if (mirror->end[len] == '/') {
            struct mirror_level level = { .dir = mem_strndup(mirror->end, len) };
            vec_push(&mirror->levels, level);
        }
    }
}

static bool has_more_entries(const char *path, size_t max)
{
    AUTO_DIR struct dir entries = dir_open(path);
    size_t count = 0;
    while (count <= max && dir_next(&entries)) {
        count++;
    }
    return count > max;
}

static void link_level(const struct mirror *mirror, size_t index)
{
    const char *dir = mirror->levels.ptr[index].dir;
    AUTO_FREE char *original = mem_printf("%s/", dir + strlen(mirror->top));
    if (has_more_entries(original,
                         index == 0 ? PARENT_LINKS_MAX : ANCESTOR_LINKS_MAX)) {
        return;
    }
    AUTO_FD int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    AUTO_DIR struct dir entries = dir_open(original);
    while (dir_next(&entries)) {
        AUTO_FREE char *target = mem_printf("%s%s", original, entries.name);
        /* git would take the links for changes to the user's repository. */
        if (strcmp(entries.name, ".git") != 0) {
            IGNORE_ERR(symlinkat(target, fd, entries.name),
                       "it leads to the copy, or the program reports what it lacks");
        }
    }
}

void mirror_complete(struct mirror *mirror)
{
    for (size_t i = 0; i < mirror->levels.len; i++) {
        struct mirror_level *level = &mirror->levels.ptr[i];
        if (mirror->has_links && !mirror->is_complete) {
            link_level(mirror, i);
        }
        IGNORE_ERR(!stamp_take(AT_FDCWD, level->dir, &level->stamp),
                   "then it counts as changed");
    }
    mirror->is_complete = true;
}

bool mirror_is_unchanged(const struct mirror *mirror)
{
    bool unchanged = mirror->is_complete;
    for (size_t i = 0; unchanged && i < mirror->levels.len; i++) {
        const struct mirror_level *level = &mirror->levels.ptr[i];
        unchanged = stamp_holds(AT_FDCWD, level->dir, &level->stamp);
    }
    return unchanged;
}

/* Following a link updates its access time. */
static bool is_followed_link(const struct dir *dir)
{
    struct stat status;
    return fstatat(dir->fd, dir->name, &status, AT_SYMLINK_NOFOLLOW) == 0
           && S_ISLNK(status.st_mode)
           && (status.st_atim.tv_sec != status.st_mtim.tv_sec
               || status.st_atim.tv_nsec != status.st_mtim.tv_nsec);
}

/* The other links lead to files that are none of the sweep's business. */
void mirror_scan_writes(const struct mirror *mirror, struct write_scan *scan)
{
    AUTO_STRBUF struct strbuf up = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < mirror->levels.len; i++) {
        const char *dir = mirror->levels.ptr[i].dir;
        AUTO_DIR struct dir entries = dir_open(dir);
        strbuf_adds(&up, "../");
        while (dir_next(&entries)) {
            if (is_followed_link(&entries)) {
                AUTO_FREE char *target =
                    mem_printf("%s/%s", dir + strlen(mirror->top), entries.name);
                AUTO_FREE char *name = fsx_path_join(strbuf_cstr(&up), entries.name);
                write_scan_run(scan, target, name);
            }
        }
    }
}

void mirror_fini(struct mirror *mirror)
{
    vec_free_members(&mirror->levels, dir);
    mem_free(mirror->top);
    mem_free(mirror->end);
}
