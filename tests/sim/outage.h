/* SPDX-License-Identifier: Apache-2.0 */
/* outage.h – the machines of a site (site.h) as hosts of packaging/pools/ssh: they have
 * no queue and no shared files, and the network to them fails. Only with `plan.hosts`
 * does anything happen here. */
#ifndef TESTS_SIM_OUTAGE_H
#define TESTS_SIM_OUTAGE_H

#include "tests/sim/sim.h"

void outages_start(struct sim *sim);
bool outage_cuts(const struct sim *sim, size_t node);
/* `look` fails altogether, as kubectl does. */
bool outage_hides_all(const struct sim *sim);

/* An agent has ended, by itself or not, with or without reports in its spool. */
void outage_agent_ended(struct sim *sim, size_t node, bool exited, bool has_results);
/* What `look` says of the job that ended there last. */
const char *outage_last_words(const struct sim *sim, size_t node);
/* Of these machines (bits), the one for a new job of the pool; 0: none answers. */
size_t outage_choose(struct sim *sim, uint32_t pool, unsigned unused_machines);

#endif
