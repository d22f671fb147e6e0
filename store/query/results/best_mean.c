/* SPDX-License-Identifier: Apache-2.0 */
/* best_mean.c – names the configuration with the best mean, where the best trial may
 * only be the luckiest seed or fold. */
#include "store/query/results/results.h"

#define PARAMS_SHOWN    8
#define VALUE_BYTES_MAX 40

static bool space_has_seeds(struct db *db, uint64_t sweep)
{
    struct stmt *row = stmt_of(db, SQL_RESULT_SWEEP, sweep);
    struct space *space = stmt_next(row) ? columns_space_of(col_text(row, 1)) : NULL;
    stmt_end(row);
    bool found = false;
    for (size_t i = 0; space != NULL && i < space->len && !found; i++) {
        found = param_role_of(space->params[i].name) != PARAM_ROLE_SETTING
                && space_cardinality(space, i) > 1;
    }
    space_destroy(space);
    return found;
}

static bool has_seeds(const struct subject *subject)
{
    struct db *db = &subject->reader->db;
    if (!subject_is_logged(subject)) {
        return space_has_seeds(db, subject->run)
               && (subject->members != NULL
                   || sweep_has_objective(subject->reader, subject->run));
    }
    const struct columns *columns = &subject->members->columns;
    AUTO_RUN_TABLE struct run_table sample =
        siblings_sample(db, columns->runs, columns->rows);
    AUTO_JSON json_t *names = result_params_averaged(&sample);
    return json_array_size(names) > 0;
}

static void print_values(const struct run_table *results,
                         const struct configuration *best,
                         struct strbuf *out)
{
    size_t shown = 0;
    for (size_t i = 0; i < best->values.len; i++) {
        const struct result_value *value = best->values.ptr[i];
        if (configurations_differ(&results->configurations, value)
            && shown++ < PARAMS_SHOWN) {
            strbuf_addf(out, "%s%s=%.*s", shown > 1 ? ", " : " with ",
                        value->param->name, VALUE_BYTES_MAX, value->text);
        }
    }
    strbuf_adds(out, shown > PARAMS_SHOWN ? ", …" : "");
}

static void print_mean(const struct result_set *set,
                       const struct configuration *best,
                       struct strbuf *out)
{
    AUTO_VEC VEC(double) values = {};
    for (size_t i = 0; i < best->runs.len; i++) {
        if (best->runs.ptr[i]->outcome == OUTCOME_RESULT) {
            vec_push(&values, best->runs.ptr[i]->value);
        }
    }
    struct run_summary runs = runs_summarize(&(struct repeat_rules){ .median = false },
                                             values.ptr, values.len);
    strbuf_addf(out, "%smean %s over ",
                set->results.configurations.len > 1 ? "best " : "", set->choice.metric);
    AUTO_JSON json_t *names = result_params_averaged(&set->results);
    result_names_print(names, out);
    strbuf_addf(out, ": %g ± %.3g (std of %u runs)", runs.value, runs.spread, runs.len);
    print_values(&set->results, best, out);
}

void subject_put_best_mean(const struct subject *subject, json_t *object)
{
    if (subject->choice.metric == NULL || subject->choice.goal_source == CHOICE_UNKNOWN
        || !has_seeds(subject)) {
        return;
    }
    AUTO_JSON json_t *refs = json_pack("[s]", subject->id);
    const struct result_request request = { .refs = refs,
                                            .metric = subject->choice.metric,
                                            .goal =
                                                goal_name(subject->objective.goal) };
    AUTO_RESULT_SET struct result_set set = result_set_read(subject->reader, &request);
    run_table_select(&set.results, true);
    const struct configuration *best =
        set.results.cells.len > 0 ? set.results.cells.ptr[0]->best : NULL;
    if (best != NULL && best->results > 1) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
        print_mean(&set, best, &text);
        json_put(object, "best_mean", json_utf8(strbuf_cstr(&text)));
    }
}
