/* SPDX-License-Identifier: Apache-2.0 */
/* takeover.h – keeps a coordinator available to a command that uses another process's.
 *
 * When that coordinator exits, one of the attached commands runs a local cluster in its
 * place, and gives the home back when a coordinator or `winnow run` starts there. The
 * user's sweeps are paused meanwhile: their owner may have interrupted them on purpose,
 * and they would take the slots of the workers. */
#ifndef CLIENT_LOCAL_CLUSTER_TAKEOVER_H
#define CLIENT_LOCAL_CLUSTER_TAKEOVER_H

#include "base/compiler.h"
#include "base/err.h"
#include "client/connection/where.h"
#include "client/local_cluster/local_cluster.h"

struct takeover;

/* What it points to is borrowed until takeover_stop. */
struct takeover_config {
    /* Needs `warn`. With `connect`, an outage is only reported. */
    const struct where *where;
    /* Without offer.slots, there are slots for the internal sweeps of the home and
     * `spare_slots` more. */
    struct local_cluster_config cluster;
    uint32_t spare_slots;
    /* The local cluster has started. Called on the takeover's thread. */
    void (*started)(const struct where *where);
};

/* Starts a thread that watches the coordinator. */
struct takeover *takeover_start(const struct takeover_config *config) MUST_USE;
/* Stops the thread and its cluster. NULL allowed. */
void takeover_stop(struct takeover *self);

/* Whether the coordinator of the home, if there is one, would give way to another. */
bool takeover_is_active(const char *home);
/* As coordinator_create, but first reclaims a home that was taken over. */
enum err_code takeover_reclaim(const struct coordinator_config *config,
                               struct coordinator **out,
                               struct err *err) MUST_USE;

#endif
