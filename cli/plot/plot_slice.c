/* SPDX-License-Identifier: Apache-2.0 */
/* plot_slice.c – `winnow plot slice`, in small panels that are
 * placed side by side if two fit. */
#include "cli/plot/internal.h"

#include <math.h>

#include "base/json_reader.h"

#define PANEL_CELLS_MIN 38
#define PANEL_ROWS      10
#define PANEL_GAP       2
/* The number of panels if no parameters are named; they fill one page. */
#define PANELS_DEFAULT 6

static void add_rows(const struct plot *plot,
                     const struct plot_trials *trials,
                     const struct param_axis *axis)
{
    for (size_t i = 0; i < trials->len && !plot->drawn; i++) {
        if (isnan(param_axis_at(axis, i))) {
            continue;
        }
        json_t *row = json_object();
        json_push(plot->rows, row);
        json_put_str(row, "parameter", axis->name);
        json_put(row, "trial", json_incref(json_array_get(trials->number, i)));
        json_put(row, "state", json_incref(json_array_get(trials->state, i)));
        json_put(row, "x", json_incref(json_array_get(axis->x, i)));
        json_put(row, "value", json_incref(json_array_get(trials->value, i)));
        if (trials_has_forecast(trials, i)) {
            json_put_f64(row, "forecast", trials_value(trials, i));
        }
        trials_put_name(trials, i, row);
    }
}

/* The panel with that index shows that parameter. */
static void print_panel(const struct plot *plot,
                        const struct plot_trials *trials,
                        const size_t *params,
                        size_t index,
                        size_t width,
                        struct strbuf *out)
{
    const struct figure_panel *panel = plot->figure->panels.ptr[index];
    struct param_axis axis = param_axis(plot->figure, trials, params[index]);
    AUTO_FREE char *title =
        mem_printf("%s%s%s", axis.name, axis.scale.log ? ", log" : "",
                   panel->x.title + strlen(axis.name));
    display_pad(str_from(title), width, DISPLAY_ASCII, out);
    strbuf_addc(out, '\n');
    plot_print_panel(plot, panel,
                     (struct chart_format){
                         .width = width, .height = PANEL_ROWS, .glyphs = trial_glyphs },
                     out);
    add_rows(plot, trials, &axis);
}

/* Joins the lines of two pictures; right may be empty. */
static void
print_pair(const struct strbuf *left, const struct strbuf *right, struct strbuf *out)
{
    struct str a = strbuf_str(left);
    struct str b = strbuf_str(right);
    struct str line;
    while (str_split_next(&a, '\n', &line) && line.len > 0) {
        strbuf_add_str(out, line);
        if (b.len > 0 && str_split_next(&b, '\n', &line)) {
            display_pad(str_from(""), PANEL_GAP, DISPLAY_ASCII, out);
            strbuf_add_str(out, line);
        }
        strbuf_addc(out, '\n');
    }
}

/* Lines would hide the marks in the few rows of a terminal's panel. */
static void add_means(const struct plot *plot,
                      const struct plot_trials *trials,
                      const size_t *params,
                      size_t len)
{
    for (size_t i = 0; i < len && plot->svg; i++) {
        struct param_axis axis = param_axis(plot->figure, trials, params[i]);
        const json_t *names = json_object_get(trials->json, "params");
        AUTO_JSON json_t *args = json_object_with(
            "parameter", json_string_value(json_array_get(names, params[i])));
        AUTO_JSON json_t *effects = NULL;
        if (subject_query(plot, &trials->subject, "effects", args, &effects, NULL)
            == ERR_OK) {
            slice_add_mean(plot->figure->panels.ptr[i], &axis, effects);
        }
    }
}

static void draw(const struct plot *plot,
                 const struct plot_trials *trials,
                 const size_t *params,
                 size_t len)
{
    struct scale y = slice_figure(plot->figure, trials, params, len);
    bool pairs = len > 1 && plot->width >= 2 * PANEL_CELLS_MIN + PANEL_GAP;
    size_t width = pairs ? (plot->width - PANEL_GAP) / 2 : plot->width;
    for (size_t i = 0; i < len; i += pairs ? 2 : 1) {
        AUTO_STRBUF struct strbuf left = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        AUTO_STRBUF struct strbuf right = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        print_panel(plot, trials, params, i, width, &left);
        if (pairs && i + 1 < len) {
            print_panel(plot, trials, params, i + 1, width, &right);
        }
        print_pair(&left, &right, plot->out);
    }
    plot_legend(plot, trials, &y, "");
}

enum err_code plot_slice(struct plot *plot, struct err *err)
{
    AUTO_TRIALS struct plot_trials trials = { .important = PANELS_DEFAULT };
    size_t first = 0;
    enum err_code code = params_fetch(plot, &trials, &first, err);
    if (code != ERR_OK) {
        return code;
    }
    size_t all = json_array_size(json_object_get(trials.json, "params"));
    size_t named = plot->args_len - first;
    AUTO_FREE size_t *params = mem_alloc_array(named + PANELS_DEFAULT, sizeof *params);
    for (size_t i = 0; code == ERR_OK && i < named; i++) {
        code = param_find(&trials, plot->args[first + i], &params[i], err);
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t len = named > 0 ? named : params_important(&trials, params);
    plot_caption(plot, INK_STRONG, "%s: %s by parameter",
                 json_text(trials.json, "sweep"), json_text(trials.json, "metric"));
    draw(plot, &trials, params, len);
    add_means(plot, &trials, params, len);
    if (named == 0 && len < all) {
        plot_caption(plot, INK_FAINT, "%zu more parameters: name them to plot them",
                     all - len);
        figure_note(plot->figure, "Shown: %zu of %zu parameters.", len, all);
    }
    return ERR_OK;
}
