/* SPDX-License-Identifier: Apache-2.0 */
/* metric_pattern.c – applies a pattern from the sweep file to a line, and interprets
 * its named groups. */
#include "metrics/internal.h"

#include "base/num.h"
#include "base/pattern.h"
#include "metrics/emit/emit.h"
#include "metrics/name/name.h"
#include "metrics/state/state.h"
#include "metrics/tokenize/tokenize.h"

/* A group such as [0-9.]+ stops at an exponent, but 2.5 is not the value of "2.5e-05".
 */
static bool read_group(struct str line, struct str group, double *value_out)
{
    size_t at = (size_t)(group.ptr - line.ptr);
    struct number number = {};
    char decimal = '.';
    char next = at + group.len < line.len ? group.ptr[group.len] : ' ';
    bool parsed = num_parse_f64_ext(group, value_out) == ERR_OK;
    if ((!parsed || ascii_is_letter(next))
        && metric_number(str_sub(line, at, line.len), &decimal, &number) == NUMBER_READ
        && (parsed ? number.len > group.len
                   : number.len == group.len && str_chr(group, ',') == group.len)) {
        *value_out = number.value;
        return true;
    }
    return parsed;
}

/* Without a warning, an earlier value would pass for the trial's result. */
static void warn_unparsed(struct line_scan *scan, struct str name, struct str group)
{
    struct metric_names *names = scan->names;
    if (names->has_unparsed_group || scan->partial || !looks_numeric(group)
        || !metric_is_wanted(names, &(struct metric_pair){ .name = name })) {
        return;
    }
    names->has_unparsed_group = true;
    char *text = mem_printf("warning: the pattern for '%.*s' matched a value that "
                            "could not be parsed as a number; such values are skipped",
                            STR_ARG(name));
    struct metric_note note = { .text = text, .key = str_hash64(str_from(text)) };
    vec_push(&names->notes, note);
}

/* A pattern with a scale may be the user's conversion of one unit. */
static void note_unit(struct line_scan *scan,
                      const struct pattern_rule *rule,
                      struct str name,
                      struct str group)
{
    size_t end = (size_t)(group.ptr - scan->line.ptr) + group.len;
    if (rule->scale == 1) {
        unit_note(scan->names,
                  &(struct metric_pair){ .name = wanted_spelling(scan->names, name) },
                  str_sub(scan->line, end, SIZE_MAX));
    }
}

/* The points of one match of a sweep's own pattern: each group is a metric, `step` the
 * step. */
static void scan_match(struct line_scan *scan,
                       const struct pattern_rule *rule,
                       const struct pattern_match *match)
{
    size_t from = scan->points->items.len;
    for (size_t i = 0; i < pattern_groups_len(rule->pattern); i++) {
        struct str name = str_from(pattern_group_name(rule->pattern, i));
        double value = 0;
        if (match->groups[i].len == 0) {
            continue;
        }
        if (!read_group(scan->line, match->groups[i], &value)) {
            warn_unparsed(scan, name, match->groups[i]);
        } else if (str_eq_c(name, "step")) {
            scan_set_position(scan, value, match->groups[i]);
        } else {
            scan_point(scan, wanted_spelling(scan->names, name), value * rule->scale);
            note_unit(scan, rule, name, match->groups[i]);
        }
    }
    scan_settle(scan, from);
}

void scan_pattern(struct line_scan *scan,
                  const struct pattern_rule *rule,
                  struct str line)
{
    struct pattern_match match;
    size_t from = 0;
    scan->line = line;
    while (from <= line.len) {
        enum err_code code = pattern_match(rule->pattern, line, from, &match);
        metric_names_charge(scan->names, pattern_steps(rule->pattern));
        if (code != ERR_OK) {
            return;
        }
        scan_match(scan, rule, &match);
        from = match.end > from ? match.end : from + 1;
    }
}
