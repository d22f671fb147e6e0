/* SPDX-License-Identifier: Apache-2.0 */
/*
 * memory.c - what a process tree holds in memory.
 *
 * Owns the pace of looking. Knows /proc/PID/statm and smaps_rollup. Does not know what
 * becomes of a tree that holds too much.
 *
 * RLIMIT_AS would be simpler, but it counts address space: a program with CUDA, a JVM
 * or a sanitizer reserves a hundred times what it uses and would not even start.
 */
#include "agent/helper/memory.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "agent/helper/wire.h"
#include "base/minmax.h"

#define NS_PER_MS INT64_C(1000000)
/* Nobody fills memory faster than that, by page faults, on many cores together. */
#define MEMORY_BYTES_PER_MS INT64_C(8000000)
#define MEMORY_PAUSE_MIN_NS (10 * NS_PER_MS)
#define MEMORY_PAUSE_MAX_NS (1000 * NS_PER_MS)
/* A look costs at most this part of the time. */
#define MEMORY_PAUSE_FACTOR 50

/* Reads a file of /proc/PID; false when the process is gone or not ours to see. */
static bool proc_read(pid_t pid, const char *name, char *text, size_t bytes)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    size_t at = 0;
    ssize_t n = 0;
    while (at + 1 < bytes && (n = read(fd, text + at, bytes - 1 - at)) > 0) {
        at += (size_t)n;
    }
    close(fd);
    text[at] = '\0';
    return at > 0;
}

/* Resident pages of the process, those of files included. */
static int64_t resident(pid_t pid)
{
    char text[128];
    if (!proc_read(pid, "statm", text, sizeof text)) {
        return 0;
    }
    const char *second = strchr(text, ' ');
    return second != NULL ? strtoll(second, NULL, 10) * sysconf(_SC_PAGESIZE) : 0;
}

/* "Pss_Anon:   123 kB" of smaps_rollup in bytes; -1: no such line. */
static int64_t rollup_bytes(const char *text, const char *label)
{
    const char *at = strstr(text, label);
    return at != NULL ? strtoll(at + strlen(label), NULL, 10) * 1024 : -1;
}

/* Proportional; kernels before 5.4 do not tell files apart, and a process that may not
 * be looked at so closely counts whole. */
static int64_t held(pid_t pid)
{
    char text[2048];
    if (!proc_read(pid, "smaps_rollup", text, sizeof text)) {
        return resident(pid);
    }
    int64_t anonymous = rollup_bytes(text, "\nPss_Anon:");
    int64_t shared = rollup_bytes(text, "\nPss_Shmem:");
    if (anonymous >= 0 && shared >= 0) {
        return anonymous + shared;
    }
    int64_t all = rollup_bytes(text, "\nPss:");
    return MAX_OF(all, 0);
}

/* The part of its shared pages that is attributed to the process. */
static int64_t shared_part(pid_t pid)
{
    char text[2048];
    if (pid == 0 || !proc_read(pid, "smaps_rollup", text, sizeof text)) {
        return 0;
    }
    int64_t part =
        rollup_bytes(text, "\nPss_Anon:") - rollup_bytes(text, "\nPrivate_Dirty:");
    return MAX_OF(part, 0);
}

int64_t memory_held(const struct tree *tree, pid_t waiting)
{
    int64_t sum = shared_part(waiting);
    for (size_t i = 0; i < tree->n; i++) {
        sum += held(tree->procs[i].pid);
    }
    return sum;
}

/* Cheap, and never less than memory_held. */
static int64_t memory_resident(const struct tree *tree)
{
    int64_t sum = 0;
    for (size_t i = 0; i < tree->n; i++) {
        sum += resident(tree->procs[i].pid);
    }
    return sum;
}

static int64_t between(int64_t low, int64_t value, int64_t high)
{
    return value < low ? low : MIN_OF(high, value);
}

/* On a busy machine, the elapsed time would include that of other processes. */
static int64_t cpu_time_ns(void)
{
    struct timespec used = {};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return (int64_t)used.tv_sec * 1000 * NS_PER_MS + used.tv_nsec;
}

bool memory_watch_look(struct memory_watch *watch,
                       const struct tree *tree,
                       pid_t waiting)
{
    int64_t begin_ns = cpu_time_ns();
    int64_t bytes = memory_resident(tree);
    if (bytes > watch->limit_bytes) {
        bytes = memory_held(tree, waiting);
        watch->max_bytes = MAX_OF(bytes, watch->max_bytes);
    }
    int64_t now_ns = wire_mono_ns();
    int64_t left_ns = (watch->limit_bytes - bytes) / MEMORY_BYTES_PER_MS * NS_PER_MS;
    int64_t cost_ns = (cpu_time_ns() - begin_ns) * MEMORY_PAUSE_FACTOR;
    int64_t pause_ns = between(MEMORY_PAUSE_MIN_NS, left_ns, MEMORY_PAUSE_MAX_NS);
    watch->next_ns = now_ns + (MAX_OF(cost_ns, pause_ns));
    return bytes > watch->limit_bytes;
}
