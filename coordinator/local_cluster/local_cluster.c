/* SPDX-License-Identifier: Apache-2.0 */
/* local_cluster.c – wires coordinator and agent of one home.
 * Knows both libraries' settings. Does not know when either ends. */
#include "coordinator/local_cluster/local_cluster.h"

#include <string.h>

#include "agent/batch/job.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "coordinator/http/http_thread.h"
#include "proto/transport_loop.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

struct coordinator_config
in_process_coordinator(struct uv_loop_s *loop, const char *home, const char *http)
{
    bool has_http = http == NULL || strcmp(http, "none") != 0;
    return (struct coordinator_config){
        .loop = loop,
        .home = home,
        .front = &http_front,
        .http = !has_http      ? NULL
                : http != NULL ? http
                               : FRONT_HTTP,
        .http_else = http == NULL ? FRONT_HTTP_ANY : NULL,
        .http_optional = http == NULL,
        .samplers = &sampler_registry_all,
        .log_level_max = LOG_LEVEL_WARN,
    };
}

enum err_code in_process_agent(const struct in_process_agent *wish,
                               struct agent **out,
                               struct err *err)
{
    AUTO_FREE char *work_dir = fsx_path_join(wish->home, "agent");
    struct agent_config config = {
        .loop = wish->loop,
        .samplers = &sampler_registry_all,
        .pruners = &pruner_registry_all,
        .work_dir = work_dir,
        .in_place = true,
        .is_preempted = job_preemption_check(),
        .program = "winnow " WINNOW_VERSION,
        .slots = wish->offer->slots,
        .resources = wish->offer->resources,
        .no_bind = wish->offer->no_bind,
        .cache_dir = wish->cache_dir,
        .cache_bytes_max = wish->cache_bytes_max,
        .usage_ms = wish->offer->usage_ms,
        .notice = wish->notice,
        .notice_ctx = wish->ctx,
    };
    return agent_create(&config, out, err);
}

void in_process_join(struct coordinator *coordinator, struct agent *agent)
{
    struct transport *server = coordinator_loop_transport(coordinator);
    agent_start(agent,
                transport_loop_connect(server, agent_transport_callbacks(), agent));
}
