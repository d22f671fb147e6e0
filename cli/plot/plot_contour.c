/* SPDX-License-Identifier: Apache-2.0 */
/* plot_contour.c – the objective over two parameters. Darker areas are near better
 * trials; regions far from all trials stay empty. */
#include "cli/plot/internal.h"

#include <math.h>

#include "base/json_reader.h"

static const struct chart_glyph glyphs[MARKER_NR] = {
    [MARKER_FINISHED] = { 'o', INK_PLAIN },   [MARKER_STOPPED] = { 'o', INK_PLAIN },
    [MARKER_INFEASIBLE] = { '!', INK_PLAIN }, [MARKER_FAILED] = { 'x', INK_BAD },
    [MARKER_BEST] = { '*', INK_STRONG },
};

struct contour {
    const struct trials *trials;
    struct param_axis x, y;
    struct figure_panel *panel;
    size_t best;     /* SIZE_MAX: none */
    size_t inactive; /* trials that lack one of the parameters */
    size_t unknown;  /* samples without a value */
    bool missed;     /* some trial misses a constraint */
};

/* A pruned trial counts with its forecast. Without one its value is unknown, as is
 * that of a trial that misses a constraint. */
static void add_sample(struct contour *c, size_t i, struct figure_point at)
{
    struct figure_sample sample = { at, trials_value(c->trials, i) };
    bool pruned = trials_is(c->trials, i, "pruned");
    if (trials_misses(c->trials, i) || (pruned && !trials_has_forecast(c->trials, i))) {
        sample.value = (double)NAN;
        c->unknown++;
    } else if (isnan(sample.value)
               || !(pruned || trials_is(c->trials, i, "finished"))) {
        return;
    }
    vec_push(&c->panel->surface.samples, sample);
}

static void add_row(const struct plot *plot, const struct contour *c, size_t i)
{
    if (plot->drawn) {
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

static void add_trials(const struct plot *plot, struct contour *c)
{
    const struct trials *trials = c->trials;
    for (size_t i = 0; i < trials->len; i++) {
        struct figure_point at = { param_axis_at(&c->x, i), param_axis_at(&c->y, i) };
        if (isnan(at.x) || isnan(at.y)) {
            c->inactive++;
            continue;
        }
        add_row(plot, c, i);
        add_sample(c, i, at);
        c->missed = c->missed || trials_misses(trials, i);
        c->best = trials_improves(trials, i, c->best) ? i : c->best;
        enum marker marker = trial_marker(trials, i);
        if (marker == MARKER_FAILED || !isnan(trials_value(trials, i))) {
            bool infeasible = marker != MARKER_FAILED && trials_misses(trials, i);
            panel_add_mark(c->panel, at.x, at.y,
                           infeasible ? MARKER_INFEASIBLE : marker);
        }
    }
    if (c->best != SIZE_MAX) {
        panel_add_mark(c->panel, param_axis_at(&c->x, c->best),
                       param_axis_at(&c->y, c->best), MARKER_BEST);
    }
}

static void describe(const struct plot *plot, const struct contour *c)
{
    struct figure *figure = plot->figure;
    const char *metric = c->panel->surface.title;
    const char *noun = c->trials->subject.noun;
    figure->title = figure_text(figure, "%s: %s", c->trials->subject.name, metric);
    figure->description =
        figure_text(figure,
                    "Filled contours of %s over %s and %s, estimated from the marked "
                    "%ss. Levels are "
                    "near quantiles, and areas far from all %ss are blank.",
                    metric, c->x.name, c->y.name, noun, noun);
    describe_trials(plot, c->trials, c->best);
    if (c->inactive > 0) {
        figure_note(figure, "Not shown: %zu %s%s without both parameters.", c->inactive,
                    noun, c->inactive == 1 ? "" : "s");
    }
    if (c->unknown > 0) {
        figure_note(figure, "The colours ignore %zu infeasible or pruned %s%s.",
                    c->unknown, noun, c->unknown == 1 ? "" : "s");
    }
}

static void print_legend(const struct plot *plot, const struct contour *c)
{
    const struct trials *trials = c->trials;
    AUTO_STRBUF struct strbuf shades = STRBUF_INIT(64);
    for (unsigned shade = 1; shade <= CHART_SHADES; shade++) {
        strbuf_adds(&shades, shade_text(plot->style, shade));
    }
    if (trials->goal_unknown) {
        plot_caption(plot, INK_FAINT, "higher %s lower", strbuf_cstr(&shades));
    } else if (c->best == SIZE_MAX) {
        plot_caption(plot, INK_FAINT, "no finished %s has both parameters%s",
                     trials->subject.noun,
                     trials->missed != NULL ? " and meets all constraints" : "");
    } else {
        plot_caption(plot, INK_FAINT, "worse %s better  * best, %.6g at %s",
                     strbuf_cstr(&shades), number_at(trials->value, c->best),
                     trials_name(plot, trials, c->best));
    }
    if (c->missed) {
        plot_caption(plot, INK_FAINT, "! violates a constraint; shaded as worst");
    }
}

static void draw(const struct plot *plot, struct contour *c)
{
    const char *metric = json_text(c->trials->json, "metric");
    c->panel =
        figure_add_panel(plot->figure, (struct figure_axis){ c->x.scale, c->x.name },
                         (struct figure_axis){ c->y.scale, c->y.name });
    c->panel->surface.title = figure_text(plot->figure, "%s", metric);
    c->panel->surface.maximize = c->trials->maximize;
    add_trials(plot, c);
    describe(plot, c);
    plot_caption(plot, INK_STRONG, "%s: %s by %s (across%s) and %s (up%s)",
                 json_text(c->trials->json, "sweep"), metric, c->x.name,
                 c->x.scale.log ? ", log" : "", c->y.name,
                 c->y.scale.log ? ", log" : "");
    plot_print_wide(plot, c->panel, glyphs);
    print_legend(plot, c);
}

enum err_code plot_contour(struct plot *plot, struct err *err)
{
    AUTO_TRIALS struct trials trials = { .important = 2 };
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
    struct contour c = { .trials = &trials,
                         .x = param_axis(plot->figure, &trials, two[0]),
                         .y = param_axis(plot->figure, &trials, two[1]),
                         .best = SIZE_MAX };
    draw(plot, &c);
    return ERR_OK;
}
