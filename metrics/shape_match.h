/* SPDX-License-Identifier: Apache-2.0 */
/* shape_match.h – the fast path for lines of a known shape (name/shape_learn.h). */
#ifndef METRICS_SHAPE_MATCH_H
#define METRICS_SHAPE_MATCH_H

#include "metrics/state/scan.h"

/* Emits the points of the line, and returns its shape; NULL: that is unknown. */
const struct line_shape *scan_shape(struct line_scan *scan, struct str line);

#endif
