/* SPDX-License-Identifier: Apache-2.0 */
/* machine.h – the machine's resources, and claims on them. */
#ifndef AGENT_MACHINE_MACHINE_H
#define AGENT_MACHINE_MACHINE_H

#include "agent/machine/resources.h"
#include "base/base.h"
#include "base/times.h"

/* ---- gpu_claim.c: gives each GPU of a machine to one agent at a time, across all
 * agents and Unix accounts. */

/* Overrides the path of the lock file. */
#define GPU_CLAIM_ENV "WINNOW_GPU_LOCKS"

/* A device's range in the lock file; the same for all agents. */
struct gpu_bytes {
    int64_t start, len;
};

/* One for each agent. Zeroed, it can only be passed to gpu_claims_fini. */
struct gpu_claims {
    const struct gpus *gpus;
    struct gpu_bytes bytes[GPUS_PER_AGENT_MAX]; /* of gpus->names[i] */
    uint64_t busy; /* devices that other programs use; set by the agent */
    bool is_next;  /* it waits, and no other agent may pass it … */
    int queue_fd;  /* … while this is open */
    struct mono tried_at;
};

/* `root` is put before /proc and /dev; "" outside of tests. Borrows `found`. */
void gpu_claims_init(struct gpu_claims *claims,
                     const char *root,
                     const struct resources_found *found);

/* Claims the devices in *mask, or as many others that the agent offers, and updates
 * *mask. The claim lasts until *fd_out is closed. ERR_AGAIN: too few are free; call
 * again within a second to keep the place in the queue. ERR_IO: there is no lock file,
 * and nothing was claimed. shared_fd: an earlier claim of exactly these devices, which
 * is to be shared; -1: none. */
enum err_code gpu_claims_take(struct gpu_claims *claims,
                              uint64_t *mask,
                              int shared_fd,
                              int *fd_out,
                              struct err *err) MUST_USE;

/* The devices that any agent has claimed, including this one. */
uint64_t gpu_claims_held(const struct gpu_claims *claims);

/* Leaves the queue if no trial waits any more. */
void gpu_claims_upkeep(struct gpu_claims *claims);
void gpu_claims_fini(struct gpu_claims *claims);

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
enum err_code nodes_find(const char *said, struct nodes *out, struct err *err) MUST_USE;
void nodes_fini(struct nodes *nodes);

#endif
