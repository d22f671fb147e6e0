/* SPDX-License-Identifier: Apache-2.0 */
/* trial_resume.c – connects an attempt to the files that follow its trial. */
#include "agent/internal.h"

#include <math.h>
#include <signal.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/helper/stale_copies.h"
#include "agent/saves/attempt/notices.h"
#include "agent/saves/trial_saves.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "core/spec/results.h"
#include "core/spec/spec_config.h"
#include "core/work_files.h"
#include "package/show.h"

/* Looking for saves takes at most this part of one CPU. */
#define POLL_CPU_PARTS 100
#define POLL_MS_MAX    60000
/* Snapshots that take longer, as copies do, get at most this part of the time. */
#define COPY_MS_MIN     500
#define COPY_TIME_PARTS 10
/* There, asking for a file's size makes its writer wait for the server. */
#define NETWORK_POLL_MS 1000

struct trial_resume {
    struct trial *trial;
    struct trial_saves saves; /* belongs to the thread pool while `is_polling` */
    struct saves_event event; /* the same */
    struct saves_progress progress;
    report_list reports; /* in a population; `event` owns them after the exit */
    unsigned notices;    /* those that were reported */
    void (*on_open)(struct trial *trial);
    char *latest_path, *model_path;
    const struct trial_source *source; /* whose files it starts from; NULL: none */
    struct trial_source member; /* that source, in a population; owns its strings */
    /* Until they are imported: an archive from another machine, or the source's files.
     */
    json_t *downloaded;
    bool is_from_source;
    bool is_imported, has_stale_paths;
    bool wants_choice;                       /* the running poll is to set … */
    struct snapshot_choice choice;           /* … this */
    uint64_t first_digest, first_top_digest; /* of the checkpoint directory */

    uv_work_t poll;
    bool is_polling;
    struct mono polled_at;
    int64_t pause_ms;
    /* As of the last poll: */
    struct stop_sample seen;
    uint32_t early_saves;
    uint64_t unfinished; /* see saves_unfinished; until the next report */
};

/* ---- notices ---- */

static void report_notices(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    unsigned added = self->saves.engine.notices & ~self->notices;
    self->notices |= added;
    for (enum saves_notice notice = 0; notice < SAVES_NOTICE_NR; notice++) {
        if ((added & 1u << notice) != 0) {
            saves_report_notice(trial, notice, &trial->resume->saves.failure);
        }
    }
}

/* ---- the start ---- */

static char *download_dir(const struct trial_resume *self)
{
    return mem_printf("%s/download-%s", depot_new_dir(self->trial->agent->depot),
                      self->trial->name);
}

static enum err_code
import_source(struct trial_resume *self, const json_t *artifacts, struct err *err)
{
    const struct sweep_spec *spec = self->trial->sweep->spec;
    const struct trial_source *source = self->source;
    const struct source_files files = { spec, source, artifacts };
    AUTO_FREE char *state =
        source->next_step > 0
            ? metric_state_counting_from(spec->objective.metric, source->next_step)
            : NULL;
    checkpoint_save_state(self->trial->checkpoint_dir, state);
    return trial_saves_import_source(&self->saves, &files, err) == ERR_OK
               ? ERR_OK
               : err_wrap(err, "cannot get the files of %s", source->name);
}

static enum err_code import_download(struct trial_resume *self, struct err *err)
{
    AUTO_JSON json_t *files = mem_take(&self->downloaded);
    AUTO_FREE char *dir = download_dir(self);
    struct save_archive archive = { .path =
                                        json_str(json_array_get(files, 0), "content") };
    enum err_code code = self->is_from_source
                             ? import_source(self, files, err)
                             : trial_saves_import(&self->saves, &archive, err);
    IGNORE_ERR(fsx_remove_tree(dir, NULL), "the next agent removes it");
    self->is_imported = code == ERR_OK && !self->is_from_source;
    self->has_stale_paths = archive.has_stale_paths;
    return code;
}

/* In an output directory, not every change is a save. */
static uint64_t digest_of(const struct trial *trial, uint64_t *top_out)
{
    return trial->sweep->spec->run.keeps_checkpoint_dir
               ? 0
               : checkpoint_digest(trial->checkpoint_dir, top_out);
}

/* The source's values count for this trial, so its model must outlast the training. */
static void note_source_model(struct trial_resume *self)
{
    const struct sweep_spec *spec = self->trial->sweep->spec;
    struct source_model *model = &self->saves.engine.config.source_model;
    if (!self->is_from_source || self->source->curve.len == 0
        || !objective_keeps_best(&spec->objective) || spec->run.keeps_checkpoint_dir) {
        return;
    }
    model->name = source_files_model(spec, self->source, &model->place);
    model->loss = INFINITY;
    for (size_t i = 0; i < self->source->curve.len; i++) {
        const struct source_step *point = &self->source->curve.ptr[i];
        if (objective_loss(&spec->objective, point->value) < model->loss) {
            model->loss = objective_loss(&spec->objective, point->value);
            model->step = point->step;
        }
    }
}

static void recover_run(uv_work_t *work)
{
    struct trial *trial = container_of(work, struct trial, copy);
    struct trial_resume *self = trial->resume;
    if (trial->copy_err.code != ERR_OK
        || (self->downloaded != NULL
            && import_download(self, &trial->copy_err) != ERR_OK)) {
        return;
    }
    note_source_model(self);
    IGNORE_ERR(trial_saves_open(&self->saves, &trial->copy_err), "on_open reads it");
    self->first_digest = digest_of(trial, &self->first_top_digest);
}

static bool needs_latest(const struct sweep_spec *spec)
{
    return spec->run.resume_from != NULL
           || spec_uses(spec, PLACEHOLDER_LATEST_CHECKPOINT)
           || (spec->run.resume != NULL
               && command_uses(spec->run.resume, PLACEHOLDER_LATEST_CHECKPOINT));
}

static struct saves_config config_of(const struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    struct saves_config config = { .pattern = spec->run.resume_from,
                                   .needs_latest = needs_latest(spec),
                                   .needs_files = trial->resume->source != NULL,
                                   .has_objective = !spec->no_objective,
                                   .keeps_best = objective_keeps_best(&spec->objective),
                                   .is_output_dir = spec->run.keeps_checkpoint_dir,
                                   .gap_step = trial->start.gap_step };
    for (size_t i = 0; i < spec->metrics_len; i++) {
        if (spec->metrics[i].kind >= METRIC_FILE) {
            vec_push(&config.metric_files,
                     text_base_name(text_or(spec->metrics[i].text, "")));
        }
    }
    return config;
}

/* Its source's files may come from an earlier attempt that had not reported. A member
 * of a population can be its own source. */
static struct trial_curve decide_curve(const struct trial_resume *self)
{
    const struct trial *trial = self->trial;
    const struct saves_start *start = &self->saves.engine.start;
    if (!start->is_resumed) {
        return (struct trial_curve){};
    }
    bool follows_source = self->source != nullptr && self->source->next_step > 0
                          && (self->is_from_source || trial->start.gap_step <= 0);
    return (struct trial_curve){
        .continues = true,
        .is_own =
            !self->is_from_source || trial->start.member.source == trial->key.trial + 1,
        .may_count_anew = start->uses_checkpoint_dir,
        .source = follows_source ? self->source : nullptr,
    };
}

static void recover_done(uv_work_t *work, int)
{
    struct trial *trial = trial_work_done(work);
    if (trial == NULL) {
        return;
    }
    trial->curve = decide_curve(trial->resume);
    if (trial->resume->is_imported) {
        artifacts_warn(trial,
                       STR_LIT("downloaded the last save that another agent had sent"));
    }
    if (trial->resume->has_stale_paths) {
        saves_warn_user(
            trial, "continues in another directory than its checkpoint names, so the "
                   "program may not find its earlier files");
    }
    report_notices(trial);
    trial->resume->on_open(trial);
}

static void start_recovery(struct trial *trial)
{
    trial->copying = true;
    int rc = uv_queue_work(trial->agent->loop, &trial->copy, recover_run, recover_done);
    ASSERT(rc == 0);
}

static void end_download(struct trial *trial, json_t *files)
{
    trial->resume->downloaded = files;
    save_download_destroy(mem_take(&trial->download));
    AUTO_FREE char *dir = download_dir(trial->resume);
    IGNORE_ERR(files == NULL && fsx_remove_tree(dir, NULL),
               "the next agent removes it");
}

static void
on_source_downloaded(struct trial *trial, json_t *files, const struct err *err)
{
    end_download(trial, files);
    if (err->code != ERR_OK) {
        (void)err_set(&trial->copy_err, err->code, "cannot get the files of %s: %s",
                      trial->resume->source->name, err->msg);
    }
    start_recovery(trial);
}

/* A trial that has no files of its own gets those of its source. */
static void open_files(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    self->is_from_source = self->source != NULL && self->downloaded == NULL
                           && trial->copy_err.code == ERR_OK
                           && !saves_dir_has_snapshot(&self->saves.dir);
    if (self->is_from_source) {
        AUTO_FREE char *dir = download_dir(self);
        save_download_start(trial, self->source->run, dir, on_source_downloaded);
    } else {
        start_recovery(trial);
    }
}

/* Without space, the start is tried again. */
static void on_downloaded(struct trial *trial, json_t *files, const struct err *err)
{
    if (json_array_size(files) == 0) {
        json_decref(mem_take(&files));
    }
    end_download(trial, files);
    if (err->code == ERR_FULL) {
        trial->copy_err = *err;
    } else if (err->code != ERR_OK) {
        AUTO_FREE char *text = mem_printf(
            "starts over, because its stored checkpoint cannot be read: %s", err->msg);
        saves_warn_user(trial, text);
    }
    open_files(trial);
}

/* NULL: it has none. */
static const struct trial_source *find_source(struct trial_resume *self)
{
    const struct trial *trial = self->trial;
    const struct sweep_spec *spec = trial->sweep->spec;
    const struct member_start *member = &trial->start.member;
    if (member->source == 0) {
        return spec_source_of_files(spec, trial->key.trial);
    }
    uint32_t number = member->source - 1;
    struct run_id sweep = {};
    memcpy(sweep.hex, trial->sweep->sweep_id, sizeof sweep.hex);
    self->member = (struct trial_source){
        mem_printf("trial %u", number), mem_strdup(run_id_of_trial(&sweep, number).hex),
        .next_step = MIN_OF(member->source_step, INT64_MAX - 1) + 1
    };
    if (spec->run.keeps_checkpoint_dir) {
        self->member.output_dir =
            mem_printf("%s/%s/%u", trial->sweep->checkpoint_path, sweep.hex, number);
    }
    return &self->member;
}

void trial_resume_open(struct trial *trial, void (*done)(struct trial *trial))
{
    struct checkpoint checkpoint = {};
    bool resumes = spec_resumes(trial->sweep->spec);
    if (trial->sweep->spec->run.checkpoint == CHECKPOINT_NONE
        || trial_data_take_checkpoint(trial, trial->start.fresh || !resumes,
                                      &checkpoint, &trial->copy_err)
               != ERR_OK) {
        done(trial);
        return;
    }
    mem_free(trial->checkpoint_dir); /* of a start that found no space */
    trial->checkpoint_dir = checkpoint.dir;
    trial->is_in_home = checkpoint.is_in_home;
    trial->resume = mem_alloc(sizeof *trial->resume);
    *trial->resume = (struct trial_resume){ .trial = trial,
                                            .on_open = done,
                                            .progress.best_loss = INFINITY };
    trial->resume->source = find_source(trial->resume);
    trial_saves_init(&trial->resume->saves, checkpoint.dir, trial->key.attempt,
                     config_of(trial));
    if (trial->sweep->spec->run.checkpoint == CHECKPOINT_AUTO && !checkpoint.is_in_home
        && trial->agent->observer == NULL && resumes) {
        trial->upload = save_upload_create(trial);
    }
    if (!checkpoint.is_used) {
        checkpoint_save_state(checkpoint.dir, NULL);
    }
    if (!checkpoint.is_used && trial->start.may_download && !checkpoint.is_rejected) {
        AUTO_FREE char *dir = download_dir(trial->resume);
        save_download_start(trial, NULL, dir, on_downloaded);
    } else {
        open_files(trial);
    }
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
               ? trial->resume->saves.dir.roots[PLACE_ARTIFACTS]
               : trial->scratch->artifacts_dir;
}

void trial_resume_add_words(struct trial *trial, struct trial_words *words)
{
    struct trial_resume *self = trial->resume;
    if (self == NULL) {
        return;
    }
    const struct saves_start *start = &self->saves.engine.start;
    const char *const roots[PLACE_NR] = { [PLACE_ARTIFACTS] = words->artifacts_dir,
                                          [PLACE_PROJECT] = words->project_root,
                                          [PLACE_CHECKPOINT] = words->checkpoint_dir };
    if (start->latest != NULL) {
        self->latest_path = fsx_path_join(roots[start->latest_place], start->latest);
    }
    if (start->latest != NULL && needs_latest(words->spec)) {
        AUTO_FREE char *line =
            mem_printf("resuming from '%s'", show_path(start->latest).text);
        artifacts_warn(trial, str_from(line));
    }
    words->resume = words->spec->run.keeps_checkpoint_dir ? start->is_resumed
                                                          : start->uses_checkpoint_dir;
    enum file_place place = PLACE_PROJECT;
    AUTO_FREE char *model = source_files_model(words->spec, self->source, &place);
    if (model != nullptr) {
        self->model_path = fsx_path_join(roots[place], model);
    }
    words->model_file = self->model_path;
    words->latest_checkpoint = self->latest_path;
    words->adds_resume_args = start->adds_resume_args;
}

static char *marker_link(const struct trial *trial)
{
    return mem_printf("%s/attempts/" PLACED_COPY_PREFIX "%s", trial->agent->work_dir,
                      trial->name);
}

enum err_code trial_resume_restore(struct trial *trial, struct err *err)
{
    struct trial_resume *self = trial->resume;
    enum err_code code = trial_saves_begin(&self->saves, err);
    AUTO_FREE char *link = marker_link(trial);
    IGNORE_ERR(trial->project != NULL && symlink(self->saves.own_marker, link) != 0,
               "after a kill, the copy keeps its links until the trial resumes");
    self->seen.digest = self->saves.engine.watch.seen.digest;
    self->polled_at = clock_mono();
    return code;
}

/* ---- while the program runs ---- */

struct stop_sample trial_resume_sample(const struct trial *trial)
{
    struct stop_sample sample = trial->resume != NULL
                                    ? trial->resume->seen
                                    : (struct stop_sample){ .digest = 0 };
    sample.reports = (struct reports){ trial->reports, trial->step_ms };
    return sample;
}

/* For the thread pool, with what the loop's thread has seen. */
static struct saves_event event_of(const struct trial *trial,
                                   enum saves_event_kind kind)
{
    struct saves_event event = { kind, .progress = trial->resume->progress };
    event.progress.reports = trial_resume_sample(trial).reports;
    event.progress.was_told_to_stop = trial->told;
    event.progress.now_ms = clock_wall().ms;
    return event;
}

static int64_t thread_cpu_ns(void)
{
    struct timespec now = {};
    IGNORE_ERR(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now), "the clock is there");
    return timespec_ns(now);
}

static void poll_run(uv_work_t *work)
{
    struct trial_resume *self = container_of(work, struct trial_resume, poll);
    int64_t before_ns = thread_cpu_ns();
    bool is_own = trial_saves_step(&self->saves, self->event);
    int64_t cpu_ms = (thread_cpu_ns() - before_ns) * POLL_CPU_PARTS / NS_PER_MS;
    int64_t copy_ms = (self->saves.copy_ms - COPY_MS_MIN) * COPY_TIME_PARTS;
    self->pause_ms = MIN_OF(MAX_OF(cpu_ms, copy_ms), POLL_MS_MAX);
    self->pause_ms += network_fs_of(self->saves.dir.path) != NULL ? NETWORK_POLL_MS : 0;
    if (self->wants_choice && is_own) {
        self->choice = trial_saves_choose(&self->saves);
    }
}

static void poll_done(uv_work_t *work, int)
{
    struct trial_resume *self = container_of(work, struct trial_resume, poll);
    struct trial *trial = self->trial;
    const struct saves *engine = &self->saves.engine;
    self->is_polling = false;
    self->seen =
        (struct stop_sample){ { engine->watch.open.bytes, engine->watch.is_writing },
                              .digest = engine->watch.seen.digest };
    self->early_saves = engine->step.early_saves;
    self->progress.best.lead = saves_lead(engine);
    self->unfinished = saves_unfinished(engine);
    if (!trial->abandoned) {
        report_notices(trial);
    }
    if (self->wants_choice && !trial->gone && !trial->abandoned) {
        save_upload_start(trial->upload, self->choice);
        self->choice.dir = NULL;
    }
    trial_job_done(trial);
}

static bool has_started_over(const struct trial *trial)
{
    const char *metric = trial->sweep->spec->objective.metric;
    return trial->curve.continues && !trial->curve.may_count_anew && metric != NULL
           && metric_names_started_over(trial->names, metric);
}

static void judge_first_report(struct trial *trial, const struct agent_point *point)
{
    struct trial_resume *self = trial->resume;
    const struct first_report report = { .step = point->step,
                                         .has_step = !metric_names_counted(trial->names,
                                                                           point->name),
                                         .early_saves = self->early_saves };
    if (saves_judge_first_report(&self->saves.engine, report, &self->progress)) {
        saves_report_notice(trial, SAVES_NOTICE_SKIPPED_STEP,
                            &trial->resume->saves.failure);
    }
    if (self->progress.is_ahead) {
        helper_attempt_kill(&trial->process);
    }
}

/* Reports the source's points before the trial's first one, if that continues them. */
static void continue_curve(struct trial *trial, const struct agent_point *first)
{
    const struct trial_source *source = trial->curve.source;
    if (source == NULL) {
        return;
    }
    AUTO_VEC VEC(struct agent_point) points = {};
    for (size_t i = 0; i < source->curve.len && source->curve.ptr[i].step < first->step;
         i++) {
        const struct source_step *own = &source->curve.ptr[i];
        const struct agent_point point = { first->name, own->step,
                                           own->time_ms != 0 ? own->time_ms
                                                             : first->time_ms,
                                           own->value };
        vec_push(&points, point);
    }
    if (points.len > 0) {
        agent_feed_one(
            trial->agent,
            &(struct agent_event){ .kind = AGENT_EV_POINTS,
                                   .serial = trial->serial,
                                   .as.points = { points.ptr, .len = points.len } });
    } else if (source->next_step - 1 > first->step
               && (source->curve.len > 0 || first->step <= 1)) {
        saves_report_notice(trial, SAVES_NOTICE_IGNORED_SOURCE,
                            &trial->resume->saves.failure);
    }
}

/* Before the report is passed on, since a crash may follow. */
static void mark_report(struct trial_resume *self)
{
    if (self->unfinished > 0) {
        AUTO_FREE char *path = saves_dir_unfinished(&self->saves.dir, self->unfinished);
        IGNORE_ERR(truncate(path, 1), "then its step is over");
        self->unfinished = 0;
    }
}

bool trial_resume_admits(struct trial *trial, const struct agent_ev_points *points)
{
    struct trial_resume *self = trial != NULL ? trial->resume : NULL;
    if (self == NULL) {
        return true;
    }
    const struct objective *objective = &trial->sweep->spec->objective;
    bool is_first = !trial->has_objective;
    bool has_changed = false;
    for (size_t i = 0; i < points->len && !self->progress.is_ahead; i++) {
        const struct agent_point *point = &points->points[i];
        if (strcmp(point->name, text_or(objective->metric, "")) != 0) {
            continue;
        }
        if (is_first) {
            judge_first_report(trial, point);
            continue_curve(trial, point);
        }
        is_first = false;
        mark_report(self);
        if (trial->sweep->spec->population != nullptr) {
            vec_push(&self->reports, ((struct timed_report){
                                         point->step, point->time_ms,
                                         objective_loss(objective, point->value) }));
        }
        double loss = objective_loss(objective, point->value);
        if (!self->progress.is_ahead
            && best_reports_add(
                &self->progress.best,
                (struct timed_report){ point->step, point->time_ms, loss })
            && objective_keeps_best(objective)) {
            self->progress.best_loss = fmin(self->progress.best_loss, loss);
            has_changed = true;
        }
    }
    if (has_changed) { /* before it is passed on, as above */
        saves_dir_write_best(&self->saves.dir, &self->progress.best);
    }
    return !self->progress.is_ahead;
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
    self->event = event_of(trial, SAVES_POLLED);
    self->event.elapsed_ms = mono_diff_ms(clock_mono(), self->polled_at);
    self->polled_at = clock_mono();
    if (trial->upload != NULL) {
        self->event.in_use = save_upload_snapshot(trial->upload);
        self->wants_choice = save_upload_is_due(trial->upload, self->event.elapsed_ms);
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

/* ---- the end ---- */

static enum saves_end end_of(const struct trial *trial)
{
    const struct helper_news *end = &trial->end;
    bool has_other_cause = end->outcome != HELPER_OUTCOME_ENDED || end->term_sent
                           || end->kill_sent || end->signalled || end->signal == SIGKILL
                           || end->signal == SIGTERM || trial->gpus.out_of_memory
                           || trial->no_space || trial->spoiled
                           || trial->restart != NULL;
    if (has_other_cause) {
        return trial->is_paused && end->term_sent && !end->kill_sent && !end->signalled
                   ? SAVES_PAUSED
                   : SAVES_KILLED;
    }
    return end->exit_code == 0 ? SAVES_SUCCEEDED : SAVES_FAILED;
}

void trial_resume_exited(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    self->progress.has_started_over = has_started_over(trial);
    self->event = event_of(trial, SAVES_EXITED);
    self->event.end = end_of(trial);
    self->event.reports = self->reports;
    self->reports = (report_list){};
}

bool trial_resume_save(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    uint64_t top_digest = 0;
    uint64_t digest = digest_of(trial, &top_digest);
    self->event.has_new_state = top_digest != self->first_top_digest;
    if (!trial_saves_step(&self->saves, self->event)) {
        /* A later attempt has the files, or a cleaner was here. */
        return trial->project == NULL;
    }
    trial->has_saved =
        digest != 0 ? digest != self->first_digest : self->saves.engine.has_saved;
    trial->unsaved_step = self->saves.engine.unsaved_step;
    trial->has_saved &= spec_resumes(trial->sweep->spec);
    return self->saves.engine.restart < SAVES_RESTART_AHEAD;
}

static bool is_settled(const struct trial *trial)
{
    return trial->resume->saves.engine.phase == SAVES_SETTLED;
}

void trial_resume_capture_save(struct trial *trial, struct capture *capture)
{
    struct snapshot_choice choice = trial_saves_choose(&trial->resume->saves);
    save_upload_capture(trial->upload, &choice, capture);
    mem_free(choice.dir);
}

void trial_resume_protect(const struct trial *trial,
                          bool keeps_checkpoint,
                          struct trial_manifest *manifest)
{
    /* The source's kept model is stored again only as this trial's. */
    for (size_t i = 0; i < manifest->files.len; i++) {
        struct trial_file *file = manifest->files.ptr[i];
        if (file->place == PLACE_ARTIFACTS
            && text_has_head(file->name, KEPT_MODEL_DIR, '/')) {
            file->change = FILE_REMOVED;
        }
    }
    if (keeps_checkpoint) {
        trial_saves_add_model(&trial->resume->saves, manifest);
    }
    trial_saves_discount_links(&trial->resume->saves, manifest);
    for (size_t i = 0; i < manifest->files.len; i++) {
        struct trial_file *file = manifest->files.ptr[i];
        file->is_temporary &= is_settled(trial);
        /* An earlier attempt's file does not replace one that this attempt has logged.
         */
        if (file->place == PLACE_ARTIFACTS
            && trial->resume->saves.engine.start.snapshot > 0
            && file->modified_ns < timespec_ns(trial->since)
            && run_files_find(trial->files, trial->run_id.hex, file->name) != NULL) {
            file->change = FILE_REMOVED;
        }
        /* Between two saves, a large open file without a model's name is a log. */
        if (file->is_open && trial_file_is_model(file)
            && (trial->resume->event.end != SAVES_PAUSED
                || path_is_model(file->name))) {
            AUTO_FREE char *name = file->name;
            file->name = mem_printf("%s" CUT_SUFFIX, name);
        }
    }
}

void trial_resume_vacate(struct trial *trial)
{
    AUTO_FREE char *link = marker_link(trial);
    unlink(link);
    if (is_settled(trial) && trial->project != NULL) {
        work_copy_return(trial->project);
    }
}

void trial_resume_report(struct trial *trial)
{
    static const char *const causes[] = {
        [SAVES_RESTART_FALLBACK] =
            "it failed before it had continued from its earlier files",
        [SAVES_RESTART_AHEAD] =
            "its checkpoint may be ahead of its reports, so it goes back one save",
        [SAVES_RESTART_STARTED_OVER] =
            "its steps started over, so its earlier files are discarded",
    };
    report_notices(trial);
    struct save_lead lead = saves_lead(&trial->resume->saves.engine);
    if (lead.ms > 0) {
        AUTO_FREE char *text = mem_printf("%lld %llu", (long long)lead.ms,
                                          (unsigned long long)lead.series);
        trial_set_tag(trial, TAG_SAVES_LEAD, text);
    }
    if (is_settled(trial) && trial->restart == NULL
        && spec_resumes(trial->sweep->spec)) {
        trial->restart = mem_strdup(causes[trial->resume->saves.engine.restart]);
    }
}

void trial_resume_destroy(struct trial_resume *self)
{
    if (self != NULL) {
        trial_saves_fini(&self->saves);
        vec_fini(&self->reports);
        vec_fini(&self->event.reports);
        mem_free(self->latest_path);
        mem_free(self->model_path);
        mem_free(self->member.name);
        mem_free(self->member.run);
        mem_free(self->member.output_dir);
        json_decref(self->downloaded);
        mem_free(self->choice.dir);
        mem_free(self);
    }
}
