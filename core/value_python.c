/* SPDX-License-Identifier: Apache-2.0 */
/* value_python.c – prints values as Python's str() does, for programs that expect the
 * command line of W&B's agent. */
#include "core/value_python.h"

#include "base/base.h"
#include "base/json.h"
#include "core/value.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

enum {
    DIGITS_MAX = 17,         /* always enough for a double */
    FIXED_EXPONENT_MIN = -4, /* 0.0001, but 1e-05 */
    FIXED_EXPONENT_MAX = 15  /* 1000000000000000.0, but 1e+16 */
};

/* ---- floats ---- */

/* digits * 10^exponent */
struct decimal_number {
    int64_t digits;
    int64_t exponent;
};

static struct decimal_number round_to_digits(double real, int len)
{
    char text[NUM_TEXT_SIZE];
    struct decimal_number number = {};
    int printed = snprintf(text, sizeof text, "%.*e", len - 1, real);
    ASSERT(printed > 0 && (size_t)printed < sizeof text);
    const char *at = text;
    for (; *at != 'e'; at++) {
        if (*at != '.') {
            number.digits = number.digits * 10 + (*at - '0');
        }
    }
    IGNORE_ERR(num_parse_i64(str_from(at + 1), &number.exponent), "printed above");
    number.exponent -= len - 1;
    return number;
}

static bool reads_back(struct decimal_number number, double real)
{
    char text[2 * NUM_TEXT_SIZE];
    double read = 0.0;
    int printed = snprintf(text, sizeof text, "%" PRId64 "e%" PRId64, number.digits,
                           number.exponent);
    ASSERT(printed > 0 && (size_t)printed < sizeof text);
    return num_parse_f64(str_from(text), &read) == ERR_OK && read == real;
}

/* num_format_f64 is not always the shortest: it starts at 15 digits, and tries only the
 * nearest decimal. At a power of two the gap above is twice the gap below, so the next
 * decimal may read back when the nearest does not. */
static struct decimal_number shortest_decimal(double real)
{
    for (int len = 1; len < DIGITS_MAX; len++) {
        struct decimal_number number = round_to_digits(real, len);
        for (int tries = 0; tries < 2; tries++, number.digits++) {
            if (reads_back(number, real)) {
                return number;
            }
        }
    }
    return round_to_digits(real, DIGITS_MAX);
}

static void print_float(double real, struct strbuf *out)
{
    static const char zeros[] = "000000000000000";
    char digits[NUM_TEXT_SIZE];
    ASSERT(isfinite(real));
    struct decimal_number number = shortest_decimal(fabs(real));
    int len = (int)num_format_i64(number.digits, digits);
    int exponent = (int)number.exponent + len - 1; /* of the first digit */
    strbuf_adds(out, signbit(real) ? "-" : "");
    if (exponent < FIXED_EXPONENT_MIN || exponent > FIXED_EXPONENT_MAX) {
        strbuf_addf(out, "%c%s%se%+03d", digits[0], len > 1 ? "." : "", digits + 1,
                    exponent);
    } else if (exponent < 0) {
        strbuf_addf(out, "0.%.*s%s", -exponent - 1, zeros, digits);
    } else if (len <= exponent + 1) {
        strbuf_addf(out, "%s%.*s.0", digits, exponent + 1 - len, zeros);
    } else {
        strbuf_addf(out, "%.*s.%s", exponent + 1, digits, digits + exponent + 1);
    }
}

/* ---- strings in lists ---- */

/* Control, format, separator and private-use characters. Python also escapes unassigned
 * code points, which depend on its version; both forms read back as the same string. */
static bool is_unprintable(uint32_t code)
{
    static const uint32_t ranges[][2] = {
        { 0x00, 0x1F },     { 0x7F, 0xA0 },     { 0xAD, 0xAD },     { 0x600, 0x605 },
        { 0x61C, 0x61C },   { 0x1680, 0x1680 }, { 0x180E, 0x180E }, { 0x2000, 0x200F },
        { 0x2028, 0x202F }, { 0x205F, 0x206F }, { 0x3000, 0x3000 }, { 0xE000, 0xF8FF },
        { 0xFEFF, 0xFEFF }, { 0xFFF0, 0xFFFB },
    };
    for (size_t i = 0; i < ARRAY_LEN(ranges); i++) {
        if (code >= ranges[i][0] && code <= ranges[i][1]) {
            return true;
        }
    }
    return false;
}

void python_print_repr(const char *text, struct strbuf *out)
{
    char quote = strchr(text, '\'') != NULL && strchr(text, '"') == NULL ? '"' : '\'';
    const char escaped[] = { quote, '\\', '\n', '\r', '\t', '\0' };
    const char letters[] = { quote, '\\', 'n', 'r', 't' };
    strbuf_addc(out, quote);
    while (*text != '\0') {
        size_t len = str_utf8_len(str_from_n(text, strnlen(text, 4)));
        len = len > 0 ? len : 1;
        uint32_t code = str_code_point(str_from_n(text, len));
        const char *found = strchr(escaped, *text);
        if (found != NULL) {
            strbuf_addf(out, "\\%c", letters[found - escaped]);
        } else if (!is_unprintable(code)) {
            strbuf_add(out, text, len);
        } else {
            strbuf_addf(out, code < 0x100 ? "\\x%02" PRIx32 : "\\u%04" PRIx32, code);
        }
        text += len;
    }
    strbuf_addc(out, quote);
}

/* ---- values ---- */

static void print_item(const json_t *item, struct strbuf *out)
{
    if (json_is_string(item)) {
        python_print_repr(json_string_value(item), out);
    } else if (json_is_real(item)) {
        print_float(json_real_value(item), out);
    } else if (json_is_boolean(item)) {
        strbuf_adds(out, json_is_true(item) ? "True" : "False");
    } else if (json_is_null(item)) {
        strbuf_adds(out, "None");
    } else {
        json_emit(item, out, false);
    }
}

static void print_list(const char *text, struct strbuf *out)
{
    AUTO_JSON json_t *list = NULL;
    if (json_parse(text, strlen(text), &list, NULL) != ERR_OK) {
        strbuf_adds(out, text);
        return;
    }
    strbuf_addc(out, '[');
    for (size_t i = 0; i < json_array_size(list); i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        print_item(json_array_get(list, i), out);
    }
    strbuf_addc(out, ']');
}

void value_print_python(struct value value, struct strbuf *out)
{
    value.spelling = NULL;
    if (value.kind == VALUE_FLOAT && value.decimal_point) {
        print_float(value.as.real, out);
    } else if (value.kind == VALUE_BOOL) {
        strbuf_adds(out, value.as.boolean ? "True" : "False");
    } else if (value.kind == VALUE_NULL) {
        strbuf_adds(out, "None");
    } else if (value.kind == VALUE_LIST) {
        print_list(value.as.str, out);
    } else {
        value_print(value, out);
    }
}
