/* SPDX-License-Identifier: Apache-2.0 */
/* best_save.c – keeps the save that belongs to a trial's best report, because the
 * program may overwrite it. */
#include "agent/saves/engine/internal.h"

#include <math.h>

#include "base/minmax.h"

bool best_reports_add(struct best_reports *reports, struct timed_report report)
{
    bool has_earlier = reports->last.time_ms != 0;
    bool is_best =
        isfinite(report.loss)
        && (reports->len == 0 || report.loss < reports->around[reports->best].loss);
    reports->first = has_earlier ? reports->first : report;
    if (is_best) {
        reports->around[0] = reports->last;
        reports->best = has_earlier;
        reports->len = reports->best;
    }
    bool is_kept = is_best || reports->len == reports->best + 1;
    if (is_kept) {
        reports->around[reports->len++] = report;
    }
    reports->last = report;
    return is_kept;
}

struct save_lead saves_lead(const struct saves *saves)
{
    int64_t ms = saves->progress.best.first.time_ms - saves->first_save_ms;
    return saves->first_save_ms > 0 && ms >= SAVES_LEAD_MS_MIN
               ? (struct save_lead){ ms, saves->first_series }
               : (struct save_lead){};
}

/* The last model that it writes before its first report. */
void best_save_note_first(struct saves *saves, trial_files live)
{
    int64_t report_ms = saves->progress.best.first.time_ms;
    for (size_t i = 0; saves->progress.reports.count <= 1 && i < live.len; i++) {
        const struct trial_file *file = live.ptr[i];
        int64_t time_ms = file->modified_ns / NS_PER_MS;
        if (file->modified_ns > saves->first.newest_ns && time_ms > saves->first_save_ms
            && (report_ms == 0 || time_ms < report_ms) && !file->is_open
            && trial_file_is_state(file) && path_is_weights(file->name, file->size)) {
            saves->first_save_ms = time_ms;
            saves->first_series = save_series(file->name);
        }
    }
}

static void keep(struct saves *saves, struct kept_model model, uint64_t room)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < saves->kept_files.len; i++) {
        bytes += saves->kept_files.ptr[i]->size;
    }
    saves_queue(saves,
                (struct saves_action){ SAVES_KEEP, .files = saves->kept_files,
                                       .model = model, .may_copy = bytes <= room });
}

void best_save_drop(struct saves *saves)
{
    if (saves->kept.files > 0) {
        saves->kept = (struct kept_model){};
        saves_queue(saves, (struct saves_action){ .kind = SAVES_KEEP });
    }
}

/* Sets `kept_files`, and returns the newest one's time; 0 if one is being written. */
static int64_t
gather(struct saves *saves, trial_files live, enum file_place place, struct str model)
{
    int64_t newest_ms = 0;
    vec_reset(&saves->kept_files);
    for (size_t i = 0; i < live.len; i++) {
        struct trial_file *file = live.ptr[i];
        if (file->place != place || file->is_link || !trial_file_is_state(file)
            || !model_includes(model, file->name)) {
            continue;
        }
        if (file->is_open) {
            return 0;
        }
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&saves->kept_files, file);
        newest_ms = MAX_OF(newest_ms, file->modified_ns / NS_PER_MS);
    }
    return newest_ms;
}

static void keep_save_of(struct saves *saves,
                         const struct best_reports *reports,
                         int64_t since_ms,
                         trial_files live,
                         uint64_t room)
{
    const struct timed_report *best = &reports->around[reports->best];
    if (reports->len == 0 || !saves->config.keeps_best || saves->config.is_output_dir
        || (saves->kept.files > 0 && saves->kept.loss < best->loss)) {
        return;
    }
    AUTO_VEC VEC(struct saved_file) saved = {};
    AUTO_VEC VEC(enum file_place) places = {};
    for (size_t i = 0; i < live.len; i++) {
        const struct trial_file *file = live.ptr[i];
        if (!file->is_open && !file->is_link && trial_file_is_state(file)) {
            vec_push(&saved,
                     ((struct saved_file){ file->name, file->size,
                                           .time_ms = file->modified_ns / NS_PER_MS }));
            vec_push(&places, file->place);
        }
    }
    const struct model_search search = {
        reports->around, reports->len, saved.ptr, saved.len, .reads_best = true,
        .since_ms = since_ms, .lead = reports->lead,
        /* A single report does not show how long a step is. */
        .now_ms = reports->len > 1
                      ? saves->progress.now_ms
                      : MIN_OF(saves->progress.now_ms, best->time_ms + SAME_SAVE_MS)
    };
    struct model_choice choice = model_choose(&search);
    int64_t time_ms =
        choice.report == best
            ? gather(saves, live, places.ptr[choice.file - saved.ptr], choice.path)
            : 0;
    /* A save may be seen before its last files, or after the program has removed some.
     */
    bool is_kept =
        saves->kept.files > 0 && saves->kept.loss == best->loss
        && saves->kept_files.len <= saves->kept.files
        && !(saves->kept.time_ms < best->time_ms && time_ms > best->time_ms
             && time_ms - best->time_ms < best->time_ms - saves->kept.time_ms);
    if (time_ms > 0 && !is_kept) {
        saves->has_earlier_model = false;
        keep(saves,
             (struct kept_model){ best->loss, best->step, time_ms,
                                  saves->kept_files.len },
             room);
    }
}

void best_save_begin(struct saves *saves, const struct saves_event *event)
{
    const struct source_model *source = &saves->config.source_model;
    const struct best_reports *earlier = &event->earlier;
    saves->kept = event->kept;
    int64_t time_ms =
        source->name != nullptr && saves->kept.files == 0
            ? gather(saves, event->live.files, source->place, str_from(source->name))
            : 0;
    if (time_ms > 0) {
        keep(saves,
             (struct kept_model){ source->loss, source->step, time_ms,
                                  saves->kept_files.len },
             UINT64_MAX);
    } else {
        keep_save_of(saves, earlier,
                     earlier->first.time_ms - earlier->lead.ms - SAME_SAVE_MS,
                     event->live.files, COPY_BYTES_MAX);
    }
    saves->has_earlier_model = true;
}

void best_save_follow(struct saves *saves, trial_files live, uint64_t room)
{
    struct best_reports reports = saves->progress.best;
    reports.lead = saves_lead(saves);
    /* The trial has gone back, and reports that step anew. */
    if (reports.len > 0 && saves->has_earlier_model
        && reports.first.step <= saves->kept.step) {
        best_save_drop(saves);
    }
    keep_save_of(saves, &reports, saves->first.newest_ns / NS_PER_MS + 1, live, room);
}

bool saves_keeps_result(const struct saves *saves)
{
    return saves->kept.files > 0
           && saves->kept.loss
                  <= fmin(saves->marks.best_loss, saves->progress.best_loss);
}
