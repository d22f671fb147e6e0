/* SPDX-License-Identifier: Apache-2.0 */
/* look.h – the coordinator's present as JSON: agents, and gauges for monitoring,
 * without the sweeps that `who` may not read. New references. */
#ifndef COORDINATOR_REQUESTS_LOOK_H
#define COORDINATOR_REQUESTS_LOOK_H

#include "base/compiler.h"
#include "base/json.h"

struct coordinator;
struct principal;

/* [{"id", "host", "connected", "slots", "running", "cpus", "used_cpus", "memory",
 * "used_memory", "gpus", "used_gpus", "leaving", "drained", "aside"?: why,
 * "trials": ["svm/17", …] that run there}], as they came. */
json_t *look_agents(const struct coordinator *c, const struct principal *who) MUST_USE;

/* {"agents": 3, …, "trials{sweep=\"svm\",state=\"running\"}": 4}: names and labels as
 * Prometheus writes them, without the prefix `winnow_`. */
json_t *look_gauges(const struct coordinator *c, const struct principal *who) MUST_USE;

#endif
