/* SPDX-License-Identifier: Apache-2.0 */
/* forecast.h – stops a trial whose forecast result is unlikely to be among the best.
 * This is `pruner: auto` wherever the sampler learns from results. */
#ifndef PRUNERS_FORECAST_H
#define PRUNERS_FORECAST_H

#include "core/pruner.h"

/* `auto` replaces each report by the best of it and so many earlier ones, so that a
 * spike does not decide. */
static inline uint32_t auto_lookback(const struct prune_view *view)
{
    return view->tolerates_spikes ? 2 : 0;
}

/* As pruner_ops.decide. A verdict to stop has the forecast. */
void forecast_decide(const struct prune_view *view, struct prune_verdict *verdict);

#endif
