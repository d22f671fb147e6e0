/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_source.c – finds and reads the files with an attempt's W&B records.
 *
 *   WINNOW_TMP/winnow-wandb/sitecustomize.py       wandb_hook.py
 *                           records                its copy of the records
 *                           wandb/RUN/run-ID.wandb W&B's own files, without the hook
 *
 * Everything is in the attempt's scratch directory, so concurrent trials never share a
 * file, and containers see it too. Both kinds of files only grow.
 *
 * Programs often print what they log, rounded and in either order. Whether a printed
 * name is also logged is known only when it is, or when the program exits; until then
 * its points wait here. */
#include "agent/follow/follow.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "core/entry.h"
#include "core/spec/results.h"

#define READ_BYTES ((size_t)16 * 1024)
/* Of one file in one poll, so that the agent's loop stays responsive. */
#define READS_MAX 16
/* More printed points are released early, to bound the memory. */
#define PRINTED_MAX 50000u

extern const unsigned char embedded_wandb_hook[];
extern const size_t embedded_wandb_hook_len;

struct record_file {
    char *path;
    struct wandb_file *reader;
    uint64_t offset;
    bool damaged;
};

struct wandb_source {
    const struct sweep_spec *spec;
    char *runs_dir;
    struct record_file hooked;
    VEC(struct record_file) runs; /* W&B's own */
    struct map_str runs_seen;     /* their directories */
    struct wandb_curves *curves;
    VEC(struct agent_point) printed;
    VEC(struct wandb_param) params; /* not taken yet */
    struct map_str param_values;    /* the newest value of each */
    struct wandb_outcome outcome;
    bool ended;
    bool outcome_taken;
};

static void on_config(void *ctx, const char *key, const char *value)
{
    struct wandb_source *source = ctx;
    AUTO_FREE char *name = mem_strdup(key);
    if (space_find(source->spec->space, name) < 0) { /* `a_b` for the parameter `a-b` */
        for (char *at = strchr(name, '_'); at != NULL; at = strchr(at, '_')) {
            *at = '-';
        }
    }
    const char *known = map_str_get(&source->param_values, str_from(name));
    if (space_find(source->spec->space, name) < 0
        || (known != NULL && strcmp(known, value) == 0)) {
        return;
    }
    mem_free(map_str_set(&source->param_values, str_from(name), mem_strdup(value)));
    struct wandb_param param = { mem_strdup(name),
                                 entry_value_mend(ENTRY_PARAM, str_from(value)) };
    vec_push(&source->params, param);
}

/* ---- files ---- */

/* Takes the path. */
static struct record_file
record_file_of(struct wandb_source *source, enum wandb_file_kind kind, char *path)
{
    return (struct record_file){ .path = path,
                                 .reader = wandb_file_create(kind, source->curves,
                                                             on_config, source) };
}

static void record_file_fini(struct record_file *file)
{
    wandb_file_destroy(file->reader);
    mem_free(file->path);
}

/* True: there may be more. */
static bool record_file_read(struct wandb_source *source,
                             struct record_file *file,
                             const struct metric_sink *sink)
{
    char bytes[READ_BYTES];
    AUTO_FD int fd = open(file->path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    for (int i = 0; i < READS_MAX && fd >= 0 && !file->damaged; i++) {
        ssize_t n = pread(fd, bytes, sizeof bytes, (off_t)file->offset);
        if (n <= 0) {
            return n < 0 && errno == EINTR;
        }
        file->offset += (uint64_t)n;
        file->damaged =
            !wandb_file_feed(file->reader, str_from_n(bytes, (size_t)n), sink);
        source->outcome.damaged |= file->damaged;
    }
    return fd >= 0 && !file->damaged;
}

static void add_run_file(struct wandb_source *source, const char *run_name)
{
    AUTO_FREE char *run_dir = fsx_path_join(source->runs_dir, run_name);
    AUTO_DIR struct dir dir = dir_open(run_dir);
    while (dir_next(&dir)) {
        if (str_ends(str_from(dir.name), STR_LIT(".wandb"))) {
            char *path = fsx_path_join(run_dir, dir.name);
            vec_push(&source->runs, record_file_of(source, WANDB_FILE_RUN, path));
            map_str_set(&source->runs_seen, str_from(run_name), NULL);
            return;
        }
    }
}

static int by_path(const void *left, const void *right)
{
    const struct record_file *a = left;
    const struct record_file *b = right;
    return strcmp(a->path, b->path);
}

/* The directories are named [offline-]run-TIME-ID; latest-run is a link to one. */
static void find_run_files(struct wandb_source *source)
{
    size_t known = source->runs.len;
    AUTO_DIR struct dir dir = dir_open(source->runs_dir);
    while (dir_next(&dir) && source->runs.len < METRIC_FILES_MAX) {
        if (strstr(dir.name, "run-") != NULL
            && !map_str_has(&source->runs_seen, str_from(dir.name))) {
            add_run_file(source, dir.name);
        }
    }
    if (source->runs.len > known) {
        qsort(source->runs.ptr + known, source->runs.len - known,
              sizeof *source->runs.ptr, by_path);
    }
}

bool wandb_source_poll(struct wandb_source *source, const struct metric_sink *sink)
{
    bool more = record_file_read(source, &source->hooked, sink);
    source->outcome.buffered = false;
    if (source->hooked.offset == 0) {
        find_run_files(source);
        source->outcome.buffered = source->runs.len > 0;
        for (size_t i = 0; i < source->runs.len && !more; i++) {
            more = record_file_read(source, &source->runs.ptr[i], sink);
        }
    }
    return more;
}

bool wandb_source_has_run(struct wandb_source *source)
{
    source->outcome.has_run = source->outcome.has_run || fsx_exists(source->hooked.path)
                              || fsx_exists(source->runs_dir);
    return source->outcome.has_run;
}

/* ---- printed points ---- */

static void release_printed(struct wandb_source *source, struct metric_points *points)
{
    const struct sweep_spec *spec = source->spec;
    size_t of_pruner = 0;
    for (size_t i = 0; i < source->printed.len; i++) {
        struct agent_point point = source->printed.ptr[i];
        if (!wandb_curves_has(source->curves, point.name)) {
            vec_push(&points->items, point);
            of_pruner += strcmp(point.name, spec->stop_metric) == 0;
        }
    }
    vec_reset(&source->printed);
    if (of_pruner > 1 && sweep_spec_stops(spec)) {
        source->outcome.only_printed = spec->stop_metric;
    }
}

bool wandb_source_is_holding(struct wandb_source *source)
{
    return !source->ended && wandb_source_has_run(source);
}

void wandb_source_hold_printed(struct wandb_source *source,
                               struct metric_points *points)
{
    if (points->items.len == 0 || !wandb_source_is_holding(source)) {
        return;
    }
    for (size_t i = 0; i < points->items.len; i++) {
        if (!wandb_curves_has(source->curves, points->items.ptr[i].name)) {
            vec_push(&source->printed, points->items.ptr[i]);
        }
    }
    vec_reset(&points->items);
    if (source->printed.len > PRINTED_MAX) {
        release_printed(source, points);
    }
}

/* ---- results ---- */

bool wandb_source_has_results(const struct wandb_source *source)
{
    const struct sweep_spec *spec = source->spec;
    for (size_t i = 0; i < results_len(spec); i++) {
        if (!wandb_curves_has(source->curves, results_at(spec, i)->metric)) {
            return false;
        }
    }
    return wandb_curves_has(source->curves, spec->stop_metric);
}

void wandb_source_end(struct wandb_source *source, const struct metric_sink *sink)
{
    const struct sweep_spec *spec = source->spec;
    wandb_curves_end(source->curves, sink);
    release_printed(source, sink->points);
    for (size_t i = 0; i < results_len(spec); i++) {
        const char *metric = results_at(spec, i)->metric;
        if (wandb_curves_has_several_runs(source->curves, metric)) {
            source->outcome.of_several_runs = metric;
        }
        if (wandb_curves_went_back(source->curves, metric)) {
            source->outcome.went_back = metric;
        }
    }
    source->outcome.failed = wandb_file_has_failed_run(source->hooked.reader);
    for (size_t i = 0; i < source->runs.len; i++) {
        source->outcome.failed |= wandb_file_has_failed_run(source->runs.ptr[i].reader);
    }
    source->outcome.has_run = wandb_source_has_run(source);
    source->ended = true;
}

bool wandb_source_take_param(struct wandb_source *source, struct wandb_param *param_out)
{
    if (source->params.len == 0) {
        return false;
    }
    *param_out = source->params.ptr[0];
    vec_remove_at(&source->params, 0);
    return true;
}

bool wandb_source_take_outcome(struct wandb_source *source,
                               struct wandb_outcome *outcome_out)
{
    if (!source->ended || source->outcome_taken) {
        return false;
    }
    source->outcome_taken = true;
    *outcome_out = source->outcome;
    return true;
}

/* ---- creation and destruction ---- */

bool wandb_source_is_used(const struct sweep_spec *spec)
{
    for (size_t i = 0; i < spec->metrics_len; i++) {
        if (spec->metrics[i].kind == METRIC_WANDB) {
            return true;
        }
    }
    return false;
}

static enum err_code install_hook(const char *dir, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(dir, "sitecustomize.py");
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot write '%s'", path);
    }
    code = fsx_write_all(fd, embedded_wandb_hook, embedded_wandb_hook_len, err);
    return code == ERR_OK ? ERR_OK : err_wrap(err, "'%s'", path);
}

enum err_code wandb_source_create(const struct sweep_spec *spec,
                                  const char *tmp_dir,
                                  struct wandb_source **source_out,
                                  struct err *err)
{
    AUTO_FREE char *dir = fsx_path_join(tmp_dir, WANDB_SOURCE_DIR);
    enum err_code code = install_hook(dir, err);
    if (code != ERR_OK) {
        return code;
    }
    struct wandb_source *source = mem_alloc(sizeof *source);
    source->spec = spec;
    source->runs_dir = fsx_path_join(dir, "wandb");
    source->curves = wandb_curves_create();
    source->hooked =
        record_file_of(source, WANDB_FILE_HOOK, fsx_path_join(dir, "records"));
    *source_out = source;
    return ERR_OK;
}

void wandb_source_destroy(struct wandb_source *source)
{
    if (source == NULL) {
        return;
    }
    for (size_t i = 0; i < source->params.len; i++) {
        mem_free(source->params.ptr[i].name);
        mem_free(source->params.ptr[i].value);
    }
    vec_fini(&source->params);
    map_str_destroy_all(&source->param_values, mem_free);
    vec_fini(&source->printed);
    vec_fini_all(&source->runs, record_file_fini);
    map_str_fini(&source->runs_seen);
    record_file_fini(&source->hooked);
    wandb_curves_destroy(source->curves);
    mem_free(source->runs_dir);
    mem_free(source);
}
