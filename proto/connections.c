/* SPDX-License-Identifier: Apache-2.0 */
/* connections.c – tracks the open connections of a server socket and their users, by
 * descriptor. */
#include "proto/connections.h"

struct connection {
    uint64_t opened; /* connections.count at that time */
    uint32_t uid;
};

void connections_init(struct connections *connections)
{
    map_u64_init(&connections->by_fd);
    connections->count = 0;
}

void connections_fini(struct connections *connections)
{
    map_u64_destroy_all(&connections->by_fd, mem_free);
}

void connections_opened(struct connections *connections, int fd, uint32_t uid)
{
    struct connection *connection = mem_alloc(sizeof *connection);
    *connection = (struct connection){ .opened = ++connections->count, .uid = uid };
    mem_free(map_u64_set(&connections->by_fd, (uint64_t)fd, connection));
}

void connections_closed(struct connections *connections, int fd)
{
    mem_free(map_u64_del(&connections->by_fd, (uint64_t)fd));
}

uint64_t connections_admit(struct connections *connections)
{
    return ++connections->count;
}

/* NULL when the message's own is closed. */
static const struct connection *
find(const struct connections *connections, int fd, uint64_t admitted)
{
    const struct connection *connection =
        map_u64_get(&connections->by_fd, (uint64_t)fd);
    return connection != NULL && connection->opened < admitted ? connection : NULL;
}

bool connections_is_open(const struct connections *connections,
                         int fd,
                         uint64_t admitted)
{
    return find(connections, fd, admitted) != NULL;
}

uint32_t
connections_user(const struct connections *connections, int fd, uint64_t admitted)
{
    const struct connection *connection = find(connections, fd, admitted);
    return connection != NULL ? connection->uid : TRANSPORT_UID_UNKNOWN;
}
