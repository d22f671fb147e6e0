/* SPDX-License-Identifier: Apache-2.0 */
/* document_json.c – builds a document from JSON. libyaml cannot: JSON files have tabs,
 * surrogate pairs and often comments. Words such as NaN are not checked, since the
 * program that reads the file decides which it accepts. */
#include "base/document.h"

#include "base/ascii.h"
#include "base/base.h"
#include "base/json.h"

struct scanner {
    struct document *doc;
    uint32_t at;
    uint32_t line;
};

static char peek(const struct scanner *s)
{
    return str_at(s->doc->text, s->at);
}

static void advance(struct scanner *s, size_t n)
{
    for (; n > 0 && s->at < s->doc->text.len; n--) {
        s->line += s->doc->text.ptr[s->at++] == '\n';
    }
}

static void skip_space(struct scanner *s)
{
    for (;;) {
        struct str rest = str_sub(s->doc->text, s->at, SIZE_MAX);
        if (ascii_is_space(peek(s))) {
            advance(s, 1);
        } else if (str_starts(rest, STR_LIT("//")) || peek(s) == '#') {
            while (s->at < s->doc->text.len && peek(s) != '\n' && peek(s) != '\r') {
                s->at++;
            }
        } else if (str_starts(rest, STR_LIT("/*"))) {
            advance(s, str_find(str_sub(rest, 2, SIZE_MAX), STR_LIT("*/")) + 4);
        } else {
            return;
        }
    }
}

static bool skip_string(struct scanner *s)
{
    char quote = peek(s);
    advance(s, 1);
    while (s->at < s->doc->text.len && peek(s) != quote && peek(s) != '\n') {
        advance(s, peek(s) == '\\' ? 2 : 1);
    }
    bool closed = peek(s) == quote;
    advance(s, closed ? 1 : 0);
    return closed;
}

static void set_text(struct doc_node *node, struct str source)
{
    AUTO_JSON json_t *decoded = NULL;
    struct str text = node->plain ? source : str_sub(source, 1, source.len - 2);
    if (!node->plain && str_chr(text, '\\') < text.len
        && json_parse(source.ptr, source.len, &decoded, NULL) == ERR_OK) {
        text = str_from(json_string_value(decoded));
    }
    node->text = mem_alloc(text.len + 1);
    node->text_len = text.len;
    memcpy(node->text, text.ptr, text.len);
}

/* These return what was expected, or NULL. */

static const char *read_node(struct scanner *s, bool is_key)
{
    char c = peek(s);
    struct doc_node node = { .start = s->at, .body = s->at, .line = s->line };
    if ((c == '{' || c == '[') && !is_key) {
        node.kind = c == '{' ? DOC_MAP : DOC_LIST;
        node.flow = true;
        advance(s, 1);
    } else if (c == '"' || c == '\'') {
        if (!skip_string(s)) {
            return "a closing quote";
        }
    } else {
        node.plain = true;
        while (ascii_is_word(peek(s)) || (peek(s) != '\0' && strchr("+-.$", peek(s)))) {
            s->at++;
        }
    }
    node.end = s->at;
    if (node.end == node.start) {
        return is_key ? "a key" : "a value";
    }
    if (node.kind == DOC_SCALAR) {
        set_text(&node, str_sub(s->doc->text, node.start, node.end - node.start));
    }
    return document_add(s->doc, node) ? NULL : "fewer nesting levels or values";
}

/* The next item of the open collection, or its end. */
static const char *read_item(struct scanner *s)
{
    const struct doc_node *open = &s->doc->nodes.ptr[s->doc->open];
    bool is_map = open->kind == DOC_MAP;
    bool separated = open->len == 0;
    skip_space(s);
    if (!separated && peek(s) == ',') {
        separated = true;
        advance(s, 1);
        skip_space(s);
    }
    if (peek(s) == (is_map ? '}' : ']')) {
        advance(s, 1);
        document_close(s->doc, s->at);
        return NULL;
    }
    if (!separated) {
        return is_map ? "',' or '}'" : "',' or ']'";
    }
    const char *expected = read_node(s, is_map);
    if (expected != NULL || !is_map) {
        return expected;
    }
    skip_space(s);
    if (peek(s) != ':') {
        return "':'";
    }
    advance(s, 1);
    skip_space(s);
    return read_node(s, false);
}

enum err_code document_parse_json(struct str text,
                                  const char *source,
                                  struct document *doc,
                                  struct err *err)
{
    struct scanner s = { .doc = doc, .line = 1 };
    *doc = (struct document){ .text = text };
    skip_space(&s);
    const char *expected = read_node(&s, false);
    while (expected == NULL && doc->depth > 0) {
        expected = read_item(&s);
    }
    if (expected == NULL) {
        skip_space(&s);
        expected = s.at < text.len ? "the end of the file" : NULL;
    }
    return expected == NULL
               ? ERR_OK
               : err_set(err, ERR_INVALID, "%s:%u: invalid JSON: expected %s", source,
                         s.line, expected);
}
