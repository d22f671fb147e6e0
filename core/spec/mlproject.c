/* SPDX-License-Identifier: Apache-2.0 */
/* mlproject.c – an entry point of an MLproject file as a command template.
 * Owns the declared parameters while they are read. Knows MLflow's format: parameters
 * with types and defaults, str.format templates, undeclared entry points that are
 * scripts. Does not run anything.
 *
 * MLflow hands every command to bash. Here one that only runs a program with arguments
 * is split into words and needs no shell; the others become `bash -c TEXT`, with each
 * value quoted for the place where it stands. */
#include "core/spec/command.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/yaml.h"
#include "core/spec/command_internal.h"
#include "core/spec/expr.h"
#include "core/spec/input_spec.h"

#include <math.h>
#include <string.h>
#include <strings.h>

/* Types of other names are not checked, as in MLflow. */
enum type {
    TYPE_STRING,
    TYPE_FLOAT,
    TYPE_INT,
    TYPE_PATH,
    TYPE_URI,
    TYPE_NR
};
static const char *const type_names[TYPE_NR] = { "string", "float", "int", "path",
                                                 "uri" };

struct entry {
    struct spec_item item; /* called by its name */
    const struct space *space;
    VEC(struct declared) declared;
};

/* ---- types ---- */

static bool is_uri(const char *text)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    static const char rest[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                               "0123456789+.-";
    size_t len = strspn(text, rest);
    return len > 0 && strchr(letters, text[0]) != NULL && text[len] == ':';
}

/* A URI that names no local file; MLflow would download it. */
static bool is_remote(const char *text)
{
    struct str s = str_from(text);
    return is_uri(text) && str_find(s, STR_LIT("://")) < s.len
           && !str_starts(s, STR_LIT("file:///"));
}

static bool value_fits(enum type type, struct value value)
{
    double number = 0.0;
    switch (type) {
    case TYPE_FLOAT:
        return value_number(value, &number);
    case TYPE_INT:
        return value_number(value, &number) && number == nearbyint(number);
    case TYPE_URI:
        return value.kind == VALUE_STR && is_uri(value.as.str);
    case TYPE_PATH:
        return value.kind != VALUE_STR || !is_remote(value.as.str);
    case TYPE_STRING:
    case TYPE_NR:
        break;
    }
    return true;
}

static bool param_fits(enum type type, const struct param *param)
{
    if (param->kind == PARAM_INT) {
        return type != TYPE_URI && type != TYPE_PATH;
    }
    if (param->kind == PARAM_FLOAT) {
        return type == TYPE_STRING || type == TYPE_FLOAT;
    }
    for (size_t i = 0; i < param->items_len; i++) {
        if (!value_fits(type, param->items[i])) {
            return false;
        }
    }
    return true;
}

/* ---- parameters ---- */

static enum type read_type(const char *text)
{
    for (size_t i = 0; i < TYPE_NR; i++) {
        if (strcmp(type_names[i], text) == 0) {
            return (enum type)i;
        }
    }
    return TYPE_STRING;
}

/* MLflow reads YAML 1.1 and gives a program Python's words for its booleans. */
static const char *default_text(const struct yaml_node *node)
{
    static const char *const words[] = { "true", "yes", "on", "false", "no", "off" };
    for (size_t i = 0; i < ARRAY_LEN(words) && !node->quoted; i++) {
        if (strcasecmp(node->text, words[i]) == 0) {
            return i < ARRAY_LEN(words) / 2 ? "True" : "False";
        }
    }
    return node->text;
}

/* Gives the text, or NULL. */
static const char *read_default(struct spec_item item, const char *name, enum type type)
{
    struct value value = {};
    if (!spec_has_value(item) || !spec_value(item, &value)) {
        return NULL;
    }
    /* As MLflow: projects in the wild have `{type: int, default: None}`. */
    bool checked = type == TYPE_URI || type == TYPE_PATH;
    if (checked && !value_fits(type, value)) {
        spec_fail(item, "the default of '%s' must be %s, not '%s'", name,
                  type == TYPE_URI ? "a URI"
                                   : "a local path (a remote file is not fetched, use "
                                     "type uri)",
                  item.node->text);
    }
    return default_text(item.node);
}

/* MLflow passes over keys that it does not know, such as `description`; one that is
 * nearly a known one is a slip. */
static void check_keys(struct spec_item item)
{
    static const char *const known[] = { "type", "default" };
    for (size_t i = 0; i < item.node->len; i++) {
        const struct yaml_node *key = item.node->keys[i];
        const char *nearest = str_nearest(str_from(key->text), known, ARRAY_LEN(known));
        if (nearest != NULL && strcmp(nearest, key->text) != 0) {
            spec_fail(spec_at(item, key),
                      "unknown key '%s' in '%s', did you mean '%s'?", key->text,
                      item.name, nearest);
        }
    }
}

/* `p: type` or `p: {type: T, default: V}`. */
static void
read_declared(const struct entry *e, struct spec_item item, struct declared *declared)
{
    const char *type_text = "string";
    if (item.node->kind == YAML_MAP) {
        struct spec_map map = spec_map(item);
        map.plain = true;
        spec_text(spec_key(&map, "type"), &type_text);
        declared->preset = read_default(spec_key(&map, "default"), declared->name,
                                        read_type(type_text));
        check_keys(item);
    } else {
        spec_text(spec_item(item.r, item.node, "type"), &type_text);
    }
    enum type type = read_type(type_text);
    declared->path = type == TYPE_PATH;
    declared->param = space_find_all(e->space, declared->name);
    if (declared->param >= 0 && !param_fits(type, &e->space->params[declared->param])) {
        spec_fail(item,
                  "parameter '%s' of entry point '%s' has type %s, but its values in "
                  "'space' have a different type",
                  declared->name, e->item.name, type_names[type]);
    }
}

static void read_parameters(struct entry *e)
{
    struct spec_item item = spec_get(e->item, "parameters");
    if (!spec_has_value(item)) {
        return;
    }
    if (item.node->kind != YAML_MAP) {
        spec_fail(item, "'parameters' must be a map of name: type");
        return;
    }
    if (item.node->len > PARAMS_MAX) {
        spec_fail(item, "more than %d parameters", PARAMS_MAX);
        return;
    }
    for (size_t i = 0; i < item.node->len; i++) {
        struct declared declared = { .name = item.node->keys[i]->text };
        read_declared(e, spec_item(item.r, item.node->items[i], declared.name),
                      &declared);
        vec_push(&e->declared, declared);
    }
}

/* Every declared parameter has a value in every trial, or all without are named. */
static bool check_values(const struct entry *e)
{
    struct strbuf AUTO_STRBUF missing = STRBUF_INIT(ERR_MSG_SIZE);
    for (size_t i = 0; i < e->declared.len; i++) {
        const struct declared *declared = &e->declared.ptr[i];
        if (declared->param < 0 && declared->preset == NULL
            && input_list_find(e->item.r->inputs, str_from(declared->name)) == NULL) {
            strbuf_addf(&missing, "%s'%s'", missing.len > 0 ? ", " : "",
                        declared->name);
        }
    }
    if (missing.len > 0) {
        return spec_fail(
            e->item,
            "entry point '%s' needs values for %s: add them to 'space' or "
            "give them a default; for an input, write 'params: {NAME: \"{INPUT}\"}'",
            e->item.name, strbuf_cstr(&missing));
    }
    for (size_t i = 0; i < e->declared.len; i++) {
        const struct declared *declared = &e->declared.ptr[i];
        if (declared->param < 0 || declared->preset != NULL) {
            continue;
        }
        const struct expr *when = space_condition(e->space, (size_t)declared->param);
        if (when != NULL) {
            return spec_fail(e->item,
                             "entry point '%s' needs a default for '%s', which is not "
                             "always active (when: %s)",
                             e->item.name, declared->name, expr_text(when));
        }
    }
    return true;
}

/* ---- the command ---- */

static bool is_declared(const struct entry *e, const char *name)
{
    for (size_t i = 0; i < e->declared.len; i++) {
        if (strcmp(e->declared.ptr[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_undeclared(const struct entry *e)
{
    for (size_t i = 0; i < space_len_all(e->space); i++) {
        if (!is_declared(e, e->space->params[i].name)) {
            return true;
        }
    }
    return false;
}

/* What the entry point does not declare goes to the end as `--name value`. */
static enum err_code
add_undeclared(const struct entry *e, struct command_template *command, struct err *err)
{
    const struct command_names names = { .space = e->space,
                                         .inputs = e->item.r->inputs };
    for (size_t i = 0; i < space_len_all(e->space); i++) {
        const struct param *param = &e->space->params[i];
        if (is_declared(e, param->name)) {
            continue;
        }
        int32_t group = space_condition(e->space, i) != NULL ? command->groups : -1;
        char *AUTO_FREE option = mem_printf("--%s", param->name);
        char *AUTO_FREE value = mem_printf("{%s}", param->name);
        enum err_code code = command_add_word(command, &names, option, group, err);
        if (code == ERR_OK) {
            code = command_add_word(command, &names, value, group, err);
        }
        if (code != ERR_OK) {
            return code;
        }
    }
    return ERR_OK;
}

/* Words for a program that is run as it is. *at_out: where an error is. */
static enum err_code add_words(const struct command_names *names,
                               struct str text,
                               struct command_template *command,
                               size_t *at_out,
                               struct err *err)
{
    struct split_words words = {};
    enum err_code code = split_command(text, &words, at_out, err);
    for (size_t i = 0; i < words.list.len && code == ERR_OK; i++) {
        *at_out = words.list.ptr[i].at;
        code = command_add_word(command, names, words.list.ptr[i].text, -1, err);
    }
    split_words_fini(&words);
    return code;
}

/* `bash -c TEXT`. Words behind it reach the end of the text as "$@", so that their
 * values are never part of it. */
static enum err_code add_script(const struct command_names *names,
                                struct str text,
                                bool more,
                                struct command_template *command,
                                struct err *err)
{
    struct str trimmed = str_trim(text);
    char *AUTO_FREE script =
        mem_printf("%.*s%s", STR_ARG(trimmed), more ? " \"$@\"" : "");
    const char *const words[] = { "bash", "-c", script, "bash" };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < (more ? 4 : 3) && code == ERR_OK; i++) {
        code = command_add_word(command, names, words[i], -1, err);
    }
    return code;
}

static bool read_command(const struct entry *e, struct command_template *command)
{
    struct spec_item item = spec_get(e->item, "command");
    const char *text = NULL;
    if (item.node == NULL) {
        return spec_fail(e->item, "entry point '%s' has no 'command'", e->item.name);
    }
    if (!spec_text(item, &text)) {
        return false;
    }
    if (str_trim(str_from(text)).len == 0) {
        return spec_fail(item, "'command' is empty");
    }
    struct err problem = {};
    size_t at = 0;
    /* A pointer that is not NULL says "declared names only", also when there are none.
     */
    const struct declared none = {};
    const struct command_names names = {
        .space = e->space,
        .declared = e->declared.len > 0 ? e->declared.ptr : &none,
        .declared_len = e->declared.len,
        .inputs = e->item.r->inputs,
    };
    enum err_code code =
        shell_needed(str_from(text))
            ? add_script(&names, str_from(text), has_undeclared(e), command, &problem)
            : add_words(&names, str_from(text), command, &at, &problem);
    return code == ERR_OK || spec_fail_at(item, at, problem.msg);
}

/* ---- scripts ---- */

/* What runs a file of this name, or NULL. */
static const char *script_runner(struct str name)
{
    return str_ends(name, STR_LIT(".py"))   ? "python3"
           : str_ends(name, STR_LIT(".sh")) ? "bash"
           : str_ends(name, STR_LIT(".R"))  ? "Rscript"
                                            : NULL;
}

static void no_entry(struct spec_item entries, const char *name)
{
    AUTO_VEC VEC(const char *) known = {};
    for (size_t i = 0; entries.node->kind == YAML_MAP && i < entries.node->len; i++) {
        vec_push(&known, entries.node->keys[i]->text);
    }
    const char *nearest = str_nearest(str_from(name), known.ptr, known.len);
    if (nearest != NULL) {
        spec_fail(entries, "no entry point '%s', did you mean '%s'?", name, nearest);
    } else {
        spec_fail(entries, "no entry point '%s'", name);
    }
}

/* The script's name as a word: braces and a dash in front mean nothing. */
static char *script_word(const char *name)
{
    struct strbuf AUTO_STRBUF word = STRBUF_INIT((size_t)2 * PATH_BYTES_MAX);
    strbuf_adds(&word, name[0] == '-' ? "./" : "");
    for (const char *c = name; *c != '\0'; c++) {
        strbuf_addc(&word, *c);
        if (*c == '{' || *c == '}') {
            strbuf_addc(&word, *c);
        }
    }
    return strbuf_take(&word);
}

/* An entry point that is not declared may be a script. */
static enum err_code add_script_file(const struct entry *e,
                                     struct command_template *command,
                                     struct err *err)
{
    const struct command_names names = { .space = e->space,
                                         .inputs = e->item.r->inputs };
    const char *name = e->item.name;
    char *AUTO_FREE word = script_word(name);
    command->script = mem_strdup(name);
    enum err_code code =
        command_add_word(command, &names, script_runner(str_from(name)), -1, err);
    return code == ERR_OK ? command_add_word(command, &names, word, -1, err) : code;
}

/* Adds what the space has and the entry point does not declare. Gives the command, or
 * NULL after a fault. */
static struct command_template *
finish(struct entry *e, bool good, struct command_template *command)
{
    struct err problem = {};
    if (good && add_undeclared(e, command, &problem) != ERR_OK) {
        good = spec_fail_as(e->item.r, &problem);
    }
    vec_fini(&e->declared);
    if (!good) {
        command_destroy(command);
        return NULL;
    }
    return command;
}

bool command_is_script(const char *entry)
{
    return script_runner(str_from(entry)) != NULL;
}

struct command_template *command_from_script(const struct spec_reader *reader,
                                             const char *entry,
                                             const struct space *space)
{
    struct entry e = { .item = spec_item(reader, NULL, entry), .space = space };
    struct command_template *command = command_create();
    struct err problem = {};
    bool good = add_script_file(&e, command, &problem) == ERR_OK
                || spec_fail_as(reader, &problem);
    return finish(&e, good, command);
}

static bool read_entry(struct entry *e, struct command_template *command)
{
    if (e->item.node->kind != YAML_MAP) {
        return spec_fail(e->item, "entry point '%s' must be a map", e->item.name);
    }
    size_t faults = e->item.r->faults->len;
    read_parameters(e);
    return e->item.r->faults->len == faults && check_values(e)
           && read_command(e, command);
}

struct command_template *command_from_mlproject(const struct spec_reader *reader,
                                                const char *entry,
                                                const struct space *space)
{
    struct yaml_node *AUTO_YAML tree = NULL;
    struct err problem = {};
    if (yaml_parse_aliases(reader->text.ptr, reader->text.len, reader->source, &tree,
                           &problem)
        != ERR_OK) {
        spec_fail_as(reader, &problem);
        return NULL;
    }
    struct spec_item root = spec_item(reader, tree, NULL);
    struct spec_item entries = spec_get(root, "entry_points");
    struct entry e = { .item = spec_get(entries, entry), .space = space };
    if (tree->kind != YAML_MAP) {
        spec_fail(root, "an MLproject file must be a map");
        return NULL;
    }
    if (e.item.node == NULL) {
        if (command_is_script(entry)) {
            return command_from_script(reader, entry, space);
        }
        no_entry(entries.node != NULL ? entries : root, entry);
        return NULL;
    }
    struct command_template *command = command_create();
    return finish(&e, read_entry(&e, command), command);
}
