/* SPDX-License-Identifier: Apache-2.0 */
/* warn.h – the callback through which libraries report warnings and notes to the user.
 * Commands pass output_say; a library never prints. */
#ifndef BASE_WARN_H
#define BASE_WARN_H

#include "base/compiler.h"

/* One line, without a newline. */
typedef void warn_fn(const char *fmt, ...) PRINTF_LIKE(1, 2);

#endif
