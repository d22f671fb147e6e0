/* SPDX-License-Identifier: Apache-2.0 */
/* limit_text.h – how Linux and batch systems write what a process may use. Text in,
 * number out: nothing is read here. 0 means that there is no limit, or that the text is
 * not understood. */
#ifndef AGENT_MACHINE_LIMIT_TEXT_H
#define AGENT_MACHINE_LIMIT_TEXT_H

#include "agent/engine/core_cpus.h"
#include "base/str.h"

#include <stdint.h>

/* "0-3,8,10-11", as in /sys. False when malformed; CPUs beyond the set are left out. */
bool limit_text_cpu_list(const char *text, struct cpu_set *out);

/* `cpu.max` of cgroup v2 ("250000 100000", "max 100000"): CPUs, rounded up. */
uint32_t limit_text_cpu_max(const char *text);
/* `cpu.cfs_quota_us` ("-1": none) and `cpu.cfs_period_us` of v1. */
uint32_t limit_text_cpu_quota(const char *quota, const char *period);
/* `memory.max`, `memory.high` or v1's `memory.limit_in_bytes`: bytes. */
uint64_t limit_text_memory(const char *text);
/* A line of /proc/meminfo, as "MemTotal:", in bytes. */
uint64_t limit_text_meminfo(const char *text, const char *label);

/* A number of CPUs. */
uint32_t limit_text_count(const char *text);

/* What Slurm gave to one task on a node. NULL: the variable is not set. */
struct slurm_texts {
    const char *cpus_on_node; /* SLURM_CPUS_ON_NODE: of all tasks here */
    const char *gtids;        /* SLURM_GTIDS: the tasks here, as "4,5" */
    const char *mem_per_node; /* SLURM_MEM_PER_NODE: MiB, 0: all */
    const char *mem_per_cpu;  /* SLURM_MEM_PER_CPU */
};
/* Its share of the node's CPUs, at least 1. */
uint32_t limit_text_slurm_cpus(const struct slurm_texts *texts);
/* … and memory in bytes. */
uint64_t limit_text_slurm_memory(const struct slurm_texts *texts);

/* What other batch systems say of the hosts of a job: slots on this one. One line of
 * "HOST SLOTS HOST SLOTS …" (LSF's LSB_MCPU_HOSTS), or lines of "HOST SLOTS QUEUE …"
 * (Grid Engine's PE_HOSTFILE) or of "HOST", one for each slot (PBS_NODEFILE). A host
 * may come more than once. Where all is on one host, that is this one, whatever its
 * name. */
uint32_t limit_text_host_slots(const char *text, const char *host);

#endif
