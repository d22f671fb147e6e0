/* SPDX-License-Identifier: Apache-2.0 */
/* run_results.c – reads single runs as a table of results does, and combines repeats.
 */
#include "store/query/results/run_results.h"

#include <math.h>

#include "store/query/internal.h"
#include "store/query/results/results.h"

bool run_metric_read(struct db *db,
                     const struct result_run *run,
                     int64_t key,
                     enum objective_read read,
                     double *value_out)
{
    bool found = run_own_metric_read(db, run, key, read, value_out);
    if (!found && run->repeat > 0 && run->has_children) {
        *value_out = parent_value(db, run->key, key).folds.value;
    }
    return found;
}

/* The values of one metric in the runs that are combined. */
typedef VEC(double) sample;

static void add_value(void *ctx, const char *name, double value, bool)
{
    sample *values = map_str_get(ctx, str_from(name));
    if (values == NULL) {
        values = mem_alloc(sizeof *values);
        map_str_set(ctx, str_from(name), values);
    }
    if (!isnan(value)) {
        vec_push(values, value);
    }
}

/* Returns whether any has finished. */
static bool add_finished_runs(const struct result_source *trial,
                              int64_t key,
                              struct map_str *samples)
{
    struct db *db = trial->reading.db;
    bool found = false;
    struct stmt *row = stmt_of(db, SQL_AVERAGED_RUNS, trial->run.key);
    for (; stmt_next(row); found = true) {
        (void)run_own_results_each(db, col_u64(row, 0), key, add_value, samples);
    }
    return found;
}

static struct run_summary summarize(const sample *values, bool median)
{
    const struct repeat_rules rules = { .median = median };
    return runs_summarize(&rules, values->ptr, values->len);
}

struct run_results
run_results_read(struct db *db, uint64_t run, int64_t key, enum repeats_view view)
{
    CLEANUP(result_source_fini) struct result_source source = { .metric = NULL };
    CLEANUP(map_str_fini) struct map_str samples = {};
    if (!result_source_read(db, run, false, &source)) {
        return (struct run_results){ .read = READ_LAST };
    }
    struct run_results results = { .read = source.reading.read,
                                   .is_repeated = source.run.has_children,
                                   .uses_median = source.uses_median,
                                   .has_failed = source.run.has_failed };
    bool is_combined = results.is_repeated && view == REPEATS_COMBINED
                       && add_finished_runs(&source, key, &samples);
    if (!is_combined) {
        result_source_each(&source, key, add_value, &samples);
    }
    const char *name = NULL;
    void *values = NULL;
    for (size_t at = 0; map_str_next(&samples, &at, &name, &values);) {
        struct metric_result result = { mem_strdup(name),
                                        summarize(values, source.uses_median) };
        if (is_combined && !isnan(source.value)
            && strcmp(name, text_or(source.metric, "")) == 0) {
            result.runs.value = source.value;
        }
        vec_push(&results.metrics, result);
        vec_fini((sample *)values);
        mem_free(values);
    }
    return results;
}

double run_own_result_reread(struct db *db,
                             uint64_t run,
                             int64_t key,
                             enum objective_read read)
{
    CLEANUP(result_source_fini) struct result_source source = { .run.key = run };
    double value = 0;
    (void)result_source_read(db, run, false, &source);
    (void)run_metric_read(db, &source.run, key, read, &value);
    return value;
}

double
run_result_reread(struct db *db, uint64_t run, int64_t key, enum objective_read read)
{
    AUTO_VEC sample values = {};
    CLEANUP(result_source_fini) struct result_source source = { .metric = NULL };
    (void)result_source_read(db, run, false, &source);
    for (struct stmt *row = stmt_of(db, SQL_AVERAGED_RUNS, run); stmt_next(row);) {
        vec_push(&values, run_own_result_reread(db, col_u64(row, 0), key, read));
    }
    return summarize(&values, source.uses_median).value;
}

void run_results_fini(struct run_results *results)
{
    vec_free_members(&results->metrics, name);
}

/* ---- JSON ---- */

static void replace_metrics(const struct run_results *results, json_t *metrics)
{
    for (size_t i = 0; i < results->metrics.len; i++) {
        const struct metric_result *result = &results->metrics.ptr[i];
        if (json_object_get(metrics, result->name) != NULL) {
            json_put_f64(metrics, result->name, result->runs.value);
        }
    }
}

void put_metrics(struct store_reader *reader, json_t *object, uint64_t run)
{
    enum {
        COL_NAME,
        COL_LAST = 2,
        COL_KEY = 8
    };
    json_t *metrics = json_object();
    json_put(object, "metrics", metrics);
    struct map_u64 CLEANUP(map_u64_fini) repeated = repeated_params(&reader->db, run);
    json_t *names = NULL;
    struct stmt *row = stmt_of(&reader->db, SQL_LATEST_OF, run);
    while (stmt_next(row)) {
        put_named(metrics, col_text(row, COL_NAME), json_f64(col_f64(row, COL_LAST)));
        if (map_u64_has(&repeated, col_u64(row, COL_KEY))) {
            names = names != NULL ? names : put_array(object, "repeated_params");
            json_push(names, json_utf8(col_text(row, COL_NAME)));
        }
    }
    AUTO_RUN_RESULTS struct run_results results =
        run_results_read(&reader->db, run, 0, REPEATS_COMBINED);
    replace_metrics(&results, metrics);
}

bool put_first_run(struct store_reader *reader, json_t *row, uint64_t run)
{
    if (strcmp(json_text(row, "kind"), "trial") != 0
        || stmt_u64(stmt_of(&reader->db, SQL_HAS_REPEATS, run)) == 0) {
        return false;
    }
    AUTO_RUN_RESULTS struct run_results results =
        run_results_read(&reader->db, run, 0, REPEATS_APART);
    replace_metrics(&results, json_object_get(row, "metrics"));
    json_put_i64(row, "repeat", 1);
    if (results.has_failed) {
        json_put_bool(row, "repeat_failed", true);
    }
    return true;
}

void put_result_details(struct store_reader *reader,
                        json_t *trial,
                        uint64_t run,
                        enum repeats_view view)
{
    AUTO_RUN_RESULTS struct run_results results =
        run_results_read(&reader->db, run, 0, view);
    replace_metrics(&results, json_object_get(trial, "metrics"));
    AUTO_JSON json_t *spreads = json_object();
    for (size_t i = 0; i < results.metrics.len; i++) {
        const struct metric_result *result = &results.metrics.ptr[i];
        if (isfinite(result->runs.spread)) {
            put_named(spreads, result->name, json_f64(result->runs.spread));
        }
    }
    if (json_object_size(spreads) > 0) {
        json_put(trial, "spreads", json_incref(spreads));
    }
    if (results.is_repeated && results.uses_median) {
        json_put_bool(trial, "median", true);
    }
    if (results.read != READ_LAST) {
        json_put_str(trial, "read", objective_read_name(results.read).text);
    }
}
