/* SPDX-License-Identifier: Apache-2.0 */
/* canvas.h – draws screens and charts in characters. */
#ifndef CLI_TERM_CANVAS_H
#define CLI_TERM_CANVAS_H

#include <sys/types.h>

#include "base/base.h"
#include "figure/figure.h"

/* ---- canvas.c: an off-screen buffer with a character and a style for each terminal
 * cell.
 *
 * Control characters are removed, so the text may be untrusted. Text that does not
 * fit is truncated with "…". */

enum style {
    STYLE_PLAIN,
    STYLE_BAR,    /* header and footer */
    STYLE_TITLE,  /* of a table */
    STYLE_FAINT,  /* less important */
    STYLE_GOOD,   /* running, or best */
    STYLE_BAD,    /* failed */
    STYLE_ODD,    /* paused or interrupted */
    STYLE_CHOSEN, /* the selection */
    STYLE_CURVE,
    STYLE_NR
};

/* Of one character with its combining marks; further marks are dropped. */
#define GLYPH_BYTES_MAX 12u

struct canvas_cell {
    char text[GLYPH_BYTES_MAX];
    uint8_t len; /* 0: the second half of a wide character */
    uint8_t style;
};

struct canvas {
    int rows, cols;
    struct canvas_cell *cells; /* owned */
};

/* All blank. */
void canvas_init(struct canvas *canvas, int rows, int cols);
void canvas_fini(struct canvas *canvas);
#define AUTO_CANVAS CLEANUP(canvas_fini)

/* A part of a row; what lies outside the page is ignored. */
struct strip {
    int row, col, width;
};

/* Puts the text at the strip's start, and returns the columns used. */
int canvas_put(struct canvas *canvas,
               struct strip at,
               enum style style,
               const char *text);
/* The same, aligned right. */
void canvas_put_right(struct canvas *canvas,
                      struct strip at,
                      enum style style,
                      const char *text);
int canvas_putf(struct canvas *canvas,
                struct strip at,
                enum style style,
                const char *fmt,
                ...) PRINTF_LIKE(4, 5);
/* Changes the style and keeps the text. */
void canvas_paint(struct canvas *canvas, struct strip at, enum style style);

/* Appends the text of cells `from` to `to` - 1 of a row. */
void canvas_text(
    const struct canvas *canvas, int row, int from, int to, struct strbuf *out);
/* Appends all rows as lines without trailing spaces. */
void canvas_lines(const struct canvas *canvas, struct strbuf *out);

/* ---- canvas_plot.c: draws one curve in braille dots on a part of a canvas. */

struct point {
    double x, y;
};

/* Use it as a VEC. */
struct points {
    struct point *ptr;
    size_t len, cap;
};

struct char_plot {
    int row, col, rows, cols;    /* the last row labels the ends of x */
    const struct points *points; /* ascending by x */
    bool steps;                  /* a value holds until the next point */
    const char *unit;            /* of x, as "trials" */
};

/* Omits points that are not finite. Draws "no values yet" if none remain. */
void plot_draw(struct canvas *canvas, const struct char_plot *plot);

/* ---- chart.c: a chart with two axes, drawn in characters.
 *
 * A point is either a mark, which distinguishes series without colour, or one of the
 * eight braille dots of a cell. Later drawing covers earlier drawing. In ASCII, dots
 * and lines are drawn with marks. */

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
    uint8_t dots; /* braille bits; in ASCII, a point count */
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

/* An empty chart of width × height cells, including its axes (at least 20 × 5). */
struct chart chart_new(struct chart_style style,
                       struct scale x,
                       struct scale y,
                       size_t width,
                       size_t height);
void chart_fini(struct chart *chart);
#define AUTO_CHART CLEANUP(chart_fini)

/* All take values of the axes; what lies beyond them is not drawn. */
void chart_mark(struct chart *chart, double x, double y, char mark, enum ink ink);
/* A point of a dense plot: a dot, or in ASCII `:`, `o` or `@` by count per cell. */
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

/* ---- chart_panel.c: draws a panel of a figure in characters: its surface, marks and
 * lines, but no titles, legend or bars. */

struct chart_glyph {
    char mark; /* 0: not drawn */
    enum ink ink;
};

struct chart_format {
    struct chart_style style;
    size_t width, height;             /* in cells, with the axes */
    const struct chart_glyph *glyphs; /* for each marker */
};

/* Appends the lines, each of the whole width. */
void chart_print_panel(const struct figure_panel *panel,
                       const struct chart_format *format,
                       struct strbuf *out);

/* The ink of a series, and its mark if it is a line of steps. */
struct chart_glyph chart_series_glyph(size_t series);
/* The digit or letter that any other series is drawn with. */
char chart_curve_mark(size_t series);

#endif
