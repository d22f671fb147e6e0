/* SPDX-License-Identifier: Apache-2.0 */
/* chart.h – a chart with two axes, drawn in characters.
 *
 * A point is either a mark, which distinguishes series without colour, or one of the
 * eight braille dots of a cell. Later drawing covers earlier drawing. In ASCII, dots
 * and lines are drawn with marks. */
#ifndef CLI_TERM_CHART_H
#define CLI_TERM_CHART_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/strbuf.h"
#include "figure/scale.h"

/* What the terminal can show. */
struct chart_style {
    bool unicode;
    bool colour;
};

enum ink {
    INK_PLAIN,
    INK_FAINT,
    INK_STRONG,
    INK_BAD,
    INK_FIRST, /* of several series; INK_FIRST + i % INK_SERIES */
    INK_SERIES = 5
};

struct chart_cell {
    char mark;    /* 0: none */
    uint8_t dots; /* of braille; in ASCII how many points of a crowd */
    uint8_t ink;
    uint8_t shade; /* 1 to CHART_SHADES */
};
#define CHART_SHADES 4
/* Braille dots in a cell. */
#define CHART_DOTS_X 2
#define CHART_DOTS_Y 4

struct chart {
    struct chart_style style;
    struct scale x, y;
    size_t width, height; /* of the area between the axes */
    size_t left;          /* cells of the labels of y */
    struct chart_cell *cells;
};

/* An empty picture that takes so many cells with its axes (at least 20 × 5). */
struct chart chart_new(struct chart_style style,
                       struct scale x,
                       struct scale y,
                       size_t width,
                       size_t height);
void chart_fini(struct chart *chart);
#define AUTO_CHART CLEANUP(chart_fini)

/* All take values of the axes; what lies beyond them is not drawn. */
void chart_mark(struct chart *chart, double x, double y, char mark, enum ink ink);
/* One of very many points: a dot, in ASCII `:`, `o` or `@` for few to many in a cell.
 */
void chart_dense_dot(struct chart *chart, double x, double y, enum ink ink);
struct chart_line {
    double x0, y0, x1, y1;
    char mark; /* for ASCII */
    enum ink ink;
    bool dotted; /* in every third column only */
};
void chart_line(struct chart *chart, const struct chart_line *line);
/* A cell of the area, from its upper left; 1 is the lightest. */
void chart_shade(struct chart *chart, size_t column, size_t row, unsigned shade);

/* Sets one braille dot. Column and row count dots from the lower left. */
void chart_set_dot(struct chart *chart, size_t column, size_t row, enum ink ink);

/* Appends one cell, counted from the upper left. */
void chart_print_cell(const struct chart *chart,
                      size_t column,
                      size_t row,
                      struct strbuf *out);
/* Appends the lines, each of the whole width. */
void chart_print(const struct chart *chart, struct strbuf *out);

/* Appends text in that ink. */
void ink_put(struct chart_style style,
             enum ink ink,
             const char *text,
             struct strbuf *out);
/* The text of a shade. */
const char *shade_text(struct chart_style style, unsigned shade);

#endif
