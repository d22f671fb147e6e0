/* SPDX-License-Identifier: Apache-2.0 */
/* metric_advice.c – suggests a pattern after testing it, as the user would paste it,
 * with the parser that agents use. */
#include "analysis/checks/checks.h"

#include <math.h>

#include "analysis/checks/series_pattern.h"
#include "base/ascii.h"
#include "base/json_reader.h"
#include "base/printable.h"
#include "base/times.h"
#include "base/yaml.h"
#include "core/spec/sweep_spec.h"
#include "metrics/metric_line.h"

#define ADVICE_BYTES_MAX ((size_t)32 * 1024)
/* PCRE2's limit. */
#define GROUP_NAME_BYTES_MAX 32u
#define LINE_SHOWN_MAX       160u
#define VALUES_SHOWN         5u
#define VALUES_LISTED_MAX    100u

typedef VEC(struct agent_point) point_list;

/* ---- numbers ---- */

/* Whether the text after the digits, or a sign before them, changes their value. */
static bool is_cut_number(const struct series_value *value)
{
    size_t at = (size_t)(value->number.ptr - value->line.ptr);
    struct str before = str_sub(value->line, 0, at);
    struct str rest = str_sub(value->line, at + value->number.len, value->line.len);
    char next = str_at(rest, 0);
    if (next == ',' && value->label.len == 0 && value->separator == CELLS_BY_COMMA) {
        return false;
    }
    size_t unit = 0;
    while (ascii_is_letter(str_at(rest, unit))) {
        unit++;
    }
    struct str factor = str_trim(rest);
    bool has_factor = str_at(factor, 0) == 'x' || str_at(factor, 0) == '*'
                      || str_starts(factor, STR_LIT("×"))
                      || str_starts(factor, STR_LIT("·"));
    return str_ends(before, STR_LIT("−")) || str_ends(before, STR_LIT("–"))
           || (unit > 0 && !words_has("s ms us db", str_sub(rest, 0, unit)))
           || (has_factor && str_contains(str_sub(factor, 0, 6), "10"))
           || (next != '\0' && strchr(".,:/_'^", next) != NULL
               && (ascii_is_digit(str_at(rest, 1))
                   || (next == '.' && str_at(rest, 1) == 'e')));
}

/* The first letter of the unit; '\0': none. */
static char unit_of(const struct series_value *value)
{
    size_t end = (size_t)(value->number.ptr - value->line.ptr) + value->number.len;
    char next = str_at(value->line, end);
    return (char)(ascii_is_letter(next) || next == '%' ? next : '\0');
}

static const struct series_value *find_cut_number(const series_values *values)
{
    for (size_t i = 0; i < values->len; i++) {
        if (is_cut_number(&values->ptr[i])
            || unit_of(&values->ptr[i]) != unit_of(values->ptr)) {
            return &values->ptr[i];
        }
    }
    return NULL;
}

/* ---- the test of a pattern ---- */

static bool same_value(double a, double b)
{
    return a == b || (isnan(a) && isnan(b));
}

/* The parser may store a repeated value once. */
static bool are_the_values(const point_list *points, const series_values *values)
{
    size_t read = 0;
    for (size_t i = 0; i < values->len; i++) {
        double value = 0;
        if (num_parse_f64_ext(values->ptr[i].number, &value) != ERR_OK) {
            return false;
        }
        if (read < points->len && same_value(points->ptr[read].value, value)) {
            read++;
        } else if (read == 0 || !same_value(points->ptr[read - 1].value, value)) {
            return false;
        }
    }
    return read == points->len;
}

/* Appends the points of `metric` that the YAML text `source` reads. Their names are
 * NULL. */
static void
read_points(const char *source, const char *metric, struct str output, point_list *out)
{
    AUTO_YAML struct yaml_node *root = NULL;
    struct metric_rules *rules = NULL;
    if (yaml_parse(source, strlen(source), "", &root, NULL) != ERR_OK) {
        return;
    }
    const struct metric_source pattern = { .kind = METRIC_PATTERN,
                                           .text = yaml_get(root, "pattern")->text,
                                           .scale = 1 };
    struct err err = {};
    if (metric_rules_create(&pattern, 1, &rules, &err) != ERR_OK) {
        return;
    }
    struct metric_names *names = metric_names_create();
    struct metric_points points = { .items = {} };
    int64_t time_ms = 0;
    struct str line;
    metric_names_want(names, metric);
    metric_names_want_groups(names, rules);
    while (str_split_next(&output, '\n', &line)) {
        time_ms += MS_PER_S; /* patterns are rate-limited */
        if (!str_starts(line, STR_LIT("winnow: "))) {
            metric_line(rules, names, line, time_ms, &points);
        }
    }
    metric_line_end(rules, names, time_ms, &points);
    for (size_t i = 0; i < points.items.len; i++) {
        struct agent_point point = points.items.ptr[i];
        if (strcmp(point.name, metric) == 0) {
            point.name = NULL;
            vec_push(out, point);
        }
    }
    vec_fini(&points.items);
    metric_names_destroy(names);
    metric_rules_destroy(rules);
}

/* ---- the suggestion ---- */

/* A group's name matches a metric that differs only in separators. Returns false if the
 * metric has other characters too. */
static bool make_group_name(const char *metric, struct strbuf *out)
{
    struct str text = str_from(metric);
    bool same = ascii_is_letter(metric[0]) && ascii_is_alnum(str_at(text, text.len - 1))
                && text.len <= GROUP_NAME_BYTES_MAX && !str_eq_c(text, "step");
    strbuf_adds(out,
                ascii_is_letter(metric[0]) && !str_eq_c(text, "step") ? "" : "metric_");
    for (size_t i = 0; i < text.len && out->len < GROUP_NAME_BYTES_MAX; i++) {
        same =
            same && (ascii_is_alnum(metric[i]) || strchr("_-./: ", metric[i]) != NULL);
        strbuf_addc(out, (char)(ascii_is_alnum(metric[i]) ? metric[i] : '_'));
    }
    return same;
}

static void add_yaml_string(struct str text, struct strbuf *out)
{
    strbuf_addc(out, '\'');
    for (size_t i = 0; i < text.len; i++) {
        strbuf_add(out, text.ptr[i] == '\'' ? "''" : text.ptr + i,
                   text.ptr[i] == '\'' ? 2 : 1);
    }
    strbuf_addc(out, '\'');
}

static void add_yaml_scalar(const struct yaml_node *node, struct strbuf *out)
{
    struct str text = str_from(node->text);
    if (node->quoted || strpbrk(text_or(node->text, ""), ",[]{}?:") != NULL) {
        add_yaml_string(text, out);
    } else {
        strbuf_add_str(out, text);
    }
}

/* The file's own sources, each followed by a comma. They may read other metrics. */
static void add_sources(const char *sweep_text, struct strbuf *out)
{
    AUTO_YAML struct yaml_node *root = NULL;
    if (yaml_parse(sweep_text, strlen(sweep_text), "", &root, NULL) != ERR_OK) {
        return;
    }
    const struct yaml_node *sources = yaml_get(root, "metrics");
    if (sources == NULL) {
        const struct yaml_node *wandb = yaml_get(root, "wandb");
        bool on = wandb != NULL;
        if (on) {
            IGNORE_ERR(yaml_as_bool(wandb, &on), "then it is a map");
        }
        strbuf_adds(out, on ? "wandb, output, " : "output, ");
        return;
    }
    for (size_t i = 0; i < sources->len; i++) {
        const struct yaml_node *source = sources->items[i];
        for (size_t k = 0; source->kind == YAML_MAP && k < source->len; k++) {
            strbuf_addf(out, "%s%s: ", k == 0 ? "{" : ", ", source->keys[k]->text);
            add_yaml_scalar(source->items[k], out);
        }
        strbuf_addf(out, "%s, ", text_or(source->text, "}"));
    }
}

static char *shown_line(const struct series_value *value)
{
    AUTO_STRBUF struct strbuf shown = STRBUF_INIT(ADVICE_BYTES_MAX);
    struct str line = str_trim(value->line);
    struct str head = str_head(line, LINE_SHOWN_MAX);
    printable_add(head, "", &shown);
    strbuf_adds(&shown, head.len < line.len ? "…" : "");
    return strbuf_take(&shown);
}

/* Lists the last values in the result, and the first and last ones in the text. */
static json_t *list_points(const point_list *points, bool has_step, struct strbuf *text)
{
    json_t *list = json_array();
    for (size_t i = 0; i < points->len; i++) {
        const struct agent_point *point = &points->ptr[i];
        if (i + VALUES_LISTED_MAX >= points->len) {
            json_t *item = json_object();
            json_put_i64(item, "step", point->step);
            json_put_f64(item, "value", point->value);
            json_push(list, item);
        }
        if (i + 1 < VALUES_SHOWN || i + 1 == points->len) {
            char number[NUM_TEXT_SIZE];
            num_format_f64(point->value, number);
            strbuf_addf(text, "%s%s",
                        i >= VALUES_SHOWN ? ", …, "
                        : i > 0           ? ", "
                                          : "",
                        number);
            if (has_step) {
                strbuf_addf(text, " (step %lld)", (long long)point->step);
            }
        }
    }
    if (points->len > VALUES_SHOWN) {
        strbuf_addf(text, "; %zu values in all", points->len);
    }
    return list;
}

struct request {
    const char *metric, *sweep_text;
    struct str output;
    const series_values *values;
};

/* NULL if the pattern of that scope reads anything but the values. */
static json_t *suggest(const struct request *request, enum pattern_scope scope)
{
    AUTO_STRBUF struct strbuf group = STRBUF_INIT(ADVICE_BYTES_MAX);
    AUTO_STRBUF struct strbuf pattern = STRBUF_INIT(ADVICE_BYTES_MAX);
    AUTO_STRBUF struct strbuf source = STRBUF_INIT(ADVICE_BYTES_MAX);
    AUTO_STRBUF struct strbuf sources = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(2 * YAML_BYTES_MAX);
    AUTO_VEC point_list points = {};
    ASSERT(request->values->ptr != NULL);
    bool keeps_name = make_group_name(request->metric, &group);
    series_pattern(request->values, strbuf_cstr(&group), scope, &pattern);
    strbuf_adds(&source, "{pattern: ");
    add_yaml_string(strbuf_str(&pattern), &source);
    strbuf_addc(&source, '}');
    read_points(strbuf_cstr(&source),
                keeps_name ? request->metric : strbuf_cstr(&group), request->output,
                &points);
    if (!are_the_values(&points, request->values)) {
        return NULL;
    }
    strbuf_addc(&sources, '[');
    add_sources(request->sweep_text, &sources);
    strbuf_addf(&sources, "%s]", strbuf_cstr(&source));
    AUTO_FREE char *line = shown_line(&request->values->ptr[request->values->len - 1]);
    strbuf_addf(&text, "'%s' looks like it: ", line);
    json_t *suggestion = json_object_with("pattern", strbuf_cstr(&pattern));
    if (!keeps_name) {
        strbuf_addf(&text, "set objective.metric to %s and ", strbuf_cstr(&group));
        json_put_str(suggestion, "metric", strbuf_cstr(&group));
    }
    strbuf_addf(&text, "write `metrics: %s`, which reads ", strbuf_cstr(&sources));
    json_put_str(suggestion, "metrics", strbuf_cstr(&sources));
    json_put(
        suggestion, "values",
        list_points(&points, str_contains(strbuf_str(&pattern), "(?<step>"), &text));
    json_t *result = json_object_with("advice", strbuf_cstr(&text));
    json_put(result, "suggestion", suggestion);
    return result;
}

/* ---- no suggestion ---- */

static json_t *refuse(const char *metric,
                      const char *reason,
                      const struct series_value *one,
                      const struct series_value *other)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ADVICE_BYTES_MAX);
    const struct series_value *values[] = { one, other };
    json_t *lines = json_array();
    strbuf_addf(&text, "no pattern is suggested, because %s: ", reason);
    for (size_t i = 0; i < (one->line.ptr == other->line.ptr ? 1U : 2U); i++) {
        AUTO_FREE char *line = shown_line(values[i]);
        strbuf_addf(&text, "%s'%s'", i > 0 ? " and " : "", line);
        json_push(lines, json_utf8(line));
    }
    strbuf_addf(&text,
                "; use the printed name in objective.metric, write a pattern, or print "
                "it as `%s=0.5`",
                metric);
    json_t *result = json_object_with("advice", strbuf_cstr(&text));
    json_put(result, "candidates", lines);
    return result;
}

static json_t *advise(const struct request *request, const struct series_search *search)
{
    static const char *const reasons[] = {
        [FIT_OTHER_NAME] = "the output has only other metrics with a similar name",
        [FIT_PART] = "the output has only a part of the name",
        [FIT_NO_NUMBER] = "no number clearly belongs to the name",
    };
    const struct series_value *first = search->values.ptr;
    const struct series_value *last = first + search->values.len - 1;
    if (search->fit < FIT_QUALIFIED) {
        return refuse(request->metric, reasons[search->fit], first, last);
    }
    if (search->rival != NULL) {
        return refuse(request->metric, "several series could be meant", first,
                      search->rival);
    }
    const struct series_value *cut = find_cut_number(&search->values);
    if (cut != NULL) {
        return refuse(request->metric, "it would read only a part of the number", cut,
                      cut);
    }
    for (int scope = 0; scope < SCOPE_NR; scope++) {
        json_t *result = suggest(request, (enum pattern_scope)scope);
        if (result != NULL) {
            return result;
        }
    }
    return refuse(request->metric, "none reads these lines and no others", first, last);
}

json_t *metric_advice(const char *metric, struct str output, const char *sweep_text)
{
    AUTO_STRBUF struct strbuf plain = STRBUF_INIT(4 * output.len + 1);
    struct str rest = output;
    struct str line;
    while (words_next_line(&rest, &line)) {
        printable_add_plain(line, &plain);
        strbuf_addc(&plain, '\n');
    }
    CLEANUP(series_search_fini) struct series_search search;
    series_find(metric, strbuf_str(&plain), &search);
    const struct request request = { .metric = metric,
                                     .sweep_text = sweep_text,
                                     .output = output,
                                     .values = &search.values };
    return search.fit != FIT_NONE ? advise(&request, &search) : NULL;
}
