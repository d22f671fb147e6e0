/* SPDX-License-Identifier: Apache-2.0 */
/* literal.c – prints YAML nodes as YAML, JSON or Python literals. */
#include "client/convert/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/json.h"
#include "core/spec/spec_sections.h"
#include "core/value.h"
#include "core/value_python.h"

static bool is_python(enum literal_style style)
{
    return style == LITERAL_REPR || style == LITERAL_STR;
}

static void print_string(const char *text, enum literal_style style, struct strbuf *out)
{
    switch (style) {
    case LITERAL_YAML:
        spec_print_text(text, out);
        return;
    case LITERAL_JSON:
        json_emit_str(str_from(text), out);
        return;
    case LITERAL_REPR:
        python_print_repr(text, out);
        return;
    case LITERAL_STR:
        strbuf_adds(out, text);
        return;
    }
    UNREACHABLE();
}

/* An integer beyond 64 bits, which YAML_FLOAT includes. */
static bool is_huge(const struct yaml_node *node)
{
    return node->text[strspn(node->text, "+-0123456789")] == '\0';
}

static double float_of(const struct yaml_node *node)
{
    double value = node->text[0] == '-' ? -(double)INFINITY : (double)INFINITY;
    IGNORE_ERR(yaml_as_f64(node, &value), "beyond a double, it is infinite");
    return value;
}

static void print_float(double value, enum literal_style style, struct strbuf *out)
{
    if (isnan(value)) {
        strbuf_adds(out, is_python(style)        ? "nan"
                         : style == LITERAL_YAML ? ".nan"
                                                 : "NaN");
    } else if (isinf(value)) {
        strbuf_addf(out, "%s%s", value < 0 ? "-" : "",
                    is_python(style)        ? "inf"
                    : style == LITERAL_YAML ? ".inf"
                                            : "Infinity");
    } else {
        value_print_python((struct value){ .kind = VALUE_FLOAT,
                                           .as.real = value,
                                           .decimal_point = true },
                           out);
    }
}

static void
print_scalar(const struct yaml_node *node, enum literal_style style, struct strbuf *out)
{
    enum yaml_scalar_kind kind = yaml_scalar_kind(node);
    if (kind == YAML_STR) {
        print_string(node->text, style, out);
    } else if (kind == YAML_FLOAT && style != LITERAL_YAML && !is_huge(node)) {
        print_float(float_of(node), style, out);
    } else if (kind == YAML_NULL) {
        strbuf_adds(out, is_python(style) ? "None" : "null");
    } else if (kind == YAML_BOOL && is_python(style)) {
        strbuf_adds(out, strcmp(node->text, "true") == 0 ? "True" : "False");
    } else {
        strbuf_adds(out, node->text); /* yaml_parse_python has respelled it */
    }
}

/* As deep as YAML_DEPTH_MAX allows. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
print_node(const struct yaml_node *node, enum literal_style style, struct strbuf *out)
{
    if (node->kind == YAML_SCALAR) {
        print_scalar(node, style, out);
        return;
    }
    bool map = node->kind == YAML_MAP;
    enum literal_style inner = style == LITERAL_STR ? LITERAL_REPR : style;
    strbuf_addc(out, map ? '{' : '[');
    for (size_t i = 0; i < node->len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        if (map) {
            print_string(node->keys[i]->text, inner, out);
            strbuf_adds(out, ": ");
        }
        print_node(node->items[i], inner, out);
    }
    strbuf_addc(out, map ? '}' : ']');
}

const char *literal_text(struct conversion *c,
                         const struct yaml_node *node,
                         enum literal_style style)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    print_node(node, style, &text);
    return draft_keep(&c->draft, "%s", strbuf_cstr(&text));
}

const char *
literal_string(struct conversion *c, const char *text, enum literal_style style)
{
    struct strbuf AUTO_STRBUF out = STRBUF_INIT(YAML_BYTES_MAX);
    print_string(text, style, &out);
    return draft_keep(&c->draft, "%s", strbuf_cstr(&out));
}

const char *literal_float(struct conversion *c, double value, enum literal_style style)
{
    struct strbuf AUTO_STRBUF out = STRBUF_INIT(YAML_BYTES_MAX);
    print_float(value, style, &out);
    return draft_keep(&c->draft, "%s", strbuf_cstr(&out));
}

static bool is_plain_scalar(const struct yaml_node *node)
{
    return node->kind == YAML_SCALAR
           && (yaml_scalar_kind(node) != YAML_FLOAT
               || (isfinite(float_of(node)) && !is_huge(node)));
}

bool literal_is_choice(const struct yaml_node *node)
{
    bool plain = node->kind == YAML_SEQ || is_plain_scalar(node);
    for (size_t i = 0; i < node->len; i++) {
        plain = plain && is_plain_scalar(node->items[i]);
    }
    return plain;
}
