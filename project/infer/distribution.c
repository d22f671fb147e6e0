/* SPDX-License-Identifier: Apache-2.0 */
/* distribution.c – converts the distributions of other tools to ranges. A sweep file
 * has bounds, scales and steps, so a normal distribution becomes a uniform range. */
#include "project/infer/distribution.h"

#include <math.h>
#include <stdio.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/num.h"
#include "base/vec.h"
#include "core/spec/spec_sections.h"

enum {
    LISTED_MAX = 64, /* values that are written as a list */
    DIGITS = 9       /* exp(log(0.1)) is not exactly 0.1 */
};

void number_print(double value, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    strbuf_add(out, text, num_format_f64(value, text));
}

double number_round(double value, int digits)
{
    char text[NUM_TEXT_SIZE];
    double out = value;
    (void)snprintf(text, sizeof text, "%.*g", digits, value);
    IGNORE_ERR(num_parse_f64(str_from(text), &out), "it was printed as a number");
    return out;
}

static bool is_integer(double value)
{
    return fabs(value) < 9e15 && value == nearbyint(value);
}

static void put_range(
    const char *kind, double low, double high, const char *more, struct strbuf *out)
{
    strbuf_addf(out, "{%s: [", kind);
    number_print(number_round(low, DIGITS), out);
    strbuf_adds(out, ", ");
    number_print(number_round(high, DIGITS), out);
    strbuf_addf(out, "]%s}", more);
}

/* The bounds and the multiples between them, one by one. */
static void put_listed(const struct distribution *distribution, struct strbuf *out)
{
    double value = distribution->a;
    strbuf_adds(out, "{choice: [");
    number_print(number_round(value, DIGITS), out);
    while (value < distribution->b) {
        value =
            fmin((floor(value / distribution->step + 1e-9) + 1) * distribution->step,
                 distribution->b);
        strbuf_adds(out, ", ");
        number_print(number_round(value, DIGITS), out);
    }
    strbuf_adds(out, "]}");
}

static const char *put_steps(const struct distribution *distribution,
                             struct strbuf *out)
{
    double step = distribution->step;
    double low = nearbyint(distribution->a / step) * step;
    double high = nearbyint(distribution->b / step) * step;
    bool log = distribution->kind == DISTRIBUTION_LOG;
    bool aligned = fabs(low - distribution->a) < step * 1e-9
                   && fabs(high - distribution->b) < step * 1e-9;
    if (distribution->clipped && !aligned
        && (distribution->b - distribution->a) / step < LISTED_MAX) {
        put_listed(distribution, out);
        return NULL;
    }
    const char *kind = is_integer(step) && is_integer(low) ? "int" : "float";
    if (step == 1 && log && low >= 1) {
        put_range(kind, low, high, ", scale: log", out);
        return NULL;
    }
    char more[NUM_TEXT_SIZE + 16] = "";
    if (step != 1 || kind[0] == 'f') {
        char text[NUM_TEXT_SIZE];
        num_format_f64(step, text);
        (void)snprintf(more, sizeof more, ", step: %s", text);
    }
    put_range(kind, low, high, more, out);
    return log ? "searched in linear steps, not on a log scale" : NULL;
}

static const char *put_plain(const struct distribution *distribution,
                             struct strbuf *out)
{
    bool log = distribution->kind == DISTRIBUTION_LOG && distribution->a > 0;
    if (distribution->integer) {
        put_range("int", distribution->a, distribution->b, log ? ", scale: log" : "",
                  out);
    } else {
        put_range("float", distribution->a, distribution->b,
                  log && distribution->grid ? ", scale: log, grid: 10"
                  : log                     ? ", scale: log"
                  : distribution->grid      ? ", grid: 10"
                                            : "",
                  out);
    }
    return distribution->grid && !distribution->integer
               ? "the grid uses ten values of this range"
               : NULL;
}

const char *distribution_print(const struct distribution *distribution,
                               struct strbuf *out)
{
    struct distribution bounds = *distribution;
    if (distribution->kind == DISTRIBUTION_NORMAL
        || distribution->kind == DISTRIBUTION_LOG_NORMAL) {
        bool log = distribution->kind == DISTRIBUTION_LOG_NORMAL;
        bounds.kind = log ? DISTRIBUTION_LOG : DISTRIBUTION_UNIFORM;
        bounds.a = distribution->a - 3 * distribution->b;
        bounds.b = distribution->a + 3 * distribution->b;
        if (log) {
            bounds.a = exp(bounds.a);
            bounds.b = exp(bounds.b);
        }
    }
    const char *differs =
        bounds.step > 0 ? put_steps(&bounds, out) : put_plain(&bounds, out);
    return bounds.kind != distribution->kind
               ? "normal distribution replaced by mean ± 3 standard deviations"
               : differs;
}

/* ---- nodes ---- */

const struct yaml_node *node_get(const struct yaml_node *node, const char *key)
{
    return node != NULL ? yaml_get(node, key) : NULL;
}

double node_number(const struct yaml_node *node, double otherwise)
{
    double value = otherwise;
    if (node != NULL) {
        IGNORE_ERR(yaml_as_f64(node, &value), "then it is as if it was not there");
    }
    return value;
}

const char *node_text(const struct yaml_node *node, const char *otherwise)
{
    return node != NULL && node->kind == YAML_SCALAR ? node->text : otherwise;
}

/* As deep as YAML_DEPTH_MAX allows. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void put_json(const struct yaml_node *node, struct strbuf *out)
{
    if (node->kind == YAML_SCALAR && yaml_scalar_kind(node) != YAML_STR) {
        strbuf_adds(out, node->text[0] != '\0' ? node->text : "null");
        return;
    }
    if (node->kind == YAML_SCALAR) {
        json_emit_str(str_from_n(node->text, node->text_len), out);
        return;
    }
    bool map = node->kind == YAML_MAP;
    strbuf_addc(out, map ? '{' : '[');
    for (size_t i = 0; i < node->len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        if (map) {
            json_emit_str(str_from(node->keys[i]->text), out);
            strbuf_adds(out, ": ");
        }
        put_json(node->items[i], out);
    }
    strbuf_addc(out, map ? '}' : ']');
}

static bool is_flat(const struct yaml_node *node)
{
    bool flat = node->kind != YAML_MAP;
    for (size_t i = 0; node->kind == YAML_SEQ && i < node->len; i++) {
        flat = flat && node->items[i]->kind == YAML_SCALAR;
    }
    return flat;
}

void node_print(const struct yaml_node *node, struct strbuf *out)
{
    if (node->kind == YAML_SCALAR && yaml_scalar_kind(node) == YAML_STR) {
        spec_print_text(node->text, out);
    } else if (is_flat(node)) {
        put_json(node, out);
    } else {
        struct strbuf AUTO_STRBUF json = STRBUF_INIT(YAML_BYTES_MAX);
        put_json(node, &json);
        json_emit_str(strbuf_str(&json), out);
    }
}

const char *
choices_print(const struct yaml_node *const *items, size_t len, struct strbuf *out)
{
    VEC(const struct yaml_node *) unique = { 0 };
    bool numbers = true;
    for (size_t i = 0; i < len; i++) {
        bool seen = false;
        for (size_t k = 0; k < unique.len; k++) {
            seen = seen || yaml_equal(items[i], unique.ptr[k]);
        }
        if (!seen) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&unique, items[i]);
        }
        numbers = numbers && !isnan(node_number(items[i], (double)NAN));
    }
    bool range = numbers && unique.len == 2; /* which a bare list could be */
    strbuf_adds(out, range ? "{choice: [" : "[");
    for (size_t i = 0; i < unique.len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        node_print(unique.ptr[i], out);
    }
    strbuf_adds(out, range ? "]}" : "]");
    bool twice = unique.len < len;
    vec_fini(&unique);
    return twice ? "duplicates removed; all values are equally likely" : NULL;
}
