/* SPDX-License-Identifier: Apache-2.0 */
/* auth.h – authentication of HTTP requests: by the coordinator's token or, if it has
 * none, as the user who started it. */
#ifndef COORDINATOR_HTTP_AUTH_H
#define COORDINATOR_HTTP_AUTH_H

#include <stdbool.h>

#include "core/access/principal.h"

struct http_thread;
struct http_request;

/* Looks at a request's head. False: it was answered with the reason. `takes_file`: its
 * body is a file of any type. */
bool auth_check(struct http_thread *http,
                struct http_request *request,
                bool takes_file);

/* The caller of a request that auth_check has admitted. */
struct principal auth_principal(struct http_thread *http, struct http_request *request);

#endif
