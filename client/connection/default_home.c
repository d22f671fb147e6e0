/* SPDX-License-Identifier: Apache-2.0 */
/* default_home.c – finds the default home, once per process. The location of a home
 * from an earlier release is derived from the path of the working directory. */
#include "client/connection/connection.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"

#define POINTER_BYTES_MAX ((size_t)1024)

static struct {
    const char *home; /* NULL: not looked for yet */
    const char *network;
    const char *old;
} found;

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

/* Keeps other machines from starting the directory's sweep a second time. */
static void leave_pointer(void)
{
    struct utsname system;
    if (!fsx_exists(DEFAULT_HOME_POINTER) && uname(&system) == 0
        && fsx_mkdirs(DEFAULT_HOME, 0700, NULL) == ERR_OK) {
        IGNORE_ERR(fsx_write_atomic(DEFAULT_HOME_POINTER, system.nodename,
                                    strlen(system.nodename), 0600, NULL),
                   "the directory may be read-only");
    }
}

static void find(void)
{
    AUTO_FREE char *directory = NULL;
    if (found.home != NULL) {
        return;
    }
    found.home = DEFAULT_HOME;
    found.network = network_fs_of(".");
    if (found.network == NULL || fsx_real_path(".", &directory, NULL) != ERR_OK) {
        return;
    }
    found.old = old_home_of(directory);
    if (found.old != NULL && !fsx_exists(DEFAULT_HOME "/store.db")) {
        found.home = found.old;
        leave_pointer();
    }
}

const char *default_home(void)
{
    find();
    return found.home;
}

const char *default_home_old(void)
{
    find();
    return found.old;
}

char *default_home_host(void)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(POINTER_BYTES_MAX);
    find();
    if (found.network == NULL || found.old != NULL
        || fsx_exists(DEFAULT_HOME "/store.db")) {
        return NULL;
    }
    if (fsx_read_file(DEFAULT_HOME_POINTER, &text, NULL) == ERR_OK) {
        struct str host = str_trim(strbuf_str(&text));
        return mem_strndup(host.ptr, host.len);
    }
    return access_old_host(".");
}
