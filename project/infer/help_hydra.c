/* SPDX-License-Identifier: Apache-2.0 */
/* help_hydra.c – reads the configuration that a Hydra program prints; its keys are
 * the parameters. */
#include "project/infer/help_text.h"

#include <string.h>

#include "base/limits.h"
#include "base/yaml.h"
#include "project/infer/find.h"

static struct str up_to(struct str text, const char *mark)
{
    return str_sub(text, 0, str_find(text, str_from(mark)));
}

/* The configuration: after "== Config ==" and its line about overrides, up to the
 * next section. */
static struct str config_of(struct str text)
{
    const struct str title = STR_LIT("== Config ==\n");
    struct str config = str_sub(text, str_find(text, title) + title.len, SIZE_MAX);
    if (str_starts(config, STR_LIT("Override"))) {
        config = str_sub(config, str_chr(config, '\n'), SIZE_MAX);
    }
    return up_to(up_to(config, "\n== "), "\nPowered by");
}

/* Prints a list in Hydra's syntax, "[64,32]". Returns false unless all items are
 * scalars. */
static bool print_list(const struct yaml_node *node, struct strbuf *out)
{
    strbuf_addc(out, '[');
    for (size_t i = 0; i < node->len; i++) {
        if (node->items[i]->kind != YAML_SCALAR) {
            return false;
        }
        strbuf_adds(out, i > 0 ? "," : "");
        strbuf_adds(out, node->items[i]->text);
    }
    strbuf_addc(out, ']');
    return true;
}

static enum setting_type type_of(const struct yaml_node *node)
{
    switch (yaml_scalar_kind(node)) {
    case YAML_INT:
        return SETTING_INT;
    case YAML_FLOAT:
        return SETTING_FLOAT;
    case YAML_BOOL:
        return SETTING_BOOL;
    case YAML_NULL:
    case YAML_STR:
    case YAML_SCALAR_KIND_NR:
        return SETTING_ANY;
    }
    UNREACHABLE();
}

static void
add_leaf(const char *name, const struct yaml_node *node, struct settings *out)
{
    struct strbuf AUTO_STRBUF list = STRBUF_INIT(YAML_BYTES_MAX);
    if (!finds("^[\\w./@-]+$", str_from(name))) {
        return; /* Hydra would want it quoted */
    }
    struct setting setting = setting_named(out, str_from(name));
    setting.form = FORM_PLAIN;
    if (node->kind == YAML_SEQ) {
        if (node->len > 0 && print_list(node, &list)) {
            setting_set_default(out, &setting, strbuf_str(&list));
        }
    } else if (strcmp(node->text, "???") == 0) {
        setting.required = true;
    } else {
        setting.type = type_of(node);
        setting_set_default(out, &setting, str_from_n(node->text, node->text_len));
    }
    settings_add(out, &setting);
}

/* Nested as deeply as YAML_DEPTH_MAX allows. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_map(const char *above, const struct yaml_node *map, struct settings *s)
{
    for (size_t i = 0; i < map->len; i++) {
        char *AUTO_FREE name = mem_printf("%s%s", above, map->keys[i]->text);
        char *AUTO_FREE inner = mem_printf("%s.", name);
        if (map->items[i]->kind == YAML_MAP) {
            add_map(inner, map->items[i], s);
        } else {
            add_leaf(name, map->items[i], s);
        }
    }
}

bool help_read_hydra(struct str text, struct settings *out)
{
    struct yaml_node *AUTO_YAML root = NULL;
    struct str yaml = config_of(text);
    if (yaml.len == 0
        || yaml_parse_aliases(yaml.ptr, yaml.len, "config", &root, NULL) != ERR_OK
        || root->kind != YAML_MAP) {
        return false;
    }
    add_map("", root, out);
    return true;
}
