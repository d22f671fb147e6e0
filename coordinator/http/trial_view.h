/* SPDX-License-Identifier: Apache-2.0 */
/* trial_view.h – a trial's run as its program sees it that asks here, past its agent,
 * because it sets this address itself.
 *
 * MLflow's clients start no run beside the experiment that they have set, and a trial
 * stays in that of its sweep. So a program is shown its trial's run in the experiment
 * that it has looked up last, as its agent would show it (agent/mirror/mirror.h).
 * Nothing else is changed, and nobody else sees it. On the HTTP thread. */
#ifndef COORDINATOR_HTTP_TRIAL_VIEW_H
#define COORDINATOR_HTTP_TRIAL_VIEW_H

#include "core/tracking/endpoint.h"
#include "http/server.h"

struct http_thread;
struct track_op;

/* Before the request is handed on: hears of its outcome, if it is one of those. */
void trial_view_expect(struct http_thread *http,
                       struct http_request *request,
                       const struct track_op *op);
/* Forgets what programs have looked up. */
void trial_view_fini(struct http_thread *http);

#endif
