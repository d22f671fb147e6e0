/* SPDX-License-Identifier: Apache-2.0 */
/* posted.h – metrics that clients log for a trial while it runs. They count for it as
 * those that it prints, so they go through the engine
 * (coordinator/engine/trials/engine_posted.c) and not straight into the store. On the
 * loop's thread. */
#ifndef COORDINATOR_REQUESTS_POSTED_H
#define COORDINATOR_REQUESTS_POSTED_H

#include "coordinator/requests/tracking.h"

struct posting;

/* Takes a request that logs metrics of a running trial; false: it is none. What else
 * the request holds is checked and written first: an error there leaves no trace. */
bool posted_take(struct coordinator *c, struct tracked tracked);

/* Of the inbox: hands the metrics to the engine … */
void posting_run(struct coordinator *c, struct posting *posting);
/* … or tells the client that nothing is taken any more. Both take the posting. */
void posting_refuse(struct posting *posting);

#endif
