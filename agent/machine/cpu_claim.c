/* SPDX-License-Identifier: Apache-2.0 */
/* cpu_claim.c – CPUs that this agent may bind its trials to.
 *
 * Two agents on one machine that both bind to CPU 0 would leave CPU 1 idle, so each
 * locks the bytes of its CPUs in a file that all of them see. A lock ends with its
 * process, however that ends. One that finds too few free does not bind at all: what is
 * not bound goes where there is time.
 *
 * Owns the claims. Knows /sys. Does not know trials.
 *
 * _GNU_SOURCE for locks that belong to the open file (F_OFD_SETLK). */
#define _GNU_SOURCE
#include "agent/machine/cpu_claim.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/machine/limit_text.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/sys/kernel_numbers.h"

#define CPU_CLAIM_FILE "/dev/shm/winnow-cpus"
#define TEXT_BYTES_MAX ((size_t)64 * 1024)
/* NUMA nodes that are looked at; Linux allows as many. */
#define NODES_MAX 1024

/* ---- where they are ---------------------------------------------------------------
 */

/* Reads a list of CPUs; false when there is none. */
static bool
list_read(const struct resources_system *system, const char *path, struct cpu_set *out)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_FREE char *full =
        mem_printf("%s%s", system->root != NULL ? system->root : "", path);
    return fsx_read_file(full, &buf, NULL) == ERR_OK
           && limit_text_cpu_list(strbuf_cstr(&buf), out);
}

static uint16_t lowest(const struct cpu_set *set)
{
    uint16_t cpu = 0;
    while (cpu + 1 < CPUS_PER_AGENT_MAX && !cpu_set_has(set, cpu)) {
        cpu++;
    }
    return cpu;
}

/* A core is named by the first of its CPUs. */
static uint16_t core_of(const struct resources_system *system, uint32_t cpu)
{
    struct cpu_set siblings;
    AUTO_FREE char *path =
        mem_printf("/sys/devices/system/cpu/cpu%u/topology/thread_siblings_list", cpu);
    return list_read(system, path, &siblings) ? lowest(&siblings) : (uint16_t)cpu;
}

static void
nodes_mark(const struct resources_system *system, struct cpu_place *places, size_t len)
{
    struct cpu_set nodes;
    if (!list_read(system, "/sys/devices/system/node/online", &nodes)) {
        return;
    }
    for (uint16_t node = 0; node < NODES_MAX; node++) {
        struct cpu_set cpus;
        AUTO_FREE char *path =
            mem_printf("/sys/devices/system/node/node%u/cpulist", node);
        if (!cpu_set_has(&nodes, node) || !list_read(system, path, &cpus)) {
            continue;
        }
        for (size_t i = 0; i < len; i++) {
            places[i].node = cpu_set_has(&cpus, places[i].cpu) ? node : places[i].node;
        }
    }
}

size_t cpu_places_find(const struct resources_system *system,
                       const struct cpu_set *allowed,
                       struct cpu_place places[CPUS_PER_AGENT_MAX])
{
    size_t len = 0;
    for (uint16_t cpu = 0; cpu < CPUS_PER_AGENT_MAX; cpu++) {
        if (cpu_set_has(allowed, cpu)) {
            places[len++] =
                (struct cpu_place){ .cpu = cpu, .core = core_of(system, cpu) };
        }
    }
    nodes_mark(system, places, len);
    cpu_places_sort(places, len);
    return len;
}

/* ---- whose they are ---------------------------------------------------------------
 */

int claim_file_open(const char *path)
{
    int flags = O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
    int fd = open(path, flags);
    if (fd < 0 && errno == ENOENT) {
        fd = open(path, flags | O_CREAT | O_EXCL, 0666);
        if (fd >= 0) {
            IGNORE_ERR(fchmod(fd, 0666), "then only this user's agents agree");
        } else if (errno == EEXIST) {
            fd = open(path, flags);
        }
    }
    struct stat status;
    if (fd >= 0 && (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))) {
        close(fd);
        return -1;
    }
    return fd;
}

bool claim_file_lock(int fd, off_t start, off_t len)
{
    struct flock lock = {
        .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = start, .l_len = len
    };
    int rc = fcntl(fd, F_OFD_SETLK, &lock);
    if (rc != 0 && errno == EINVAL) {
        rc = fcntl(fd, F_SETLK, &lock); /* before Linux 3.15: one agent a process */
    }
    return rc == 0;
}

/* Only certain CPUs can be claimed, not an amount of time on all. */
static enum err_code can_claim(const struct resources_found *found, struct err *err)
{
    uint32_t allowed = cpu_set_count(&found->allowed);
    if (allowed == 0) {
        return err_set(err, ERR_UNSUPPORTED, "this machine has more than %d CPUs",
                       CPUS_PER_AGENT_MAX);
    }
    if (found->cpus > allowed) {
        return err_set(err, ERR_STATE,
                       "the agent offers %u CPUs, but only %u are available",
                       found->cpus, allowed);
    }
    if (found->cpus < allowed && found->cpus_by != RESOURCES_BY_OPTION) {
        return err_set(err, ERR_STATE,
                       "this agent has a quota of %u CPUs, but no dedicated ones",
                       found->cpus);
    }
    return ERR_OK;
}

enum err_code cpu_claim_take(const struct resources_found *found,
                             struct cpu_claim *out,
                             struct err *err)
{
    struct resources_system here = { .root = NULL };
    struct cpu_place all[CPUS_PER_AGENT_MAX];
    enum err_code code = can_claim(found, err);
    out->fd = -1;
    out->len = 0;
    if (code != ERR_OK) {
        return code;
    }
    size_t len = cpu_places_find(&here, &found->allowed, all);
    out->fd = claim_file_open(environ_or(CPU_CLAIM_ENV, CPU_CLAIM_FILE));
    for (size_t i = 0; i < len && out->len < found->cpus; i++) {
        if (out->fd < 0 || claim_file_lock(out->fd, all[i].cpu, 1)) {
            out->places[out->len++] = all[i];
        }
    }
    if (out->len == found->cpus) {
        return ERR_OK;
    }
    size_t free_cpus = out->len;
    cpu_claim_release(out);
    return err_set(err, ERR_LOCKED, "only %zu CPUs are not reserved by other agents",
                   free_cpus);
}

void cpu_claim_release(struct cpu_claim *claim)
{
    if (claim->fd >= 0) {
        close(claim->fd);
    }
    claim->fd = -1;
    claim->len = 0;
}
