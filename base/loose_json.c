/* SPDX-License-Identifier: Apache-2.0 */
/* loose_json.c – rewrites Python literals as JSON. It does not validate: the JSON
 * parser does, and line numbers stay the same. */
#include "base/loose_json.h"

#include "base/ascii.h"
#include "base/base.h"
#include "base/minmax.h"

bool loose_json_is_big_integer(struct str text)
{
    int64_t value = 0;
    size_t end = str_at(text, 0) == '-' ? 1 : 0;
    while (ascii_is_digit(str_at(text, end))) {
        end++;
    }
    return end == text.len && end > 18 && num_parse_i64(text, &value) != ERR_OK;
}

/* The JSON for a word outside of strings. */
struct word {
    const char *text;
    const char *json;
};

static const struct word words[] = {
    { "NaN", "\"NaN\"" },        { "nan", "\"NaN\"" },
    { "-nan", "\"NaN\"" },       { "Infinity", "\"Infinity\"" },
    { "inf", "\"Infinity\"" },   { "-Infinity", "\"-Infinity\"" },
    { "-inf", "\"-Infinity\"" }, { "True", "true" },
    { "False", "false" },        { "None", "null" },
};

static bool is_word_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
           || c == '_' || c == '.';
}

static size_t word_len(struct str text)
{
    size_t len = text.len > 0 && text.ptr[0] == '-' ? 1 : 0;
    while (len < text.len && is_word_char(text.ptr[len])) {
        len++;
    }
    return len;
}

/* Python's \xNN and \' are no escapes of JSON. Gives what was taken. */
static size_t add_escape(struct str text, struct strbuf *out)
{
    if (text.len >= 4 && text.ptr[1] == 'x') {
        strbuf_addf(out, "\\u00%.2s", text.ptr + 2);
        return 4;
    }
    size_t len = MIN_OF(text.len, 2);
    size_t dropped = len == 2 && text.ptr[1] == '\'' ? 1 : 0;
    strbuf_add(out, text.ptr + dropped, len - dropped);
    return len;
}

/* A text in quotes of either kind, up to behind its end. Gives what was taken. */
static size_t add_quoted(struct str text, struct strbuf *out)
{
    char quote = text.ptr[0];
    size_t at = 1;
    strbuf_addc(out, '"');
    while (at < text.len && text.ptr[at] != quote) {
        if (text.ptr[at] == '\\') {
            at += add_escape(str_sub(text, at, text.len), out);
            continue;
        }
        strbuf_adds(out, text.ptr[at] == '"' ? "\\" : "");
        strbuf_addc(out, text.ptr[at++]);
    }
    if (at < text.len) {
        strbuf_addc(out, '"');
        at++;
    }
    return at;
}

/* Gives what was taken; the name of a numpy type goes, and *call_out says that the
 * bracket behind it does, too. */
static size_t add_word(struct str text, bool *call_out, struct strbuf *out)
{
    size_t len = word_len(text);
    struct str word = str_sub(text, 0, len);
    *call_out =
        str_starts(word, STR_LIT("np.")) && len < text.len && text.ptr[len] == '(';
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        if (str_eq_c(word, words[i].text)) {
            strbuf_adds(out, words[i].json);
            return len;
        }
    }
    if (loose_json_is_big_integer(word)) {
        strbuf_addf(out, "\"%.*s\"", (int)word.len, word.ptr);
        return len;
    }
    strbuf_add_str(out, *call_out ? STR_LIT("") : word);
    return *call_out ? len + 1 : len;
}

/* Whether nothing but blanks stands between the comma here and the end of its list. */
static bool ends_list(struct str text)
{
    size_t at = 1;
    while (at < text.len && strchr(" \t\r\n", text.ptr[at]) != NULL) {
        at++;
    }
    return at < text.len && strchr(")]}", text.ptr[at]) != NULL;
}

void loose_json_add(struct str text, struct strbuf *out)
{
    bool call = false; /* inside the brackets of a numpy type */
    for (size_t at = 0; at < text.len;) {
        struct str rest = str_sub(text, at, text.len);
        char c = text.ptr[at];
        if (c == '"' || c == '\'') {
            at += add_quoted(rest, out);
        } else if (word_len(rest) > 0) {
            bool begins = false;
            at += add_word(rest, &begins, out);
            call = call || begins;
        } else {
            bool dropped = (c == ')' && call) || (c == ',' && ends_list(rest));
            call = call && c != ')';
            if (!dropped) {
                strbuf_addc(out, (char)(c == '(' ? '[' : c == ')' ? ']' : c));
            }
            at++;
        }
    }
}
