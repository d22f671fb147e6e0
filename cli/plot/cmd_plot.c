/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_plot.c – `winnow plot`: selects the kind of plot and detects the terminal's
 * capabilities. */

#include <stdarg.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/environ.h"
#include "cli/plot/internal.h"
#include "cli/plot/kinds.h"

/* Where there is no terminal. */
#define WIDTH_DEFAULT 80
#define WIDTH_MIN     40
/* A wider plot is no more informative. */
#define WIDTH_MAX 160

#define PICTURE_BYTES_MAX ((size_t)64 * 1024 * 1024)

static const struct kind {
    const char *name;
    plot_fn fn;
    enum plot_takes takes;
    plot_fn grouped; /* with --by; may be NULL */
} kinds[] = {
    { "history", plot_history, PLOT_SWEEPS, NULL },
    { "importance", plot_importance, PLOT_SWEEP, NULL },
    { "slice", plot_slice, PLOT_PARAMS, plot_mean_slice },
    { "contour", plot_contour, PLOT_PARAMS, NULL },
    { "front", plot_front, PLOT_SWEEP, NULL },
    { "curves", plot_curves, PLOT_SWEEP, plot_mean_curves },
    { "rungs", plot_rungs, PLOT_SWEEP, NULL },
    { "timeline", plot_timeline, PLOT_SWEEP, NULL },
};

const char *plot_kind(size_t i)
{
    return i < ARRAY_LEN(kinds) ? kinds[i].name : NULL;
}

enum plot_takes plot_takes(const char *kind)
{
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (strcmp(kinds[i].name, kind) == 0) {
            return kinds[i].takes;
        }
    }
    return PLOT_SWEEP;
}

static enum err_code
find_kind(const char *name, const struct kind **out, struct err *err)
{
    const char *names[ARRAY_LEN(kinds)];
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        names[i] = kinds[i].name;
        if (strcmp(name, names[i]) == 0) {
            *out = &kinds[i];
            return ERR_OK;
        }
    }
    const char *nearest = str_nearest(str_from(name), names, ARRAY_LEN(names));
    return err_set(err, ERR_USAGE,
                   "unknown plot '%s'%s%s%s (available: history, importance, slice, "
                   "contour, front, curves, rungs and timeline)",
                   name, nearest != NULL ? ", did you mean '" : "",
                   nearest != NULL ? nearest : "", nearest != NULL ? "'?" : "");
}

/* Checks the locale variables in order of precedence. */
static bool locale_is_utf8(void)
{
    static const char *const names[] = { "LC_ALL", "LC_CTYPE", "LANG" };
    const char *text = NULL;
    for (size_t i = 0; i < ARRAY_LEN(names) && text == NULL; i++) {
        text = environ_nonempty(names[i]);
    }
    return text != NULL
           && (strstr(text, "UTF-8") != NULL || strstr(text, "utf8") != NULL
               || strstr(text, "utf-8") != NULL || strstr(text, "UTF8") != NULL);
}

/* A pipe gets ASCII without escape codes, as it may lead to an email or a log. */
static struct chart_style find_style(void)
{
    const char *term = environ_nonempty("TERM");
    bool capable = output_stdout_is_tty() && term != NULL && strcmp(term, "dumb") != 0;
    return (struct chart_style){
        .unicode = capable && locale_is_utf8(),
        .colour = capable && environ_nonempty("NO_COLOR") == NULL,
    };
}

static size_t find_width(void)
{
    size_t width = output_width();
    width = width == 0 ? WIDTH_DEFAULT : width;
    return width < WIDTH_MIN ? WIDTH_MIN : MIN_OF(WIDTH_MAX, width);
}

const char *plot_sweep(const struct plot *plot, size_t i)
{
    return i < plot->args_len ? plot->args[i] : "last";
}

void plot_caption(const struct plot *plot, enum ink ink, const char *fmt, ...)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf clean = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    output_clean(strbuf_cstr(&text), &clean);
    size_t cells = display_width(strbuf_str(&clean));
    display_pad(strbuf_str(&clean), MIN_OF(plot->width, cells), DISPLAY_ASCII, &line);
    ink_put(plot->style, ink, strbuf_cstr(&line), plot->out);
    strbuf_addc(plot->out, '\n');
}

void plot_print_panel(const struct plot *plot,
                      const struct figure_panel *panel,
                      struct chart_format format,
                      struct strbuf *out)
{
    if (plot->drawn && !plot->svg) {
        format.style = plot->style;
        chart_print_panel(panel, &format, out);
    }
}

void plot_print_wide(const struct plot *plot,
                     const struct figure_panel *panel,
                     const struct chart_glyph *glyphs)
{
    struct chart_format format = { .width = plot->width,
                                   .height = plot->width < 60 ? 14 : 20,
                                   .glyphs = glyphs };
    plot_print_panel(plot, panel, format, plot->out);
}

/* Removes trailing spaces from each line. */
static void trim_lines(const struct strbuf *text, struct strbuf *out)
{
    struct str rest = strbuf_str(text);
    struct str line;
    while (rest.len > 0 && str_split_next(&rest, '\n', &line)) {
        while (line.len > 0 && line.ptr[line.len - 1] == ' ') {
            line.len--;
        }
        strbuf_add_str(out, line);
        strbuf_addc(out, '\n');
    }
}

/* SVG usually goes to a file, where an empty figure would go unnoticed. */
static void warn_if_empty(const struct figure *figure)
{
    for (size_t i = 0; i < figure->panels.len; i++) {
        if (!panel_is_empty(figure->panels.ptr[i])) {
            return;
        }
    }
    output_say(
        "the figure '%s' has no data; run the command without -o svg for details",
        figure->title);
}

static int print(const struct plot *plot, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(PICTURE_BYTES_MAX);
    if (plot->svg) {
        warn_if_empty(plot->figure);
        svg_render(plot->figure, &out);
        return output_flush(&out);
    }
    if (format == OUTPUT_TABLE) {
        trim_lines(plot->out, &out);
        return output_flush_colours(&out);
    }
    output_rows(plot->rows, NULL, 0, format, 0, &out);
    return output_flush_as(&out, format);
}

static enum err_code
check_usage(const struct opts *opts, const struct kind *kind, struct err *err)
{
    if (kind->takes == PLOT_SWEEP && opts->args_len > 2) {
        return err_set(err, ERR_USAGE, "plot %s takes one sweep", kind->name);
    }
    if (opt_given(opts, OPT_SMOOTH) && kind->fn != plot_curves) {
        return err_set(err, ERR_USAGE, "only plot curves takes --smooth");
    }
    if (opt_given(opts, OPT_BY) && kind->grouped == NULL) {
        return err_set(err, ERR_USAGE, "only plot curves and plot slice take --by");
    }
    return ERR_OK;
}

/* A matrix is compared by its keys. */
static enum err_code
run_plot(const struct kind *kind, struct plot *plot, struct err *err)
{
    const struct opts *opts = plot->opts;
    AUTO_JSON json_t *found = NULL;
    const char *ref =
        kind->takes == PLOT_PARAMS && plot->args_len < 2 ? "last" : plot_sweep(plot, 0);
    bool names_sweep =
        kind->takes == PLOT_PARAMS && plot->args_len == 1
        && look_ask(plot->look, "resolve", "ref", plot->args[0], &found, NULL)
               == ERR_OK;
    if (!names_sweep) {
        IGNORE_ERR(look_ask(plot->look, "resolve", "ref", ref, &found, NULL),
                   "the plot reports it");
    }
    if (kind->grouped != NULL
        && (opt_given(opts, OPT_BY)
            || strcmp(json_text(found, "kind"), "matrix") == 0)) {
        return kind->grouped(plot, err);
    }
    if (opt_given(opts, OPT_OVER) || opt_given(opts, OPT_SHOW)
        || opt_given(opts, OPT_FILTER)) {
        return err_set(err, ERR_USAGE, "--over, --show and --filter need --by");
    }
    opt_warn_unused(opts, OPTS(OPT_PERCENT, OPT_SPREAD, OPT_NAMES), "without --by");
    return kind->fn(plot, err);
}

static int cmd_plot(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf picture = STRBUF_INIT(PICTURE_BYTES_MAX);
    AUTO_FIGURE struct figure figure = { .title = NULL };
    AUTO_JSON json_t *rows = json_array();
    AUTO_LOOK struct look *look = NULL;
    AUTO_TABLE_REQUEST struct table_request table = { .ref = NULL };
    const struct kind *kind = NULL;
    enum output_format format = OUTPUT_TABLE;
    bool svg = false;
    struct err err = {};
    struct where where;
    where_resolve(opts, &where);
    if (find_kind(opts->args[0], &kind, &err) != ERR_OK
        || output_format_or_svg(opts, &format, &svg, &err) != ERR_OK
        || check_usage(opts, kind, &err) != ERR_OK
        || table_request_read(opts, opts->args_len > 1 ? opts->args[1] : "last", &table,
                              &err)
               != ERR_OK
        || look_open(&where, &look, &err) != ERR_OK) {
        return output_fail(&err);
    }
    const char *args[OPT_ARGS_MAX] = { table.ref };
    for (size_t i = 2; i < opts->args_len; i++) {
        args[i - 1] = opts->args[i];
    }
    struct plot plot = { .opts = opts,
                         .look = look,
                         .style = find_style(),
                         .width = find_width(),
                         .metric = opts->values[OPT_METRIC],
                         .goal = opts->values[OPT_GOAL],
                         .table = table.options,
                         .args = args,
                         .args_len = opts->args_len - 1,
                         .rows = rows,
                         .drawn = format == OUTPUT_TABLE,
                         .svg = svg,
                         .out = &picture,
                         .figure = &figure };
    return run_plot(kind, &plot, &err) == ERR_OK ? print(&plot, format)
                                                 : output_fail(&err);
}

/* clang-format off */
const struct verb cli_plot = {
    .name = "plot", .fn = cmd_plot, .args = "KIND [SWEEP|PARAM…]", .args_min = 1,
    .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS, OPT_METRIC, OPT_GOAL, OPT_BY, OPT_OVER, OPT_SHOW,
                    OPT_FILTER, OPT_PERCENT, OPT_SPREAD, OPT_NAMES, OPT_SMOOTH),
    .says = { { OPT_OUTPUT, "output format: table (default), svg, json, csv or tsv" },
              { OPT_BY, "curves, slice: parameters to compare, by mean and spread" },
              { OPT_SHOW, "with --by: the metric to draw" },
              { OPT_GOAL, "min or max: whether low or high values are better" } },
    .summary = "Plot the results of a sweep in the terminal or as SVG",
    .text = "KIND is one of:\n"
            "  history [SWEEP…]           results in order, with the best so far\n"
            "  slice [SWEEP] [PARAM…]     results against each parameter\n"
            "  contour [SWEEP] [A B]      results against two parameters\n"
            "  curves [SWEEP]             learning curves of the objective or --metric\n"
            "  front [SWEEP]              two objectives, with the Pareto front\n"
            "  importance [SWEEP]         parameter importance\n"
            "  rungs [SWEEP]              steps at which trials were pruned\n"
            "  timeline [SWEEP]           trials on each agent over time\n\n"
            "The default is the last sweep. SWEEP can also be a run with children or an\n"
            "experiment, for which front takes two metrics: --metric A,B --goal max,min.\n"
            "For a matrix, curves and slice compare its methods, in a panel for each dataset.\n\n"
            "Without a terminal, the plot is plain text, 80 columns wide. -o svg prints a\n"
            "figure for a paper, and -o json, csv and tsv print the plotted data.\n",
    .example = "  winnow plot history\n"
               "  winnow plot slice last lr depth\n"
               "  winnow plot curves digits --metric val_loss\n"
               "  winnow plot curves last --by method\n"
               "  winnow plot contour study --metric auc --goal max -o svg > auc.svg\n",
};
/* clang-format on */
