/* SPDX-License-Identifier: Apache-2.0 */
/* ancestors.c – reproduces the directories above a project around its working copy. */
#include "agent/files/work_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/git_top.h"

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

static void move_path(char **path, size_t top_len, const char *top)
{
    AUTO_FREE char *old = *path;
    *path = mem_printf("%s%s", top, old + top_len);
}

void ancestors_move(struct ancestors *ancestors, const char *top)
{
    size_t len = strlen(ancestors->top);
    for (size_t i = 0; i < ancestors->levels.len; i++) {
        move_path(&ancestors->levels.ptr[i].dir, len, top);
    }
    move_path(&ancestors->end, len, top);
    move_path(&ancestors->top, len, top);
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

/* No relative path in a program leads to these. */
static bool is_system_directory(const char *path)
{
    return str_list_has(STR_LIT("/bin /boot /dev /etc /lib /lib32 /lib64 /libx32 /proc "
                                "/run /sbin /sys /usr"),
                        ' ', path);
}

static void
link_level(const struct ancestors *ancestors, size_t index, const char *inner)
{
    const char *dir = ancestors->levels.ptr[index].dir;
    AUTO_FREE char *original = mem_printf("%s/", dir + strlen(ancestors->top));
    if (has_more_entries(original,
                         index == 0 ? PARENT_LINKS_MAX : ANCESTOR_LINKS_MAX)) {
        return;
    }
    AUTO_FD int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    AUTO_DIR struct dir entries = dir_open(original);
    while (fd >= 0 && dir_next(&entries)) {
        AUTO_FREE char *target = mem_printf("%s%s", original, entries.name);
        /* Programs find their root by `.git`, and would otherwise climb into the user's
         * own directory. git would change a linked one. */
        if (strcmp(entries.name, ".git") == 0) {
            AUTO_FREE char *own = fsx_path_join(dir, entries.name);
            AUTO_FREE char *top = git_find_top(ancestors->end + strlen(ancestors->top));
            bool is_nearest = top != NULL && strlen(top) < strlen(original);
            git_stand_in_make(own, original,
                              is_nearest ? ancestors->git : (struct git_snapshot){});
        } else if (strcmp(entries.name, inner) != 0 && !is_system_directory(target)) {
            IGNORE_ERR(symlinkat(target, fd, entries.name),
                       "the program reports what it lacks");
        }
    }
}

enum err_code directory_restore(const char *path, mode_t mode, struct err *err)
{
    struct stat now = {};
    mode = (mode & 0777U) | S_IRWXU;
    if (lstat(path, &now) != 0 || !S_ISDIR(now.st_mode)) {
        if (fsx_remove_tree(path, err) != ERR_OK
            || fsx_mkdirs(path, mode, err) != ERR_OK) {
            return err->code;
        }
        IGNORE_ERR(lstat(path, &now), "then chmod fails");
    }
    /* A directory that has inherited its group still passes it on. */
    return (now.st_mode & 0777U) == mode
                   || chmod(path, mode | (now.st_mode & S_ISGID)) == 0
               ? ERR_OK
               : err_set_errno(err, errno, "cannot change the mode of '%s'", path);
}

/* The name of the next level, or of the copy. */
static const char *inner_name(const struct ancestors *ancestors, size_t index)
{
    return text_base_name(index > 0 ? ancestors->levels.ptr[index - 1].dir
                                    : ancestors->end);
}

static enum err_code
make_level(const struct ancestors *ancestors, size_t index, struct err *err)
{
    const char *dir = ancestors->levels.ptr[index].dir;
    const char *inner = inner_name(ancestors, index);
    enum err_code code = directory_restore(dir, 0700, err);
    AUTO_DIR struct dir entries = dir_open(dir);
    while (code == ERR_OK && dir_next(&entries)) {
        AUTO_FREE char *path = fsx_path_join(dir, entries.name);
        code = strcmp(entries.name, inner) != 0 ? fsx_remove_tree(path, err) : ERR_OK;
    }
    if (code == ERR_OK && ancestors->has_links) {
        link_level(ancestors, index, inner);
    }
    return code;
}

enum err_code ancestors_make(const struct ancestors *ancestors, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = ancestors->levels.len; code == ERR_OK && i-- > 0;) {
        const struct ancestor *level = &ancestors->levels.ptr[i];
        if (!stamp_holds(AT_FDCWD, level->dir, &level->stamp)) {
            code = make_level(ancestors, i, err);
        }
    }
    return code;
}

void ancestors_stamp(struct ancestors *ancestors)
{
    for (size_t i = 0; i < ancestors->levels.len; i++) {
        struct ancestor *level = &ancestors->levels.ptr[i];
        IGNORE_ERR(!stamp_holds(AT_FDCWD, level->dir, &level->stamp)
                       && !stamp_take(AT_FDCWD, level->dir, &level->stamp),
                   "then it counts as changed");
    }
}

bool ancestors_is_unchanged(const struct ancestors *ancestors)
{
    bool unchanged = true;
    for (size_t i = 0; unchanged && i < ancestors->levels.len; i++) {
        const struct ancestor *level = &ancestors->levels.ptr[i];
        unchanged = stamp_holds(AT_FDCWD, level->dir, &level->stamp);
    }
    return unchanged;
}

static bool is_link_to_original(const struct ancestors *ancestors, const char *path)
{
    char target[PATH_BYTES_MAX + 1] = "";
    return readlink(path, target, sizeof target - 1) > 0
           && strcmp(target, path + strlen(ancestors->top)) == 0;
}

void ancestors_list_changes(const struct ancestors *ancestors,
                            struct trial_manifest *manifest)
{
    AUTO_STRBUF struct strbuf up = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < ancestors->levels.len; i++) {
        const struct ancestor *level = &ancestors->levels.ptr[i];
        strbuf_adds(&up, "../");
        if (stamp_holds(AT_FDCWD, level->dir, &level->stamp)) {
            continue;
        }
        AUTO_DIR struct dir entries = dir_open(level->dir);
        while (dir_next(&entries)) {
            AUTO_FREE char *path = fsx_path_join(level->dir, entries.name);
            AUTO_FREE char *name = fsx_path_join(strbuf_cstr(&up), entries.name);
            if (strcmp(entries.name, inner_name(ancestors, i)) != 0
                && !is_link_to_original(ancestors, path)) {
                manifest_add_entry(manifest,
                                   (struct file_search){ PLACE_PROJECT, FILE_CREATED,
                                                         path, name, ancestors->top,
                                                         .is_temporary = true });
            }
        }
        manifest_note_error(manifest, entries.error, level->dir);
    }
}

void ancestors_fini(struct ancestors *ancestors)
{
    vec_free_members(&ancestors->levels, dir);
    mem_free(ancestors->top);
    mem_free(ancestors->end);
}
