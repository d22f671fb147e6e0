/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_function.c – the functions of Hydra's override grammar: sweeps, tags, sorting
 * and casts. */
#include "client/convert/internal.h"

#include <math.h>
#include <stdlib.h>

#include "base/base.h"

struct call {
    struct conversion *c;
    const char *subject;
    const char *function;
    const struct hydra_value *args;
    size_t len;
    size_t unnamed; /* the first arguments, which have no name */
};

static struct hydra_value fail_call(const struct call *call, const char *problem)
{
    conversion_refuse(call->c, call->subject, "%.40s() %s", call->function, problem);
    return (struct hydra_value){ .kind = HYDRA_NULL, .text = "null" };
}

/* The argument at a position or with a name, or NULL. */
static const struct hydra_value *
argument(const struct call *call, size_t at, const char *name)
{
    for (size_t i = call->unnamed; i < call->len; i++) {
        if (strcmp(call->args[i].key, name) == 0) {
            return &call->args[i];
        }
    }
    return at < call->unnamed ? &call->args[at] : NULL;
}

/* What a cast, sort() or shuffle() works on; several arguments are a choice. */
static struct hydra_value operand(const struct call *call)
{
    static const char *const names[] = { "value", "sweep", "list" };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (argument(call, SIZE_MAX, names[i]) != NULL) {
            return *argument(call, SIZE_MAX, names[i]);
        }
    }
    if (call->unnamed == 0) {
        return fail_call(call, "needs an argument");
    }
    return call->unnamed == 1
               ? call->args[0]
               : hydra_collection(call->c, HYDRA_CHOICE, call->args, call->unnamed);
}

static struct hydra_value
make_number(const struct call *call, double number, bool integer)
{
    const char *text = integer ? range_number(call->c, number, true)
                               : literal_float(call->c, number, LITERAL_STR);
    return hydra_scalar(call->c, text);
}

/* ---- casts ---- */

static struct hydra_value
cast_to_number(const struct call *call, struct hydra_value value, bool integer)
{
    if (value.kind == HYDRA_STRING) {
        bool digits = value.text[strspn(value.text, "+-0123456789")] == '\0';
        if ((integer && !digits)
            || num_parse_f64_ext(str_from(value.text), &value.number) != ERR_OK) {
            return fail_call(call, "got a string that is no such number");
        }
    }
    if (integer && !(fabs(value.number) < 9e18)) {
        return fail_call(call, "got a number that is too large");
    }
    if (integer && value.kind == HYDRA_INT) {
        return value;
    }
    return make_number(call, integer ? trunc(value.number) : value.number, integer);
}

static struct hydra_value cast_scalar(const struct call *call, struct hydra_value value)
{
    if (value.kind == HYDRA_NULL) {
        return fail_call(call, "cannot cast null");
    }
    if (strcmp(call->function, "str") == 0) {
        if (value.kind == HYDRA_FLOAT) {
            value.text = literal_float(call->c, value.number, LITERAL_STR);
        }
        value.kind = HYDRA_STRING;
        return value;
    }
    if (strcmp(call->function, "bool") != 0) {
        return cast_to_number(call, value, strcmp(call->function, "int") == 0);
    }
    value = hydra_scalar(call->c, value.kind == HYDRA_STRING ? value.text
                                  : value.number != 0        ? "true"
                                                             : "false");
    return value.kind == HYDRA_BOOL ? value : fail_call(call, "needs true or false");
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static struct hydra_value cast(const struct call *call, struct hydra_value value)
{
    bool numeric = str_list_has(STR_LIT("int float"), ' ', call->function);
    if (value.kind == HYDRA_GLOB || (value.kind > HYDRA_CHOICE && !numeric)) {
        return fail_call(call, "cannot cast this sweep");
    }
    if (value.kind < HYDRA_LIST) {
        return cast_scalar(call, value);
    }
    for (size_t i = 0; i < value.len; i++) {
        const char *key = value.items[i].key;
        value.items[i] = cast(call, value.items[i]);
        value.items[i].key = key;
    }
    value.shuffled = false; /* as in Hydra */
    return value;
}

static struct hydra_value call_cast(const struct call *call)
{
    return cast(call, operand(call));
}

/* ---- sweeps ---- */

static struct hydra_value call_choice(const struct call *call)
{
    if (call->len == 1 && call->args[0].kind == HYDRA_CHOICE) {
        return call->args[0];
    }
    return call->len > 0
               ? hydra_collection(call->c, HYDRA_CHOICE, call->args, call->len)
               : fail_call(call, "needs an argument");
}

static bool is_finite(const struct hydra_value *value)
{
    return value != NULL && hydra_is_number(value) && isfinite(value->number);
}

static struct hydra_value call_range(const struct call *call)
{
    const struct hydra_value zero = make_number(call, 0, true);
    const struct hydra_value one = make_number(call, 1, true);
    const struct hydra_value *start = argument(call, 0, "start");
    const struct hydra_value *stop = argument(call, 1, "stop");
    const struct hydra_value *step = argument(call, 2, "step");
    if (stop == NULL) {
        stop = start;
        start = &zero;
    }
    step = step != NULL ? step : &one;
    if (call->len > 3 || !is_finite(start) || !is_finite(stop) || !is_finite(step)) {
        return fail_call(call, "needs the numbers start, stop and step");
    }
    const struct hydra_value items[] = { *start, *stop, *step };
    return hydra_collection(call->c, HYDRA_RANGE, items, ARRAY_LEN(items));
}

/* Its bounds are floats, however they are written; only int() makes them integers. */
static struct hydra_value call_interval(const struct call *call)
{
    const struct hydra_value *start = argument(call, 0, "start");
    const struct hydra_value *end = argument(call, 1, "end");
    if (call->len != 2 || !is_finite(start) || !is_finite(end)) {
        return fail_call(call, "needs the two numbers start and end");
    }
    const struct hydra_value items[] = { make_number(call, start->number, false),
                                         make_number(call, end->number, false) };
    return hydra_collection(call->c, HYDRA_INTERVAL, items, ARRAY_LEN(items));
}

static struct hydra_value as_list(const struct call *call,
                                  const struct hydra_value *value)
{
    return value != NULL && value->kind == HYDRA_LIST
               ? *value
               : hydra_collection(call->c, HYDRA_LIST, value, value != NULL);
}

static struct hydra_value call_glob(const struct call *call)
{
    const struct hydra_value items[] = { as_list(call, argument(call, 0, "include")),
                                         as_list(call, argument(call, 1, "exclude")) };
    return hydra_collection(call->c, HYDRA_GLOB, items, ARRAY_LEN(items));
}

static struct hydra_value call_tag(const struct call *call)
{
    if (call->len == 0 || !hydra_is_sweep(&call->args[call->len - 1])) {
        return fail_call(call, "needs a sweep as its last argument");
    }
    struct hydra_value sweep = call->args[call->len - 1];
    sweep.log = false;
    for (size_t i = 0; i + 1 < call->len; i++) {
        if (strcmp(call->args[i].text, "log") == 0) {
            sweep.log = true;
        } else {
            conversion_warn(call->c, call->subject, "the tag '%s' is ignored",
                            call->args[i].text);
        }
    }
    return sweep;
}

/* ---- order ---- */

static struct hydra_value call_shuffle(const struct call *call)
{
    struct hydra_value value = operand(call);
    value.shuffled = true;
    return value.kind < HYDRA_LIST ? as_list(call, &value) : value;
}

static int compare_values(const void *first, const void *second)
{
    const struct hydra_value *a = first;
    const struct hydra_value *b = second;
    return a->kind == HYDRA_STRING ? strcmp(a->text, b->text)
                                   : (a->number > b->number) - (a->number < b->number);
}

/* The order of a range's values is winnow's matter, but that of a list is its value. */
static struct hydra_value call_sort(const struct call *call)
{
    const struct hydra_value *reverse = argument(call, SIZE_MAX, "reverse");
    struct hydra_value value = operand(call);
    if (value.kind != HYDRA_LIST && value.kind != HYDRA_CHOICE) {
        return value;
    }
    for (size_t i = 0; i < value.len; i++) {
        const struct hydra_value *item = &value.items[i];
        if (item->kind >= HYDRA_LIST || isnan(item->number)
            || (item->kind == HYDRA_STRING) != (value.items[0].kind == HYDRA_STRING)) {
            return fail_call(call, "needs only numbers or only strings");
        }
    }
    qsort(value.items, value.len, sizeof *value.items, compare_values);
    for (size_t i = 0; reverse != NULL && reverse->number != 0 && i < value.len / 2;
         i++) {
        struct hydra_value item = value.items[i];
        value.items[i] = value.items[value.len - 1 - i];
        value.items[value.len - 1 - i] = item;
    }
    return value;
}

static const struct {
    const char *name;
    const char *arguments; /* their names */
    struct hydra_value (*evaluate)(const struct call *call);
} functions[] = {
    { "choice", "", call_choice },
    { "range", "start stop step", call_range },
    { "interval", "start end", call_interval },
    { "glob", "include exclude", call_glob },
    { "tag", "sweep", call_tag },
    { "shuffle", "sweep list", call_shuffle },
    { "sort", "sweep list reverse", call_sort },
    { "int", "value", call_cast },
    { "float", "value", call_cast },
    { "str", "value", call_cast },
    { "bool", "value", call_cast },
};

struct hydra_value hydra_call(struct conversion *c,
                              const char *subject,
                              const char *function,
                              const struct hydra_value *arguments)
{
    struct call call = { .c = c,
                         .subject = subject,
                         .function = function,
                         .args = arguments->items,
                         .len = arguments->len };
    size_t at = 0;
    while (at < ARRAY_LEN(functions) && strcmp(functions[at].name, function) != 0) {
        at++;
    }
    if (at == ARRAY_LEN(functions)) {
        return fail_call(&call, "is not a known function; put a string in quotes");
    }
    while (call.unnamed < call.len && call.args[call.unnamed].key == NULL) {
        call.unnamed++;
    }
    for (size_t i = call.unnamed; i < call.len; i++) {
        if (call.args[i].key == NULL
            || !str_list_has(str_from(functions[at].arguments), ' ',
                             call.args[i].key)) {
            return fail_call(&call, "has an unknown or misplaced argument");
        }
    }
    return functions[at].evaluate(&call);
}
