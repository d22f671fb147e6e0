/* SPDX-License-Identifier: Apache-2.0 */
/* wait_reasons.h – explains why sweeps wait for batch jobs. */
#ifndef CLIENT_LAUNCH_WAIT_REASONS_H
#define CLIENT_LAUNCH_WAIT_REASONS_H

#include "base/json.h"
#include "base/warn.h"

struct where;

/* Adds a cause to running sweeps of `ls`: "3 jobs pending in pool slurm: Priority".
 * Errors go to where->warn, because a table would cut them. */
void wait_reasons_add(const struct where *where, json_t *sweeps);

/* Passes the whole error of each pool whose jobs are failing to `warn`. */
void wait_reasons_warn(const json_t *pools, warn_fn *warn);

/* "has reached a submit limit: …" for a pool that does; owned. NULL: it does not. */
char *wait_reason_limit(const json_t *pool) MUST_USE;

/* For a home in which no coordinator runs: the state of the job that will run one
 * (owned); NULL: there is no such job. */
char *wait_reason_coordinator_job(const struct where *where);

#endif
