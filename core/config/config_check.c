/* SPDX-License-Identifier: Apache-2.0 */
/* config_check.c – compares a sweep's parameters with its base config file: missing
 * names, values of another type, and anchors that do not behave as one may expect. */
#include "core/config/config.h"

#include "base/ascii.h"
#include "base/base.h"

/* Names that are searched for a suggestion; each costs an edit distance. */
#define NAMES_BYTES_MAX ((size_t)256 * 1024)
/* More would bury the first. */
#define ERRORS_MAX 16

enum type {
    TYPE_ANY, /* null, an interpolation, or a value that readers disagree on */
    TYPE_BOOL,
    TYPE_NUMBER,
    TYPE_STRING,
    TYPE_LIST,
    TYPE_MAP
};

static const char *const type_names[] = { "null",     "a boolean", "a number",
                                          "a string", "a list",    "a map" };

struct checker {
    const struct sweep_spec *spec;
    const struct config_file *file;
    struct strbuf names; /* of the file; filled in when needed */
    warn_fn *warn;
    struct err last;
    size_t errors;
};

static void PRINTF_LIKE(1, 2) warn_nobody(const char *, ...) {}

/* Reports the previous error, and returns the place for the next. */
static struct err *next_error(struct checker *c)
{
    if (c->errors++ > 0) {
        c->warn("%s", c->last.msg);
    }
    return &c->last;
}

/* ---- missing names ---- */

/* The name in another map, or the nearest spelling; NULL if nothing is close. */
static const char *suggest(struct checker *c, const char *name, bool misspelled_only)
{
    AUTO_VEC VEC(const char *) known = {};
    AUTO_VEC VEC(const char *) keys = {};
    const char *key = strrchr(name, '.') != NULL ? strrchr(name, '.') + 1 : name;
    AUTO_FREE char *suffix = mem_printf(".%s", name);
    if (c->names.len == 0) {
        config_file_names(c->file, &c->names);
    }
    for (size_t at = 0; at < c->names.len; at += strlen(c->names.ptr + at) + 1) {
        const char *one = c->names.ptr + at;
        if (!misspelled_only && str_ends(str_from(one), str_from(suffix))) {
            return one;
        }
        vec_push(&known, one);
        vec_push(&keys, strrchr(one, '.') != NULL ? strrchr(one, '.') + 1 : one);
    }
    const char *nearest = str_nearest(str_from(name), known.ptr, known.len);
    if (misspelled_only) {
        return nearest != NULL && str_distance(str_from(name), str_from(nearest)) <= 2
                   ? nearest
                   : NULL;
    }
    const char *near_key = str_nearest(str_from(key), keys.ptr, keys.len);
    for (size_t i = 0; i < keys.len && nearest == NULL; i++) {
        nearest = keys.ptr[i] == near_key ? known.ptr[i] : NULL;
    }
    return nearest;
}

static bool has_key(const struct config_file *file, const char *name)
{
    AUTO_CONFIG_PATH struct config_path path = {};
    return !config_file_is_empty(file)
           && config_file_find(file, name, &path, NULL) == ERR_OK
           && path.missing == NULL;
}

/* Whether `text` has the placeholder as a value, not only within a name like run{lr}.
 */
static bool has_whole(const char *text, const char *placeholder)
{
    size_t len = strlen(placeholder);
    for (const char *at = strstr(text, placeholder); at != NULL;
         at = strstr(at + len, placeholder)) {
        if ((at == text || strchr(" =:,[('\"", at[-1]) != NULL)
            && strchr(" ,;])}'\"\n", at[len]) != NULL) {
            return true;
        }
    }
    return false;
}

/* The sweep file names the parameter, but only inside paths and run names. */
static bool is_only_in_labels(const struct checker *c, const char *name)
{
    const struct sweep_spec *spec = c->spec;
    AUTO_FREE char *placeholder = mem_printf("{%s}", name);
    AUTO_STRBUF struct strbuf uses = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; spec->command != NULL && i < command_words_len(spec->command);
         i++) {
        strbuf_addf(&uses, "%s ", command_word(spec->command, i));
    }
    for (size_t i = 0; i < spec->config->set.list.len; i++) {
        value_template_print(spec->config->set.list.ptr[i].value, &uses);
        strbuf_addc(&uses, ' ');
    }
    const char *text = strbuf_cstr(&uses);
    return spec->wandb == NULL && strstr(text, placeholder) != NULL
           && !has_whole(text, placeholder);
}

static void check_missing(struct checker *c, const struct config_change *change)
{
    const char *file = c->file->name;
    const char *name = change->name;
    bool optional = change->missing == CONFIG_MISSING_SKIPPED;
    bool passed = optional && !is_only_in_labels(c, name);
    if (change->missing == CONFIG_MISSING_ADDED
        || (passed && strchr(name, '.') == NULL)) {
        return;
    }
    const char *nearest = suggest(c, name, passed);
    if (optional && nearest != NULL) {
        c->warn("%s has no '%s', did you mean '%s'? The parameter is passed only where "
                "the sweep file names it",
                file, name, nearest);
    } else if (nearest != NULL) {
        (void)err_set(
            next_error(c), ERR_INVALID,
            "%s has no '%s', did you mean '%s'? To add a key, list it in 'config.new'",
            file, name, nearest);
    } else if (!optional) {
        bool includes = has_key(c->file, "defaults.0") || has_key(c->file, "_base_");
        (void)err_set(
            next_error(c), ERR_INVALID,
            "%s has no '%s'%s; to add the key, list it in 'config.new', or pass the "
            "parameter in the command",
            file, name, includes ? " (included files are not searched)" : "");
    }
}

/* ---- types ---- */

static enum type type_of_node(const struct doc_node *node)
{
    static const char *const booleans[] = { "true",  "True",  "TRUE",
                                            "false", "False", "FALSE" };
    static const char *const unclear[] = { "yes", "no",  "on",   "off",     "none",
                                           "???", "nan", "auto", "infinity" };
    if (node->kind != DOC_SCALAR) {
        return node->kind == DOC_MAP ? TYPE_MAP : TYPE_LIST;
    }
    struct str text = str_from(node->text);
    double number = 0;
    if (num_parse_f64(text, &number) == ERR_OK) {
        return node->plain ? TYPE_NUMBER : TYPE_ANY;
    }
    if (node->plain && str_is_one_of(text, booleans, ARRAY_LEN(booleans))) {
        return TYPE_BOOL;
    }
    bool is_word = ascii_starts_name(str_at(text, 0)) && !config_node_is_null(node)
                   && node->tag.len == 0 && !str_contains(text, "${");
    for (size_t i = 0; i < ARRAY_LEN(unclear) && is_word; i++) {
        is_word = !str_eq_nocase_c(text, unclear[i]);
    }
    return is_word ? TYPE_STRING : TYPE_ANY;
}

static enum type type_of_json(const char *json)
{
    switch (json[0]) {
    case 'n':
        return TYPE_ANY;
    case 't':
    case 'f':
        return TYPE_BOOL;
    case '"':
        return TYPE_STRING;
    case '[':
        return TYPE_LIST;
    case '{':
        return TYPE_MAP;
    default:
        return TYPE_NUMBER;
    }
}

/* The searched parameter that a change sets directly, or NULL. */
static const struct param *param_of(const struct checker *c, const char *name)
{
    int32_t i = space_find(c->spec->space, name);
    return i >= 0 && !config_entries_have(&c->spec->config->set, name)
               ? &c->spec->space->params[i]
               : NULL;
}

/* The type of a value that the change may set: `wanted` if there is such a value. */
static enum type type_of_change(const struct checker *c,
                                const struct config_change *change,
                                enum type wanted)
{
    const struct param *param = param_of(c, change->name);
    enum type found = type_of_json(change->value);
    for (size_t i = 0; param != NULL && i < param->items_len && found != wanted; i++) {
        AUTO_STRBUF struct strbuf json = STRBUF_INIT(SIZE_MAX / 2);
        value_print_config(param->items[i], &json);
        enum type type = type_of_json(strbuf_cstr(&json));
        found = type != TYPE_ANY ? type : found;
    }
    return found;
}

/* Sweep files read these as strings, and PyYAML as booleans or numbers. */
static bool is_yaml11_literal(struct str text)
{
    static const char *const booleans[] = { "yes", "Yes", "YES", "no",  "No",  "NO",
                                            "on",  "On",  "ON",  "off", "Off", "OFF" };
    struct str digits = str_sub(text, str_at(text, 0) == '-', SIZE_MAX);
    bool number =
        ascii_is_digit(str_at(digits, 0)) && str_chr(digits, '_') < digits.len;
    for (size_t i = 0; i < digits.len && number; i++) {
        number = strchr("0123456789_.", digits.ptr[i]) != NULL;
    }
    return number || str_is_one_of(text, booleans, ARRAY_LEN(booleans));
}

/* Warns of a string such as `no`, `None` or `1_000` where the file has no string.
 */
static bool check_yaml11(const struct checker *c,
                         const struct config_change *change,
                         const struct doc_node *node)
{
    const struct param *param = param_of(c, change->name);
    enum type was = type_of_node(node);
    if (node->kind != DOC_SCALAR || !node->plain
        || !(was == TYPE_BOOL || was == TYPE_NUMBER || config_node_is_null(node)
             || is_yaml11_literal(str_from(node->text)))) {
        return false;
    }
    for (size_t i = 0; i < (param != NULL ? param->items_len : 1); i++) {
        struct str json = str_from(change->value);
        struct str text = param == NULL ? str_sub(json, 1, json.len - 2)
                                        : str_from(param->items[i].kind == VALUE_STR
                                                       ? param->items[i].as.str
                                                       : "");
        if ((param != NULL || json.ptr[0] == '"')
            && (is_yaml11_literal(text) || str_eq_c(text, "None"))) {
            c->warn("%s:%u: '%s' is %s, but the sweep sets the string \"%.*s\"; write "
                    "true, false, null or a number without '_' in the sweep file, or "
                    "list it "
                    "in 'config.new' if a string is intended",
                    c->file->name, node->line, change->name,
                    config_node_is_null(node)        ? "null"
                    : ascii_is_letter(node->text[0]) ? "a boolean"
                                                     : "a number",
                    STR_ARG(text));
            return true;
        }
    }
    return false;
}

static void check_type(struct checker *c,
                       const struct config_change *change,
                       const struct doc_node *node)
{
    const struct param *param = param_of(c, change->name);
    const char *file = c->file->name;
    enum type was = type_of_node(node);
    enum type is = type_of_change(c, change, was);
    bool differs = was != is && was != TYPE_ANY && is != TYPE_ANY;
    int64_t integer = 0;
    double real = 0;
    if (!differs && check_yaml11(c, change, node)) {
        return;
    }
    if (differs && was == TYPE_MAP) {
        (void)err_set(
            next_error(c), ERR_INVALID,
            "%s:%u: '%s' is a map, which %s would replace; name one of its keys, or "
            "list it in 'config.new'",
            file, node->line, change->name, type_names[is]);
    } else if (differs) {
        c->warn(
            "%s:%u: '%s' is %s, but the sweep sets %s; if that is intended, list it "
            "in 'config.new'",
            file, node->line, change->name, type_names[was], type_names[is]);
    } else if (was == TYPE_NUMBER && param != NULL && param->kind == PARAM_FLOAT
               && param->decimal_point
               && num_parse_i64(str_from(node->text), &integer) == ERR_OK
               && integer > 1) {
        c->warn(
            "%s:%u: '%s' is the integer %s, but the sweep sets floats; use an 'int' "
            "range, or list it in 'config.new'",
            file, node->line, change->name, node->text);
    } else if (is == TYPE_NUMBER && node->kind == DOC_SCALAR && !node->plain
               && node->tag.len == 0
               && num_parse_f64(str_from(node->text), &real) == ERR_OK) {
        c->warn("%s:%u: '%s' is a string, but the sweep sets a number; quote the "
                "values, or "
                "list it in 'config.new'",
                file, node->line, change->name);
    } else if (node->kind == DOC_SCALAR && node->tag.len > 0
               && !config_tag_is_standard(node->tag)) {
        c->warn("%s:%u: '%s' keeps its tag %.*s, which the program applies to the new "
                "value",
                file, node->line, change->name, STR_ARG(node->tag));
    }
}

/* ---- anchors ---- */

static uint32_t first_alias_line(const struct document *doc, uint32_t target)
{
    uint32_t i = target;
    while (doc->nodes.ptr[i].kind != DOC_ALIAS || doc->nodes.ptr[i].target != target) {
        i++;
    }
    return doc->nodes.ptr[i].line;
}

static void
check_anchors(const struct checker *c, const char *name, const struct config_path *path)
{
    const struct document *doc = &c->file->doc;
    for (size_t i = path->nodes.len; i > 0; i--) {
        uint32_t index = path->nodes.ptr[i - 1];
        const struct doc_node *node = &doc->nodes.ptr[index];
        if (node->kind == DOC_ALIAS) {
            return;
        }
        if (node->aliases == 0) {
            continue;
        }
        if (i == 1 && path->missing == NULL) {
            c->warn(
                "%s:%u: '%s' has the anchor %.*s, so its aliases (first on line %u) "
                "change with it",
                c->file->name, node->line, name, STR_ARG(node->anchor),
                first_alias_line(doc, index));
        } else {
            c->warn("%s:%u: '%s' is inside %.*s, whose aliases (first on line %u) keep "
                    "the base value; to change them too, add them to 'config.set'",
                    c->file->name, node->line, name, STR_ARG(node->anchor),
                    first_alias_line(doc, index));
        }
    }
}

/* ---- all changes ---- */

static void check_change(struct checker *c, const struct config_change *change)
{
    AUTO_CONFIG_PATH struct config_path path = {};
    struct err problem = {};
    if (config_file_is_empty(c->file)) {
        check_missing(c, change);
        return;
    }
    if (config_file_find(c->file, change->name, &path, &problem) != ERR_OK) {
        *next_error(c) = problem;
        return;
    }
    const struct document *doc = &c->file->doc;
    const struct doc_node *node =
        &doc->nodes.ptr[document_resolve(doc, path.nodes.ptr[0])];
    bool skipped = change->missing == CONFIG_MISSING_SKIPPED && node->kind == DOC_MAP;
    if (path.missing != NULL) {
        check_missing(c, change);
    } else if (change->missing != CONFIG_MISSING_ADDED && !skipped) {
        check_type(c, change, node);
    }
    if (change->missing == CONFIG_MISSING_ADDED || (path.missing == NULL && !skipped)) {
        check_anchors(c, change->name, &path);
    }
}

enum err_code config_check(const struct sweep_spec *spec,
                           struct str base,
                           warn_fn *warn,
                           struct err *err)
{
    AUTO_CONFIG_FILE struct config_file file = {};
    AUTO_CONFIG_CHANGES struct config_changes changes = {};
    AUTO_FREE double *x = mem_alloc_array(spec->space->len, sizeof *x);
    struct checker c = { .spec = spec,
                         .file = &file,
                         .names = STRBUF_INIT(NAMES_BYTES_MAX),
                         .warn = warn != NULL ? warn : warn_nobody };
    enum err_code code = config_file_open(&file, spec->config->path, base, err);
    if (code != ERR_OK) {
        return code;
    }
    /* All parameters at once, whatever their conditions. */
    for (size_t i = 0; i < spec->space->len; i++) {
        x[i] = spec->space->params[i].low;
    }
    trial_config_changes(spec, x, &(struct command_setting){ .attempt = 1, .port = 1 },
                         &changes);
    for (size_t i = 0; i < changes.list.len && c.errors < ERRORS_MAX; i++) {
        check_change(&c, &changes.list.ptr[i]);
    }
    strbuf_fini(&c.names);
    return c.errors > 0 ? err_set(err, c.last.code, "%s", c.last.msg)
                        : config_merge(&file, changes.list.ptr, changes.list.len, err);
}
