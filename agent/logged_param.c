/* SPDX-License-Identifier: Apache-2.0 */
/* logged_param.c – compares a logged parameter with the trial's. Whether a difference
 * is only rounding is decided by those who read the tag. */
#include "agent/internal.h"

#include <math.h>

#include "agent/agent_internal.h"
#include "core/logged_param.h"
#include "core/spec/point.h"
#include "core/spec/sweep_spec.h"

void logged_param_check(struct trial *trial, const char *name, const char *value)
{
    if (trial == NULL) {
        return;
    }
    const struct space *space = trial->sweep->spec->space;
    int32_t i = space_find_all(space, name);
    double v = i >= 0 && trial->start.x != NULL
                   ? space_at(space, (size_t)i, trial->start.x)
                   : (double)NAN;
    const struct taken_param *taken = taken_params_find(&trial->taken, name);
    if (taken != NULL) {
        space = taken->space;
        i = 0;
        v = taken->v;
    } else if (isnan(v) || (space->open && !space->params[i].in_command)) {
        return;
    }
    AUTO_STRBUF struct strbuf given = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
    point_print_value(space, (size_t)i, v, &given);
    if (trial->agent->observer != NULL
        || !value_text_same(strbuf_cstr(&given), value)) {
        AUTO_FREE char *tag = mem_printf(LOGGED_PARAM_TAG "%s", name);
        struct agent_event event = { .kind = AGENT_EV_NOTE, .serial = trial->serial };
        event.as.note = (struct agent_ev_note){ NOTE_TAG, tag, value };
        agent_feed(trial->agent, &event);
    }
}
