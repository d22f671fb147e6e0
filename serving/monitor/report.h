/* SPDX-License-Identifier: Apache-2.0 */
/* report.h – the drift report of a window, which the command, the page, /metrics and
 * alerts all show. docs/reference/json.md describes its fields. Pure. */
#ifndef SERVING_MONITOR_REPORT_H
#define SERVING_MONITOR_REPORT_H

#include "base/json.h"

/* New. parts: [{"rows", "rate", "profile"}, …], profiles of profile.h with their
 * sampling rates. id_column is left out; it may be NULL. */
json_t *report_make(const json_t *reference,
                    const json_t *parts,
                    const char *id_column) MUST_USE;

/* texts: conditions such as "missing < 0.01", for every column. A column that fails one
 * lists it in "failed" and counts as drifting. report NULL: only parses them. */
enum err_code
report_require(json_t *report, const json_t *texts, struct err *err) MUST_USE;

#endif
