/* SPDX-License-Identifier: Apache-2.0 */
/* result_runs.c – reads the tree of runs below some references, breadth first. */
#include "store/query/results/results.h"

#include <math.h>

#include "base/ascii.h"
#include "core/internal_sweep.h"
#include "core/states.h"
#include "store/query/query_matrix.h"
#include "store/track/run_set.h"

/* Columns of SQL_RESULT_COLUMNS. */
enum {
    COL_RUN,
    COL_UUID,
    COL_KIND,
    COL_NUMBER,
    COL_STATUS,
    COL_STATE,
    COL_NAME,
    COL_VALUE,
    COL_CHILDREN,
    COL_COUNTS,
    COL_FAILED
};

struct loader {
    struct result_set *set;
    struct db *db;
    struct map_u64 seen; /* runs by key, since references may overlap */
};

static enum run_outcome outcome_of_state(uint32_t state)
{
    static const enum run_outcome outcomes[] = {
        [TRIAL_QUEUED] = OUTCOME_UNFINISHED,   [TRIAL_RUNNING] = OUTCOME_UNFINISHED,
        [TRIAL_FINISHED] = OUTCOME_RESULT,     [TRIAL_PRUNED] = OUTCOME_PRUNED,
        [TRIAL_FAILED] = OUTCOME_FAILED,       [TRIAL_CANCELLED] = OUTCOME_CANCELLED,
        [COLUMNS_EXCLUDED] = OUTCOME_EXCLUDED,
    };
    return state < ARRAY_LEN(outcomes) ? outcomes[state] : OUTCOME_FAILED;
}

/* A trial inherits the values of its cell, however its program spells them. */
static bool is_set_by_cell(const struct result_run *run,
                           const struct result_param *param)
{
    const struct result_run *sweep = run;
    while (sweep != NULL && sweep->repeat > 0) {
        sweep = sweep->parent;
    }
    return sweep != NULL && sweep != run
           && value_list_find(&sweep->values, param) != NULL;
}

/* Abbreviated, and owned. NULL: unknown. */
static char *read_commit(struct db *db, uint64_t run)
{
    struct stmt *row = stmt_of(db, SQL_TAG_ONE, run);
    bind_text(row, "mlflow.source.git.commit");
    char *commit = stmt_next(row) ? mem_printf("%.8s", col_text(row, 0)) : NULL;
    stmt_end(row);
    return commit;
}

/* What a trial's program has logged follows from its point, so it counts only if named.
 */
void result_params_read(struct db *db,
                        struct run_table *results,
                        struct result_run *run)
{
    if (run->name != NULL) {
        run->commit = read_commit(db, run->key);
    }
    struct stmt *row = stmt_of(db, SQL_PARAMS_OF, run->key);
    while (stmt_next(row)) {
        struct result_param *param = run_table_param(results, col_text(row, 0));
        enum value_kind kind = (enum value_kind)col_u32(row, 1);
        if (is_set_by_cell(run, param)) {
            continue;
        }
        param->is_chosen |= run->repeat > 0 && kind != VALUE_NONE;
        if (run->repeat == 0 || kind != VALUE_NONE || param->is_compared
            || param->is_averaged) {
            result_run_set(run,
                           run_table_value(results, param, col_text(row, 2), kind));
        }
    }
}

/* ---- sweeps ---- */

static void list_choices(struct run_table *results, const struct space *space)
{
    for (size_t i = 0; space != NULL && i < space->len; i++) {
        const struct param *of_file = &space->params[i];
        struct result_param *param = run_table_param(results, of_file->name);
        param->is_chosen = true;
        for (size_t k = 0; k < of_file->items_len; k++) {
            AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
            value_print(of_file->items[k], &text);
            run_table_value(results, param, strbuf_cstr(&text), of_file->items[k].kind)
                ->is_listed = true;
        }
    }
}

/* A reproduction is listed only if it is asked for. */
static void add_sweep(struct loader *loader, struct result_run *run, bool is_named)
{
    struct result_set *set = loader->set;
    struct stmt *row = stmt_of(loader->db, SQL_RESULT_SWEEP, run->key);
    if (!stmt_next(row)) {
        return;
    }
    run->has_children = is_named
                        || !(internal_sweep_matches(col_text(row, 0), col_text(row, 1))
                             || col_i64(row, 4) != 0);
    if (run->has_children) {
        struct sweep_facts facts = db_sweep_facts(loader->db, col_text(row, 1));
        struct result_sweep sweep = {
            .run = run,
            .objective = { .metric = facts.has_objective ? mem_strdup(col_text(row, 2))
                                                         : NULL,
                           .goal = col_i64(row, 3) != 0 ? GOAL_MAX : GOAL_MIN,
                           .read = facts.read },
            .usual_runs = facts.usual_runs,
            .uses_median = facts.uses_median,
        };
        struct space *space = columns_space_of(col_text(row, 1));
        list_choices(&set->results, space);
        space_destroy(space);
        vec_push(&set->sweeps, sweep);
    }
    stmt_end(row);
}

/* The run of the sweep, or of its matrix. */
static uint64_t origin_of(const struct result_set *set, size_t index)
{
    const struct result_sweep *sweep = &set->sweeps.ptr[index];
    return sweep->matrix != 0 ? sweep->matrix : sweep->run->key;
}

/* Sweeps and matrices may run different programs with equal parameters. */
static void name_sweeps(struct result_set *set)
{
    struct result_param *param = run_table_param(&set->results, RESULT_SWEEP);
    const struct result_value *value = NULL;
    size_t len = set->sweeps.len;
    bool are_several = len > 1 && origin_of(set, 0) != origin_of(set, len - 1);
    for (size_t i = 0; i < len && (are_several || param->is_compared); i++) {
        if (i == 0 || origin_of(set, i) != origin_of(set, i - 1)) {
            AUTO_REF struct ref origin = ref_load(set->reader, origin_of(set, i));
            const char *name = text_or(origin.name, "");
            AUTO_FREE char *text =
                map_str_has(&param->by_text, str_from(name))
                    ? mem_printf("%s (%.8s)", name, origin.run_id.hex)
                    : mem_strdup(name);
            value = run_table_value(&set->results, param, text, VALUE_STR);
        }
        result_run_set(set->sweeps.ptr[i].run, value);
    }
}

/* ---- runs ---- */

static void add_run(struct loader *loader,
                    struct stmt *row,
                    struct result_run *parent,
                    bool is_named)
{
    struct result_run *run = run_table_add_run(&loader->set->results, parent);
    enum run_kind kind = (enum run_kind)col_u32(row, COL_KIND);
    size_t len = 0;
    const uint8_t *uuid = col_blob(row, COL_UUID, &len);
    ascii_hex_print(uuid, 2 * len < sizeof run->id.hex ? len : 0, run->id.hex);
    run->key = col_u64(row, COL_RUN);
    run->number = col_u32(row, COL_NUMBER);
    run->has_children = col_i64(row, COL_CHILDREN) != 0;
    run->has_failed = col_i64(row, COL_FAILED) != 0;
    run->value = col_f64(row, COL_VALUE);
    run->outcome =
        outcome_of_state(kind == RUN_CLIENT ? logged_state(col_i64(row, COL_STATUS))
                                            : col_u32(row, COL_STATE));
    run->repeat = kind == RUN_TRIAL ? 1 : kind == RUN_REPEAT ? run->number : 0;
    run->counts = kind != RUN_SWEEP && col_i64(row, COL_COUNTS) != 0;
    run->name =
        kind == RUN_CLIENT ? mem_strdup(text_or(col_text(row, COL_NAME), "")) : NULL;
    map_u64_set(&loader->seen, run->key, run);
    if (kind == RUN_SWEEP) {
        add_sweep(loader, run, is_named);
    } else {
        result_params_read(loader->db, &loader->set->results, run);
    }
}

/* The runs that a trial's program logs below it are not results of their own. */
static void add_rows(struct loader *loader,
                     struct stmt *row,
                     struct result_run *parent,
                     bool are_named)
{
    while (stmt_next(row)) {
        bool is_inner = parent != NULL && parent->name == NULL
                        && col_u32(row, COL_KIND) == RUN_CLIENT;
        if (!is_inner && !map_u64_has(&loader->seen, col_u64(row, COL_RUN))) {
            add_run(loader, row, parent, are_named);
        }
    }
}

static void
set_cell_values(struct run_table *results, struct result_run *run, const char *tag)
{
    AUTO_JSON json_t *values = json_loads(tag, 0, NULL);
    const char *key = NULL;
    json_t *item = NULL;
    json_object_foreach(values, key, item)
    {
        const char *text = text_or(json_string_value(item), "");
        struct result_param *param = run_table_param(results, key);
        param->is_chosen = true;
        struct result_value *value =
            run_table_value(results, param, text, cell_value_kind(text));
        value->is_listed = true;
        result_run_set(run, value);
    }
}

/* Returns whether the run has any cells. */
static bool add_cells(struct loader *loader, uint64_t matrix, struct result_run *parent)
{
    struct result_set *set = loader->set;
    struct stmt *cell = stmt_of(loader->db, SQL_CELLS_CURRENT, matrix);
    bool found = false;
    for (; stmt_next(cell); found = true) {
        size_t at = set->sweeps.len;
        add_rows(loader, stmt_of(loader->db, SQL_RESULT_RUN, col_u64(cell, CELL_RUN)),
                 parent, true);
        if (at < set->sweeps.len) {
            set->sweeps.ptr[at].matrix = matrix;
            set_cell_values(&set->results, set->sweeps.ptr[at].run,
                            col_text(cell, CELL_VALUES));
        }
    }
    return found;
}

/* Of several parents, the parameters and names tell the children apart. */
static void add_reference(struct loader *loader, const json_t *refs, size_t index)
{
    const char *text = json_string_value(json_array_get(refs, index));
    uint64_t matrix = ref_find_matrix(loader->set->reader, text);
    if (matrix != 0) {
        (void)add_cells(loader, matrix, NULL);
        loader->set->keys =
            json_array_size(refs) == 1 ? matrix_keys(loader->db, matrix) : NULL;
        loader->set->scope.parent = index == 0 ? matrix : loader->set->scope.parent;
        return;
    }
    CLEANUP(subject_ref_fini)
    struct subject_ref ref = ref_find_subject(loader->set->reader, text);
    bool is_named = ref.kind == SUBJECT_SWEEP
                    || (ref.kind == SUBJECT_RUN && json_array_size(refs) > 1);
    enum sql_id id = is_named                  ? SQL_RESULT_RUN
                     : ref.kind == SUBJECT_RUN ? SQL_RESULT_CHILDREN
                                               : SQL_RESULT_TOP_RUNS;
    if (index == 0) {
        loader->set->scope = (struct choice_scope){ .parent = ref.run.run,
                                                    .experiment = ref.experiment };
    }
    add_rows(loader, stmt_of(loader->db, id, subject_ref_key(&ref)), NULL, is_named);
}

static void apply_state_tags(const struct loader *loader)
{
    const run_list *runs = &loader->set->results.runs;
    AUTO_RUN_SET struct run_set logged = {};
    for (size_t i = 0; i < runs->len; i++) {
        if (runs->ptr[i]->name != NULL) {
            vec_push(&logged.runs, runs->ptr[i]->key);
        }
    }
    run_set_seal(&logged);
    AUTO_FREE uint8_t *states = mem_alloc_array(logged.runs.len + 1, sizeof *states);
    AUTO_FREE uint64_t *agents = mem_alloc_array(logged.runs.len + 1, sizeof *agents);
    struct columns columns = { .rows = logged.runs.len,
                               .runs = logged.runs.ptr,
                               .states = states,
                               .agents = agents };
    logged_apply_state_tags(loader->db, &columns);
    for (size_t i = 0; i < columns.rows; i++) {
        struct result_run *run = map_u64_get(&loader->seen, columns.runs[i]);
        run->outcome =
            states[i] != TRIAL_QUEUED ? outcome_of_state(states[i]) : run->outcome;
    }
}

void result_runs_read(struct result_set *set, const struct result_request *request)
{
    struct loader loader = { .set = set, .db = &set->reader->db };
    const run_list *runs = &set->results.runs;
    for (size_t i = 0; i < json_array_size(request->refs); i++) {
        add_reference(&loader, request->refs, i);
    }
    for (size_t i = 0, sweeps = 0; i < runs->len; i++) {
        struct result_run *run = runs->ptr[i];
        size_t first = runs->len;
        if (run->has_children
            && (run->name == NULL || !add_cells(&loader, run->key, run))) {
            add_rows(&loader, stmt_of(loader.db, SQL_RESULT_CHILDREN, run->key), run,
                     false);
        }
        if (sweeps < set->sweeps.len && set->sweeps.ptr[sweeps].run == run) {
            /* A cell without trials stands in for them, to get its place in the table.
             */
            run->counts = set->sweeps.ptr[sweeps].matrix != 0 && first == runs->len;
            run->outcome = OUTCOME_UNFINISHED;
            set->sweeps.ptr[sweeps].first = first;
            set->sweeps.ptr[sweeps++].end = runs->len;
        }
    }
    apply_state_tags(&loader);
    name_sweeps(set);
    map_u64_fini(&loader.seen);
}
