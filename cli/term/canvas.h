/* SPDX-License-Identifier: Apache-2.0 */
/* canvas.h – an off-screen buffer with a character and a style for each terminal
 * cell.
 *
 * Control characters are removed, so the text may be untrusted. Text that does not
 * fit is truncated with "…". */
#ifndef CLI_TERM_CANVAS_H
#define CLI_TERM_CANVAS_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/strbuf.h"
#include "cli/term/display.h"

enum style {
    STYLE_PLAIN,
    STYLE_BAR,    /* header and footer */
    STYLE_TITLE,  /* of a table */
    STYLE_FAINT,  /* less important */
    STYLE_GOOD,   /* runs, or is best */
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

#endif
