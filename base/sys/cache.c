/* SPDX-License-Identifier: Apache-2.0 */
/* cache.c – folders shared by the agents of a machine.
 *
 *   cache_open ─┬─ NAME.done is there, shared lock ──────────▶ READY
 *               ├─ exclusive lock, still no NAME.done ───────▶ MINE ── cache_keep ─▶
 * READY └─ the lock is taken ────────────────────────▶ BUSY ── cache_retry ─▶ …
 *
 * Owns: the files beside the folders. Knows: flock, and that a lock's file may have
 * been removed between opening and locking it. Does not know: what is in the folders.
 *
 * _DEFAULT_SOURCE for flock. */
#define _DEFAULT_SOURCE
#include "base/sys/cache.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/str.h"
#include "base/sys/claim.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/network_fs.h"
#include "base/sys/remove_later.h"
#include "base/text.h"
#include "base/vec.h"

#define DONE_BYTES_MAX ((size_t)64)
/* Of folders that are being removed. */
#define GONE_PREFIX  ".gone-"
#define OWNER_SUFFIX ".owner"

char *cache_root_default(const char *work_dir)
{
    /* Nobody changes the environment. NOLINTBEGIN(concurrency-mt-unsafe) */
    const char *cache = getenv("XDG_CACHE_HOME");
    const char *home = getenv("HOME");
    /* NOLINTEND(concurrency-mt-unsafe) */
    if (cache != NULL && cache[0] == '/') {
        return fsx_path_join(cache, "winnow");
    }
    return home != NULL && home[0] == '/' ? fsx_path_join(home, ".cache/winnow")
                                          : fsx_path_join(work_dir, "cache");
}

/* ---- locks ------------------------------------------------------------------------
 */

static enum err_code claim(struct cache_entry *entry, struct err *err)
{
    AUTO_FREE char *owner = mem_printf("%s" OWNER_SUFFIX, entry->dir);
    struct err why = {};
    enum err_code code = claim_take(owner, &why);
    if (code == ERR_OK) {
        entry->owner = mem_take(&owner);
        return ERR_OK;
    }
    flock(entry->fd, LOCK_UN);
    return code == ERR_LOCKED ? code : err_set(err, code, "%s", why.msg);
}

static void unclaim(struct cache_entry *entry)
{
    if (entry->owner != NULL) {
        claim_release(entry->owner);
        mem_free(mem_take(&entry->owner));
    }
}

/* False if the lock's file was removed or replaced since it was opened. */
static bool is_current(const struct cache_entry *entry)
{
    struct stat ours;
    struct stat named;
    return fstat(entry->fd, &ours) == 0 && stat(entry->log, &named) == 0
           && ours.st_ino == named.st_ino && ours.st_dev == named.st_dev;
}

/* Opens the lock's file and takes it; ERR_LOCKED leaves it open and not taken.
 * ERR_AGAIN: it was removed meanwhile. */
static enum err_code lock(struct cache_entry *entry, int how, struct err *err)
{
    if (entry->fd < 0) {
        entry->fd = open(entry->log, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    }
    if (entry->fd < 0) {
        return err_set_errno(err, errno, "cannot open '%s'", entry->log);
    }
    bool locked = flock(entry->fd, how | LOCK_NB) == 0;
    int error = errno;
    if (!locked && error == EWOULDBLOCK) {
        AUTO_FREE char *owner = mem_printf("%s" OWNER_SUFFIX, entry->dir);
        claim_break_lock(owner, entry->log, CLAIM_STALE_MS);
    }
    if (!is_current(entry)) {
        close(entry->fd);
        entry->fd = -1;
        return ERR_AGAIN;
    }
    if (!locked && !fsx_lacks_locks(error)) {
        return error == EWOULDBLOCK
                   ? ERR_LOCKED
                   : err_set_errno(err, error, "cannot lock '%s'", entry->log);
    }
    entry->shared = !locked || network_fs_of(entry->log) != NULL;
    return entry->shared && how == LOCK_EX ? claim(entry, err) : ERR_OK;
}

/* Opened, because the response to a stat may come from a cache of this host. */
static bool is_done(const struct cache_entry *entry)
{
    AUTO_FD int fd = open(entry->done, O_RDONLY | O_CLOEXEC);
    return fd >= 0;
}

/* One look; ERR_AGAIN: look again. */
static enum err_code look(struct cache_entry *entry, struct err *err)
{
    bool done = is_done(entry);
    enum err_code code = lock(entry, done ? LOCK_SH : LOCK_EX, err);
    if (code == ERR_LOCKED) {
        entry->state = CACHE_BUSY;
        return ERR_OK;
    }
    if (code != ERR_OK) {
        return code;
    }
    if (is_done(entry) != done) { /* made, or removed, before the lock */
        flock(entry->fd, LOCK_UN);
        unclaim(entry);
        return ERR_AGAIN;
    }
    entry->state = done ? CACHE_READY : CACHE_MINE;
    if (done) {
        utimensat(AT_FDCWD, entry->done, NULL, 0); /* used now */
    }
    return ERR_OK;
}

enum err_code cache_retry(struct cache_entry *entry, struct err *err)
{
    ASSERT(entry->state == CACHE_BUSY);
    enum err_code code = ERR_AGAIN;
    /* Each further round needs another agent that made or removed it in between. */
    for (int round = 0; round < 100 && code == ERR_AGAIN; round++) {
        code = look(entry, err);
    }
    return code == ERR_AGAIN ? ERR_OK : code; /* still BUSY */
}

enum err_code cache_open(const char *root,
                         const char *kind,
                         const char *name,
                         struct cache_entry *entry_out,
                         struct err *err)
{
    AUTO_FREE char *folder = fsx_path_join(root, kind);
    struct cache_entry entry = { .state = CACHE_BUSY,
                                 .dir = fsx_path_join(folder, name),
                                 .log = mem_printf("%s/%s.log", folder, name),
                                 .done = mem_printf("%s/%s.done", folder, name),
                                 .fd = -1 };
    enum err_code code = fsx_mkdirs(folder, 0700, err);
    if (code == ERR_OK) {
        code = cache_retry(&entry, err);
    }
    if (code != ERR_OK) {
        cache_close(&entry);
        return code;
    }
    *entry_out = entry;
    return ERR_OK;
}

enum err_code cache_keep(struct cache_entry *entry, uint64_t bytes, struct err *err)
{
    ASSERT(entry->state == CACHE_MINE);
    if (entry->shared && !is_current(entry)) {
        return err_set(err, ERR_IO, "another machine has taken over '%s'", entry->dir);
    }
    AUTO_FREE char *text = mem_printf("%" PRIu64 "\n", bytes);
    enum err_code code = fsx_write_atomic(entry->done, text, strlen(text), 0600, err);
    if (code == ERR_OK) {
        /* Nobody can remove it in between: that takes this lock, and nobody else has
         * reason to wait for it but to share it. If it is lost all the same, programs
         * that start say what they miss. */
        flock(entry->fd, LOCK_SH | LOCK_NB);
        unclaim(entry);
        entry->state = CACHE_READY;
    }
    return code;
}

void cache_spoil(struct cache_entry *entry)
{
    ASSERT(entry->state == CACHE_READY);
    unlink(entry->done);
    close(entry->fd);
    entry->fd = -1;
    entry->state = CACHE_BUSY;
}

/* The lock's file goes last, so that nobody makes the entry again before that. */
static void remove_entry(struct uv_loop_s *loop, const struct cache_entry *entry)
{
    const char *name = text_base_name(entry->dir);
    char *gone =
        mem_printf("%.*s" GONE_PREFIX "%s-%d-%" PRId64, (int)(name - entry->dir),
                   entry->dir, name, (int)getpid(), clock_mono().ns);
    if (rename(entry->dir, gone) == 0) {
        tree_remove_later(loop, gone);
    } else {
        mem_free(gone);
    }
    unlink(entry->log);
}

void cache_discard(struct uv_loop_s *loop, struct cache_entry *entry)
{
    ASSERT(entry->state == CACHE_READY);
    /* Of several agents that find it modified, only one can unlink this file. */
    if (is_current(entry) && unlink(entry->done) == 0) {
        remove_entry(loop, entry);
    }
    fsx_fd_cleanup(&entry->fd);
    entry->fd = -1;
    entry->state = CACHE_BUSY;
}

ssize_t
cache_log_read(const struct cache_entry *entry, uint64_t offset, void *buf, size_t n)
{
    return entry->fd < 0 ? -1 : pread(entry->fd, buf, n, (off_t)offset);
}

void cache_refresh_use(const struct cache_entry *entry)
{
    if (entry->shared) {
        utimensat(AT_FDCWD, entry->done, NULL, 0);
    }
}

/* Calls fn with the path of each entry of the directory but the hidden ones. */
static void each_path(const char *path, void (*fn)(const char *path))
{
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        AUTO_FREE char *one = fsx_path_join(path, dir.name);
        if (dir.name[0] != '.') {
            fn(one);
        }
    }
}

static void refresh_if_claim(const char *path)
{
    if (str_ends(str_from(path), STR_LIT(OWNER_SUFFIX))) {
        claim_refresh(path);
    }
}

static void refresh_kind(const char *path)
{
    each_path(path, refresh_if_claim);
}

void cache_refresh_claims(const char *root)
{
    each_path(root, refresh_kind);
}

void cache_close(struct cache_entry *entry)
{
    unclaim(entry);
    if (entry->fd >= 0) {
        close(entry->fd);
    }
    mem_free(entry->dir);
    mem_free(entry->log);
    mem_free(entry->done);
    *entry = (struct cache_entry){ .fd = -1 };
}

/* ---- making room ------------------------------------------------------------------
 */

struct kept {
    char *kind; /* owned */
    char *name; /* owned */
    bool whole;
    uint64_t bytes;
    struct timespec used;
};

struct kept_list {
    VEC(struct kept) items;
    uint64_t bytes;
};

/* name is of the file `NAME.log`: one that has no `NAME.done` is worth nothing. */
static void
add_kept(struct kept_list *list, const char *root, const char *kind, struct str name)
{
    AUTO_FREE char *path = mem_printf("%s/%s/%.*s.done", root, kind, STR_ARG(name));
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(DONE_BYTES_MAX);
    struct stat status = {};
    uint64_t bytes = 0;
    bool whole = stat(path, &status) == 0 && fsx_read_file(path, &text, NULL) == ERR_OK
                 && num_parse_u64(str_trim(strbuf_str(&text)), &bytes) == ERR_OK;
    struct kept kept = { .kind = mem_strdup(kind),
                         .name = mem_strndup(name.ptr, name.len),
                         .whole = whole,
                         .bytes = bytes,
                         .used = status.st_mtim };
    vec_push(&list->items, kept);
    list->bytes = num_add_sat_u64(list->bytes, bytes);
}

static void find_kept(struct kept_list *list,
                      struct uv_loop_s *loop,
                      const char *root,
                      const char *kind)
{
    AUTO_FREE char *folder = fsx_path_join(root, kind);
    AUTO_DIR struct dir dir = dir_open(folder);
    while (dir_next(&dir)) {
        struct str name = str_from(dir.name);
        if (str_starts(name, STR_LIT(GONE_PREFIX))) {
            tree_remove_later(loop, fsx_path_join(folder, dir.name));
        } else if (str_ends(name, STR_LIT(".log"))) {
            add_kept(list, root, kind, str_sub(name, 0, name.len - 4));
        }
    }
}

static int compare_used(const void *a, const void *b)
{
    const struct timespec *x = &((const struct kept *)a)->used;
    const struct timespec *y = &((const struct kept *)b)->used;
    if (x->tv_sec != y->tv_sec) {
        return x->tv_sec < y->tv_sec ? -1 : 1;
    }
    return (x->tv_nsec > y->tv_nsec) - (x->tv_nsec < y->tv_nsec);
}

/* An agent of another host may be using it. */
static bool was_used_lately(const struct cache_entry *entry)
{
    AUTO_FD int fd = open(entry->done, O_RDONLY | O_CLOEXEC);
    struct stat status;
    return fd >= 0 && fstat(fd, &status) == 0
           && clock_wall().ms - (int64_t)status.st_mtim.tv_sec * MS_PER_S
                  < CLAIM_STALE_MS;
}

/* False: somebody uses it. */
static bool
remove_kept(struct uv_loop_s *loop, const char *root, const struct kept *kept)
{
    AUTO_FREE char *folder = fsx_path_join(root, kept->kind);
    struct cache_entry entry = { .dir = fsx_path_join(folder, kept->name),
                                 .log = mem_printf("%s/%s.log", folder, kept->name),
                                 .done = mem_printf("%s/%s.done", folder, kept->name),
                                 .fd = -1 };
    bool ours = lock(&entry, LOCK_EX, NULL) == ERR_OK
                && !(entry.shared && was_used_lately(&entry));
    if (ours && loop != NULL) { /* commands have no log */
        log_info("cache.remove", "path=%s bytes=%" PRIu64, entry.dir, kept->bytes);
    }
    if (ours) {
        unlink(entry.done);
        remove_entry(loop, &entry);
    }
    cache_close(&entry);
    return ours;
}

void cache_trim(struct uv_loop_s *loop, const char *root, uint64_t bytes_max)
{
    struct kept_list list = {};
    AUTO_DIR struct dir dir = dir_open(root);
    while (dir_next(&dir)) {
        if (dir.name[0] != '.') {
            find_kept(&list, loop, root, dir.name);
        }
    }
    if (list.items.len > 0) {
        qsort(list.items.ptr, list.items.len, sizeof list.items.ptr[0], compare_used);
    }
    for (size_t i = 0; i < list.items.len; i++) {
        struct kept *kept = &list.items.ptr[i];
        bool unwanted = !kept->whole || list.bytes > bytes_max;
        if (unwanted && remove_kept(loop, root, kept)) {
            list.bytes -= kept->bytes;
        }
        mem_free(kept->kind);
        mem_free(kept->name);
    }
    vec_fini(&list.items);
}
