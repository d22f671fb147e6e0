/* SPDX-License-Identifier: Apache-2.0 */
/* program.c – a training program with one of the usual ways to save and to resume. */
#include "tests/sim/saves/world.h"

#include <stdio.h>

#define TEMPORARY    "saving.tmp"
#define RECORDS      "results.jsonl"
#define BUFFER_BYTES ((uint64_t)100 << 20)
#define LINE_BYTES   100

static struct step step_of(enum step_kind kind, const char *name, int epoch, int64_t ms)
{
    struct step step = { kind, .epoch = epoch, .after_ms = ms };
    (void)snprintf(step.name, sizeof step.name, "%s", name);
    return step;
}

static char *part_name(const struct habits *habits, size_t part, int epoch)
{
    const char *stem = part == 0 ? "model" : "optimizer";
    return habits->style == STYLE_NUMBERED    ? mem_printf("%s_%d.pt", stem, epoch)
           : habits->style == STYLE_DIRECTORY ? mem_printf("save-%d/%s.pt", epoch, stem)
                                              : mem_printf("%s.pt", stem);
}

static const struct file *
find_part(const struct habits *habits, const tree *files, size_t part, int epoch)
{
    AUTO_FREE char *name = part_name(habits, part, epoch);
    return tree_find(files, name);
}

/* It takes the newest save that has begun, and checks nothing. */
enum load program_load(const struct habits *habits, const tree *files, int *epoch_out)
{
    const struct file *first = tree_find(files, RECORDS);
    for (int epoch = EPOCHS; epoch > 0 && first == NULL; epoch--) {
        first = find_part(habits, files, 0, epoch);
    }
    *epoch_out = first != NULL ? first->epoch : 0;
    enum load load = LOAD_WORKS;
    for (size_t part = 0; first != NULL && part < habits->parts; part++) {
        const struct file *file = find_part(habits, files, part, first->epoch);
        if (file == NULL || !file->is_whole) {
            return LOAD_FAILS;
        }
        load = file->epoch != first->epoch ? LOAD_MIXES : load;
    }
    return load;
}

static void add_save(const struct habits *habits, int epoch, script *steps)
{
    bool renames = habits->style == STYLE_RENAME;
    vec_push(steps, step_of(STEP_SAVE_BEGINS, "", epoch, 0));
    if (habits->style == STYLE_RECORDS) {
        vec_push(steps, step_of(STEP_APPEND, RECORDS, epoch, 0));
    }
    for (size_t part = 0; part < habits->parts; part++) {
        AUTO_FREE char *name = part_name(habits, part, epoch);
        vec_push(steps, step_of(STEP_OPEN, renames ? TEMPORARY : name, epoch, 20));
        vec_push(steps, step_of(STEP_CLOSE, renames ? TEMPORARY : name, epoch,
                                habits->write_ms));
        if (renames) {
            vec_push(steps, step_of(STEP_RENAME, name, epoch, 1));
        }
    }
    vec_push(steps, step_of(STEP_SAVE_ENDS, "", epoch, 0));
    for (size_t part = 0; habits->removes_old && part < habits->parts; part++) {
        AUTO_FREE char *name = part_name(habits, part, epoch - 1);
        vec_push(steps, step_of(STEP_REMOVE, name, epoch, 1));
    }
}

script program_script(const struct habits *habits, int epoch)
{
    script steps = {};
    if (habits->buffer != NULL) {
        vec_push(&steps, step_of(STEP_OPEN, habits->buffer, 0, 100));
    }
    while (++epoch <= EPOCHS) {
        vec_push(&steps, step_of(STEP_APPEND, "train.log", epoch, habits->train_ms));
        if (habits->buffer != NULL) {
            vec_push(&steps, step_of(STEP_TOUCH_BUFFER, habits->buffer, epoch, 1));
        }
        if (habits->saves_first) {
            add_save(habits, epoch, &steps);
        }
        /* An evaluation has one result, at its end. */
        if (habits->style != STYLE_RECORDS) {
            vec_push(&steps, step_of(STEP_REPORT, "", epoch, habits->train_ms / 2));
        }
        if (habits->saves_best) {
            vec_push(&steps, step_of(STEP_OPEN, BEST, epoch, 20));
            vec_push(&steps,
                     step_of(STEP_CLOSE, BEST, epoch, habits->write_ms / 4 + 1));
        }
        if (!habits->saves_first) {
            add_save(habits, epoch, &steps);
        }
    }
    if (habits->style == STYLE_RECORDS) {
        vec_push(&steps, step_of(STEP_REPORT, "", EPOCHS, 1));
    }
    vec_push(&steps, step_of(STEP_WAIT, "", 0, 100));
    return steps;
}

bool program_perform(const struct habits *habits,
                     const struct step *step,
                     int64_t now_ms,
                     struct disk *disk)
{
    const struct file *found =
        tree_find(&disk->live, step->kind == STEP_RENAME ? TEMPORARY : step->name);
    /* The preloaded library gives a truncated file a new inode. */
    struct file file = found != NULL && step->kind != STEP_OPEN
                           ? *found
                           : (struct file){ .inode = ++disk->last_inode };
    memcpy(file.name, step->name, sizeof file.name);
    file.epoch = step->epoch;
    file.modified_ms = step->kind == STEP_RENAME ? file.modified_ms : now_ms;
    if (step->kind == STEP_OPEN) {
        file.is_open = disk->has_marks;
        disk->writing = step->epoch > 0 ? file.inode : 0;
    } else if (step->kind == STEP_CLOSE) {
        if (disk_free_bytes(disk) < habits->part_bytes - file.size) {
            return false;
        }
        file.size = habits->part_bytes;
        file.is_whole = true;
        file.is_open = false;
        disk->writing = 0;
    } else if (step->kind == STEP_RENAME) {
        tree_remove(&disk->live, TEMPORARY);
    } else if (step->kind == STEP_APPEND || step->kind == STEP_TOUCH_BUFFER) {
        file.size = step->kind == STEP_APPEND ? file.size + LINE_BYTES : BUFFER_BYTES;
        file.is_whole = true;
    } else {
        tree_remove(&disk->live, step->name); /* the other steps have no name */
        return true;
    }
    disk_update(disk, file);
    return true;
}
