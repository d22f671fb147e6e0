/* SPDX-License-Identifier: Apache-2.0 */
/* metric_pattern.h – applies a pattern of the sweep file to a line. */
#ifndef METRICS_METRIC_PATTERN_H
#define METRICS_METRIC_PATTERN_H

#include "metrics/state/scan.h"

struct pattern;

/* A pattern of the sweep file. */
struct pattern_rule {
    struct pattern *pattern;
    double scale;
};
void scan_pattern(struct line_scan *scan,
                  const struct pattern_rule *rule,
                  struct str line);

#endif
