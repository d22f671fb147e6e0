/* SPDX-License-Identifier: Apache-2.0 */
/* timeline_figure.h – the figure for a response of the query `timeline`. */
#ifndef CLI_PLOT_TIMELINE_FIGURE_H
#define CLI_PLOT_TIMELINE_FIGURE_H

#include "cli/plot/plot.h"

void timeline_describe(struct figure *figure,
                       const struct subject *subject,
                       const json_t *response);

#endif
