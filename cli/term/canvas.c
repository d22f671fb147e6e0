/* SPDX-License-Identifier: Apache-2.0 */
/* canvas.c – places text in the cells of a canvas. */
#include "cli/term/canvas.h"

#include <stdarg.h>

#include "base/minmax.h"
#include "base/printable.h"
#include "cli/term/term.h"

/* Maximum size of a string; more than any terminal can show. */
#define TEXT_BYTES_MAX ((size_t)64 * 1024)

void canvas_init(struct canvas *canvas, int rows, int cols)
{
    *canvas = (struct canvas){ .rows = MAX_OF(rows, 0), .cols = MAX_OF(cols, 0) };
    size_t len = (size_t)canvas->rows * (size_t)canvas->cols;
    canvas->cells = mem_alloc_array(len, sizeof *canvas->cells);
    for (size_t i = 0; i < len; i++) {
        canvas->cells[i] = (struct canvas_cell){ .text = " ", .len = 1 };
    }
}

void canvas_fini(struct canvas *canvas)
{
    mem_free(canvas->cells);
    *canvas = (struct canvas){ .rows = 0 };
}

static struct canvas_cell *cell_at(const struct canvas *canvas, int row, int col)
{
    return &canvas->cells[(size_t)row * (size_t)canvas->cols + (size_t)col];
}

/* The part of the strip that is on the page. */
static struct strip inside(const struct canvas *canvas, struct strip at)
{
    if (at.row < 0 || at.row >= canvas->rows || at.col < 0 || at.col >= canvas->cols) {
        return (struct strip){ .width = 0 };
    }
    if (at.width > canvas->cols - at.col) {
        at.width = canvas->cols - at.col;
    }
    return at;
}

/* Puts one character, 1 or 2 columns wide, with its combining marks. */
static void
put_glyph(struct canvas *canvas, struct strip at, enum style style, struct str glyph)
{
    static const struct canvas_cell blank = { .text = " ", .len = 1 };
    struct canvas_cell *cell = cell_at(canvas, at.row, at.col);
    if (cell->len == 0) {
        cell[-1] = blank; /* the other half of a wide character */
    }
    for (size_t chars = GLYPH_BYTES_MAX; glyph.len > GLYPH_BYTES_MAX; chars--) {
        glyph = str_head(glyph, chars);
    }
    *cell = (struct canvas_cell){ .len = (uint8_t)glyph.len, .style = (uint8_t)style };
    memcpy(cell->text, glyph.ptr, glyph.len);
    if (at.col + at.width < canvas->cols && cell[at.width].len == 0) {
        cell[at.width] = blank;
    }
    if (at.width == 2) {
        cell[1] = (struct canvas_cell){ .len = 0, .style = (uint8_t)style };
    }
}

/* Joiners, variation selectors, skin tones and tags: some terminals draw a sequence
 * with them as one character, and others as several. */
static bool has_ambiguous_width(uint32_t code)
{
    return (code >= 0x200b && code <= 0x200f) || (code >= 0x2060 && code <= 0x206f)
           || (code >= 0xfe00 && code <= 0xfe0f) || code == 0xfeff || code == 0xad
           || (code >= 0x1f3fb && code <= 0x1f3ff) || code >= 0xe0000;
}

/* Appends the text without control characters and those of ambiguous width. */
static void sanitize(const char *text, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf printable = STRBUF_INIT(TEXT_BYTES_MAX);
    printable_add(str_head(str_from(text), TEXT_BYTES_MAX / 4), "", &printable);
    struct str rest = strbuf_str(&printable);
    for (size_t len = 0; rest.len > 0 && (len = str_utf8_len(rest)) > 0;) {
        if (!has_ambiguous_width(display_code_point(rest))) {
            strbuf_add(out, rest.ptr, len);
        }
        rest = str_sub(rest, len, rest.len);
    }
}

static int
put_clean(struct canvas *canvas, struct strip at, enum style style, struct str text)
{
    at = inside(canvas, at);
    if (at.width <= 0) {
        return 0;
    }
    bool fits = display_width(text) <= (size_t)at.width;
    int used = 0;
    text = fits ? text : display_head(text, (size_t)at.width - 1);
    text = str_sub(text, display_head(text, 0).len, text.len); /* leading marks */
    while (text.len > 0) {
        int width = display_head(text, 1).len > 0 ? 1 : 2;
        struct str glyph = display_head(text, (size_t)width);
        put_glyph(canvas, (struct strip){ at.row, at.col + used, width }, style, glyph);
        used += width;
        text = str_sub(text, glyph.len, text.len);
    }
    if (!fits) {
        put_glyph(canvas, (struct strip){ at.row, at.col + used, 1 }, style,
                  STR_LIT("…"));
        used++;
    }
    return used;
}

int canvas_put(struct canvas *canvas,
               struct strip at,
               enum style style,
               const char *text)
{
    AUTO_STRBUF struct strbuf clean = STRBUF_INIT(TEXT_BYTES_MAX);
    sanitize(text, &clean);
    return put_clean(canvas, at, style, strbuf_str(&clean));
}

void canvas_put_right(struct canvas *canvas,
                      struct strip at,
                      enum style style,
                      const char *text)
{
    AUTO_STRBUF struct strbuf clean = STRBUF_INIT(TEXT_BYTES_MAX);
    sanitize(text, &clean);
    int width = (int)display_width(strbuf_str(&clean));
    if (width < at.width) {
        at.col += at.width - width;
        at.width = width;
    }
    put_clean(canvas, at, style, strbuf_str(&clean));
}

int canvas_putf(
    struct canvas *canvas, struct strip at, enum style style, const char *fmt, ...)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    return canvas_put(canvas, at, style, strbuf_cstr(&text));
}

void canvas_paint(struct canvas *canvas, struct strip at, enum style style)
{
    at = inside(canvas, at);
    for (int i = 0; i < at.width; i++) {
        cell_at(canvas, at.row, at.col + i)->style = (uint8_t)style;
    }
}

void canvas_text(
    const struct canvas *canvas, int row, int from, int to, struct strbuf *out)
{
    for (int col = from; col < to; col++) {
        const struct canvas_cell *cell = cell_at(canvas, row, col);
        strbuf_add(out, cell->text, cell->len);
    }
}

void canvas_lines(const struct canvas *canvas, struct strbuf *out)
{
    for (int row = 0; row < canvas->rows; row++) {
        size_t begin = out->len;
        canvas_text(canvas, row, 0, canvas->cols, out);
        while (out->len > begin && out->ptr[out->len - 1] == ' ') {
            strbuf_truncate(out, out->len - 1);
        }
        strbuf_addc(out, '\n');
    }
}
