/* SPDX-License-Identifier: Apache-2.0 */
/* move_home.c – converts the database of a local home to a journal, in place or in a
 * new directory. */
#include "store/move_home.h"

#include <errno.h>
#include <stdio.h>

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "store/shared_home.h"

/* The directory `agent` is not moved: it belongs to the machine. */
static const char *const parts[] = { "keys", "blobs",  "artifacts",
                                     "logs", "bucket", "checkpoints" };

static enum err_code
copy_part(const char *from, const char *to, const char *name, struct err *err)
{
    AUTO_FREE char *source = fsx_path_join(from, name);
    AUTO_FREE char *target = fsx_path_join(to, name);
    AUTO_FREE char *part = mem_printf("%s.part", target);
    if (!fsx_exists(source)) {
        return ERR_OK;
    }
    enum err_code code = fsx_remove_tree(part, err);
    code = code == ERR_OK ? fsx_copy_tree(source, part, NULL, 0, err) : code;
    code = code == ERR_OK ? fsx_remove_tree(target, err) : code;
    return code == ERR_OK ? fsx_publish_tree(part, target, err) : code;
}

/* A directory of the user's own may have a `logs` too, which must not be replaced. The
 * marker shows that what is there comes from a move that was interrupted. */
static enum err_code claim_target(const char *to, const char *marker, struct err *err)
{
    AUTO_FREE char *db = fsx_path_join(to, "store.db");
    if (fsx_exists(db) || home_is_shared(to)) {
        return err_set(err, ERR_EXISTS,
                       "'%s' is already a home: choose another destination", to);
    }
    for (size_t i = 0; i < ARRAY_LEN(parts) && !fsx_exists(marker); i++) {
        AUTO_FREE char *path = fsx_path_join(to, parts[i]);
        if (fsx_exists(path)) {
            return err_set(
                err, ERR_EXISTS,
                "'%s' exists: remove it, or move the home to a new directory", path);
        }
    }
    return fsx_write_atomic(marker, "", 0, 0600, err);
}

static enum err_code retire(const char *from, char **retired_out, struct err *err)
{
    AUTO_FREE char *retired =
        mem_printf("%s.moved-%lld", from, (long long)(clock_wall().ms / MS_PER_S));
    if (rename(from, retired) != 0) {
        return err_set_errno(err, errno,
                             "the home was copied, but '%s' cannot be renamed", from);
    }
    *retired_out = mem_take(&retired);
    return ERR_OK;
}

static enum err_code move_elsewhere(const char *from,
                                    const char *db,
                                    const char *to,
                                    char **retired_out,
                                    struct err *err)
{
    AUTO_FREE char *marker = fsx_path_join(to, "moving");
    enum err_code code = claim_target(to, marker, err);
    for (size_t i = 0; i < ARRAY_LEN(parts) && code == ERR_OK; i++) {
        code = copy_part(from, to, parts[i], err);
    }
    code = code == ERR_OK ? home_make_shared(to, db, err) : code;
    code = code == ERR_OK ? fsx_remove_tree(marker, err) : code;
    return code == ERR_OK ? retire(from, retired_out, err) : code;
}

enum err_code
home_move(const char *from, const char *to, char **retired_out, struct err *err)
{
    AUTO_FREE char *source = NULL;
    AUTO_FREE char *target = NULL;
    AUTO_FD int lock_fd = -1;
    *retired_out = NULL;
    if (home_is_shared(from)) {
        return err_set(err, ERR_EXISTS,
                       "'%s' is already a shared home; to move it, stop its "
                       "coordinator and use mv",
                       from);
    }
    enum err_code code = fsx_real_path(from, &source, err);
    code = code == ERR_OK ? fsx_mkdirs(to, 0700, err) : code;
    code = code == ERR_OK ? fsx_real_path(to, &target, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    size_t len = strlen(source);
    if (strncmp(source, target, len) == 0 && target[len] == '/') {
        return err_set(err, ERR_INVALID, "cannot move '%s' into itself", from);
    }
    AUTO_FREE char *lock = fsx_path_join(source, "lock");
    AUTO_FREE char *db = fsx_path_join(source, "store.db");
    code = fsx_lock(lock, &lock_fd, NULL, err);
    if (code != ERR_OK
        && code != ERR_UNSUPPORTED) { /* without locks it has no writer */
        return code;
    }
    return strcmp(source, target) == 0
               ? home_make_shared(source, db, err)
               : move_elsewhere(source, db, target, retired_out, err);
}
