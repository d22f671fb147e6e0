/* SPDX-License-Identifier: Apache-2.0 */
/* html_report.h – builds a self-contained HTML report of a sweep, a parent run or
 * an experiment. */
#ifndef CLIENT_REPORTS_HTML_REPORT_H
#define CLIENT_REPORTS_HTML_REPORT_H

#include "base/base.h"
#include "base/json.h"

struct look;

#define HTML_REPORT_BYTES_MAX ((size_t)512 * 1024 * 1024)

/* Appends the page to `out`, whose limit should be HTML_REPORT_BYTES_MAX.
 * `subject` has the arguments `sweep`, `metric` and `goal` of its queries, and `table`
 * those of `by`, `over` and `show` that the user gave.
 * ERR_UNSUPPORTED in a build without the web page. */
enum err_code html_report(struct look *look,
                          const json_t *subject,
                          const json_t *table,
                          struct strbuf *out,
                          struct err *err);

#endif
