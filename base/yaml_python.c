/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_python.c – respells the scalars of YAML 1.1 in the YAML 1.2 core schema. */
#include "base/yaml_python.h"

#include "base/ascii.h"
#include "base/base.h"

#define DIGITS "0123456789"

static void respell(struct yaml_node *node, const char *text)
{
    char *copy = mem_strdup(text);
    mem_free(node->text);
    node->text = copy;
    node->text_len = strlen(copy);
    node->quoted = false;
}

static bool resolve_bool(struct yaml_node *node)
{
    struct str yes = STR_LIT("yes Yes YES on On ON true True TRUE");
    struct str no = STR_LIT("no No NO off Off OFF false False FALSE");
    bool value = str_list_has(yes, ' ', node->text);
    if (!value && !str_list_has(no, ' ', node->text)) {
        return false;
    }
    respell(node, value ? "true" : "false");
    return true;
}

/* False if a digit does not belong to the base, or the value is too large. */
static bool parse_digits(const char *digits, int base, int64_t *out)
{
    int64_t value = 0;
    for (const char *at = digits; *at != '\0'; at++) {
        int digit = ascii_hex_value(*at);
        if (digit < 0 || digit >= base) {
            return false;
        }
        value = num_add_sat_i64(num_mul_sat_i64(value, base), digit);
    }
    *out = value;
    return digits[0] != '\0' && value < INT64_MAX;
}

/* 1:30 is 90. */
static bool parse_base_60(const char *digits, int64_t *out)
{
    struct str rest = str_from(digits);
    struct str part = {};
    int64_t value = 0;
    for (bool first = true; str_split_next(&rest, ':', &part); first = false) {
        int64_t number = 0;
        if (!ascii_is_digit(str_at(part, 0)) || num_parse_i64(part, &number) != ERR_OK
            || (!first && (part.len > 2 || number > 59))) {
            return false;
        }
        value = num_add_sat_i64(num_mul_sat_i64(value, 60), number);
    }
    *out = value;
    return value < INT64_MAX;
}

static bool parse_unsigned(const char *digits, int64_t *out)
{
    if (digits[0] != '0') {
        return parse_base_60(digits, out);
    }
    if (digits[1] == 'x' || digits[1] == 'b') {
        return parse_digits(digits + 2, digits[1] == 'x' ? 16 : 2, out);
    }
    return parse_digits(digits, 8, out);
}

/* `number` is the node's text without underscores. */
static bool resolve_int(struct yaml_node *node, const char *number)
{
    const char *digits = number + (number[0] == '-' || number[0] == '+');
    char text[NUM_TEXT_SIZE];
    int64_t value = 0;
    if (parse_unsigned(digits, &value)) {
        num_format_i64(number[0] == '-' ? -value : value, text);
        respell(node, text);
        return true;
    }
    bool huge = digits[0] > '0' && digits[strspn(digits, DIGITS)] == '\0';
    if (huge) {
        respell(node, number);
    }
    return huge;
}

/* With `tagged`, the digits of an integer are a float too. */
static bool resolve_float(struct yaml_node *node, char *number, bool tagged)
{
    const struct yaml_node plain = { .text = number, .text_len = strlen(number) };
    const char *digits = number + (number[0] == '-' || number[0] == '+');
    if (digits[0] != '\0' && digits[strspn(digits, DIGITS)] == '\0') {
        char *AUTO_FREE with_point = mem_printf("%s.0", number);
        if (tagged) {
            respell(node, with_point);
        }
        return tagged;
    }
    if (yaml_scalar_kind(&plain) != YAML_FLOAT) {
        return false;
    }
    respell(node, number);
    return true;
}

static char *without_underscores(const char *text)
{
    char *copy = mem_strdup(text);
    size_t len = 0;
    for (const char *at = text; *at != '\0'; at++) {
        /* Only digits may be separated: `_1` is a word. */
        if (*at != '_' || len == 0 || !(ascii_is_digit(text[0]) || len > 1)) {
            copy[len++] = *at;
        }
    }
    copy[len] = '\0';
    return copy;
}

bool yaml_resolve_python(struct yaml_node *node, const char *tag)
{
    char *AUTO_FREE number = without_underscores(node->text);
    if (tag == NULL) {
        if (!node->quoted && yaml_scalar_kind(node) != YAML_NULL && !resolve_bool(node)
            && !resolve_int(node, number) && !resolve_float(node, number, false)) {
            /* YAML 1.2 would read 08 and 0o7 as numbers. */
            node->quoted = yaml_scalar_kind(node) != YAML_STR;
        }
        return true;
    }
    if (strcmp(tag, "str") == 0) {
        node->quoted = true;
        return true;
    }
    if (strcmp(tag, "null") == 0) {
        respell(node, "null");
        return true;
    }
    return (strcmp(tag, "bool") == 0 && resolve_bool(node))
           || (strcmp(tag, "int") == 0 && resolve_int(node, number))
           || (strcmp(tag, "float") == 0 && resolve_float(node, number, true));
}
