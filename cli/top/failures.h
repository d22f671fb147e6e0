/* SPDX-License-Identifier: Apache-2.0 */
/* failures.h – the most recent failed trials and their errors. */
#ifndef CLI_TOP_FAILURES_H
#define CLI_TOP_FAILURES_H

#include "base/json.h"
#include "client/connection/where.h"

/* Returns {"number", "reason"} for each, newest first. The reason includes the last
 * error line of the log, if there is one. New reference. */
json_t *top_failures(struct look *look, const char *sweep);

#endif
