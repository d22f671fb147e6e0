/* SPDX-License-Identifier: Apache-2.0 */
/* importance.c – groups parameters by the trials that have them, fits a model to each
 * group, and decides which parameters are reported as important. */
#include "analysis/importance.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>

#include "analysis/internal.h"

/* Pure noise came up to 0.14 with 30 trials and below 0 with 60; a parameter with half
 * of the variance to about 0.35 with 30. */
#define OOB_SCORE_MIN 0.1
/* Interactions are computed only among this many of the strongest parameters. */
#define PAIRED_MAX 5
/* The groups of conditional parameters share the time budget of this many models. */
#define GROUPS_WHOLE 2
/* A parameter is important if its interval is above this share, and if it was judged on
 * at least this many trials. */
#define IMPORTANT_SHARE  0.01
#define IMPORTANT_TRIALS 12
/* Parameters in a headline, and the share that their intervals lie above. */
#define HEADLINE_SHARE 0.03
#define HEADLINE_MAX   3

const char *verdict_name(enum effect_verdict verdict)
{
    static const char *const names[] = { [VERDICT_SEEN] = "seen",
                                         [VERDICT_UNCLEAR] = "effect unclear",
                                         [VERDICT_UNSEEN] = "no effect seen",
                                         [VERDICT_FIXED] = "one value only",
                                         [VERDICT_FEW] = "too few trials",
                                         [VERDICT_EQUAL] = "all results are equal" };
    return names[verdict];
}

enum effect_verdict verdict_of_anova(const struct anova *anova)
{
    return anova->seen           ? VERDICT_SEEN
           : anova->may_be_large ? VERDICT_FEW
           : anova->is_small     ? VERDICT_UNSEEN
                                 : VERDICT_UNCLEAR;
}

/* Whether a counted trial has the parameter. */
static bool has(const struct trials *trials, size_t row, size_t param)
{
    return !isnan(trials->x[row * trials->space->len + param]);
}

/* An edit may have taken a value out of the space, or added a parameter late; the
 * trials without one are left out as long as most have it. */
bool importance_some(const struct trials *trials,
                     const struct counted *counted,
                     size_t param)
{
    size_t count = 0;
    for (size_t i = 0; i < counted->len; i++) {
        count += has(trials, counted->rows[i], param) ? 1 : 0;
    }
    if (trials->inferred) { /* a few runs may have failed to log it */
        return 10 * count < 9 * counted->len;
    }
    return count < counted->len
           && (trials->space->open || trials->space->params[param].when != NULL
               || 2 * count <= counted->len);
}

static bool
has_all(const struct trials *trials, size_t row, const size_t *of, size_t len)
{
    size_t i = 0;
    while (i < len && has(trials, row, of[i])) {
        i++;
    }
    return i == len;
}

size_t importance_beside(const struct trials *trials,
                         const struct counted *counted,
                         const size_t *of,
                         size_t of_len,
                         size_t *params_out)
{
    size_t len = 0;
    for (size_t p = 0; p < trials->space->len; p++) {
        bool all = of_len > 0 || !importance_some(trials, counted, p);
        for (size_t i = 0; i < counted->len && all && of_len > 0; i++) {
            size_t row = counted->rows[i];
            all = has(trials, row, p) || !has_all(trials, row, of, of_len);
        }
        if (all) {
            params_out[len++] = p;
        }
    }
    return len;
}

/* The reason why the table cannot be analysed, or VERDICT_SEEN. */
static enum effect_verdict verdict_of(const struct trials_table *table)
{
    return table->rows.len < IMPORTANCE_TRIALS_MIN ? VERDICT_FEW
           : table->scale == 0                     ? VERDICT_EQUAL
           : table->rows.factors_len == 0          ? VERDICT_FIXED
                                                   : VERDICT_SEEN;
}

static int compare_weights(const void *a, const void *b)
{
    const struct weight *p = a;
    const struct weight *q = b;
    if (p->verdict != q->verdict) {
        return p->verdict < q->verdict ? -1 : 1;
    }
    if (p->share.mean != q->share.mean) {
        return p->share.mean > q->share.mean ? -1 : 1;
    }
    return p->param < q->param ? -1 : p->param > q->param;
}

static int compare_pairs(const void *a, const void *b)
{
    double p = ((const struct weight_of_pair *)a)->share;
    double q = ((const struct weight_of_pair *)b)->share;
    return p > q ? -1 : p < q;
}

/* Writes the factors with the largest shares, largest first; returns their number. */
static size_t strongest(const struct share *shares, size_t len, size_t *out)
{
    size_t found = 0;
    for (size_t f = 0; f < len; f++) {
        size_t at = found;
        while (at > 0 && shares[f].mean > shares[out[at - 1]].mean) {
            at--;
        }
        if (at < PAIRED_MAX) {
            found += found < PAIRED_MAX ? 1 : 0;
            memmove(out + at + 1, out + at, (found - at - 1) * sizeof *out);
            out[at] = f;
        }
    }
    return found;
}

static void find_pairs(struct importance *importance,
                       const struct forest *forest,
                       const struct trials_table *table,
                       const struct share *shares,
                       double variance)
{
    size_t best[PAIRED_MAX];
    size_t pairs[PAIRS_MAX][2];
    double found[PAIRS_MAX];
    size_t best_len = strongest(shares, table->rows.factors_len, best);
    size_t len = 0;
    for (size_t i = 0; i < best_len; i++) {
        for (size_t j = i + 1; j < best_len; j++) {
            pairs[len][0] = best[i];
            pairs[len++][1] = best[j];
        }
    }
    shares_of_pairs(forest, variance, pairs, len, found);
    for (size_t i = 0; i < len; i++) {
        importance->pairs[i] = (struct weight_of_pair){
            { table->params[pairs[i][0]], table->params[pairs[i][1]] }, found[i]
        };
        importance->rest -= found[i];
    }
    importance->pairs_len = len;
    qsort(importance->pairs, len, sizeof *importance->pairs, compare_pairs);
}

/* Copies the shares of a table's factors to the parameters in `group`. With `whole`,
 * they also become the overall shares. */
static void put_shares(struct importance *importance,
                       const struct trials_table *table,
                       const struct share *shares,
                       const bool *group,
                       bool whole)
{
    for (size_t p = 0; p < importance->len; p++) {
        struct weight *weight = &importance->weights[p];
        int32_t f = trials_table_find(table, p);
        if (group[p]) {
            weight->trials = table->rows.len;
            weight->verdict = f < 0 ? VERDICT_FIXED : VERDICT_SEEN;
            weight->share = f < 0 ? (struct share){} : shares[f];
        }
        if (whole && f >= 0) {
            weight->overall = shares[f];
        }
    }
}

static void put_verdict(struct importance *importance,
                        enum effect_verdict verdict,
                        size_t trials,
                        const bool *group)
{
    for (size_t p = 0; p < importance->len; p++) {
        struct weight *weight = &importance->weights[p];
        if (group[p] && weight->verdict != VERDICT_FIXED) {
            *weight = (struct weight){
                .param = p, .verdict = verdict, .trials = trials, .some = weight->some
            };
        }
    }
}

/* One model of a table, for the parameters in `group`. */
struct fitting {
    struct trials_table table;
    const bool *group;
    bool whole; /* the group is that of the parameters that all trials have */
    size_t part;
};

static void
set_rest(struct importance *importance, const struct share *shares, size_t len)
{
    importance->rest = 1;
    for (size_t f = 0; f < len; f++) {
        importance->rest -= shares[f].mean;
    }
}

static enum effect_verdict fit_forest(struct importance *importance,
                                      struct fitting *fitting)
{
    struct trials_table *table = &fitting->table;
    size_t factors = table->rows.factors_len;
    struct forest forest;
    AUTO_FREE struct share *shares = mem_alloc_array(factors, sizeof *shares);
    forest_grow(&forest, &table->rows, fitting->part);
    double variance = shares_of_factors(&forest, shares);
    bool seen = variance > 0 && forest.oob_score > OOB_SCORE_MIN;
    put_shares(importance, table, shares, fitting->group, fitting->whole);
    if (seen && fitting->whole) {
        set_rest(importance, shares, factors);
        find_pairs(importance, &forest, table, shares, variance);
    }
    forest_fini(&forest);
    return seen ? VERDICT_SEEN : VERDICT_UNSEEN;
}

static enum effect_verdict fit_anova(struct importance *importance,
                                     struct fitting *fitting)
{
    static_assert(ANOVA_PAIRS_MAX <= PAIRS_MAX, "all pairs fit");
    const struct trials_table *table = &fitting->table;
    struct anova anova;
    anova_fit(&anova, table, NULL, fitting->part);
    enum effect_verdict verdict = verdict_of_anova(&anova);
    put_shares(importance, table, anova.shares, fitting->group, fitting->whole);
    if (anova.seen && fitting->whole) {
        set_rest(importance, anova.shares, anova.len);
        for (size_t i = 0; i < anova.pairs_len; i++) {
            const struct anova_pair *pair = &anova.pairs[i];
            importance->pairs[importance->pairs_len++] =
                (struct weight_of_pair){ { table->params[pair->factors[0]],
                                           table->params[pair->factors[1]] },
                                         pair->share };
            importance->rest -= pair->share;
        }
        qsort(importance->pairs, anova.pairs_len, sizeof *importance->pairs,
              compare_pairs);
    }
    anova_fini(&anova);
    return verdict;
}

/* Where the model of all trials did not include a group's parameters, their overall
 * shares follow from how much of the trials' variance lies within the group. */
static void estimate_overall(struct importance *importance,
                             const struct fitting *fitting)
{
    const struct trials_table *table = &fitting->table;
    double ratio = importance->spread > 0 ? table->scale / importance->spread : 1;
    double part = fmin(
        ratio * ratio * (double)table->rows.len / (double)importance->counted.len, 1);
    for (size_t p = 0; p < importance->len; p++) {
        struct weight *weight = &importance->weights[p];
        const struct share *share = &weight->share;
        if (fitting->group[p] && weight->overall.high == 0) {
            weight->overall = (struct share){ part * share->mean, part * share->low,
                                              part * share->high, part * share->least };
        }
    }
}

/* A model of the trials that have all `params`; judges those in `group`. */
static void fit_group(struct importance *importance,
                      const struct trials *trials,
                      const size_t *params,
                      size_t params_len,
                      const bool *group,
                      size_t part)
{
    struct fitting fitting = {
        .group = group,
        .whole = !importance->weights[params[0]].some && group[params[0]],
        .part = part,
    };
    struct trials_table *table = &fitting.table;
    trials_table_init(table, trials, &importance->counted, params, params_len);
    enum effect_verdict verdict = verdict_of(table);
    if (verdict == VERDICT_SEEN && anova_suits(table)) {
        trials_table_add_conditional(table, trials);
        verdict = fit_anova(importance, &fitting);
    } else if (verdict == VERDICT_SEEN) {
        verdict = fit_forest(importance, &fitting);
    }
    if (verdict != VERDICT_SEEN) {
        put_verdict(importance, verdict, table->rows.len, group);
    } else if (fitting.whole) {
        importance->spread = table->scale;
    } else {
        estimate_overall(importance, &fitting);
    }
    trials_table_fini(table);
}

/* Whether the same counted trials have both parameters. */
static bool same_trials(const struct trials *trials,
                        const struct counted *counted,
                        size_t p,
                        size_t q)
{
    size_t i = 0;
    while (i < counted->len
           && has(trials, counted->rows[i], p) == has(trials, counted->rows[i], q)) {
        i++;
    }
    return i == counted->len;
}

/* Groups the parameters that occur in the same trials; a group's id is its first
 * parameter. Those in nearly all trials get SIZE_MAX. Returns the number of groups. */
static size_t find_groups(const struct importance *importance,
                          const struct trials *trials,
                          size_t *group_of)
{
    size_t groups = 0;
    for (size_t p = 0; p < importance->len; p++) {
        group_of[p] = SIZE_MAX;
        if (!importance->weights[p].some) {
            continue;
        }
        size_t q = 0;
        while (
            q < p
            && (group_of[q] != q || !same_trials(trials, &importance->counted, p, q))) {
            q++;
        }
        group_of[p] = q;
        groups += q == p ? 1 : 0;
    }
    return groups;
}

static void fit_models(struct importance *importance, const struct trials *trials)
{
    size_t len = importance->len;
    AUTO_FREE size_t *params = mem_alloc_array(len + 1, sizeof *params);
    AUTO_FREE size_t *group_of = mem_alloc_array(len + 1, sizeof *group_of);
    AUTO_FREE bool *group = mem_alloc_array(len + 1, sizeof *group);
    size_t groups = find_groups(importance, trials, group_of);
    size_t part = groups > GROUPS_WHOLE ? groups / GROUPS_WHOLE : 1;
    size_t all = importance_beside(trials, &importance->counted, NULL, 0, params);
    for (size_t p = 0; p < len; p++) {
        group[p] = group_of[p] == SIZE_MAX;
    }
    if (all > 0) {
        fit_group(importance, trials, params, all, group, 1);
    }
    for (size_t first = 0; first < len; first++) {
        if (group_of[first] != first) {
            continue;
        }
        for (size_t p = 0; p < len; p++) {
            group[p] = group_of[p] == first;
        }
        all = importance_beside(trials, &importance->counted, &first, 1, params);
        fit_group(importance, trials, params, all, group, part);
    }
}

/* PED-ANOVA of one parameter among the trials that have it. */
static void
judge_fast(struct importance *importance, const struct trials *trials, size_t p)
{
    const struct param *param = &trials->space->params[p];
    struct ped_grid grid = ped_grid_of(param);
    struct trials_table table;
    struct weight *weight = &importance->weights[p];
    trials_table_init(&table, trials, &importance->counted, &p, 1);
    size_t len = table.rows.len;
    weight->trials = len;
    weight->verdict = verdict_of(&table);
    if (weight->verdict == VERDICT_SEEN) {
        AUTO_FREE uint32_t *cells = mem_alloc_array(len, sizeof *cells);
        AUTO_FREE bool *top = mem_alloc_array(len, sizeof *top);
        for (size_t i = 0; i < len; i++) {
            cells[i] = ped_cell(param, grid,
                                trials->x[table.trials[i] * trials->space->len + p]);
        }
        ped_top(table.rows.y, len, trials->maximize, top);
        struct ped ped = ped_of(grid, cells, top, len, param->name);
        weight->verdict = ped.beaten >= PED_BEATEN ? VERDICT_SEEN : VERDICT_UNCLEAR;
        weight->share.mean = ped.beaten >= PED_BEATEN ? ped.importance : 0;
    }
    trials_table_fini(&table);
}

/* PED-ANOVA scores have no natural total, so they are normalized to sum to 1. */
static void find_fast(struct importance *importance, const struct trials *trials)
{
    double sum = 0;
    for (size_t p = 0; p < importance->len; p++) {
        judge_fast(importance, trials, p);
        sum += importance->weights[p].share.mean;
    }
    for (size_t p = 0; p < importance->len && sum > 0; p++) {
        importance->weights[p].share.mean /= sum;
    }
}

/* The important parameter with the largest overall share that has no place yet. */
static struct weight *next_in_headline(const struct importance *importance,
                                       const struct space *space)
{
    struct weight *next = NULL;
    for (size_t i = 0; i < importance->len; i++) {
        struct weight *weight = &importance->weights[i];
        if (weight->important && weight->headline == 0
            && !space->params[weight->param].is_fidelity
            && weight->overall.low >= HEADLINE_SHARE
            && (next == NULL || weight->overall.mean > next->overall.mean)) {
            next = weight;
        }
    }
    return next;
}

/* The only place that decides what may be announced. There is a headline if the
 * interval of its first parameter lies above those of all that it leaves out. A
 * fidelity is no choice to make, so it does not count. */
static void find_headline(struct importance *importance, const struct space *space)
{
    struct weight *weights = importance->weights;
    double lead = 0;
    bool supported = true;
    for (size_t i = 0; i < importance->len; i++) {
        weights[i].important = weights[i].share.least >= IMPORTANT_SHARE
                               && weights[i].trials >= IMPORTANT_TRIALS;
    }
    for (size_t place = 1; place <= HEADLINE_MAX; place++) {
        struct weight *next = next_in_headline(importance, space);
        if (next != NULL) {
            next->headline = place;
            lead = place == 1 ? next->overall.low : lead;
        }
    }
    for (size_t i = 0; i < importance->len; i++) {
        supported = supported
                    && (weights[i].headline > 0 || weights[i].overall.high < lead
                        || space->params[weights[i].param].is_fidelity);
    }
    for (size_t i = 0; i < importance->len && !supported; i++) {
        weights[i].headline = 0;
    }
}

void importance_find(struct importance *importance,
                     const struct trials *trials,
                     bool fast)
{
    size_t len = trials->space->len;
    *importance = (struct importance){ .counted = count_trials(trials), .len = len };
    counted_thin(&importance->counted, trials);
    importance->counted.clip = clip_find(trials, &importance->counted);
    importance->weights = mem_alloc_array(len + 1, sizeof *importance->weights);
    for (size_t p = 0; p < len; p++) {
        importance->weights[p] = (struct weight){
            .param = p,
            .verdict = VERDICT_FEW,
            .some = importance_some(trials, &importance->counted, p),
        };
    }
    if (fast) {
        find_fast(importance, trials);
    } else {
        fit_models(importance, trials);
    }
    qsort(importance->weights, len, sizeof *importance->weights, compare_weights);
    find_headline(importance, trials->space);
}

void importance_fini(struct importance *importance)
{
    counted_fini(&importance->counted);
    mem_free(importance->weights);
    importance->weights = NULL;
}
