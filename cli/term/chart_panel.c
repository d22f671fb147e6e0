/* SPDX-License-Identifier: Apache-2.0 */
/* chart_panel.c – the character renderer of figures. */
#include "cli/term/canvas.h"

#include <math.h>

#include "base/minmax.h"

/* More marks would hide a surface. */
#define SURFACE_MARKS_MAX 150
/* With more lines, all but the series are dotted, so that these remain visible. */
#define SOLID_LINES_MAX 12

struct chart_glyph chart_series_glyph(size_t series)
{
    static const char marks[] = "o+*#%@";
    return (struct chart_glyph){ marks[series % (sizeof marks - 1)],
                                 (enum ink)(INK_FIRST + series % INK_SERIES) };
}

char chart_curve_mark(size_t series)
{
    static const char marks[] = "123456789abcdefghijklmnopqrstuvwxyz";
    return marks[series % (sizeof marks - 1)];
}

static void draw_surface(struct chart *chart, const struct figure_panel *panel)
{
    AUTO_SURFACE struct surface *surface = surface_fit(panel);
    for (size_t row = 0; surface != NULL && row < chart->height; row++) {
        double y =
            scale_inverse(&chart->y, 1 - ((double)row + 0.5) / (double)chart->height);
        for (size_t column = 0; column < chart->width; column++) {
            double x =
                scale_inverse(&chart->x, ((double)column + 0.5) / (double)chart->width);
            double badness = surface_badness(surface, (struct figure_point){ x, y });
            if (!isnan(badness)) {
                chart_shade(chart, column, row,
                            CHART_SHADES - (unsigned)(badness * CHART_SHADES));
            }
        }
    }
}

static void draw_marks(struct chart *chart,
                       const struct figure_panel *panel,
                       const struct chart_glyph *glyphs)
{
    bool surface = panel->surface.title != NULL;
    bool crowded = surface ? panel->marks.len > SURFACE_MARKS_MAX + 1
                           : 2 * panel->marks.len > chart->width * chart->height;
    for (size_t i = 0; i < panel->marks.len; i++) {
        const struct figure_mark *mark = &panel->marks.ptr[i];
        struct chart_glyph glyph = glyphs[mark->marker];
        double x = clamp_f64(mark->at.x, chart->x.low, chart->x.high);
        double y = clamp_f64(mark->at.y, chart->y.low, chart->y.high);
        if (glyph.mark == 0 || (crowded && surface && mark->marker != MARKER_BEST)) {
            continue;
        }
        if (crowded && mark->marker == MARKER_FINISHED) {
            chart_dense_dot(chart, x, y, glyph.ink);
        } else {
            chart_mark(chart, x, y, glyph.mark, glyph.ink);
        }
    }
}

/* A series also gets its mark at each step. */
static void draw_steps(struct chart *chart, const struct figure_line *line)
{
    struct chart_glyph glyph = chart_series_glyph(line->series);
    struct figure_point from = { 0, (double)NAN };
    for (size_t i = 0; i < line->points.len; i++) {
        struct figure_point to = line->points.ptr[i];
        if (!isnan(from.y)) {
            chart_line(chart, &(struct chart_line){ from.x, from.y, to.x, from.y, '-',
                                                    glyph.ink, false });
        }
        if (!isnan(from.y) && to.y != from.y) {
            chart_line(chart, &(struct chart_line){ to.x, from.y, to.x, to.y, '|',
                                                    glyph.ink, false });
        }
        if (line->style == LINE_SERIES && !isnan(to.y) && to.y != from.y) {
            chart_mark(chart, to.x, to.y, glyph.mark, glyph.ink);
        }
        from = to;
    }
}

/* A series is drawn with its number. Gaps are bridged. */
static void draw_curve(struct chart *chart, const struct figure_line *line, bool dotted)
{
    bool series = line->style == LINE_SERIES;
    struct chart_glyph glyph = { '.', INK_FAINT };
    if (series) {
        glyph = chart_series_glyph(line->series);
        glyph.mark = chart_curve_mark(line->series);
    }
    const struct figure_point *last = NULL;
    for (size_t i = 0; i < line->points.len; i++) {
        const struct figure_point *to = &line->points.ptr[i];
        if (isnan(to->y)) {
            continue;
        }
        const struct figure_point *from = last != NULL ? last : to;
        chart_line(chart,
                   &(struct chart_line){ from->x, from->y, to->x, to->y, glyph.mark,
                                         glyph.ink, dotted && !series });
        last = to;
    }
    if (series && last != NULL) {
        chart_mark(chart, last->x, last->y, glyph.mark, glyph.ink);
    }
}

/* A band is drawn as its dotted edges. */
static void draw_spread(struct chart *chart, const struct figure_line *line)
{
    bool bars = line->error_bars;
    for (size_t i = bars ? 0 : 1; i < line->spreads.len; i++) {
        const struct figure_spread *spread = &line->spreads.ptr[i];
        for (int side = -1; side <= 1; side += 2) {
            struct figure_point from = bars ? spread->at : spread_end(spread - 1, side);
            struct figure_point to = spread_end(spread, side);
            chart_line(chart, &(struct chart_line){
                                  from.x, from.y, to.x, to.y, bars ? '|' : '.',
                                  chart_series_glyph(line->series).ink, !bars });
        }
    }
}

void chart_print_panel(const struct figure_panel *panel,
                       const struct chart_format *format,
                       struct strbuf *out)
{
    AUTO_CHART struct chart chart = chart_new(
        format->style, panel->x.scale, panel->y.scale, format->width, format->height);
    draw_surface(&chart, panel);
    draw_marks(&chart, panel, format->glyphs);
    for (size_t i = 0; i < panel->lines.len; i++) {
        draw_spread(&chart, panel->lines.ptr[i]);
    }
    for (size_t i = 0; i < panel->lines.len; i++) {
        const struct figure_line *line = panel->lines.ptr[i];
        if (line->style == LINE_GUIDE) { /* it would hide the marks that it connects */
            continue;
        }
        if (line->steps) {
            draw_steps(&chart, line);
        } else {
            draw_curve(&chart, line, panel->lines.len > SOLID_LINES_MAX);
        }
    }
    chart_print(&chart, out);
}
