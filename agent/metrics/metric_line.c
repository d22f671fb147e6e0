/* SPDX-License-Identifier: Apache-2.0 */
/* metric_line.c – finds metric points in a line of text.
 *
 * Owns: the sources of a sweep file, JSON lines, names of steps. Knows: what a terminal
 * makes of control characters. Does not know: where lines come from, where points go.
 *
 * When several sources find the same name on one line, the first source of the file
 * wins. */
#include "agent/metrics/metric_line.h"

#include <string.h>

#include "agent/metrics/state/scan.h"
#include "base/limits.h"
#include "base/num.h"
#include "base/pattern.h"
#include "core/spec/metric_presets.h"
#include "core/spec/sweep_spec.h"

#define ESC '\x1b'

struct rule {
    enum metric_source_kind kind;
    struct pattern_rule pattern;
    struct preset_rule *preset;
};

struct metric_rules {
    bool remembers; /* some source is a preset */
    bool searches;  /* some source has patterns, or there are rules for the log */
    struct log_rule_set *log_rules; /* NULL: none */
    struct known_programs *known;   /* NULL: no source is `output` */
    size_t len;
    struct rule rules[];
};

static const char *const step_names[] = { "step", "epoch", "iter", "iteration",
                                          "round" };
static_assert(ARRAY_LEN(step_names) == STEP_NAMES_LEN, "STEP_NONE is behind the last");

/* ---- the step
 * ------------------------------------------------------------------------
 */

static bool eq_nocase(struct str text, const char *word)
{
    size_t i = 0;
    for (; i < text.len && word[i] != '\0'; i++) {
        char c = text.ptr[i];
        if (c >= 'A' && c <= 'Z') {
            c = (char)(c - 'A' + 'a');
        }
        if (c != word[i]) {
            return false;
        }
    }
    return i == text.len && word[i] == '\0';
}

size_t metric_step_rank(struct str name)
{
    size_t rank = name.len < 4 || name.len > 9 ? STEP_NONE : 0; /* most are neither */
    while (rank < STEP_NONE && !eq_nocase(name, step_names[rank])) {
        rank++;
    }
    return rank;
}

void scan_step(struct line_scan *scan, size_t rank, int64_t step)
{
    if (rank < scan->step_rank) {
        scan->step_rank = rank;
        scan->step = step;
    }
    if (rank == STEP_EPOCH) {
        scan->has_epoch = true;
        scan->epoch = step;
    }
}

/* A name and its number: the step, or a point. */
void scan_pair(struct line_scan *scan, struct str name, double value)
{
    int64_t step = 0;
    size_t rank = metric_step_rank(name);
    if (rank == STEP_NONE) {
        scan_point(scan, name, value);
        return;
    }
    unsigned bit = 1u << rank;
    if (i64_from_f64(value, &step) != ERR_OK && (scan->names->fractions & bit) == 0) {
        scan->names->fractions |= bit;
        scan->names->meant++;
    }
    if ((scan->names->fractions & bit) != 0) {
        scan_point(scan, name, value); /* epoch=0.5, so epoch=1 is no step either */
    } else {
        scan_step(scan, rank, step);
    }
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* ---- a JSON object on a line ------------------------------------------------------
 */

struct json_scan {
    struct str text;
    size_t at;
};

static void json_blanks(struct json_scan *json)
{
    while (json->at < json->text.len && is_blank(json->text.ptr[json->at])) {
        json->at++;
    }
}

static bool json_take(struct json_scan *json, char c)
{
    json_blanks(json);
    if (json->at < json->text.len && json->text.ptr[json->at] == c) {
        json->at++;
        return true;
    }
    return false;
}

/* A string without its quotes, and with its backslashes. */
static bool json_string(struct json_scan *json, struct str *out)
{
    if (!json_take(json, '"')) {
        return false;
    }
    size_t start = json->at;
    while (json->at < json->text.len && json->text.ptr[json->at] != '"') {
        json->at += json->text.ptr[json->at] == '\\' ? 2 : 1;
    }
    if (json->at >= json->text.len) {
        return false;
    }
    *out = str_sub(json->text, start, json->at - start);
    json->at++;
    return true;
}

/* Passes over an array or object. */
static bool json_skip_nested(struct json_scan *json)
{
    size_t depth = 0;
    while (json->at < json->text.len) {
        char c = json->text.ptr[json->at];
        struct str ignored;
        if (c == '"') {
            if (!json_string(json, &ignored)) {
                return false;
            }
            continue;
        }
        json->at++;
        if (c == '{' || c == '[') {
            depth++;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            return true;
        }
    }
    return false;
}

static bool is_word_end(char c)
{
    return c == ',' || c == '}' || c == ']' || is_blank(c);
}

/* A bare word: number, NaN, Infinity, true, false, null. */
static bool json_word(struct json_scan *json, struct str *out)
{
    size_t start = json->at;
    while (json->at < json->text.len && !is_word_end(json->text.ptr[json->at])) {
        json->at++;
    }
    *out = str_sub(json->text, start, json->at - start);
    return out->len > 0;
}

/* The value of a key; *is_number_out says whether it counts. */
static bool json_value(struct json_scan *json,
                       bool *is_number_out,
                       double *value_out,
                       struct str *text_out)
{
    json_blanks(json);
    *is_number_out = false;
    if (json->at >= json->text.len) {
        return false;
    }
    char c = json->text.ptr[json->at];
    struct str word;
    if (c == '{' || c == '[') {
        return json_skip_nested(json);
    }
    bool quoted = c == '"'; /* some programs write numbers so */
    if (quoted ? !json_string(json, &word) : !json_word(json, &word)) {
        return false;
    }
    struct number number = { 0 };
    char decimal = '.';
    if (metric_number(word, &decimal, &number) == NUMBER_READ
        && number.len == word.len) {
        *value_out = number.value;
        *is_number_out = true;
        *text_out = word;
        return true;
    }
    *is_number_out = !quoted && num_parse_f64_ext(word, value_out) == ERR_OK;
    return quoted || *is_number_out || str_eq_c(word, "true") || str_eq_c(word, "false")
           || str_eq_c(word, "null");
}

/* Python writes names that are not ASCII with escapes. */
static void
take_member(struct line_scan *scan, struct str key, double value, struct str number)
{
    struct metric_pair pair = {
        .name = key, .value = value, .json = true, .number = number
    };
    if (str_chr(key, '\\') < key.len) {
        pair.owned = metric_json_name(key);
        pair.name = str_from(pair.owned);
    }
    vec_push(&scan->names->pairs, pair);
}

/* False when the text is no object; what was found before the fault stays. */
static bool scan_json(struct line_scan *scan, struct str line)
{
    struct json_scan json = { .text = line };
    if (!json_take(&json, '{')) {
        return false;
    }
    do {
        struct str key;
        double value = 0;
        bool is_number = false;
        struct str number = { 0 };
        if (!json_string(&json, &key) || !json_take(&json, ':')
            || !json_value(&json, &is_number, &value, &number)) {
            return false;
        }
        if (is_number) {
            take_member(scan, key, value, number);
        }
    } while (json_take(&json, ','));
    return json_take(&json, '}');
}

static bool has_only_steps(const struct metric_names *names)
{
    for (size_t i = 0; i < names->pairs.len; i++) {
        if (metric_step_rank(names->pairs.ptr[i].name) == STEP_NONE) {
            return false;
        }
    }
    return true;
}

/* Pairs without a sign between name and number. */
static void scan_unsigned(struct line_scan *scan, struct str text)
{
    char last = text.ptr[text.len - 1];
    if ((last >= '0' && last <= '9') || last == '%' || last == ')') {
        scan_words(scan, text);
    }
    if (scan->names->pairs.len == 0) {
        scan_columns(scan, text);
    }
}

/* Pairs of an object; else, as in a dict of Python, of the line. */
static void find_pairs(struct line_scan *scan, struct str line)
{
    struct str text = str_trim(line);
    if (text.len == 0 || (text.ptr[0] == '{' && scan_json(scan, text))) {
        return;
    }
    metric_pairs_reset(scan->names); /* of a part of an object */
    /* With other numbers it might be an object. */
    scan->names->learning &= !str_starts(text, STR_LIT("{\""));
    scan_line_pairs(scan, line);
    if (has_only_steps(scan->names) && !scan->drawn) {
        scan_unsigned(scan, text);
    }
}

void scan_output(struct line_scan *scan, struct str line)
{
    size_t from = scan->points->items.len;
    if (scan_shape(scan, line)) {
        return;
    }
    shape_begin(scan->names, line);
    find_pairs(scan, line);
    if (scan->names->pairs.len > 0) {
        scan_called(scan);
        scan_settle(scan, from);
    } else if (scan->drawn || !metric_is_header(line)) {
        return; /* what it says depends on the line before */
    }
    shape_learn(scan->names, line);
}

/* ---- public -----------------------------------------------------------------------
 */

static void scan_part(const struct metric_rules *rules,
                      struct line_scan *scan,
                      struct str line,
                      bool drawn)
{
    if (line.len == 0) {
        strbuf_reset(&scan->names->header); /* a table ends */
        return;
    }
    bool searched =
        !rules->searches || metric_names_may_search(scan->names, scan->time_ms);
    scan->first = scan->points->items.len;
    scan->drew = false;
    for (size_t i = 0; i < rules->len; i++) {
        const struct rule *rule = &rules->rules[i];
        scan->source_first = scan->points->items.len;
        scan->step_rank = STEP_NONE;
        scan->drawn = drawn && rule->kind != METRIC_PATTERN;
        switch (rule->kind) {
        case METRIC_OUTPUT:
            if (!scan_known(scan, rules->known, scan->names->presets + rules->len,
                            line)) {
                scan_output(scan, line);
            }
            break;
        case METRIC_PATTERN:
            if (searched) {
                scan_pattern(scan, &rule->pattern, line);
            }
            break;
        case METRIC_PRESET:
            if (searched) {
                scan_preset(scan, rule->preset, &scan->names->presets[i], line);
            }
            break;
        case METRIC_FILE:
        case METRIC_CSV:
        case METRIC_TENSORBOARD:
            break; /* not on lines: agent/follow/follow.c */
        case METRIC_SOURCE_NR:
            UNREACHABLE();
        }
    }
    if (searched && rules->log_rules != NULL) {
        scan_log_rules(scan->names, rules->log_rules, line);
    }
}

/* What a terminal would do with it, as far as it matters to numbers: ESC [ … letter
 * (colours, cursor) is left out. */
static struct str without_escapes(struct strbuf *plain, struct str line)
{
    size_t escape = str_chr(line, ESC);
    if (escape == line.len) {
        return line;
    }
    strbuf_reset(plain);
    while (line.len > 0) {
        strbuf_add(plain, line.ptr, escape);
        size_t end = escape + 2;
        if (end <= line.len && line.ptr[escape + 1] == '[') {
            while (end < line.len && (line.ptr[end] < '@' || line.ptr[end] > '~')) {
                end++;
            }
            end++;
        }
        line = str_sub(line, end, line.len);
        escape = str_chr(line, ESC);
    }
    return strbuf_str(plain);
}

static struct line_scan scan_begin(const struct metric_rules *rules,
                                   struct metric_names *names,
                                   int64_t time_ms,
                                   struct metric_points *points)
{
    if (rules->remembers) {
        metric_names_remember(names, rules->len + metric_presets_len);
    }
    return (struct line_scan){ .names = names,
                               .points = points,
                               .time_ms = time_ms,
                               .first = points->items.len,
                               .source_first = points->items.len,
                               .step_rank = STEP_NONE };
}

/* Every drawing of a line for itself. */
static void
scan_drawings(const struct metric_rules *rules, struct line_scan *scan, struct str text)
{
    size_t start = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '\r' || text.ptr[i] == '\b') {
            scan_part(rules, scan, str_sub(text, start, i - start), true);
            start = i + 1;
        }
    }
    scan_part(rules, scan, str_sub(text, start, text.len), true);
}

void metric_drawing(const struct metric_rules *rules,
                    struct metric_names *names,
                    struct str drawing,
                    int64_t time_ms,
                    struct metric_points *points)
{
    struct line_scan scan = scan_begin(rules, names, time_ms, points);
    scan_drawings(rules, &scan, without_escapes(&names->plain, drawing));
}

void metric_line(const struct metric_rules *rules,
                 struct metric_names *names,
                 struct str line,
                 int64_t time_ms,
                 struct metric_points *points)
{
    struct line_scan scan = scan_begin(rules, names, time_ms, points);
    struct str text = without_escapes(&names->plain, line);
    if (names->held.len == 0 && str_chr(text, '\r') == text.len
        && str_chr(text, '\b') == text.len) {
        scan_part(rules, &scan, text, false);
        return;
    }
    scan_drawings(rules, &scan, text);
    scan_tell_held(&scan);
}

void metric_line_end(const struct metric_rules *rules,
                     struct metric_names *names,
                     int64_t time_ms,
                     struct metric_points *points)
{
    struct line_scan scan = scan_begin(rules, names, time_ms, points);
    for (size_t i = 0; i < rules->len; i++) {
        if (rules->rules[i].preset != NULL) {
            scan_preset_held(&scan, rules->rules[i].preset, &names->presets[i]);
        }
    }
    if (rules->known != NULL) {
        scan_known_held(&scan, rules->known, names->presets + rules->len);
    }
    scan_tell_held(&scan);
    scan_tell_capitals(&scan);
}

static enum err_code
rule_init(struct rule *rule, const struct metric_source *source, struct err *err)
{
    rule->kind = source->kind;
    rule->pattern.scale = source->scale;
    if (source->kind == METRIC_PATTERN) {
        return pattern_create(str_from(source->text), &rule->pattern.pattern, err);
    }
    if (source->kind == METRIC_PRESET) {
        const struct metric_preset *preset = metric_preset_find(source->text);
        return preset != NULL
                   ? preset_rule_create(preset, &rule->preset, err)
                   : err_set(err, ERR_NOTFOUND, "no metric preset '%s'", source->text);
    }
    return ERR_OK;
}

static bool has_output(const struct metric_rules *rules)
{
    for (size_t i = 0; i < rules->len; i++) {
        if (rules->rules[i].kind == METRIC_OUTPUT) {
            return true;
        }
    }
    return false;
}

enum err_code metric_rules_create(const struct metric_source *sources,
                                  size_t len,
                                  struct metric_rules **rules_out,
                                  struct err *err)
{
    static const struct metric_source output = { .kind = METRIC_OUTPUT };
    if (len == 0) {
        sources = &output;
        len = 1;
    }
    struct metric_rules *rules =
        mem_alloc(sizeof *rules + len * sizeof rules->rules[0]);
    for (size_t i = 0; i < len; i++) {
        rules->len = i + 1;
        enum err_code code = rule_init(&rules->rules[i], &sources[i], err);
        if (code != ERR_OK) {
            metric_rules_destroy(rules);
            return code;
        }
        rules->remembers |= sources[i].kind == METRIC_PRESET;
        rules->searches |=
            sources[i].kind == METRIC_PRESET || sources[i].kind == METRIC_PATTERN;
    }
    if (has_output(rules)) {
        rules->known = known_programs_create();
        rules->remembers = true;
    }
    *rules_out = rules;
    return ERR_OK;
}

void metric_names_want_groups(struct metric_names *names,
                              const struct metric_rules *rules)
{
    for (size_t i = 0; i < rules->len; i++) {
        const struct pattern *pattern = rules->rules[i].pattern.pattern;
        for (size_t g = 0; pattern != NULL && g < pattern_groups_len(pattern); g++) {
            metric_names_reserve(names, str_from(pattern_group_name(pattern, g)));
        }
    }
}

enum err_code metric_rules_add_log(struct metric_rules *rules,
                                   const struct log_rule *log_rules,
                                   size_t len,
                                   struct err *err)
{
    ASSERT(rules->log_rules == NULL);
    rules->searches |= len > 0;
    return len > 0 ? log_rule_set_create(log_rules, len, &rules->log_rules, err)
                   : ERR_OK;
}

void metric_rules_destroy(struct metric_rules *rules)
{
    if (rules == NULL) {
        return;
    }
    for (size_t i = 0; i < rules->len; i++) {
        pattern_destroy(rules->rules[i].pattern.pattern);
        preset_rule_destroy(rules->rules[i].preset);
    }
    log_rule_set_destroy(rules->log_rules);
    known_programs_destroy(rules->known);
    mem_free(rules);
}
