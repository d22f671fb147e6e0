/* SPDX-License-Identifier: Apache-2.0 */
/* follow.c – looks at the metrics files of running trials and reads what is new.
 *
 * Owns: which files there are, how far each was read, the timer. Knows: how programs
 * write files (append, replace, write anew). Does not know: what a file's bytes mean.
 *
 * A timer and not inotify: it also sees what other machines write to a shared folder,
 * needs no watch a folder, and costs one stat a file. No file is kept open. */
#include "agent/follow/follow.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/follow/internal.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "core/spec/sweep_spec.h"
#include "metrics/emit/emit.h"
#include "metrics/formats/metric_file.h"

#define LOOK_MS 250
/* New files are looked for each so many looks. */
#define SEARCH_EVERY 4u
#define READ_BYTES   ((size_t)64 * 1024)
/* Bytes of a file that are read at once; the rest is read in the next round. */
#define READ_AT_ONCE ((size_t)1024 * 1024)
/* Of what was there before, so much is read for the names of columns. */
#define OLD_BYTES ((size_t)64 * 1024)
/* … and so much to recognise the rows that a resumed program writes again. */
#define RESUMED_BYTES ((size_t)16 * 1024 * 1024)
/* The last bytes read, to see that the file was not written anew. */
#define TAIL_BYTES 32u
/* A day and a time have so many: Dec23_12-45-07. */
#define TIME_DIGITS 8u
/* Shorter texts are part of many names. */
#define CHOICE_BYTES_MIN 3
/* Files from before the program that it may write to. Event files are always new. */
#define OLD_FILES_MAX (METRIC_FILES_MAX / 2)
/* Folders below each other, and in all, that may have event files. */
#define DEPTH_MAX   8u
#define FOLDERS_MAX 10000u
/* A folder may change again without a new time. */
#define CLOCK_TICK_S 2

struct file {
    char *path;
    struct metric_file *metrics;
    enum metric_file_kind kind;
    char *prefix;
    uint64_t fold;    /* of a cross validation; 0: none */
    struct stat seen; /* at the last look */
    uint64_t offset;
    char tail[TAIL_BYTES]; /* before offset */
    size_t tail_len;
    bool own;    /* something was read that the attempt wrote */
    bool rested; /* it was told that nothing came */
    bool over;   /* is not read any more */
};

struct source {
    enum metric_file_kind kind;
    const char *text; /* of the sweep file, borrowed */
    char *pattern;    /* of glob(3) */
};

/* A folder that may get event files. */
struct folder {
    const struct source *source;
    char *path;
    char *prefix; /* of names from it: its path below the first one */
    unsigned depth;
    struct timespec changed; /* as of the last look */
};

struct follower {
    uv_timer_t timer;
    struct list follows;
    size_t len; /* of that list */
    struct event_writers *writers;
    char *buf; /* READ_BYTES */
    void (*closed)(void *);
    void *closed_ctx;
};

struct follow {
    struct list_node node;
    struct follower *follower;
    struct follow_config config;
    VEC(struct source) sources;
    struct wandb_source *wandb; /* NULL: not among the sweep's sources */
    int claims;                 /* on the sources; see file_claim.c */
    bool joined; /* trials of other agents wrote event files there meanwhile */
    VEC(struct file) files;
    VEC(struct folder) folders;
    size_t files_left;         /* beyond METRIC_FILES_MAX */
    struct fold_curves *folds; /* whose curves are in files of their own */
    unsigned looks;
    uint64_t number;     /* of its program among event_writers; 0: not known yet */
    struct map_str seen; /* paths */
    VEC(char *) choices; /* texts among the values of parameters */
    bool begun;          /* what was there before was looked for */
    bool doubts;         /* whose a file is, which was said */
    void (*done)(void *ctx);
    bool over; /* nothing of its program is left, and all was read */
};

/* ---- reading ----------------------------------------------------------------------
 */

/* Values are dated by their file, because the delay of a poll would pair them with the
 * wrong save, or none. The limits are for a file server with another clock. */
static struct metric_sink sink_of(const struct follow *follow, const struct file *file)
{
    const char *name = strrchr(file->path, '/');
    int64_t now_ms = clock_wall().ms;
    int64_t written_ms =
        file->seen.st_mtim.tv_sec * MS_PER_S + file->seen.st_mtim.tv_nsec / NS_PER_MS;
    written_ms = MAX_OF(written_ms, now_ms - LOOK_MS);
    return (struct metric_sink){ .names = follow->config.names,
                                 .points = follow->config.points,
                                 .time_ms = MIN_OF(written_ms, now_ms),
                                 .file = name != NULL ? name + 1 : file->path };
}

static struct metric_file *reader_of(const struct follow *follow,
                                     const struct file *file)
{
    struct metric_file *reader = metric_file_create(file->kind, file->prefix);
    if (file->fold != 0) {
        metric_file_of_fold(reader, follow->folds, file->fold);
    }
    return reader;
}

static void keep_tail(struct file *file, const char *bytes, size_t n)
{
    size_t kept = MIN_OF(n, TAIL_BYTES);
    file->tail_len = kept;
    memcpy(file->tail, bytes + n - kept, kept);
}

/* What was read last still stands where it was. */
static bool tail_stands(const struct file *file, int fd)
{
    char now[TAIL_BYTES];
    ssize_t n = pread(fd, now, file->tail_len, (off_t)(file->offset - file->tail_len));
    return n == (ssize_t)file->tail_len && memcmp(now, file->tail, file->tail_len) == 0;
}

/* What is there before the program starts is from the trial's earlier attempts. */
static bool is_resumed(const struct follow *follow)
{
    return follow->config.names->resumed;
}

static void read_again(const struct follow *follow, struct file *file)
{
    if (file->own || is_resumed(follow)) {
        metric_file_again(file->metrics);
    } else { /* what was known is somebody else's */
        metric_file_destroy(file->metrics);
        file->metrics = reader_of(follow, file);
    }
    file->offset = 0;
    file->tail_len = 0;
}

/* Reads up to `max` bytes; true: there may be more. */
static bool read_some(struct follow *follow, struct file *file, int fd, size_t max)
{
    char *buf = follow->follower->buf;
    struct metric_sink sink = sink_of(follow, file);
    for (size_t done = 0; done < max && !file->over;) {
        ssize_t n = pread(fd, buf, READ_BYTES, (off_t)file->offset);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return false;
        }
        if (!metric_file_feed(file->metrics, str_from_n(buf, (size_t)n), &sink)) {
            log_warn("metrics.file_damaged", "path=%s offset=%llu", file->path,
                     (unsigned long long)file->offset);
            file->over = true;
        }
        file->offset += (uint64_t)n;
        keep_tail(file, buf, (size_t)n);
        done += (size_t)n;
    }
    return !file->over;
}

static bool is_changed(const struct file *file, const struct stat *now)
{
    return now->st_ino != file->seen.st_ino || now->st_dev != file->seen.st_dev
           || now->st_size != file->seen.st_size
           || now->st_mtim.tv_sec != file->seen.st_mtim.tv_sec
           || now->st_mtim.tv_nsec != file->seen.st_mtim.tv_nsec;
}

/* Reads what is new in a file; true: there may be more. */
static bool file_look(struct follow *follow, struct file *file)
{
    struct stat now;
    if (file->over || stat(file->path, &now) != 0 || !S_ISREG(now.st_mode)) {
        return false;
    }
    if (!is_changed(file, &now) && file->offset >= (uint64_t)now.st_size) {
        if (!file->rested) {
            struct metric_sink sink = sink_of(follow, file);
            metric_file_rest(file->metrics, &sink);
            file->rested = true;
        }
        return false;
    }
    AUTO_FD int fd = open(file->path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    /* An earlier trial may have left just what this one writes. */
    bool same = !file->own && (uint64_t)now.st_size == file->offset;
    if ((uint64_t)now.st_size < file->offset || !tail_stands(file, fd) || same) {
        read_again(follow, file);
    }
    file->seen = now;
    file->rested = false;
    file->own = true;
    return read_some(follow, file, fd, READ_AT_ONCE);
}

/* Passes over what was there before the attempt. */
static void skip_old(struct follow *follow, struct file *file)
{
    AUTO_FD int fd = open(file->path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &file->seen) != 0 || !S_ISREG(file->seen.st_mode)) {
        return;
    }
    uint64_t size = (uint64_t)file->seen.st_size;
    metric_file_mute(file->metrics, true);
    size_t max = is_resumed(follow) ? RESUMED_BYTES : OLD_BYTES;
    IGNORE_ERR(read_some(follow, file, fd, max), "the rest is passed over");
    if (file->offset < size) {
        struct metric_sink sink = sink_of(follow, file);
        IGNORE_ERR(metric_file_feed(file->metrics, STR_LIT("\n"), &sink), "text");
        /* Without its tail, a longer file that replaces it would pass for appended. */
        ssize_t n = pread(fd, file->tail, TAIL_BYTES, (off_t)(size - TAIL_BYTES));
        file->offset = size;
        file->tail_len = n == TAIL_BYTES ? TAIL_BYTES : 0;
    }
    metric_file_mute(file->metrics, false);
}

/* ---- which files ------------------------------------------------------------------
 */

/* Both may find the same file. */
static bool sources_meet(const struct source *a, const struct source *b)
{
    return (a->kind == METRIC_FILE_EVENTS) == (b->kind == METRIC_FILE_EVENTS)
           && (strcmp(a->pattern, b->pattern) == 0
               || fnmatch(a->pattern, b->pattern, FNM_PATHNAME) == 0
               || fnmatch(b->pattern, a->pattern, FNM_PATHNAME) == 0);
}

static void look_for_others(struct follow *follow)
{
    for (size_t i = 0; i < follow->sources.len && !follow->joined; i++) {
        const struct source *source = &follow->sources.ptr[i];
        follow->joined = source->kind == METRIC_FILE_EVENTS
                         && !file_claim_is_alone(follow->claims, source->pattern);
    }
}

static void claims_end(struct follow *follow)
{
    file_claims_close(follow->claims);
    follow->claims = -1;
}

/* Whether another trial that runs now has the source too, here or at another agent. */
static bool is_shared(const struct follow *follow, const struct source *source)
{
    if (source->kind == METRIC_FILE_EVENTS && follow->joined) {
        return true;
    }
    LIST_FOREACH (node, &follow->follower->follows) {
        const struct follow *other = container_of(node, struct follow, node);
        for (size_t i = 0; i < other->sources.len; i++) {
            if (other != follow && !other->over
                && sources_meet(source, &other->sources.ptr[i])) {
                return true;
            }
        }
    }
    return false;
}

/* Whether the trial writes the event file. */
static bool is_own(struct follow *follow, const struct source *source, const char *path)
{
    uint64_t writer = event_writers_find(follow->follower->writers, path);
    if (writer != 0 || !is_shared(follow, source)) {
        return writer == 0 || writer == follow->number;
    }
    if (!follow->doubts) {
        follow->doubts = true;
        metric_names_remark(
            follow->config.names,
            mem_printf("'%s' is not read: other trials also write to '%s', so the file "
                       "cannot be attributed to one; put $WINNOW_TRIAL into the path",
                       path, source->text));
    }
    return false;
}

/* A file that is seen for the first time. What was there before the program started is
 * read only if it may still be written to, and not without end. */
static void file_add(struct follow *follow,
                     const struct source *source,
                     const char *path,
                     const char *prefix)
{
    bool events = source->kind == METRIC_FILE_EVENTS;
    if (map_str_has(&follow->seen, str_from(path))) {
        return;
    }
    map_str_set(&follow->seen, str_from(path), NULL);
    if (follow->begun ? events && !is_own(follow, source, path)
                      : events || follow->files.len >= OLD_FILES_MAX) {
        return;
    }
    if (follow->files.len >= METRIC_FILES_MAX) {
        if (follow->files_left++ == 0) {
            log_warn("metrics.too_many_files", "path=%s max=%d", path,
                     METRIC_FILES_MAX);
        }
        return;
    }
    struct file file = { .path = mem_strdup(path),
                         .kind = source->kind,
                         .prefix = mem_strdup(prefix),
                         .fold = fold_of_path(path, source->pattern) };
    file.metrics = reader_of(follow, &file);
    vec_push(&follow->files, file);
}

/* Whether a folder is named after the run in it: version_3 by Lightning, the time of
 * its beginning by PyTorch, or a choice of the space by its user. */
static bool is_run_name(const struct follow *follow, const char *folder)
{
    static const char head[] = "version_";
    size_t digits = 0;
    for (size_t i = 0; i < follow->choices.len; i++) {
        if (strstr(folder, follow->choices.ptr[i]) != NULL) {
            return true;
        }
    }
    for (const char *at = folder; *at != '\0'; at++) {
        digits += *at >= '0' && *at <= '9';
    }
    return digits >= TIME_DIGITS
           || (digits > 0 && strncmp(folder, head, sizeof head - 1) == 0
               && strlen(folder) == sizeof head - 1 + digits);
}

static void folder_add(struct follow *follow,
                       const struct source *source,
                       const char *path,
                       const char *prefix,
                       unsigned depth)
{
    struct folder folder = {
        source, mem_strdup(path), mem_strdup(prefix), depth, { 0 }
    };
    map_str_set(&follow->seen, str_from(path), NULL);
    vec_push(&follow->folders, folder);
}

/* What stands in a folder: an event file, or another folder. Those of earlier runs are
 * not looked into. */
static void entry_look(struct follow *follow, size_t at, const char *name)
{
    struct folder folder = follow->folders.ptr[at];
    AUTO_FREE char *path = fsx_path_join(folder.path, name);
    bool run = is_run_name(follow, name);
    if (strstr(name, "tfevents") != NULL) {
        file_add(follow, folder.source, path, folder.prefix);
    } else if (name[0] != '.' && folder.depth < DEPTH_MAX
               && follow->folders.len < FOLDERS_MAX
               && (follow->begun || !run || is_resumed(follow))
               && !map_str_has(&follow->seen, str_from(path)) && fsx_is_dir(path)) {
        AUTO_FREE char *prefix =
            mem_printf("%s%s%s", folder.prefix, run ? "" : name, run ? "" : "/");
        folder_add(follow, folder.source, path, prefix, folder.depth + 1);
    } else if (run && !follow->begun) {
        map_str_set(&follow->seen, str_from(path), NULL);
    }
}

/* Reads a folder if something has come into it. */
static void folder_look(struct follow *follow, size_t at)
{
    struct folder *folder = &follow->folders.ptr[at];
    struct stat now;
    if (stat(folder->path, &now) != 0
        || (now.st_mtim.tv_sec == folder->changed.tv_sec
            && now.st_mtim.tv_nsec == folder->changed.tv_nsec
            && clock_wall().ms / 1000 > now.st_mtim.tv_sec + CLOCK_TICK_S)) {
        return;
    }
    folder->changed = now.st_mtim;
    AUTO_DIR struct dir dir = dir_open(folder->path);
    while (dir_next(&dir)) {
        entry_look(follow, at, dir.name);
    }
}

/* A path, and when the file was written last. */
struct found {
    const char *path;
    struct timespec written;
};

/* The oldest first; of the same moment epoch_2 before epoch_10. */
static int by_age(const void *left, const void *right)
{
    const struct found *a = left;
    const struct found *b = right;
    if (a->written.tv_sec != b->written.tv_sec) {
        return a->written.tv_sec < b->written.tv_sec ? -1 : 1;
    }
    if (a->written.tv_nsec != b->written.tv_nsec) {
        return a->written.tv_nsec < b->written.tv_nsec ? -1 : 1;
    }
    size_t a_len = strlen(a->path);
    size_t b_len = strlen(b->path);
    return a_len != b_len ? (a_len < b_len ? -1 : 1) : strcmp(a->path, b->path);
}

/* New files in the order in which they were written: each may have an epoch. */
static void
add_by_age(struct follow *follow, const struct source *source, const glob_t *paths)
{
    AUTO_VEC VEC(struct found) files = {};
    for (size_t i = 0; i < paths->gl_pathc; i++) {
        struct stat now;
        const char *path = paths->gl_pathv[i];
        if (!map_str_has(&follow->seen, str_from(path)) && stat(path, &now) == 0) {
            vec_push(&files, ((struct found){ path, now.st_mtim }));
        }
    }
    if (files.len > 1) {
        qsort(files.ptr, files.len, sizeof *files.ptr, by_age);
    }
    for (size_t i = 0; i < files.len; i++) {
        size_t at = follow->begun ? i : files.len - 1 - i; /* not all old ones count */
        file_add(follow, source, files.ptr[at].path, "");
    }
}

static void source_search(struct follow *follow, const struct source *source)
{
    glob_t found = {};
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): unsafe with ~ and locales that change */
    if (glob(source->pattern, 0, NULL, &found) != 0) {
        found.gl_pathc = 0;
    }
    for (size_t i = 0; i < found.gl_pathc && source->kind == METRIC_FILE_EVENTS; i++) {
        const char *path = found.gl_pathv[i];
        if (!map_str_has(&follow->seen, str_from(path)) && fsx_is_dir(path)) {
            folder_add(follow, source, path, "", 0);
        }
    }
    add_by_age(follow, source, &found);
    globfree(&found);
}

static void files_search(struct follow *follow)
{
    for (size_t i = 0; i < follow->sources.len; i++) {
        source_search(follow, &follow->sources.ptr[i]);
    }
    for (size_t i = 0; i < follow->folders.len; i++) {
        folder_look(follow, i);
    }
}

/* ---- rounds -----------------------------------------------------------------------
 */

static struct metric_sink attempt_sink(const struct follow *follow)
{
    return (struct metric_sink){ .names = follow->config.names,
                                 .points = follow->config.points,
                                 .time_ms = clock_wall().ms };
}

/* True: there may be more. */
static bool follow_look(struct follow *follow)
{
    struct metric_sink sink = attempt_sink(follow);
    bool more = follow->wandb != NULL && wandb_source_poll(follow->wandb, &sink);
    look_for_others(follow);
    if (follow->looks++ % SEARCH_EVERY == 0 || follow->files.len == 0) {
        files_search(follow);
    }
    for (size_t i = 0; i < follow->files.len; i++) {
        more |= file_look(follow, &follow->files.ptr[i]);
    }
    files_first_release(sink.names, sink.time_ms, sink.points);
    return more;
}

static void tell(struct follow *follow)
{
    if (follow->config.points->items.len > 0 || follow->config.names->remarks.len > 0
        || follow->config.names->notes.len > 0 || follow->wandb != NULL) {
        follow->config.found(follow->config.ctx);
    }
}

/* Its last lines count, whether they ended or not. */
static void follow_end(struct follow *follow)
{
    struct metric_sink sink = attempt_sink(follow);
    for (size_t i = 0; i < follow->files.len; i++) {
        const struct file *file = &follow->files.ptr[i];
        if (!file->over && file->own) {
            struct metric_sink own = sink_of(follow, file);
            metric_file_end(file->metrics, &own);
        }
    }
    fold_curves_emit(follow->folds, &sink);
    if (follow->wandb != NULL) {
        wandb_source_end(follow->wandb, &sink);
    }
    struct line_scan scan = scan_begin(sink.names, sink.points, sink.time_ms);
    scan_finish(&scan);
    files_first_finish(&scan);
    tell(follow);
    follow->over = true;
    claims_end(follow);
    void (*done)(void *ctx) = follow->done;
    follow->done = NULL;
    done(follow->config.ctx); /* destroys it */
}

/* The first of the list, which goes to its end: what points set off may take others. */
static struct follow *next_in_turn(struct follower *follower)
{
    struct list_node *node = list_first(&follower->follows);
    ASSERT(node != NULL);
    list_remove(&follower->follows, node);
    list_add_tail(&follower->follows, node);
    return container_of(node, struct follow, node);
}

static void on_timer(uv_timer_t *timer)
{
    struct follower *follower = timer->data;
    bool more = false;
    for (size_t left = follower->len; left > 0 && follower->len > 0; left--) {
        struct follow *follow = next_in_turn(follower);
        if (follow->number == 0 && follow->done == NULL) {
            continue; /* without its pid, its event files would be taken for another's
                       */
        }
        bool rest = follow_look(follow);
        more |= rest;
        if (!rest && follow->done != NULL) {
            follow_end(follow);
        } else {
            tell(follow);
        }
    }
    if (follower->len > 0) {
        uv_timer_start(&follower->timer, on_timer, more ? 0 : LOOK_MS, 0);
    }
}

void follow_finish(struct follow *follow, void (*done)(void *ctx))
{
    follow->done = done;
    follow->looks = 0;
    if (follow_look(follow)) {
        tell(follow);
        uv_timer_start(&follow->follower->timer, on_timer, 0, 0);
    } else {
        follow_end(follow);
    }
}

/* ---- life -------------------------------------------------------------------------
 */

static void follow_free(struct follow *follow)
{
    claims_end(follow);
    for (size_t i = 0; i < follow->files.len; i++) {
        metric_file_destroy(follow->files.ptr[i].metrics);
        mem_free(follow->files.ptr[i].path);
        mem_free(follow->files.ptr[i].prefix);
    }
    for (size_t i = 0; i < follow->sources.len; i++) {
        mem_free(follow->sources.ptr[i].pattern);
    }
    for (size_t i = 0; i < follow->folders.len; i++) {
        mem_free(follow->folders.ptr[i].path);
        mem_free(follow->folders.ptr[i].prefix);
    }
    vec_destroy_all(&follow->choices, mem_free);
    vec_fini(&follow->folders);
    vec_fini(&follow->files);
    vec_fini(&follow->sources);
    fold_curves_destroy(follow->folds);
    wandb_source_destroy(follow->wandb);
    map_str_fini(&follow->seen);
    mem_free(follow);
}

static void add_choices(struct follow *follow)
{
    const struct space *space = follow->config.spec->space;
    for (size_t i = 0; i < space->len; i++) {
        for (size_t k = 0; k < space->params[i].items_len; k++) {
            const struct value *item = &space->params[i].items[k];
            if (item->kind == VALUE_STR && strlen(item->as.str) >= CHOICE_BYTES_MIN) {
                /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
                vec_push(&follow->choices, mem_strdup(item->as.str));
            }
        }
    }
}

static void add_sources(struct follow *follow)
{
    static const struct {
        enum metric_source_kind source;
        enum metric_file_kind file;
    } kinds[] = { { METRIC_FILE, METRIC_FILE_TEXT },
                  { METRIC_CSV, METRIC_FILE_TABLE },
                  { METRIC_TENSORBOARD, METRIC_FILE_EVENTS } };
    const struct sweep_spec *spec = follow->config.spec;
    for (size_t i = 0; i < spec->metrics_len; i++) {
        const char *text = spec->metrics[i].text;
        for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
            char *pattern = spec->metrics[i].kind == kinds[k].source
                                ? source_pattern(&follow->config, text)
                                : NULL;
            if (pattern != NULL) {
                struct source source = { kinds[k].file, text, pattern };
                vec_push(&follow->sources, source);
            }
        }
    }
}

enum err_code follow_begin(struct follower *follower,
                           const struct follow_config *config,
                           struct follow **follow_out,
                           struct err *err)
{
    struct wandb_source *wandb = NULL;
    if (wandb_source_is_used(config->spec)) {
        const char *tmp_dir = config->variable(config->ctx, STR_LIT("WINNOW_TMP"));
        enum err_code code = wandb_source_create(config->spec, tmp_dir, &wandb, err);
        if (code != ERR_OK) {
            return code;
        }
    }
    struct follow *follow = mem_alloc(sizeof *follow);
    follow->wandb = wandb;
    follow->follower = follower;
    follow->config = *config;
    add_sources(follow);
    follow->claims = follow->sources.len > 0 ? file_claims_open() : -1;
    const struct source *shared = NULL;
    for (size_t i = 0; i < follow->sources.len && shared == NULL; i++) {
        const struct source *source = &follow->sources.ptr[i];
        if (source->kind == METRIC_FILE_EVENTS) { /* told apart by their names */
            file_claim_join(follow->claims, source->pattern);
        } else if (is_shared(follow, source)
                   || !file_claim_take(follow->claims, source->pattern)) {
            shared = source;
        }
    }
    if (shared != NULL || (follow->sources.len == 0 && wandb == NULL)) {
        enum err_code code =
            shared == NULL
                ? ERR_OK
                : err_set(
                    err, ERR_AGAIN,
                    "trials run one after another, because all write their metrics to "
                    "'%s': put $WINNOW_TRIAL into that path, in both the sweep file "
                    "and the program, or set project: {copy: true}",
                    shared->text);
        follow_free(follow);
        return code;
    }
    look_for_others(follow);
    follow->folds = fold_curves_create();
    add_choices(follow);
    files_search(follow);
    for (size_t i = 0; i < follow->files.len; i++) {
        skip_old(follow, &follow->files.ptr[i]);
    }
    follow->begun = true;
    follower->len++;
    if (!uv_is_active((uv_handle_t *)&follower->timer)) {
        uv_timer_start(&follower->timer, on_timer, LOOK_MS, 0);
    }
    list_add_tail(&follower->follows, &follow->node);
    *follow_out = follow;
    return ERR_OK;
}

struct wandb_source *follow_wandb(const struct follow *follow)
{
    return follow != NULL ? follow->wandb : NULL;
}

void follow_set_pid(struct follow *follow, pid_t pid)
{
    follow->number = event_writers_add(follow->follower->writers, pid);
}

void follow_destroy(struct follow *follow)
{
    if (follow == NULL) {
        return;
    }
    list_remove(&follow->follower->follows, &follow->node);
    if (--follow->follower->len == 0) {
        uv_timer_stop(&follow->follower->timer);
    }
    follow_free(follow);
}

struct follower *follower_create(uv_loop_t *loop)
{
    struct follower *follower = mem_alloc(sizeof *follower);
    follower->buf = mem_alloc(READ_BYTES);
    follower->writers = event_writers_create();
    list_init(&follower->follows);
    uv_timer_init(loop, &follower->timer);
    follower->timer.data = follower;
    return follower;
}

static void on_closed(uv_handle_t *handle)
{
    struct follower *follower = handle->data;
    void (*closed)(void *) = follower->closed;
    void *ctx = follower->closed_ctx;
    mem_free(follower->buf);
    event_writers_destroy(follower->writers);
    mem_free(follower);
    closed(ctx);
}

void follower_close(struct follower *follower, void (*closed)(void *), void *ctx)
{
    follower->closed = closed;
    follower->closed_ctx = ctx;
    uv_close((uv_handle_t *)&follower->timer, on_closed);
}
