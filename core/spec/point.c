/* SPDX-License-Identifier: Apache-2.0 */
/* point.c – points by name and value.
 * Owns nothing. Knows spaces and JSON values. Does not know files or sweeps. */
#include "core/spec/point.h"

#include <math.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/str.h"
#include "base/vec.h"
#include "core/spec/expr.h"

bool point_value_is_legal(const struct space *space, size_t i, double v)
{
    const struct param *param = &space->params[i];
    if (!(v >= param->low && v <= param->high)) {
        return false;
    }
    /* space_snap skips odd integers that are more than 2^53 above the lower bound, and
     * stored sweeps depend on that. */
    bool every_integer = param->kind == PARAM_INT && param->step <= 1;
    return (every_integer ? nearbyint(v) : space_snap(space, i, v)) == v;
}

enum point_fault
point_fault(const struct space *space, const double *x, size_t *index_out)
{
    for (size_t k = 0; k < space->len; k++) {
        uint32_t i = space->topo[k];
        const struct expr *when = space->params[i].when;
        bool active = when == NULL || expr_eval(when, space, x) == TRUTH_TRUE;
        *index_out = i;
        if (active && isnan(x[i]) && !space_is_on_request(space, i)) {
            return POINT_MISSING;
        }
        if (!active && !isnan(x[i])) {
            return POINT_INACTIVE;
        }
    }
    for (size_t i = 0; i < space->forbids_len; i++) {
        if (expr_eval(space->forbids[i], space, x) == TRUTH_TRUE) {
            *index_out = i;
            return POINT_FORBIDDEN;
        }
    }
    return POINT_GOOD;
}

/* As the space has it: json_emit alone would print [1.0] as [1]. */
static void print_list(const json_t *list, struct strbuf *out)
{
    strbuf_addc(out, '[');
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        strbuf_adds(out, i > 0 ? "," : "");
        if (json_is_real(item)) {
            value_print_json(
                (struct value){ .kind = VALUE_FLOAT, .as.real = json_real_value(item) },
                out);
        } else {
            json_emit(item, out, false);
        }
    }
    strbuf_addc(out, ']');
}

/* `list` keeps the text of a list. */
static enum err_code value_from_json(const char *name,
                                     const json_t *json,
                                     struct value *out,
                                     struct strbuf *list,
                                     struct err *err)
{
    switch (json_typeof(json)) {
    case JSON_TRUE:
    case JSON_FALSE:
        *out = (struct value){ .kind = VALUE_BOOL, .as.boolean = json_is_true(json) };
        return ERR_OK;
    case JSON_INTEGER:
        *out =
            (struct value){ .kind = VALUE_INT, .as.integer = json_integer_value(json) };
        return ERR_OK;
    case JSON_REAL:
        *out = (struct value){ .kind = VALUE_FLOAT, .as.real = json_real_value(json) };
        return ERR_OK;
    case JSON_STRING:
        *out = (struct value){ .kind = VALUE_STR, .as.str = json_string_value(json) };
        return ERR_OK;
    case JSON_NULL:
        *out = (struct value){ .kind = VALUE_NULL };
        return ERR_OK;
    case JSON_ARRAY:
        print_list(json, list);
        *out = (struct value){ .kind = VALUE_LIST, .as.str = strbuf_cstr(list) };
        return ERR_OK;
    case JSON_OBJECT:
        break;
    }
    return err_set(
        err, ERR_INVALID,
        "'%s' must be a number, a string, a boolean, null or a list, not a map", name);
}

static enum err_code
unknown_parameter(const struct space *space, const char *name, struct err *err)
{
    AUTO_VEC VEC(const char *) names = {};
    for (size_t i = 0; i < space->len; i++) {
        vec_push(&names, space->params[i].name);
    }
    const char *nearest = str_nearest(str_from(name), names.ptr, names.len);
    if (nearest == NULL && space->open) {
        return err_set(err, ERR_INVALID,
                       "no parameter '%s' yet; wait until a trial that asks for it has "
                       "ended, or list it in 'space' and add 'open: true'",
                       name);
    }
    return nearest != NULL ? err_set(
               err, ERR_INVALID, "no parameter '%s', did you mean '%s'?", name, nearest)
                           : err_set(err, ERR_INVALID, "no parameter '%s'", name);
}

static enum err_code
fault_text(const struct space *space, const double *x, struct err *err)
{
    size_t i = 0;
    switch (point_fault(space, x, &i)) {
    case POINT_GOOD:
        return ERR_OK;
    case POINT_MISSING:
        return err_set(err, ERR_INVALID, "the point needs a value for '%s'",
                       space->params[i].name);
    case POINT_INACTIVE:
        return err_set(err, ERR_INVALID, "'%s' is not active in this point (when: %s)",
                       space->params[i].name, expr_text(space->params[i].when));
    case POINT_FORBIDDEN:
        return i < space->bounds_len
                   ? err_set(err, ERR_INVALID, "the point is out of bounds: %s",
                             expr_text(space->forbids[i]))
                   : err_set(err, ERR_INVALID, "the point is forbidden by '%s'",
                             expr_text(space->forbids[i]));
    }
    UNREACHABLE();
}

enum err_code point_check_computed(const struct space *space,
                                   size_t i,
                                   const double *x,
                                   const json_t *given,
                                   struct err *err)
{
    const struct param *param = &space->params[i];
    double v = space_at(space, i, x);
    double number = json_number_value(given);
    return json_is_number(given) && fabs(number - v) > 1e-5 * fabs(v)
               ? err_set(err, ERR_INVALID, "'%s' is %g, but %s is %g", param->name,
                         number, expr_text(param->computed), v)
               : ERR_OK;
}

enum err_code point_from_json(const struct space *space,
                              const json_t *params,
                              double *x_out,
                              struct err *err)
{
    const char *name = NULL;
    json_t *json = NULL;
    for (size_t i = 0; i < space->len; i++) {
        x_out[i] = (double)NAN;
    }
    if (!json_is_object(params)) {
        return err_set(err, ERR_INVALID, "a point must be an object of parameters");
    }
    /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_object_foreach((json_t *)(uintptr_t)params, name, json)
    {
        int32_t i = space_find_all(space, name);
        if (i >= (int32_t)space->len) {
            continue;
        }
        if (i < 0) {
            return unknown_parameter(space, name, err);
        }
        struct value value = {};
        struct strbuf AUTO_STRBUF list = STRBUF_INIT(PARAM_VALUE_BYTES_MAX);
        enum err_code code = value_from_json(name, json, &value, &list, err);
        if (code == ERR_OK) {
            code = space_encode(space, (size_t)i, value, &x_out[i], err);
        }
        if (code != ERR_OK) {
            return code;
        }
    }
    enum err_code code = fault_text(space, x_out, err);
    for (size_t i = space->len; i < space_len_all(space) && code == ERR_OK; i++) {
        code = point_check_computed(
            space, i, x_out, json_object_get(params, space->params[i].name), err);
    }
    return code;
}

void point_print_value(const struct space *space,
                       size_t i,
                       double v,
                       struct strbuf *out)
{
    struct value value = space_value(space, i, v);
    if (space->python_spelling) {
        value_print_python(value, out);
    } else {
        value_print(value, out);
    }
}
