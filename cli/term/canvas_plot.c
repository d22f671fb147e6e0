/* SPDX-License-Identifier: Apache-2.0 */
/* canvas_plot.c – see plot.h. Knows the braille signs of Unicode. */
#include "cli/term/canvas_plot.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/num.h"

#define DOTS_X 2
#define DOTS_Y 4

/* Columns for the numbers at the axis. */
#define LABEL_COLS 12

struct dots {
    int rows, cols; /* places */
    uint8_t *masks; /* one a place */
};

struct range {
    double low, high;
};

static void range_add(struct range *range, double value)
{
    range->low = value < range->low ? value : range->low;
    range->high = value > range->high ? value : range->high;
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

static void dot(const struct dots *dots, int x, int y)
{
    static const uint8_t bits[DOTS_Y][DOTS_X] = {
        { 0x01, 0x08 }, { 0x02, 0x10 }, { 0x04, 0x20 }, { 0x40, 0x80 }
    };
    dots->masks[y / DOTS_Y * dots->cols + x / DOTS_X] |= bits[y % DOTS_Y][x % DOTS_X];
}

struct spot {
    int x, y;
};

static void line(const struct dots *dots, struct spot from, struct spot to)
{
    int dx = to.x - from.x;
    int dy = to.y - from.y;
    int len = abs(dx) > abs(dy) ? abs(dx) : abs(dy);
    for (int i = 0; i <= len; i++) {
        double part = len > 0 ? (double)i / len : 0;
        dot(dots, from.x + (int)lround(part * dx), from.y + (int)lround(part * dy));
    }
}

/* Where a value lies among n dots; the middle if all are equal. */
static int scale(double value, const struct range *range, int n)
{
    /* Halves, since the difference of two great numbers may be infinite. */
    double size = range->high / 2 - range->low / 2;
    double part = size > 0 ? (value / 2 - range->low / 2) / size : 0.5;
    return (int)lround(part * (n - 1));
}

static void draw_points(const struct dots *dots,
                        const struct plot *plot,
                        const struct range *x,
                        const struct range *y)
{
    struct spot last = { -1, 0 };
    for (size_t i = 0; i < plot->points->len; i++) {
        const struct point *point = &plot->points->ptr[i];
        if (!point_is_finite(point)) {
            continue;
        }
        int high = dots->rows * DOTS_Y;
        struct spot spot = { scale(point->x, x, dots->cols * DOTS_X),
                             high - 1 - scale(point->y, y, high) };
        struct spot corner = { spot.x, last.x >= 0 ? last.y : spot.y };
        if (last.x >= 0 && plot->steps) {
            line(dots, last, corner);
            last = corner;
        }
        line(dots, last.x >= 0 ? last : spot, spot);
        last = spot;
    }
}

static void show_dots(struct canvas *canvas, const struct plot *plot, struct dots dots)
{
    for (int row = 0; row < dots.rows; row++) {
        for (int col = 0; col < dots.cols; col++) {
            uint8_t mask = dots.masks[row * dots.cols + col];
            char sign[] = { (char)0xe2, (char)(0xa0 | mask >> 6),
                            (char)(0x80 | (mask & 0x3f)), '\0' };
            if (mask != 0) {
                struct strip at = { plot->row + row, plot->col + LABEL_COLS + col, 1 };
                canvas_put(canvas, at, STYLE_CURVE, sign);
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
                      const struct plot *plot,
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

void plot_draw(struct canvas *canvas, const struct plot *plot)
{
    struct range x;
    struct range y;
    struct dots dots = { plot->rows - 1, plot->cols - LABEL_COLS, NULL };
    if (dots.rows < 1 || dots.cols < 1) {
        return;
    }
    if (!find_ranges(plot->points, &x, &y)) {
        struct strip at = { plot->row + dots.rows / 2, plot->col + LABEL_COLS,
                            dots.cols };
        canvas_put(canvas, at, STYLE_FAINT, "no values yet");
        return;
    }
    dots.masks = mem_alloc_array((size_t)dots.rows, (size_t)dots.cols);
    draw_points(&dots, plot, &x, &y);
    show_dots(canvas, plot, dots);
    show_axes(canvas, plot, &x, &y);
    mem_free(dots.masks);
}
