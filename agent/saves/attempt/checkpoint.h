/* SPDX-License-Identifier: Apache-2.0 */
/* checkpoint.h – the folders in which a trial's attempts keep checkpoints: one for each
 * (sweep, trial), WORK_DIR/checkpoints/SWEEP_ID/TRIAL or, for `{path: FOLDER}`,
 * FOLDER/SWEEP_ID/TRIAL. With `auto`, FOLDER is HOME/checkpoints if the agent sees it.
 */
#ifndef AGENT_SAVES_ATTEMPT_CHECKPOINT_H
#define AGENT_SAVES_ATTEMPT_CHECKPOINT_H

#include "base/compiler.h"
#include "base/err.h"
#include "core/ids.h"

#include <stdint.h>

struct agent;
struct strbuf;
struct sweep_file;

/* Local folders that nobody has touched for so long are removed at the agent's start:
 * their trials ended elsewhere, or their sweeps are gone. */
#define CHECKPOINT_KEEP_MS ((int64_t)30 * 24 * 3600 * 1000)

/* Makes the trial's folder if need be, empties it if `fresh`. The sweep has
 * checkpoints. */
struct checkpoint {
    char *dir;        /* absolute, mem_free */
    bool is_used;     /* an earlier attempt may have left something */
    bool is_rejected; /* it was emptied, because the inputs have changed */
    bool is_in_home;  /* as in rec_started */
};
enum err_code checkpoint_take(struct agent *agent,
                              const struct sweep_file *sweep,
                              struct attempt_key key,
                              bool fresh,
                              struct checkpoint *checkpoint_out,
                              struct err *err);

/* Adds the times of the attempts that this one resumes, and stores the sums next to the
 * trial's directory. */
void checkpoint_add_times(const char *dir,
                          bool resumed,
                          uint64_t *wall_ms,
                          uint64_t *cpu_ms);

/* The state of metric parsing (metrics/state/history.c) is a file next to the trial's
 * directory, where the program does not see it. NULL removes it. */
void checkpoint_save_state(const char *dir, const char *state);
/* Appends it, if there is one. */
void checkpoint_read_state(const char *dir, struct strbuf *out);

/* A file next to the trial's directory holds the state of the inputs from the start of
 * an attempt until they are found unchanged after it. Returns its path; owned. */
char *checkpoint_seal_path(const char *dir) MUST_USE;

/* Marks a trial's shared directory, so that no agent removes it when the trial is over.
 * Without `keep`, the trial's next attempt removes the mark. Blocking; any thread. */
enum err_code checkpoint_spare(const char *dir, struct err *err);
void checkpoint_unspare(const char *dir);

/* A hash of what the directory holds, to tell whether a program changed it; 0: nothing.
 * *top_out leaves out logs and subdirectories, which programs also write
 * before they load anything. Blocking; any thread. */
uint64_t checkpoint_digest(const char *dir, uint64_t *top_out);

/* Removes the trial's folder. `sweep` NULL: not known any more; then a local folder is
 * found by the trial's run id, one elsewhere stays. */
void checkpoint_drop(struct agent *agent,
                     const struct sweep_file *sweep,
                     struct attempt_key key,
                     const struct run_id *run_id);

/* The same of a trial that has no attempt here. path: the folder that all agents share,
 * NULL: this agent's. */
void checkpoint_remove(struct agent *agent,
                       const char *path,
                       const struct run_id *sweep_id,
                       uint32_t trial);

/* Calls for each sweep that has folders here with the numbers of its trials, at most
 * DROP_TRIALS_MAX at once. */
typedef void (*checkpoint_fn)(struct agent *agent,
                              const char *sweep_id,
                              const uint32_t *trials,
                              size_t len);
void checkpoints_each(struct agent *agent, checkpoint_fn fn);

/* At start: removes what is too old, and what a removal left behind. */
void checkpoint_clean(struct agent *agent);

/* An entry of the home, or of the directory that a pool shares; owned, or NULL. */
char *checkpoint_shared_path(const struct agent *agent, const char *name) MUST_USE;

#endif
