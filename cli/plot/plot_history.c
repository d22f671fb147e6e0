/* SPDX-License-Identifier: Apache-2.0 */
/* plot_history.c – optimization history: the objective by trial, and the best
 * feasible value so far. With several sweeps, only the latter is drawn for each. */
#include "cli/plot/plot.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/mem.h"

static const char marks[] = "o+*#%@";

struct history {
    struct trials trials;
    double *best; /* owned; so far, NaN: none yet */
    double last_best;
    size_t last_at;
    bool missed; /* some trial misses a constraint */
};

static void read_best(struct history *h)
{
    double best = (double)NAN;
    h->best = mem_alloc_array(h->trials.len + 1, sizeof *h->best);
    for (size_t i = 0; i < h->trials.len; i++) {
        double value = trials_value(&h->trials, i);
        bool better = h->trials.maximize ? value > best : value < best;
        bool ranked =
            trials_is(&h->trials, i, "finished")
            || (h->trials.pruned_ranked && trials_is(&h->trials, i, "pruned"));
        bool counts = ranked && !trials_misses(&h->trials, i);
        h->missed = h->missed || trials_misses(&h->trials, i);
        if (counts && isfinite(value) && (isnan(best) || better)) {
            best = value;
            h->last_at = i;
        }
        h->best[i] = best;
    }
    h->last_best = best;
}

static void add_rows(const struct plot *plot, const struct history *h)
{
    for (size_t i = 0; i < h->trials.len && !plot->drawn; i++) {
        json_t *row = json_object();
        json_push(plot->rows, row);
        json_put_str(row, "sweep", json_text(h->trials.json, "sweep"));
        json_put(row, "trial", json_incref(json_array_get(h->trials.number, i)));
        json_put(row, "state", json_incref(json_array_get(h->trials.state, i)));
        json_put(row, "value", json_incref(json_array_get(h->trials.value, i)));
        json_put(row, "best", isnan(h->best[i]) ? json_null() : json_real(h->best[i]));
    }
}

/* A step line; with `mark` also that at each improvement. */
static void
draw_best(struct chart *chart, const struct history *h, enum ink ink, char mark)
{
    double before = (double)NAN;
    double from = 0;
    for (size_t i = 0; i < h->trials.len; i++) {
        double x = number_at(h->trials.number, i);
        double y = h->best[i];
        if (!isnan(before)) {
            chart_line(chart, &(struct chart_line){ from, before, x, before, '-', ink,
                                                    false });
        }
        if (!isnan(before) && y != before) {
            chart_line(chart, &(struct chart_line){ x, before, x, y, '|', ink, false });
        }
        if (mark != 0 && !isnan(y) && (isnan(before) || y != before)) {
            chart_mark(chart, x, y, mark, ink);
        }
        before = y;
        from = x;
    }
}

/* Of several sweeps only the lines are drawn, and each counts alike for the axis. */
#define SAMPLES_PER_SWEEP 50

static struct scale scale_of(const struct history *all, size_t len)
{
    struct value_range range = { .maximize = all[0].trials.maximize };
    size_t capacity = len > 1 ? len * SAMPLES_PER_SWEEP : all[0].trials.len;
    range.values = mem_alloc_array(capacity + 1, sizeof *range.values);
    for (size_t s = 0; s < len; s++) {
        const struct trials *t = &all[s].trials;
        size_t samples = len > 1 ? SAMPLES_PER_SWEEP : t->len;
        for (size_t i = 0; i < samples && t->len > 0; i++) {
            size_t at = t->len - 1 - i * t->len / samples;
            range.values[range.len++] = len > 1 ? all[s].best[at] : trials_value(t, i);
        }
    }
    struct scale scale = value_scale(&range);
    mem_free(range.values);
    return scale;
}

static double last_number(const struct history *all, size_t len)
{
    double last = 0;
    for (size_t s = 0; s < len; s++) {
        const struct trials *t = &all[s].trials;
        double number = t->len > 0 ? number_at(t->number, t->len - 1) : 0;
        last = number > last ? number : last;
    }
    return last;
}

static void
say_best(const struct plot *plot, const struct history *h, char mark, enum ink ink)
{
    const char *name = json_text(h->trials.json, "sweep");
    char lead[] = { mark, ' ', '\0' };
    int64_t trials = json_int(h->trials.json, "trials");
    if (isnan(h->last_best)) {
        plot_caption(plot, ink, "%s%s: no finished trial among %lld%s",
                     mark != 0 ? lead : "", name, (long long)trials,
                     h->missed ? " meets all constraints" : "");
        return;
    }
    AUTO_FREE char *what =
        plot->width < 60 ? mem_strdup("")
                         : mem_printf("best %s ", json_text(h->trials.json, "metric"));
    plot_caption(plot, ink, "%s%s: %s%.6g at trial %lld of %lld", mark != 0 ? lead : "",
                 name, what, h->last_best,
                 (long long)number_at(h->trials.number, h->last_at), (long long)trials);
}

static void draw(const struct plot *plot, const struct history *all, size_t len)
{
    double last = last_number(all, len);
    struct scale y = scale_of(all, len);
    struct scale x = scale_numbers(0, last > 0 ? last : 1, false);
    x.integer = true;
    AUTO_CHART struct chart chart =
        chart_new(plot->style, x, y, plot->width, plot->width < 60 ? 14 : 20);
    const struct trials *only = &all[0].trials;
    bool dense = is_dense(&chart, only->len);
    for (size_t i = 0; len == 1 && i < only->len; i++) {
        draw_trial(&chart, only, i, number_at(only->number, i), dense);
    }
    for (size_t s = 0; s < len; s++) {
        enum ink ink = len == 1 ? INK_FIRST : (enum ink)(INK_FIRST + s % INK_SERIES);
        char mark = marks[s % (sizeof marks - 1)];
        if (len == 1) {
            mark = '\0';
        }
        draw_best(&chart, &all[s], ink, mark);
        say_best(plot, &all[s], mark, len == 1 ? INK_STRONG : ink);
    }
    chart_print(&chart, plot->out);
    if (len == 1) {
        plot_legend(plot, only, &y,
                    plot->style.unicode ? "  line: best so far" : "  - best so far");
    }
}

enum err_code plot_history(struct plot *plot, struct err *err)
{
    size_t len = plot->args_len > 0 ? plot->args_len : 1;
    struct history *all = mem_alloc_array(len, sizeof *all);
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < len; i++) {
        code = trials_fetch(plot, plot_sweep(plot, i), false, &all[i].trials, err);
        if (code == ERR_OK) {
            read_best(&all[i]);
            add_rows(plot, &all[i]);
        }
    }
    if (code == ERR_OK) {
        draw(plot, all, len);
    }
    for (size_t i = 0; i < len; i++) {
        trials_fini(&all[i].trials);
        mem_free(all[i].best);
    }
    mem_free(all);
    return code;
}
