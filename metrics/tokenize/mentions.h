/* SPDX-License-Identifier: Apache-2.0 */
/* mentions.h – metrics of the sweep file on lines that have no regular format. */
#ifndef METRICS_TOKENIZE_MENTIONS_H
#define METRICS_TOKENIZE_MENTIONS_H

#include "metrics/state/scan.h"

/* Adds those that names->pairs lacks. */
void tokenize_mentions(struct line_scan *scan, struct str line);

#endif
