/* SPDX-License-Identifier: Apache-2.0 */
/* metric_front.h – the Pareto front of two metrics that no sweep file declares as
 * objectives. */
#ifndef CLI_PLOT_METRIC_FRONT_H
#define CLI_PLOT_METRIC_FRONT_H

#include "cli/plot/plot.h"

/* --metric is `A,B`, or `B` for the subject's objective against B; --goal has as many
 * parts. The result has the form of the query `results`, and `names` for logged runs.
 */
enum err_code metric_front(const struct plot *plot,
                           const struct subject *subject,
                           json_t **out,
                           struct err *err) MUST_USE;

#endif
