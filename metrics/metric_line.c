/* SPDX-License-Identifier: Apache-2.0 */
/* metric_line.c – applies the metric sources of a sweep file to a line, after removing
 * terminal escapes and splitting it into its redraws.
 *
 * When several sources find the same name on one line, the first source of the file
 * wins. */
#include "metrics/metric_line.h"

#include <string.h>

#include "base/pattern.h"
#include "core/spec/metric_presets.h"
#include "core/spec/results.h"
#include "core/spec/spec_sections.h"
#include "core/spec/sweep_spec.h"
#include "core/stored_rules.h"
#include "metrics/emit/emit.h"
#include "metrics/internal.h"
#include "metrics/metrics.h"
#include "metrics/name/name.h"
#include "metrics/tokenize/tokenize.h"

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

static void scan_part(const struct metric_rules *rules,
                      struct line_scan *scan,
                      struct str line,
                      bool drawn)
{
    if (line.len == 0) {
        if (!drawn) {
            tokenize_blank_line(scan->names);
            if (!scan->names->is_below_heading) {
                scan->names->section = DATA_PHASE_NONE;
            }
        }
        return;
    }
    bool searched =
        !rules->searches || metric_names_may_search(scan->names, scan->time_ms);
    scan->first = scan->points->items.len;
    scan->drew = false;
    heading_take_epoch(scan->names, line);
    if (scan->names->counts_lost) {
        metric_names_take_closing_epoch(scan->names, line);
    }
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
            } else {
                scan->names->is_below_heading = false;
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
        case METRIC_WANDB:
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

static inline struct line_scan line_begin(const struct metric_rules *rules,
                                          struct metric_names *names,
                                          int64_t time_ms,
                                          struct metric_points *points)
{
    if (rules->remembers && names->presets_len == 0) {
        metric_names_remember(names, rules->len + metric_presets_len);
    }
    struct line_scan scan = scan_begin(names, points, time_ms);
    scan.printed = true;
    return scan;
}

/* Every drawing of a line for itself. `ended`: no other follows the last one. */
static void scan_drawings(const struct metric_rules *rules,
                          struct line_scan *scan,
                          struct str text,
                          bool ended)
{
    size_t start = 0;
    scan->partial = true;
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '\r' || text.ptr[i] == '\b') {
            scan_part(rules, scan, str_sub(text, start, i - start), true);
            start = i + 1;
        }
    }
    scan->partial = !ended;
    scan_part(rules, scan, str_sub(text, start, text.len), true);
}

void metric_drawing(const struct metric_rules *rules,
                    struct metric_names *names,
                    struct str drawing,
                    int64_t time_ms,
                    struct metric_points *points)
{
    struct line_scan scan = line_begin(rules, names, time_ms, points);
    scan_drawings(rules, &scan, without_escapes(&names->plain, drawing), false);
}

void metric_line(const struct metric_rules *rules,
                 struct metric_names *names,
                 struct str line,
                 int64_t time_ms,
                 struct metric_points *points)
{
    struct line_scan scan = line_begin(rules, names, time_ms, points);
    struct str text = without_escapes(&names->plain, line);
    if (text.len > 0 && text.ptr[text.len - 1] == '\r') {
        text.len--; /* CRLF is no redraw */
    }
    if (names->held.len == 0 && str_chr(text, '\r') == text.len
        && str_chr(text, '\b') == text.len) {
        scan_part(rules, &scan, text, false);
        return;
    }
    scan_drawings(rules, &scan, text, true);
    scan_flush_held(&scan);
}

void metric_line_end(const struct metric_rules *rules,
                     struct metric_names *names,
                     int64_t time_ms,
                     struct metric_points *points)
{
    struct line_scan scan = line_begin(rules, names, time_ms, points);
    for (size_t i = 0; i < rules->len; i++) {
        if (rules->rules[i].preset != NULL) {
            scan_preset_held(&scan, rules->rules[i].preset, &names->presets[i]);
        }
    }
    if (rules->known != NULL) {
        scan_known_held(&scan, rules->known, names->presets + rules->len);
    }
    scan_flush_held(&scan);
    scan_finish(&scan);
    units_tag(names);
}

void metric_line_log_only(const struct metric_rules *rules,
                          struct metric_names *names,
                          struct str line,
                          int64_t time_ms)
{
    if (rules->log_rules != NULL && metric_names_may_search(names, time_ms)) {
        scan_log_rules(names, rules->log_rules, without_escapes(&names->plain, line));
    }
}

void metric_line_tick(struct metric_names *names,
                      int64_t time_ms,
                      struct metric_points *points)
{
    struct line_scan scan = scan_begin(names, points, time_ms);
    if (time_ms - names->held_ms >= HELD_MS_MAX) {
        scan_flush_held(&scan);
    }
    if (names->has_queued) {
        series_release(&scan);
    }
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

static bool reads_files(const struct sweep_spec *spec)
{
    for (size_t i = 0; i < spec->metrics_len; i++) {
        enum metric_source_kind kind = spec->metrics[i].kind;
        if (kind == METRIC_FILE || kind == METRIC_CSV || kind == METRIC_TENSORBOARD) {
            return true;
        }
    }
    return false;
}

/* The file's own numbers for a metric are in the unit that the program prints. */
static bool has_threshold(const struct sweep_spec *spec, const char *metric)
{
    const struct budget *budget = &spec->budget;
    bool found = strcmp(metric, spec->objective.metric) == 0
                 && (budget->has_target
                     || (budget->patience.gain > 0 && !budget->patience.relative));
    for (size_t i = objectives_len(spec); i < results_len(spec); i++) {
        found |= strcmp(metric, results_at(spec, i)->metric) == 0;
    }
    for (size_t i = 0; i < spec->stop.len; i++) {
        const char *pruner = spec->stop.rules[i].ops->name;
        found |=
            strcmp(metric, spec->stop_metric) == 0
            && (strcmp(pruner, "threshold") == 0 || strcmp(pruner, "patience") == 0);
    }
    return found;
}

struct metric_names *metric_names_for_sweep(const struct sweep_spec *spec,
                                            const struct metric_rules *rules)
{
    struct metric_names *names = metric_names_create();
    unsigned resumed = spec->run.checkpoint != CHECKPOINT_NONE ? USE_RESUMED : 0;
    names->files_first = reads_files(spec);
    names->splits_epochs = sweep_spec_splits_epochs(spec);
    for (size_t i = 0; i < results_len(spec); i++) {
        const struct objective *result = results_at(spec, i);
        enum objective_read read = objective_reads(result);
        unsigned use = read == READ_MIN ? USE_LEAST : read == READ_MAX ? USE_MOST : 0;
        use |=
            read == READ_LAST && rules_average_folds(spec->rules) ? USE_FOLD_MEAN : 0;
        use |= read > READ_MEAN ? USE_MEAN : 0;
        if (!has_threshold(spec, result->metric)) {
            use |= rules_convert_durations(spec->rules) ? USE_SECONDS : 0;
            use |= rules_convert_sizes(spec->rules) ? USE_BYTES : 0;
        }
        metric_names_use(names, result->metric, use | resumed);
    }
    metric_names_use(names, spec->stop_metric, sweep_spec_stops(spec) ? USE_PRUNED : 0);
    metric_names_want_groups(names, rules);
    return names;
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
