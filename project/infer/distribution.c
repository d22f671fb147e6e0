/* SPDX-License-Identifier: Apache-2.0 */
/* distribution.c – ranges that stand for distributions.
 * Owns nothing. Knows that a sweep file has bounds, a scale and steps, but no bell
 * curves.
 */
#include "project/infer/distribution.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/num.h"
#include "base/vec.h"
#include "core/spec/spec_sections.h"

enum {
    LISTED_MAX = 64
}; /* values that are written one by one */

static void put(double value, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    strbuf_add(out, text, num_format_f64(value, text));
}

/* exp(log(0.1)) is not quite 0.1. */
static double neat(double value)
{
    char text[NUM_TEXT_SIZE];
    double out = value;
    (void)snprintf(text, sizeof text, "%.9g", value);
    IGNORE_ERR(num_parse_f64(str_from(text), &out), "it was printed as a number");
    return out;
}

static bool is_whole(double value)
{
    return fabs(value) < 9e15 && value == nearbyint(value);
}

static void put_range(
    const char *kind, double low, double high, const char *more, struct strbuf *out)
{
    strbuf_addf(out, "{%s: [", kind);
    put(neat(low), out);
    strbuf_adds(out, ", ");
    put(neat(high), out);
    strbuf_addf(out, "]%s}", more);
}

/* The bounds and the multiples between them, one by one. */
static void put_listed(const struct spread *spread, struct strbuf *out)
{
    double value = spread->a;
    strbuf_adds(out, "{choice: [");
    put(neat(value), out);
    while (value < spread->b) {
        value =
            fmin((floor(value / spread->step + 1e-9) + 1) * spread->step, spread->b);
        strbuf_adds(out, ", ");
        put(neat(value), out);
    }
    strbuf_adds(out, "]}");
}

static const char *put_steps(const struct spread *spread, struct strbuf *out)
{
    double step = spread->step;
    double low = nearbyint(spread->a / step) * step;
    double high = nearbyint(spread->b / step) * step;
    bool log = spread->kind == SPREAD_LOG;
    bool aligned =
        fabs(low - spread->a) < step * 1e-9 && fabs(high - spread->b) < step * 1e-9;
    if (spread->clipped && !aligned && (spread->b - spread->a) / step < LISTED_MAX) {
        put_listed(spread, out);
        return NULL;
    }
    const char *kind = is_whole(step) && is_whole(low) ? "int" : "float";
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
    return log ? "searched evenly in steps, not by orders of magnitude" : NULL;
}

static const char *put_plain(const struct spread *spread, struct strbuf *out)
{
    bool log = spread->kind == SPREAD_LOG && spread->a > 0;
    if (spread->whole) {
        put_range("int", spread->a, spread->b, log ? ", scale: log" : "", out);
    } else {
        put_range("float", spread->a, spread->b,
                  log && spread->grid ? ", scale: log, grid: 10"
                  : log               ? ", scale: log"
                  : spread->grid      ? ", grid: 10"
                                      : "",
                  out);
    }
    return spread->grid && !spread->whole ? "the grid has ten values of it" : NULL;
}

const char *spread_print(const struct spread *spread, struct strbuf *out)
{
    struct spread bounds = *spread;
    if (spread->kind == SPREAD_NORMAL || spread->kind == SPREAD_LOG_NORMAL) {
        bool log = spread->kind == SPREAD_LOG_NORMAL;
        bounds.kind = log ? SPREAD_LOG : SPREAD_UNIFORM;
        bounds.a = spread->a - 3 * spread->b;
        bounds.b = spread->a + 3 * spread->b;
        if (log) {
            bounds.a = exp(bounds.a);
            bounds.b = exp(bounds.b);
        }
    }
    const char *differs =
        bounds.step > 0 ? put_steps(&bounds, out) : put_plain(&bounds, out);
    return bounds.kind != spread->kind
               ? "a bell curve: searched evenly within three standard deviations"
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
    return twice ? "a value that stood there twice is as likely as the others" : NULL;
}
