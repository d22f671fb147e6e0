/* SPDX-License-Identifier: Apache-2.0 */
/* ini.c – parses the AWS configuration files, and splits commands into arguments. */
#include "store/s3/internal.h"

#include "base/ascii.h"
#include "base/minmax.h"

/* Its keys are defaults for all other sections. */
#define DEFAULTS "DEFAULT"

struct parser {
    json_t *sections;
    json_t *section; /* borrowed; NULL: before the first */
    json_t *value;   /* borrowed: the one that an indented line continues; NULL: none */
    size_t indent;   /* of that value's key */
};

static json_t *new_string(struct str text)
{
    return json_stringn_nocheck(text.len > 0 ? text.ptr : "", text.len);
}

static const char *take_header(struct parser *parser, struct str line)
{
    while (line.len > 0 && line.ptr[line.len - 1] != ']') {
        line.len--;
    }
    if (line.len < 3) {
        return "expected [SECTION]";
    }
    AUTO_FREE char *name = mem_strndup(line.ptr + 1, line.len - 2);
    parser->value = NULL;
    parser->section = json_object_get(parser->sections, name);
    if (parser->section != NULL) {
        return strcmp(name, DEFAULTS) == 0 ? NULL : "the section appears twice";
    }
    parser->section = json_object();
    json_object_set_new_nocheck(parser->sections, name, parser->section);
    return NULL;
}

static const char *take_pair(struct parser *parser, struct str line)
{
    size_t equals = str_chr(line, '=');
    size_t colon = str_chr(line, ':');
    size_t at = MIN_OF(equals, colon);
    if (parser->section == NULL) {
        return "expected [SECTION]";
    }
    if (at == 0 || at == line.len) {
        return "expected KEY = VALUE";
    }
    struct str name = str_trim(str_sub(line, 0, at));
    AUTO_FREE char *key = mem_strndup(name.ptr, name.len);
    for (char *c = key; *c != '\0'; c++) {
        *c = (char)(*c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : *c);
    }
    if (json_object_get(parser->section, key) != NULL) {
        return "the key appears twice in its section";
    }
    parser->value = new_string(str_trim(str_sub(line, at + 1, line.len)));
    json_object_set_new_nocheck(parser->section, key, parser->value);
    return NULL;
}

/* Returns what is wrong with the line, or NULL. */
static const char *take_line(struct parser *parser, struct str raw)
{
    struct str line = str_trim(raw);
    if (line.len == 0 || line.ptr[0] == '#' || line.ptr[0] == ';') {
        return NULL;
    }
    size_t indent = (size_t)(line.ptr - raw.ptr);
    if (parser->value != NULL && indent > parser->indent) {
        AUTO_FREE char *joined =
            mem_printf("%s\n%.*s", json_string_value(parser->value), STR_ARG(line));
        json_string_set_nocheck(parser->value, joined);
        return NULL;
    }
    parser->indent = indent;
    return line.ptr[0] == '[' ? take_header(parser, line) : take_pair(parser, line);
}

static void apply_defaults(json_t *sections)
{
    AUTO_JSON json_t *defaults = json_incref(json_object_get(sections, DEFAULTS));
    const char *name = NULL;
    json_t *section = NULL;
    json_object_del(sections, DEFAULTS);
    json_object_foreach(sections, name, section)
    {
        json_object_update_missing(section, defaults);
    }
}

enum err_code ini_parse(struct str text, json_t **out, struct err *err)
{
    AUTO_JSON json_t *sections = json_object();
    struct parser parser = { .sections = sections };
    char separator = str_chr(text, '\n') < text.len ? '\n' : '\r';
    struct str line;
    for (size_t number = 1; str_split_next(&text, separator, &line); number++) {
        const char *problem = take_line(&parser, line);
        if (problem != NULL) {
            return err_set(err, ERR_INVALID, "line %zu: %s", number, problem);
        }
    }
    apply_defaults(sections);
    *out = mem_take(&sections);
    return ERR_OK;
}

struct str ini_nested(const char *value, const char *key)
{
    struct str rest = str_from(value != NULL && value[0] == '\n' ? value : NULL);
    struct str found = { .len = 0 };
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        size_t at = str_chr(line, '=');
        if (str_eq_c(str_trim(str_sub(line, 0, at)), key)) {
            found = str_trim(str_sub(line, at + 1, line.len));
        }
    }
    return found;
}

/* Moves the first word of *rest to `word`. False: a quote or escape is not finished. */
static bool take_word(struct str *rest, struct strbuf *word)
{
    char quote = '\0';
    size_t i = 0;
    for (; i < rest->len && (quote != '\0' || !ascii_is_space(rest->ptr[i])); i++) {
        char c = rest->ptr[i];
        if (c == '\\' && quote != '\'') {
            if (++i == rest->len) {
                return false;
            }
            if (quote == '"' && rest->ptr[i] != '"' && rest->ptr[i] != '\\') {
                strbuf_addc(word, c);
            }
            strbuf_addc(word, rest->ptr[i]);
        } else if (c == quote) {
            quote = '\0';
        } else if (quote == '\0' && (c == '"' || c == '\'')) {
            quote = c;
        } else {
            strbuf_addc(word, c);
        }
    }
    *rest = str_trim(str_sub(*rest, i, rest->len));
    return quote == '\0';
}

json_t *ini_split_words(struct str text)
{
    AUTO_JSON json_t *words = json_array();
    struct str rest = str_trim(text);
    while (rest.len > 0) {
        AUTO_STRBUF struct strbuf word = STRBUF_INIT(rest.len);
        if (!take_word(&rest, &word)) {
            return NULL;
        }
        json_push(words, new_string(strbuf_str(&word)));
    }
    return mem_take(&words);
}
