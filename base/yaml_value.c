/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_value.c – interprets YAML nodes by the YAML 1.2 core schema, and compares them.
 */
#include "base/ascii.h"
#include "base/base.h"
#include "base/yaml.h"

#include <math.h>

const char *yaml_kind_text(enum yaml_kind kind)
{
    static const char *const texts[] = { "scalar", "list", "map" };
    static_assert(ARRAY_LEN(texts) == YAML_KIND_NR, "one text a kind");
    ASSERT(kind < YAML_KIND_NR);
    return texts[kind];
}

static struct str text_of(const struct yaml_node *node)
{
    return (struct str){ node->text, node->text_len };
}

static bool is_null(struct str text)
{
    static const char *const words[] = { "", "null", "Null", "NULL", "~" };
    return str_is_one_of(text, words, ARRAY_LEN(words));
}

static bool is_true(struct str text)
{
    static const char *const words[] = { "true", "True", "TRUE" };
    return str_is_one_of(text, words, ARRAY_LEN(words));
}

static bool is_false(struct str text)
{
    static const char *const words[] = { "false", "False", "FALSE" };
    return str_is_one_of(text, words, ARRAY_LEN(words));
}

/* 0o17 or 0x1F, which are never negative. Digits that overflow are ERR_TOOBIG. */
static enum err_code parse_based(struct str text, int64_t *out)
{
    bool hex = str_starts(text, STR_LIT("0x"));
    if ((!hex && !str_starts(text, STR_LIT("0o"))) || text.len == 2) {
        return ERR_INVALID;
    }
    int base = hex ? 16 : 8;
    int64_t value = 0;
    for (size_t i = 2; i < text.len; i++) {
        int digit = ascii_hex_value(text.ptr[i]);
        if (digit < 0 || digit >= base) {
            return ERR_INVALID;
        }
        value = num_add_sat_i64(num_mul_sat_i64(value, base), digit);
    }
    if (value == INT64_MAX) {
        return ERR_TOOBIG;
    }
    *out = value;
    return ERR_OK;
}

static enum err_code parse_int(struct str text, int64_t *out)
{
    enum err_code code = num_parse_i64(text, out);
    return code == ERR_INVALID ? parse_based(text, out) : code;
}

/* Infinity and NaN as YAML spells them. */
static bool parse_special(struct str text, double *out)
{
    static const char *const nans[] = { ".nan", ".NaN", ".NAN" };
    static const char *const infs[] = { ".inf", ".Inf", ".INF" };
    if (str_is_one_of(text, nans, ARRAY_LEN(nans))) {
        *out = (double)NAN;
        return true;
    }
    bool has_sign = text.len > 0 && (text.ptr[0] == '-' || text.ptr[0] == '+');
    if (str_is_one_of(str_sub(text, has_sign ? 1 : 0, text.len), infs,
                      ARRAY_LEN(infs))) {
        *out = has_sign && text.ptr[0] == '-' ? -(double)INFINITY : (double)INFINITY;
        return true;
    }
    return false;
}

static enum err_code parse_float(struct str text, double *out)
{
    return parse_special(text, out) ? ERR_OK : num_parse_f64(text, out);
}

enum yaml_scalar_kind yaml_scalar_kind(const struct yaml_node *node)
{
    ASSERT(node->kind == YAML_SCALAR);
    struct str text = text_of(node);
    int64_t integer = 0;
    double number = 0;
    if (node->quoted) {
        return YAML_STR;
    }
    if (is_null(text)) {
        return YAML_NULL;
    }
    if (is_true(text) || is_false(text)) {
        return YAML_BOOL;
    }
    enum err_code code = parse_int(text, &integer);
    if (code == ERR_OK) {
        return YAML_INT;
    }
    /* An integer beyond int64_t, or a real even beyond double, is a number all the
     * same; reading it gives ERR_TOOBIG. */
    if (code == ERR_TOOBIG || parse_float(text, &number) != ERR_INVALID) {
        return YAML_FLOAT;
    }
    return YAML_STR;
}

enum err_code yaml_as_i64(const struct yaml_node *node, int64_t *out)
{
    if (node->kind != YAML_SCALAR || yaml_scalar_kind(node) != YAML_INT) {
        return ERR_INVALID;
    }
    return parse_int(text_of(node), out);
}

enum err_code yaml_as_f64(const struct yaml_node *node, double *out)
{
    if (node->kind != YAML_SCALAR) {
        return ERR_INVALID;
    }
    enum yaml_scalar_kind kind = yaml_scalar_kind(node);
    int64_t integer = 0;
    if (kind == YAML_INT && parse_based(text_of(node), &integer) == ERR_OK) {
        *out = (double)integer;
        return ERR_OK;
    }
    if (kind != YAML_INT && kind != YAML_FLOAT) {
        return ERR_INVALID;
    }
    enum err_code code = parse_float(text_of(node), out);
    /* 0x with too many digits is a number that only hexadecimal could read. */
    return code == ERR_INVALID ? ERR_TOOBIG : code;
}

enum err_code yaml_as_bool(const struct yaml_node *node, bool *out)
{
    if (node->kind != YAML_SCALAR || yaml_scalar_kind(node) != YAML_BOOL) {
        return ERR_INVALID;
    }
    *out = is_true(text_of(node));
    return ERR_OK;
}

size_t yaml_find(const struct yaml_node *node, const char *key)
{
    if (node->kind != YAML_MAP) {
        return node->len;
    }
    for (size_t i = 0; i < node->len; i++) {
        if (str_eq_c(text_of(node->keys[i]), key)) {
            return i;
        }
    }
    return node->len;
}

const struct yaml_node *yaml_get(const struct yaml_node *node, const char *key)
{
    if (node == NULL) {
        return NULL;
    }
    size_t at = yaml_find(node, key);
    return node->kind == YAML_MAP && at < node->len ? node->items[at] : NULL;
}

/* ---- equality ---- */

static bool scalar_equal(const struct yaml_node *a, const struct yaml_node *b)
{
    enum yaml_scalar_kind kind = yaml_scalar_kind(a);
    if (kind != yaml_scalar_kind(b)) {
        return false;
    }
    double x = 0;
    double y = 0;
    int64_t i = 0;
    int64_t j = 0;
    switch (kind) {
    case YAML_NULL:
        return true;
    case YAML_BOOL:
        return is_true(text_of(a)) == is_true(text_of(b));
    case YAML_INT:
        return yaml_as_i64(a, &i) == ERR_OK && yaml_as_i64(b, &j) == ERR_OK && i == j;
    case YAML_FLOAT:
        if (yaml_as_f64(a, &x) == ERR_OK && yaml_as_f64(b, &y) == ERR_OK) {
            return x == y || (isnan(x) && isnan(y));
        }
        return str_eq(text_of(a), text_of(b));
    case YAML_STR:
        return str_eq(text_of(a), text_of(b));
    case YAML_SCALAR_KIND_NR:
        break;
    }
    UNREACHABLE();
}

/* The value of b that stands against items[i] of a; most maps have the same order. */
static const struct yaml_node *
partner(const struct yaml_node *a, const struct yaml_node *b, size_t i)
{
    if (a->kind != YAML_MAP || str_eq(text_of(a->keys[i]), text_of(b->keys[i]))) {
        return b->items[i];
    }
    return yaml_get(b, a->keys[i]->text);
}

bool yaml_equal(const struct yaml_node *a, const struct yaml_node *b)
{
    struct pair {
        const struct yaml_node *a;
        const struct yaml_node *b;
    };
    AUTO_VEC VEC(struct pair) todo = {};
    vec_push(&todo, ((struct pair){ a, b }));
    while (todo.len > 0) {
        struct pair pair = vec_pop(&todo);
        if (pair.b == NULL || pair.a->kind != pair.b->kind
            || pair.a->len != pair.b->len) {
            return false;
        }
        if (pair.a->kind == YAML_SCALAR && !scalar_equal(pair.a, pair.b)) {
            return false;
        }
        for (size_t i = 0; i < pair.a->len; i++) {
            struct pair child = { pair.a->items[i], partner(pair.a, pair.b, i) };
            vec_push(&todo, child);
        }
    }
    return true;
}
