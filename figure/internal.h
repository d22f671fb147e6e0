/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of figure/ use. */
#ifndef FIGURE_INTERNAL_H
#define FIGURE_INTERNAL_H

#include "base/base.h"
#include "figure/figure.h"

/* ---- frame.c: maps the data coordinates of a panel to a rectangle on the page.
 *
 * Page coordinates are in points, from the upper left corner. */

struct frame {
    const struct figure_panel *panel;
    struct scale x, y; /* those of the panel, with a margin around the data */
    double left, top, width, height;
};

/* The caller sets the rectangle. */
struct frame frame_of(const struct figure_panel *panel);

/* As scale_at, but finite for every value except NaN, even if far beyond the scale. */
double frame_fraction(const struct scale *scale, double value);

double frame_x(const struct frame *frame, double value);
double frame_y(const struct frame *frame, double value);

/* ---- kriging.c: estimates a function on the unit square from scattered, noisy values.
 *
 * The estimate is the mean of a Gaussian process with a Matérn 5/2 kernel and a smooth
 * trend. Its length scales and noise level maximize the marginal likelihood, so it
 * passes through the values of a smooth function and averages out the effects of other
 * parameters. */

struct kriging_site {
    struct figure_point at;
    double value;
    double count;  /* of the samples that were averaged into this site */
    double weight; /* of its kernel in the estimate */
};

struct kriging {
    VEC(struct kriging_site) sites;
    double mean;
    struct figure_point lengths;
};

/* Needs at least one sample, and finite values. Nearby samples are averaged first,
 * which bounds the time of the fit. */
struct kriging kriging_fit(const struct figure_sample *samples, size_t len);
void kriging_fini(struct kriging *model);
#define AUTO_KRIGING CLEANUP(kriging_fini)

double kriging_estimate(const struct kriging *model, struct figure_point at);

/* The distance to the nearest site. */
double kriging_distance(const struct kriging *model, struct figure_point at);

/* ---- label.c: measures, shortens and wraps text without access to a font.
 *
 * The viewer chooses the font, so widths are upper bounds for the common sans-serif
 * fonts. All lengths are in points. */

double label_width(const char *text, double font_size);

struct label {
    double font_size;
    double width; /* of the longest line */
    bool shortened;
    VEC(char *) lines;
};

struct label_names {
    const char *const *items;
    size_t len;
    double font_size, width;
    size_t lines_max;
};

/* Breaks the text into lines that fit `width`, preferably after spaces and the
 * separators of names. If `lines_max` lines are too few, an ellipsis replaces the
 * middle of the last, because similar names tend to differ at their ends. A text that
 * is NULL or empty has no lines. */
struct label
label_wrap(const char *text, double font_size, double width, size_t lines_max);
/* The same for one of several names. If several are too long, the words that they share
 * at their end, and then at their start, are omitted first. */
struct label label_wrap_among(const struct label_names *names, size_t index);
void label_fini(struct label *label);
#define AUTO_LABEL CLEANUP(label_fini)

/* The distance between two baselines. */
static inline double label_line_height(double font_size)
{
    return 1.2 * font_size;
}

static inline double label_height(const struct label *label)
{
    return (double)label->lines.len * label_line_height(label->font_size);
}

/* ---- levels.c: the boundaries between the colour bands of a contour plot.
 *
 * They are round numbers near quantiles. Even spacing would put most results of a
 * sweep into one band, because a few results are much worse than the rest. */

#define LEVELS_BANDS_MAX 8

struct levels {
    size_t bands; /* 0: no sample has a finite value */
    /* Ascending. If all values are equal, both bounds of the only band are too. */
    double bounds[LEVELS_BANDS_MAX + 1];
};

struct levels levels_of(const struct figure_surface *surface);

/* Maps the inner bounds to 1, 2, …, and is linear between them. The first and last
 * band continue the slope of their neighbour instead, with logarithmic damping, so that
 * one outlier does not move the other values in them to the inner bound. */
double levels_position(const struct levels *levels, double value);

/* ---- outline.c: traces the region in which a function on a grid reaches a level. */

/* Finite values at evenly spaced nodes that span the unit square. */
struct node_grid {
    size_t columns, rows; /* at least 2 each */
    const double *values; /* row by row, starting at y = 0 */
};

/* Closed polygons, to be filled by the even-odd rule. */
struct outline {
    VEC(struct figure_point) points;
    VEC(size_t) ends; /* for each polygon, the index after its last point */
};

struct outline outline_trace(const struct node_grid *grid, double level);
void outline_fini(struct outline *outline);
#define AUTO_OUTLINE CLEANUP(outline_fini)

/* ---- surface.c ---- */

/* In place of a band: far from all samples. */
#define SURFACE_BLANK SIZE_MAX
/* Likewise: no sample is near, so the bands below are faded. */
#define SURFACE_FADED (SIZE_MAX - 1)

/* Calls `visit` for the regions to fill, each over the previous ones, which leaves no
 * seams between them. Their points are fractions of the frame, from its lower left
 * corner. */
void surface_regions(const struct surface *surface,
                     void (*visit)(void *ctx,
                                   size_t band,
                                   const struct outline *region),
                     void *ctx);

/* "#rrggbb"; owned. */
char *surface_colour(const struct figure_surface *surface,
                     const struct levels *levels,
                     size_t band) MUST_USE;

/* ---- ticks.c: the ticks of a numeric axis in print, with typeset labels. */

#define TICKS_MINOR_MAX 128

/* A number such as 0.25, or 2×10 with the exponent −5. */
struct tick_label {
    char text[48];
    char exponent[12]; /* empty: none */
};

struct ticks {
    size_t len;
    double values[SCALE_TICKS_MAX]; /* ascending */
    struct tick_label labels[SCALE_TICKS_MAX];
    size_t minor_len;
    double minor[TICKS_MINOR_MAX];
};

/* At most `wanted` major ticks. */
void ticks_choose(struct ticks *ticks, const struct scale *scale, size_t wanted);

/* The label of a finite number, with as few digits as it needs. */
struct tick_label tick_label_of(double value);

/* The font size of an exponent, relative to that of the label. */
#define TICK_EXPONENT_SIZE 0.75

/* In points. */
double tick_label_width(const struct tick_label *label, double font_size);

/* ---- shared: the parts of the SVG renderer. Lengths are in points. */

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
void svg_spread(const struct figure_line *line, const char *path, struct strbuf *out);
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
