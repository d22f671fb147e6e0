/* SPDX-License-Identifier: Apache-2.0 */
/* shared_files.c – warns of files that several trials write. */
#include "agent/internal.h"

#include <fcntl.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/helper/writes.h"
#include "agent/prepare/code_use.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "core/spec/project_path.h"
#include "core/work_files.h"
#include "package/package.h"
#include "package/rules/file_rules.h"
#include "package/show.h"

static bool runs_optuna_script(const struct trial *trial)
{
    const struct command_template *command = trial->sweep->spec->command;
    bool found = false;
    for (size_t i = 0; i < command_words_len(command) && !found; i++) {
        found = strcmp(command_word(command, i), "winnow.optuna_runner") == 0;
    }
    return found;
}

static bool runs_alone(const struct trial *trial)
{
    return trial->sweep->spec->run.parallel == 1
           || (trial->agent->slots == 1 && trial->agent->job == NULL
               && trial->sweep->package.hex[0] == '\0');
}

/* The user chose that trials replace each other's files, as runs by hand do. */
static bool is_as_by_hand(const struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    return runs_alone(trial)
           && (spec->project.copying == PROJECT_COPYING_OFF
               || spec->keep_files.best == 0 || runs_optuna_script(trial));
}

/* Then agent/in_place.c sees all trials that it may overlap. */
static bool is_guarded(const struct trial *trial)
{
    return trial->in_place != nullptr && trial->agent->preparer.in_place;
}

static struct write_watch *watch_of(const struct trial *trial)
{
    return write_watch_of(&trial->agent->write_watches, trial->key.sweep);
}

static char *real_or_same(const char *path)
{
    char *real = NULL;
    return fsx_real_path(path, &real, NULL) == ERR_OK ? real : mem_strdup(path);
}

/* The project as its user knows it. A copy is made from a snapshot in the cache. */
static char *users_top(const struct trial *trial)
{
    return real_or_same(trial->project != NULL ? trial->sweep->root
                                               : trial->prepared->root);
}

/* ---- watching ---- */

void shared_files_begin(struct trial *trial)
{
    trial->watched = write_watch_trial_started(watch_of(trial), trial->since)
                     && trial->scratch != NULL;
    if (trial->watched) {
        write_log_begin(trial->scratch->dir);
    }
}

bool shared_files_end(struct trial *trial, struct trial_writes *writes)
{
    struct write_watch *watch = watch_of(trial);
    watch->ended += trial->watched;
    writes->shared.trial = run_of_number(trial->key.trial).trial;
    writes->created.trial = writes->shared.trial;
    /* Other attempts may have written nothing, or to the paths of their first run. */
    bool counts = trial->end.outcome == HELPER_OUTCOME_ENDED
                  && trial->end.exit_code == 0 && !trial->stopping
                  && run_of_number(trial->key.trial).run == 1;
    return (counts && write_watch_trial_finished(watch, writes)) || trial->watched;
}

void shared_files_list(const struct trial *trial, struct trial_manifest *manifest)
{
    AUTO_FREE char *project = users_top(trial);
    const struct write_scope scope = {
        project,
        { trial->agent->work_dir,
          trial->project != NULL ? work_copy_ancestors(trial->project)->top : NULL }
    };
    manifest_add_logged(manifest, trial->scratch->dir, &scope);
}

/* In its copy, where the user has no such file. */
static bool is_new_file(const struct trial *trial, const struct trial_file *file)
{
    AUTO_FREE char *users = fsx_path_join(trial->sweep->root, file->name);
    return file->place == PLACE_PROJECT && file->is_temporary && file->content != NULL
           && !file->is_link && !file->is_in_cache
           && !text_has_head(file->name, "..", '/') && !fsx_exists(users);
}

void shared_files_read(const struct trial *trial,
                       const struct trial_manifest *manifest,
                       struct trial_writes *writes)
{
    const struct prepared *prepared = trial->prepared;
    const char *shared =
        prepared->project.fd >= 0 ? prepared->left_out.directory : prepared->root;
    if (!is_as_by_hand(trial) && writes->scanned.is_scan && shared != NULL) {
        AUTO_FREE char *dir = real_or_same(shared);
        AUTO_FREE char *times =
            optuna_sweep_path(trial->sweep->spec, OPTUNA_CALLBACK_TIMES);
        AUTO_FREE char *checked =
            optuna_sweep_path(trial->sweep->spec, OPTUNA_CHECKED_FILES);
        write_scan_run(writes, dir, times, checked);
    }
    for (size_t i = 0; trial->watched && i < manifest->files.len
                       && !atomic_load(&trial->agent->hurry);
         i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        if (file->place == PLACE_OUTSIDE && file->change != FILE_UPDATED) {
            file_versions_add(&writes->shared, file->path, file->path);
        } else if (is_new_file(trial, file)) {
            file_versions_add(&writes->created, file->path, file->name);
        }
    }
}

/* ---- warnings; they go to the sweep, because an agent's log is rarely read ---- */

/* From the project's top, if it is in or beside that. */
static char *short_name(const char *real, const char *top)
{
    AUTO_FREE char *name = project_path_relative(top + 1, real + 1);
    bool is_near = !text_has_head(name, "../..", '/') && strchr(top + 1, '/') != NULL;
    return mem_strdup(is_near || text_has_head(real, top, '/') ? name : real);
}

/* A copy helps only if the program reaches the file from its working directory. */
static char *
remedy(const struct trial *trial, const char *name, const char *given, const char *top)
{
    const struct project *project = &trial->sweep->spec->project;
    bool is_copy = trial->project != NULL;
    AUTO_FREE char *start =
        real_or_same(is_copy ? work_copy_ancestors(trial->project)->end : top);
    bool follows = text_has_head(given, start, '/') && name[0] != '/';
    bool is_beside = text_has_head(name, "..", '/');
    if (runs_optuna_script(trial)) {
        return mem_strdup("put trial.number in its name, or pass --slots 1");
    }
    if (follows && is_beside && strstr(given, "/../") != NULL
        && strcmp(project->path, ".") == 0 && project->workdir == NULL) {
        return mem_printf(
            "set `project: {path: .., workdir: %s}`%s to give each trial its own",
            show_path(text_base_name(top)).text,
            is_copy ? "" : " and `keep_files: true`");
    }
    if (follows && !is_beside && is_copy) {
        return mem_strdup("add it to `project.writes` to give each trial its own");
    }
    if (follows && !is_beside) {
        return mem_printf("write to {artifacts}, or set `keep_files: true`%s to run "
                          "trials in copies of the project",
                          project->copying == PROJECT_COPYING_OFF
                              ? " and remove `project.copy`"
                              : "");
    }
    return mem_printf("put {trial} or {artifacts} in its path%s",
                      runs_alone(trial) ? "" : ", or set `run.parallel: 1`");
}

static void warn_of_collision(struct trial *trial,
                              const char *real,
                              const struct trial_manifest *manifest)
{
    AUTO_FREE char *top = users_top(trial);
    const struct trial_file *logged = manifest_find(manifest, PLACE_OUTSIDE, real);
    bool is_logged =
        logged != NULL || map_str_has(&watch_of(trial)->shared.by_name, str_from(real));
    /* The best trial's version is stored. But `artifacts` takes whichever is there. */
    if (is_guarded(trial) && is_logged && text_has_head(real, top, '/')
        && (trial->sweep->spec->artifacts_len == 0 || runs_alone(trial))) {
        return;
    }
    watch_of(trial)->has_reported = true;
    AUTO_FREE char *name = short_name(real, top);
    AUTO_FREE char *advice =
        remedy(trial, name, logged != NULL ? logged->name : real, top);
    AUTO_FREE char *text = mem_printf(
        "'%s' was overwritten by several trials, so it may not be the best trial's%s; "
        "%s",
        show_path(name).text,
        runs_alone(trial) || (is_guarded(trial) && is_logged)
            ? ""
            : ", and concurrent trials may read each other's",
        advice);
    trial_set_tag(trial, TAG_FILES_SHARED, text);
}

static void warn_of_repeat(struct trial *trial, const struct repeated_files *files)
{
    AUTO_FREE char *text = mem_printf(
        "several trials created the same '%s'%s (%.0f MB). If the program reuses such "
        "data, and it depends on no parameter, list it or its directory in "
        "`project.shared`",
        show_path(files->names[0]).text, files->len > 1 ? " and files beside it" : "",
        (double)files->size / 1e6);
    trial_set_tag(trial, TAG_FILES_REPEATED, text);
}

/* The cells of a matrix run at once, even if each has one trial at a time. A single
 * command's files are not stored, so its model may be lost. */
static void warn_of_other_sweep(struct trial *trial, const struct file_versions *shared)
{
    const char *real = write_watches_overlap(&trial->agent->write_watches,
                                             trial->key.sweep, shared, trial->since);
    struct write_watch *watch = watch_of(trial);
    if (real != NULL && !watch->has_reported && trial->agent->slots > 1
        && (!is_guarded(trial) || trial->sweep->spec->once)) {
        AUTO_FREE char *text = mem_printf(
            "'%s' was written by concurrent trials of different cells or sweeps, so "
            "they may have read each other's; write to {artifacts}, or pass --slots 1",
            show_path(real).text);
        watch->has_reported = true;
        trial_set_tag(trial, TAG_FILES_SHARED, text);
    }
}

void shared_files_report(struct trial *trial,
                         const struct trial_manifest *manifest,
                         struct trial_writes *writes)
{
    struct write_watch *watch = watch_of(trial);
    const char *collided =
        text_or(file_versions_collision(&writes->shared, &watch->shared),
                file_versions_collision(&writes->scanned, &watch->scanned));
    if (collided != NULL && !watch->has_reported && !is_as_by_hand(trial)) {
        warn_of_collision(trial, collided, manifest);
    }
    struct repeated_files repeated;
    bool repeats =
        !watch->has_reported_repeat
        && file_versions_repeated(&writes->created, &watch->created, &repeated);
    watch->has_reported_repeat |= repeats;
    file_versions_merge(&watch->shared, &writes->shared);
    file_versions_merge(&watch->created, &writes->created);
    file_versions_merge(&watch->scanned, &writes->scanned);
    warn_of_other_sweep(trial, &writes->shared);
    if (repeats) {
        warn_of_repeat(trial, &repeated);
    }
}

static bool
read_note(const struct trial *trial, const char *name, char real[PATH_BYTES_MAX + 1])
{
    AUTO_FREE char *note = mem_printf("%s%s", trial->scratch->dir, name);
    ssize_t len = readlink(note, real, PATH_BYTES_MAX);
    real[MAX_OF(len, 0)] = '\0';
    return len > 0;
}

void shared_files_check_copy(struct trial *trial)
{
    const char *too_large = work_copy_too_large(trial->project);
    if (too_large != NULL && trial->watched) {
        AUTO_FREE char *text = mem_printf(
            "'%s' has more than %d entries, so it is a link in the trials' copies: "
            "they share it, and os.walk and find skip it when they list its parent. If "
            "that is right, move it out of the project and link to it",
            show_path(too_large).text, DATASET_ENTRIES_MAX);
        trial_set_tag(trial, TAG_FILES_LINKED, text);
    }
    if (stamp_holds(AT_FDCWD, trial->scratch->dir, &trial->scratch->dir_stamp)) {
        return;
    }
    char real[PATH_BYTES_MAX + 1];
    struct stat status;
    if (read_note(trial, UPDATED_NOTE, real)
        && file_role_of(real, false) != ROLE_DATABASE && stat(real, &status) == 0
        && status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / NS_PER_MS
               >= trial->sweep->created_ms) {
        AUTO_FREE char *text = mem_printf(
            "a trial changed your file '%s' in place, and the other trials see that; "
            "add its path to project.writes to give each trial a copy",
            show_path(text_base_name(real)).text);
        trial_set_tag(trial, TAG_FILES_SHARED, text);
    }
    shared_files_report_backup(trial, work_copy_original(trial->project));
}

void shared_files_report_backup(struct trial *trial, const char *project)
{
    char real[PATH_BYTES_MAX + 1];
    if (read_note(trial, REPLACED_NOTE, real)) {
        AUTO_FREE char *text = mem_printf(
            "a trial replaced or removed your file '%s'%s; the earlier content of this "
            "and any other such file is kept below '%s" REPLACED_DIR "%s'",
            show_path(real).text,
            trial->project != NULL ? ", which is outside its working copy" : "",
            project, trial->sweep->sweep_id);
        trial_set_tag(trial, TAG_FILES_REPLACED, text);
    }
}
