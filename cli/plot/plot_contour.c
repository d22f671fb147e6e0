/* SPDX-License-Identifier: Apache-2.0 */
/* plot_contour.c – `winnow plot contour`. */
#include "cli/plot/internal.h"

#include <math.h>

#include "base/json_reader.h"

static const struct chart_glyph glyphs[MARKER_NR] = {
    [MARKER_FINISHED] = { 'o', INK_PLAIN },   [MARKER_STOPPED] = { 'o', INK_PLAIN },
    [MARKER_INFEASIBLE] = { '!', INK_PLAIN }, [MARKER_FAILED] = { 'x', INK_BAD },
    [MARKER_BEST] = { '*', INK_STRONG },
};

static void add_row(const struct plot *plot, const struct contour_plot *c, size_t i)
{
    if (plot->drawn || isnan(param_axis_at(&c->x, i))
        || isnan(param_axis_at(&c->y, i))) {
        return;
    }
    json_t *row = json_object();
    json_push(plot->rows, row);
    json_put(row, "trial", json_incref(json_array_get(c->trials->number, i)));
    json_put(row, "state", json_incref(json_array_get(c->trials->state, i)));
    json_put(row, "x", json_incref(json_array_get(c->x.x, i)));
    json_put(row, "y", json_incref(json_array_get(c->y.x, i)));
    json_put(row, "value", json_incref(json_array_get(c->trials->value, i)));
    if (trials_has_forecast(c->trials, i)) {
        json_put_f64(row, "forecast", trials_value(c->trials, i));
    }
    trials_put_name(c->trials, i, row);
}

static void print_legend(const struct plot *plot, const struct contour_plot *c)
{
    const struct plot_trials *trials = c->trials;
    AUTO_STRBUF struct strbuf shades = STRBUF_INIT(64);
    for (unsigned shade = 1; shade <= CHART_SHADES; shade++) {
        strbuf_adds(&shades, shade_text(plot->style, shade));
    }
    if (trials->goal_unknown) {
        plot_caption(plot, INK_FAINT, "higher %s lower", strbuf_cstr(&shades));
    } else if (c->best == SIZE_MAX) {
        plot_caption(plot, INK_FAINT, "no finished %s has both parameters%s",
                     trials->subject.noun,
                     trials->lower_fidelity != NULL ? " and the full fidelity"
                     : trials->missed != NULL       ? " and meets all constraints"
                                                    : "");
    } else {
        plot_caption(plot, INK_FAINT, "worse %s better  * best, %.6g at %s",
                     strbuf_cstr(&shades), number_at(trials->value, c->best),
                     trials_name(plot->figure, trials, c->best));
    }
    plot_caption(plot, INK_FAINT, "blank: no result nearby");
    if (c->missed) {
        plot_caption(plot, INK_FAINT, "! %s",
                     text_or(trials->lower_fidelity, "violates a constraint"));
    }
}

static void draw(const struct plot *plot, const struct contour_plot *c)
{
    const char *metric = c->panel->surface.title;
    for (size_t i = 0; i < c->trials->len; i++) {
        add_row(plot, c, i);
    }
    plot_caption(plot, INK_STRONG, "%s: %s by %s (across%s) and %s (up%s)",
                 json_text(c->trials->json, "sweep"), metric, c->x.name,
                 c->x.scale.log ? ", log" : "", c->y.name,
                 c->y.scale.log ? ", log" : "");
    plot_print_wide(plot, c->panel, glyphs);
    print_legend(plot, c);
}

enum err_code plot_contour(struct plot *plot, struct err *err)
{
    AUTO_TRIALS struct plot_trials trials = { .important = 2 };
    size_t first = 0;
    size_t two[2] = { 0, 1 };
    enum err_code code = params_fetch(plot, &trials, &first, err);
    size_t all = json_array_size(json_object_get(trials.json, "params"));
    size_t named = plot->args_len - first;
    for (size_t i = 0; code == ERR_OK && i < named && i < 2; i++) {
        code = param_find(&trials, plot->args[first + i], &two[i], err);
    }
    if (code == ERR_OK && (all < 2 || (named != 0 && named != 2))) {
        return err_set(
            err, ERR_USAGE,
            "a contour needs two parameters: winnow plot contour [SWEEP] PARAM PARAM");
    }
    if (code != ERR_OK) {
        return code;
    }
    if (named == 0 && params_important(&trials, two) < 2) {
        two[0] = 0;
        two[1] = 1;
    }
    struct contour_plot c = contour_figure(plot->figure, &trials, two[0], two[1]);
    draw(plot, &c);
    return ERR_OK;
}
