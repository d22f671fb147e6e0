/* SPDX-License-Identifier: Apache-2.0 */
/* metric_sink.h – the destination of the points that are read from metrics files. */
#ifndef METRICS_FORMATS_METRIC_SINK_H
#define METRICS_FORMATS_METRIC_SINK_H

#include "metrics/metric_line.h"

struct metric_sink {
    struct metric_names *names; /* of the attempt */
    struct metric_points *points;
    int64_t time_ms;  /* when they were found */
    const char *file; /* its name, for remarks; or NULL */
};

#endif
