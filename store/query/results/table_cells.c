/* SPDX-License-Identifier: Apache-2.0 */
/* table_cells.c – the cells of a table of results, each with the statistics of its
 * metrics. */
#include "store/query/results/table.h"

#include <math.h>
#include <stdlib.h>

#include "base/sort.h"
#include "core/repeat.h"
#include "core/seed_tags.h"
#include "core/spec/spec_seeds.h"
#include "store/query/results/statistics.h"

/* Equal for runs with the same seed and fold. A repeat's position does not tell, since
 * seeds can be edited. Owned. */
static char *identify_seed(struct db *db, const struct result_run *run)
{
    const struct result_run *trial = run->repeat > 1 ? run->parent : run;
    uint32_t seed = 0;
    struct stmt *row = stmt_of(db, SQL_TRIAL_REVISION, run->key);
    if (run->repeat > 0 && trial->has_children && stmt_next(row)) {
        bool is_listed = false;
        seed = spec_text_run_seed(col_text(row, 0),
                                  run_number(trial->number, run->repeat), &is_listed);
    }
    stmt_end(row);
    row = stmt_of(db, SQL_TAG_ONE, run->key);
    bind_text(row, TAG_SEED);
    seed = seed_from_tag(stmt_next(row) ? col_text(row, 0) : NULL, seed);
    stmt_end(row);
    return mem_printf("%llx %u", (unsigned long long)(run->label - run->repeat), seed);
}

struct sample {
    struct statistics stats;
    VEC(double) values; /* only for a median */
};

struct measuring {
    struct result_table *table;
    struct map_str by_name; /* struct sample */
    bool uses_median;
    const struct map_str *taken; /* names that are left out */
    json_t *by_seed;
    const char *seed; /* of the current run; NULL: not needed */
};

static void measure_metric(void *ctx, const char *name, double value, bool is_at_step)
{
    struct measuring *m = ctx;
    struct sample *sample = map_str_get(&m->by_name, str_from(name));
    if (m->taken != NULL && map_str_has(m->taken, str_from(name))) {
        return;
    }
    if (!is_at_step || json_object_get(m->table->metrics, name) == NULL) {
        put_named(m->table->metrics, name,
                  json_integer(json_int(m->table->metrics, name) + !is_at_step));
    }
    if (isnan(value)) {
        return;
    }
    if (sample == NULL) {
        sample = mem_alloc(sizeof *sample);
        map_str_set(&m->by_name, str_from(name), sample);
    }
    statistics_add(&sample->stats, value);
    if (m->uses_median) {
        vec_push(&sample->values, value);
    }
    if (m->seed != NULL) {
        if (sample->stats.count == 1) {
            put_named(m->by_seed, name, json_object());
        }
        json_object_set_new(json_object_get(m->by_seed, name), m->seed,
                            json_real(value));
    }
}

static void put_statistics(struct measuring *m, json_t *metrics)
{
    const char *name = NULL;
    void *item = NULL;
    for (size_t at = 0; map_str_next(&m->by_name, &at, &name, &item);) {
        struct sample *sample = item;
        const struct statistics *stats = &sample->stats;
        json_t *summary =
            json_pack("{sososI}", "mean", json_f64(statistics_mean(stats)), "std",
                      statistics_deviation(stats), "runs", (json_int_t)stats->count);
        if (m->uses_median) {
            json_put_f64(summary, "median",
                         median_of(sample->values.ptr, sample->values.len));
        }
        put_named(metrics, name, summary);
        vec_fini(&sample->values);
    }
    map_str_destroy_all(&m->by_name, mem_free);
}

/* The parent of a configuration's folds often logs the test score of a final fit. */
static void put_results(struct result_table *table, struct table_cell *cell)
{
    const struct configuration *best = cell->best;
    json_t *row = cell->json;
    struct measuring own = { .table = table,
                             .by_seed = cell->by_seed,
                             .uses_median = best->uses_median };
    struct measuring of_parents = { .table = table, .taken = &own.by_name };
    for (size_t i = 0; i < best->runs.len; i++) {
        const struct result_run *run = best->runs.ptr[i];
        if (run->outcome == OUTCOME_RESULT) {
            json_push(json_object_get(row, "run_ids"), json_string(run->id.hex));
            AUTO_FREE char *seed = table_wants_average(table)
                                       ? identify_seed(&table->set.reader->db, run)
                                       : NULL;
            own.seed = seed;
            result_metrics_each(&table->set, run, measure_metric, &own);
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&cell->runs, best->runs.ptr[i]);
        }
    }
    for (size_t i = 0; i < best->runs.len; i++) {
        const struct result_run *parent = best->runs.ptr[i]->parent;
        if (parent != NULL && parent->name != NULL && !parent->has_rivals_below
            && (i == 0 || parent != best->runs.ptr[i - 1]->parent)) {
            result_metrics_each(&table->set, parent, measure_metric, &of_parents);
        }
    }
    put_statistics(&own, json_object_get(row, "metrics"));
    put_statistics(&of_parents, json_object_get(row, "metrics"));
}

/* Else it only holds the place of a matrix's cell without trials. */
static bool was_tried(const struct configuration *configuration)
{
    const run_list *runs = &configuration->runs;
    return runs->len != 1 || runs->ptr[0]->name != NULL || runs->ptr[0]->repeat > 0;
}

static json_t *count_left_out(struct result_table *table,
                              const struct result_cell *cell)
{
    json_t *counts = json_object();
    for (size_t i = 0; i < cell->configurations.len; i++) {
        const run_list *runs = &cell->configurations.ptr[i]->runs;
        for (size_t k = 0; k < runs->len && was_tried(cell->configurations.ptr[i]);
             k++) {
            enum run_outcome outcome = runs->ptr[k]->outcome;
            const char *key = run_outcome_name(outcome);
            table->outcomes[outcome]++;
            if (outcome != OUTCOME_RESULT) {
                json_put_i64(counts, key, json_int(counts, key) + 1);
            }
        }
    }
    return counts;
}

static void put_value(json_t *params, const struct result_value *value)
{
    if (value != NULL) {
        put_named(params, value->param->name,
                  value->param->is_chosen
                      ? typed_value(value->kind, value->text)
                      : value_json(logged_value_of(value->param->name, value->text)));
    }
}

static struct table_cell read_cell(struct result_table *table,
                                   const struct result_cell *source)
{
    json_int_t tried = 0;
    for (size_t i = 0; i < source->configurations.len; i++) {
        tried += was_tried(source->configurations.ptr[i]);
    }
    json_t *params = json_object();
    const struct configuration *first = source->configurations.ptr[0];
    struct table_cell cell = { .best = source->best,
                               .by_seed = json_object(),
                               .objective = first->runs.len > 0
                                                ? first->runs.ptr[0]->objective
                                                : NULL };
    cell.json =
        json_pack("{sos{}sIs[]so}", "params", params, "metrics", "configurations",
                  tried, "run_ids", "left_out", count_left_out(table, source));
    for (size_t i = 0; i < table->by.len; i++) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&cell.labels, value_list_find(&first->values, table->by.ptr[i].param));
        put_value(params, cell.labels.ptr[i]);
    }
    if (cell.best != NULL) {
        for (size_t i = 0; i < cell.best->values.len; i++) {
            put_value(params, cell.best->values.ptr[i]);
        }
        put_results(table, &cell);
    }
    return cell;
}

void table_cells_read(struct result_table *table)
{
    for (size_t i = 0; i < table->set.results.cells.len; i++) {
        vec_push(&table->cells, read_cell(table, table->set.results.cells.ptr[i]));
    }
    table_cells_sort(&table->cells);
}

int table_label_cmp(const struct result_value *a, const struct result_value *b)
{
    int order = (a == &label_average) - (b == &label_average)
                + 2 * ((a == &label_rank) - (b == &label_rank));
    return order != 0 || a == b ? order : result_value_cmp(a, b);
}

static int compare_cells(const void *left, const void *right)
{
    const struct table_cell *a = left;
    const struct table_cell *b = right;
    int order = 0;
    for (size_t i = 0; i < a->labels.len && order == 0; i++) {
        order = table_label_cmp(a->labels.ptr[i], b->labels.ptr[i]);
    }
    return order;
}

void table_cells_sort(cell_list *cells)
{
    if (cells->len > 0) {
        qsort(cells->ptr, cells->len, sizeof *cells->ptr, compare_cells);
    }
}

double
table_cell_number(const struct table_cell *cell, const char *metric, const char *member)
{
    const json_t *stats =
        json_object_get(json_object_get(cell->json, "metrics"),
                        text_or(metric, text_or(cell->own_metric, "")));
    double value = 0;
    return json_f64_value(json_object_get(stats, member), &value) == ERR_OK
               ? value
               : (double)NAN;
}

double table_cell_value(const struct table_cell *cell, const char *metric)
{
    double median = table_cell_number(cell, metric, "median");
    return isnan(median) ? table_cell_number(cell, metric, "mean") : median;
}

struct cell_groups cell_groups_find(const struct result_table *table, key_test *counts)
{
    CLEANUP(map_str_fini) struct map_str known = {};
    struct cell_groups groups = { .all = {} };
    /* NOLINTBEGIN(bugprone-sizeof-expression): arrays of pointers */
    for (size_t i = 0; i < table->cells.len; i++) {
        AUTO_STRBUF struct strbuf key = STRBUF_INIT(SIZE_MAX / 2);
        for (size_t k = 0; k < table->by.len; k++) {
            result_key_add(&key, counts(table, k)
                                     ? (uintptr_t)table->cells.ptr[i].labels.ptr[k]
                                     : 0);
        }
        size_t number = (uintptr_t)map_str_get(&known, str_from(strbuf_cstr(&key)));
        if (number == 0) {
            vec_push(&groups.all, (cell_group){});
            number = groups.all.len;
            map_str_set(&known, str_from(strbuf_cstr(&key)), map_number(number));
        }
        vec_push(&groups.all.ptr[number - 1], &table->cells.ptr[i]);
        vec_push(&groups.of_cell, number - 1);
    }
    /* NOLINTEND(bugprone-sizeof-expression) */
    return groups;
}

void cell_groups_fini(struct cell_groups *groups)
{
    for (size_t i = 0; i < groups->all.len; i++) {
        vec_fini(&groups->all.ptr[i]);
    }
    vec_fini(&groups->all);
    vec_fini(&groups->of_cell);
}

void table_cell_fini(struct table_cell *cell)
{
    vec_fini(&cell->labels);
    vec_fini(&cell->runs);
    json_decref(cell->json);
    json_decref(cell->by_seed);
}
