/* SPDX-License-Identifier: Apache-2.0 */
/* trial_resume.c – connects an attempt to the files that follow its trial. */
#include "agent/internal.h"

#include <math.h>
#include <signal.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/files/trial_saves.h"
#include "agent/helper/stale_copies.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "core/spec/results.h"
#include "core/spec/spec_config.h"
#include "core/work_files.h"
#include "package/show.h"

/* Looking for saves takes at most this part of one CPU. */
#define POLL_CPU_PARTS 100
#define POLL_MS_MAX    60000
/* There, asking for a file's size makes its writer wait for the server. */
#define NETWORK_POLL_MS 1000

struct trial_resume {
    struct trial *trial;
    struct trial_saves saves; /* belongs to the thread pool while `is_polling` */
    void (*on_open)(struct trial *trial);
    char *latest_path;
    char *archive; /* from another machine, until it is unpacked; NULL: none */
    bool is_imported, has_stale_paths;
    bool wants_choice;                       /* the running poll is to set … */
    struct snapshot_choice choice;           /* … this */
    uint64_t first_digest, first_top_digest; /* of the checkpoint directory */
    bool uses_checkpoint_dir;                /* it had entries at the start */
    bool is_fallback; /* the attempts before it could not start */
    bool can_go_back; /* to an older snapshot, or to the start */
    bool is_ahead;    /* its checkpoint is ahead of the trial's reports */
    bool skips_steps; /* its printed steps show that */
    bool has_started_over;
    bool is_settled; /* see trial_saves_end */

    uv_work_t poll;
    bool is_polling;
    struct mono polled_at;
    int64_t elapsed_ms, pause_ms;
    uint64_t digest_at_objective; /* of the files, when it first reported that */
    struct save_summary seen;
    uint32_t early_saves;  /* as in step_watch */
    char *unfinished_mark; /* until the next report */
    double best_loss;
};

/* To the attempt's log, and to the user. */
static void warn_user(struct trial *trial, const char *what)
{
    AUTO_FREE char *text =
        mem_printf("trial %u %s", run_of_number(trial->key.trial).trial, what);
    agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    artifacts_warn(trial, str_from(text));
}

static void warn_of_skipped_step(struct trial *trial)
{
    warn_user(
        trial,
        "was interrupted between a save and its report, so its curve may lack a step");
}

/* ---- the start ---- */

static char *download_dir(const struct trial_resume *self)
{
    return mem_printf("%s/download-%s", depot_new_dir(self->trial->agent->depot),
                      self->trial->name);
}

static enum err_code import_archive(struct trial_resume *self, struct err *err)
{
    AUTO_FREE char *path = mem_take(&self->archive);
    AUTO_FREE char *dir = download_dir(self);
    struct save_archive archive = { .path = path };
    enum err_code code = trial_saves_import(&self->saves, &archive, err);
    IGNORE_ERR(fsx_remove_tree(dir, NULL), "the next agent removes it");
    self->is_imported = code == ERR_OK;
    self->has_stale_paths = archive.has_stale_paths;
    return code;
}

static void recover_run(uv_work_t *work)
{
    struct trial *trial = container_of(work, struct trial, copy);
    struct trial_resume *self = trial->resume;
    if (self->archive != NULL && import_archive(self, &trial->copy_err) != ERR_OK) {
        return;
    }
    IGNORE_ERR(trial_saves_recover(&self->saves, trial->sweep->spec->run.resume_from,
                                   &trial->copy_err),
               "on_open reads it");
    self->uses_checkpoint_dir = dir_has_entries(trial->checkpoint_dir);
    self->first_digest =
        checkpoint_digest(trial->checkpoint_dir, &self->first_top_digest);
}

static bool needs_latest(const struct sweep_spec *spec)
{
    return spec->run.resume_from != NULL
           || spec_uses(spec, PLACEHOLDER_LATEST_CHECKPOINT)
           || (spec->run.resume != NULL
               && command_uses(spec->run.resume, PLACEHOLDER_LATEST_CHECKPOINT));
}

static void decide_start(struct trial *trial)
{
    const struct trial_saves *saves = &trial->resume->saves;
    bool lacks_latest = needs_latest(trial->sweep->spec) && saves->latest == NULL;
    trial->resumed =
        trial->resume->uses_checkpoint_dir || (saves->has_checkpoint && !lacks_latest);
    if (trial->resume->is_imported) {
        artifacts_warn(trial,
                       STR_LIT("downloaded the last save that another agent had sent"));
    }
    if (trial->resume->has_stale_paths) {
        warn_user(trial,
                  "continues in another directory than its checkpoint names, so the "
                  "program may not find its earlier files");
    }
    if (saves->was_cut) {
        artifacts_warn(
            trial, STR_LIT("the last attempt ended during a save, which is discarded"));
    }
    if (saves->has_checkpoint && lacks_latest) {
        artifacts_warn(trial, STR_LIT("found no checkpoint among the trial's files; if "
                                      "it had saved one, name it in run.resume_from"));
    }
    if (trial->resumed && saves->was_unfinished && saves->skips_steps) {
        warn_of_skipped_step(trial); /* it has gone back as far as it may */
    }
    trial->resume->is_fallback = saves->failures > 0;
    trial->resume->can_go_back =
        trial->resumed && saves->can_go_back && trial->sweep->spec->rules >= 10;
    if (saves->failures > 1 && !trial->resumed) {
        warn_user(trial, "failed each time that it was given its earlier files, "
                         "and starts without them");
    }
}

static void recover_done(uv_work_t *work, int status)
{
    UNUSED(status);
    struct trial *trial = trial_work_done(work);
    if (trial != NULL) {
        decide_start(trial);
        trial->resume->on_open(trial);
    }
}

static void start_recovery(struct trial *trial)
{
    trial->copying = true;
    int rc = uv_queue_work(trial->agent->loop, &trial->copy, recover_run, recover_done);
    ASSERT(rc == 0);
}

/* Without space, the start is tried again. */
static void
on_downloaded(struct trial *trial, const char *archive, const struct err *err)
{
    trial->resume->archive = mem_strdup(archive);
    save_download_destroy(mem_take(&trial->download));
    if (archive != NULL) {
        start_recovery(trial);
        return;
    }
    AUTO_FREE char *dir = download_dir(trial->resume);
    IGNORE_ERR(fsx_remove_tree(dir, NULL), "the next agent removes it");
    if (err->code == ERR_FULL) {
        trial->copy_err = *err;
    } else if (err->code != ERR_OK) {
        AUTO_FREE char *text = mem_printf(
            "starts over, because its stored checkpoint cannot be read: %s", err->msg);
        warn_user(trial, text);
    }
    trial->resume->on_open(trial);
}

void trial_resume_open(struct trial *trial, void (*done)(struct trial *trial))
{
    struct checkpoint checkpoint = { 0 };
    if (trial->sweep->spec->run.checkpoint == CHECKPOINT_NONE
        || trial_data_take_checkpoint(trial, trial->start.fresh, &checkpoint,
                                      &trial->copy_err)
               != ERR_OK) {
        done(trial);
        return;
    }
    mem_free(trial->checkpoint_dir); /* of a start that found no space */
    trial->checkpoint_dir = checkpoint.dir;
    trial->is_in_home = checkpoint.is_in_home;
    trial->resume = mem_alloc(sizeof *trial->resume);
    *trial->resume =
        (struct trial_resume){ .trial = trial, .on_open = done, .best_loss = INFINITY };
    trial_saves_init(&trial->resume->saves, checkpoint.dir, trial->key.attempt);
    trial->resume->saves.has_earlier_reports = trial->start.gap_step > 0;
    if (trial->sweep->spec->run.checkpoint == CHECKPOINT_AUTO && !checkpoint.is_in_home
        && trial->agent->observer == NULL) {
        trial->upload = save_upload_create(trial);
    }
    if (checkpoint.is_used) {
        start_recovery(trial);
        return;
    }
    checkpoint_save_state(checkpoint.dir, NULL);
    if (trial->start.may_download && !checkpoint.is_rejected) {
        AUTO_FREE char *dir = download_dir(trial->resume);
        save_download_start(trial, dir, on_downloaded);
    } else {
        done(trial);
    }
}

/* Before rules 10, a start from scratch erases the curve, to which the trial returns if
 * that start fails too. */
bool trial_resume_keeps_curve(const struct trial *trial)
{
    return trial->resumed
           || (trial->resume != NULL && trial->resume->is_fallback
               && trial->sweep->spec->rules < 10);
}

void trial_resume_place_copy(struct trial *trial)
{
    if (trial->resume != NULL) {
        trial->resume->saves.copy = trial->project;
        work_copy_place(trial->project, trial->resume->saves.project_top);
    }
}

const char *trial_artifacts_dir(const struct trial *trial)
{
    /* An observer looks for them in the scratch directory. */
    return trial->resume != NULL && trial->agent->observer == NULL
               ? trial->resume->saves.artifacts_dir
               : trial->scratch->artifacts_dir;
}

void trial_resume_add_words(struct trial *trial, struct trial_words *words)
{
    struct trial_resume *self = trial->resume;
    if (self == NULL || !trial->resumed) {
        return;
    }
    const char *const roots[PLACE_NR] = { [PLACE_ARTIFACTS] = words->artifacts_dir,
                                          [PLACE_PROJECT] = words->project_root,
                                          [PLACE_CHECKPOINT] = words->checkpoint_dir };
    if (self->saves.latest != NULL) {
        self->latest_path =
            fsx_path_join(roots[self->saves.latest_place], self->saves.latest);
    }
    if (self->latest_path != NULL && needs_latest(words->spec)) {
        AUTO_FREE char *line =
            mem_printf("resuming from '%s'", show_path(self->saves.latest).text);
        artifacts_warn(trial, str_from(line));
    }
    words->resume = self->uses_checkpoint_dir;
    words->latest_checkpoint = self->latest_path;
    words->adds_resume_args = self->latest_path != NULL || !needs_latest(words->spec);
}

static char *marker_link(const struct trial *trial)
{
    return mem_printf("%s/attempts/" PLACED_COPY_PREFIX "%s", trial->agent->work_dir,
                      trial->name);
}

enum err_code trial_resume_restore(struct trial *trial, struct err *err)
{
    struct trial_resume *self = trial->resume;
    enum err_code code = trial_saves_begin(&self->saves, trial->resumed, err);
    AUTO_FREE char *link = marker_link(trial);
    IGNORE_ERR(trial->project != NULL && symlink(self->saves.marker, link) != 0,
               "after a kill, the copy keeps its links until the trial resumes");
    self->seen = self->saves.watch.seen;
    self->digest_at_objective = self->seen.digest;
    self->polled_at = clock_mono();
    return code;
}

/* ---- while the program runs ---- */

struct reports trial_reports(const struct trial *trial)
{
    return (struct reports){ trial->reports, trial->step_ms };
}

static int64_t thread_cpu_ns(void)
{
    struct timespec now = { 0 };
    IGNORE_ERR(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now), "the clock is there");
    return now.tv_sec * MS_PER_S * NS_PER_MS + now.tv_nsec;
}

static void poll_run(uv_work_t *work)
{
    struct trial_resume *self = container_of(work, struct trial_resume, poll);
    trial_saves_confirm(&self->saves);
    int64_t before_ns = thread_cpu_ns();
    trial_saves_poll(&self->saves, self->elapsed_ms);
    self->pause_ms = (thread_cpu_ns() - before_ns) * POLL_CPU_PARTS / NS_PER_MS;
    self->pause_ms = self->pause_ms < POLL_MS_MAX ? self->pause_ms : POLL_MS_MAX;
    if (self->wants_choice) {
        self->choice = trial_saves_choose(&self->saves, true);
    }
    self->pause_ms += network_fs_of(self->saves.dir) != NULL ? NETWORK_POLL_MS : 0;
}

static void poll_done(uv_work_t *work, int status)
{
    UNUSED(status);
    struct trial_resume *self = container_of(work, struct trial_resume, poll);
    struct trial *trial = self->trial;
    self->is_polling = false;
    self->seen = self->saves.watch.seen;
    self->early_saves = self->saves.step.early_saves;
    mem_free(self->unfinished_mark);
    self->unfinished_mark = trial_saves_unfinished_mark(&self->saves);
    self->digest_at_objective =
        trial->has_objective ? self->digest_at_objective : self->seen.digest;
    if (self->wants_choice && !trial->gone && !trial->abandoned) {
        save_upload_start(trial->upload, self->choice);
        self->choice.dir = NULL;
    }
    trial_job_done(trial);
}

/* A program that was written for the checkpoint directory may count from 0 each time.
 */
static bool has_started_over(const struct trial *trial)
{
    const char *metric = trial->sweep->spec->objective.metric;
    return trial->resumed && !trial->resume->uses_checkpoint_dir && metric != NULL
           && metric_names_started_over(trial->names, metric);
}

/* A program that saves before it evaluates never repeats an interrupted evaluation. */
static void judge_first_report(struct trial *trial, const struct agent_point *point)
{
    struct trial_resume *self = trial->resume;
    const struct first_report report = { .step = point->step,
                                         .gap_step = trial->start.gap_step,
                                         .has_step = !metric_names_counted(trial->names,
                                                                           point->name),
                                         .was_unfinished = self->saves.was_unfinished,
                                         .early_saves = self->early_saves };
    if (!trial->resumed || trial->sweep->spec->rules < 10
        || !first_report_skips_a_step(report)) {
        return;
    }
    self->skips_steps = first_report_is_comparable(report);
    self->is_ahead = self->can_go_back;
    if (self->is_ahead) {
        helper_attempt_kill(&trial->process);
    } else if (!self->skips_steps
               && objective_keeps_best(&trial->sweep->spec->objective)) {
        warn_of_skipped_step(trial);
    }
}

/* Before the report is passed on, since a crash may follow. */
static void mark_report(struct trial_resume *self)
{
    AUTO_FREE char *path = mem_take(&self->unfinished_mark);
    IGNORE_ERR(path != NULL && truncate(path, 1) != 0, "then its step is over");
}

bool trial_resume_admits(struct trial *trial, const struct agent_ev_points *points)
{
    struct trial_resume *self = trial != NULL ? trial->resume : NULL;
    if (self == NULL) {
        return true;
    }
    const struct objective *objective = &trial->sweep->spec->objective;
    bool is_first = !trial->has_objective;
    for (size_t i = 0; i < points->len && !self->is_ahead; i++) {
        const struct agent_point *point = &points->points[i];
        if (strcmp(point->name, text_or(objective->metric, "")) != 0) {
            continue;
        }
        if (is_first) {
            judge_first_report(trial, point);
        }
        is_first = false;
        mark_report(self);
        if (!self->is_ahead && objective_keeps_best(objective)) {
            self->best_loss =
                fmin(self->best_loss, objective_loss(objective, point->value));
        }
    }
    return !self->is_ahead;
}

/* What the loop's thread has seen; never during a poll. */
static void pass_reports(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    self->saves.has_trained |= trial->has_objective;
    self->saves.reports = trial_reports(trial);
    self->saves.best_loss = self->best_loss;
    self->saves.skips_steps |= self->skips_steps;
}

static void poll_trial(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    if (has_started_over(trial)) {
        helper_attempt_kill(&trial->process);
    }
    if (self->is_polling
        || mono_diff_ms(clock_mono(), self->polled_at) < self->pause_ms) {
        return;
    }
    self->elapsed_ms = mono_diff_ms(clock_mono(), self->polled_at);
    self->polled_at = clock_mono();
    pass_reports(trial);
    if (trial->upload != NULL) {
        self->saves.in_use = save_upload_snapshot(trial->upload);
        self->wants_choice = save_upload_is_due(trial->upload, self->elapsed_ms);
    }
    self->is_polling = true;
    trial->takings++;
    int rc = uv_queue_work(trial->agent->loop, &self->poll, poll_run, poll_done);
    ASSERT(rc == 0);
}

void trial_resume_poll(struct agent *agent)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&agent->trials, &pos, NULL, &item)) {
        struct trial *trial = item;
        if (trial->download != NULL) {
            save_download_poll(trial->download);
        } else if (trial->resume != NULL && trial->started_at.ns != 0 && !trial->gone) {
            poll_trial(trial);
        }
    }
}

const struct save_summary *trial_resume_last_seen(const struct trial *trial)
{
    static const struct save_summary nothing = { .digest = 0 };
    return trial->resume != NULL ? &trial->resume->seen : &nothing;
}

/* ---- the end ---- */

static enum saves_end end_of(const struct trial *trial)
{
    const struct helper_news *end = &trial->end;
    bool has_other_cause = end->outcome != HELPER_OUTCOME_ENDED || end->term_sent
                           || end->kill_sent || end->signalled || end->signal == SIGKILL
                           || end->signal == SIGTERM || trial->gpus.out_of_memory
                           || trial->no_space || trial->spoiled
                           || trial->restart != NULL;
    if (trial->resume->has_started_over) {
        return SAVES_DISCARDED;
    }
    if (trial->resume->is_ahead) {
        return SAVES_AHEAD;
    }
    if (has_other_cause) {
        return trial->is_paused && end->term_sent && !end->kill_sent && !end->signalled
                   ? SAVES_PAUSED
                   : SAVES_KILLED;
    }
    return end->exit_code == 0 ? SAVES_EXITED : SAVES_FAILED;
}

void trial_resume_exited(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    self->has_started_over = has_started_over(trial);
    self->saves.in_use = 0;
    pass_reports(trial);
    /* It had no step left, so the last one's report may be the missing one. */
    bool had_no_step =
        !trial->has_objective && !trial->told && end_of(trial) == SAVES_EXITED;
    self->saves.skips_steps |=
        had_no_step && self->saves.has_earlier_reports && self->saves.was_unfinished;
    self->is_ahead |= had_no_step && self->can_go_back
                      && (self->saves.has_earlier_reports
                          || (self->saves.was_unfinished && self->early_saves == 0
                              && !trial->sweep->spec->no_objective));
}

bool trial_resume_save(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    struct trial_saves *saves = &self->saves;
    uint64_t top_digest = 0;
    if (!trial_saves_are_own(
            saves)) { /* a later attempt has them, or a cleaner was here */
        return trial->project == NULL;
    }
    uint64_t digest = checkpoint_digest(trial->checkpoint_dir, &top_digest);
    saves->has_trained |= top_digest != self->first_top_digest;
    self->is_settled = trial_saves_end(saves, end_of(trial));
    trial->has_saved =
        digest != 0 ? digest != self->first_digest
                    : saves->watch.seen.models != saves->first_models
                          || (saves->has_trained
                              && saves->watch.seen.digest != self->digest_at_objective);
    return end_of(trial) < SAVES_AHEAD;
}

void trial_resume_capture_save(struct trial *trial, struct capture *capture)
{
    struct snapshot_choice choice = trial_saves_choose(&trial->resume->saves, false);
    save_upload_capture(trial->upload, &choice, capture);
    mem_free(choice.dir);
}

void trial_resume_protect(const struct trial *trial, struct trial_manifest *manifest)
{
    trial_saves_discount_links(&trial->resume->saves, manifest);
    for (size_t i = 0; i < manifest->files.len; i++) {
        struct trial_file *file = manifest->files.ptr[i];
        file->is_temporary &= trial->resume->is_settled;
        /* An earlier attempt's file does not replace one that this attempt has logged.
         */
        if (file->place == PLACE_ARTIFACTS && trial->resumed
            && timespec_is_before(file->modified, trial->since)
            && run_files_find(trial->files, trial->run_id.hex, file->name) != NULL) {
            file->change = FILE_REMOVED;
        }
    }
}

void trial_resume_vacate(struct trial *trial)
{
    AUTO_FREE char *link = marker_link(trial);
    unlink(link);
    if (trial->resume->is_settled && trial->project != NULL) {
        work_copy_return(trial->project);
    }
}

static void warn_of_lost_best(struct trial *trial)
{
    AUTO_FREE char *text = mem_printf(
        "after resuming, trial %u saved a best model although it had not improved, so "
        "that file may not match its value; the program's checkpoint must include its "
        "best score",
        run_of_number(trial->key.trial).trial);
    trial_log_note(trial, text);
    trial_set_tag(trial, TAG_FILES_DISCARDED, text);
}

void trial_resume_report(struct trial *trial)
{
    const struct trial_resume *self = trial->resume;
    if (self->saves.was_cut) {
        artifacts_warn(trial,
                       STR_LIT("the attempt ended during a save, which is discarded"));
    }
    if (!self->saves.was_cut && end_of(trial) < SAVES_FAILED
        && trial_saves_lost_best(&self->saves)) {
        warn_of_lost_best(trial);
    }
    if (!self->is_settled || trial->restart != NULL) {
        return;
    }
    if (self->has_started_over) {
        warn_user(
            trial,
            "did not continue from its earlier files, and starts again without them; "
            "if the program needs an option to resume, add it as run.resume");
        trial->restart =
            mem_strdup("its steps started over, so its earlier files are discarded");
    } else if (end_of(trial) == SAVES_AHEAD) {
        trial->restart = mem_strdup(
            "its checkpoint may be ahead of its reports, so it goes back one save");
    } else if (end_of(trial) == SAVES_FAILED && self->saves.failures > 0) {
        trial->restart =
            mem_strdup("it failed before it had continued from its earlier files");
    }
}

void trial_resume_destroy(struct trial_resume *self)
{
    if (self != NULL) {
        trial_saves_fini(&self->saves);
        mem_free(self->latest_path);
        mem_free(self->archive);
        mem_free(self->choice.dir);
        mem_free(self->unfinished_mark);
        mem_free(self);
    }
}
