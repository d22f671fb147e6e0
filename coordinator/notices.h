/* SPDX-License-Identifier: Apache-2.0 */
/* notices.h – what people are told, as JSON and in words. */
#ifndef COORDINATOR_NOTICES_H
#define COORDINATOR_NOTICES_H

#include "base/json.h"

struct coordinator;
struct fx_notify;

/* Makes c->notifier. */
void notices_open(struct coordinator *c);
/* Tells what the engine says. */
void notices_send(struct coordinator *c, const struct fx_notify *fx);
/* Tells which registered models the tracking requests in flight have changed; they are
 * on disk and not yet answered. */
void notices_send_models(struct coordinator *c);
/* Adds "notify" to the answer of `explain` if something could not be delivered. */
void notices_explain(const struct coordinator *c, const char *sweep, json_t *answer);

#endif
