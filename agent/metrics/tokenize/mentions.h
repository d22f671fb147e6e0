/* SPDX-License-Identifier: Apache-2.0 */
/* mentions.h – metrics of the sweep file on lines that have no regular format. */
#ifndef AGENT_METRICS_TOKENIZE_MENTIONS_H
#define AGENT_METRICS_TOKENIZE_MENTIONS_H

#include "agent/metrics/state/scan.h"

/* Adds those that names->pairs lacks. */
void tokenize_mentions(struct line_scan *scan, struct str line);

#endif
