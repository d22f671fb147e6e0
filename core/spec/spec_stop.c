/* SPDX-License-Identifier: Apache-2.0 */
/* spec_stop.c – parses and prints `stop`, the pruner of a sweep.
 *
 * A pruner may contain others under `of` or `then`. They are read breadth first into
 * one array, so the children of a pruner are adjacent and follow it. */
#include "core/spec/spec_sections.h"

#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/vec.h"
#include "core/metric_name.h"
#include "core/promote.h"
#include "core/spec/population.h"
#include "core/spec/results.h"
#include "core/spec/spec_option.h"
#include "core/stored_rules.h"

struct stop_reader {
    const struct pruner_registry *pruners;
    struct sweep_spec *spec;
    VEC(const struct yaml_node *) nodes; /* of the rules read and to read, in order */
    VEC(struct stop_rule) rules;
};

static const struct pruner_ops *find_pruner(const struct pruner_registry *pruners,
                                            struct spec_item item)
{
    const char *name = NULL;
    if (!spec_text(item, &name)) {
        return NULL;
    }
    const struct pruner_ops *ops = pruner_find(pruners, name);
    if (ops == NULL) {
        AUTO_VEC VEC(const char *) known = {};
        vec_push(&known, pruner_none.name);
        for (size_t i = 0; pruners != NULL && i < pruners->len; i++) {
            vec_push(&known, pruners->ops[i]->name);
        }
        spec_unknown(item, "pruner", known.ptr, known.len);
    }
    return ops;
}

static void read_options(struct spec_map *map, struct stop_rule *rule)
{
    const struct pruner_ops *ops = rule->ops;
    struct err problem = {};
    rule->options = mem_alloc_array(ops->options_len, sizeof *rule->options);
    option_presets(ops->options, ops->options_len, rule->options);
    spec_read_options(
        map, (struct option_list){ .defs = ops->options, .len = ops->options_len },
        rule->options);
    if (spec_map_is_good(map) && ops->check != NULL
        && ops->check(rule->options, &problem) != ERR_OK) {
        spec_fail(map->item, "%s", problem.msg);
    }
}

static bool counts_steps(const struct param *param)
{
    bool are_integers = param->kind == PARAM_CHOICE;
    for (size_t i = 0; i < param->items_len; i++) {
        are_integers &= param->items[i].kind == VALUE_INT;
    }
    return param->kind == PARAM_INT || are_integers;
}

static void
read_length(struct spec_map *map, const struct sweep_spec *spec, struct stop_rule *rule)
{
    struct spec_item item = spec_need(
        map, "max", ": the steps of a full trial, or the parameter that sets them");
    uint32_t steps = 0;
    const char *name = nullptr;
    rule->options = mem_dup(&rule->ops->options[0].preset, sizeof *rule->options);
    if (item.node == nullptr || item.node->kind != YAML_SCALAR
        || yaml_scalar_kind(item.node) != YAML_STR) {
        rule->options[0] = spec_u32(item, 1, UINT32_MAX, &steps) ? steps : 0;
    } else if (spec_text(item, &name) && spec->space != nullptr) {
        int32_t at = space_find_all(spec->space, name);
        if (at >= 0 && counts_steps(&spec->space->params[at])) {
            rule->length = spec->space->params[at].name;
        } else {
            spec_fail(
                item,
                "'stop.max' must be a number of steps, or name an integer parameter");
        }
    }
    if (results_len(spec) > 1) {
        spec_fail(map->item, "pruner '%s' needs one objective and no constraints",
                  rule->ops->name);
    }
}

/* Puts the nodes of the rules that `rule` holds at the end of the list. */
static void
list_children(struct stop_reader *s, struct spec_map *map, struct stop_rule *rule)
{
    const struct pruner_ops *ops = rule->ops;
    const char *key = ops->children_max > 1 ? "of" : "then";
    rule->first_child = (uint16_t)s->nodes.len;
    if (ops->children_max == 0) {
        return;
    }
    struct spec_item list = spec_key(map, key);
    if (ops->children_max == 1 && list.node != NULL) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&s->nodes, list.node);
    } else if (spec_list(spec_item(list.r, list.node, "stop.of"), ops->children_max)) {
        ASSERT(list.node != NULL);
        for (size_t i = 0; i < list.node->len; i++) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&s->nodes, list.node->items[i]);
        }
    }
    rule->children_len = (uint16_t)(s->nodes.len - rule->first_child);
    if (rule->children_len < ops->children_min) {
        spec_fail(map->item,
                  "pruner '%s' needs a list of pruners, such as '%s: [{pruner: asha}]'",
                  ops->name, key);
    }
    if (s->nodes.len > STOP_RULES_MAX) {
        spec_fail(map->item, "'stop' has more than %d pruners", STOP_RULES_MAX);
    }
}

static void read_rule(struct stop_reader *s, struct spec_item item)
{
    char found[SPEC_DESCRIBE_SIZE];
    struct stop_rule rule = { .leaf = (uint16_t)s->rules.len };
    if (item.node->kind != YAML_MAP) {
        spec_fail(item, "a pruner must be a map such as {pruner: asha}, not %s",
                  spec_describe(item.node, found));
        return;
    }
    struct spec_map map = spec_map(item);
    /* The rule first: options of one we do not know are not the mistake. */
    rule.ops = find_pruner(s->pruners, spec_need(&map, "pruner", ""));
    if (rule.ops == NULL) {
        return;
    }
    if (s->rules.len == 0) { /* of the whole section: see read_metric */
        spec_key(&map, "metric");
        spec_key(&map, "goal");
        spec_key(&map, "advisory");
    }
    if (rule.ops->has_length) {
        read_length(&map, s->spec, &rule);
    } else {
        read_options(&map, &rule);
    }
    if (rule.ops->trains_population) {
        spec_read_population(&map, rule.options, s->spec);
    }
    list_children(s, &map, &rule);
    spec_map_end(&map);
    vec_push(&s->rules, rule); /* also a half-read one: freed with the others */
}

/* Beside an objective with a similar name, the objective's goal is better evidence than
 * the name: some people minimize a "score". */
static enum goal default_goal(const struct sweep_spec *spec)
{
    bool known = false;
    bool objective_known = false;
    bool is_max = metric_is_max(str_from(spec->stop_metric), &known);
    bool is_similar =
        metric_is_max(str_from(spec->objective.metric), &objective_known) == is_max
        && objective_known;
    if (!known || is_similar || !rules_infer_goals(spec->rules)) {
        return spec->objective.goal;
    }
    return is_max ? GOAL_MAX : GOAL_MIN;
}

/* The metric that the rule looks at. */
static void read_metric(struct spec_item item, struct sweep_spec *spec)
{
    struct spec_item metric = spec_get(item, "metric");
    const char *name = spec->objective.metric;
    metric.in = "stop";
    spec_text(metric, &name);
    spec->stop_metric = mem_strdup(name);
    struct spec_item goal = spec_get(item, "goal");
    goal.in = "stop";
    spec->stop_goal = spec_read_goal(goal, default_goal(spec));
}

void spec_read_stop(struct spec_item item,
                    const struct pruner_registry *pruners,
                    struct sweep_spec *spec)
{
    struct stop_reader s = { .pruners = pruners, .spec = spec };
    if (item.node != NULL) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&s.nodes, item.node);
    }
    for (size_t i = 0; i < s.nodes.len && i < STOP_RULES_MAX; i++) {
        read_rule(&s, spec_at(item, s.nodes.ptr[i]));
    }
    vec_fini(&s.nodes);
    spec->stop = (struct stop_rules){ .rules = s.rules.ptr, .len = s.rules.len };
    read_metric(item, spec);
    struct spec_item advisory = spec_get(item, "advisory");
    advisory.in = "stop";
    spec_bool(advisory, &spec->stop_advisory);
    /* Without a pruner it means nothing, and is not printed. */
    spec->stop_advisory = spec->stop_advisory && sweep_spec_stops(spec);
}

void spec_check_promotion(struct spec_item item, const struct sweep_spec *spec)
{
    const struct stop_rule *rule = promoting_rule(&spec->stop);
    size_t alike = 0;
    for (size_t i = 0; rule != NULL && i < spec->stop.len; i++) {
        alike += spec->stop.rules[i].ops == rule->ops ? 1u : 0u;
    }
    if (rule == NULL) {
        return;
    }
    const char *key = rule->ops->trains_population ? "pruner: pbt" : "mode: promote";
    if (spec->stop_advisory) {
        spec_fail(item,
                  "'%s' must stop trials at each rung, which 'advisory: true' "
                  "prevents; remove one of the two",
                  key);
    } else if (spec->run.checkpoint == CHECKPOINT_NONE) {
        spec_fail(item,
                  "'%s' resumes pruned trials from their checkpoints; add 'run: "
                  "{checkpoint: auto}'",
                  key);
    } else if (spec->command == NULL) {
        spec_fail(item,
                  "'%s' needs a 'command', which it runs again to resume a "
                  "pruned trial",
                  key);
    } else if (alike != 1) {
        spec_fail(item, "with 'mode: promote', 'stop' can have only one '%s' pruner",
                  rule->ops->name);
    }
}

/* ---- printing ---- */

/* A rule whose braces are open, and how many of the rules it holds are printed. */
struct open_rule {
    const struct stop_rule *rule;
    uint16_t printed;
};

static void open_brace(const struct stop_rule *rule, struct strbuf *out)
{
    struct option_list options = { .defs = rule->ops->options,
                                   .len = rule->ops->options_len };
    strbuf_addf(out, "{pruner: %s", rule->ops->name);
    spec_print_options(options, rule->options, out);
    if (rule->length != nullptr) {
        strbuf_adds(out, ", max: ");
        spec_print_text(rule->length, out);
    }
}

static void put_rules(const struct stop_rules *stop, struct strbuf *out)
{
    struct open_rule stack[STOP_RULES_MAX];
    size_t depth = 0;
    stack[depth++] =
        (struct open_rule){ .rule = &stop->rules[0] }; /* its brace is open */
    while (depth > 0) {
        struct open_rule *top = &stack[depth - 1];
        bool is_list = top->rule->ops->children_max > 1;
        if (top->printed == top->rule->children_len) {
            strbuf_adds(out, is_list ? "]}" : "}");
            depth--;
            continue;
        }
        const struct stop_rule *child =
            &stop->rules[top->rule->first_child + top->printed];
        const char *before = is_list ? ", of: [" : ", then: ";
        strbuf_adds(out, top->printed++ == 0 ? before : ", ");
        open_brace(child, out);
        stack[depth++] = (struct open_rule){ .rule = child };
    }
}

void spec_print_stop(const struct sweep_spec *spec, struct strbuf *out)
{
    if (!sweep_spec_stops(spec)) {
        strbuf_adds(out, "stop: {pruner: none}\n");
        return;
    }
    strbuf_adds(out, "stop: ");
    open_brace(&spec->stop.rules[0], out);
    spec_print_population(spec, out);
    strbuf_adds(out, ", metric: ");
    spec_print_text(spec->stop_metric, out);
    strbuf_addf(out, ", goal: %s", goal_name(spec->stop_goal));
    strbuf_adds(out, spec->stop_advisory ? ", advisory: true" : "");
    put_rules(&spec->stop, out);
    strbuf_addc(out, '\n');
}

/* Other pruners, and `max`, have options in the program's own steps. */
bool sweep_spec_splits_epochs(const struct sweep_spec *spec)
{
    const struct stop_rule *rule = sweep_spec_stops(spec) ? spec->stop.rules : NULL;
    if (!rules_split_epochs(spec->rules) || rule == NULL
        || strcmp(rule->ops->name, "auto") != 0) {
        return false;
    }
    for (size_t i = 0; i < rule->ops->options_len; i++) {
        if (strcmp(rule->ops->options[i].name, "max") == 0 && rule->options[i] > 0) {
            return false;
        }
    }
    return true;
}
