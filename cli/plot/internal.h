/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of cli/plot/ use. */
#ifndef CLI_PLOT_INTERNAL_H
#define CLI_PLOT_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "cli/io/io.h"
#include "cli/io/option_readers.h"
#include "cli/io/output.h"
#include "cli/term/canvas.h"
#include "cli/term/term.h"
#include "client/connection/where.h"
#include "figure/plots/plots.h"

/* ---- plot: types and helpers shared by the kinds of plots. Internal to cli/plot.
 *
 * Each kind fetches its data and has figure/plots/ describe it. For SVG, the whole
 * figure is rendered afterwards. For the terminal, the kind prints the panels between
 * captions of its own, which are shorter than titles, legend and notes. */

/* The state of one `winnow plot` command. */
struct plot {
    const struct opts *opts;
    struct look *look;
    struct chart_style style;
    size_t width;       /* cells */
    const char *metric; /* --metric; NULL: the objective */
    const char *goal;   /* --goal, or NULL */
    json_t *table;      /* the options of a comparison */
    const char *const *args;
    size_t args_len;
    json_t *rows;       /* what is plotted, as flat objects */
    bool drawn;         /* output is a picture, so bulk rows are skipped */
    bool svg;           /* the picture is an SVG figure, not characters */
    struct strbuf *out; /* the picture in characters */
    struct figure *figure;
};

/* Each adds rows and the picture. */
typedef enum err_code (*plot_fn)(struct plot *plot, struct err *err);
enum err_code plot_history(struct plot *plot, struct err *err);
enum err_code plot_importance(struct plot *plot, struct err *err);
enum err_code plot_slice(struct plot *plot, struct err *err);
enum err_code plot_contour(struct plot *plot, struct err *err);
enum err_code plot_front(struct plot *plot, struct err *err);
enum err_code plot_curves(struct plot *plot, struct err *err);
enum err_code plot_mean_curves(struct plot *plot, struct err *err);
enum err_code plot_mean_slice(struct plot *plot, struct err *err);
enum err_code plot_rungs(struct plot *plot, struct err *err);
enum err_code plot_timeline(struct plot *plot, struct err *err);

/* The argument that names a sweep, or `last`. */
const char *plot_sweep(const struct plot *plot, size_t i);

enum err_code subject_find(const struct plot *plot,
                           const char *ref,
                           struct plot_subject *out,
                           struct err *err);
/* Prints on stderr what was guessed or left out, and remembers --metric and --goal. */
void subject_announce(const struct plot *plot,
                      const struct plot_subject *subject,
                      enum objective_use use);
/* Prints on stderr which metric and goal a response has used, unless the user or the
 * sweep file chose them. For plots whose --metric is not to be remembered. */
void subject_report_choice(const json_t *response);
/* For plots without a metric: ERR_USAGE if a sweep is given --metric or --goal. */
enum err_code subject_refuse_metric(const struct plot *plot,
                                    const struct plot_subject *subject,
                                    struct err *err);
/* Runs a query about the subject, with --metric and --goal added to `args`. */
enum err_code subject_query(const struct plot *plot,
                            const struct plot_subject *subject,
                            const char *query,
                            json_t *args,
                            json_t **out,
                            struct err *err);
enum err_code trials_fetch(const struct plot *plot,
                           bool points,
                           struct plot_trials *out,
                           struct err *err);
/* Which of the arguments are parameters: all, unless the first names a sweep. */
enum err_code params_fetch(const struct plot *plot,
                           struct plot_trials *trials,
                           size_t *first_param_out,
                           struct err *err);

/* The characters for the marks of trials_mark. */
extern const struct chart_glyph trial_glyphs[MARKER_NR];

/* Appends a panel in characters, unless another format is wanted. */
void plot_print_panel(const struct plot *plot,
                      const struct figure_panel *panel,
                      struct chart_format format,
                      struct strbuf *out);
/* The same for a panel of the whole width and the usual height. */
void plot_print_wide(const struct plot *plot,
                     const struct figure_panel *panel,
                     const struct chart_glyph *glyphs);

/* A line of text above or below a picture, cleaned and cut to the width. */
void plot_caption(const struct plot *plot, enum ink ink, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* What the marks of trials_mark mean, as far as they occur. */
void plot_legend(const struct plot *plot,
                 const struct plot_trials *trials,
                 const struct scale *y,
                 const char *more);

/* ---- metric_front.c: the Pareto front of two metrics that no sweep file declares as
 * objectives. */

/* --metric is `A,B`, or `B` for the subject's objective against B; --goal has as many
 * parts. The result has the form of the query `results`, and `names` for logged
 * runs. */
enum err_code metric_front(const struct plot *plot,
                           const struct plot_subject *subject,
                           json_t **out,
                           struct err *err);

#endif
