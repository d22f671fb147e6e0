/* SPDX-License-Identifier: Apache-2.0 */
/* offer.h – the options that say what an agent offers: --slots, --cpus, --memory,
 * --gpus.
 */
#ifndef CLI_OFFER_H
#define CLI_OFFER_H

#include "base/err.h"
#include "cli/io/io.h"
#include "client/local_cluster/local_cluster.h"
#include "core/spec/sweep_spec.h"

/* The options that a verb takes for it. */
#define OFFER_OPTIONS    OPT_SLOTS, RESOURCE_OPTIONS
#define RESOURCE_OPTIONS OPT_CPUS, OPT_MEMORY, OPT_GPUS, OPT_NO_BIND, OPT_SAMPLE

/* For a command that starts a coordinator and an agent only if none is running: warns
 * of their options. `web` is the option with the address of the web page. */
void offer_warn_unused(const struct opts *opts, enum opt_id web);
/* Warns of options that have no effect with, or without, a pool. */
void offer_warn_of_pool(const struct opts *opts, bool has_pool);

enum err_code offer_read(const struct opts *opts, struct offer *out, struct err *err);

struct agent_status;

/* Says so when CPUs keep trials from running side by side though there are slots that
 * were asked for, or GPUs, for more. `need`: of the sweep's trials; NULL: not known. */
void offer_say_shortage(const struct offer *offer,
                        const struct agent_status *status,
                        const struct resources *need);

size_t offer_count_gpus(void); /* of this machine */
/* Warns if the agent has several nodes of a Slurm job, and the trials use only one. */
void offer_warn_idle_nodes(const struct sweep_spec *spec,
                           const struct agent_status *status);

/* Trials with these needs that the agent can run concurrently. */
uint64_t offer_capacity(const struct agent_status *status,
                        const struct resources *need);
/* The same for an agent on this machine, without options. */
uint64_t offer_capacity_here(const struct resources *need);

struct sweep_spec;
/* Fails if this process lacks one of the sweep's secrets. `spec` may be NULL. */
enum err_code offer_check_secrets(const struct sweep_spec *spec, struct err *err);

#endif
