/* SPDX-License-Identifier: Apache-2.0 */
/* cluster.c – starts the workers of a model command from its options. */
#include "cli/serve/internal.h"

#include <inttypes.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "proto/transport.h"

#define WATCH_MS  250
#define REMIND_MS 30000

static bool is_remote(const char *endpoint)
{
    return endpoint != NULL && !transport_endpoint_is_local(endpoint);
}

/* Nothing here can replace a coordinator elsewhere, so an outage is only reported. */
static void watch_remote(void *arg)
{
    struct cluster *cluster = arg;
    const struct where *where = cluster->where;
    struct mono warned_at = {};
    for (unsigned misses = 0; !cluster->is_closing; clock_sleep_ms(WATCH_MS)) {
        struct err err = {};
        misses =
            where_request(where, "ping", NULL, NULL, &err) == ERR_OK ? 0 : misses + 1;
        if (misses == 0 && warned_at.ns != 0) {
            output_say("the coordinator is back");
            warned_at.ns = 0;
        } else if (misses > 1
                   && (warned_at.ns == 0
                       || mono_diff_ms(clock_mono(), warned_at) >= REMIND_MS)) {
            output_say("lost the coordinator: %s; trying again", err.msg);
            warned_at = clock_mono();
        }
    }
}

static enum err_code open_workers(struct cluster *cluster,
                                  const struct opts *opts,
                                  const struct where *where,
                                  bool needs_agent,
                                  struct err *err)
{
    struct local_workers_config config = { .keeps_pool = true, .is_shared = true };
    if (offer_read(opts, &config.offer, err) != ERR_OK
        || where_cache(opts, &cluster->cache_dir, &config.cache_bytes_max, err)
               != ERR_OK
        || where_prepare_home(where, err) != ERR_OK
        || fsx_mkdirs(where->home, 0700, err) != ERR_OK
        || fsx_real_path(where->home, &cluster->home, err) != ERR_OK) {
        return err->code;
    }
    config.attachment = (struct attachment_config){
        .home = cluster->home,
        .http = needs_agent ? opts->values[cluster->web] : "none",
        .warn = output_say,
    };
    config.cache_dir = cluster->cache_dir;
    config.offer.slots = config.offer.slots > 0 ? config.offer.slots : cluster->slots;
    return local_workers_open(&cluster->workers, &config, err);
}

enum err_code cluster_open(struct cluster *cluster,
                           const struct opts *opts,
                           struct where *where,
                           struct err *err)
{
    struct local_workers *workers = &cluster->workers;
    AUTO_JSON json_t *ping = NULL;
    bool needs_agent = where_needs_workers(where, NULL);
    if (where->connect == NULL
        && open_workers(cluster, opts, where, needs_agent, err) != ERR_OK) {
        return err->code;
    }
    if (where->connect == NULL) {
        struct attachment_state state = attachment_state(workers->attachment);
        AUTO_FREE char *name = mem_printf("model-%" PRIx64, state.command);
        needs_agent = state.is_on_demand || needs_agent;
        workers->is_primary = false; /* it has no use for other agents or pools */
        if ((needs_agent
             && local_workers_start_agent(workers, NULL, false, err) != ERR_OK)
            || local_workers_hold(workers, name, err) != ERR_OK) {
            return err->code;
        }
        cluster->page = needs_agent ? mem_strdup(state.http) : NULL;
        cluster->where = where;
        where->held = workers->held;
        local_workers_run_thread(workers);
    }
    if (needs_agent) {
        return ERR_OK;
    }
    if (where_request(where, "ping", NULL, &ping, err) != ERR_OK) {
        return err->code;
    }
    if (where->connect != NULL) {
        cluster->where = where;
        int rc = uv_thread_create(&cluster->watcher, watch_remote, cluster);
        ASSERT(rc == 0);
    }
    offer_warn_unused(opts, cluster->web);
    cluster->is_remote =
        is_remote(where->connect) || is_remote(json_str(ping, "listen"));
    return ERR_OK;
}

void cluster_close(struct cluster *cluster)
{
    cluster->is_closing = true;
    if (cluster->where != NULL && cluster->where->connect != NULL) {
        uv_thread_join(&cluster->watcher);
    } else if (cluster->where != NULL) {
        cluster->where->held = NULL;
    }
    local_workers_close(&cluster->workers);
    mem_free(cluster->page);
    mem_free(cluster->home);
    mem_free(cluster->cache_dir);
}
