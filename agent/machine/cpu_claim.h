/* SPDX-License-Identifier: Apache-2.0 */
/* cpu_claim.h – CPUs that this agent may bind its trials to: where they are, and that
 * no other agent of this machine binds to them too. */
#ifndef AGENT_MACHINE_CPU_CLAIM_H
#define AGENT_MACHINE_CPU_CLAIM_H

#include "agent/engine/core_cpus.h"
#include "agent/machine/resources.h"
#include "base/compiler.h"
#include "base/err.h"

#include <stddef.h>
#include <sys/types.h>

/* Names the file in which agents agree; default /dev/shm/winnow-cpus. */
#define CPU_CLAIM_ENV "WINNOW_CPU_LOCKS"

struct cpu_claim {
    int fd; /* holds the claim until it is closed; -1: nothing is claimed */
    struct cpu_place places[CPUS_PER_AGENT_MAX];
    size_t len; /* as many as are offered, or 0 */
};

/* Where the CPUs are that we may run on, whole cores and nodes together; gives how
 * many.
 */
size_t cpu_places_find(const struct resources_system *system,
                       const struct cpu_set *allowed,
                       struct cpu_place places[CPUS_PER_AGENT_MAX]);

/* Claims as many CPUs as are offered. An error says why trials cannot be bound. */
enum err_code cpu_claim_take(const struct resources_found *found,
                             struct cpu_claim *out,
                             struct err *err);
void cpu_claim_release(struct cpu_claim *claim);

/* Opens a lock file, or creates it for all Unix accounts; -1 on failure. */
int claim_file_open(const char *path);
/* Locks bytes until the descriptor is closed. False: another descriptor has some. */
bool claim_file_lock(int fd, off_t start, off_t len);

#endif
