/* SPDX-License-Identifier: Apache-2.0 */
/* plot_curves.c – learning curves: the best three are numbered, the others faint. */
#include "cli/plot/plot.h"

#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"

#define NUMBERED 3
/* Of more curves all but those are dotted, so that they can still be seen. */
#define LINES_MAX 12

static enum err_code ask(const struct plot *plot, json_t **out, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("sweep", plot_sweep(plot, 0));
    json_put_optional(args, "metric", plot->metric);
    return look_query(plot->look, "curves", args, out, err);
}

/* 1 to NUMBERED for the best, else 0. */
static int64_t place_of(const json_t *curve)
{
    int64_t rank = json_int(curve, "rank");
    return rank <= NUMBERED ? rank : 0;
}

static struct chart chart_of(const struct plot *plot, const json_t *response)
{
    const json_t *curves = json_object_get(response, "curves");
    struct value_range range = { .maximize =
                                     strcmp(json_text(response, "goal"), "max") == 0 };
    size_t capacity = 1;
    double low = (double)INFINITY;
    double high = -(double)INFINITY;
    for (size_t c = 0; c < json_array_size(curves); c++) {
        capacity += json_array_size(json_object_get(json_array_get(curves, c), "step"));
    }
    range.values = mem_alloc_array(capacity, sizeof *range.values);
    for (size_t c = 0; c < json_array_size(curves); c++) {
        const json_t *steps = json_object_get(json_array_get(curves, c), "step");
        const json_t *values = json_object_get(json_array_get(curves, c), "value");
        for (size_t i = 0; i < json_array_size(steps); i++) {
            double step = number_at(steps, i);
            low = step < low ? step : low;
            high = step > high ? step : high;
            range.values[range.len++] = number_at(values, i);
        }
    }
    struct scale y = value_scale(&range);
    struct scale x = scale_numbers(low, high, false);
    x.integer = true;
    mem_free(range.values);
    return chart_new(plot->style, x, y, plot->width, plot->width < 60 ? 14 : 20);
}

static void draw_curve(struct chart *chart, const json_t *curve, bool dotted)
{
    int64_t rank = place_of(curve);
    const json_t *steps = json_object_get(curve, "step");
    const json_t *values = json_object_get(curve, "value");
    char mark = ".123"[rank];
    enum ink ink = rank > 0 ? (enum ink)(INK_FIRST + rank - 1) : INK_FAINT;
    size_t last = json_array_size(steps);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        if (isnan(number_at(values, i))) {
            continue;
        }
        size_t from = last < json_array_size(steps) ? last : i;
        chart_line(chart, &(struct chart_line){ .x0 = number_at(steps, from),
                                                .y0 = number_at(values, from),
                                                .x1 = number_at(steps, i),
                                                .y1 = number_at(values, i),
                                                .mark = mark,
                                                .ink = ink,
                                                .dotted = dotted && rank == 0 });
        last = i;
    }
    if (rank > 0 && last < json_array_size(steps)) {
        chart_mark(chart, number_at(steps, last), number_at(values, last), mark, ink);
    }
}

static void add_rows(const struct plot *plot, const json_t *curve)
{
    const json_t *steps = json_object_get(curve, "step");
    for (size_t i = 0; i < json_array_size(steps) && !plot->drawn; i++) {
        json_t *row = json_object();
        json_push(plot->rows, row);
        json_put(row, "trial", json_incref(json_object_get(curve, "number")));
        json_put(row, "state", json_incref(json_object_get(curve, "state")));
        json_put(row, "step", json_incref(json_array_get(steps, i)));
        json_put(row, "value",
                 json_incref(json_array_get(json_object_get(curve, "value"), i)));
    }
}

static void say_curve(const struct plot *plot, const json_t *curve)
{
    const json_t *values = json_object_get(curve, "value");
    int64_t rank = place_of(curve);
    plot_caption(plot, (enum ink)(INK_FIRST + rank - 1),
                 "%lld trial %lld, ends at %.6g", (long long)rank,
                 (long long)json_int(curve, "number"),
                 number_at(values, json_array_size(values) - 1));
}

enum err_code plot_curves(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    enum err_code code = ask(plot, &response, err);
    if (code != ERR_OK) {
        return code;
    }
    const json_t *curves = json_object_get(response, "curves");
    size_t len = json_array_size(curves);
    const char *metric = json_text(response, "metric");
    long long trials = json_int(response, "trials");
    if (len == 0) {
        plot_caption(plot, INK_PLAIN, "%s: no trial has reported '%s' yet",
                     json_text(response, "sweep"), metric);
        return ERR_OK;
    }
    AUTO_CHART struct chart chart = chart_of(plot, response);
    plot_caption(plot, INK_STRONG, "%s: %s by step, %zu of %lld trials",
                 json_text(response, "sweep"), metric, len, trials);
    for (size_t i = len; i > 0; i--) { /* the best last, above the others */
        draw_curve(&chart, json_array_get(curves, i - 1), len > LINES_MAX);
        add_rows(plot, json_array_get(curves, len - i));
    }
    chart_print(&chart, plot->out);
    for (size_t i = 0; i < len && place_of(json_array_get(curves, i)) > 0; i++) {
        say_curve(plot, json_array_get(curves, i));
    }
    return ERR_OK;
}
