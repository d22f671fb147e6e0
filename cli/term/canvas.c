/* SPDX-License-Identifier: Apache-2.0 */
/* canvas.c – see canvas.h. Owns the places. Does not know what is shown. */
#include "cli/term/canvas.h"

#include <stdarg.h>
#include <string.h>

#include "base/mem.h"
#include "base/printable.h"

/* Of one text; a longer one fills no terminal. */
#define TEXT_BYTES_MAX ((size_t)64 * 1024)

void canvas_init(struct canvas *canvas, int rows, int cols)
{
    *canvas =
        (struct canvas){ .rows = rows > 0 ? rows : 0, .cols = cols > 0 ? cols : 0 };
    size_t len = (size_t)canvas->rows * (size_t)canvas->cols;
    canvas->places = mem_alloc_array(len, sizeof *canvas->places);
    for (size_t i = 0; i < len; i++) {
        canvas->places[i] = (struct place){ .text = " ", .len = 1 };
    }
}

void canvas_fini(struct canvas *canvas)
{
    mem_free(canvas->places);
    *canvas = (struct canvas){ .rows = 0 };
}

static struct place *place_at(const struct canvas *canvas, int row, int col)
{
    return &canvas->places[(size_t)row * (size_t)canvas->cols + (size_t)col];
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

static void
set(struct canvas *canvas, struct strip at, enum style style, const struct glyph *glyph)
{
    static const struct place blank = { .text = " ", .len = 1 };
    struct place *place = place_at(canvas, at.row, at.col);
    if (place->len == 0) {
        place[-1] = blank; /* half of a wide sign is none */
    }
    *place =
        (struct place){ .len = (uint8_t)glyph->bytes.len, .style = (uint8_t)style };
    memcpy(place->text, glyph->bytes.ptr, glyph->bytes.len);
    int next = at.col + glyph->width;
    if (next < canvas->cols && place[glyph->width].len == 0) {
        place[glyph->width] = blank;
    }
    if (glyph->width == 2) {
        place[1] = (struct place){ .len = 0, .style = (uint8_t)style };
    }
}

/* `text` is clean. */
static int
put_clean(struct canvas *canvas, struct strip at, enum style style, struct str text)
{
    static const struct glyph more = { .bytes = { "…", 3 }, .width = 1 };
    struct glyph glyph;
    int used = 0;
    at = inside(canvas, at);
    bool fits = at.width > 0 && glyphs_width(text) <= at.width;
    int room = fits ? at.width : at.width - 1;
    while (glyph_next(&text, &glyph) && used + glyph.width <= room) {
        set(canvas, (struct strip){ at.row, at.col + used, 1 }, style, &glyph);
        used += glyph.width;
    }
    if (!fits && at.width > 0) {
        set(canvas, (struct strip){ at.row, at.col + used, 1 }, style, &more);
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
    printable_add(str_head(str_from(text), TEXT_BYTES_MAX / 4), "", &clean);
    return put_clean(canvas, at, style, strbuf_str(&clean));
}

void canvas_put_right(struct canvas *canvas,
                      struct strip at,
                      enum style style,
                      const char *text)
{
    AUTO_STRBUF struct strbuf clean = STRBUF_INIT(TEXT_BYTES_MAX);
    printable_add(str_head(str_from(text), TEXT_BYTES_MAX / 4), "", &clean);
    int width = glyphs_width(strbuf_str(&clean));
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
        place_at(canvas, at.row, at.col + i)->style = (uint8_t)style;
    }
}

void canvas_text(
    const struct canvas *canvas, int row, int from, int to, struct strbuf *out)
{
    for (int col = from; col < to; col++) {
        const struct place *place = place_at(canvas, row, col);
        strbuf_add(out, place->text, place->len);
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
