/* SPDX-License-Identifier: Apache-2.0 */
/* report_window.h – the drift reports of stored windows. Blocking. */
#ifndef SERVING_MONITOR_REPORT_WINDOW_H
#define SERVING_MONITOR_REPORT_WINDOW_H

#include "mlflow/registry/model_ref.h"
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

struct report_query {
    const char *window; /* the beginning of its run id; NULL: the newest ones */
    size_t newest;      /* their number */
    const json_t *requirements;
};
/* Returns at least one report, newest first, each with "model", "version" and "window".
 * A ref without a version is set to the one that was monitored last. */
enum err_code report_list(struct look *look,
                          struct model_ref *ref,
                          const struct report_query *query,
                          json_t **out,
                          struct err *err) MUST_USE;

#endif
