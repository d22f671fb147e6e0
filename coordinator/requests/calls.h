/* SPDX-License-Identifier: Apache-2.0 */
/* calls.h – what is asked from inside this process, on its way to the engine. */
#ifndef COORDINATOR_REQUESTS_CALLS_H
#define COORDINATOR_REQUESTS_CALLS_H

#include <stdint.h>

struct call;
struct coordinator;
struct principal;

/* A request as clients make them (requests.h), of a session that sessions_add_inside
 * made. Takes verb and args. */
void call_ask(struct coordinator *c,
              const struct principal *who,
              uint64_t peer,
              uint64_t id,
              char *verb,
              char *args);

/* Steps the engine with it; the reply comes with the engine's effect. */
void call_run(struct coordinator *c, const struct call *call);

/* Answers it with ERR_CLOSED: it will not be run. */
void call_refuse(const struct call *call);

void call_destroy(struct call *call);

#endif
