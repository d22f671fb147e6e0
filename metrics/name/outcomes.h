/* SPDX-License-Identifier: Apache-2.0 */
/* outcomes.h – joins lines that are worded by their outcome into one series. */
#ifndef METRICS_NAME_OUTCOMES_H
#define METRICS_NAME_OUTCOMES_H

#include "metrics/state/scan.h"

/* Moves the line's values to the chosen series if they continue its curve. Call it once
 * the line's step is known, before scan_settle. */
void join_outcomes(struct line_scan *scan);

#endif
