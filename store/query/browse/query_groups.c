/* SPDX-License-Identifier: Apache-2.0 */
/* query_groups.c – the `groups` query: the values of a parameter or tag, each with its
 * number of runs and statistics of their metrics. With `of`, the groups are the cells
 * of a table of results.
 *
 * Parameters that are equal numbers form one group, named by its first run. Statistics
 * are computed only for the groups on the page, and for a metric that decides the
 * order. */

#include <math.h>
#include <stdlib.h>
#include <strings.h>

#include "base/base.h"
#include "core/table/table_text.h"
#include "store/query/browse/arguments.h"
#include "store/query/browse/browse.h"
#include "store/query/logged/logged.h"
#include "store/query/results/statistics.h"
#include "store/query/results/table.h"

struct group {
    const struct search_value *value; /* borrowed */
    struct search_value sort_value;   /* its text is borrowed */
    bool descending;
    size_t rows; /* that match the filter */
    size_t
        runs; /* these and their folds, unless they have a logged child in the group */
    size_t index; /* in order of appearance, before sorting */
};

struct grouping {
    struct selection *selection;
    struct run_set runs;
    struct search_column values;         /* of the runs */
    size_t *group_of;                    /* index of each run's group */
    struct run_set unfinished, left_out; /* runs without a result */
    VEC(struct group) groups;
};

static void grouping_fini(struct grouping *grouping)
{
    run_set_fini(&grouping->runs);
    search_column_fini(&grouping->values);
    mem_free(grouping->group_of);
    run_set_fini(&grouping->unfinished);
    run_set_fini(&grouping->left_out);
    vec_fini(&grouping->groups);
}

/* The index + 1 of each group that was found so far. */
struct known_groups {
    struct map_str texts;
    struct map_u64 numbers; /* by their bits */
    size_t missing;         /* of the runs without the key */
};

/* The index + 1 of a value's group, which is `next` if the group is new. */
static size_t find_group(struct known_groups *known,
                         const struct filter_key *key,
                         const char *text,
                         size_t next)
{
    if (text == NULL) {
        known->missing = known->missing != 0 ? known->missing : next;
        return known->missing;
    }
    size_t found = (uintptr_t)map_str_get(&known->texts, str_from(text));
    if (found != 0) {
        return found;
    }
    found = next;
    double number = browse_group_number(key, text);
    if (!isnan(number)) {
        uint64_t bits = 0;
        memcpy(&bits, &number, sizeof bits);
        size_t equal = (uintptr_t)map_u64_get(&known->numbers, bits);
        found = equal != 0 ? equal : next;
        map_u64_set(&known->numbers, bits, map_number(found));
    }
    map_str_set(&known->texts, str_from(text), map_number(found));
    return found;
}

/* A run that matches a filter brings its folds along, so that it has the same weight in
 * the statistics as without the filter. */
static struct run_set with_folds(const struct selection *selection,
                                 const struct run_set *matches)
{
    struct run_set all = {};
    bool is_filtered = selection->search.filter.clauses.len > 0;
    AUTO_RUN_SET struct run_set scope =
        is_filtered ? selection_level(selection) : (struct run_set){};
    for (size_t i = 0; i < matches->runs.len; i++) {
        vec_push(&all.runs, matches->runs.ptr[i]);
    }
    if (is_filtered && matches->runs.len > 0) {
        struct stmt *row = stmt_of(selection->db, SQL_LOGGED_LINKS, all.runs.ptr[0]);
        bind_u64(row, all.runs.ptr[all.runs.len - 1]);
        uint64_t parent = 0;
        bool has_folds = false;
        while (stmt_next(row)) {
            uint64_t child = col_u64(row, 0);
            if (run_set_has(matches, child) || !run_set_has(&scope, child)) {
                continue;
            }
            if (parent != col_u64(row, 1)) {
                parent = col_u64(row, 1);
                has_folds = run_set_has(matches, parent)
                            && run_has_folds(selection->db, parent);
            }
            if (has_folds) {
                vec_push(&all.runs, child);
            }
        }
    }
    run_set_seal(&all);
    return all;
}

static void find_groups(struct grouping *grouping, const struct filter_key *key)
{
    const struct selection *selection = grouping->selection;
    struct known_groups known = { .missing = 0 };
    AUTO_RUN_SET struct run_set matches = selection_runs(selection);
    grouping->runs = with_folds(selection, &matches);
    grouping->values =
        inherited_column(selection->db, &selection->search, &grouping->runs, key);
    grouping->group_of = mem_alloc_array(grouping->values.len, sizeof(size_t));
    for (size_t i = 0; i < grouping->values.len; i++) {
        const struct search_value *value = &grouping->values.values[i];
        size_t at = find_group(&known, key, value->text, grouping->groups.len + 1) - 1;
        if (at >= grouping->groups.len) {
            const struct group group = { .value = value,
                                         .index = grouping->groups.len };
            vec_push(&grouping->groups, group);
        }
        grouping->group_of[i] = at;
        grouping->groups.ptr[at].rows +=
            run_set_has(&matches, grouping->runs.runs.ptr[i]);
    }
    map_str_fini(&known.texts);
    map_u64_fini(&known.numbers);
}

/* ---- statistics ---- */

static json_t *statistics_json(const struct statistics *stats)
{
    json_t *json = json_object();
    json_put_i64(json, "count", (int64_t)stats->count);
    json_put_f64(json, "mean", statistics_mean(stats));
    json_put(json, "deviation", statistics_deviation(stats));
    json_put_f64(json, "min", stats->min);
    json_put_f64(json, "max", stats->max);
    return json;
}

/* A group of one level of the fidelity keeps its trials. */
static void leave_out_missed(struct grouping *grouping,
                             const struct filter_key *key,
                             uint64_t sweep)
{
    struct db *db = grouping->selection->db;
    AUTO_TRIAL_RANKING struct trial_ranking ranking;
    if (!trial_ranking_read(db, sweep, &ranking)
        || (key->entity == FILTER_PARAM
            && strcmp(key->name, text_or(ranking.spec->fidelity.name, "")) == 0)) {
        return;
    }
    for (size_t i = 0; i < ranking.trials.len; i++) {
        if (ranking.trials.ptr[i].missed == 0) {
            continue;
        }
        struct stmt *row = stmt_of(db, SQL_AVERAGED_RUNS, ranking.trials.ptr[i].run);
        while (stmt_next(row)) {
            vec_push(&grouping->left_out.runs, col_u64(row, 0));
        }
    }
}

static void find_runs_without_result(struct grouping *grouping,
                                     const struct filter_key *key)
{
    const struct run_set *runs = &grouping->runs;
    if (runs->runs.len == 0) {
        return;
    }
    struct stmt *row =
        stmt_of(grouping->selection->db, SQL_RUNS_WITHOUT_RESULT, runs->runs.ptr[0]);
    bind_u64(row, runs->runs.ptr[runs->runs.len - 1]);
    while (stmt_next(row)) {
        struct run_set *set =
            col_i64(row, 1) != 0 ? &grouping->unfinished : &grouping->left_out;
        vec_push(&set->runs, col_u64(row, 0));
    }
    row = stmt_of(grouping->selection->db, SQL_SWEEPS_WITH_LIMITS, runs->runs.ptr[0]);
    bind_u64(row, runs->runs.ptr[runs->runs.len - 1]);
    while (stmt_next(row)) {
        leave_out_missed(grouping, key, col_u64(row, 0));
    }
    run_set_seal(&grouping->unfinished);
    run_set_seal(&grouping->left_out);
}

/* Marks the logged runs whose metric only summarizes that of a child in their group.
 * Without a column, those that have a child there. */
static bool *find_summaries(const struct grouping *grouping,
                            const struct search_column *column)
{
    const struct run_set *runs = &grouping->runs;
    bool *marks = mem_alloc_array(runs->runs.len, sizeof *marks);
    if (runs->runs.len == 0) {
        return marks;
    }
    struct stmt *row =
        stmt_of(grouping->selection->db, SQL_LOGGED_LINKS, runs->runs.ptr[0]);
    bind_u64(row, runs->runs.ptr[runs->runs.len - 1]);
    while (stmt_next(row)) {
        size_t child = run_set_find(runs, col_u64(row, 0));
        size_t parent = run_set_find(runs, col_u64(row, 1));
        if (child != RUN_SET_ABSENT && parent != RUN_SET_ABSENT) {
            marks[parent] |=
                (column == nullptr || column->values[child].rank == SEARCH_VALUE)
                && grouping->group_of[child] == grouping->group_of[parent];
        }
    }
    return marks;
}

static void count_runs(struct grouping *grouping)
{
    AUTO_FREE bool *is_summary = find_summaries(grouping, nullptr);
    for (size_t i = 0; i < grouping->runs.runs.len; i++) {
        grouping->groups.ptr[grouping->group_of[i]].runs += !is_summary[i];
    }
}

/* Of a metric, by the index of each group; owned. As in a table of results, unfinished
 * runs count only until one has finished. */
static struct statistics *measure_groups(const struct grouping *grouping,
                                         const struct filter_key *metric)
{
    const struct selection *selection = grouping->selection;
    struct statistics *stats = mem_alloc_array(grouping->groups.len, sizeof *stats);
    AUTO_SEARCH_COLUMN struct search_column column =
        search_set_column(selection->db, &selection->search, &grouping->runs, metric);
    AUTO_FREE struct statistics *so_far =
        mem_alloc_array(grouping->groups.len, sizeof *so_far);
    AUTO_FREE bool *is_summary = find_summaries(grouping, &column);
    for (size_t i = 0; i < column.len; i++) {
        uint64_t run = grouping->runs.runs.ptr[i];
        struct statistics *all =
            run_set_has(&grouping->unfinished, run) ? so_far : stats;
        if (column.values[i].rank == SEARCH_VALUE && !is_summary[i]
            && !run_set_has(&grouping->left_out, run)) {
            statistics_add(&all[grouping->group_of[i]], column.values[i].number);
        }
    }
    for (size_t i = 0; i < grouping->groups.len; i++) {
        stats[i] = stats[i].count > 0 ? stats[i] : so_far[i];
    }
    return stats;
}

/* ---- order ---- */

struct group_order {
    bool by_runs;
    const struct filter_key *metric; /* borrowed; NULL: not by a mean */
    bool descending;
};

/* "runs", "runs asc" or "runs desc", which is no key of the search language. */
static bool parse_runs_order(const char *text, struct group_order *order)
{
    if (text == NULL || strncmp(text, "runs", strlen("runs")) != 0) {
        return false;
    }
    text += strlen("runs");
    order->descending = strcasecmp(text, " desc") == 0;
    order->by_runs =
        order->descending || *text == '\0' || strcasecmp(text, " asc") == 0;
    return order->by_runs;
}

static struct group_order read_group_order(struct json_reader *args,
                                           struct search *search,
                                           const struct filter_key *group_key)
{
    struct group_order order = { .metric = NULL };
    const char *text = json_str(args->object, "order_by");
    if (parse_runs_order(text, &order)) {
        json_read_opt_str(args, "order_by", &text);
        return order;
    }
    search_read_order(args, search);
    if (search->order.keys.len == 0 || args->code != ERR_OK
        || group_key->name == NULL) {
        return order;
    }
    const struct filter_key *key = &search->order.keys.ptr[0].key;
    order.descending = search->order.keys.ptr[0].descending;
    order.metric = key->entity == FILTER_METRIC ? key : NULL;
    bool by_value =
        key->entity == group_key->entity && strcmp(key->name, group_key->name) == 0;
    if (search->order.keys.len > 1 || (order.metric == NULL && !by_value)) {
        json_reader_fail(args, ERR_INVALID,
                         "order_by: groups can be sorted by one of runs, a metric, or "
                         "the key in group_by");
    }
    return order;
}

static struct search_value mean_for_sorting(const struct statistics *stats)
{
    double mean = statistics_mean(stats);
    return stats->count == 0 ? (struct search_value){ .rank = SEARCH_MISSING }
           : isnan(mean)     ? (struct search_value){ .rank = SEARCH_NAN }
                             : (struct search_value){ .number = mean };
}

static int compare_groups(const void *a, const void *b)
{
    const struct group *one = a;
    const struct group *other = b;
    int cmp = search_value_cmp(&one->sort_value, &other->sort_value, one->descending);
    return cmp != 0 ? cmp : search_value_cmp(one->value, other->value, false);
}

static void sort_groups(struct grouping *grouping, const struct group_order *order)
{
    AUTO_FREE struct statistics *stats =
        order->metric != NULL ? measure_groups(grouping, order->metric) : NULL;
    for (size_t i = 0; i < grouping->groups.len; i++) {
        struct group *group = &grouping->groups.ptr[i];
        const struct search_value size = { .number = (double)group->runs };
        group->descending = order->descending;
        group->sort_value = stats != NULL    ? mean_for_sorting(&stats[i])
                            : order->by_runs ? size
                                             : *group->value;
    }
    if (grouping->groups.len > 0) {
        qsort(grouping->groups.ptr, grouping->groups.len, sizeof *grouping->groups.ptr,
              compare_groups);
    }
}

/* ---- the page ---- */

/* Keeps the groups of the page and their runs. Their index becomes their row. */
static void keep_page(struct grouping *grouping, struct page page)
{
    size_t offset = (size_t)page.offset;
    AUTO_FREE size_t *rows = mem_alloc_array(grouping->groups.len, sizeof *rows);
    size_t len = 0;
    for (; offset + len < grouping->groups.len && len < (size_t)page.limit; len++) {
        grouping->groups.ptr[len] = grouping->groups.ptr[offset + len];
        rows[grouping->groups.ptr[len].index] = len + 1;
    }
    grouping->groups.len = len;
    AUTO_FREE bool *keep = mem_alloc_array(grouping->runs.runs.len, sizeof *keep);
    size_t kept = 0;
    for (size_t i = 0; i < grouping->runs.runs.len; i++) {
        size_t row = rows[grouping->group_of[i]];
        keep[i] = row != 0;
        if (keep[i]) {
            grouping->group_of[kept++] = row - 1;
        }
    }
    run_set_keep(&grouping->runs, keep, true);
}

static void put_statistics(const struct grouping *grouping,
                           const struct filter_key *metric,
                           json_t *groups)
{
    AUTO_FREE struct statistics *stats = measure_groups(grouping, metric);
    for (size_t i = 0; i < grouping->groups.len; i++) {
        if (stats[i].count > 0) {
            json_put(json_object_get(json_array_get(groups, i), "metrics"),
                     metric->name, statistics_json(&stats[i]));
        }
    }
}

static json_t *describe_group(const struct group *group)
{
    const char *value = group->value->text;
    json_t *json = json_object();
    json_put(json, "value", value != NULL ? json_utf8(value) : json_null());
    json_put_i64(json, "runs", (int64_t)group->runs);
    if (group->rows != group->runs) {
        json_put_i64(json, "rows", (int64_t)group->rows);
    }
    json_put(json, "metrics", json_object());
    return json;
}

/* ---- tables of results ---- */

/* One reference, an array, or its JSON text. */
static json_t *read_references(struct json_reader *args)
{
    json_t *given = json_object_get(args->object, "of");
    json_t *refs = json_is_array(given)
                       ? json_deep_copy(json_read_array(args, "of"))
                       : json_loads(json_read_str(args, "of"), 0, NULL);
    if (!json_is_string(json_array_get(refs, 0))) {
        json_decref(refs);
        refs = json_pack("[O]", given);
    }
    for (size_t i = 0; i < json_array_size(refs); i++) {
        if (!json_is_string(json_array_get(refs, i))) {
            json_reader_fail(args, ERR_INVALID, "of: expected names or ids");
        }
    }
    return refs;
}

static json_t *describe_table(const struct result_table *table, size_t limit)
{
    const struct result_set *set = &table->set;
    json_t *out =
        json_pack("{sosOsOsOso}", "caption", json_utf8(table->caption), "notes",
                  table->notes, "shown", table->shown, "averaged", table->averaged,
                  "params", result_params_varying(&set->results.configurations));
    json_t *by = put_array(out, "by");
    for (size_t i = 0; table->selects && i < table->by.len; i++) {
        json_push(by, json_utf8(table->by.ptr[i].param->name));
    }
    json_put(out, "metrics", result_set_metrics(set));
    if (set->has_objective) {
        json_put_str(out, "metric", set->choice.metric);
        json_put_str(out, "goal", goal_name(set->choice.goal));
    }
    result_table_put_layout(table, limit, out);
    return out;
}

/* Takes the table, and returns what `winnow table` prints in that format. */
static json_t *
print_table(struct json_reader *args, json_t *described, const char *format)
{
    AUTO_JSON json_t *table = described;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    if (strcmp(format, "csv") == 0) {
        table_text_cells(table, ',', &text);
    } else if (strcmp(format, "markdown") == 0) {
        table_text_markdown(table, &text);
    } else if (strcmp(format, "latex") == 0) {
        table_text_latex(table, &text);
    } else {
        json_reader_fail(args, ERR_USAGE,
                         "format is '%s', expected csv, markdown or latex", format);
    }
    return json_object_with("text", strbuf_cstr(&text));
}

static json_t *group_results(struct store_reader *reader, struct json_reader *args)
{
    AUTO_JSON json_t *refs = read_references(args);
    int64_t limit = INT64_MAX;
    json_read_opt_i64(args, "limit", &limit);
    const char *format = nullptr;
    json_read_opt_str(args, "format", &format);
    AUTO_RESULT_TABLE struct result_table table;
    result_table_read(reader, args, refs, NULL, &table);
    if (!db_ok(&reader->db)) {
        return json_object();
    }
    if (json_str(args->object, "average") != NULL && table_has_option(&table, "average")
        && table.dataset == table.by.len) {
        db_fail(&reader->db, ERR_USAGE,
                "--average needs a key to average over, as in --by method,dataset");
    }
    table_add_averages(&table);
    json_t *described = describe_table(&table, (size_t)limit);
    return format != nullptr ? print_table(args, described, format) : described;
}

json_t *query_groups(struct store_reader *reader, struct json_reader *args)
{
    if (json_object_get(args->object, "of") != NULL) {
        return group_results(reader, args);
    }
    AUTO_SELECTION struct selection selection = selection_read(reader, args);
    const struct filter_key key = browse_read_group_key(args);
    AUTO_FREE char *name = key.name;
    if (name == NULL) {
        json_reader_fail(args, ERR_INVALID,
                         "group_by: missing; expected params.NAME or tags.NAME");
    }
    struct group_order order = read_group_order(args, &selection.search, &key);
    AUTO_BROWSE_COLUMNS struct browse_columns columns = browse_read_columns(args);
    struct page page = browse_read_page(args);
    json_t *result = json_object();
    if (!db_ok(&reader->db)) {
        return result;
    }
    struct grouping CLEANUP(grouping_fini) grouping = { .selection = &selection };
    selection.search.repeats_apart |= selection.search.parent == 0;
    find_groups(&grouping, &key);
    count_runs(&grouping);
    if (columns.keys.len > 0 || order.metric != NULL) {
        find_runs_without_result(&grouping, &key);
    }
    json_put_i64(result, "total", (int64_t)grouping.groups.len);
    sort_groups(&grouping, &order);
    keep_page(&grouping, page);
    json_t *groups = put_array(result, "groups");
    for (size_t i = 0; i < grouping.groups.len; i++) {
        json_push(groups, describe_group(&grouping.groups.ptr[i]));
    }
    for (size_t i = 0; i < columns.keys.len; i++) {
        if (columns.keys.ptr[i].entity == FILTER_METRIC) {
            put_statistics(&grouping, &columns.keys.ptr[i], groups);
        }
    }
    return result;
}
