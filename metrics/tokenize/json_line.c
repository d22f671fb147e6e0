/* SPDX-License-Identifier: Apache-2.0 */
/* json_line.c – finds the numeric fields of a JSON object on a line, without building a
 * tree. Pure. */
#include "metrics/tokenize/internal.h"

#include "base/ascii.h"
#include "metrics/tokenize/tokenize.h"

struct json_scan {
    struct str text;
    size_t at;
};

static void json_blanks(struct json_scan *json)
{
    while (json->at < json->text.len && ascii_is_blank(json->text.ptr[json->at])) {
        json->at++;
    }
}

static bool json_take(struct json_scan *json, char c)
{
    json_blanks(json);
    if (json->at < json->text.len && json->text.ptr[json->at] == c) {
        json->at++;
        return true;
    }
    return false;
}

/* A string without its quotes, and with its backslashes. */
static bool json_string(struct json_scan *json, struct str *out)
{
    if (!json_take(json, '"')) {
        return false;
    }
    size_t start = json->at;
    while (json->at < json->text.len && json->text.ptr[json->at] != '"') {
        json->at += json->text.ptr[json->at] == '\\' ? 2 : 1;
    }
    if (json->at >= json->text.len) {
        return false;
    }
    *out = str_sub(json->text, start, json->at - start);
    json->at++;
    return true;
}

/* Passes over an array or object. */
static bool json_skip_nested(struct json_scan *json)
{
    size_t depth = 0;
    while (json->at < json->text.len) {
        char c = json->text.ptr[json->at];
        struct str ignored;
        if (c == '"') {
            if (!json_string(json, &ignored)) {
                return false;
            }
            continue;
        }
        json->at++;
        if (c == '{' || c == '[') {
            depth++;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            return true;
        }
    }
    return false;
}

static bool is_word_end(char c)
{
    return c == ',' || c == '}' || c == ']' || ascii_is_blank(c);
}

/* A bare word: number, NaN, Infinity, true, false, null. */
static bool json_word(struct json_scan *json, struct str *out)
{
    size_t start = json->at;
    while (json->at < json->text.len && !is_word_end(json->text.ptr[json->at])) {
        json->at++;
    }
    *out = str_sub(json->text, start, json->at - start);
    return out->len > 0;
}

/* The value of a key; *is_number_out says whether it counts. */
static bool json_value(struct json_scan *json,
                       bool *is_number_out,
                       double *value_out,
                       struct str *text_out)
{
    json_blanks(json);
    *is_number_out = false;
    if (json->at >= json->text.len) {
        return false;
    }
    char c = json->text.ptr[json->at];
    struct str word;
    if (c == '{' || c == '[') {
        return json_skip_nested(json);
    }
    bool quoted = c == '"'; /* some programs write numbers so */
    if (quoted ? !json_string(json, &word) : !json_word(json, &word)) {
        return false;
    }
    struct number number = {};
    char decimal = '.';
    if (metric_number(word, &decimal, &number) == NUMBER_READ
        && number.len == word.len) {
        *value_out = number.value;
        *is_number_out = true;
        *text_out = word;
        return true;
    }
    if (!quoted && str_eq_c(word, "null")) {
        *text_out = word;
        return true;
    }
    *is_number_out = !quoted && num_parse_f64_ext(word, value_out) == ERR_OK;
    return quoted || *is_number_out || str_eq_c(word, "true")
           || str_eq_c(word, "false");
}

/* Python writes names that are not ASCII with escapes. */
static void
take_member(struct line_scan *scan, struct str key, double value, struct str number)
{
    struct metric_pair pair = { .name = key,
                                .value = value,
                                .syntax = SYNTAX_JSON,
                                .number = number,
                                .digits = number };
    if (str_chr(key, '\\') < key.len) {
        pair.owned = metric_json_name(key);
        pair.name = str_from(pair.owned);
    }
    vec_push(&scan->names->pairs, pair);
}

bool tokenize_json(struct line_scan *scan, struct str line)
{
    struct json_scan json = { .text = line };
    if (!json_take(&json, '{')) {
        return false;
    }
    do {
        struct str key;
        double value = 0;
        bool is_number = false;
        struct str number = {};
        if (!json_string(&json, &key) || !json_take(&json, ':')
            || !json_value(&json, &is_number, &value, &number)) {
            return false;
        }
        if (is_number) {
            take_member(scan, key, value, number);
        } else if (number.len > 0) {
            /* null, which JavaScript and pandas write for NaN */
            push_unreadable(scan, (struct metric_pair){ .name = key,
                                                        .syntax = SYNTAX_JSON,
                                                        .digits = number });
        }
    } while (json_take(&json, ','));
    return json_take(&json, '}');
}
