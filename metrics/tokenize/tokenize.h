/* SPDX-License-Identifier: Apache-2.0 */
/* tokenize.h – the first stage of metric parsing: finds the pairs of a name and a
 * number on a line. */
#ifndef METRICS_TOKENIZE_TOKENIZE_H
#define METRICS_TOKENIZE_TOKENIZE_H

#include "metrics/state/scan.h"

/* Fills names->pairs. */
void tokenize_line(struct line_scan *scan, struct str line);

#endif
