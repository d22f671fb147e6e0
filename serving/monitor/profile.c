/* SPDX-License-Identifier: Apache-2.0 */
/* profile.c – chooses the bins of a reference, and counts rows in them. The reference
 * is counted like a window, so equal rows have a gap of exactly 0. */
#include "serving/monitor/monitor.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "serving/monitor/internal.h"

/* Rows need not have the same columns, so the limits of row.c are not enough. */
#define COLUMNS_MAX (ROW_INPUTS_MAX + ROW_PREDICTIONS_MAX)
/* Examples for a warning. One of them may be the id column. */
#define NEW_COLUMNS_MAX 2u
/* Longer texts are compared by their beginning. */
#define CATEGORY_CHARS_MAX 200u

static char *copy_text(struct str text)
{
    return mem_strndup(text.ptr, text.len);
}

static void visit_row(const json_t *layout,
                      const struct sample_row *row,
                      row_cell_fn *fn,
                      void *ctx)
{
    (void)row_cells(layout, row->input, row->prediction, fn, ctx);
}

static char *number_text(double number)
{
    char text[NUM_TEXT_SIZE];
    num_format_f64(number + 0.0, text); /* -0.0 becomes 0 */
    return mem_strdup(text);
}

static char *category_of(const struct row_cell *cell)
{
    return cell->kind == ROW_NUMBER
               ? number_text(cell->number)
               : copy_text(str_head(cell->text, CATEGORY_CHARS_MAX));
}

/* ---- counting ---- */

struct tally {
    const json_t *categories; /* NULL: the column is numeric */
    double edges[DRIFT_EDGES_MAX];
    size_t bins;
    int64_t counts[DRIFT_BINS_MAX]; /* the last bin is filled at the end */
    int64_t hashed[DRIFT_HASH_BINS];
    int64_t seen, texts;
    size_t last_row; /* a name can occur twice in a row */
};

struct counter {
    struct map_str tallies;
    json_t *new_columns;
    size_t row; /* from 1 */
    bool has_new_input, has_known_input;
};

size_t profile_bins(const json_t *column)
{
    size_t edges = json_array_size(json_object_get(column, "edges"));
    size_t categories = json_array_size(json_object_get(column, "categories"));
    return 2
           + (edges > 0 ? 2 * MIN_OF(edges, DRIFT_EDGES_MAX)
                        : MIN_OF(categories, DRIFT_CATEGORIES_MAX));
}

static void tally_init(struct tally *tally, const json_t *column)
{
    const json_t *edges = json_object_get(column, "edges");
    tally->categories = edges == NULL ? json_object_get(column, "categories") : NULL;
    tally->bins = profile_bins(column);
    for (size_t i = 0; i < DRIFT_EDGES_MAX; i++) {
        tally->edges[i] = json_number_value(json_array_get(edges, i));
    }
}

static void tally_add(struct tally *tally, const struct row_cell *cell)
{
    double number = cell->number;
    if (tally->categories != NULL) {
        AUTO_FREE char *text = category_of(cell);
        size_t bin = 0;
        while (bin < tally->bins - 2
               && !str_eq_c(
                   str_from(json_string_value(json_array_get(tally->categories, bin))),
                   text)) {
            bin++;
        }
        tally->counts[bin]++;
        if (bin == tally->bins - 2) {
            tally->hashed[str_hash64(str_from(text)) % DRIFT_HASH_BINS]++;
        }
    } else if (cell->kind == ROW_NUMBER
               || num_parse_f64(cell->text, &number) == ERR_OK) {
        size_t edges = MIN_OF(tally->bins / 2 - 1, DRIFT_EDGES_MAX);
        tally->counts[drift_bin(tally->edges, edges, number)]++;
    } else {
        tally->texts++;
    }
}

static void count_cell(void *ctx, const struct row_cell *cell)
{
    struct counter *counter = ctx;
    struct tally *tally = map_str_get(&counter->tallies, cell->name);
    if (!cell->is_prediction) {
        *(tally != NULL ? &counter->has_known_input : &counter->has_new_input) = true;
    }
    if (tally == NULL && json_object_size(counter->new_columns) < NEW_COLUMNS_MAX
        && str_is_utf8(cell->name)) {
        AUTO_FREE char *name = copy_text(cell->name);
        json_put_bool(counter->new_columns, name, true);
    }
    if (tally == NULL || tally->last_row == counter->row) {
        return;
    }
    tally->last_row = counter->row;
    tally->seen++;
    if (cell->kind != ROW_MISSING) {
        tally_add(tally, cell);
    }
}

static json_t *tally_json(const struct tally *tally, int64_t rows)
{
    json_t *column = json_object();
    json_t *counts = json_array();
    for (size_t i = 0; i + 1 < tally->bins; i++) {
        json_push(counts, json_integer(tally->counts[i]));
        rows -= tally->counts[i];
    }
    json_push(counts, json_integer(rows));
    json_put(column, "counts", counts);
    if (tally->categories != NULL && tally->counts[tally->bins - 2] > 0) {
        json_t *hashed = json_array();
        for (size_t i = 0; i < DRIFT_HASH_BINS; i++) {
            json_push(hashed, json_integer(tally->hashed[i]));
        }
        json_put(column, "hashed", hashed);
    }
    json_put_i64(column, "seen", tally->seen);
    json_put_i64(column, "texts", tally->texts);
    return column;
}

json_t *profile_count(const json_t *reference, const struct sample *sample)
{
    const json_t *columns = json_object_get(reference, "columns");
    size_t len = json_array_size(columns);
    AUTO_FREE struct tally *tallies = mem_alloc_array(len, sizeof *tallies);
    struct counter counter = { .new_columns = json_object() };
    for (size_t i = 0; i < len; i++) {
        const json_t *column = json_array_get(columns, i);
        tally_init(&tallies[i], column);
        map_str_set(&counter.tallies, str_from(json_text(column, "name")), &tallies[i]);
    }
    int64_t rows = (int64_t)map_u64_len(&sample->rows);
    int64_t unmatched = 0;
    void *row = NULL;
    for (size_t at = 0; map_u64_next(&sample->rows, &at, NULL, &row);) {
        counter.row++;
        counter.has_new_input = counter.has_known_input = false;
        visit_row(json_object_get(reference, "layout"), row, count_cell, &counter);
        unmatched += counter.has_new_input && !counter.has_known_input ? 1 : 0;
    }
    map_str_fini(&counter.tallies);
    json_t *profile = json_object_with("reference", json_text(reference, "id"));
    json_t *counted = json_array();
    for (size_t i = 0; i < len; i++) {
        json_push(counted, tally_json(&tallies[i], rows));
    }
    json_put_i64(profile, "rows", rows);
    json_put_i64(profile, "unmatched", unmatched);
    json_put(profile, "new_columns", counter.new_columns);
    json_put(profile, "columns", counted);
    return profile;
}

/* ---- choosing the bins ---- */

struct values {
    VEC(double) numbers;
    VEC(char *) texts; /* owned */
    bool has_fraction;
};

static void collect_cell(void *ctx, const struct row_cell *cell)
{
    struct map_str *columns = ctx; /* struct values */
    struct values *values = map_str_get(columns, cell->name);
    if (values == NULL) {
        if (map_str_len(columns) >= (cell->is_prediction ? COLUMNS_MAX : ROW_INPUTS_MAX)
            || str_chr(cell->name, '\0') < cell->name.len) {
            return;
        }
        values = mem_alloc(sizeof *values);
        map_str_set(columns, cell->name, values);
    }
    if (cell->kind == ROW_NUMBER) {
        vec_push(&values->numbers, cell->number);
        values->has_fraction |= floor(cell->number) < cell->number;
    } else if (cell->kind == ROW_TEXT) {
        vec_push(&values->texts, category_of(cell));
    }
}

static json_t *choose_edges(struct values *values)
{
    double edges[DRIFT_EDGES_MAX];
    size_t len = drift_edges(values->numbers.ptr, values->numbers.len, edges);
    json_t *list = json_array();
    for (size_t i = 0; i < len; i++) {
        json_push(list, json_f64(edges[i]));
    }
    return list;
}

struct category {
    const char *text;
    size_t count;
};

static int compare_categories(const void *a, const void *b)
{
    const struct category *x = a;
    const struct category *y = b;
    if (x->count != y->count) {
        return x->count > y->count ? -1 : 1;
    }
    return strcmp(x->text, y->text);
}

/* The most frequent first, and equally frequent ones in byte order. */
static json_t *choose_categories(struct values *values)
{
    AUTO_VEC VEC(struct category) all = {};
    json_t *list = json_array();
    for (size_t i = 0; i < values->numbers.len; i++) {
        vec_push(&values->texts, number_text(values->numbers.ptr[i]));
    }
    if (values->texts.len == 0) {
        return list;
    }
    qsort(values->texts.ptr, values->texts.len, sizeof(char *), compare_texts);
    for (size_t i = 0; i < values->texts.len; i++) {
        struct category next = { .text = values->texts.ptr[i] };
        if (i == 0 || strcmp(values->texts.ptr[i - 1], next.text) != 0) {
            vec_push(&all, next);
        }
        all.ptr[all.len - 1].count++;
    }
    qsort(all.ptr, all.len, sizeof *all.ptr, compare_categories);
    for (size_t i = 0; i < all.len && i < DRIFT_CATEGORIES_MAX; i++) {
        json_push(list, json_utf8(all.ptr[i].text));
    }
    return list;
}

/* Takes the values. */
static json_t *choose_bins(const char *name, struct values *values, bool is_classifier)
{
    json_t *column = json_object();
    bool is_class =
        is_classifier && strcmp(name, "prediction") == 0 && !values->has_fraction;
    json_put(column, "name", json_utf8(name));
    if (values->numbers.len > values->texts.len && !is_class) {
        json_put(column, "edges", choose_edges(values));
    } else {
        json_put(column, "categories", choose_categories(values));
    }
    for (size_t i = 0; i < values->texts.len; i++) {
        mem_free(values->texts.ptr[i]);
    }
    vec_fini(&values->texts);
    vec_fini(&values->numbers);
    mem_free(values);
    return column;
}

json_t *
profile_reference(const struct sample *sample, json_t *layout, bool is_classifier)
{
    AUTO_JSON json_t *reference = json_object();
    json_t *columns = json_array();
    struct map_str found = {};
    const char *name = NULL;
    void *item = NULL;
    for (size_t at = 0; map_u64_next(&sample->rows, &at, NULL, &item);) {
        visit_row(layout, item, collect_cell, &found);
    }
    for (size_t at = 0; map_str_next(&found, &at, &name, &item);) {
        json_push(columns, choose_bins(name, item, is_classifier));
    }
    map_str_fini(&found);
    json_put(reference, "layout", json_incref(layout));
    json_put(reference, "columns", columns);
    AUTO_JSON json_t *profile = profile_count(reference, sample);
    for (size_t i = 0; i < json_array_size(columns); i++) {
        const json_t *counted = json_array_get(json_object_get(profile, "columns"), i);
        json_copy_member(counted, "counts", json_array_get(columns, i), "counts");
        json_copy_member(counted, "hashed", json_array_get(columns, i), "hashed");
        json_copy_member(counted, "texts", json_array_get(columns, i), "texts");
    }
    json_copy_member(profile, "rows", reference, "rows");
    AUTO_FREE char *text = json_dump_line(reference);
    AUTO_FREE char *id = mem_printf("%016" PRIx64, str_hash64(str_from(text)));
    json_put_str(reference, "id", id);
    return json_array_size(columns) > 0 ? json_incref(reference) : NULL;
}
