/* SPDX-License-Identifier: Apache-2.0 */
/* interrupt.h – postpones or cuts off requests of clients that are not authenticated.
 */
#ifndef HTTP_INTERRUPT_H
#define HTTP_INTERRUPT_H

#include <stdbool.h>

struct http_request;
struct http_server;

/* For the `begin` callback: the body is discarded, `handle` is not called, and the
 * connection waits for a later http_answer. */
void http_request_postpone(struct http_request *request);

/* Disconnects the uploads, downloads and streams for which `is_allowed` is false. A
 * write that has arrived in full still gets its response, since it may take effect. */
void http_disconnect_unless(struct http_server *server,
                            bool (*is_allowed)(void *ctx, struct http_request *request),
                            void *ctx);

#endif
