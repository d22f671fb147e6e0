/* SPDX-License-Identifier: Apache-2.0 */
/* point_text.h – points of a metric as text, so that a request can hold many: each is
 * step, time and value, little endian, in base64. Exact, NaN and infinities too, and
 * several times faster to read and write than numbers in JSON. Pure. */
#ifndef CORE_POINT_TEXT_H
#define CORE_POINT_TEXT_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

/* Characters of one point. */
#define POINT_TEXT_LEN 32

struct history_point {
    int64_t step;
    int64_t time_ms;
    double value;
};

void point_text_add(const struct history_point *points, size_t len, struct strbuf *out);

/* Reads text.len / POINT_TEXT_LEN points into `points`, which has room for them.
 * ERR_INVALID: it is not what point_text_add writes. */
enum err_code
point_text_read(struct str text, struct history_point *points, struct err *err);

#endif
