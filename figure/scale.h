/* SPDX-License-Identifier: Apache-2.0 */
/* scale.h – maps values to positions on an axis, and chooses round tick values. */
#ifndef FIGURE_SCALE_H
#define FIGURE_SCALE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/strbuf.h"

#define SCALE_TICKS_MAX 64

struct scale {
    double low, high;         /* low < high */
    bool log;                 /* low > 0 */
    bool integer;             /* no ticks between whole numbers */
    const char *const *items; /* names of 0, 1, …, borrowed; NULL: numbers */
    size_t items_len;
};

/* A range without width gets some. A logarithmic one that is not above 0 is linear. */
struct scale scale_numbers(double low, double high, bool log);
struct scale scale_items(const char *const *items, size_t len);

/* 0 at its low end, 1 at its high end; beyond them for other values, NaN for NaN. */
double scale_at(const struct scale *scale, double value);
/* The value there. */
double scale_inverse(const struct scale *scale, double at);
/* At most `want` ascending values; gives how many. */
size_t scale_ticks(const struct scale *scale, size_t want, double *out);
/* The text of a tick. */
void scale_label(const struct scale *scale, double tick, struct strbuf *out);

#endif
