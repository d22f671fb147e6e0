/* SPDX-License-Identifier: Apache-2.0 */
/* auth.h – authentication of HTTP requests, for as long as they are open. Everything
 * runs on the HTTP thread, unless noted. */
#ifndef COORDINATOR_HTTP_AUTH_H
#define COORDINATOR_HTTP_AUTH_H

#include <stdbool.h>

#include "base/compiler.h"
#include "core/access/principal.h"

struct auth;
struct http_request;
struct http_thread;
struct http_thread_config;

/* Before the thread starts. */
struct auth *auth_create(struct http_thread *http,
                         const struct http_thread_config *config) MUST_USE;
void auth_start(struct auth *auth);
/* Whether clients on other machines can authenticate. Before the thread starts. */
bool auth_has_credentials(const struct auth *auth);
void auth_stop(struct auth *auth);
/* After the thread has ended. */
void auth_destroy(struct auth *auth);

/* Checks a request's head. False: it is refused, and auth sends the response.
 * `takes_file`: its body is a file of any type. */
bool auth_check(struct http_thread *http,
                struct http_request *request,
                bool takes_file);

/* The sender of a request that auth_check has accepted. PRINCIPAL_NONE on routes that
 * need no credentials, and if they were revoked meanwhile. */
struct principal auth_principal(struct http_thread *http, struct http_request *request);

/* Disconnects clients whose credentials were revoked. Any thread, until auth_stop. */
void auth_policy_changed(struct auth *auth);

#endif
