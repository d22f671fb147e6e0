/* SPDX-License-Identifier: Apache-2.0 */
/* current.h – the policy that a running coordinator applies. The writer returns a new
 * snapshot with each commit that changes it, and the main loop installs it before it
 * sends that commit's responses. */
#ifndef COORDINATOR_ACCESS_CURRENT_H
#define COORDINATOR_ACCESS_CURRENT_H

#include "core/access/access.h"

struct coordinator;
struct store;

/* Each field holds a reference, and belongs to one thread. */
struct current_policy {
    struct policy *main;
    struct policy *written; /* lent to the writer with each batch */
    struct policy *http;
    _Atomic(struct policy *) for_http; /* not picked up yet; NULL: none */
};

/* Before the writer's thread starts. */
void coordinator_policy_open(struct coordinator *c, struct store *store);
/* After the other threads have ended. */
void coordinator_policy_close(struct coordinator *c);
/* After each commit. */
void coordinator_policy_replace(struct coordinator *c);

/* For the main loop. Borrowed until the next commit. */
struct policy *coordinator_policy(const struct coordinator *c);
/* For the HTTP thread. Borrowed until its next call; use policy_ref to keep it. */
struct policy *coordinator_http_policy(struct coordinator *c);

#endif
