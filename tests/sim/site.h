/* SPDX-License-Identifier: Apache-2.0 */
/* site.h – a batch system, simulated: a queue of jobs, and the machines on which they
 * run. Every node but the first is such a machine: an agent lives there only in a job.
 *
 * Most runs have none; then nothing here does anything. */
#ifndef TESTS_SIM_SITE_H
#define TESTS_SIM_SITE_H

#include "coordinator/pool/pool.h"
#include "tests/sim/sim.h"

struct sim_site *sim_site_create(struct sim *sim);
void sim_site_destroy(struct sim_site *site);
/* A user adds the pool, unless it stands in the sweeps' files. */
void sim_site_start(struct sim *sim);
/* The section of a sweep's file; "" when it has none. */
const char *sim_site_section(const struct sim *sim);

/* A coordinator runs the site's program. */
void sim_site_call(struct sim *sim, struct pool_call *call_taken);
/* … and dies: what is under way may go on or not, and nobody hears of it. */
void sim_site_coord_died(struct sim *sim);

/* The node belongs to the site. */
bool sim_site_has(const struct sim *sim, size_t node);
/* The name of the job that runs there; NULL: none. Good as long as the site. */
const char *sim_site_job_at(const struct sim *sim, size_t node);
/* Its agent has ended; power: with the machine. */
void sim_site_agent_died(struct sim *sim, size_t node, bool power);

/* The job is in the queue or runs. */
bool sim_site_is_alive(const struct sim *sim, uint32_t number);
/* The faults have ceased, and no job is left. Starts agents on machines where a job's
 * agent has left something. */
bool sim_site_at_rest(struct sim *sim);

#endif
