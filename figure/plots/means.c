/* SPDX-License-Identifier: Apache-2.0 */
/* means.c – a panel for each dataset and a line for each method, with the spread of its
 * runs. */
#include "figure/plots/plots.h"

#include <math.h>
#include <stdlib.h>

#include "base/json_reader.h"
#include "base/minmax.h"

/* More could not be told apart. */
#define LINES_MAX  24
#define PANELS_MAX 60
/* A parameter whose values span this factor gets a logarithmic axis. */
#define LOG_QUOTIENT 30

static double number_of(const json_t *point, const char *key)
{
    const json_t *value = json_object_get(point, key);
    return json_is_number(value) ? json_number_value(value) : (double)NAN;
}

static double center_of(const json_t *point)
{
    return number_of(point,
                     json_object_get(point, "median") != NULL ? "median" : "mean");
}

static int compare_x(const void *left, const void *right)
{
    const struct figure_spread *a = left;
    const struct figure_spread *b = right;
    return (a->at.x > b->at.x) - (a->at.x < b->at.x);
}

struct drawing {
    struct figure *figure;
    const json_t *response;
    struct param_axis axis;
    struct figure_axis x;
    bool by_step, has_gaps, has_spread;
};

static const char *display_name(const struct drawing *d, const char *name)
{
    return figure_text(
        d->figure, "%s",
        text_or(json_str(json_object_get(d->response, "names"), name), name));
}

/* With its numbers of runs in all panels, which share a legend. */
static const char *label_of(const struct drawing *d, const char *name)
{
    const json_t *all = json_object_get(d->response, "series");
    long long fewest = INT64_MAX;
    long long most = 0;
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *series = json_array_get(all, i);
        const json_t *points = strcmp(json_text(series, "label"), name) == 0
                                   ? json_object_get(series, "points")
                                   : NULL;
        for (size_t k = 0; k < json_array_size(points) && (k == 0 || !d->by_step);
             k++) {
            int64_t runs = json_int(json_array_get(points, k), "runs");
            fewest = runs > 0 ? MIN_OF(fewest, runs) : fewest;
            most = MAX_OF(most, runs);
        }
    }
    return figure_text(d->figure, "%s (n=%s%lld)", name,
                       fewest < most ? figure_text(d->figure, "%lld-", fewest) : "",
                       most);
}

/* Coordinators of earlier releases send no scale, colour or panel. */
static void
add_series(const struct drawing *d, struct figure_panel *panel, const json_t *series)
{
    const json_t *points = json_object_get(series, "points");
    AUTO_FREE struct figure_spread *all =
        mem_alloc_array(json_array_size(points) + 1, sizeof *all);
    double scale = fmax(1, number_of(series, "scale"));
    size_t len = 0;
    for (size_t i = 0; i < json_array_size(points); i++) {
        const json_t *point = json_array_get(points, i);
        double x = param_axis_position(&d->axis, json_object_get(point, "x"));
        double spread = number_of(
            point, json_object_get(point, "spread") != NULL ? "spread" : "std");
        if (!isnan(x)) {
            all[len++] = (struct figure_spread){ { x, scale * center_of(point) },
                                                 scale * spread };
        }
    }
    qsort(all, len, sizeof *all, compare_x); /* a file lists values in any order */
    struct figure_line *line =
        panel_add_line(panel, LINE_SERIES, label_of(d, json_text(series, "label")));
    line->series = json_object_get(series, "color") != NULL
                       ? (size_t)json_int(series, "color")
                       : panel->lines.len - 1;
    line->error_bars = !d->by_step || len == 1;
    for (size_t i = 0; i < len; i++) {
        line_add_point(line, all[i].at.x, all[i].at.y);
        if (isfinite(all[i].at.y + all[i].radius)) {
            vec_push(&line->spreads, all[i]);
        }
    }
}

/* Also notes what the lines have. */
static void fit_axes(struct drawing *d, struct figure_panel *panel)
{
    struct figure_point low = { HUGE_VAL, HUGE_VAL };
    struct figure_point high = { -HUGE_VAL, -HUGE_VAL };
    bool is_integer = true;
    for (size_t i = 0; i < panel->lines.len; i++) {
        const struct figure_line *line = panel->lines.ptr[i];
        for (size_t k = 0; k < line->points.len; k++) {
            struct figure_point at = line->points.ptr[k];
            low = (struct figure_point){ fmin(low.x, at.x), fmin(low.y, at.y) };
            high = (struct figure_point){ fmax(high.x, at.x), fmax(high.y, at.y) };
            d->has_gaps |= isnan(at.y) != 0;
            is_integer &= at.x == floor(at.x);
        }
        for (size_t k = 0; k < line->spreads.len; k++) {
            low.y = fmin(low.y, spread_end(&line->spreads.ptr[k], -1).y);
            high.y = fmax(high.y, spread_end(&line->spreads.ptr[k], 1).y);
            d->has_spread = true;
        }
    }
    panel->y.scale = scale_numbers(low.y, high.y, false);
    if (panel->x.scale.items == NULL) {
        panel->x.scale =
            scale_numbers(low.x, high.x, !d->by_step && high.x >= LOG_QUOTIENT * low.x);
        panel->x.scale.integer = is_integer;
    }
}

/* Lines of different metrics never share an axis. NULL: there are too many panels. */
static struct figure_panel *panel_of(const struct drawing *d, const json_t *series)
{
    struct figure *figure = d->figure;
    const char *title = json_text(series, "panel");
    const char *metric =
        text_or(json_str(series, "y_title"), json_text(d->response, "metric"));
    for (size_t i = 0; i < figure->panels.len; i++) {
        struct figure_panel *panel = figure->panels.ptr[i];
        if (strcmp(text_or(panel->title, ""), title) == 0
            && strcmp(panel->y.title, metric) == 0) {
            return panel;
        }
    }
    if (figure->panels.len == PANELS_MAX) {
        return NULL;
    }
    struct figure_panel *panel = figure_add_panel(
        figure, d->x,
        (struct figure_axis){ .title = figure_text(figure, "%s", metric) });
    panel->title = title[0] != '\0' ? figure_text(figure, "%s", title) : NULL;
    return panel;
}

static bool has_runs(const json_t *series)
{
    const json_t *points = json_object_get(series, "points");
    bool found = false;
    for (size_t i = 0; i < json_array_size(points) && !found; i++) {
        found = json_int(json_array_get(points, i), "runs") > 0;
    }
    return found;
}

static void add_notes(const struct drawing *d, size_t drawn)
{
    struct figure *figure = d->figure;
    const json_t *notes = json_object_get(d->response, "notes");
    size_t lines = json_array_size(json_object_get(d->response, "series"));
    figure_note(figure, "%s", figure->description);
    if (d->has_spread) {
        figure_note(figure, "%s: one %s of n runs, on each side.",
                    d->by_step ? "Bands" : "Error bars",
                    strcmp(json_text(d->response, "spread"), "sem") == 0
                        ? "standard error"
                        : "sample standard deviation");
    }
    if (d->has_gaps) {
        figure_note(figure, "Not shown: means that are missing, NaN or infinite.");
    }
    if (drawn < lines) {
        figure_note(figure, "Shown: the first %zu of %zu lines.", drawn, lines);
    }
    for (size_t i = 0; i < json_array_size(notes); i++) {
        figure_note(figure, "Note: %s.", json_string_value(json_array_get(notes, i)));
    }
}

void means_figure(struct figure *figure,
                  const struct plot_subject *subject,
                  const json_t *response)
{
    const json_t *series = json_object_get(response, "series");
    const char *parameter = json_str(response, "parameter");
    struct drawing d = { .figure = figure,
                         .response = response,
                         .axis.items = json_object_get(response, "items"),
                         .by_step = parameter == NULL };
    if (d.axis.items != NULL) {
        param_axis_read_items(figure, &d.axis);
    }
    d.x = (struct figure_axis){ d.axis.scale,
                                display_name(&d, text_or(parameter, "step")) };
    const char **items = figure_items(figure, d.x.scale.items_len + 1);
    for (size_t i = 0; i < d.x.scale.items_len; i++) {
        items[i] = display_name(&d, d.axis.scale.items[i]);
        d.x.scale.items = items;
    }
    size_t drawn = 0;
    for (size_t i = 0; i < json_array_size(series); i++) {
        if (!has_runs(json_array_get(series, i))) {
            d.has_gaps = true;
            drawn++;
            continue;
        }

        struct figure_panel *panel = panel_of(&d, json_array_get(series, i));
        if (panel != NULL && panel->lines.len < LINES_MAX) {
            add_series(&d, panel, json_array_get(series, i));
            drawn++;
        }
    }
    if (figure->panels.len == 0) {
        (void)panel_of(&d, NULL);
    }
    for (size_t i = 0; i < figure->panels.len; i++) {
        fit_axes(&d, figure->panels.ptr[i]);
    }
    figure->title =
        figure_text(figure, "%s: %s by %s", subject->name,
                    display_name(&d, json_text(response, "metric")), d.x.title);
    figure->description = figure_text(figure, "%s.", json_text(response, "caption"));
    add_notes(&d, drawn);
}
