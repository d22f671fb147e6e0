/* SPDX-License-Identifier: Apache-2.0 */
/* core_cpus.h – which CPUs an attempt gets for itself. Pure.
 *
 * A CPU here is what Linux numbers: a hardware thread. An attempt gets whole cores as
 * far as its number goes, on one NUMA node if they are free there, the least crowded
 * node and core first. */
#ifndef AGENT_ENGINE_CORE_CPUS_H
#define AGENT_ENGINE_CORE_CPUS_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"

/* CPU c is bit c % 64 of bits[c / 64]. */
struct cpu_set {
    uint64_t bits[CPUS_PER_AGENT_MAX / 64];
};

static inline bool cpu_set_has(const struct cpu_set *set, uint32_t cpu)
{
    return (set->bits[cpu / 64] >> (cpu % 64) & 1) != 0;
}

static inline void cpu_set_add(struct cpu_set *set, uint32_t cpu)
{
    set->bits[cpu / 64] |= (uint64_t)1 << (cpu % 64);
}

uint32_t cpu_set_count(const struct cpu_set *set);

/* One CPU and where it is. */
struct cpu_place {
    uint16_t cpu;  /* below CPUS_PER_AGENT_MAX */
    uint16_t core; /* any number that its siblings have too, and no other CPU */
    uint16_t node; /* NUMA node */
};

/* By node, core, CPU. */
void cpu_places_sort(struct cpu_place *places, size_t len);

/* CPUs to give out. Zeroed: none. */
struct cpu_pool {
    struct cpu_place *places; /* by node, core, CPU; owned */
    size_t len;
    struct cpu_set taken;
    uint32_t taken_len;
};

/* Copies the places, in any order. */
void cpu_pool_init(struct cpu_pool *pool, const struct cpu_place *places, size_t len);
void cpu_pool_fini(struct cpu_pool *pool);

/* Takes n CPUs (n > 0); false, and nothing taken, when fewer are free. */
bool cpu_pool_take(struct cpu_pool *pool, uint32_t n, struct cpu_set *out);
/* Gives back what was taken. */
void cpu_pool_give(struct cpu_pool *pool, const struct cpu_set *set);

#endif
