/* SPDX-License-Identifier: Apache-2.0 */
/* trial_saves.c – takes, chooses and removes the snapshots of one trial. */
#include "agent/files/trial_saves.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/files/snapshot.h"
#include "agent/helper/stale_copies.h"
#include "base/sort.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/network_fs.h"
#include "base/times.h"
#include "package/rules/entry_names.h"

#define SAVE_PREFIX   "save-"
#define MARKER_PREFIX "running-"
#define WENT_BACK     "went-back"
#define SKIPS         "skips"
#define BEST          "best"
/* Going back without end could keep a trial in short jobs from ever finishing. */
#define WENT_BACK_MAX 3
/* The first failure may have had another cause, so a lone snapshot is tried twice. */
#define TRIES_MIN 2

void trial_saves_init(struct trial_saves *saves,
                      const char *checkpoint_dir,
                      uint32_t attempt)
{
    char *dir = mem_printf("%s" TRIAL_FILES_SUFFIX, checkpoint_dir);
    *saves = (struct trial_saves){ .dir = dir,
                                   .best_loss = INFINITY,
                                   .earlier_best_loss = INFINITY,
                                   .stored_best_loss = INFINITY,
                                   .checkpoint_dir = mem_strdup(checkpoint_dir),
                                   .artifacts_dir = fsx_path_join(dir, "artifacts"),
                                   .project_top = fsx_path_join(dir, PLACED_COPY_NAME),
                                   .marker = mem_printf("%s/" MARKER_PREFIX "%u", dir,
                                                        attempt) };
}

void trial_saves_fini(struct trial_saves *saves)
{
    mem_free(saves->dir);
    mem_free(saves->checkpoint_dir);
    mem_free(saves->artifacts_dir);
    mem_free(saves->project_top);
    mem_free(saves->marker);
    mem_free(saves->latest);
    vec_fini(&saves->numbers);
}

bool trial_saves_are_own(const struct trial_saves *saves)
{
    return fsx_exists(saves->marker);
}

/* ---- snapshots ---- */

static char *snapshot_path(const struct trial_saves *saves, uint64_t number)
{
    return mem_printf("%s/" SAVE_PREFIX "%llu", saves->dir, (unsigned long long)number);
}

static uint64_t newest(const struct trial_saves *saves)
{
    return saves->numbers.len > 0 ? saves->numbers.ptr[saves->numbers.len - 1] : 0;
}

/* Of the snapshot before this one; 0: none. */
static uint64_t number_before(const struct trial_saves *saves, uint64_t number)
{
    uint64_t found = 0;
    for (size_t i = 0; i < saves->numbers.len && saves->numbers.ptr[i] < number; i++) {
        found = saves->numbers.ptr[i];
    }
    return found;
}

/* Those between the two numbers, apart from the trusted one. */
static void remove_between(struct trial_saves *saves, uint64_t after, uint64_t before)
{
    for (size_t i = saves->numbers.len; i-- > 0;) {
        uint64_t number = saves->numbers.ptr[i];
        AUTO_FREE char *path = snapshot_path(saves, number);
        AUTO_FREE char *part = mem_printf("%s.part", path);
        if (number > after && number < before && number != saves->trusted
            && number != saves->in_use && rename(path, part) == 0) {
            IGNORE_ERR(fsx_remove_tree(part, NULL), "it only takes space");
            vec_remove_at(&saves->numbers, i);
        }
    }
}

static char *unfinished_mark(const struct trial_saves *saves, uint64_t number)
{
    AUTO_FREE char *path = snapshot_path(saves, number);
    return fsx_path_join(path, "unfinished");
}

static bool is_unfinished(const struct trial_saves *saves, uint64_t number)
{
    AUTO_FREE char *mark = unfinished_mark(saves, number);
    return number > 0 && fsx_exists(mark);
}

static void mark_newest(const struct trial_saves *saves)
{
    AUTO_FREE char *mark = unfinished_mark(saves, newest(saves));
    IGNORE_ERR(saves->step.is_unfinished
                   ? overlay_write(mark, STR_LIT(""), NULL) != ERR_OK
                   : unlink(mark) != 0,
               "a full disk ends the attempt anyway");
}

char *trial_saves_unfinished_mark(const struct trial_saves *saves)
{
    return saves->step.is_unfinished && newest(saves) > saves->inherited
               ? unfinished_mark(saves, newest(saves))
               : NULL;
}

/* Its best model may have been about to follow. */
static bool ended_after_report(const struct trial_saves *saves)
{
    AUTO_FREE char *mark = unfinished_mark(saves, newest(saves));
    struct stat status;
    return lstat(mark, &status) == 0 && status.st_size > 0;
}

static void drop_from(struct trial_saves *saves, uint64_t number)
{
    saves->trusted = 0;
    remove_between(saves, number > 0 ? number - 1 : 0, UINT64_MAX);
}

static enum err_code write_count(const struct trial_saves *saves,
                                 const char *name,
                                 size_t count,
                                 struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(saves->dir, name);
    AUTO_FREE char *bytes = mem_alloc(count + 1);
    return overlay_write(path, str_from_n(bytes, count), err);
}

static void set_went_back(struct trial_saves *saves, size_t count)
{
    IGNORE_ERR(count != saves->went_back && write_count(saves, WENT_BACK, count, NULL),
               "a full disk ends the attempt anyway");
    saves->went_back = count;
}

/* The oldest one stays, unless only the trial's start came before it. */
static void drop_unfinished(struct trial_saves *saves)
{
    for (size_t i = saves->numbers.len; i-- > 0;) {
        uint64_t number = saves->numbers.ptr[i];
        if (!is_unfinished(saves, number) || (i == 0 && number > 1)) {
            return;
        }
        drop_from(saves, number);
    }
}

static enum err_code
take_snapshot(struct trial_saves *saves, struct snapshot_source source, struct err *err)
{
    uint64_t number =
        (newest(saves) > saves->inherited ? newest(saves) : saves->inherited) + 1;
    AUTO_FREE char *earlier = snapshot_path(saves, newest(saves));
    AUTO_FREE char *path = snapshot_path(saves, number);
    source.earlier = newest(saves) > 0 ? earlier : NULL;
    enum err_code code = snapshot_take(path, source, err);
    if (code == ERR_OK) {
        vec_push(&saves->numbers, number);
        mark_newest(saves);
        remove_between(saves, saves->inherited, number_before(saves, number));
    }
    return code;
}

static void links_fini(struct map_u64 *links)
{
    map_u64_destroy_all(links, mem_free);
}

static struct map_u64 count_links(const struct trial_saves *saves)
{
    struct map_u64 links = { 0 };
    for (size_t i = 0; i < saves->numbers.len; i++) {
        AUTO_FREE char *path = snapshot_path(saves, saves->numbers.ptr[i]);
        snapshot_count_links(path, &links);
    }
    return links;
}

static enum err_code restore_place(const struct trial_saves *saves,
                                   enum file_place place,
                                   const char *to,
                                   struct err *err)
{
    AUTO_FREE char *path = snapshot_path(saves, saves->trusted);
    CLEANUP(trial_manifest_fini) struct trial_manifest listed = snapshot_list(path);
    CLEANUP(links_fini) struct map_u64 links = count_links(saves);
    return listed.err.code != ERR_OK
               ? err_set(err, listed.err.code, "%s", listed.err.msg)
               : snapshot_restore(&listed, place, to, &links, err);
}

/* The newest one, then older ones, then none. */
static void choose_snapshot(struct trial_saves *saves)
{
    size_t len = saves->numbers.len;
    size_t back = saves->failures < TRIES_MIN && len == 1 ? 0 : saves->failures;
    saves->trusted = back < len ? saves->numbers.ptr[len - 1 - back] : 0;
}

static enum err_code roll_back(struct trial_saves *saves, struct err *err)
{
    AUTO_FREE char *best = fsx_path_join(saves->dir, BEST);
    unlink(best); /* its step may be repeated, with another result */
    saves->earlier_best_loss = INFINITY;
    choose_snapshot(saves);
    AUTO_DIR struct dir entries = dir_open(saves->checkpoint_dir);
    while (dir_next(&entries)) {
        AUTO_FREE char *path = fsx_path_join(saves->checkpoint_dir, entries.name);
        if (fsx_remove_tree(path, err) != ERR_OK) {
            return err->code;
        }
    }
    return restore_place(saves, PLACE_CHECKPOINT, saves->checkpoint_dir, err);
}

static enum err_code
set_failures(struct trial_saves *saves, size_t count, struct err *err)
{
    saves->failures = count;
    return write_count(saves, TRIAL_FILES_MARK, count, err);
}

static enum err_code go_back(struct trial_saves *saves, uint64_t from, struct err *err)
{
    drop_from(saves, from);
    drop_unfinished(saves);
    set_went_back(saves, saves->went_back + 1);
    return saves->skips_steps && write_count(saves, SKIPS, 0, err) != ERR_OK
               ? err->code
               : roll_back(saves, err);
}

/* ---- the attempt's files ---- */

static struct trial_manifest list_files(const struct trial_saves *saves)
{
    struct trial_manifest manifest = { .lists_directories = true };
    manifest_add_tree(&manifest, (struct file_search){ PLACE_CHECKPOINT, FILE_CREATED,
                                                       .dir = saves->checkpoint_dir });
    manifest_add_tree(&manifest, (struct file_search){ PLACE_ARTIFACTS, FILE_CREATED,
                                                       .dir = saves->artifacts_dir });
    if (saves->copy != NULL) {
        work_copy_list_changes_so_far(saves->copy, &manifest);
    }
    return manifest;
}

/* The copy's stamps went with its agent. The trial's files there are those that are
 * newer than the marker, and those of the last snapshot, which keep their old dates. */
static void list_abandoned_copy(const struct trial_saves *saves,
                                const char *marker,
                                struct trial_manifest *manifest)
{
    AUTO_STRBUF struct strbuf original = STRBUF_INIT(PATH_BYTES_MAX);
    struct stat status;
    if (lstat(marker, &status) != 0
        || fsx_read_file(marker, &original, NULL) != ERR_OK) {
        return;
    }
    CLEANUP(ancestors_fini) struct ancestors ancestors;
    ancestors_init(&ancestors, saves->project_top,
                   original.len > 0 ? original.ptr : NULL);
    struct file_search search = { PLACE_PROJECT, FILE_CREATED, ancestors.end,
                                  .root = saves->project_top, .since = status.st_mtim };
    manifest_add_tree(manifest, search);
    ancestors_list_changes(&ancestors, manifest);
    AUTO_FREE char *last = snapshot_path(saves, newest(saves));
    CLEANUP(trial_manifest_fini) struct trial_manifest listed = snapshot_list(last);
    for (size_t i = 0; i < listed.files.len; i++) {
        const struct trial_file *file = listed.files.ptr[i];
        AUTO_FREE char *path = fsx_path_join(ancestors.end, file->name);
        search.dir = path;
        search.name = file->name;
        if (file->place == PLACE_PROJECT
            && !str_starts(str_from(file->name), STR_LIT(".."))) {
            manifest_add_entry(manifest, search);
        }
    }
}

static void unmark_open_files(const struct trial_manifest *manifest)
{
    for (size_t i = 0; i < manifest->files.len; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        struct stat status;
        if (file->is_open && stat(file->path, &status) == 0) {
            IGNORE_ERR(chmod(file->path, status.st_mode & 0777), "it may be gone");
        }
    }
}

/* Makes the attempt's files the newest snapshot, unless they have an unfinished save.
 */
static enum err_code keep_or_roll_back(struct trial_saves *saves,
                                       struct snapshot_source source,
                                       enum saves_end end,
                                       struct err *err)
{
    uint64_t last = newest(saves);
    AUTO_FREE char *path = snapshot_path(saves, last);
    CLEANUP(trial_manifest_fini) struct trial_manifest listed = snapshot_list(path);
    struct save_summary now = save_summary_of(source.manifest);
    bool lacks_best =
        ended_after_report(saves) && now.models == save_summary_of(&listed).models;
    saves->was_cut = end == SAVES_PAUSED
                         ? now.has_open_model
                         : end != SAVES_EXITED
                               && (now.is_writing || lacks_best
                                   || save_is_partial(&listed, source.manifest));
    /* The cut save may be the step's best model, which follows its report. */
    if (saves->was_cut && saves->failures == 0
        && (lacks_best || saves->has_earlier_reports || saves->reports.count > 0)) {
        drop_unfinished(saves);
    }
    if (saves->was_cut || saves->failures > 0) {
        return roll_back(saves, err);
    }
    unmark_open_files(source.manifest);
    saves->inherited = last;
    saves->trusted = 0;
    enum err_code code = take_snapshot(saves, source, err);
    if (code == ERR_OK && now.digest == save_summary_of(&listed).digest) {
        remove_between(saves, number_before(saves, last),
                       last + 1); /* only logs differ */
    }
    return code;
}

/* ---- before an attempt ---- */

static void read_best_loss(struct trial_saves *saves, const char *path)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(sizeof(double));
    if (fsx_read_file(path, &bytes, NULL) == ERR_OK && bytes.len == sizeof(double)) {
        memcpy(&saves->earlier_best_loss, bytes.ptr, bytes.len);
    }
}

/* Returns the path of an earlier attempt's marker (owned), or NULL. */
static char *read_directory(struct trial_saves *saves)
{
    char *marker = NULL;
    network_fs_refresh(saves->dir);
    AUTO_DIR struct dir entries = dir_open(saves->dir);
    while (dir_next(&entries)) {
        AUTO_FREE char *path = fsx_path_join(saves->dir, entries.name);
        struct str name = str_from(entries.name);
        struct stat status;
        uint64_t number = 0;
        if (str_starts(name, STR_LIT(SAVE_PREFIX))
            && num_parse_u64(str_sub(name, strlen(SAVE_PREFIX), name.len), &number)
                   == ERR_OK) {
            vec_push(&saves->numbers, number);
        } else if (marker == NULL && str_starts(name, STR_LIT(MARKER_PREFIX))) {
            marker = mem_take(&path);
        } else if (str_eq_c(name, TRIAL_FILES_MARK) && lstat(path, &status) == 0) {
            saves->failures = (size_t)status.st_size;
        } else if (str_eq_c(name, WENT_BACK) && lstat(path, &status) == 0) {
            saves->went_back = (size_t)status.st_size;
        } else if (str_eq_c(name, BEST)) {
            read_best_loss(saves, path);
        }
        saves->skips_steps |= str_eq_c(name, SKIPS);
    }
    if (saves->numbers.len > 0) {
        qsort(saves->numbers.ptr, saves->numbers.len, sizeof(uint64_t), compare_i64);
    }
    saves->inherited = newest(saves);
    return marker;
}

/* Without a marker, the checkpoint directory is from an earlier release. */
static enum err_code
take_over(struct trial_saves *saves, const char *marker, struct err *err)
{
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = list_files(saves);
    if (marker != NULL) {
        list_abandoned_copy(saves, marker, &manifest);
    }
    AUTO_FREE char *last = snapshot_path(saves, newest(saves));
    CLEANUP(trial_manifest_fini) struct trial_manifest listed = snapshot_list(last);
    saves->step.is_unfinished =
        is_unfinished(saves, newest(saves))
        || save_summary_of(&manifest).models != save_summary_of(&listed).models;
    enum err_code code = keep_or_roll_back(
        saves, (struct snapshot_source){ &manifest, .may_copy = true }, SAVES_KILLED,
        err);
    saves->inherited = newest(saves);
    return code == ERR_OK && marker != NULL ? fsx_remove_tree(marker, err) : code;
}

/* On NFS, the files that a lost attempt still has open can only be moved. */
static enum err_code clear_place(const char *path, struct err *err)
{
    AUTO_FREE char *aside = mem_printf("%s.XXXXXX", path);
    return fsx_remove_tree(path, NULL) == ERR_OK
                   || (mkdtemp(aside) != NULL && rename(path, aside) == 0)
               ? ERR_OK
               : err_set_errno(err, errno, "cannot remove '%s'", path);
}

enum err_code
trial_saves_recover(struct trial_saves *saves, const char *pattern, struct err *err)
{
    AUTO_FREE char *marker = read_directory(saves);
    bool is_unsaved = marker != NULL
                      || (newest(saves) == 0 && dir_has_entries(saves->checkpoint_dir));
    if ((is_unsaved && take_over(saves, marker, err) != ERR_OK)
        || clear_place(saves->project_top, err) != ERR_OK
        || clear_place(saves->artifacts_dir, err) != ERR_OK) {
        return err->code;
    }
    bool may_go_back = saves->failures == 0 && saves->went_back < WENT_BACK_MAX;
    if (may_go_back && saves->skips_steps && saves->numbers.len > 1
        && is_unfinished(saves, newest(saves))
        && go_back(saves, newest(saves), err) != ERR_OK) {
        return err->code;
    }
    choose_snapshot(saves);
    AUTO_FREE char *path = snapshot_path(saves, saves->trusted);
    CLEANUP(trial_manifest_fini) struct trial_manifest listed = snapshot_list(path);
    const struct trial_file *latest = latest_checkpoint(&listed, pattern);
    saves->has_checkpoint = latest != NULL || save_summary_of(&listed).digest != 0;
    saves->was_unfinished = is_unfinished(saves, saves->trusted);
    saves->can_go_back = may_go_back
                         && (saves->numbers.len > 1
                             || (saves->was_unfinished && !saves->has_earlier_reports));
    if (latest != NULL) {
        saves->latest = mem_strdup(latest->name);
        saves->latest_place = latest->place;
    }
    CLEANUP(trial_manifest_fini) struct trial_manifest checkpoint = list_files(saves);
    CLEANUP(links_fini) struct map_u64 links = count_links(saves);
    return snapshot_unshare(&checkpoint, &links, err);
}

static enum err_code restore_files(struct trial_saves *saves, struct err *err)
{
    if (restore_place(saves, PLACE_ARTIFACTS, saves->artifacts_dir, err) != ERR_OK
        || (saves->copy != NULL
            && restore_place(saves, PLACE_PROJECT, work_copy_dir(saves->copy), err)
                   != ERR_OK)) {
        return err->code;
    }
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = list_files(saves);
    saves->watch.seen = save_summary_of(&manifest);
    saves->watch.saved = saves->watch.seen.digest;
    saves->first_models = saves->watch.seen.models;
    saves->step.models = saves->first_models;
    saves->first_best_models = saves->watch.seen.best_models;
    saves->stored_best_loss = saves->earlier_best_loss;
    return ERR_OK;
}

/* The marker is older than the restored files, but counts only once all are there. */
enum err_code
trial_saves_begin(struct trial_saves *saves, bool resumes, struct err *err)
{
    AUTO_FREE char *begun = fsx_path_join(saves->dir, "starting");
    saves->trusted = resumes ? saves->trusted : 0;
    saves->was_cut = false;
    saves->step.is_unfinished = resumes && saves->was_unfinished;
    if (fsx_mkdirs(saves->artifacts_dir, 0777, err) != ERR_OK
        || set_failures(saves, saves->failures, err) != ERR_OK
        || overlay_write(begun, str_from(text_or(work_copy_original(saves->copy), "")),
                         err)
               != ERR_OK
        || (resumes && restore_files(saves, err) != ERR_OK)) {
        return err->code;
    }
    return rename(begun, saves->marker) == 0
               ? ERR_OK
               : err_set_errno(err, errno, "cannot create '%s'", saves->marker);
}

/* ---- between machines ---- */

struct snapshot_choice trial_saves_choose(const struct trial_saves *saves,
                                          bool is_running)
{
    uint64_t number = newest(saves);
    while (is_unfinished(saves, number)) {
        number = number_before(saves, number);
    }
    if (is_running && saves->unchanged_ms < SAME_SAVE_S * MS_PER_S) {
        number = saves->trusted > saves->inherited ? saves->trusted : 0;
    }
    AUTO_FREE char *dir = snapshot_path(saves, number);
    CLEANUP(trial_manifest_fini) struct trial_manifest listed = snapshot_list(dir);
    uint64_t digest = save_summary_of(&listed).digest;
    return (struct snapshot_choice){
        digest != 0 && saves->failures == 0 ? mem_take(&dir) : NULL, number, digest
    };
}

enum err_code trial_saves_import(struct trial_saves *saves,
                                 struct save_archive *archive,
                                 struct err *err)
{
    AUTO_FREE char *path = snapshot_path(saves, 1);
    archive->snapshot = path;
    archive->checkpoint_dir = saves->checkpoint_dir;
    enum err_code code = save_archive_unpack(archive, err);
    archive->snapshot = NULL;
    saves->trusted = code == ERR_OK ? 1 : 0;
    return code == ERR_OK
               ? restore_place(saves, PLACE_CHECKPOINT, saves->checkpoint_dir, err)
               : code;
}

/* ---- during and after it ---- */

static void store_best_loss(struct trial_saves *saves)
{
    if (saves->best_loss < saves->stored_best_loss) {
        AUTO_FREE char *path = fsx_path_join(saves->dir, BEST);
        saves->stored_best_loss = saves->best_loss;
        IGNORE_ERR(
            overlay_write(path,
                          str_from_n((const char *)&saves->best_loss, sizeof(double)),
                          NULL),
            "only a warning needs it");
    }
}

bool trial_saves_lost_best(const struct trial_saves *saves)
{
    return saves->first_best_models != 0 && saves->reports.count > 0
           && saves->watch.seen.best_models != saves->first_best_models
           && saves->best_loss > saves->earlier_best_loss;
}

/* The other snapshots were there in case that the program could not start. The one
 * before the trusted one is still needed if a report turns out to be missing. */
static void note_training(struct trial_saves *saves, struct save_summary now)
{
    saves->has_trained |= now.models != saves->first_models && !now.is_writing;
    set_went_back(saves, saves->reports.count == 0 ? saves->went_back : 0);
    store_best_loss(saves);
    if (saves->has_trained) {
        uint64_t before = number_before(saves, saves->trusted);
        remove_between(saves, 0,
                       is_unfinished(saves, before) ? number_before(saves, before)
                                                    : before);
        remove_between(saves, saves->trusted, saves->inherited + 1);
        IGNORE_ERR(saves->failures > 0 && set_failures(saves, 0, NULL),
                   "a missing file is 0 too");
    }
}

void trial_saves_confirm(struct trial_saves *saves)
{
    if (saves->reports.count > saves->reports_at_snapshot
        && newest(saves) > saves->inherited && saves->trusted != newest(saves)
        && !is_unfinished(saves, newest(saves)) && trial_saves_are_own(saves)) {
        AUTO_FREE char *path = snapshot_path(saves, newest(saves));
        snapshot_sync(path);
        saves->trusted = newest(saves);
        remove_between(saves, 0, saves->trusted);
    }
}

void trial_saves_poll(struct trial_saves *saves, int64_t elapsed_ms)
{
    if (!trial_saves_are_own(saves)) {
        return;
    }
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = list_files(saves);
    struct save_summary now = save_summary_of(&manifest);
    enum save_action action = save_watch_step(&saves->watch, now, elapsed_ms);
    struct err err = { 0 };
    bool was_unfinished = saves->step.is_unfinished;
    step_watch_step(&saves->step, now, saves->reports, elapsed_ms);
    note_training(saves, now);
    saves->unchanged_ms =
        now.digest == saves->watch.saved ? saves->unchanged_ms + elapsed_ms : 0;
    if (action == SAVE_IGNORE_OPEN) {
        unmark_open_files(&manifest);
    }
    if (action == SAVE_SNAPSHOT && saves->failures == 0
        && take_snapshot(
               saves, (struct snapshot_source){ &manifest, .is_running = true }, &err)
               == ERR_OK) {
        /* The report before it confirms a snapshot that finishes a step. */
        bool ends_step =
            was_unfinished && saves->reports.count > 0 && saves->step.early_saves == 0;
        saves->watch.saved = now.digest;
        saves->reports_at_snapshot = saves->reports.count - (ends_step ? 1 : 0);
    } else if (was_unfinished && !saves->step.is_unfinished
               && now.digest == saves->watch.saved) {
        mark_newest(saves);
    }
}

static enum err_code
settle_files(struct trial_saves *saves, enum saves_end end, struct err *err)
{
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = list_files(saves);
    saves->watch.seen = save_summary_of(&manifest);
    saves->has_trained |= end == SAVES_EXITED;
    note_training(saves, saves->watch.seen);
    if (end == SAVES_DISCARDED || end == SAVES_AHEAD) {
        return go_back(saves, end == SAVES_AHEAD ? saves->trusted : 0, err);
    }
    if (end == SAVES_FAILED && !saves->has_trained && saves->inherited > 0) {
        /* If it fails from scratch too, the files were not the cause. */
        remove_between(saves, saves->inherited, UINT64_MAX);
        return set_failures(saves, saves->trusted > 0 ? saves->failures + 1 : 0, err)
                       == ERR_OK
                   ? roll_back(saves, err)
                   : err->code;
    }
    step_watch_step(&saves->step, saves->watch.seen, saves->reports, 0);
    saves->step.is_unfinished &=
        saves->step.early_saves > 0 || saves->reports.count == 0;
    return keep_or_roll_back(saves, (struct snapshot_source){ .manifest = &manifest },
                             end, err);
}

bool trial_saves_end(struct trial_saves *saves, enum saves_end end)
{
    struct err err = { 0 };
    if (settle_files(saves, end, &err) != ERR_OK) {
        log_info("checkpoint.left_in_place", "reason=\"%s\"", err.msg);
        return false;
    }
    return unlink(saves->marker) == 0;
}

void trial_saves_discount_links(const struct trial_saves *saves,
                                struct trial_manifest *manifest)
{
    CLEANUP(links_fini) struct map_u64 links = count_links(saves);
    for (size_t i = 0; i < manifest->files.len; i++) {
        struct trial_file *file = manifest->files.ptr[i];
        file->has_other_names = snapshot_file_is_shared(file, &links, 1);
    }
}
