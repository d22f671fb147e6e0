/* SPDX-License-Identifier: Apache-2.0 */
/* space.c – values of parameters, conditions, sizes.
 * Owns the memory of a space. Knows how a legal internal value is made and named. Does
 * not know files (spec_space.c reads them) or search.
 *
 * Stepped values: low and step are scaled by 10^step_decimals to integers below 2^53,
 * so that (L + k S) / 10^d is a division of two exact numbers, which rounds to the
 * double nearest to that decimal. The reader of the file refuses what does not fit. */
#include "core/spec/space.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/vec.h"
#include "core/spec/expr.h"
#include "core/spec/linear.h"
#include "core/spec/logscale.h"
#include "core/spec/point.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static const double powers_of_ten[] = {
    1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,  1e10, 1e11,
    1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22,
};

/* ---- memory ---- */

static void free_text(const char *owned)
{
    char *text = NULL;
    memcpy(&text, &owned, sizeof text);
    mem_free(text);
}

static void param_fini(struct param *param)
{
    for (size_t i = 0; i < param->items_len; i++) {
        if (value_has_str(param->items[i])) {
            free_text(param->items[i].as.str);
        }
        free_text(param->items[i].spelling);
    }
    mem_free(param->items);
    mem_free(param->weights);
    mem_free(param->name);
    expr_destroy(param->when);
    expr_destroy(param->computed);
}

void space_destroy(struct space *space)
{
    if (space == NULL) {
        return;
    }
    for (size_t i = 0; i < space_len_all(space); i++) {
        param_fini(&space->params[i]);
    }
    for (size_t i = 0; i < space->forbids_len; i++) {
        expr_destroy(space->forbids[i]);
    }
    for (size_t i = 0; i < space->relations_len; i++) {
        linear_fini(&space->relations[i]);
    }
    mem_free(space->relations);
    mem_free(space->params);
    mem_free(space->topo);
    mem_free(space->forbids);
    mem_free(space);
}

int32_t space_find_all(const struct space *space, const char *name)
{
    for (size_t i = 0; i < space_len_all(space); i++) {
        if (strcmp(space->params[i].name, name) == 0) {
            return (int32_t)i;
        }
    }
    return -1;
}

int32_t space_find(const struct space *space, const char *name)
{
    int32_t i = space_find_all(space, name);
    return i < (int32_t)space->len ? i : -1;
}

double space_at(const struct space *space, size_t i, const double *x)
{
    if (i < space->len) {
        return x[i];
    }
    const struct param *param = &space->params[i];
    bool is_active =
        param->when == nullptr || expr_eval(param->when, space, x) == TRUTH_TRUE;
    return is_active ? expr_number(param->computed, space, x) : (double)NAN;
}

bool space_is_operand(const struct space *space, size_t i)
{
    AUTO_FREE bool *others = mem_alloc_array(space->len, sizeof *others);
    bool found = false;
    for (size_t k = 0; k < space->len; k++) {
        others[k] = k != i;
    }
    for (size_t k = space->len; k < space_len_all(space) && !found; k++) {
        found = expr_first_outside(space->params[k].computed, others) >= 0;
    }
    return found;
}

/* ---- conditions ---- */

const struct expr *space_condition(const struct space *space, size_t i)
{
    const struct param *param = &space->params[i];
    return param->when != nullptr || param->computed == nullptr
               ? param->when
               : expr_first_condition(param->computed, space);
}

void space_prune(const struct space *space, double *x)
{
    for (size_t k = 0; k < space->len; k++) {
        uint32_t i = space->topo[k];
        const struct expr *when = space->params[i].when;
        if (when != NULL && expr_eval(when, space, x) != TRUTH_TRUE) {
            x[i] = (double)NAN;
        }
    }
}

bool space_is_forbidden(const struct space *space, const double *x)
{
    for (size_t i = 0; i < space->forbids_len; i++) {
        if (expr_eval(space->forbids[i], space, x) == TRUTH_TRUE) {
            return true;
        }
    }
    return false;
}

double space_excess(const struct space *space, const double *x)
{
    double excess = 0.0;
    for (size_t i = 0; i < space->forbids_len; i++) {
        excess += expr_excess(space->forbids[i], space, x);
    }
    return excess;
}

/* ---- levels: the values of a parameter that has countably many ---- */

struct levels {
    double low, step, scale; /* (low + k * step) / scale */
    uint64_t len;
};

/* len 0 when the parameter is continuous. */
static struct levels levels_of(const struct param *param)
{
    if (param->kind == PARAM_CHOICE) {
        return (struct levels){ 0.0, 1.0, 1.0, param->items_len };
    }
    if (param->kind == PARAM_FLOAT && param->step == 0.0) {
        return (struct levels){ param->low, 0.0, 1.0, param->low == param->high };
    }
    ASSERT(param->step_decimals >= 0);
    ASSERT((size_t)param->step_decimals < ARRAY_LEN(powers_of_ten));
    double scale = powers_of_ten[param->step_decimals];
    double low = nearbyint(param->low * scale);
    double high = nearbyint(param->high * scale);
    double step = param->step == 0.0 ? 1.0 : nearbyint(param->step * scale);
    ASSERT(step >= 1.0);
    return (struct levels){ low, step, scale, (uint64_t)((high - low) / step) + 1 };
}

static double level_at(const struct levels *levels, double k)
{
    return (levels->low + k * levels->step) / levels->scale;
}

static double clamp(double v, double low, double high)
{
    if (v < low) {
        return low;
    }
    return MIN_OF(high, v);
}

double space_snap(const struct space *space, size_t i, double v)
{
    ASSERT(i < space->len);
    const struct param *param = &space->params[i];
    struct levels levels = levels_of(param);
    if (isnan(v)) {
        return v;
    }
    if (levels.len == 0) {
        return clamp(v, param->low, param->high);
    }
    if (levels.len == 1) {
        return level_at(&levels, 0.0);
    }
    double k = nearbyint((v * levels.scale - levels.low) / levels.step);
    return level_at(&levels, clamp(k, 0.0, (double)(levels.len - 1)));
}

uint64_t space_cardinality(const struct space *space, size_t i)
{
    ASSERT(i < space->len);
    return levels_of(&space->params[i]).len;
}

uint64_t space_size(const struct space *space)
{
    uint64_t size = 1;
    for (size_t i = 0; i < space->len; i++) {
        uint64_t len = space_cardinality(space, i);
        if (len == 0) {
            return 0;
        }
        size = num_mul_sat_u64(size, len);
    }
    return size;
}

/* ---- grid ---- */

uint64_t space_grid_len(const struct space *space, size_t i)
{
    uint64_t len = space_cardinality(space, i);
    return len != 0 ? len : space->params[i].grid;
}

double space_shorten(double v, int digits, double error)
{
    char text[NUM_TEXT_SIZE];
    double rounded = v;
    int len = snprintf(text, sizeof text, "%.*e", digits - 1, v);
    ASSERT(len > 0 && (size_t)len < sizeof text);
    if (num_parse_f64(str_from(text), &rounded) != ERR_OK) {
        return v;
    }
    return fabs(rounded - v) < error ? rounded : v;
}

double space_grid_at(const struct space *space, size_t i, uint64_t k)
{
    const struct param *param = &space->params[i];
    struct levels levels = levels_of(param);
    if (levels.len != 0) {
        ASSERT(k < levels.len);
        return level_at(&levels, (double)k);
    }
    ASSERT(k < param->grid);
    if (k == 0 || k == param->grid - 1) {
        return k == 0 ? param->low : param->high;
    }
    double share = (double)k / (double)(param->grid - 1);
    double steps = (double)(param->grid - 1);
    double v = 0.0;
    double distance = 0.0;
    if (param->log) {
        double low = logscale_log(param->low);
        double width = logscale_log(param->high) - low;
        v = logscale_exp(low + share * width);
        distance = v * width / steps;
    } else {
        v = param->low * (1.0 - share) + param->high * share;
        distance = (param->high - param->low) / steps;
    }
    return clamp(space_shorten(v, 12, 1e-3 * distance), param->low, param->high);
}

/* ---- typed values ---- */

/* num_format_f64 prints larger integers with an exponent. */
#define PLAIN_INTEGER_END 1e15
/* A grid that starts with this many integers is taken to have no fractions. */
#define INTEGRAL_POINTS_MAX 64

bool space_is_integral(const struct space *space, size_t i)
{
    const struct param *param = &space->params[i];
    uint64_t len = space_grid_len(space, i);
    bool integral = param->kind == PARAM_FLOAT && len > 0
                    && fmax(-param->low, param->high) < PLAIN_INTEGER_END
                    && param->high == nearbyint(param->high);
    for (uint64_t k = 0; integral && k < len && k < INTEGRAL_POINTS_MAX; k++) {
        double v = space_grid_at(space, i, k);
        integral = v == nearbyint(v);
    }
    return integral;
}

void space_print_bound(const struct space *space,
                       size_t i,
                       double v,
                       struct strbuf *out)
{
    bool needs_point = space->params[i].decimal_point && space_is_integral(space, i);
    value_print((struct value){ .kind = VALUE_FLOAT,
                                .as.real = v,
                                .decimal_point = needs_point },
                out);
}

struct value space_value(const struct space *space, size_t i, double v)
{
    ASSERT(i < space_len_all(space));
    const struct param *param = &space->params[i];
    if (isnan(v)) {
        return (struct value){ .kind = VALUE_NONE };
    }
    /* As 2 ** k may be. */
    bool is_inexact = i >= space->len && (v != nearbyint(v) || fabs(v) > 0x1p53);
    if (param->kind == PARAM_FLOAT || is_inexact) {
        return (struct value){ .kind = VALUE_FLOAT,
                               .as.real = v,
                               .decimal_point = param->decimal_point };
    }
    if (param->kind == PARAM_INT) {
        return (struct value){ .kind = VALUE_INT, .as.integer = (int64_t)v };
    }
    ASSERT(v >= 0.0 && v < (double)param->items_len);
    return param->items[(size_t)v];
}

static enum err_code encode_choice(const struct param *param,
                                   struct value value,
                                   double *v_out,
                                   struct err *err)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(PARAM_VALUE_BYTES_MAX);
    AUTO_VEC VEC(const char *) names = {};
    for (size_t k = 0; k < param->items_len; k++) {
        if (value_eq(param->items[k], value)) {
            *v_out = (double)k;
            return ERR_OK;
        }
        if (param->items[k].kind == VALUE_STR) {
            vec_push(&names, param->items[k].as.str);
        }
    }
    for (size_t k = 0; value.kind == VALUE_LIST && k < param->items_len; k++) {
        if (param->items[k].kind == VALUE_LIST
            && value_text_same(param->items[k].as.str, value.as.str)) {
            *v_out = (double)k; /* [1, 2] selects [1.0, 2.0], as 1 selects 1.0 */
            return ERR_OK;
        }
    }
    for (size_t k = 0; value.kind == VALUE_STR && k < param->items_len; k++) {
        const char *spelling = param->items[k].spelling;
        if (spelling != NULL && strcmp(spelling, value.as.str) == 0) {
            *v_out = (double)k; /* True or 007, typed as in the sweep file */
            return ERR_OK;
        }
    }
    value_print(value, &text);
    const char *nearest = str_nearest(strbuf_str(&text), names.ptr, names.len);
    if (nearest != NULL && value.kind == VALUE_STR) {
        return err_set(err, ERR_INVALID, "'%s' has no choice '%s', did you mean '%s'?",
                       param->name, strbuf_cstr(&text), nearest);
    }
    return err_set(err, ERR_INVALID, "'%s' has no choice '%s'", param->name,
                   strbuf_cstr(&text));
}

enum err_code space_encode(const struct space *space,
                           size_t i,
                           struct value value,
                           double *v_out,
                           struct err *err)
{
    ASSERT(i < space->len);
    const struct param *param = &space->params[i];
    if (param->kind == PARAM_CHOICE) {
        return encode_choice(param, value, v_out, err);
    }
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(PARAM_VALUE_BYTES_MAX);
    value_print(value, &text);
    double v = 0.0;
    bool whole = param->kind == PARAM_INT;
    if (!value_number(value, &v) || !isfinite(v) || (whole && v != nearbyint(v))) {
        return err_set(err, ERR_INVALID, "'%s' must be %s, not '%s'", param->name,
                       whole ? "an integer" : "a number", strbuf_cstr(&text));
    }
    char low[NUM_TEXT_SIZE];
    char high[NUM_TEXT_SIZE];
    if (v < param->low || v > param->high) {
        (void)num_format_f64(param->low, low);
        (void)num_format_f64(param->high, high);
        return err_set(err, ERR_INVALID, "'%s' must be in [%s, %s], not %s",
                       param->name, low, high, strbuf_cstr(&text));
    }
    if (!point_value_is_legal(space, i, v)) {
        (void)num_format_f64(space_snap(space, i, v), low);
        return err_set(err, ERR_INVALID,
                       "%s is not on a step of '%s'; the nearest value is %s",
                       strbuf_cstr(&text), param->name, low);
    }
    *v_out = param->kind == PARAM_INT ? v + 0.0 : space_snap(space, i, v); /* no -0 */
    return ERR_OK;
}

void space_print_json(const struct space *space, const double *x, struct strbuf *out)
{
    bool first = true;
    strbuf_addc(out, '{');
    for (size_t i = 0; i < space_len_all(space); i++) {
        double v = space_at(space, i, x);
        if (isnan(v)) {
            continue;
        }
        if (!first) {
            strbuf_addc(out, ',');
        }
        first = false;
        json_emit_str(str_from(space->params[i].name), out);
        strbuf_addc(out, ':');
        value_print_json(space_value(space, i, v), out);
    }
    strbuf_addc(out, '}');
}
