/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of agent/follow/ use. */
#ifndef AGENT_FOLLOW_INTERNAL_H
#define AGENT_FOLLOW_INTERNAL_H

#include <sys/types.h>

#include "agent/follow/follow.h"
#include "base/base.h"

/* ---- event_writers.c: finds the trial that writes a TensorBoard event file, from the
 * process id in its name ("events.out.tfevents.TIME.HOST.PID.N"). */

struct event_writers;

struct event_writers *event_writers_create(void) MUST_USE;
void event_writers_destroy(struct event_writers *writers);

/* A trial's program has started; gives its number, from 1. */
uint64_t event_writers_add(struct event_writers *writers, pid_t program) MUST_USE;

/* The number of the trial that writes or wrote the file. 0 if unknown: the file name
 * contains no process id, or that process exited before the first lookup. */
uint64_t event_writers_find(struct event_writers *writers, const char *path);

/* ---- file_claim.c: coordinates which attempt writes the metrics files in a shared
 * directory, across all of a user's agents on a machine. */

/* For the claims of one attempt, which end when the descriptor is closed. -1: there is
 * no place to agree in, and every claim is granted. */
int file_claims_open(void) MUST_USE;
void file_claims_close(int claims);

/* The files are those of one attempt. False: another has them. */
bool file_claim_take(int claims, const char *pattern) MUST_USE;

/* The files are those of all who join. */
void file_claim_join(int claims, const char *pattern);
/* Nobody else has joined. */
bool file_claim_is_alone(int claims, const char *pattern);

/* ---- source_pattern.c: the path of a metric source as a pattern for glob(3). */

/* The absolute pattern (owned) for `text`, a path in the sweep file. NULL if a variable
 * is not set or leads out of the directory. */
char *source_pattern(const struct follow_config *config, const char *text) MUST_USE;

#endif
