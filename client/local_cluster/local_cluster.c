/* SPDX-License-Identifier: Apache-2.0 */
/* local_cluster.c – configures an in-process coordinator and agent, connects them, and
 * shuts them down in order. */
#include "client/local_cluster/local_cluster.h"

#include "agent/batch/batch.h"
#include "base/sys/fsx.h"
#include "coordinator/http/http.h"
#include "coordinator/peers/peers.h"
#include "proto/transport_loop.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

struct coordinator_config
local_cluster_defaults(struct uv_loop_s *loop,
                       const struct local_cluster_config *config)
{
    const char *http = config->http;
    bool has_http = http == NULL || strcmp(http, "none") != 0;
    return (struct coordinator_config){
        .loop = loop,
        .home = config->home,
        .http_ops = &http_thread_ops,
        .http = !has_http      ? NULL
                : http != NULL ? http
                               : HTTP_DEFAULT_ADDRESS,
        .http_else = http == NULL ? HTTP_ANY_PORT_ADDRESS : NULL,
        .http_optional = http == NULL,
        .samplers = &sampler_registry_all,
        .log_level_max = LOG_LEVEL_WARN,
    };
}

static void on_notice(void *ctx, enum agent_notice notice, const char *text)
{
    struct local_cluster *cluster = ctx;
    AUTO_FREE char *line = NULL;
    switch (notice) {
    case AGENT_NOTICE_READY:
    case AGENT_NOTICE_DISCONNECTED:
    case AGENT_NOTICE_TROUBLE: /* a guest replaces a coordinator that is gone */
    case AGENT_NOTICE_NR:
        break;
    case AGENT_NOTICE_REFUSED:
        line = mem_printf("agent: %s", text);
        cluster->message(cluster->ctx, line);
        break;
    case AGENT_NOTICE_TRIALS:
        cluster->message(cluster->ctx, text);
        break;
    case AGENT_NOTICE_EXITED:
        local_cluster_close_agent(cluster);
        break;
    }
}

enum err_code local_cluster_start_agent(struct local_cluster *cluster,
                                        struct uv_loop_s *loop,
                                        const struct local_cluster_config *config,
                                        struct err *err)
{
    AUTO_FREE char *work_dir = fsx_path_join(config->home, "agent");
    struct agent_config agent = {
        .loop = loop,
        .samplers = &sampler_registry_all,
        .pruners = &pruner_registry_all,
        .work_dir = text_or(config->work_dir.path, work_dir),
        .lock_fd = config->work_dir.lock_fd,
        .in_place = true,
        .packaged_sweep = config->packaged_sweep,
        .is_preempted = job_preemption_check(),
        .program = "winnow " WINNOW_VERSION,
        .slots = config->offer.slots,
        .resources = config->offer.resources,
        .no_bind = config->offer.no_bind,
        .cache_dir = config->cache_dir,
        .cache_bytes_max = config->cache_bytes_max,
        .usage_ms = config->offer.usage_ms,
        .notice = on_notice,
        .notice_ctx = cluster,
        .observer = config->observer,
    };
    enum err_code code = agent_create(&agent, &cluster->agent, err);
    if (code == ERR_OK && cluster->coordinator != NULL) {
        local_cluster_connect(cluster, NULL);
    }
    return code;
}

void local_cluster_connect(struct local_cluster *cluster, struct transport *transport)
{
    if (transport == NULL) {
        transport =
            transport_loop_connect(coordinator_loop_transport(cluster->coordinator),
                                   agent_transport_callbacks(), cluster->agent);
    }
    (cluster->is_connected ? agent_reconnect : agent_start)(cluster->agent, transport);
    cluster->is_connected = true;
}

enum err_code local_cluster_find_sweep(const struct local_cluster *cluster,
                                       const char *id,
                                       uint32_t *sweep_out,
                                       struct err *err)
{
    struct sweep_summary summary;
    enum err_code code =
        coordinator_find_sweep(cluster->coordinator, id, sweep_out, err);
    if (code != ERR_OK || cluster->agent == NULL) {
        return code;
    }
    const char *user = local_agent_excluded_user(cluster->coordinator, id);
    coordinator_summary(cluster->coordinator, *sweep_out, &summary);
    if (user == NULL || sweep_state_is_final(summary.state)) {
        return ERR_OK;
    }
    return err_set(err, ERR_DENIED,
                   "the sweep belongs to '%s', whose code must not run as the home's "
                   "owner: start `winnow coordinator` and an agent to continue it",
                   user);
}

void local_cluster_shutdown(struct local_cluster *cluster)
{
    /* First, so that the trials which the agent releases are not assigned to it again.
     */
    if (cluster->coordinator != NULL) {
        coordinator_shutdown(cluster->coordinator, true);
    }
    if (cluster->is_connected && !cluster->agent_closing) {
        agent_shutdown(cluster->agent, AGENT_SHUTDOWN_NOW);
    } else if (cluster->agent != NULL) {
        local_cluster_close_agent(cluster);
    }
}

void local_cluster_close_agent(struct local_cluster *cluster)
{
    if (!cluster->agent_closing) {
        cluster->agent_closing = true;
        agent_close(cluster->agent, cluster->agent_closed, cluster->ctx);
    }
}
