/* SPDX-License-Identifier: Apache-2.0 */
/* spec_log.c – parses `on_log`: actions that lines of a trial's output trigger. */
#include "core/spec/spec_sections.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/pattern.h"

static const char *const action_names[] = { "no-retry", "exclude-agent", "fail-sweep",
                                            "tag" };
static const enum log_action actions[ARRAY_LEN(action_names)] = {
    LOG_NO_RETRY, LOG_EXCLUDE_AGENT, LOG_FAIL_SWEEP, LOG_TAG
};

static void check_match(struct spec_item item, enum log_action action)
{
    struct pattern *pattern = NULL;
    if (!spec_pattern(item, &pattern)) {
        return;
    }
    if (action == LOG_TAG && pattern_groups_len(pattern) == 0) {
        spec_fail(item, "a pattern for 'tag' needs a named group, such as "
                        "(?<device>.*), which sets the tag's key and value");
    }
    pattern_destroy(pattern);
}

static void read_rule(struct spec_item item, struct log_rule *rule)
{
    const char *text = NULL;
    struct spec_map map =
        spec_map(item.node->kind == YAML_MAP ? item : spec_at(item, NULL));
    struct spec_item match = spec_key(&map, "match");
    struct spec_item action = spec_key(&map, "do");
    spec_map_end(&map);
    if (match.node == NULL || action.node == NULL) {
        spec_fail(item, "an item of 'on_log' must be {match: PATTERN, do: ACTION}, "
                        "where ACTION is no-retry, exclude-agent, fail-sweep or tag");
        return;
    }
    rule->action = actions[spec_word(action, action_names, ARRAY_LEN(action_names), 0)];
    if (spec_text(match, &text)) {
        rule->match = mem_strdup(text);
        check_match(match, rule->action);
    }
}

void spec_read_log(struct spec_item item, struct sweep_spec *spec)
{
    if (!spec_list(item, LOG_RULES_MAX)) {
        return;
    }
    spec->log_rules_len = item.node->len;
    spec->log_rules = mem_alloc_array(item.node->len, sizeof *spec->log_rules);
    for (size_t i = 0; i < item.node->len; i++) {
        read_rule(spec_at(item, item.node->items[i]), &spec->log_rules[i]);
    }
}

void spec_print_log(const struct sweep_spec *spec, struct strbuf *out)
{
    strbuf_adds(out, spec->log_rules_len > 0 ? "on_log:\n" : "");
    for (size_t i = 0; i < spec->log_rules_len; i++) {
        const struct log_rule *rule = &spec->log_rules[i];
        size_t which = 0;
        while (actions[which] != rule->action) {
            which++;
        }
        strbuf_adds(out, "  - {match: ");
        json_emit_str(str_from(rule->match), out);
        strbuf_addf(out, ", do: %s}\n", action_names[which]);
    }
}
