/* SPDX-License-Identifier: Apache-2.0 */
/* convert_wandb.c – converts a W&B sweep configuration to a sweep file. See
 * https://docs.wandb.ai/models/sweeps/sweep-config-keys. */
#include "project/convert/convert.h"

#include <math.h>
#include <string.h>

#include "base/limits.h"
#include "base/num.h"
#include "project/convert/arguments.h"
#include "project/infer/distribution.h"
#include "project/infer/find.h"

struct wandb {
    const struct yaml_node *root;
    struct draft *draft;
    struct convert_warnings *warnings;
    struct argument_list arguments;
    bool grid;
    bool shell; /* the command needs a shell */
};

static void warn_unsupported(struct wandb *w, const char *what, const char *why)
{
    vec_push(&w->warnings->list, draft_keep(w->draft, "%s: %s", what, why));
}

/* ---- parameters ---- */

enum bounds {
    BOUNDS_VALUES,    /* min and max are values */
    BOUNDS_EXPONENTS, /* … their logarithms */
    BOUNDS_INVERSE,   /* … logarithms of 1 / value */
    BOUNDS_NORMAL,    /* mu and sigma instead */
    BOUNDS_BETA       /* from 0 to 1 */
};

static const struct {
    const char *name;
    enum distribution_kind kind;
    enum bounds bounds;
    bool steps;
} distributions[] = {
    { "uniform", DISTRIBUTION_UNIFORM, BOUNDS_VALUES, false },
    { "int_uniform", DISTRIBUTION_UNIFORM, BOUNDS_VALUES, false },
    { "q_uniform", DISTRIBUTION_UNIFORM, BOUNDS_VALUES, true },
    { "log_uniform", DISTRIBUTION_LOG, BOUNDS_EXPONENTS, false },
    { "log_uniform_values", DISTRIBUTION_LOG, BOUNDS_VALUES, false },
    { "q_log_uniform", DISTRIBUTION_LOG, BOUNDS_EXPONENTS, true },
    { "q_log_uniform_values", DISTRIBUTION_LOG, BOUNDS_VALUES, true },
    { "inv_log_uniform", DISTRIBUTION_LOG, BOUNDS_INVERSE, false },
    { "inv_log_uniform_values", DISTRIBUTION_LOG, BOUNDS_VALUES, false },
    { "normal", DISTRIBUTION_NORMAL, BOUNDS_NORMAL, false },
    { "q_normal", DISTRIBUTION_NORMAL, BOUNDS_NORMAL, true },
    { "log_normal", DISTRIBUTION_LOG_NORMAL, BOUNDS_NORMAL, false },
    { "q_log_normal", DISTRIBUTION_LOG_NORMAL, BOUNDS_NORMAL, true },
    { "beta", DISTRIBUTION_UNIFORM, BOUNDS_BETA, false },
    { "q_beta", DISTRIBUTION_UNIFORM, BOUNDS_BETA, true },
};

static bool is_int(const struct yaml_node *node)
{
    return node != NULL && node->kind == YAML_SCALAR
           && yaml_scalar_kind(node) == YAML_INT;
}

static void set_bounds(struct distribution *distribution,
                       enum bounds bounds,
                       const struct yaml_node *node)
{
    double low = node_number(node_get(node, "min"), 0);
    double high = node_number(node_get(node, "max"), 1);
    switch (bounds) {
    case BOUNDS_VALUES:
        distribution->a = low;
        distribution->b = high;
        return;
    case BOUNDS_EXPONENTS:
        distribution->a = exp(low);
        distribution->b = exp(high);
        return;
    case BOUNDS_INVERSE:
        distribution->a = exp(-high);
        distribution->b = exp(-low);
        return;
    case BOUNDS_NORMAL:
        distribution->a = node_number(node_get(node, "mu"), 0);
        distribution->b = node_number(node_get(node, "sigma"), 1);
        return;
    case BOUNDS_BETA:
        distribution->b = 1;
        return;
    }
    UNREACHABLE();
}

/* Returns how the range differs from the distribution, or NULL. */
static const char *
put_distribution(struct wandb *w, const struct yaml_node *node, struct strbuf *out)
{
    bool integer = is_int(node_get(node, "min")) && is_int(node_get(node, "max"));
    const char *name =
        node_text(node_get(node, "distribution"), integer ? "int_uniform" : "uniform");
    for (size_t i = 0; i < ARRAY_LEN(distributions); i++) {
        if (strcmp(distributions[i].name, name) == 0) {
            struct distribution distribution = { .kind = distributions[i].kind,
                                                 .integer =
                                                     strcmp(name, "int_uniform") == 0,
                                                 .grid = w->grid };
            distribution.step =
                distributions[i].steps ? node_number(node_get(node, "q"), 1) : 0;
            set_bounds(&distribution, distributions[i].bounds, node);
            const char *differs = distribution_print(&distribution, out);
            return distributions[i].bounds == BOUNDS_BETA
                       ? "beta distribution replaced by a uniform range"
                       : differs;
        }
    }
    strbuf_adds(out, "{float: [0, 1]}");
    return DRAFT_CHECK "unknown distribution; specify the range";
}

static bool is_boolean(const struct yaml_node *values)
{
    bool boolean = values != NULL && values->kind == YAML_SEQ && values->len > 0;
    for (size_t i = 0; boolean && i < values->len; i++) {
        boolean = values->items[i]->kind == YAML_SCALAR
                  && yaml_scalar_kind(values->items[i]) == YAML_BOOL;
    }
    return boolean && values->len == 2;
}

static bool has_text(const struct yaml_node *node)
{
    bool text = node->kind == YAML_SCALAR && yaml_scalar_kind(node) == YAML_STR;
    for (size_t i = 0; node->kind == YAML_SEQ && i < node->len; i++) {
        const struct yaml_node *item = node->items[i];
        text =
            text || (item->kind == YAML_SCALAR && yaml_scalar_kind(item) == YAML_STR);
    }
    return text;
}

static void
add_parameter(struct wandb *w, const char *name, const struct yaml_node *node)
{
    struct strbuf AUTO_STRBUF range = STRBUF_INIT(YAML_BYTES_MAX);
    const struct yaml_node *value = node_get(node, "value");
    const struct yaml_node *values = node_get(node, "values");
    struct argument argument = { .flag = draft_keep(w->draft, "%s", name) };
    const char *differs = NULL;
    if (value != NULL) {
        strbuf_addc(&range, '[');
        node_print(value, &range);
        strbuf_addc(&range, ']');
        argument.text = has_text(value);
    } else if (values != NULL && values->kind == YAML_SEQ) {
        differs = choices_print((const struct yaml_node *const *)values->items,
                                values->len, &range);
        argument.boolean = is_boolean(values);
        argument.text = has_text(values);
    } else {
        differs = put_distribution(w, node, &range);
    }
    if (node_get(node, "probabilities") != NULL) {
        differs = "`probabilities` is ignored; values start equally likely";
    }
    argument.param = draft_add_param(w->draft, str_from(name), strbuf_cstr(&range),
                                     differs != NULL ? differs : "");
    if (differs != NULL) {
        warn_unsupported(w, name, differs);
    }
    vec_push(&w->arguments.list, argument);
}

/* Nested as deeply as YAML_DEPTH_MAX allows. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_all(struct wandb *w, const char *prefix, const struct yaml_node *map)
{
    for (size_t i = 0; map != NULL && map->kind == YAML_MAP && i < map->len; i++) {
        const struct yaml_node *inner = node_get(map->items[i], "parameters");
        char *AUTO_FREE name = mem_printf("%s%s", prefix, map->keys[i]->text);
        if (inner == NULL) {
            add_parameter(w, name, map->items[i]);
            continue;
        }
        char *AUTO_FREE below = mem_printf("%s.", name);
        warn_unsupported(w, name,
                         "W&B passes nested parameters as one dict; winnow passes each "
                         "as a separate option");
        add_all(w, below, inner);
    }
}

/* ---- command ---- */

static void add_macro(struct wandb *w, struct str name, struct str program)
{
    struct draft *draft = w->draft;
    if (str_eq_c(name, "env")) {
        draft_add_template(draft, "env");
    } else if (str_eq_c(name, "interpreter")) {
        draft_add_template(draft, "python");
    } else if (str_eq_c(name, "program")) {
        draft_add_word(draft, program);
    } else if (str_eq_c(name, "args")) {
        arguments_write(&w->arguments, ARGUMENT_OPTIONS, draft);
    } else if (str_eq_c(name, "args_no_boolean_flags")) {
        arguments_write(&w->arguments, ARGUMENT_SWITCHES, draft);
    } else if (str_eq_c(name, "args_no_hyphens")) {
        arguments_write(&w->arguments, ARGUMENT_PLAIN, draft);
    } else if (str_eq_c(name, "args_json")) {
        arguments_write(&w->arguments, ARGUMENT_JSON, draft);
    } else if (str_eq_c(name, "args_json_file")) {
        draft_add_template(draft, "\"$WINNOW_PARAMS\"");
        w->shell = true;
    } else if (str_starts(name, STR_LIT("envvar:"))) {
        draft_add_template(
            draft, draft_keep(draft, "\"$%.*s\"", STR_ARG(str_sub(name, 7, SIZE_MAX))));
        w->shell = true;
    } else {
        draft_add_word(draft, name);
        warn_unsupported(w, draft_keep(draft, "${%.*s}", STR_ARG(name)),
                         "unknown macro");
    }
}

static void add_command_word(struct wandb *w, struct str word, struct str program)
{
    struct pattern_match match;
    if (find("^\\$\\{(?<name>[^}]+)\\}$", word, &match)) {
        add_macro(w, match.groups[0], program);
    } else {
        draft_add_word(w->draft, word);
    }
}

static void add_command(struct wandb *w)
{
    static const char *const standard[] = { "${env}", "${interpreter}", "${program}",
                                            "${args}" };
    const struct yaml_node *command = node_get(w->root, "command");
    struct str program = str_from(node_text(node_get(w->root, "program"), "FILL_IN"));
    if (command != NULL && command->kind != YAML_SCALAR && command->len == 0) {
        command = NULL;
    }
    if (node_get(w->root, "program") == NULL && command == NULL) {
        vec_push(&w->draft->command_notes, DRAFT_CHECK
                 "the W&B configuration has no program. Replace FILL_IN with yours.");
    }
    for (size_t i = 0; command == NULL && i < ARRAY_LEN(standard); i++) {
        add_command_word(w, str_from(standard[i]), program);
    }
    for (size_t i = 0; command != NULL && command->kind == YAML_SEQ && i < command->len;
         i++) {
        add_command_word(w, str_from(node_text(command->items[i], "")), program);
    }
    if (command != NULL && command->kind == YAML_SCALAR) {
        struct str rest = str_from(command->text);
        struct str word = { 0 };
        while (str_split_next(&rest, ' ', &word)) {
            if (word.len > 0) {
                add_command_word(w, word, program);
            }
        }
    }
    /* Programs are looked for in PATH without `env`, but it also sets variables. */
    if (w->draft->words.len > 1 && strcmp(w->draft->words.ptr[0], "env") == 0
        && strchr(w->draft->words.ptr[1], '=') == NULL) {
        vec_remove_at(&w->draft->words, 0);
    }
    if (w->shell) {
        draft_wrap_shell(w->draft);
    }
}

/* ---- the rest ---- */

static void add_method(struct wandb *w)
{
    const char *method = node_text(node_get(w->root, "method"), "bayes");
    w->grid = strcmp(method, "grid") == 0;
    if (w->grid || strcmp(method, "random") == 0) {
        draft_add_key(w->draft, "search",
                      w->grid ? "{sampler: grid}" : "{sampler: random}", "");
    } else if (strcmp(method, "bayes") != 0) {
        warn_unsupported(w, "method",
                         "not supported; the `auto` sampler is used instead");
    }
}

/* W&B's brackets are the rungs of asha; with max_iter they are counted from the end. */
static void add_stop(struct wandb *w)
{
    const struct yaml_node *stop = node_get(w->root, "early_terminate");
    if (stop == NULL || stop->kind != YAML_MAP) {
        return;
    }
    double eta = fmax(2, node_number(node_get(stop, "eta"), 3));
    double max = node_number(node_get(stop, "max_iter"), 0);
    double brackets = node_number(node_get(stop, "s"), 1);
    double min =
        node_number(node_get(stop, "min_iter"), floor(max / pow(eta, brackets)));
    char numbers[3][NUM_TEXT_SIZE];
    num_format_f64(fmax(1, min), numbers[0]);
    num_format_f64(eta, numbers[1]);
    num_format_f64(max, numbers[2]);
    draft_add_key(w->draft, "stop",
                  draft_keep(w->draft, "{pruner: asha, min: %s, eta: %s%s%s}",
                             numbers[0], numbers[1], max > min ? ", max: " : "",
                             max > min ? numbers[2] : ""),
                  "");
    if (strcmp(node_text(node_get(stop, "type"), "hyperband"), "hyperband") != 0) {
        warn_unsupported(
            w, "early_terminate",
            "this type is not supported; the `asha` pruner is used instead");
    }
}

static void add_budget(struct wandb *w)
{
    const char *cap = node_text(node_get(w->root, "run_cap"), NULL);
    const char *target =
        node_text(node_get(node_get(w->root, "metric"), "target"), NULL);
    bool open = cap == NULL && !w->grid;
    struct strbuf AUTO_STRBUF budget = STRBUF_INIT(1000);
    if (cap != NULL || open) {
        strbuf_addf(&budget, "trials: %s", cap != NULL ? cap : "100");
    }
    if (target != NULL) {
        strbuf_addf(&budget, "%starget: %s", budget.len > 0 ? ", " : "", target);
    }
    if (budget.len > 0) {
        draft_add_key(w->draft, "budget",
                      draft_keep(w->draft, "{%s}", strbuf_cstr(&budget)),
                      open ? "added; the W&B configuration has no run_cap" : "");
    }
}

static void add_metric(struct wandb *w)
{
    const struct yaml_node *metric = node_get(w->root, "metric");
    const char *name = node_text(node_get(metric, "name"), NULL);
    const char *goal = node_text(node_get(metric, "goal"), "minimize");
    w->draft->goal = strcmp(goal, "maximize") == 0 ? "max" : "min";
    if (name == NULL) {
        vec_push(&w->draft->objective_notes,
                 DRAFT_CHECK "the W&B configuration has no metric. Set the metric and "
                             "its goal (min or max).");
        return;
    }
    w->draft->metric = draft_keep(w->draft, "%s", name);
    vec_push(&w->draft->objective_notes,
             draft_keep(w->draft,
                        "The program must print the metric, as in %s=0.5. winnow does "
                        "not receive values passed to wandb.log.",
                        name));
}

/* Warns of keys that have no equivalent. */
static void warn_of_unused_keys(struct wandb *w)
{
    static const char *const used[] = { "program",    "method",          "metric",
                                        "parameters", "command",         "run_cap",
                                        "name",       "early_terminate", "kind",
                                        "apiVersion", "controller" };
    for (size_t i = 0; i < w->root->len; i++) {
        const char *key = w->root->keys[i]->text;
        bool known = false;
        for (size_t k = 0; k < ARRAY_LEN(used); k++) {
            known = known || strcmp(used[k], key) == 0;
        }
        if (!known) {
            warn_unsupported(w, key, "ignored; winnow has no equivalent");
        }
    }
    const struct yaml_node *metric = node_get(w->root, "metric");
    if (node_get(metric, "impute") != NULL
        || node_get(metric, "impute_while_running") != NULL) {
        warn_unsupported(w, "metric.impute", "ignored; failed trials have no value");
    }
    if (node_get(node_get(w->root, "early_terminate"), "strict") != NULL) {
        warn_unsupported(w, "early_terminate.strict",
                         "ignored; winnow has no equivalent");
    }
}

void convert_wandb(const struct yaml_node *root,
                   struct draft *draft,
                   struct convert_warnings *warnings)
{
    struct wandb w = { .root = root, .draft = draft, .warnings = warnings };
    draft_set_name(draft, node_text(node_get(root, "name"),
                                    node_text(node_get(root, "program"), "sweep")));
    add_method(&w);
    add_all(&w, "", node_get(root, "parameters"));
    add_command(&w);
    add_metric(&w);
    add_stop(&w);
    add_budget(&w);
    warn_of_unused_keys(&w);
    vec_fini(&w.arguments.list);
}
