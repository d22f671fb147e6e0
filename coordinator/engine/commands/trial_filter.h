/* SPDX-License-Identifier: Apache-2.0 */
/* trial_filter.h – selects the trials that a user's command applies to. Pure. */
#ifndef COORDINATOR_ENGINE_COMMANDS_TRIAL_FILTER_H
#define COORDINATOR_ENGINE_COMMANDS_TRIAL_FILTER_H

#include "base/json.h"
#include "coordinator/engine/engine_state.h"

struct trial_list {
    struct trial **ptr;
    size_t len, cap;
};

/* Appends the trials that are in `wanted->ranges` and pass `wanted->where`, in order.
 * The expression may use the sweep's parameters and, unless a parameter has that name,
 * `state`, `number`, `value` and `end` (how the newest attempt ended). */
enum err_code trials_select(const struct sweep *sweep,
                            const struct steer_trials *wanted,
                            struct trial_list *out,
                            struct err *err);

/* The response to a command that applied to these trials. */
json_t *trials_response(const struct sweep *sweep,
                        const struct trial_list *trials,
                        const char *count_name,
                        bool dry_run) MUST_USE;

#endif
