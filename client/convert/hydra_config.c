/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_config.c – follows defaults lists and packages, and flattens the configs into
 * one map from dotted paths to values. */
#include "client/convert/internal.h"

#include "base/base.h"
#include "base/sys/fsx.h"
#include "base/yaml_python.h"

enum {
    CONFIGS_MAX = 200,   /* files that are read; this also ends a cycle */
    REFERENCES_MAX = 100 /* replaced in one value; likewise */
};

void hydra_config_fini(struct hydra_config *config)
{
    map_str_fini(&config->settings);
    map_str_fini(&config->options);
    map_str_fini(&config->forced);
    vec_destroy_all(&config->trees, yaml_node_free);
}

/* The maps hold `void *`; nothing is written through these pointers. */
static void put(struct map_str *map, const char *key, const void *value)
{
    void *stored = NULL;
    memcpy(&stored, &value, sizeof stored);
    map_str_set(map, str_from(key), stored);
}

static void own_tree(struct hydra_config *config, struct yaml_node *root)
{
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&config->trees, root);
}

static bool has_space(const struct yaml_node *sweeper)
{
    return node_get(sweeper, "params") != NULL
           || node_get(sweeper, "search_space") != NULL;
}

const char *hydra_sweeper_package(const struct yaml_node *root)
{
    if (node_get(node_get(root, "hydra"), "sweeper") != NULL) {
        return "";
    }
    if (has_space(node_get(root, "sweeper"))) {
        return "hydra";
    }
    bool sweeper =
        node_get(root, "n_trials") != NULL || node_get(root, "direction") != NULL
        || strstr(node_text(node_get(root, "_target_"), ""), "Sweeper") != NULL;
    return sweeper && has_space(root) ? "hydra.sweeper" : NULL;
}

/* ---- settings ---- */

static const char *
join(struct hydra_config *config, const char *head, char separator, const char *tail)
{
    bool both = head[0] != '\0' && tail[0] != '\0';
    return draft_keep(&config->c->draft, "%s%.*s%s", head, both, &separator, tail);
}

/* The entries of a search space stay whole, because their keys contain dots. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
flatten(struct hydra_config *config, const char *path, const struct yaml_node *node)
{
    if (node->kind != YAML_MAP || text_has_head(path, "hydra.sweeper.params", '.')
        || text_has_head(path, "hydra.sweeper.search_space", '.')) {
        put(&config->settings, path, node);
        return;
    }
    for (size_t i = 0; i < node->len; i++) {
        if (strcmp(node->keys[i]->text, "defaults") != 0) {
            flatten(config, join(config, path, '.', node->keys[i]->text),
                    node->items[i]);
        }
    }
}

void hydra_config_set(struct hydra_config *config, const char *path, const char *text)
{
    struct yaml_node *node = NULL;
    if (yaml_parse_python(str_from(text), path, &node, NULL) == ERR_OK) {
        own_tree(config, node);
        flatten(config, path, node);
    }
}

const struct yaml_node *hydra_config_get(const struct hydra_config *config,
                                         const char *path)
{
    const struct yaml_node *node = map_str_get(&config->settings, str_from(path));
    bool null = node != NULL && node->kind == YAML_SCALAR
                && yaml_scalar_kind(node) == YAML_NULL;
    return null ? NULL : node;
}

const char *hydra_config_text(const struct hydra_config *config,
                              const struct yaml_node *node)
{
    if (node_text(node, NULL) == NULL) {
        return NULL;
    }
    char *AUTO_FREE text = mem_strdup(node->text);
    size_t from = 0;
    for (int i = 0; i < REFERENCES_MAX && strstr(text + from, "${") != NULL; i++) {
        size_t at = (size_t)(strstr(text + from, "${") - text);
        struct str path = str_from_n(text + at + 2, strcspn(text + at + 2, "}"));
        const char *value = node_text(map_str_get(&config->settings, path), NULL);
        const char *rest = path.ptr + path.len;
        from = at + 1;
        if (at > 0
            && text[at - 1] == '\\') { /* escaped, so that the trial resolves it */
            memmove(text + at - 1, text + at, strlen(text + at) + 1);
        } else if (value != NULL && *rest == '}' && strlen(text) < COMMAND_BYTES_MAX) {
            char *AUTO_FREE before = mem_take(&text);
            text = mem_printf("%.*s%s%s", (int)at, before, value, rest + 1);
            from = at;
        }
    }
    return draft_keep(&config->c->draft, "%s", text);
}

/* ---- files ---- */

/* A config with its place in the composition. */
struct placed {
    const struct yaml_node *root; /* NULL: there is no such config */
    const char *group;            /* its directory, relative to the config directory */
    const char *package;
};

static const char *find_file(struct hydra_config *config, const char *name)
{
    const char *const roots[] = { config->app->config_root, config->app->extra_root };
    const char *extension = str_ends(str_from(name), STR_LIT(".yaml")) ? "" : ".yaml";
    for (size_t i = 0; i < ARRAY_LEN(roots); i++) {
        char *AUTO_FREE path =
            mem_printf("%s/%s%s", text_or(roots[i], ""), name, extension);
        if (roots[i] != NULL && fsx_exists(path)) {
            return draft_keep(&config->c->draft, "%s", path);
        }
    }
    return NULL;
}

/* `package` applies unless the file has a `# @package` header. */
static struct placed
read_config(struct hydra_config *config, const char *name, const char *package)
{
    struct draft *draft = &config->c->draft;
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    struct placed placed = { .group = "", .package = package };
    struct yaml_node *root = NULL;
    struct pattern_match match;
    struct err err = { 0 };
    const char *path = find_file(config, name);
    if (path == NULL || config->trees.len >= CONFIGS_MAX) {
        return placed;
    }
    if (fsx_read_text(path, &text, &err) != ERR_OK
        || conversion_parse(strbuf_str(&text), name, &root, &err) != ERR_OK) {
        if (strstr(err.msg, "empty document") == NULL) {
            conversion_warn(config->c, name, "not searched for sweeper settings: %s",
                            err.msg);
        }
        return placed;
    }
    own_tree(config, root);
    int group_len = (int)(text_base_name(name) - name);
    placed.root = root;
    placed.group = draft_keep(draft, "%.*s", group_len - (group_len > 0), name);
    if (find("(?m)^# *@package +(?:_global_\\.?)?(?<name>\\S*)", strbuf_str(&text),
             &match)
        && !str_eq_c(match.groups[0], "_group_")) {
        placed.package = draft_keep(draft, "%.*s", STR_ARG(match.groups[0]));
    }
    return placed;
}

const struct yaml_node *hydra_config_read(struct hydra_config *config, const char *name)
{
    return read_config(config, name, "").root;
}

/* ---- defaults lists ---- */

void hydra_config_force(struct hydra_config *config,
                        const char *key,
                        const char *option)
{
    put(&config->forced, key, option);
}

const char *hydra_config_option(const struct hydra_config *config, const char *group)
{
    return text_or(map_str_get(&config->forced, str_from(group)),
                   map_str_get(&config->options, str_from(group)));
}

static void add_config(struct hydra_config *config, struct placed placed);

/* `key` is "group" or "group@package". */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_option(struct hydra_config *config, const char *key, const char *option)
{
    size_t len = strcspn(key, "@");
    char *AUTO_FREE group = mem_strndup(key, len);
    char *AUTO_FREE package = mem_strdup(key[len] == '@' ? key + len + 1 : group);
    replace_char(package, '/', '.');
    put(&config->options, key, option);
    const char *name = join(config, group, '/', hydra_config_option(config, key));
    add_config(config, read_config(config, name,
                                   strcmp(package, "_global_") == 0 ? "" : package));
}

/* A path in a defaults list is relative to the group of its config. */
static const char *
from_root(struct hydra_config *config, struct placed placed, const char *path)
{
    return path[0] == '/' ? path + 1 : join(config, placed.group, '/', path);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_default(struct hydra_config *config,
                        struct placed placed,
                        const struct yaml_node *entry)
{
    if (entry->kind == YAML_MAP && entry->len == 1) {
        const char *key = entry->keys[0]->text;
        key = strchr(key, ' ') != NULL ? strrchr(key, ' ') + 1
                                       : key; /* override, optional */
        key = text_has_head(key, "hydra", '/') ? key : from_root(config, placed, key);
        add_option(config, key, node_text(entry->items[0], ""));
    } else if (entry->kind == YAML_SCALAR) {
        struct placed other =
            read_config(config, from_root(config, placed, entry->text), placed.package);
        if (other.root == NULL && strcmp(placed.group, "hydra/sweeper") == 0) {
            put(&config->options, placed.group,
                entry->text); /* it extends a plugin's config */
        }
        add_config(config, other);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_config(struct hydra_config *config, struct placed placed)
{
    const struct yaml_node *defaults = node_get(placed.root, "defaults");
    bool self_added = placed.root == NULL;
    for (size_t i = 0;
         defaults != NULL && defaults->kind == YAML_SEQ && i < defaults->len; i++) {
        if (!self_added && strcmp(node_text(defaults->items[i], ""), "_self_") == 0) {
            flatten(config, placed.package, placed.root);
            self_added = true;
        } else {
            add_default(config, placed, defaults->items[i]);
        }
    }
    if (!self_added) {
        flatten(config, placed.package, placed.root);
    }
}

void hydra_config_compose(struct hydra_config *config)
{
    const char *key = NULL;
    if (config->app->config_name != NULL) {
        add_config(config, read_config(config, config->app->config_name, ""));
    }
    for (size_t at = 0; map_str_next(&config->forced, &at, &key, NULL);) {
        if (!map_str_has(&config->options, str_from(key))) {
            add_option(config, key, "");
            map_str_del(&config->options,
                        str_from(key)); /* no config lists this group */
        }
    }
}

void hydra_config_add(struct hydra_config *config, const struct yaml_node *root)
{
    const char *package = hydra_sweeper_package(root);
    const char *group =
        strcmp(package, "hydra.sweeper") == 0 ? "hydra/sweeper" : package;
    add_config(config,
               (struct placed){ .root = root, .group = group, .package = package });
}
