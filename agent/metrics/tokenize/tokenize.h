/* SPDX-License-Identifier: Apache-2.0 */
/* tokenize.h – the first stage of metric parsing: finds the pairs of a name and a
 * number on a line. */
#ifndef AGENT_METRICS_TOKENIZE_TOKENIZE_H
#define AGENT_METRICS_TOKENIZE_TOKENIZE_H

#include "agent/metrics/state/scan.h"

/* Fills names->pairs. */
void tokenize_line(struct line_scan *scan, struct str line);

#endif
