/* SPDX-License-Identifier: Apache-2.0 */
/* limit_text.c – how Linux and batch systems write what a process may use.
 * Owns nothing. Knows the formats. Does not know where the texts come from, nor which
 * limit counts in the end. */
#include "agent/machine/limit_text.h"

#include <string.h>

#include "base/num.h"

/* Limits of cgroup v1 that mean "none" are just below 2^63. */
#define MEMORY_NONE ((uint64_t)1 << 60)
#define MIB         ((uint64_t)1024 * 1024)

static struct str word_next(struct str *rest)
{
    *rest = str_trim(*rest);
    size_t n = 0;
    while (n < rest->len && rest->ptr[n] != ' ' && rest->ptr[n] != '\t'
           && rest->ptr[n] != '\n') {
        n++;
    }
    struct str word = str_sub(*rest, 0, n);
    *rest = str_sub(*rest, n, rest->len);
    return word;
}

/* The first word as a number; 0 when it is none. */
static uint64_t number_of(const char *text)
{
    struct str rest = str_from(text);
    uint64_t value = 0;
    return num_parse_u64(word_next(&rest), &value) == ERR_OK ? value : 0;
}

/* ---- CPUs ---- */

static bool range_add(struct str part, struct cpu_set *out)
{
    size_t dash = str_chr(part, '-');
    uint64_t from = 0;
    uint64_t to = 0;
    if (num_parse_u64(str_sub(part, 0, dash), &from) != ERR_OK) {
        return false;
    }
    to = from;
    if (dash < part.len
        && (num_parse_u64(str_sub(part, dash + 1, part.len), &to) != ERR_OK
            || to < from)) {
        return false;
    }
    for (uint64_t cpu = from; cpu <= to && cpu < CPUS_PER_AGENT_MAX; cpu++) {
        cpu_set_add(out, (uint32_t)cpu);
    }
    return true;
}

bool limit_text_cpu_list(const char *text, struct cpu_set *out)
{
    struct str rest = str_trim(str_from(text));
    struct str part;
    *out = (struct cpu_set){};
    while (str_split_next(&rest, ',', &part)) {
        if (!range_add(part, out)) {
            return false;
        }
    }
    return true;
}

static uint32_t quota_cpus(uint64_t quota, uint64_t period)
{
    if (quota == 0 || period == 0) {
        return 0;
    }
    uint64_t cpus = quota / period + (quota % period != 0);
    return cpus < UINT32_MAX ? (uint32_t)cpus : 0;
}

uint32_t limit_text_cpu_max(const char *text)
{
    struct str rest = str_from(text);
    uint64_t quota = 0;
    uint64_t period = 0;
    if (num_parse_u64(word_next(&rest), &quota) != ERR_OK
        || num_parse_u64(word_next(&rest), &period) != ERR_OK) {
        return 0;
    }
    return quota_cpus(quota, period);
}

uint32_t limit_text_cpu_quota(const char *quota, const char *period)
{
    return quota_cpus(number_of(quota), number_of(period));
}

uint32_t limit_text_count(const char *text)
{
    uint64_t n = number_of(text);
    return n < UINT32_MAX ? (uint32_t)n : 0;
}

/* ---- memory ---- */

uint64_t limit_text_memory(const char *text)
{
    uint64_t bytes = number_of(text);
    return bytes < MEMORY_NONE ? bytes : 0;
}

uint64_t limit_text_meminfo(const char *text, const char *label)
{
    struct str all = str_from(text);
    struct str rest = str_sub(all, str_find(all, str_from(label)), all.len);
    rest = str_sub(rest, strlen(label), rest.len);
    uint64_t kib = 0;
    return num_parse_u64(word_next(&rest), &kib) == ERR_OK ? kib * 1024 : 0;
}

/* ---- Slurm ---- */

/* Tasks of this step on this node; each may be an agent. */
static uint64_t slurm_tasks(const struct slurm_texts *texts)
{
    struct str rest = str_from(texts->gtids);
    struct str part;
    uint64_t n = 0;
    while (rest.len > 0 && str_split_next(&rest, ',', &part)) {
        n++;
    }
    return n > 0 ? n : 1;
}

uint32_t limit_text_slurm_cpus(const struct slurm_texts *texts)
{
    uint64_t cpus = number_of(texts->cpus_on_node);
    uint64_t share = cpus / slurm_tasks(texts);
    if (cpus == 0 || cpus > UINT32_MAX) {
        return 0;
    }
    return share > 0 ? (uint32_t)share : 1;
}

uint64_t limit_text_slurm_memory(const struct slurm_texts *texts)
{
    uint64_t per_cpu =
        num_mul_sat_u64(number_of(texts->mem_per_cpu), limit_text_slurm_cpus(texts));
    uint64_t per_task = number_of(texts->mem_per_node) / slurm_tasks(texts);
    uint64_t mib =
        per_task == 0 || (per_cpu > 0 && per_cpu < per_task) ? per_cpu : per_task;
    return mib < MEMORY_NONE / MIB ? mib * MIB : 0;
}

/* ---- lists of hosts ---- */

/* Some name hosts with their domain, some without; of addresses all counts. */
static bool is_same_host(struct str a, struct str b)
{
    bool is_address = a.len > 0 && a.ptr[0] >= '0' && a.ptr[0] <= '9';
    return str_eq(a, b)
           || (!is_address
               && str_eq(str_sub(a, 0, str_chr(a, '.')),
                         str_sub(b, 0, str_chr(b, '.'))));
}

struct host_slots {
    struct str host;  /* this one */
    struct str first; /* of the list */
    bool is_alone;
    uint64_t here;
    uint64_t all;
};

static void slots_add(struct host_slots *slots, struct str host, uint64_t n)
{
    slots->first = slots->all == 0 ? host : slots->first;
    slots->is_alone = slots->is_alone && is_same_host(host, slots->first);
    slots->all += n;
    slots->here += is_same_host(host, slots->host) ? n : 0;
}

uint32_t limit_text_host_slots(const char *text, const char *host)
{
    struct host_slots slots = { .host = str_from(host), .is_alone = true };
    struct str all = str_from(text);
    struct str line;
    while (str_split_next(&all, '\n', &line)) {
        struct str name = word_next(&line);
        while (name.len > 0) {
            struct str count = word_next(&line);
            uint64_t n = 1;
            if (count.len > 0 && num_parse_u64(count, &n) != ERR_OK) {
                break; /* a queue and what belongs to it */
            }
            slots_add(&slots, name, n);
            name = word_next(&line);
        }
    }
    uint64_t n = slots.here == 0 && slots.is_alone ? slots.all : slots.here;
    return n < UINT32_MAX ? (uint32_t)n : 0;
}
