/* SPDX-License-Identifier: Apache-2.0 */
/* settings_tree.c – flattens a config file into settings with dotted names. */
#include "client/init/internal.h"

#include "base/ascii.h"
#include "base/sys/fsx.h"
#include "core/config/config.h"

enum {
    DEPTH_MAX = 32,
    VISITS_MAX = 10 * SETTINGS_TREE_MAX /* aliases can multiply a small document */
};

struct walk {
    const struct document *doc;
    struct settings *out;
    size_t visits;
};

static bool is_too_big(const struct walk *walk)
{
    return walk->visits > VISITS_MAX || walk->out->list.len > SETTINGS_TREE_MAX;
}

static const struct doc_node *node_at(const struct walk *walk, uint32_t index)
{
    return &walk->doc->nodes.ptr[document_resolve(walk->doc, index)];
}

/* Prints a list in Hydra's syntax, "[64,32]". Returns false unless all items are
 * scalars. */
static bool print_list(const struct walk *walk, uint32_t list, struct strbuf *out)
{
    const struct doc_node *nodes = walk->doc->nodes.ptr;
    strbuf_addc(out, '[');
    for (uint32_t i = list + 1; i < nodes[list].after; i = nodes[i].after) {
        if (node_at(walk, i)->kind != DOC_SCALAR || out->toobig) {
            return false;
        }
        strbuf_addf(out, "%s%s", i > list + 1 ? "," : "", node_at(walk, i)->text);
    }
    strbuf_addc(out, ']');
    return !out->toobig;
}

static enum setting_type type_of(struct str text)
{
    int64_t integer = 0;
    double number = 0;
    if (num_parse_i64(text, &integer) == ERR_OK) {
        return SETTING_INT;
    }
    if (num_parse_f64(text, &number) == ERR_OK) {
        return SETTING_FLOAT;
    }
    return str_eq_nocase_c(text, "true") || str_eq_nocase_c(text, "false")
               ? SETTING_BOOL
               : SETTING_ANY;
}

static bool is_parameter_name(const char *name)
{
    const char *at = name;
    while (ascii_is_word(*at) || (at > name && *at != '\0' && strchr("./-", *at))) {
        at++;
    }
    return *at == '\0' && at > name && !ascii_is_digit(name[0]);
}

/* Replaces an earlier value of that name, as Python's parsers do. */
static void add_leaf(struct walk *walk, const char *name, uint32_t index)
{
    struct strbuf AUTO_STRBUF list = STRBUF_INIT((size_t)PARAM_VALUE_BYTES_MAX);
    const struct doc_node *node = node_at(walk, index);
    struct str text = str_from_n(node->text, node->text_len);
    struct setting setting = setting_named(walk->out, str_from(name));
    setting.form = FORM_PLAIN;
    setting.untyped = true;
    if (node->kind == DOC_LIST && node->len > 0) {
        text = print_list(walk, index, &list) ? strbuf_str(&list) : STR_LIT("[…]");
    }
    if (str_eq_c(text, "???")) {
        setting.required = true;
    } else if (node->kind == DOC_LIST || !config_node_is_null(node)) {
        setting.type = type_of(text);
        setting_set_default(walk->out, &setting, str_sub(text, 0, PATH_BYTES_MAX));
    }
    if (str_contains(text, "${")
        || (node->tag.len > 0 && str_at(node->tag, 1) != '!')) {
        setting.excluded = "computed from other settings";
    }
    *settings_add(walk->out, &setting) = setting;
}

/* After `lr: &lr 0.1`, a parameter for `optim.lr: *lr` would override the one for `lr`.
 */
static void exclude_alias(struct walk *walk, const char *name, uint32_t target)
{
    const struct doc_node *key = &walk->doc->nodes.ptr[target - 1];
    const struct setting original = { .flag = text_or(key->text, "") };
    struct setting *alias = settings_find(walk->out, str_from(name));
    if (alias != NULL && key->is_key && meaning_is_same(alias, &original)) {
        alias->excluded = "an alias, which follows the value that it refers to";
    }
}

static void add_node(struct walk *walk, const char *name, uint32_t index, int depth);

/* Adds the value of `<<`. Of several maps, the first has precedence, so it comes last.
 */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static void add_merged(struct walk *walk, const char *name, uint32_t value, int depth)
{
    const struct doc_node *nodes = walk->doc->nodes.ptr;
    if (nodes[value].kind == DOC_MAP) {
        add_node(walk, name, value, depth + 1);
        return;
    }
    for (uint32_t item = nodes[value].after - 1; item > value; item--) {
        if (nodes[item].parent == value && node_at(walk, item)->kind == DOC_MAP) {
            add_node(walk, name, document_resolve(walk->doc, item), depth + 1);
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static void add_entry(struct walk *walk, const char *name, uint32_t key, int depth)
{
    const struct doc_node *nodes = walk->doc->nodes.ptr;
    const char *text = text_or(node_at(walk, key)->text, "?");
    uint32_t value = document_resolve(walk->doc, nodes[key].after);
    bool is_alias = value != nodes[key].after;
    char *AUTO_FREE inner =
        mem_printf("%s%s%s", name, name[0] != '\0' ? "." : "", text);
    add_node(walk, inner, value, depth + 1);
    if (is_alias && nodes[value].kind == DOC_SCALAR) {
        exclude_alias(walk, inner, value);
    }
}

/* A map's own keys override those that `<<` brings in, so they come second. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static void add_map(struct walk *walk, const char *name, uint32_t map, int depth)
{
    const struct doc_node *nodes = walk->doc->nodes.ptr;
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t key = map + 1; key < nodes[map].after && !is_too_big(walk);
             key = nodes[nodes[key].after].after) {
            bool is_merge = strcmp(text_or(node_at(walk, key)->text, ""), "<<") == 0;
            if (is_merge && pass == 0) {
                add_merged(walk, name, document_resolve(walk->doc, nodes[key].after),
                           depth);
            } else if (!is_merge && pass == 1) {
                add_entry(walk, name, key, depth);
            }
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static void add_node(struct walk *walk, const char *name, uint32_t index, int depth)
{
    walk->visits++;
    if (depth > DEPTH_MAX || is_too_big(walk)
        || (name[0] != '\0' && !is_parameter_name(name))) {
        return;
    }
    if (node_at(walk, index)->kind == DOC_MAP) {
        add_map(walk, name, index, depth);
    } else if (name[0] != '\0') {
        add_leaf(walk, name, index);
    }
}

enum err_code settings_tree_parse(struct str text,
                                  const char *source,
                                  struct settings *out,
                                  struct err *err)
{
    struct config_file CLEANUP(config_file_fini) file = { .name = source };
    enum err_code code = config_file_open(&file, source, text, err);
    if (code != ERR_OK) {
        return code;
    }
    if (config_file_is_empty(&file) || file.doc.nodes.ptr[0].kind != DOC_MAP) {
        return err_set(err, ERR_INVALID, "'%s' is not a map of settings", source);
    }
    struct walk walk = { .doc = &file.doc, .out = out };
    add_node(&walk, "", 0, 0);
    return is_too_big(&walk) ? err_set(err, ERR_TOOBIG, "'%s' has more than %d keys",
                                       source, SETTINGS_TREE_MAX)
                             : ERR_OK;
}

enum err_code
settings_tree_load(const char *path, struct settings *out, struct err *err)
{
    struct strbuf AUTO_STRBUF bytes = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code = fsx_read_file(path, &bytes, err);
    return code == ERR_OK ? settings_tree_parse(strbuf_str(&bytes), path, out, err)
                          : code;
}
