/* SPDX-License-Identifier: Apache-2.0 */
/* former_defaults.c – the table of defaults that have changed.
 *
 * A new row needs higher SWEEP_RULES, and a new schema so that stores migrate. */
#include "core/spec/former_defaults.h"

#include "core/metric_name.h"
#include "core/spec/spec_read.h"
#include "core/spec/spec_sections.h"
#include "core/spec/spec_set.h"
#include "core/stored_rules.h"

static const struct former_default {
    uint32_t until; /* the first rules with another default */
    const char *key, *value;
} former_defaults[] = {
    { 2, "search.sampler", "tpe" },
    { 4, "spelling", "canonical" },
};

static bool lacks_key(const char *text, const char *key)
{
    AUTO_YAML struct yaml_node *root = nullptr;
    return yaml_parse(text, strlen(text), "", &root, nullptr) == ERR_OK
           && spec_find(root, key) == nullptr;
}

/* Whether the section has no goal, and a metric whose name suggests one. */
static bool goal_follows_name(const struct yaml_node *section, bool *is_max_out)
{
    const struct yaml_node *metric = yaml_get(section, "metric");
    const struct yaml_node *goal = yaml_get(section, "goal");
    bool known = false;
    *is_max_out = metric != nullptr && metric_is_max(str_from(metric->text), &known);
    return known && !spec_has_value((struct spec_item){ .node = goal });
}

static void set_goal(char **text, const char *section, const char *goal)
{
    AUTO_FREE char *key = mem_printf("%s.goal", section);
    IGNORE_ERR(spec_text_replace(text, key, goal, nullptr),
               "parsing the file reports what is wrong with it");
}

void former_defaults_state_goals(char **text, uint32_t rules)
{
    AUTO_YAML struct yaml_node *root = nullptr;
    if (yaml_parse(*text, strlen(*text), "", &root, nullptr) != ERR_OK) {
        return;
    }
    const char *goal = rules_infer_goals(rules) ? "max" : "min";
    const struct yaml_node *first = yaml_get(root, "objective");
    const struct yaml_node *several = yaml_get(root, "objectives");
    bool is_max = false;
    if (goal_follows_name(first, &is_max) && is_max) {
        set_goal(text, "objective", goal);
    }
    for (size_t i = 0; several != nullptr && i < several->len; i++) {
        first = i == 0 ? several->items[0] : first;
        if (goal_follows_name(several->items[i], &is_max) && is_max) {
            AUTO_FREE char *section = mem_printf("objectives.%zu", i);
            set_goal(text, section, goal);
        }
    }
    if (!rules_infer_goals(rules)
        && goal_follows_name(yaml_get(root, "stop"), &is_max)) {
        const struct yaml_node *stated = yaml_get(first, "goal");
        bool was_max =
            stated != nullptr && str_starts(str_from(stated->text), STR_LIT("max"));
        set_goal(text, "stop", was_max ? "max" : "min");
    }
}

char *former_defaults_add(const char *text, uint32_t rules)
{
    char *result = mem_strdup(text);
    for (size_t i = 0; i < ARRAY_LEN(former_defaults); i++) {
        const struct former_default *row = &former_defaults[i];
        if (rules < row->until && lacks_key(result, row->key)) {
            IGNORE_ERR(spec_text_replace(&result, row->key, row->value, nullptr),
                       "parsing the file reports what is wrong with it");
        }
    }
    if (!rules_infer_goals(rules)) {
        former_defaults_state_goals(&result, rules);
    }
    return result;
}
