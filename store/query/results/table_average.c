/* SPDX-License-Identifier: Apache-2.0 */
/* table_average.c – means and mean ranks of cells, each after its own selection. */
#include "store/query/results/table.h"

#include <math.h>

#include "store/query/results/statistics.h"

const struct result_value label_average = { .text = (char[]){ "average" } };
const struct result_value label_rank = { .text = (char[]){ "mean rank" } };

bool table_wants_average(const struct result_table *table)
{
    return table_has_option(table, "average") || json_array_size(table->set.merged) > 0;
}

static void note_once(const struct result_table *table, const char *text)
{
    if (!result_names_have(table->notes, text)) {
        json_push(table->notes, json_string(text));
    }
}

/* ---- means; a NULL metric is each cell's own ---- */

static json_t *values_of(const struct table_cell *cell, const char *metric)
{
    return json_object_get(cell->by_seed,
                           text_or(metric, text_or(cell->own_metric, "")));
}

/* Percentages and other metrics are averaged as they are shown. */
static double weight_of(const struct result_table *table,
                        const cell_group *parts,
                        size_t i,
                        const char *metric)
{
    double scale = metric != NULL ? 1
                                  : table_scale(table, parts->ptr[i]->own_metric)
                                        / table_scale(table, OWN_AVERAGE);
    return scale / (double)parts->len;
}

/* The average of each seed. Empty unless all cells have the same seeds. */
static json_t *average_seeds(const struct result_table *table,
                             const cell_group *parts,
                             const char *metric)
{
    json_t *averages = json_object();
    json_t *first = values_of(parts->ptr[0], metric);
    const char *seed = NULL;
    json_t *unused = NULL;
    json_object_foreach(first, seed, unused)
    {
        double mean = 0;
        for (size_t i = 0; i < parts->len; i++) {
            const json_t *value =
                json_object_get(values_of(parts->ptr[i], metric), seed);
            if (value == NULL
                || table_cell_number(parts->ptr[i], metric, "runs")
                       != (double)json_object_size(first)) {
                json_object_clear(averages);
                return averages;
            }
            mean += json_real_value(value) * weight_of(table, parts, i, metric);
        }
        json_put_f64(averages, seed, mean);
    }
    return averages;
}

static void put_metric(struct table_cell *cell,
                       const char *metric,
                       double mean,
                       json_t *owned_deviation,
                       double runs)
{
    json_put(json_object_get(cell->json, "metrics"), text_or(metric, OWN_AVERAGE),
             json_pack("{sososI}", "mean", json_f64(mean), "std", owned_deviation,
                       "runs", (json_int_t)runs));
}

static void put_mean(const struct result_table *table,
                     const cell_group *parts,
                     const char *metric,
                     struct table_cell *out)
{
    double mean = 0;
    double runs = HUGE_VAL;
    for (size_t i = 0; i < parts->len; i++) {
        mean += table_cell_value(parts->ptr[i], metric)
                * weight_of(table, parts, i, metric);
        runs = fmin(runs, table_cell_number(parts->ptr[i], metric, "runs"));
    }
    if (isnan(mean)) {
        return;
    }
    json_t *averages = average_seeds(table, parts, metric);
    struct statistics stats = {};
    const char *seed = NULL;
    json_t *value = NULL;
    json_object_foreach(averages, seed, value)
    {
        statistics_add(&stats, json_number_value(value));
    }
    if (stats.count == 0 && runs > 1
        && (metric == NULL || result_names_have(table->common, metric))
        && !isnan(table_spread(table, 0, 1))) {
        note_once(table, "an average of cells with different seeds has no spread");
    }
    json_put(out->by_seed, text_or(metric, OWN_AVERAGE), averages);
    put_metric(out, metric, mean,
               stats.count > 1 ? statistics_deviation(&stats) : json_null(), runs);
}

static bool goals_differ(const struct result_table *table,
                         const cell_group *parts,
                         const char *metric)
{
    bool has_max = false;
    bool has_min = false;
    for (size_t i = 0; i < parts->len; i++) {
        has_max |= cell_direction(table, parts->ptr[i], metric) > 0;
        has_min |= cell_direction(table, parts->ptr[i], metric) < 0;
    }
    return has_max && has_min;
}

static void put_means(const struct result_table *table,
                      const cell_group *parts,
                      struct table_cell *out)
{
    const char *metric = NULL;
    json_t *unused = NULL;
    bool is_mixed = table->shows_own && goals_differ(table, parts, NULL);
    if (table->shows_own && !is_mixed) {
        put_mean(table, parts, NULL, out);
    }
    json_object_foreach(table->metrics, metric, unused)
    {
        if (!goals_differ(table, parts, metric)) {
            put_mean(table, parts, metric, out);
        } else {
            is_mixed |= result_names_have(table->common, metric);
        }
    }
    if (is_mixed && strstr(json_text(table->options, "average"), "rank") == NULL) {
        note_once(table,
                  "metrics with different goals have no average; use --average rank");
    }
}

/* With the labels of the first part, and the runs of all. */
static struct table_cell join_cells(const struct result_table *table,
                                    const cell_group *parts)
{
    const struct table_cell *first = parts->ptr[0];
    struct table_cell cell = { .by_seed = json_object(),
                               .objective = first->objective,
                               .own_metric = OWN_AVERAGE,
                               .own_direction = cell_direction(table, first, NULL) };
    json_t *params = json_copy(json_object_get(first->json, "params"));
    json_t *ids = json_array();
    json_t *left_out = json_object();
    json_int_t tried = 0;
    /* NOLINTBEGIN(bugprone-sizeof-expression): arrays of pointers */
    for (size_t i = 0; i < first->labels.len; i++) {
        vec_push(&cell.labels, first->labels.ptr[i]);
    }
    for (size_t i = 0; i < parts->len; i++) {
        const json_t *part = parts->ptr[i]->json;
        const char *name = NULL;
        json_t *value = NULL;
        for (size_t k = 0; k < parts->ptr[i]->runs.len; k++) {
            vec_push(&cell.runs, parts->ptr[i]->runs.ptr[k]);
        }
        json_object_foreach(json_object_get(first->json, "params"), name, value)
        {
            if (!json_equal(value,
                            json_object_get(json_object_get(part, "params"), name))) {
                json_object_del(params, name);
            }
        }
        json_object_foreach(json_object_get(part, "left_out"), name, value)
        {
            json_put_i64(left_out, name,
                         json_int(left_out, name) + json_integer_value(value));
        }
        json_array_extend(ids, json_object_get(part, "run_ids"));
        tried += json_int(part, "configurations");
    }
    /* NOLINTEND(bugprone-sizeof-expression) */
    cell.json =
        json_pack("{sos{}sIsoso}", "params", params, "metrics", "configurations", tried,
                  "run_ids", ids, "left_out", left_out);
    return cell;
}

/* Only a row with all of the `datasets` has an average. */
static struct table_cell average_cells(const struct result_table *table,
                                       const cell_group *parts,
                                       size_t datasets)
{
    struct table_cell cell = join_cells(table, parts);
    bool are_scaled = table->shows_own;
    for (size_t i = 0; i < json_array_size(table->shown); i++) {
        const char *name = json_string_value(json_array_get(table->shown, i));
        are_scaled &=
            table_scale(table, name) > 1 || result_names_have(table->common, name);
    }
    if (are_scaled) {
        json_put_bool(table->percent, OWN_AVERAGE, true);
    }
    if (parts->len == datasets) {
        put_means(table, parts, &cell);
    }
    return cell;
}

static bool key_is_merged(const struct result_table *table, size_t key)
{
    return key >= json_array_size(table->set.by);
}

static bool key_stays(const struct result_table *table, size_t key)
{
    return !key_is_merged(table, key);
}

static const char *shared_metric(const cell_group *parts)
{
    const char *metric = text_or(parts->ptr[0]->own_metric, OWN_AVERAGE);
    for (size_t i = 1; i < parts->len; i++) {
        if (strcmp(text_or(parts->ptr[i]->own_metric, ""), metric) != 0) {
            return OWN_AVERAGE;
        }
    }
    return metric;
}

void table_merge_cells(struct result_table *table)
{
    if (json_array_size(table->set.merged) == 0) {
        return;
    }
    AUTO_CELL_GROUPS struct cell_groups rows = cell_groups_find(table, key_stays);
    AUTO_CELL_GROUPS struct cell_groups datasets =
        cell_groups_find(table, key_is_merged);
    AUTO_VEC cell_list parts = table->cells;
    table->cells = (cell_list){};
    table->by.len = json_array_size(table->set.by);
    for (size_t i = 0; i < rows.all.len; i++) {
        struct table_cell cell =
            average_cells(table, &rows.all.ptr[i], datasets.all.len);
        cell.labels.len = table->by.len;
        cell.own_metric = shared_metric(&rows.all.ptr[i]);

        vec_push(&table->cells, cell);
        if (json_object_size(json_object_get(cell.json, "metrics")) == 0) {
            note_once(table, "a row with an empty cell has no average");
        }
    }
    if (table->shows_own) {
        json_push(table->shown, json_string(OWN_AVERAGE));
    }
    for (size_t i = 0; i < parts.len; i++) {
        table_cell_fini(&parts.ptr[i]);
    }
}

/* ---- ranks ---- */

/* From 1; ties share their ranks. NaN without a result or a goal. */
static double rank_among(const struct result_table *table,
                         const struct table_cell *cell,
                         const cell_group *rivals,
                         const char *metric)
{
    double direction = cell_direction(table, cell, metric);
    double own = direction * table_cell_value(cell, metric);
    double rank = 0.5;
    for (size_t i = 0; i < rivals->len; i++) {
        double other = direction * table_cell_value(rivals->ptr[i], metric);
        bool is_tied =
            other == own || fabs(other - own) < RESULT_TIE_TOLERANCE * fabs(own);
        rank += is_tied ? 0.5 : other > own;
    }
    return isnan(own) ? own : rank;
}

static void put_ranks(const struct result_table *table,
                      const cell_group *parts,
                      const struct cell_groups *rivals,
                      struct table_cell *out)
{
    for (size_t k = 0; k < json_array_size(table->common) + table->shows_own; k++) {
        const char *metric = json_string_value(json_array_get(table->common, k));
        double sum = 0;
        for (size_t i = 0; i < parts->len; i++) {
            size_t group = rivals->of_cell.ptr[parts->ptr[i] - table->cells.ptr];
            sum += rank_among(table, parts->ptr[i], &rivals->all.ptr[group], metric);
        }
        if (!isnan(sum)) {
            put_metric(out, metric, sum / (double)parts->len, json_null(),
                       (double)table->usual_runs);
        }
    }
}

static bool key_is_no_dataset(const struct result_table *table, size_t key)
{
    return !key_is_dataset(table, key);
}

void table_add_averages(struct result_table *table)
{
    const char *wanted = json_text(table->options, "average");
    if (!table_has_option(table, "average") || table->dataset == table->by.len) {
        return;
    }
    AUTO_CELL_GROUPS struct cell_groups rows =
        cell_groups_find(table, key_is_no_dataset);
    AUTO_CELL_GROUPS struct cell_groups datasets =
        cell_groups_find(table, key_is_dataset);
    AUTO_CELL_GROUPS struct cell_groups rivals =
        cell_groups_find(table, key_is_no_method);
    AUTO_VEC cell_list added = {};
    for (size_t i = 0; i < rows.all.len; i++) {
        const cell_group *parts = &rows.all.ptr[i];
        if (strcmp(wanted, "rank") != 0) {
            vec_push(&added, average_cells(table, parts, datasets.all.len));
        }
        if (strstr(wanted, "rank") != NULL) {
            struct table_cell cell = join_cells(table, parts);
            cell.is_rank = true;
            if (parts->len == datasets.all.len) {
                put_ranks(table, parts, &rivals, &cell);
            }
            if (json_object_size(json_object_get(cell.json, "metrics")) == 0) {
                note_once(table, "each dataset ranks the methods that have a result on "
                                 "it; a mean rank needs all datasets and a known goal");
            }

            vec_push(&added, cell);
        }
    }
    for (size_t i = 0; i < added.len; i++) {
        added.ptr[i].labels.ptr[table->dataset] =
            added.ptr[i].is_rank ? &label_rank : &label_average;
        vec_push(&table->cells, added.ptr[i]);
    }
    table_cells_sort(&table->cells);
}
