/* SPDX-License-Identifier: Apache-2.0 */
/* programs.c – looks for programs as execvp(3) does.
 * Owns nothing. Knows PATH. Does not know who needs the program. */
#include "agent/prepare/programs.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/str.h"
#include "base/sys/fsx.h"

#define PATH_DEFAULT "/usr/local/bin:/usr/bin:/bin"

static bool is_program(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISREG(status.st_mode)
           && access(path, X_OK) == 0;
}

char *program_find(const char *path, const char *name)
{
    struct str rest = str_from(path != NULL ? path : PATH_DEFAULT);
    struct str dir;
    while (str_split_next(&rest, ':', &dir)) {
        AUTO_FREE char *full =
            dir.len > 0 ? mem_printf("%.*s/%s", STR_ARG(dir), name) : NULL;
        if (full != NULL && is_program(full)) {
            return mem_take(&full);
        }
    }
    return NULL;
}

enum err_code
python_alias(const char *path, const char *dir, bool *made_out, struct err *err)
{
    AUTO_FREE char *python = program_find(path, "python");
    AUTO_FREE char *python3 = program_find(path, "python3");
    *made_out = false;
    if (python != NULL || python3 == NULL) {
        return ERR_OK;
    }
    AUTO_FREE char *link = fsx_path_join(dir, "python");
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    if (code != ERR_OK) {
        return code;
    }
    unlink(link);
    if (symlink(python3, link) != 0) {
        return err_set_errno(err, errno, "cannot make link '%s'", link);
    }
    *made_out = true;
    return ERR_OK;
}
