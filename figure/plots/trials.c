/* SPDX-License-Identifier: Apache-2.0 */
/* trials.c – reads the response of the `columns` query, and marks its trials the same
 * way in all plots of the objective. */
#include "figure/plots/plots.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/sort.h"
#include "figure/plots/trial_rank.h"

const char *subject_member(struct figure *figure,
                           const struct plot_subject *subject,
                           const char *name,
                           int64_t number)
{
    return name != NULL && name[0] != '\0'
               ? figure_text(figure, "%s", name)
               : figure_text(figure, "%s %lld", subject->noun, (long long)number);
}

void trials_read(struct plot_trials *trials)
{
    trials->number = json_object_get(trials->json, "number");
    trials->state = json_object_get(trials->json, "state");
    trials->value = json_object_get(trials->json, "value");
    trials->forecast = json_object_get(trials->json, "forecast");
    trials->missed = json_object_get(trials->json, "missed");
    trials->lower_fidelity = json_str(trials->json, "missed_label");
    trials->name = json_object_get(trials->json, "name");
    trials->goal_unknown =
        strcmp(json_text(trials->json, "goal_source"), "unknown") == 0;
    trials->len = json_array_size(trials->number);
    trials->maximize = strcmp(json_text(trials->json, "goal"), "max") == 0;
    trials->best = SIZE_MAX;
    for (size_t i = 0; i < trials->len; i++) {
        trials->best = trials_improves(trials, i, trials->best) ? i : trials->best;
    }
}

void trials_fini(struct plot_trials *trials)
{
    json_decref(trials->json);
    *trials = (struct plot_trials){ .json = NULL };
}

double number_at(const json_t *array, size_t i)
{
    const json_t *value = json_array_get(array, i);
    return json_is_number(value) ? json_number_value(value) : (double)NAN;
}

int64_t trials_number(const struct plot_trials *trials, size_t i)
{
    return json_integer_value(json_array_get(trials->number, i));
}

bool trials_has_forecast(const struct plot_trials *trials, size_t i)
{
    return !isnan(number_at(trials->forecast, i));
}

bool trials_misses(const struct plot_trials *trials, size_t i)
{
    return json_is_true(json_array_get(trials->missed, i));
}

double trials_value(const struct plot_trials *trials, size_t i)
{
    if (!trials_has_forecast(trials, i)) {
        return number_at(trials->value, i);
    }
    /* A forecast is too rough to outdo the best result. */
    double forecast = number_at(trials->forecast, i);
    double best = number_at(trials->value, trials->best);
    return trials->maximize ? fmin(forecast, best) : fmax(forecast, best);
}

bool trials_is(const struct plot_trials *trials, size_t i, const char *state)
{
    const char *is = json_string_value(json_array_get(trials->state, i));
    return is != NULL && strcmp(is, state) == 0;
}

bool trials_is_ranked(const struct plot_trials *trials, size_t i)
{
    return !isnan(trial_rank(trials->json, i));
}

bool trials_improves(const struct plot_trials *trials, size_t i, size_t best)
{
    double other = best == SIZE_MAX ? HUGE_VAL : trial_rank(trials->json, best);
    return trial_rank(trials->json, i) < other;
}

const char *
trials_name(struct figure *figure, const struct plot_trials *trials, size_t i)
{
    return subject_member(figure, &trials->subject,
                          json_string_value(json_array_get(trials->name, i)),
                          trials_number(trials, i));
}

void trials_put_name(const struct plot_trials *trials, size_t i, json_t *row)
{
    json_put_optional(row, "name", json_string_value(json_array_get(trials->name, i)));
}

/* A value is omitted if it is worse than the best 90 % by more than this many times
 * their range. */
#define OUTLIER_RANGES 2
/* Fewer values say less about their range, and so the limit is further out. */
#define OUTLIER_VALUES 16.0
/* An axis is logarithmic if its ends differ by at least this factor. */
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
    double limit =
        most + OUTLIER_RANGES * fmax(1, OUTLIER_VALUES / (double)n) * (most - best);
    for (size_t i = n; i > 0 && most > best && worst > limit; i--) {
        worst = sorted[i - 1];
    }
    mem_free(sorted);
    bool log = sign > 0 && best > 0 && worst / best >= LOG_QUOTIENT;
    return sign > 0 ? scale_numbers(best, worst, log)
                    : scale_numbers(-worst, -best, log);
}

enum marker trial_marker(const struct plot_trials *trials, size_t i)
{
    if (trials_is(trials, i, "failed")) {
        return MARKER_FAILED;
    }
    if (!trials_is(trials, i, "finished")) {
        return MARKER_STOPPED;
    }
    return trials_misses(trials, i) ? MARKER_INFEASIBLE : MARKER_FINISHED;
}

void trials_mark(struct figure_panel *panel,
                 const struct plot_trials *trials,
                 size_t i,
                 double x)
{
    enum marker marker = trial_marker(trials, i);
    double edge = trials->maximize ? -(double)INFINITY : (double)INFINITY;
    struct figure_point at = { x, marker == MARKER_FAILED ? edge
                                                          : trials_value(trials, i) };
    panel_add_trial(panel, at, marker, trials_number(trials, i));
}

/* Names the states of the trials that have the marker MARKER_STOPPED. */
static const char *stopped_label(struct figure *figure,
                                 const struct plot_trials *trials)
{
    static const char *const states[] = { "pruned", "cancelled", "running", "queued" };
    AUTO_STRBUF struct strbuf label = STRBUF_INIT(256);
    for (size_t s = 0; s < ARRAY_LEN(states); s++) {
        bool occurs = false;
        bool forecasts = false;
        for (size_t i = 0; i < trials->len; i++) {
            bool is = trials_is(trials, i, states[s]);
            occurs = occurs || (is && !isnan(trials_value(trials, i)));
            forecasts = forecasts || (is && trials_has_forecast(trials, i));
        }
        if (occurs) {
            strbuf_addf(&label, "%s%s%s", label.len > 0 ? " or " : "", states[s],
                        forecasts ? " (forecast)" : "");
        }
    }
    return figure_text(figure, "%s", strbuf_cstr(&label));
}

static void note_omissions(struct figure *figure, const struct plot_trials *trials)
{
    const char *noun = trials->subject.noun;
    int64_t all = json_int(trials->json, "trials");
    size_t without_value = 0;
    for (size_t i = 0; i < trials->len; i++) {
        bool shown = !isnan(trials_value(trials, i)) || trials_is(trials, i, "failed");
        without_value += shown ? 0 : 1;
    }
    if (all > (int64_t)trials->len) {
        figure_note(figure,
                    "A sample of %zu of the %lld %ss, which favours extreme values.",
                    trials->len, (long long)all, noun);
    }
    if (without_value > 0) {
        figure_note(figure, "Not shown: %zu %s%s without a finite value.",
                    without_value, noun, without_value == 1 ? "" : "s");
    }
}

void describe_trials(struct figure *figure,
                     const struct plot_trials *trials,
                     size_t best)
{
    const char **labels = figure->marker_labels;
    labels[MARKER_FINISHED] = "finished";
    labels[MARKER_STOPPED] = stopped_label(figure, trials);
    labels[MARKER_INFEASIBLE] =
        figure_text(figure, "%s", text_or(trials->lower_fidelity, "infeasible"));
    labels[MARKER_FAILED] = "failed";
    labels[MARKER_ABOVE] = "above the axis";
    labels[MARKER_BELOW] = "below the axis";
    if (best != SIZE_MAX) {
        labels[MARKER_BEST] =
            figure_text(figure, "best: %s (%.4g)", trials_name(figure, trials, best),
                        number_at(trials->value, best));
    }
    note_omissions(figure, trials);
}

void note_clipped_lines(struct figure *figure, const struct figure_panel *panel)
{
    size_t clipped = 0;
    for (size_t i = 0; i < panel->lines.len; i++) {
        const struct figure_line *line = panel->lines.ptr[i];
        bool beyond = false;
        for (size_t k = 0; k < line->points.len; k++) {
            double y = line->points.ptr[k].y;
            beyond = beyond || y < panel->y.scale.low || y > panel->y.scale.high;
        }
        clipped += beyond ? 1 : 0;
    }
    if (clipped > 0) {
        figure_note(figure, "The axis omits extreme values of %zu line%s.", clipped,
                    clipped == 1 ? "" : "s");
    }
}
