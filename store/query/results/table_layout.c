/* SPDX-License-Identifier: Apache-2.0 */
/* table_layout.c – arranges and formats a table of results, for the terminal, Markdown,
 * LaTeX and the page alike. */
#include "store/query/results/results.h"

#include <math.h>
#include <stdlib.h>

#include "base/sort.h"
#include "core/metric_name.h"

#define EMPTY "–"
/* With more values, the last name of `by` stays in the rows. */
#define PIVOT_COLUMNS_MAX 100
/* Significant digits of a mean: without a spread, and at most. */
#define DIGITS_USUAL 4
#define DIGITS_MAX   8

struct column {
    const char *name;                 /* of its metric or parameter */
    const struct result_value *pivot; /* the value that its cells have */
    int last_digit;                   /* as a power of ten */
    double best;                      /* NaN: unknown */
};

struct layout {
    const struct result_table *table;
    const struct result_param *pivot; /* NULL: a column for each shown name */
    size_t labels;
    VEC(struct column) columns;
};

static const struct result_cell *cell_at(const struct layout *layout, size_t i)
{
    return layout->table->set.results.cells.ptr[i];
}

static bool
is_in_column(const struct layout *layout, size_t cell, const struct column *column)
{
    return layout->pivot == NULL
           || result_cell_value(cell_at(layout, cell), layout->pivot) == column->pivot;
}

static const json_t *
statistics_at(const struct layout *layout, size_t cell, const char *metric)
{
    return json_object_get(
        json_object_get(json_array_get(layout->table->cells, cell), "metrics"), metric);
}

static double number_of(const json_t *stats, const char *key)
{
    double value = 0;
    return json_f64_value(json_object_get(stats, key), &value) == ERR_OK ? value
                                                                         : (double)NAN;
}

/* ---- columns ---- */

static int compare_columns(const void *a, const void *b)
{
    return result_value_cmp(((const struct column *)a)->pivot,
                            ((const struct column *)b)->pivot);
}

static void find_pivot_columns(struct layout *layout, const char *name)
{
    CLEANUP(map_u64_fini) struct map_u64 seen = { 0 };
    for (size_t i = 0; i < json_array_size(layout->table->cells); i++) {
        const struct result_value *value =
            result_cell_value(cell_at(layout, i), layout->pivot);
        if (map_u64_set(&seen, value != NULL ? value->index + 1 : 0, layout) == NULL) {
            vec_push(&layout->columns,
                     ((struct column){ .name = name, .pivot = value }));
        }
    }
    if (layout->columns.len > 0) {
        qsort(layout->columns.ptr, layout->columns.len, sizeof *layout->columns.ptr,
              compare_columns);
    }
}

static void find_columns(struct layout *layout)
{
    const struct result_table *table = layout->table;
    layout->labels = table->by.len;
    if (table->selects && table->by.len > 1 && json_array_size(table->shown) == 1
        && table->by.ptr[table->by.len - 1]->values.len <= PIVOT_COLUMNS_MAX) {
        layout->pivot = table->by.ptr[--layout->labels];
        find_pivot_columns(layout, json_string_value(json_array_get(table->shown, 0)));
        return;
    }
    for (size_t i = 0; i < json_array_size(table->shown); i++) {
        vec_push(&layout->columns,
                 ((struct column){
                     .name = json_string_value(json_array_get(table->shown, i)) }));
    }
}

/* 1 if higher is better, -1 if lower is, and NaN if that is unknown. */
static double direction_of(const struct result_set *set, const char *metric)
{
    bool known = false;
    if (strcmp(metric, text_or(set->choice.metric, "")) == 0
        && set->choice.goal_source != CHOICE_UNKNOWN) {
        return set->choice.goal == GOAL_MAX ? 1 : -1;
    }
    bool is_max = metric_is_max(str_from(metric), &known);
    return !metric_goal_is_certain(str_from(metric)) ? (double)NAN : is_max ? 1 : -1;
}

static int magnitude(double value)
{
    return value != 0 && isfinite(value) ? (int)floor(log10(fabs(value))) : 0;
}

/* A typical spread gets two digits, or one if that is at least 3. */
static void measure_column(const struct layout *layout, struct column *column)
{
    double direction = direction_of(&layout->table->set, column->name);
    AUTO_VEC VEC(double) spreads = { 0 };
    AUTO_VEC VEC(double) sizes = { 0 };
    double best = (double)NAN;
    for (size_t i = 0; i < json_array_size(layout->table->cells); i++) {
        const json_t *stats = is_in_column(layout, i, column)
                                  ? statistics_at(layout, i, column->name)
                                  : NULL;
        if (isfinite(number_of(stats, "mean"))) {
            best = fmax(best, direction * number_of(stats, "mean"));
            vec_push(&sizes, fabs(number_of(stats, "mean")));
        }
        if (number_of(stats, "std") > 0) {
            vec_push(&spreads, number_of(stats, "std"));
        }
    }
    column->best = sizes.len > 1 ? direction * best : (double)NAN;
    column->last_digit =
        spreads.len > 0 ? magnitude(median_of(spreads.ptr, spreads.len) / 3)
        : sizes.len > 0 ? magnitude(median_of(sizes.ptr, sizes.len)) - DIGITS_USUAL + 1
                        : 0;
}

/* ---- entries ---- */

static void print_number(double value, int last_digit, struct strbuf *out)
{
    int digits = magnitude(value) - last_digit;
    if (value != 0 && (magnitude(value) >= DIGITS_MAX || last_digit < -DIGITS_MAX)) {
        strbuf_addf(out, "%.*e",
                    digits < 0            ? 0
                    : digits < DIGITS_MAX ? digits
                                          : 2,
                    value);
    } else {
        strbuf_addf(out, "%.*f",
                    last_digit < 0 && last_digit >= -DIGITS_MAX ? -last_digit : 0,
                    value);
    }
}

/* A cell gets more digits than its column if its mean or spread would vanish. */
static void print_statistics(const json_t *stats, int last_digit, struct strbuf *out)
{
    double mean = number_of(stats, "mean");
    double spread = number_of(stats, "std");
    int needed = spread > 0  ? magnitude(2 * spread)
                 : mean != 0 ? magnitude(mean) - 1
                             : last_digit;
    last_digit = needed < last_digit ? needed : last_digit;
    last_digit = last_digit > magnitude(mean) - DIGITS_MAX
                     ? last_digit
                     : magnitude(mean) - DIGITS_MAX + 1;
    print_number(mean, last_digit, out);
    if (!isnan(spread)) {
        strbuf_adds(out, " ± ");
        print_number(spread, last_digit, out);
    }
}

static json_t *value_entry(const struct result_value *value)
{
    return json_pack("{so}", "text", json_utf8(value != NULL ? value->text : EMPTY));
}

static json_t *
result_entry(const struct layout *layout, size_t cell, const struct column *column)
{
    const struct result_table *table = layout->table;
    const struct configuration *best = cell_at(layout, cell)->best;
    const json_t *stats = statistics_at(layout, cell, column->name);
    if (best != NULL && result_table_shows_param(table, column->name)) {
        return value_entry(
            value_list_find(&best->values, map_str_get(&table->set.results.params,
                                                       str_from(column->name))));
    }
    if (best == NULL || stats == NULL) {
        return value_entry(NULL);
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    size_t runs = (size_t)json_int(stats, "runs");
    print_statistics(stats, column->last_digit, &text);
    if (runs != table->usual_runs) {
        strbuf_addf(&text, " (n=%zu)", runs);
    }
    json_t *entry = json_object_with("text", strbuf_cstr(&text));
    json_put_i64(entry, "cell", (int64_t)cell);
    if (fabs(number_of(stats, "mean") - column->best)
        <= RESULT_TIE_TOLERANCE * fabs(column->best)) {
        json_put_bool(entry, "best", true);
    }
    return entry;
}

/* ---- rows ---- */

static bool is_in_row(const struct layout *layout, size_t cell, size_t first)
{
    bool same = cell < json_array_size(layout->table->cells);
    for (size_t i = 0; i < layout->labels && same; i++) {
        const struct result_param *param = layout->table->by.ptr[i];
        same = result_cell_value(cell_at(layout, cell), param)
               == result_cell_value(cell_at(layout, first), param);
    }
    return same;
}

/* Cells are sorted like the columns. */
static json_t *make_row(const struct layout *layout, size_t first, size_t end)
{
    json_t *row = json_array();
    for (size_t i = 0; i < layout->labels; i++) {
        json_push(row, value_entry(result_cell_value(cell_at(layout, first),
                                                     layout->table->by.ptr[i])));
    }
    for (size_t i = 0, cell = first; i < layout->columns.len; i++) {
        const struct column *column = &layout->columns.ptr[i];
        bool exists = cell < end && is_in_column(layout, cell, column);
        json_push(row, exists ? result_entry(layout, cell, column) : value_entry(NULL));
        cell += exists && layout->pivot != NULL;
    }
    return row;
}

/* A number alone would not say what the column is. */
static json_t *column_title(const struct layout *layout, const struct column *column)
{
    if (layout->pivot == NULL) {
        return json_utf8(column->name);
    }
    const struct result_value *value = column->pivot;
    bool is_word = value != NULL && logged_value(value->text).kind == VALUE_STR;
    AUTO_FREE char *named =
        mem_printf("%s=%s", layout->pivot->name, value != NULL ? value->text : EMPTY);
    return json_utf8(is_word ? value->text : named);
}

void result_table_put_layout(const struct result_table *table,
                             size_t limit,
                             json_t *out)
{
    struct layout layout = { .table = table };
    json_t *header = put_array(out, "header");
    json_t *rows = put_array(out, "rows");
    find_columns(&layout);
    for (size_t i = 0; i < layout.labels; i++) {
        json_push(header, json_utf8(table->by.ptr[i]->name));
    }
    for (size_t i = 0; i < layout.columns.len; i++) {
        measure_column(&layout, &layout.columns.ptr[i]);
        json_push(header, column_title(&layout, &layout.columns.ptr[i]));
    }
    json_t *cells = put_array(out, "cells");
    size_t total = 0;
    for (size_t first = 0, end = 0; first < json_array_size(table->cells);
         first = end, total++) {
        for (; is_in_row(&layout, end, first); end++) {
            if (total < limit) {
                json_push(cells, json_incref(json_array_get(table->cells, end)));
            }
        }
        if (total < limit) {
            json_push(rows, make_row(&layout, first, end));
        }
    }
    json_put_i64(out, "labels", (int64_t)layout.labels);
    json_put_i64(out, "total", (int64_t)total);
    vec_fini(&layout.columns);
}
