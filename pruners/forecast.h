/* SPDX-License-Identifier: Apache-2.0 */
/* forecast.h – stops a trial whose forecast result is unlikely to be among the best.
 * This is `pruner: auto` wherever the sampler learns from results. */
#ifndef PRUNERS_FORECAST_H
#define PRUNERS_FORECAST_H

#include "core/pruner.h"

/* As pruner_ops.decide. A verdict to stop has the forecast. */
void forecast_decide(const struct prune_view *view, struct prune_verdict *verdict);

#endif
