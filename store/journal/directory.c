/* SPDX-License-Identifier: Apache-2.0 */
/* directory.c – see directory.h. */
#include "store/journal/directory.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>

#include "base/num.h"
#include "base/str.h"

enum err_code
directory_each(const char *path, directory_entry_fn fn, void *ctx, struct err *err)
{
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return err_set_errno(err, errno, "cannot list '%s'", path);
    }
    const struct dirent *entry = NULL;
    /* The stream belongs to this thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    while ((entry = readdir(dir)) != NULL) {
        if (entry->d_name[0] != '.') {
            fn(ctx, path, entry->d_name);
        }
    }
    closedir(dir);
    return ERR_OK;
}

bool directory_name_numbers(const char *name,
                            const char *prefix,
                            uint64_t *numbers_out,
                            size_t count)
{
    struct str rest = str_from_n(name, strcspn(name, "."));
    struct str part;
    if (!str_split_next(&rest, '-', &part) || !str_eq_c(part, prefix)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!str_split_next(&rest, '-', &part)
            || num_parse_u64(part, &numbers_out[i]) != ERR_OK) {
            return false;
        }
    }
    return !str_split_next(&rest, '-', &part);
}
