/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_watch.h – samples of the GPUs and their processes, from `nvidia-smi`. */
#ifndef AGENT_GPU_GPU_WATCH_H
#define AGENT_GPU_GPU_WATCH_H

#include "agent/gpu/gpus.h"
#include "base/base.h"

struct uv_loop_s;
struct gpu_watch;

/* ---- gpu_sample.c: parses and interprets a sample. No I/O. ---- */

/* Unknown values are NaN. */
struct gpu_device {
    char index[GPU_NAME_SIZE], uuid[GPU_NAME_SIZE];
    double busy_percent;
    double used_mib, total_mib;
    double power_w;
    bool is_exclusive; /* its compute mode admits only one process */
};

struct gpu_process {
    const struct gpu_device *device;
    int pid; /* may belong to another PID namespace */
    double mib;
    uint64_t trial; /* its serial, filled in by the agent; 0: not known to be ours */
};

struct gpu_sample {
    struct gpu_device devices[GPUS_PER_AGENT_MAX];
    size_t len;
    VEC(struct gpu_process) processes;
};

#define GPU_DEVICE_FIELDS                                                              \
    "index,uuid,utilization.gpu,memory.used,memory.total,power.draw,compute_mode"
/* Without persistence mode, a call can take over 25 seconds. */
#define GPU_ANSWER_MS      60000
#define GPU_PROCESS_FIELDS "gpu_uuid,pid,used_memory"
#define GPU_FORMAT         "--format=csv,noheader,nounits"

/* Replaces the sample by the CSV rows of devices, followed by those of processes. A
 * device that reports no memory, such as a GB10, uses the host's. */
void gpu_sample_parse(struct gpu_sample *sample, struct str text, uint64_t host_bytes);
/* The device with this index or UUID, or NULL. */
const struct gpu_device *gpu_sample_find(const struct gpu_sample *sample,
                                         const char *name);
/* The device that programs get for gpus->names[i]; NULL: unknown. */
const struct gpu_device *
gpu_sample_device(const struct gpu_sample *sample, const struct gpus *gpus, size_t i);
/* Memory of the trial's listed processes on the device. */
double gpu_trial_mib(const struct gpu_sample *sample,
                     const struct gpu_device *device,
                     uint64_t trial);

/* Trials on a device during a sample, in order of uncertainty. */
enum gpu_trials {
    GPU_TRIALS_NONE,
    GPU_TRIALS_LISTED,  /* each has a process in the sample */
    GPU_TRIALS_UNLISTED /* one is hidden, has just exited, or is another agent's */
};

/* Memory that programs other than trials hold on the device. `previous_mib` is the
 * result for the previous sample. */
double gpu_others_mib(const struct gpu_sample *sample,
                      const struct gpu_device *device,
                      enum gpu_trials trials,
                      double previous_mib);
/* Whether that is more than a desktop takes. */
bool gpu_is_busy(const struct gpu_device *device, double others_mib);

/* ---- gpu_error.c ---- */

/* Whether the end of a failed program's output shows that it ran out of GPU memory. */
bool gpu_error_is_out_of_memory(struct str output);

/* ---- gpu_watch.c ---- */

/* `text` is for gpu_sample_parse, and empty if the tool is missing. */
typedef void (*gpu_sampled_fn)(void *ctx, struct str text);

struct gpu_watch *
gpu_watch_create(struct uv_loop_s *loop, gpu_sampled_fn sampled, void *ctx);
/* Starts a sample. The callback comes from the loop, or never if the driver hangs. */
void gpu_watch_sample(struct gpu_watch *watch);
bool gpu_watch_is_sampling(const struct gpu_watch *watch);
/* Calls `closed` with the watch's ctx: immediately, or from the loop during a sample.
 */
void gpu_watch_close(struct gpu_watch *watch, void (*closed)(void *));

#endif
