/* SPDX-License-Identifier: Apache-2.0 */
/* resources.h – what this machine (or the part of it that we may use) has to offer. */
#ifndef AGENT_MACHINE_RESOURCES_H
#define AGENT_MACHINE_RESOURCES_H

#include "agent/engine/core_cpus.h"
#include "agent/gpu/gpus.h"
#include "base/compiler.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/strbuf.h"

#include <stdint.h>

/* Who says how much there is. X(SUFFIX, "for people") */
#define RESOURCE_SOURCES(X)                                                            \
    X(MACHINE, "whole machine")                                                        \
    X(AFFINITY, "CPU affinity")                                                        \
    X(CGROUP, "cgroup limit")                                                          \
    X(SLURM, "Slurm allocation")                                                       \
    X(PBS, "PBS job")                                                                  \
    X(LSF, "LSF job")                                                                  \
    X(SGE, "Grid Engine job")                                                          \
    X(HTCONDOR, "HTCondor slot")                                                       \
    X(DEVICES, "accessible devices")                                                   \
    X(VARIABLE, "from the environment")                                                \
    X(OPTION, "as requested")
#define RESOURCE_SOURCE_ENUM(suffix, text) RESOURCES_BY_##suffix,
enum resource_source {
    RESOURCE_SOURCES(RESOURCE_SOURCE_ENUM) RESOURCES_BY_NR
};

struct resources_found {
    struct cpu_set allowed; /* CPUs this process may run on */
    uint32_t cpus;          /* at least 1 */
    uint64_t memory_bytes;  /* 0: unknown */
    uint32_t job_threads; /* to which the batch system sets OMP_NUM_THREADS; 0: it does
                             not */
    struct gpus gpus;
    enum resource_source cpus_by, memory_by, gpus_by;
    /* Borrowed from the environment; NULL: not set. */
    const char *job_id;   /* of the batch job that this process runs in */
    const char *job_node; /* the batch system's name for this machine */
};

/* The system that is looked at. Zeroed: the running one. */
struct resources_system {
    const char *root;               /* before every path; NULL: "" */
    const char *const *environ;     /* NULL: our own */
    const struct cpu_set *affinity; /* NULL: our own */
    const char *host;               /* NULL: our own name */
    bool asks_driver; /* for its list of GPUs, even if device files show some */
};

void resources_find(const struct resources_system *system,
                    struct resources_found *found);

/* ERR_USAGE if the value of --gpus is malformed, or has a device that is known not to
 * exist on this machine. */
enum err_code resources_check_gpus(const char *list, struct err *err);

/* Appends a line of gpus_print_env for each group of `count` free GPUs of this machine,
 * or for the emptiest group if too few are free. */
void resources_print_gpu_slots(size_t count, bool are_shared, struct strbuf *out);

/* What the user says in place of what is found. Zeroed: nothing. */
struct resources_wanted {
    uint32_t cpus;
    uint64_t memory_bytes;
    const char *gpus; /* as gpus_parse reads it, "" for none; NULL: found */
};
enum err_code resources_override(struct resources_found *found,
                                 const struct resources_wanted *wanted,
                                 struct err *err);

/* Append how much there is and who says so: "4 cpus (the limit of its control group)",
 * "7.8GiB of memory (this machine's)", "no gpu". */
void resources_print_cpus(const struct resources_found *found, struct strbuf *out);
void resources_print_memory(const struct resources_found *found, struct strbuf *out);
void resources_print_gpus(const struct resources_found *found, struct strbuf *out);

#endif
