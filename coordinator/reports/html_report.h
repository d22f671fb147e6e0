/* SPDX-License-Identifier: Apache-2.0 */
/* html_report.h – builds a self-contained HTML report of a sweep. */
#ifndef COORDINATOR_REPORTS_HTML_REPORT_H
#define COORDINATOR_REPORTS_HTML_REPORT_H

#include "base/err.h"
#include "base/strbuf.h"
#include "coordinator/client/where.h"

#define HTML_REPORT_BYTES_MAX ((size_t)512 * 1024 * 1024)

/* Appends the page to `out`, whose limit should be HTML_REPORT_BYTES_MAX.
 * ERR_UNSUPPORTED in a build without the web page. */
enum err_code html_report(struct look *look,
                          const char *sweep,
                          struct strbuf *out,
                          struct err *err) MUST_USE;

#endif
