/* SPDX-License-Identifier: Apache-2.0 */
/* overrun.h – keeps a resumed trial from winning by training longer than the others.
 *
 * Many programs train their full number of epochs again after they resume. A longer
 * curve alone does not show that, since lengths may depend on a parameter or on the
 * program's own early stopping. So the test is whether every start of the program, also
 * a resumed one, runs equally many steps. `run.epochs` states that in advance. */
#ifndef COORDINATOR_ENGINE_CURVES_OVERRUN_H
#define COORDINATOR_ENGINE_CURVES_OVERRUN_H

#include "base/strbuf.h"
#include "coordinator/engine/engine_state.h"

/* Whether the attempt is known to have gone beyond its trial's end. */
bool attempt_overruns(const struct attempt *attempt);
/* After its points are recorded: stops such an attempt. */
void overrun_see_points(struct engine *engine,
                        struct attempt *attempt,
                        struct effects *effects);
/* Before its end is judged: sets `ended->steps`, and for an overrun, the attempt's
 * `last_step` and the cause. */
void overrun_see_end(struct engine *engine,
                     struct attempt *attempt,
                     struct rec_ended *ended,
                     struct strbuf *cause,
                     struct effects *effects);
/* After a trial has finished: excludes those that finished before their overrun could
 * be seen, and runs their points again if they could win. */
void overrun_review(struct engine *engine,
                    struct sweep *sweep,
                    struct effects *effects);

#endif
