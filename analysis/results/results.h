/* SPDX-License-Identifier: Apache-2.0 */
/* results.h – turns runs into results. Pure.
 *
 * Runs that differ only in a seed or fold form a configuration, and are averaged.
 * Configurations with the same compared parameters form a cell, in which the one with
 * the best mean is selected. docs/reference/analysis.md has the rules. */
#ifndef ANALYSIS_RESULTS_RESULTS_H
#define ANALYSIS_RESULTS_RESULTS_H

#include "analysis/param_role.h"
#include "base/map.h"
#include "core/ids.h"
#include "core/value.h"

/* The parameter that tells runs apart if nothing but their names does. */
#define RESULT_RUN_NAME "run_name"
/* The same for their commits. */
#define RESULT_COMMIT "git_commit"

/* Means that differ only by the order of their sums are tied. */
#define RESULT_TIE_TOLERANCE 1e-13

struct result_param {
    char *name;
    size_t index;
    enum param_role role;
    VEC(struct result_value *) values; /* distinct: 1e-3 is 0.001 */
    struct map_str by_text;
    size_t runs;   /* without children, that have it themselves */
    bool has_text; /* not all values are numbers */
    bool has_fraction;
    bool is_chosen;   /* by a sweep, and so never an identifier */
    bool is_compared; /* set by the caller */
    bool is_averaged; /* likewise, with `has_over` */
    bool is_ignored;  /* it only identifies runs */
};

struct result_value {
    struct result_param *param;
    char *text;
    enum value_kind kind; /* as stored */
    double number;        /* NaN: it is none */
    size_t index;         /* among all values, in order of appearance */
    bool is_listed;       /* in a sweep file, whose order it keeps */
};

typedef VEC(const struct result_value *) value_list; /* by the parameters' indexes */

enum run_outcome {
    OUTCOME_RESULT,
    OUTCOME_UNFINISHED,
    OUTCOME_FAILED,
    OUTCOME_CANCELLED,
    OUTCOME_PRUNED,
    OUTCOME_EXCLUDED,
    OUTCOME_INFEASIBLE,
    OUTCOME_LOWER_FIDELITY,
    OUTCOME_NO_VALUE,
    OUTCOME_NR
};

const char *run_outcome_name(enum run_outcome outcome);

struct result_run {
    uint64_t key;
    struct run_id id;
    struct result_run *parent; /* whose parameters it inherits; NULL: none */
    char *name;                /* of a logged run; else NULL */
    char *commit;              /* of a logged run, if it has that tag */
    value_list values;
    bool counts; /* else it only groups others, or is filtered out */
    bool has_children;
    bool has_failed; /* the trial's own run, whatever its repeats give */
    enum run_outcome outcome;
    double value;                /* of the objective */
    uint32_t number;             /* of a trial */
    uint32_t repeat;             /* which run of its trial, from 1; 0: it is logged */
    bool uses_median;            /* its sweep combines repeats so */
    bool is_confirmed, is_extra; /* its trial has runs beyond `repeats`; it is one */
    double rank; /* the loss by which a confirmed trial ranks; NaN: its mean */
    const struct objective *objective; /* borrowed; NULL: that of the table */
    bool has_opposite_goal;            /* to that of the table */
                                       /* From run_table_group: */
    const struct configuration *below; /* that of its last child */
    bool has_rivals_below;             /* its children are several configurations */
    const struct result_value *fold;
    char *stem; /* its name without the number of its fold or seed; NULL: has none */
    uint64_t label; /* hash of its seeds, folds and repeat; 0: it has none */
};

typedef VEC(struct result_run *) run_list;

struct configuration {
    value_list values;
    run_list runs;   /* with any outcome */
    size_t results;  /* of these */
    size_t distinct; /* results with different seeds or folds */
    size_t lost;     /* repeats that failed or diverged, unless it is confirmed */
    double value;    /* of the objective: their mean, or their median */
    double loss;
    bool uses_median;
    bool is_confirmed;
    bool is_complete; /* it lacks no run that its rivals have */
};

typedef VEC(struct configuration *) configuration_list;

struct result_cell {
    configuration_list configurations;
    const struct configuration *best; /* NULL: none has a result */
};

/* Starts zeroed. Owns everything that it points to. */
struct run_table {
    struct map_str params; /* by name */
    size_t values_len;
    run_list runs; /* parents first, and siblings together */
    bool has_over; /* the user has named the averaged parameters */
    bool maximize;
    configuration_list configurations; /* in order of their first runs */
    VEC(struct result_cell *) cells;
};

/* ---- run_table.c ---- */

struct result_run *run_table_add_run(struct run_table *results,
                                     struct result_run *parent);
/* Both add what is not known yet. */
struct result_param *run_table_param(struct run_table *results, const char *name);
struct result_value *run_table_value(struct run_table *results,
                                     struct result_param *param,
                                     const char *text,
                                     enum value_kind kind);
/* Does nothing if the run has that parameter already. */
void result_run_set(struct result_run *run, const struct result_value *value);
void value_list_add(value_list *list, const struct result_value *value);
/* NULL: the list has no value of that parameter. */
const struct result_value *value_list_find(const value_list *list,
                                           const struct result_param *param);
/* Listed values in their order, then numbers, strings as they appeared, and NULL. */
int result_value_cmp(const struct result_value *a, const struct result_value *b);
/* Appends a number to a key for a map. */
void result_key_add(struct strbuf *key, uint64_t number);
void run_table_fini(struct run_table *results);
#define AUTO_RUN_TABLE CLEANUP(run_table_fini)

/* ---- configurations.c ---- */

/* Fills `configurations`. Afterwards, runs also have the parameters that they inherit.
 */
void run_table_group(struct run_table *results);

/* Whether one of them lacks this value. */
bool configurations_differ(const configuration_list *list,
                           const struct result_value *value);

/* ---- selection.c ---- */

/* Fills `cells`. Unless it `selects`, each configuration is one. */
void run_table_select(struct run_table *results, bool selects);
/* After that: negative if `a` is the better one. */
int configuration_cmp(const struct configuration *a, const struct configuration *b);

#endif
