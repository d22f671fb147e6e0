/* SPDX-License-Identifier: Apache-2.0 */
/* member_params.c – reads the parameters of logged runs for analysis/infer_space.h, and
 * describes what was inferred. */
#include "store/query/logged/logged.h"

#include "base/base.h"

/* Runs that are always read, so that all queries infer nearly the same space. */
#define SAMPLE_RUNS 1000
/* Names in one note. */
#define NAMES_SHOWN_MAX 6
#define NOTE_BYTES_MAX  ((size_t)64 * 1024)

struct param_table {
    VEC(struct logged_column) columns;
    VEC(size_t) rows; /* of the members; cells count these */
    struct inferred_space inferred;
};

static void param_table_fini(struct param_table *table)
{
    vec_fini_all(&table->columns, logged_column_fini);
    vec_fini(&table->rows);
    inferred_space_fini(&table->inferred);
}

static void add_column(struct db *db, uint64_t key, struct param_table *table)
{
    struct stmt *row = stmt_of(db, SQL_NAME_OF_KEY, key);
    const char *name = stmt_next(row) ? col_text(row, 0) : "";
    vec_push(&table->columns, ((struct logged_column){ .name = mem_strdup(name) }));
    stmt_end(row);
}

uint64_t
member_inherits_from(struct db *db, const struct members *members, uint64_t run)
{
    return members != NULL && members->searches > 0
               ? stmt_u64(stmt_of(db, SQL_LOGGED_PARENT_OF, run))
               : 0;
}

bool param_is_inherited(const char *name)
{
    return !str_starts(str_from(name), STR_LIT("best_"));
}

static bool lacks_row(const struct logged_column *column, size_t row)
{
    return column->cells.len == 0
           || column->cells.ptr[column->cells.len - 1].row != row;
}

static void add_run(struct db *db,
                    uint64_t run,
                    bool is_ancestor,
                    struct map_u64 *by_key,
                    struct param_table *table)
{
    struct stmt *row = stmt_of(db, SQL_POINT_OF, run);
    while (stmt_next(row)) {
        uint64_t key = col_u64(row, 0);
        uintptr_t place = (uintptr_t)map_u64_get(by_key, key);
        if (place == 0) {
            add_column(db, key, table);
            place = table->columns.len;
            map_u64_set(by_key, key, map_number(place));
        }
        struct logged_column *column = &table->columns.ptr[place - 1];
        if (!is_ancestor
            || (param_is_inherited(column->name)
                && lacks_row(column, table->rows.len))) {
            logged_column_add(column, table->rows.len,
                              logged_value_of(column->name, col_text(row, 2)));
        }
    }
}

static void read_table(struct db *db,
                       const struct members *members,
                       const struct columns *columns,
                       const bool *wanted,
                       struct param_table *table)
{
    struct map_u64 CLEANUP(map_u64_fini) by_key = {};
    AUTO_FREE bool *sampled = mem_alloc_array(columns->rows + 1, sizeof *sampled);
    columns_want_evenly(columns, SAMPLE_RUNS, sampled);
    for (size_t i = 0; i < columns->rows; i++) {
        if (sampled[i] || wanted == NULL || wanted[i]) {
            for (uint64_t run = columns->runs[i]; run != 0;
                 run = member_inherits_from(db, members, run)) {
                add_run(db, run, run != columns->runs[i], &by_key, table);
            }
            vec_push(&table->rows, i);
        }
    }
    table->inferred =
        infer_space(table->columns.ptr, table->columns.len, table->rows.len);
}

void members_read_points(struct db *db,
                         const struct members *members,
                         const bool *wanted,
                         struct columns *columns)
{
    struct param_table CLEANUP(param_table_fini) table = { .rows = {} };
    read_table(db, members, columns, wanted, &table);
    size_t width = table.inferred.space->len;
    columns->space = mem_take(&table.inferred.space);
    columns->x = mem_alloc_array(columns->rows * width + 1, sizeof *columns->x);
    for (size_t i = 0; i < table.rows.len; i++) {
        memcpy(columns->x + table.rows.ptr[i] * width, table.inferred.x + i * width,
               width * sizeof *columns->x);
    }
}

/* ---- notes ---- */

typedef VEC(const char *) name_list;

static void push_note(json_t *notes, const char *text, const name_list *names)
{
    AUTO_STRBUF struct strbuf note = STRBUF_INIT(NOTE_BYTES_MAX);
    strbuf_adds(&note, text);
    for (size_t i = 0; i < names->len && i < NAMES_SHOWN_MAX; i++) {
        strbuf_addf(&note, "%s%s", i > 0 ? ", " : ": ", names->ptr[i]);
    }
    if (names->len > NAMES_SHOWN_MAX) {
        strbuf_addf(&note, " and %zu more", names->len - NAMES_SHOWN_MAX);
    }
    if (names->len > 0) {
        json_push(notes, json_utf8(strbuf_cstr(&note)));
    }
}

static void note_verdicts(const struct param_table *table, json_t *notes)
{
    static const char *const texts[INFERRED_NR] = {
        [INFERRED_NUMBERS_ONLY] = "analysed only in the runs where they are numbers",
        [INFERRED_CONSTANT] = "left out because they do not vary",
        [INFERRED_IDENTIFIER] = "left out because they have too many distinct strings",
        [INFERRED_INDEX] = "left out because they count the runs",
        [INFERRED_REDUNDANT] = "left out because they only repeat others",
        [INFERRED_EXCESS] = "left out because at most 100 are analysed",
    };
    static_assert(INFERRED_PARAMS_MAX == 100, "as in the text");
    for (size_t verdict = INFERRED_PARAM + 1; verdict < INFERRED_NR; verdict++) {
        AUTO_VEC name_list names = {};
        AUTO_FREE char *text = mem_printf("parameters %s", texts[verdict]);
        for (size_t i = 0; i < table->columns.len; i++) {
            if (table->inferred.verdicts[i] == verdict) {
                vec_push(&names, table->columns.ptr[i].name);
            }
        }
        push_note(notes, text, &names);
    }
}

static void note_scales(const struct space *space, json_t *notes)
{
    AUTO_VEC name_list names = {};
    for (size_t i = 0; i < space->len; i++) {
        if (space->params[i].log) {
            vec_push(&names, space->params[i].name);
        }
    }
    push_note(notes, "parameters with an inferred log scale", &names);
}

const json_t *members_param_notes(struct db *db, struct members *members)
{
    if (members->param_notes != NULL) {
        return members->param_notes;
    }
    struct param_table CLEANUP(param_table_fini) table = { .rows = {} };
    AUTO_FREE bool *none = mem_alloc_array(members->columns.rows + 1, sizeof *none);
    json_t *notes = json_array();
    read_table(db, members, &members->columns, none, &table);
    note_scales(table.inferred.space, notes);
    note_verdicts(&table, notes);
    if (table.columns.len == 0 && table.rows.len > 0) {
        json_push(notes, json_string("the runs have no parameters"));
    } else if (table.rows.len < members->columns.rows) {
        AUTO_FREE char *text = mem_printf(
            "parameters were inferred from a sample of %zu runs", table.rows.len);
        json_push(notes, json_string(text));
    }
    members->param_notes = notes;
    members->version = db_ok(db) ? members->version : -1;
    return notes;
}
