/* SPDX-License-Identifier: Apache-2.0 */
/* source_wandb.c – finds the keys that a program reads from wandb.config, and their
 * defaults. */
#include "client/init/init.h"

#include "client/init/internal.h"

#define CONFIG "\\b(?:wandb|\\w*run|wandb\\.init\\(.*\\))\\.config"

/* A pattern for wandb.config, and for the variable that it is assigned to. Owned. */
static char *config_pattern(struct str source)
{
    struct pattern *AUTO_COMPILED alias = find_compile(
        "^ *(?<name>[\\w.]+)(?: *: *\\w+)? *= *(?:dict\\()?" CONFIG "\\)?$");
    struct str line = { 0 };
    while (str_split_next(&source, '\n', &line)) {
        struct pattern_match match = { .end = 0 };
        if (str_contains(line, ".config") && find_next(alias, line, &match)) {
            return mem_printf("(?:" CONFIG "|(?<![\\w.])\\Q%.*s\\E)",
                              STR_ARG(str_head(match.groups[0], 100)));
        }
    }
    return mem_strdup(CONFIG);
}

bool source_reads_wandb(struct str source)
{
    struct pattern *AUTO_COMPILED read = find_compile(
        CONFIG "\\b(?!\\.(?:update|setdefaults)\\(|(?:\\.\\w+|\\[[^\\]]*\\])? *=[^=])");
    struct str line = { 0 };
    bool uses_wandb = str_contains(source, "wandb.init(");
    while (uses_wandb && str_split_next(&source, '\n', &line)) {
        struct pattern_match match = { .end = 0 };
        if (str_contains(line, ".config") && find_next(read, line, &match)) {
            return true;
        }
    }
    return false;
}

static struct setting *add_key(struct settings *out, struct str name)
{
    for (size_t i = 0; i < out->list.len; i++) {
        char *AUTO_FREE identifier = setting_identifier(&out->list.ptr[i]);
        if (str_eq_c(name, identifier)) {
            return &out->list.ptr[i];
        }
    }
    struct setting setting = setting_named(out, name);
    setting.form = FORM_ENTRY;
    setting.untyped = true;
    return settings_add(out, &setting);
}

static void set_default(struct str source,
                        struct settings *out,
                        struct setting *key,
                        struct str value)
{
    struct str literal = python_literal(source, value);
    if (key->form != FORM_ENTRY || key->default_value != NULL) {
        return;
    }
    key->required = false;
    if (str_eq_c(literal, "True") || str_eq_c(literal, "False")) {
        key->type = SETTING_BOOL;
    }
    key->excluded = literal.len == 0 ? "its default is computed by the program" : NULL;
    setting_set_default(out, key, literal);
}

/* Reads `{"lr": 0.1}` or `dict(lr=0.1)`. Returns false if there may be other keys. */
static bool
read_defaults(struct str source, struct str expression, struct settings *out)
{
    bool is_call =
        finds("^(?:\\w+\\.)?(?:dict|SimpleNamespace|Namespace)\\(", expression);
    if (!is_call && str_at(expression, 0) != '{') {
        return false;
    }
    struct str items =
        python_inside(expression, is_call ? str_chr(expression, '(') : 0);
    struct str item = { 0 };
    bool complete = true;
    while (python_next_item(&items, ',', &item)) {
        size_t at = python_find(item, is_call ? '=' : ':');
        struct str name = str_trim(str_sub(item, 0, at));
        name = is_call ? name : python_string(name);
        if (at == item.len) {
            complete = false; /* `**more` and `vars(args)` may supply any key */
        } else if (finds("^[A-Za-z_][\\w-]*$", name)) {
            set_default(source, out, add_key(out, name),
                        str_trim(str_sub(item, at + 1, SIZE_MAX)));
        }
    }
    return complete;
}

/* Reads the keys that one statement uses. `complete`: a key without a known default has
 * none. Marks them in `dest`. */
static void read_accesses(struct str source,
                          struct str line,
                          struct pattern *access,
                          bool complete,
                          struct settings *out)
{
    struct pattern_match match = { .end = 0 };
    while (find_next(access, line, &match)) {
        struct str name = match.groups[match.groups[0].ptr != NULL ? 0 : 1];
        struct str after = str_trim(str_sub(line, match.end, SIZE_MAX));
        bool is_known = settings_find(out, name) != NULL;
        if (!is_known && !complete) {
            continue;
        }
        struct setting *key = add_key(out, name);
        if (str_contains(match.whole, ".get(")) {
            struct str call =
                str_sub(line, (size_t)(match.whole.ptr - line.ptr), SIZE_MAX);
            set_default(source, out, key,
                        python_argument(python_call(call, ".get("), "", 1));
        } else if (str_at(after, 0) == '=' && str_at(after, 1) != '=') {
            set_default(source, out, key, str_trim(str_sub(after, 1, SIZE_MAX)));
            continue;
        } else if (!is_known && key->form == FORM_ENTRY) {
            key->required = true;
        }
        if (key->form == FORM_ENTRY) {
            key->dest = key->flag;
        }
    }
}

/* Whether a function gets the whole config, and may read it under another name. */
static bool is_passed_on(struct str source, const char *config)
{
    char *AUTO_FREE text = mem_printf(
        "(?m)^(?! *def |.*\\b(?:print|init|info)\\().*\\w\\((?:.*[,=])? *%s *[,)]",
        config);
    return finds(text, source);
}

/* A key that is only passed to wandb.init() documents the run, and has no effect. */
static void exclude_unread(struct str source, bool passed_on, struct settings *out)
{
    bool any_read = false;
    for (size_t i = 0; i < out->list.len; i++) {
        any_read |=
            out->list.ptr[i].form == FORM_ENTRY && out->list.ptr[i].dest != NULL;
    }
    for (size_t i = 0; any_read && i < out->list.len; i++) {
        struct setting *key = &out->list.ptr[i];
        char *AUTO_FREE access =
            mem_printf("\\.\\Q%s\\E\\b|\\[[\"']\\Q%s\\E[\"']\\]", key->flag, key->flag);
        if (key->form == FORM_ENTRY && key->dest == NULL
            && !(passed_on && finds(access, source))) {
            key->excluded = "the source never reads it from wandb.config";
        }
    }
}

void source_read_wandb(struct str source, struct settings *out)
{
    struct str given =
        python_argument(python_call(source, "wandb.init("), "config", -1);
    struct str assigned = python_assigned(source, given);
    /* `def train(config=None)` leaves the values to W&B's agent. */
    bool complete = given.len == 0 || str_contains(assigned, ".config")
                    || read_defaults(source, given, out)
                    || read_defaults(source, assigned, out);
    complete = complete && !contains_any(source, "config.update(|config.setdefaults(");
    char *AUTO_FREE config = config_pattern(source);
    char *AUTO_FREE text =
        mem_printf("%s(?:(?:\\[|\\.get\\()[\"'](?<key>[A-Za-z_][\\w-]*)[\"']\\]?|"
                   "\\.(?<attribute>[A-Za-z]\\w*)\\b(?!\\())",
                   config);
    struct pattern *AUTO_COMPILED access = find_compile(text);
    struct str rest = source;
    struct str line = { 0 };
    while (str_split_next(&rest, '\n', &line)) {
        read_accesses(source, line, access, complete, out);
    }
    if (!contains_any(source, "(**|, **")) {
        exclude_unread(source, is_passed_on(source, config), out);
    }
}
