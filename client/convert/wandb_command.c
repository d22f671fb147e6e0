/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_command.c – converts the `command` of a W&B sweep, with its macros, to a
 * command that gives a program the same arguments as W&B's agent. */
#include "client/convert/internal.h"

#include <stdlib.h>

#include "base/base.h"

/* The macros that pass one argument, or two, for each entry of `wandb.config`. */
static const struct argument_form {
    const char *macro;
    const char *prefix;
    bool apart;    /* the value is a word of its own */
    bool switches; /* true is `--name`, and false is left out */
} forms[] = {
    { "${args}", "--", false, false },
    { "${args_no_equals}", "--", true, false },
    { "${args_no_boolean_flags}", "--", false, true },
    { "${args_no_hyphens}", "", false, false },
    { "${args_append_hydra}", "+", false, false },
    { "${args_override_hydra}", "++", false, false },
};

struct words {
    VEC(const char *) list;
};

struct builder {
    struct conversion *c;
    const struct wandb_entry *config;
    const char *program; /* NULL: the file names none */
    struct words words;  /* quoted as for a shell */
    struct words passed; /* arguments of the shell, which it passes on as "$@" */
    bool shell;          /* some word has a variable */
};

static void add_template(struct builder *b, const char *word, struct words *out)
{
    vec_push(&out->list, conversion_quote(b->c, word));
}

static void add_literal(struct builder *b, const char *word)
{
    add_template(b, conversion_literal(b->c, word), &b->words);
}

/* ---- arguments ---- */

static bool is_switch(struct builder *b, const struct wandb_entry *entry)
{
    bool possible =
        entry->others == 0 && strcmp(text_or(entry->param, ""), entry->key) == 0;
    if (entry->booleans > 0 && !possible) {
        conversion_warn(b->c, entry->key,
                        DRAFT_CHECK "passed as =True or =False; a switch needs a plain "
                                    "name and only true and false as values");
    }
    return entry->booleans > 0 && possible;
}

static int compare_entries(const void *a, const void *b)
{
    return strcmp(((const struct wandb_entry *)a)->key,
                  ((const struct wandb_entry *)b)->key);
}

/* W&B sorts them by name, which matters where one option overrides another. */
static void
add_arguments(struct builder *b, const struct argument_form *form, struct words *out)
{
    struct draft *draft = &b->c->draft;
    size_t len = b->config->len;
    struct wandb_entry *AUTO_FREE sorted =
        mem_dup(b->config->entries, len * sizeof *sorted);
    qsort(sorted, len, sizeof *sorted, compare_entries);
    for (size_t i = 0; i < len; i++) {
        const char *flag = draft_keep(draft, "%s%s", form->prefix,
                                      conversion_literal(b->c, sorted[i].key));
        const char *value = wandb_template(b->c, &sorted[i], LITERAL_STR);
        if (form->switches && is_switch(b, &sorted[i])) {
            add_template(b, draft_keep(draft, "{%s}", flag), out);
        } else if (form->apart) {
            add_template(b, flag, out);
            add_template(b, value, out);
        } else {
            add_template(b, draft_keep(draft, "%s=%s", flag, value), out);
        }
    }
}

static bool add_argument_macro(struct builder *b, const char *word)
{
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        if (strcmp(forms[i].macro, word) != 0) {
            continue;
        }
        /* `{--name}` must be a whole word of the command, so not part of a script. */
        if (forms[i].switches && b->shell) {
            vec_push(&b->words.list, "\"$@\"");
            vec_reset(&b->passed.list);
            add_arguments(b, &forms[i], &b->passed);
        } else {
            add_arguments(b, &forms[i], &b->words);
        }
        return true;
    }
    return false;
}

/* ---- macros ---- */

#define ENVVAR_PATTERN "\\$\\{envvar:(?<name>[A-Z_][A-Z0-9_]*)\\}"

static bool has_variable(const char *word)
{
    return strstr(word, "${envvar:") != NULL && finds(ENVVAR_PATTERN, str_from(word));
}

static void add_quoted_part(struct builder *b, struct str part, struct strbuf *out)
{
    if (part.len > 0) {
        const char *text = draft_keep(&b->c->draft, "%.*s", STR_ARG(part));
        strbuf_adds(out, conversion_quote(b->c, conversion_literal(b->c, text)));
    }
}

/* W&B replaces a variable that is not set by its name. */
static void add_variables(struct builder *b, const char *word)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    struct str rest = str_from(word);
    struct pattern_match match;
    while (find(ENVVAR_PATTERN, rest, &match)) {
        add_quoted_part(b, str_sub(rest, 0, (size_t)(match.whole.ptr - rest.ptr)),
                        &text);
        strbuf_addf(&text, "\"${{%.*s-%.*s}}\"", STR_ARG(match.groups[0]),
                    STR_ARG(match.groups[0]));
        rest = str_sub(rest, match.end, SIZE_MAX);
    }
    add_quoted_part(b, rest, &text);
    vec_push(&b->words.list, draft_keep(&b->c->draft, "%s", strbuf_cstr(&text)));
}

static void add_word(struct builder *b, const char *word)
{
    if (has_variable(word)) {
        add_variables(b, word);
    } else if (!str_starts(str_from(word), STR_LIT("${"))
               || !str_ends(str_from(word), STR_LIT("}"))) {
        add_literal(b, word);
    } else if (strcmp(word, "${env}") == 0) {
        add_literal(b, "env");
    } else if (strcmp(word, "${interpreter}") == 0) {
        add_literal(b, "python");
    } else if (strcmp(word, "${program}") == 0) {
        add_literal(b, text_or(b->program, "FILL_IN"));
        if (b->program == NULL) {
            conversion_warn(b->c, "program",
                            DRAFT_CHECK
                            "missing; replace FILL_IN, or put the command "
                            "after the file: winnow convert FILE python train.py");
        }
    } else if (strcmp(word, "${args_json}") == 0) {
        add_template(b, wandb_template(b->c, b->config, LITERAL_JSON), &b->words);
    } else if (strcmp(word, "${args_json_file}") == 0) {
        add_template(b, "{args_json_file}", &b->words);
    } else if (!add_argument_macro(b, word)) {
        conversion_warn(b->c, word, "unknown macro; left out, as W&B does");
    }
}

/* ---- the command ---- */

/* The file's command, or W&B's default, with its macros. */
static void
read_command(struct conversion *c, const struct yaml_node *command, struct words *out)
{
    static const char *const standard[] = { "${env}", "${interpreter}", "${program}",
                                            "${args}" };
    bool is_text = command != NULL && command->kind == YAML_SCALAR
                   && yaml_scalar_kind(command) != YAML_NULL;
    struct str rest = is_text ? str_from(command->text) : (struct str){};
    struct str word = {};
    while (str_split_next(&rest, ' ', &word)) {
        if (str_trim(word).len > 0) {
            vec_push(&out->list,
                     draft_keep(&c->draft, "%.*s", STR_ARG(str_trim(word))));
        }
    }
    for (size_t i = 0; command != NULL && command->kind == YAML_SEQ && i < command->len;
         i++) {
        const struct yaml_node *item = command->items[i];
        /* PyYAML takes 1e-5 for a string, so W&B passes it as it is written. */
        bool verbatim = item->kind == YAML_SCALAR
                        && yaml_scalar_kind(item) == YAML_FLOAT
                        && strchr(item->text, '.') == NULL;
        vec_push(&out->list,
                 verbatim ? item->text : literal_text(c, item, LITERAL_STR));
    }
    bool empty = out->list.len == 0;
    for (size_t i = 0; empty && i < ARRAY_LEN(standard); i++) {
        vec_push(&out->list, standard[i]);
    }
}

/* The user's command replaces the words up to `${program}`, or else those before the
 * parameters. Returns the first word that stays. */
static size_t first_kept(const struct words *words)
{
    size_t kept = words->list.len;
    for (size_t i = 0; i < words->list.len; i++) {
        if (strcmp(words->list.ptr[i], "${program}") == 0) {
            return i + 1;
        }
        if (i < kept && str_starts(str_from(words->list.ptr[i]), STR_LIT("${args"))) {
            kept = i;
        }
    }
    return kept;
}

static void write_script(struct builder *b)
{
    struct strbuf AUTO_STRBUF script = STRBUF_INIT(YAML_BYTES_MAX);
    strbuf_adds(&script, "exec");
    for (size_t i = 0; i < b->words.list.len; i++) {
        strbuf_addf(&script, " %s", b->words.list.ptr[i]);
    }
    draft_add_template(&b->c->draft, "sh -c");
    conversion_add_word(b->c, strbuf_cstr(&script));
    if (b->passed.list.len > 0) {
        draft_add_template(&b->c->draft, "trial"); /* the script's $0 */
    }
}

static void write_command(struct builder *b)
{
    /* Programs are looked for in PATH without `env`, but it also sets variables. */
    if (b->words.list.len > 1 && strcmp(b->words.list.ptr[0], "env") == 0
        && strchr(b->words.list.ptr[1], '=') == NULL
        && b->words.list.ptr[1][0] != '-') {
        vec_remove_at(&b->words.list, 0);
    }
    if (b->shell) {
        write_script(b);
    }
    const struct words *rest = b->shell ? &b->passed : &b->words;
    for (size_t i = 0; i < rest->list.len; i++) {
        draft_add_template(&b->c->draft, rest->list.ptr[i]);
    }
}

void wandb_add_command(struct conversion *c,
                       const struct yaml_node *root,
                       const struct wandb_entry *config)
{
    struct builder b = { .c = c,
                         .config = config,
                         .program = node_text(node_get(root, "program"), NULL) };
    struct words given = { .list = {} };
    char *const *own = c->request->command;
    read_command(c, node_get(root, "command"), &given);
    if (given.list.len > COMMAND_WORDS_MAX) {
        conversion_refuse(c, "command", "it has more than %d words", COMMAND_WORDS_MAX);
    }
    size_t first = own != NULL ? first_kept(&given) : 0;
    for (size_t i = first; i < given.list.len; i++) {
        b.shell = b.shell || has_variable(given.list.ptr[i]);
    }
    for (; own != NULL && *own != NULL; own++) {
        add_literal(&b, *own);
    }
    for (size_t i = first; i < given.list.len && !c->refused; i++) {
        add_word(&b, given.list.ptr[i]);
        if (b.words.list.len > COMMAND_WORDS_MAX) {
            conversion_refuse(c, "command", "it has more than %d words",
                              COMMAND_WORDS_MAX);
        }
    }
    write_command(&b);
    vec_fini(&given.list);
    vec_fini(&b.words.list);
    vec_fini(&b.passed.list);
}
