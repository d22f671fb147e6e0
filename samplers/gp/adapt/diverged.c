/* SPDX-License-Identifier: Apache-2.0 */
/* diverged.c – separates the results of trainings that diverged from the others. Such
 * results lie beyond a wide gap, or all at the same worst level, such as chance.
 * bench/tuning/README.md compares these rules with others. */
#include "samplers/gp/adapt/adapt.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"
#include "samplers/samplers.h"

enum {
    RESULTS_MIN = 6,
    GROUP_MIN = 3,    /* results below a limit, and on a plateau */
    FIRST_RESULTS = 8 /* they cover the space, while later ones crowd near the best */
};

/* A gap is this many times as wide as the range of the results below it. */
#define GAP_RANGES 10.0
/* A plateau takes one of these shares of the range of all results, and has this many
 * times as many as an even spread. */
#define PLATEAU_NARROW  0.03
#define PLATEAU_WIDE    0.1
#define PLATEAU_DENSITY 3.0
/* The flat rim of a smooth well is no plateau, because it shows the way. There, the
 * upper quartile of the other results is beyond this share of the range, or
 * gp_held_out_error is small. */
#define QUARTILE_SHARE 0.7
#define SMOOTH_ERROR   0.15

/* `least` is the lowest loss from which a gap may start. */
static double find_gap(const double *sorted, size_t len, double least)
{
    for (size_t i = GROUP_MIN - 1; i + 1 < len; i++) {
        double width = GAP_RANGES * (sorted[i] - sorted[0]);
        if (sorted[i] >= least && width > 0 && sorted[i + 1] - sorted[i] > width) {
            return sorted[i] + fmin((sorted[i + 1] - sorted[i]) / 2, width);
        }
    }
    return HUGE_VAL;
}

static double find_plateau(const double *sorted, size_t len, double share)
{
    double range = sorted[len - 1] - sorted[0];
    double edge = sorted[len - 1] - share * range;
    size_t below = len;
    while (below > 0 && sorted[below - 1] >= edge) {
        below--;
    }
    bool is_dense = (double)(len - below) >= PLATEAU_DENSITY * share * (double)len;
    bool is_apart = sorted[below * 3 / 4] - sorted[0] <= QUARTILE_SHARE * range;
    return is_dense && is_apart && len - below >= GROUP_MIN && below >= GROUP_MIN
               ? edge
               : HUGE_VAL;
}

static double
find_limit(const struct space *space, const struct history *history, size_t rows)
{
    AUTO_FREE double *losses = mem_alloc_array(rows + 1, sizeof *losses);
    size_t len = 0;
    for (size_t row = 0; row < rows; row++) {
        losses[len] = history->loss[row];
        len += history->state[row] == TRIAL_FINISHED && isfinite(losses[len])
               && history_is_newest(history, row, rows);
    }
    /* A poor trial may be on the Pareto front, or the only feasible one. */
    if (len < RESULTS_MIN || history->width != history->dims) {
        return HUGE_VAL;
    }
    sort_doubles(losses, MIN_OF(len, FIRST_RESULTS));
    double second_of_first = losses[1];
    sort_doubles(losses, len);
    double limit = find_gap(losses, len, second_of_first);
    if (limit < HUGE_VAL) {
        return limit;
    }
    limit = fmin(find_plateau(losses, len, PLATEAU_NARROW),
                 find_plateau(losses, len, PLATEAU_WIDE));
    const struct suggest_request known = { space, .history = history,
                                           .history_len = rows };
    return limit < HUGE_VAL && gp_held_out_error(&known) > SMOOTH_ERROR ? limit
                                                                        : HUGE_VAL;
}

static bool have_same_params(const struct history *history, size_t a, size_t b)
{
    bool is_same = true;
    for (size_t i = 0; i < history->dims && is_same; i++) {
        is_same = isnan(history->x[i][a]) == isnan(history->x[i][b]);
    }
    return is_same;
}

/* A model with parameters of its own may be poor only until they are tuned. */
static bool excludes_a_family(const struct history *history, size_t rows, double limit)
{
    for (size_t row = 0; row < rows; row++) {
        bool is_alone = history->state[row] == TRIAL_FINISHED
                        && history->loss[row] > limit && isfinite(history->loss[row]);
        for (size_t other = 0; other < rows && is_alone; other++) {
            is_alone = history->state[other] != TRIAL_FINISHED
                       || !(history->loss[other] <= limit)
                       || !have_same_params(history, row, other);
        }
        if (is_alone) {
            return true;
        }
    }
    return false;
}

double
diverged_limit(const struct space *space, const struct history *history, size_t rows)
{
    double limit = find_limit(space, history, rows);
    return excludes_a_family(history, rows, limit) ? HUGE_VAL : limit;
}

void diverged_copy(const struct history *from,
                   size_t rows,
                   double limit,
                   struct history *to)
{
    AUTO_FREE double *x = mem_alloc_array(from->width, sizeof *x);
    for (size_t i = to->len; i < rows; i++) {
        struct history_row row = history_row_at(from, i, x);
        if (row.state == TRIAL_FINISHED && row.loss > limit) {
            row = (struct history_row){ row.trial, TRIAL_FAILED, .loss = (double)NAN };
        }
        history_add(to, row, x);
    }
}
