/* SPDX-License-Identifier: Apache-2.0 */
/* svg_data.c – draws the bars, lines and marks of a panel.
 *
 * Points that would be indistinguishable in print are drawn once, so the size of the
 * output is bounded by the area of the panel. Lines are clipped here rather than by a
 * clip path, which keeps every coordinate on the page. */
#include "figure/internal.h"

#include <math.h>

#include "base/minmax.h"

/* From the frame to the centre of a mark at its edge. */
#define EDGE_INSET 4.0
/* Above this number of marks in a panel, they shrink and may be merged. */
#define SPARSE_MARKS_MAX 150
#define MARK_SIZE_MIN    0.45
/* Crowded marks of one kind within a square of this size are drawn once. */
#define MERGE_DISTANCE 1.0
/* A line skips points that are nearer than this to the previous one. */
#define LINE_RESOLUTION 0.2
/* Keeps very short bars visible. */
#define BAR_WIDTH_MIN 0.4
#define ERROR_BAR_CAP 2.0

/* Only y may lie outside the frame. */
static struct figure_point to_page(const struct frame *frame, struct figure_point at)
{
    double x = clamp_f64(frame_x(frame, at.x), frame->left, frame->left + frame->width);
    return (struct figure_point){ x, frame_y(frame, at.y) };
}

static bool is_within(const struct frame *frame, struct figure_point at)
{
    return at.y >= frame->top && at.y <= frame->top + frame->height;
}

/* ---- bars ---- */

static void
draw_bar(const struct frame *frame, const struct figure_bar *bar, struct strbuf *out)
{
    struct figure_point from = to_page(frame, bar->from);
    struct figure_point to = to_page(frame, bar->to);
    svg_rect((struct svg_rect){ MIN_OF(from.x, to.x), MIN_OF(from.y, to.y),
                                MAX_OF(fabs(to.x - from.x), BAR_WIDTH_MIN),
                                fabs(to.y - from.y) },
             "", out);
}

static void draw_bars(const struct frame *frame, enum fill fill, struct strbuf *out)
{
    bool open = false;
    for (size_t i = 0; i < frame->panel->bars.len; i++) {
        const struct figure_bar *bar = &frame->panel->bars.ptr[i];
        if (bar->fill != fill) {
            continue;
        }
        if (!open) {
            svg_open_bars(fill, out);
            open = true;
        }
        draw_bar(frame, bar, out);
    }
    strbuf_adds(out, open ? "</g>\n" : "");
}

/* ---- lines ---- */

struct pen {
    const struct frame *frame;
    struct figure_point at; /* on the page, but possibly above or below the frame */
    bool down;              /* the path data ends at `at` */
    struct strbuf *path;
};

/* The point where the segment from `from` to `to` enters the frame. */
static struct figure_point
clip(const struct frame *frame, struct figure_point from, struct figure_point to)
{
    double y = clamp_f64(from.y, frame->top, frame->top + frame->height);
    double part = y == from.y ? 0 : (y - from.y) / (to.y - from.y);
    return (struct figure_point){ from.x + part * (to.x - from.x), y };
}

static void pen_line_to(struct pen *pen, struct figure_point to)
{
    const struct frame *frame = pen->frame;
    struct figure_point from = pen->at;
    bool visible = MAX_OF(from.y, to.y) >= frame->top
                   && MIN_OF(from.y, to.y) <= frame->top + frame->height;
    if (visible && !pen->down) {
        svg_path_to('M', clip(frame, from, to), pen->path);
    }
    if (visible) {
        svg_path_to('L', clip(frame, to, from), pen->path);
    }
    pen->at = to;
    pen->down = is_within(frame, to);
}

static bool has_value(const struct figure_line *line, size_t i)
{
    return i < line->points.len && !isnan(line->points.ptr[i].y);
}

static void trace_line(const struct frame *frame,
                       const struct figure_line *line,
                       struct strbuf *path)
{
    struct pen pen = { .frame = frame, .path = path };
    for (size_t i = 0; i < line->points.len; i++) {
        if (!has_value(line, i)) {
            continue;
        }
        struct figure_point to = to_page(frame, line->points.ptr[i]);
        if (i == 0 || !has_value(line, i - 1)) {
            pen.at = to;
            pen.down = false;
            continue;
        }
        bool flat = line->steps && to.y == pen.at.y;
        bool near = hypot(to.x - pen.at.x, to.y - pen.at.y) < LINE_RESOLUTION;
        if ((flat || near) && has_value(line, i + 1)) {
            continue;
        }
        if (line->steps && !flat) {
            pen_line_to(&pen, (struct figure_point){ to.x, pen.at.y });
        }
        pen_line_to(&pen, to);
    }
}

static void draw_line_markers(const struct frame *frame,
                              const struct figure_line *line,
                              struct strbuf *out)
{
    size_t end = line->points.len;
    while (end > 0 && !has_value(line, end - 1)) {
        end--;
    }
    for (size_t i = 0; i < end; i++) {
        bool alone = (i == 0 || !has_value(line, i - 1)) && !has_value(line, i + 1);
        bool last = i + 1 == end && line->style == LINE_SERIES;
        struct figure_point at = to_page(frame, line->points.ptr[i]);
        if (has_value(line, i) && (alone || last || line->error_bars)
            && is_within(frame, at)) {
            svg_line_marker(line, at, out);
        }
    }
}

static void
draw_lines(const struct frame *frame, enum line_style style, struct strbuf *out)
{
    for (size_t i = 0; i < frame->panel->lines.len; i++) {
        const struct figure_line *line = frame->panel->lines.ptr[i];
        if (line->style != style) {
            continue;
        }
        AUTO_STRBUF struct strbuf path = STRBUF_INIT(SIZE_MAX / 2);
        trace_line(frame, line, &path);
        svg_open_line(line, out);
        if (path.len > 0) {
            strbuf_addf(out, "<path d=\"%s\"/>\n", strbuf_cstr(&path));
        }
        draw_line_markers(frame, line, out);
        strbuf_adds(out, "</g>\n");
    }
}

static void trace_error_bar(const struct frame *frame,
                            const struct figure_spread *spread,
                            struct strbuf *path)
{
    svg_path_to('M', to_page(frame, spread_end(spread, -1)), path);
    svg_path_to('L', to_page(frame, spread_end(spread, 1)), path);
    for (int side = -1; side <= 1; side += 2) {
        struct figure_point end = to_page(frame, spread_end(spread, side));
        svg_path_to('M', (struct figure_point){ end.x - ERROR_BAR_CAP, end.y }, path);
        svg_path_to('L', (struct figure_point){ end.x + ERROR_BAR_CAP, end.y }, path);
    }
}

static void draw_spread(const struct frame *frame,
                        const struct figure_line *line,
                        struct strbuf *out)
{
    AUTO_STRBUF struct strbuf path = STRBUF_INIT(SIZE_MAX / 2);
    const struct figure_spread *all = line->spreads.ptr;
    size_t len = line->spreads.len;
    for (size_t i = 0; line->error_bars && i < len; i++) {
        trace_error_bar(frame, &all[i], &path);
    }
    for (size_t i = 0; !line->error_bars && i < 2 * len; i++) {
        struct figure_point at =
            i < len ? spread_end(&all[i], -1) : spread_end(&all[2 * len - 1 - i], 1);
        svg_path_to(i == 0 ? 'M' : 'L', to_page(frame, at), &path);
    }
    if (len > 0) {
        svg_spread(line, strbuf_cstr(&path), out);
    }
}

/* ---- marks ---- */

static double keep_inside(double position, double value, double start, double length)
{
    double inset = isinf(value) ? EDGE_INSET : 0;
    return clamp_f64(position, start + inset, start + length - inset);
}

static struct figure_point mark_position(const struct frame *frame,
                                         struct figure_point at)
{
    struct figure_point page = to_page(frame, at);
    return (
        struct figure_point){ keep_inside(page.x, at.x, frame->left, frame->width),
                              keep_inside(page.y, at.y, frame->top, frame->height) };
}

static double mark_size(const struct figure_panel *panel, enum marker marker)
{
    size_t crowd = 0;
    for (size_t i = 0; i < panel->marks.len; i++) {
        enum marker other = panel->marks.ptr[i].marker;
        /* Highlights shrink only if there are many of them. */
        crowd += marker < MARKER_FRONT || other == marker ? 1 : 0;
    }
    double size = pow((double)SPARSE_MARKS_MAX / (double)(crowd + 1), 0.25);
    size = clamp_f64(size, MARK_SIZE_MIN, 1);
    /* Marks must not hide the colours beneath them. */
    return panel->surface.title != NULL && marker != MARKER_BEST ? 0.75 * size * size
                                                                 : size;
}

static void
draw_marks(const struct frame *frame, enum marker marker, struct strbuf *out)
{
    const struct figure_panel *panel = frame->panel;
    size_t columns = (size_t)(frame->width / MERGE_DISTANCE) + 2;
    size_t rows = (size_t)(frame->height / MERGE_DISTANCE) + 2;
    AUTO_FREE bool *taken = mem_alloc_array(columns * rows, sizeof *taken);
    double size = mark_size(panel, marker);
    bool open = false;
    for (size_t i = 0; i < panel->marks.len; i++) {
        if (panel->marks.ptr[i].marker != marker) {
            continue;
        }
        struct figure_point at = mark_position(frame, panel->marks.ptr[i].at);
        size_t cell = (size_t)((at.y - frame->top) / MERGE_DISTANCE) * columns
                      + (size_t)((at.x - frame->left) / MERGE_DISTANCE);
        if (!open) {
            svg_open_markers(marker, panel->surface.title != NULL, size, out);
            open = true;
        }
        if (!taken[cell] || panel->marks.len <= SPARSE_MARKS_MAX) {
            svg_marker(marker, at, size, out);
        }
        taken[cell] = true;
    }
    strbuf_adds(out, open ? "</g>\n" : "");
}

void svg_data(const struct frame *frame, struct strbuf *out)
{
    static const enum fill fills[] = { FILL_LIGHT, FILL_OPEN, FILL_STRONG, FILL_BAD };
    for (size_t i = 0; i < ARRAY_LEN(fills); i++) {
        draw_bars(frame, fills[i], out);
    }
    for (size_t i = 0; i < frame->panel->intervals.len; i++) {
        const struct figure_interval *interval = &frame->panel->intervals.ptr[i];
        svg_interval(frame_y(frame, interval->y), frame_x(frame, interval->low),
                     frame_x(frame, interval->high), out);
    }
    for (size_t i = 0; i < frame->panel->lines.len; i++) {
        draw_spread(frame, frame->panel->lines.ptr[i], out);
    }
    draw_lines(frame, LINE_FAINT, out);
    draw_lines(frame, LINE_PLAIN, out);
    for (int marker = 0; marker < MARKER_FRONT; marker++) {
        draw_marks(frame, (enum marker)marker, out);
    }
    draw_lines(frame, LINE_GUIDE, out);
    draw_lines(frame, LINE_BEST, out);
    draw_lines(frame, LINE_SERIES, out);
    draw_marks(frame, MARKER_FRONT, out);
    draw_marks(frame, MARKER_BEST, out);
}
