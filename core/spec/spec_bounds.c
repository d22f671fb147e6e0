/* SPDX-License-Identifier: Apache-2.0 */
/* spec_bounds.c – parses the bounds of ranges.
 *
 * `b: {int: [1, a]}` becomes the widest possible range, [1, high of a], and the
 * forbidden region `b > a`. Code that handles ranges and `forbid` thus handles such
 * bounds too. */
#include "core/spec/internal.h"

#include <math.h>

/* Integer bounds stay exact in a double up to here. */
#define EXACT_MAX 9007199254740992.0

enum side {
    LOW,
    HIGH
};

/* ---- what depends on what ---- */

/* The parameter that a bound of parameter i names; -1: none. */
static int32_t
named_by(struct spec_item item, const struct space *space, size_t i, enum side side)
{
    const struct yaml_node *param = item.node->items[i];
    const struct yaml_node *range = yaml_get(param, "int");
    range = range != NULL ? range : yaml_get(param, "float");
    double number = 0.0;
    if (range == NULL || range->kind != YAML_SEQ || range->len != 2
        || range->items[side]->kind != YAML_SCALAR
        || yaml_as_f64(range->items[side], &number) == ERR_OK) {
        return -1;
    }
    return space_find(space, range->items[side]->text);
}

/* A parameter that i waits for; -1: none. */
static int32_t waits_for(struct spec_item item,
                         const struct space *space,
                         size_t i,
                         const bool *placed)
{
    for (int side = LOW; side <= HIGH; side++) {
        int32_t other = named_by(item, space, i, (enum side)side);
        if (other >= 0 && !placed[other]) {
            return other;
        }
    }
    return -1;
}

static void
fail_cycle(struct spec_item item, const struct space *space, const bool *placed)
{
    struct strbuf AUTO_STRBUF path = STRBUF_INIT(ERR_MSG_SIZE);
    size_t at = 0;
    while (placed[at]) {
        at++;
    }
    for (size_t i = 0; i < space->len; i++) { /* into the cycle */
        at = (size_t)waits_for(item, space, at, placed);
    }
    size_t first = at;
    strbuf_adds(&path, space->params[first].name);
    do {
        at = (size_t)waits_for(item, space, at, placed);
        strbuf_addf(&path, " -> %s", space->params[at].name);
    } while (at != first && !path.toobig);
    spec_fail(spec_at(item, item.node->items[first]),
              "the bounds of '%s' have a circular dependency: %s",
              space->params[first].name, strbuf_cstr(&path));
}

bool spec_order_bounds(struct spec_item item,
                       const struct space *space,
                       uint32_t *order_out)
{
    bool *AUTO_FREE placed = mem_alloc_array(space->len, sizeof *placed);
    size_t done = 0;
    while (done < space->len) {
        size_t before = done;
        for (size_t i = 0; i < space->len; i++) {
            if (!placed[i] && waits_for(item, space, i, placed) < 0) {
                placed[i] = true;
                order_out[done++] = (uint32_t)i;
            }
        }
        if (done == before) {
            fail_cycle(item, space, placed);
            return false;
        }
    }
    return true;
}

/* ---- reading ---- */

static bool read_name(struct spec_item item,
                      const struct space *space,
                      enum side side,
                      struct param *param)
{
    char found[SPEC_DESCRIBE_SIZE];
    int32_t i =
        item.node->kind == YAML_SCALAR ? space_find(space, item.node->text) : -1;
    if (i < 0) {
        AUTO_VEC VEC(const char *) names = {};
        for (size_t k = 0; k < space->len; k++) {
            vec_push(&names, space->params[k].name);
        }
        const char *nearest =
            item.node->kind == YAML_SCALAR
                ? str_nearest(str_from(item.node->text), names.ptr, names.len)
                : NULL;
        return spec_fail(
            item, "a bound of '%s' must be a number or a parameter, not %s%s%s%s",
            item.name, spec_describe(item.node, found),
            nearest != NULL ? ", did you mean '" : "", nearest != NULL ? nearest : "",
            nearest != NULL ? "'?" : "");
    }
    const struct param *other = &space->params[i];
    if (other->kind == PARAM_CHOICE) {
        return spec_fail(item,
                         "a bound of '%s' must be a number or an int or float "
                         "parameter, but '%s' is a choice",
                         item.name, other->name);
    }
    *(side == LOW ? &param->low_name : &param->high_name) = other->name;
    double value = side == LOW ? other->low : other->high;
    if (param->kind == PARAM_INT) {
        value = side == LOW ? ceil(value) : floor(value);
    }
    *(side == LOW ? &param->low : &param->high) = value + 0.0;
    return true;
}

static bool read_bound(struct spec_item item,
                       const struct space *space,
                       enum side side,
                       struct param *param)
{
    bool whole = param->kind == PARAM_INT;
    double value = 0.0;
    char found[SPEC_DESCRIBE_SIZE];
    if (yaml_as_f64(item.node, &value) != ERR_OK) {
        return read_name(item, space, side, param);
    }
    spec_describe(item.node, found);
    if (!isfinite(value)) {
        return spec_fail(item, "a bound of '%s' must be finite, not %s", item.name,
                         found);
    }
    if (whole && value != nearbyint(value)) {
        return spec_fail(item, "a bound of the int '%s' must be an integer, not %s",
                         item.name, found);
    }
    if (whole && fabs(value) > EXACT_MAX) {
        return spec_fail(item, "a bound of the int '%s' must be within ±2^53",
                         item.name);
    }
    *(side == LOW ? &param->low : &param->high) = value + 0.0;
    return true;
}

static bool fail_empty(struct spec_item item, const struct param *param)
{
    char low[NUM_TEXT_SIZE];
    char high[NUM_TEXT_SIZE];
    const struct yaml_node *node = item.node;
    if (param->low_name == NULL && param->high_name == NULL) {
        return spec_fail(item,
                         "the lower bound of '%s', %s, is above its upper bound, %s",
                         item.name, node->items[LOW]->text, node->items[HIGH]->text);
    }
    (void)num_format_f64(param->low, low);
    (void)num_format_f64(param->high, high);
    return spec_fail(item,
                     "the range of '%s' is empty: its lower bound is at least %s and "
                     "its upper bound at most %s",
                     item.name, low, high);
}

bool spec_read_bounds(struct spec_item item,
                      const struct space *space,
                      struct param *param)
{
    const struct yaml_node *node = item.node;
    char found[SPEC_DESCRIBE_SIZE];
    if (node->kind != YAML_SEQ) {
        return spec_fail(item, "'%s' needs two bounds, [low, high], not %s", item.name,
                         spec_describe(node, found));
    }
    if (node->len != 2) {
        return spec_fail(item, "'%s' needs two bounds, [low, high], not %zu", item.name,
                         node->len);
    }
    if (!read_bound(spec_at(item, node->items[LOW]), space, LOW, param)
        || !read_bound(spec_at(item, node->items[HIGH]), space, HIGH, param)) {
        return false;
    }
    if (param->low > param->high) {
        return fail_empty(item, param);
    }
    if (!isfinite(param->high - param->low)) {
        return spec_fail(item, "the range of '%s' is too wide for a double", item.name);
    }
    return true;
}

/* ---- relations ---- */

void spec_relate_bounds(struct spec_item item, struct space *space)
{
    for (size_t i = 0; i < space->len; i++) {
        const struct param *param = &space->params[i];
        const char *const names[] = { param->low_name, param->high_name };
        for (int side = LOW; side <= HIGH; side++) {
            if (names[side] != NULL) {
                AUTO_FREE char *text = mem_printf("%s %s %s", param->name,
                                                  side == LOW ? "<" : ">", names[side]);
                spec_forbid(spec_at(item, item.node->items[i]), space, text);
            }
        }
    }
    space->bounds_len = space->forbids_len;
}
