/* SPDX-License-Identifier: Apache-2.0 */
/* srun.h - SIGTERM for the tasks that a trial started with Slurm's srun.
 *
 * Those tasks are children of slurmstepd, not of the trial. srun does not forward
 * SIGTERM: it has its tasks killed immediately. `scancel --signal` reaches them, and
 * srun exits when they have. */
#ifndef AGENT_HELPER_SRUN_H
#define AGENT_HELPER_SRUN_H

#include "agent/helper/tree.h"

/* Starts a child that signals the step of each srun in the tree's last walk; env is the
 * trial's. Returns whether there was an srun. */
bool srun_signal_steps(const struct tree *tree, char *const *env);

#endif
