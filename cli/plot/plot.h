/* SPDX-License-Identifier: Apache-2.0 */
/* plot.h – types and helpers shared by the kinds of plots. Internal to cli/plot. */
#ifndef CLI_PLOT_PLOT_H
#define CLI_PLOT_PLOT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "cli/io/output.h"
#include "cli/term/chart.h"
#include "coordinator/client/where.h"

/* One command line while it is carried out. */
struct plot {
    struct look *look;
    struct chart_style style;
    size_t width;       /* cells */
    const char *metric; /* --metric; NULL: the objective */
    const char *const *args;
    size_t args_len;
    json_t *rows;       /* what is plotted, as flat objects */
    bool drawn;         /* a picture is wanted: rows of trials and points are not */
    struct strbuf *out; /* the picture */
};

/* Each adds rows and the picture. */
typedef enum err_code (*plot_fn)(struct plot *plot, struct err *err);
enum err_code plot_history(struct plot *plot, struct err *err) MUST_USE;
enum err_code plot_importance(struct plot *plot, struct err *err) MUST_USE;
enum err_code plot_slice(struct plot *plot, struct err *err) MUST_USE;
enum err_code plot_contour(struct plot *plot, struct err *err) MUST_USE;
enum err_code plot_front(struct plot *plot, struct err *err) MUST_USE;
enum err_code plot_curves(struct plot *plot, struct err *err) MUST_USE;
enum err_code plot_rungs(struct plot *plot, struct err *err) MUST_USE;
enum err_code plot_timeline(struct plot *plot, struct err *err) MUST_USE;

/* Trials drawn at most; of more, extremes stay. */
#define PLOT_TRIALS_MAX 5000

/* The argument that names a sweep, or `last`. */
const char *plot_sweep(const struct plot *plot, size_t i);

/* Trials of a sweep, from the query `columns`. Arrays are borrowed from `json`. */
struct trials {
    size_t important; /* set before asking: so many parameters that matter most */
    json_t *json;
    size_t len;
    const json_t *number, *state, *value; /* arrays */
    const json_t *forecast, *missed;      /* arrays, or NULL */
    bool maximize;
    bool
        pruned_ranked; /* a result is a trial's best report, so pruned trials compete */
};
enum err_code trials_fetch(const struct plot *plot,
                           const char *sweep,
                           bool points,
                           struct trials *out,
                           struct err *err) MUST_USE;
void trials_fini(struct trials *trials);
#define AUTO_TRIALS CLEANUP(trials_fini)
/* Of a stopped trial the forecast of its final value, if the plot is by parameters and
 * there is one. NaN: none. */
double trials_value(const struct trials *trials, size_t i);
bool trials_is(const struct trials *trials, size_t i, const char *state);
bool trials_has_forecast(const struct trials *trials, size_t i);
bool trials_misses(const struct trials *trials, size_t i); /* a constraint */
/* A number of an array, NaN for null and others. */
double number_at(const json_t *array, size_t i);

/* The axis of the objective: its best end whole, its bad end without what is so much
 * worse that it would press the rest into one line; logarithmic over many powers. */
struct value_range {
    double *values; /* owned; may hold NaN */
    size_t len;
    bool maximize;
};
struct scale value_scale(const struct value_range *range);
/* Whether so many trials would cover each other as marks. */
bool is_dense(const struct chart *chart, size_t trials);
/* Draws a trial, also one that failed or lies beyond the bad end. */
void draw_trial(
    struct chart *chart, const struct trials *trials, size_t i, double x, bool dense);

/* A line of text above or below a picture, cleaned and cut to the width. */
void plot_caption(const struct plot *plot, enum ink ink, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* What the marks of draw_trial mean, as far as they occur. */
void plot_legend(const struct plot *plot,
                 const struct trials *trials,
                 const struct scale *y,
                 const char *more);

/* A row of bars: name, bar of part/whole with the share `strong` full, text. */
struct bar {
    const char *name;
    size_t name_cells;
    double full, light; /* 0 to 1; light is drawn behind full */
    const char *text;
    size_t text_cells;
};

#endif
