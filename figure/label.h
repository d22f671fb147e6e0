/* SPDX-License-Identifier: Apache-2.0 */
/* label.h – measures, shortens and wraps text without access to a font.
 *
 * The viewer chooses the font, so widths are upper bounds for the common sans-serif
 * fonts. All lengths are in points. */
#ifndef FIGURE_LABEL_H
#define FIGURE_LABEL_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/vec.h"

double label_width(const char *text, double font_size);

struct label {
    double font_size;
    double width; /* of the longest line */
    bool shortened;
    VEC(char *) lines;
};

struct label_names {
    const char *const *items;
    size_t len;
    double font_size, width;
    size_t lines_max;
};

/* Breaks the text into lines that fit `width`, preferably after spaces and the
 * separators of names. If `lines_max` lines are too few, an ellipsis replaces the
 * middle of the last, because similar names tend to differ at their ends. A text that
 * is NULL or empty has no lines. */
struct label
label_wrap(const char *text, double font_size, double width, size_t lines_max);
/* The same for one of several names. If several are too long, the words that they share
 * at their end, and then at their start, are omitted first. */
struct label label_wrap_among(const struct label_names *names, size_t index);
void label_fini(struct label *label);
#define AUTO_LABEL CLEANUP(label_fini)

/* The distance between two baselines. */
static inline double label_line_height(double font_size)
{
    return 1.2 * font_size;
}

static inline double label_height(const struct label *label)
{
    return (double)label->lines.len * label_line_height(label->font_size);
}

#endif
