/* SPDX-License-Identifier: Apache-2.0 */
/* events.h – server-sent events: what happens in the home, as it is committed, to any
 * number of listeners. A listener that comes back with the last id it saw misses
 * nothing. On the HTTP thread, but for events_notify. */
#ifndef COORDINATOR_HTTP_EVENTS_H
#define COORDINATOR_HTTP_EVENTS_H

#include <stdint.h>

struct events;
struct http_thread;
struct principal;

struct events *events_create(struct http_thread *http);

/* Makes request `id` a stream of events behind `after` (-1: from now on), all or those
 * of one sweep by its name (copied; NULL: all). It has only the events that `who`
 * may read, and ends when `who` is no longer valid. */
void events_listen(struct events *events,
                   const struct principal *who,
                   uint64_t id,
                   int64_t after,
                   const char *sweep);

/* Something was committed. From the coordinator's loop. */
void events_notify(struct events *events);

/* Ends the streams and closes its handles; events_destroy once the loop has ended. */
void events_stop(struct events *events);
void events_destroy(struct events *events);

#endif
