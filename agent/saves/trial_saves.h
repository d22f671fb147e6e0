/* SPDX-License-Identifier: Apache-2.0 */
/* trial_saves.h – lists an attempt's files for the engine, and runs its actions.
 * Blocking; any thread, one at a time. */
#ifndef AGENT_SAVES_TRIAL_SAVES_H
#define AGENT_SAVES_TRIAL_SAVES_H

#include "agent/files/work_copy.h"
#include "agent/saves/archive.h"
#include "agent/saves/directory.h"
#include "agent/saves/source_files.h"

struct trial_saves {
    struct saves engine;
    struct saves_dir dir;
    char *project_top, *own_marker, *model_dir;
    struct work_copy *copy; /* borrowed; the caller sets it; NULL: the trial has none */
    struct err failure;     /* why the last snapshot was missed */
    int64_t copy_ms;        /* the time that the last poll waited for a snapshot */
};

/* Touches no file. */
void trial_saves_init(struct trial_saves *saves,
                      const char *checkpoint_dir,
                      uint32_t attempt,
                      struct saves_config config);
void trial_saves_fini(struct trial_saves *saves);

/* In an empty directory: makes an archive's files the first snapshot. Sets the
 * archive's directories. */
enum err_code trial_saves_import(struct trial_saves *saves,
                                 struct save_archive *archive,
                                 struct err *err);
/* The same for the files of another trial, if there is no snapshot. */
enum err_code trial_saves_import_source(struct trial_saves *saves,
                                        const struct source_files *files,
                                        struct err *err);
/* Takes over from earlier attempts, also one whose agent has died, and sets
 * `engine.start`. */
enum err_code trial_saves_open(struct trial_saves *saves, struct err *err);
/* Once the copy is made, and the clock has ticked. Restores the chosen snapshot. */
enum err_code trial_saves_begin(struct trial_saves *saves, struct err *err);
/* Completes a SAVES_POLLED or SAVES_EXITED with what is on disk, and passes it on.
 * False: the directory is not the attempt's any more. */
bool trial_saves_step(struct trial_saves *saves, struct saves_event event);

struct snapshot_choice {
    char *dir; /* owned; NULL: there is none */
    uint64_t number;
    uint64_t digest; /* equal for snapshots with the same work */
};

/* See saves_transferable. */
struct snapshot_choice trial_saves_choose(const struct trial_saves *saves);
/* Adds the kept model, below KEPT_MODEL_DIR of the checkpoint directory, unless the
 * manifest has it or a later one was better. */
void trial_saves_add_model(const struct trial_saves *saves,
                           struct trial_manifest *manifest);
/* So that names in snapshots do not keep files from being moved into the store. */
void trial_saves_discount_links(const struct trial_saves *saves,
                                struct trial_manifest *manifest);

#endif
