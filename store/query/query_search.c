/* SPDX-License-Identifier: Apache-2.0 */
/* query_search.c – the `search` and `search_trials` queries: parses their arguments,
 * applies defaults and returns a page of JSON. */
#include "store/query/subject.h"
#include "store/track/search.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "store/query/cell_labels.h"
#include "store/query/results/run_results.h"
#include "store/track/search_names.h"

/* MLflow's limits and default. */
#define PAGE_RUNS_MAX     50000
#define PAGE_RUNS_DEFAULT 1000

static void
add_order(struct json_reader *args, const json_t *item, struct search *search)
{
    const char *text = json_string_value(item);
    if (text == NULL) {
        json_reader_fail(args, ERR_INVALID, "order_by: expected a string");
    } else if (search->trials && strcmp(text, "best") == 0) {
        search->best_first = true;
    } else if (args->code == ERR_OK) {
        args->code =
            filter_order_parse(search->of, str_from(text), &search->order, args->err);
    }
}

/* A text, or an array of them, as MLflow's clients send it. */
void search_read_order(struct json_reader *args, struct search *search)
{
    const char *text = NULL;
    const json_t *given = json_object_get(args->object, "order_by");
    if (json_is_array(given)) {
        json_read_opt_array(args, "order_by", &given);
        for (size_t i = 0; i < json_array_size(given); i++) {
            add_order(args, json_array_get(given, i), search);
        }
        return;
    }
    if (given != NULL && !json_is_null(given)) {
        add_order(args, given, search);
    }
    json_read_opt_str(args, "order_by", &text);
}

void search_read_filter(struct json_reader *args, struct search *search)
{
    const char *filter = "";
    json_read_opt_str(args, "filter", &filter);
    if (args->code == ERR_OK) {
        args->code =
            filter_parse(search->of, str_from(filter), &search->filter, args->err);
    }
}

void search_read_args(struct json_reader *args, struct search *search)
{
    int64_t max = PAGE_RUNS_DEFAULT;
    search_read_filter(args, search);
    search_read_order(args, search);
    json_read_opt_i64(args, "max_results", &max);
    if (max < 1 || max > PAGE_RUNS_MAX) {
        json_reader_fail(args, ERR_INVALID, "max_results: expected 1 to %d, got %lld",
                         PAGE_RUNS_MAX, (long long)max);
    }
    search->max = (size_t)max;
    json_read_opt_str(args, "page_token", &search->token);
}

void search_read_view(struct json_reader *args, struct search *search)
{
    static const char *const names[] = { "active", "deleted", "all" };
    const char *view = names[SEARCH_ACTIVE];
    json_read_opt_str(args, "view", &view);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (strcmp(names[i], view) == 0) {
            search->view = (enum search_view)i;
            return;
        }
    }
    json_reader_fail(args, ERR_INVALID,
                     "view: expected active, deleted or all, got '%s'", view);
}

/* Ids may be numbers or numeric strings; an unknown experiment has no runs. */
static void read_experiments(struct json_reader *args, struct search *search)
{
    const json_t *ids = NULL;
    json_read_opt_array(args, "experiment_ids", &ids);
    search->every_experiment = ids == NULL;
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const json_t *item = json_array_get(ids, i);
        int64_t id = json_integer_value(item);
        if (!json_is_integer(item)
            && (!json_is_string(item)
                || num_parse_i64(str_from(json_string_value(item)), &id) != ERR_OK)) {
            json_reader_fail(args, ERR_INVALID,
                             "experiment_ids[%zu]: expected a number", i);
        }
        search_add_experiment(search, id);
    }
}

/* `push` appends what a statement about one run gives. */
static json_t *answer(struct store_reader *reader,
                      struct search *search,
                      const char *name,
                      enum sql_id one,
                      void (*push)(struct store_reader *, struct stmt *, json_t *))
{
    AUTO_SEARCH_PAGE struct search_page page = { .token = NULL };
    struct stmt *row = stmt_use(&reader->db, SQL_EXPERIMENT_IDS);
    while (search->every_experiment && stmt_next(row)) {
        vec_push(&search->experiments, col_i64(row, 0));
    }
    results_search(&reader->db, search, &page);
    json_t *result = json_object();
    json_t *found = put_array(result, name);
    for (size_t i = 0; i < page.runs.len; i++) {
        push(reader, stmt_of(&reader->db, one, page.runs.ptr[i]), found);
        if (search->repeats_apart) {
            (void)put_first_run(reader, json_array_get(found, i), page.runs.ptr[i]);
        }
    }
    json_put_optional(result, "next_page_token", page.token);
    return result;
}

json_t *query_search(struct store_reader *reader, struct json_reader *args)
{
    const char *parent = NULL;
    const char *below = NULL;
    AUTO_SEARCH struct search search = { .of = FILTER_WINNOW };
    search_read_args(args, &search);
    search_read_view(args, &search);
    read_experiments(args, &search);
    json_read_opt_str(args, "parent", &parent);
    json_read_opt_str(args, "below", &below);
    json_read_opt_bool(args, "own", &search.own);
    AUTO_REF struct ref parent_ref = ref_find(reader, parent);
    AUTO_REF struct ref below_ref = ref_find(reader, below);
    search.parent = parent_ref.run;
    search.below = below_ref.run;
    search.repeats_apart = search.parent == 0 && !filter_names_runs(&search.filter);
    cell_labels_apply(&reader->db, search.parent, &search.filter);
    search_resolve_names(&reader->db, &search.filter,
                         search.parent != 0 ? search.parent : search.below,
                         search.experiments.ptr, search.experiments.len);
    return answer(reader, &search, "runs", SQL_RUN_ONE, push_runs);
}

/* A token is the number of trials on earlier pages. */
static json_t *
page_best_first(struct subject *subject, struct search *search, bool metrics)
{
    uint64_t offset = 0;
    size_t ranked = 0;
    if (search->token != NULL
        && (num_parse_u64(str_from(search->token), &offset) != ERR_OK
            || offset > TRIALS_MAX)) {
        db_fail(&subject->reader->db, ERR_INVALID, "page_token: not from this search");
        return NULL;
    }
    size_t end = (size_t)offset + search->max;
    search->token = NULL;
    search->max = end + 1;
    AUTO_JSON json_t *numbers = find_best_first(subject, search, &ranked);
    json_t *result = json_object();
    json_t *trials = put_array(result, "trials");
    for (size_t i = (size_t)offset; i < end && i < json_array_size(numbers); i++) {
        json_int_t number = json_integer_value(json_array_get(numbers, i));
        uint64_t run = subject_trial_key(subject, (uint64_t)number);
        subject_push_trial(subject, run, trials);
        if (metrics && json_array_size(trials) > i - offset) {
            put_metrics(subject->reader, json_array_get(trials, i - offset), run);
        }
    }
    if (json_array_size(numbers) > end) {
        AUTO_FREE char *token = mem_printf("%zu", end);
        json_put_str(result, "next_page_token", token);
    }
    return result;
}

json_t *query_search_trials(struct store_reader *reader, struct json_reader *args)
{
    AUTO_SEARCH struct search search = { .of = FILTER_WINNOW,
                                         .view = SEARCH_ALL,
                                         .every_experiment = true,
                                         .trials = true };
    const struct subject_args given = subject_read_args(args);
    bool metrics = false;
    search_read_args(args, &search);
    json_read_opt_bool(args, "metrics", &metrics);
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    search.parent = subject.run;
    cell_labels_apply(&reader->db, subject.run, &search.filter);
    search_resolve_names(&reader->db, &search.filter, subject.run, &subject.experiment,
                         1);
    if (subject.members != NULL && !search.best_first) {
        return members_search_page(&subject, &search, metrics);
    }
    if (search.order.keys.len == 0 && !search.best_first) {
        DB_TRY(&reader->db, filter_order_parse(search.of, STR_LIT("number"),
                                               &search.order, &reader->db.failure));
    }
    json_t *page = search.best_first
                       ? page_best_first(&subject, &search, metrics)
                       : answer(reader, &search, "trials", SQL_TRIAL_ONE,
                                metrics ? push_trials_measured : push_trials);
    cell_labels_put(&reader->db, subject.run, json_object_get(page, "trials"));
    return page;
}
