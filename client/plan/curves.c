/* SPDX-License-Identifier: Apache-2.0 */
/* curves.c – judges the order of a trial's printed values and saved files. It uses
 * positions in the output, because a quick program's times are all the same. */
#include "client/plan/plan.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "core/metric_name.h"

#define AUTO_CURVE CLEANUP(printed_curve_fini)

static struct printed_point last_of(const struct printed_curve *curve)
{
    return curve->points.ptr[curve->points.len - 1];
}

/* A step that goes back starts a fit only if the curve continues from there: LightGBM
 * repeats its best iteration at the end. */
static size_t count_fits(const struct printed_curve *curve)
{
    const struct printed_point *points = curve->points.ptr;
    size_t restarts = 0;
    for (size_t i = 1; i + 1 < curve->points.len; i++) {
        restarts +=
            points[i].step < points[i - 1].step && points[i + 1].step > points[i].step;
    }
    return restarts == 0 && curve->is_of_parts ? curve->points.len : restarts + 1;
}

static size_t find_best(const struct printed_curve *curve, bool max)
{
    const struct printed_point *points = curve->points.ptr;
    size_t best = 0;
    for (size_t i = 1; i < curve->points.len; i++) {
        if (max ? points[i].value > points[best].value
                : points[i].value < points[best].value) {
            best = i;
        }
    }
    return best;
}

/* The first value is one too. */
static size_t count_improvements(const struct printed_curve *curve, bool max)
{
    const struct printed_point *points = curve->points.ptr;
    size_t count = 1;
    for (size_t i = 1, best = 0; i < curve->points.len; i++) {
        if (max ? points[i].value > points[best].value
                : points[i].value < points[best].value) {
            best = i;
            count++;
        }
    }
    return count;
}

size_t output_find_last_end(struct str output, struct str text)
{
    size_t end = 0;
    while (text.len > 0) {
        struct str rest = str_sub(output, end, SIZE_MAX);
        size_t at = str_find(rest, text);
        if (at == rest.len) {
            break;
        }
        end += at + text.len;
    }
    return end;
}

/* Whether the program went back to its best step, or saved a file for the last time
 * next to it and trained on. A file that it saves at every step shows nothing. */
static bool keeps_best(const struct printed_curve *curve,
                       bool max,
                       struct str output,
                       json_t *saves)
{
    const struct printed_point *points = curve->points.ptr;
    size_t len = curve->points.len;
    size_t best = find_best(curve, max);
    if (len > 1 && points[len - 1].value == points[len - 2].value) {
        len--; /* a final evaluation of the last step */
    }
    if (len > 1 && points[len - 1].step < points[len - 2].step
        && points[len - 1].value == points[best].value) {
        return true;
    }
    if (best + 1 == len) {
        return false;
    }
    /* A program may save before it prints, but earlier files are not from training. */
    size_t from = points[best > 0 ? best - 1 : 0].end;
    const char *file = NULL;
    json_t *lines = NULL;
    json_object_foreach(saves, file, lines)
    {
        size_t count = json_array_size(lines);
        const char *last = json_string_value(json_array_get(lines, count - 1));
        size_t end = output_find_last_end(output, str_from(last));
        /* The last step's model may be saved before that step is printed. */
        bool may_be_last = best + 2 == len && end >= points[best].end
                           && (count == 1 || count != count_improvements(curve, max));
        if (end >= from && end < points[best + 1].end && count < len && !may_be_last) {
            return true;
        }
    }
    return false;
}

/* Where the line of the i-th point starts; past the last one, the end of the output. */
static size_t line_start(const struct printed_curve *curve, size_t i, struct str output)
{
    if (i == curve->points.len) {
        return output.len;
    }
    size_t start = curve->points.ptr[i].end;
    while (start > 0 && output.ptr[start - 1] != '\n'
           && output.ptr[start - 1] != '\r') {
        start--;
    }
    return start;
}

/* Ways in which a program saves its best model; bits. */
enum {
    SAVES_TIES = 1,  /* `if acc >= best` */
    SAVES_FIRST = 2, /* before it prints the value */
    SAVES_WAYS_NR = 4
};

/* Whether a file was saved at each improvement and at no other step. `lines` has the
 * line that was printed last before each save. */
static bool saves_follow(const struct printed_curve *curve,
                         bool max,
                         unsigned way,
                         struct str output,
                         const json_t *lines)
{
    const struct printed_point *points = curve->points.ptr;
    size_t count = 0;
    for (size_t i = 0, best = 0; i < curve->points.len; i++) {
        double gain = (points[i].value - points[best].value) * (max ? 1 : -1);
        if (i == 0 || gain > 0 || (gain == 0 && (way & SAVES_TIES) != 0)) {
            size_t next = (way & SAVES_FIRST) != 0 ? i : i + 1;
            size_t from = next > 0 ? line_start(curve, next - 1, output) : 0;
            const char *line = json_string_value(json_array_get(lines, count++));
            size_t len = line_start(curve, next, output) - from;
            if (line == NULL || !str_contains(str_sub(output, from, len), line)) {
                return false;
            }
            best = i;
        }
    }
    return count == json_array_size(lines);
}

/* A single save, or one at every step, needs no condition and so shows nothing. */
static bool decides_saves(const struct printed_curve *curve,
                          bool max,
                          struct str output,
                          json_t *saves)
{
    const char *file = NULL;
    json_t *lines = NULL;
    json_object_foreach(saves, file, lines)
    {
        size_t count = json_array_size(lines);
        for (unsigned way = 0; way < SAVES_WAYS_NR; way++) {
            if (count > 1 && count < curve->points.len
                && saves_follow(curve, max, way, output, lines)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether one of the curve's series gives the right result under its full name, and
 * leaves the parser nothing to report. */
static bool can_replace(const struct printed_curve *curve,
                        const struct printed_curve *one,
                        bool is_summary)
{
    if (one->has_note || one->points.len == 0) {
        return false;
    }
    /* A summary of all fits may follow one for each. */
    bool is_once = one->points.len == 1 || one->points.len == count_fits(curve) + 1;
    return is_summary ? is_once && last_of(one).end > last_of(curve).end
                      : last_of(one).value == last_of(curve).value;
}

/* If the name matches several series, takes a summary after several fits, or else the
 * parser's choice. W&B's values are found only under the plain name. */
static struct printed_curve
read_curve(const struct sweep_spec *spec, struct str output, json_t *metric)
{
    const char *key = json_text(metric, "key");
    struct printed_curve curve = metric_source_curve(spec, output, key);
    if (!curve.has_note || curve.points.len == 0 || spec->wandb != NULL) {
        return curve;
    }
    /* The other series of the trial's objective are metrics of their own already. */
    bool needs_summary =
        count_fits(&curve) > 1 && strcmp(key, spec->objective.metric) != 0;
    for (size_t i = json_array_size(curve.series); i > 0; i--) {
        const char *name = json_string_value(json_array_get(curve.series, i - 1));
        if (i > 1 && !needs_summary) {
            continue;
        }
        struct printed_curve one = metric_source_curve(spec, output, name);
        if (can_replace(&curve, &one, i > 1)) {
            json_put_str(metric, "series", name);
            printed_curve_fini(&curve);
            while (i > 1 && one.points.len > 1) {
                vec_remove_at(&one.points, 0);
            }
            return one;
        }
        printed_curve_fini(&one);
    }
    return curve;
}

/* What the curves show together. Positions are in the output. */
struct training {
    size_t starts[METRIC_ROLE_OBJECTIVE + 1]; /* of each role's last curve to start */
    size_t fits_end;
    bool keeps_best;
};

/* `once_at` is 0 unless the metric has one value. */
static void
mark_position(json_t *metric, size_t once_at, const struct training *training)
{
    enum metric_role role = metric_role_of(str_from(json_text(metric, "key")));
    if (once_at > training->fits_end) {
        json_put_bool(metric, "summary", true);
    } else if (once_at > 0 && once_at < training->starts[role]) {
        json_put_bool(metric, "before_training", true);
    } else if (once_at == 0 && training->keeps_best) {
        json_put_bool(metric, "keeps_best", true);
    }
}

size_t
curves_start(const struct sweep_spec *spec, struct str output, const json_t *metrics)
{
    size_t start = SIZE_MAX;
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const char *key = json_text(json_array_get(metrics, i), "key");
        if (metric_role_of(str_from(key)) <= METRIC_ROLE_UNKNOWN
            && strcmp(key, spec->objective.metric) != 0) {
            continue;
        }
        AUTO_CURVE struct printed_curve curve = metric_source_curve(spec, output, key);
        if (curve.points.len > 1) {
            start = MIN_OF(curve.points.ptr[0].end - 1, start);
        }
    }
    while (start != SIZE_MAX && start > 0 && output.ptr[start - 1] != '\n') {
        start--;
    }
    return start;
}

void curves_describe(const struct sweep_spec *spec,
                     struct str output,
                     json_t *saves,
                     json_t *metrics)
{
    /* Where each result with one value is printed; SIZE_MAX if it is only logged. */
    AUTO_FREE size_t *once_at =
        mem_alloc_array(json_array_size(metrics) + 1, sizeof *once_at);
    struct training training = { .fits_end = SIZE_MAX };
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        json_t *metric = json_array_get(metrics, i);
        struct str name = str_from(json_text(metric, "key"));
        enum metric_role role = metric_role_of(name);
        once_at[i] = 0;
        if (role <= METRIC_ROLE_UNKNOWN && !str_eq_c(name, spec->objective.metric)) {
            continue;
        }
        AUTO_CURVE struct printed_curve curve = read_curve(spec, output, metric);
        size_t fits = count_fits(&curve);
        bool known = false;
        if (curve.points.len == 0) {
            once_at[i] = json_int(metric, "count") == 1 ? SIZE_MAX : 0;
        } else if (curve.points.len == 1) {
            once_at[i] = last_of(&curve).end;
        } else if (fits == 1) {
            size_t start = curve.points.ptr[0].end;
            training.starts[role] = MAX_OF(start, training.starts[role]);
            bool max = metric_is_max(name, &known);
            training.keeps_best |= keeps_best(&curve, max, output, saves);
            json_put_bool(metric, "decides_saves",
                          decides_saves(&curve, max, output, saves));
        } else {
            json_put_i64(metric, "fits", (int64_t)fits);
            /* The steps of a training loss may be the batches of each epoch. */
            size_t end = role > METRIC_ROLE_LOSS ? last_of(&curve).end : SIZE_MAX;
            training.fits_end = MIN_OF(end, training.fits_end);
        }
    }
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        mark_position(json_array_get(metrics, i), once_at[i], &training);
    }
}
