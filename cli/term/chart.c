/* SPDX-License-Identifier: Apache-2.0 */
/* chart.c – rasterises points and lines, and prints them with axes and tick labels. */
#include "base/minmax.h"
#include "cli/term/canvas.h"
#include "cli/term/term.h"

#include <math.h>

#define LABEL_BYTES_MAX 4096
#define LABEL_CELLS_MAX 14
#define ROWS_PER_TICK   2
#define CELLS_PER_TICK  8
#define DOTTED_COLUMNS  3

static size_t y_ticks(const struct chart *chart, double *out)
{
    size_t per = chart->y.items != NULL ? 1 : ROWS_PER_TICK;
    return scale_ticks(&chart->y, (chart->height + per - 1) / per, out);
}

static size_t x_ticks(const struct chart *chart, double *out)
{
    size_t per = chart->x.items != NULL ? 4 : CELLS_PER_TICK;
    return scale_ticks(&chart->x, chart->width / per + 1, out);
}

/* Place of a value among n; false when it lies beyond the axis. */
static bool place(const struct scale *scale, double value, size_t n, size_t *out)
{
    double at = scale_at(scale, value);
    if (!(at >= -1e-9 && at <= 1 + 1e-9)) {
        return false;
    }
    double i = floor(at * (double)n);
    *out = i < 0 ? 0 : (size_t)i >= n ? n - 1 : (size_t)i;
    return true;
}

struct chart chart_new(struct chart_style style,
                       struct scale x,
                       struct scale y,
                       size_t width,
                       size_t height)
{
    struct chart chart = { .style = style, .x = x, .y = y };
    double ticks[SCALE_TICKS_MAX];
    chart.height = (MAX_OF(5, height)) - 2;
    for (size_t n = y_ticks(&chart, ticks), i = 0; i < n; i++) {
        AUTO_STRBUF struct strbuf label = STRBUF_INIT(LABEL_BYTES_MAX);
        scale_label(&y, ticks[i], &label);
        size_t cells = display_width(strbuf_str(&label));
        chart.left = MAX_OF(cells, chart.left);
    }
    width = MAX_OF(20, width);
    chart.left = MIN_OF(LABEL_CELLS_MAX, chart.left);
    chart.left = MIN_OF(width / 3, chart.left);
    chart.width = width - chart.left - 2;
    chart.cells = mem_alloc_array(chart.width * chart.height, sizeof *chart.cells);
    return chart;
}

void chart_fini(struct chart *chart)
{
    mem_free(chart->cells);
    *chart = (struct chart){ .cells = NULL };
}

void chart_mark(struct chart *chart, double x, double y, char mark, enum ink ink)
{
    size_t column = 0;
    size_t row = 0;
    if (place(&chart->x, x, chart->width, &column)
        && place(&chart->y, y, chart->height, &row)) {
        size_t at = (chart->height - 1 - row) * chart->width + column;
        chart->cells[at].mark = mark;
        chart->cells[at].ink = (uint8_t)ink;
    }
}

void chart_set_dot(struct chart *chart, size_t column, size_t row, enum ink ink)
{
    static const uint8_t bits[CHART_DOTS_Y][CHART_DOTS_X] = {
        { 0x40, 0x80 }, { 0x04, 0x20 }, { 0x02, 0x10 }, { 0x01, 0x08 }
    };
    size_t at =
        (chart->height - 1 - row / CHART_DOTS_Y) * chart->width + column / CHART_DOTS_X;
    struct chart_cell *cell = &chart->cells[at];
    cell->dots |= bits[row % CHART_DOTS_Y][column % CHART_DOTS_X];
    cell->ink = cell->mark == 0 ? (uint8_t)ink : cell->ink;
}

static void chart_dot(struct chart *chart, double x, double y, char mark, enum ink ink)
{
    size_t column = 0;
    size_t row = 0;
    if (!chart->style.unicode) {
        chart_mark(chart, x, y, mark, ink);
    } else if (place(&chart->x, x, chart->width * CHART_DOTS_X, &column)
               && place(&chart->y, y, chart->height * CHART_DOTS_Y, &row)) {
        chart_set_dot(chart, column, row, ink);
    }
}

void chart_dense_dot(struct chart *chart, double x, double y, enum ink ink)
{
    static const char marks[] = "::ooo@";
    size_t column = 0;
    size_t row = 0;
    if (chart->style.unicode) {
        chart_dot(chart, x, y, 'o', ink);
    } else if (place(&chart->x, x, chart->width, &column)
               && place(&chart->y, y, chart->height, &row)) {
        size_t at = (chart->height - 1 - row) * chart->width + column;
        size_t before = chart->cells[at].dots;
        chart_mark(chart, x, y, marks[before], ink);
        chart->cells[at].dots =
            (uint8_t)(before + 2 < sizeof marks ? before + 1 : before);
    }
}

void chart_line(struct chart *chart, const struct chart_line *line)
{
    double x0 = scale_at(&chart->x, line->x0);
    double x1 = scale_at(&chart->x, line->x1);
    double y0 = scale_at(&chart->y, line->y0);
    double y1 = scale_at(&chart->y, line->y1);
    double fine = chart->style.unicode ? CHART_DOTS_Y : 1;
    double across = fabs(x1 - x0) * (double)chart->width * fine;
    double up = fabs(y1 - y0) * (double)chart->height * fine;
    double longest = MAX_OF(across, up);
    if (!isfinite(longest)) {
        return;
    }
    /* A value far beyond the axis would take forever. */
    size_t steps = longest > 10000 ? 10000 : (size_t)ceil(longest);
    for (size_t i = 0; i <= steps; i++) {
        double part = steps > 0 ? (double)i / (double)steps : 0;
        double column = floor((x0 + part * (x1 - x0)) * (double)chart->width);
        if (line->dotted && fmod(column, DOTTED_COLUMNS) != 0) {
            continue;
        }
        chart_dot(chart, scale_inverse(&chart->x, x0 + part * (x1 - x0)),
                  scale_inverse(&chart->y, y0 + part * (y1 - y0)), line->mark,
                  line->ink);
    }
}

void chart_shade(struct chart *chart, size_t column, size_t row, unsigned shade)
{
    chart->cells[row * chart->width + column].shade = (uint8_t)shade;
}

/* ---- printing ---- */

const char *shade_text(struct chart_style style, unsigned shade)
{
    static const char *const blocks[] = { " ", "\xe2\x96\x91", "\xe2\x96\x92",
                                          "\xe2\x96\x93", "\xe2\x96\x88" };
    static const char *const ascii[] = { " ", ".", "-", "+", "#" };
    shade = MIN_OF(CHART_SHADES, shade);
    return style.unicode ? blocks[shade] : ascii[shade];
}

static const char *ink_code(enum ink ink)
{
    static const char *const series[] = { "\033[36m", "\033[33m", "\033[35m",
                                          "\033[32m", "\033[34m" };
    switch (ink) {
    case INK_PLAIN:
        return "";
    case INK_FAINT:
        return "\033[2m";
    case INK_STRONG:
        return "\033[1m";
    case INK_BAD:
        return "\033[31m";
    case INK_FIRST:
    case INK_SERIES:
        break;
    }
    return series[((unsigned)ink - INK_FIRST) % ARRAY_LEN(series)];
}

void ink_put(struct chart_style style,
             enum ink ink,
             const char *text,
             struct strbuf *out)
{
    const char *code = style.colour ? ink_code(ink) : "";
    strbuf_addf(out, "%s%s%s", code, text, code[0] != '\0' ? "\033[0m" : "");
}

/* U+2800 and the dots. */
static void braille(uint8_t dots, char text[4])
{
    text[0] = '\xe2';
    text[1] = (char)(0xA0U | (unsigned)dots >> 6U);
    text[2] = (char)(0x80U | ((unsigned)dots & 0x3FU));
    text[3] = '\0';
}

void chart_print_cell(const struct chart *chart,
                      size_t column,
                      size_t row,
                      struct strbuf *out)
{
    const struct chart_cell *cell = &chart->cells[row * chart->width + column];
    char text[4] = { cell->mark, '\0' };
    if (cell->mark == 0 && cell->dots == 0) {
        strbuf_adds(out, shade_text(chart->style, cell->shade));
        return;
    }
    if (cell->mark == 0) {
        braille(cell->dots, text);
    }
    ink_put(chart->style, (enum ink)cell->ink, text, out);
}

/* Prints a row's tick label, if it has one, and the y axis. */
static void print_left(const struct chart *chart,
                       size_t row,
                       const double *ticks,
                       size_t ticks_len,
                       struct strbuf *out)
{
    AUTO_STRBUF struct strbuf label = STRBUF_INIT(LABEL_BYTES_MAX);
    bool is_tick = false;
    for (size_t i = 0; i < ticks_len && !is_tick; i++) {
        size_t at = 0;
        is_tick = place(&chart->y, ticks[i], chart->height, &at)
                  && chart->height - 1 - at == row;
        if (is_tick) {
            scale_label(&chart->y, ticks[i], &label);
        }
    }
    display_pad(strbuf_str(&label), chart->left, DISPLAY_ASCII | DISPLAY_RIGHT, out);
    const char *axis = is_tick ? " \xe2\x94\xa4" : " \xe2\x94\x82";
    strbuf_adds(out, chart->style.unicode ? axis : is_tick ? " +" : " |");
}

/* Prints the x labels below their ticks, skipping any that would overlap. */
static void print_below(const struct chart *chart,
                        const double *ticks,
                        size_t ticks_len,
                        struct strbuf *out)
{
    size_t used = 0;
    size_t all = chart->left + 2 + chart->width;
    size_t slot = chart->x.items != NULL ? chart->width / (ticks_len + 1) : all;
    for (size_t i = 0; i < ticks_len; i++) {
        AUTO_STRBUF struct strbuf label = STRBUF_INIT(LABEL_BYTES_MAX);
        size_t at = 0;
        scale_label(&chart->x, ticks[i], &label);
        size_t cells = display_width(strbuf_str(&label));
        cells = MIN_OF(slot, cells);
        if (!place(&chart->x, ticks[i], chart->width, &at) || cells > all) {
            continue;
        }
        at += chart->left + 2;
        size_t from = at > cells / 2 ? at - cells / 2 : 0;
        from = from + cells > all ? all - cells : from;
        if (used == 0 || from > used) {
            display_pad(str_from(""), from - used, DISPLAY_ASCII, out);
            display_pad(strbuf_str(&label), cells, DISPLAY_ASCII, out);
            used = from + cells;
        }
    }
    display_pad(str_from(""), all - used, DISPLAY_ASCII, out);
    strbuf_addc(out, '\n');
}

static void print_axis(const struct chart *chart,
                       const double *ticks,
                       size_t ticks_len,
                       struct strbuf *out)
{
    bool unicode = chart->style.unicode;
    display_pad(str_from(""), chart->left + 1, DISPLAY_ASCII, out);
    strbuf_adds(out, unicode ? "\xe2\x94\x94" : "+");
    for (size_t column = 0; column < chart->width; column++) {
        bool is_tick = false;
        for (size_t i = 0; i < ticks_len && !is_tick; i++) {
            size_t at = 0;
            is_tick = place(&chart->x, ticks[i], chart->width, &at) && at == column;
        }
        const char *axis = is_tick ? "\xe2\x94\xac" : "\xe2\x94\x80";
        strbuf_adds(out, unicode ? axis : is_tick ? "+" : "-");
    }
    strbuf_addc(out, '\n');
}

void chart_print(const struct chart *chart, struct strbuf *out)
{
    double ticks[SCALE_TICKS_MAX];
    size_t len = y_ticks(chart, ticks);
    for (size_t row = 0; row < chart->height; row++) {
        print_left(chart, row, ticks, len, out);
        for (size_t column = 0; column < chart->width; column++) {
            chart_print_cell(chart, column, row, out);
        }
        strbuf_addc(out, '\n');
    }
    len = x_ticks(chart, ticks);
    print_axis(chart, ticks, len, out);
    print_below(chart, ticks, len, out);
}
