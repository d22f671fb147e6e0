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

bool receipts_have(const struct home_caller *caller, const struct blob_hash *hash)
{
    if (policy_reads_all(caller->policy, caller->who)) {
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
    return code == ERR_OK && visible;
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
