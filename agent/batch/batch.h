/* SPDX-License-Identifier: Apache-2.0 */
/* batch.h – the batch job in which an agent runs. */
#ifndef AGENT_BATCH_BATCH_H
#define AGENT_BATCH_BATCH_H

#include "base/base.h"

/* ---- job.c: the batch job that this process runs in. */

/* The coordinator's name for the job, when a pool asked for it. */
#define JOB_ENV "WINNOW_JOB"

/* Milliseconds until the job ends, as Slurm, PBS or LSF says; 0: there is no job, or it
 * has no end. */
int64_t job_left_ms(void);
/* In a step of a Slurm job, how long that job has run; else 0. */
int64_t job_age_in_step_ms(void);
/* The same from `squeue` only, because a suspension outdates Slurm's variables. */
int64_t job_query_left_ms(void);

/* A function that queries Slurm whether the job has been preempted and is in its grace
 * time: blocking, any thread. NULL outside a Slurm job. */
typedef bool (*job_check_fn)(void);
job_check_fn job_preemption_check(void);

/* ---- task.c: identifies this process's job and task under Slurm, PBS, LSF, Grid
 * Engine or Kubernetes, so that the agents of one job get distinct names. */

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
#define TASK_WORK_DIR_PREFIX ".winnow-agent"

#endif
