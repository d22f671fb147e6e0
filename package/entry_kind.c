/* SPDX-License-Identifier: Apache-2.0 */
/* entry_kind.c – the names and marker files by which entries are recognised. */
#include "package/package.h"

#include <sys/stat.h>

#include "base/sys/cache.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"

/* Among more entries, JSON files are annotations of data. */
#define JSON_CONFIGS_MAX 1000

static bool has(const char *dir, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    return fsx_exists(path);
}

bool entry_is_environment(const char *dir)
{
    return has(dir, "pyvenv.cfg") || has(dir, "conda-meta")
           || strcmp(text_base_name(dir), ".pixi") == 0;
}

/* It holds unpacked snapshots, so each snapshot with it would be twice the last. */
static bool is_own_cache(const char *dir)
{
    AUTO_FREE char *root = cache_root_default(".");
    struct stat ours;
    struct stat found;
    return root[0] == '/' && strcmp(text_base_name(dir), text_base_name(root)) == 0
           && stat(root, &ours) == 0 && stat(dir, &found) == 0
           && ours.st_dev == found.st_dev && ours.st_ino == found.st_ino;
}

bool entry_is_home(const char *dir)
{
    if (is_own_cache(dir)
        || (str_ends(str_from(dir), STR_LIT(TRIAL_FILES_SUFFIX))
            && has(dir, TRIAL_FILES_MARK))) {
        return true;
    }
    return has(dir, "lock")
               ? has(dir, "store.db") || has(dir, "identity") || has(dir, "winnow.key")
               : has(dir, "journal/lease") && has(dir, "store.db");
}

bool entry_is_database(const char *path)
{
    const char *name = text_base_name(path);
    if (!str_list_has(STR_LIT("store.db store.db-shm store.db-wal"), ' ', name)) {
        return false;
    }
    AUTO_FREE char *dir = mem_strndup(path, (size_t)(name - path));
    return entry_is_home(dir);
}

bool entry_is_cache(const char *dir)
{
    return name_kind_of(text_base_name(dir), true) == NAME_CACHE || entry_is_home(dir)
           || has(dir, "CACHEDIR.TAG") || entry_is_environment(dir);
}

struct tree_census tree_census(const char *dir, bool stops_at_source)
{
    struct tree_census census = { .entries = 0 };
    bool has_json = false;
    VEC(char *) queue = {};
    vec_push(&queue, mem_strdup(dir));
    for (size_t i = 0;
         i < queue.len && census.entries <= DATASET_ENTRIES_MAX && !census.has_source;
         i++) {
        AUTO_DIR struct dir entries = dir_open(queue.ptr[i]);
        while (census.entries <= DATASET_ENTRIES_MAX && dir_next(&entries)) {
            census.entries++;
            if (S_ISDIR(dir_type(&entries))) {
                vec_push(&queue, fsx_path_join(queue.ptr[i], entries.name));
            } else if (str_ends(str_from(entries.name), STR_LIT(".json"))) {
                has_json = true;
            } else if (stops_at_source) {
                census.has_source |= file_role_of(entries.name, false) <= ROLE_CONFIG;
            }
        }
    }
    vec_destroy_all(&queue, mem_free);
    census.has_source |= has_json && census.entries <= JSON_CONFIGS_MAX;
    return census;
}
