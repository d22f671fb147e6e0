/* SPDX-License-Identifier: Apache-2.0 */
/* table.c – filters and samples trials, and standardizes their values. */
#include "analysis/analysis.h"

#include <math.h>

#include "base/minmax.h"
#include "core/states.h"

/* A value this many interquartile ranges outside the quartiles indicates diverged
 * training, and would dominate any model of the values. */
#define DIVERGED_RANGES 20
/* Samplers concentrate near the best point, which shrinks the interquartile range. The
 * first trials are spread over the space. */
#define FIRST_TRIALS    20
#define COVERAGE_POINTS ((size_t)500)

static void swap(double *a, double *b)
{
    double other = *a;
    *a = *b;
    *b = other;
}

/* Quickselect: the k-th smallest, from 0. Reorders the numbers. */
static double kth_least(double *numbers, size_t len, size_t k)
{
    size_t low = 0;
    size_t high = len;
    for (;;) {
        double middle = numbers[low + (high - low) / 2];
        size_t less = low;  /* lesser ones end here */
        size_t more = high; /* greater ones begin here */
        for (size_t i = low; i < more;) {
            if (numbers[i] < middle) {
                swap(&numbers[i++], &numbers[less++]);
            } else if (numbers[i] > middle) {
                swap(&numbers[i], &numbers[--more]);
            } else {
                i++;
            }
        }
        if (k >= less && k < more) {
            return middle;
        }
        low = k < less ? low : more;
        high = k < less ? less : high;
    }
}

struct quartiles {
    double low, high;
};

/* Of the first `len` counted trials, at least one. */
static struct quartiles
quartiles_of(const struct counted *counted, size_t len, const double *values)
{
    AUTO_FREE double *numbers = mem_alloc_array(len, sizeof *numbers);
    size_t quarter = (len - 1) / 4;
    for (size_t i = 0; i < len; i++) {
        numbers[i] = values[counted->rows[i]];
    }
    double low = kth_least(numbers, len, quarter);
    return (struct quartiles){ low, kth_least(numbers, len, len - 1 - quarter) };
}

/* From the counted rows, which must have finite values. */
static void set_fences(struct counted *counted, const double *values)
{
    size_t len = counted->len;
    size_t first_len = MIN_OF(len, FIRST_TRIALS);
    struct quartiles first = quartiles_of(counted, first_len, values);
    struct quartiles all = quartiles_of(counted, len, values);
    double range = fmax(first.high - first.low, all.high - all.low);
    double reach = range > 0 ? DIVERGED_RANGES * range : HUGE_VAL;
    counted->fences[0] = all.low - reach;
    counted->fences[1] = all.high + reach;
}

bool counted_is_outlier(const struct counted *counted, double value)
{
    return isinf(value) || value < counted->fences[0] || value > counted->fences[1];
}

static bool has_result(const struct trials *trials, size_t row)
{
    bool forecast = trials->states[row] == TRIAL_PRUNED && trials->stopped != NULL;
    return (trials->states[row] == TRIAL_FINISHED || forecast)
           && !isnan(trials->values[row]);
}

struct counted count_trials(const struct trials *trials)
{
    struct counted counted = {
        .rows = mem_alloc_array(trials->len + 1, sizeof(uint32_t)),
        .clip = { -HUGE_VAL, HUGE_VAL, trials->maximize },
    };
    for (uint32_t i = 0; i < trials->len; i++) {
        if (has_result(trials, i) && isfinite(trials->values[i])) {
            counted.rows[counted.len++] = i;
        }
    }
    bool has_finite = counted.len > 0; /* or there is nothing to clip to */
    if (has_finite) {
        set_fences(&counted, trials->values);
    }
    counted.len = 0;
    for (uint32_t i = 0; i < trials->len; i++) {
        if (!has_result(trials, i)) {
            counted.unfinished++;
            continue;
        }
        counted.diverged += trials->states[i] == TRIAL_FINISHED
                            && counted_is_outlier(&counted, trials->values[i]);
        if (has_finite) {
            counted.rows[counted.len++] = i;
        }
    }
    counted.all = counted.len + trials->unsampled;
    counted.unfinished -= trials->unsampled;
    return counted;
}

void counted_thin(struct counted *counted, const struct trials *trials)
{
    const double *values = trials->values;
    uint32_t *rows = counted->rows;
    size_t all = counted->len;
    uint32_t least = rows[0];
    uint32_t greatest = rows[0];
    for (size_t i = 1; i < all; i++) {
        least = values[rows[i]] < values[least] ? rows[i] : least;
        greatest = values[rows[i]] > values[greatest] ? rows[i] : greatest;
    }
    counted->ends[0] = least;
    counted->ends[1] = greatest;
    if (all <= COUNTED_MAX) {
        return;
    }
    /* Any row of each part, because a grid repeats itself. */
    struct rng rng = rng_stream(0, all, str_from("counted"), RNG_ORDER);
    for (size_t part = 0; part < COUNTED_MAX; part++) {
        size_t begin = part * all / COUNTED_MAX;
        size_t end = (part + 1) * all / COUNTED_MAX;
        rows[part] = rows[begin + rng_below(&rng, end - begin)];
    }
    counted->len = COUNTED_MAX;
}

void counted_fini(struct counted *counted)
{
    mem_free(counted->rows);
    counted->rows = NULL;
}

static void take_rows(struct trials_table *table,
                      const struct trials *trials,
                      const struct counted *counted,
                      const size_t *params,
                      size_t params_len)
{
    table->trials = mem_alloc_array(counted->len + 1, sizeof *table->trials);
    for (size_t i = 0; i < counted->len; i++) {
        const double *x = trials->x + counted->rows[i] * trials->space->len;
        size_t has = 0;
        while (has < params_len && !isnan(x[params[has]])) {
            has++;
        }
        if (has == params_len) {
            table->trials[table->rows.len++] = counted->rows[i];
        }
    }
}

/* Values around 0 with variance 1. */
static void take_values(struct trials_table *table,
                        const struct trials *trials,
                        const struct clip *clip)
{
    size_t len = table->rows.len;
    double squares = 0;
    double most = 0;
    table->y = mem_alloc_array(len + 1, sizeof *table->y);
    table->rows.y = table->y;
    for (size_t i = 0; i < len; i++) {
        double value = clip_value(clip, trials->values[table->trials[i]]);
        table->y[i] = value;
        table->mean += value / (double)len;
        most = MAX_OF(fabs(value), most);
    }
    /* Scale first, because the squares of huge deviations may overflow. */
    double unit = most > 0 ? most : 1;
    for (size_t i = 0; i < len; i++) {
        table->y[i] = (table->y[i] - table->mean) / unit;
        squares += table->y[i] * table->y[i] / (double)len;
    }
    double spread = squares > 1e-28 ? sqrt(squares) : 0; /* below it is rounding */
    for (size_t i = 0; i < len; i++) {
        table->y[i] = spread > 0 ? table->y[i] / spread : 0;
    }
    table->scale = spread * unit;
}

/* An outlier's first forecast is clipped like its value. */
static void take_revisions(struct trials_table *table,
                           const struct trials *trials,
                           const struct counted *counted)
{
    table->revisions = mem_alloc_array(table->rows.len + 1, sizeof *table->revisions);
    for (size_t i = 0;
         i < table->rows.len && trials->stopped != NULL && table->scale > 0; i++) {
        double value = trials->values[table->trials[i]];
        double revision = trials->stopped[table->trials[i]].revision;
        if (counted_is_outlier(counted, value)) {
            revision = clip_value(&counted->clip, value)
                       - clip_value(&counted->clip, value - revision);
        }
        table->revisions[i] = revision / table->scale;
    }
}

/* Adds the parameter if it varies. */
static void
take_factor(struct trials_table *table, const struct trials *trials, size_t param)
{
    size_t len = table->rows.len;
    size_t width = trials->space->len;
    size_t f = table->rows.factors_len;
    bool choice = trials->space->params[param].kind == PARAM_CHOICE;
    double seen[2] = { (double)NAN, (double)NAN };
    for (size_t i = 0; i < len; i++) {
        double value = trials->x[table->trials[i] * width + param];
        seen[0] = fmin(seen[0], value);
        seen[1] = fmax(seen[1], value);
    }
    if (!(seen[0] < seen[1])) {
        return;
    }
    if (choice) {
        seen[0] = seen[1] = (double)NAN;
    }
    struct param_scale *scale = &table->scales[f];
    float *x = table->x + f * len;
    scale_init(scale, trials->space, param, seen);
    for (size_t i = 0; i < len; i++) {
        double value = trials->x[table->trials[i] * width + param];
        double place = scale_place(scale, value);
        /* A value from before the scale became logarithmic may not be positive. */
        x[i] = isnan(place) && !isnan(value) ? 0 : (float)place;
    }
    table->factors[f] = (struct factor){ .x = x, .choices = scale->choices };
    table->params[f] = param;
    table->coverage[f] = 1;
    table->rows.factors_len++;
}

void trials_table_init(struct trials_table *table,
                       const struct trials *trials,
                       const struct counted *counted,
                       const size_t *params,
                       size_t params_len)
{
    size_t most = trials->space->len;
    *table = (struct trials_table){ .maximize = trials->maximize,
                                    .stopped = trials->stopped };
    take_rows(table, trials, counted, params, params_len);
    take_values(table, trials, &counted->clip);
    take_revisions(table, trials, counted);
    table->params = mem_alloc_array(most + 1, sizeof *table->params);
    table->coverage = mem_alloc_array(most + 1, sizeof *table->coverage);
    table->scales = mem_alloc_array(most + 1, sizeof *table->scales);
    table->factors = mem_alloc_array(most + 1, sizeof *table->factors);
    table->x = mem_alloc_array(most * table->rows.len + 1, sizeof *table->x);
    table->rows.factors = table->factors;
    table->rows.coarse = counted->all > counted->len;
    for (size_t i = 0; i < params_len; i++) {
        take_factor(table, trials, params[i]);
    }
    table->complete = table->rows.factors_len;
}

/* Sets the coverage of conditional factors, from random points of the space at which
 * all complete factors are active. */
static void estimate_coverage(struct trials_table *table, const struct space *space)
{
    AUTO_FREE double *points =
        mem_alloc_array(COVERAGE_POINTS * space->len, sizeof *points);
    struct rng rng = rng_stream(0, 0, str_from("coverage"), RNG_ORDER);
    for (size_t p = 0; p < space->len; p++) {
        struct param_scale scale;
        scale_init(&scale, space, p, (const double[]){ (double)NAN, (double)NAN });
        for (size_t i = 0; i < COVERAGE_POINTS; i++) {
            double place = scale.choices > 0 ? (double)rng_below(&rng, scale.choices)
                                             : rng_uniform(&rng);
            points[i * space->len + p] =
                space_snap(space, p, scale_value(&scale, place));
        }
        scale_fini(&scale);
    }
    double inside = 1; /* counts one point with all factors, so that no coverage is 0 */
    for (size_t i = 0; i < COVERAGE_POINTS; i++) {
        double *x = points + i * space->len;
        size_t f = 0;
        space_prune(space, x);
        while (f < table->complete && !isnan(x[table->params[f]])) {
            f++;
        }
        inside += f == table->complete ? 1 : 0;
        for (size_t g = f; f == table->complete && g < table->rows.factors_len; g++) {
            table->coverage[g] += isnan(x[table->params[g]]) ? 0 : 1;
        }
    }
    for (size_t f = table->complete; f < table->rows.factors_len; f++) {
        table->coverage[f] /= inside;
    }
}

/* The conditions of an open space are in the program, so the coverage is that of the
 * trials. Rare parameters are left out, because there may be hundreds of them. */
static void add_requested(struct trials_table *table, const struct trials *trials)
{
    for (size_t p = 0; p < trials->space->len; p++) {
        size_t count = 0;
        for (size_t i = 0; i < table->rows.len; i++) {
            double value = trials->x[table->trials[i] * trials->space->len + p];
            count += isnan(value) ? 0u : 1u;
        }
        size_t f = table->rows.factors_len;
        if (10 * count >= table->rows.len && trials_table_find(table, p) < 0) {
            take_factor(table, trials, p);
        }
        if (table->rows.factors_len > f) {
            table->coverage[f] = (double)count / (double)table->rows.len;
        }
    }
}

void trials_table_add_conditional(struct trials_table *table,
                                  const struct trials *trials)
{
    if (trials->space->open) {
        add_requested(table, trials);
        return;
    }
    for (size_t p = 0; p < trials->space->len; p++) {
        if (trials->space->params[p].when != NULL && trials_table_find(table, p) < 0) {
            take_factor(table, trials, p);
        }
    }
    if (table->rows.factors_len > table->complete) {
        estimate_coverage(table, trials->space);
    }
}

void trials_table_fini(struct trials_table *table)
{
    for (size_t f = 0; f < table->rows.factors_len; f++) {
        scale_fini(&table->scales[f]);
    }
    rows_fini(&table->rows);
    mem_free(table->params);
    mem_free(table->coverage);
    mem_free(table->scales);
    mem_free(table->factors);
    mem_free(table->trials);
    mem_free(table->x);
    mem_free(table->y);
    mem_free(table->revisions);
}

int32_t trials_table_find(const struct trials_table *table, size_t param)
{
    for (size_t f = 0; f < table->rows.factors_len; f++) {
        if (table->params[f] == param) {
            return (int32_t)f;
        }
    }
    return -1;
}
