/* SPDX-License-Identifier: Apache-2.0 */
/* spec_set.c – changes single keys in the text of a sweep file.
 * Owns shells: maps that share the nodes of a parsed file but for one entry. Knows YAML
 * trees and where sections begin and end. Does not know what keys mean. */
#include "core/spec/spec_set.h"

#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/text.h"
#include "base/yaml.h"

#define SEGMENTS_MAX 6u

/* ---- printing a tree on one line ---- */

struct frame {
    const struct yaml_node *node;
    size_t at;
};

/* Words that mean the same wherever they stand, such as svm-digits, 2h and 10%. */
static bool is_word(const char *text)
{
    static const char first[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789_";
    static const char inner[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789_.-/%";
    return text[0] != '\0' && strchr(first, text[0]) != NULL
           && strspn(text, inner) == strlen(text);
}

static void put_scalar(const struct yaml_node *node, struct strbuf *out)
{
    enum yaml_scalar_kind kind = yaml_scalar_kind(node);
    if (kind == YAML_NULL) {
        strbuf_adds(out, "null");
    } else if (kind != YAML_STR || (!node->quoted && is_word(node->text))) {
        strbuf_adds(out, node->text);
    } else {
        json_emit_str(str_from_n(node->text, node->text_len), out);
    }
}

static void put_key(const struct yaml_node *key, struct strbuf *out)
{
    if (is_word(key->text)) {
        strbuf_adds(out, key->text);
    } else {
        json_emit_str(str_from(key->text), out);
    }
    strbuf_adds(out, ": ");
}

void spec_print_flow(const struct yaml_node *root, struct strbuf *out)
{
    struct frame frames[YAML_DEPTH_MAX + SEGMENTS_MAX];
    size_t depth = 0;
    frames[depth++] = (struct frame){ root, 0 };
    while (depth > 0) {
        struct frame *top = &frames[depth - 1];
        const struct yaml_node *node = top->node;
        bool map = node->kind == YAML_MAP;
        if (node->kind == YAML_SCALAR) {
            put_scalar(node, out);
            depth--;
            continue;
        }
        if (top->at == 0) {
            strbuf_addc(out, map ? '{' : '[');
        }
        if (top->at == node->len) {
            strbuf_addc(out, map ? '}' : ']');
            depth--;
            continue;
        }
        strbuf_adds(out, top->at > 0 ? ", " : "");
        if (map) {
            put_key(node->keys[top->at], out);
        }
        ASSERT(depth < ARRAY_LEN(frames));
        frames[depth++] = (struct frame){ node->items[top->at++], 0 };
    }
}

/* A section; parameters one a line. */
static void put_section(const struct yaml_node *key,
                        const struct yaml_node *node,
                        struct strbuf *out)
{
    if (strcmp(key->text, "space") != 0 || node->kind != YAML_MAP || node->len == 0) {
        put_key(key, out);
        spec_print_flow(node, out);
        strbuf_addc(out, '\n');
        return;
    }
    strbuf_adds(out, "space:\n");
    for (size_t i = 0; i < node->len; i++) {
        strbuf_adds(out, "  ");
        put_key(node->keys[i], out);
        spec_print_flow(node->items[i], out);
        strbuf_addc(out, '\n');
    }
}

void spec_print_sections(const struct yaml_node *root, struct strbuf *out)
{
    for (size_t i = 0; i < root->len; i++) {
        put_section(root->keys[i], root->items[i], out);
    }
}

/* ---- one entry changed ---- */

/* A map with other entries; keys and values are shared with the parsed trees. */
struct shell {
    struct yaml_node map;
    struct yaml_node key; /* of the changed entry */
};

/* The index of a key in a map or of a number in a list; node->len if there is none. */
static size_t find_entry(const struct yaml_node *node, const char *name)
{
    uint64_t index = 0;
    if (node->kind != YAML_SEQ) {
        return yaml_find(node, name);
    }
    return num_parse_u64(str_from(name), &index) == ERR_OK && index < node->len
               ? (size_t)index
               : node->len;
}

/* As `from`, with `name` set to value, or without it when value is NULL. */
static void shell_make(struct shell *shell,
                       const struct yaml_node *from,
                       char *name,
                       struct yaml_node *value)
{
    size_t at = find_entry(from, name);
    bool has_keys = from->kind == YAML_MAP;
    shell->key = (struct yaml_node){ .kind = YAML_SCALAR,
                                     .text = name,
                                     .text_len = strlen(name) };
    shell->map = (struct yaml_node){ .kind = from->kind };
    shell->map.keys = mem_alloc_array(from->len + 1, sizeof(void *));
    shell->map.items = mem_alloc_array(from->len + 1, sizeof(void *));
    for (size_t i = 0; i <= from->len; i++) {
        struct yaml_node *item = i == at         ? value
                                 : i < from->len ? from->items[i]
                                                 : NULL;
        if (item != NULL) {
            shell->map.keys[shell->map.len] =
                has_keys && i < from->len ? from->keys[i] : &shell->key;
            shell->map.items[shell->map.len++] = item;
        }
    }
}

static void shell_fini(struct shell *shell)
{
    mem_free(shell->map.keys);
    mem_free(shell->map.items);
}

struct change {
    const char *source;
    const char *key;                               /* as given */
    char *segments[SEGMENTS_MAX];                  /* into `words` */
    char *words;                                   /* owned */
    const struct yaml_node *parents[SEGMENTS_MAX]; /* the map or list of each segment */
    size_t len;
    struct yaml_node *root, *value;    /* owned; value NULL: remove */
    struct yaml_node choices;          /* `value` as a list */
    struct shell conditional;          /* `choices` with the parameter's `when` */
    struct shell shells[SEGMENTS_MAX]; /* the first is the whole file */
};

static void change_fini(struct change *change)
{
    for (size_t i = 0; i < SEGMENTS_MAX; i++) {
        shell_fini(&change->shells[i]);
    }
    shell_fini(&change->conditional);
    yaml_free(change->root);
    yaml_free(change->value);
    mem_free(change->words);
}

/* In `space.lr.scale`, the dot before `scale`. NULL: the name is that of a parameter.
 * A map is always the definition of a parameter, so every name can be written. */
static char *param_key_dot(const struct change *change, char *name)
{
    static const char *const keys[] = { "float",  "int",      "choice",  "scale",
                                        "step",   "grid",     "ordered", "when",
                                        "guess",  "fidelity", "value",   "normal",
                                        "weights" };
    char *dot = strrchr(name, '.');
    if (dot == NULL || !text_is_one_of(dot + 1, keys, ARRAY_LEN(keys))
        || (change->value != NULL && change->value->kind == YAML_MAP)) {
        return NULL;
    }
    AUTO_FREE char *head = mem_strndup(name, (size_t)(dot - name));
    const struct yaml_node *param = yaml_get(change->parents[1], head);
    return param != NULL && param->kind == YAML_MAP ? dot : NULL;
}

/* The dot that ends the next segment of `rest`; NULL: all of it is one segment. */
static char *segment_end(const struct change *change, char *rest)
{
    const char *section = change->len == 1 ? change->segments[0] : "";
    if (yaml_get(change->parents[change->len], rest) != NULL
        || strcmp(section, "tags") == 0) {
        return NULL;
    }
    return strcmp(section, "space") == 0 ? param_key_dot(change, rest)
                                         : strchr(rest, '.');
}

/* Splits the key while following it through the file. */
static enum err_code split_key(struct change *change, struct err *err)
{
    static const struct yaml_node none = { .kind = YAML_MAP };
    const struct yaml_node *node = change->root;
    change->words = mem_strdup(change->key);
    for (char *rest = change->words; rest != NULL;) {
        if (rest[0] == '\0' || rest[0] == '.' || change->len == SEGMENTS_MAX) {
            return err_set(
                err, ERR_INVALID,
                "'%s' is not a valid key; expected a dotted path such as budget.trials",
                change->key);
        }
        bool is_on = false;
        if (yaml_as_bool(node, &is_on) == ERR_OK && is_on) {
            node = &none; /* `true` stands for a section with its defaults */
        }
        change->parents[change->len] = node;
        char *dot = segment_end(change, rest);
        if (dot != NULL) {
            *dot = '\0';
        }
        size_t at = node->kind != YAML_SCALAR ? find_entry(node, rest) : node->len;
        if (node->kind != YAML_MAP && at == node->len) {
            return err_set(err, ERR_INVALID,
                           "'%s' cannot be set: '%s' is not a map in the file; set all "
                           "of it%s",
                           change->key, change->segments[change->len - 1],
                           node->kind == YAML_SEQ && node->len > 0
                               ? ", or an existing item by its number, counted from 0"
                               : "");
        }
        node = at < node->len ? node->items[at] : &none;
        change->segments[change->len++] = rest;
        rest = dot != NULL ? dot + 1 : NULL;
    }
    return change->value == NULL && node == &none
               ? err_set(err, ERR_INVALID, "'%s' is not in the file", change->key)
               : ERR_OK;
}

/* A single value for an existing parameter, which becomes its only choice. */
static bool fixes_param(const struct change *change)
{
    return change->len == 2 && strcmp(change->segments[0], "space") == 0
           && change->value != NULL && change->value->kind == YAML_SCALAR
           && yaml_get(change->parents[1], change->segments[1]) != NULL;
}

/* The definition of a fixed parameter, which keeps its condition. */
static struct yaml_node *fixed_param(struct change *change)
{
    static char choice[] = "choice";
    const struct yaml_node *was = yaml_get(change->parents[1], change->segments[1]);
    change->choices =
        (struct yaml_node){ .kind = YAML_SEQ, .items = &change->value, .len = 1 };
    if (yaml_get(was, "when") == NULL) {
        return &change->choices;
    }
    size_t at = yaml_find(was, "when");
    const struct yaml_node when = {
        .kind = YAML_MAP, .keys = &was->keys[at], .items = &was->items[at], .len = 1
    };
    shell_make(&change->conditional, &when, choice, &change->choices);
    return &change->conditional.map;
}

/* New maps and lists from the inmost to the whole file. One that loses its last entry
 * goes too. */
static void make_shells(struct change *change)
{
    struct yaml_node *value = fixes_param(change) ? fixed_param(change) : change->value;
    for (size_t i = change->len; i > 0; i--) {
        shell_make(&change->shells[i - 1], change->parents[i - 1],
                   change->segments[i - 1], value);
        struct yaml_node *map = &change->shells[i - 1].map;
        value = map->len > 0 ? map : NULL;
    }
}

/* ---- writing it back ---- */

/* Byte offset of the line (from 1), or the end. */
static size_t line_start(struct str text, uint32_t line)
{
    size_t at = 0;
    for (uint32_t i = 1; i < line && at < text.len; i++) {
        const char *end = memchr(text.ptr + at, '\n', text.len - at);
        at = end != NULL ? (size_t)(end - text.ptr) + 1 : text.len;
    }
    return at;
}

/* Blank lines and comments before `end` belong to what comes there. */
static size_t section_end(struct str text, size_t start, size_t end)
{
    for (;;) {
        size_t at = end;
        while (at > start && (at == end || text.ptr[at - 1] != '\n')) {
            at--;
        }
        bool aside =
            at > start && at < end && (text.ptr[at] == '#' || text.ptr[at] == '\n');
        if (!aside) {
            return end;
        }
        end = at;
    }
}

/* The text with the section replaced; it may be wrong where the file is unusual. */
static void splice(const struct change *change, struct str text, struct strbuf *out)
{
    const struct yaml_node *root = change->root;
    const struct yaml_node *now = &change->shells[0].map;
    size_t at = yaml_find(root, change->segments[0]);
    size_t place = yaml_find(now, change->segments[0]);
    size_t start = text.len;
    size_t end = text.len;
    if (at < root->len) {
        start = line_start(text, root->keys[at]->line);
        end =
            at + 1 < root->len ? line_start(text, root->keys[at + 1]->line) : text.len;
        end = section_end(text, start, end);
    }
    strbuf_add(out, text.ptr, start);
    if (start > 0 && text.ptr[start - 1] != '\n') {
        strbuf_addc(out, '\n');
    }
    if (place < now->len) {
        put_section(now->keys[place], now->items[place], out);
    }
    strbuf_add(out, text.ptr + end, text.len - end);
}

static bool says(const char *text, const struct yaml_node *root)
{
    struct yaml_node *AUTO_YAML parsed = NULL;
    return yaml_parse(text, strlen(text), "", &parsed, NULL) == ERR_OK
           && yaml_equal(parsed, root);
}

static void write_back(const struct change *change, struct str text, struct strbuf *out)
{
    const struct yaml_node *now = &change->shells[0].map;
    struct strbuf AUTO_STRBUF spliced = STRBUF_INIT(YAML_BYTES_MAX);
    splice(change, text, &spliced);
    if (!spliced.toobig && says(strbuf_cstr(&spliced), now)) {
        strbuf_adds(out, strbuf_cstr(&spliced));
        return;
    }
    spec_print_sections(now, out);
}

enum err_code spec_text_set(const char *text,
                            const char *source,
                            const char *key,
                            const char *value,
                            struct strbuf *out,
                            struct err *err)
{
    struct change change = { .source = source, .key = key };
    enum err_code code = yaml_parse(text, strlen(text), source, &change.root, err);
    if (code == ERR_OK && change.root->kind != YAML_MAP) {
        code = err_set(err, ERR_INVALID, "%s: not a map of keys", source);
    }
    if (code == ERR_OK && value != NULL) {
        code = yaml_parse(value, strlen(value), key, &change.value, err);
    }
    if (code == ERR_OK) {
        code = split_key(&change, err);
    }
    if (code == ERR_OK) {
        make_shells(&change);
        write_back(&change, str_from(text), out);
    }
    change_fini(&change);
    return code;
}

enum err_code
spec_text_replace(char **text, const char *key, const char *value, struct err *err)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code = spec_text_set(*text, "sweep.yaml", key, value, &out, err);
    if (code == ERR_OK && out.toobig) {
        code = err_set(err, ERR_TOOBIG, "the sweep file would be too large");
    }
    if (code == ERR_OK) {
        mem_free(*text);
        *text = strbuf_take(&out);
    }
    return code;
}

void spec_print_key(const char *name, struct strbuf *out)
{
    strbuf_adds(out, str_ends(strbuf_str(out), STR_LIT("{")) ? "" : ", ");
    json_emit_str(str_from(name), out);
    strbuf_adds(out, ": ");
}
