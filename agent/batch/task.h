/* SPDX-License-Identifier: Apache-2.0 */
/* task.h – identifies this process's job and task under Slurm, PBS, LSF, Grid Engine or
 * Kubernetes, so that the agents of one job get distinct names. */
#ifndef AGENT_BATCH_TASK_H
#define AGENT_BATCH_TASK_H

#include <stdbool.h>

#include "base/compiler.h"

/* "4711_3.0.5": job 4711, task 3 of its array, step 0, process 5, as Slurm writes them;
 * with "r1" behind it after the job was requeued once. "" in a pod that is called like
 * its host; NULL outside of jobs. Owned. */
char *task_find(void) MUST_USE;

/* Stands before it where an agent says what program it is. */
#define AGENT_TASK ", task "

/* What an agent here would like to be called: its host, with the task. Owned. */
char *task_agent_name(void) MUST_USE;

/* The usual work-dir. In a job, or a folder of which is known that many machines share
 * it, it has the host in its name: its locks may not be seen by all of them. Owned. */
char *task_work_dir(bool shared) MUST_USE;

#endif
