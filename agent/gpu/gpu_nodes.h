/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_nodes.h – which GPUs of the machine this process may open. Containers and jobs
 * may have some of them only, while /proc and /sys list all. */
#ifndef AGENT_GPU_GPU_NODES_H
#define AGENT_GPU_GPU_NODES_H

#include "base/base.h"

struct gpu_nodes {
    uint32_t all; /* on the machine, numbered from 0 in the order of the bus */
    uint32_t len;
    uint32_t open[GPUS_PER_AGENT_MAX]; /* those we may open, ascending. The driver's
                                          libraries number them 0, 1, … */
};

/* `root` stands before all paths, "" outside of tests. probe: open each device to find
 * out whether it is usable. */
void gpu_nodes_nvidia(const char *root, bool probe, struct gpu_nodes *out);
void gpu_nodes_amd(const char *root, struct gpu_nodes *out);

/* Whether there are devices that only nvidia-smi lists: those of WSL2, or MIG instances
 * on one of the nodes. */
bool gpu_nodes_are_incomplete(const char *root, const struct gpu_nodes *nodes);

#endif
