/* SPDX-License-Identifier: Apache-2.0 */
/* error_line.h – the line that says what a program died of. */
#ifndef CORE_ERROR_LINE_H
#define CORE_ERROR_LINE_H

#include "base/str.h"
#include "base/strbuf.h"

/* Bytes of a line that are given; of a longer one its beginning. */
#define ERROR_LINE_BYTES_MAX ((size_t)300)

/* Appends the last line of the output's end that means something to a reader, as plain
 * text; nothing if there is none. Lines of a traceback, and what languages and tools
 * say behind an error each time, are no reasons. */
void error_line(struct str output, struct strbuf *out);

#endif
