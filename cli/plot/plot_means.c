/* SPDX-License-Identifier: Apache-2.0 */
/* plot_means.c – `winnow plot curves` and `slice` with --by. */
#include "cli/plot/internal.h"

#include "base/json_reader.h"

static void add_rows(const struct plot *plot, const json_t *response)
{
    const json_t *all = json_object_get(response, "series");
    const json_t *notes = json_object_get(response, "notes");
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *series = json_array_get(all, i);
        const json_t *points = json_object_get(series, "points");
        for (size_t k = 0; k < json_array_size(points); k++) {
            json_t *row = json_copy(json_array_get(points, k));
            json_copy_member(series, "params", row, "params");
            json_push(plot->rows, row);
        }
    }
    output_say("%s", json_text(response, "caption"));
    for (size_t i = 0; i < json_array_size(notes); i++) {
        output_say("%s", json_string_value(json_array_get(notes, i)));
    }
}

static void draw_panel(const struct plot *plot, const struct figure_panel *panel)
{
    if (plot->figure->panels.len > 1) {
        plot_caption(plot, INK_STRONG, "%s%s%s", text_or(panel->title, ""),
                     panel->title != NULL ? ": " : "", panel->y.title);
    }
    if (!panel_is_empty(panel)) {
        plot_print_wide(plot, panel, trial_glyphs);
    }
    for (size_t i = 0; i < panel->lines.len; i++) {
        const struct figure_line *line = panel->lines.ptr[i];
        plot_caption(plot, chart_series_glyph(line->series).ink, "%c %s",
                     chart_curve_mark(line->series), line->label);
    }
}

static void draw(const struct plot *plot)
{
    plot_caption(plot, INK_STRONG, "%s", plot->figure->title);
    for (size_t i = 0; i < plot->figure->panels.len; i++) {
        draw_panel(plot, plot->figure->panels.ptr[i]);
    }
    for (size_t i = 0; i < plot->figure->notes.len; i++) { /* a caption would be cut */
        output_clean(plot->figure->notes.ptr[i], plot->out);
        strbuf_addc(plot->out, '\n');
    }
}

static enum err_code plot_means(const struct plot *plot,
                                const char *ref,
                                const char *parameter,
                                struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("kind", "series");
    AUTO_JSON json_t *response = NULL;
    struct plot_subject subject;
    json_object_update(args, plot->table);
    json_put_optional(args, "filter", plot->opts->values[OPT_FILTER]);
    json_put_optional(args, "parameter", parameter);
    json_put_optional(args, "smooth", plot->opts->values[OPT_SMOOTH]);
    json_put_i64(args, "points", plot->drawn ? MEANS_POINTS_MAX : 0);
    if (subject_find(plot, ref, &subject, err) != ERR_OK
        || subject_query(plot, &subject, "plot", args, &response, err) != ERR_OK) {
        return err->code;
    }
    if (plot->drawn) {
        means_figure(plot->figure, &subject, response);
        draw(plot);
    } else {
        add_rows(plot, response);
    }
    return ERR_OK;
}

enum err_code plot_mean_curves(struct plot *plot, struct err *err)
{
    return plot_means(plot, plot_sweep(plot, 0), NULL, err);
}

enum err_code plot_mean_slice(struct plot *plot, struct err *err)
{
    if (plot->args_len != 1 && plot->args_len != 2) {
        return err_set(
            err, ERR_USAGE,
            "plot slice with --by or a matrix takes [SWEEP] and one parameter");
    }
    return plot_means(plot, plot->args_len == 2 ? plot->args[0] : "last",
                      plot->args[plot->args_len - 1], err);
}
