/* SPDX-License-Identifier: Apache-2.0 */
/* yaml.c – interprets a document (base/document.h): checks keys and tags, and expands
 * aliases and `<<`. yaml_value.c has the meaning of scalars. Recursion ends at
 * YAML_DEPTH_MAX. */
#include "base/yaml.h"

#include "base/assert.h"
#include "base/document.h"
#include "base/limits.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/yaml_python.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum dialect {
    DIALECT_STRICT,
    DIALECT_ALIASES,
    DIALECT_PYTHON /* aliases too; see yaml_python.h */
};

struct builder {
    const struct doc_node *written;
    enum dialect dialect;
    const char *source;
    struct err *err;
    size_t depth;
    size_t nodes; /* including those that aliases repeat */
};

enum err_code yaml_err(struct err *err,
                       const char *source_name,
                       const struct yaml_node *node,
                       const char *fmt,
                       ...)
{
    char text[ERR_MSG_SIZE];
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    ASSERT(n >= 0);
    return err_set(err, ERR_INVALID, "%s:%" PRIu32 ":%" PRIu32 ": %s", source_name,
                   node->line, node->col, text);
}

static void node_free_one(struct yaml_node *node)
{
    mem_free(node->text);
    mem_free(node->items);
    mem_free(node->keys);
    mem_free(node);
}

void yaml_node_free(struct yaml_node *root)
{
    /* One node per level: children are taken off the end of their parent. */
    struct yaml_node *path[YAML_DEPTH_MAX + 1];
    size_t depth = 0;
    if (root != NULL) {
        path[depth++] = root;
    }
    while (depth > 0) {
        struct yaml_node *node = path[depth - 1];
        if (node->len == 0) {
            node_free_one(node);
            depth--;
            continue;
        }
        node->len--;
        if (node->keys != NULL) {
            node_free_one(node->keys[node->len]);
        }
        ASSERT(depth < ARRAY_LEN(path));
        path[depth++] = node->items[node->len];
    }
}

void yaml_cleanup(struct yaml_node **node)
{
    yaml_node_free(*node);
    *node = NULL;
}

/* ---- maps ---- */

/* `seen` maps the names of the keys so far to their nodes. */
static enum err_code
add_key(const struct builder *b, struct map_str *seen, struct yaml_node *key)
{
    if (key->text_len == 0) {
        return yaml_err(b->err, b->source, key, "empty key");
    }
    const struct yaml_node *first = map_str_set(seen, str_from(key->text), key);
    if (first != NULL && b->dialect != DIALECT_PYTHON) {
        return yaml_err(b->err, b->source, key,
                        "duplicate key '%.100s', first on line %" PRIu32, key->text,
                        first->line);
    }
    return ERR_OK;
}

/* Moves the entries of `from` whose key is the one in `seen` to the end of `to`, and
 * frees the others. They may be the same map. */
static void
move_entries(struct yaml_node *from, const struct map_str *seen, struct yaml_node *to)
{
    size_t len = from->len;
    from->len = 0;
    for (size_t i = 0; i < len; i++) {
        if (map_str_get(seen, str_from(from->keys[i]->text)) == from->keys[i]) {
            to->keys[to->len] = from->keys[i];
            to->items[to->len++] = from->items[i];
        } else {
            yaml_node_free(from->keys[i]);
            yaml_node_free(from->items[i]);
        }
    }
}

/* Takes the entries that the map does not have. */
static void
merge_map(struct yaml_node *map, struct map_str *seen, struct yaml_node *from)
{
    for (size_t i = 0; i < from->len; i++) {
        struct str name = str_from(from->keys[i]->text);
        if (!map_str_has(seen, name)) {
            map_str_set(seen, name, from->keys[i]);
        }
    }
    map->keys = mem_realloc_array(map->keys, map->len + from->len, sizeof(void *));
    map->items = mem_realloc_array(map->items, map->len + from->len, sizeof(void *));
    move_entries(from, seen, map);
}

/* Replaces the key `<<` by what it names. */
static enum err_code
merge_keys(const struct builder *b, struct yaml_node *map, struct map_str *seen)
{
    size_t at = yaml_find(map, "<<");
    if (at == map->len || map->keys[at]->quoted) {
        return ERR_OK;
    }
    AUTO_YAML struct yaml_node *key = map->keys[at];
    AUTO_YAML struct yaml_node *value = map->items[at];
    map->len--;
    memmove(&map->keys[at], &map->keys[at + 1], (map->len - at) * sizeof(void *));
    memmove(&map->items[at], &map->items[at + 1], (map->len - at) * sizeof(void *));
    size_t len = value->kind == YAML_SEQ ? value->len : 1;
    for (size_t i = 0; i < len; i++) {
        struct yaml_node *from = value->kind == YAML_SEQ ? value->items[i] : value;
        if (from->kind != YAML_MAP) {
            return yaml_err(b->err, b->source, key,
                            "'<<' needs a map, or a list of maps");
        }
        merge_map(map, seen, from);
    }
    return ERR_OK;
}

/* ---- nodes ---- */

/* "float" for `!!float`; any other tag in full. */
static const char *tag_name(const char *tag)
{
    const struct str prefix = STR_LIT("tag:yaml.org,2002:");
    return tag != NULL && str_starts(str_from(tag), prefix) ? tag + prefix.len : tag;
}

static enum err_code
fail_tag(const struct builder *b, const struct yaml_node *node, const char *tag)
{
    return yaml_err(b->err, b->source, node,
                    "the tag '%s%.80s' is unknown or does not fit its value",
                    tag_name(tag) != tag ? "!!" : "", tag_name(tag));
}

static enum err_code check_alias(const struct builder *b, const struct doc_node *alias)
{
    const struct yaml_node place = { .line = alias->line, .col = alias->col };
    if (b->dialect == DIALECT_STRICT) {
        return yaml_err(b->err, b->source, &place, "aliases (*) are not supported");
    }
    for (uint32_t at = alias->parent; at != DOC_NONE; at = b->written[at].parent) {
        if (at == alias->target) {
            struct str name = str_sub(b->written[at].anchor, 1, 100);
            return yaml_err(b->err, b->source, &place, "alias '*%.*s' refers to itself",
                            STR_ARG(name));
        }
    }
    /* The document's parser has reported an undefined anchor. */
    return alias->target != DOC_NONE ? ERR_OK : ERR_INVALID;
}

static enum err_code check_node(const struct builder *b,
                                const struct doc_node *from,
                                bool is_key,
                                const struct yaml_node *node)
{
    if (from->anchor.len > 0 && b->dialect == DIALECT_STRICT) {
        return yaml_err(b->err, b->source, node, "anchors (&) are not supported");
    }
    if (from->full_tag != NULL && b->dialect != DIALECT_PYTHON) {
        return yaml_err(b->err, b->source, node, "tags (!) are not supported");
    }
    if (b->nodes > YAML_NODES_MAX) {
        return yaml_err(b->err, b->source, node, "more than %d values", YAML_NODES_MAX);
    }
    if (node->kind == YAML_SCALAR) {
        return strlen(from->text) == from->text_len
                   ? ERR_OK
                   : yaml_err(b->err, b->source, node,
                              "string contains a NUL character");
    }
    if (from->full_tag != NULL
        && strcmp(tag_name(from->full_tag), node->kind == YAML_MAP ? "map" : "seq")
               != 0) {
        return fail_tag(b, node, from->full_tag);
    }
    if (b->depth == YAML_DEPTH_MAX) {
        return yaml_err(b->err, b->source, node, "nested deeper than %d levels",
                        YAML_DEPTH_MAX);
    }
    return is_key ? yaml_err(b->err, b->source, node,
                             "a key must be a plain word, not a %s",
                             yaml_kind_text(node->kind))
                  : ERR_OK;
}

static enum err_code read_scalar(const struct builder *b,
                                 const struct doc_node *from,
                                 bool is_key,
                                 struct yaml_node *node)
{
    node->quoted = !from->plain;
    node->text = mem_strndup(from->text, from->text_len);
    node->text_len = from->text_len;
    if (b->dialect == DIALECT_PYTHON && !is_key
        && !yaml_resolve_python(node, tag_name(from->full_tag))) {
        return fail_tag(b, node, from->full_tag);
    }
    return ERR_OK;
}

/* NOLINTBEGIN(misc-no-recursion): check_node limits the depth */
static struct yaml_node *read_node(struct builder *b, const struct doc_node *from);

static enum err_code
read_list(struct builder *b, const struct doc_node *from, struct yaml_node *list)
{
    list->items = mem_alloc_array(from->len, sizeof(void *));
    for (const struct doc_node *child = from + 1; list->len < from->len; list->len++) {
        list->items[list->len] = read_node(b, child);
        if (list->items[list->len] == NULL) {
            return ERR_INVALID;
        }
        child = &b->written[child->after];
    }
    return ERR_OK;
}

static enum err_code
read_map(struct builder *b, const struct doc_node *from, struct yaml_node *map)
{
    struct map_str CLEANUP(map_str_fini) seen = {};
    AUTO_YAML struct yaml_node *key = NULL;
    const struct doc_node *child = from + 1;
    map->keys = mem_alloc_array(from->len / 2, sizeof(void *));
    map->items = mem_alloc_array(from->len / 2, sizeof(void *));
    for (uint32_t i = 0; i < from->len; i++, child = &b->written[child->after]) {
        AUTO_YAML struct yaml_node *node = read_node(b, child);
        if (node == NULL || (key == NULL && add_key(b, &seen, node) != ERR_OK)) {
            return ERR_INVALID;
        }
        if (key == NULL) {
            key = mem_take(&node);
        } else {
            map->keys[map->len] = mem_take(&key);
            map->items[map->len++] = mem_take(&node);
        }
    }
    if (b->dialect == DIALECT_PYTHON) {
        move_entries(map, &seen, map); /* keeps the last of duplicate keys */
    }
    return b->dialect == DIALECT_STRICT ? ERR_OK : merge_keys(b, map, &seen);
}

/* NULL: the error is set. The target of an alias is read again, so the limits hold for
 * what aliases multiply. */
static struct yaml_node *read_node(struct builder *b, const struct doc_node *from)
{
    bool is_key = from->is_key;
    if (from->kind == DOC_ALIAS) {
        if (check_alias(b, from) != ERR_OK) {
            return NULL;
        }
        from = &b->written[from->target];
    }
    AUTO_YAML struct yaml_node *node = mem_alloc(sizeof *node);
    node->kind = from->kind == DOC_MAP    ? YAML_MAP
                 : from->kind == DOC_LIST ? YAML_SEQ
                                          : YAML_SCALAR;
    node->line = from->line;
    node->col = from->col;
    b->nodes++;
    if (check_node(b, from, is_key, node) != ERR_OK) {
        return NULL;
    }
    b->depth++;
    enum err_code code = node->kind == YAML_MAP   ? read_map(b, from, node)
                         : node->kind == YAML_SEQ ? read_list(b, from, node)
                                                  : read_scalar(b, from, is_key, node);
    b->depth--;
    return code == ERR_OK ? mem_take(&node) : NULL;
}
/* NOLINTEND(misc-no-recursion) */

static enum err_code parse(const char *text,
                           size_t text_len,
                           const char *source_name,
                           enum dialect dialect,
                           struct yaml_node **root_out,
                           struct err *err)
{
    if (text_len > YAML_BYTES_MAX) {
        return err_set(err, ERR_TOOBIG, "%s: %zu bytes, at most %zu are allowed",
                       source_name, text_len, YAML_BYTES_MAX);
    }
    AUTO_DOCUMENT struct document doc = {};
    enum err_code code =
        document_parse_yaml(str_from_n(text, text_len), source_name, &doc, err);
    if (doc.nodes.len == 0) {
        return code != ERR_OK
                   ? code
                   : err_set(err, ERR_INVALID, "%s:1:1: empty document", source_name);
    }
    /* The part before a syntax error is read too, to report the file's first error. */
    struct builder b = {
        .written = doc.nodes.ptr, .dialect = dialect, .source = source_name, .err = err
    };
    AUTO_YAML struct yaml_node *root = read_node(&b, doc.nodes.ptr);
    if (root == NULL) {
        return ERR_INVALID;
    }
    if (code == ERR_OK) {
        *root_out = mem_take(&root);
    }
    return code;
}

enum err_code yaml_parse(const char *text,
                         size_t text_len,
                         const char *source_name,
                         struct yaml_node **root_out,
                         struct err *err)
{
    return parse(text, text_len, source_name, DIALECT_STRICT, root_out, err);
}

enum err_code yaml_parse_aliases(const char *text,
                                 size_t text_len,
                                 const char *source_name,
                                 struct yaml_node **root_out,
                                 struct err *err)
{
    return parse(text, text_len, source_name, DIALECT_ALIASES, root_out, err);
}

enum err_code yaml_parse_python(struct str text,
                                const char *source_name,
                                struct yaml_node **root_out,
                                struct err *err)
{
    return parse(text.ptr, text.len, source_name, DIALECT_PYTHON, root_out, err);
}
