/* SPDX-License-Identifier: Apache-2.0 */
/* objective_choice.c – ranks the metrics of a sample of runs, and finds the goal of the
 * chosen one. */
#include "store/query/query.h"

#include <stdlib.h>

#include "core/metric_name.h"
#include "core/tracking/tracking.h"
#include "store/query/logged/logged.h"

/* Children that are sampled at each end. */
#define SAMPLE_END 8
/* No further run is sampled after so many metrics. */
#define SAMPLE_METRICS_MAX 20000

struct candidate {
    char *name;
    size_t runs; /* of the sample that have it */
    enum metric_role role;
    bool common;     /* it is no auxiliary metric, and many runs have it */
    bool goal_known; /* by its name */
};

struct sample {
    struct db *db;
    uint64_t parent; /* 0: the runs are of an experiment */
    VEC(uint64_t) runs;
    VEC(struct candidate) candidates;
};

static void sample_fini(struct sample *sample)
{
    vec_fini(&sample->runs);
    vec_free_members(&sample->candidates, name);
}

const char *choice_source_name(enum choice_source source)
{
    static const char *const names[CHOICE_SOURCE_NR] = { "unknown", "file", "given",
                                                         "remembered", "guessed" };
    return names[source];
}

void objective_choice_fini(struct objective_choice *choice)
{
    mem_free(choice->metric);
    choice->metric = NULL;
}

/* ---- candidates ---- */

static void sample_runs(struct sample *sample, const struct choice_scope *scope)
{
    static const enum sql_id ends[] = { SQL_MEASURED_CHILDREN_LAST,
                                        SQL_MEASURED_CHILDREN_FIRST };
    sample->parent = scope->parent;
    for (size_t i = 0; i < scope->runs_len; i++) {
        vec_push(&sample->runs, scope->runs[i]);
    }
    for (size_t end = 0; end < ARRAY_LEN(ends) && scope->runs == NULL; end++) {
        struct stmt *row = stmt_of(sample->db, ends[end], scope->parent);
        bind_i64(row, SAMPLE_END);
        while (stmt_next(row)) {
            vec_push(&sample->runs, col_u64(row, 0));
        }
    }
}

/* Returns the number of the run's metrics, with those of its folds. */
static size_t count_metrics(struct db *db, uint64_t run, struct map_u64 *counts)
{
    size_t len = 0;
    struct map_u64 CLEANUP(map_u64_fini) repeated = repeated_params(db, run);
    struct stmt *row = stmt_of(db, SQL_LATEST_KEYS_OF_RUN, run);
    while (stmt_next(row)) {
        uint64_t key = col_u64(row, 0);
        if (!map_u64_has(&repeated, key)) {
            map_u64_set(counts, key,
                        map_number((uintptr_t)map_u64_get(counts, key) + 1));
            len++;
        }
    }
    CLEANUP(map_u64_fini) struct map_u64 of_folds = fold_metrics(db, run, 0);
    uint64_t key = 0;
    void *unused = nullptr;
    for (size_t at = 0; map_u64_next(&of_folds, &at, &key, &unused); len++) {
        map_u64_set(counts, key, map_number((uintptr_t)map_u64_get(counts, key) + 1));
    }
    return len;
}

static void add_candidate(struct sample *sample, uint64_t key, size_t runs)
{
    struct stmt *row = stmt_of(sample->db, SQL_NAME_OF_KEY, key);
    if (!stmt_next(row)) {
        return;
    }
    struct str name = str_from(col_text(row, 0));
    struct candidate candidate = { .runs = runs, .role = metric_role_of(name) };
    (void)metric_is_max(name, &candidate.goal_known);
    if (str_is_utf8(name)) {
        candidate.name = mem_strdup(name.ptr);
        vec_push(&sample->candidates, candidate);
    }
    stmt_end(row);
}

static int compare_candidates(const void *left, const void *right)
{
    const struct candidate *a = left;
    const struct candidate *b = right;
    if (a->common != b->common) {
        return a->common ? -1 : 1;
    }
    if (a->role != b->role) {
        return a->role > b->role ? -1 : 1;
    }
    if (a->goal_known != b->goal_known) {
        return a->goal_known ? -1 : 1;
    }
    if (a->runs != b->runs) {
        return a->runs > b->runs ? -1 : 1;
    }
    return strcmp(a->name, b->name);
}

/* The objective of the first sampled run that is a trial of a sweep; NULL: none. */
static char *sweep_objective_of(const struct sample *sample, enum goal *goal_out)
{
    char *metric = NULL;
    for (size_t i = 0; i < sample->runs.len && metric == NULL; i++) {
        struct stmt *row =
            stmt_of(sample->db, SQL_OBJECTIVE_OF_TRIAL, sample->runs.ptr[i]);
        if (stmt_next(row)) {
            metric = mem_strdup(col_text(row, 0));
            *goal_out = col_i64(row, 1) != 0 ? GOAL_MAX : GOAL_MIN;
            stmt_end(row);
        }
    }
    return metric;
}

/* The metric by which the search itself ranked the runs; NULL: unknown. */
static char *declared_objective(const struct sample *sample)
{
    enum goal goal = GOAL_MIN;
    struct stmt *row = stmt_of(sample->db, SQL_REFIT_METRIC, sample->parent);
    char *refit = stmt_next(row) ? mem_strdup(col_text(row, 0)) : NULL;
    stmt_end(row);
    return refit != NULL ? refit : sweep_objective_of(sample, &goal);
}

static void rank_candidates(struct sample *sample)
{
    AUTO_FREE char *objective = declared_objective(sample);
    struct candidate *all = sample->candidates.ptr;
    size_t most = 0;
    for (size_t i = 0; i < sample->candidates.len; i++) {
        if (objective != NULL && strcmp(all[i].name, objective) == 0) {
            all[i].role = METRIC_ROLE_OBJECTIVE;
            all[i].goal_known = true;
        }
        if (all[i].role != METRIC_ROLE_AUXILIARY && all[i].runs > most) {
            most = all[i].runs;
        }
    }
    for (size_t i = 0; i < sample->candidates.len; i++) {
        all[i].common = all[i].role != METRIC_ROLE_AUXILIARY && 4 * all[i].runs >= most;
    }
    if (sample->candidates.len > 0) {
        qsort(all, sample->candidates.len, sizeof *all, compare_candidates);
    }
}

/* A run without metrics is represented by its first child. */
static void read_candidates(struct sample *sample)
{
    struct map_u64 CLEANUP(map_u64_fini) counts = {};
    size_t total = 0;
    for (size_t i = 0; i < sample->runs.len && total < SAMPLE_METRICS_MAX; i++) {
        uint64_t run = sample->runs.ptr[i];
        size_t own = count_metrics(sample->db, run, &counts);
        uint64_t child =
            own == 0 ? stmt_u64(stmt_of(sample->db, SQL_LOGGED_CHILD_ANY, run)) : 0;
        total += child != 0 ? count_metrics(sample->db, child, &counts) : own;
    }
    uint64_t key = 0;
    void *runs = NULL;
    for (size_t pos = 0; map_u64_next(&counts, &pos, &key, &runs);) {
        add_candidate(sample, key, (uintptr_t)runs);
    }
    rank_candidates(sample);
}

json_t *
objective_candidates(struct db *db, const struct choice_scope *scope, size_t max)
{
    struct sample CLEANUP(sample_fini) sample = { .db = db };
    json_t *names = json_array();
    sample_runs(&sample, scope);
    read_candidates(&sample);
    for (size_t i = 0; i < sample.candidates.len && i < max; i++) {
        json_push(names, json_string(sample.candidates.ptr[i].name));
    }
    return names;
}

/* ---- the choice ---- */

/* NULL if the tag is absent or empty. */
static char *read_tag(struct db *db, enum sql_id id, uint64_t owner, const char *name)
{
    char *value = NULL;
    struct stmt *row = stmt_of(db, id, owner);
    bind_text(row, name);
    if (stmt_next(row)) {
        value = col_text(row, 0)[0] != '\0' ? mem_strdup(col_text(row, 0)) : NULL;
        stmt_end(row);
    }
    return value;
}

static char *
read_remembered(struct db *db, const struct choice_scope *scope, const char *name)
{
    return scope->parent != 0 ? read_tag(db, SQL_TAG_ONE, scope->parent, name)
                              : read_tag(db, SQL_EXPERIMENT_TAG_ONE,
                                         (uint64_t)scope->experiment, name);
}

/* Optuna's MLflowCallback logs the objective as `value`, and tags its direction. */
static bool
goal_of_optuna(const struct sample *sample, const char *metric, bool *max_out)
{
    AUTO_FREE char *direction =
        strcmp(metric, "value") == 0 && sample->runs.len > 0
            ? read_tag(sample->db, SQL_TAG_ONE, sample->runs.ptr[0], "direction")
            : NULL;
    bool max = str_ends(str_from(direction), STR_LIT("MAXIMIZE"));
    bool known = max || str_ends(str_from(direction), STR_LIT("MINIMIZE"));
    *max_out = known ? max : *max_out;
    return known;
}

/* scikit-learn's searches maximize every scorer, whatever the user has named it. They
 * log rank_test_NAME alongside mean_test_NAME. */
static bool is_scorer(const struct sample *sample, const char *metric)
{
    if (!str_starts(str_from(metric), STR_LIT("mean_test_")) || sample->runs.len == 0) {
        return false;
    }
    AUTO_FREE char *rank = mem_printf("rank%s", metric + strlen("mean"));
    struct stmt *row = stmt_of(sample->db, SQL_HISTORY_COUNT, sample->runs.ptr[0]);
    bind_text(row, rank);
    return stmt_i64(row, 0) > 0;
}

static void guess_goal(const struct sample *sample, struct objective_choice *choice)
{
    enum goal goal = GOAL_MIN;
    AUTO_FREE char *objective = sweep_objective_of(sample, &goal);
    bool known = false;
    bool max = metric_is_max(str_from(choice->metric), &known);
    if (objective != NULL && strcmp(objective, choice->metric) == 0) {
        known = true;
        max = goal == GOAL_MAX;
    } else if (is_scorer(sample, choice->metric)) {
        known = true;
        max = true;
    } else if (goal_of_optuna(sample, choice->metric, &max)) {
        known = true;
    }
    choice->goal = known && max ? GOAL_MAX : GOAL_MIN;
    choice->goal_source = known ? CHOICE_GUESSED : CHOICE_UNKNOWN;
}

static bool recall_goal(struct db *db,
                        const struct choice_scope *scope,
                        struct objective_choice *choice)
{
    AUTO_FREE char *text = read_remembered(db, scope, TAG_OBJECTIVE_GOAL);
    for (int goal = 0; text != NULL && goal < GOAL_NR; goal++) {
        if (strcmp(text, goal_name((enum goal)goal)) == 0) {
            choice->goal = (enum goal)goal;
            choice->goal_source = CHOICE_REMEMBERED;
        }
    }
    return choice->goal_source == CHOICE_REMEMBERED;
}

struct objective_choice objective_choose(struct db *db,
                                         const struct choice_scope *scope,
                                         const char *metric,
                                         const enum goal *goal)
{
    struct sample CLEANUP(sample_fini) sample = { .db = db };
    struct objective_choice choice = { .metric = NULL };
    AUTO_FREE char *remembered = read_remembered(db, scope, TAG_OBJECTIVE_METRIC);
    sample_runs(&sample, scope);
    if (metric != NULL || remembered != NULL) {
        choice.metric = mem_strdup(text_or(metric, remembered));
        choice.metric_source = metric != NULL ? CHOICE_GIVEN : CHOICE_REMEMBERED;
    } else {
        read_candidates(&sample);
        if (sample.candidates.len == 0) {
            return choice;
        }
        choice.metric = mem_strdup(sample.candidates.ptr[0].name);
        choice.metric_source = CHOICE_GUESSED;
    }
    if (goal != NULL) {
        choice.goal = *goal;
        choice.goal_source = CHOICE_GIVEN;
    } else if (remembered == NULL || strcmp(remembered, choice.metric) != 0
               || !recall_goal(db, scope, &choice)) {
        guess_goal(&sample, &choice);
    }
    return choice;
}
