/* SPDX-License-Identifier: Apache-2.0 */
/* running_mean.h – recognises "VALUE (MEAN)", a batch's value and the running mean. */
#ifndef METRICS_NAME_RUNNING_MEAN_H
#define METRICS_NAME_RUNNING_MEAN_H

#include "metrics/state/scan.h"

/* Gives such pairs of names->pairs the mean as their value. Returns the line's batch
 * number if there are any, else -1. */
int64_t take_running_means(struct line_scan *scan);

#endif
