/* SPDX-License-Identifier: Apache-2.0 */
/* history.c – optimization history: the objective by trial, and the best feasible value
 * so far. With several sweeps, only the latter is drawn for each. */
#include "figure/plots/plots.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/minmax.h"

void history_plot_read(struct history_plot *h)
{
    double best = (double)NAN;
    h->best = mem_alloc_array(h->trials.len + 1, sizeof *h->best);
    h->last_at = SIZE_MAX;
    for (size_t i = 0; i < h->trials.len; i++) {
        h->missed = h->missed || trials_misses(&h->trials, i);
        if (trials_improves(&h->trials, i, h->last_at)) {
            best = trials_value(&h->trials, i);
            h->last_at = i;
        }
        h->best[i] = best;
    }
    h->last_best = best;
}

/* With several sweeps, each contributes this many values to the range of the axis. */
#define SAMPLES_PER_SWEEP 50

/* The early values of pruned trials would flatten the results. They count only until
 * the finished trials span a range. */
static struct scale scale_of_one(const struct plot_trials *trials)
{
    AUTO_FREE double *values = mem_alloc_array(trials->len + 1, sizeof *values);
    struct value_range range = { .values = values, .maximize = trials->maximize };
    bool varies = false;
    for (size_t i = 0; i < trials->len; i++) {
        if ((trials_is(trials, i, "finished") || i == trials->best)
            && isfinite(trials_value(trials, i))) {
            values[range.len++] = trials_value(trials, i);
            varies = varies || trials_value(trials, i) != values[0];
        }
    }
    for (size_t i = 0; !varies && i < trials->len; i++) {
        values[i] = trials_value(trials, i);
    }
    range.len = varies ? range.len : trials->len;
    return value_scale(&range);
}

static struct scale scale_of(const struct history_plot *all, size_t len)
{
    if (len == 1) {
        return scale_of_one(&all->trials);
    }
    struct value_range range = { .maximize = all[0].trials.maximize };
    range.values = mem_alloc_array(len * SAMPLES_PER_SWEEP, sizeof *range.values);
    for (size_t s = 0; s < len; s++) {
        const struct plot_trials *t = &all[s].trials;
        for (size_t i = 0; i < SAMPLES_PER_SWEEP && t->len > 0; i++) {
            size_t at = t->len - 1 - i * t->len / SAMPLES_PER_SWEEP;
            range.values[range.len++] = all[s].best[at];
        }
    }
    struct scale scale = value_scale(&range);
    mem_free(range.values);
    return scale;
}

static double last_number(const struct history_plot *all, size_t len)
{
    double last = 0;
    for (size_t s = 0; s < len; s++) {
        const struct plot_trials *t = &all[s].trials;
        double number = t->len > 0 ? number_at(t->number, t->len - 1) : 0;
        last = MAX_OF(number, last);
    }
    return last;
}

static struct figure_line *add_best_line(struct figure_panel *panel,
                                         const struct history_plot *h,
                                         enum line_style style,
                                         const char *label)
{
    struct figure_line *line =
        panel_add_line(panel, style, isnan(h->last_best) ? NULL : label);
    line->steps = true;
    for (size_t i = 0; i < h->trials.len; i++) {
        line_add_point(line, number_at(h->trials.number, i), h->best[i]);
    }
    return line;
}

static void describe_one(struct figure *figure,
                         struct figure_panel *panel,
                         const struct history_plot *h)
{
    const struct plot_trials *trials = &h->trials;
    for (size_t i = 0; i < trials->len; i++) {
        trials_mark(panel, trials, i, number_at(trials->number, i));
    }
    panel_add_mark(panel, number_at(trials->number, h->last_at), h->last_best,
                   MARKER_BEST);
    add_best_line(panel, h, LINE_BEST, "best so far");
    panel->y.title = figure_text(figure, "%s", json_text(trials->json, "metric"));
    figure->title =
        figure_text(figure, "%s: optimization history", trials->subject.name);
    figure->description =
        figure_text(figure, "The value of %s by %s number, with the best value so far.",
                    panel->y.title, trials->subject.noun);
    describe_trials(figure, trials, h->last_at);
}

static bool have_one_metric(const struct history_plot *all, size_t len)
{
    for (size_t s = 1; s < len; s++) {
        if (strcmp(json_text(all[s].trials.json, "metric"),
                   json_text(all[0].trials.json, "metric"))
            != 0) {
            return false;
        }
    }
    return true;
}

static void describe_several(struct figure *figure,
                             struct figure_panel *panel,
                             const struct history_plot *all,
                             size_t len)
{
    bool one_metric = have_one_metric(all, len);
    for (size_t s = 0; s < len; s++) {
        const struct plot_trials *trials = &all[s].trials;
        const char *label = one_metric
                                ? trials->subject.name
                                : figure_text(figure, "%s (%s)", trials->subject.name,
                                              json_text(trials->json, "metric"));
        add_best_line(panel, &all[s], LINE_SERIES, label)->series = s;
        if (isnan(all[s].last_best)) {
            figure_note(figure, "Not shown: %s, which has no best value.", label);
        }
    }
    panel->y.title =
        figure_text(figure, "best %s so far",
                    one_metric ? json_text(all[0].trials.json, "metric") : "value");
    figure->title = "optimization history";
    figure->description = figure_text(figure, "The %s of %zu sweeps, by trial number.",
                                      panel->y.title, len);
    note_clipped_lines(figure, panel);
}

void history_figure(struct figure *figure, const struct history_plot *all, size_t len)
{
    double last = last_number(all, len);
    struct figure_axis x = { scale_numbers(0, last > 0 ? last : 1, false),
                             all[0].trials.subject.noun };
    x.scale.integer = true;
    struct figure_panel *panel = figure_add_panel(
        figure, x, (struct figure_axis){ .scale = scale_of(all, len) });
    if (len == 1) {
        describe_one(figure, panel, all);
    } else {
        describe_several(figure, panel, all, len);
    }
}

void history_plot_fini(struct history_plot *h)
{
    trials_fini(&h->trials);
    mem_free(h->best);
}
