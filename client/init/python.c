/* SPDX-License-Identifier: Apache-2.0 */
/* python.c – scans Python source by its strings, brackets and indentation. It never
 * rejects a text: what it cannot follow is reported as not found. */
#include "client/init/internal.h"

#include "base/ascii.h"

/* How far before a statement its enclosing blocks are looked for. */
#define BLOCK_BYTES_MAX ((size_t)32 * 1024)

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* The index after the string whose opening quote is at `at`. */
static size_t string_end(struct str text, size_t at)
{
    char quote = text.ptr[at];
    bool triple = str_at(text, at + 1) == quote && str_at(text, at + 2) == quote;
    size_t marks = triple ? 3 : 1;
    size_t seen = 0;
    for (size_t i = at + marks; i < text.len; i++) {
        char c = text.ptr[i];
        seen = c == quote ? seen + 1 : 0;
        if (seen == marks) {
            return i + 1;
        }
        if (c == '\n' && !triple) {
            return i;
        }
        i += c == '\\' ? 1 : 0;
    }
    return text.len;
}

static int bracket_step(char c)
{
    if (c == '(' || c == '[' || c == '{') {
        return 1;
    }
    return c == ')' || c == ']' || c == '}' ? -1 : 0;
}

/* ---- statements ---- */

static void add_on_one_line(struct str text, struct strbuf *out)
{
    for (size_t i = 0; i < text.len; i++) {
        strbuf_addc(out, (char)(text.ptr[i] == '\n' ? ' ' : text.ptr[i]));
    }
}

/* Appends the statement that starts at `at`, and returns the index after it. */
static size_t take_statement(struct str text, size_t at, struct strbuf *out)
{
    int depth = 0;
    while (at < text.len && (text.ptr[at] != '\n' || depth > 0)) {
        char c = text.ptr[at];
        if (is_quote(c)) {
            size_t end = string_end(text, at);
            add_on_one_line(str_sub(text, at, end - at), out);
            at = end;
        } else if (c == '#') {
            at += str_chr(str_sub(text, at, SIZE_MAX), '\n');
        } else if (c == '\n' || c == '\\') {
            at += c == '\\' ? 2 : 1;
            at += python_indent(str_sub(text, at, SIZE_MAX));
            strbuf_addc(out, ' ');
        } else {
            depth += bracket_step(c);
            strbuf_addc(out, c);
            at++;
        }
    }
    return at + 1;
}

void python_statements(struct str text, bool imported, struct strbuf *out)
{
    struct strbuf AUTO_STRBUF statement = STRBUF_INIT(text.len + 1);
    bool in_main = false;
    for (size_t at = 0; at < text.len;) {
        strbuf_reset(&statement);
        at = take_statement(text, at, &statement);
        struct str line = strbuf_str(&statement);
        struct str code = str_trim(line);
        size_t indent = python_indent(line);
        if (code.len == 0 || python_string(code).ptr != NULL) {
            continue;
        }
        if (indent == 0) {
            in_main = imported && str_starts(code, STR_LIT("if __name__ =="));
        }
        if (!in_main) {
            strbuf_add_str(out, str_sub(line, 0, indent + code.len));
            strbuf_addc(out, '\n');
        }
    }
    strbuf_adds(out, PYTHON_FILE_END "\n");
}

/* ---- blocks ---- */

size_t python_indent(struct str line)
{
    size_t indent = 0;
    while (str_at(line, indent) == ' ') {
        indent++;
    }
    return indent;
}

struct str python_line_at(struct str source, size_t at)
{
    size_t start = at;
    while (start > 0 && source.ptr[start - 1] != '\n') {
        start--;
    }
    struct str rest = str_sub(source, start, SIZE_MAX);
    return str_sub(rest, 0, str_chr(rest, '\n'));
}

bool python_is_guarded(struct str source,
                       struct str line,
                       const char *parts,
                       const char *unless)
{
    const char *start = line.ptr;
    size_t indent = python_indent(line);
    while (indent > 0 && line.ptr > source.ptr
           && (size_t)(start - line.ptr) < BLOCK_BYTES_MAX) {
        line = python_line_at(source, (size_t)(line.ptr - source.ptr) - 1);
        if (python_indent(line) >= indent) {
            continue;
        }
        struct str code = str_trim(line);
        indent = python_indent(line);
        if ((str_starts(code, STR_LIT("if ")) || str_starts(code, STR_LIT("elif ")))
            && contains_any(code, parts)
            && (unless == NULL || !contains_any(code, unless))) {
            return true;
        }
    }
    return false;
}

struct str python_block(struct str source, struct str line)
{
    if (line.len == 0) {
        return line;
    }
    struct str block =
        str_sub(source, (size_t)(line.ptr - source.ptr) + line.len + 1, SIZE_MAX);
    struct str rest = block;
    struct str next = { 0 };
    while (str_split_next(&rest, '\n', &next)) {
        if (python_indent(next) <= python_indent(line)) {
            return str_sub(block, 0, (size_t)(next.ptr - block.ptr));
        }
    }
    return block;
}

struct str python_defined_name(struct str line)
{
    struct str code = str_trim(line);
    if (!str_starts(code, STR_LIT("def ")) && !str_starts(code, STR_LIT("class "))) {
        return (struct str){ 0 };
    }
    code = str_trim(str_sub(code, str_chr(code, ' '), SIZE_MAX));
    size_t len = 0;
    while (ascii_is_word(str_at(code, len))) {
        len++;
    }
    return str_sub(code, 0, len);
}

struct str python_definition(struct str source, struct str name)
{
    for (size_t at = 0; (at = find_word(source, name, at)) < source.len; at++) {
        struct str before = str_sub(source, 0, at);
        if (str_ends(before, STR_LIT("def ")) || str_ends(before, STR_LIT("class "))) {
            return python_line_at(source, at);
        }
    }
    return (struct str){ 0 };
}

static bool starts_statement(struct str source, size_t at)
{
    while (at > 0 && source.ptr[at - 1] == ' ') {
        at--;
    }
    return at == 0 || source.ptr[at - 1] == '\n';
}

struct str python_assigned(struct str source, struct str name)
{
    for (size_t at = 0; (at = find_word(source, name, at)) < source.len; at++) {
        if (!starts_statement(source, at)) {
            continue;
        }
        struct str line = str_trim(python_line_at(source, at));
        struct str rest = str_trim(str_sub(line, name.len, SIZE_MAX));
        size_t equals = str_at(rest, 0) == ':' ? python_find(rest, '=') : 0;
        if (str_at(rest, equals) == '=' && str_at(rest, equals + 1) != '=') {
            return str_trim(str_sub(rest, equals + 1, SIZE_MAX));
        }
    }
    return (struct str){ 0 };
}

/* ---- expressions ---- */

size_t python_find(struct str text, char wanted)
{
    int depth = 0;
    for (size_t at = 0; at < text.len;) {
        char c = text.ptr[at];
        if (c == wanted && depth == 0) {
            return at;
        }
        depth += bracket_step(c);
        at = is_quote(c) ? string_end(text, at) : at + 1;
    }
    return text.len;
}

bool python_is_in_string(struct str text, size_t at)
{
    size_t next = 0;
    while (next < at && next < text.len) {
        next = is_quote(text.ptr[next]) ? string_end(text, next) : next + 1;
    }
    return next > at;
}

struct str python_inside(struct str text, size_t at)
{
    char opening = str_at(text, at);
    struct str rest = str_sub(text, at + 1, SIZE_MAX);
    char closing = (char)(opening == '(' ? ')' : opening == '[' ? ']' : '}');
    return str_sub(rest, 0, python_find(rest, closing));
}

struct str python_call(struct str text, const char *opening)
{
    size_t at = str_find(text, str_from(opening));
    return at < text.len ? python_inside(text, at + strlen(opening) - 1)
                         : (struct str){ 0 };
}

bool python_next_item(struct str *rest, char separator, struct str *item_out)
{
    if (str_trim(*rest).len == 0) {
        return false;
    }
    size_t end = python_find(*rest, separator);
    *item_out = str_trim(str_sub(*rest, 0, end));
    *rest = str_sub(*rest, end + 1, SIZE_MAX);
    return true;
}

struct str python_argument(struct str arguments, const char *name, int index)
{
    struct str item = { 0 };
    for (int i = 0; python_next_item(&arguments, ',', &item); i++) {
        size_t equals = python_find(item, '=');
        if (equals == item.len && i == index) {
            return item;
        }
        if (equals < item.len && str_eq_c(str_trim(str_sub(item, 0, equals)), name)) {
            return str_trim(str_sub(item, equals + 1, SIZE_MAX));
        }
    }
    return (struct str){ 0 };
}

struct str python_string(struct str expression)
{
    size_t at = 0;
    while (at < 2 && ascii_is_letter(str_at(expression, at))) {
        at++;
    }
    if (!is_quote(str_at(expression, at)) || expression.len < at + 2
        || string_end(expression, at) != expression.len) {
        return (struct str){ 0 };
    }
    size_t marks =
        expression.len >= at + 6 && expression.ptr[at + 1] == expression.ptr[at] ? 3
                                                                                 : 1;
    return str_from_n(expression.ptr + at + marks, expression.len - at - 2 * marks);
}

static bool is_literal(struct str expression)
{
    double number = 0;
    return num_parse_f64(expression, &number) == ERR_OK
           || (is_quote(str_at(expression, 0)) && python_string(expression).ptr != NULL)
           || str_eq_c(expression, "True") || str_eq_c(expression, "False")
           || (str_at(expression, 0) == '['
               && python_inside(expression, 0).len + 2 == expression.len);
}

struct str python_literal(struct str source, struct str expression)
{
    if (!is_literal(expression)) {
        expression = python_assigned(source, expression);
    }
    return is_literal(expression) ? expression : (struct str){ 0 };
}
