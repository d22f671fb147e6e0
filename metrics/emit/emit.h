/* SPDX-License-Identifier: Apache-2.0 */
/* emit.h – turns parsed values into points. Pure. */
#ifndef METRICS_EMIT_EMIT_H
#define METRICS_EMIT_EMIT_H

#include "metrics/state/state.h"

/* ---- emit.c: the last parsing stage: turns named values into points with steps. */

/* Starts a line or row whose points are appended to `points`. */
static inline struct line_scan
scan_begin(struct metric_names *names, struct metric_points *points, int64_t time_ms)
{
    return (struct line_scan){ .names = names,
                               .points = points,
                               .time_ms = time_ms,
                               .first = points->items.len,
                               .source_first = points->items.len,
                               .step_rank = STEP_NONE };
}

/* Adds a point, which gets its step in scan_settle. Skips invalid names, and names that
 * an earlier source found on this line. */
void scan_point(struct line_scan *scan, struct str name, double value);
/* The same for a name that is already interned. */
void scan_entry(struct line_scan *scan, struct name_entry *entry, double value);
/* The same for a value of a series, which gets its name in scan_settle. */
void scan_observe(struct line_scan *scan, struct observation seen, double value);
/* Takes a number with the step name of this rank: as the step, or as a point if such
 * numbers have fractions. */
void scan_step_pair(struct line_scan *scan, struct str name, size_t rank, double value);

/* Sets the step, unless the line has a step name of a better rank. */
void scan_step(struct line_scan *scan, size_t rank, int64_t step);
/* From now on, numbers with the step name of this rank may have fractions. */
void scan_fractional(struct metric_names *names, size_t rank);
/* Sets the step from a fractional epoch; only if names->splits_epochs. */
void scan_split_epoch(struct line_scan *scan, double epoch);
/* Sets the step unconditionally. */
void scan_set_step(struct line_scan *scan, int64_t step);
/* The same for a number that may be a fractional epoch, printed as `text`. */
void scan_set_position(struct line_scan *scan, double value, struct str text);
/* Makes a step that restarts with each epoch cumulative. */
void scan_accumulate_step(struct line_scan *scan);

/* Assigns steps to the points from index `from` on. */
void scan_settle(struct line_scan *scan, size_t from);
/* Appends a point that has its name and step. */
void scan_append(struct line_scan *scan, const struct agent_point *point);
/* Appends the points that were held back while a line was being redrawn. */
void scan_flush_held(struct line_scan *scan);
/* A bar that is redrawn for one step is held back for at most this long. */
#define HELD_MS_MAX 1000
/* Makes the epoch of the heading (see metric_names) the entry's next step. False: its
 * steps are counted, as when an epoch has several values. */
bool name_entry_take_heading(struct name_entry *entry, int64_t heading);
/* At the end of the output, and of the files: appends all points that waited, and
 * reports the choice of series. A wanted metric without points takes those of a name
 * that differs only in case. */
void scan_finish(struct line_scan *scan);

/* ---- series_route.c: chooses among the series of a metric, and names their points. */

/* Renames the points in names->observed, or moves them to their choice's queue. */
void series_route(struct line_scan *scan);
/* Appends the queued points that need not wait any longer. */
void series_release(struct line_scan *scan);
/* The program was stopped or failed: values that wait for the validation line that
 * other trials had are not used, in this attempt or a resumed one. */
void series_interrupt(struct metric_names *names);
/* The scan's origin has ended: appends all its queued points. */
void series_finish(struct line_scan *scan);

/* The entry of a point's interned name. */
struct name_entry *name_entry_of(const struct agent_point *point);

/* ---- files_first.c ---- */

/* Whether a point from that source counts. Call before giving it a step. */
bool files_first_admits(const struct metric_names *names,
                        struct name_entry *entry,
                        bool from_file);
/* Takes the points that must wait out of `points`. */
void files_first_hold(struct metric_names *names, struct metric_points *points);
/* Appends those that have waited long enough. */
void files_first_release(struct metric_names *names,
                         int64_t time_ms,
                         struct metric_points *points);
/* All files have been read: appends the rest. */
void files_first_finish(struct line_scan *scan);

#endif
