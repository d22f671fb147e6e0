/* SPDX-License-Identifier: Apache-2.0 */
/* emit.h – the last stage of metric parsing: turns named values into points with steps.
 */
#ifndef AGENT_METRICS_EMIT_EMIT_H
#define AGENT_METRICS_EMIT_EMIT_H

#include "agent/metrics/state/scan.h"

/* Starts a line or row whose points are appended to `points`. */
struct line_scan
scan_begin(struct metric_names *names, struct metric_points *points, int64_t time_ms);

/* Adds a point, which gets its step in scan_settle. Skips invalid names, and names that
 * an earlier source found on this line. */
void scan_point(struct line_scan *scan, struct str name, double value);
/* The same for a name that is already interned. */
void scan_entry(struct line_scan *scan, struct name_entry *entry, double value);
/* Sets the step if the name is a step name; else adds a point. */
void scan_pair(struct line_scan *scan, struct str name, double value);

/* Sets the step, unless the line has a step name of a better rank. */
void scan_step(struct line_scan *scan, size_t rank, int64_t step);
/* Sets the step unconditionally. */
void scan_set_step(struct line_scan *scan, int64_t step);
/* Makes a step that restarts with each epoch cumulative. */
void scan_accumulate_step(struct line_scan *scan);

/* Gives the points since `from` their steps. */
void scan_settle(struct line_scan *scan, size_t from);
/* Appends the points that were held back while a line was being redrawn. */
void scan_flush_held(struct line_scan *scan);
/* At the program's exit: a wanted metric without points takes those of a name that
 * differs only in case. */
void scan_flush_case_variants(struct line_scan *scan);

#endif
