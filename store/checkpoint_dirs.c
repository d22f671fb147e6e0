/* SPDX-License-Identifier: Apache-2.0 */
/* checkpoint_dirs.c – finds and measures the checkpoints in a home. */
#include "store/checkpoint_dirs.h"

#include "base/map.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/work_files.h"

char *home_agent_dir(const char *home, unsigned number)
{
    return number == 1 ? fsx_path_join(home, "agent")
                       : mem_printf("%s/agent-%u", home, number);
}

bool home_agent_dir_is_past_last(const char *home, unsigned number)
{
    AUTO_FREE char *dir = home_agent_dir(home, number);
    return number > 1 && !fsx_exists(dir);
}

static void add_if_present(struct checkpoint_dirs *dirs, const char *parent)
{
    AUTO_FREE char *path = fsx_path_join(parent, CHECKPOINTS_NAME);
    if (fsx_exists(path)) {
        vec_push(&dirs->paths, mem_take(&path));
    }
}

struct checkpoint_dirs checkpoint_dirs_find(const char *home)
{
    struct checkpoint_dirs dirs = {};
    add_if_present(&dirs, home);
    for (unsigned number = 1; !home_agent_dir_is_past_last(home, number); number++) {
        AUTO_FREE char *dir = home_agent_dir(home, number);
        add_if_present(&dirs, dir);
    }
    return dirs;
}

void checkpoint_dirs_fini(struct checkpoint_dirs *dirs)
{
    vec_destroy_all(&dirs->paths, mem_free);
}

/* `seen` counts the links found so far, by inode. */
static bool is_last_link(const struct stat *file, struct map_u64 *seen)
{
    if (S_ISDIR(file->st_mode) || file->st_nlink <= 1) {
        return true;
    }
    size_t *links = map_u64_get(seen, file->st_ino);
    if (links == NULL) {
        links = mem_alloc(sizeof *links);
        map_u64_set(seen, file->st_ino, links);
    }
    return ++*links == file->st_nlink;
}

/* A file counts at its last link. So snapshots count it once, and it does not count if
 * it has a link elsewhere, as the user's data in a working copy does. */
uint64_t checkpoint_dir_size(const char *dir, const char *sweep_id)
{
    AUTO_FREE char *path = fsx_path_join(dir, sweep_id);
    struct stat top;
    if (lstat(path, &top) != 0 || !S_ISDIR(top.st_mode)) {
        return 0;
    }
    AUTO_WALK struct walk walk = walk_open(path);
    struct map_u64 seen = {};
    uint64_t blocks = 0;
    while (walk_next(&walk)) {
        blocks +=
            is_last_link(&walk.status, &seen) ? (uint64_t)walk.status.st_blocks : 0;
    }
    map_u64_destroy_all(&seen, mem_free);
    return blocks * 512;
}

uint64_t checkpoint_dirs_size(const struct checkpoint_dirs *dirs, const char *sweep_id)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < dirs->paths.len; i++) {
        bytes += checkpoint_dir_size(dirs->paths.ptr[i], sweep_id);
    }
    return bytes;
}
