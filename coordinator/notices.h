/* SPDX-License-Identifier: Apache-2.0 */
/* notices.h – creates notifications from the engine's effects and registry changes. */
#ifndef COORDINATOR_NOTICES_H
#define COORDINATOR_NOTICES_H

#include "base/json.h"

struct coordinator;
struct fx_notify;

/* Makes c->notifier. */
void notices_open(struct coordinator *c);
/* Sends the notification that the engine requests. */
void notices_send(struct coordinator *c, const struct fx_notify *fx);
/* Notifies of the registered models that the tracking requests in flight have changed.
 * These requests are committed but not yet answered. */
void notices_send_models(struct coordinator *c);
/* Adds "notify" to the answer of `explain` if something could not be delivered. */
void notices_explain(const struct coordinator *c, const char *sweep, json_t *answer);

#endif
