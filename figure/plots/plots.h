/* SPDX-License-Identifier: Apache-2.0 */
/* plots.h – computes the plots of a sweep from the responses of queries, for the
 * terminal, SVG and the web page alike. Pure. */
#ifndef FIGURE_PLOTS_PLOTS_H
#define FIGURE_PLOTS_PLOTS_H

#include "base/base.h"
#include "base/json.h"
#include "figure/figure.h"

/* ---- trials.c ---- */

/* Maximum number of trials drawn; a sample keeps the extremes. */
#define PLOT_TRIALS_MAX 5000

/* What is plotted: a sweep, the children of a logged run, or an experiment. */
struct plot_subject {
    const char *ref;  /* as given */
    const char *name; /* owned by the figure */
    bool logged;      /* not a sweep of winnow's own */
    const char *noun; /* "trial" or "run" */
};
/* The name of a logged run, or "trial 7"; owned by the figure. */
const char *subject_member(struct figure *figure,
                           const struct plot_subject *subject,
                           const char *name,
                           int64_t number);

/* Trials of a sweep, from the query `columns`. Arrays are borrowed from `json`. */
struct plot_trials {
    size_t important;            /* input: number of top parameters to fetch */
    struct plot_subject subject; /* input */
    bool complete;               /* input: do not sample to PLOT_TRIALS_MAX */
    json_t *json;
    size_t len;
    const json_t *number, *state, *value;   /* arrays */
    const json_t *forecast, *missed, *name; /* arrays, or NULL */
    size_t best;                            /* SIZE_MAX: none */
    const char *lower_fidelity; /* "epochs < 50" if `missed` means that; else NULL */
    bool maximize;
    bool goal_unknown; /* no trial may be called the best */
};
/* Sets the members that follow from `json`. */
void trials_read(struct plot_trials *trials);
void trials_fini(struct plot_trials *trials);
#define AUTO_TRIALS CLEANUP(trials_fini)
/* Of a stopped trial the forecast of its final value, if the plot is by parameters and
 * there is one. NaN: none. */
double trials_value(const struct plot_trials *trials, size_t i);
int64_t trials_number(const struct plot_trials *trials, size_t i);
bool trials_is(const struct plot_trials *trials, size_t i, const char *state);
bool trials_has_forecast(const struct plot_trials *trials, size_t i);
bool trials_misses(const struct plot_trials *trials, size_t i); /* a constraint */
/* Whether the trial competes for the best value. */
bool trials_is_ranked(const struct plot_trials *trials, size_t i);
/* Whether trial i is ranked, and better than `best` unless that is SIZE_MAX. */
bool trials_improves(const struct plot_trials *trials, size_t i, size_t best);
/* As subject_member. */
const char *
trials_name(struct figure *figure, const struct plot_trials *trials, size_t i);
/* Adds the name of a logged run to a row of output. */
void trials_put_name(const struct plot_trials *trials, size_t i, json_t *row);
/* A number of an array, NaN for null and others. */
double number_at(const json_t *array, size_t i);

/* Input for the objective's axis. The axis includes the best value, omits bad outliers
 * that would flatten the rest, and is logarithmic for wide ranges. */
struct value_range {
    double *values; /* owned; may hold NaN */
    size_t len;
    bool maximize;
};
struct scale value_scale(const struct value_range *range);

enum marker trial_marker(const struct plot_trials *trials, size_t i);
/* Marks a trial's value at x. A failed trial is at the bad edge of the panel. */
void trials_mark(struct figure_panel *panel,
                 const struct plot_trials *trials,
                 size_t i,
                 double x);
/* Labels the markers of trials, and notes which trials the figure omits. `best` may be
 * SIZE_MAX. */
void describe_trials(struct figure *figure,
                     const struct plot_trials *trials,
                     size_t best);
/* Notes if lines leave the y axis of the panel. */
void note_clipped_lines(struct figure *figure, const struct figure_panel *panel);

/* ---- param_axis.c: an axis for a parameter.
 *
 * It covers the range in the current sweep file, extended to include older trials.
 * It is logarithmic if the parameter is, and choices are labelled by name. */

struct param_axis {
    const char *name;    /* without control characters; owned by the figure */
    const json_t *x;     /* of each trial; borrowed */
    const json_t *items; /* borrowed; NULL: a number */
    struct scale scale;
    size_t active; /* trials that have it */
};

struct param_axis
param_axis(struct figure *figure, const struct plot_trials *trials, size_t param);
/* Sets the scale from `items`. */
void param_axis_read_items(struct figure *figure, struct param_axis *axis);
/* NaN if the parameter cannot have this value. */
double param_axis_position(const struct param_axis *axis, const json_t *value);
/* NaN where the parameter was not active. */
double param_axis_at(const struct param_axis *axis, size_t trial);

/* Index of a parameter; ERR_USAGE with the nearest name. */
enum err_code param_find(const struct plot_trials *trials,
                         const char *name,
                         size_t *out,
                         struct err *err);

/* Writes the most important parameters, at most trials->important, and returns their
 * number. */
size_t params_important(const struct plot_trials *trials, size_t *out);

/* ---- history.c ---- */

struct history_plot {
    struct plot_trials trials;
    double *best; /* owned; so far, NaN: none yet */
    double last_best;
    size_t last_at; /* SIZE_MAX: none */
    bool missed;    /* some trial misses a constraint */
};

/* Sets the members that follow from `trials`. */
void history_plot_read(struct history_plot *h);
void history_plot_fini(struct history_plot *h);
void history_figure(struct figure *figure, const struct history_plot *all, size_t len);

/* ---- slice.c ---- */

/* A panel for each of these parameters. Returns the scale of the objective. */
struct scale slice_figure(struct figure *figure,
                          const struct plot_trials *trials,
                          const size_t *params,
                          size_t len);
/* Adds the mean, a response of the query `effects`, to that parameter's
 * panel, unless it has no effect. */
void slice_add_mean(struct figure_panel *panel,
                    const struct param_axis *axis,
                    const json_t *effects);
/* A panel with the trials' values, then an empty one with the axis of each parameter.
 */
void parallel_figure(struct figure *figure, const struct plot_trials *trials);

/* ---- contour.c ---- */

struct contour_plot {
    const struct plot_trials *trials;
    struct param_axis x, y;
    struct figure_panel *panel;
    size_t best;     /* SIZE_MAX: none */
    size_t inactive; /* trials that lack one of the parameters */
    size_t unknown;  /* trials that the surface ignores */
    bool missed;     /* some trial misses a constraint */
};

struct contour_plot contour_figure(struct figure *figure,
                                   const struct plot_trials *trials,
                                   size_t x,
                                   size_t y);

/* ---- front.c: for a response of the query `results`. */

/* One objective, with its values by trial. */
struct front_side {
    const char *metric;
    const json_t *values;
    bool maximize;
};

struct front_side front_side_of(const json_t *found, size_t objective);
const struct figure_panel *front_figure(struct figure *figure,
                                        const struct plot_subject *subject,
                                        const json_t *found,
                                        const struct front_side *x,
                                        const struct front_side *y);

/* ---- curves.c: for a response of the query `curves`. */

/* From 1 for the curves that are numbered, else 0. */
int64_t curve_place(const json_t *curve);
const char *curve_name(struct figure *figure,
                       const struct plot_subject *subject,
                       const json_t *curve);
struct figure_panel *curves_figure(struct figure *figure,
                                   const struct plot_subject *subject,
                                   const json_t *response);

/* ---- means.c: for a response of the query `plot` with the kind `series`. */

/* Steps of a mean curve that are drawn. */
#define MEANS_POINTS_MAX 500

void means_figure(struct figure *figure,
                  const struct plot_subject *subject,
                  const json_t *response);

/* ---- timeline.c: for a response of the query `timeline`. */

/* Time intervals of a figure with too many attempts to draw each. */
#define TIMELINE_BUCKETS 100

/* Gives the attempts of logged runs their names. */
void timeline_add_names(struct figure *figure,
                        const struct plot_trials *runs,
                        const json_t *attempts);
/* Returns the milliseconds in a unit of the time axis. */
double timeline_figure(struct figure *figure,
                       const struct plot_subject *subject,
                       const json_t *response);

#endif
