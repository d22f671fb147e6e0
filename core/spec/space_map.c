/* SPDX-License-Identifier: Apache-2.0 */
/* space_map.c – points of one search space seen in another.
 * Owns nothing. Knows how parameters of two spaces correspond. Does not know sweeps,
 * revisions or why a space was edited. */
#include "core/spec/space_map.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "core/spec/expr.h"
#include "core/spec/point.h"

/* ---- layout ---- */

static bool same_items(const struct param *a, const struct param *b)
{
    if (a->items_len != b->items_len) {
        return false;
    }
    for (size_t k = 0; k < a->items_len; k++) {
        /* 1 and 1.0 are equal values, but programs are given different words */
        if (a->items[k].kind != b->items[k].kind
            || !value_eq(a->items[k], b->items[k])) {
            return false;
        }
    }
    return true;
}

bool space_same_spelling(const struct param *a, const struct param *b)
{
    bool same = a->decimal_point == b->decimal_point && a->items_len == b->items_len;
    for (size_t k = 0; same && k < a->items_len; k++) {
        same =
            strcmp(text_or(a->items[k].spelling, ""), text_or(b->items[k].spelling, ""))
            == 0;
    }
    return same;
}

static bool same_expr(const struct expr *a, const struct expr *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(expr_text(a), expr_text(b)) == 0;
}

static bool same_computed(const struct space *a, const struct space *b)
{
    bool same = a->computed_len == b->computed_len;
    for (size_t k = 0; same && k < a->computed_len; k++) {
        const struct param *of_a = &a->params[a->len + k];
        const struct param *of_b = &b->params[b->len + k];
        same = strcmp(of_a->name, of_b->name) == 0
               && same_expr(of_a->computed, of_b->computed)
               && same_expr(of_a->when, of_b->when);
    }
    return same;
}

bool space_extends_layout(const struct space *a, const struct space *b)
{
    if (a->open != b->open || a->len > b->len || !same_computed(a, b)) {
        return false;
    }
    for (size_t i = a->len; i < b->len; i++) {
        if (!space_is_on_request(b, i)) {
            return false;
        }
    }
    for (size_t i = 0; i < a->len; i++) {
        const struct param *of_a = &a->params[i];
        const struct param *of_b = &b->params[i];
        if (of_a->kind != of_b->kind || strcmp(of_a->name, of_b->name) != 0
            || of_a->in_command != of_b->in_command || !same_items(of_a, of_b)
            || !space_same_spelling(of_a, of_b)) {
            return false;
        }
    }
    return true;
}

static bool same_values(const struct param *a, const struct param *b)
{
    bool same = a->kind == b->kind && a->low == b->low && a->high == b->high
                && a->step == b->step && a->log == b->log && a->grid == b->grid
                && a->ordered == b->ordered && a->items_len == b->items_len;
    for (size_t k = 0; same && k < a->items_len; k++) {
        same = value_eq(a->items[k], b->items[k]);
    }
    return same;
}

bool space_same_points(const struct space *a, const struct space *b)
{
    bool same =
        a->len == b->len && a->forbids_len == b->forbids_len && same_computed(a, b);
    for (size_t i = 0; same && i < a->len; i++) {
        const struct param *of_a = &a->params[i];
        const struct param *of_b = &b->params[i];
        same = strcmp(of_a->name, of_b->name) == 0 && same_values(of_a, of_b)
               && same_expr(of_a->when, of_b->when)
               && of_a->has_guess == of_b->has_guess && of_a->guess == of_b->guess;
    }
    for (size_t i = 0; same && i < a->forbids_len; i++) {
        same = same_expr(a->forbids[i], b->forbids[i]);
    }
    return same;
}

/* ---- values ---- */

static bool
map_choice(const struct param *param, struct value value, double *internal_out)
{
    for (size_t k = 0; k < param->items_len; k++) {
        if (value_eq(param->items[k], value)) {
            *internal_out = (double)k;
            return true;
        }
    }
    return false;
}

bool space_map_value(const struct space *to,
                     size_t i,
                     struct value value,
                     double *internal_out)
{
    const struct param *param = &to->params[i];
    double v = 0.0;
    if (param->kind == PARAM_CHOICE) {
        return map_choice(param, value, internal_out);
    }
    if (!value_number(value, &v) || !point_value_is_legal(to, i, v)) {
        return false;
    }
    *internal_out = v;
    return true;
}

/* Most edits keep a parameter's place. */
static int32_t find_near(const struct space *to, size_t i, const char *name)
{
    if (i < to->len && strcmp(to->params[i].name, name) == 0) {
        return (int32_t)i;
    }
    return space_find_all(to, name);
}

bool space_map_point(const struct space *from,
                     const struct space *to,
                     const double *x_from,
                     double *x_to_out)
{
    ASSERT(x_from != x_to_out);
    for (size_t i = 0; i < to->len; i++) {
        x_to_out[i] = (double)NAN;
    }
    for (size_t i = 0; i < space_len_all(from); i++) {
        double v = space_at(from, i, x_from);
        int32_t at = isnan(v) ? -1 : find_near(to, i, from->params[i].name);
        if (isnan(v) || at >= (int32_t)to->len || (at < 0 && i >= from->len)) {
            continue;
        }
        if (at < 0
            || !space_map_value(to, (size_t)at, space_value(from, i, v),
                                &x_to_out[at])) {
            return false;
        }
    }
    /* A trial that got another value than `to` computes is outside that space. */
    for (size_t i = to->len; i < space_len_all(to); i++) {
        int32_t at = space_find_all(from, to->params[i].name);
        if (at >= 0
            && !value_eq(
                space_value(from, (size_t)at, space_at(from, (size_t)at, x_from)),
                space_value(to, i, space_at(to, i, x_to_out)))) {
            return false;
        }
    }
    return true;
}

bool space_allows_point(const struct space *from,
                        const struct space *to,
                        const double *x_from)
{
    AUTO_FREE double *x = mem_alloc_array(to->len, sizeof *x);
    if (!space_map_point(from, to, x_from, x)) {
        return false;
    }
    for (size_t k = 0; k < to->len; k++) {
        uint32_t i = to->topo[k];
        const struct expr *when = to->params[i].when;
        bool active = when == NULL || expr_eval(when, to, x) == TRUTH_TRUE;
        if (active == isnan(x[i]) && !(active && space_is_on_request(to, i))) {
            return false;
        }
    }
    return !space_is_forbidden(to, x);
}
