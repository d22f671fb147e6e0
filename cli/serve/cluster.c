/* SPDX-License-Identifier: Apache-2.0 */
/* cluster.c – pings the coordinator, or starts a local cluster from the options. */
#include "cli/serve/cluster.h"

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "proto/transport.h"

static enum err_code start_local(struct cluster *cluster,
                                 const struct opts *opts,
                                 const struct where *where,
                                 struct err *err)
{
    AUTO_FREE char *home = NULL;
    AUTO_FREE char *cache_dir = NULL;
    struct local_cluster_config config = { .http = opts->values[cluster->web] };
    if (offer_read(opts, &config.offer, err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.cache_bytes_max, err) != ERR_OK
        || where_prepare_home(where, err) != ERR_OK
        || fsx_mkdirs(where->home, 0700, err) != ERR_OK
        || fsx_real_path(where->home, &home, err) != ERR_OK) {
        return err->code;
    }
    config.home = home;
    config.cache_dir = cache_dir;
    if (config.offer.slots == 0) {
        config.offer.slots = cluster->slots;
    }
    return cluster_thread_start(&config, output_say, &cluster->thread, err);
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
    enum err_code code = where_request(where, "ping", NULL, &ping, err);
    if (code == ERR_CLOSED && where->connect == NULL) {
        return start_local(cluster, opts, where, err);
    }
    if (code == ERR_OK) {
        offer_warn_unused(opts, cluster->web);
    }
    cluster->is_remote =
        is_remote(where->connect) || is_remote(json_str(ping, "listen"));
    return code;
}
