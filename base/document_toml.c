/* SPDX-License-Identifier: Apache-2.0 */
/* document_toml.c – builds a document from TOML.
 *
 * The parts of a TOML table may be anywhere in the file, but the nodes of a document
 * are in the order of the text. So the root has every key under its full dotted name,
 * in which a number selects from an array of tables, and every header is an empty map.
 * As for JSON, words such as dates are left for the program to check. */
#include "base/document.h"

#include <stdlib.h>

#include "base/ascii.h"
#include "base/base.h"
#include "base/json.h"
#include "base/json_reader.h"

/* Each key repeats the name of its table. */
#define NAME_MAX_BYTES 1024
#define TOO_MANY       "fewer nesting levels or values"

struct scanner {
    struct document *doc;
    uint32_t at;
    uint32_t line;
    struct strbuf table; /* the name in the last header */
    json_t *lengths;     /* of the arrays of tables, by name */
};

static char peek(const struct scanner *s)
{
    return str_at(s->doc->text, s->at);
}

static struct str rest_of(const struct scanner *s)
{
    return str_sub(s->doc->text, s->at, SIZE_MAX);
}

static void advance(struct scanner *s, size_t n)
{
    for (; n > 0 && s->at < s->doc->text.len; n--) {
        s->line += s->doc->text.ptr[s->at++] == '\n';
    }
}

static bool accept_text(struct scanner *s, const char *text)
{
    bool found = str_starts(rest_of(s), str_from(text));
    advance(s, found ? strlen(text) : 0);
    return found;
}

static void skip_blanks(struct scanner *s)
{
    while (peek(s) == ' ' || peek(s) == '\t') {
        s->at++;
    }
}

/* Also skips comments and line breaks. */
static void skip_space(struct scanner *s)
{
    advance(s, document_skip_space(s->doc->text, s->at) - s->at);
}

/* ---- strings and keys ---- */

static void add_code_point(struct str digits, struct strbuf *out)
{
    AUTO_FREE char *text = mem_strndup(digits.ptr, digits.len);
    strbuf_add_code_point(out, (uint32_t)strtoul(text, NULL, 16));
}

/* Reads what follows a backslash. */
static void read_escape(struct scanner *s, struct strbuf *out)
{
    static const struct str letters = { "btnfre", 6 };
    char c = peek(s);
    size_t digits = c == 'x' ? 2 : c == 'u' ? 4 : c == 'U' ? 8 : 0;
    if (ascii_is_space(c)) { /* it joins lines */
        while (ascii_is_space(peek(s))) {
            advance(s, 1);
        }
        return;
    }
    if (digits > 0) {
        add_code_point(str_sub(rest_of(s), 1, digits), out);
    } else if (str_chr(letters, c) < letters.len) {
        strbuf_addc(out, "\b\t\n\f\r\x1b"[str_chr(letters, c)]);
    } else {
        strbuf_addc(out, c);
    }
    advance(s, 1 + digits);
}

/* Returns whether the string is closed. */
static bool read_string(struct scanner *s, struct strbuf *out)
{
    bool has_escapes = peek(s) == '"';
    const char *triple = has_escapes ? "\"\"\"" : "'''";
    bool is_long = accept_text(s, triple);
    const char *quote = is_long ? triple : triple + 2;
    if (!is_long) {
        advance(s, 1);
    } else if (!accept_text(s, "\n")) {
        (void)accept_text(s, "\r\n");
    }
    while (s->at < s->doc->text.len && (is_long || peek(s) != '\n')) {
        /* Quotes just before the closing three belong to the string. */
        if (!(is_long && str_at(rest_of(s), 3) == *quote) && accept_text(s, quote)) {
            return true;
        }
        char c = peek(s);
        advance(s, 1);
        if (c == '\\' && has_escapes) {
            read_escape(s, out);
        } else if (c != '\r') {
            strbuf_addc(out, c);
        }
    }
    return false;
}

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* Appends one part of a dotted key. */
static bool read_key_part(struct scanner *s, struct strbuf *name)
{
    skip_blanks(s);
    uint32_t start = s->at;
    bool is_quoted = is_quote(peek(s));
    if (is_quoted && !read_string(s, name)) {
        return false;
    }
    for (; !is_quoted && (ascii_is_word(peek(s)) || peek(s) == '-'); s->at++) {
        strbuf_addc(name, peek(s));
    }
    bool found = s->at > start;
    skip_blanks(s);
    return found && !name->toobig;
}

/* In a header, the name of an array of tables stands for its last table. */
static bool read_key(struct scanner *s, bool is_header, struct strbuf *name)
{
    while (read_key_part(s, name)) {
        if (!accept_text(s, ".")) {
            return true;
        }
        long long tables = is_header ? json_int(s->lengths, strbuf_cstr(name)) : 0;
        if (tables > 0) {
            strbuf_addf(name, ".%lld", tables - 1);
        }
        strbuf_addc(name, '.');
    }
    return false;
}

/* ---- nodes ---- */

static struct doc_node node_here(const struct scanner *s)
{
    return (struct doc_node){ .start = s->at, .body = s->at, .line = s->line };
}

static bool add_scalar(struct scanner *s, struct doc_node node, struct str text)
{
    node.text = mem_alloc(text.len + 1);
    node.text_len = text.len;
    if (text.len > 0) {
        memcpy(node.text, text.ptr, text.len);
    }
    return document_add(s->doc, node);
}

/* A number, a boolean or a date, which may contain a space. */
static bool read_word(struct scanner *s, struct strbuf *out)
{
    for (char c = peek(s); ascii_is_word(c) || (c != '\0' && strchr("+-.:", c) != NULL)
                           || (c == ' ' && str_contains(strbuf_str(out), "-")
                               && ascii_is_digit(str_at(rest_of(s), 1)));
         c = peek(s)) {
        if (c != '_') {
            strbuf_addc(out, c);
        }
        s->at++;
    }
    struct str word = strbuf_str(out);
    static const char *const words[] = { "true", "false", "inf", "nan" };
    return word.len > 0
           && (!ascii_is_letter(word.ptr[0])
               || str_is_one_of(word, words, ARRAY_LEN(words)));
}

/* These return what was expected, or NULL. */

static const char *read_value(struct scanner *s)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    struct doc_node node = node_here(s);
    if (peek(s) == '{' || peek(s) == '[') {
        node.kind = peek(s) == '{' ? DOC_MAP : DOC_LIST;
        node.flow = true;
        advance(s, 1);
        return document_add(s->doc, node) ? NULL : TOO_MANY;
    }
    node.plain = !is_quote(peek(s));
    if (node.plain ? !read_word(s, &text) : !read_string(s, &text)) {
        return node.plain ? "a value; strings need quotes" : "a closing quote";
    }
    node.end = s->at;
    return add_scalar(s, node, strbuf_str(&text)) ? NULL : TOO_MANY;
}

static const char *read_entry(struct scanner *s, struct str table)
{
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(NAME_MAX_BYTES);
    struct doc_node key = node_here(s);
    if (table.len > 0) {
        strbuf_add_str(&name, table);
        strbuf_addc(&name, '.');
    }
    if (!read_key(s, false, &name)) {
        return name.toobig ? "a shorter key" : "a key";
    }
    key.end = s->at;
    if (!accept_text(s, "=")) {
        return "'='";
    }
    skip_blanks(s);
    return add_scalar(s, key, strbuf_str(&name)) ? read_value(s) : TOO_MANY;
}

/* The next item of the open array or inline table, or its end. */
static const char *read_item(struct scanner *s)
{
    const struct doc_node *open = &s->doc->nodes.ptr[s->doc->open];
    bool is_map = open->kind == DOC_MAP;
    skip_space(s);
    bool separated = open->len == 0 || accept_text(s, ",");
    skip_space(s);
    if (accept_text(s, is_map ? "}" : "]")) {
        document_close(s->doc, s->at);
        return NULL;
    }
    if (!separated) {
        return is_map ? "',' or '}'" : "',' or ']'";
    }
    return is_map ? read_entry(s, STR_LIT("")) : read_value(s);
}

static const char *read_header(struct scanner *s)
{
    struct doc_node node = node_here(s);
    advance(s, 1);
    bool is_array = accept_text(s, "[");
    strbuf_reset(&s->table);
    if (!read_key(s, true, &s->table) || !accept_text(s, is_array ? "]]" : "]")) {
        return is_array ? "a name and ']]'" : "a name and ']'";
    }
    if (is_array) {
        long long index = json_int(s->lengths, strbuf_cstr(&s->table));
        json_put_i64(s->lengths, strbuf_cstr(&s->table), index + 1);
        strbuf_addf(&s->table, ".%lld", index);
    }
    node.end = s->at;
    bool added = add_scalar(s, node, strbuf_str(&s->table));
    node.kind = DOC_MAP;
    if (!added || !document_add(s->doc, node)) {
        return TOO_MANY;
    }
    document_close(s->doc, s->at);
    return NULL;
}

static const char *read_line(struct scanner *s)
{
    const char *expected =
        peek(s) == '[' ? read_header(s) : read_entry(s, strbuf_str(&s->table));
    while (expected == NULL && s->doc->depth > 1) {
        expected = read_item(s);
    }
    skip_blanks(s);
    return expected != NULL || strchr("#\r\n", peek(s)) != NULL ? expected
                                                                : "the end of the line";
}

enum err_code document_parse_toml(struct str text,
                                  const char *source,
                                  struct document *doc,
                                  struct err *err)
{
    struct scanner s = { .doc = doc,
                         .line = 1,
                         .table = STRBUF_INIT(NAME_MAX_BYTES),
                         .lengths = json_object() };
    *doc = (struct document){ .text = text };
    const char *expected =
        document_add(doc, (struct doc_node){ .kind = DOC_MAP, .line = 1 }) ? NULL
                                                                           : TOO_MANY;
    while (expected == NULL && document_skip_space(text, s.at) < text.len) {
        skip_space(&s);
        expected = read_line(&s);
    }
    strbuf_fini(&s.table);
    json_decref(s.lengths);
    if (expected != NULL) {
        return err_set(err, ERR_INVALID, "%s:%u: invalid TOML: expected %s", source,
                       s.line, expected);
    }
    document_close(doc, (uint32_t)text.len);
    return ERR_OK;
}
