/* SPDX-License-Identifier: Apache-2.0 */
/* slice.c – the objective against each parameter, and the axes of parallel coordinates.
 */
#include "figure/plots/plots.h"

#include <math.h>

#include "base/json_reader.h"

/* Integers in a range narrower than this are jittered like choices. */
#define WHOLE_MAX 20
/* Of the marks of one choice, where 1 is the distance to the next. */
#define JITTER_WIDTH 0.7

static bool has_few_integers(const struct param_axis *axis)
{
    return axis->scale.integer && !axis->scale.log
           && axis->scale.high - axis->scale.low < WHOLE_MAX;
}

/* The x position of a trial. Discrete values are jittered by the golden ratio, so that
 * their trials do not form one column. */
static double spread(const struct param_axis *axis, size_t trial)
{
    double place = fmod((double)trial * 0.618034, 1) - 0.5;
    bool few = has_few_integers(axis);
    double x = param_axis_at(axis, trial);
    double moved = x + place * JITTER_WIDTH;
    bool inside = moved >= axis->scale.low && moved <= axis->scale.high;
    return axis->items != NULL || (few && inside) ? moved : x;
}

static struct figure_axis objective_axis(struct figure *figure,
                                         const struct plot_trials *trials)
{
    AUTO_FREE double *values = mem_alloc_array(trials->len + 1, sizeof *values);
    for (size_t i = 0; i < trials->len; i++) {
        values[i] = trials_value(trials, i);
    }
    return (struct figure_axis){
        value_scale(&(struct value_range){ values, trials->len, trials->maximize }),
        figure_text(figure, "%s", json_text(trials->json, "metric"))
    };
}

/* Returns whether its marks are jittered. */
static bool add_panel(struct figure *figure,
                      const struct plot_trials *trials,
                      size_t param,
                      struct figure_axis y)
{
    size_t best = trials->best;
    struct param_axis axis = param_axis(figure, trials, param);
    struct figure_axis x = { axis.scale, axis.name };
    if (axis.active < trials->len) {
        x.title = figure_text(figure, "%s (%zu of %zu %ss)", axis.name, axis.active,
                              trials->len, trials->subject.noun);
    }
    struct figure_panel *panel = figure_add_panel(figure, x, y);
    for (size_t i = 0; i < trials->len; i++) {
        trials_mark(panel, trials, i, spread(&axis, i));
    }
    if (best != SIZE_MAX) {
        panel_add_mark(panel, spread(&axis, best), trials_value(trials, best),
                       MARKER_BEST);
    }
    return axis.items != NULL || has_few_integers(&axis);
}

struct scale slice_figure(struct figure *figure,
                          const struct plot_trials *trials,
                          const size_t *params,
                          size_t len)
{
    struct figure_axis y = objective_axis(figure, trials);
    bool is_jittered = false;
    for (size_t i = 0; i < len; i++) {
        is_jittered |= add_panel(figure, trials, params[i], y);
    }
    figure->title =
        figure_text(figure, "%s: %s by parameter", trials->subject.name, y.title);
    figure->description =
        figure_text(figure, "The value of %s in each %s, with one panel per parameter.",
                    y.title, trials->subject.noun);
    describe_trials(figure, trials, trials->best);
    if (is_jittered) {
        figure_note(figure, "Points of discrete parameters are jittered horizontally.");
    }
    if (len == 0) {
        figure_note(figure, "There are no parameters to plot.");
    }
    return y.scale;
}

void slice_add_mean(struct figure_panel *panel,
                    const struct param_axis *axis,
                    const json_t *effects)
{
    const json_t *cells =
        json_object_get(json_array_get(json_object_get(effects, "axes"), 0), "values");
    struct figure_line *line = NULL;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        double x = param_axis_position(axis, json_array_get(cells, i));
        double mean = number_at(json_object_get(effects, "mean"), i);
        bool tried = number_at(json_object_get(effects, "count"), i) > 0;
        if (json_object_get(effects, "reason") != NULL || !tried || isnan(x + mean)) {
            continue;
        }
        if (line == NULL || axis->items != NULL) {
            line = panel_add_line(panel, LINE_PLAIN,
                                  json_flag(effects, "observed") ? "mean result"
                                                                 : "estimated mean");
        }
        if (axis->items != NULL) {
            line_add_point(line, x - JITTER_WIDTH / 2, mean);
            x += JITTER_WIDTH / 2;
        }
        line_add_point(line, x, mean);
    }
}

void parallel_figure(struct figure *figure, const struct plot_trials *trials)
{
    struct figure_axis y = objective_axis(figure, trials);
    struct figure_panel *values = figure_add_panel(
        figure, (struct figure_axis){ scale_numbers(0, 1, false), NULL }, y);
    for (size_t i = 0; i < trials->len; i++) {
        trials_mark(values, trials, i, 0);
    }
    describe_trials(figure, trials, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(json_object_get(trials->json, "params"));
         i++) {
        struct param_axis axis = param_axis(figure, trials, i);
        figure_add_panel(figure, (struct figure_axis){ axis.scale, axis.name }, y);
    }
}
