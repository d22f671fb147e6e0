/* SPDX-License-Identifier: Apache-2.0 */
/* svg_axes.c – draws axes with their ticks, labels and titles.
 *
 * Labels never overlap. Numbers get fewer ticks if necessary. Names are wrapped,
 * slanted or shortened, and of very many names only every n-th is shown. */
#include "figure/internal.h"

#include <math.h>

#include "base/minmax.h"

#define MINOR_TICK_LENGTH 1.7
#define X_TICK_SPACING    22.0
#define Y_TICK_SPACING    17.0
/* With fewer, the rounding of the step may leave a single tick. */
#define TICKS_WANTED_MIN 4
/* The least space between two labels, and between labels and a title. */
#define GAP         4.0
#define TITLE_LINES 2

/* Widths of names: on the y axis of a bar chart, on other y axes, and slanted. */
#define ROW_NAME_WIDTH     96.0
#define Y_NAME_WIDTH       60.0
#define SLANTED_NAME_WIDTH 84.0
/* The sine and cosine of 45 degrees. */
#define SLANT 0.7072

#define ROW_HEIGHT       14.0
#define LANE_HEIGHT      6.0
#define ROWS_HEIGHT_MIN  28.0
#define FRAME_HEIGHT_MAX 420.0
#define ROW_TEXT_WIDTH   72.0

static double line_height(void)
{
    return label_line_height(SVG_FONT_SIZE);
}

static double widest_item(const struct scale *scale)
{
    double width = 0;
    for (size_t i = 0; i < scale->items_len; i++) {
        width = MAX_OF(width, label_width(scale->items[i], SVG_FONT_SIZE));
    }
    return width;
}

/* Major ticks for every n-th item, so that they are at least `spacing` apart. */
static void choose_items(struct ticks *ticks,
                         const struct scale *scale,
                         double length,
                         double spacing)
{
    double items = (double)scale->items_len;
    size_t every = (size_t)MAX_OF(ceil(spacing * items / length - 1e-6),
                                  ceil(items / SCALE_TICKS_MAX));
    ticks->len = 0;
    ticks->minor_len = 0;
    for (size_t i = 0; i < scale->items_len; i++) {
        if (i % every == 0) {
            ticks->values[ticks->len++] = (double)i;
        } else if (scale->items_len <= TICKS_MINOR_MAX) {
            ticks->minor[ticks->minor_len++] = (double)i;
        }
    }
}

static struct label
item_label(const struct scale *scale, double tick, double width, size_t lines_max)
{
    struct label_names names = { scale->items, scale->items_len, SVG_FONT_SIZE, width,
                                 lines_max };
    return label_wrap_among(&names, (size_t)tick);
}

static size_t ticks_wanted(double length, double spacing)
{
    return (size_t)clamp_f64(length / spacing, TICKS_WANTED_MIN, 8);
}

static void draw_tick(const struct frame *frame,
                      bool horizontal,
                      double value,
                      double length,
                      struct strbuf *out)
{
    double bottom = frame->top + frame->height;
    struct figure_point at = { horizontal ? frame_x(frame, value) : frame->left,
                               horizontal ? bottom : frame_y(frame, value) };
    svg_path_to('M', at, out);
    strbuf_addf(out, horizontal ? "v%g" : "h-%g", length);
}

static void draw_ticks(const struct frame *frame,
                       bool horizontal,
                       const struct ticks *ticks,
                       struct strbuf *out)
{
    if (ticks->len > 0) {
        strbuf_adds(out, "<path class=\"ticks\" " SVG_AXIS_STROKE " d=\"");
        for (size_t i = 0; i < ticks->len; i++) {
            draw_tick(frame, horizontal, ticks->values[i], SVG_TICK_LENGTH, out);
        }
        strbuf_adds(out, "\"/>\n");
    }
    if (ticks->minor_len > 0) {
        strbuf_adds(out, "<path class=\"minor ticks\" fill=\"none\" stroke=\"#000000\" "
                         "stroke-width=\"0.4\" d=\"");
        for (size_t i = 0; i < ticks->minor_len; i++) {
            draw_tick(frame, horizontal, ticks->minor[i], MINOR_TICK_LENGTH, out);
        }
        strbuf_adds(out, "\"/>\n");
    }
}

/* ---- the y axis ---- */

static double y_name_width(const struct figure_panel *panel)
{
    return panel->lanes > 0 ? ROW_NAME_WIDTH : Y_NAME_WIDTH;
}

double svg_frame_height(const struct figure_panel *panel, double usual)
{
    const struct scale *scale = &panel->y.scale;
    if (scale->items == NULL) {
        return usual;
    }
    double lines = widest_item(scale) > y_name_width(panel) ? 2 : 1;
    double row = lines * line_height() + 1;
    if (panel->lanes > 0) {
        row = MAX_OF(row + ROW_HEIGHT - line_height() - 1,
                     MIN_OF((double)panel->lanes * LANE_HEIGHT, usual));
    }
    return clamp_f64(row * (double)scale->items_len,
                     panel->lanes > 0 ? ROWS_HEIGHT_MIN : usual, FRAME_HEIGHT_MAX);
}

static void choose_y_ticks(struct ticks *ticks, const struct frame *frame)
{
    if (frame->y.items != NULL) {
        choose_items(ticks, &frame->y, frame->height, line_height());
    } else {
        ticks_choose(ticks, &frame->y, ticks_wanted(frame->height, Y_TICK_SPACING));
    }
}

static struct label y_name(const struct frame *frame, double tick)
{
    double row = frame->height / (double)frame->y.items_len;
    return item_label(&frame->y, tick, y_name_width(frame->panel),
                      row >= 2 * line_height() ? 2 : 1);
}

static struct label y_title(const struct frame *frame)
{
    return label_wrap(frame->panel->y.title, SVG_TITLE_FONT_SIZE, frame->height,
                      TITLE_LINES);
}

double svg_y_axis_width(const struct frame *frame, bool titled)
{
    struct ticks ticks;
    choose_y_ticks(&ticks, frame);
    double width = 0;
    for (size_t i = 0; i < ticks.len; i++) {
        if (frame->y.items != NULL) {
            AUTO_LABEL struct label name = y_name(frame, ticks.values[i]);
            width = MAX_OF(width, name.width);
        } else {
            width = MAX_OF(width, tick_label_width(&ticks.labels[i], SVG_FONT_SIZE));
        }
    }
    AUTO_LABEL struct label title = y_title(frame);
    titled = titled && title.lines.len > 0;
    return SVG_LABEL_OFFSET + width + (titled ? label_height(&title) + GAP / 2 : 0);
}

void svg_y_axis(const struct frame *frame, bool titled, double left, struct strbuf *out)
{
    struct ticks ticks;
    choose_y_ticks(&ticks, frame);
    strbuf_adds(out, "<g class=\"axis y\">\n");
    draw_ticks(frame, false, &ticks, out);
    for (size_t i = 0; i < ticks.len; i++) {
        struct svg_place place = { { frame->left - SVG_LABEL_OFFSET,
                                     frame_y(frame, ticks.values[i]) },
                                   SVG_END,
                                   0 };
        if (frame->y.items != NULL) {
            AUTO_LABEL struct label name = y_name(frame, ticks.values[i]);
            svg_label(&name, place, out);
        } else {
            svg_tick_label(&ticks.labels[i], place, out);
        }
    }
    strbuf_adds(out, "</g>\n");
    if (titled) {
        AUTO_LABEL struct label title = y_title(frame);
        struct figure_point at = { left + label_height(&title) / 2,
                                   frame->top + frame->height / 2 };
        svg_label(&title, (struct svg_place){ at, SVG_MIDDLE, -90 }, out);
    }
}

/* ---- the x axis ---- */

struct x_axis {
    const struct frame *frame;
    double left, right; /* bounds for the labels */
    double top;         /* of the labels */
    struct ticks ticks;
};

static double number_width(const struct x_axis *axis, size_t tick)
{
    return tick_label_width(&axis->ticks.labels[tick], SVG_FONT_SIZE);
}

/* A label moves away from its tick rather than cross the bounds. */
static double centre_within(const struct x_axis *axis, double centre, double width)
{
    return clamp_f64(centre, axis->left + width / 2, axis->right - width / 2);
}

static double number_centre(const struct x_axis *axis, size_t tick)
{
    return centre_within(axis, frame_x(axis->frame, axis->ticks.values[tick]),
                         number_width(axis, tick));
}

static bool numbers_fit(const struct x_axis *axis, size_t every)
{
    for (size_t i = every; i < axis->ticks.len; i += every) {
        double needed = (number_width(axis, i - every) + number_width(axis, i)) / 2;
        if (number_centre(axis, i) - number_centre(axis, i - every) < needed + GAP) {
            return false;
        }
    }
    return true;
}

static void choose_x_numbers(struct x_axis *axis)
{
    size_t wanted = ticks_wanted(axis->frame->width, X_TICK_SPACING);
    do {
        ticks_choose(&axis->ticks, &axis->frame->x, wanted--);
    } while (wanted >= TICKS_WANTED_MIN && !numbers_fit(axis, 1));
}

/* These three return the height of the labels. */
static double draw_numbers(struct x_axis *axis, struct strbuf *out)
{
    choose_x_numbers(axis);
    size_t every = 1;
    while (!numbers_fit(axis, every)) {
        every++;
    }
    for (size_t i = 0; i < axis->ticks.len; i += every) {
        struct figure_point at = { number_centre(axis, i),
                                   axis->top + line_height() / 2 };
        svg_tick_label(&axis->ticks.labels[i], (struct svg_place){ at, SVG_MIDDLE, 0 },
                       out);
    }
    return line_height();
}

static double draw_level_names(struct x_axis *axis, double width, struct strbuf *out)
{
    const struct frame *frame = axis->frame;
    choose_items(&axis->ticks, &frame->x, frame->width, width);
    for (size_t i = 0; i < axis->ticks.len; i++) {
        double tick = axis->ticks.values[i];
        AUTO_LABEL struct label name = item_label(&frame->x, tick, width, 1);
        struct figure_point at = { frame_x(frame, tick),
                                   axis->top + line_height() / 2 };
        svg_label(&name, (struct svg_place){ at, SVG_MIDDLE, 0 }, out);
    }
    return line_height();
}

static double draw_slanted_names(struct x_axis *axis, struct strbuf *out)
{
    const struct frame *frame = axis->frame;
    double overhang = line_height() / 2 * SLANT;
    double widest = 0;
    choose_items(&axis->ticks, &frame->x, frame->width, SVG_FONT_SIZE * 1.1 / SLANT);
    for (size_t i = 0; i < axis->ticks.len; i++) {
        double tick = axis->ticks.values[i];
        struct figure_point at = { frame_x(frame, tick), axis->top + overhang };
        double space = (at.x - overhang - axis->left) / SLANT;
        AUTO_LABEL struct label name =
            item_label(&frame->x, tick, MIN_OF(space, SLANTED_NAME_WIDTH), 1);
        svg_label(&name, (struct svg_place){ at, SVG_END, -45 }, out);
        widest = MAX_OF(widest, name.width);
    }
    return widest * SLANT + 2 * overhang;
}

static double draw_x_labels(struct x_axis *axis, struct strbuf *out)
{
    const struct scale *scale = &axis->frame->x;
    if (scale->items == NULL) {
        return draw_numbers(axis, out);
    }
    double needed = widest_item(scale) + GAP;
    return needed * (double)scale->items_len <= axis->frame->width
               ? draw_level_names(axis, needed, out)
               : draw_slanted_names(axis, out);
}

double
svg_x_axis(const struct frame *frame, double left, double right, struct strbuf *out)
{
    struct x_axis axis = { .frame = frame,
                           .left = left,
                           .right = right,
                           .top = frame->top + frame->height + SVG_LABEL_OFFSET };
    strbuf_adds(out, "<g class=\"axis x\">\n");
    double height = draw_x_labels(&axis, out) + GAP / 2;
    draw_ticks(frame, true, &axis.ticks, out);
    strbuf_adds(out, "</g>\n");
    AUTO_LABEL struct label title = label_wrap(
        frame->panel->x.title, SVG_TITLE_FONT_SIZE, right - left - GAP, TITLE_LINES);
    struct figure_point at = {
        centre_within(&axis, frame->left + frame->width / 2, title.width),
        axis.top + height + label_height(&title) / 2,
    };
    svg_label(&title, (struct svg_place){ at, SVG_MIDDLE, 0 }, out);
    return SVG_LABEL_OFFSET + height + label_height(&title);
}

/* ---- inside and beside the frame ---- */

void svg_grid(const struct frame *frame, struct strbuf *out)
{
    struct ticks ticks;
    if (frame->y.items != NULL || frame->panel->surface.title != NULL) {
        return;
    }
    choose_y_ticks(&ticks, frame);
    strbuf_adds(out, "<path class=\"grid\" fill=\"none\" stroke=\"#e8e8e8\" "
                     "stroke-width=\"0.4\" d=\"");
    for (size_t i = 0; i < ticks.len; i++) {
        struct figure_point at = { frame->left, frame_y(frame, ticks.values[i]) };
        svg_path_to('M', at, out);
        strbuf_addf(out, "h%g", svg_round(frame->width));
    }
    strbuf_adds(out, "\"/>\n");
}

double svg_row_texts_width(const struct figure_panel *panel)
{
    double width = 0;
    for (size_t i = 0; i < panel->row_texts.len; i++) {
        const struct figure_row_text *row = &panel->row_texts.ptr[i];
        AUTO_LABEL struct label text =
            label_wrap(row->text, SVG_FONT_SIZE, ROW_TEXT_WIDTH, 1);
        width = row->inside ? width : MAX_OF(width, GAP + text.width);
    }
    return width;
}

void svg_row_texts(const struct frame *frame, struct strbuf *out)
{
    double last_y = -(double)INFINITY;
    for (size_t i = 0; i < frame->panel->row_texts.len; i++) {
        const struct figure_row_text *row = &frame->panel->row_texts.ptr[i];
        struct figure_point at = { frame->left + GAP + (row->inside ? 0 : frame->width),
                                   frame_y(frame, row->y) };
        if (at.y - last_y < line_height()) {
            continue;
        }
        AUTO_LABEL struct label text =
            label_wrap(row->text, SVG_FONT_SIZE,
                       row->inside ? frame->width - 2 * GAP : ROW_TEXT_WIDTH, 1);
        strbuf_addf(out, "<g class=\"row-text\"%s>\n",
                    row->inside ? " " SVG_MUTED_FILL : "");
        svg_label(&text, (struct svg_place){ at, SVG_START, 0 }, out);
        strbuf_adds(out, "</g>\n");
        last_y = at.y;
    }
}
