/* SPDX-License-Identifier: Apache-2.0 */
/* spec_relate.c – parses `order` and `sum`, and translates them into `forbid`
 * expressions. */
#include "core/spec/internal.h"

#include "core/spec/expr.h"

#include <math.h>

/* Bounds such as 0.1 are no exact numbers, and neither are their sums. */
#define SUM_SLACK 1e-9

static bool check_name(struct spec_item item, const struct space *space)
{
    AUTO_VEC VEC(const char *) names = {};
    const char *text = NULL;
    if (!spec_text(item, &text)) {
        return false;
    }
    for (size_t i = 0; i < space->len; i++) {
        if (space->params[i].kind != PARAM_CHOICE) {
            vec_push(&names, space->params[i].name);
        }
    }
    int32_t param = space_find(space, text);
    return (param >= 0 && space->params[param].kind != PARAM_CHOICE)
           || spec_unknown(item, "numeric parameter", names.ptr, names.len);
}

/* A list of numeric parameters, at least two. */
static bool check_names(struct spec_item item, const struct space *space)
{
    char name[ERR_MSG_SIZE];
    if (!spec_list(item, PARAMS_MAX)) {
        return false;
    }
    if (item.node->len < 2) {
        return spec_fail(item, "'%s' needs at least two parameters",
                         spec_name(item, name));
    }
    for (size_t i = 0; i < item.node->len; i++) {
        if (!check_name(spec_at(item, item.node->items[i]), space)) {
            return false;
        }
    }
    return true;
}

void spec_forbid(struct spec_item item, struct space *space, const char *text)
{
    struct err problem = {};
    struct expr *expr = NULL;
    size_t at = 0;
    if (space->forbids_len == FORBID_MAX) {
        spec_fail(item, "the space has more than %d relations", FORBID_MAX);
    } else if (expr_parse(str_from(text), space, &expr, &at, &problem) != ERR_OK) {
        spec_fail(item, "%s", problem.msg);
    } else {
        space->forbids =
            mem_realloc_array(space->forbids, space->forbids_len + 1, sizeof(void *));
        space->forbids[space->forbids_len++] = expr;
    }
}

static void read_order(struct spec_item item, struct space *space)
{
    if (!check_names(item, space)) {
        return;
    }
    for (size_t i = 1; i < item.node->len; i++) {
        AUTO_FREE char *text = mem_printf("%s > %s", item.node->items[i - 1]->text,
                                          item.node->items[i]->text);
        spec_forbid(item, space, text);
    }
}

/* A sum that no values reach would only be found out by drawing points. */
static bool check_sum(struct spec_item is,
                      struct spec_item of,
                      double wanted,
                      const struct space *space)
{
    double low = 0;
    double high = 0;
    for (size_t i = 0; i < of.node->len; i++) {
        const struct param *param =
            &space->params[space_find(space, of.node->items[i]->text)];
        if (param->when != NULL) {
            return true; /* it may be absent */
        }
        low += param->low;
        high += param->high;
    }
    double slack = SUM_SLACK * (fabs(low) + fabs(high));
    if (wanted >= low - slack && wanted <= high + slack) {
        return true;
    }
    char from[NUM_TEXT_SIZE];
    char to[NUM_TEXT_SIZE];
    num_format_f64(low, from);
    num_format_f64(high, to);
    return spec_fail(is,
                     "these parameters cannot reach that sum: it ranges from %s to %s",
                     from, to);
}

static void read_sum(struct spec_item item, struct space *space)
{
    struct spec_map map = spec_map(item);
    struct spec_item of = spec_need(&map, "of", ", such as 'of: [a, b]'");
    double is = 0.0;
    char number[NUM_TEXT_SIZE];
    struct spec_item value = spec_need(&map, "is", ", such as 'is: 1'");
    spec_f64(value, &is);
    if (!spec_map_end(&map) || !check_names(of, space)
        || !check_sum(value, of, is, space)) {
        return;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < of.node->len; i++) {
        strbuf_addf(&text, "%s%s", i > 0 ? " + " : "", of.node->items[i]->text);
    }
    (void)num_format_f64(is, number);
    strbuf_addf(&text, " != %s", number);
    spec_forbid(item, space, strbuf_cstr(&text));
}

void spec_read_relations(struct spec_item order,
                         struct spec_item sum,
                         struct space *space)
{
    const struct yaml_node *node = order.node;
    bool several = node != NULL && node->kind == YAML_SEQ && node->len > 0
                   && node->items[0]->kind == YAML_SEQ;
    if (node != NULL && !several) {
        read_order(order, space);
    }
    for (size_t i = 0; several && i < node->len; i++) {
        read_order(spec_at(order, node->items[i]), space);
    }
    node = sum.node;
    several = node != NULL && node->kind == YAML_SEQ;
    if (node != NULL && !several) {
        read_sum(sum, space);
    }
    for (size_t i = 0; several && i < node->len; i++) {
        read_sum(spec_at(sum, node->items[i]), space);
    }
}
