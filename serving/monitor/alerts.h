/* SPDX-License-Identifier: Apache-2.0 */
/* alerts.h – evaluates each saved window for drift, stores the report in its run, and
 * sends alerts. */
#ifndef SERVING_MONITOR_ALERTS_H
#define SERVING_MONITOR_ALERTS_H

#include "serving/monitor/recorder.h"

/* Takes both arrays. `requirements` are as in report_require, and each target has one
 * key: "url", "command" or "detached". `where` is borrowed and needs its `warn`. The
 * result of `saved` has the reports "open" and "last", if there are such windows, and
 * "alerting", a number of columns. */
struct recorder_hooks
alerts_create(const struct where *where, json_t *requirements, json_t *targets);
/* Tries undelivered notifications once more, which may block. Hooks may be zeroed. */
void alerts_destroy(struct recorder_hooks hooks);

#endif
