/* SPDX-License-Identifier: Apache-2.0 */
/* forecast.c – estimates the gain from 50 more trials by a table of recorded searches.
 *
 * Three statistics of the best results predict it: their spread, the age of the best
 * one, and how many of them are recent. For searches that match in the last two, the
 * table has the probability of an improvement and its 90th percentile, in units of the
 * distance from the best result to the next five. */
#include "analysis/forecast.h"

#include <math.h>

#include "base/json.h"
#include "base/minmax.h"
#include "core/spec/logscale.h"

#define NEXT 5u /* results that the best one is compared with */
/* Chances of a better result when the best one is in a corner of the space or perfect,
 * and when the next five equal it. */
#define CHANCE_CORNERED 0.02
#define CHANCE_PLATEAU  0.1

struct experience {
    double chance;
    double reach;
};

/* Of the best tenth of all results, this share came in the newer half of the trials. */
static const double recent_from[] = { 0.0, 0.55, 0.85 };

static const struct {
    uint32_t since; /* exclusive limit on the trials since the best one */
    struct experience of[ARRAY_LEN(recent_from)];
} experiences[] = {
    { 10, { { 0.59, 2.0 }, { 0.75, 4.5 }, { 0.92, 8.0 } } },
    { 25, { { 0.60, 2.5 }, { 0.65, 3.5 }, { 0.80, 7.5 } } },
    { 50, { { 0.43, 1.7 }, { 0.50, 2.5 }, { 0.64, 4.5 } } },
    { 100, { { 0.29, 1.0 }, { 0.33, 1.3 }, { 0.42, 2.0 } } },
    { UINT32_MAX, { { 0.13, 0.3 }, { 0.17, 0.4 }, { 0.18, 0.9 } } },
};

void forecast_add(struct forecast_basis *basis, double loss)
{
    uint32_t at = basis->done++;
    basis->above_0 = basis->above_0 || loss > 0.0;
    bool full = basis->len == FORECAST_KEPT;
    if (isnan(loss) || (full && !(loss < basis->best[FORECAST_KEPT - 1].loss))) {
        return;
    }
    size_t place = full ? FORECAST_KEPT - 1 : basis->len++;
    for (; place > 0 && loss < basis->best[place - 1].loss; place--) {
        basis->best[place] = basis->best[place - 1];
    }
    basis->best[place].loss = loss;
    basis->best[place].at = at;
}

/* The table's column, chosen by the share of the best results that are recent. */
static size_t recency(const struct forecast_basis *basis)
{
    size_t len = basis->done / 10;
    len = MAX_OF(NEXT + 1, len);
    len = MIN_OF(basis->len, len);
    size_t recent = 0;
    for (size_t i = 0; i < len; i++) {
        recent += basis->best[i].at >= basis->done / 2 ? 1 : 0;
    }
    size_t column = 0;
    while (column + 1 < ARRAY_LEN(recent_from)
           && (double)recent >= recent_from[column + 1] * (double)len) {
        column++;
    }
    return column;
}

/* A lower bound for the loss: 0 for an error that was never negative, and -1 for a
 * maximized fraction such as accuracy, whose loss is its negative. */
static double least_possible(const struct forecast_basis *basis)
{
    double best = basis->best[0].loss;
    return best >= 0.0 ? 0.0 : best >= -1.0 && !basis->above_0 ? -1.0 : -HUGE_VAL;
}

bool forecast_make(const struct forecast_basis *basis, struct forecast *forecast_out)
{
    if (basis->done < FORECAST_FROM || basis->len <= NEXT) {
        return false;
    }
    double best = basis->best[0].loss;
    double apart = 0;
    for (size_t i = 1; i <= NEXT; i++) {
        apart += (basis->best[i].loss - best) / NEXT;
    }
    if (!isfinite(apart)) {
        return false;
    }
    uint32_t since = basis->done - 1 - basis->best[0].at;
    size_t row = 0;
    while (since >= experiences[row].since && row + 1 < ARRAY_LEN(experiences)) {
        row++;
    }
    const struct experience *like = &experiences[row].of[recency(basis)];
    *forecast_out = (struct forecast){
        .chance = best == least_possible(basis) ? CHANCE_CORNERED
                  : apart == 0                  ? CHANCE_PLATEAU
                                                : like->chance,
        .reach = fmax(least_possible(basis), best - like->reach * apart),
    };
    return true;
}

void forecast_correct(struct forecast *forecast,
                      const struct forecast_basis *basis,
                      bool cornered,
                      double noise)
{
    double best = basis->best[0].loss;
    double beyond = 1 - FORECAST_PERCENT / 100.0;
    if (cornered) {
        forecast->chance = fmin(forecast->chance, CHANCE_CORNERED);
        forecast->reach = fmax(forecast->reach, best - 2 * noise);
    } else if (noise > 0 && forecast->chance > beyond && forecast->reach < best) {
        /* Gains are taken to be exponential, with the tail that `reach` states. */
        double rate =
            logscale_log(forecast->chance / beyond) / (best - forecast->reach);
        forecast->chance *= logscale_exp(-rate * noise);
        forecast->reach = fmax(least_possible(basis), forecast->reach - noise / 2);
    }
}

json_t *forecast_to_json(const struct forecast *forecast, bool maximize)
{
    json_t *object = json_object();
    json_put_i64(object, "trials", FORECAST_TRIALS);
    json_put_f64(object, "chance", nearbyint(100 * forecast->chance) / 100);
    json_put_f64(object, "reach", maximize ? -forecast->reach : forecast->reach);
    json_put_i64(object, "percent", FORECAST_PERCENT);
    return object;
}

json_t *forecast_json(const struct forecast_basis *basis, bool maximize)
{
    struct forecast forecast;
    return forecast_make(basis, &forecast) ? forecast_to_json(&forecast, maximize)
                                           : NULL;
}
