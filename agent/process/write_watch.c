/* SPDX-License-Identifier: Apache-2.0 */
/* write_watch.c – scans a directory for written files, and compares two scans. */
#include "agent/process/write_watch.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/ids.h"
#include "package/package.h"

/* These bound the cost for a whole sweep, whatever the directory holds. */
#define FIRST_SCANS    8 /* then each time that the number of trials has doubled */
#define TRIALS_WATCHED 512
#define TRIALS_LOGGED  64 /* if most are pruned or fail before they save */
#define SWEEPS_MAX     256
#define ENTRIES_MAX    4096
#define SIBLINGS_MAX   256
#define FILES_MAX      512
#define HEAD_BYTES     4096

struct written_file {
    char *path;
    size_t depth;
    off_t size;
    struct timespec modified;
    size_t head_len;
    char head[HEAD_BYTES];
};

static bool is_before(struct timespec a, struct timespec b)
{
    return a.tv_sec != b.tv_sec ? a.tv_sec < b.tv_sec : a.tv_nsec < b.tv_nsec;
}

/* "" for "lr0.01". */
static const char *extension(const char *path)
{
    const char *dot = strrchr(text_base_name(path), '.');
    return dot != NULL && (dot[1] < '0' || dot[1] > '9') ? dot : "";
}

/* Users edit sources during a sweep. */
static bool may_be_result(const char *name)
{
    return !str_list_has(STR_LIT(".py .ipynb .R .sh .md .yaml .yml"), ' ',
                         extension(name));
}

static void add_if_written(struct write_scan *scan,
                           const char *path,
                           const char *name,
                           const struct stat *status)
{
    if (!S_ISREG(status->st_mode) || !may_be_result(name)
        || scan->files.len == FILES_MAX) {
        return;
    }
    struct written_file file = { .size = status->st_size, .modified = status->st_mtim };
    for (const char *at = name; *at != '\0'; at++) {
        file.depth += *at == '/';
    }
    AUTO_FD int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    size_t wanted = file.size < HEAD_BYTES ? (size_t)file.size : HEAD_BYTES;
    ssize_t len = fd >= 0 ? read(fd, file.head, wanted) : -1;
    if (len >= 0) {
        file.head_len = (size_t)len;
        file.path = mem_strdup(name);
        vec_push(&scan->files, file);
    }
}

/* Checkpoint directories are named after their sweep, and each trial has its own below.
 */
static bool is_named_by_id(const struct walk *walk)
{
    return S_ISDIR(walk->status.st_mode) && run_id_is_valid(text_base_name(walk->path));
}

void write_scan_run(struct write_scan *scan, const char *path)
{
    AUTO_WALK struct walk walk = walk_open(path);
    for (size_t entries = 0; entries < ENTRIES_MAX && walk_next(&walk); entries++) {
        if (walk.depth > 0 && walk.index == SIBLINGS_MAX) {
            walk_skip_siblings(&walk);
        }
        if (entry_is_incidental(walk.path, S_ISDIR(walk.status.st_mode))
            || is_named_by_id(&walk)) {
            walk_prune(&walk);
        } else if (!is_before(walk.status.st_mtim, scan->since)
                   && !write_is_harmless(walk.path, path)) {
            add_if_written(scan, walk.path, walk.relative, &walk.status);
        }
    }
}

static bool was_replaced(const struct written_file *file, const struct write_scan *last)
{
    for (size_t i = 0; i < last->files.len; i++) {
        const struct written_file *old = &last->files.ptr[i];
        if (strcmp(old->path, file->path) == 0) {
            bool has_old_bytes = file->head_len >= old->head_len
                                 && memcmp(file->head, old->head, old->head_len) == 0
                                 && (file->size > old->size || old->size <= HEAD_BYTES);
            return is_before(old->modified, file->modified) && !has_old_bytes;
        }
    }
    return false;
}

/* Names may be random, but the files of two trials agree in depth and extension. */
static size_t count_alike(const struct written_file *file,
                          const struct write_scan *scan)
{
    size_t count = 0;
    for (size_t i = 0; i < scan->files.len; i++) {
        const struct written_file *other = &scan->files.ptr[i];
        count += other->depth == file->depth
                 && strcmp(extension(other->path), extension(file->path)) == 0;
    }
    return count;
}

bool write_watch_trial_started(struct write_watch *watch, struct timespec now)
{
    if (watch->since.tv_sec == 0) {
        watch->since = now;
    }
    return watch->trials < FIRST_SCANS && watch->ended < TRIALS_LOGGED;
}

bool write_watch_trial_finished(struct write_watch *watch, struct write_scan *scan_out)
{
    size_t trials = ++watch->trials;
    /* Trials that start together also end together, and leave one version of a file. */
    bool is_due = trials <= FIRST_SCANS || (trials & (trials - 1)) == 0;
    if (watch->since.tv_sec == 0 || watch->has_reported || !is_due
        || trials > TRIALS_WATCHED) {
        return false;
    }
    *scan_out =
        (struct write_scan){ .trials = trials < FIRST_SCANS ? trials : FIRST_SCANS,
                             .since = watch->since };
    return true;
}

char *write_watch_compare(struct write_watch *watch, struct write_scan *scan)
{
    const struct written_file *largest = NULL;
    for (size_t i = 0; i < scan->files.len && !watch->has_reported; i++) {
        const struct written_file *file = &scan->files.ptr[i];
        if ((largest == NULL || file->size > largest->size)
            && was_replaced(file, &watch->last)
            && count_alike(file, scan) < scan->trials) {
            largest = file;
        }
    }
    watch->has_reported |= largest != NULL;
    write_scan_fini(&watch->last);
    watch->last = *scan;
    *scan = (struct write_scan){ .trials = 0 };
    return largest != NULL ? mem_strdup(largest->path) : NULL;
}

void write_scan_fini(struct write_scan *scan)
{
    vec_free_members(&scan->files, path);
}

void trial_writes_fini(struct trial_writes *writes)
{
    write_scan_fini(&writes->scan);
    write_log_fini(&writes->log);
    file_versions_fini(&writes->shared);
    file_versions_fini(&writes->created);
}

struct write_watch *write_watch_of(struct write_watches *watches, uint32_t sweep)
{
    struct write_watch *watch = map_u64_get(&watches->by_sweep, sweep);
    if (watch == NULL) {
        if (map_u64_len(&watches->by_sweep) == SWEEPS_MAX) {
            write_watches_fini(watches); /* nearly all of them have ended */
        }
        watch = mem_alloc(sizeof *watch);
        map_u64_set(&watches->by_sweep, sweep, watch);
    }
    return watch;
}

struct last_writer {
    uint32_t sweep;
    struct timespec ended;
};

const char *write_watches_overlap(struct write_watches *watches,
                                  uint32_t sweep,
                                  const struct write_log *log,
                                  struct timespec since,
                                  struct timespec now)
{
    const char *found = NULL;
    for (size_t i = 0;
         i < log->files.len && map_str_len(&watches->last_writers) < ENTRIES_MAX; i++) {
        const struct shared_write *file = &log->files.ptr[i];
        const struct last_writer writer = { sweep, now };
        if (file->kind == WRITE_CREATED || file->kind == WRITE_REPLACED) {
            AUTO_FREE struct last_writer *last =
                map_str_set(&watches->last_writers, str_from(file->real),
                            mem_dup(&writer, sizeof writer));
            if (last != NULL && last->sweep != sweep && is_before(since, last->ended)) {
                found = file->real;
            }
        }
    }
    return found;
}

void write_watches_fini(struct write_watches *watches)
{
    map_str_destroy_all(&watches->last_writers, mem_free);
    void *item = NULL;
    for (size_t at = 0; map_u64_next(&watches->by_sweep, &at, NULL, &item);) {
        struct write_watch *watch = item;
        write_scan_fini(&watch->last);
        file_versions_fini(&watch->shared);
        file_versions_fini(&watch->created);
        mem_free(watch);
    }
    map_u64_fini(&watches->by_sweep);
}
