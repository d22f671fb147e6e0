/* SPDX-License-Identifier: Apache-2.0 */
/* fidelity.c – the schedule. bench/fidelity/README.md has its measurements. */
#include "core/spec/fidelity.h"

#include <stdio.h>

#include "base/base.h"

static const struct {
    double divisor;      /* of the full value */
    double trials, time; /* shares of the budget from which it applies */
} levels[FIDELITY_LEVELS] = { { 9, 0, 0 }, { 3, 0.45, 0.2 }, { 1, 0.75, 0.45 } };

int32_t fidelity_find(const struct space *space)
{
    for (size_t i = 0; i < space->len; i++) {
        if (space->params[i].is_fidelity) {
            return (int32_t)i;
        }
    }
    return -1;
}

double fidelity_value(const struct space *space, size_t i, uint32_t level)
{
    const struct param *param = &space->params[i];
    double value = param->high / levels[level].divisor;
    /* People read these values, so a share is 0.11 instead of 0.111111. */
    if (level + 1 < FIDELITY_LEVELS && space_cardinality(space, i) == 0) {
        char text[NUM_TEXT_SIZE];
        (void)snprintf(text, sizeof text, "%.2g", value);
        IGNORE_ERR(num_parse_f64(str_from(text), &value), "it was just printed");
    }
    return space_snap(space, i, value);
}

uint32_t fidelity_level_by_trials(uint32_t begun, uint32_t trials)
{
    uint32_t level = FIDELITY_LEVELS - 1;
    while (level > 0 && (double)begun + 1 <= levels[level].trials * trials) {
        level--;
    }
    return level;
}

double fidelity_time_share(uint32_t level)
{
    return levels[level].time;
}

bool spec_same_fidelity(const struct sweep_spec *a, const struct sweep_spec *b)
{
    return a->fidelity.full == b->fidelity.full
           && str_eq(str_from(a->fidelity.name), str_from(b->fidelity.name));
}

double fidelity_shortfall(const struct fidelity *fidelity, double value)
{
    return fidelity->name != NULL && value < fidelity->full ? 1 - value / fidelity->full
                                                            : 0;
}
