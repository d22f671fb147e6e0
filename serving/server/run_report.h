/* SPDX-License-Identifier: Apache-2.0 */
/* run_report.h – logs a served version's statistics as metrics and tags of its worker
 * sweep, where the web page reads them. */
#ifndef SERVING_SERVER_RUN_REPORT_H
#define SERVING_SERVER_RUN_REPORT_H

#include "client/connection/where.h"
#include "serving/dispatcher.h"

struct served_version;

struct run_report {
    struct model_stats stats;
    const char *state; /* static */
    char *error;       /* owned; NULL: none */
};

/* On the loop. */
void run_report_take(struct run_report *report,
                     const struct dispatcher *dispatcher,
                     const struct served_version *served);
/* Blocking; once. A note that cannot be written is followed by the next. */
void run_report_write(struct run_report *report,
                      const struct where *where,
                      const char *sweep);

#endif
