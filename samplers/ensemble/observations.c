/* SPDX-License-Identifier: Apache-2.0 */
/* observations.c – selects trials, and transforms their points and results. */
#include "samplers/ensemble/ensemble.h"

#include <math.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "core/spec/logscale.h"

enum {
    BEST_MAX = 32,   /* a long history is cut to this many best trials … */
    LATEST_MAX = 64, /* … and this many latest ones */
    OPEN_MAX = 64
};

/* Differences are taken as they are up to GAP_FACTOR times the distance from the best
 * result to this quantile, and on a log scale beyond: what matters is the order of the
 * good trials, not how terrible the others are. */
#define GAP_QUANTILE 0.15
#define GAP_FACTOR   2.0
#define GAPS_MAX     1e4 /* results further away are all alike */
/* A trial without a result counts as this quantile of the results. */
#define MISSING_QUANTILE 0.85
#define MISSING_NOISE    0.3
#define DIVERGED_NOISE   2.0 /* its neighbours may be the best trials */
#define FORECAST_NOISE   0.5
/* Points that differ by less than this share of every range are the same. */
#define RESOLUTION 1e-3

/* ---- points ---- */

void observations_encode(const struct layout *layout,
                         const double *x,
                         struct matrix out,
                         size_t column)
{
    for (size_t d = 0; d < layout->dims; d++) {
        double v = x[layout->axis_of[d]];
        double scale = d < layout->numbers ? 1 : OBSERVATIONS_FAR;
        out.at[d * out.stride + column] =
            isnan(v) ? -OBSERVATIONS_FAR : scale * layout_from(layout, d, v);
    }
}

bool observations_same_branch(const struct observations *data,
                              size_t i,
                              struct matrix points,
                              size_t column)
{
    for (size_t d = 0; d < data->dims; d++) {
        if ((points.at[d * points.stride + column] > -OBSERVATIONS_FAR)
            != (data->x.at[d * data->x.stride + i] > -OBSERVATIONS_FAR)) {
            return false;
        }
    }
    return true;
}

bool observations_contain(const struct observations *data,
                          struct matrix points,
                          size_t column)
{
    for (size_t i = 0; i < data->len; i++) {
        size_t d = 0;
        while (d < data->dims
               && fabs(points.at[d * points.stride + column]
                       - data->x.at[d * data->x.stride + i])
                      < RESOLUTION) {
            d++;
        }
        if (d == data->dims) {
            return true;
        }
    }
    return false;
}

/* ---- which trials ---- */

static bool has_result(const struct history *history, size_t row)
{
    return history->state[row] == TRIAL_FINISHED && !isnan(history->loss[row]);
}

static bool has_ended(const struct history *history, size_t row, size_t rows)
{
    bool has_point = false;
    for (size_t p = 0; p < history->dims && !has_point; p++) {
        has_point = !isnan(history->x[p][row]);
    }
    return has_point && history_is_newest(history, row, rows)
           && (has_result(history, row) || history->state[row] == TRIAL_PRUNED
               || history->state[row] == TRIAL_FAILED);
}

static size_t select_rows(const struct history *history, size_t rows, uint32_t *out)
{
    size_t latest = 0;
    size_t row = rows;
    while (row > 0 && latest < LATEST_MAX) {
        out[latest] = (uint32_t)--row;
        latest += has_ended(history, row, rows) ? 1 : 0;
    }
    uint32_t *best = out + latest;
    size_t len = 0;
    while (row-- > 0) {
        double loss = history->loss[row];
        if (!has_result(history, row)
            || (len == BEST_MAX && loss >= history->loss[best[len - 1]])
            || !has_ended(history, row, rows)) {
            continue;
        }
        size_t at = len < BEST_MAX ? len++ : len - 1;
        for (; at > 0 && loss < history->loss[best[at - 1]]; at--) {
            best[at] = best[at - 1];
        }
        best[at] = (uint32_t)row;
    }
    return latest + len;
}

/* ---- targets ---- */

static void standardize(double *y, size_t len)
{
    double mean = 0;
    double variance = 0;
    for (size_t i = 0; i < len; i++) {
        mean += y[i] / (double)len;
    }
    for (size_t i = 0; i < len; i++) {
        variance += (y[i] - mean) * (y[i] - mean) / (double)len;
    }
    for (size_t i = 0; i < len; i++) {
        y[i] = variance > 1e-20 ? (y[i] - mean) / sqrt(variance) : 0;
    }
}

/* 0 if all are equal. A penalty that stands for a failure is no measure of the others.
 */
static double gap_of(const double *sorted, size_t len)
{
    size_t quantile = (size_t)ceil(GAP_QUANTILE * (double)(len - 1));
    double gap = 0;
    for (size_t i = 1; i < len && (i <= quantile || gap <= 0); i++) {
        if (gap > 0 && sorted[i] - sorted[0] > GAPS_MAX * gap) {
            break;
        }
        gap = sorted[i] - sorted[0];
    }
    return gap;
}

static void set_targets(struct observations *data,
                        const struct suggest_request *request)
{
    const struct history *history = request->history;
    double missing_noise = request->has_diverged ? DIVERGED_NOISE : MISSING_NOISE;
    double sorted[BEST_MAX + LATEST_MAX] = {}; /* halved: differences may overflow */
    size_t len = 0;
    for (size_t i = 0; i < data->ended; i++) {
        sorted[len] = history->loss[data->rows[i]] / 2;
        len += has_result(history, data->rows[i]) && isfinite(sorted[len]) ? 1 : 0;
    }
    if (len == 0) {
        return;
    }
    sort_doubles(sorted, len);
    double gap = gap_of(sorted, len);
    for (size_t i = 0; i < data->ended; i++) {
        size_t row = data->rows[i];
        bool known = has_result(history, row);
        double loss =
            known ? fmax(sorted[0], fmin(history->loss[row] / 2, sorted[len - 1]))
                  : sorted[(size_t)(MISSING_QUANTILE * (double)len)];
        double gaps = gap > 0 ? fmin((loss - sorted[0]) / gap, GAPS_MAX)
                      : known ? 0
                              : 1;
        data->y[i] = -logscale_log(1 + gaps / GAP_FACTOR);
        data->noise[i] = !known                                   ? missing_noise
                         : history->step[row] == HISTORY_FORECAST ? FORECAST_NOISE
                                                                  : 0;
    }
    standardize(data->y, data->ended);
}

static void
move_to_level(struct observations *data, const struct layout *layout, double level)
{
    size_t stride = data->x.stride;
    data->moved =
        (struct matrix){ mem_dup(data->x.at, data->dims * stride * sizeof(double)),
                         stride };
    for (size_t d = 0; d < layout->numbers; d++) {
        for (size_t i = 0;
             i < data->len && layout->space->params[layout->axis_of[d]].is_fidelity;
             i++) {
            data->moved.at[d * stride + i] = layout_from(layout, d, level);
        }
    }
}

void observations_init(struct observations *data,
                       const struct suggest_request *request,
                       const struct layout *layout,
                       size_t rows,
                       bool with_open)
{
    const struct history *history = request->history;
    size_t open = !with_open ? 0 : MIN_OF(request->open_len, OPEN_MAX);
    *data = (struct observations){ .dims = layout->dims, .numbers = layout->numbers };
    data->rows = mem_alloc_array(BEST_MAX + LATEST_MAX, sizeof *data->rows);
    data->ended = select_rows(history, rows, data->rows);
    data->len = data->ended + open;
    size_t padded = dense_pad(data->len);
    data->x =
        (struct matrix){ mem_alloc_array(data->dims * padded, sizeof(double)), padded };
    data->y = mem_alloc_array(padded, sizeof *data->y);
    data->noise = mem_alloc_array(padded, sizeof *data->noise);
    double *AUTO_FREE x = mem_alloc_array(history->dims, sizeof *x);
    for (size_t i = 0; i < data->ended; i++) {
        for (size_t p = 0; p < history->dims; p++) {
            x[p] = history->x[p][data->rows[i]];
        }
        observations_encode(layout, x, data->x, i);
    }
    for (size_t i = 0; i < open; i++) {
        size_t at = request->open_len - open + i;
        observations_encode(layout, request->open + at * history->dims, data->x,
                            data->ended + i);
    }
    set_targets(data, request);
    if (request->fidelity > 0) {
        move_to_level(data, layout, request->fidelity);
    }
}

void observations_fini(struct observations *data)
{
    mem_free(data->x.at);
    mem_free(data->moved.at);
    mem_free(data->y);
    mem_free(data->noise);
    mem_free(data->rows);
}
