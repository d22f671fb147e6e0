/* SPDX-License-Identifier: Apache-2.0 */
/* naming.h – the second stage of metric parsing: names the pairs of a line and emits
 * them. */
#ifndef METRICS_NAME_NAMING_H
#define METRICS_NAME_NAMING_H

#include "metrics/state/scan.h"

/* Consumes names->pairs, which has at least one pair. */
void name_pairs(struct line_scan *scan);
/* The same for pairs that a preset found; their `before` names the data set. */
void name_preset_pairs(struct line_scan *scan);

#endif
