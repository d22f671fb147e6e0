/* SPDX-License-Identifier: Apache-2.0 */
/* control_audit.h – the entries of the audit log for requests that the engine serves.
 */
#ifndef COORDINATOR_REQUESTS_CONTROL_AUDIT_H
#define COORDINATOR_REQUESTS_CONTROL_AUDIT_H

#include "base/json.h"
#include "coordinator/engine/engine.h"
#include "core/access/principal.h"

/* Performs engine_step for a submit, steer, drain or pool. If it changed something,
 * returns a request for EP_AUDIT_APPEND, to be written together with the step's
 * records. Otherwise NULL. */
json_t *control_audit_step(struct engine *engine,
                           const struct event *event,
                           const struct principal *who,
                           struct effects *effects) MUST_USE;

#endif
