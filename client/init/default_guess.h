/* SPDX-License-Identifier: Apache-2.0 */
/* default_guess.h – a program's default becomes the `guess` of a drafted parameter. */
#ifndef CLIENT_INIT_DEFAULT_GUESS_H
#define CLIENT_INIT_DEFAULT_GUESS_H

#include "base/str.h"
#include "base/strbuf.h"

/* Appends `range`, a parameter as YAML. It gets a `guess` if the default, spelled as
 * the program prints it, is one of its values; a value near it is never used instead.
 */
void default_guess_add(const char *range, struct str default_value, struct strbuf *out);

#endif
