/* SPDX-License-Identifier: Apache-2.0 */
/* perform.c – runs the engine's actions. It decides nothing. */
#include "agent/saves/directory.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "agent/process/directories.h"
#include "agent/saves/snapshot.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"

static enum err_code take_snapshot(const struct saves_dir *dir,
                                   const struct saves_action *action,
                                   struct err *err)
{
    AUTO_FREE char *path = saves_dir_snapshot(dir, action->number);
    AUTO_FREE char *earlier = saves_dir_snapshot(dir, action->earlier);
    AUTO_FREE char *mark = saves_dir_unfinished(dir, action->number);
    const struct snapshot_source source = { action->files, earlier, action->is_running,
                                            action->may_copy };
    enum err_code code = snapshot_take(path, source, err);
    IGNORE_ERR(code == ERR_OK && action->is_unfinished
                   && overlay_write(mark, STR_LIT(""), NULL),
               "a full disk ends the attempt anyway");
    return code;
}

/* A snapshot that is half removed must not pass for a whole one. */
static enum err_code drop_snapshot(const char *path, struct err *err)
{
    AUTO_FREE char *part = mem_printf("%s.part", path);
    IGNORE_ERR(fsx_remove_tree(part, NULL), "then the rename fails");
    if (rename(path, part) != 0) {
        return err_set_errno(err, errno, "cannot remove '%s'", path);
    }
    IGNORE_ERR(fsx_remove_tree(part, NULL), "it only takes space");
    return ERR_OK;
}

/* The old one goes only when the new one is complete. */
static enum err_code keep_model(const struct saves_dir *dir,
                                const struct saves_action *action,
                                struct err *err)
{
    AUTO_FREE char *path = saves_dir_model(dir);
    AUTO_FREE char *next = mem_printf("%s.next", path);
    AUTO_FREE char *note = fsx_path_join(next, KEPT_MODEL_NOTE);
    const struct snapshot_source source = { action->files, path, .is_running = true,
                                            .may_copy = action->may_copy };
    const struct str about = { (const char *)&action->model, sizeof action->model };
    enum err_code code = fsx_remove_tree(next, err);
    if (code == ERR_OK && action->files.len > 0) {
        code = snapshot_take(next, source, err);
        code = code == ERR_OK ? overlay_write(note, about, err) : code;
    }
    code = code == ERR_OK && fsx_exists(path) ? drop_snapshot(path, err) : code;
    if (code == ERR_OK && action->files.len > 0 && rename(next, path) != 0) {
        code = err_set_errno(err, errno, "cannot create '%s'", path);
    }
    IGNORE_ERR(code != ERR_OK && fsx_remove_tree(next, nullptr), "it only takes space");
    return code;
}

static enum err_code restore_files(const struct saves_dir *dir,
                                   trial_files files,
                                   unsigned places,
                                   struct err *err)
{
    CLEANUP(saves_links_fini) struct map_u64 links = saves_dir_count_links(dir);
    enum err_code code = ERR_OK;
    for (enum file_place place = 0; code == ERR_OK && place < PLACE_OUTSIDE; place++) {
        if ((places & 1u << place) != 0 && dir->roots[place] != NULL) {
            code = snapshot_restore(files, place, dir->roots[place], &links, err);
        }
    }
    return code;
}

enum err_code saves_restore(const struct saves_dir *dir,
                            const struct saves_action *snapshot,
                            unsigned places,
                            struct err *err)
{
    if (snapshot->number == 0) {
        return ERR_OK;
    }
    AUTO_FREE char *path = saves_dir_snapshot(dir, snapshot->number);
    CLEANUP(trial_manifest_fini)
    struct trial_manifest listed = snapshot_list_files(path);
    if (listed.err.code != ERR_OK) {
        return err_set(err, listed.err.code, "%s", listed.err.msg);
    }
    AUTO_VEC trial_files whole =
        snapshot->omits_cut ? files_without_cut(listed.files) : (trial_files){};
    return restore_files(dir, snapshot->omits_cut ? whole : listed.files, places, err);
}

static enum err_code empty_directory(const char *dir, struct err *err)
{
    AUTO_DIR struct dir entries = dir_open(dir);
    while (dir_next(&entries)) {
        AUTO_FREE char *path = fsx_path_join(dir, entries.name);
        if (fsx_remove_tree(path, err) != ERR_OK) {
            return err->code;
        }
    }
    return entries.error == 0 || entries.error == ENOENT
               ? ERR_OK
               : err_set_errno(err, entries.error, "cannot read '%s'", dir);
}

static enum err_code remove_files(trial_files files, struct err *err)
{
    for (size_t i = files.len; i-- > 0;) {
        if (files.ptr[i]->is_directory) {
            rmdir(files.ptr[i]->path);
        } else if (fsx_remove_tree(files.ptr[i]->path, err) != ERR_OK) {
            return err->code;
        }
    }
    return ERR_OK;
}

enum err_code
saves_perform(struct saves_dir *dir, const struct saves_action *action, struct err *err)
{
    AUTO_FREE char *snapshot = saves_dir_snapshot(dir, action->number);
    AUTO_FREE char *unfinished = saves_dir_unfinished(dir, action->number);
    switch (action->kind) {
    case SAVES_MARK:
        return saves_dir_write_marks(dir, action->marks, err);
    case SAVES_SNAPSHOT:
        return take_snapshot(dir, action, err);
    case SAVES_FINISH:
        return fsx_remove_tree(unfinished, err);
    case SAVES_SYNC:
        snapshot_sync(snapshot);
        break;
    case SAVES_DROP:
        return drop_snapshot(snapshot, err);
    case SAVES_KEEP:
        return keep_model(dir, action, err);
    case SAVES_RESET:
        return empty_directory(dir->roots[PLACE_CHECKPOINT], err) == ERR_OK
                   ? saves_restore(dir, action, 1u << PLACE_CHECKPOINT, err)
                   : err->code;
    case SAVES_REMOVE:
        return remove_files(action->files, err);
    case SAVES_RESTORE:
        return restore_files(dir, action->files, ~0u, err);
    case SAVES_CLOSE:
        for (size_t i = 0; i < action->files.len; i++) {
            snapshot_set_open(action->files.ptr[i]->path, false);
        }
        break;
    case SAVES_RELEASE:
        return dir->marker != NULL ? fsx_remove_tree(dir->marker, err) : ERR_OK;
    }
    return ERR_OK;
}
