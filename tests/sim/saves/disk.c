/* SPDX-License-Identifier: Apache-2.0 */
/* disk.c – a file system in memory, and the engine's actions on it. */
#include "tests/sim/saves/world.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/work_files.h"

struct file *tree_find(const tree *files, const char *name)
{
    for (size_t i = 0; i < files->len; i++) {
        if (strcmp(files->ptr[i].name, name) == 0) {
            return &files->ptr[i];
        }
    }
    return NULL;
}

void tree_remove(tree *files, const char *name)
{
    for (size_t i = files->len; i-- > 0;) {
        if (strcmp(files->ptr[i].name, name) == 0) {
            vec_remove_at(files, i);
        }
    }
}

void tree_put(tree *files, struct file file)
{
    tree_remove(files, file.name);
    vec_push(files, file);
}

void disk_update(struct disk *disk, struct file file)
{
    tree_put(&disk->live, file);
    for (size_t i = 0; i < disk->snapshots.len; i++) {
        struct file *link = tree_find(&disk->snapshots.ptr[i].files, file.name);
        if (link != NULL && link->inode == file.inode) {
            *link = file;
        }
    }
}

void disk_continue_writing(struct disk *disk, int64_t now_ms, uint64_t size)
{
    for (size_t i = 0; i < disk->live.len; i++) {
        if (disk->live.ptr[i].inode == disk->writing) {
            disk->live.ptr[i].modified_ms = now_ms;
            disk->live.ptr[i].size = size;
        }
    }
}

static uint64_t new_bytes(const tree *files, struct map_u64 *seen)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < files->len; i++) {
        bytes +=
            map_u64_get(seen, files->ptr[i].inode) == NULL ? files->ptr[i].size : 0;
        map_u64_set(seen, files->ptr[i].inode, seen);
    }
    return bytes;
}

uint64_t disk_free_bytes(const struct disk *disk)
{
    struct map_u64 seen = {};
    uint64_t used = new_bytes(&disk->live, &seen);
    for (size_t i = 0; i < disk->snapshots.len; i++) {
        used += new_bytes(&disk->snapshots.ptr[i].files, &seen);
    }
    used += new_bytes(&disk->model, &seen);
    map_u64_fini(&seen);
    return used < disk->capacity ? disk->capacity - used : 0;
}

struct stored_snapshot *disk_snapshot(const struct disk *disk, uint64_t number)
{
    for (size_t i = 0; i < disk->snapshots.len; i++) {
        if (disk->snapshots.ptr[i].number == number) {
            return &disk->snapshots.ptr[i];
        }
    }
    return NULL;
}

/* Number 0 has the live files. */
static const tree *tree_of(const struct disk *disk, uint64_t number)
{
    const struct stored_snapshot *snapshot = disk_snapshot(disk, number);
    ASSERT(number == 0 || snapshot != NULL);
    return snapshot != NULL ? &snapshot->files : &disk->live;
}

/* A listed file's path is NUMBER/NAME. */
static struct trial_file *list_entry(struct trial_manifest *manifest,
                                     const struct disk *disk,
                                     uint64_t number,
                                     struct str name)
{
    AUTO_FREE char *path =
        mem_printf("%llu/%.*s", (unsigned long long)number, STR_ARG(name));
    return manifest_add_file(manifest, disk->place, path, strchr(path, '/') + 1,
                             FILE_CREATED);
}

struct trial_manifest
disk_list(const struct disk *disk, uint64_t number, const char *hidden)
{
    struct trial_manifest manifest = { .workdir = NULL };
    const tree *files = tree_of(disk, number);
    for (size_t i = 0; i < files->len; i++) {
        const struct file *file = &files->ptr[i];
        struct str name = str_from(file->name);
        if (hidden != NULL && strcmp(file->name, hidden) == 0) {
            manifest.err.code = ERR_IO;
            continue;
        }
        if (str_chr(name, '/') < name.len) {
            list_entry(&manifest, disk, number, str_sub(name, 0, str_chr(name, '/')))
                ->is_directory = true;
        }
        struct trial_file *entry = list_entry(&manifest, disk, number, name);
        entry->content = mem_strdup(file->name);
        entry->inode = file->inode;
        entry->size = file->size;
        entry->modified_ns = file->modified_ms * NS_PER_MS;
        entry->is_open = file->is_open;
    }
    return manifest;
}

static bool is_linked(const struct disk *disk, const struct file *file)
{
    return disk->has_links && file->size >= STAGED_BYTES_MIN;
}

static void copy_files(struct disk *disk, trial_files files, tree *to)
{
    for (size_t i = 0; i < files.len; i++) {
        const tree *from = tree_of(disk, strtoull(files.ptr[i]->path, NULL, 10));
        const struct file *original = tree_find(from, files.ptr[i]->name);
        ASSERT(files.ptr[i]->is_directory == (original == NULL));
        if (original != NULL) {
            struct file file = *original;
            file.inode = is_linked(disk, &file) ? file.inode : ++disk->last_inode;
            tree_put(to, file);
        }
    }
}

void disk_restore(struct disk *disk, uint64_t number, bool omits_cut)
{
    vec_reset(&disk->live);
    if (number > 0) {
        CLEANUP(trial_manifest_fini)
        struct trial_manifest listed = disk_list(disk, number, NULL);
        AUTO_VEC trial_files whole = files_without_cut(listed.files);
        copy_files(disk, omits_cut ? whole : listed.files, &disk->live);
    }
}

static enum err_code check_copy(const struct disk *disk,
                                const struct saves_action *action)
{
    for (size_t i = 0; i < action->files.len; i++) {
        if (action->files.ptr[i]->size >= STAGED_BYTES_MIN && !disk->has_links
            && !action->may_copy) {
            return ERR_DENIED;
        }
        const struct file *file = tree_find(&disk->live, action->files.ptr[i]->name);
        if ((action->is_running || action->kind == SAVES_KEEP) && file != NULL
            && file->inode == disk->writing && !file->is_open) {
            return ERR_AGAIN;
        }
    }
    return ERR_OK;
}

static enum err_code keep_model(struct disk *disk, const struct saves_action *action)
{
    enum err_code code = check_copy(disk, action);
    if (code == ERR_OK) {
        vec_reset(&disk->model);
        copy_files(disk, action->files, &disk->model);
        disk->kept = action->model;
    }
    return code;
}

static enum err_code take_snapshot(struct disk *disk, const struct saves_action *action)
{
    enum err_code code = check_copy(disk, action);
    if (code != ERR_OK) {
        return code;
    }
    ASSERT(disk_snapshot(disk, action->number) == NULL);
    struct stored_snapshot snapshot = { action->number,
                                        .is_unfinished = action->is_unfinished };
    copy_files(disk, action->files, &snapshot.files);
    vec_push(&disk->snapshots, snapshot);
    return ERR_OK;
}

static void drop_snapshot(struct disk *disk, struct stored_snapshot *snapshot)
{
    ASSERT(snapshot != NULL);
    size_t at = (size_t)(snapshot - disk->snapshots.ptr);
    vec_fini(&snapshot->files);
    vec_remove_at(&disk->snapshots, at);
}

static void change_files(struct disk *disk, const struct saves_action *action)
{
    for (size_t i = 0; i < action->files.len; i++) {
        const struct file *found = tree_find(&disk->live, action->files.ptr[i]->name);
        if (found != NULL && action->kind == SAVES_CLOSE) {
            struct file file = *found;
            file.is_open = false;
            disk_update(disk, file);
        } else {
            tree_remove(&disk->live, action->files.ptr[i]->name);
        }
    }
}

enum err_code disk_perform(struct disk *disk, const struct saves_action *action)
{
    struct stored_snapshot *snapshot = disk_snapshot(disk, action->number);
    switch (action->kind) {
    case SAVES_MARK:
        disk->marks = action->marks;
        break;
    case SAVES_SNAPSHOT:
        return take_snapshot(disk, action);
    case SAVES_FINISH:
        ASSERT(snapshot != NULL);
        snapshot->is_unfinished = snapshot->was_reported = false;
        break;
    case SAVES_SYNC:
        break;
    case SAVES_DROP:
        drop_snapshot(disk, snapshot);
        break;
    case SAVES_KEEP:
        return keep_model(disk, action);
    case SAVES_RESET:
        if (disk->place == PLACE_CHECKPOINT) {
            disk_restore(disk, action->number, action->omits_cut);
        }
        break;
    case SAVES_REMOVE:
    case SAVES_CLOSE:
        change_files(disk, action);
        break;
    case SAVES_RESTORE:
        copy_files(disk, action->files, &disk->live);
        break;
    case SAVES_RELEASE:
        disk->has_marker = false;
        break;
    }
    return ERR_OK;
}

void disk_cut_action(struct disk *disk, const struct saves_action *action)
{
    if (action->kind == SAVES_RESTORE) {
        change_files(disk, action);
    } else if (action->kind == SAVES_RESET && disk->place == PLACE_CHECKPOINT) {
        vec_reset(&disk->live);
    }
}

void disk_clear(struct disk *disk)
{
    disk_fini(disk);
    *disk = (struct disk){ disk->has_links,
                           disk->has_marks,
                           disk->place,
                           disk->capacity,
                           .marks.best_loss = INFINITY,
                           .last_inode = disk->last_inode };
}

void disk_fini(struct disk *disk)
{
    for (size_t i = 0; i < disk->snapshots.len; i++) {
        vec_fini(&disk->snapshots.ptr[i].files);
    }
    vec_fini(&disk->snapshots);
    vec_fini(&disk->model);
    vec_fini(&disk->live);
}
