/* SPDX-License-Identifier: Apache-2.0 */
/* means.c – one line for each compared group, with the spread of its runs. */
#include "figure/plots/plots.h"

#include <math.h>
#include <stdlib.h>

#include "base/json_reader.h"
#include "base/minmax.h"

/* More could not be told apart. */
#define LINES_MAX 24
/* A parameter whose values span this factor gets a logarithmic axis. */
#define LOG_QUOTIENT 30

static double number_of(const json_t *point, const char *key)
{
    const json_t *value = json_object_get(point, key);
    return json_is_number(value) ? json_number_value(value) : (double)NAN;
}

static int compare_x(const void *left, const void *right)
{
    const struct figure_spread *a = left;
    const struct figure_spread *b = right;
    return (a->at.x > b->at.x) - (a->at.x < b->at.x);
}

static void add_series(struct figure *figure,
                       struct figure_line *line,
                       const struct param_axis *axis,
                       const json_t *series)
{
    const json_t *points = json_object_get(series, "points");
    AUTO_FREE struct figure_spread *all =
        mem_alloc_array(json_array_size(points) + 1, sizeof *all);
    size_t len = 0;
    long long fewest = json_int(json_array_get(points, 0), "runs");
    long long most = fewest;
    for (size_t i = 0; i < json_array_size(points); i++) {
        const json_t *point = json_array_get(points, i);
        double x = param_axis_position(axis, json_object_get(point, "x"));
        if (!isnan(x)) {
            all[len++] = (struct figure_spread){ { x, number_of(point, "mean") },
                                                 number_of(point, "std") };
        }
        fewest = min_i64(fewest, json_int(point, "runs"));
        most = max_i64(most, json_int(point, "runs"));
    }
    qsort(all, len, sizeof *all, compare_x); /* a file lists values in any order */
    for (size_t i = 0; i < len; i++) {
        line_add_point(line, all[i].at.x, all[i].at.y);
        if (isfinite(all[i].at.y + all[i].radius)) {
            vec_push(&line->spreads, all[i]);
        }
    }
    line->label =
        figure_text(figure, "%s (n=%s%lld)", json_text(series, "label"),
                    fewest < most ? figure_text(figure, "%lld-", fewest) : "", most);
}

/* Also notes what the lines have. */
static void fit_axes(struct figure *figure, struct figure_panel *panel, bool by_step)
{
    struct figure_point low = { HUGE_VAL, HUGE_VAL };
    struct figure_point high = { -HUGE_VAL, -HUGE_VAL };
    bool has_gaps = false;
    bool has_spread = false;
    bool is_integer = true;
    for (size_t i = 0; i < panel->lines.len; i++) {
        const struct figure_line *line = panel->lines.ptr[i];
        for (size_t k = 0; k < line->points.len; k++) {
            struct figure_point at = line->points.ptr[k];
            low = (struct figure_point){ fmin(low.x, at.x), fmin(low.y, at.y) };
            high = (struct figure_point){ fmax(high.x, at.x), fmax(high.y, at.y) };
            has_gaps |= isnan(at.y) != 0;
            is_integer &= at.x == floor(at.x);
        }
        for (size_t k = 0; k < line->spreads.len; k++) {
            low.y = fmin(low.y, spread_end(&line->spreads.ptr[k], -1).y);
            high.y = fmax(high.y, spread_end(&line->spreads.ptr[k], 1).y);
            has_spread = true;
        }
    }
    panel->y.scale = scale_numbers(low.y, high.y, false);
    if (panel->x.scale.items == NULL) {
        panel->x.scale =
            scale_numbers(low.x, high.x, !by_step && high.x >= LOG_QUOTIENT * low.x);
        panel->x.scale.integer = is_integer;
    }
    if (has_spread) {
        figure_note(figure,
                    "%s: one sample standard deviation of n runs, on each side.",
                    by_step ? "Bands" : "Error bars");
    }
    if (has_gaps) {
        figure_note(figure, "Not shown: means that are missing, NaN or infinite.");
    }
}

const struct figure_panel *means_figure(struct figure *figure,
                                        const struct plot_subject *subject,
                                        const json_t *response)
{
    const json_t *series = json_object_get(response, "series");
    const json_t *notes = json_object_get(response, "notes");
    const char *parameter = json_str(response, "parameter");
    struct param_axis axis = { .items = json_object_get(response, "items") };
    if (axis.items != NULL) {
        param_axis_read_items(figure, &axis);
    }
    struct figure_axis x = { axis.scale,
                             figure_text(figure, "%s", text_or(parameter, "step")) };
    struct figure_axis y = { .title = figure_text(figure, "%s",
                                                  json_text(response, "metric")) };
    struct figure_panel *panel = figure_add_panel(figure, x, y);
    for (size_t i = 0; i < json_array_size(series) && i < LINES_MAX; i++) {
        struct figure_line *line = panel_add_line(panel, LINE_SERIES, NULL);
        line->series = i;
        add_series(figure, line, &axis, json_array_get(series, i));
        line->error_bars = parameter != NULL || line->points.len == 1;
    }
    figure->title =
        figure_text(figure, "%s: %s by %s", subject->name, y.title, x.title);
    figure->description = figure_text(figure, "%s.", json_text(response, "caption"));
    figure_note(figure, "%s", figure->description);
    fit_axes(figure, panel, parameter == NULL);
    if (json_array_size(series) > LINES_MAX) {
        figure_note(figure, "Shown: the first %d of %zu lines.", LINES_MAX,
                    json_array_size(series));
    }
    for (size_t i = 0; i < json_array_size(notes); i++) {
        figure_note(figure, "Note: %s.", json_string_value(json_array_get(notes, i)));
    }
    return panel;
}
