/* SPDX-License-Identifier: Apache-2.0 */
/* report_window.h – the drift reports of stored windows. Blocking. */
#ifndef SERVING_MONITOR_REPORT_WINDOW_H
#define SERVING_MONITOR_REPORT_WINDOW_H

#include "serving/monitor/window.h"

/* The artifact in which a window keeps its report. */
#define REPORT_FILE "drift.json"

/* Compares all that has been saved of the window with the reference. If that is not
 * possible, as after its rows have expired, it returns the stored report. */
enum err_code report_of_window(struct look *look,
                               const json_t *reference,
                               const struct window *window,
                               json_t **out,
                               struct err *err) MUST_USE;

/* Appends at least one report, newest first, each with "model", "version" and "window".
 * id: the beginning of a window's run id; NULL: all windows of the query. */
enum err_code report_list(struct look *look,
                          const struct window_query *query,
                          const char *id,
                          const json_t *requirements,
                          json_t *reports,
                          struct err *err) MUST_USE;

#endif
