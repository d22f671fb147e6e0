/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_sample.c – who holds the memory of each GPU, according to `nvidia-smi`. */
#include "agent/gpu/gpu_watch.h"

#include <math.h>
#include <stdio.h>

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/num.h"

#define DEVICE_COLUMNS  7
#define PROCESS_COLUMNS 3
/* A device is busy above a tenth of its memory, within these bounds. */
#define BUSY_MIB_MIN 1024
#define BUSY_MIB_MAX 2048

/* "[N/A]" and similar values are NaN. */
static double number_of(const char *text)
{
    double value = 0;
    return num_parse_f64(str_from(text), &value) == ERR_OK && value >= 0
                   && value <= INT32_MAX
               ? value
               : (double)NAN;
}

static void parse_row(struct gpu_sample *sample, struct str line)
{
    char cells[DEVICE_COLUMNS + 1][GPU_NAME_SIZE] = {};
    size_t len = 0;
    struct str cell;
    while (len < ARRAY_LEN(cells) && str_split_next(&line, ',', &cell)) {
        (void)snprintf(cells[len++], GPU_NAME_SIZE, "%.*s", STR_ARG(str_trim(cell)));
    }
    const struct gpu_device *known = gpu_sample_find(sample, cells[0]);
    if (len == DEVICE_COLUMNS && number_of(cells[0]) >= 0
        && sample->len < GPUS_PER_AGENT_MAX) {
        struct gpu_device *device = &sample->devices[sample->len++];
        *device = (struct gpu_device){ .busy_percent = number_of(cells[2]),
                                       .used_mib = number_of(cells[3]),
                                       .total_mib = number_of(cells[4]),
                                       .power_w = number_of(cells[5]),
                                       .is_exclusive =
                                           strcmp(cells[6], "Exclusive_Process") == 0 };
        memcpy(device->index, cells[0], GPU_NAME_SIZE);
        memcpy(device->uuid, cells[1], GPU_NAME_SIZE);
    } else if (len == PROCESS_COLUMNS && known != NULL && number_of(cells[1]) > 0
               && number_of(cells[2]) > 0) {
        struct gpu_process process = { .device = known,
                                       .pid = (int)number_of(cells[1]),
                                       .mib = number_of(cells[2]) };
        vec_push(&sample->processes, process);
    }
}

void gpu_sample_parse(struct gpu_sample *sample, struct str text, uint64_t host_bytes)
{
    struct str line;
    sample->len = 0;
    vec_reset(&sample->processes);
    while (str_split_next(&text, '\n', &line)) {
        parse_row(sample, line);
    }
    for (size_t i = 0; i < sample->len; i++) {
        struct gpu_device *device = &sample->devices[i];
        if (isnan(device->total_mib) && host_bytes > 0) {
            device->total_mib = (double)(host_bytes >> 20);
            device->used_mib = gpu_trial_mib(sample, device, 0);
        }
    }
}

const struct gpu_device *gpu_sample_find(const struct gpu_sample *sample,
                                         const char *name)
{
    for (size_t i = 0; i < sample->len; i++) {
        const struct gpu_device *device = &sample->devices[i];
        /* UUIDs may be abbreviated. */
        if (strcmp(device->index, name) == 0
            || (name[0] == 'G' && str_starts(str_from(device->uuid), str_from(name)))) {
            return device;
        }
    }
    return NULL;
}

/* nvidia-smi numbers devices in bus order, and CUDA by default the fastest first. */
const struct gpu_device *
gpu_sample_device(const struct gpu_sample *sample, const struct gpus *gpus, size_t i)
{
    bool is_one_model = true;
    for (size_t k = 1; k < sample->len; k++) {
        is_one_model &=
            fabs(sample->devices[k].total_mib - sample->devices[0].total_mib) < 1;
    }
    bool is_known =
        strcmp(text_or(gpus->variable, GPUS_BY_CUDA), GPUS_BY_CUDA) == 0
        && (!ascii_is_digit(gpus->names[i][0]) || gpus->by_bus || is_one_model);
    return is_known ? gpu_sample_find(sample, gpus->names[i]) : NULL;
}

double gpu_trial_mib(const struct gpu_sample *sample,
                     const struct gpu_device *device,
                     uint64_t trial)
{
    double mib = 0;
    for (size_t i = 0; i < sample->processes.len; i++) {
        const struct gpu_process *process = &sample->processes.ptr[i];
        mib += process->device == device && process->trial == trial ? process->mib : 0;
    }
    return mib;
}

double gpu_others_mib(const struct gpu_sample *sample,
                      const struct gpu_device *device,
                      enum gpu_trials trials,
                      double previous_mib)
{
    double at_most = device->used_mib;
    for (size_t i = 0; i < sample->processes.len; i++) {
        const struct gpu_process *process = &sample->processes.ptr[i];
        at_most -= process->device == device && process->trial != 0 ? process->mib : 0;
    }
    at_most = MAX_OF(at_most, 0);
    if (trials == GPU_TRIALS_NONE) {
        return at_most;
    }
    /* Memory without a listed owner may be a trial's, even if the trial is listed:
     * devices and processes are not queried at the same instant. */
    double at_least =
        trials == GPU_TRIALS_LISTED ? gpu_trial_mib(sample, device, 0) : 0;
    return MAX_OF(at_least, MIN_OF(previous_mib, at_most));
}

bool gpu_is_busy(const struct gpu_device *device, double others_mib)
{
    return others_mib > clamp_f64(device->total_mib / 10, BUSY_MIB_MIN, BUSY_MIB_MAX);
}
