/* SPDX-License-Identifier: Apache-2.0 */
/* comments.h – comments for a sweep file whose sections were written again. */
#ifndef CLIENT_FOLLOW_UP_COMMENTS_H
#define CLIENT_FOLLOW_UP_COMMENTS_H

#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"

/* Appends `text` with comments above its keys: those of `original` that it has lost,
 * and then `notes`. That is an object of strings with one or more lines, by top-level
 * key or by "space.NAME". */
enum err_code comments_add(const char *text,
                           const char *original,
                           const json_t *notes,
                           struct strbuf *out,
                           struct err *err) MUST_USE;

/* `text` without the lines that begin, after their indentation, with one of `starts`.
 * The caller frees it. */
char *comments_remove(const char *text, const char *const *starts, size_t len) MUST_USE;

#endif
