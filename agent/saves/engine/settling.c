/* SPDX-License-Identifier: Apache-2.0 */
/* settling.c – turns the files that an attempt left into those that the next one gets.
 * That happens after its exit, or before the next attempt if its agent has died. */
#include "agent/saves/engine/internal.h"

#include <math.h>

#include "base/glob.h"

/* Going back without end could keep a trial in short jobs from ever finishing. */
#define WENT_BACK_MAX 3

/* ---- going back ---- */

static void begin_rewind(struct saves *saves)
{
    saves->marks.is_rewinding = true;
    /* The best step may be repeated, with another result. */
    saves->marks.best_loss = INFINITY;
    saves_queue_marks(saves);
}

static void end_rewind(struct saves *saves)
{
    saves->marks.is_rewinding = false;
    saves_queue_marks(saves);
}

/* Discards the attempt's files in favour of a snapshot. */
static void reset_to_snapshot(struct saves *saves)
{
    saves_queue(saves, (struct saves_action){ SAVES_RESET, snapshot_choose(saves),
                                              .omits_cut = saves->marks.failures > 0 });
    saves_queue(saves, (struct saves_action){ .kind = SAVES_RELEASE });
    end_rewind(saves);
}

static void go_back(struct saves *saves, uint64_t from)
{
    saves->marks.went_back++;
    begin_rewind(saves);
    snapshots_go_back(saves, from);
    reset_to_snapshot(saves);
}

/* Before its first report, a program's small files are its settings. */
static bool has_progress(const struct saves *saves)
{
    const struct saves_config *config = &saves->config;
    bool found = false;
    for (size_t i = 0; i < saves->snapshots.len && !found; i++) {
        AUTO_VEC trial_files whole =
            files_without_cut(saves->snapshots.ptr[i].listing.files);
        struct save_summary summary = save_summary_of(whole);
        found = latest_checkpoint(whole, config->pattern) != nullptr
                || (!config->needs_latest
                    && (summary.models != 0 || summary.record_bytes > 0
                        || (summary.digest != 0 && config->gap_step > 0)));
    }
    return found && !saves->marks.is_in_first_save;
}

/* An error may have another cause than the files, so only the user discards progress.
 * Other files stay until it has trained without them. */
static void fall_back(struct saves *saves, bool had_error)
{
    saves->marks.failures = saves->start.snapshot > 0 ? saves->marks.failures + 1 : 0;
    bool is_last = saves->marks.failures > 0 && snapshots_are_used_up(saves);
    if (is_last && saves->config.needs_files) {
        saves->marks.failures = 0;
    } else if (is_last && had_error && has_progress(saves)) {
        saves->marks.failures = 0;
        saves_notify(saves, SAVES_NOTICE_CANNOT_RESUME);
    }
    saves->restart =
        saves->marks.failures > 0 ? SAVES_RESTART_FALLBACK : SAVES_RESTART_NONE;
    begin_rewind(saves);
    snapshots_drop_between(saves, saves->inherited, UINT64_MAX);
    reset_to_snapshot(saves);
}

/* ---- keeping an attempt's files ---- */

/* A step's best model follows its report. It may be cut, or have been about to begin.
 */
static bool lacks_best_model(const struct saves *saves, struct cut cut)
{
    struct snapshot base = snapshot_newest(saves);
    return base.was_reported && saves->marks.gap == GAP_NONE
           && (saves->snapshots.len > 1 || base.number == 1)
           && (cut.scope != ROLLBACK_NOTHING || (!cut.is_paused && !cut.has_new_model));
}

static void undo_cut(struct saves *saves, struct listing live, enum saves_end end)
{
    struct listing newest = snapshot_newest(saves).listing;
    struct cut cut = find_cut(newest.files, live.files, end == SAVES_PAUSED);
    /* An outdated snapshot would replace complete saves. */
    bool may_undo = end != SAVES_SUCCEEDED && !newest.is_incomplete
                    && (saves->marks.gap != GAP_AFTER_NEWEST || !cut.has_new_model);
    bool undoes_step = may_undo && lacks_best_model(saves, cut);
    cut.scope = undoes_step ? ROLLBACK_SAVE : may_undo ? cut.scope : ROLLBACK_NOTHING;
    if (undoes_step) {
        begin_rewind(saves);
        snapshots_go_back(saves, UINT64_MAX);
    }
    struct snapshot base = snapshot_newest(saves);
    struct rollback *rollback = &saves->rollback;
    rollback_plan(base.listing.files, live, cut, rollback);
    if (!undoes_step && rollback->removed.len + rollback->restored.len == 0) {
        return;
    }
    saves_notify(saves, SAVES_NOTICE_CUT);
    saves->step.is_unfinished = base.is_unfinished;
    begin_rewind(saves);
    saves_queue(saves,
                (struct saves_action){ SAVES_REMOVE, .files = rollback->removed });
    saves_queue(saves,
                (struct saves_action){ SAVES_RESTORE, .files = rollback->restored });
    end_rewind(saves);
}

/* A complete save would soon have had a snapshot. This one may lack some files. */
static void note_first_save(struct saves *saves)
{
    struct listing newest = snapshot_newest(saves).listing;
    struct save_summary was = save_summary_of(newest.files);
    struct save_summary is = save_summary_of(saves->rollback.result);
    if (saves->marks.gap == GAP_NONE && !newest.is_incomplete && was.models == 0
        && (is.models != 0 || (is.open_models != 0 && was.open_models == 0))) {
        saves->marks.is_in_first_save = true;
        saves_queue_marks(saves);
    }
}

/* Once the snapshot is there, the attempt's directories are released. */
static void keep_files(struct saves *saves, uint64_t copy_bytes_max)
{
    struct snapshot newest = snapshot_newest(saves);
    struct saves_action action = snapshot_action(saves, copy_bytes_max);
    saves->inherited = newest.number;
    saves->trusted = 0;
    action.replaces = newest.number > 0 && !newest.listing.is_incomplete
                      && save_summary_of(action.files).digest
                             == save_summary_of(newest.listing.files).digest;
    saves_queue(saves, action);
}

/* ---- before an attempt ---- */

static void take_over(struct saves *saves, struct listing live, bool is_abandoned)
{
    struct snapshot newest = snapshot_newest(saves);
    /* Nothing shows whether a save after the newest snapshot has had its report. */
    saves->first = save_summary_of(newest.listing.files);
    saves->start.was_unfinished = newest.is_unfinished;
    saves->step.is_unfinished = true;
    if (live.is_incomplete) {
        saves_notify(saves, SAVES_NOTICE_UNLISTED);
    }
    undo_cut(saves, live, SAVES_KILLED);
    if (is_abandoned) {
        note_first_save(saves);
    }
    keep_files(saves, UINT64_MAX);
}

static bool uses_checkpoint_dir(trial_files live)
{
    bool found = false;
    for (size_t i = 0; i < live.len && !found; i++) {
        found = live.ptr[i]->place == PLACE_CHECKPOINT;
    }
    return found;
}

static bool may_go_back(const struct saves *saves)
{
    return saves->marks.failures == 0 && saves->marks.gap == GAP_NONE
           && saves->marks.went_back < WENT_BACK_MAX;
}

static void describe_files(struct saves *saves, trial_files files)
{
    struct saves_start *start = &saves->start;
    struct save_summary summary = save_summary_of(files);
    const struct trial_file *latest = latest_checkpoint(files, saves->config.pattern);
    bool has_checkpoint = latest != NULL || summary.digest != 0;
    bool lacks_latest = saves->config.needs_latest && latest == NULL;
    start->is_resumed = start->uses_checkpoint_dir || (has_checkpoint && !lacks_latest);
    start->adds_resume_args =
        !lacks_latest && (start->is_resumed || summary.work_bytes > 0);
    if (latest != NULL) {
        start->latest = mem_strdup(latest->name);
        start->latest_place = latest->place;
    }
    if (has_checkpoint && lacks_latest) {
        saves_notify(saves, SAVES_NOTICE_NO_LATEST);
    }
}

/* Without a checkpoint, they are the curve of a training that starts again. The program
 * would append to it, or move on to a directory that the sweep does not read. */
static bool are_only_metrics(const struct saves_config *config, trial_files files)
{
    bool has_other_record = false;
    for (size_t i = 0; i < files.len && !has_other_record; i++) {
        struct str name = str_from(text_base_name(files.ptr[i]->name));
        has_other_record = trial_file_is_record(files.ptr[i]);
        for (size_t k = 0; k < config->metric_files.len; k++) {
            has_other_record &=
                !glob_match(str_from(config->metric_files.ptr[k]), name);
        }
    }
    return config->metric_files.len > 0 && !has_other_record;
}

static void decide_start(struct saves *saves, trial_files live)
{
    struct snapshot chosen = snapshot_find(saves, snapshot_choose(saves));
    struct saves_start *start = &saves->start;
    *start =
        (struct saves_start){ chosen.number, .is_fallback = saves->marks.failures > 0,
                              .uses_checkpoint_dir = !saves->config.is_output_dir
                                                     && uses_checkpoint_dir(live),
                              .was_unfinished = chosen.is_unfinished };
    AUTO_VEC trial_files whole = files_without_cut(chosen.listing.files);
    describe_files(saves, start->is_fallback ? whole : chosen.listing.files);
    if (!start->is_resumed && are_only_metrics(&saves->config, chosen.listing.files)) {
        start->snapshot = 0;
        start->adds_resume_args = false;
    }
    start->can_go_back = start->is_resumed && may_go_back(saves)
                         && (saves->snapshots.len > 1
                             || (chosen.is_unfinished && saves->config.gap_step <= 0));
    if (start->is_resumed && chosen.is_unfinished && saves->marks.skips_steps) {
        saves_notify(saves, SAVES_NOTICE_SKIPPED_STEP); /* it may not go back further */
    }
    if (saves->marks.failures > 1 && chosen.number == 0) {
        saves_notify(saves, SAVES_NOTICE_WITHOUT_FILES);
    }
    if (chosen.number > 0 && chosen.number < saves->inherited) {
        saves_notify(saves, SAVES_NOTICE_OLDER_FILES);
    }
    saves->trusted = start->snapshot;
    saves->phase = SAVES_READY;
}

void saves_on_opened(struct saves *saves, const struct saves_event *event)
{
    struct snapshot newest = snapshot_newest(saves);
    saves->marks = event->marks;
    saves->inherited = newest.number;
    if (saves->marks.is_rewinding
        || (event->is_abandoned && saves->marks.failures > 0)) {
        begin_rewind(saves);
        reset_to_snapshot(saves);
    } else if (event->is_abandoned
               || (newest.number == 0 && event->live.files.len > 0)) {
        /* Releases before 0.6.0 took no snapshots. */
        take_over(saves, event->live, event->is_abandoned);
    } else if (may_go_back(saves) && saves->marks.skips_steps && newest.is_unfinished
               && saves->snapshots.len > 1) {
        go_back(saves, newest.number);
    } else {
        decide_start(saves, event->live.files);
    }
}

/* ---- after it ---- */

/* Models that it was given as open, and has not written, stay so. */
static void close_files(struct saves *saves, trial_files live)
{
    for (size_t i = 0; i < live.len; i++) {
        struct trial_file *file = live.ptr[i];
        if (file->is_open
            && (saves->first.open_models == 0
                || file->modified_ns > saves->first.newest_ns)) {
            file->is_open = false;
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&saves->closed, file);
        }
    }
    saves_queue(saves, (struct saves_action){ SAVES_CLOSE, .files = saves->closed });
}

/* A resumed program without a step left may have skipped the last one's report. */
static void judge_silent_success(struct saves *saves)
{
    bool has_earlier_reports = saves->config.gap_step > 0;
    bool was_unfinished = saves->start.was_unfinished;
    saves->progress.skips_steps |= has_earlier_reports && was_unfinished;
    saves->progress.is_ahead |= saves->start.can_go_back
                                && (has_earlier_reports
                                    || (was_unfinished && saves->step.early_saves == 0
                                        && saves->config.has_objective));
    if (has_earlier_reports && was_unfinished && !saves->progress.is_ahead) {
        saves_notify(saves, SAVES_NOTICE_SKIPPED_STEP);
    }
}

/* A program may also skip its work because it finds the logs of an earlier attempt. */
static enum saves_end judge_end(struct saves *saves, const struct saves_event *event)
{
    bool is_silent = event->end == SAVES_SUCCEEDED && event->progress.reports.count == 0
                     && !event->progress.was_told_to_stop;
    if (is_silent && saves->start.is_resumed) {
        judge_silent_success(saves);
    }
    return is_silent && saves->config.has_objective && !saves->start.is_resumed
                   && saves->start.snapshot > 0
               ? SAVES_FAILED
               : event->end;
}

static bool has_saved(const struct saves *saves)
{
    const struct save_watch *now = &saves->watch;
    return now->seen.models != saves->first.models
           || (!now->is_writing && now->seen.open_models != saves->first.open_models)
           || (saves->has_trained && now->version != saves->version_at_objective);
}

/* If this fails, the files stay in place, and the next attempt takes them over. So they
 * are copied only if that attempt would not know that they are complete. */
static void settle_files(struct saves *saves, struct listing live, enum saves_end end)
{
    saves->step.is_unfinished &=
        saves->step.early_saves > 0 || saves->progress.reports.count == 0;
    undo_cut(saves, live, end);
    if (end == SAVES_KILLED || end == SAVES_FAILED) {
        note_first_save(saves);
    }
    best_save_follow(saves, saves->rollback.result, 0);
    keep_files(saves, end == SAVES_PAUSED ? COPY_BYTES_MAX : 0);
}

void saves_on_exited(struct saves *saves, const struct saves_event *event)
{
    enum saves_end end = judge_end(saves, event);
    if (event->end == SAVES_SUCCEEDED) {
        close_files(saves, event->live.files);
    }
    if (!event->live.is_incomplete) {
        (void)save_watch_step(&saves->watch, event->live.files, 0);
    }
    saves_follow_step(saves, 0);
    saves->has_trained |= end == SAVES_SUCCEEDED || event->has_new_state;
    saves_note_training(saves);
    saves->has_saved = has_saved(saves);
    if (event->repeats_rows && end == SAVES_SUCCEEDED && saves->config.gap_step <= 0) {
        saves_notify(saves, SAVES_NOTICE_REPEATED_ROWS);
    }
    if (saves->progress.has_started_over) {
        saves->restart = SAVES_RESTART_STARTED_OVER;
        saves_notify(saves, SAVES_NOTICE_STARTED_OVER);
        go_back(saves, 0);
    } else if (saves->progress.is_ahead && saves->has_made_room) {
        saves->restart = SAVES_RESTART_AHEAD;
        saves->marks.went_back = WENT_BACK_MAX;
        saves_notify(saves, SAVES_NOTICE_SKIPPED_STEP);
        begin_rewind(saves);
        reset_to_snapshot(saves);
    } else if (saves->progress.is_ahead) {
        saves->restart = SAVES_RESTART_AHEAD;
        saves->marks.skips_steps |= saves->progress.skips_steps;
        go_back(saves, saves->start.snapshot);
    } else if (end == SAVES_FAILED && !saves->has_trained
               && (saves->start.snapshot > 0 || saves->start.is_fallback)) {
        fall_back(saves, event->end == SAVES_FAILED);
    } else if (saves->marks.failures > 0) {
        begin_rewind(saves);
        reset_to_snapshot(saves);
    } else if (!event->live.is_incomplete) {
        settle_files(saves, event->live, end);
        saves->unsaved_step = first_unsaved_step(saves->rollback.result, event->reports,
                                                 saves->first.newest_ns / NS_PER_MS + 1,
                                                 saves_lead(saves));
    }
}
