/* SPDX-License-Identifier: Apache-2.0 */
/* convert_wandb.c – a W&B sweep configuration as a sweep file.
 * Owns nothing. Knows the keys, distributions and macros of W&B's sweeps
 * (https://docs.wandb.ai/models/sweeps/sweep-config-keys). Does not know files. */
#include "project/convert/convert.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/num.h"
#include "project/convert/arguments.h"
#include "project/infer/distribution.h"
#include "project/infer/find.h"

struct wandb {
    const struct yaml_node *root;
    struct draft *draft;
    struct losses *losses;
    struct passed_list passed;
    bool grid;
    bool shell; /* the command has words that only a shell knows */
};

static void lose(struct wandb *w, const char *what, const char *why)
{
    vec_push(&w->losses->list, draft_keep(w->draft, "%s: %s", what, why));
}

/* ---- parameters ---- */

enum bounds {
    BOUNDS_VALUES,    /* min and max are values */
    BOUNDS_EXPONENTS, /* … their logarithms */
    BOUNDS_INVERSE,   /* … logarithms of 1 / value */
    BOUNDS_BELL,      /* mu and sigma instead */
    BOUNDS_BETA       /* from 0 to 1 */
};

static const struct {
    const char *name;
    enum spread_kind kind;
    enum bounds bounds;
    bool steps;
} distributions[] = {
    { "uniform", SPREAD_UNIFORM, BOUNDS_VALUES, false },
    { "int_uniform", SPREAD_UNIFORM, BOUNDS_VALUES, false },
    { "q_uniform", SPREAD_UNIFORM, BOUNDS_VALUES, true },
    { "log_uniform", SPREAD_LOG, BOUNDS_EXPONENTS, false },
    { "log_uniform_values", SPREAD_LOG, BOUNDS_VALUES, false },
    { "q_log_uniform", SPREAD_LOG, BOUNDS_EXPONENTS, true },
    { "q_log_uniform_values", SPREAD_LOG, BOUNDS_VALUES, true },
    { "inv_log_uniform", SPREAD_LOG, BOUNDS_INVERSE, false },
    { "inv_log_uniform_values", SPREAD_LOG, BOUNDS_VALUES, false },
    { "normal", SPREAD_NORMAL, BOUNDS_BELL, false },
    { "q_normal", SPREAD_NORMAL, BOUNDS_BELL, true },
    { "log_normal", SPREAD_LOG_NORMAL, BOUNDS_BELL, false },
    { "q_log_normal", SPREAD_LOG_NORMAL, BOUNDS_BELL, true },
    { "beta", SPREAD_UNIFORM, BOUNDS_BETA, false },
    { "q_beta", SPREAD_UNIFORM, BOUNDS_BETA, true },
};

static bool is_int(const struct yaml_node *node)
{
    return node != NULL && node->kind == YAML_SCALAR
           && yaml_scalar_kind(node) == YAML_INT;
}

static void
set_bounds(struct spread *spread, enum bounds bounds, const struct yaml_node *node)
{
    double low = node_number(node_get(node, "min"), 0);
    double high = node_number(node_get(node, "max"), 1);
    switch (bounds) {
    case BOUNDS_VALUES:
        spread->a = low;
        spread->b = high;
        return;
    case BOUNDS_EXPONENTS:
        spread->a = exp(low);
        spread->b = exp(high);
        return;
    case BOUNDS_INVERSE:
        spread->a = exp(-high);
        spread->b = exp(-low);
        return;
    case BOUNDS_BELL:
        spread->a = node_number(node_get(node, "mu"), 0);
        spread->b = node_number(node_get(node, "sigma"), 1);
        return;
    case BOUNDS_BETA:
        spread->b = 1;
        return;
    }
    UNREACHABLE();
}

/* Gives what differs, or NULL. */
static const char *
put_distribution(struct wandb *w, const struct yaml_node *node, struct strbuf *out)
{
    bool whole = is_int(node_get(node, "min")) && is_int(node_get(node, "max"));
    const char *name =
        node_text(node_get(node, "distribution"), whole ? "int_uniform" : "uniform");
    for (size_t i = 0; i < ARRAY_LEN(distributions); i++) {
        if (strcmp(distributions[i].name, name) == 0) {
            struct spread spread = { .kind = distributions[i].kind,
                                     .whole = strcmp(name, "int_uniform") == 0,
                                     .grid = w->grid };
            spread.step =
                distributions[i].steps ? node_number(node_get(node, "q"), 1) : 0;
            set_bounds(&spread, distributions[i].bounds, node);
            const char *differs = spread_print(&spread, out);
            return distributions[i].bounds == BOUNDS_BETA
                       ? "a beta distribution: searched evenly"
                       : differs;
        }
    }
    strbuf_adds(out, "{float: [0, 1]}");
    return DRAFT_CHECK "its distribution is not known, give its range";
}

static bool is_truth(const struct yaml_node *values)
{
    bool truth = values != NULL && values->kind == YAML_SEQ && values->len > 0;
    for (size_t i = 0; truth && i < values->len; i++) {
        truth = values->items[i]->kind == YAML_SCALAR
                && yaml_scalar_kind(values->items[i]) == YAML_BOOL;
    }
    return truth && values->len == 2;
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
    struct passed passed = { .flag = draft_keep(w->draft, "%s", name) };
    const char *differs = NULL;
    if (value != NULL) {
        strbuf_addc(&range, '[');
        node_print(value, &range);
        strbuf_addc(&range, ']');
        passed.text = has_text(value);
    } else if (values != NULL && values->kind == YAML_SEQ) {
        differs = choices_print((const struct yaml_node *const *)values->items,
                                values->len, &range);
        passed.truth = is_truth(values);
        passed.text = has_text(values);
    } else {
        differs = put_distribution(w, node, &range);
    }
    if (node_get(node, "probabilities") != NULL) {
        differs = "`probabilities`: all values are as likely at first";
    }
    passed.param = draft_add_param(w->draft, str_from(name), strbuf_cstr(&range),
                                   differs != NULL ? differs : "");
    if (differs != NULL) {
        lose(w, name, differs);
    }
    vec_push(&w->passed.list, passed);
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
        lose(
            w, name,
            "W&B passes its parameters as one dict, here each is an option of its own");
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
        passed_write(&w->passed, PASSED_OPTIONS, draft);
    } else if (str_eq_c(name, "args_no_boolean_flags")) {
        passed_write(&w->passed, PASSED_SWITCHES, draft);
    } else if (str_eq_c(name, "args_no_hyphens")) {
        passed_write(&w->passed, PASSED_PLAIN, draft);
    } else if (str_eq_c(name, "args_json")) {
        passed_write(&w->passed, PASSED_JSON, draft);
    } else if (str_eq_c(name, "args_json_file")) {
        draft_add_template(draft, "\"$WINNOW_PARAMS\"");
        w->shell = true;
    } else if (str_starts(name, STR_LIT("envvar:"))) {
        draft_add_template(
            draft, draft_keep(draft, "\"$%.*s\"", STR_ARG(str_sub(name, 7, SIZE_MAX))));
        w->shell = true;
    } else {
        draft_add_word(draft, name);
        lose(w, draft_keep(draft, "${%.*s}", STR_ARG(name)), "no such macro is known");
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
        vec_push(&w->draft->duties,
                 DRAFT_CHECK "the file names no program. Replace FILL_IN.");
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

static void
add_row(struct wandb *w, const char *name, const char *value, const char *note)
{
    struct draft_row row = { .name = name, .value = value, .note = note };
    vec_push(&w->draft->more, row);
}

static void add_method(struct wandb *w)
{
    const char *method = node_text(node_get(w->root, "method"), "bayes");
    w->grid = strcmp(method, "grid") == 0;
    if (w->grid || strcmp(method, "random") == 0) {
        add_row(w, "search", w->grid ? "{sampler: grid}" : "{sampler: random}", "");
    } else if (strcmp(method, "bayes") != 0) {
        lose(w, "method", "not known, `auto` searches instead");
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
    add_row(w, "stop",
            draft_keep(w->draft, "{pruner: asha, min: %s, eta: %s%s%s}", numbers[0],
                       numbers[1], max > min ? ", max: " : "",
                       max > min ? numbers[2] : ""),
            "");
    if (strcmp(node_text(node_get(stop, "type"), "hyperband"), "hyperband") != 0) {
        lose(w, "early_terminate", "this type is not known, `asha` stops instead");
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
        add_row(w, "budget", draft_keep(w->draft, "{%s}", strbuf_cstr(&budget)),
                open ? "W&B goes on until it is stopped" : "");
    }
}

static void add_metric(struct wandb *w)
{
    const struct yaml_node *metric = node_get(w->root, "metric");
    const char *name = node_text(node_get(metric, "name"), NULL);
    const char *goal = node_text(node_get(metric, "goal"), "minimize");
    w->draft->goal = strcmp(goal, "maximize") == 0 ? "max" : "min";
    if (name == NULL) {
        vec_push(&w->draft->wishes, DRAFT_CHECK
                 "the file names no metric: which is to be optimised, min or max?");
        return;
    }
    w->draft->metric = draft_keep(w->draft, "%s", name);
    vec_push(&w->draft->wishes, draft_keep(w->draft,
                                           "The program has to print it, as %s=0.5: "
                                           "what it only gives to wandb.log is "
                                           "not seen.",
                                           name));
}

/* Keys that say nothing of the search itself. */
static void tell_unused(struct wandb *w)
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
            lose(w, key, "has no counterpart");
        }
    }
    const struct yaml_node *metric = node_get(w->root, "metric");
    if (node_get(metric, "impute") != NULL
        || node_get(metric, "impute_while_running") != NULL) {
        lose(w, "metric.impute", "failed trials have no value");
    }
    if (node_get(node_get(w->root, "early_terminate"), "strict") != NULL) {
        lose(w, "early_terminate.strict", "has no counterpart");
    }
}

void convert_wandb(const struct yaml_node *root,
                   struct draft *draft,
                   struct losses *losses)
{
    struct wandb w = { .root = root, .draft = draft, .losses = losses };
    draft_set_name(draft, node_text(node_get(root, "name"),
                                    node_text(node_get(root, "program"), "sweep")));
    add_method(&w);
    add_all(&w, "", node_get(root, "parameters"));
    add_command(&w);
    add_metric(&w);
    add_stop(&w);
    add_budget(&w);
    tell_unused(&w);
    vec_fini(&w.passed.list);
}
