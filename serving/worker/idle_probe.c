/* SPDX-License-Identifier: Apache-2.0 */
/* idle_probe.c – reads the system call that each process of a program is blocked in.
 *
 * A process that reads its input is idle, whatever its children do. One that waits for
 * something else is as busy as its children. They are listed in the order of their
 * creation, so a pipeline is visited in the direction in which its data flows. */
#include "serving/worker/internal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"

#define DEPTH_MAX      16
#define PROC_BYTES_MAX 65536

enum activity {
    ACTIVITY_BUSY, /* running, sleeping or writing */
    ACTIVITY_READING,
    ACTIVITY_REAPING, /* waiting for a child */
    ACTIVITY_OTHER,
    ACTIVITY_UNKNOWN
};

static enum activity activity_in(long call, unsigned long argument)
{
    switch (call) {
    case SYS_read:
    case SYS_readv:
        return ACTIVITY_READING;
    case SYS_wait4:
    case SYS_waitid:
        return ACTIVITY_REAPING;
#ifdef SYS_select
    case SYS_select:
#endif
    case SYS_pselect6: /* without descriptors it is a sleep */
        return argument == 0 ? ACTIVITY_BUSY : ACTIVITY_OTHER;
    case -1: /* a page fault, or exiting */
    case SYS_nanosleep:
    case SYS_clock_nanosleep:
    case SYS_write:
    case SYS_writev:
        return ACTIVITY_BUSY;
    default:
        return ACTIVITY_OTHER;
    }
}

/* The file holds "running", or the number of the call and its arguments. */
static enum activity read_activity(int file, unsigned long *argument_out)
{
    char text[256];
    char *end = NULL;
    ssize_t len = pread(file, text, sizeof text - 1, 0);
    if (len <= 0) {
        return ACTIVITY_UNKNOWN;
    }
    text[len] = '\0';
    long call = strtol(text, &end, 10);
    *argument_out = strtoul(end, NULL, 16);
    return end == text ? ACTIVITY_BUSY : activity_in(call, *argument_out);
}

/* Some programs read a duplicate of stdin, or /dev/stdin. */
static bool is_stdin(int pid, unsigned long fd)
{
    struct stat a;
    struct stat b;
    AUTO_FREE char *path = mem_printf("/proc/%d/fd/%lu", pid, fd);
    AUTO_FREE char *input = mem_printf("/proc/%d/fd/0", pid);
    return fd == 0
           || (stat(path, &a) == 0 && stat(input, &b) == 0 && a.st_ino == b.st_ino
               && a.st_dev == b.st_dev);
}

static void close_readers(struct idle_probe *probe)
{
    while (probe->readers.len > 0) {
        close(vec_pop(&probe->readers));
    }
}

/* Empty if the thread has gone. */
static void read_thread_file(int pid, long thread, const char *name, struct strbuf *out)
{
    AUTO_FREE char *path = mem_printf("/proc/%d/task/%ld/%s", pid, thread, name);
    strbuf_reset(out);
    IGNORE_ERR(fsx_read_file(path, out, NULL), "then nothing is known");
}

/* Returns ACTIVITY_BUSY, ACTIVITY_READING if the whole tree waits for input, or
 * ACTIVITY_OTHER. NOLINTNEXTLINE(misc-no-recursion): to DEPTH_MAX */
static enum activity visit(struct idle_probe *probe, int pid, int depth)
{
    AUTO_FREE char *path = mem_printf("/proc/%d/syscall", pid);
    AUTO_FD int file = open(path, O_RDONLY | O_CLOEXEC);
    unsigned long argument = 0;
    enum activity own = read_activity(file, &argument);
    if (own == ACTIVITY_READING && is_stdin(pid, argument)) {
        vec_push(&probe->readers, fsx_fd_take(&file));
        return own;
    }
    if (own == ACTIVITY_BUSY || own == ACTIVITY_UNKNOWN || depth == DEPTH_MAX) {
        return own == ACTIVITY_BUSY ? own : ACTIVITY_OTHER;
    }
    AUTO_STRBUF struct strbuf children = STRBUF_INIT(PROC_BYTES_MAX);
    read_thread_file(pid, pid, "children", &children);
    bool is_reading = own == ACTIVITY_REAPING && children.len > 0;
    const char *at = strbuf_cstr(&children);
    char *end = NULL;
    for (long child; (child = strtol(at, &end, 10)) > 0; at = end) {
        enum activity activity = visit(probe, (int)child, depth + 1);
        if (activity == ACTIVITY_BUSY) {
            return activity;
        }
        is_reading = is_reading && activity == ACTIVITY_READING;
    }
    /* A child that has exited meanwhile has woken it. */
    if (read_activity(file, &argument) != own) {
        return ACTIVITY_BUSY;
    }
    return is_reading ? ACTIVITY_READING : ACTIVITY_OTHER;
}

/* The usual case costs one system call. ACTIVITY_UNKNOWN: the tree must be visited. */
static enum activity poll_readers(const struct idle_probe *probe)
{
    for (size_t i = 0; i < probe->readers.len; i++) {
        unsigned long fd = 0;
        enum activity activity = read_activity(probe->readers.ptr[i], &fd);
        if (activity != ACTIVITY_READING || fd != 0) {
            return activity == ACTIVITY_BUSY ? activity : ACTIVITY_UNKNOWN;
        }
    }
    return probe->readers.len > 0 ? ACTIVITY_READING : ACTIVITY_UNKNOWN;
}

bool idle_probe_is_idle(struct idle_probe *probe)
{
    enum activity activity = poll_readers(probe);
    if (activity == ACTIVITY_UNKNOWN) {
        close_readers(probe);
        activity = visit(probe, probe->pid, 0);
        if (activity != ACTIVITY_READING) {
            close_readers(probe);
        }
    }
    probe->reads_input = probe->reads_input || activity == ACTIVITY_READING;
    return probe->reads_input ? activity == ACTIVITY_READING
                              : activity != ACTIVITY_BUSY;
}

/* A shell gives its background commands /dev/null. */
static bool has_input(int pid)
{
    struct stat input;
    AUTO_FREE char *path = mem_printf("/proc/%d/fd/0", pid);
    return stat(path, &input) == 0 && !S_ISCHR(input.st_mode);
}

/* NOLINTNEXTLINE(misc-no-recursion): to DEPTH_MAX */
static enum effort effort_of(int pid, int depth)
{
    AUTO_FREE char *path = mem_printf("/proc/%d/task", pid);
    AUTO_DIR struct dir threads = dir_open(path);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(PROC_BYTES_MAX);
    bool reads = false;
    bool sleeps = false;
    while (depth < DEPTH_MAX && dir_next(&threads)) {
        long thread = strtol(threads.name, NULL, 10);
        read_thread_file(pid, thread, "stat", &text);
        const char *state = strrchr(strbuf_cstr(&text), ')'); /* follows the name */
        if (state != NULL && (state[2] == 'R' || state[2] == 'D')) {
            return EFFORT_WORKS;
        }
        AUTO_FREE char *call = mem_printf("%s/%ld/syscall", path, thread);
        AUTO_FD int file = open(call, O_RDONLY | O_CLOEXEC);
        unsigned long fd = 0;
        enum activity activity = read_activity(file, &fd);
        reads = reads || (activity == ACTIVITY_READING && is_stdin(pid, fd));
        sleeps = sleeps || (activity == ACTIVITY_BUSY && thread == pid);
        read_thread_file(pid, thread, "children", &text);
        const char *at = strbuf_cstr(&text);
        char *end = NULL;
        for (long child; (child = strtol(at, &end, 10)) > 0; at = end) {
            enum effort effort = effort_of((int)child, depth + 1);
            if (effort == EFFORT_WORKS) {
                return effort;
            }
            sleeps = sleeps || effort == EFFORT_SLEEPS;
        }
    }
    return sleeps && !reads && has_input(pid) ? EFFORT_SLEEPS : EFFORT_WAITS;
}

enum effort idle_probe_effort(const struct idle_probe *probe)
{
    return effort_of(probe->pid, 0);
}

void idle_probe_reset(struct idle_probe *probe)
{
    close_readers(probe);
    vec_fini(&probe->readers);
    probe->reads_input = false;
}
