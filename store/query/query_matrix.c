/* SPDX-License-Identifier: Apache-2.0 */
/* query_matrix.c – the `cells` query, and a matrix described like one sweep. */
#include "store/query/query_matrix.h"

#include "analysis/infer_space.h"

#define CELLS_NAMED_MAX 3

json_t *matrix_keys(struct db *db, uint64_t run)
{
    struct stmt *row = stmt_of(db, SQL_TAG_ONE, run);
    bind_text(row, TAG_MATRIX);
    AUTO_JSON json_t *keys =
        stmt_next(row) ? json_loads(col_text(row, 0), 0, NULL) : NULL;
    stmt_end(row);
    bool is_valid = json_array_size(keys) > 0; /* any client can set a tag */
    for (size_t i = 0; i < json_array_size(keys); i++) {
        is_valid &= json_is_string(json_array_get(keys, i));
    }
    return is_valid ? mem_take(&keys) : NULL;
}

enum value_kind cell_value_kind(const char *text)
{
    AUTO_STRBUF struct strbuf printed = STRBUF_INIT(SIZE_MAX / 2);
    struct value value = logged_value(text);
    value_print(value, &printed);
    return str_eq_c(strbuf_str(&printed), text) ? value.kind : VALUE_STR;
}

void matrix_refuse(struct db *db, const struct ref *ref)
{
    if (!ref->is_matrix) {
        return;
    }
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(ERR_MSG_SIZE);
    struct stmt *cell = stmt_of(db, SQL_CELLS_BY_FAILURES, ref->run);
    for (size_t i = 0; i <= CELLS_NAMED_MAX && stmt_next(cell); i++) {
        strbuf_addf(&names, "%s%s", i > 0 ? ", " : ": ",
                    i < CELLS_NAMED_MAX ? col_text(cell, CELL_NAME) : "…");
    }
    stmt_end(cell);
    db_fail(db, ERR_INVALID,
            "'%s' is a matrix; specify one of the cells that winnow show lists%s",
            ref->name, strbuf_cstr(&names));
}

/* ---- the summary ---- */

/* Returns the first cell that has the state of the whole; 0: there are no cells. */
static uint64_t
put_state(struct store_reader *reader, const struct ref *ref, json_t *matrix)
{
    uint64_t first_in[SWEEP_STATE_NR] = {};
    enum sweep_state state = SWEEP_FINISHED;
    int64_t cells = 0;
    int64_t done = 0;
    bool is_held = false;
    struct stmt *cell = stmt_of(&reader->db, SQL_CELLS_BY_AGE, ref->run);
    json_put_str(matrix, "state", ""); /* its place is after the name */
    while (stmt_next(cell)) {
        enum sweep_state own =
            (enum sweep_state)(col_u32(cell, CELL_STATE) % SWEEP_STATE_NR);
        if (cells++ == 0) {
            put_col_uuid(matrix, "first_cell", cell, CELL_UUID);
            put_col_text(matrix, "directory", cell, CELL_DIRECTORY);
            put_gpu_sharing(reader, matrix, col_u64(cell, CELL_RUN));
        }
        first_in[own] = first_in[own] != 0 ? first_in[own] : col_u64(cell, CELL_RUN);
        state = matrix_state_add(state, own);
        done += sweep_state_is_final(own);
        is_held =
            is_held
            || (own == SWEEP_RUNNING
                && !source_is_interrupted(&reader->source, col_u32(cell, CELL_SWEEP)));
    }
    json_put_str(matrix, "state", sweep_state_name(state));
    json_put_i64(matrix, "cells", cells);
    json_put_i64(matrix, "cells_done", done);
    if (state == SWEEP_RUNNING && !is_held) {
        json_put_bool(matrix, "interrupted", true);
    }
    if (state != SWEEP_FINISHED && !is_held) {
        struct stmt *newest = stmt_use(&reader->db, SQL_REF_NAME);
        bind_text(newest, ref->name);
        AUTO_FREE char *id = mem_printf("%.8s", ref->run_id.hex);
        AUTO_FREE char *next =
            mem_printf("winnow %s %s", state == SWEEP_FAILED ? "retry" : "resume",
                       stmt_u64(newest) == ref->run ? ref->name : id);
        json_put_str(matrix, "next", next);
    }
    return first_in[state];
}

static void copy_from_cell(struct store_reader *reader, uint64_t run, json_t *matrix)
{
    static const char *const keys[] = { "cause",         "cause_kind", "by_user",
                                        "experiment_id", "experiment", "owner" };
    AUTO_JSON json_t *cell = run != 0 ? sweep_summary(reader, run) : NULL;
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        json_copy_member(cell, keys[i], matrix, keys[i]);
    }
}

static void put_counts(struct db *db, uint64_t run, json_t *matrix)
{
    json_t *trials = json_object();
    json_put(matrix, "trials", trials);
    for (enum trial_state state = 0; state < TRIAL_STATE_NR; state++) {
        json_put_i64(trials, trial_state_name(state), 0);
    }
    struct stmt *row = stmt_of(db, SQL_MATRIX_COUNTS, run);
    while (stmt_next(row)) {
        put_col_i64(trials, trial_state_name(col_u32(row, 0) % TRIAL_STATE_NR), row, 1);
        put_col_i64(matrix, "first_start_time", row, 2);
        put_col_i64(matrix, "last_end_time", row, 3);
    }
}

json_t *matrix_summary(struct store_reader *reader, uint64_t run)
{
    AUTO_REF struct ref ref = ref_load(reader, run);
    json_t *matrix = json_pack("{ssss?}", "id", ref.run_id.hex, "name", ref.name);
    copy_from_cell(reader, put_state(reader, &ref, matrix), matrix);
    put_named(matrix, "matrix", matrix_keys(&reader->db, run));
    struct stmt *row = stmt_of(&reader->db, SQL_SUBJECT_RUN, run);
    while (stmt_next(row)) {
        put_col_i64(matrix, "start_time", row, 3);
        put_col_i64(matrix, "end_time", row, 4);
    }
    put_counts(&reader->db, run, matrix);
    put_star(&reader->db, matrix, run);
    return matrix;
}

/* ---- cells ---- */

static json_t *cell_params(const json_t *keys, const char *text)
{
    AUTO_JSON json_t *values = json_loads(text, 0, NULL);
    json_t *params = json_object();
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const char *key = json_string_value(json_array_get(keys, i));
        const char *value = json_text(values, key);
        json_put(params, key, typed_value(cell_value_kind(value), value));
    }
    return params;
}

json_t *query_cells(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "ref");
    bool all = false;      /* also deleted and replaced ones */
    bool removed = false;  /* also those that the file no longer has */
    bool replaced = false; /* also removed and replaced ones, oldest first */
    json_read_opt_bool(args, "all", &all);
    json_read_opt_bool(args, "replaced", &replaced);
    json_read_opt_bool(args, "removed", &removed);
    uint64_t matrix = ref_find_matrix(reader, text);
    AUTO_JSON json_t *keys = matrix_keys(&reader->db, matrix);
    json_t *cells = json_array();
    struct stmt *row = stmt_of(&reader->db,
                               all        ? SQL_CELLS_ALL
                               : replaced ? SQL_CELLS_EXISTING
                               : removed  ? SQL_CELLS_NEWEST
                                          : SQL_CELLS_CURRENT,
                               matrix);
    while (stmt_next(row)) {
        json_t *cell = sweep_summary(reader, col_u64(row, CELL_RUN));
        put_col_text(cell, "cell", row, CELL_VALUES);
        json_put(cell, "params", cell_params(keys, col_text(row, CELL_VALUES)));
        json_put_bool(cell, "removed", col_i64(row, CELL_REMOVED) != 0);
        json_push(cells, cell);
    }
    return cells;
}
