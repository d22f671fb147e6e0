/* SPDX-License-Identifier: Apache-2.0 */
/* trial_saves.c – makes events for the engine from a trial's files. */
#include "agent/saves/trial_saves.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/helper/stale_copies.h"
#include "agent/saves/snapshot.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/network_fs.h"
#include "package/rules/entry_names.h"

/* Each one takes over from an attempt or goes back, unless the listing is stale. */
#define OPENINGS_MAX 10
/* Of the clock that dates files. */
#define CLOCK_LAG_MS    50
#define TABLE_BYTES_MAX ((size_t)64 << 20)

void trial_saves_init(struct trial_saves *saves,
                      const char *checkpoint_dir,
                      uint32_t attempt,
                      struct saves_config config)
{
    char *path = mem_printf("%s" TRIAL_FILES_SUFFIX, checkpoint_dir);
    *saves =
        (struct trial_saves){ saves_init(config),
                              { path,
                                { [PLACE_ARTIFACTS] = fsx_path_join(path, "artifacts"),
                                  [PLACE_CHECKPOINT] = mem_strdup(checkpoint_dir) },
                                .marks.best_loss = INFINITY },
                              fsx_path_join(path, PLACED_COPY_NAME),
                              .own_marker = mem_printf("%s/" SAVES_MARKER_PREFIX "%u",
                                                       path, attempt) };
    saves->model_dir = saves_dir_model(&saves->dir);
}

void trial_saves_fini(struct trial_saves *saves)
{
    saves_fini(&saves->engine);
    mem_free(saves->dir.path);
    for (size_t i = 0; i < ARRAY_LEN(saves->dir.roots); i++) {
        mem_free(saves->dir.roots[i]);
    }
    mem_free(saves->dir.marker);
    mem_free(saves->project_top);
    mem_free(saves->own_marker);
    mem_free(saves->model_dir);
}

static void replace_text(char **text, const char *by)
{
    mem_free(*text);
    *text = mem_strdup(by);
}

/* Returns the first error of an action. */
static enum err_code
pass_event(struct trial_saves *saves, const struct saves_event *event, struct err *err)
{
    saves_step(&saves->engine, event);
    saves->copy_ms = 0;
    for (struct saves_action action; saves_next_action(&saves->engine, &action);) {
        struct err why = {};
        struct mono before = clock_mono();
        enum err_code code = saves_perform(&saves->dir, &action, &why);
        saves_action_done(&saves->engine, &action, code);
        *err = err->code == ERR_OK && action.kind != SAVES_KEEP ? why : *err;
        if (action.kind == SAVES_SNAPSHOT) {
            saves->copy_ms = mono_diff_ms(clock_mono(), before);
            saves->failure = code != ERR_OK && code != ERR_AGAIN ? why : saves->failure;
        }
    }
    return err->code;
}

static void list_place(const struct trial_saves *saves,
                       enum file_place place,
                       struct trial_manifest *manifest)
{
    manifest_add_tree(manifest, (struct file_search){ place, FILE_CREATED,
                                                      .dir = saves->dir.roots[place] });
}

static struct trial_manifest list_files(const struct trial_saves *saves)
{
    struct trial_manifest manifest = { .lists_directories = true };
    list_place(saves, PLACE_CHECKPOINT, &manifest);
    list_place(saves, PLACE_ARTIFACTS, &manifest);
    if (saves->copy != NULL) {
        work_copy_list_changes_so_far(saves->copy, &manifest);
    }
    return manifest;
}

/* ---- before an attempt ---- */

/* The copy's stamps went with its agent. The trial's files there are those that are
 * newer than the marker, and those of the last snapshot, which keep their old dates. */
static void list_abandoned_copy(struct trial_saves *saves,
                                snapshot_list snapshots,
                                struct trial_manifest *manifest)
{
    AUTO_STRBUF struct strbuf original = STRBUF_INIT(PATH_BYTES_MAX);
    struct stat status;
    if (lstat(saves->dir.marker, &status) != 0
        || fsx_read_file(saves->dir.marker, &original, NULL) != ERR_OK) {
        (void)err_set(&manifest->err, ERR_IO, "cannot read '%s'", saves->dir.marker);
        return;
    }
    CLEANUP(ancestors_fini) struct ancestors ancestors;
    ancestors_init(&ancestors, saves->project_top,
                   original.len > 0 ? original.ptr : NULL);
    replace_text(&saves->dir.roots[PLACE_PROJECT], ancestors.end);
    struct file_search search = { PLACE_PROJECT, FILE_CREATED, ancestors.end,
                                  .root = saves->project_top, .since = status.st_mtim };
    manifest_add_tree(manifest, search);
    ancestors_list_changes(&ancestors, manifest);
    trial_files last = snapshots.len > 0
                           ? snapshots.ptr[snapshots.len - 1].listing.files
                           : (trial_files){};
    for (size_t i = 0; i < last.len; i++) {
        AUTO_FREE char *path = fsx_path_join(ancestors.end, last.ptr[i]->name);
        search.dir = path;
        search.name = last.ptr[i]->name;
        /* One that is gone counts as missing, unless the trial had removed it before.
         */
        if (last.ptr[i]->place == PLACE_PROJECT
            && !str_starts(str_from(search.name), STR_LIT(".."))
            && (last.ptr[i]->change == FILE_REMOVED || lstat(path, &status) == 0
                || errno != ENOENT)) {
            manifest_add_entry(manifest, search);
        }
    }
}

static enum err_code open_once(struct trial_saves *saves, struct err *err)
{
    AUTO_SAVES_CONTENTS struct saves_contents contents = {};
    if (saves_dir_read(&saves->dir, &contents, err) != ERR_OK) {
        return err->code;
    }
    saves->dir.marks = contents.marks;
    replace_text(&saves->dir.marker, contents.marker);
    CLEANUP(trial_manifest_fini)
    struct trial_manifest live = { .lists_directories = true };
    list_place(saves, PLACE_CHECKPOINT, &live);
    if (contents.marker != NULL) {
        list_place(saves, PLACE_ARTIFACTS, &live);
        list_abandoned_copy(saves, contents.snapshots, &live);
    }
    const struct saves_event event = { SAVES_OPENED, listing_of(&live),
                                       contents.snapshots, .marks = contents.marks,
                                       .is_abandoned = contents.marker != NULL };
    if (pass_event(saves, &event, err) != ERR_OK
        || saves->engine.phase != SAVES_READY) {
        return err->code;
    }
    CLEANUP(saves_links_fini) struct map_u64 links = saves_dir_count_links(&saves->dir);
    return snapshot_unshare(live.files, &links, err);
}

/* On NFS, the files that a lost attempt still has open can only be moved. */
static enum err_code clear_place(const char *path, bool keeps_files, struct err *err)
{
    AUTO_FREE char *aside = mem_printf("%s.XXXXXX", path);
    return (keeps_files ? !fsx_exists(path) : fsx_remove_tree(path, NULL) == ERR_OK)
                   || (mkdtemp(aside) != NULL && rename(path, aside) == 0)
               ? ERR_OK
               : err_set_errno(err, errno, "cannot remove '%s'", path);
}

enum err_code trial_saves_open(struct trial_saves *saves, struct err *err)
{
    network_fs_refresh(saves->dir.path);
    for (int i = 0; saves->engine.phase == SAVES_OPENING; i++) {
        if (i == OPENINGS_MAX) {
            return err_set(err, ERR_IO, "'%s' does not show changes", saves->dir.path);
        }
        if (open_once(saves, err) != ERR_OK) {
            return err->code;
        }
    }
    bool keeps_files = (saves->engine.notices & 1u << SAVES_NOTICE_UNLISTED) != 0;
    return clear_place(saves->project_top, keeps_files, err) == ERR_OK
               ? clear_place(saves->dir.roots[PLACE_ARTIFACTS], keeps_files, err)
               : err->code;
}

/* As after an interrupted rewind, the checkpoint directory is then made to match. */
static bool begin_import(struct trial_saves *saves, struct err *err)
{
    struct saves_marks marks = saves->dir.marks;
    marks.is_rewinding = true;
    return fsx_mkdirs(saves->dir.path, 0777, err) == ERR_OK
           && saves_dir_write_marks(&saves->dir, marks, err) == ERR_OK;
}

enum err_code trial_saves_import_source(struct trial_saves *saves,
                                        const struct source_files *files,
                                        struct err *err)
{
    AUTO_FREE char *path = saves_dir_snapshot(&saves->dir, 1);
    return begin_import(saves, err) ? source_files_snapshot(files, path, err)
                                    : err->code;
}

enum err_code trial_saves_import(struct trial_saves *saves,
                                 struct save_archive *archive,
                                 struct err *err)
{
    AUTO_FREE char *path = saves_dir_snapshot(&saves->dir, 1);
    archive->snapshot = path;
    archive->checkpoint_dir = saves->dir.roots[PLACE_CHECKPOINT];
    bool is_done =
        begin_import(saves, err) && save_archive_unpack(archive, err) == ERR_OK;
    archive->snapshot = NULL;
    return is_done ? ERR_OK : err->code;
}

/* It must be newer than the copy's files, also where times have no fractions. */
static enum err_code
write_marker(const struct trial_saves *saves, const char *path, struct err *err)
{
    struct str original = str_from(text_or(work_copy_original(saves->copy), ""));
    struct stat status;
    enum err_code code = overlay_write(path, original, err);
    if (code == ERR_OK && saves->copy != NULL && lstat(path, &status) == 0
        && status.st_mtim.tv_nsec == 0) {
        clock_sleep_ms(MS_PER_S - clock_wall().ms % MS_PER_S + CLOCK_LAG_MS);
        code = overlay_write(path, original, err);
    }
    return code;
}

/* The checkpoint directory stays in place, so it has files that the attempt must not
 * get. */
static enum err_code clear_output_dir(struct trial_saves *saves, struct err *err)
{
    return saves->engine.config.is_output_dir && saves->engine.start.snapshot == 0
               ? saves_perform(&saves->dir,
                               &(struct saves_action){ .kind = SAVES_RESET }, err)
               : ERR_OK;
}

/* The marker is older than the restored files, but counts only once all are there. */
enum err_code trial_saves_begin(struct trial_saves *saves, struct err *err)
{
    struct saves_dir *dir = &saves->dir;
    const struct saves_start *start = &saves->engine.start;
    const struct saves_action given = { .number = start->snapshot,
                                        .omits_cut = start->is_fallback };
    AUTO_FREE char *starting = fsx_path_join(dir->path, "starting");
    AUTO_FREE char *mark = fsx_path_join(dir->path, TRIAL_FILES_MARK);
    replace_text(&dir->roots[PLACE_PROJECT],
                 saves->copy != NULL ? work_copy_dir(saves->copy) : NULL);
    replace_text(&dir->marker, saves->own_marker);
    if (fsx_mkdirs(dir->roots[PLACE_ARTIFACTS], 0777, err) != ERR_OK
        || (dir->marks.failures == 0 && overlay_write(mark, STR_LIT(""), err) != ERR_OK)
        || write_marker(saves, starting, err) != ERR_OK
        || clear_output_dir(saves, err) != ERR_OK
        || saves_restore(dir, &given, ~(1u << PLACE_CHECKPOINT), err) != ERR_OK) {
        return err->code;
    }
    if (rename(starting, dir->marker) != 0) {
        return err_set_errno(err, errno, "cannot create '%s'", dir->marker);
    }
    CLEANUP(trial_manifest_fini) struct trial_manifest live = { .workdir = NULL };
    live = start->snapshot > 0 ? list_files(saves) : live;
    struct saves_event event = { SAVES_STARTED, .live = listing_of(&live),
                                 .progress.now_ms = clock_wall().ms };
    saves_dir_read_best(dir, &event);
    return pass_event(saves, &event, err);
}

/* ---- during and after it ---- */

/* Judges by the second and third line, since a program may repeat only a header. */
static bool repeats_rows(const struct trial_file *file)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TABLE_BYTES_MAX);
    if (!trial_file_is_record(file) || file->size >= TABLE_BYTES_MAX
        || fsx_read_file(file->path, &text, NULL) != ERR_OK) {
        return false;
    }
    char *ends[3] = { strchr(strbuf_cstr(&text), '\n') };
    for (size_t i = 1; i < ARRAY_LEN(ends) && ends[i - 1] != NULL; i++) {
        ends[i] = strchr(ends[i - 1] + 1, '\n');
    }
    if (ends[2] == NULL) {
        return false;
    }
    AUTO_FREE char *rows = mem_strndup(ends[0], (size_t)(ends[2] - ends[0]) + 1);
    return strstr(ends[2], rows) != NULL;
}

bool trial_saves_step(struct trial_saves *saves, struct saves_event event)
{
    if (!fsx_exists(saves->own_marker)) {
        return false;
    }
    CLEANUP(trial_manifest_fini) struct trial_manifest live = list_files(saves);
    AUTO_SAVES_CONTENTS struct saves_contents contents = {};
    struct err err = {};
    event.live = listing_of(&live);
    saves->failure = event.live.is_incomplete ? live.err : saves->failure;
    bool was_given_files =
        event.kind == SAVES_EXITED && saves->engine.start.snapshot > 0;
    for (size_t i = 0; was_given_files && i < live.files.len; i++) {
        event.repeats_rows |= repeats_rows(live.files.ptr[i]);
    }
    if (event.kind == SAVES_POLLED
        && fsx_free_bytes(saves->dir.path, &event.free_bytes, NULL) != ERR_OK) {
        event.free_bytes = UINT64_MAX;
    }
    if (event.kind == SAVES_POLLED
        || saves_dir_read(&saves->dir, &contents, &err) == ERR_OK) {
        event.snapshots = contents.snapshots;
        IGNORE_ERR(pass_event(saves, &event, &err), "the engine has handled it");
    }
    if (event.kind == SAVES_EXITED && saves->engine.phase != SAVES_SETTLED) {
        log_info("checkpoint.left_in_place", "reason=\"%s\"",
                 err.code != ERR_OK ? err.msg : live.err.msg);
    }
    return true;
}

struct snapshot_choice trial_saves_choose(const struct trial_saves *saves)
{
    uint64_t number = saves_transferable(&saves->engine);
    AUTO_FREE char *dir = saves_dir_snapshot(&saves->dir, number);
    CLEANUP(trial_manifest_fini)
    struct trial_manifest listed = snapshot_list_files(dir);
    struct save_summary summary = save_summary_of(listed.files);
    uint64_t digest = summary.digest + summary.work_bytes;
    return (struct snapshot_choice){ digest != 0 ? mem_take(&dir) : NULL, number,
                                     digest };
}

static bool has_file(const struct trial_manifest *manifest,
                     const struct trial_file *file)
{
    bool found = false;
    for (size_t i = 0; i < manifest->files.len && !found; i++) {
        const struct trial_file *own = manifest->files.ptr[i];
        found = own->modified_ns == file->modified_ns && own->place == file->place
                && own->change != FILE_REMOVED && strcmp(own->name, file->name) == 0;
    }
    return found;
}

void trial_saves_add_model(const struct trial_saves *saves,
                           struct trial_manifest *manifest)
{
    if (!saves_keeps_result(&saves->engine)) {
        return;
    }
    CLEANUP(trial_manifest_fini)
    struct trial_manifest kept = snapshot_list_files(saves->model_dir);
    bool is_left = true;
    for (size_t i = 0; i < kept.files.len && is_left; i++) {
        is_left =
            kept.files.ptr[i]->is_directory || has_file(manifest, kept.files.ptr[i]);
    }
    for (size_t i = 0; i < kept.files.len && !is_left; i++) {
        struct trial_file *file = kept.files.ptr[i];
        const char *rest = file->name;
        while (text_has_head(rest, "..", '/')
               || text_has_head(rest, KEPT_MODEL_DIR, '/')) {
            rest = strchr(rest, '/') + 1;
        }
        AUTO_FREE char *name = fsx_path_join(KEPT_MODEL_DIR, rest);
        if (file->content != nullptr) {
            struct trial_file *added = manifest_add_file(
                manifest, PLACE_CHECKPOINT, file->path, name, FILE_CREATED);
            added->root = saves->model_dir;
            added->content = mem_take(&file->content);
            added->size = file->size;
            added->inode = file->inode;
            added->modified_ns = file->modified_ns;
            added->has_other_names = file->has_other_names;
        }
    }
}

void trial_saves_discount_links(const struct trial_saves *saves,
                                struct trial_manifest *manifest)
{
    CLEANUP(saves_links_fini) struct map_u64 links = saves_dir_count_links(&saves->dir);
    for (size_t i = 0; i < manifest->files.len; i++) {
        struct trial_file *file = manifest->files.ptr[i];
        bool is_live = file->root != saves->model_dir;
        file->has_other_names = snapshot_file_is_shared(file, &links, is_live);
    }
}
