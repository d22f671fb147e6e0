/* SPDX-License-Identifier: Apache-2.0 */
/* json_view.c – a JSON scanner that allocates nothing. */
#include "base/json_view.h"

#include "base/ascii.h"
#include "base/base.h"

static_assert(JSON_DEPTH_MAX <= 64, "a bit for each level");

struct scanner {
    struct str text;
    size_t at;
    uint64_t objects; /* the innermost level is the lowest bit; set: an object */
    size_t depth;
};

/* ---- parts of the grammar: NULL, or what is wrong at `at` ---- */

static char char_at(const struct scanner *s, size_t at)
{
    return (char)(at < s->text.len ? s->text.ptr[at] : '\0');
}

static void skip_space(struct scanner *s)
{
    while (ascii_is_space(char_at(s, s->at))) {
        s->at++;
    }
}

/* Four digits; -1: there are none. */
static int32_t hex_unit(struct str text, size_t at)
{
    int32_t unit = 0;
    for (size_t i = at; i < at + 4; i++) {
        int digit = i < text.len ? ascii_hex_value(text.ptr[i]) : -1;
        if (digit < 0) {
            return -1;
        }
        unit = unit * 16 + digit;
    }
    return unit;
}

/* The character of `\u….` at `at`, or of a pair of them; -1: none. */
static int32_t escaped_char(struct str text, size_t at, size_t *len_out)
{
    int32_t unit = hex_unit(text, at + 2);
    *len_out = 6;
    if (unit < 0xD800 || unit > 0xDFFF) {
        return unit;
    }
    int32_t low = -1;
    if (str_starts(str_sub(text, at + 6, 2), STR_LIT("\\u"))) {
        low = hex_unit(text, at + 8);
    }
    *len_out = 12;
    return unit < 0xDC00 && low >= 0xDC00 && low <= 0xDFFF
               ? 0x10000 + (unit - 0xD800) * 0x400 + (low - 0xDC00)
               : -1;
}

static const char *read_escape(struct scanner *s)
{
    char c = char_at(s, s->at + 1);
    size_t len = 2;
    if (c == 'u' ? escaped_char(s->text, s->at, &len) < 0
                 : c == '\0' || strchr("\"\\/bfnrt", c) == NULL) {
        return "invalid escape sequence";
    }
    s->at += len;
    return NULL;
}

static const char *read_string(struct scanner *s)
{
    s->at++;
    while (s->at < s->text.len) {
        unsigned char c = (unsigned char)s->text.ptr[s->at];
        if (c == '"') {
            s->at++;
            return NULL;
        }
        if (c == '\\') {
            const char *problem = read_escape(s);
            if (problem != NULL) {
                return problem;
            }
        } else if (c < 0x20) {
            return "a control character in a string";
        } else if (c < 0x80) {
            s->at++;
        } else {
            size_t len = str_utf8_len(str_sub(s->text, s->at, 4));
            if (len == 0) {
                return "not UTF-8";
            }
            s->at += len;
        }
    }
    return "unterminated string";
}

static bool read_digits(struct scanner *s)
{
    size_t begin = s->at;
    while (ascii_is_digit(char_at(s, s->at))) {
        s->at++;
    }
    return s->at > begin;
}

static bool read_number(struct scanner *s)
{
    s->at += char_at(s, s->at) == '-' ? 1u : 0u;
    if (char_at(s, s->at) == '0') {
        s->at++;
    } else if (!read_digits(s)) {
        return false;
    }
    if (char_at(s, s->at) == '.') {
        s->at++;
        if (!read_digits(s)) {
            return false;
        }
    }
    char c = char_at(s, s->at);
    if (c == 'e' || c == 'E') {
        s->at++;
        c = char_at(s, s->at);
        s->at += c == '+' || c == '-' ? 1u : 0u;
        return read_digits(s);
    }
    return true;
}

static const char *read_word(struct scanner *s)
{
    static const char *const words[] = { "null", "true",     "false",
                                         "NaN",  "Infinity", "-Infinity" };
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        struct str word = str_from(words[i]);
        if (str_starts(str_sub(s->text, s->at, word.len), word)) {
            s->at += word.len;
            return NULL;
        }
    }
    return s->at < s->text.len ? "invalid JSON value" : "unexpected end of input";
}

static const char *read_scalar(struct scanner *s)
{
    char c = char_at(s, s->at);
    if (c == '"') {
        return read_string(s);
    }
    if (ascii_is_digit(c) || (c == '-' && char_at(s, s->at + 1) != 'I')) {
        return read_number(s) ? NULL : "invalid JSON number";
    }
    return read_word(s);
}

/* ---- nesting ---- */

static const char *read_key(struct scanner *s)
{
    skip_space(s);
    const char *problem = char_at(s, s->at) == '"' ? read_string(s) : "expected a key";
    if (problem != NULL) {
        return problem;
    }
    skip_space(s);
    if (char_at(s, s->at) != ':') {
        return "expected ':'";
    }
    s->at++;
    return NULL;
}

/* Opens a collection. *open_out: its first value comes next. */
static const char *open_level(struct scanner *s, bool *open_out)
{
    bool object = char_at(s, s->at) == '{';
    if (s->depth == JSON_DEPTH_MAX) {
        return "nested too deeply";
    }
    s->at++;
    skip_space(s);
    *open_out = char_at(s, s->at) != (object ? '}' : ']');
    if (!*open_out) {
        s->at++;
        return NULL;
    }
    s->depth++;
    s->objects = s->objects << 1 | (object ? 1u : 0u);
    return object ? read_key(s) : NULL;
}

/* Behind a value: closes what ends there, up to the next one. */
static const char *close_levels(struct scanner *s)
{
    while (s->depth > 0) {
        bool object = (s->objects & 1u) != 0;
        skip_space(s);
        char c = char_at(s, s->at);
        if (c == ',') {
            s->at++;
            return object ? read_key(s) : NULL;
        }
        if (c != (object ? '}' : ']')) {
            return object ? "expected ',' or '}'" : "expected ',' or ']'";
        }
        s->at++;
        s->depth--;
        s->objects >>= 1;
    }
    return NULL;
}

static const char *read_all(struct scanner *s)
{
    const char *problem = NULL;
    do {
        bool open = false;
        skip_space(s);
        char c = char_at(s, s->at);
        problem = c == '{' || c == '[' ? open_level(s, &open) : read_scalar(s);
        if (problem == NULL && !open) {
            problem = close_levels(s);
        }
    } while (problem == NULL && s->depth > 0);
    return problem;
}

enum err_code json_view_check(struct str text, struct str *value_out, struct err *err)
{
    struct scanner s = { .text = text };
    skip_space(&s);
    size_t begin = s.at;
    const char *problem = read_all(&s);
    size_t end = s.at;
    if (problem == NULL) {
        skip_space(&s);
        problem = s.at < text.len ? "unexpected text after the value" : NULL;
    }
    if (problem == NULL) {
        *value_out = str_sub(text, begin, end - begin);
        return ERR_OK;
    }
    size_t line = 1;
    size_t line_at = 0;
    for (size_t i = 0; i < s.at && i < text.len; i++) {
        if (text.ptr[i] == '\n') {
            line++;
            line_at = i + 1;
        }
    }
    return err_set(err, ERR_INVALID, "line %zu column %zu: %s", line,
                   str_chars(str_sub(text, line_at, s.at - line_at)) + 1, problem);
}

/* ---- values of a text that is right ---- */

enum json_view_kind json_view_kind(struct str value)
{
    ASSERT(value.len > 0);
    switch (value.ptr[0]) {
    case '{':
        return JSON_VIEW_OBJECT;
    case '[':
        return JSON_VIEW_ARRAY;
    case '"':
        return JSON_VIEW_STRING;
    case 't':
    case 'f':
        return JSON_VIEW_BOOL;
    case 'n':
        return JSON_VIEW_NULL;
    case 'N':
        return JSON_VIEW_NAN;
    case 'I':
        return JSON_VIEW_INFINITY;
    case '-':
        return value.len > 1 && value.ptr[1] == 'I' ? JSON_VIEW_INFINITY
                                                    : JSON_VIEW_NUMBER;
    default:
        return JSON_VIEW_NUMBER;
    }
}

/* Behind the string that begins at `at`. */
static size_t string_end(struct str text, size_t at)
{
    for (at++; at < text.len; at++) {
        if (text.ptr[at] == '"') {
            return at + 1;
        }
        at += text.ptr[at] == '\\' ? 1u : 0u;
    }
    return text.len;
}

size_t json_view_collection_len(struct str text)
{
    char open = text.ptr[0];
    char close = open == '{' ? '}' : ']';
    size_t depth = 0;
    for (size_t at = 0; at < text.len;) {
        char c = text.ptr[at];
        at = c == '"' ? string_end(text, at) : at + 1;
        depth += c == open ? 1u : 0u;
        if (c == close && --depth == 0) {
            return at;
        }
    }
    return 0;
}

/* The offset after the value that starts at `at`. */
static size_t value_end(struct str text, size_t at)
{
    char c = (char)(at < text.len ? text.ptr[at] : '\0');
    if (c == '"') {
        return string_end(text, at);
    }
    if (c == '[' || c == '{') {
        size_t len = json_view_collection_len(str_sub(text, at, text.len));
        return len > 0 ? at + len : text.len;
    }
    for (; at < text.len; at++) {
        c = text.ptr[at];
        if (c == ',' || c == ']' || c == '}' || ascii_is_space(c)) {
            break;
        }
    }
    return at;
}

struct json_items json_items(struct str collection)
{
    ASSERT(collection.len >= 2);
    return (struct json_items){ .text = collection,
                                .at = 1,
                                .keyed = collection.ptr[0] == '{' };
}

/* Past space and the sign between two parts. */
static void skip_between(struct json_items *items)
{
    while (items->at < items->text.len
           && (ascii_is_space(items->text.ptr[items->at])
               || items->text.ptr[items->at] == ','
               || items->text.ptr[items->at] == ':')) {
        items->at++;
    }
}

bool json_items_next(struct json_items *items,
                     struct str *key_out,
                     struct str *value_out)
{
    skip_between(items);
    if (items->at + 1 >= items->text.len) {
        return false; /* the last character closes the collection */
    }
    if (items->keyed) {
        size_t end = string_end(items->text, items->at);
        if (key_out != NULL) {
            *key_out = str_sub(items->text, items->at, end - items->at);
        }
        items->at = end;
        skip_between(items);
    }
    size_t end = value_end(items->text, items->at);
    *value_out = str_sub(items->text, items->at, end - items->at);
    items->at = end;
    return true;
}

/* ---- strings ---- */

struct str json_view_string(struct str value, struct strbuf *room)
{
    static const char signs[] = "bfnrt";
    static const char meant[] = "\b\f\n\r\t";
    struct str text = str_sub(value, 1, value.len - 2);
    size_t at = str_chr(text, '\\');
    if (at == text.len) {
        return text;
    }
    strbuf_reset(room);
    while (text.len > 0) {
        strbuf_add(room, text.ptr, at);
        size_t len = 2;
        if (at + 1 < text.len && text.ptr[at + 1] == 'u') {
            strbuf_add_code_point(room, (uint32_t)escaped_char(text, at, &len));
        } else if (at + 1 < text.len) {
            char c = text.ptr[at + 1];
            const char *sign = strchr(signs, c);
            strbuf_addc(room, (char)(sign != NULL ? meant[sign - signs] : c));
        }
        text = str_sub(text, at + len, text.len);
        at = str_chr(text, '\\');
    }
    return strbuf_str(room);
}

/* ---- copies ---- */

/* Bytes of a word that is no JSON and begins at `at`; 0: there is none. */
static size_t odd_word(struct str text, size_t at, bool *infinite_out)
{
    struct str rest = str_sub(text, at, sizeof "-Infinity" - 1);
    *infinite_out = true;
    if (str_starts(rest, STR_LIT("-Infinity"))) {
        return sizeof "-Infinity" - 1;
    }
    if (str_starts(rest, STR_LIT("Infinity"))) {
        return sizeof "Infinity" - 1;
    }
    *infinite_out = false;
    return str_starts(rest, STR_LIT("NaN")) ? sizeof "NaN" - 1 : 0;
}

static void
add_odd_word(char first, bool infinite, struct str infinity, struct strbuf *out)
{
    if (!infinite) {
        strbuf_adds(out, "null");
        return;
    }
    if (first == '-' && infinity.len > 0 && ascii_is_digit(infinity.ptr[0])) {
        strbuf_addc(out, '-');
    }
    strbuf_add_str(out, infinity);
}

void json_view_copy(struct str value, struct str infinity, struct strbuf *out)
{
    size_t copied = 0;
    for (size_t at = 0; at < value.len;) {
        char c = value.ptr[at];
        bool infinite = false;
        size_t odd = 0;
        if (c == '"') {
            at = string_end(value, at);
            continue;
        }
        if (c == 'N' || c == 'I' || c == '-') {
            odd = odd_word(value, at, &infinite);
        }
        if (odd == 0 && !ascii_is_space(c)) {
            at++;
            continue;
        }
        strbuf_add(out, value.ptr + copied, at - copied);
        if (odd > 0) {
            add_odd_word(c, infinite, infinity, out);
        }
        at += odd > 0 ? odd : 1;
        copied = at;
    }
    if (copied < value.len) {
        strbuf_add(out, value.ptr + copied, value.len - copied);
    }
}
