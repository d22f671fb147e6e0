/* SPDX-License-Identifier: Apache-2.0 */
/* canvas_plot.c – a compact line plot, labelled only at the ends of its axes. */
#include "cli/term/canvas.h"

#include "base/minmax.h"

#include <math.h>
#include <stdlib.h>

/* Columns for the numbers at the axis. */
#define LABEL_COLS 12

struct range {
    double low, high;
};

static void range_add(struct range *range, double value)
{
    range->low = MIN_OF(value, range->low);
    range->high = MAX_OF(value, range->high);
}

static bool point_is_finite(const struct point *point)
{
    return isfinite(point->x) && isfinite(point->y);
}

/* False when there is nothing to show. */
static bool find_ranges(const struct points *points, struct range *x, struct range *y)
{
    *x = *y = (struct range){ (double)INFINITY, -(double)INFINITY };
    for (size_t i = 0; i < points->len; i++) {
        if (point_is_finite(&points->ptr[i])) {
            range_add(x, points->ptr[i].x);
            range_add(y, points->ptr[i].y);
        }
    }
    return x->low <= x->high;
}

struct dot {
    int x, y;
};

static void draw_line(struct chart *chart, struct dot from, struct dot to)
{
    int dx = to.x - from.x;
    int dy = to.y - from.y;
    int len = MAX_OF(abs(dx), abs(dy));
    for (int i = 0; i <= len; i++) {
        double part = len > 0 ? (double)i / len : 0;
        chart_set_dot(chart, (size_t)(from.x + lround(part * dx)),
                      (size_t)(from.y + lround(part * dy)), INK_PLAIN);
    }
}

/* The position of a value among n dots; the middle if all values are equal. */
static int scale(double value, const struct range *range, int n)
{
    /* Halved, because the difference of two large numbers may overflow. */
    double size = range->high / 2 - range->low / 2;
    double part = size > 0 ? (value / 2 - range->low / 2) / size : 0.5;
    return (int)lround(part * (n - 1));
}

static void draw_points(struct chart *chart,
                        const struct char_plot *plot,
                        const struct range *x,
                        const struct range *y)
{
    struct dot last = { -1, 0 };
    for (size_t i = 0; i < plot->points->len; i++) {
        const struct point *point = &plot->points->ptr[i];
        if (!point_is_finite(point)) {
            continue;
        }
        struct dot dot = { scale(point->x, x, (int)chart->width * CHART_DOTS_X),
                           scale(point->y, y, (int)chart->height * CHART_DOTS_Y) };
        struct dot corner = { dot.x, last.x >= 0 ? last.y : dot.y };
        if (last.x >= 0 && plot->steps) {
            draw_line(chart, last, corner);
            last = corner;
        }
        draw_line(chart, last.x >= 0 ? last : dot, dot);
        last = dot;
    }
}

static void show_dots(struct canvas *canvas,
                      const struct char_plot *plot,
                      const struct chart *chart)
{
    AUTO_STRBUF struct strbuf cell = STRBUF_INIT(GLYPH_BYTES_MAX);
    for (size_t row = 0; row < chart->height; row++) {
        for (size_t col = 0; col < chart->width; col++) {
            struct strip at = { plot->row + (int)row, plot->col + LABEL_COLS + (int)col,
                                1 };
            strbuf_reset(&cell);
            chart_print_cell(chart, col, row, &cell);
            if (!str_eq_c(strbuf_str(&cell), " ")) {
                canvas_put(canvas, at, STYLE_CURVE, strbuf_cstr(&cell));
            }
        }
    }
}

static void show_label(struct canvas *canvas, struct strip at, double value)
{
    char text[NUM_TEXT_SIZE];
    (void)num_format_f64_about(value, text);
    canvas_put_right(canvas, at, STYLE_FAINT, text);
}

static void show_axes(struct canvas *canvas,
                      const struct char_plot *plot,
                      const struct range *x,
                      const struct range *y)
{
    struct strip label = { plot->row, plot->col, LABEL_COLS - 1 };
    show_label(canvas, label, y->high);
    label.row = plot->row + plot->rows - 2;
    if (y->low < y->high && label.row > plot->row) {
        show_label(canvas, label, y->low);
    }
    char text[NUM_TEXT_SIZE];
    struct strip under = { plot->row + plot->rows - 1, plot->col + LABEL_COLS,
                           plot->cols - LABEL_COLS };
    (void)num_format_f64_about(x->low, text);
    int used = canvas_put(canvas, under, STYLE_FAINT, text);
    (void)num_format_f64_about(x->high, text);
    AUTO_FREE char *end = mem_printf("%s %s", plot->unit, text);
    under.col += used + 1;
    under.width -= used + 1;
    canvas_put_right(canvas, under, STYLE_FAINT, end);
}

void plot_draw(struct canvas *canvas, const struct char_plot *plot)
{
    struct range x;
    struct range y;
    int rows = plot->rows - 1;
    int cols = plot->cols - LABEL_COLS;
    if (rows < 1 || cols < 1) {
        return;
    }
    if (!find_ranges(plot->points, &x, &y)) {
        struct strip at = { plot->row + rows / 2, plot->col + LABEL_COLS, cols };
        canvas_put(canvas, at, STYLE_FAINT, "no values yet");
        return;
    }
    AUTO_CHART struct chart chart = { .style.unicode = true,
                                      .width = (size_t)cols,
                                      .height = (size_t)rows };
    chart.cells = mem_alloc_array(chart.width * chart.height, sizeof *chart.cells);
    draw_points(&chart, plot, &x, &y);
    show_dots(canvas, plot, &chart);
    show_axes(canvas, plot, &x, &y);
}
