/* SPDX-License-Identifier: Apache-2.0 */
/* json_line.h – pairs from a JSON object on one line. */
#ifndef METRICS_TOKENIZE_JSON_LINE_H
#define METRICS_TOKENIZE_JSON_LINE_H

#include "metrics/state/scan.h"

/* Adds them to names->pairs. False if the line is not an object; the pairs before the
 * error stay. */
bool tokenize_json(struct line_scan *scan, struct str line);

#endif
