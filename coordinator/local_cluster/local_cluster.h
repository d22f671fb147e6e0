/* SPDX-License-Identifier: Apache-2.0 */
/* local_cluster.h – a home's coordinator and its agent in this process and on one loop,
 * as commands have them that run trials without a coordinator elsewhere. */
#ifndef COORDINATOR_LOCAL_CLUSTER_LOCAL_CLUSTER_H
#define COORDINATOR_LOCAL_CLUSTER_LOCAL_CLUSTER_H

#include <stdint.h>

#include "agent/agent.h"
#include "base/compiler.h"
#include "base/err.h"
#include "cli/offer.h"
#include "coordinator/coordinator.h"

struct uv_loop_s;

/* With all that is the same for every such coordinator; the caller adds the rest. http:
 * address of the web page; NULL: the usual one or, if that is taken, a free port;
 * "none". Borrows. */
struct coordinator_config
in_process_coordinator(struct uv_loop_s *loop, const char *home, const char *http);

/* Borrowed for the call. */
struct in_process_agent {
    struct uv_loop_s *loop;
    const char *home; /* absolute */
    const struct offer *offer;
    const char *cache_dir;    /* NULL: the usual one */
    uint64_t cache_bytes_max; /* 0: the usual size */
    agent_notice_fn notice;
    void *ctx;
};

/* Makes it; agent_close. in_process_join lets it begin. */
enum err_code in_process_agent(const struct in_process_agent *wish,
                               struct agent **out,
                               struct err *err) MUST_USE;
void in_process_join(struct coordinator *coordinator, struct agent *agent);

#endif
