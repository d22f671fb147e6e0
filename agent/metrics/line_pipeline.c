/* SPDX-License-Identifier: Apache-2.0 */
/* line_pipeline.c – runs a line through the stages: tokenize, name, emit. Pure. */
#include "agent/metrics/line_pipeline.h"

#include "agent/metrics/emit/emit.h"
#include "agent/metrics/name/naming.h"
#include "agent/metrics/name/shape_learn.h"
#include "agent/metrics/shape_match.h"
#include "agent/metrics/tokenize/columns.h"
#include "agent/metrics/tokenize/tokenize.h"

void scan_output(struct line_scan *scan, struct str line)
{
    size_t from = scan->points->items.len;
    if (scan_shape(scan, line)) {
        return;
    }
    shape_begin(scan->names, line);
    tokenize_line(scan, line);
    if (scan->names->pairs.len > 0) {
        name_pairs(scan);
        scan_settle(scan, from);
    } else if (scan->drawn || !metric_is_header(line)) {
        return; /* what it says depends on the line before */
    }
    shape_learn(scan->names, line);
}
