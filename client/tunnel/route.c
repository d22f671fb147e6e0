/* SPDX-License-Identifier: Apache-2.0 */
/* route.c – see route.h. */
#include "client/tunnel/route.h"

/* The time that a direct connection gets: at first, and once it has worked, when the
 * coordinator may only be restarting. */
#define FIRST_TRY_MS 2000
#define RETRY_MS     30000
/* Two polls of a pool. */
#define AWAITED_MS 60000

bool route_decide(struct route *route, const struct route_facts *facts)
{
    int64_t down_ms = facts->now_ms - route->since_ms;
    bool used_tunnel = route->uses_tunnel;
    if (facts->is_connected) {
        route->since_ms = facts->now_ms;
        route->has_connected = true;
        route->has_connected_directly |= !route->uses_tunnel;
    } else if (!route->uses_tunnel) {
        route->uses_tunnel =
            facts->is_tunnel_open
            && down_ms >= (route->has_connected_directly ? RETRY_MS : FIRST_TRY_MS);
    } else if (route->has_connected_directly && down_ms >= RETRY_MS) {
        route->uses_tunnel = facts->is_tunnel_open;
    }
    if (route->uses_tunnel && !used_tunnel) {
        route->since_ms = facts->now_ms;
    }
    return route->uses_tunnel != used_tunnel;
}

bool route_is_awaited(const struct route *route, int64_t now_ms)
{
    return !route->has_connected && now_ms - route->since_ms < AWAITED_MS;
}
