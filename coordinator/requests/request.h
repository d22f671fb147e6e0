/* SPDX-License-Identifier: Apache-2.0 */
/* request.h – one request of a client, as the handlers of requests.def receive it. */
#ifndef COORDINATOR_REQUESTS_REQUEST_H
#define COORDINATOR_REQUESTS_REQUEST_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "coordinator/coordinator_internal.h"
#include "core/access/principal.h"

/* All fields are borrowed for the call of the handler. */
struct request {
    struct coordinator *c;
    struct session *session;
    /* Not always the session's: HTTP clients share one, and so do an agent's trials. */
    const struct principal *who;
    uint64_t id;
    const char *verb;
    const char *args_text;
    struct str data;
    json_t *args; /* NULL if a pool thread parses them */
};

/* A handler replies, now or later. On an error it has done nothing, and its caller
 * replies. */
#define REQUEST(name, handler, ...)                                                    \
    enum err_code handler(const struct request *request, struct err *err) MUST_USE;
#include "core/requests.def"

/* Replies now. */
void request_reply(const struct request *request, const json_t *value);

/* Counts the request as open until the engine replies. */
struct pending request_pending(const struct request *request);

#endif
