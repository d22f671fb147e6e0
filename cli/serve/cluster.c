/* SPDX-License-Identifier: Apache-2.0 */
/* cluster.c – attaches to the coordinator, or starts a local cluster from the options.
 */
#include "cli/serve/internal.h"

#include "base/json.h"
#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "proto/transport.h"

/* A home is locked without responding while its coordinator starts or exits. */
#define LOCKED_MS      20000
#define LOCKED_POLL_MS 50

static enum err_code read_config(struct cluster *cluster,
                                 const struct opts *opts,
                                 const struct where *where,
                                 struct local_cluster_config *out,
                                 struct err *err)
{
    out->http = opts->values[cluster->web];
    if (offer_read(opts, &out->offer, err) != ERR_OK
        || where_cache(opts, &cluster->cache_dir, &out->cache_bytes_max, err) != ERR_OK
        || where_prepare_home(where, err) != ERR_OK
        || fsx_mkdirs(where->home, 0700, err) != ERR_OK
        || fsx_real_path(where->home, &cluster->home, err) != ERR_OK) {
        return err->code;
    }
    out->home = cluster->home;
    out->cache_dir = cluster->cache_dir;
    return ERR_OK;
}

/* Sets cluster->thread, or else *ping_out. */
static enum err_code ping_or_start(struct cluster *cluster,
                                   const struct where *where,
                                   struct local_cluster_config config,
                                   json_t **ping_out,
                                   struct err *err)
{
    struct mono deadline = mono_add_ms(clock_mono(), LOCKED_MS);
    config.offer.slots = config.offer.slots > 0 ? config.offer.slots : cluster->slots;
    for (;;) {
        enum err_code code = where_request(where, "ping", NULL, ping_out, err);
        if (code == ERR_CLOSED && where->connect == NULL) {
            code = cluster_thread_start(&config, output_say, &cluster->thread, err);
        }
        if (code != ERR_LOCKED || !mono_before(clock_mono(), deadline)) {
            return code;
        }
        clock_sleep_ms(LOCKED_POLL_MS);
    }
}

static bool is_remote(const char *endpoint)
{
    return endpoint != NULL && !transport_endpoint_is_local(endpoint);
}

enum err_code cluster_open(struct cluster *cluster,
                           const struct opts *opts,
                           const struct where *where,
                           struct err *err)
{
    AUTO_JSON json_t *ping = NULL;
    struct takeover_config config = {
        .where = where,
        .spare_slots =
            opt_given(opts, OPT_REPLICAS) ? cluster->slots : CLUSTER_SPARE_SLOTS,
        .started = workers_end_orphans,
    };
    enum err_code code = where->connect == NULL
                             ? read_config(cluster, opts, where, &config.cluster, err)
                             : ERR_OK;
    if (code == ERR_OK) {
        code = ping_or_start(cluster, where, config.cluster, &ping, err);
    }
    if (code == ERR_OK && cluster->thread == NULL) {
        offer_warn_unused(opts, cluster->web);
        cluster->is_remote =
            is_remote(where->connect) || is_remote(json_str(ping, "listen"));
        cluster->takeover = takeover_start(&config);
    }
    return code;
}

void cluster_close(struct cluster *cluster)
{
    takeover_stop(cluster->takeover);
    cluster_thread_stop(cluster->thread);
    mem_free(cluster->home);
    mem_free(cluster->cache_dir);
}
