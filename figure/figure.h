/* SPDX-License-Identifier: Apache-2.0 */
/* figure.h – plots that are independent of the output format, and their SVG. Pure. */
#ifndef FIGURE_FIGURE_H
#define FIGURE_FIGURE_H

#include "base/base.h"
#include "base/json.h"

/* ---- scale.c: maps values to positions on an axis, and chooses round tick values. */

#define SCALE_TICKS_MAX 64

struct scale {
    double low, high;         /* low < high */
    bool log;                 /* low > 0 */
    bool integer;             /* no ticks between whole numbers */
    const char *const *items; /* names of 0, 1, …, borrowed; NULL: numbers */
    size_t items_len;
};

/* Widens a range of zero width. `log` is ignored unless the range is positive. */
struct scale scale_numbers(double low, double high, bool log);
struct scale scale_items(const char *const *items, size_t len);

/* 0 at its low end, 1 at its high end; beyond them for other values, NaN for NaN. */
double scale_at(const struct scale *scale, double value);
/* The value there. */
double scale_inverse(const struct scale *scale, double at);
/* Writes at most `want` ascending ticks; returns their number. */
size_t scale_ticks(const struct scale *scale, size_t want, double *out);
/* The text of a tick. */
void scale_label(const struct scale *scale, double tick, struct strbuf *out);

/* ---- figure.c: describes a plot independently of the output format.
 *
 * A figure has panels with two axes each. Marks, lines and bars are given in data
 * coordinates and by their meaning; a renderer chooses shapes and colours, and derives
 * the legend from what occurs. Strings may contain any bytes. They are borrowed and
 * must outlive the figure, as those of figure_text do. */

struct figure_point {
    double x, y;
};

/* In drawing order: later markers cover earlier ones. */
enum marker {
    MARKER_DOMINATED,
    MARKER_STOPPED,
    MARKER_INFEASIBLE,
    MARKER_FINISHED,
    MARKER_FAILED,
    MARKER_ABOVE, /* this and the next three stand for points beyond the axes */
    MARKER_BELOW,
    MARKER_LEFT,
    MARKER_RIGHT,
    MARKER_FRONT,
    MARKER_BEST,
    MARKER_NR
};

/* In place of the number of the trial that an element stands for. */
#define FIGURE_NO_TRIAL (-1)

struct figure_mark {
    struct figure_point at; /* an infinite coordinate is the edge of the panel */
    enum marker marker;
    struct figure_point value; /* also if it is beyond an axis */
    int64_t trial;
};

enum line_style {
    LINE_FAINT,
    LINE_PLAIN,
    LINE_GUIDE, /* connects marks, which are meaningful without it */
    LINE_BEST,
    LINE_SERIES /* one of several lines that the legend tells apart */
};

/* Extends from a point of a line up and down by `radius`. */
struct figure_spread {
    struct figure_point at;
    double radius;
};

/* `side` is -1 for the lower end, and 1 for the upper. */
static inline struct figure_point spread_end(const struct figure_spread *spread,
                                             int side)
{
    return (struct figure_point){ spread->at.x, spread->at.y + side * spread->radius };
}

struct figure_line {
    enum line_style style;
    size_t series;     /* of LINE_SERIES, from 0 */
    bool steps;        /* each y holds until the next x */
    const char *label; /* for the legend; may be NULL or shared by several lines */
    int64_t trial;
    VEC(struct figure_point) points;   /* a y of NaN is a gap */
    VEC(struct figure_spread) spreads; /* within the axes */
    bool error_bars; /* and a marker at each point; else the spreads form a band */
};

enum fill {
    FILL_STRONG,
    FILL_LIGHT,
    FILL_OPEN,
    FILL_BAD,
    FILL_NR
};

/* A rectangle between two corners. */
struct figure_bar {
    struct figure_point from, to;
    enum fill fill;
    int64_t trial;
};

/* A horizontal error bar. */
struct figure_interval {
    double y, low, high;
};

/* Text in a row of a bar chart. */
struct figure_row_text {
    double y;
    const char *text;
    bool inside; /* in place of the bar, rather than right of the panel */
};

/* An observation of a function of both axes. */
struct figure_sample {
    struct figure_point at;
    double value;
};

/* A function of both axes, drawn as shades or filled contours. */
struct figure_surface {
    const char *title; /* NULL: the panel has no surface */
    bool maximize;
    VEC(struct figure_sample) samples;
};

struct figure_axis {
    struct scale scale;
    const char *title; /* may be NULL */
};

struct figure_panel {
    const char *title; /* may be NULL */
    struct figure_axis x, y;
    /* Positive in a bar chart: the items of y run from top to bottom, each with space
     * for this many bars, and x starts exactly at its lower bound. */
    size_t lanes;
    struct figure_surface surface;
    VEC(struct figure_bar) bars;
    VEC(struct figure_interval) intervals;
    VEC(struct figure_row_text) row_texts;
    VEC(struct figure_line *) lines;
    VEC(struct figure_mark) marks;
};

/* Zeroed memory is an empty figure. */
struct figure {
    const char *title;
    const char *description; /* for readers who cannot see the figure; may be NULL */
    /* Legend entries, shown if they are not NULL and a panel has such an element. */
    const char *marker_labels[MARKER_NR];
    const char *fill_labels[FILL_NR];
    const char *interval_label;
    VEC(struct figure_panel *) panels;
    VEC(const char *) notes; /* sentences below the legend */
    VEC(void *) owned;
};

void figure_fini(struct figure *figure);
#define AUTO_FIGURE CLEANUP(figure_fini)

/* A formatted string that the figure owns. */
const char *figure_text(struct figure *figure, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* An array of `len` null pointers that the figure owns, for scale_items. */
const char **figure_items(struct figure *figure, size_t len);
void figure_note(struct figure *figure, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* The results belong to the figure and stay valid until figure_fini. */
struct figure_panel *
figure_add_panel(struct figure *figure, struct figure_axis x, struct figure_axis y);
struct figure_line *
panel_add_line(struct figure_panel *panel, enum line_style style, const char *label);

void line_add_point(struct figure_line *line, double x, double y);

/* A point with a finite coordinate beyond an axis gets the marker for that edge.
 * Returns false and adds nothing if a coordinate is NaN. */
bool panel_add_mark(struct figure_panel *panel, double x, double y, enum marker marker);

/* The same for a mark that stands for a trial. */
void panel_add_trial(struct figure_panel *panel,
                     struct figure_point at,
                     enum marker marker,
                     int64_t trial);

bool panel_is_empty(const struct figure_panel *panel);
/* Whether any panel has this marker. */
bool figure_has_marker(const struct figure *figure, enum marker marker);

/* ---- surface.c: estimates a panel's surface from its samples. */

struct surface;

/* NULL if no sample has a finite value. The panel must outlive the result. */
struct surface *surface_fit(const struct figure_panel *panel) MUST_USE;
void surface_cleanup(struct surface **surface);
#define AUTO_SURFACE CLEANUP(surface_cleanup)

/* The middle of the colour band at a point, from 0 for the best to 1 for the worst. NaN
 * far from all samples. */
double surface_badness(const struct surface *surface, struct figure_point at);

/* ---- json.c: describes a figure for the web page; see docs/reference/http.md. */

json_t *figure_json(const struct figure *figure) MUST_USE;

/* ---- svg.c: renders a figure for print, as a self-contained SVG 1.1 document.
 *
 * One panel has the width of a column of a paper, and several have that of the page.
 * The document has neither style sheets nor references, and its text stays text. The
 * same figure always gives the same bytes. */

void svg_render(const struct figure *figure, struct strbuf *out);

#endif
