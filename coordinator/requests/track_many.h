/* SPDX-License-Identifier: Apache-2.0 */
/* track_many.h – many tracking requests in one message, as `winnow import` sends them.
 * On the loop's thread. */
#ifndef COORDINATOR_REQUESTS_TRACK_MANY_H
#define COORDINATOR_REQUESTS_TRACK_MANY_H

#include <stdint.h>

#include "base/json.h"

struct coordinator;
struct session;

/* Carries out each of `requests` ({"endpoint", "request"}, all writing; borrowed) in
 * their order. Request `id` of the session is answered once, when all are on disk: with
 * an array that has [code, answer or words] for each. */
void track_many_ask(struct coordinator *c,
                    struct session *session,
                    uint64_t id,
                    const json_t *requests);

#endif
