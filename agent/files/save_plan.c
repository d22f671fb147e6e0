/* SPDX-License-Identifier: Apache-2.0 */
/* save_plan.c – tells saves from logs, and complete saves from running ones. */
#include "agent/files/save_plan.h"

#include "base/glob.h"
#include "base/minmax.h"
#include "core/work_files.h"
#include "package/rules/entry_names.h"
#include "package/rules/file_rules.h"

/* A program that never pauses gets a snapshot this often, between two of its files. */
#define UNSAVED_MS_MAX 3000
/* A file that is open for longer, plus a second for each megabyte, is a log. */
#define OPEN_MS_MAX       10000
#define OPEN_MODEL_MS_MAX 120000
#define BYTES_PER_MS_MIN  1000
/* A stop does not wait for a model that grows by less in this time. */
#define SAVE_BYTES_MIN ((uint64_t)256 * 1024)
#define STALLED_MS_MAX 10000
/* A save may begin some time after the report that it belongs to, and may pause between
 * its files. Both take longer in a slower program: this part of one of its steps. */
#define DELAY_STEP_PARTS 4
#define DELAY_MS_MAX     3000
/* A report from a file may be read this much later than the save that followed it. */
#define REPORT_DELAY_MS 1000

bool path_is_log(const char *path)
{
    const char *name = text_base_name(path);
    enum file_role role = file_role_of(name, false);
    return role == ROLE_LOG || role == ROLE_DATABASE
           || glob_match_any(
               "*.csv *.tsv *.jsonl *.wandb *.tfevents.* .nfs* log *log*.txt", name)
           || (role != ROLE_MODEL && path_kind_of(path) == NAME_SHARED);
}

bool path_is_model(const char *path)
{
    const char *name = text_base_name(path);
    return file_role_of(name, false) == ROLE_MODEL
           || glob_match_any("*.pt *.pth *.pth.tar", name);
}

bool trial_file_is_state(const struct trial_file *file)
{
    return file->content != NULL && file->change != FILE_UPDATED && !file->is_in_cache
           && !path_is_log(file->name);
}

struct save_summary save_summary_of(const struct trial_manifest *manifest)
{
    struct save_summary summary = { .digest = 0 };
    for (size_t i = 0; i < manifest->files.len; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        if (!trial_file_is_state(file) || file->is_link) {
            continue;
        }
        const uint64_t facts[] = { str_hash64(str_from(file->name)), file->place,
                                   file->size, (uint64_t)file->modified.tv_sec,
                                   (uint64_t)file->modified.tv_nsec };
        uint64_t digest = str_hash64(str_from_n((const char *)facts, sizeof facts));
        summary.digest += digest;
        summary.models +=
            file->size >= STAGED_BYTES_MIN || path_is_model(file->name) ? digest : 0;
        summary.best_models +=
            path_is_model(file->name)
                    && strstr(text_base_name(file->name), "best") != NULL
                ? digest
                : 0;
        summary.is_writing |= file->is_open;
        summary.has_open_model |= file->is_open && path_is_model(file->name);
        summary.open_bytes += file->is_open ? file->size : 0;
    }
    return summary;
}

bool save_is_partial(const struct trial_manifest *snapshot,
                     const struct trial_manifest *now)
{
    struct map_str by_name = { 0 };
    AUTO_VEC VEC(struct trial_file) unchanged = { 0 };
    const struct trial_file *rewritten = NULL; /* the last of them, as it was */
    for (size_t i = 0; i < now->files.len; i++) {
        map_str_set(&by_name, str_from(now->files.ptr[i]->name), now->files.ptr[i]);
    }
    for (size_t i = 0; i < snapshot->files.len; i++) {
        const struct trial_file *old = snapshot->files.ptr[i];
        const struct trial_file *file = map_str_get(&by_name, str_from(old->name));
        if (file == NULL || file->place != old->place || old->is_link
            || !trial_file_is_state(old)) {
            continue;
        }
        if (trial_file_compare_times(file, old) == 0) {
            vec_push(&unchanged, *old);
        } else if (path_is_model(old->name)
                   && (rewritten == NULL
                       || trial_file_compare_times(old, rewritten) > 0)) {
            rewritten = old;
        }
    }
    map_str_fini(&by_name);
    bool found = false;
    for (size_t i = 0; rewritten != NULL && i < unchanged.len && !found; i++) {
        found = trial_file_compare_times(&unchanged.ptr[i], rewritten) >= 0
                && unchanged.ptr[i].modified.tv_sec - rewritten->modified.tv_sec
                       <= SAME_SAVE_S;
    }
    return found;
}

/* ---- the latest checkpoint ---- */

static bool ends_with_pattern(const char *path, const char *pattern)
{
    bool found = glob_match(str_from(pattern), str_from(path));
    for (const char *at = strchr(path, '/'); at != NULL && !found;
         at = strchr(at + 1, '/')) {
        found = glob_match(str_from(pattern), str_from(at + 1));
    }
    return found;
}

/* 0: it is none. The best model, an average and parts of the state are often saved
 * later. */
static int checkpoint_rank(const struct trial_file *file)
{
    const char *name = text_base_name(file->name);
    if (!trial_file_is_state(file) || !path_is_model(name)
        || glob_match_any(".* *.tmp *.new *.part *.txt *.png", name)) {
        return 0;
    }
    return glob_match_any("*best* ema* *[._-]ema* *optim* *sched*", name) ? 1
           : glob_match_any("*last* *latest* *checkpoint* *ckpt*", name)  ? 3
                                                                          : 2;
}

/* Within one tick of the clock, step-10 follows step-9. */
static bool is_newer(const struct trial_file *a, const struct trial_file *b)
{
    int order = trial_file_compare_times(a, b);
    if (order != 0) {
        return order > 0;
    }
    return strlen(a->name) != strlen(b->name) ? strlen(a->name) > strlen(b->name)
                                              : strcmp(a->name, b->name) > 0;
}

const struct trial_file *latest_checkpoint(const struct trial_manifest *manifest,
                                           const char *pattern)
{
    const struct trial_file *latest = NULL;
    int best = 0;
    for (size_t i = 0; i < manifest->files.len; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        int rank = pattern == NULL ? checkpoint_rank(file)
                                   : file->change != FILE_REMOVED
                                         && ends_with_pattern(file->name, pattern);
        if (rank > best || (rank == best && latest != NULL && is_newer(file, latest))) {
            latest = file;
            best = rank;
        }
    }
    return latest;
}

/* ---- watching ---- */

enum save_action
save_watch_step(struct save_watch *watch, struct save_summary now, int64_t elapsed_ms)
{
    bool has_paused = now.digest == watch->seen.digest;
    int64_t allowed_ms = (now.has_open_model ? OPEN_MODEL_MS_MAX : OPEN_MS_MAX)
                         + (int64_t)(now.open_bytes / BYTES_PER_MS_MIN);
    /* A much smaller size belongs to the next file of a save. */
    bool stays_open = watch->seen.is_writing
                      && now.open_bytes + SAVE_BYTES_MIN > watch->seen.open_bytes;
    watch->open_ms = stays_open ? watch->open_ms + elapsed_ms : 0;
    watch->seen = now;
    if (now.is_writing) {
        return watch->open_ms >= allowed_ms ? SAVE_IGNORE_OPEN : SAVE_WAIT;
    }
    watch->unsaved_ms += elapsed_ms;
    if (now.digest != watch->saved && !has_paused
        && watch->unsaved_ms < UNSAVED_MS_MAX) {
        return SAVE_WAIT;
    }
    watch->unsaved_ms = 0;
    return now.digest != watch->saved ? SAVE_SNAPSHOT : SAVE_WAIT;
}

int64_t save_delay_ms(struct reports reports)
{
    return min_i64(reports.step_ms / DELAY_STEP_PARTS, DELAY_MS_MAX);
}

void step_watch_step(struct step_watch *watch,
                     struct save_summary now,
                     struct reports reports,
                     int64_t elapsed_ms)
{
    bool has_reported = reports.count != watch->reports;
    bool is_saving = now.models != watch->models || now.has_open_model;
    if (has_reported) {
        watch->is_unfinished &=
            watch->early_saves > 0 && watch->since_save_ms >= REPORT_DELAY_MS;
        watch->since_report_ms = 0;
        watch->early_saves = 0;
    }
    /* A save may have begun right after the last check. */
    bool follows_report =
        reports.count > 0 && watch->since_report_ms <= save_delay_ms(reports);
    if (is_saving && !watch->is_saving && !follows_report) {
        /* A program that saves several times in a step resumes within the step. */
        watch->is_unfinished = ++watch->early_saves == 1;
    } else if (reports.count > 0 && watch->early_saves == 0 && !follows_report
               && !is_saving) {
        watch->is_unfinished = false;
    }
    watch->since_report_ms += has_reported ? 0 : elapsed_ms;
    watch->since_save_ms = is_saving ? 0 : watch->since_save_ms + elapsed_ms;
    watch->reports = reports.count;
    watch->models = now.models;
    watch->is_saving = is_saving;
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

bool pause_watch_step(struct pause_watch *watch,
                      struct open_files now,
                      int64_t elapsed_ms)
{
    bool is_growing = now.bytes >= watch->bytes + SAVE_BYTES_MIN
                      || watch->bytes >= now.bytes + SAVE_BYTES_MIN;
    watch->bytes = is_growing ? now.bytes : watch->bytes;
    watch->stalled_ms =
        is_growing || !now.has_model ? 0 : watch->stalled_ms + elapsed_ms;
    bool is_saving =
        is_growing || (now.has_model && watch->stalled_ms < STALLED_MS_MAX);
    watch->paused_ms = is_saving ? 0 : watch->paused_ms + elapsed_ms;
    watch->has_saved |= is_saving;
    return is_saving;
}
