/* SPDX-License-Identifier: Apache-2.0 */
/* gpus.h – the GPUs an agent offers, and how a trial is shown only its own.
 *
 * A device has a number below GPUS_PER_AGENT_MAX, which the coordinator gives out, and
 * a name, which the driver's library understands. They are the same where devices were
 * given by index; by UUID they are numbered in the order given. */
#ifndef AGENT_GPU_GPUS_H
#define AGENT_GPU_GPUS_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/strbuf.h"

#include <stddef.h>
#include <stdint.h>

/* "MIG-GPU-" with a UUID and two numbers, with its NUL. */
#define GPU_NAME_SIZE 64

#define GPUS_BY_CUDA "CUDA_VISIBLE_DEVICES"
#define GPUS_BY_ROCR "ROCR_VISIBLE_DEVICES"
#define GPUS_BY_HIP  "HIP_VISIBLE_DEVICES"

struct gpus {
    const char *variable; /* that shows them to a program; static; NULL:
                             CUDA_VISIBLE_DEVICES */
    bool by_bus; /* indexes count in the order of the bus, as nvidia-smi does; else as
                    the agent's own environment says */
    size_t len;
    uint32_t numbers[GPUS_PER_AGENT_MAX];          /* in the order given */
    char names[GPUS_PER_AGENT_MAX][GPU_NAME_SIZE]; /* of numbers[i] */
};

/* Reads "0,1", "GPU-5f8c…,GPU-91aa…" or "" (none) as people give it; ERR_USAGE names
 * the `what` it was given by. */
enum err_code
gpus_parse(const char *text, const char *what, struct gpus *out, struct err *err);

/* Reads the value of CUDA_VISIBLE_DEVICES and its like as the driver's libraries do:
 * what follows an entry that is no device does not count. */
void gpus_parse_visible(const char *text, struct gpus *out);

/* Devices 0 to n - 1, in the order of the bus. */
void gpus_count(uint32_t n, struct gpus *out);

/* Keeps the devices in the mask, or the first `len` if those are fewer. */
void gpus_keep(struct gpus *gpus, uint64_t mask, size_t len);

/* True for a NAME=VALUE that says which devices a process sees: it is replaced. */
bool gpus_is_variable(const struct gpus *gpus, const char *entry);

/* Appends the variables, each NAME=VALUE with a NUL, that show the devices in the mask
 * and no others; gives how many. */
uint32_t gpus_print_env(const struct gpus *gpus, uint64_t mask, struct strbuf *out);

/* Some variables keep a framework from reserving most of a device. This gives a bit for
 * each that the user has not set in `entries`, which ends with NULL. */
unsigned gpus_sharing_unset(const char *const *entries);
/* Appends those, as gpus_print_env does. */
uint32_t gpus_print_sharing(unsigned unset, struct strbuf *out);
bool gpus_is_sharing_variable(const char *entry);

#endif
