/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_share.h – arithmetic of trials that share a GPU.
 *
 * A trial with `gpus: 0.25` is assigned one device, like a trial with `gpus: 1`, so
 * records and messages need nothing new. Its `share` is how many of the device's
 * GPU_PARTS it takes. A share of 0 means whole devices. */
#ifndef CORE_GPU_SHARE_H
#define CORE_GPU_SHARE_H

#include "base/base.h"

/* Four decimals, as in Ray and HyperQueue. */
#define GPU_PARTS 10000u

/* The share of `gpus: auto`. The engine decides how many such trials share a device, so
 * each counts as a whole one where that is not known. */
#define GPU_SHARE_AUTO (GPU_PARTS + 1)
/* Each process costs a CUDA context, and more hardly ever add throughput. */
#define GPU_LEVEL_MAX 16u

/* A warning in a tag of a trial: it ran on another's device. */
#define TAG_GPUS_UNASSIGNED "winnow.gpus.unassigned"
/* A sweep's tag: the cause of its newest REC_PACKING. */
#define TAG_GPUS_SHARING "winnow.gpus.sharing"
/* Advice that stored trials may have. */
#define TAG_GPUS_FRACTION "winnow.gpus.fraction"

/* What a trial takes of each of its devices, at least. */
static inline uint32_t gpu_parts(uint32_t share)
{
    if (share == GPU_SHARE_AUTO) {
        return GPU_PARTS / GPU_LEVEL_MAX;
    }
    return share > 0 ? share : GPU_PARTS;
}

/* The share that it is sure to get. */
static inline uint32_t gpu_fixed_share(uint32_t share)
{
    return share == GPU_SHARE_AUTO ? 0 : share;
}

/* What it needs of all its devices together, for comparing needs. */
static inline uint64_t gpu_amount(uint32_t gpus, uint32_t share)
{
    return (uint64_t)gpus * gpu_parts(gpu_fixed_share(share));
}

/* Trials that fit on so many idle devices; gpus > 0. */
static inline uint64_t gpu_trials_on(uint64_t devices, uint32_t gpus, uint32_t share)
{
    return devices / gpus * (GPU_PARTS / gpu_parts(gpu_fixed_share(share)));
}

/* Devices to request for so many trials. */
static inline uint64_t gpu_devices_for(uint64_t trials, uint32_t gpus, uint32_t share)
{
    uint32_t per_device = GPU_PARTS / gpu_parts(share);
    return (trials + per_device - 1) / per_device * gpus;
}

#endif
