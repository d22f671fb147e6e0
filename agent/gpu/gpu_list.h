/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_list.h – single queries of nvidia-smi before trials start. They block, on some
 * servers for many seconds. `root` is put before all paths; "" outside of tests. */
#ifndef AGENT_GPU_GPU_LIST_H
#define AGENT_GPU_GPU_LIST_H

#include "agent/gpu/gpu_nodes.h"
#include "agent/gpu/gpus.h"

/* The name or path of nvidia-smi; owned. */
char *gpu_list_program(const char *root);

/* Lists the devices, with MIG instances in place of their GPU. Leaves *out unchanged if
 * nvidia-smi fails. */
void gpu_list_devices(const char *root, struct gpus *out);

/* The position of the first device that is known not to exist, or gpus->len. */
size_t gpu_list_first_missing(const char *root,
                              const struct gpu_nodes *nodes,
                              const struct gpus *gpus);

struct gpu_candidate {
    size_t at;       /* position in struct gpus */
    double used_mib; /* NaN: unknown */
    bool is_busy;
};
/* Fills in gpus->len loads, the emptiest first. */
void gpu_list_loads(const struct gpus *gpus, struct gpu_candidate *out);

#endif
