/* SPDX-License-Identifier: Apache-2.0 */
/* svg_internal.h – the parts of the SVG renderer. Lengths are in points. */
#ifndef FIGURE_SVG_INTERNAL_H
#define FIGURE_SVG_INTERNAL_H

#include "base/strbuf.h"
#include "figure/figure.h"
#include "figure/frame.h"
#include "figure/label.h"
#include "figure/levels.h"
#include "figure/ticks.h"

#define SVG_FONT_SIZE       8.0
#define SVG_TITLE_FONT_SIZE 9.0
#define SVG_TICK_LENGTH     3.0
/* From an axis to its tick labels. */
#define SVG_LABEL_OFFSET 5.0
/* From the middle of a digit to its baseline, relative to the font size. */
#define SVG_BASELINE_SHIFT 0.35

#define SVG_AXIS_STROKE "fill=\"none\" stroke=\"#000000\" stroke-width=\"0.6\""
#define SVG_MUTED_FILL  "fill=\"#555555\""

struct svg_rect {
    double left, top, width, height;
};

/* ---- svg_elements.c ---- */

/* Rounds a coordinate for printing with %g. */
double svg_round(double length);
/* Appends character data that is well-formed for any bytes. */
void svg_escape(const char *text, struct strbuf *out);
/* Appends a command and its point to path data. */
void svg_path_to(char command, struct figure_point at, struct strbuf *out);
void svg_rect(struct svg_rect rect, const char *attributes, struct strbuf *out);

enum svg_anchor {
    SVG_START,
    SVG_MIDDLE,
    SVG_END
};

/* The position of a block of text. `at` is vertically in the middle of the block. */
struct svg_place {
    struct figure_point at;
    enum svg_anchor anchor;
    int rotation; /* around `at`, in degrees clockwise */
};

void svg_label(const struct label *label, struct svg_place place, struct strbuf *out);
void svg_tick_label(const struct tick_label *label,
                    struct svg_place place,
                    struct strbuf *out);

/* ---- svg_style.c ---- */

/* Each opens a group with the presentation attributes of its elements. */
void svg_open_markers(enum marker marker,
                      bool on_surface,
                      double size,
                      struct strbuf *out);
void svg_open_line(const struct figure_line *line, struct strbuf *out);
void svg_open_bars(enum fill fill, struct strbuf *out);

/* `size` is relative to the normal size, also above. */
void svg_marker(enum marker marker,
                struct figure_point at,
                double size,
                struct strbuf *out);
/* The marker at the end of a line, or at a point without neighbours. */
void svg_line_marker(const struct figure_line *line,
                     struct figure_point at,
                     struct strbuf *out);
void svg_interval(double y, double left, double right, struct strbuf *out);

/* ---- svg_axes.c ---- */

/* The space that labels and titles take around a frame. */
double svg_y_axis_width(const struct frame *frame, bool titled);
double svg_row_texts_width(const struct figure_panel *panel);
/* The height that a panel needs for its items, or else `usual`. */
double svg_frame_height(const struct figure_panel *panel, double usual);

/* The title starts at `left`. */
void svg_y_axis(const struct frame *frame,
                bool titled,
                double left,
                struct strbuf *out);
/* Labels stay between `left` and `right`. Returns the height of the axis. */
double
svg_x_axis(const struct frame *frame, double left, double right, struct strbuf *out);
void svg_grid(const struct frame *frame, struct strbuf *out);
void svg_row_texts(const struct frame *frame, struct strbuf *out);

/* ---- svg_data.c ---- */

void svg_data(const struct frame *frame, struct strbuf *out);

/* ---- svg_surface.c ---- */

/* These do nothing, or return 0, if the surface has no values. */
void svg_surface(const struct frame *frame, struct strbuf *out);
double svg_colour_bar_width(const struct frame *frame);
void svg_colour_bar(const struct frame *frame, struct strbuf *out);

/* ---- svg_legend.c ---- */

/* Uses the width and top of `area`, and returns the height of the legend. */
double
svg_legend(const struct figure *figure, struct svg_rect area, struct strbuf *out);

#endif
