/* SPDX-License-Identifier: Apache-2.0 */
/* input_watch.c – sums up the metadata of an input, and decides when to do so again. */
#include "agent/prepare/input_watch.h"

#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/owned.h"
#include "base/str.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/vec.h"
#include "project/package/data_hash.h"

/* Periodic scans take at most one part in so many of the time. */
#define SCAN_SHARE 100
/* More than a tick of the clock that dates files. */
#define TICK_MS     20
#define BLOCK_BYTES 512u
#define EVENTS                                                                         \
    (IN_MODIFY | IN_CLOSE_WRITE | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE)

struct summary {
    uint64_t content;  /* names, sizes and modification times */
    uint64_t identity; /* inodes and ctimes, which change for harmless reasons too */
    uint64_t entries, bytes;
    int64_t newest_ns; /* the latest ctime */
    char *newest;      /* the path that has it */
};

struct input_watch {
    char *path, *hash, *cache_dir;
    const atomic_bool *cancel;
    bool is_scanned; /* the first scan succeeded */
    bool is_large;
    int notify_fd; /* -1: none */
    uint64_t content, bytes;
    _Atomic uint64_t identity, root;
    _Atomic uint64_t events, events_checked;
    _Atomic int64_t scan_due_ns;
    atomic_bool changed;
};

static int64_t time_ns(struct timespec time)
{
    return (int64_t)((uint64_t)time.tv_sec * 1000000000u + (uint64_t)time.tv_nsec);
}

static uint64_t hash_fields(const char *path, uint64_t number, struct timespec time)
{
    const uint64_t fields[] = { (uint64_t)time_ns(time), number,
                                str_hash64(str_from(path)) };
    return str_hash64(str_from_n((const char *)fields, sizeof fields));
}

/* Sums, so that the order of a directory's entries does not matter. */
static void summary_add(struct summary *sum, const char *path, const struct stat *file)
{
    sum->content += hash_fields(path, (uint64_t)file->st_size, file->st_mtim);
    sum->identity += hash_fields(path, file->st_ino, file->st_ctim);
    sum->entries++;
    sum->bytes += (uint64_t)file->st_blocks * BLOCK_BYTES;
    if (time_ns(file->st_ctim) >= sum->newest_ns) {
        sum->newest_ns = time_ns(file->st_ctim);
        mem_free(sum->newest);
        sum->newest = mem_strdup(path);
    }
}

/* Follows links, as hashing does. Depth first, so that a cycle soon ends with ELOOP. */
static bool scan(const char *root, int notify_fd, struct summary *sum)
{
    struct stat file;
    VEC(char *) dirs = { 0 };
    bool ok = stat(root, &file) == 0;
    if (ok) {
        summary_add(sum, root, &file);
    }
    if (ok && S_ISDIR(file.st_mode)) {
        vec_push(&dirs, mem_strdup(root));
    }
    while (ok && dirs.len > 0) {
        AUTO_FREE char *parent = vec_pop(&dirs);
        if (notify_fd >= 0) {
            IGNORE_ERR(inotify_add_watch(notify_fd, parent, EVENTS),
                       "periodic scans cover directories beyond the system's limit");
        }
        AUTO_DIR struct dir dir = dir_open(parent);
        while (dir_next(&dir) && (ok = fstatat(dir.fd, dir.name, &file, 0) == 0)) {
            AUTO_FREE char *path = fsx_path_join(parent, dir.name);
            summary_add(sum, path, &file);
            if (S_ISDIR(file.st_mode)) {
                vec_push(&dirs, mem_take(&path));
            }
        }
        ok = ok && dir.error == 0;
    }
    vec_destroy_all(&dirs, mem_free);
    return ok;
}

static uint64_t root_identity(const char *path)
{
    struct stat root;
    return stat(path, &root) == 0 ? hash_fields(path, root.st_ino, root.st_ctim) : 0;
}

static void schedule_scan(struct input_watch *watch, struct mono began)
{
    watch->scan_due_ns = began.ns + (clock_mono().ns - began.ns) * SCAN_SHARE;
}

struct input_watch *input_watch_create(const struct input_watch_config *config)
{
    struct input_watch *watch = mem_alloc(sizeof *watch);
    struct summary sum = { 0 };
    watch->path = mem_strdup(config->path);
    watch->hash = mem_strdup(config->hash);
    watch->cache_dir = mem_strdup(config->cache_dir);
    watch->cancel = config->cancel;
    watch->notify_fd = -1;
    watch->root = root_identity(watch->path);
    watch->is_scanned = scan(watch->path, -1, &sum);
    watch->is_large = sum.entries > INPUT_SCAN_ENTRIES_MAX && !config->always_scan;
    if (watch->is_scanned && watch->is_large) {
        struct mono began = clock_mono();
        mem_free(sum.newest);
        sum = (struct summary){ 0 };
        watch->notify_fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
        watch->is_scanned = scan(watch->path, watch->notify_fd, &sum);
        schedule_scan(watch, began);
    }
    watch->content = sum.content;
    watch->identity = sum.identity;
    watch->bytes = sum.bytes;
    mem_free(sum.newest);
    /* A write in the tick of the latest change would leave the times as they are. */
    if (clock_wall().ms - sum.newest_ns / NS_PER_MS < TICK_MS) {
        clock_sleep_ms(TICK_MS);
    }
    return watch;
}

void input_watch_destroy(struct input_watch *watch)
{
    if (watch == NULL) {
        return;
    }
    fsx_fd_cleanup(&watch->notify_fd);
    mem_free(watch->path);
    mem_free(watch->hash);
    mem_free(watch->cache_dir);
    mem_free(watch);
}

enum err_code input_watch_verify(const struct input_watch *watch, struct err *err)
{
    struct data_options options = { .cache_dir = watch->cache_dir,
                                    .cancel = watch->cancel };
    struct data_version version;
    enum err_code code = data_hash(watch->path, &options, &version, err);
    if (code == ERR_OK && strcmp(version.hash.hex, watch->hash) != 0) {
        return err_set(err, ERR_CORRUPT, "its hash is %.8s, not %.8s", version.hash.hex,
                       watch->hash);
    }
    if (code == ERR_OK && !watch->is_scanned) {
        return err_set(err, ERR_STATE, "'%s' changed while it was read", watch->path);
    }
    return code;
}

uint64_t input_watch_seal(const struct input_watch *watch)
{
    return watch->content ^ watch->identity;
}

uint64_t input_watch_bytes(const struct input_watch *watch)
{
    return watch->bytes;
}

void input_watch_poll(struct input_watch *watch)
{
    char events[4096];
    while (watch->notify_fd >= 0 && read(watch->notify_fd, events, sizeof events) > 0) {
        watch->events++;
    }
}

bool input_watch_check(struct input_watch *watch, bool must_scan, char **entry_out)
{
    uint64_t events = watch->events;
    uint64_t root = root_identity(watch->path);
    struct mono began = clock_mono();
    *entry_out = NULL;
    if (watch->is_large && !must_scan && events == watch->events_checked
        && root == watch->root && began.ns < watch->scan_due_ns) {
        return !watch->changed;
    }
    struct summary sum = { 0 };
    struct err why = { 0 };
    bool is_scanned = scan(watch->path, -1, &sum);
    AUTO_FREE char *newest = sum.newest;
    schedule_scan(watch, began);
    if (is_scanned && sum.content == watch->content
        && (sum.identity == watch->identity
            || input_watch_verify(watch, &why) == ERR_OK)) {
        watch->identity = sum.identity;
        watch->root = root;
        watch->events_checked = events;
        return !watch->changed;
    }
    watch->changed = true;
    if (is_scanned && strcmp(newest, watch->path) != 0) {
        const char *below = newest + strlen(watch->path);
        *entry_out = mem_strdup(below + strspn(below, "/"));
    }
    return false;
}

bool input_watch_has_changed(const struct input_watch *watch)
{
    return watch->changed;
}
