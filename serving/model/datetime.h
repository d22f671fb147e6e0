/* SPDX-License-Identifier: Apache-2.0 */
/* datetime.h – normalises datetime cells to "2026-01-02T03:04:05" in UTC, keeping
 * any fractional seconds. */
#ifndef SERVING_MODEL_DATETIME_H
#define SERVING_MODEL_DATETIME_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"
#include "base/strbuf.h"

/* Appends the time of ISO 8601: a date, or date and time with 'T' or a blank between,
 * maybe with a fraction and a zone. False, and nothing, when it is none. Sets
 * `shifted` if the conversion to UTC changed the time of day. */
bool datetime_add_text(struct str text, bool *shifted, struct strbuf *out);
/* The seconds since 1970 of such a text. */
bool datetime_parse(struct str text, double *out);
/* As datetime_add_text, from nanoseconds since 1970. */
void datetime_add_ns(int64_t ns, struct strbuf *out);

#endif
