/* SPDX-License-Identifier: Apache-2.0 */
/* entry_kind.c – the names and marker files by which entries are recognised. */
#include "package/package.h"

#include "base/sys/fsx.h"

static bool has(const char *dir, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    return fsx_exists(path);
}

bool entry_is_environment(const char *dir)
{
    return has(dir, "pyvenv.cfg") || has(dir, "conda-meta");
}

bool entry_is_home(const char *dir)
{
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

bool entry_is_incidental(const char *path, bool is_dir)
{
    const char *name = text_base_name(path);
    return name[0] == '.'
           || (is_dir
               && (str_list_has(STR_LIT("__pycache__ node_modules"), ' ', name)
                   || has(path, "CACHEDIR.TAG") || entry_is_environment(path)
                   || entry_is_home(path)));
}
