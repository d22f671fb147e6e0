/* SPDX-License-Identifier: Apache-2.0 */
/* metric_pattern.c – a pattern of the sweep file, applied to a line.
 * Knows: what its named groups mean. Does not know: how a pattern is matched. */
#include "agent/metrics/metric_pattern.h"

#include "agent/metrics/emit/emit.h"
#include "agent/metrics/state/wanted.h"
#include "base/num.h"
#include "base/pattern.h"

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
        if (match->groups[i].ptr == NULL
            || num_parse_f64_ext(match->groups[i], &value) != ERR_OK) {
            continue;
        }
        int64_t step = 0;
        if (str_eq_c(name, "step")) {
            if (i64_from_f64(value, &step) == ERR_OK) {
                scan_set_step(scan, step);
            }
        } else {
            scan_point(scan, wanted_spelling(scan->names, name), value * rule->scale);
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
