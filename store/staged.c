/* SPDX-License-Identifier: Apache-2.0 */
/* staged.c – finds staged artifacts in the home's directories. */
#include "store/staged.h"

#include <sys/stat.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "core/work_files.h"

char *
staged_path(const char *home, const char *run_id, int64_t attempt, const char *path)
{
    return mem_printf("%s/" STAGING_DIR "/%s-%lld/%s", home, run_id, (long long)attempt,
                      path);
}

int64_t staged_size(const char *home, const char *hash, const char *suffix)
{
    AUTO_FREE char *path =
        mem_printf("%s/artifacts/%.2s/%s%s", home, hash, hash, suffix);
    struct stat status;
    return stat(path, &status) == 0 ? status.st_size : -1;
}

bool staged_exist(const char *home)
{
    AUTO_FREE char *staging = fsx_path_join(home, STAGING_DIR);
    AUTO_FREE char *path =
        mem_printf("%s/artifacts/%.2s", home, PROVISIONAL_HASH_PREFIX);
    AUTO_DIR struct dir dir = dir_open(path);
    bool found = dir_has_entries(staging);
    while (!found && dir_next(&dir)) {
        found = hash_is_provisional(dir.name) && strchr(dir.name, '.') == NULL;
    }
    return found;
}

bool staged_is_refused(const char *home, const char *hash)
{
    return staged_size(home, hash, ".refused") >= 0;
}

uint64_t staged_arrived(const char *home, const char *hash)
{
    int64_t size = staged_size(home, hash, ".part");
    size = size > 0 ? size : staged_size(home, hash, "");
    return size > 0 ? (uint64_t)size : 0;
}
