/* SPDX-License-Identifier: Apache-2.0 */
/* value.c – comparing and printing parameter values.
 * Owns nothing. Knows the canonical text of every kind. Does not know parameters. */
#include "core/value.h"

#include "base/compiler.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/yaml.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

bool value_has_str(struct value value)
{
    return value.kind == VALUE_STR || value.kind == VALUE_LIST;
}

bool value_number(struct value value, double *number_out)
{
    if (value.kind == VALUE_INT) {
        *number_out = (double)value.as.integer;
        return true;
    }
    if (value.kind == VALUE_FLOAT) {
        *number_out = value.as.real;
        return true;
    }
    return false;
}

bool value_eq(struct value a, struct value b)
{
    double x = 0.0;
    double y = 0.0;
    if (a.kind == VALUE_INT && b.kind == VALUE_INT) {
        return a.as.integer == b.as.integer;
    }
    if (value_number(a, &x) && value_number(b, &y)) {
        return x == y;
    }
    if (a.kind != b.kind) {
        return false;
    }
    if (a.kind == VALUE_BOOL) {
        return a.as.boolean == b.as.boolean;
    }
    return !value_has_str(a) || strcmp(a.as.str, b.as.str) == 0;
}

bool value_parse_int(const char *text, int64_t *out)
{
    AUTO_FREE char *copy = mem_strdup(text);
    const struct yaml_node node = { .kind = YAML_SCALAR,
                                    .text = copy,
                                    .text_len = strlen(copy) };
    return yaml_as_i64(&node, out) == ERR_OK;
}

static bool parse_number(const char *text, double *out)
{
    int64_t integer = 0;
    if (value_parse_int(text, &integer)) {
        *out = (double)integer;
        return true;
    }
    return num_parse_f64(str_from(text), out) == ERR_OK;
}

/* The JSON word for a boolean or null as YAML or Python spell it; else the text. */
static const char *json_word(const char *text)
{
    static const char *const words[][2] = {
        { "True", "true" },   { "TRUE", "true" }, { "False", "false" },
        { "FALSE", "false" }, { "None", "null" }, { "Null", "null" },
        { "NULL", "null" },
    };
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        if (strcmp(text, words[i][0]) == 0) {
            return words[i][1];
        }
    }
    return text;
}

/* Python's str() of a JSON list. Other text stays as it is. */
static void print_as_python(const char *text, struct strbuf *out)
{
    value_print_python((struct value){ .kind = VALUE_LIST, .as.str = text }, out);
}

/* The same JSON, but for floats that lost their point: [1.0,2.5] and [1,2.5]. */
static bool same_json(const char *a, const char *b)
{
    AUTO_JSON json_t *left = NULL;
    AUTO_JSON json_t *right = NULL;
    if (json_parse(a, strlen(a), &left, NULL) != ERR_OK
        || json_parse(b, strlen(b), &right, NULL) != ERR_OK) {
        return false;
    }
    AUTO_FREE char *left_text = json_dump_line(left);
    AUTO_FREE char *right_text = json_dump_line(right);
    return strcmp(left_text, right_text) == 0;
}

static bool same_list(const char *a, const char *b)
{
    AUTO_STRBUF struct strbuf left = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_STRBUF struct strbuf right = STRBUF_INIT(JSON_BYTES_MAX);
    if (a[0] != '[' || b[0] != '[') {
        return false;
    }
    print_as_python(a, &left);
    print_as_python(b, &right);
    return str_eq(strbuf_str(&left), strbuf_str(&right)) || same_json(a, b);
}

/* R prints 15 significant digits. Integers, such as seeds, must be exact. */
static bool same_number(double x, double y)
{
    bool has_fraction = floor(x) < x || floor(y) < y;
    return (x >= y && x <= y)
           || (has_fraction && fabs(x - y) <= 1e-14 * fmin(fabs(x), fabs(y)));
}

bool value_text_same(const char *a, const char *b)
{
    double x = 0.0;
    double y = 0.0;
    return strcmp(json_word(a), json_word(b)) == 0
           || (parse_number(a, &x) && parse_number(b, &y) && same_number(x, y))
           || same_list(a, b);
}

/* Readers such as Python's tell 1 from 1.0. */
static void print_real(double real, bool decimal_point, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    size_t len = num_format_f64(real, text);
    strbuf_add(out, text, len);
    if (decimal_point && isfinite(real) && strcspn(text, ".eE") == len) {
        strbuf_adds(out, ".0");
    }
}

void value_print(struct value value, struct strbuf *out)
{
    if (value.spelling != NULL) {
        strbuf_adds(out, value.spelling);
        return;
    }
    switch (value.kind) {
    case VALUE_NONE:
        return;
    case VALUE_BOOL:
        strbuf_adds(out, value.as.boolean ? "true" : "false");
        return;
    case VALUE_INT:
        strbuf_addf(out, "%" PRId64, value.as.integer);
        return;
    case VALUE_FLOAT:
        print_real(value.as.real, value.decimal_point, out);
        return;
    case VALUE_NULL:
        strbuf_adds(out, "null");
        return;
    case VALUE_STR:
    case VALUE_LIST:
        strbuf_adds(out, value.as.str);
        return;
    case VALUE_KIND_NR:
        break;
    }
    UNREACHABLE();
}

void value_print_json(struct value value, struct strbuf *out)
{
    value.spelling = NULL;
    if (value.kind == VALUE_NONE) {
        strbuf_adds(out, "null");
    } else if (value.kind == VALUE_STR) {
        json_emit_str(str_from(value.as.str), out);
    } else if (value.kind == VALUE_FLOAT) {
        const char *quote = isfinite(value.as.real) ? "" : "\"";
        strbuf_adds(out, quote);
        print_real(value.as.real, true, out);
        strbuf_adds(out, quote);
    } else {
        value_print(value, out);
    }
}

void value_print_source(struct value value, struct strbuf *out)
{
    if (value.spelling != NULL) {
        strbuf_adds(out, value.spelling);
    } else {
        value_print_json(value, out);
    }
}
