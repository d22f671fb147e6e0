/* SPDX-License-Identifier: Apache-2.0 */
/* plot_bars.c – bar charts: parameter importance and rungs. */
#include "cli/plot/internal.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/minmax.h"

#define NAME_CELLS_MAX 24
#define TEXT_CELLS     14
/* More rows would not fit on a page. */
#define FIGURE_ROWS_MAX 20
/* As a fraction of a row. */
#define BAR_THICKNESS 0.66

/* A row of a bar chart. Lengths are in units of the x axis. */
struct bar {
    const char *name;
    const char *figure_name; /* NULL: the same */
    size_t name_cells;
    double full, light; /* light is drawn behind full */
    double low, high;   /* an interval, if low < high */
    bool absent;        /* the text explains why there is no bar */
    const char *text;
    size_t text_cells;
};

struct bar_chart {
    struct figure_panel *panel;
    const char **names;
    size_t len;   /* of the rows added so far */
    double whole; /* the length of a bar that fills the terminal */
};

static struct bar_chart
bar_chart_new(struct figure *figure, size_t rows, struct figure_axis x, double whole)
{
    rows = (size_t)MIN_OF(rows, FIGURE_ROWS_MAX);
    const char **names = figure_items(figure, rows);
    struct figure_panel *panel = figure_add_panel(
        figure, x, (struct figure_axis){ .scale = scale_items(names, rows) });
    panel->lanes = 1;
    return (struct bar_chart){ .panel = panel, .names = names, .whole = whole };
}

static void add_bar(struct figure_panel *panel, double y, double length, enum fill fill)
{
    struct figure_bar bar = { { 0, y - BAR_THICKNESS / 2 },
                              { length, y + BAR_THICKNESS / 2 },
                              fill,
                              FIGURE_NO_TRIAL };
    vec_push(&panel->bars, bar);
}

static void
add_row(struct figure *figure, struct bar_chart *chart, const struct bar *bar)
{
    struct figure_panel *panel = chart->panel;
    double y = (double)chart->len;
    chart->names[chart->len++] =
        figure_text(figure, "%s", text_or(bar->figure_name, bar->name));
    if (bar->light > bar->full) {
        add_bar(panel, y, bar->light, FILL_LIGHT);
    }
    if (bar->full > 0) {
        add_bar(panel, y, bar->full, FILL_STRONG);
    }
    if (bar->low < bar->high) {
        vec_push(&panel->intervals,
                 ((struct figure_interval){ y, bar->low, bar->high }));
    }
    struct figure_row_text text = { y, figure_text(figure, "%s", bar->text),
                                    bar->absent };
    vec_push(&panel->row_texts, text);
}

static size_t names_width(const json_t *rows, const char *member)
{
    size_t width = 1;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        size_t cells =
            display_width(str_from(json_text(json_array_get(rows, i), member)));
        width = MAX_OF(cells, width);
    }
    return MIN_OF(NAME_CELLS_MAX, width);
}

static void
plot_bar(const struct plot *plot, struct bar_chart *chart, const struct bar *bar)
{
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(4096);
    size_t taken = bar->name_cells + bar->text_cells + 4;
    size_t width = plot->width > taken + 8 ? plot->width - taken : 8;
    size_t full = (size_t)lround(bar->full / chart->whole * (double)width);
    size_t light = (size_t)lround(bar->light / chart->whole * (double)width);
    output_clean(bar->name, &name);
    display_pad(strbuf_str(&name), bar->name_cells, DISPLAY_ASCII, plot->out);
    strbuf_adds(plot->out, "  ");
    for (size_t i = 0; i < width; i++) {
        unsigned shade = i < full ? CHART_SHADES : i < light ? 1 : 0;
        strbuf_adds(plot->out, shade_text(plot->style, shade));
    }
    strbuf_addf(plot->out, "  %s\n", bar->text);
    if (chart->len < chart->panel->y.scale.items_len) {
        add_row(plot->figure, chart, bar);
    }
}

/* ---- importance ---- */

static double percent_of(const json_t *row, const char *key)
{
    return 100 * clamp_f64(json_num(row, key), 0, 1);
}

/* A share that may be chance gets a light bar, and in text a question mark. */
static void draw_share(const struct plot *plot,
                       struct bar_chart *chart,
                       const json_t *row,
                       size_t name_cells)
{
    bool estimated = json_is_number(json_object_get(row, "importance"));
    double share = percent_of(row, "importance");
    bool important = json_flag(row, "important");
    AUTO_FREE char *text =
        estimated ? mem_printf("%5.1f %%%s", share,
                               important || share < 1 || plot->svg ? "" : " ?")
                  : mem_strdup(json_text(row, "reason"));
    plot_bar(plot, chart,
             &(struct bar){ .name = json_text(row, "parameter"),
                            .name_cells = name_cells,
                            .full = important ? share : 0,
                            .light = share,
                            .low = percent_of(row, "low"),
                            .high = percent_of(row, "high"),
                            .absent = !estimated,
                            .text = text,
                            .text_cells = estimated ? TEXT_CELLS : strlen(text) });
}

static void draw_shares(const struct plot *plot, const json_t *result)
{
    const json_t *rows = json_object_get(result, "parameters");
    const char *metric = json_text(result, "metric");
    size_t width = names_width(rows, "parameter");
    double most = 10;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        most = MAX_OF(most, percent_of(json_array_get(rows, i), "importance"));
        most = MAX_OF(most, percent_of(json_array_get(rows, i), "high"));
    }
    struct figure_axis x = { scale_numbers(0, most, false),
                             figure_text(plot->figure, "importance for %s (%%)",
                                         metric) };
    struct bar_chart chart = bar_chart_new(plot->figure, json_array_size(rows), x, 100);
    plot_caption(plot, INK_STRONG, "importance of each parameter for %s", metric);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        draw_share(plot, &chart, json_array_get(rows, i), width);
    }
}

static void describe_shares(struct figure *figure,
                            const struct plot_subject *subject,
                            const json_t *result)
{
    const json_t *rows = json_object_get(result, "parameters");
    figure->title = figure_text(figure, "%s: parameter importance", subject->name);
    figure->description =
        "The share of the variation in the results that each parameter "
        "explains, with its 90 % interval.";
    figure->fill_labels[FILL_STRONG] = "clear effect";
    figure->fill_labels[FILL_LIGHT] = "uncertain";
    figure->interval_label = "90 % interval";
    figure_note(figure, "Based on %lld of %lld %ss.",
                (long long)json_int(result, "counted"),
                (long long)json_int(result, "trials"), subject->noun);
    if (json_array_size(rows) > FIGURE_ROWS_MAX) {
        figure_note(figure, "Shown: the first %d of %zu parameters.", FIGURE_ROWS_MAX,
                    json_array_size(rows));
    }
    for (size_t i = 0; i < json_array_size(rows) && i < FIGURE_ROWS_MAX; i++) {
        const json_t *row = json_array_get(rows, i);
        if (json_str(row, "when") != NULL && json_str(row, "reason") == NULL) {
            figure_note(figure, "%s: among the %lld %ss with %s.",
                        json_text(row, "parameter"), (long long)json_int(row, "trials"),
                        subject->noun, json_text(row, "when"));
        }
    }
}

enum err_code plot_importance(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    struct plot_subject subject;
    if (subject_find(plot, plot_sweep(plot, 0), &subject, err) != ERR_OK) {
        return err->code;
    }
    subject_announce(plot, &subject, OBJECTIVE_PARAMETERS);
    if (subject_query(plot, &subject, "importance", args, &response, err) != ERR_OK) {
        return err->code;
    }
    const json_t *results = json_object_get(response, "objectives");
    if (results == NULL) {
        draw_shares(plot, response);
    }
    for (size_t i = 0; i < json_array_size(results); i++) {
        draw_shares(plot, json_array_get(results, i));
    }
    plot_caption(plot, INK_FAINT, "? uncertain: may have no effect");
    describe_shares(plot->figure, &subject, response);
    const json_t *rows = json_object_get(response, "parameters");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_push(plot->rows, json_deep_copy(json_array_get(rows, i)));
    }
    return ERR_OK;
}

/* ---- rungs ---- */

static void draw_rung(const struct plot *plot,
                      struct bar_chart *chart,
                      const json_t *rung,
                      bool brackets)
{
    double reached = json_num(rung, "reached");
    double went_on = json_num(rung, "went_on");
    long long bracket = json_int(rung, "bracket");
    long long step = json_int(rung, "step");
    AUTO_FREE char *name =
        mem_printf("%sstep %lld", bracket > 0 ? "later bracket, " : "", step);
    AUTO_FREE char *numbered = mem_printf("bracket %lld, step %lld", bracket, step);
    AUTO_FREE char *text = mem_printf("%.0f of %.0f", went_on, reached);
    plot_bar(plot, chart,
             &(struct bar){ .name = name,
                            .figure_name = brackets ? numbered : NULL,
                            .name_cells = bracket > 0 ? 24 : 12,
                            .full = went_on,
                            .light = reached,
                            .text = text,
                            .text_cells = TEXT_CELLS });
}

static void describe_rungs(struct figure *figure, const char *name, size_t rungs)
{
    figure->title = figure_text(figure, "%s: early stopping", name);
    figure->description = "The trials that were promoted at each rung, of those that "
                          "reached it.";
    figure->fill_labels[FILL_STRONG] = "promoted";
    figure->fill_labels[FILL_LIGHT] = "pruned";
    if (rungs == 0) {
        figure_note(figure, "No trial was pruned at a rung.");
    } else if (rungs > FIGURE_ROWS_MAX) {
        figure_note(figure, "Shown: the first %d of %zu rungs.", FIGURE_ROWS_MAX,
                    rungs);
    }
}

static void draw_rungs(const struct plot *plot, const char *name, const json_t *rungs)
{
    size_t len = json_array_size(rungs);
    double most = 1;
    bool brackets = false;
    for (size_t i = 0; i < len; i++) {
        const json_t *rung = json_array_get(rungs, i);
        most = MAX_OF(most, json_num(rung, "reached"));
        brackets = brackets || json_int(rung, "bracket") > 0;
        json_push(plot->rows, json_deep_copy(rung));
    }
    plot_caption(plot, INK_STRONG,
                 len > 0
                     ? "%s: trials promoted at each rung, of those that reached it"
                     : "%s: no trial was pruned at a rung; winnow trials lists those "
                       "pruned otherwise",
                 name);
    struct figure_axis x = { scale_numbers(0, most, false), "trials" };
    x.scale.integer = true;
    struct bar_chart chart = bar_chart_new(plot->figure, len, x, most);
    chart.panel->y.title = "rung";
    for (size_t i = 0; i < len; i++) {
        draw_rung(plot, &chart, json_array_get(rungs, i), brackets);
    }
    describe_rungs(plot->figure, name, len);
}

enum err_code plot_rungs(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    struct plot_subject subject;
    enum err_code code = subject_find(plot, plot_sweep(plot, 0), &subject, err);
    if (code == ERR_OK && subject.logged) {
        return err_set(err, ERR_USAGE,
                       "'%s' has no rungs, because winnow did not prune its runs; plot "
                       "curves shows where they stopped",
                       subject.name);
    }
    if (code == ERR_OK) {
        code = subject_refuse_metric(plot, &subject, err);
    }
    if (code == ERR_OK) {
        code = look_ask(plot->look, "show", "ref", subject.ref, &response, err);
    }
    if (code == ERR_OK) {
        draw_rungs(plot, subject.name, json_object_get(response, "rungs"));
    }
    return code;
}
