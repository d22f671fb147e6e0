/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_claim.h – gives each GPU of a machine to one agent at a time, across all agents
 * and Unix accounts. */
#ifndef AGENT_GPU_ATTEMPT_GPU_CLAIM_H
#define AGENT_GPU_ATTEMPT_GPU_CLAIM_H

#include "agent/machine/resources.h"
#include "base/base.h"
#include "base/times.h"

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
                              struct err *err);

/* The devices that any agent has claimed, including this one. */
uint64_t gpu_claims_held(const struct gpu_claims *claims);

/* Leaves the queue if no trial waits any more. */
void gpu_claims_upkeep(struct gpu_claims *claims);
void gpu_claims_fini(struct gpu_claims *claims);

#endif
