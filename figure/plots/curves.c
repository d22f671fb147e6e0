/* SPDX-License-Identifier: Apache-2.0 */
/* curves.c – learning curves: the best three are numbered, the others faint. */
#include "figure/plots/plots.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/minmax.h"

#define NUMBERED 3

int64_t curve_place(const json_t *curve)
{
    int64_t rank = json_int(curve, "rank");
    return rank <= NUMBERED ? rank : 0;
}

static struct figure_panel *add_panel(struct figure *figure, const json_t *response)
{
    const json_t *curves = json_object_get(response, "curves");
    struct value_range range = { .maximize =
                                     strcmp(json_text(response, "goal"), "max") == 0 };
    size_t capacity = 1;
    double low = (double)INFINITY;
    double high = -(double)INFINITY;
    for (size_t c = 0; c < json_array_size(curves); c++) {
        capacity +=
            3 * json_array_size(json_object_get(json_array_get(curves, c), "step"));
    }
    range.values = mem_alloc_array(capacity, sizeof *range.values);
    for (size_t c = 0; c < json_array_size(curves); c++) {
        const json_t *steps = json_object_get(json_array_get(curves, c), "step");
        const json_t *values = json_object_get(json_array_get(curves, c), "value");
        for (size_t i = 0; i < json_array_size(steps); i++) {
            double step = number_at(steps, i);
            low = MIN_OF(step, low);
            high = MAX_OF(step, high);
            range.values[range.len++] = number_at(values, i);
        }
        const json_t *curve = json_array_get(curves, c);
        const json_t *lows = json_object_get(curve, "min");
        for (size_t i = 0; i < json_array_size(lows) && curve_place(curve) > 0; i++) {
            range.values[range.len++] = number_at(lows, i);
            range.values[range.len++] = number_at(json_object_get(curve, "max"), i);
        }
    }
    struct scale y = value_scale(&range);
    struct scale x = scale_numbers(low, high, false);
    x.integer = true;
    mem_free(range.values);
    const char *metric = figure_text(figure, "%s", json_text(response, "metric"));
    return figure_add_panel(figure, (struct figure_axis){ x, "step" },
                            (struct figure_axis){ y, metric });
}

const char *curve_name(struct figure *figure,
                       const struct plot_subject *subject,
                       const json_t *curve)
{
    return subject_member(figure, subject, json_str(curve, "name"),
                          json_int(curve, "number"));
}

static struct figure_line *add_line(struct figure *figure,
                                    const struct plot_subject *subject,
                                    struct figure_panel *panel,
                                    const json_t *curve)
{
    static const char *const places[NUMBERED] = { "best", "2nd", "3rd" };
    const char *state = json_text(curve, "state");
    int64_t place = curve_place(curve);
    if (place > 0) {
        const char *label = figure_text(figure, "%s: %s", places[place - 1],
                                        curve_name(figure, subject, curve));
        struct figure_line *line = panel_add_line(panel, LINE_SERIES, label);
        line->series = (size_t)place - 1;
        return line;
    }
    return strcmp(state, "finished") == 0
               ? panel_add_line(panel, LINE_PLAIN, "finished")
               : panel_add_line(panel, LINE_FAINT, "not finished");
}

/* Returns the number of values that are not finite. */
static size_t
add_points(struct figure_line *line, const json_t *curve, const struct scale *y)
{
    const json_t *steps = json_object_get(curve, "step");
    const json_t *values = json_object_get(curve, "value");
    size_t gaps = 0;
    line->trial = json_int(curve, "number");
    for (size_t i = 0; i < json_array_size(steps); i++) {
        line_add_point(line, number_at(steps, i), number_at(values, i));
        gaps += isnan(number_at(values, i)) ? 1 : 0;
    }
    const json_t *lows = json_object_get(curve, "min");
    for (size_t i = 0; i < json_array_size(lows) && line->style == LINE_SERIES; i++) {
        double low = fmax(number_at(lows, i), y->low);
        double high = fmin(number_at(json_object_get(curve, "max"), i), y->high);
        const struct figure_spread range = {
            { number_at(steps, i), low / 2 + high / 2 }, high / 2 - low / 2
        };
        if (low <= high && !isnan(number_at(lows, i))) {
            vec_push(&line->spreads, range);
        }
    }
    return gaps + (size_t)json_int(curve, "not_finite");
}

struct figure_panel *curves_figure(struct figure *figure,
                                   const struct plot_subject *subject,
                                   const json_t *response)
{
    struct figure_panel *panel = add_panel(figure, response);
    const json_t *curves = json_object_get(response, "curves");
    size_t len = json_array_size(curves);
    long long trials = json_int(response, "trials");
    size_t gaps = 0;
    bool is_thinned = false;
    bool is_cut = false;
    for (size_t i = len; i > 0; i--) { /* the best last, above the others */
        const json_t *curve = json_array_get(curves, i - 1);
        is_thinned |= json_object_get(curve, "min") != NULL;
        is_cut |= json_flag(curve, "cut");
        gaps +=
            add_points(add_line(figure, subject, panel, curve), curve, &panel->y.scale);
    }
    figure->title = figure_text(figure, "%s: learning curves", subject->name);
    figure->description = figure_text(figure, "%s by step, with one line per %s.",
                                      panel->y.title, subject->noun);
    if ((long long)len < trials) {
        figure_note(figure, "Shown: %zu of %lld %ss.", len, trials, subject->noun);
    }
    if (is_thinned) {
        figure_note(
            figure,
            "Long curves show means of adjacent steps, and the best also their range.");
    }
    if (is_cut) {
        figure_note(figure, "A repeated trial's mean ends with its shortest run.");
    }
    if (gaps > 0) {
        figure_note(figure, "Not shown: values that are NaN or infinite.");
    }
    note_clipped_lines(figure, panel);
    return panel;
}
