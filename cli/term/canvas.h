/* SPDX-License-Identifier: Apache-2.0 */
/* canvas.h – one page of a terminal before anybody draws it: a sign and a style for
 * each place. What is put on it may come from anywhere; nothing that steers a terminal
 * gets on it. Texts that do not fit are cut, and end with "…". */
#ifndef CLI_TERM_CANVAS_H
#define CLI_TERM_CANVAS_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/strbuf.h"
#include "cli/term/display.h"

enum style {
    STYLE_PLAIN,
    STYLE_BAR,    /* the first and the last line */
    STYLE_TITLE,  /* of a table */
    STYLE_FAINT,  /* less important */
    STYLE_GOOD,   /* runs, or is best */
    STYLE_BAD,    /* failed */
    STYLE_ODD,    /* stands still */
    STYLE_CHOSEN, /* what keys act on */
    STYLE_CURVE,
    STYLE_NR
};

/* Of one character with its combining marks; further marks are dropped. */
#define GLYPH_BYTES_MAX 12u

struct canvas_cell {
    char text[GLYPH_BYTES_MAX];
    uint8_t len; /* 0: covered by the wide sign before it */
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

/* Puts the text at the strip's beginning; gives the columns that it took. */
int canvas_put(struct canvas *canvas,
               struct strip at,
               enum style style,
               const char *text);
/* The same at its end. */
void canvas_put_right(struct canvas *canvas,
                      struct strip at,
                      enum style style,
                      const char *text);
int canvas_putf(struct canvas *canvas,
                struct strip at,
                enum style style,
                const char *fmt,
                ...) PRINTF_LIKE(4, 5);
/* Another style for what is there. */
void canvas_paint(struct canvas *canvas, struct strip at, enum style style);

/* Appends what places `from` to `to` - 1 of a row show. */
void canvas_text(
    const struct canvas *canvas, int row, int from, int to, struct strbuf *out);
/* Appends the page as lines without blanks at their ends. */
void canvas_lines(const struct canvas *canvas, struct strbuf *out);

#endif
