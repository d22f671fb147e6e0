/* SPDX-License-Identifier: Apache-2.0 */
/* forecast_row.h – what a sampler learns from a trial that was stopped by a forecast.
 */
#ifndef CORE_FORECAST_ROW_H
#define CORE_FORECAST_ROW_H

#include <math.h>

#include "core/history.h"

/* Turns the row of such a trial into one of a finished trial with the forecast loss.
 * `keeps_best`: its result is its best report, so it cannot end worse than it is. */
static inline void
forecast_row_set(struct history_row *row, double forecast, bool keeps_best)
{
    row->loss = keeps_best ? fmin(row->loss, forecast) : forecast;
    row->state = TRIAL_FINISHED;
    row->step = HISTORY_FORECAST;
}

#endif
