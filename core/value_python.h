/* SPDX-License-Identifier: Apache-2.0 */
/* value_python.h – Python's spelling of strings. */
#ifndef CORE_VALUE_PYTHON_H
#define CORE_VALUE_PYTHON_H

#include "base/strbuf.h"

/* Appends what Python's repr() returns for a string of valid UTF-8. */
void python_print_repr(const char *text, struct strbuf *out);

#endif
