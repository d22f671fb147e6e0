/* SPDX-License-Identifier: Apache-2.0 */
/* registry_webhooks.h – delivers changes of the registry to the home's webhooks, in
 * order and at least once. All functions run on the loop's thread. */
#ifndef COORDINATOR_WEBHOOKS_REGISTRY_WEBHOOKS_H
#define COORDINATOR_WEBHOOKS_REGISTRY_WEBHOOKS_H

#include "base/base.h"

struct coordinator;
struct registry_webhooks;

/* Starts with what earlier coordinators, and commands on the home, left undelivered. */
struct registry_webhooks *registry_webhooks_open(struct coordinator *c) MUST_USE;

/* Call it after each commit, while its tracking requests are still in flight. */
void registry_webhooks_committed(struct registry_webhooks *webhooks);

/* Gives working receivers a few seconds for what is pending. True once all deliveries
 * have ended; until then the coordinator is woken as they do. */
bool registry_webhooks_finish(struct registry_webhooks *webhooks) MUST_USE;

/* After registry_webhooks_finish. `closed` is called later, from the loop. */
void registry_webhooks_close(struct registry_webhooks *webhooks,
                             void (*closed)(void *ctx),
                             void *ctx);

#endif
