/* SPDX-License-Identifier: Apache-2.0 */
/* metric_source.c – parses a trial's output as an agent does, and records the source
 * line of each metric.
 *
 * The parser emits some values only after a later line confirms them, so the source is
 * the nearest preceding line that contains the name. */
#include "client/plan/plan.h"

#include "base/minmax.h"
#include "base/printable.h"
#include "base/times.h"
#include "core/output_guess.h"
#include "core/spec/spec_sections.h"
#include "metrics/metric_line.h"

/* The parser emits a value at most this many lines after reading it. */
#define LINES_BACK_MAX 200

/* Finds the nearest line before `end` that contains `text`. */
static bool
find_back(struct str output, size_t end, struct str text, struct str *line_out)
{
    struct str line;
    for (int i = 0; i < LINES_BACK_MAX && output_line_before(output, &end, &line);
         i++) {
        if (!output_is_winnows(line) && output_word(line, text) < line.len) {
            *line_out = line;
            return true;
        }
    }
    return false;
}

/* `end` is the end of the line at which the parser emitted the value. */
static struct str trace(struct str output, size_t end, const char *name)
{
    struct str line = { "", 0 };
    if (!find_back(output, end, str_from(name), &line)
        && !find_back(output, end, output_last_word(name), &line)) {
        output_line_before(output, &end, &line);
    }
    return line;
}

/* Takes the points that the parser emitted at the line that ends at `end`. */
typedef void
points_fn(struct str output, size_t end, const struct metric_points *points, void *ctx);

static void put_points(struct str output,
                       size_t end,
                       const struct metric_points *points,
                       void *lines)
{
    for (size_t i = 0; i < points->items.len; i++) {
        const char *name = points->items.ptr[i].name;
        struct str line = trace(output, end, name);
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(METRIC_TEXT_MAX);
        printable_add_plain(line, &text);
        json_t *source = json_object();
        json_put_str(source, "line", strbuf_cstr(&text));
        json_put_f64(source, "value", points->items.ptr[i].value);
        json_put(lines, name, source);
    }
}

static void read_lines(const struct metric_rules *rules,
                       struct metric_names *names,
                       struct str output,
                       points_fn *take,
                       void *ctx)
{
    struct metric_points points = { .items = {} };
    size_t begin = 0;
    int64_t time_ms = 0; /* one second per line, as patterns are rate-limited */
    while (begin < output.len) {
        size_t len = 0;
        while (begin + len < output.len && output.ptr[begin + len] != '\n'
               && output.ptr[begin + len] != '\r') {
            len++;
        }
        struct str line = str_sub(output, begin, len);
        if (len > 0 && !output_is_winnows(line)) {
            time_ms += MS_PER_S;
            metric_line(rules, names, line, time_ms, &points);
            take(output, begin + len, &points, ctx);
            vec_reset(&points.items);
        }
        begin += len + 1;
    }
    metric_line_end(rules, names, time_ms, &points);
    take(output, output.len, &points, ctx);
    vec_fini(&points.items);
}

enum err_code metric_source_lines(const struct sweep_spec *spec,
                                  struct str output,
                                  json_t **lines_out,
                                  struct err *err)
{
    struct metric_rules *rules = NULL;
    enum err_code code =
        metric_rules_create(spec->metrics, spec->metrics_len, &rules, err);
    if (code != ERR_OK) {
        return code;
    }
    struct metric_names *names = metric_names_for_sweep(spec, rules);
    *lines_out = json_object();
    read_lines(rules, names, output, put_points, *lines_out);
    metric_names_destroy(names);
    metric_rules_destroy(rules);
    return ERR_OK;
}

struct curve_reader {
    const char *name;
    struct printed_curve curve;
};

static void add_to_curve(struct str output,
                         size_t end,
                         const struct metric_points *points,
                         void *ctx)
{
    struct curve_reader *reader = ctx;
    (void)output;
    for (size_t i = 0; i < points->items.len; i++) {
        const struct agent_point *from = &points->items.ptr[i];
        if (strcmp(from->name, reader->name) == 0) {
            struct printed_point point = { end, from->step, from->value };
            vec_push(&reader->curve.points, point);
        }
    }
}

static json_t *list_series(const struct series *chosen)
{
    json_t *names = json_array();
    json_push(names, json_utf8(chosen->full_name));
    for (size_t i = 0; i < chosen->choice->all.len; i++) {
        if (chosen->choice->all.ptr[i] != chosen) {
            json_push(names, json_utf8(chosen->choice->all.ptr[i]->full_name));
        }
    }
    return names;
}

/* Rows without steps that follow a preferred series, such as a DataFrame of folds after
 * the validation result, list further results. They are no training curve. */
/* NOLINTNEXTLINE(misc-no-recursion): the base of a name has no label */
static bool lists_results(const struct sweep_spec *spec,
                          struct str output,
                          const struct series *rows,
                          const struct printed_curve *curve)
{
    const struct wanted_name *wanted = rows->choice->wanted;
    struct str word;
    size_t at = 0;
    if (!wanted->has_label || rows->stepped || curve->points.len == 0
        || next_word(str_from(rows->example), &at, &word)) {
        return false;
    }
    AUTO_FREE char *name = mem_strndup(wanted->base.ptr, wanted->base.len);
    struct printed_curve preferred = metric_source_curve(spec, output, name);
    size_t len = preferred.points.len;
    bool follows =
        len > 0 && preferred.points.ptr[len - 1].end < curve->points.ptr[0].end;
    printed_curve_fini(&preferred);
    return follows;
}

struct printed_curve
/* NOLINTNEXTLINE(misc-no-recursion): as above */
metric_source_curve(const struct sweep_spec *spec, struct str output, const char *name)
{
    struct curve_reader reader = { .name = name };
    struct metric_rules *rules = NULL;
    struct metric_note note;
    if (metric_rules_create(spec->metrics, spec->metrics_len, &rules, NULL) != ERR_OK) {
        return reader.curve;
    }
    struct metric_names *names = metric_names_create();
    names->splits_epochs = sweep_spec_splits_epochs(spec);
    metric_names_want(names, name);
    metric_names_want_groups(names, rules);
    read_lines(rules, names, output, add_to_curve, &reader);
    while (metric_names_take_note(names, &note)) {
        reader.curve.has_note = true;
        mem_free(note.text);
    }
    const struct series *chosen =
        names->wanted.len > 0 ? names->wanted.ptr[0].choices[ORIGIN_OUTPUT].chosen
                              : NULL;
    if (chosen != NULL) {
        reader.curve.series = list_series(chosen);
        reader.curve.is_of_parts =
            chosen->traits.part || lists_results(spec, output, chosen, &reader.curve);
    }
    metric_names_destroy(names);
    metric_rules_destroy(rules);
    return reader.curve;
}

void printed_curve_fini(struct printed_curve *curve)
{
    vec_fini(&curve->points);
    json_decref(curve->series);
}

struct str metric_source_excerpt(const char *name, struct str line)
{
    size_t at = output_word(line, str_from(name));
    at = at < line.len ? at : output_word(line, output_last_word(name));
    return at < line.len ? str_sub(line, at, line.len) : line;
}

const char *metric_similar_name(const char *metric, json_t *names)
{
    struct str word = output_last_word(metric);
    const char *nearest = NULL;
    size_t least = SIZE_MAX;
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(names, name, value)
    {
        struct str theirs = output_last_word(name);
        size_t len = MIN_OF(word.len, theirs.len);
        bool begins_alike =
            len >= 3
            && output_word(str_sub(word, 0, len), str_sub(theirs, 0, len)) == 0;
        size_t distance = str_distance(str_from(metric), str_from(name));
        if ((begins_alike || str_nearest(str_from(metric), &name, 1) != NULL)
            && distance < least) {
            nearest = name;
            least = distance;
        }
    }
    return nearest;
}
