/* SPDX-License-Identifier: Apache-2.0 */
/* process.h – identifies a process by its start time, since pids are reused. */
#ifndef BASE_SYS_PROCESS_H
#define BASE_SYS_PROCESS_H

#include <stdint.h>
#include <sys/types.h>

/* When it started, in clock ticks since the machine did; false: there is no such
 * process, or it has exited. */
bool process_start_time(pid_t pid, uint64_t *ticks_out);

/* 0: there is no such process. */
pid_t process_parent(pid_t pid);

/* "process 812 on node7", for messages; owned. */
char *process_describe_self(void);

#endif
