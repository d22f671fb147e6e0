/* SPDX-License-Identifier: Apache-2.0 */
/* plot_history.c – `winnow plot history`. */
#include "cli/plot/internal.h"

#include <math.h>

#include "base/json_reader.h"

static void add_rows(const struct plot *plot, const struct history_plot *h)
{
    for (size_t i = 0; i < h->trials.len && !plot->drawn; i++) {
        json_t *row = json_object();
        json_push(plot->rows, row);
        json_put_str(row, "sweep", json_text(h->trials.json, "sweep"));
        json_put(row, "trial", json_incref(json_array_get(h->trials.number, i)));
        json_put(row, "state", json_incref(json_array_get(h->trials.state, i)));
        json_put(row, "value", json_incref(json_array_get(h->trials.value, i)));
        json_put(row, "best", isnan(h->best[i]) ? json_null() : json_real(h->best[i]));
        trials_put_name(&h->trials, i, row);
    }
}

static void say_best(const struct plot *plot,
                     const struct history_plot *h,
                     struct chart_glyph glyph)
{
    const char *name = json_text(h->trials.json, "sweep");
    const char *noun = h->trials.subject.noun;
    char lead[] = { glyph.mark, ' ', '\0' };
    long long trials = json_int(h->trials.json, "trials");
    if (h->trials.goal_unknown) {
        plot_caption(plot, glyph.ink, "%s%s: %s of %lld %ss; --goal shows the best",
                     lead, name, json_text(h->trials.json, "metric"), trials, noun);
        return;
    }
    if (isnan(h->last_best)) {
        plot_caption(plot, glyph.ink, "%s%s: no finished %s among %lld%s", lead, name,
                     noun, trials,
                     !h->missed                         ? ""
                     : h->trials.lower_fidelity != NULL ? " has the full fidelity"
                                                        : " meets all constraints");
        return;
    }
    AUTO_FREE char *what =
        plot->width < 60 ? mem_strdup("")
                         : mem_printf("best %s ", json_text(h->trials.json, "metric"));
    plot_caption(plot, glyph.ink, "%s%s: %s%.6g at %s of %lld%s", lead, name, what,
                 h->last_best, trials_name(plot->figure, &h->trials, h->last_at),
                 trials, h->trials.subject.logged ? " runs" : "");
}

static void draw(const struct plot *plot, const struct history_plot *all, size_t len)
{
    history_figure(plot->figure, all, len);
    const struct figure_panel *panel = plot->figure->panels.ptr[0];
    for (size_t s = 0; s < len; s++) {
        say_best(plot, &all[s],
                 len > 1 ? chart_series_glyph(s)
                         : (struct chart_glyph){ '\0', INK_STRONG });
    }
    plot_print_wide(plot, panel, trial_glyphs);
    if (len == 1) {
        const char *line =
            plot->style.unicode ? "  line: best so far" : "  - best so far";
        plot_legend(plot, &all->trials, &panel->y.scale,
                    all->trials.goal_unknown ? "" : line);
    }
}

enum err_code plot_history(struct plot *plot, struct err *err)
{
    size_t len = plot->args_len > 0 ? plot->args_len : 1;
    struct history_plot *all = mem_alloc_array(len, sizeof *all);
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < len; i++) {
        code = subject_find(plot, plot_sweep(plot, i), &all[i].trials.subject, err);
        if (code == ERR_OK) {
            subject_announce(plot, &all[i].trials.subject, OBJECTIVE_RANKING);
            code = trials_fetch(plot, false, &all[i].trials, err);
        }
        if (code == ERR_OK) {
            history_plot_read(&all[i]);
            add_rows(plot, &all[i]);
        }
    }
    if (code == ERR_OK) {
        draw(plot, all, len);
    }
    for (size_t i = 0; i < len; i++) {
        history_plot_fini(&all[i]);
    }
    mem_free(all);
    return code;
}
