/* SPDX-License-Identifier: Apache-2.0 */
/* link.c – follows symbolic links within a folder.
 * Owns nothing between calls. Knows: readlinkat and how the kernel resolves paths. Does
 * not know what the files mean.
 *
 * `here` is a path below the root without any link in it, `rest` what is still to be
 * walked from there. Looking at the text of a target alone is not enough: with `up ->
 * ..` in a folder, `folder/up/..` reads like `folder` and is the root's parent. */
#include "package/link.h"

#include "base/limits.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* As many as Linux follows. */
#define LINKS_MAX 40
/* Names looked at for one link; a target made to waste time has thousands. */
#define STEPS_MAX 1000
/* 2000-01-01 tells the links of a download from the user's own. */
#define RESTORED_DATE 946684800

struct walk {
    int root;
    struct strbuf here; /* "" is the root */
    struct strbuf rest;
    int links; /* followed so far */
};

/* Puts the link's target in front of what is left to walk. */
static bool follow(struct walk *walk, const char *target)
{
    if (target[0] == '/' || ++walk->links > LINKS_MAX) {
        return false;
    }
    AUTO_FREE char *rest = strbuf_take(&walk->rest);
    strbuf_addf(&walk->rest, "%s/%s", target, rest);
    return !walk->rest.toobig;
}

/* Goes one step, which is not "..". */
static bool step_into(struct walk *walk, struct str name)
{
    size_t len = walk->here.len;
    strbuf_addf(&walk->here, "%s%.*s", len > 0 ? "/" : "", STR_ARG(name));
    if (walk->here.toobig) {
        return false;
    }
    char target[PATH_BYTES_MAX + 1];
    ssize_t n =
        readlinkat(walk->root, strbuf_cstr(&walk->here), target, sizeof target - 1);
    if (n < 0) {
        return true; /* a folder, a file, or nothing */
    }
    target[n] = '\0';
    strbuf_truncate(&walk->here, len);
    return follow(walk, target);
}

static bool step_up(struct walk *walk)
{
    if (walk->here.len == 0) {
        return false;
    }
    size_t len = walk->here.len;
    while (len > 0 && walk->here.ptr[len - 1] != '/') {
        len--;
    }
    strbuf_truncate(&walk->here, len > 0 ? len - 1 : 0);
    return true;
}

static bool walk_all(struct walk *walk)
{
    for (int steps = 0; walk->rest.len > 0; steps++) {
        AUTO_FREE char *rest = strbuf_take(&walk->rest);
        struct str left = str_from(rest);
        struct str name = {};
        IGNORE_ERR(!str_split_next(&left, '/', &name), "there is at least one part");
        strbuf_add_str(&walk->rest, left);
        bool stays = steps < STEPS_MAX;
        if (str_eq_c(name, "..")) {
            stays = stays && step_up(walk);
        } else if (name.len > 0 && !str_eq_c(name, ".")) {
            stays = stays && step_into(walk, name);
        }
        if (!stays) {
            return false;
        }
    }
    return true;
}

bool link_stays(int root, const char *path)
{
    struct walk walk = { .root = root,
                         .here = STRBUF_INIT(PATH_BYTES_MAX),
                         .rest = STRBUF_INIT(2 * (size_t)PATH_BYTES_MAX) };
    strbuf_adds(&walk.rest, path);
    bool stays = walk_all(&walk);
    strbuf_fini(&walk.here);
    strbuf_fini(&walk.rest);
    return stays;
}

void link_remove_restored(const char *path)
{
    struct stat status;
    if (lstat(path, &status) == 0 && S_ISLNK(status.st_mode)
        && status.st_mtim.tv_sec == RESTORED_DATE) {
        unlink(path);
    }
}

enum err_code
link_restore(const char *top, const char *path, size_t suffix_len, struct err *err)
{
    AUTO_FREE char *link = mem_strndup(path, strlen(path) - suffix_len);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(PATH_BYTES_MAX);
    if (fsx_read_file(path, &text, NULL) != ERR_OK || strbuf_cstr(&text)[0] == '/') {
        return ERR_OK;
    }
    link_remove_restored(link);
    if (symlink(strbuf_cstr(&text), link) != 0) {
        return err_set_errno(err, errno, "cannot link '%s' to '%s'", link, text.ptr);
    }
    const struct timespec times[] = { { 0, UTIME_OMIT }, { RESTORED_DATE, 0 } };
    IGNORE_ERR(utimensat(AT_FDCWD, link, times, AT_SYMLINK_NOFOLLOW), "then it stays");
    AUTO_FD int root = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool has_target = fsx_exists(link) && link_stays(root, link + strlen(top));
    unlink(has_target ? path : link);
    return has_target
               ? ERR_OK
               : err_set(err, ERR_NOTFOUND,
                         "'%s' is a link to '%s', which was not fetched into '%s'",
                         link, text.ptr, top);
}
