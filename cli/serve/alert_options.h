/* SPDX-License-Identifier: Apache-2.0 */
/* alert_options.h – the options of `serve` and `score` for drift alerts. */
#ifndef CLI_SERVE_ALERT_OPTIONS_H
#define CLI_SERVE_ALERT_OPTIONS_H

#include "cli/io/opt.h"
#include "serving/monitor/alerts.h"

/* With --watch, sets the hooks; pass them to alerts_destroy. */
enum err_code alert_options_open(const struct opts *opts,
                                 struct recorder_config *watch,
                                 struct err *err) MUST_USE;

#endif
