/* SPDX-License-Identifier: Apache-2.0 */
/* analysis.h – statistics over a sweep's trials: importance, failures and forecasts.
 * Pure. */
#ifndef ANALYSIS_ANALYSIS_H
#define ANALYSIS_ANALYSIS_H

#include "base/base.h"
#include "base/json.h"
#include "base/map.h"
#include "base/rng.h"
#include "core/spec/space.h"
#include "core/spec/sweep_spec.h"
#include "core/value.h"

/* ---- clip.c: clips outliers, so that they count as poor results without hiding all
 * other effects. */

struct counted;
struct trials;

struct clip {
    double low, high;
    bool maximize;
};

/* The same for final values and forecasts. Needs the points of the counted trials. */
struct clip clip_find(const struct trials *trials, const struct counted *counted);
/* An infinite value of either sign has diverged, and becomes the worse limit. */
double clip_value(const struct clip *clip, double value);

/* ---- extrapolate.c: the final values that stopped trials would have reached,
 * estimated from the trials that ran longer.
 *
 * Curves are compared at the numbers of reports at which trials were stopped, so the
 * unit and origin of steps do not matter. Each of these rungs is mapped to the next by
 * a line that is fitted to the trials that reached both, and the last one to the final
 * value. A stopped trial's value goes through the lines that remain. */

struct learning_curve {
    const double *reports; /* borrowed; of a finished trial the first ones suffice */
    size_t len;
    bool stopped;
    double final; /* of a finished trial */
};

struct extrapolation {
    double value;     /* the final value or its forecast; NaN: there is none */
    double remaining; /* part of the extrapolation from the first rung; 0: finished */
    /* `value` minus the forecast from the first rung; NaN: it did not get further. */
    double revision;
};

/* `read` is how reports make a value: last, min or max. `proxy`: the reports are of
 * another metric than the final values. `out` has an entry for each curve. */
void extrapolate_curves(const struct learning_curve *curves,
                        size_t len,
                        enum objective_read read,
                        bool proxy,
                        struct extrapolation *out);

/* ---- failures.c: finds one or two conditions that distinguish failed trials from the
 * others significantly. */

/* Fewer failures are only listed. */
#define FAILURES_MIN 3

/* A feature of trials: a parameter, the node, or the trial number. */
struct trait {
    const double *x; /* of each trial; NaN: it has none; borrowed */
    bool choice;     /* values are only the same or not */
};

enum condition_kind {
    CONDITION_HAS,
    CONDITION_AT_LEAST,
    CONDITION_BELOW,
    CONDITION_IS,
    CONDITION_IS_NOT,
    CONDITION_KIND_NR
};

struct condition {
    enum condition_kind kind;
    uint32_t trait;
    double value;
};

struct rule {
    struct condition conditions[2];
    size_t len;                   /* 0: no common cause seen */
    size_t inside, inside_failed; /* trials of which it is true */
};

/* `failed` says which of `len` trials did; the others got through. */
struct rule failures_rule(const struct trait *traits,
                          size_t traits_len,
                          const bool *failed,
                          size_t len);

/* ---- forecast.c: forecasts how much more trials would improve a sweep.
 * bench/samplers/README.md has its calibration. */

/* A forecast is for so many more trials, … */
#define FORECAST_TRIALS 50
/* … needs at least so many, … */
#define FORECAST_FROM 20
/* … and its range holds in so many of a hundred cases. */
#define FORECAST_PERCENT 90

/* The best results. */
#define FORECAST_KEPT 20u

/* What is kept of a sweep's trials. Zeroed: none yet. */
struct forecast_basis {
    uint32_t done;
    bool above_0; /* a loss was */
    size_t len;
    struct {
        double loss;       /* less is better */
        uint32_t at;       /* how many were done before it */
    } best[FORECAST_KEPT]; /* best first, the earlier of equals */
};

struct forecast {
    double chance; /* that a better one comes */
    double reach;  /* 90 % bound of the best loss; at most the current one */
};

/* The next trial that is done. NaN: it has no result that can be compared. */
void forecast_add(struct forecast_basis *basis, double loss);

/* False: too few trials, or results that say nothing, as infinite ones. */
bool forecast_make(const struct forecast_basis *basis, struct forecast *forecast_out);

/* Corrects a forecast for what only the points reveal. `cornered`: the space has no
 * better point than the best one. `noise`: the deviation of one result, or 0; a gain
 * below it does not count as better. */
void forecast_correct(struct forecast *forecast,
                      const struct forecast_basis *basis,
                      bool cornered,
                      double noise);

/* A forecast as {trials, chance, reach, percent}, with `reach` as the metric has it.
 * New reference. */
json_t *forecast_to_json(const struct forecast *forecast, bool maximize) MUST_USE;

/* The same of an uncorrected forecast; NULL: there is none. */
json_t *forecast_json(const struct forecast_basis *basis, bool maximize) MUST_USE;

/* ---- tree.c: one regression tree over columns of numbers and choices. */

/* A tree sees at most so many rows: more give the same shares, later. */
#define TREE_ROWS_MAX  2000
#define TREE_DEPTH_MAX 64

/* A column of a table: a number as its place in [0, 1], or the index of a choice. */
struct factor {
    const float *x;   /* a value for each row, none NaN; borrowed */
    uint32_t choices; /* 0: a number */
};

struct rows {
    const struct factor *factors; /* borrowed */
    size_t factors_len;
    const double *y; /* around 0 and not tiny, see forest.c; borrowed */
    size_t len;
    /* They are some of many more: larger leaves tell as much of these. */
    bool coarse;
    /* For each factor the rows in ascending order of x: rows_sort. Owned. */
    uint32_t *sorted;
};

/* Fills `sorted`; rows_fini frees it, and nothing else. */
void rows_sort(struct rows *rows);
void rows_fini(struct rows *rows);

#define TREE_LEAF UINT32_MAX

/* Children stand behind their parents. */
struct tree_node {
    uint32_t factor; /* TREE_LEAF: none */
    uint32_t choice; /* of a choice: this one goes right, all others left */
    double cut;      /* of a number: up to it rows go left */
    uint32_t left, right;
    double value; /* mean of the rows that came here */
};

struct tree {
    struct tree_node *nodes; /* the first is the root; owned */
    size_t len;
};

/* Grows a tree to its end on rows of which each was drawn so many times; at most
 * TREE_ROWS_MAX draws in all, at least one. Of equally good factors any may be taken:
 * `rng` says which. */
void tree_grow(struct tree *tree,
               const struct rows *rows,
               const uint16_t *drawn,
               struct rng *rng);
void tree_fini(struct tree *tree);

/* What the tree says of a row. */
double tree_predict(const struct tree *tree, const struct rows *rows, size_t row);

/* ---- forest.c: a regression model of two random forests, the second fitted to the
 * out-of-bag residuals of the first. A forest shrinks effects towards the mean, small
 * ones most of all, and the second corrects much of that.
 *
 * The same table gives the same trees on every machine. */

/* Of each of the two; and of both, those of the first before the others. */
#define FOREST_TREES 64
#define FOREST_ALL   ((size_t)2 * FOREST_TREES)

struct forest {
    const struct rows *rows; /* borrowed */
    /* The prediction is the sum of all trees / FOREST_TREES. */
    struct tree trees[FOREST_ALL];
    /* Out-of-bag R² of the first forest: 1 is perfect, 0 or less is chance. */
    double oob_score;
};

/* Sorts the rows and grows the trees; at least one factor and two rows. Each tree is
 * given as many rows as there are, with repetition, but of large tables fewer: that
 * gives the same shares. `part`: of so many forests that together may take as long as
 * one. */
void forest_grow(struct forest *forest, struct rows *rows, size_t part);
void forest_fini(struct forest *forest);

/* ---- scale.c: a parameter's values as places in [0, 1], on the scale that they are
 * drawn on. Whole numbers and steps own half a step on both sides. Choices of numbers
 * in their order are whole numbers, their ranks; other choices stay indexes. */

struct param_scale {
    const struct space *space; /* borrowed */
    size_t param;
    uint32_t choices; /* 0: a number */
    uint64_t levels;  /* values there are; 0: no end */
    /* private: */
    bool log;
    double from, half; /* half of the lower end, and of the range: it may overflow */
    double *rank_of, *by_rank; /* owned; of choices in their order */
};

/* Values that were seen may lie outside the range, if the file was edited: then the
 * scale is wider. `seen` is the least and the greatest, NaN for a choice. */
void scale_init(struct param_scale *scale,
                const struct space *space,
                size_t param,
                const double seen[2]);
void scale_fini(struct param_scale *scale);

/* NaN when the value has none: not active, or not above 0 on a logarithmic scale. */
double scale_place(const struct param_scale *scale, double value);
/* The internal value at a place (of a choice: its index). */
double scale_value(const struct param_scale *scale, double place);

/* ---- table.c: the input of analyses: the trials that count, and their points as a
 * table of factors. */

/* All trials of a sweep, as store/query/columns.c has them. All borrowed. */
struct trials {
    const struct space *space;
    size_t len;
    const uint8_t *states; /* enum trial_state */
    const double *values;  /* NaN: none */
    const double *x;       /* a row of space->len internal values for each; NaN: none */
    bool maximize;
    /* The space was inferred from logged runs, so any parameter may be conditional. */
    bool inferred;
    /* For each trial, or NULL. With it pruned trials count too, and `values` has their
     * forecasts. */
    const struct extrapolation *stopped;
    /* Trials that would count, but were left out of a sample: their values are NaN. */
    size_t unsampled;
};

/* Trials that count: finished or with a forecast. */
struct counted {
    uint32_t *rows; /* ascending; owned */
    size_t len;
    size_t all;       /* len, or more: the rows are some of so many … */
    uint32_t ends[2]; /* … and these the least and the greatest, maybe not among them */
    size_t unfinished; /* not counted: no final value, and no usable forecast */
    size_t diverged;   /* finished with an outlier as their value */
    double fences[2];  /* values beyond them are outliers */
    struct clip clip;  /* none, until it is set with clip_find() */
};
struct counted count_trials(const struct trials *trials);
bool counted_is_outlier(const struct counted *counted, double value);
/* Of more than COUNTED_MAX keeps so many, drawn evenly and the same each time. What an
 * analysis says of a sweep changes little with more trials, but it takes longer. The
 * least and the greatest have no better chance: among few they would count for too
 * much. */
#define COUNTED_MAX 2000
void counted_thin(struct counted *counted, const struct trials *trials);
void counted_fini(struct counted *counted);

/* Counted trials that have a value for each of some parameters. */
struct trials_table {
    struct rows rows;           /* not sorted */
    double mean, scale;         /* value = mean + scale * y; scale 0: all are equal */
    size_t *params;             /* of the space, one for each factor */
    struct param_scale *scales; /* likewise */
    uint32_t *trials;           /* the row of each trial in `struct trials` */
    /* The first so many factors have a value in each row. The others are NaN where
     * their parameter is inactive, which a forest cannot use. */
    size_t complete;
    double *coverage; /* of each factor: the part of the space where it is active */
    bool maximize;
    const struct extrapolation *stopped; /* as of `struct trials` */
    double *revisions; /* of each row, in units of y; only with `stopped` */
    /* private: */
    struct factor *factors;
    float *x;
    double *y;
};

/* `params` are those to look at; trials without one of them are left out, and so are
 * parameters that have the same value in all others. */
void trials_table_init(struct trials_table *table,
                       const struct trials *trials,
                       const struct counted *counted,
                       const size_t *params,
                       size_t params_len);
/* Adds the conditional parameters that only some of the table's trials have. */
void trials_table_add_conditional(struct trials_table *table,
                                  const struct trials *trials);
void trials_table_fini(struct trials_table *table);

/* The factor of a parameter, or -1. */
int32_t trials_table_find(const struct trials_table *table, size_t param);

/* ---- grid_shares.c: splits the variance of a complete grid's results by parameter.
 *
 * The split is exact, but describes only those results. A small grid without repeats
 * cannot distinguish interactions from noise, so analysis/importance.c may claim no
 * effect even where the results differ widely. */

/* Writes the share of each parameter's main effect. Returns false unless the counted
 * trials are finished, have different results, and have each combination of at least
 * two parameters' values exactly once. */
bool grid_shares(const struct trials *trials,
                 const struct counted *counted,
                 double *shares_out) MUST_USE;

/* ---- shares.c: each factor's and pair's share of a forest's variance over the space.
 *
 * Trees are summed before the variance is taken, so the noise of single trees averages
 * out, and the second forest's correction counts towards the effect that it corrects.
 */

/* `low` and `high`: the share if the effect were as strong as single trees say, without
 * the most extreme tenth of them, or a credible interval (anova.c). */
struct share {
    double mean, low, high;
    double least; /* at most `low`: a bound that is safe enough for announcing it */
};

/* Of each factor alone. Gives the variance of the forest; if that is 0, nothing is set.
 */
double shares_of_factors(const struct forest *forest, struct share *shares_out);

/* What the two factors of each pair do only together. 0 for choices of so many items
 * that trials hardly tell of any two of them. */
void shares_of_pairs(const struct forest *forest,
                     double variance,
                     size_t (*pairs)[2],
                     size_t pairs_len,
                     double *shares_out);

/* ---- importance.c: parameter importance: shares of the objective's variance over the
 * whole space (functional ANOVA), or the faster PED-ANOVA.
 *
 * A conditional parameter is evaluated among the trials that have it: a learning rate
 * may be all that matters for the neural networks of a sweep. */

/* Fewer tell nothing. */
#define IMPORTANCE_TRIALS_MIN 5

enum effect_verdict {
    VERDICT_SEEN,    /* it has a share */
    VERDICT_UNCLEAR, /* an effect is neither seen nor ruled out */
    VERDICT_UNSEEN,  /* no effect seen: at most a small one is possible */
    VERDICT_FIXED,   /* all trials have the same value */
    VERDICT_FEW, /* too few trials have it, or too few to tell an effect from chance */
    VERDICT_EQUAL, /* all trials have the same result */
    VERDICT_NR
};
const char *verdict_name(enum effect_verdict verdict);
struct anova;
enum effect_verdict verdict_of_anova(const struct anova *anova);

struct weight {
    size_t param;
    enum effect_verdict verdict;
    struct share share;   /* VERDICT_SEEN; `low` and `high` not with `fast` */
    struct share overall; /* the same of the whole space, also if `some` */
    size_t trials;        /* that were looked at */
    bool some;            /* only some trials have it */
    bool important;       /* its interval rules out that it has next to no effect */
    size_t headline;      /* its place in "what matters most", from 1; 0: none */
};

struct weight_of_pair {
    size_t params[2];
    double share; /* what they do only together */
};

#define PAIRS_MAX 10

struct importance {
    struct counted counted;
    struct weight *weights; /* one for each parameter, largest first; owned */
    size_t len;
    /* Of the parameters that all trials have; largest first. */
    struct weight_of_pair pairs[PAIRS_MAX];
    size_t pairs_len;
    double rest; /* what neither these parameters nor the pairs account for */
    /* private: */
    double spread; /* standard deviation of the trials' values */
};

/* `fast`: PED-ANOVA, without pairs and rest. */
void importance_find(struct importance *importance,
                     const struct trials *trials,
                     bool fast);
void importance_fini(struct importance *importance);

/* Whether only some of the counted trials have the parameter, by a condition or because
 * it came late. */
bool importance_some(const struct trials *trials,
                     const struct counted *counted,
                     size_t param);

/* Parameters to look at together: those that all counted trials have which have each
 * one `of` these; with none, those that nearly all have. params_out has room for all of
 * the space; gives how many. */
size_t importance_beside(const struct trials *trials,
                         const struct counted *counted,
                         const size_t *of,
                         size_t of_len,
                         size_t *params_out);

/* ---- logged_column.c: the values that runs have logged under one name. MLflow stores
 * parameters as strings, so each is parsed: `1e-3` and `0.001` are one number, and
 * `True` and `true` one boolean. */

/* The typed value of a logged string, which it borrows. Numbers that are not finite,
 * have leading zeros or do not fit a double stay strings. */
struct value logged_value(const char *text);
/* The same for a value with that name. Versions stay strings, since 3.10 is not 3.1. */
struct value logged_value_of(const char *name, const char *text);

/* Whether the name is one of the words, or ends in one after a separator. */
bool logged_name_ends_in(const char *name, const char *const *words, size_t len);

struct logged_cell {
    uint32_t row;
    uint32_t label; /* index + 1 in `labels`; 0: a number, or no value */
    double number;  /* NaN: none */
};

/* Zeroed is empty. */
struct logged_column {
    char *name; /* owned */
    VEC(struct logged_cell) cells;
    VEC(char *) labels; /* the distinct values that are not numbers, as value_print */
    struct map_str by_label;
};

/* Appends a cell; VALUE_NONE gives one without a value. */
void logged_column_add(struct logged_column *column, size_t row, struct value value);
void logged_column_fini(struct logged_column *column);

/* ---- infer_space.c: infers a search space from the parameters that runs have logged:
 * the type, range and scale of each, and which of them are no hyperparameters. */

/* Of more varying parameters, those that the most runs have are used. */
#define INFERRED_PARAMS_MAX 100

enum inferred {
    INFERRED_PARAM,
    INFERRED_NUMBERS_ONLY, /* a number; runs with another value count as lacking it */
    /* The others are left out of the space. */
    INFERRED_CONSTANT,
    INFERRED_IDENTIFIER, /* a path, an id, or too many choices */
    INFERRED_INDEX,      /* it counts the runs */
    INFERRED_EXCESS,     /* beyond INFERRED_PARAMS_MAX */
    INFERRED_NR
};

struct inferred_space {
    struct space *space; /* owned; parameters in the order of the columns */
    /* Owned; space->len internal values for each row, NaN where a run lacks one. */
    double *x;
    enum inferred *verdicts; /* owned; one for each column */
};

/* Each column has cells only for runs with a value, in ascending order of their rows,
 * which are less than `rows`. Rows are in the order in which the runs were created. */
struct inferred_space
infer_space(const struct logged_column *columns, size_t len, size_t rows);
void inferred_space_fini(struct inferred_space *inferred);

/* Whether a parameter of this name distinguishes repetitions of one configuration, as
 * `fold` and `seed` do. */
bool param_names_repetition(const char *name);
/* Whether it is the index of a fold. */
bool param_names_fold(const char *name);

/* ---- influence.c: partial dependence of the objective on one or two parameters, for a
 * curve or a heat map. */

#define INFLUENCE_CELLS_MAX 50

/* A parameter's range in cells: each value, choice, or an equal part of its scale. */
struct influence_axis {
    size_t param;
    size_t cells;
    double values[INFLUENCE_CELLS_MAX];    /* internal, of the middle */
    double edges[INFLUENCE_CELLS_MAX + 1]; /* places; not of choices */
};

struct influence {
    enum effect_verdict verdict; /* there are means only if a model was fitted */
    struct influence_axis axes[2];
    size_t axes_len;
    size_t cells;  /* of all axes: the last one's lie beside each other */
    double *means; /* of the objective; owned */
    uint32_t
        *trials; /* that lie in a cell: where none does, the mean is a guess; owned */
    uint32_t *rows; /* the trials that were looked at, as of struct trials; owned */
    size_t rows_len;
};

/* `params`: one, or two different ones. */
void influence_find(struct influence *effect,
                    const struct trials *trials,
                    const size_t *params,
                    size_t params_len);
void influence_fini(struct influence *effect);

/* ---- related.c: which points of a related task (other data, another model) a new
 * sweep tries first. Their values only rank them: samplers never see these. */

#define RELATED_POINTS_MAX 4u

/* `x` has `len` points in the layout of the new sweep's space, with NaN where a
 * parameter is inactive or the related task did not have it. `losses` has one value for
 * each, less is better; a point with NaN or +infinity (pruned, or missing a constraint)
 * is never chosen. Writes the indexes of good points that differ from each other, the
 * best first, and returns their number. */
size_t related_choose(const struct space *space,
                      const double *x,
                      const double *losses,
                      size_t len,
                      size_t chosen_out[RELATED_POINTS_MAX]);

#endif
