/* SPDX-License-Identifier: Apache-2.0 */
/* influence.c – divides ranges into cells and averages a model in each. */
#include "analysis/importance.h"

#include <math.h>

#include "analysis/internal.h"
#include "base/minmax.h"

/* A forest with a lower out-of-bag score has only fitted noise. */
#define OOB_SCORE_MIN 0.1

/* The choices that most trials have, in the order of the file. */
static void cells_of_choices(struct influence_axis *axis,
                             const struct trials_table *table,
                             size_t f)
{
    uint32_t choices = table->scales[f].choices;
    AUTO_FREE uint32_t *counts = mem_alloc_array(choices, sizeof *counts);
    AUTO_FREE bool *shown = mem_alloc_array(choices, sizeof *shown);
    for (size_t i = 0; i < table->rows.len; i++) {
        counts[(size_t)table->rows.factors[f].x[i]]++;
    }
    size_t wanted = MIN_OF(choices, INFLUENCE_CELLS_MAX);
    for (size_t n = 0; n < wanted; n++) {
        uint32_t best = choices;
        for (uint32_t c = 0; c < choices; c++) {
            if (!shown[c] && (best == choices || counts[c] > counts[best])) {
                best = c;
            }
        }
        shown[best] = true;
    }
    for (uint32_t c = 0; c < choices; c++) {
        if (shown[c]) {
            axis->values[axis->cells++] = c;
        }
    }
}

/* The boundary between two values of an integer or stepped number that is nearest to a
 * place. */
static double nearest_boundary(const struct param_scale *scale, double place)
{
    double step = scale->space->params[scale->param].step;
    double half = step > 0 ? step / 2 : 0.5;
    double value = scale_value(scale, place);
    double below = scale_place(scale, value - half);
    double above = scale_place(scale, value + half);
    return place - below < above - place ? below : above;
}

/* Equal parts of the scale that cut no value in two. On a logarithmic scale a small
 * integer covers several parts, which become one cell. */
static void cells_between_values(struct influence_axis *axis,
                                 const struct param_scale *scale)
{
    for (size_t i = 1; i <= INFLUENCE_CELLS_MAX; i++) {
        double edge = nearest_boundary(scale, (double)i / INFLUENCE_CELLS_MAX);
        double middle = (axis->edges[axis->cells] + edge) / 2;
        if (edge > axis->edges[axis->cells] + 1e-9) {
            axis->values[axis->cells++] = scale_value(scale, middle);
            axis->edges[axis->cells] = edge;
        }
    }
    axis->edges[axis->cells] = 1;
}

static void
axis_init(struct influence_axis *axis, const struct trials_table *table, size_t f)
{
    const struct param_scale *scale = &table->scales[f];
    *axis = (struct influence_axis){ .param = table->params[f] };
    if (scale->choices > 0) {
        cells_of_choices(axis, table, f);
        return;
    }
    bool each = scale->levels > 0 && scale->levels <= INFLUENCE_CELLS_MAX;
    if (!each && scale->levels > 0 && scale->rank_of == NULL) {
        cells_between_values(axis, scale);
        return;
    }
    axis->cells = each ? (size_t)scale->levels : INFLUENCE_CELLS_MAX;
    for (size_t i = 1; i <= axis->cells; i++) {
        axis->edges[i] = (double)i / (double)axis->cells;
        if (each && scale->rank_of == NULL && i < axis->cells) {
            double below = space_grid_at(scale->space, scale->param, i - 1);
            double above = space_grid_at(scale->space, scale->param, i);
            axis->edges[i] = scale_place(scale, (below + above) / 2);
        }
        double middle = (axis->edges[i - 1] + axis->edges[i]) / 2;
        axis->values[i - 1] = scale_value(scale, middle);
    }
}

/* ---- the forest of the last table ---- */

struct influence_model {
    struct forest forest;
    struct strbuf table; /* the bytes that it was grown from */
};

void influence_model_destroy(struct influence_model *model)
{
    if (model != NULL) {
        forest_fini(&model->forest);
        strbuf_fini(&model->table);
        mem_free(model);
    }
}

static const struct forest *forest_of(struct influence_model **model, struct rows *rows)
{
    AUTO_STRBUF struct strbuf table = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&table, "%zu %d", rows->len, rows->coarse);
    strbuf_add(&table, (const char *)rows->y, rows->len * sizeof *rows->y);
    for (size_t f = 0; f < rows->factors_len; f++) {
        strbuf_addf(&table, "%u:", rows->factors[f].choices);
        strbuf_add(&table, (const char *)rows->factors[f].x, rows->len * sizeof(float));
    }
    if (*model == NULL || !str_eq(strbuf_str(&(*model)->table), strbuf_str(&table))) {
        influence_model_destroy(*model);
        *model = mem_alloc(sizeof **model);
        (*model)->table = table;
        table = STRBUF_INIT(0);
        forest_grow(&(*model)->forest, rows, 1);
    }
    (*model)->forest.rows = rows;
    return &(*model)->forest;
}

/* ---- means ---- */

/* Each sets the means in the units of the table, and returns whether its model sees
 * more than chance. */
static enum effect_verdict forest_means(struct influence *effect,
                                        const struct forest *forest,
                                        const size_t *factors)
{
    partial_dependence(forest, factors, effect);
    return forest->oob_score > OOB_SCORE_MIN ? VERDICT_SEEN : VERDICT_UNSEEN;
}

static enum effect_verdict anova_means(struct influence *effect,
                                       const struct trials_table *table,
                                       const size_t *factors)
{
    struct anova anova;
    ASSERT(effect->axes_len <= 2);
    anova_fit(&anova, table, effect->axes_len == 2 ? factors : NULL, 1);
    for (size_t i = 0; i < effect->cells; i++) {
        double places[2];
        size_t rest = i;
        for (size_t a = effect->axes_len; a-- > 0;) {
            const struct influence_axis *axis = &effect->axes[a];
            places[a] = scale_place(&table->scales[factors[a]],
                                    axis->values[rest % axis->cells]);
            rest /= axis->cells;
        }
        effect->means[i] = anova_mean_at(&anova, factors, places, effect->axes_len);
    }
    anova_fini(&anova);
    return verdict_of_anova(&anova);
}

static void find_means(struct influence *effect,
                       const struct trials *trials,
                       struct trials_table *table,
                       const size_t *factors,
                       struct influence_model **model)
{
    if (anova_suits(table)) {
        trials_table_add_conditional(table, trials);
        effect->verdict = anova_means(effect, table, factors);
    } else {
        effect->verdict = forest_means(effect, forest_of(model, &table->rows), factors);
    }
    for (size_t i = 0; i < effect->cells; i++) {
        effect->means[i] = table->mean + table->scale * effect->means[i];
    }
}

/* The cell that contains a place; `cells` for a choice that is not shown. */
static size_t cell_of(const struct influence_axis *axis, double place, bool choice)
{
    size_t cell = 0;
    while (cell < axis->cells
           && (choice ? axis->values[cell] != place
                      : cell + 1 < axis->cells && place > axis->edges[cell + 1])) {
        cell++;
    }
    return cell;
}

static void count_cells(struct influence *effect,
                        const struct trials *trials,
                        const struct trials_table *table,
                        const size_t *factors,
                        double *sums)
{
    ASSERT(effect->axes_len <= 2);
    for (size_t i = 0; i < table->rows.len; i++) {
        size_t at = 0;
        bool shown = true;
        for (size_t a = 0; a < effect->axes_len; a++) {
            const struct factor *factor = &table->rows.factors[factors[a]];
            size_t cell =
                cell_of(&effect->axes[a], (double)factor->x[i], factor->choices > 0);
            shown = shown && cell < effect->axes[a].cells;
            at = at * effect->axes[a].cells + cell;
        }
        if (shown) {
            effect->trials[at]++;
            sums[at] += trials->values[table->trials[i]];
        }
    }
}

/* Replaces the model's means, if every cell has one of its own. */
static void observe_means(struct influence *effect, const double *sums)
{
    for (size_t i = 0; i < effect->cells; i++) {
        if (effect->trials[i] == 0 || !isfinite(sums[i])) {
            return;
        }
    }
    for (size_t i = 0; i < effect->cells; i++) {
        effect->means[i] = sums[i] / effect->trials[i];
    }
    effect->observed = true;
}

static enum effect_verdict find_factors(const struct trials_table *table,
                                        const size_t *params,
                                        size_t params_len,
                                        size_t *factors_out)
{
    enum effect_verdict verdict = table->rows.len < IMPORTANCE_TRIALS_MIN ? VERDICT_FEW
                                  : table->scale == 0 ? VERDICT_EQUAL
                                                      : VERDICT_SEEN;
    for (size_t i = 0; i < params_len; i++) {
        int32_t f = trials_table_find(table, params[i]);
        if (f < 0 && verdict == VERDICT_SEEN) {
            verdict = VERDICT_FIXED;
        }
        factors_out[i] = f < 0 ? 0 : (size_t)f;
    }
    return verdict;
}

/* Lists the table's trials in order. A sample also gets the trials with the minimum and
 * maximum value, if they have the parameters. */
static void take_trials(struct influence *effect,
                        const struct trials *trials,
                        const struct counted *counted,
                        const struct trials_table *table,
                        const size_t *params)
{
    size_t len = table->rows.len;
    uint32_t *rows = mem_alloc_array(len + 2, sizeof *rows);
    memcpy(rows, table->trials, len * sizeof *rows);
    for (size_t e = 0; e < 2 && counted->len < counted->all; e++) {
        uint32_t row = counted->ends[e];
        const double *x = trials->x + row * trials->space->len;
        size_t at = len;
        while (at > 0 && rows[at - 1] > row) {
            at--;
        }
        bool known = !isnan(x[params[0]]) && !isnan(x[params[effect->axes_len - 1]]);
        if (known && (at == 0 || rows[at - 1] != row)) {
            memmove(rows + at + 1, rows + at, (len - at) * sizeof *rows);
            rows[at] = row;
            len++;
        }
    }
    effect->rows = rows;
    effect->rows_len = len;
}

void influence_find(struct influence *effect,
                    const struct trials *trials,
                    const size_t *params,
                    size_t params_len,
                    struct influence_model **model)
{
    ASSERT(params_len == 1 || params_len == 2);
    struct counted counted = count_trials(trials);
    counted_thin(&counted, trials);
    counted.clip = clip_find(trials, &counted);
    AUTO_FREE size_t *beside = mem_alloc_array(trials->space->len, sizeof *beside);
    size_t some[2];
    size_t some_len = 0;
    size_t factors[2] = { 0, 0 };
    for (size_t i = 0; i < params_len; i++) {
        if (importance_some(trials, &counted, params[i])) {
            some[some_len++] = params[i];
        }
    }
    struct trials_table table;
    size_t beside_len = importance_beside(trials, &counted, some, some_len, beside);
    trials_table_init(&table, trials, &counted, beside, beside_len);
    *effect = (struct influence){ .axes_len = params_len };
    effect->verdict = find_factors(&table, params, params_len, factors);
    take_trials(effect, trials, &counted, &table, params);
    if (effect->verdict == VERDICT_SEEN) {
        effect->cells = 1;
        for (size_t a = 0; a < params_len; a++) {
            axis_init(&effect->axes[a], &table, factors[a]);
            effect->cells *= effect->axes[a].cells;
        }
        effect->means = mem_alloc_array(effect->cells, sizeof *effect->means);
        effect->trials = mem_alloc_array(effect->cells, sizeof *effect->trials);
        AUTO_FREE double *sums = mem_alloc_array(effect->cells, sizeof *sums);
        count_cells(effect, trials, &table, factors, sums);
        struct influence_model *own = NULL;
        find_means(effect, trials, &table, factors, model != NULL ? model : &own);
        influence_model_destroy(own);
        /* Elsewhere the cells differ in the other parameters too. */
        if (grid_is_complete(trials, &counted)) {
            observe_means(effect, sums);
        }
    }
    trials_table_fini(&table);
    counted_fini(&counted);
}

void influence_fini(struct influence *effect)
{
    mem_free(effect->means);
    mem_free(effect->trials);
    mem_free(effect->rows);
    *effect = (struct influence){ .cells = 0 };
}
