/* SPDX-License-Identifier: Apache-2.0 */
/* figure.c – builds and frees the description of a plot. */
#include "figure/figure.h"

#include <math.h>
#include <stdarg.h>

static void line_destroy(struct figure_line *line)
{
    vec_fini(&line->points);
    vec_fini(&line->spreads);
    mem_free(line);
}

static void panel_destroy(struct figure_panel *panel)
{
    vec_fini(&panel->surface.samples);
    vec_fini(&panel->bars);
    vec_fini(&panel->intervals);
    vec_fini(&panel->row_texts);
    vec_destroy_all(&panel->lines, line_destroy);
    vec_fini(&panel->marks);
    mem_free(panel);
}

void figure_fini(struct figure *figure)
{
    vec_destroy_all(&figure->panels, panel_destroy);
    vec_fini(&figure->notes);
    vec_destroy_all(&figure->owned, mem_free);
}

PRINTF_LIKE(2, 0)
static const char *format_text(struct figure *figure, const char *fmt, va_list args)
{
    struct strbuf buffer = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addv(&buffer, fmt, args);
    char *text = strbuf_take(&buffer);
    vec_push(&figure->owned, text);
    return text;
}

const char *figure_text(struct figure *figure, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    const char *text = format_text(figure, fmt, args);
    va_end(args);
    return text;
}

void figure_note(struct figure *figure, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    const char *text = format_text(figure, fmt, args);
    va_end(args);
    vec_push(&figure->notes, text);
}

const char **figure_items(struct figure *figure, size_t len)
{
    void *items = mem_alloc_array(len, sizeof(const char *));
    vec_push(&figure->owned, items);
    return items;
}

struct figure_panel *
figure_add_panel(struct figure *figure, struct figure_axis x, struct figure_axis y)
{
    struct figure_panel *panel = mem_alloc(sizeof *panel);
    panel->x = x;
    panel->y = y;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression) */
    vec_push(&figure->panels, panel);
    return panel;
}

struct figure_line *
panel_add_line(struct figure_panel *panel, enum line_style style, const char *label)
{
    struct figure_line *line = mem_alloc(sizeof *line);
    line->style = style;
    line->label = label;
    line->trial = FIGURE_NO_TRIAL;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression) */
    vec_push(&panel->lines, line);
    return line;
}

void line_add_point(struct figure_line *line, double x, double y)
{
    vec_push(&line->points, ((struct figure_point){ x, y }));
}

/* -1 below the scale, 1 above it, otherwise 0. */
static int side_of(const struct scale *scale, double value)
{
    return isinf(value) ? 0 : (value > scale->high) - (value < scale->low);
}

bool panel_add_mark(struct figure_panel *panel, double x, double y, enum marker marker)
{
    if (isnan(x) || isnan(y)) {
        return false;
    }
    struct figure_mark mark = { { x, y }, marker, { x, y }, FIGURE_NO_TRIAL };
    int x_side = side_of(&panel->x.scale, x);
    int y_side = side_of(&panel->y.scale, y);
    if (x_side != 0) {
        mark.at.x = x_side * (double)INFINITY;
        mark.marker = x_side > 0 ? MARKER_RIGHT : MARKER_LEFT;
    }
    if (y_side != 0) {
        mark.at.y = y_side * (double)INFINITY;
        mark.marker = y_side > 0 ? MARKER_ABOVE : MARKER_BELOW;
    }
    vec_push(&panel->marks, mark);
    return true;
}

void panel_add_trial(struct figure_panel *panel,
                     struct figure_point at,
                     enum marker marker,
                     int64_t trial)
{
    if (panel_add_mark(panel, at.x, at.y, marker)) {
        panel->marks.ptr[panel->marks.len - 1].trial = trial;
    }
}

bool panel_is_empty(const struct figure_panel *panel)
{
    size_t points = 0;
    for (size_t i = 0; i < panel->lines.len; i++) {
        for (size_t k = 0; k < panel->lines.ptr[i]->points.len; k++) {
            points += isnan(panel->lines.ptr[i]->points.ptr[k].y) ? 0 : 1;
        }
    }
    return points + panel->marks.len + panel->bars.len + panel->row_texts.len == 0;
}

bool figure_has_marker(const struct figure *figure, enum marker marker)
{
    for (size_t p = 0; p < figure->panels.len; p++) {
        const struct figure_panel *panel = figure->panels.ptr[p];
        for (size_t i = 0; i < panel->marks.len; i++) {
            if (panel->marks.ptr[i].marker == marker) {
                return true;
            }
        }
    }
    return false;
}
