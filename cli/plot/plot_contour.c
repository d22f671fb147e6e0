/* SPDX-License-Identifier: Apache-2.0 */
/* plot_contour.c – the objective over two parameters. Darker cells are near better
 * trials; regions far from all trials stay empty. */
#include "cli/plot/plot.h"

#include <math.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "cli/plot/param_axis.h"

/* Trials count for what is around them, less with the distance: by this part of each
 * axis. */
#define REACH 0.06
/* Below this weight there is no trial near. */
#define WEIGHT_MIN 0.05
/* More trials are not marked one by one. */
#define MARKS_MAX 150

struct contour {
    const struct trials *trials;
    struct param_axis x, y;
    struct chart chart;
    double *weights, *sums; /* of each cell: number and ranks of the trials there */
    bool missed;            /* some trial misses a constraint */
};

struct ranked {
    double value;
    size_t trial;
};

static int by_value(const void *a, const void *b)
{
    const struct ranked *x = a;
    const struct ranked *y = b;
    return x->value < y->value ? -1 : x->value > y->value;
}

static size_t cell_at(const struct scale *scale, double value, size_t n)
{
    double at = scale_at(scale, value) * (double)n;
    return at < 0 ? 0 : at >= (double)n ? n - 1 : (size_t)at;
}

static void count(struct contour *c, size_t trial, double rank)
{
    size_t column = cell_at(&c->x.scale, param_axis_at(&c->x, trial), c->chart.width);
    size_t row = cell_at(&c->y.scale, param_axis_at(&c->y, trial), c->chart.height);
    size_t at = (c->chart.height - 1 - row) * c->chart.width + column;
    c->weights[at] += 1;
    c->sums[at] += rank;
}

/* Puts each trial into its cell by its rank, 1 the best and 0 the worst, so that one
 * very bad value does not make all others alike. A stopped trial is ranked by its
 * forecast. It counts as the worst if it has none, as does a trial that misses a
 * constraint. Returns the best finished trial. */
static size_t collect(struct contour *c)
{
    struct ranked *ranked = mem_alloc_array(c->trials->len + 1, sizeof *ranked);
    size_t n = 0;
    for (size_t i = 0; i < c->trials->len; i++) {
        double value = trials_value(c->trials, i);
        if (isnan(param_axis_at(&c->x, i)) || isnan(param_axis_at(&c->y, i))) {
            continue;
        }
        c->missed = c->missed || trials_misses(c->trials, i);
        bool stopped = trials_is(c->trials, i, "pruned");
        if (trials_misses(c->trials, i)
            || (stopped && !trials_has_forecast(c->trials, i))) {
            count(c, i, 0);
        } else if (!isnan(value) && (stopped || trials_is(c->trials, i, "finished"))) {
            ranked[n++] = (struct ranked){ c->trials->maximize ? -value : value, i };
        }
    }
    qsort(ranked, n, sizeof *ranked, by_value);
    size_t best = SIZE_MAX;
    size_t same = 0; /* the first with this value: equal ones have equal ranks */
    for (size_t i = 0; i < n; i++) {
        same = ranked[i].value == ranked[same].value ? same : i;
        count(c, ranked[i].trial, 1 - (double)same / (double)n);
        if (best == SIZE_MAX && trials_is(c->trials, ranked[i].trial, "finished")) {
            best = ranked[i].trial;
        }
    }
    mem_free(ranked);
    return best;
}

/* How much a cell so many cells away counts; between choices nothing is shared. */
static double nearness(const struct param_axis *axis, size_t a, size_t b, size_t n)
{
    double width = (double)n;
    if (axis->items != NULL) {
        double x = scale_inverse(&axis->scale, ((double)a + 0.5) / width);
        double y = scale_inverse(&axis->scale, ((double)b + 0.5) / width);
        return lround(x) == lround(y) ? 1 : 0;
    }
    double far = ((double)a - (double)b) / width / REACH;
    return exp(-far * far / 2);
}

/* First along the rows, then along the columns: the same as both at once. */
static void smooth(const struct contour *c, double *cells)
{
    size_t width = c->chart.width;
    size_t height = c->chart.height;
    double *half = mem_alloc_array(width * height, sizeof *half);
    for (size_t i = 0; i < width * height; i++) {
        for (size_t k = 0; k < width; k++) {
            half[i] +=
                cells[i / width * width + k] * nearness(&c->x, i % width, k, width);
        }
    }
    for (size_t i = 0; i < width * height; i++) {
        cells[i] = 0;
        for (size_t k = 0; k < height; k++) {
            cells[i] +=
                half[k * width + i % width]
                * nearness(&c->y, height - 1 - i / width, height - 1 - k, height);
        }
    }
    mem_free(half);
}

static void shade(struct contour *c)
{
    size_t width = c->chart.width;
    ASSERT(width > 0);
    smooth(c, c->weights);
    smooth(c, c->sums);
    for (size_t i = 0; i < width * c->chart.height; i++) {
        if (c->weights[i] >= WEIGHT_MIN) {
            double good = c->sums[i] / c->weights[i];
            unsigned level = 1 + (unsigned)(good * CHART_SHADES);
            chart_shade(&c->chart, i % width, i / width,
                        level > CHART_SHADES ? CHART_SHADES : level);
        }
    }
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
}

static void draw_points(const struct plot *plot, struct contour *c, size_t best)
{
    for (size_t i = 0; i < c->trials->len; i++) {
        double x = param_axis_at(&c->x, i);
        double y = param_axis_at(&c->y, i);
        if (isnan(x) || isnan(y)) {
            continue;
        }
        add_row(plot, c, i);
        bool failed = trials_is(c->trials, i, "failed");
        if (c->trials->len <= MARKS_MAX
            && (failed || !isnan(trials_value(c->trials, i)))) {
            const char *mark = failed ? "x" : trials_misses(c->trials, i) ? "!" : "o";
            chart_mark(&c->chart, x, y, *mark, failed ? INK_BAD : INK_PLAIN);
        }
    }
    if (best != SIZE_MAX) {
        chart_mark(&c->chart, param_axis_at(&c->x, best), param_axis_at(&c->y, best),
                   '*', INK_STRONG);
    }
}

static void draw(const struct plot *plot, struct contour *c)
{
    size_t cells = c->chart.width * c->chart.height;
    c->weights = mem_alloc_array(cells, sizeof *c->weights);
    c->sums = mem_alloc_array(cells, sizeof *c->sums);
    size_t best = collect(c);
    shade(c);
    draw_points(plot, c, best);
    plot_caption(plot, INK_STRONG, "%s: %s by %s (across%s) and %s (up%s)",
                 json_text(c->trials->json, "sweep"),
                 json_text(c->trials->json, "metric"), c->x.name,
                 c->x.scale.log ? ", log" : "", c->y.name,
                 c->y.scale.log ? ", log" : "");
    chart_print(&c->chart, plot->out);
    if (best == SIZE_MAX) {
        plot_caption(plot, INK_FAINT, "no finished trial has both parameters%s",
                     c->trials->missed != NULL ? " and meets all constraints" : "");
    } else {
        plot_caption(plot, INK_FAINT,
                     "worse %s%s%s%s better  * best, %.6g at trial %lld",
                     shade_text(plot->style, 1), shade_text(plot->style, 2),
                     shade_text(plot->style, 3), shade_text(plot->style, 4),
                     trials_value(c->trials, best),
                     (long long)number_at(c->trials->number, best));
    }
    if (c->missed) {
        plot_caption(plot, INK_FAINT, "! violates a constraint; shaded as worst");
    }
    mem_free(c->weights);
    mem_free(c->sums);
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
                         .x = param_axis(&trials, two[0]),
                         .y = param_axis(&trials, two[1]) };
    c.chart = chart_new(plot->style, c.x.scale, c.y.scale, plot->width,
                        plot->width < 60 ? 14 : 20);
    draw(plot, &c);
    chart_fini(&c.chart);
    param_axis_fini(&c.x);
    param_axis_fini(&c.y);
    return ERR_OK;
}
