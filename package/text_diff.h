/* SPDX-License-Identifier: Apache-2.0 */
/* text_diff.h – the lines in which two texts differ, as `diff -u` writes them. Blocks.
 */
#ifndef PACKAGE_TEXT_DIFF_H
#define PACKAGE_TEXT_DIFF_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

/* False for what is no text: it has a NUL byte. */
bool text_diff_is_text(struct str content);

/* Appends hunks with three lines around each change; nothing when the texts are equal.
 * `scratch` is a folder for two files. ERR_NOTFOUND: there is no `diff` here. */
enum err_code text_diff(const char *scratch,
                        struct str was,
                        struct str is,
                        struct strbuf *out,
                        struct err *err);

#endif
