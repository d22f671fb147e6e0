/* SPDX-License-Identifier: Apache-2.0 */
/* anchor.c – keeps the anchors of the process, and compares their inodes. */
#include "base/sys/anchor.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>

#include "base/sys/fsx.h"

struct entry {
    char *path;         /* NULL: unused */
    struct stat status; /* zeroed if it could not be read */
};

struct anchor {
    const char *noun;
    char *dir; /* without symbolic links */
    int held_fd;
    struct entry held, other;
    struct anchor *next;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* guards the list */
static struct anchor *anchors;

static void entry_init(struct entry *entry, const char *dir, const char *name)
{
    entry->path = fsx_path_join(dir, name);
    IGNORE_ERR(stat(entry->path, &entry->status), "then only a deletion is noticed");
}

static bool entry_is_gone(const struct entry *entry)
{
    const struct stat *known = &entry->status;
    struct stat now;
    if (stat(entry->path, &now) != 0) {
        return errno == ENOENT || errno == ENOTDIR;
    }
    return known->st_mode != 0
           && (now.st_ino != known->st_ino || now.st_dev != known->st_dev);
}

struct anchor *
anchor_create(const char *noun, const char *dir, const char *held, const char *other)
{
    struct anchor *anchor = mem_alloc(sizeof *anchor);
    anchor->noun = noun;
    if (fsx_real_path(dir, &anchor->dir, NULL) != ERR_OK) {
        anchor->dir = mem_strdup(dir);
    }
    entry_init(&anchor->held, anchor->dir, held);
    anchor->held_fd = open(anchor->held.path, O_RDONLY | O_CLOEXEC);
    if (other != NULL) {
        entry_init(&anchor->other, anchor->dir, other);
    }
    pthread_mutex_lock(&mutex);
    anchor->next = anchors;
    anchors = anchor;
    pthread_mutex_unlock(&mutex);
    return anchor;
}

void anchor_destroy(struct anchor *anchor)
{
    if (anchor == NULL) {
        return;
    }
    pthread_mutex_lock(&mutex);
    struct anchor **link = &anchors;
    while (*link != anchor) {
        link = &(*link)->next;
    }
    *link = anchor->next;
    pthread_mutex_unlock(&mutex);
    fsx_fd_cleanup(&anchor->held_fd);
    mem_free(anchor->held.path);
    mem_free(anchor->other.path);
    mem_free(anchor->dir);
    mem_free(anchor);
}

enum err_code anchor_check(const struct anchor *anchor, struct err *err)
{
    if (anchor != NULL
        && (entry_is_gone(&anchor->held)
            || (anchor->other.path != NULL && entry_is_gone(&anchor->other)))) {
        return err_set(err, ERR_STATE, "the %s '%s' was deleted, moved or replaced",
                       anchor->noun, anchor->dir);
    }
    return ERR_OK;
}

static bool is_at_above_or_below(const char *path, const char *dir)
{
    const char *name = text_base_name(path);
    AUTO_FREE char *parent = mem_printf("%.*s.", (int)(name - path), path);
    AUTO_FREE char *real_parent = NULL;
    AUTO_FREE char *real = fsx_real_path(parent, &real_parent, NULL) == ERR_OK
                               ? fsx_path_join(real_parent, name)
                               : mem_strdup(path);
    return strcmp(real, dir) == 0 || text_has_head(real, dir, '/')
           || text_has_head(dir, real, '/');
}

enum err_code anchor_check_path(const char *path, struct err *err)
{
    enum err_code code = ERR_OK;
    pthread_mutex_lock(&mutex);
    for (const struct anchor *at = anchors; at != NULL && code == ERR_OK;
         at = at->next) {
        if (anchor_check(at, NULL) != ERR_OK && is_at_above_or_below(path, at->dir)) {
            code = anchor_check(at, err);
        }
    }
    pthread_mutex_unlock(&mutex);
    return code;
}
