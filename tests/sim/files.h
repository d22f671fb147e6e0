/* SPDX-License-Identifier: Apache-2.0 */
/* files.h – the files that programs with checkpoints leave, at their agents. */
#ifndef TESTS_SIM_FILES_H
#define TESTS_SIM_FILES_H

#include "core/work_files.h"
#include "tests/sim/proc.h"

/* One is kept by `artifacts`, and the other by `keep_files`. A file's size is its
 * number in the run, which identifies it even after it was hashed. */
#define FILE_MODEL      "m"
#define FILE_CHECKPOINT CHECKPOINT_FILES_DIR "/last"

/* A row of a real store. */
struct stored_file {
    uint64_t run_key, number;
    bool is_model, is_hashed;
};
typedef VEC(struct stored_file) stored_files;

char *file_provisional_hash(uint64_t number) MUST_USE;

/* The agent captures a new version of both, with provisional hashes. */
void files_capture(struct sim *sim, const struct proc *proc);
/* Delivers offered files, and recovers those of an earlier agent process. */
void files_effect(struct sim *sim, size_t node, const struct agent_effect *effect);

#endif
