/* SPDX-License-Identifier: Apache-2.0 */
/* error_line.h – finds the last error line in a program's output. */
#ifndef CORE_ERROR_LINE_H
#define CORE_ERROR_LINE_H

#include "base/base.h"

/* Longer lines are truncated. */
#define ERROR_LINE_BYTES_MAX ((size_t)300)

/* Appends the last meaningful line of the output as plain text, or nothing. Traceback
 * lines and the fixed trailers of languages and tools are skipped. */
void error_line(struct str output, struct strbuf *out);

#endif
