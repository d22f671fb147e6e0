/* SPDX-License-Identifier: Apache-2.0 */
/* http_thread.h – the coordinator's HTTP side: a thread with a loop, a server and
 * readers of the store of its own. What it has to ask of the coordinator goes through a
 * queue, and so do the answers; they share nothing else. */
#ifndef COORDINATOR_HTTP_HTTP_THREAD_H
#define COORDINATOR_HTTP_HTTP_THREAD_H

#include "coordinator/http_ops.h"

/* Where it listens unless something else is said, and where if that is taken. */
#define HTTP_DEFAULT_ADDRESS  "127.0.0.1:5000"
#define HTTP_ANY_PORT_ADDRESS "127.0.0.1:0"

extern const struct http_ops http_thread_ops;

#endif
