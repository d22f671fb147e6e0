/* SPDX-License-Identifier: Apache-2.0 */
/* plot_front.c – a scatter plot of two objectives, with the Pareto front marked. */
#include "cli/plot/plot.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"

#define ROWS 16

/* Of one objective: its values by trial, as `results` has them. */
struct side {
    const char *metric;
    const json_t *values;
    struct scale scale;
};

/* The first two, or the first and the one that --metric names. */
static enum err_code find_sides(const struct plot *plot,
                                const json_t *found,
                                struct side *x,
                                struct side *y,
                                struct err *err)
{
    const json_t *objectives = json_object_get(found, "objectives");
    const json_t *values = json_object_get(found, "values");
    size_t second = 1;
    for (size_t i = 1; plot->metric != NULL && i < json_array_size(objectives); i++) {
        const char *name = json_text(json_array_get(objectives, i), "metric");
        second = strcmp(name, plot->metric) == 0 ? i : second;
    }
    y->metric = json_text(json_array_get(objectives, 0), "metric");
    y->values = json_array_get(values, 0);
    x->metric = json_text(json_array_get(objectives, second), "metric");
    x->values = json_array_get(values, second);
    if (plot->metric != NULL && strcmp(x->metric, plot->metric) != 0) {
        return err_set(
            err, ERR_INVALID,
            "cannot plot '%s': --metric must name an objective other than the first",
            plot->metric);
    }
    return ERR_OK;
}

static struct scale scale_of(const json_t *values, bool maximize)
{
    size_t len = json_array_size(values);
    struct value_range range = { .len = len, .maximize = maximize };
    range.values = mem_alloc_array(len + 1, sizeof *range.values);
    for (size_t i = 0; i < len; i++) {
        range.values[i] = number_at(values, i);
    }
    struct scale scale = value_scale(&range);
    mem_free(range.values);
    return scale;
}

static void add_rows(const struct plot *plot,
                     const json_t *found,
                     const struct side *x,
                     const struct side *y)
{
    const json_t *numbers = json_object_get(found, "numbers");
    size_t front = (size_t)json_int(found, "front");
    for (size_t i = 0; i < json_array_size(numbers) && !plot->drawn; i++) {
        json_t *row = json_object();
        json_push(plot->rows, row);
        json_put(row, "trial", json_incref(json_array_get(numbers, i)));
        json_put(row, y->metric, json_incref(json_array_get(y->values, i)));
        json_put(row, x->metric, json_incref(json_array_get(x->values, i)));
        json_put_bool(row, "front", i < front);
    }
}

static bool is_max(const json_t *found, const char *metric)
{
    const json_t *objectives = json_object_get(found, "objectives");
    bool max = false;
    for (size_t i = 0; i < json_array_size(objectives); i++) {
        const json_t *one = json_array_get(objectives, i);
        max = max
              || (strcmp(json_text(one, "metric"), metric) == 0
                  && strcmp(json_text(one, "goal"), "max") == 0);
    }
    return max;
}

enum err_code plot_front(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    struct side x = { .metric = NULL };
    struct side y = { .metric = NULL };
    enum err_code code =
        look_ask(plot->look, "results", "sweep", plot_sweep(plot, 0), &found, err);
    if (code != ERR_OK || find_sides(plot, found, &x, &y, err) != ERR_OK) {
        return err->code;
    }
    x.scale = scale_of(x.values, is_max(found, x.metric));
    y.scale = scale_of(y.values, is_max(found, y.metric));
    AUTO_CHART struct chart chart =
        chart_new(plot->style, x.scale, y.scale, plot->width, ROWS);
    size_t front = (size_t)json_int(found, "front");
    for (size_t i = json_array_size(x.values); i-- > 0;) { /* the front covers others */
        double at_x = number_at(x.values, i);
        double at_y = number_at(y.values, i);
        chart_mark(&chart, at_x, at_y, i < front ? '*' : '.',
                   i < front ? INK_FIRST : INK_FAINT);
    }
    plot_caption(plot, INK_STRONG, "%s by %s", y.metric, x.metric);
    chart_print(&chart, plot->out);
    plot_caption(plot, INK_FAINT, "* Pareto front (%zu trials)  . others", front);
    add_rows(plot, found, &x, &y);
    return ERR_OK;
}
