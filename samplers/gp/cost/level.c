/* SPDX-License-Identifier: Apache-2.0 */
/* level.c – follows the schedule of a fidelity, by trials or by time. */
#include "samplers/gp/cost/cost.h"

#include "base/minmax.h"
#include "core/spec/fidelity.h"
#include "core/spec/logscale.h"

enum {
    LATEST_ROWS = 100
};

/* Full trials start while the time left is this many times their typical duration. */
#define FULL_TRIAL_MARGIN 2.5

/* The geometric mean, if time is proportional to the fidelity; 0: unknown. */
static double full_seconds(const struct suggest_request *request, size_t i)
{
    const struct history *history = request->history;
    double full = request->space->params[i].high;
    double sum = 0;
    size_t len = 0;
    for (size_t row = request->history_len; row-- > 0 && len < LATEST_ROWS;) {
        if (history->state[row] == TRIAL_FINISHED && history->seconds[row] > 0
            && history->x[i][row] > 0) {
            sum += logscale_log(history->seconds[row] * full / history->x[i][row]);
            len++;
        }
    }
    return len > 0 ? logscale_exp(sum / (double)len) : 0;
}

static uint32_t level_by_time(const struct suggest_request *request, size_t i)
{
    double total = (double)request->budget_ms;
    double used = (double)request->progress.clock_ms;
    uint32_t level = FIDELITY_LEVELS - 1;
    if (total - used > FULL_TRIAL_MARGIN * 1000 * full_seconds(request, i)) {
        while (level > 0 && used < fidelity_time_share(level) * total) {
            level--;
        }
    }
    return level;
}

uint32_t level_choose(const struct suggest_request *request, size_t i)
{
    if (request->budget_ms == 0 && request->budget_trials == 0) {
        return FIDELITY_LEVELS - 1;
    }
    uint32_t by_time = request->budget_ms > 0 ? level_by_time(request, i) : 0;
    uint32_t by_trials =
        request->budget_trials > 0
            ? fidelity_level_by_trials(request->progress.begun, request->budget_trials)
            : 0;
    return MAX_OF(by_time, by_trials);
}

struct space level_pin(const struct space *space, size_t i, double value)
{
    struct space pinned = *space;
    pinned.params = mem_dup(space->params, space->len * sizeof *space->params);
    pinned.params[i].low = pinned.params[i].high = pinned.params[i].guess = value;
    pinned.params[i].warp = 0;
    return pinned;
}
