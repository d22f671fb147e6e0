/* SPDX-License-Identifier: Apache-2.0 */
/* in_place.c – compares the write logs of trials that overlap in the user's directory.
 *
 * Logs are read on the loop's thread, so each trial is either running and has its log,
 * or has ended and given its paths to those that still run. No directory is searched.
 */
#include "agent/in_place.h"

#include <math.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/capture.h"
#include "agent/helper/writes.h"
#include "agent/internal.h"
#include "base/glob.h"
#include "base/sys/fsx.h"
#include "core/cause.h"
#include "core/spec/project_path.h"
#include "core/spec/results.h"
#include "core/work_files.h"
#include "package/show.h"

#define PATHS_MAX 100000
/* A trial that writes more has unpacked a dataset. */
#define STORED_FILES_MAX 1000
/* Running alone does not help against the trials of another sweep. */
#define DOUBTS_MAX 3

struct in_place_trial {
    char *root;
    struct reducer objective;
    struct map_str of_ended; /* path → its modification time when that trial ended */
    struct trial_manifest own; /* the files to store */
    char *edited;              /* code that it has read after an edit */
    bool has_ended, has_log, has_reported;
};

struct in_place_sweep *in_place_sweep_of(const struct trial *trial)
{
    struct map_u64 *sweeps = &trial->agent->in_place.sweeps;
    struct in_place_sweep *sweep = map_u64_get(sweeps, trial->key.sweep);
    if (sweep == nullptr) {
        sweep = mem_alloc(sizeof *sweep);
        sweep->best = sweep->best_training = (double)NAN;
        map_u64_set(sweeps, trial->key.sweep, sweep);
    }
    return sweep;
}

void in_place_fini(struct in_place *state)
{
    void *item = nullptr;
    for (size_t at = 0; map_u64_next(&state->sweeps, &at, nullptr, &item);) {
        struct in_place_sweep *sweep = item;
        map_u64_destroy_all(&sweep->doubts, mem_free);
        map_u64_fini(&sweep->refused);
        json_decref(sweep->code);
        mem_free(sweep->root);
        mem_free(sweep->package);
        mem_free(sweep);
    }
    map_u64_fini(&state->sweeps);
    map_str_fini(&state->contested);
    map_str_fini(&state->generated);
}

/* `winnow optuna` checks its script's files itself, and a test run has an observer. */
const char *in_place_open(struct trial *trial)
{
    char *root = nullptr;
    if (trial->project != nullptr || trial->sweep->spec->of_optuna
        || trial->agent->observer != nullptr
        || fsx_real_path(trial->prepared->root, &root, nullptr) != ERR_OK) {
        return nullptr;
    }
    trial->in_place = mem_alloc(sizeof *trial->in_place);
    trial->in_place->root = root;
    return root;
}

void in_place_close(struct trial *trial)
{
    struct in_place_trial *self = mem_take(&trial->in_place);
    if (self == nullptr) {
        return;
    }
    if (self->has_log || !self->has_ended) {
        AUTO_FREE char *log = mem_printf("%s" WRITES_SUFFIX, trial->scratch->dir);
        unlink(log);
    }
    map_str_destroy_all(&self->of_ended, mem_free);
    trial_manifest_fini(&self->own);
    mem_free(self->edited);
    mem_free(self->root);
    mem_free(self);
}

/* Only up to the first report. Later, a program reads its source to show a warning. */
static void check_code_read(const struct trial *trial)
{
    struct in_place_trial *self = trial->in_place;
    CLEANUP(logged_paths_fini) struct logged_paths own = {};
    if (self->has_reported) {
        return;
    }
    self->has_reported = true;
    write_log_read(trial->scratch->dir, self->root, &own);
    const char *path = nullptr;
    for (size_t at = 0;
         self->edited == nullptr && map_str_next(&own.read, &at, &path, nullptr);) {
        const char *name =
            text_has_head(path, self->root, '/') ? path + strlen(self->root) + 1 : "";
        self->edited =
            code_was_edited(trial, name) ? mem_strdup(show_path(name).text) : nullptr;
    }
}

void in_place_note_points(struct trial *trial, const struct agent_ev_points *points)
{
    for (size_t i = 0;
         trial != nullptr && trial->in_place != nullptr && i < points->len; i++) {
        const struct agent_point *point = &points->points[i];
        if (strcmp(point->name, text_or(trial->sweep->spec->objective.metric, ""))
            == 0) {
            check_code_read(trial);
            reducer_add(
                &trial->in_place->objective,
                (struct report_point){ point->step, point->time_ms, point->value });
        }
    }
}

/* ---- other trials ---- */

static struct trial *next_running(const struct agent *agent, size_t *at)
{
    for (void *item = nullptr; map_u64_next(&agent->trials, at, nullptr, &item);) {
        struct trial *trial = item;
        if (trial->in_place != nullptr && !trial->in_place->has_ended
            && trial->since.tv_sec > 0) {
            return trial;
        }
    }
    return nullptr;
}

static struct logged_paths paths_of_running(const struct agent *agent)
{
    struct logged_paths paths = {};
    size_t at = 0;
    for (const struct trial *other; (other = next_running(agent, &at)) != nullptr;) {
        write_log_read(other->scratch->dir, other->in_place->root, &paths);
    }
    return paths;
}

bool in_place_is_generated(const struct trial *trial, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(trial->sweep->root, name);
    AUTO_FREE char *real = nullptr;
    CLEANUP(logged_paths_fini)
    struct logged_paths paths = paths_of_running(trial->agent);
    return fsx_real_path(path, &real, nullptr) == ERR_OK
           && (map_str_has(&trial->agent->in_place.generated, str_from(real))
               || map_str_has(&paths.written, str_from(real)));
}

static int64_t modified_ns(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 ? timespec_ns(status.st_mtim) : 0;
}

static void announce_write(struct agent *agent, const char *path)
{
    if (code_edit_counts(path) && map_str_len(&agent->in_place.generated) < PATHS_MAX) {
        map_str_set(&agent->in_place.generated, str_from(path), nullptr);
    }
    size_t at = 0;
    int64_t ns = -1;
    for (const struct trial *other; (other = next_running(agent, &at)) != nullptr;) {
        struct map_str *paths = &other->in_place->of_ended;
        ns = ns < 0 ? modified_ns(path) : ns;
        if (map_str_len(paths) < PATHS_MAX) {
            mem_free(map_str_set(paths, str_from(path), mem_dup(&ns, sizeof ns)));
        }
    }
}

/* ---- results in doubt ---- */

static struct shown shown_name(const struct in_place_trial *self, const char *path)
{
    return show_path(
        text_has_head(path, self->root, '/') ? path + strlen(self->root) + 1 : path);
}

static bool is_written_by_other(const struct trial *trial,
                                const struct logged_paths *running,
                                const char *path)
{
    return map_str_has(&running->written, str_from(path))
           || map_str_has(&trial->in_place->of_ended, str_from(path));
}

/* One of the files that an overlapping trial wrote, and that this one read back, or
 * read before it was complete; NULL: none. */
static const char *find_contested(const struct trial *trial,
                                  const struct logged_paths *own,
                                  const struct logged_paths *running)
{
    const char *found = nullptr;
    const char *path = nullptr;
    for (size_t at = 0; map_str_next(&own->read_back, &at, &path, nullptr);) {
        if (is_written_by_other(trial, running, path)) {
            map_str_set(&trial->agent->in_place.contested, str_from(path), nullptr);
            found = path;
        }
    }
    void *size = nullptr;
    for (size_t at = 0; map_str_next(&own->read, &at, &path, &size);) {
        struct stat status;
        if (!map_str_has(&own->written, str_from(path))
            && is_written_by_other(trial, running, path) && stat(path, &status) == 0
            && status.st_size > *(const int64_t *)size) {
            found = path;
        }
    }
    return found;
}

static void doubt_result(struct trial *trial, const char *path)
{
    struct map_u64 *doubts = &in_place_sweep_of(trial)->doubts;
    if (!map_u64_has(doubts, trial->key.trial)) {
        map_u64_set(doubts, trial->key.trial, mem_alloc(sizeof(unsigned)));
    }
    unsigned *count = map_u64_get(doubts, trial->key.trial);
    struct shown name = shown_name(trial->in_place, path);
    if (++*count <= DOUBTS_MAX) {
        trial->restart =
            mem_printf("read '%s', %s, %s", name.text, cause_text(CAUSE_READ_BACK),
                       cause_text(CAUSE_DISCARDED));
        return;
    }
    AUTO_FREE char *text =
        mem_printf("trials read back '%s', which those of another sweep write too; set "
                   "`keep_files: true`, or run one sweep at a time",
                   name.text);
    trial_set_tag(trial, TAG_FILES_SHARED, text);
}

/* ---- the files of the best trial ---- */

/* With constraints or several objectives, only the coordinator can tell. */
static bool may_be_best(const struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    struct in_place_sweep *sweep = in_place_sweep_of(trial);
    double value = reducer_value(&trial->in_place->objective,
                                 objective_reads(&spec->objective), nullptr);
    bool has_result = trial->stopping
                          ? trial->is_pruned && objective_keeps_best(&spec->objective)
                          : trial->end.exit_code == 0 && trial->end.signal == 0;
    double *best =
        metric_names_phase(trial->names, spec->objective.metric) == DATA_PHASE_TRAIN
            ? &sweep->best_training
            : &sweep->best;
    bool is_best = has_result && trial->restart == nullptr && isfinite(value)
                   && (results_len(spec) > 1 || isnan(*best)
                       || objective_better(&spec->objective, value, *best));
    *best = is_best ? value : *best;
    return is_best;
}

static bool is_named_artifact(const struct sweep_spec *spec, const char *name)
{
    const char *path = project_path_from_workdir(spec->project.workdir, name);
    bool found = false;
    for (size_t i = 0; path != nullptr && i < spec->artifacts_len && !found; i++) {
        found = glob_match(str_from(spec->artifacts[i].path), str_from(path));
    }
    return found;
}

static void list_own_files(const struct trial *trial, const struct logged_paths *own)
{
    struct in_place_trial *self = trial->in_place;
    const char *path = nullptr;
    for (size_t at = 0; self->own.files.len <= STORED_FILES_MAX
                        && map_str_next(&own->written, &at, &path, nullptr);) {
        const char *name = text_has_head(path, self->root, '/')
                               ? path + strlen(self->root) + 1
                               : nullptr;
        if (name != nullptr && !is_named_artifact(trial->sweep->spec, name)
            && fsx_exists(path) && !fsx_is_dir(path)) {
            manifest_add_entry(&self->own,
                               (struct file_search){ PLACE_PROJECT, FILE_REPLACED, path,
                                                     name, .root = self->root });
        }
    }
}

/* A log does not show whether a running trial wrote before or after this one. */
static bool can_store(const struct trial *trial, const struct logged_paths *running)
{
    const struct in_place_trial *self = trial->in_place;
    uint64_t bytes = 0;
    bool is_own = self->own.files.len <= STORED_FILES_MAX;
    for (size_t i = 0; i < self->own.files.len && is_own; i++) {
        const struct trial_file *file = self->own.files.ptr[i];
        const int64_t *theirs = map_str_get(&self->of_ended, str_from(file->path));
        is_own = !map_str_has(&running->written, str_from(file->path))
                 && (theirs == nullptr || *theirs != file->modified_ns);
        bytes += file->size;
    }
    return is_own && bytes <= trial->sweep->spec->keep_files.bytes;
}

void in_place_take(const struct trial *trial,
                   struct capture *capture,
                   struct kept_files *kept)
{
    const struct trial_manifest *own = &trial->in_place->own;
    size_t len = capture->files.len;
    kept->planned += capture_manifest(capture, own, trial->sweep->spec).planned;
    for (size_t i = 0; i < own->files.len; i++) {
        if (modified_ns(own->files.ptr[i]->path) != own->files.ptr[i]->modified_ns) {
            capture_truncate(capture, len); /* another trial was faster */
        }
    }
}

bool in_place_end(struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    struct in_place_trial *self = trial->in_place;
    CLEANUP(logged_paths_fini) struct logged_paths own = {};
    self->has_ended = true;
    self->has_log = write_log_read(trial->scratch->dir, self->root, &own);
    if (self->has_log) {
        shared_files_report_backup(trial, self->root);
        check_code_read(trial);
    }
    if (self->edited != nullptr && !trial->stopping && trial->restart == nullptr) {
        trial->restart =
            mem_printf("'%s' %s, and a trial read it, %s", self->edited,
                       cause_text(CAUSE_CODE_EDITED), cause_text(CAUSE_DISCARDED));
    }
    if (map_str_len(&own.written) + map_str_len(&own.read) == 0) {
        return false;
    }
    /* Other agents may share the directory unseen, so a file might be their trial's. */
    bool keeps = trial->agent->preparer.in_place && spec->keep_files.best > 0
                 && !spec->once && !spec->no_objective
                 && run_of_number(trial->key.trial).run == 1;
    if (keeps) {
        list_own_files(trial, &own); /* first, so that any later write is in a log */
    }
    CLEANUP(logged_paths_fini)
    struct logged_paths running = paths_of_running(trial->agent);
    const char *doubted = find_contested(trial, &own, &running);
    if (doubted != nullptr && !trial->stopping && trial->restart == nullptr) {
        doubt_result(trial, doubted);
    }
    const char *path = nullptr;
    const char *rewritten = nullptr;
    for (size_t at = 0; map_str_next(&own.written, &at, &path, nullptr);) {
        announce_write(trial->agent, path);
        bool is_contested =
            map_str_has(&trial->agent->in_place.contested, str_from(path));
        rewritten = is_contested ? path : rewritten;
    }
    if (rewritten != nullptr && doubted == nullptr) {
        trial_set_tag(trial, TAG_FILES_REWRITTEN, shown_name(self, rewritten).text);
    }
    bool stores =
        self->own.files.len > 0 && may_be_best(trial) && can_store(trial, &running);
    if (self->own.files.len > 0 && !stores) {
        AUTO_FREE char *count = mem_printf("%zu", self->own.files.len);
        trial_set_tag(trial, TAG_FILES_WRITTEN, count);
    }
    return stores;
}
