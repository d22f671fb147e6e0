/* SPDX-License-Identifier: Apache-2.0 */
/* unreadable.h – records that a line has a value which could not be parsed. */
#ifndef METRICS_TOKENIZE_UNREADABLE_H
#define METRICS_TOKENIZE_UNREADABLE_H

#include "metrics/state/scan.h"

/* Whether the text stands for a number: "0.5k", "[0.1, 0.2]", "None". */
bool looks_numeric(struct str text);
/* Adds the pair without a value, if it is a metric of the sweep file. It gives no
 * point, but its series counts the line as skipped. */
void push_unreadable(struct line_scan *scan, struct metric_pair pair);

#endif
