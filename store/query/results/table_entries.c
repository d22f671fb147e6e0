/* SPDX-License-Identifier: Apache-2.0 */
/* table_entries.c – formats one shown name in all cells of a table, and marks the best.
 */
#include "store/query/results/table.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "base/sort.h"
#include "core/merit.h"
#include "core/spec/table_options.h"

#define TYPED_DIGITS_MAX 10
/* Significant digits of a mean: without a spread, and at most. */
#define DIGITS_USUAL  4
#define DIGITS_MAX    8
#define RANK_DECIMALS 2

struct shown {
    double mean, spread;
};

static struct shown shown_of(const struct result_table *table,
                             const struct table_cell *cell,
                             const char *name)
{
    double scale =
        cell->is_rank ? 1 : table_scale(table, text_or(name, cell->own_metric));
    double spread = table_spread(table, table_cell_number(cell, name, "std"),
                                 table_cell_number(cell, name, "runs"));
    return (struct shown){ scale * table_cell_value(cell, name), scale * spread };
}

static int magnitude(double value)
{
    return value != 0 && isfinite(value) ? (int)floor(log10(fabs(value))) : 0;
}

/* As a power of ten. A typical spread gets two digits, or one if that is at least 3. */
static int usual_last_digit(const struct result_table *table,
                            const cell_group *cells,
                            const char *name)
{
    AUTO_VEC VEC(double) spreads = {};
    AUTO_VEC VEC(double) sizes = {};
    for (size_t i = 0; i < cells->len; i++) {
        struct shown shown = shown_of(table, cells->ptr[i], name);
        if (isfinite(shown.mean)) {
            vec_push(&sizes, fabs(shown.mean));
        }
        if (shown.spread > 0) {
            vec_push(&spreads, shown.spread);
        }
    }
    return spreads.len > 0 ? magnitude(median_of(spreads.ptr, spreads.len) / 3)
           : sizes.len > 0
               ? magnitude(median_of(sizes.ptr, sizes.len)) - DIGITS_USUAL + 1
               : 0;
}

/* A cell gets more digits than usual if its mean or spread would vanish. */
static int own_last_digit(struct shown shown, int usual)
{
    int needed = shown.spread > 0  ? magnitude(2 * shown.spread)
                 : shown.mean != 0 ? magnitude(shown.mean) - 1
                                   : usual;
    int last = MIN_OF(needed, usual);
    return last > magnitude(shown.mean) - DIGITS_MAX
               ? last
               : magnitude(shown.mean) - DIGITS_MAX + 1;
}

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

static json_t *text_entry(const char *text)
{
    return json_pack("{so}", "text", json_utf8(text));
}

json_t *table_label_entry(const struct result_table *table,
                          const struct result_value *label)
{
    const char *text = label != NULL ? table_name(table, label->text) : TABLE_EMPTY;
    /* Nobody has typed a fraction with so many digits. */
    if (label != NULL && text == label->text && !label->is_listed
        && isfinite(label->number) && strlen(text) > TYPED_DIGITS_MAX
        && strchr(text, '.') != NULL) {
        AUTO_FREE char *rounded =
            mem_printf("%.*g", fabs(label->number) < 1e4 ? 4 : 6, label->number);
        return text_entry(rounded);
    }
    return text_entry(text);
}

static json_t *metric_entry(const struct result_table *table,
                            const struct table_cell *cell,
                            const char *name,
                            const json_t *decimals,
                            int usual)
{
    struct shown shown = shown_of(table, cell, name);
    if (isnan(shown.mean)) {
        return text_entry(TABLE_EMPTY);
    }
    const char *fixed = text_or(json_str(decimals, text_or(name, cell->own_metric)),
                                json_str(decimals, ""));
    int last_digit = cell->is_rank   ? -RANK_DECIMALS
                     : fixed != NULL ? -(int)strtol(fixed, NULL, 10)
                                     : own_last_digit(shown, usual);
    size_t runs = (size_t)table_cell_number(cell, name, "runs");
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    print_number(shown.mean, last_digit, &text);
    if (!isnan(shown.spread)) {
        strbuf_adds(&text, " ± ");
        print_number(shown.spread, last_digit, &text);
    }
    if (runs != table->usual_runs) {
        strbuf_addf(&text, " (n=%zu)", runs);
    }
    return text_entry(strbuf_cstr(&text));
}

json_t *table_entry(const struct result_table *table,
                    const json_t *entries,
                    const struct table_cell *cell)
{
    return json_array_get(entries, (size_t)(cell - table->cells.ptr));
}

static struct str printed_mean(const json_t *entry)
{
    const char *text = json_text(entry, "text");
    return str_from_n(text, strcspn(text, " "));
}

/* Without the loss. A mean that lacks failed runs may be luck, as in `winnow best`. */
static struct merit standing_of(const struct table_cell *cell, size_t most_runs)
{
    const struct configuration *one = cell->best;
    if (one == nullptr) {
        return (struct merit){};
    }
    bool has_failed = false;
    for (size_t i = 0; i < one->runs.len; i++) {
        has_failed |= one->runs.ptr[i]->outcome == OUTCOME_FAILED;
    }
    return (struct merit){ .lost_runs = (uint32_t)one->lost,
                           .incomplete = has_failed && !one->is_confirmed
                                         && one->distinct < most_runs };
}

static int
standing_cmp(const struct table_cell *a, const struct table_cell *b, size_t most_runs)
{
    const struct merit merits[] = { standing_of(a, most_runs),
                                    standing_of(b, most_runs) };
    return merit_cmp(&merits[0], &merits[1]);
}

static size_t most_runs_of(const cell_group *cells)
{
    size_t most = 0;
    for (size_t i = 0; i < cells->len; i++) {
        const struct configuration *one = cells->ptr[i]->best;
        most = one != nullptr ? MAX_OF(one->distinct, most) : most;
    }
    return most;
}

/* Means that print alike are all the best. */
static void mark_best(const struct result_table *table,
                      const cell_group *rivals,
                      const char *name,
                      const json_t *entries)
{
    const struct table_cell *best = NULL;
    double highest = -HUGE_VAL;
    size_t results = 0;
    size_t most_runs = most_runs_of(rivals);
    for (size_t i = 0; i < rivals->len; i++) {
        const struct table_cell *cell = rivals->ptr[i];
        double score = cell_direction(table, cell, name) * table_cell_value(cell, name);
        if (!isfinite(score)) {
            continue;
        }
        if (name == NULL && best != NULL
            && strcmp(cell->own_metric, best->own_metric) != 0) {
            return;
        }
        results++;
        int order = best != nullptr ? standing_cmp(cell, best, most_runs) : -1;
        if (order < 0 || (order == 0 && score > highest)) {
            best = cell;
            highest = score;
        }
    }
    for (size_t i = 0; results > 1 && best != NULL && i < rivals->len; i++) {
        json_t *entry = table_entry(table, entries, rivals->ptr[i]);
        double distance =
            fabs(table_cell_value(rivals->ptr[i], name) - table_cell_value(best, name));
        if (standing_cmp(rivals->ptr[i], best, most_runs) == 0
            && (distance <= RESULT_TIE_TOLERANCE * fabs(highest)
                || str_eq(printed_mean(entry),
                          printed_mean(table_entry(table, entries, best))))) {
            json_put_bool(entry, "best", true);
        }
    }
}

json_t *table_entries(const struct result_table *table, const char *name)
{
    AUTO_CELL_GROUPS struct cell_groups datasets =
        cell_groups_find(table, key_is_dataset);
    AUTO_CELL_GROUPS struct cell_groups rivals =
        cell_groups_find(table, key_is_no_method);
    AUTO_JSON json_t *decimals =
        table_option_pairs(json_object_get(table->options, "decimals"));
    AUTO_FREE int *usual = mem_alloc_array(datasets.all.len + 1, sizeof *usual);
    const struct result_param *param =
        name != NULL && result_table_shows_param(table, name)
            ? map_str_get(&table->set.results.params, str_from(name))
            : NULL;
    json_t *entries = json_array();
    for (size_t i = 0; i < datasets.all.len; i++) {
        usual[i] = usual_last_digit(table, &datasets.all.ptr[i], name);
    }
    for (size_t i = 0; i < table->cells.len; i++) {
        const struct table_cell *cell = &table->cells.ptr[i];
        json_push(entries,
                  param == NULL
                      ? metric_entry(table, cell, name, decimals,
                                     usual[datasets.of_cell.ptr[i]])
                      : table_label_entry(table, cell->best != NULL ? value_list_find(
                                                     &cell->best->values, param)
                                                                    : NULL));
    }
    bool has_bold = param == NULL
                    && (json_str(table->options, "bold") == NULL
                        || table_has_option(table, "bold"));
    for (size_t i = 0; has_bold && i < rivals.all.len; i++) {
        mark_best(table, &rivals.all.ptr[i], name, entries);
    }
    return entries;
}
