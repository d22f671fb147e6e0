/* SPDX-License-Identifier: Apache-2.0 */
/* running.c – takes snapshots while the program runs, and drops those that it has left
 * behind. */
#include "agent/saves/engine/internal.h"

#include <math.h>

#include "base/minmax.h"

/* Snapshots leave space for so many saves, since other trials save too. */
#define SPARE_SAVES 2

void saves_on_started(struct saves *saves, const struct saves_event *event)
{
    save_watch_begin(&saves->watch, event->live.files);
    saves->before_step = saves->inherited;
    saves->first = saves->watch.seen;
    saves->version_at_objective = saves->watch.version;
    best_save_begin(saves, event);
    saves->step =
        (struct step_watch){ .models = saves->first.models,
                             .is_unfinished = saves->start.is_resumed
                                              && saves->start.was_unfinished };
}

/* Programs write logs and settings before they load anything. One without a model may
 * keep its progress in records, in small files, or in a file that stays open. One that
 * has never reported may keep it in records beside a model that it only uses. */
static bool shows_training(const struct saves *saves)
{
    const struct save_summary *first = &saves->first;
    const struct save_summary *now = &saves->watch.seen;
    if (saves->progress.reports.count > 0) {
        return true;
    }
    bool has_grown =
        first->models == 0
            ? now->work_bytes > first->work_bytes
            : saves->config.gap_step <= 0 && now->record_bytes > first->record_bytes;
    if (has_grown && saves->start.snapshot > 0) {
        return true;
    }
    return !saves->watch.is_writing
           && (now->models != first->models
               || (first->models == 0 && now->open_models != first->open_models));
}

/* The snapshot before the trusted one is still needed if a report turns out to be
 * missing. */
void saves_note_training(struct saves *saves)
{
    struct saves_marks *marks = &saves->marks;
    saves->has_trained |= shows_training(saves);
    marks->went_back = saves->progress.reports.count == 0 ? marks->went_back : 0;
    marks->best_loss = fmin(marks->best_loss, saves->progress.best_loss);
    marks->is_in_first_save &= !saves->has_trained;
    marks->failures = saves->has_trained ? 0 : marks->failures;
    saves_queue_marks(saves);
    if (saves->has_trained) {
        struct snapshot before = snapshot_before(saves, saves->trusted);
        snapshots_drop_between(saves, 0,
                               before.is_unfinished
                                   ? snapshot_before(saves, before.number).number
                                   : before.number);
        snapshots_drop_between(saves, saves->trusted, saves->inherited + 1);
    }
}

/* A report after the newest snapshot shows that it was not taken within a save. */
static void confirm_newest(struct saves *saves)
{
    struct snapshot newest = snapshot_newest(saves);
    if (saves->progress.reports.count > saves->reports_at_snapshot
        && newest.number > saves->inherited && newest.number != saves->trusted
        && !newest.is_unfinished) {
        saves_queue(saves,
                    (struct saves_action){ SAVES_SYNC, .number = newest.number });
        saves->trusted = newest.number;
        snapshots_drop_between(saves, 0, newest.number);
    }
}

/* Returns the space that snapshots may still take. */
static uint64_t make_room(struct saves *saves, const struct saves_event *event)
{
    uint64_t needed = SPARE_SAVES * last_save_bytes(event->live.files);
    uint64_t newest = snapshot_newest(saves).number;
    if (event->free_bytes >= needed) {
        return event->free_bytes - needed;
    }
    if (saves->has_trained && newest > saves->inherited && newest != saves->trusted) {
        saves->trusted = 0;
    }
    if (saves->marks.failures == 0) {
        saves->has_made_room = true;
        snapshots_drop_between(saves, 0, newest);
    }
    return 0;
}

static void
take_snapshot(struct saves *saves, const struct saves_event *event, uint64_t room)
{
    rollback_plan((trial_files){}, event->live,
                  (struct cut){ .scope = ROLLBACK_NOTHING }, &saves->rollback);
    struct saves_action action = snapshot_action(saves, MIN_OF(room, COPY_BYTES_MAX));
    action.is_running = true;
    saves_queue(saves, action);
}

/* A report ends all steps but its own, so going back costs one step at most. */
void saves_follow_step(struct saves *saves, int64_t elapsed_ms)
{
    struct reports reports = saves->progress.reports;
    struct step_watch *step = &saves->step;
    uint64_t newest = snapshot_newest(saves).number;
    struct step_watch was = *step;
    step_watch_step(step, &saves->watch, reports, elapsed_ms);
    saves->ends_step = was.is_unfinished && reports.count > 0 && step->early_saves == 0;
    if (step->early_saves == 1
        && (was.early_saves == 0 || was.reports != reports.count)) {
        saves->before_step = newest;
    }
    bool is_whole =
        saves->phase == SAVES_RUNNING && saves->watch.version == saves->watch.saved;
    uint64_t last = step->is_unfinished || !is_whole ? saves->before_step : newest;
    for (size_t i = 0; reports.count > 0 && i < saves->snapshots.len; i++) {
        struct snapshot *snapshot = &saves->snapshots.ptr[i];
        if (snapshot->is_unfinished && snapshot->number <= last) {
            snapshot->is_unfinished = snapshot->was_reported = false;
            saves_queue(saves, (struct saves_action){ SAVES_FINISH,
                                                      .number = snapshot->number });
        }
    }
}

void saves_on_polled(struct saves *saves, const struct saves_event *event)
{
    if (event->live.is_incomplete) {
        saves_miss_snapshot(saves);
        return;
    }
    bool is_due = save_watch_step(&saves->watch, event->live.files, event->elapsed_ms);
    saves_follow_step(saves, event->elapsed_ms);
    saves->unchanged_ms = saves->watch.version == saves->watch.saved
                              ? saves->unchanged_ms + event->elapsed_ms
                              : 0;
    best_save_note_first(saves, event->live.files);
    if (saves->progress.reports.count == 0) {
        saves->version_at_objective = saves->watch.version;
    }
    confirm_newest(saves);
    saves_note_training(saves);
    uint64_t room = make_room(saves, event);
    if (is_due && saves->marks.failures == 0) {
        take_snapshot(saves, event, room);
    }
    /* The training comes first. */
    if (event->free_bytes < last_save_bytes(event->live.files)) {
        best_save_drop(saves);
    } else {
        best_save_follow(saves, event->live.files, MIN_OF(room, COPY_BYTES_MAX));
    }
}

/* A program that saves before it evaluates never repeats an interrupted evaluation. */
bool saves_judge_first_report(const struct saves *saves,
                              struct first_report report,
                              struct saves_progress *progress)
{
    report.gap_step = saves->config.gap_step;
    report.was_unfinished = saves->start.was_unfinished;
    if (!saves->start.is_resumed || !first_report_skips_a_step(report)) {
        return false;
    }
    progress->skips_steps = first_report_is_comparable(report);
    progress->is_ahead = saves->start.can_go_back;
    return !progress->is_ahead && !progress->skips_steps && saves->config.keeps_best;
}
