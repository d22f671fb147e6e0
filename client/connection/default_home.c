/* SPDX-License-Identifier: Apache-2.0 */
/* default_home.c – finds the default home. The location of a home of 0.1.0
 * is derived from the path of the working directory. */
#include "client/connection/connection.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"

/* Nothing in this program changes the environment after start. */
static const char *variable(const char *name)
{
    const char *text = getenv(name); // NOLINT(concurrency-mt-unsafe)
    return text != NULL && text[0] == '/' ? text : NULL;
}

/* Takes `parent`. NULL unless it has a home for the directory. */
static char *old_home_below(char *parent, const char *directory)
{
    AUTO_FREE char *top = parent;
    struct stat status;
    if (top == NULL || lstat(top, &status) != 0 || !S_ISDIR(status.st_mode)
        || status.st_uid != geteuid()) {
        return NULL;
    }
    AUTO_FREE char *home = mem_printf("%s/homes%s", top, directory);
    AUTO_FREE char *db = fsx_path_join(home, "store.db");
    return fsx_exists(db) ? mem_take(&home) : NULL;
}

static char *old_home_of(const char *directory)
{
    const char *state = variable("XDG_STATE_HOME");
    const char *user = variable("HOME");
    char *home =
        old_home_below(state != NULL  ? mem_printf("%s/winnow", state)
                       : user != NULL ? mem_printf("%s/.local/state/winnow", user)
                                      : NULL,
                       directory);
    return home != NULL
               ? home
               : old_home_below(mem_printf("/var/tmp/winnow-%ld", (long)geteuid()),
                                directory);
}

const char *default_home(void)
{
    return DEFAULT_HOME;
}

char *default_home_old(const char *home)
{
    AUTO_FREE char *directory = nullptr;
    return home == default_home() && !fsx_exists(DEFAULT_HOME "/store.db")
                   && network_fs_of(".") != nullptr
                   && fsx_real_path(".", &directory, nullptr) == ERR_OK
               ? old_home_of(directory)
               : nullptr;
}
