/* SPDX-License-Identifier: Apache-2.0 */
/* explore.c – detects repeats and convergence, and finds unexplored points. */
#include "samplers/auto/internal.h"

#include <math.h>

#include "samplers/ensemble/ensemble.h"
#include "samplers/fresh.h"
#include "samplers/gp/gp.h"

enum {
    CANDIDATES = 24,
    FIRST_RESULTS = 8, /* whose spread is the scale of results */
    TIES = 4           /* results as good as the best one, including it */
};

/* Shares of a parameter's range, and of the scale of results. */
#define SAME_VALUE  1e-6
#define SAME_RESULT 1e-6

static bool same_value(const struct param *param, double a, double b)
{
    double size = param->log ? fabs(a) : param->high / 2 - param->low / 2;
    bool continuous = param->kind == PARAM_FLOAT && param->step == 0;
    return isnan(a) ? isnan(b) : fabs(a - b) <= (continuous ? SAME_VALUE * size : 0);
}

bool explore_is_repeat(const struct suggest_request *request, const double *x)
{
    const struct space *space = request->space;
    for (size_t i = 0; i < request->history_len + request->open_len; i++) {
        size_t p = 0;
        for (; p < space->len; p++) {
            double other =
                i < request->history_len
                    ? request->history->x[p][i]
                    : request->open[(i - request->history_len) * space->len + p];
            if (!same_value(&space->params[p], x[p], other)) {
                break;
            }
        }
        if (p == space->len) {
            return true;
        }
    }
    return false;
}

static bool has_result(const struct suggest_request *request, size_t row)
{
    const struct history *history = request->history;
    return history->state[row] == TRIAL_FINISHED
           && history->step[row] != HISTORY_FORECAST && isfinite(history->loss[row])
           && history_is_newest(history, row, request->history_len);
}

bool explore_has_converged(const struct suggest_request *request)
{
    const double *loss = request->history->loss;
    double first[FIRST_RESULTS];
    size_t len = 0;
    double best = HUGE_VAL;
    for (size_t row = 0; row < request->history_len; row++) {
        if (!has_result(request, row)) {
            continue;
        }
        best = fmin(best, loss[row]);
        if (len < FIRST_RESULTS) {
            size_t at = len++;
            for (; at > 0 && loss[row] < first[at - 1]; at--) {
                first[at] = first[at - 1];
            }
            first[at] = loss[row];
        }
    }
    double limit = len > 0 ? best + SAME_RESULT * (first[len / 2] - best) : best;
    size_t ties = 0;
    for (size_t row = 0; row < request->history_len; row++) {
        ties += has_result(request, row) && loss[row] <= limit ? 1 : 0;
    }
    return ties >= TIES;
}

/* Squared, to the nearest observation. Another choice counts as a whole range. */
static double distance(const struct observations *data, const double *coordinates)
{
    double least = (double)data->dims;
    for (size_t i = 0; i < data->len; i++) {
        double sum = 0;
        for (size_t d = 0; d < data->dims; d++) {
            double apart = coordinates[d] - data->x.at[d * data->x.stride + i];
            sum += fmin(1, apart * apart);
        }
        least = fmin(least, sum);
    }
    return least;
}

static void take_farthest(const struct suggest_request *request,
                          struct gp_candidates *candidates,
                          double *x_out)
{
    struct layout layout;
    struct observations data;
    struct success_model success;
    layout_init(&layout, request->space);
    observations_init(&data, request, &layout, request->history_len, true);
    double *AUTO_FREE coordinates = mem_alloc_array(layout.dims, sizeof *coordinates);
    const struct scorer scorer = scorer_of(request, &layout, &success);
    gp_candidates_score(candidates, &scorer);
    for (size_t i = 0; i < candidates->len; i++) {
        observations_encode(&layout, gp_candidates_point(candidates, i),
                            (struct matrix){ coordinates, 1 }, 0);
        candidates->score[i] += distance(&data, coordinates);
    }
    size_t best = gp_candidates_best(candidates);
    if (candidates->score[best] > -HUGE_VAL) {
        memcpy(x_out, gp_candidates_point(candidates, best),
               candidates->width * sizeof *x_out);
    }
    observations_fini(&data);
    layout_fini(&layout);
}

enum err_code
explore_point(const struct suggest_request *request, double *x_out, struct err *err)
{
    enum err_code code = fresh_point(request, RNG_STARTUP, x_out, err);
    if (code != ERR_OK) {
        return code;
    }
    struct gp_candidates candidates;
    struct suggest_request other = *request;
    other.ignores_priors = true;
    gp_candidates_init(&candidates, CANDIDATES, request->space->len);
    memcpy(gp_candidates_raw(&candidates, candidates.len++), x_out,
           candidates.width * sizeof *x_out);
    for (; candidates.len < CANDIDATES; candidates.len++) {
        other.seed += 0x9e3779b97f4a7c15U;
        if (fresh_point(&other, RNG_STARTUP,
                        gp_candidates_raw(&candidates, candidates.len), NULL)
            != ERR_OK) {
            break;
        }
    }
    take_farthest(request, &candidates, x_out);
    gp_candidates_fini(&candidates);
    return ERR_OK;
}
