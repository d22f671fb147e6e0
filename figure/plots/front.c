/* SPDX-License-Identifier: Apache-2.0 */
/* front.c – a scatter plot of two objectives, with the Pareto front marked. */
#include "figure/plots/plots.h"

#include <math.h>
#include <stdlib.h>

#include "base/json_reader.h"

/* How far an axis grows for the front, in lengths of the axis without outliers. */
#define FRONT_REACH 5

struct front_side front_side_of(const json_t *found, size_t objective)
{
    const json_t *about =
        json_array_get(json_object_get(found, "objectives"), objective);
    return (struct front_side){
        .metric = json_text(about, "metric"),
        .values = json_array_get(json_object_get(found, "values"), objective),
        .maximize = strcmp(json_text(about, "goal"), "max") == 0,
    };
}

/* Outliers are left out, unless they are on the front and do not flatten it: a trial
 * that diverged is often the fastest or smallest. */
static struct figure_axis
axis_of(struct figure *figure, const struct front_side *side, size_t front)
{
    size_t len = json_array_size(side->values);
    struct value_range range = { .len = len, .maximize = side->maximize };
    range.values = mem_alloc_array(len + 1, sizeof *range.values);
    for (size_t i = 0; i < len; i++) {
        range.values[i] = number_at(side->values, i);
    }
    struct scale usual = value_scale(&range);
    struct scale scale = usual;
    for (size_t i = 0; i < front; i++) {
        if (fabs(scale_at(&usual, range.values[i]) - 0.5) < FRONT_REACH) {
            scale.low = fmin(scale.low, range.values[i]);
            scale.high = fmax(scale.high, range.values[i]);
        }
    }
    mem_free(range.values);
    return (struct figure_axis){ scale,
                                 figure_text(figure, "%s (%s is better)", side->metric,
                                             side->maximize ? "higher" : "lower") };
}

static int by_x(const void *a, const void *b)
{
    const struct figure_point *first = a;
    const struct figure_point *second = b;
    return (first->x > second->x) - (first->x < second->x);
}

/* The border of the region that the front dominates, starting at the best x. */
static void add_staircase(struct figure_panel *panel,
                          const struct front_side *x,
                          const struct front_side *y,
                          size_t front)
{
    struct figure_line *line = panel_add_line(panel, LINE_GUIDE, NULL);
    double sign = x->maximize ? -1 : 1;
    line->steps = true;
    for (size_t i = 0; i < front; i++) {
        if (!isnan(number_at(x->values, i)) && !isnan(number_at(y->values, i))) {
            line_add_point(line, sign * number_at(x->values, i),
                           number_at(y->values, i));
        }
    }
    if (line->points.len > 1) {
        qsort(line->points.ptr, line->points.len, sizeof *line->points.ptr, by_x);
    }
    for (size_t i = 0; i < line->points.len; i++) {
        line->points.ptr[i].x *= sign;
    }
}

static void add_marks(struct figure_panel *panel,
                      const json_t *found,
                      const struct front_side *x,
                      const struct front_side *y)
{
    size_t front = (size_t)json_int(found, "front");
    const json_t *missed = json_object_get(found, "missed");
    for (size_t i = json_array_size(x->values);
         i-- > 0;) { /* the front covers others */
        enum marker other = json_is_true(json_array_get(missed, i)) ? MARKER_INFEASIBLE
                                                                    : MARKER_DOMINATED;
        struct figure_point at = { number_at(x->values, i), number_at(y->values, i) };
        panel_add_trial(
            panel, at, i < front ? MARKER_FRONT : other,
            json_integer_value(json_array_get(json_object_get(found, "numbers"), i)));
    }
}

const struct figure_panel *front_figure(struct figure *figure,
                                        const struct plot_subject *subject,
                                        const json_t *found,
                                        const struct front_side *x,
                                        const struct front_side *y)
{
    size_t front = (size_t)json_int(found, "front");
    size_t objectives = json_array_size(json_object_get(found, "objectives"));
    struct figure_panel *panel =
        figure_add_panel(figure, axis_of(figure, x, front), axis_of(figure, y, front));
    add_marks(panel, found, x, y);
    if (objectives == 2) {
        add_staircase(panel, x, y, front);
    } else {
        figure_note(figure, "The front is that of all %zu objectives.", objectives);
    }
    figure->title = figure_text(figure, "%s: Pareto front", subject->name);
    figure->description = figure_text(figure, "%s against %s, with one point per %s.",
                                      y->metric, x->metric, subject->noun);
    figure->marker_labels[MARKER_FRONT] =
        figure_text(figure, "Pareto front (%zu)", front);
    figure->marker_labels[MARKER_DOMINATED] = "dominated";
    figure->marker_labels[MARKER_INFEASIBLE] = "infeasible";
    figure->marker_labels[MARKER_ABOVE] = "above the axis";
    figure->marker_labels[MARKER_BELOW] = "below the axis";
    figure->marker_labels[MARKER_LEFT] = "left of the axis";
    figure->marker_labels[MARKER_RIGHT] = "right of the axis";
    return panel;
}
