/* SPDX-License-Identifier: Apache-2.0 */
/* plot_front.c – `winnow plot front`. */
#include "cli/plot/internal.h"

#include "base/json_reader.h"
#include "core/states.h"

#define ROWS 16

static const struct chart_glyph glyphs[MARKER_NR] = {
    [MARKER_FRONT] = { '*', INK_FIRST },      [MARKER_DOMINATED] = { '.', INK_FAINT },
    [MARKER_INFEASIBLE] = { '.', INK_FAINT }, [MARKER_ABOVE] = { '^', INK_FAINT },
    [MARKER_BELOW] = { 'v', INK_FAINT },      [MARKER_LEFT] = { '<', INK_FAINT },
    [MARKER_RIGHT] = { '>', INK_FAINT },
};

/* The first two, or the first and the one that --metric names. */
static enum err_code find_sides(const char *metric,
                                const json_t *found,
                                struct front_side *x,
                                struct front_side *y,
                                struct err *err)
{
    const json_t *objectives = json_object_get(found, "objectives");
    size_t second = 1;
    for (size_t i = 1; metric != NULL && i < json_array_size(objectives); i++) {
        const char *name = json_text(json_array_get(objectives, i), "metric");
        second = strcmp(name, metric) == 0 ? i : second;
    }
    *y = front_side_of(found, 0);
    *x = front_side_of(found, second);
    if (metric != NULL && strcmp(x->metric, metric) != 0) {
        return err_set(
            err, ERR_INVALID,
            "cannot plot '%s': --metric must name an objective other than the first",
            metric);
    }
    return ERR_OK;
}

static void add_rows(const struct plot *plot,
                     const json_t *found,
                     const struct front_side *x,
                     const struct front_side *y)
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
        const json_t *name = json_array_get(json_object_get(found, "names"), i);
        if (json_object_get(row, "name") == NULL) { /* a metric may have this name */
            json_put_optional(row, "name", json_string_value(name));
        }
    }
}

static enum err_code note_omissions(const struct plot *plot,
                                    const struct plot_subject *subject,
                                    size_t shown,
                                    struct err *err)
{
    AUTO_JSON json_t *summary = NULL;
    enum err_code code =
        look_ask(plot->look, "summary", "sweep", subject->ref, &summary, err);
    const json_t *counts = json_object_get(summary, "trials");
    long long all = 0;
    for (int state = 0; state < TRIAL_STATE_NR; state++) {
        all += json_int(counts, trial_state_name((enum trial_state)state));
    }
    if ((long long)shown < all) {
        figure_note(plot->figure, "Shown: %zu of %lld %ss, all with both results.",
                    shown, all, subject->noun);
    }
    return code;
}

static void print_legend(const struct plot *plot, const char *noun, size_t front)
{
    AUTO_STRBUF struct strbuf beyond = STRBUF_INIT(64);
    for (int marker = MARKER_ABOVE; marker <= MARKER_RIGHT; marker++) {
        if (figure_has_marker(plot->figure, (enum marker)marker)) {
            strbuf_addf(&beyond, " %c", glyphs[marker].mark);
        }
    }
    plot_caption(plot, INK_FAINT, "* Pareto front (%zu %ss)  . others %s%s", front,
                 noun, strbuf_cstr(&beyond), beyond.len > 0 ? " worse" : "");
}

enum err_code plot_front(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    struct plot_subject subject;
    struct front_side x = { .metric = NULL };
    struct front_side y = { .metric = NULL };
    if (subject_find(plot, plot_sweep(plot, 0), &subject, err) != ERR_OK) {
        return err->code;
    }
    bool declared = !subject.logged && plot->goal == NULL
                    && (plot->metric == NULL || strchr(plot->metric, ',') == NULL);
    enum err_code code =
        declared ? look_ask(plot->look, "results", "sweep", subject.ref, &found, err)
                 : metric_front(plot, &subject, &found, err);
    if (code != ERR_OK
        || find_sides(declared ? plot->metric : NULL, found, &x, &y, err) != ERR_OK) {
        return err->code;
    }
    const struct figure_panel *panel =
        front_figure(plot->figure, &subject, found, &x, &y);
    plot_caption(plot, INK_STRONG, "%s by %s", y.metric, x.metric);
    plot_print_panel(
        plot, panel,
        (struct chart_format){ .width = plot->width, .height = ROWS, .glyphs = glyphs },
        plot->out);
    print_legend(plot, subject.noun, (size_t)json_int(found, "front"));
    add_rows(plot, found, &x, &y);
    return plot->svg ? note_omissions(plot, &subject, panel->marks.len, err) : ERR_OK;
}
