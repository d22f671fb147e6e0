/* SPDX-License-Identifier: Apache-2.0 */
/* plot_curves.c – `winnow plot curves`. */
#include "cli/plot/internal.h"

#include "base/json_reader.h"

static void add_rows(const struct plot *plot, const json_t *curve)
{
    static const char *const bounds[] = { "min", "max" };
    const json_t *steps = json_object_get(curve, "step");
    for (size_t i = 0; i < json_array_size(steps) && !plot->drawn; i++) {
        json_t *row = json_object();
        json_push(plot->rows, row);
        json_put(row, "trial", json_incref(json_object_get(curve, "number")));
        json_put(row, "state", json_incref(json_object_get(curve, "state")));
        json_put(row, "step", json_incref(json_array_get(steps, i)));
        json_put(row, "value",
                 json_incref(json_array_get(json_object_get(curve, "value"), i)));
        json_put_optional(row, "name", json_str(curve, "name"));
        for (size_t k = 0; k < ARRAY_LEN(bounds); k++) {
            json_t *bound = json_array_get(json_object_get(curve, bounds[k]), i);
            if (bound != NULL) {
                json_put(row, bounds[k], json_incref(bound));
            }
        }
    }
}

static void say_curve(const struct plot *plot,
                      const struct plot_subject *subject,
                      const json_t *curve)
{
    const json_t *values = json_object_get(curve, "value");
    int64_t rank = curve_place(curve);
    plot_caption(plot, chart_series_glyph((size_t)rank - 1).ink,
                 "%lld %s, ends at %.6g", (long long)rank,
                 curve_name(plot->figure, subject, curve),
                 number_at(values, json_array_size(values) - 1));
}

enum err_code plot_curves(struct plot *plot, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    struct plot_subject subject;
    if (subject_find(plot, plot_sweep(plot, 0), &subject, err) != ERR_OK) {
        return err->code;
    }
    /* Plotting another metric's curves does not make it the objective. */
    bool other_metric = plot->metric != NULL && plot->goal == NULL;
    if (!other_metric) {
        subject_announce(plot, &subject, OBJECTIVE_RANKING);
    }
    json_put_optional(args, "smooth", plot->opts->values[OPT_SMOOTH]);
    if (subject_query(plot, &subject, "curves", args, &response, err) != ERR_OK) {
        return err->code;
    }
    if (other_metric) {
        subject_report_choice(response);
    }
    const struct figure_panel *panel = curves_figure(plot->figure, &subject, response);
    const json_t *curves = json_object_get(response, "curves");
    size_t len = json_array_size(curves);
    if (len == 0) {
        plot_caption(plot, INK_PLAIN, "%s: no %s has reported '%s' yet", subject.name,
                     subject.noun, panel->y.title);
        return ERR_OK;
    }
    plot_caption(plot, INK_STRONG, "%s: %s by step, %zu of %lld %ss", subject.name,
                 panel->y.title, len, (long long)json_int(response, "trials"),
                 subject.noun);
    plot_print_wide(plot, panel, trial_glyphs);
    for (size_t i = 0; i < len; i++) {
        add_rows(plot, json_array_get(curves, i));
    }
    for (size_t i = 0; i < len && curve_place(json_array_get(curves, i)) > 0; i++) {
        say_curve(plot, &subject, json_array_get(curves, i));
    }
    return ERR_OK;
}
