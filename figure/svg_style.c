/* SPDX-License-Identifier: Apache-2.0 */
/* svg_style.c – the colours, dashes and shapes of marks, lines and bars.
 *
 * The colours are those of Okabe and Ito, which colour-blind readers can tell apart.
 * Elements with different meanings also differ in shape, dash or lightness, so that a
 * figure can be printed in greyscale. */
#include "figure/internal.h"

#define BLUE       "#0072b2"
#define SKY_BLUE   "#56b4e9"
#define VERMILION  "#d55e00"
#define ORANGE     "#e69f00"
#define GREEN      "#009e73"
#define PURPLE     "#cc79a7"
#define BLACK      "#000000"
#define DARK_GREY  "#555555"
#define GREY       "#8c8c8c"
#define LIGHT_GREY "#c4c4c4"
#define PALE_BLUE  "#bcdcf0"
#define WHITE      "#ffffff"

#define INTERVAL_CAP 2.0
/* Smaller marks would consist only of their outline. */
#define OUTLINED_SIZE_MIN 0.35

enum shape {
    SHAPE_CIRCLE,
    SHAPE_SQUARE,
    SHAPE_DIAMOND,
    SHAPE_UP,
    SHAPE_DOWN,
    SHAPE_LEFT,
    SHAPE_RIGHT,
    SHAPE_CROSS,
    SHAPE_STAR
};

/* Corners around the origin, scaled to look as large as a circle of radius 1. */
/* clang-format off */
static const struct polygon {
    size_t len;
    struct figure_point corners[12];
} polygons[] = {
    [SHAPE_SQUARE] = { 4, { { -0.9, -0.9 }, { 0.9, -0.9 }, { 0.9, 0.9 }, { -0.9, 0.9 } } },
    [SHAPE_DIAMOND] = { 4, { { 0, -1.2 }, { 1.2, 0 }, { 0, 1.2 }, { -1.2, 0 } } },
    [SHAPE_UP] = { 3, { { 0, -1.1 }, { 1.1, 0.9 }, { -1.1, 0.9 } } },
    [SHAPE_DOWN] = { 3, { { 0, 1.1 }, { 1.1, -0.9 }, { -1.1, -0.9 } } },
    [SHAPE_LEFT] = { 3, { { -1.1, 0 }, { 0.9, 1.1 }, { 0.9, -1.1 } } },
    [SHAPE_RIGHT] = { 3, { { 1.1, 0 }, { -0.9, 1.1 }, { -0.9, -1.1 } } },
    [SHAPE_CROSS] = { 12, { { 0, -0.35 }, { 0.7, -1.05 }, { 1.05, -0.7 }, { 0.35, 0 },
                            { 1.05, 0.7 }, { 0.7, 1.05 }, { 0, 0.35 }, { -0.7, 1.05 },
                            { -1.05, 0.7 }, { -0.35, 0 }, { -1.05, -0.7 },
                            { -0.7, -1.05 } } },
    [SHAPE_STAR] = { 10, { { 0, -1 }, { 0.25, -0.34 }, { 0.95, -0.31 }, { 0.4, 0.13 },
                           { 0.59, 0.81 }, { 0, 0.42 }, { -0.59, 0.81 }, { -0.4, 0.13 },
                           { -0.95, -0.31 }, { -0.25, -0.34 } } },
};
/* clang-format on */

static const struct marker_style {
    const char *name;
    enum shape shape;
    double radius;
    const char *fill, *stroke;
    double stroke_width;
} marker_styles[MARKER_NR] = {
    [MARKER_DOMINATED] = { "dominated", SHAPE_CIRCLE, 1.6, "#a6a6a6", WHITE, 0.25 },
    [MARKER_STOPPED] = { "stopped", SHAPE_DIAMOND, 1.5, "none", GREY, 0.6 },
    [MARKER_INFEASIBLE] = { "infeasible", SHAPE_SQUARE, 1.7, "none", PURPLE, 0.7 },
    [MARKER_FINISHED] = { "finished", SHAPE_CIRCLE, 1.9, BLUE, WHITE, 0.25 },
    [MARKER_FAILED] = { "failed", SHAPE_CROSS, 1.9, BLACK, "none", 0 },
    [MARKER_ABOVE] = { "above", SHAPE_UP, 1.9, DARK_GREY, "none", 0 },
    [MARKER_BELOW] = { "below", SHAPE_DOWN, 1.9, DARK_GREY, "none", 0 },
    [MARKER_LEFT] = { "left", SHAPE_LEFT, 1.9, DARK_GREY, "none", 0 },
    [MARKER_RIGHT] = { "right", SHAPE_RIGHT, 1.9, DARK_GREY, "none", 0 },
    [MARKER_FRONT] = { "front", SHAPE_DIAMOND, 2.1, VERMILION, BLACK, 0.4 },
    [MARKER_BEST] = { "best", SHAPE_STAR, 4.6, ORANGE, BLACK, 0.5 },
};

/* The lengths of these tables have no common divisor, which gives many combinations. */
static const char *const series_colours[] = { VERMILION, BLUE,  GREEN,   PURPLE,
                                              ORANGE,    BLACK, SKY_BLUE };
static const char *const series_dashes[] = { "none", "4 1.5", "1.2 1.2",
                                             "5 1.2 1.2 1.2" };
static const enum shape series_shapes[] = { SHAPE_CIRCLE, SHAPE_SQUARE, SHAPE_DIAMOND,
                                            SHAPE_UP, SHAPE_DOWN };

static const struct line_look {
    const char *name;
    const char *colour;
    double width;
} line_looks[] = {
    [LINE_FAINT] = { "faint", LIGHT_GREY, 0.45 },
    [LINE_PLAIN] = { "plain", "#86a9c2", 0.6 },
    [LINE_GUIDE] = { "guide", VERMILION, 0.7 },
    [LINE_BEST] = { "best", VERMILION, 1.2 },
    [LINE_SERIES] = { "series", NULL, 1.3 },
};

static const struct {
    const char *name;
    const char *fill, *stroke;
} bar_styles[FILL_NR] = {
    [FILL_STRONG] = { "strong", "#2b8cc4", "none" },
    [FILL_LIGHT] = { "light", PALE_BLUE, "none" },
    [FILL_OPEN] = { "open", WHITE, BLUE },
    [FILL_BAD] = { "bad", "#7a2e00", "none" },
};

/* A path starts at the centre, so that scripts can read the position from it. */
static void
draw_shape(enum shape shape, struct figure_point at, double radius, struct strbuf *out)
{
    if (shape == SHAPE_CIRCLE) {
        strbuf_addf(out, "<circle cx=\"%g\" cy=\"%g\" r=\"%g\"/>\n", svg_round(at.x),
                    svg_round(at.y), svg_round(radius));
        return;
    }
    const struct polygon *polygon = &polygons[shape];
    struct figure_point pen = { 0, 0 };
    strbuf_adds(out, "<path d=\"");
    svg_path_to('M', at, out);
    for (size_t i = 0; i < polygon->len; i++) {
        struct figure_point corner = { svg_round(polygon->corners[i].x * radius),
                                       svg_round(polygon->corners[i].y * radius) };
        svg_path_to(i == 0 ? 'm' : 'l',
                    (struct figure_point){ corner.x - pen.x, corner.y - pen.y }, out);
        pen = corner;
    }
    strbuf_adds(out, "z\"/>\n");
}

void svg_open_markers(enum marker marker,
                      bool on_surface,
                      double size,
                      struct strbuf *out)
{
    struct marker_style style = marker_styles[marker];
    if (on_surface && marker != MARKER_BEST) { /* visible on every colour */
        style.fill = marker == MARKER_FAILED ? BLACK : WHITE;
        style.stroke = marker == MARKER_FAILED ? WHITE : BLACK;
        style.stroke_width = size < OUTLINED_SIZE_MIN ? 0 : 0.4;
    }
    strbuf_addf(
        out, "<g class=\"marks %s\" fill=\"%s\" stroke=\"%s\" stroke-width=\"%g\">\n",
        style.name, style.fill, style.stroke, style.stroke_width);
}

void svg_marker(enum marker marker,
                struct figure_point at,
                double size,
                struct strbuf *out)
{
    const struct marker_style *style = &marker_styles[marker];
    draw_shape(style->shape, at, style->radius * size, out);
}

static const char *line_colour(const struct figure_line *line)
{
    return line->style == LINE_SERIES
               ? series_colours[line->series % ARRAY_LEN(series_colours)]
               : line_looks[line->style].colour;
}

void svg_open_line(const struct figure_line *line, struct strbuf *out)
{
    const struct line_look *look = &line_looks[line->style];
    size_t dash = line->style == LINE_SERIES ? line->series : 0;
    strbuf_addf(out,
                "<g class=\"line %s\" fill=\"none\" stroke=\"%s\" stroke-width=\"%g\" "
                "stroke-dasharray=\"%s\">\n",
                look->name, line_colour(line), look->width,
                series_dashes[dash % ARRAY_LEN(series_dashes)]);
}

void svg_line_marker(const struct figure_line *line,
                     struct figure_point at,
                     struct strbuf *out)
{
    bool series = line->style == LINE_SERIES;
    strbuf_addf(out, "<g fill=\"%s\" stroke=\"none\">\n", line_colour(line));
    draw_shape(series_shapes[series ? line->series % ARRAY_LEN(series_shapes) : 0], at,
               series ? 2.1 : 1.2, out);
    strbuf_adds(out, "</g>\n");
}

void svg_spread(const struct figure_line *line, const char *path, struct strbuf *out)
{
    strbuf_addf(out, "<path %s=\"%s\" d=\"%s\"/>\n",
                line->error_bars
                    ? "class=\"error-bars\" fill=\"none\" stroke-width=\"0.7\" stroke"
                    : "class=\"band\" fill-opacity=\"0.18\" fill",
                line_colour(line), path);
}

void svg_open_bars(enum fill fill, struct strbuf *out)
{
    strbuf_addf(
        out, "<g class=\"bars %s\" fill=\"%s\" stroke=\"%s\" stroke-width=\"0.5\">\n",
        bar_styles[fill].name, bar_styles[fill].fill, bar_styles[fill].stroke);
}

void svg_interval(double y, double left, double right, struct strbuf *out)
{
    strbuf_adds(out, "<path class=\"interval\" " SVG_AXIS_STROKE " d=\"");
    svg_path_to('M', (struct figure_point){ left, y }, out);
    svg_path_to('L', (struct figure_point){ right, y }, out);
    svg_path_to('M', (struct figure_point){ left, y - INTERVAL_CAP }, out);
    svg_path_to('L', (struct figure_point){ left, y + INTERVAL_CAP }, out);
    svg_path_to('M', (struct figure_point){ right, y - INTERVAL_CAP }, out);
    svg_path_to('L', (struct figure_point){ right, y + INTERVAL_CAP }, out);
    strbuf_adds(out, "\"/>\n");
}
