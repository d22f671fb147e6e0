/* SPDX-License-Identifier: Apache-2.0 */
/* failures.h – what the trials died of that failed last. */
#ifndef CLI_TOP_FAILURES_H
#define CLI_TOP_FAILURES_H

#include "base/json.h"
#include "coordinator/client/where.h"

/* An array, newest first: {"number", "reason"}; the reason is in the program's own
 * words, if it left any. New reference. */
json_t *top_failures(struct look *look, const char *sweep);

#endif
