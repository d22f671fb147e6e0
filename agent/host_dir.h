/* SPDX-License-Identifier: Apache-2.0 */
/* host_dir.h – what an agent does on a host that it shares with other jobs of its pool,
 * and on which its work directory outlives it. The pool program names the host's
 * directory in $WINNOW_HOST_DIR; without that, these functions do nothing.
 *
 * Checkpoints are in that directory, so that a trial has the same paths in each job and
 * on each host. Blocking. */
#ifndef AGENT_HOST_DIR_H
#define AGENT_HOST_DIR_H

#include "agent/machine/resources.h"

/* NULL: there is none. */
const char *host_dir(void);

/* Reduces the machine's resources to the part K of N that $WINNOW_HOST_SHARE names. */
void host_dir_take_share(struct resources_found *resources);

/* Marks a trial's checkpoint directory as this agent's. */
enum err_code
host_dir_claim(const char *work_dir, const char *checkpoint_dir, struct err *err);
/* Removes that mark. False: the directory is another agent's now. */
bool host_dir_release(const char *work_dir, const char *checkpoint_dir);

/* For the pool program: WORK_DIR/sweeps/ID, and WORK_DIR/exited, which is empty unless
 * results are left. `work_dir` may be NULL. */
void host_dir_note_sweep(const char *work_dir, const char *sweep_id);
void host_dir_note_exit(const char *work_dir, bool holds_results);

#endif
