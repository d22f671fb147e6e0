/* SPDX-License-Identifier: Apache-2.0 */
/* trial_resume.c – connects an attempt to the files that follow its trial. */
#include "agent/internal.h"

#include <math.h>
#include <signal.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/helper/stale_copies.h"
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
    unsigned notices; /* those that were reported */
    void (*on_open)(struct trial *trial);
    char *latest_path;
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

/* All go to the attempt's log. `run` prints the urgent ones of its own agent, and
 * otherwise a sweep's first one with each tag. */
static const struct {
    const char *tag, *text; /* the text follows the trial's number */
    bool is_urgent;
} notices[SAVES_NOTICE_NR] = {
    /* clang-format off */
    [SAVES_NOTICE_CUT] = { TAG_SAVES_CUT,
        "ended during a save, which is discarded; it keeps an earlier save" },
    [SAVES_NOTICE_NO_SNAPSHOT] = { TAG_SAVES_UNPROTECTED,
        "has no snapshot of its last save, so a crash while it overwrites a checkpoint "
        "loses that; a program that writes a new file and renames it is safe" },
    [SAVES_NOTICE_UNLISTED] = { TAG_SAVES_UNPROTECTED,
        "has files that cannot be listed, so it may continue without some; they stay "
        "beside its checkpoint directory until it finishes" },
    [SAVES_NOTICE_NO_LATEST] = { NULL,
        "has no checkpoint among its files; if it had saved one, name it in "
        "run.resume_from" },
    [SAVES_NOTICE_SKIPPED_STEP] = { NULL,
        "was interrupted between a save and its report, so its curve may lack a step",
        .is_urgent = true },
    [SAVES_NOTICE_OLDER_FILES] = { TAG_SAVES_CUT,
        "could not start from its last save, and tries an older one" },
    [SAVES_NOTICE_WITHOUT_FILES] = { TAG_SAVES_UNUSED,
        "failed each time that it was given its earlier files, and starts without them",
        .is_urgent = true },
    [SAVES_NOTICE_STARTED_OVER] = { NULL,
        "did not continue from its earlier files, and starts again without them; if "
        "the program needs an option to resume, add it as run.resume",
        .is_urgent = true },
    [SAVES_NOTICE_REPEATED_ROWS] = { TAG_SAVES_UNUSED,
        "appended the same rows again to a table of its earlier attempt, so its value "
        "may count them twice; the program must skip them, or overwrite the file" },
    [SAVES_NOTICE_LOST_BEST] = { TAG_FILES_DISCARDED,
        "saved a best model after resuming although it had not improved, so that file "
        "may not match its value; the program's checkpoint must include its best "
        "score" },
    [SAVES_NOTICE_IGNORED_SOURCE] = { TAG_SAVES_UNUSED,
        "starts at the first step again, so it may not use the checkpoint of the trial "
        "that it continues; if the program needs an option to resume, add it with "
        "--set 'run.resume=--resume {latest_checkpoint}'", .is_urgent = true },
    /* clang-format on */
};

static char *about_trial(const struct trial *trial, const char *what)
{
    return mem_printf("trial %u %s", run_of_number(trial->key.trial).trial, what);
}

/* To the attempt's log, and to the user of this agent. */
static void warn_user(struct trial *trial, const char *what)
{
    AUTO_FREE char *text = about_trial(trial, what);
    agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    artifacts_warn(trial, str_from(text));
}

static void report_notice(struct trial *trial, enum saves_notice notice)
{
    AUTO_FREE char *what = about_trial(trial, notices[notice].text);
    AUTO_FREE char *text =
        notice == SAVES_NOTICE_NO_SNAPSHOT
            ? mem_printf("%s (%s)", what, trial->resume->saves.failure.msg)
            : mem_strdup(what);
    bool is_printed = notices[notice].is_urgent && trial->agent->preparer.in_place;
    artifacts_warn(trial, str_from(text));
    if (notices[notice].is_urgent) {
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    }
    if (notices[notice].tag != NULL && !is_printed) {
        trial_set_tag(trial, notices[notice].tag, text);
    }
}

static void report_notices(struct trial *trial)
{
    struct trial_resume *self = trial->resume;
    unsigned added = self->saves.engine.notices & ~self->notices;
    self->notices |= added;
    for (enum saves_notice notice = 0; notice < SAVES_NOTICE_NR; notice++) {
        if ((added & 1u << notice) != 0) {
            report_notice(trial, notice);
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

static void recover_run(uv_work_t *work)
{
    struct trial *trial = container_of(work, struct trial, copy);
    struct trial_resume *self = trial->resume;
    if (trial->copy_err.code != ERR_OK
        || (self->downloaded != NULL
            && import_download(self, &trial->copy_err) != ERR_OK)) {
        return;
    }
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
                                   .checks_steps = spec->rules >= 10,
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

static void recover_done(uv_work_t *work, int status)
{
    UNUSED(status);
    struct trial *trial = trial_work_done(work);
    if (trial == NULL) {
        return;
    }
    trial->resumed = trial->resume->saves.engine.start.is_resumed;
    if (trial->resume->is_imported) {
        artifacts_warn(trial,
                       STR_LIT("downloaded the last save that another agent had sent"));
    }
    if (trial->resume->has_stale_paths) {
        warn_user(trial,
                  "continues in another directory than its checkpoint names, so the "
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
        err_set(&trial->copy_err, err->code, "cannot get the files of %s: %s",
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
        warn_user(trial, text);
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
    struct run_id sweep = { 0 };
    memcpy(sweep.hex, trial->sweep->sweep_id, sizeof sweep.hex);
    self->member = (struct trial_source){
        mem_printf("trial %u", number), mem_strdup(run_id_of_trial(&sweep, number).hex),
        .next_step = min_i64(member->source_step, INT64_MAX - 1) + 1
    };
    if (spec->run.keeps_checkpoint_dir) {
        self->member.output_dir =
            mem_printf("%s/%s/%u", trial->sweep->checkpoint_path, sweep.hex, number);
    }
    return &self->member;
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
    *trial->resume = (struct trial_resume){ .trial = trial,
                                            .on_open = done,
                                            .progress.best_loss = INFINITY };
    trial->resume->source = find_source(trial->resume);
    trial_saves_init(&trial->resume->saves, checkpoint.dir, trial->key.attempt,
                     config_of(trial));
    if (trial->sweep->spec->run.checkpoint == CHECKPOINT_AUTO && !checkpoint.is_in_home
        && trial->agent->observer == NULL) {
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

/* Before rules 10, a start from scratch erases the curve, to which the trial returns if
 * that start fails too. */
bool trial_resume_keeps_curve(const struct trial *trial)
{
    bool has_others_files = trial->resume != NULL && trial->resume->is_from_source
                            && trial->start.member.source != trial->key.trial + 1;
    return (trial->resumed && !has_others_files)
           || (trial->resume != NULL && trial->resume->saves.engine.start.is_fallback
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
    return event;
}

static int64_t thread_cpu_ns(void)
{
    struct timespec now = { 0 };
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
    self->pause_ms = min_i64(max_i64(cpu_ms, copy_ms), POLL_MS_MAX);
    self->pause_ms += network_fs_of(self->saves.dir.path) != NULL ? NETWORK_POLL_MS : 0;
    if (self->wants_choice && is_own) {
        self->choice = trial_saves_choose(&self->saves);
    }
}

static void poll_done(uv_work_t *work, int status)
{
    UNUSED(status);
    struct trial_resume *self = container_of(work, struct trial_resume, poll);
    struct trial *trial = self->trial;
    const struct saves *engine = &self->saves.engine;
    self->is_polling = false;
    self->seen =
        (struct stop_sample){ { engine->watch.open.bytes, engine->watch.is_writing },
                              .digest = engine->watch.seen.digest };
    self->early_saves = engine->step.early_saves;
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

/* A program that was written for the checkpoint directory may count from 0 each time.
 */
static bool has_started_over(const struct trial *trial)
{
    const char *metric = trial->sweep->spec->objective.metric;
    return trial->resumed && !trial->resume->saves.engine.start.uses_checkpoint_dir
           && metric != NULL && metric_names_started_over(trial->names, metric);
}

static void judge_first_report(struct trial *trial, const struct agent_point *point)
{
    struct trial_resume *self = trial->resume;
    const struct first_report report = { .step = point->step,
                                         .has_step = !metric_names_counted(trial->names,
                                                                           point->name),
                                         .early_saves = self->early_saves };
    if (saves_judge_first_report(&self->saves.engine, report, &self->progress)) {
        report_notice(trial, SAVES_NOTICE_SKIPPED_STEP);
    }
    if (self->progress.is_ahead) {
        helper_attempt_kill(&trial->process);
    }
}

/* Reports the source's points before the trial's first one, if that continues them. */
static void continue_curve(struct trial *trial, const struct agent_point *first)
{
    const struct trial_resume *self = trial->resume;
    const struct trial_source *source = self->source;
    if (source == NULL || source->next_step == 0 || !trial->resumed
        || (!self->is_from_source && trial->start.gap_step > 0)) {
        return;
    }
    AUTO_VEC VEC(struct agent_point) points = { 0 };
    for (size_t i = 0; i < source->curve.len && source->curve.ptr[i].step < first->step;
         i++) {
        const struct agent_point point = { first->name, source->curve.ptr[i].step,
                                           first->time_ms, source->curve.ptr[i].value };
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
        report_notice(trial, SAVES_NOTICE_IGNORED_SOURCE);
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
        if (!self->progress.is_ahead && objective_keeps_best(objective)) {
            self->progress.best_loss =
                fmin(self->progress.best_loss, objective_loss(objective, point->value));
        }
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

void trial_resume_protect(const struct trial *trial, struct trial_manifest *manifest)
{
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
    if (is_settled(trial) && trial->restart == NULL) {
        trial->restart = mem_strdup(causes[trial->resume->saves.engine.restart]);
    }
}

void trial_resume_destroy(struct trial_resume *self)
{
    if (self != NULL) {
        trial_saves_fini(&self->saves);
        mem_free(self->latest_path);
        mem_free(self->member.name);
        mem_free(self->member.run);
        mem_free(self->member.output_dir);
        json_decref(self->downloaded);
        mem_free(self->choice.dir);
        mem_free(self);
    }
}
