/* SPDX-License-Identifier: Apache-2.0 */
/* run_table.c – holds runs and their parameters. Equal values are one object. */
#include "analysis/results/results.h"

#include <math.h>

#include "analysis/infer_space.h"

/* NOLINTBEGIN(bugprone-sizeof-expression): arrays of pointers */

struct result_run *run_table_add_run(struct run_table *results,
                                     struct result_run *parent)
{
    struct result_run *run = mem_alloc(sizeof *run);
    *run = (struct result_run){ .parent = parent,
                                .value = (double)NAN,
                                .rank = (double)NAN };
    vec_push(&results->runs, run);
    return run;
}

struct result_param *run_table_param(struct run_table *results, const char *name)
{
    struct result_param *param = map_str_get(&results->params, str_from(name));
    if (param == NULL) {
        param = mem_alloc(sizeof *param);
        param->name = mem_strdup(name);
        param->index = map_str_len(&results->params);
        param->role = param_role_of(name);
        map_str_set(&results->params, str_from(name), param);
    }
    return param;
}

struct result_value *run_table_value(struct run_table *results,
                                     struct result_param *param,
                                     const char *text,
                                     enum value_kind kind)
{
    struct result_value *value = map_str_get(&param->by_text, str_from(text));
    if (value != NULL) {
        return value;
    }
    /* A sweep's string "1.10" is not the number 1.1. */
    struct value typed = param->is_chosen && kind == VALUE_STR
                             ? (struct value){ .kind = VALUE_STR, .as.str = text }
                             : logged_value_of(param->name, text);
    AUTO_STRBUF struct strbuf canonical = STRBUF_INIT(SIZE_MAX / 2);
    value_print(typed, &canonical);
    value = map_str_get(&param->by_text, strbuf_str(&canonical));
    if (value == NULL) {
        value = mem_alloc(sizeof *value);
        *value = (struct result_value){ .param = param,
                                        .text = mem_strdup(text),
                                        .kind = kind,
                                        .number = (double)NAN,
                                        .index = results->values_len++ };
        param->has_text |= !value_number(typed, &value->number);
        param->has_fraction |= value->number > floor(value->number);
        vec_push(&param->values, value);
        map_str_set(&param->by_text, str_from(strbuf_cstr(&canonical)), value);
    }
    map_str_set(&param->by_text, str_from(text), value);
    return value;
}

/* Where the parameter's value is, or belongs. */
static size_t position_of(const value_list *list, const struct result_param *param)
{
    size_t low = 0;
    for (size_t high = list->len; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (list->ptr[middle]->param->index < param->index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct result_value *value_list_find(const value_list *list,
                                           const struct result_param *param)
{
    size_t at = position_of(list, param);
    return at < list->len && list->ptr[at]->param == param ? list->ptr[at] : NULL;
}

void value_list_add(value_list *list, const struct result_value *value)
{
    size_t at = position_of(list, value->param);
    if (at == list->len || list->ptr[at]->param != value->param) {
        vec_push(list, value);
        memmove(list->ptr + at + 1, list->ptr + at,
                (list->len - at - 1) * sizeof *list->ptr);
        list->ptr[at] = value;
    }
}

/* NOLINTEND(bugprone-sizeof-expression) */

const char *run_outcome_name(enum run_outcome outcome)
{
    static const char *const names[OUTCOME_NR] = {
        "result",   "unfinished", "failed",         "cancelled", "pruned",
        "excluded", "infeasible", "lower_fidelity", "no_value"
    };
    return names[outcome];
}

void result_run_set(struct result_run *run, const struct result_value *value)
{
    value->param->runs += !run->has_children;
    value_list_add(&run->values, value);
}

int result_value_cmp(const struct result_value *a, const struct result_value *b)
{
    if (a == NULL || b == NULL) {
        return (a == NULL) - (b == NULL);
    }
    if (a->is_listed != b->is_listed) {
        return a->is_listed ? -1 : 1;
    }
    if (!a->is_listed && !(isnan(a->number) && isnan(b->number))
        && a->number != b->number) {
        return a->number < b->number || isnan(b->number) ? -1 : 1;
    }
    return (a->index > b->index) - (a->index < b->index);
}

void result_key_add(struct strbuf *key, uint64_t number)
{
    for (; number > 0; number /= 64) {
        strbuf_addc(key, (char)('0' + number % 64));
    }
    strbuf_addc(key, ' ');
}

static void value_destroy(struct result_value *value)
{
    mem_free(value->text);
    mem_free(value);
}

static void param_destroy(struct result_param *param)
{
    vec_destroy_all(&param->values, value_destroy);
    map_str_fini(&param->by_text);
    mem_free(param->name);
    mem_free(param);
}

static void run_destroy(struct result_run *run)
{
    vec_fini(&run->values);
    mem_free(run->name);
    mem_free(run->stem);
    mem_free(run->commit);
    mem_free(run);
}

static void configuration_destroy(struct configuration *configuration)
{
    vec_fini(&configuration->values);
    vec_fini(&configuration->runs);
    mem_free(configuration);
}

static void cell_destroy(struct result_cell *cell)
{
    vec_fini(&cell->configurations);
    mem_free(cell);
}

void run_table_fini(struct run_table *results)
{
    vec_destroy_all(&results->cells, cell_destroy);
    vec_destroy_all(&results->configurations, configuration_destroy);
    vec_destroy_all(&results->runs, run_destroy);
    map_str_destroy_all(&results->params, param_destroy);
}
