/* SPDX-License-Identifier: Apache-2.0 */
/* receipts.c – the paths of receipts, and the query for readable hashes. */
#include "coordinator/files/files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "base/sys/fsx.h"
#include "store/store.h"
#include "store/visibility.h"

/* Names may contain characters that paths cannot. */
char *receipts_dir(const struct home_caller *caller, const char *dir)
{
    struct blob_hash name;
    blob_of_bytes(caller->who->name, strlen(caller->who->name), &name);
    return mem_printf("%s/" RECEIPTS_DIR "/%.32s", dir, name.hex);
}

static char *own_dir(const struct home_caller *caller)
{
    AUTO_FREE char *blobs = fsx_path_join(caller->home, BLOB_FOLDER);
    return receipts_dir(caller, blobs);
}

bool package_is_withheld(const struct home_caller *caller, const char *name)
{
    const struct policy_target home = { .scope = SCOPE_HOME };
    struct store_reader *reader = nullptr;
    bool is_withheld = true;
    if (policy_may(caller->policy, caller->who, MAY_OPERATE, home)) {
        return false;
    }
    if (store_reader_open_as(caller->home, false, &reader, nullptr) != ERR_OK) {
        return true;
    }
    store_reader_set_caller(reader, caller->policy, caller->who);
    enum err_code code = store_package_is_withheld(reader, name, &is_withheld, nullptr);
    store_reader_close(reader);
    return code != ERR_OK || is_withheld;
}

enum err_code package_refuse(struct err *err)
{
    return err_set(
        err, ERR_DENIED,
        "the sweep's project has private files or a config file that you may "
        "not read; ask its owner for a copy");
}

/* Most hashes are those of artifacts, and need no query. */
static bool is_withheld(const struct home_caller *caller, const struct blob_hash *hash)
{
    AUTO_FREE char *blobs = fsx_path_join(caller->home, BLOB_FOLDER);
    return blob_size(blobs, hash, nullptr, nullptr) == ERR_OK
           && package_is_withheld(caller, hash->hex);
}

bool receipts_have(const struct home_caller *caller, const struct blob_hash *hash)
{
    if (policy_reads_all(caller->policy, caller->who) && !is_withheld(caller, hash)) {
        return true;
    }
    AUTO_FREE char *dir = own_dir(caller);
    AUTO_FREE char *path = fsx_path_join(dir, hash->hex);
    return utimensat(AT_FDCWD, path, NULL, 0) == 0; /* gc keeps recent files */
}

bool receipts_allow(const struct home_caller *caller, const struct blob_hash *hash)
{
    struct store_reader *reader = NULL;
    bool visible = false;
    if (receipts_have(caller, hash)) {
        return true;
    }
    if (store_reader_open_as(caller->home, true, &reader, NULL) != ERR_OK) {
        return false;
    }
    store_reader_set_caller(reader, caller->policy, caller->who);
    enum err_code code = store_hash_is_visible(reader, hash->hex, &visible, NULL);
    store_reader_close(reader);
    return code == ERR_OK && visible && !is_withheld(caller, hash);
}

enum err_code receipts_add(const struct home_caller *caller,
                           const struct blob_hash *hash,
                           struct err *err)
{
    AUTO_FREE char *dir = own_dir(caller);
    AUTO_FREE char *path = fsx_path_join(dir, hash->hex);
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    return code == ERR_OK ? fsx_write_atomic(path, "", 0, 0600, err) : code;
}
