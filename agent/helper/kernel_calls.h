/* SPDX-License-Identifier: Apache-2.0 */
/* kernel_calls.h - system calls that old kernels or C libraries lack. There they return
 * -1 with ENOSYS, and the caller falls back. Their numbers are the same on all
 * processors. */
#ifndef AGENT_HELPER_KERNEL_CALLS_H
#define AGENT_HELPER_KERNEL_CALLS_H

#include <stddef.h>
#include <sys/types.h>
#include <unistd.h>

enum {
    CALL_PIDFD_SEND_SIGNAL = 424, /* Linux 5.1 */
    CALL_PIDFD_OPEN = 434,        /* 5.3 */
    CALL_CLOSE_RANGE = 436        /* 5.9 */
};

/* Strict POSIX headers hide it. */
long syscall(long number, ...);

static inline int call_pidfd_open(pid_t pid)
{
    return (int)syscall(CALL_PIDFD_OPEN, pid, 0u);
}

static inline int call_pidfd_send_signal(int pidfd, int signal)
{
    return (int)syscall(CALL_PIDFD_SEND_SIGNAL, pidfd, signal, NULL, 0u);
}

static inline int call_close_range(unsigned first, unsigned last)
{
    return (int)syscall(CALL_CLOSE_RANGE, first, last, 0u);
}

#endif
