/* SPDX-License-Identifier: Apache-2.0 */
/* line_pipeline.h – the `output` source, which finds metrics on a line without a
 * pattern. */
#ifndef METRICS_LINE_PIPELINE_H
#define METRICS_LINE_PIPELINE_H

#include "metrics/state/scan.h"

/* Appends the points of the line to scan->points. */
void scan_output(struct line_scan *scan, struct str line);

#endif
