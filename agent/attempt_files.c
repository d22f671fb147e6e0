/* SPDX-License-Identifier: Apache-2.0 */
/* attempt_files.c – lists an attempt's changes once, for all features that need them.
 */
#include "agent/internal.h"

#include "agent/agent_internal.h"
#include "agent/capture.h"
#include "agent/helper/protocol.h"
#include "agent/observer.h"
#include "agent/saves/engine/classify.h"
#include "base/sys/fsx.h"
#include "core/cause.h"
#include "core/output_names.h"
#include "core/promote.h"
#include "core/spec/results.h"
#include "core/spec/spec_config.h"
#include "core/work_files.h"

/* The longest wait for the clock that dates files: it may have been set back. */
#define SETTLE_MS_MAX 100
/* For an observed trial in the user's directory. A larger directory holds data. */
#define OBSERVED_SIBLINGS_MAX 5000u

struct attempt_files {
    struct trial *trial;
    bool is_complete; /* a full disk may have truncated its files */
    bool keeps_project, keeps_in_place, checks_code, will_resume;
    char *checkpoint; /* the directory, if it is kept; else NULL */
    struct trial_manifest manifest;
    struct trial_writes writes;
    struct kept_files kept;
    json_t *pins; /* of the declared outputs; NULL: they were not taken */
    struct err outputs_err;
};

/* ---- before the start ---- */

/* Files are dated by this clock, which lags behind the other up to some ticks, or by
 * the other one, if somebody had looked at their date. */
static struct timespec file_clock(void)
{
    struct timespec now = {};
    IGNORE_ERR(clock_gettime(CLOCK_REALTIME_COARSE, &now), "the clock is there");
    return now;
}

void attempt_files_settle(struct trial *trial)
{
    static const struct timespec pause = { .tv_nsec = NS_PER_MS };
    if (trial->copy_err.code == ERR_OK) {
        IGNORE_ERR(declared_outputs_clear(trial, &trial->copy_err),
                   "it fails the start on the loop's thread");
    }
    /* A copy has stamps, but they do not outlast this process. */
    bool needs_times = trial->project != NULL ? trial->resume != NULL
                                              : trial->sweep->spec->artifacts_len > 0;
    struct timespec from = {};
    IGNORE_ERR(clock_gettime(CLOCK_REALTIME, &from), "the clock is there");
    for (int i = 0;
         needs_times && i < SETTLE_MS_MAX && !timespec_is_before(from, file_clock());
         i++) {
        IGNORE_ERR(nanosleep(&pause, NULL), "asked again");
    }
}

static struct trial_directories directories_of(const struct trial *trial)
{
    const struct work_copy *copy = trial->project;
    return (struct trial_directories){
        .work = trial->launch.work_dir,
        .scratch = trial->scratch->dir,
        .checkpoint = trial->checkpoint_dir,
        .top = copy != NULL ? work_copy_dir(copy) : trial->prepared->root,
        .original = text_or(work_copy_original(copy), trial->prepared->root),
        .run_id = trial->run_id.hex,
        .since = trial->since,
    };
}

void attempt_files_begin(struct trial *trial)
{
    const struct trial_observer *observer = trial->agent->observer;
    if (observer != NULL) {
        const struct trial_directories directories = directories_of(trial);
        observer->starting(observer->ctx, &directories);
    }
    trial->since = file_clock();
    shared_files_begin(trial);
    if (trial->resume != NULL && trial->project == NULL
        && trial->sweep->spec->artifacts_len > 0) {
        recovery_mark(trial);
    }
}

/* ---- the manifest ---- */

static void list_project(struct attempt_files *files)
{
    const struct trial *trial = files->trial;
    struct trial_manifest *manifest = &files->manifest;
    if (trial->project == NULL && trial->agent->observer != NULL) {
        manifest_add_tree(manifest, (struct file_search){
                                        PLACE_PROJECT, FILE_REPLACED,
                                        trial->prepared->root, .since = trial->since,
                                        .siblings_max = OBSERVED_SIBLINGS_MAX });
    }
    if (trial->project == NULL) {
        manifest_add_matches(manifest, trial->launch.work_dir, trial->since);
    } else if (files->keeps_project || files->checks_code || trial->watched
               || manifest->patterns.len > 0) {
        work_copy_list_changes(trial->project, manifest);
    }
    manifest_add_models(manifest, trial->launch.work_dir);
}

static void list_changes(struct attempt_files *files)
{
    const struct trial *trial = files->trial;
    const struct sweep_spec *spec = trial->sweep->spec;
    struct trial_manifest *manifest = &files->manifest;
    manifest->workdir = spec->project.workdir;
    for (size_t i = 0; i < spec->artifacts_len; i++) {
        vec_push(&manifest->patterns, spec->artifacts[i].path);
    }
    if (trial->resume != NULL || scratch_has_artifacts(trial->scratch)) {
        manifest_add_tree(manifest, (struct file_search){ PLACE_ARTIFACTS, FILE_CREATED,
                                                          trial_artifacts_dir(trial),
                                                          .is_temporary = true });
    }
    list_project(files);
    if (files->checkpoint != NULL) {
        manifest_add_tree(manifest,
                          (struct file_search){ PLACE_CHECKPOINT, FILE_CREATED,
                                                .dir = files->checkpoint });
    }
    if (trial->watched) {
        shared_files_list(trial, manifest);
    }
}

/* An interrupted or failed trial still has its directory. */
static bool keeps_checkpoint(const struct trial *trial)
{
    const struct helper_news *end = &trial->end;
    const struct sweep_spec *spec = trial->sweep->spec;
    if (!trial->sweep->keeps_checkpoints) {
        return false;
    }
    if (spec->population != NULL
        && (trial->is_pruned || (trial->stopping && !trial->agent->leaving))) {
        return true; /* copies start from it, and it may be the best member */
    }
    bool stopped =
        trial->stopping
        && (end->term_sent || end->kill_sent || end->signalled || trial->told);
    /* A resumed trial that is pruned beyond its last step counts as finished. */
    bool may_win = objective_keeps_best(&spec->objective)
                   || (trial->curve.continues && trial->is_pruned && trial->is_paused
                       && promoting_rule(&spec->stop) == NULL);
    return stopped ? !trial->agent->leaving && may_win
                   : end->outcome == HELPER_OUTCOME_ENDED && end->exit_code == 0
                         && end->signal == 0;
}

/* Its files are stored when it is over. */
static bool will_resume(const struct trial *trial)
{
    const struct helper_news *end = &trial->end;
    return trial->resume != NULL && !trial->is_pruned
           && (end->signalled
               || (trial->agent->leaving && (end->term_sent || end->kill_sent)));
}

struct attempt_files *attempt_files_create(struct trial *trial)
{
    const struct trial_observer *observer = trial->agent->observer;
    if (trial->scratch == NULL) {
        return NULL;
    }
    if (work_copy_original(trial->project) != NULL) {
        shared_files_check_copy(trial);
    }
    if (trial->resume != NULL) {
        trial_resume_exited(trial);
    }
    /* An observed trial is a test run, whose home is discarded. */
    struct attempt_files files = {
        .trial = trial,
        .is_complete = !trial->no_space,
        .keeps_project = observer == NULL && trial->project != NULL
                         && trial->sweep->keeps_work_files && !will_resume(trial),
        .will_resume = will_resume(trial),
        .keeps_in_place = trial->in_place != nullptr && in_place_end(trial),
        .checks_code = trial->code.needs_check,
    };
    if (observer == NULL && keeps_checkpoint(trial)) {
        files.checkpoint =
            fsx_path_join(trial->scratch->dir,
                          text_or(trial->checkpoint_dir, SCRATCH_CHECKPOINT_NAME));
    } else if (observer != NULL) { /* on the loop's thread */
        struct trial_directories directories = directories_of(trial);
        directories.manifest = &files.manifest;
        list_changes(&files);
        observer->exited(observer->ctx, &directories);
    }
    bool is_needed =
        (files.is_complete && shared_files_end(trial, &files.writes))
        || observer != NULL || trial->resume != NULL || files.checks_code
        || files.keeps_in_place || files.checkpoint != NULL
        || scratch_has_artifacts(trial->scratch)
        || trial->sweep->spec->artifacts_len > 0
        || (files.keeps_project && !work_copy_is_plainly_unchanged(trial->project));
    return is_needed ? mem_dup(&files, sizeof files) : NULL;
}

/* ---- its readers ---- */

/* The program may resume from there by itself. */
static bool has_model_outside(const struct trial_manifest *manifest)
{
    bool found = false;
    for (size_t i = 0; i < manifest->files.len && !found; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        found = file->place == PLACE_OUTSIDE && file->change != FILE_REMOVED
                && path_is_model(file->path);
    }
    return found;
}

static void take_files(struct attempt_files *files, struct capture *capture)
{
    struct trial *trial = files->trial;
    const struct sweep_spec *spec = trial->sweep->spec;
    const struct helper_news *end = &trial->end;
    if (trial->agent->observer == NULL) {
        list_changes(files);
    }
    if (trial->resume != NULL) {
        trial_resume_protect(trial, files->checkpoint != nullptr, &files->manifest);
    }
    trial->has_saved |= has_model_outside(&files->manifest);
    if (files->checks_code) {
        trial_code_check(&trial->code, &files->manifest, trial->project,
                         end->exit_code == 0 && !end->signalled);
    }
    if (!files->is_complete) {
        return;
    }
    shared_files_read(trial, &files->manifest, &files->writes);
    /* They come first, so that other files cannot use up the space that they need. */
    if (spec->outputs_len > 0 && end->exit_code == 0
        && end->outcome == HELPER_OUTCOME_ENDED) {
        files->pins = json_array();
        IGNORE_ERR(
            declared_outputs_take(trial, capture, files->pins, &files->outputs_err),
            "it fails the attempt on the loop's thread");
    }
    files->kept =
        capture_manifest(capture, &files->manifest, files->keeps_project ? spec : NULL);
    if (files->keeps_in_place) {
        in_place_take(trial, capture, &files->kept);
    }
    /* A shared checkpoint directory outlasts the agent, so it can stay instead. */
    files->kept.lost_checkpoint =
        files->kept.lost_checkpoint && trial->sweep->checkpoint_path != NULL
        && checkpoint_spare(trial->checkpoint_dir, NULL) == ERR_OK;
}

void attempt_files_take(struct attempt_files *files, struct capture *capture)
{
    struct trial *trial = files->trial;
    if (trial->resume == NULL || trial_resume_save(trial)) {
        take_files(files, capture);
    }
    if (trial->upload != NULL && files->will_resume) {
        trial_resume_capture_save(trial, capture);
    }
    if (trial->resume != NULL) {
        trial_resume_vacate(trial);
    }
}

static void report_kept(struct trial *trial, const struct kept_files *kept)
{
    if (kept->planned > 0) {
        AUTO_FREE char *count = mem_printf("%zu", kept->planned);
        trial_set_tag(trial, TAG_FILES_WRITTEN, count);
    }
    if (kept->lost == 0) {
        return;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&text, "did not store '%s'", kept->first_lost.text);
    if (kept->lost > 1) {
        strbuf_addf(&text, " and %zu more", kept->lost - 1);
    }
    strbuf_addf(&text, " of trial %u: its log has the reason",
                run_of_number(trial->key.trial).trial);
    if (kept->lost_checkpoint) {
        strbuf_addf(&text,
                    ". Such checkpoint directories stay until you remove them: '%s'",
                    trial->checkpoint_dir);
    }
    trial_set_tag(trial, TAG_FILES_DISCARDED, strbuf_cstr(&text));
}

/* Reports the outputs' pins, or else fails the attempt. */
static void report_outputs(struct attempt_files *files, const struct capture *capture)
{
    struct trial *trial = files->trial;
    struct err *err = &files->outputs_err;
    for (size_t i = 0; i < capture->files.len; i++) {
        const struct captured *file = &capture->files.ptr[i];
        if (file->kept != NULL && err->code == ERR_OK
            && text_has_head(file->path, OUTPUTS_DIR, '/')) {
            (void)err_set(
                err, ERR_FULL,
                "the agent could not store '%s': the attempt's log has the reason",
                file->path);
        }
    }
    if (err->code != ERR_OK) {
        if (trial->failure == NULL) {
            trial->failure = mem_strdup(err->msg);
        }
        return;
    }
    for (size_t i = 0; i < json_array_size(files->pins); i++) {
        AUTO_JSON json_t *entry = json_object();
        json_put(entry, trial->sweep->spec->outputs[i].path,
                 json_incref(json_array_get(files->pins, i)));
        AUTO_FREE char *name = mem_printf(TAG_OUTPUT_PREFIX "%zu", i);
        AUTO_FREE char *value = json_dump_line(entry);
        trial_set_tag(trial, name, value);
    }
}

void attempt_files_report(struct attempt_files *files, const struct capture *capture)
{
    report_kept(files->trial, &files->kept);
    if (files->trial->resume != NULL) {
        trial_resume_report(files->trial);
    }
    struct trial *trial = files->trial;
    if (trial->checkpoint_dir != NULL
        && (cause_is(trial->restart, CAUSE_READ_BACK)
            || cause_is(trial->restart, CAUSE_CODE_EDITED))) {
        checkpoint_unspare(
            trial->checkpoint_dir); /* it must start from the beginning */
        checkpoint_drop(trial->agent, trial->sweep, trial->key, &trial->run_id);
    }
    if (files->is_complete) {
        shared_files_report(files->trial, &files->manifest, &files->writes);
    }
    if (files->pins != NULL) {
        report_outputs(files, capture);
    }
    if (files->checks_code) {
        trial_code_report(files->trial);
    }
}

void attempt_files_destroy(struct attempt_files *files)
{
    if (files != NULL) {
        trial_manifest_fini(&files->manifest);
        trial_writes_fini(&files->writes);
        json_decref(files->pins);
        mem_free(files->checkpoint);
        mem_free(files);
    }
}
