/* SPDX-License-Identifier: Apache-2.0 */
/* trials.c – fetches a sweep's trials with the `columns` query, and draws them the
 * same way in all plots of the objective. */
#include "cli/plot/plot.h"

#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sort.h"

/* The response has values of the first objective only. */
static enum err_code
check_metric(const struct plot *plot, const json_t *response, struct err *err)
{
    const char *objective = json_text(response, "metric");
    if (plot->metric == NULL || strcmp(plot->metric, objective) == 0) {
        return ERR_OK;
    }
    return err_set(err, ERR_USAGE,
                   "this plot draws only '%s', the first objective of '%s', not '%s': "
                   "omit --metric, or use plot curves, front or importance",
                   objective, json_text(response, "sweep"), plot->metric);
}

enum err_code trials_fetch(const struct plot *plot,
                           const char *sweep,
                           bool points,
                           struct trials *out,
                           struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("sweep", sweep);
    json_put_i64(args, "limit", PLOT_TRIALS_MAX);
    json_put_i64(args, "points", points ? 1 : 0);
    bool named = plot->args_len > 1; /* all but the first name parameters, … */
    bool important = points && !named && out->important > 0;
    if (important) {
        json_put_i64(args, "important", (int64_t)out->important);
    }
    if (points && (named || important)) { /* … or the first does too */
        json_t *names = json_array();
        json_put(args, "params", names);
        for (size_t i = 0; i < plot->args_len; i++) {
            json_push(names, json_string(plot->args[i]));
        }
    }
    if (points) {
        json_put_i64(args, "forecast", 1);
    }
    enum err_code code = look_query(plot->look, "columns", args, &out->json, err);
    if (code == ERR_USAGE && points) { /* an older coordinator has no forecasts */
        IGNORE_ERR(json_object_del(args, "forecast"), "it is there");
        code = look_query(plot->look, "columns", args, &out->json, err);
    }
    if (code == ERR_OK) {
        out->number = json_object_get(out->json, "number");
        out->state = json_object_get(out->json, "state");
        out->value = json_object_get(out->json, "value");
        out->forecast = json_object_get(out->json, "forecast");
        out->missed = json_object_get(out->json, "missed");
        out->pruned_ranked = json_flag(out->json, "pruned_ranked");
        out->len = json_array_size(out->number);
        out->maximize = strcmp(json_text(out->json, "goal"), "max") == 0;
    }
    return code == ERR_OK ? check_metric(plot, out->json, err) : code;
}

void trials_fini(struct trials *trials)
{
    json_decref(trials->json);
    *trials = (struct trials){ .json = NULL };
}

double number_at(const json_t *array, size_t i)
{
    const json_t *value = json_array_get(array, i);
    return json_is_number(value) ? json_number_value(value) : (double)NAN;
}

bool trials_has_forecast(const struct trials *trials, size_t i)
{
    return !isnan(number_at(trials->forecast, i));
}

bool trials_misses(const struct trials *trials, size_t i)
{
    return json_is_true(json_array_get(trials->missed, i));
}

double trials_value(const struct trials *trials, size_t i)
{
    return number_at(trials_has_forecast(trials, i) ? trials->forecast : trials->value,
                     i);
}

bool trials_is(const struct trials *trials, size_t i, const char *state)
{
    const char *is = json_string_value(json_array_get(trials->state, i));
    return is != NULL && strcmp(is, state) == 0;
}

/* What is worse than the worst of nine tenths by more than this many times their range
 * is left out. */
#define OUTLIER_RANGES 2
/* A quotient from which on an axis is logarithmic. */
#define LOG_QUOTIENT 200

struct scale value_scale(const struct value_range *range)
{
    double *sorted = mem_alloc_array(range->len + 1, sizeof *sorted);
    double sign = range->maximize ? -1 : 1;
    size_t n = 0;
    for (size_t i = 0; i < range->len; i++) {
        if (isfinite(range->values[i])) {
            sorted[n++] = sign * range->values[i];
        }
    }
    if (n == 0) {
        mem_free(sorted);
        return scale_numbers(0, 1, false);
    }
    sort_doubles(sorted, n);
    double best = sorted[0];
    double worst = sorted[n - 1];
    double most = sorted[(n - 1) * 9 / 10];
    double limit = most + OUTLIER_RANGES * (most - best);
    for (size_t i = n; i > 0 && most > best && worst > limit; i--) {
        worst = sorted[i - 1];
    }
    mem_free(sorted);
    bool log = sign > 0 && best > 0 && worst / best >= LOG_QUOTIENT;
    return sign > 0 ? scale_numbers(best, worst, log)
                    : scale_numbers(-worst, -best, log);
}

bool is_dense(const struct chart *chart, size_t trials)
{
    return 2 * trials > chart->width * chart->height;
}

void draw_trial(
    struct chart *chart, const struct trials *trials, size_t i, double x, bool dense)
{
    double value = trials_value(trials, i);
    double edge = trials->maximize ? chart->y.low : chart->y.high;
    if (trials_is(trials, i, "failed")) {
        chart_mark(chart, x, edge, 'x', INK_BAD);
    } else if (isnan(value)) {
        return;
    } else if (trials->maximize ? value < edge : value > edge) {
        chart_mark(chart, x, edge, trials->maximize ? 'v' : '^', INK_FAINT);
    } else if (!trials_is(trials, i, "finished")) {
        chart_mark(chart, x, value, '.', INK_FAINT);
    } else if (trials_misses(trials, i)) {
        chart_mark(chart, x, value, '!', INK_FAINT);
    } else if (dense) {
        chart_dense_dot(chart, x, value, INK_PLAIN);
    } else {
        chart_mark(chart, x, value, 'o', INK_PLAIN);
    }
}

void plot_legend(const struct plot *plot,
                 const struct trials *trials,
                 const struct scale *y,
                 const char *more)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1024);
    size_t failed = 0;
    size_t open = 0;
    bool beyond = false;
    bool missed = false;
    bool forecasts = false;
    for (size_t i = 0; i < trials->len; i++) {
        bool ended = trials_is(trials, i, "finished");
        double value = trials_value(trials, i);
        beyond = beyond || (trials->maximize ? value < y->low : value > y->high);
        missed = missed || (ended && trials_misses(trials, i));
        forecasts = forecasts || trials_has_forecast(trials, i);
        failed += trials_is(trials, i, "failed") ? 1 : 0;
        open += !ended && !isnan(trials_value(trials, i)) ? 1 : 0;
    }
    strbuf_adds(&text, "o finished");
    strbuf_adds(&text, open > 0 ? "  . pruned or running" : "");
    strbuf_adds(&text, forecasts ? " (forecast)" : "");
    strbuf_adds(&text, missed ? "  ! violates a constraint" : "");
    strbuf_adds(&text, failed > 0 ? "  x failed" : "");
    strbuf_adds(&text, beyond ? trials->maximize ? "  v worse" : "  ^ worse" : "");
    plot_caption(plot, INK_FAINT, "%s%s", strbuf_cstr(&text), more);
}
