/* SPDX-License-Identifier: Apache-2.0 */
/* posted.h – clients that log points for trials that run elsewhere. */
#ifndef TESTS_SIM_POSTED_H
#define TESTS_SIM_POSTED_H

#include <stdint.h>

#include "base/err.h"
#include "tests/sim/sim.h"

/* Of the points that clients log; trials print none as late. */
#define POSTED_STEP_FIRST 1000

/* Logs a point for some trial whose program runs; none does: nothing. */
void posted_log(struct sim *sim, struct rng *rng);
/* Whether a reply is to such a client … */
bool posted_is_asker(uint64_t token);
/* … which then holds the coordinator to its word. */
void posted_reply(struct sim *sim, uint64_t token, enum err_code code);

#endif
