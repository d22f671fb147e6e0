/* SPDX-License-Identifier: Apache-2.0 */
/* ticks.h – the ticks of a numeric axis in print, with typeset labels. */
#ifndef FIGURE_TICKS_H
#define FIGURE_TICKS_H

#include <stddef.h>

#include "figure/scale.h"

#define TICKS_MINOR_MAX 128

/* A number such as 0.25, or 2×10 with the exponent −5. */
struct tick_label {
    char text[48];
    char exponent[12]; /* empty: none */
};

struct ticks {
    size_t len;
    double values[SCALE_TICKS_MAX]; /* ascending */
    struct tick_label labels[SCALE_TICKS_MAX];
    size_t minor_len;
    double minor[TICKS_MINOR_MAX];
};

/* At most `wanted` major ticks. */
void ticks_choose(struct ticks *ticks, const struct scale *scale, size_t wanted);

/* The label of a finite number, with as few digits as it needs. */
struct tick_label tick_label_of(double value);

/* The font size of an exponent, relative to that of the label. */
#define TICK_EXPONENT_SIZE 0.75

/* In points. */
double tick_label_width(const struct tick_label *label, double font_size);

#endif
