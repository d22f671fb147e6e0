/* SPDX-License-Identifier: Apache-2.0 */
/* machine.h – the machine's resources. */
#ifndef AGENT_MACHINE_MACHINE_H
#define AGENT_MACHINE_MACHINE_H

#include "agent/machine/resources.h"
#include "base/base.h"
#include "base/times.h"

/* ---- nodes.c: the nodes of the agent's batch job, for multi-node trials. One agent,
 * on the first node, represents them all. */

struct nodes {
    char *names; /* "a,b", the agent's own first; NULL: there is only that */
    uint32_t len;
};

/* The job's allocation as the batch system describes it. NULL: not set. */
struct job_texts {
    const char *slurm_nodes; /* SLURM_JOB_NODELIST: "n[1-3,07],login" */
    const char *slurm_tasks; /* SLURM_STEP_NUM_TASKS: above 1 there are other agents */
    const char *pbs_nodes;   /* what the file PBS_NODEFILE holds: a line for each CPU */
    const char *pbs_task;    /* PBS_TASKNUM: 1 is the job's script */
    const char *lsf_hosts;   /* LSB_MCPU_HOSTS: "a 4 b 4" */
};
void nodes_of_job(const struct job_texts *texts, struct nodes *out);

/* `said`: "a,b" or "n[1-4]", in place of what the environment says; NULL: that. */
enum err_code nodes_find(const char *said, struct nodes *out, struct err *err);
void nodes_fini(struct nodes *nodes);

#endif
