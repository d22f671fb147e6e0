/* SPDX-License-Identifier: Apache-2.0 */
/* bundles.h – results in a shared directory, simulated: what agent/publisher.c writes
 * and coordinator/collector.c does with it. Reports only. */
#ifndef TESTS_SIM_BUNDLES_H
#define TESTS_SIM_BUNDLES_H

#include "tests/sim/net.h"
#include "tests/sim/spool.h"

/* The collector's peer; it is none of the network. */
#define SIM_COLLECTOR_PEER (UINT64_MAX - 1)

/* NULL in the runs without a shared directory; all functions allow that. */
struct bundles *bundles_create(struct sim *sim);
void bundles_destroy(struct bundles *bundles);

/* After a step of an agent that has no connection, or exits. */
void bundles_publish(struct sim *sim,
                     size_t node,
                     const struct sim_spool *spool,
                     bool exits);
/* A coordinator has started. */
void bundles_collect(struct sim *sim);
/* What the engine sends to SIM_COLLECTOR_PEER. */
void bundles_ack(struct sim *sim, const struct message *message);
bool bundles_at_rest(const struct sim *sim);

#endif
