/* SPDX-License-Identifier: Apache-2.0 */
/* local_cluster.h – a coordinator and an agent of one home, in this process and on one
 * event loop. Commands use it to run trials when no coordinator is running.
 *
 * The owner creates the coordinator from local_cluster_defaults, starts the agent, and
 * closes the coordinator once the agent is closed. */
#ifndef CLIENT_LOCAL_CLUSTER_LOCAL_CLUSTER_H
#define CLIENT_LOCAL_CLUSTER_LOCAL_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "agent/agent.h"
#include "base/compiler.h"
#include "base/err.h"
#include "coordinator/coordinator.h"

struct uv_loop_s;

/* The resources that the user gave to an agent; it detects the rest. Borrowed. */
struct offer {
    uint32_t slots; /* 0: the number of CPUs */
    struct resources_wanted resources;
    bool no_bind;     /* do not pin trials to CPUs */
    int64_t usage_ms; /* usage sampling interval; 0: the default; negative: off */
};

/* Borrowed for the call. */
struct local_cluster_config {
    const char *home; /* absolute */
    const char *http; /* address of the web page, or "none"; NULL: the default port, or
                         a free one if that is taken */
    struct offer offer;
    const char *cache_dir;                 /* NULL: the default */
    const char *packaged_sweep;            /* see struct agent_config */
    uint64_t cache_bytes_max;              /* 0: the default */
    const struct trial_observer *observer; /* outlives the agent; may be NULL */
};

/* Embedded in its owner, which sets the first four fields. */
struct local_cluster {
    struct coordinator *coordinator;
    void (*message)(void *ctx, const char *text); /* from the agent, for the user */
    void (*agent_closed)(void *ctx);
    void *ctx;
    struct agent *agent; /* NULL: not started */
    bool agent_closing;
};

/* The settings common to all local coordinators. Borrows the strings of `config`. */
struct coordinator_config
local_cluster_defaults(struct uv_loop_s *loop,
                       const struct local_cluster_config *config);

/* Creates the agent and connects it to the coordinator. After an error there is no
 * agent to close. */
enum err_code local_cluster_start_agent(struct local_cluster *cluster,
                                        struct uv_loop_s *loop,
                                        const struct local_cluster_config *config,
                                        struct err *err) MUST_USE;

/* Stops scheduling and terminates the running trials. The agent, if there is one,
 * reports them to the coordinator and then closes. */
void local_cluster_shutdown(struct local_cluster *cluster);

/* Closes the agent without waiting for the coordinator. May be called repeatedly. */
void local_cluster_close_agent(struct local_cluster *cluster);

/* Finds a sweep to run. ERR_DENIED: it has not ended, and the agent may not run it. */
enum err_code local_cluster_find_sweep(const struct local_cluster *cluster,
                                       const char *id,
                                       uint32_t *sweep_out,
                                       struct err *err) MUST_USE;

#endif
