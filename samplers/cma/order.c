/* SPDX-License-Identifier: Apache-2.0 */
/* order.c – sorts trials by outcome, constraint violation and loss or Pareto rank. */
#include "samplers/cma/internal.h"

#include <math.h>
#include <stdlib.h>

#include "base/base.h"
#include "base/minmax.h"
#include "core/pareto.h"

enum class {
    CLASS_FINISHED,
    CLASS_PRUNED,
    CLASS_MISSED, /* a constraint */
    CLASS_FAILED,
    CLASS_NR
};

struct place {
    enum class class;
    double first, second; /* less is better */
    uint32_t row;
};

bool order_counts(const struct history *history, size_t row)
{
    uint8_t state = history->state[row];
    return (state == TRIAL_FINISHED && !isnan(history->loss[row]))
           || state == TRIAL_PRUNED || state == TRIAL_FAILED;
}

/* By how much all constraints are missed together; one that is not known is missed
 * by far. */
static double missed(const struct history *history, size_t row)
{
    double sum = 0;
    for (size_t k = 0; k < history->more.constraints; k++) {
        double by = history_missed(history, k, row);
        by = isnan(by) ? HUGE_VAL : by;
        sum += MAX_OF(by, 0);
    }
    return sum;
}

bool order_keeps(const struct history *history, size_t row)
{
    return missed(history, row) == 0;
}

static double known(double loss)
{
    return isnan(loss) ? HUGE_VAL : loss;
}

static struct place place_of(const struct history *history, uint32_t row)
{
    struct place place = { .class = CLASS_FAILED, .row = row };
    double loss = known(history->loss[row]);
    if (history->state[row] == TRIAL_FAILED) {
        return place;
    }
    if (history->state[row] == TRIAL_PRUNED) {
        bool reported = !isnan(history->loss[row]) || history->step[row] != 0;
        place.class = CLASS_PRUNED;
        place.first = reported ? -(double)history->step[row] : 1;
        place.second = loss;
        return place;
    }
    place.first = missed(history, row);
    place.class = place.first > 0 ? CLASS_MISSED : CLASS_FINISHED;
    place.second = loss;
    return place;
}

static int compare(const void *a, const void *b)
{
    const struct place *x = a;
    const struct place *y = b;
    if (x->class != y->class) {
        return x->class < y->class ? -1 : 1;
    }
    if (x->first != y->first) {
        return x->first < y->first ? -1 : 1;
    }
    if (x->second != y->second) {
        return x->second < y->second ? -1 : 1;
    }
    return x->row < y->row ? -1 : 1;
}

/* Finished trials with several objectives stand by fronts instead of the first loss. */
static void
rank_by_pareto(const struct history *history, struct place *places, size_t len)
{
    size_t dims = 1 + history->more.objectives;
    double *AUTO_FREE values = mem_alloc_array(len * dims, sizeof *values);
    size_t *AUTO_FREE from = mem_alloc_array(len, sizeof *from);
    struct results results = { .rows = values, .dims = dims };
    for (size_t i = 0; i < len; i++) {
        if (places[i].class == CLASS_FINISHED) {
            double *row = values + results.len * dims;
            row[0] = places[i].second;
            for (size_t k = 1; k < dims; k++) {
                row[k] = known(history_objective(history, k - 1, places[i].row));
            }
            from[results.len++] = i;
        }
    }
    uint32_t *AUTO_FREE rank = mem_alloc_array(len, sizeof *rank);
    double *AUTO_FREE crowding = mem_alloc_array(len, sizeof *crowding);
    pareto_ranks(results, rank);
    pareto_crowding(results, rank, crowding);
    for (size_t i = 0; i < results.len; i++) {
        places[from[i]].first = rank[i];
        places[from[i]].second = -crowding[i];
    }
}

void order_rows(const struct history *history, uint32_t *rows, size_t len)
{
    struct place *AUTO_FREE places = mem_alloc_array(len, sizeof *places);
    for (size_t i = 0; i < len; i++) {
        places[i] = place_of(history, rows[i]);
    }
    if (history->more.objectives > 0) {
        rank_by_pareto(history, places, len);
    }
    qsort(places, len, sizeof *places, compare);
    for (size_t i = 0; i < len; i++) {
        rows[i] = places[i].row;
    }
}
