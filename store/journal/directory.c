/* SPDX-License-Identifier: Apache-2.0 */
/* directory.c – lists directories and parses numbers in entry names. */
#include "store/journal/journal.h"

#include "base/sys/dir.h"

enum err_code
directory_each(const char *path, directory_entry_fn fn, void *ctx, struct err *err)
{
    AUTO_DIR struct dir dir = dir_open(path);
    if (dir.error != 0) {
        return err_set_errno(err, dir.error, "cannot list '%s'", path);
    }
    while (dir_next(&dir)) {
        if (dir.name[0] != '.') {
            fn(ctx, path, dir.name);
        }
    }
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
