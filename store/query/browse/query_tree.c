/* SPDX-License-Identifier: Apache-2.0 */
/* query_tree.c – the `tree` query: a page of one level of runs, or of the runs that
 * match at any depth, with their number. With `nested`, a filter keeps the levels: each
 * lists the runs that match or have a match below them. */
#include "base/base.h"
#include "core/tracking/tracking.h"

#include <math.h>

#include "store/query/browse/arguments.h"
#include "store/query/browse/browse.h"

/* Columns of SQL_BROWSE_ROW. */
enum {
    COL_UUID,
    COL_NAME,
    COL_KIND_NAME,
    COL_NUMBER,
    COL_STATUS,
    COL_STATE,
    COL_EXPERIMENT,
    COL_LIFECYCLE,
    COL_PARENT_UUID,
    COL_PARENT_NAME,
    COL_START,
    COL_END,
    COL_KIND,
    COL_EXCLUDED
};

/* Keeps the runs of the group `group`, or with NULL those without the key. */
static void keep_group(const struct selection *selection,
                       const struct filter_key *key,
                       const char *group,
                       struct run_set *runs)
{
    AUTO_SEARCH_COLUMN struct search_column column =
        inherited_column(selection->db, &selection->search, runs, key);
    AUTO_FREE bool *keep = mem_alloc_array(runs->runs.len, sizeof *keep);
    double number = browse_group_number(key, group);
    for (size_t i = 0; i < column.len; i++) {
        const char *text = column.values[i].text;
        keep[i] = text == NULL || group == NULL ? text == group
                  : isnan(number)               ? strcmp(text, group) == 0
                                  : browse_group_number(key, text) == number;
    }
    run_set_keep(runs, keep, true);
}

static struct tree_row read_row(struct db *db, uint64_t run, json_t *json)
{
    struct tree_row result = { .run = run, .json = json };
    struct stmt *row = stmt_of(db, SQL_BROWSE_ROW, run);
    if (!stmt_next(row)) {
        return result;
    }
    result.kind = (enum run_kind)col_u32(row, COL_KIND);
    result.deleted = col_i64(row, COL_LIFECYCLE) != 0;
    put_col_uuid(json, "run_id", row, COL_UUID);
    put_col_text(json, "name", row, COL_NAME);
    put_col_text(json, "kind", row, COL_KIND_NAME);
    put_col_i64(json, "number", row, COL_NUMBER);
    put_col_text(json, "status", row, COL_STATUS);
    put_col_text(json, "state", row, COL_STATE);
    put_col_text(json, "experiment_id", row, COL_EXPERIMENT);
    json_put_str(json, "lifecycle_stage", result.deleted ? "deleted" : "active");
    put_col_uuid(json, "parent_id", row, COL_PARENT_UUID);
    put_col_text(json, "parent_name", row, COL_PARENT_NAME);
    put_col_i64(json, "start_time", row, COL_START);
    put_col_i64(json, "end_time", row, COL_END);
    if (col_i64(row, COL_EXCLUDED) != 0) {
        put_exclusion(db, json, run);
    }
    stmt_end(row);
    put_star(db, json, run);
    return result;
}

/* Parameters go through put_params, which restores the types that a sweep declared. */
static void put_chosen(struct store_reader *reader,
                       const struct browse_columns *columns,
                       const struct tree_row *row)
{
    AUTO_JSON json_t *all = json_object();
    json_t *params = json_object();
    json_put(row->json, "params", params);
    json_put(row->json, "metrics", json_object());
    json_put(row->json, "tags", json_object());
    for (size_t i = 0; i < columns->keys.len; i++) {
        const struct filter_key *key = &columns->keys.ptr[i];
        if (key->entity != FILTER_PARAM) {
            continue;
        }
        if (json_object_size(all) == 0) {
            put_params(reader, all, row->run);
        }
        json_t *value = json_object_get(json_object_get(all, "params"), key->name);
        if (value != NULL) {
            json_put(params, key->name, json_incref(value));
        }
    }
}

/* Adds one metric or tag to the rows; `page` has their runs. */
static void put_column(const struct selection *selection,
                       const struct run_set *page,
                       const struct filter_key *key,
                       const struct tree_row *rows)
{
    AUTO_SEARCH_COLUMN struct search_column column =
        search_set_column(selection->db, &selection->search, page, key);
    for (size_t i = 0; i < column.len; i++) {
        const struct search_value *value =
            &column.values[run_set_find(page, rows[i].run)];
        json_t *cells = json_object_get(rows[i].json, browse_entity_name(key->entity));
        if (value->text != NULL) {
            json_put_str(cells, key->name, value->text);
        } else if (value->rank != SEARCH_MISSING) {
            json_put_f64(cells, key->name,
                         value->rank == SEARCH_NAN ? (double)NAN : value->number);
        }
    }
}

static void put_cells(struct store_reader *reader,
                      const struct selection *selection,
                      const struct browse_columns *columns,
                      const struct run_set *page,
                      const struct tree_row *rows)
{
    struct members *cache = nullptr;
    for (size_t i = 0; i < page->runs.len; i++) {
        if (columns->given) {
            put_chosen(reader, columns, &rows[i]);
        } else {
            put_params(reader, rows[i].json, rows[i].run);
            put_metrics(reader, rows[i].json, rows[i].run);
            put_fold_means(&reader->db, nullptr, &cache, rows[i].json, rows[i].run);
            put_tags(reader, rows[i].json, rows[i].run);
        }
    }
    members_destroy(cache);
    for (size_t i = 0; i < columns->keys.len; i++) {
        if (columns->keys.ptr[i].entity != FILTER_PARAM) {
            put_column(selection, page, &columns->keys.ptr[i], rows);
        }
    }
}

static void put_matches(const struct matches *matches,
                        const struct tree_row *rows,
                        size_t len,
                        json_t *result)
{
    json_put_i64(result, "matches", (int64_t)matches->runs.runs.len);
    for (size_t i = 0; i < len; i++) {
        bool is_first_run = json_int(rows[i].json, "repeat") == 1;
        json_put_bool(rows[i].json, "matches",
                      run_set_has(is_first_run ? &matches->first_runs : &matches->runs,
                                  rows[i].run));
        json_put_bool(rows[i].json, "matches_below",
                      !is_first_run && run_set_has(&matches->ancestors, rows[i].run));
    }
}

json_t *query_tree(struct store_reader *reader, struct json_reader *args)
{
    AUTO_SELECTION struct selection selection = selection_read(reader, args);
    struct search *search = &selection.search;
    const struct filter_key group_key = browse_read_group_key(args);
    AUTO_FREE char *grouped_by = group_key.name;
    const char *group = NULL;
    json_read_opt_str(args, "group", &group);
    if (group != NULL && grouped_by == NULL) {
        json_reader_fail(args, ERR_INVALID, "group: needs group_by");
    }
    search_read_order(args, search);
    bool flat = browse_read_flag(args, "flat") || grouped_by != NULL;
    selection.nested =
        browse_read_flag(args, "nested") && !flat && search->filter.clauses.len > 0;
    selection.top_level =
        selection.nested || (!flat && search->filter.clauses.len == 0);
    search->repeats_apart |= !selection.top_level && search->parent == 0
                             && !filter_names_runs(&search->filter);
    selection.only_parents = browse_read_flag(args, "parents");
    AUTO_BROWSE_COLUMNS struct browse_columns columns = browse_read_columns(args);
    struct page range = browse_read_page(args);
    search->max = (size_t)range.limit;

    json_t *result = json_object();
    AUTO_RUN_SET struct run_set runs = browse_cache_runs(reader, &selection);
    if (grouped_by != NULL) {
        keep_group(&selection, &group_key, group, &runs);
    }
    AUTO_SEARCH_PAGE struct search_page page = { .token = NULL };
    json_put_i64(result, "total", (int64_t)runs.runs.len);
    selection_page(reader, &selection, &runs, (size_t)range.offset, &page);
    json_t *array = put_array(result, "rows");
    if (!db_ok(&reader->db)) {
        return result;
    }
    AUTO_FREE struct tree_row *rows = mem_alloc_array(page.runs.len, sizeof *rows);
    for (size_t i = 0; i < page.runs.len; i++) {
        json_push(array, json_object());
        rows[i] = read_row(&reader->db, page.runs.ptr[i], json_array_get(array, i));
        put_interrupted(reader, rows[i].json, rows[i].run);
    }
    put_cells(reader, &selection, &columns, &runs, rows);
    browse_cache_summarize(reader, &selection, rows, page.runs.len);
    for (size_t i = 0; i < page.runs.len && search->repeats_apart; i++) {
        if (row_show_first_run(reader, rows[i].json, rows[i].run)) {
            json_put_i64(rows[i].json, "children", 0);
        }
    }
    if (selection.nested) {
        put_matches(browse_cache_matches(reader, &selection), rows, page.runs.len,
                    result);
    }
    return result;
}
