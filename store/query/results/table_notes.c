/* SPDX-License-Identifier: Apache-2.0 */
/* table_notes.c – the caption of a table of results, and notes on what it lacks. */
#include "store/query/results/table.h"

#include "base/minmax.h"
#include "core/matrix_tags.h"
#include "core/spec/point.h"
#include "core/vocabulary.h"
#include "store/query/budget.h"
#include "store/query/code_versions.h"
#include "store/query/internal.h"
#include "store/query/query_matrix.h"

#define TEXT_INIT STRBUF_INIT(SIZE_MAX / 2)

/* ---- the caption ---- */

/* What the runs of the selected configurations are like. */
struct survey {
    bool has_repeats, has_confirmed, has_unconfirmed;
    bool has_mean, has_median;
    size_t duplicates; /* results with the seed or fold of another one */
};

static struct survey survey_cells(struct result_table *table)
{
    struct survey survey = { .duplicates = 0 };
    for (size_t i = 0; i < table->set.results.cells.len; i++) {
        const struct configuration *best = table->set.results.cells.ptr[i]->best;
        if (best == NULL) {
            continue;
        }
        table->usual_runs = MAX_OF(best->results, table->usual_runs);
        survey.has_confirmed |= best->is_confirmed;
        survey.has_unconfirmed |= !best->is_confirmed;
        survey.has_mean |= !best->uses_median;
        survey.has_median |= best->uses_median;
        survey.duplicates += best->results - best->distinct;
        survey.has_repeats |= best->runs.ptr[best->runs.len - 1]->repeat > 1;
    }
    return survey;
}

static void print_runs(const struct result_table *table,
                       const struct survey *survey,
                       struct strbuf *out)
{
    const char *first = json_string_value(json_array_get(table->averaged, 0));
    if (table->usual_runs < 2) {
        strbuf_adds(out, table->usual_runs == 1 ? ", one run each" : "");
        return;
    }
    bool has_spread = strcmp(table_spread_name(table), "none") != 0;
    const char *center = !survey->has_median ? "mean"
                         : survey->has_mean  ? "mean or median"
                                             : "median";
    strbuf_addf(out, ", %s%s%s of %zu ", center, has_spread ? " ± " : "",
                has_spread ? table_spread_name(table) : "", table->usual_runs);
    if (first == NULL) {
        strbuf_adds(out, survey->has_repeats ? "seeds" : "runs with equal parameters");
    } else if (json_array_size(table->averaged) == 1 && !survey->has_repeats
               && survey->duplicates == 0
               && str_list_has(STR_LIT("seed fold"), ' ', first)) {
        strbuf_addf(out, "%ss", first);
    } else {
        strbuf_adds(out, "runs over ");
        result_names_print(table->averaged, out);
        strbuf_adds(out, survey->has_repeats ? " and repeats" : "");
    }
}

static void
print_names(const struct result_table *table, const json_t *names, struct strbuf *out)
{
    AUTO_JSON json_t *shown = json_array();
    for (size_t i = 0; i < json_array_size(names); i++) {
        json_push(shown, json_utf8(table_name(
                             table, json_string_value(json_array_get(names, i)))));
    }
    result_names_print(shown, out);
}

static bool objectives_select_steps(const struct result_set *set)
{
    bool found = false;
    for (size_t i = 0; i < set->sweeps.len; i++) {
        found |= set->sweeps.ptr[i].objective.read != READ_LAST;
    }
    return found;
}

static char *make_caption(const struct result_table *table, const struct survey *survey)
{
    const struct result_set *set = &table->set;
    const char *metric = table_name(table, result_set_criterion(set));
    AUTO_STRBUF struct strbuf text = TEXT_INIT;
    for (size_t i = 0; i < json_array_size(table->shown); i++) {
        strbuf_adds(&text, i > 0 ? ", " : "");
        table_print_metric(table, json_string_value(json_array_get(table->shown, i)),
                           &text);
    }
    strbuf_adds(&text, text.len == 0 ? "no metrics" : "");
    print_runs(table, survey, &text);
    if (survey->has_confirmed && !survey->has_unconfirmed) {
        strbuf_adds(&text, ", without the first run");
    }
    enum objective_read read = set->uses_own_objectives ? READ_LAST : set->read;
    if ((set->uses_own_objectives && (set->read == READ_MIN || set->read == READ_MAX))
        || (set->reads_as_trials && objectives_select_steps(set))) {
        strbuf_adds(&text, ", at the step that each objective selects");
    } else if (read == READ_MIN || read == READ_MAX) {
        strbuf_addf(&text, ", at the step of the %s %s",
                    set->read == READ_MAX ? "highest" : "lowest", metric);
    } else if (read != READ_LAST) {
        strbuf_addf(&text, ", over the last %zu steps of %s",
                    objective_read_window(set->read), metric);
    }
    if (json_array_size(table->selected) > 0) {
        strbuf_adds(&text, "; ");
        print_names(table, table->selected, &text);
        strbuf_addf(&text, " selected by %s", metric);
    }
    if (json_array_size(set->merged) > 0) {
        strbuf_adds(&text, "; then averaged over ");
        print_names(table, set->merged, &text);
    }
    return strbuf_take(&text);
}

/* ---- notes ---- */

static void note_left_out(struct result_table *table)
{
    AUTO_STRBUF struct strbuf text = TEXT_INIT;
    for (enum run_outcome i = OUTCOME_UNFINISHED; i < OUTCOME_NR; i++) {
        if (table->outcomes[i] > 0) {
            strbuf_addf(&text, "%s%zu %s",
                        text.len > 0 ? ", " : "runs left out: ", table->outcomes[i],
                        i == OUTCOME_NO_VALUE ? "whose objective is missing or NaN"
                        : i == OUTCOME_LOWER_FIDELITY ? "at a lower fidelity"
                                                      : run_outcome_name(i));
        }
    }
    if (text.len > 0) {
        json_pushf(table->notes, "%s", strbuf_cstr(&text));
    }
}

/* Earlier releases recorded a version for each cell, and none for trials. */
static void add_code_version(struct db *db, uint64_t cell, json_t *versions)
{
    struct stmt *tag = stmt_of(db, SQL_TAG_ONE, cell);
    bind_text(tag, TAG_CELL_CODE);
    while (stmt_next(tag)) {
        json_put_bool(versions, col_text(tag, 0), true);
    }
}

static void note_sweeps(struct result_table *table)
{
    struct db *db = &table->set.reader->db;
    uint64_t missing = 0;
    size_t edited = 0;
    AUTO_FREE uint64_t *keys = mem_alloc_array(table->set.sweeps.len + 1, sizeof *keys);
    AUTO_JSON json_t *versions = json_object();
    for (size_t i = 0; i < table->set.sweeps.len; i++) {
        const struct result_sweep *sweep = &table->set.sweeps.ptr[i];
        struct stmt *row = stmt_of(db, SQL_RESULT_SWEEP, sweep->run->key);
        uint64_t planned = stmt_next(row)
                               ? stored_budget_of(col_text(row, 1),
                                                  sweep_rules_read(db, sweep->run->key))
                                     .trials
                               : 0;
        stmt_end(row);
        missing += planned > sweep->end - sweep->first
                       ? planned - (sweep->end - sweep->first)
                       : 0;
        keys[i] = sweep->run->key;
        edited += user_edit_time(table->set.reader, sweep->run->key) > 0
                  || unversioned_change_time(db, sweep->run->key) > 0;
        if (table->set.keys != NULL) {
            add_code_version(db, sweep->run->key, versions);
        }
    }
    if (missing > 0) {
        json_pushf(table->notes, "%llu planned trial%s not started",
                   (unsigned long long)missing, missing == 1 ? " has" : "s have");
    }
    AUTO_FREE char *thinned = NULL;
    for (size_t i = 0; i < table->set.sweeps.len && thinned == NULL; i++) {
        thinned = thinning_warning(db, keys[i]);
    }
    if (thinned != NULL) {
        json_pushf(table->notes, "%s", thinned);
    }
    AUTO_JSON json_t *mixed = code_versions_compare(db, keys, table->set.sweeps.len);
    if (mixed != NULL) {
        json_pushf(table->notes, "%s", json_text(mixed, "text"));
    } else if (edited > 0 || json_object_size(versions) > 1) {
        json_pushf(table->notes, "the code, command or params changed between runs");
    }
}

static void note_mixed_files(struct result_table *table, uint64_t matrix)
{
    struct stmt *tag = stmt_of(&table->set.reader->db, SQL_TAG_ONE, matrix);
    bind_text(tag, TAG_MATRIX_MIXED);
    while (stmt_next(tag)) {
        if (text_or(col_text(tag, 0), "")[0] != '\0') {
            json_pushf(table->notes,
                       "cells were run from versions of the file that differ "
                       "in %s; run the whole file to make them comparable",
                       col_text(tag, 0));
        }
    }
}

static bool is_outside(struct store_reader *reader,
                       const struct space *space,
                       const struct result_run *trial)
{
    AUTO_JSON json_t *shown = json_object();
    AUTO_FREE double *x = mem_alloc_array(space->len + 1, sizeof *x);
    struct err err = {};
    put_chosen_params(reader, shown, trial->key);
    return point_from_json(space, json_object_get(shown, "params"), x, &err) != ERR_OK;
}

/* NULL if the sweep was never edited. */
static struct space *edited_space(struct db *db, uint64_t sweep)
{
    AUTO_FREE char *text = NULL;
    struct stmt *row = stmt_of(db, SQL_SWEEP_REVISIONS, sweep);
    while (stmt_next(row)) {
        mem_free(text);
        text = col_i64(row, 0) > 1 ? mem_strdup(col_text(row, 3)) : NULL;
    }
    return columns_space_of(text);
}

/* Its outcome is only that of its own run, and `exclude` refuses unfinished trials. */
static bool has_finished(struct db *db, const struct result_run *trial)
{
    struct stmt *row = stmt_of(db, SQL_RESULT_RUN, trial->key);
    bool finished = stmt_next(row) && col_u32(row, 5) == TRIAL_FINISHED;
    stmt_end(row);
    return finished;
}

/* The advice lists all such trials, or the next of them might be selected. */
static void note_outside(struct result_table *table,
                         const struct result_sweep *sweep,
                         const struct map_u64 *selected)
{
    struct store_reader *reader = table->set.reader;
    struct space *space = edited_space(&reader->db, sweep->run->key);
    AUTO_STRBUF struct strbuf numbers = TEXT_INIT;
    bool is_selected = false;
    for (size_t i = sweep->first; space != NULL && !space->open && i < sweep->end;
         i++) {
        const struct result_run *trial = table->set.results.runs.ptr[i];
        if (has_finished(&reader->db, trial) && is_outside(reader, space, trial)) {
            is_selected |= map_u64_has(selected, trial->key);
            strbuf_addf(&numbers, " %u", trial->number);
        }
    }
    space_destroy(space);
    if (is_selected) {
        AUTO_REF struct ref ref = ref_load(reader, sweep->run->key);
        json_pushf(table->notes,
                   "the selected trial of %s is outside the edited space; "
                   "to leave out such trials: winnow exclude %.8s%s",
                   text_or(ref.name, ""), ref.run_id.hex, strbuf_cstr(&numbers));
    }
}

/* Results that the current file would not give. */
static void note_edits(struct result_table *table)
{
    const struct result_set *set = &table->set;
    CLEANUP(map_u64_fini) struct map_u64 selected = {};
    for (size_t i = 0; table->selects && i < set->results.cells.len; i++) {
        const struct configuration *best = set->results.cells.ptr[i]->best;
        for (size_t k = 0; best != NULL && k < best->runs.len; k++) {
            const struct result_run *run = best->runs.ptr[k];
            bool is_repeat = run->repeat > 1 && run->parent != NULL;
            map_u64_set(&selected, is_repeat ? run->parent->key : run->key, NULL);
        }
    }
    for (size_t i = 0; i < set->sweeps.len; i++) {
        uint64_t matrix = set->sweeps.ptr[i].matrix;
        if (matrix != 0 && (i == 0 || matrix != set->sweeps.ptr[i - 1].matrix)) {
            note_mixed_files(table, matrix);
        }
        note_outside(table, &set->sweeps.ptr[i], &selected);
    }
}

/* The engine has combined it into its trial's value, which a deletion does not change.
 */
static void note_deleted_seeds(struct result_table *table)
{
    size_t deleted = 0;
    for (size_t i = 0; i < table->cells.len; i++) {
        const run_list *runs = &table->cells.ptr[i].runs;
        for (size_t k = 0; k < runs->len; k++) {
            deleted += runs->ptr[k]->repeat > 1
                       && stmt_u64(stmt_of(&table->set.reader->db, SQL_RUN_IS_DELETED,
                                           runs->ptr[k]->key))
                              != 0;
        }
    }
    if (deleted > 0) {
        json_pushf(
            table->notes,
            "%zu deleted run%s still count%s; to leave out a seed, remove it from "
            "repeats.seeds, or exclude its trial",
            deleted, deleted == 1 ? "" : "s", deleted == 1 ? "s" : "");
    }
}

static void note_steps(struct result_table *table)
{
    for (size_t i = 0; i < json_array_size(table->shown); i++) {
        const char *name = json_string_value(json_array_get(table->shown, i));
        long long runs = json_int(table->metrics, name);
        if (runs > 0) {
            json_pushf(table->notes,
                       "in %lld run%s, %s has no value at that step, "
                       "so its last value is used",
                       runs, runs == 1 ? "" : "s", name);
        }
    }
}

static bool passes_over_better_mean(const struct result_cell *cell)
{
    bool found = false;
    for (size_t i = 0; cell->best != NULL && i < cell->configurations.len; i++) {
        const struct configuration *one = cell->configurations.ptr[i];
        found |= (!one->is_complete || one->lost > cell->best->lost)
                 && one->loss < cell->best->loss;
    }
    return found;
}

static void note_passed_over(struct result_table *table)
{
    size_t cells = 0;
    for (size_t i = 0; i < table->set.results.cells.len; i++) {
        cells += passes_over_better_mean(table->set.results.cells.ptr[i]);
    }
    if (cells > 0) {
        json_pushf(table->notes,
                   "in %zu cell%s, a configuration with a better mean "
                   "lacks runs, so it was not selected",
                   cells, cells == 1 ? "" : "s");
    }
}

/* Such selections make results look better than they are. */
static void note_bias(struct result_table *table)
{
    const struct objective_choice *choice = &table->set.choice;
    for (size_t i = 0; i < json_array_size(table->selected); i++) {
        const char *name = json_string_value(json_array_get(table->selected, i));
        enum param_role role = param_role_of(name);
        if (role == PARAM_ROLE_SEED || role == PARAM_ROLE_FOLD
            || param_names_dataset(name)) {
            json_pushf(table->notes,
                       "each cell shows only its best %s; add it to --by to "
                       "compare them, or to --over to average them",
                       name);
        }
    }
    if (json_array_size(table->selected) > 0 && choice->metric_source == CHOICE_GIVEN
        && name_phase(str_from(choice->metric)) == DATA_PHASE_TEST) {
        json_pushf(table->notes,
                   "this selects on test data; to only report %s, use --show",
                   choice->metric);
    }
}

void result_table_explain(struct result_table *table)
{
    const struct survey survey = survey_cells(table);
    const char *averaged = json_string_value(json_array_get(table->averaged, 0));
    table->caption = make_caption(table, &survey);
    if (table->set.results.cells.len == 0) {
        json_pushf(table->notes, "no runs match");
    }
    note_left_out(table);
    note_passed_over(table);
    note_bias(table);
    note_sweeps(table);
    note_edits(table);
    note_deleted_seeds(table);
    note_steps(table);
    if (table->set.objectives_differ && !table->set.uses_own_objectives) {
        json_pushf(table->notes,
                   "the cells have different objectives, but all are judged by "
                   "that of the first (%s); add all keys of the matrix to --by",
                   table->set.choice.metric);
    }
    if (table->set.counts_running && table->outcomes[OUTCOME_RESULT] > 0) {
        json_pushf(
            table->notes,
            "no run has finished, so running ones count with their latest values");
    }
    if (survey.has_confirmed && survey.has_unconfirmed) {
        json_pushf(table->notes,
                   "only some cells were confirmed; these leave out their first run, "
                   "which `trials` and `best` include");
    }
    if (survey.duplicates > 0 && averaged != NULL) {
        json_pushf(table->notes,
                   "%zu averaged runs have the %s of another one; if they are "
                   "different methods, add " RESULT_RUN_NAME " to --by",
                   survey.duplicates, averaged);
    }
    if (table->usual_runs == 1 && averaged != NULL && table->selects
        && table->set.sweeps.len == 0) {
        json_pushf(table->notes,
                   "no two results differ only in %s; to average other "
                   "differences too, name them all with --over",
                   averaged);
    }
}
