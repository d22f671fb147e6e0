/* SPDX-License-Identifier: Apache-2.0 */
/* members.c – reads the members of a subject and their states, and caches them. */
#include "store/query/logged/logged.h"

#include <stdlib.h>

#include "core/states.h"

/* Columns of SQL_MEMBER_COLUMNS. */
enum {
    COL_RUN,
    COL_KIND,
    COL_NUMBER,
    COL_STATUS,
    COL_STATE,
    COL_LIFECYCLE,
    COL_START,
    COL_END,
    COL_AGENT,
    COL_ATTEMPTS,
    COL_PARENT,
    COL_ORDER,
};

/* Tags by which programs report a state that MLflow's status cannot express. Optuna's
 * MLflowCallback ends every run as FINISHED, and sets `state`. */
static const char *const state_tags[] = { "state",        "trial_state",  "trial.state",
                                          "optuna_state", "optuna.state", "status",
                                          "winnow.state" };
static const char *const pruned_tags[] = { "pruned", "optuna.pruned" };
static const char pruned_values[] =
    "[\"pruned\",\"Pruned\",\"PRUNED\",\"TrialState.PRUNED\"]";
static const char failed_values[] = "[\"FAIL\",\"TrialState.FAIL\"]";
static const char true_values[] = "[\"true\",\"True\",\"1\",\"yes\"]";

enum trial_state logged_state(int64_t status)
{
    return status == STATUS_FINISHED    ? TRIAL_FINISHED
           : status == STATUS_FAILED    ? TRIAL_FAILED
           : status == STATUS_KILLED    ? TRIAL_CANCELLED
           : status == STATUS_SCHEDULED ? TRIAL_QUEUED
                                        : TRIAL_RUNNING;
}

static struct member member_of(struct stmt *row)
{
    struct member member = { .run = col_u64(row, COL_RUN),
                             .parent = col_u64(row, COL_PARENT),
                             .start_ms = col_i64(row, COL_START),
                             .end_ms = col_i64(row, COL_END),
                             .order_ms = col_i64(row, COL_ORDER),
                             .kind = (uint8_t)col_u32(row, COL_KIND),
                             .deleted = col_i64(row, COL_LIFECYCLE) != 0 };
    if (member.kind == RUN_CLIENT) {
        member.state = (uint8_t)logged_state(col_i64(row, COL_STATUS));
        member.attempts = member.state != TRIAL_QUEUED ? 1 : 0;
    } else {
        member.state = (uint8_t)col_u32(row, COL_STATE);
        member.number = col_u32(row, COL_NUMBER);
        member.agent = col_u64(row, COL_AGENT);
        member.attempts = col_u32(row, COL_ATTEMPTS);
    }
    return member;
}

static void fill_columns(struct members *members, const member_list *list)
{
    struct columns *out = &members->columns;
    bool sweep = members->kind == SUBJECT_SWEEP;
    columns_reserve(out, list->len + 1);
    for (size_t i = 0; i < list->len; i++) {
        const struct member *member = &list->ptr[i];
        if (member->deleted && !sweep) {
            members->deleted++;
            continue;
        }
        size_t row = out->rows++;
        out->runs[row] = member->run;
        out->numbers[row] = sweep ? member->number : (uint32_t)i;
        out->states[row] = member->state;
        out->starts[row] = member->start_ms;
        out->ends[row] = member->end_ms;
        out->agents[row] = member->agent;
        out->attempts[row] = member->attempts;
    }
}

static int compare_by_time(const void *left, const void *right)
{
    const struct member *a = left;
    const struct member *b = right;
    return a->order_ms != b->order_ms ? (a->order_ms > b->order_ms) * 2 - 1
                                      : (a->run > b->run) - (a->run < b->run);
}

/* Keys follow the order of an import, which is arbitrary. Returns whether any moved. */
static bool sort_by_time(member_list *list)
{
    size_t i = 1;
    while (i < list->len && list->ptr[i - 1].order_ms <= list->ptr[i].order_ms) {
        i++;
    }
    if (i < list->len) {
        qsort(list->ptr, list->len, sizeof *list->ptr, compare_by_time);
    }
    return i < list->len;
}

struct keyed_row {
    uint64_t run;
    uint32_t row;
};

static int compare_by_run(const void *left, const void *right)
{
    const struct keyed_row *a = left;
    const struct keyed_row *b = right;
    return (a->run > b->run) - (a->run < b->run);
}

static void index_by_run(struct columns *columns)
{
    AUTO_FREE struct keyed_row *rows = mem_alloc_array(columns->rows + 1, sizeof *rows);
    for (size_t i = 0; i < columns->rows; i++) {
        rows[i] = (struct keyed_row){ columns->runs[i], (uint32_t)i };
    }
    qsort(rows, columns->rows, sizeof *rows, compare_by_run);
    columns->by_run = mem_alloc_array(columns->rows + 1, sizeof *columns->by_run);
    for (size_t i = 0; i < columns->rows; i++) {
        columns->by_run[i] = rows[i].row;
    }
}

static void apply_tag(struct db *db,
                      struct columns *columns,
                      const char *name,
                      const char *values,
                      uint8_t state)
{
    int64_t key = search_name(db, name);
    if (key == 0 || columns->rows == 0) {
        return;
    }
    struct stmt *row = stmt_of(db, SQL_RUNS_WITH_TAG, (uint64_t)key);
    bind_text(row, values);
    size_t last = columns->rows - 1;
    bind_u64(row, columns->runs[columns->by_run != NULL ? columns->by_run[0] : 0]);
    bind_u64(row,
             columns->runs[columns->by_run != NULL ? columns->by_run[last] : last]);
    while (stmt_next(row)) {
        size_t at = columns_row_of_run(columns, col_u64(row, 0));
        if (at < columns->rows && columns->agents[at] == 0) {
            columns->states[at] = state;
        }
    }
}

void logged_apply_state_tags(struct db *db, struct columns *columns)
{
    for (size_t i = 0; i < ARRAY_LEN(state_tags); i++) {
        apply_tag(db, columns, state_tags[i], failed_values, TRIAL_FAILED);
        apply_tag(db, columns, state_tags[i], pruned_values, TRIAL_PRUNED);
    }
    for (size_t i = 0; i < ARRAY_LEN(pruned_tags); i++) {
        apply_tag(db, columns, pruned_tags[i], true_values, TRIAL_PRUNED);
    }
    /* Trials that were exported to MLflow and imported again. */
    apply_tag(db, columns, "winnow.state", "[\"excluded\"]", COLUMNS_EXCLUDED);
}

struct members *members_read(struct db *db, enum subject_kind kind, uint64_t key)
{
    static const enum sql_id statements[] = {
        [SUBJECT_SWEEP] = SQL_MEMBERS_OF_SWEEP,
        [SUBJECT_RUN] = SQL_MEMBERS_OF_PARENT,
        [SUBJECT_EXPERIMENT] = SQL_MEMBERS_OF_EXPERIMENT,
    };
    struct members *members = mem_alloc(sizeof *members);
    members->kind = kind;
    members->key = key;
    AUTO_VEC member_list list = {};
    struct stmt *row = stmt_of(db, statements[members->kind], members->key);
    while (stmt_next(row)) {
        vec_push(&list, member_of(row));
    }
    if (members->kind == SUBJECT_EXPERIMENT) {
        experiment_select_members(db, &list, members);
    }
    bool moved = members->kind != SUBJECT_SWEEP && sort_by_time(&list);
    fill_columns(members, &list);
    if (moved) {
        index_by_run(&members->columns);
    }
    if (members->kind != SUBJECT_SWEEP) {
        logged_apply_state_tags(db, &members->columns);
    }
    return members;
}

static bool is_current(const struct members *members, int64_t version)
{
    return members != nullptr && version >= 0 && members->version == version;
}

/* Describing a child opens its folds as a subject. A larger subject stays cached
 * meanwhile, because the means of a search are read from the folds of all children. */
struct members *
members_get(struct store_reader *reader, enum subject_kind kind, uint64_t key)
{
    int64_t version = stmt_i64(stmt_use(&reader->db, SQL_DATA_VERSION), -1);
    struct members *last = reader->members;
    if (is_current(last, version) && last->kind == kind && last->key == key) {
        return last;
    }
    struct members *kept = last;
    if (last != nullptr && last->next != nullptr) {
        kept = mem_take(&last->next);
        members_destroy(last);
    }
    if (!is_current(kept, version)) {
        members_destroy(mem_take(&kept));
    } else if (kept->kind == kind && kept->key == key) {
        reader->members = kept;
        return kept;
    }
    struct members *members = members_read(&reader->db, kind, key);
    members->version = db_ok(&reader->db) ? version : -1;
    if (kept != nullptr && kept->columns.rows > members->columns.rows) {
        members->next = mem_take(&kept);
    }
    members_destroy(kept);
    reader->members = members;
    return members;
}

void members_destroy(struct members *members)
{
    while (members != nullptr) {
        struct members *next = members->next;
        for (size_t i = 0; i < MEMBER_KEYS_MAX; i++) {
            member_key_fini(&members->keys[i]);
        }
        columns_fini(&members->columns);
        json_decref(members->param_notes);
        mem_free(members);
        members = next;
    }
}

bool members_never_end(const struct members *members)
{
    if (members == NULL || members->kind == SUBJECT_SWEEP) {
        return false;
    }
    const struct columns *columns = &members->columns;
    for (size_t i = 0; i < columns->rows; i++) {
        if (columns->states[i] == TRIAL_FINISHED
            || columns->states[i] == TRIAL_PRUNED) {
            return false;
        }
    }
    return true;
}

uint64_t members_run(const struct members *members, uint64_t number)
{
    const struct columns *columns = &members->columns;
    size_t row =
        number <= UINT32_MAX ? columns_row(columns, (uint32_t)number) : columns->rows;
    return row < columns->rows ? columns->runs[row] : 0;
}
