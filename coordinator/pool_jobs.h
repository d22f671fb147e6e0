/* SPDX-License-Identifier: Apache-2.0 */
/* pool_jobs.h – connects the engine's pools to the batch system and to clients. */
#ifndef COORDINATOR_POOL_JOBS_H
#define COORDINATOR_POOL_JOBS_H

#include "base/base.h"
#include "base/json.h"

struct coordinator;
struct sweep_scope;
struct pool_answer;
struct request_words;

void pool_jobs_open(struct coordinator *c);
/* ITEM_JOBS: steps the engine with it. */
void pool_jobs_step(struct coordinator *c, const struct pool_answer *answer);
void pool_jobs_answer_destroy(struct pool_answer *answer);

/* [{"name", "kind", "sweep"?, "state": "in use" | "stopped" | "leaving", "cause"?,
 * "max_jobs", "ended", "last"?, "fails", "jobs": [{"name", "id"?, "state", "agent",
 * "words"?}], "max_waiting"?, "limit"?, "serves": ids of sweeps}] */
json_t *pool_jobs_json(const struct coordinator *c,
                       const struct sweep_scope *scope) MUST_USE;

#endif
