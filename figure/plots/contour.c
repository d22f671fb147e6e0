/* SPDX-License-Identifier: Apache-2.0 */
/* contour.c – the objective over two parameters, as a surface with the trials on top.
 */
#include "figure/plots/plots.h"

#include <math.h>

#include "base/json_reader.h"

/* A pruned trial counts with its forecast. Without one its value is unknown, as is
 * that of a trial that misses a constraint. */
static void add_sample(struct contour_plot *c, size_t i, struct figure_point at)
{
    struct figure_sample sample = { at, trials_value(c->trials, i) };
    bool pruned = trials_is(c->trials, i, "pruned");
    if (trials_misses(c->trials, i) || (pruned && !trials_has_forecast(c->trials, i))) {
        c->unknown++;
    } else if (!isnan(sample.value)
               && (pruned || trials_is(c->trials, i, "finished"))) {
        vec_push(&c->panel->surface.samples, sample);
    }
}

static void add_trials(struct contour_plot *c)
{
    const struct plot_trials *trials = c->trials;
    for (size_t i = 0; i < trials->len; i++) {
        struct figure_point at = { param_axis_at(&c->x, i), param_axis_at(&c->y, i) };
        if (isnan(at.x) || isnan(at.y)) {
            c->inactive++;
            continue;
        }
        add_sample(c, i, at);
        c->missed = c->missed || trials_misses(trials, i);
        c->best = trials_improves(trials, i, c->best) ? i : c->best;
        enum marker marker = trial_marker(trials, i);
        if (marker == MARKER_FAILED || !isnan(trials_value(trials, i))) {
            bool infeasible = marker != MARKER_FAILED && trials_misses(trials, i);
            panel_add_trial(c->panel, at, infeasible ? MARKER_INFEASIBLE : marker,
                            trials_number(trials, i));
        }
    }
    if (c->best != SIZE_MAX) {
        panel_add_mark(c->panel, param_axis_at(&c->x, c->best),
                       param_axis_at(&c->y, c->best), MARKER_BEST);
    }
}

static void describe(struct figure *figure, const struct contour_plot *c)
{
    const char *metric = c->panel->surface.title;
    const char *noun = c->trials->subject.noun;
    figure->title = figure_text(figure, "%s: %s", c->trials->subject.name, metric);
    figure->description =
        figure_text(figure,
                    "Filled contours of %s over %s and %s, estimated from the marked "
                    "%ss. Levels are "
                    "near quantiles, and areas far from all %ss are faded or blank.",
                    metric, c->x.name, c->y.name, noun, noun);
    describe_trials(figure, c->trials, c->best);
    figure_note(figure, "Colours are faded where no result is near.");
    if (c->inactive > 0) {
        figure_note(figure, "Not shown: %zu %s%s without both parameters.", c->inactive,
                    noun, c->inactive == 1 ? "" : "s");
    }
    if (c->unknown > 0) {
        figure_note(figure, "The colours ignore %zu %s or pruned %s%s.", c->unknown,
                    c->trials->lower_fidelity != NULL ? "lower-fidelity" : "infeasible",
                    noun, c->unknown == 1 ? "" : "s");
    }
}

struct contour_plot contour_figure(struct figure *figure,
                                   const struct plot_trials *trials,
                                   size_t x,
                                   size_t y)
{
    struct contour_plot c = { .trials = trials,
                              .x = param_axis(figure, trials, x),
                              .y = param_axis(figure, trials, y),
                              .best = SIZE_MAX };
    c.panel = figure_add_panel(figure, (struct figure_axis){ c.x.scale, c.x.name },
                               (struct figure_axis){ c.y.scale, c.y.name });
    c.panel->surface.title =
        figure_text(figure, "%s", json_text(trials->json, "metric"));
    c.panel->surface.maximize = trials->maximize;
    add_trials(&c);
    describe(figure, &c);
    return c;
}
