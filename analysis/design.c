/* SPDX-License-Identifier: Apache-2.0 */
/* design.c – samples trials for the regression, and models the noise of its rows. */
#include "analysis/internal.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"

#define REVISION_MAX 30 /* standard deviations; beyond it a curve began diverged */

static double remaining_of(const struct trials_table *table, size_t i)
{
    return table->stopped != NULL ? table->stopped[table->trials[i]].remaining : 0;
}

size_t design_count_stopped(const struct trials_table *table)
{
    size_t count = 0;
    for (size_t i = 0; i < table->rows.len; i++) {
        count += remaining_of(table, i) > 0 ? 1 : 0;
    }
    return count;
}

/* Early trials are spread over the space and later ones are not, so a sample has the
 * first ones, and then any one from each of equal parts. */
static size_t sampled_trial(size_t k, size_t all, struct rng *rng)
{
    const size_t first = DESIGN_TRIALS_MAX / 4;
    if (all <= DESIGN_TRIALS_MAX || k < first) {
        return k;
    }
    size_t begin = (k - first) * (all - first) / (DESIGN_TRIALS_MAX - first);
    size_t end = (k + 1 - first) * (all - first) / (DESIGN_TRIALS_MAX - first);
    return first + begin + (size_t)rng_below(rng, end - begin);
}

static void add_row(struct design *design, size_t trial, double y, double remaining)
{
    design->trial[design->rows] = trial;
    design->remaining[design->rows] = remaining;
    design->y[design->rows++] = y;
}

/* Adds the last values of the sampled trials that have a second row, or of the others.
 */
static void add_values(struct design *design, bool paired)
{
    const struct trials_table *table = design->table;
    struct rng rng = rng_stream(0, table->rows.len, str_from("sample"), RNG_ORDER);
    for (size_t k = 0; k < design->values; k++) {
        size_t i = sampled_trial(k, table->rows.len, &rng);
        if (paired == (design->stopped && fabs(table->revisions[i]) <= REVISION_MAX)) {
            add_row(design, i, table->rows.y[i], remaining_of(table, i));
        }
    }
}

/* A few outliers must not hide that the model explains all other trials. */
static void measure_scatter(struct design *design)
{
    size_t len = design->values;
    AUTO_FREE double *sorted = mem_alloc_array(len, sizeof *sorted);
    memcpy(sorted, design->y, len * sizeof *sorted);
    sort_doubles(sorted, len);
    double range = sorted[len - 1 - len / 10] - sorted[len / 10];
    design->clip = range > 0 ? range * range : HUGE_VAL;
    for (size_t i = 0; i < len; i++) {
        double error = sorted[i] - sorted[len / 2];
        design->scatter += fmin(error * error, design->clip);
    }
}

void design_init(struct design *design, const struct trials_table *table)
{
    size_t len = MIN_OF(table->rows.len, DESIGN_TRIALS_MAX);
    *design = (struct design){ .table = table,
                               .values = len,
                               .stopped = design_count_stopped(table) > 0 };
    design->trial = mem_alloc_array(2 * len, sizeof *design->trial);
    design->y = mem_alloc_array(2 * len, sizeof *design->y);
    design->remaining = mem_alloc_array(2 * len, sizeof *design->remaining);
    add_values(design, true);
    design->paired = design->rows;
    add_values(design, false);
    for (size_t k = 0; k < design->paired; k++) {
        size_t i = design->trial[k];
        add_row(design, i, table->rows.y[i] - table->revisions[i], 1);
    }
    measure_scatter(design);
}

void design_fini(struct design *design)
{
    mem_free(design->trial);
    mem_free(design->y);
    mem_free(design->remaining);
}

bool design_finished_differ(const struct design *design, size_t f)
{
    const float *x = design->table->rows.factors[f].x;
    AUTO_FREE double *places = mem_alloc_array(design->values, sizeof *places);
    size_t len = 0;
    for (size_t i = 0; i < design->values; i++) {
        places[len] = (double)x[design->trial[i]];
        len += design->remaining[i] == 0 && !isnan(places[len]) ? 1 : 0;
    }
    sort_doubles(places, len);
    return len > 2 && places[0] < places[len - 2] && places[1] < places[len - 1];
}

static double best_fit(const struct design *design, const double *fit)
{
    double best = fit[0];
    for (size_t i = 0; i < design->values; i++) {
        best = (design->table->maximize ? fmax : fmin)(best, fit[i]);
    }
    return best;
}

/* A sampler that concentrates leaves many trials that a smooth model fits closely, and
 * a few bad ones that it fits roughly. With one noise level for all, the misfit of
 * these would be taken for effects of whatever parameters they differ in. */
void design_set_residuals(const struct design *design,
                          const double *fit,
                          struct residuals *residuals)
{
    double best = best_fit(design, fit);
    for (size_t i = 0; i < design->rows; i++) {
        double *amounts = residuals->amounts[i];
        double progress = design->stopped ? fmax(1 - design->remaining[i], 0) : 0;
        amounts[NOISE_VALUE] = i < design->paired ? 0 : 1;
        amounts[NOISE_MISFIT] = (fit[i] - best) * (fit[i] - best);
        amounts[NOISE_LATER] = i < design->paired ? 1 : 0;
        amounts[NOISE_PROGRESS] = progress;
        amounts[NOISE_FINAL] = progress == 1 ? 1 : 0;
        residuals->errors[i] = design->y[i] - fit[i];
    }
}

double design_explained(const struct design *design, const double *errors)
{
    double squares = 0;
    for (size_t i = 0; i < design->values; i++) {
        squares += fmin(errors[i] * errors[i], design->clip);
    }
    return design->scatter > 0 ? 1 - squares / design->scatter : 0;
}
