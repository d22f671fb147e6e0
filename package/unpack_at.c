/* SPDX-License-Identifier: Apache-2.0 */
/* unpack_at.c – finds the folder of an archive's entry without ever leaving the root.
 * Owns nothing between calls. Knows: openat. Does not know: archives. */
#include "package/unpack_at.h"

#include "base/limits.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "package/show.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

void path_list_fini(struct path_list *list)
{
    vec_destroy_all(&list->all, mem_free);
}

const char *unpack_clean_path(const char *path, char **clean_out)
{
    if (path[0] == '/') {
        return "has an absolute name";
    }
    AUTO_STRBUF struct strbuf clean = STRBUF_INIT(PACKAGE_PATH_MAX);
    struct str rest = str_from(path);
    struct str name;
    int depth = 0;
    while (str_split_next(&rest, '/', &name)) {
        if (str_eq_c(name, "..")) {
            return "has '..' in its name";
        }
        if (name.len == 0 || str_eq_c(name, ".")) {
            continue;
        }
        strbuf_adds(&clean, clean.len > 0 ? "/" : "");
        strbuf_add_str(&clean, name);
        depth++;
    }
    if (clean.toobig || depth > PACKAGE_DEPTH_MAX) {
        return "is nested too deeply";
    }
    *clean_out = strbuf_take(&clean);
    return NULL;
}

static int open_folder(int at, const char *name)
{
    return openat(at, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* Opens one folder on the way, made if `may_make` says so; -1 and errno. */
static int enter(int at, const char *name, bool may_make, bool *made_out)
{
    int fd = open_folder(at, name);
    if (fd < 0 && errno == ENOENT && may_make && mkdirat(at, name, 0700) == 0) {
        *made_out = true;
        fd = open_folder(at, name);
    }
    return fd;
}

enum err_code unpack_open_place(int root,
                                const char *path,
                                struct path_list *made,
                                struct place *place_out,
                                struct err *err)
{
    AUTO_FD int here = fcntl(root, F_DUPFD_CLOEXEC, 0);
    AUTO_FREE char *way = mem_strdup(path);
    char *name = way;
    for (char *slash = strchr(name, '/'); slash != NULL; slash = strchr(name, '/')) {
        *slash = '\0';
        bool fresh = false;
        int next = enter(here, name, made != NULL, &fresh);
        if (next < 0) {
            return errno == ENOTDIR || errno == ELOOP
                       ? err_set(err, ERR_INVALID,
                                 "'%s' is below '%s', which is not a directory",
                                 show_path_in(path, 60).text,
                                 show_path_in(way, 60).text)
                       : err_set_errno(err, errno, "cannot open folder '%s'",
                                       show_path(way).text);
        }
        if (fresh) {
            vec_push(&made->all, mem_strdup(way));
        }
        fsx_fd_cleanup(&here);
        here = next;
        *slash = '/';
        name = slash + 1;
    }
    place_out->folder = fsx_fd_take(&here);
    place_out->name = path + (name - way);
    return ERR_OK;
}

void unpack_place_close(struct place *place)
{
    fsx_fd_cleanup(&place->folder);
}
