/* SPDX-License-Identifier: Apache-2.0 */
/* plot_slice.c – the objective against each parameter, in small panels that are
 * placed side by side if two fit. */
#include "cli/plot/plot.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "cli/plot/param_axis.h"
#include "cli/term/display.h"

#define PANEL_CELLS_MIN 38
#define PANEL_ROWS      10
#define PANEL_GAP       2
/* Without names only so many are drawn: a page. */
#define PANELS_DEFAULT 6

static void add_rows(const struct plot *plot,
                     const struct trials *trials,
                     const struct param_axis *axis)
{
    for (size_t i = 0; i < trials->len && !plot->drawn; i++) {
        if (isnan(param_axis_at(axis, i))) {
            continue;
        }
        json_t *row = json_object();
        json_push(plot->rows, row);
        json_put_str(row, "parameter", axis->name);
        json_put(row, "trial", json_incref(json_array_get(trials->number, i)));
        json_put(row, "state", json_incref(json_array_get(trials->state, i)));
        json_put(row, "x", json_incref(json_array_get(axis->x, i)));
        json_put(row, "value", json_incref(json_array_get(trials->value, i)));
        if (trials_has_forecast(trials, i)) {
            json_put_f64(row, "forecast", trials_value(trials, i));
        }
    }
}

/* Whole numbers of a range up to this are spread as choices are. */
#define WHOLE_MAX 20

/* Where a trial is drawn: those of one choice beside each other instead of in one
 * column, evenly by the golden ratio. */
static double spread(const struct param_axis *axis, size_t trial)
{
    double place = fmod((double)trial * 0.618034, 1) - 0.5;
    bool few = axis->scale.integer && !axis->scale.log
               && axis->scale.high - axis->scale.low < WHOLE_MAX;
    double x = param_axis_at(axis, trial);
    double moved = x + place * 0.7;
    bool inside = moved >= axis->scale.low && moved <= axis->scale.high;
    return axis->items != NULL || (few && inside) ? moved : x;
}

static void draw_panel(const struct plot *plot,
                       const struct trials *trials,
                       struct scale y,
                       size_t param,
                       size_t width,
                       struct strbuf *out)
{
    AUTO_PARAM_AXIS struct param_axis axis = param_axis(trials, param);
    AUTO_CHART struct chart chart =
        chart_new(plot->style, axis.scale, y, width, PANEL_ROWS);
    AUTO_FREE char *title =
        axis.active < trials->len
            ? mem_printf("%s%s (%zu of %zu trials)", axis.name,
                         axis.scale.log ? ", log" : "", axis.active, trials->len)
            : mem_printf("%s%s", axis.name, axis.scale.log ? ", log" : "");
    bool dense = is_dense(&chart, axis.active);
    for (size_t i = 0; i < trials->len; i++) {
        double x = param_axis_at(&axis, i);
        if (!isnan(x)) {
            draw_trial(&chart, trials, i, spread(&axis, i), dense);
        }
    }
    display_pad(str_from(title), width, DISPLAY_ASCII, out);
    strbuf_addc(out, '\n');
    chart_print(&chart, out);
    add_rows(plot, trials, &axis);
}

/* Joins the lines of two pictures; right may be empty. */
static void
print_pair(const struct strbuf *left, const struct strbuf *right, struct strbuf *out)
{
    struct str a = strbuf_str(left);
    struct str b = strbuf_str(right);
    struct str line;
    while (str_split_next(&a, '\n', &line) && line.len > 0) {
        strbuf_add_str(out, line);
        if (b.len > 0 && str_split_next(&b, '\n', &line)) {
            display_pad(str_from(""), PANEL_GAP, DISPLAY_ASCII, out);
            strbuf_add_str(out, line);
        }
        strbuf_addc(out, '\n');
    }
}

static void draw(const struct plot *plot,
                 const struct trials *trials,
                 const size_t *params,
                 size_t len)
{
    struct value_range range = { .len = trials->len, .maximize = trials->maximize };
    range.values = mem_alloc_array(trials->len + 1, sizeof *range.values);
    for (size_t i = 0; i < trials->len; i++) {
        range.values[i] = trials_value(trials, i);
    }
    struct scale y = value_scale(&range);
    mem_free(range.values);
    bool pairs = len > 1 && plot->width >= 2 * PANEL_CELLS_MIN + PANEL_GAP;
    size_t width = pairs ? (plot->width - PANEL_GAP) / 2 : plot->width;
    for (size_t i = 0; i < len; i += pairs ? 2 : 1) {
        AUTO_STRBUF struct strbuf left = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        AUTO_STRBUF struct strbuf right = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        draw_panel(plot, trials, y, params[i], width, &left);
        if (pairs && i + 1 < len) {
            draw_panel(plot, trials, y, params[i + 1], width, &right);
        }
        print_pair(&left, &right, plot->out);
    }
    plot_legend(plot, trials, &y, "");
}

enum err_code plot_slice(struct plot *plot, struct err *err)
{
    AUTO_TRIALS struct trials trials = { .important = PANELS_DEFAULT };
    size_t first = 0;
    enum err_code code = params_fetch(plot, &trials, &first, err);
    if (code != ERR_OK) {
        return code;
    }
    size_t all = json_array_size(json_object_get(trials.json, "params"));
    size_t named = plot->args_len - first;
    AUTO_FREE size_t *params = mem_alloc_array(named + PANELS_DEFAULT, sizeof *params);
    for (size_t i = 0; code == ERR_OK && i < named; i++) {
        code = param_find(&trials, plot->args[first + i], &params[i], err);
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t len = named > 0 ? named : params_important(&trials, params);
    plot_caption(plot, INK_STRONG, "%s: %s by parameter",
                 json_text(trials.json, "sweep"), json_text(trials.json, "metric"));
    draw(plot, &trials, params, len);
    if (named == 0 && len < all) {
        plot_caption(plot, INK_FAINT, "%zu more parameters: name them to plot them",
                     all - len);
    }
    return ERR_OK;
}
