/* SPDX-License-Identifier: Apache-2.0 */
/* more_values.h – values that are followed by a slash or arrow and another number. */
#ifndef METRICS_TOKENIZE_MORE_VALUES_H
#define METRICS_TOKENIZE_MORE_VALUES_H

#include "metrics/state/scan.h"

/* For the metrics of the sweep file on the line: splits "loss (train/val): 0.3/0.6"
 * into a pair for each phase, marks other slashes as doubtful, and follows arrows. */
void tokenize_more_values(struct line_scan *scan);

#endif
