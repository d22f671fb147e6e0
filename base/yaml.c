/* SPDX-License-Identifier: Apache-2.0 */
/* yaml.c – libyaml's events made into a tree with positions.
 * Owns the tree and everything in it. Knows libyaml (only file that does). Does not
 * know what scalars mean (yaml_value.c), or sweep files. Iterative: open collections
 * are a stack of at most YAML_DEPTH_MAX frames, so hostile nesting costs no C stack. */
#include "base/yaml.h"

#include "base/assert.h"
#include "base/limits.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/vec.h"
#include "base/yaml_python.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <yaml.h>

enum dialect {
    DIALECT_STRICT,
    DIALECT_ALIASES,
    DIALECT_PYTHON
};

/* An open collection. */
struct frame {
    struct yaml_node *node;
    struct yaml_node *key; /* map: read, value still to come; owned */
    size_t cap;            /* of node->items (and keys) */
    struct map_str seen;   /* map: its keys so far, to their nodes */
};

/* A key `<<` and what it named, out of the tree. */
struct merged {
    struct yaml_node *key;
    struct yaml_node *value;
};

struct builder {
    yaml_parser_t parser;
    const char *source_name;
    struct err *err;
    struct yaml_node *root;
    struct frame frames[YAML_DEPTH_MAX];
    size_t depth;
    size_t nodes;
    size_t documents;
    bool done;
    bool aliases;              /* are followed */
    bool python;               /* see yaml_python.h */
    struct map_str anchors;    /* to their nodes, whose tree owns them */
    VEC(char *) names;         /* of the anchors */
    VEC(struct merged) merged; /* anchors may stand in it */
};

/* ---- errors ---- */

static enum err_code PRINTF_LIKE(3, 4)
    fail_at(const struct builder *b, yaml_mark_t mark, const char *fmt, ...)
{
    char text[ERR_MSG_SIZE];
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    ASSERT(n >= 0);
    return err_set(b->err, ERR_INVALID, "%s:%zu:%zu: %s", b->source_name, mark.line + 1,
                   mark.column + 1, text);
}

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

/* libyaml gives no line for bytes it cannot decode, only their offset. */
static enum err_code fail_reader(const struct builder *b, const char *text, size_t len)
{
    size_t offset = b->parser.problem_offset < len ? b->parser.problem_offset : len;
    yaml_mark_t mark = { 0 };
    for (size_t i = 0; i < offset; i++) {
        if (text[i] == '\n') {
            mark.line++;
            mark.column = 0;
        } else if (((unsigned char)text[i] & 0xC0U) != 0x80U) {
            mark.column++;
        }
    }
    return fail_at(b, mark, "not valid UTF-8 text: %s", b->parser.problem);
}

/* What people have in such files and YAML has not, on the line of the fault or the one
 * before; "" for nothing. */
static const char *strange_sign(struct str text, size_t line)
{
    struct str one;
    for (size_t i = 0; i <= line && str_split_next(&text, '\n', &one); i++) {
        struct str plain = str_trim(one);
        if (i + 1 < line) {
            continue;
        }
        if (str_find(one, STR_LIT("\xc2\xa0")) < one.len) {
            return "; replace the no-break space with an ordinary space";
        }
        if (str_starts(plain, STR_LIT("```"))) {
            return "; remove the Markdown code fences (```)";
        }
        if (i == line && str_chr(one, '\t') < (size_t)(plain.ptr - one.ptr)) {
            return "; the line is indented with a tab, but YAML needs spaces";
        }
    }
    return "";
}

static enum err_code fail_parser(const struct builder *b, const char *text, size_t len)
{
    const yaml_parser_t *p = &b->parser;
    const char *problem = p->problem != NULL ? p->problem : "malformed document";
    switch (p->error) {
    case YAML_MEMORY_ERROR:
        return err_set(b->err, ERR_NOMEM, "%s: out of memory", b->source_name);
    case YAML_READER_ERROR:
        return fail_reader(b, text, len);
    case YAML_NO_ERROR:
    case YAML_SCANNER_ERROR:
    case YAML_PARSER_ERROR:
    case YAML_COMPOSER_ERROR:
    case YAML_WRITER_ERROR:
    case YAML_EMITTER_ERROR:
        break;
    }
    const char *strange = strange_sign(str_from_n(text, len), p->problem_mark.line);
    if (p->context != NULL) {
        return fail_at(b, p->problem_mark, "%s (%s)%s", problem, p->context, strange);
    }
    return fail_at(b, p->problem_mark, "%s%s", problem, strange);
}

/* ---- tree ---- */

/* NULL when there are too many nodes; the error is set. */
static struct yaml_node *
node_create(struct builder *b, enum yaml_kind kind, yaml_mark_t mark)
{
    if (++b->nodes > YAML_NODES_MAX) {
        IGNORE_ERR(fail_at(b, mark, "more than %d values", YAML_NODES_MAX),
                   "NULL says it");
        return NULL;
    }
    struct yaml_node *node = mem_alloc(sizeof *node);
    node->kind = kind;
    /* Both fit: the text is at most YAML_BYTES_MAX bytes. */
    node->line = (uint32_t)(mark.line + 1);
    node->col = (uint32_t)(mark.column + 1);
    return node;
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

static enum err_code
add_key(struct builder *b, struct frame *frame, struct yaml_node *node)
{
    yaml_mark_t mark = { .line = node->line - 1, .column = node->col - 1 };
    struct str name = { node->text, node->text_len };
    enum err_code code = ERR_OK;
    if (node->kind != YAML_SCALAR) {
        code = fail_at(b, mark, "a key must be a plain word, not a %s",
                       yaml_kind_text(node->kind));
    } else if (name.len == 0) {
        code = fail_at(b, mark, "empty key");
    } else if (!b->python && map_str_has(&frame->seen, name)) {
        const struct yaml_node *first = map_str_get(&frame->seen, name);
        code = fail_at(b, mark, "duplicate key '%.100s', first on line %" PRIu32,
                       node->text, first->line);
    }
    if (code != ERR_OK) {
        yaml_node_free(node);
        return code;
    }
    map_str_set(&frame->seen, name, node);
    frame->key = node;
    return ERR_OK;
}

/* Puts a node where the document has it; takes it. */
static enum err_code attach(struct builder *b, struct yaml_node *node)
{
    if (b->depth == 0) {
        ASSERT(b->root == NULL);
        b->root = node;
        return ERR_OK;
    }
    struct frame *frame = &b->frames[b->depth - 1];
    struct yaml_node *parent = frame->node;
    if (parent->kind == YAML_MAP && frame->key == NULL) {
        return add_key(b, frame, node);
    }
    size_t cap = frame->cap;
    parent->items =
        vec_grow(parent->items, &frame->cap, parent->len + 1, sizeof(void *));
    if (parent->kind == YAML_MAP) {
        parent->keys = vec_grow(parent->keys, &cap, parent->len + 1, sizeof(void *));
        parent->keys[parent->len] = frame->key;
        frame->key = NULL;
    }
    parent->items[parent->len++] = node;
    return ERR_OK;
}

/* ---- events ---- */

/* "float" for `!!float`; any other tag in full. */
static const char *tag_name(const yaml_char_t *tag)
{
    const struct str prefix = STR_LIT("tag:yaml.org,2002:");
    const char *text = (const char *)tag;
    return str_starts(str_from(text), prefix) ? text + prefix.len : text;
}

static enum err_code
fail_tag(const struct builder *b, const yaml_event_t *event, const yaml_char_t *tag)
{
    const char *name = tag_name(tag);
    return fail_at(b, event->start_mark,
                   "the tag '%s%.80s' is unknown or does not fit its value",
                   name != (const char *)tag ? "!!" : "", name);
}

/* Tags are refused except in Python's files, and anchors unless aliases are followed.
 */
static enum err_code check_plain(const struct builder *b,
                                 const yaml_event_t *event,
                                 const yaml_char_t *anchor,
                                 const yaml_char_t *tag)
{
    if (anchor != NULL && !b->aliases) {
        return fail_at(b, event->start_mark, "anchors (&) are not supported");
    }
    if (tag != NULL && !b->python) {
        return fail_at(b, event->start_mark, "tags (!) are not supported");
    }
    return ERR_OK;
}

/* The newest node of a name counts. */
static void
keep_anchor(struct builder *b, const yaml_char_t *anchor, struct yaml_node *node)
{
    if (anchor != NULL) {
        vec_push(&b->names, mem_strdup((const char *)anchor));
        map_str_set(&b->anchors, str_from(b->names.ptr[b->names.len - 1]), node);
    }
}

static bool expects_key(const struct builder *b)
{
    const struct frame *frame = b->depth > 0 ? &b->frames[b->depth - 1] : NULL;
    return frame != NULL && frame->node->kind == YAML_MAP && frame->key == NULL;
}

static enum err_code on_scalar(struct builder *b, const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    size_t len = event->data.scalar.length;
    enum err_code code =
        check_plain(b, event, event->data.scalar.anchor, event->data.scalar.tag);
    if (code != ERR_OK) {
        return code;
    }
    if (memchr(text, '\0', len) != NULL) {
        return fail_at(b, event->start_mark, "string contains a NUL character");
    }
    struct yaml_node *node = node_create(b, YAML_SCALAR, event->start_mark);
    if (node == NULL) {
        return ERR_INVALID;
    }
    node->quoted = event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
    node->text = mem_strndup(text, len);
    node->text_len = len;
    const yaml_char_t *tag = event->data.scalar.tag;
    if (b->python && !expects_key(b)
        && !yaml_resolve_python(node, tag != NULL ? tag_name(tag) : NULL)) {
        yaml_node_free(node);
        return fail_tag(b, event, tag);
    }
    keep_anchor(b, event->data.scalar.anchor, node);
    return attach(b, node);
}

static enum err_code open_node(struct builder *b,
                               enum yaml_kind kind,
                               yaml_mark_t mark,
                               const yaml_char_t *anchor)
{
    if (b->depth == YAML_DEPTH_MAX) {
        return fail_at(b, mark, "nested deeper than %d levels", YAML_DEPTH_MAX);
    }
    struct yaml_node *node = node_create(b, kind, mark);
    if (node == NULL) {
        return ERR_INVALID;
    }
    keep_anchor(b, anchor, node);
    enum err_code code = attach(b, node);
    if (code == ERR_OK) {
        b->frames[b->depth++] = (struct frame){ .node = node };
    }
    return code;
}

static enum err_code
on_open(struct builder *b, const yaml_event_t *event, enum yaml_kind kind)
{
    const yaml_char_t *anchor = kind == YAML_MAP ? event->data.mapping_start.anchor
                                                 : event->data.sequence_start.anchor;
    const yaml_char_t *tag = kind == YAML_MAP ? event->data.mapping_start.tag
                                              : event->data.sequence_start.tag;
    enum err_code code = check_plain(b, event, anchor, tag);
    if (code == ERR_OK && tag != NULL
        && strcmp(tag_name(tag), kind == YAML_MAP ? "map" : "seq") != 0) {
        return fail_tag(b, event, tag);
    }
    return code == ERR_OK ? open_node(b, kind, event->start_mark, anchor) : code;
}

static void close_node(struct builder *b)
{
    ASSERT(b->depth > 0);
    struct frame *frame = &b->frames[--b->depth];
    ASSERT(frame->key == NULL);
    map_str_fini(&frame->seen);
}

/* ---- aliases ---- */

static enum err_code copy_scalar(struct builder *b, const struct yaml_node *from)
{
    yaml_mark_t mark = { .line = from->line - 1, .column = from->col - 1 };
    struct yaml_node *node = node_create(b, YAML_SCALAR, mark);
    if (node == NULL) {
        return ERR_INVALID;
    }
    node->quoted = from->quoted;
    node->text = mem_strndup(from->text, from->text_len);
    node->text_len = from->text_len;
    return attach(b, node);
}

/* Puts a copy of a closed node where the document has the alias, as if it were read
 * again; so the limits hold for what aliases multiply. */
static enum err_code copy_node(struct builder *b, const struct yaml_node *from)
{
    struct {
        const struct yaml_node *node;
        size_t next;
    } path[YAML_DEPTH_MAX];
    size_t depth = 0;
    enum err_code code = ERR_OK;
    do {
        if (from != NULL && from->kind == YAML_SCALAR) {
            code = copy_scalar(b, from);
        } else if (from != NULL) {
            yaml_mark_t mark = { .line = from->line - 1, .column = from->col - 1 };
            code = open_node(b, from->kind, mark, NULL);
            ASSERT(depth < YAML_DEPTH_MAX);
            path[depth].node = from;
            path[depth++].next = 0;
        }
        from = NULL;
        if (code == ERR_OK && depth > 0) {
            const struct yaml_node *open = path[depth - 1].node;
            size_t next = path[depth - 1].next++;
            if (next == open->len) {
                depth--;
                close_node(b);
                continue;
            }
            if (open->kind == YAML_MAP) {
                code = copy_scalar(b, open->keys[next]);
            }
            from = open->items[next];
        }
    } while (code == ERR_OK && (depth > 0 || from != NULL));
    return code;
}

/* Adds the entries that the open map does not have. */
static enum err_code merge_map(struct builder *b, const struct yaml_node *from)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < from->len && code == ERR_OK; i++) {
        const struct yaml_node *key = from->keys[i];
        struct str name = { key->text, key->text_len };
        if (!map_str_has(&b->frames[b->depth - 1].seen, name)) {
            code = copy_scalar(b, key);
            code = code == ERR_OK ? copy_node(b, from->items[i]) : code;
        }
    }
    return code;
}

/* Keeps only the last entry of each key in the open map. */
static void drop_duplicates(struct builder *b)
{
    struct frame *frame = &b->frames[b->depth - 1];
    struct yaml_node *map = frame->node;
    size_t len = 0;
    for (size_t i = 0; i < map->len; i++) {
        struct merged entry = { .key = map->keys[i], .value = map->items[i] };
        if (map_str_get(&frame->seen, str_from(entry.key->text)) == entry.key) {
            map->keys[len] = entry.key;
            map->items[len++] = entry.value;
        } else {
            vec_push(&b->merged, entry); /* it may contain anchors */
        }
    }
    map->len = len;
}

/* Replaces the key `<<` of the open map by what it names. */
static enum err_code merge_keys(struct builder *b)
{
    struct yaml_node *map = b->frames[b->depth - 1].node;
    size_t at = map->kind == YAML_MAP && b->aliases ? yaml_find(map, "<<") : map->len;
    if (at == map->len || map->keys[at]->quoted) {
        return ERR_OK;
    }
    struct yaml_node *key = map->keys[at];
    struct yaml_node *value = map->items[at];
    /* Kept to the end, since anchors may stand in them. */
    struct merged merged = { .key = key, .value = value };
    vec_push(&b->merged, merged);
    map->len--;
    memmove(&map->keys[at], &map->keys[at + 1], (map->len - at) * sizeof(void *));
    memmove(&map->items[at], &map->items[at + 1], (map->len - at) * sizeof(void *));
    enum err_code code = ERR_OK;
    size_t len = value->kind == YAML_SEQ ? value->len : 1;
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        const struct yaml_node *from =
            value->kind == YAML_SEQ ? value->items[i] : value;
        yaml_mark_t mark = { .line = key->line - 1, .column = key->col - 1 };
        code = from->kind == YAML_MAP
                   ? merge_map(b, from)
                   : fail_at(b, mark, "'<<' needs a map, or a list of maps");
    }
    return code;
}

static enum err_code on_alias(struct builder *b, const yaml_event_t *event)
{
    const char *name = (const char *)event->data.alias.anchor;
    if (!b->aliases) {
        return fail_at(b, event->start_mark, "aliases (*) are not supported");
    }
    const struct yaml_node *node = map_str_get(&b->anchors, str_from(name));
    if (node == NULL) {
        return fail_at(b, event->start_mark, "undefined anchor '&%.100s'", name);
    }
    for (size_t i = 0; i < b->depth; i++) {
        if (b->frames[i].node == node) {
            return fail_at(b, event->start_mark, "alias '*%.100s' refers to itself",
                           name);
        }
    }
    return copy_node(b, node);
}

static enum err_code on_event(struct builder *b, const yaml_event_t *event)
{
    enum err_code code = ERR_OK;
    switch (event->type) {
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        return ERR_OK;
    case YAML_STREAM_END_EVENT:
        b->done = true;
        return ERR_OK;
    case YAML_DOCUMENT_START_EVENT:
        if (++b->documents > 1) {
            return fail_at(b, event->start_mark, "more than one document");
        }
        return ERR_OK;
    case YAML_ALIAS_EVENT:
        return on_alias(b, event);
    case YAML_SCALAR_EVENT:
        return on_scalar(b, event);
    case YAML_SEQUENCE_START_EVENT:
        return on_open(b, event, YAML_SEQ);
    case YAML_MAPPING_START_EVENT:
        return on_open(b, event, YAML_MAP);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        if (b->python && event->type == YAML_MAPPING_END_EVENT) {
            drop_duplicates(b);
        }
        code = merge_keys(b);
        close_node(b);
        return code;
    }
    UNREACHABLE();
}

static enum err_code run(struct builder *b, const char *text, size_t text_len)
{
    while (!b->done) {
        yaml_event_t event;
        if (yaml_parser_parse(&b->parser, &event) == 0) {
            return fail_parser(b, text, text_len);
        }
        enum err_code code = on_event(b, &event);
        yaml_event_delete(&event);
        if (code != ERR_OK) {
            return code;
        }
    }
    if (b->root == NULL) {
        return err_set(b->err, ERR_INVALID, "%s:1:1: empty document", b->source_name);
    }
    return ERR_OK;
}

/* Drops what is half built; the tree hangs together at the root except for waiting
 * keys. */
static void builder_fini(struct builder *b)
{
    while (b->depth > 0) {
        struct frame *frame = &b->frames[--b->depth];
        yaml_node_free(frame->key);
        map_str_fini(&frame->seen);
    }
    yaml_node_free(b->root);
    map_str_fini(&b->anchors);
    vec_destroy_all(&b->names, mem_free);
    for (size_t i = 0; i < b->merged.len; i++) {
        yaml_node_free(b->merged.ptr[i].key);
        yaml_node_free(b->merged.ptr[i].value);
    }
    vec_fini(&b->merged);
    yaml_parser_delete(&b->parser);
}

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
    struct builder b = { .source_name = source_name,
                         .err = err,
                         .aliases = dialect != DIALECT_STRICT,
                         .python = dialect == DIALECT_PYTHON };
    if (yaml_parser_initialize(&b.parser) == 0) {
        return err_set(err, ERR_NOMEM, "%s: out of memory", source_name);
    }
    yaml_parser_set_encoding(&b.parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(
        &b.parser, (const unsigned char *)(text_len > 0 ? text : ""), text_len);
    enum err_code code = run(&b, text, text_len);
    if (code == ERR_OK) {
        *root_out = mem_take(&b.root);
    }
    builder_fini(&b);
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
