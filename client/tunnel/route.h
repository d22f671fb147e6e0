/* SPDX-License-Identifier: Apache-2.0 */
/* route.h – chooses between an agent's direct connection and a tunnel that its pool may
 * open later. Pure. */
#ifndef CLIENT_TUNNEL_ROUTE_H
#define CLIENT_TUNNEL_ROUTE_H

#include <stdint.h>

/* Zeroed, but for `since_ms`. */
struct route {
    int64_t since_ms; /* of the start, or the last connection */
    bool uses_tunnel;
    bool has_connected, has_connected_directly;
};

struct route_facts {
    int64_t now_ms;
    bool is_connected;
    bool is_tunnel_open; /* tunnel_accept waits for the agent */
};

/* Returns whether `uses_tunnel` has changed. */
bool route_decide(struct route *route, const struct route_facts *facts);
/* Whether the pool may not have noticed the job yet, so that the agent is not idle. */
bool route_is_awaited(const struct route *route, int64_t now_ms);

#endif
