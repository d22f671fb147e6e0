/* SPDX-License-Identifier: Apache-2.0 */
/* owner.c – searches a directory for other users' files, and words the repair. */
#include "base/sys/owner.h"

#include <errno.h>
#include <unistd.h>

#include "base/glob.h"
#include "base/shell_word.h"
#include "base/sys/fsx.h"
#include "base/sys/user.h"
#include "base/sys/walk.h"

/* Per directory, in a quick search. Files named by hash are in 256 subdirectories. */
#define QUICK_ENTRIES_MAX 300

/* Root's directory counts as the user's if it is in one of theirs. */
static bool is_own_dir(const char *dir, const struct stat *status)
{
    AUTO_FREE char *path = mem_strndup(dir, (size_t)(text_base_name(dir) - dir));
    struct stat parent;
    return status->st_uid == geteuid()
           || (status->st_uid == 0 && stat(path, &parent) == 0
               && parent.st_uid == geteuid());
}

/* Files below the top are replaced rather than written to. */
static bool is_in_the_way(const char *path, const struct stat *status, size_t depth)
{
    int needed = S_ISDIR(status->st_mode) ? R_OK | W_OK | X_OK
                 : depth == 0             ? R_OK | W_OK
                                          : R_OK;
    return status->st_uid != geteuid() && !S_ISLNK(status->st_mode)
           && access(path, needed) != 0 && errno == EACCES;
}

static enum err_code
describe_repair(const char *dir, const char *example, uid_t uid, struct err *err)
{
    AUTO_FREE char *owner = user_name(uid);
    AUTO_FREE char *name = user_name(geteuid());
    /* `chown NAME:` needs an entry in the password database. */
    AUTO_FREE char *user =
        user_find(name, &(uid_t){})
            ? mem_printf("%s:", name)
            : mem_printf("%u:%u", (unsigned)geteuid(), (unsigned)getegid());
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(SIZE_MAX / 2);
    shell_word_add(user, " ", &words);
    strbuf_addc(&words, ' ');
    shell_word_add(dir, " ", &words);
    return err_set(err, ERR_DENIED,
                   "'%s' belongs to %s; to take such files back, run: sudo chown -R %s",
                   example, owner, strbuf_cstr(&words));
}

enum err_code owner_check(const char *dir,
                          const char *names,
                          enum owner_search search,
                          struct err *err)
{
    AUTO_FREE char *real = NULL; /* chown -R does not follow a link */
    struct stat top;
    if (fsx_real_path(dir, &real, NULL) != ERR_OK || stat(real, &top) != 0
        || !is_own_dir(real, &top)) {
        return ERR_OK;
    }
    const char *top_name = text_base_name(real);
    if (is_in_the_way(real, &top, 0)) {
        return describe_repair(real, top_name, top.st_uid, err);
    }
    bool is_quick = search == OWNER_SEARCH_QUICK;
    bool is_shared = (top.st_mode & (S_IWGRP | S_IWOTH)) != 0;
    AUTO_WALK struct walk walk = walk_open(real);
    while (walk_next(&walk)) {
        const struct stat *status = &walk.status;
        bool counts = (walk.depth > 0 || glob_match_any(names, walk.name))
                      && (!is_quick || S_ISDIR(status->st_mode));
        if (counts && (!is_shared || status->st_uid == 0)
            && is_in_the_way(walk.path, status, walk.depth)) {
            AUTO_FREE char *example = fsx_path_join(top_name, walk.relative);
            return describe_repair(real, example, status->st_uid, err);
        }
        if (!counts || (is_quick && walk.depth > 0)) {
            walk_prune(&walk);
        }
        if (is_quick && walk.index >= QUICK_ENTRIES_MAX) {
            walk_skip_siblings(&walk);
        }
    }
    return ERR_OK;
}

enum err_code
owner_explain(const char *dir, const char *names, enum err_code code, struct err *err)
{
    if (code == ERR_DENIED) {
        IGNORE_ERR(owner_check(dir, names, OWNER_SEARCH_ALL, err), "the code stays");
    }
    return code;
}
