/* SPDX-License-Identifier: Apache-2.0 */
/* agent_claims.h – which agents must upload every file that they name; see
 * store/claims.h. */
#ifndef COORDINATOR_PEERS_AGENT_CLAIMS_H
#define COORDINATOR_PEERS_AGENT_CLAIMS_H

#include <stdbool.h>
#include <stdint.h>

#include "store/claims.h"

struct coordinator;
struct event;
struct upload_answer;

/* False if the peer's hashes are trusted. `ctx` is the coordinator. */
bool agent_claims_sender(void *ctx, uint64_t peer, char out[CLAIM_SENDER_LEN + 1]);

/* Steps the engine with a report, whose hashes become claims unless they are trusted.
 */
void agent_claims_report(struct coordinator *c, struct event *event);

/* Responds to an upload; to a complete one, after confirming its sender's claims. */
void agent_claims_respond(void *ctx, uint64_t peer, const struct upload_answer *answer);

#endif
