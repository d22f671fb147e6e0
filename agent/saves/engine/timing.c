/* SPDX-License-Identifier: Apache-2.0 */
/* timing.c – follows a program's open files, saves and reports over time. */
#include "agent/saves/engine/timing.h"

#include "base/minmax.h"

/* A program that never pauses gets a snapshot this often, between two of its files. */
#define UNSAVED_MS_MAX 3000
/* A file that is open for longer, plus a second for each megabyte, stays open. */
#define OPEN_MS_MAX       10000
#define OPEN_MODEL_MS_MAX 120000
#define BYTES_PER_MS_MIN  1000
/* A stop does not wait for a model that grows by less in this time. */
#define SAVE_BYTES_MIN ((uint64_t)256 * 1024)
#define STALLED_MS_MAX 10000
#define QUIET_MS_MIN   50
/* A save may begin some time after the report that it belongs to, and may pause between
 * its files. Both take longer in a slower program: this part of one of its steps. */
#define DELAY_STEP_PARTS 4
#define DELAY_MS_MAX     3000
/* A report from a file may be read this much later than the save that followed it. */
#define REPORT_DELAY_MS 1000

/* ---- snapshots ---- */

static bool is_open_state(const struct trial_file *file)
{
    return file->is_open && trial_file_is_state(file);
}

/* The files of a save may have the same temporary name. */
static uint64_t id_of(const struct trial_file *file)
{
    return str_hash64(str_from(file->name)) + file->inode;
}

/* Continues the file's entry in `earlier`, and removes it from there. */
static struct open_file follow_file(open_file_list *earlier,
                                    const struct trial_file *file,
                                    int64_t model_ns,
                                    int64_t elapsed_ms)
{
    struct open_file found = { id_of(file), .model_ns = model_ns };
    for (size_t i = 0; i < earlier->len; i++) {
        const struct open_file *was = &earlier->ptr[i];
        bool is_reopened =
            file->size + SAVE_BYTES_MIN <= was->size
            || (was->given_ns != 0 && was->given_ns != file->modified_ns);
        if (was->id == found.id && !is_reopened) {
            found = *was;
            found.open_ms += elapsed_ms;
            vec_remove_at(earlier, i);
            break;
        }
    }
    found.size = file->size;
    found.is_model = path_is_model(file->name);
    found.stays_open |=
        found.open_ms >= (found.is_model ? OPEN_MODEL_MS_MAX : OPEN_MS_MAX)
                             + (int64_t)(file->size / BYTES_PER_MS_MIN);
    return found;
}

static void
follow_files(struct save_watch *watch, trial_files files, int64_t elapsed_ms)
{
    AUTO_VEC open_file_list closed = watch->files;
    watch->files = (open_file_list){};
    for (size_t i = 0; i < files.len; i++) {
        if (is_open_state(files.ptr[i])) {
            vec_push(&watch->files, follow_file(&closed, files.ptr[i],
                                                watch->seen.model_ns, elapsed_ms));
        }
    }
    int64_t longest_ms = -1;
    for (size_t i = 0; i < closed.len; i++) {
        if (!closed.ptr[i].stays_open) {
            longest_ms = MAX_OF(longest_ms, closed.ptr[i].open_ms + elapsed_ms);
        }
    }
    /* Shards are opened together, and closed one after another. */
    for (size_t i = 0; i < watch->files.len; i++) {
        if (watch->files.ptr[i].open_ms <= longest_ms) {
            watch->files.ptr[i].model_ns = watch->seen.model_ns;
        }
    }
}

/* A file is not part of a save if a whole model was written while it was open. */
static void judge_files(struct save_watch *watch, bool has_paused)
{
    watch->version = watch->seen.digest;
    watch->is_writing = false;
    watch->open = (struct open_files){ .bytes = 0 };
    for (size_t i = 0; i < watch->files.len; i++) {
        struct open_file *file = &watch->files.ptr[i];
        file->stays_open |= has_paused && watch->seen.model_ns > file->model_ns;
        if (file->stays_open) {
            watch->version += file->id;
        } else {
            watch->is_writing = true;
            watch->open.bytes += file->size;
            watch->open.has_model |= file->is_model;
        }
    }
}

void save_watch_begin(struct save_watch *watch, trial_files files)
{
    watch->seen = save_summary_of(files);
    for (size_t i = 0; i < files.len; i++) {
        if (is_open_state(files.ptr[i])) {
            vec_push(&watch->files,
                     ((struct open_file){ id_of(files.ptr[i]),
                                          .given_ns = files.ptr[i]->modified_ns,
                                          .stays_open = true }));
        }
    }
    judge_files(watch, false);
    watch->saved = watch->version;
}

bool save_watch_step(struct save_watch *watch, trial_files files, int64_t elapsed_ms)
{
    uint64_t before = watch->seen.digest;
    watch->seen = save_summary_of(files);
    bool has_changed = watch->seen.digest != before;
    watch->unsaved_ms += has_changed ? elapsed_ms : 0;
    bool has_paused = !has_changed || watch->unsaved_ms >= UNSAVED_MS_MAX;
    follow_files(watch, files, elapsed_ms);
    judge_files(watch, has_paused);
    bool is_due = has_paused && !watch->is_writing;
    watch->unsaved_ms = is_due ? 0 : watch->unsaved_ms;
    return is_due && watch->version != watch->saved;
}

/* ---- steps ---- */

int64_t save_delay_ms(struct reports reports)
{
    return MIN_OF(reports.step_ms / DELAY_STEP_PARTS, DELAY_MS_MAX);
}

void step_watch_step(struct step_watch *watch,
                     const struct save_watch *files,
                     struct reports reports,
                     int64_t elapsed_ms)
{
    bool has_reported = reports.count != watch->reports;
    bool is_saving = files->seen.models != watch->models || files->is_writing;
    if (has_reported) {
        watch->is_unfinished &=
            watch->early_saves > 0 && watch->since_save_ms >= REPORT_DELAY_MS;
        watch->since_report_ms = 0;
        watch->early_saves = 0;
    }
    /* A save may have begun right after the last check. */
    bool follows_report =
        reports.count > 0 && watch->since_report_ms <= save_delay_ms(reports);
    /* One check may fall between two files of a save. */
    bool continues = watch->has_saved && watch->since_save_ms < REPORT_DELAY_MS;
    if (is_saving && !continues && !follows_report) {
        /* A program that saves several times in a step resumes within the step. */
        watch->is_unfinished = ++watch->early_saves == 1;
    } else if (reports.count > 0 && watch->early_saves == 0 && !follows_report
               && !is_saving) {
        watch->is_unfinished = false;
    }
    watch->since_report_ms += has_reported ? 0 : elapsed_ms;
    watch->since_save_ms = is_saving ? 0 : watch->since_save_ms + elapsed_ms;
    watch->reports = reports.count;
    watch->models = files->seen.models;
    watch->has_saved |= is_saving;
}

bool first_report_is_comparable(struct first_report report)
{
    return report.has_step && report.gap_step > 0;
}

/* Without steps to compare, a second save before one report shows it. */
bool first_report_skips_a_step(struct first_report report)
{
    return first_report_is_comparable(report)
               ? report.step == report.gap_step
                     || (report.step > report.gap_step && report.was_unfinished)
               : report.was_unfinished && report.early_saves == 1;
}

/* ---- stopping ---- */

static bool is_saving(struct stop_watch *watch, struct stop_sample now)
{
    bool is_growing = now.open.bytes >= watch->bytes + SAVE_BYTES_MIN
                      || watch->bytes >= now.open.bytes + SAVE_BYTES_MIN;
    watch->bytes = is_growing ? now.open.bytes : watch->bytes;
    watch->stalled_ms =
        is_growing || !now.open.has_model ? 0 : watch->stalled_ms + now.elapsed_ms;
    return is_growing || (now.open.has_model && watch->stalled_ms < STALLED_MS_MAX);
}

static int64_t quiet_ms(const struct stop_watch *watch, struct reports reports)
{
    if (!watch->has_saved && (watch->awaits_save || !watch->expects_save)) {
        return watch->awaits_save ? watch->grace_ms : 0;
    }
    /* Otherwise a program that mostly saves would run to its end. */
    bool has_moved_on = reports.count > watch->reports + 1;
    return MAX_OF(QUIET_MS_MIN, has_moved_on ? 0 : save_delay_ms(reports));
}

enum stop_action stop_watch_step(struct stop_watch *watch, struct stop_sample now)
{
    bool saves = is_saving(watch, now);
    watch->paused_ms = saves ? 0 : watch->paused_ms + now.elapsed_ms;
    watch->has_saved |= saves || (watch->awaits_save && now.digest != watch->digest);
    if (now.is_overdue) {
        return saves ? STOP_CUTS_SAVE : STOP_TERMINATES;
    }
    if (saves || watch->paused_ms < quiet_ms(watch, now.reports)) {
        return STOP_WAITS;
    }
    if (watch->awaits_save || !watch->has_signal) {
        return STOP_TERMINATES;
    }
    watch->awaits_save = true;
    watch->digest = now.digest;
    watch->paused_ms = watch->stalled_ms = 0;
    watch->has_saved = false;
    return STOP_SIGNALS;
}
