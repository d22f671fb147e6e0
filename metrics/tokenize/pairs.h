/* SPDX-License-Identifier: Apache-2.0 */
/* pairs.h – pairs with a separator: "loss=0.4", "acc: 92%". */
#ifndef METRICS_TOKENIZE_PAIRS_H
#define METRICS_TOKENIZE_PAIRS_H

#include "metrics/state/scan.h"

/* Adds them to names->pairs. */
void tokenize_pairs(struct line_scan *scan, struct str line);

#endif
