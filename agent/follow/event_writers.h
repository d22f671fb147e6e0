/* SPDX-License-Identifier: Apache-2.0 */
/* event_writers.h – finds the trial that writes a TensorBoard event file, from the
 * process id in its name ("events.out.tfevents.TIME.HOST.PID.N"). */
#ifndef AGENT_FOLLOW_EVENT_WRITERS_H
#define AGENT_FOLLOW_EVENT_WRITERS_H

#include <stdint.h>
#include <sys/types.h>

#include "base/compiler.h"

struct event_writers;

struct event_writers *event_writers_create(void) MUST_USE;
void event_writers_destroy(struct event_writers *writers);

/* A trial's program has started; gives its number, from 1. */
uint64_t event_writers_add(struct event_writers *writers, pid_t program) MUST_USE;

/* The number of the trial that writes the file, or wrote it; 0: nobody can tell, as the
 * name has no process, or one that has ended before anyone asked. */
uint64_t event_writers_find(struct event_writers *writers, const char *path);

#endif
