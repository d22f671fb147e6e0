/* SPDX-License-Identifier: Apache-2.0 */
/* series_route.h – chooses among the series of a metric, and names their points. */
#ifndef METRICS_EMIT_SERIES_ROUTE_H
#define METRICS_EMIT_SERIES_ROUTE_H

#include "metrics/state/scan.h"

/* Renames the points in names->observed, or moves them to their choice's queue. */
void series_route(struct line_scan *scan);
/* Appends the queued points that need not wait any longer. */
void series_release(struct line_scan *scan);
/* The program was stopped or failed: values that wait for the validation line that
 * other trials had are not used, in this attempt or a resumed one. */
void series_interrupt(struct metric_names *names);
/* The scan's origin has ended: appends all its queued points. */
void series_finish(struct line_scan *scan);

#endif
