/* SPDX-License-Identifier: Apache-2.0 */
/* agree.c – compares two JSON texts: numbers approximately, everything else
 * exactly. */
#include "serving/engine/agree.h"

#include <string.h>

#include "base/num.h"

/* Models compute with 24 bits, and lose some. */
#define RELATIVE 1e-4
#define ABSOLUTE 1e-7

/* The number at the beginning; empty: there is none. */
static struct str number_at(struct str text)
{
    size_t len = 0;
    while (len < text.len && text.ptr[len] != '\0'
           && strchr("0123456789+-.eE", text.ptr[len]) != NULL) {
        len++;
    }
    return str_sub(text, 0, len);
}

static double magnitude(double x)
{
    return x < 0 ? -x : x;
}

static bool numbers_agree(struct str a, struct str b)
{
    double x = 0;
    double y = 0;
    if (str_eq(a, b)) {
        return true;
    }
    if (num_parse_f64(a, &x) != ERR_OK || num_parse_f64(b, &y) != ERR_OK) {
        return false;
    }
    double larger = magnitude(x) > magnitude(y) ? magnitude(x) : magnitude(y);
    return magnitude(x - y) <= RELATIVE * larger + ABSOLUTE;
}

bool responses_agree(struct str a, struct str b)
{
    while (a.len > 0 && b.len > 0) {
        struct str x = number_at(a);
        struct str y = number_at(b);
        if (!numbers_agree(x, y)) {
            return false;
        }
        a = str_sub(a, x.len, a.len);
        b = str_sub(b, y.len, b.len);
        if (x.len == 0) {
            if (a.ptr[0] != b.ptr[0]) {
                return false;
            }
            a = str_sub(a, 1, a.len);
            b = str_sub(b, 1, b.len);
        }
    }
    return a.len == b.len;
}
