/* SPDX-License-Identifier: Apache-2.0 */
/* ancestors.c – reproduces the directories above a project around its working copy. */
#include "agent/process/directories.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"

/* A directory with more entries gets no links. Programs often refer to the project's
 * neighbours, but hardly to other users' entries in /home or /scratch. */
#define PARENT_LINKS_MAX   20000
#define ANCESTOR_LINKS_MAX 1000

void ancestors_init(struct ancestors *ancestors, const char *top, const char *original)
{
    *ancestors =
        (struct ancestors){ .top = mem_strdup(top), .has_links = original != NULL };
    ancestors->end = mem_printf("%s%s", top, text_or(original, "/project"));
    for (size_t len = strlen(ancestors->end); len-- > strlen(top);) {
        if (ancestors->end[len] == '/') {
            struct ancestor level = { .dir = mem_strndup(ancestors->end, len) };
            vec_push(&ancestors->levels, level);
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

static void link_level(const struct ancestors *ancestors, size_t index)
{
    const char *dir = ancestors->levels.ptr[index].dir;
    AUTO_FREE char *original = mem_printf("%s/", dir + strlen(ancestors->top));
    if (has_more_entries(original,
                         index == 0 ? PARENT_LINKS_MAX : ANCESTOR_LINKS_MAX)) {
        return;
    }
    AUTO_FD int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    AUTO_DIR struct dir entries = dir_open(original);
    while (dir_next(&entries)) {
        AUTO_FREE char *target = mem_printf("%s%s", original, entries.name);
        if (strcmp(entries.name, ".git") != 0) {
            IGNORE_ERR(symlinkat(target, fd, entries.name),
                       "it leads to the copy, or the program reports what it lacks");
        }
    }
}

/* Programs find their root by `.git`, and would otherwise climb into the user's own
 * directory. git ignores an empty one, whereas a link would let it change the user's.
 */
static void mark_repository(const struct ancestors *ancestors, const char *dir)
{
    AUTO_FREE char *mark = fsx_path_join(dir, ".git");
    if (ancestors->has_links && fsx_exists(mark + strlen(ancestors->top))
        && fsx_is_dir(dir)) {
        IGNORE_ERR(mkdir(mark, 0777), "it is there already");
    }
}

void ancestors_complete(struct ancestors *ancestors)
{
    mark_repository(ancestors, ancestors->end);
    for (size_t i = 0; i < ancestors->levels.len; i++) {
        struct ancestor *level = &ancestors->levels.ptr[i];
        if (ancestors->has_links && !ancestors->is_complete) {
            link_level(ancestors, i);
            mark_repository(ancestors, level->dir);
        }
        IGNORE_ERR(!stamp_take(AT_FDCWD, level->dir, &level->stamp),
                   "then it counts as changed");
    }
    ancestors->is_complete = true;
}

bool ancestors_is_unchanged(const struct ancestors *ancestors)
{
    bool unchanged = ancestors->is_complete;
    for (size_t i = 0; unchanged && i < ancestors->levels.len; i++) {
        const struct ancestor *level = &ancestors->levels.ptr[i];
        unchanged = stamp_holds(AT_FDCWD, level->dir, &level->stamp);
    }
    return unchanged;
}

void ancestors_fini(struct ancestors *ancestors)
{
    vec_free_members(&ancestors->levels, dir);
    mem_free(ancestors->top);
    mem_free(ancestors->end);
}
