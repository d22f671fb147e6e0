/* SPDX-License-Identifier: Apache-2.0 */
/* training_set.c – selects the trials for training and turns their results into
 * targets. */
#include "samplers/gp/gp.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"
#include "core/pareto.h"
#include "samplers/archive.h"
#include "samplers/gp/internal.h"

/* ---- which trials ---- */

int64_t training_last_step(const struct history *history, size_t rows)
{
    int64_t last = 0;
    for (size_t row = 0; row < rows; row++) {
        bool longer =
            history->state[row] == TRIAL_FINISHED && history->step[row] > last;
        last = longer ? history->step[row] : last;
    }
    return last;
}

enum row_outcome
row_outcome(const struct history *history, size_t row, size_t rows, int64_t last_step)
{
    bool finished = history->state[row] == TRIAL_FINISHED;
    bool stopped = history->state[row] == TRIAL_PRUNED;
    if (!(finished || stopped) || !history_is_newest(history, row, rows)
        || !row_has_point(history, row)) {
        return ROW_NONE;
    }
    bool whole = finished || (last_step > 0 && history->step[row] >= last_step);
    if (!whole) {
        return ROW_STOPPED;
    }
    return isnan(history->loss[row]) ? ROW_NONE : ROW_RESULT;
}

/* Rows among which to choose. */
struct among {
    const struct history *history;
    size_t rows;
    int64_t last_step;
};

static bool counts(const struct among *among, size_t row)
{
    return row_outcome(among->history, row, among->rows, among->last_step)
           == ROW_RESULT;
}

/* The best of the first `end` rows by one objective. */
static size_t choose_best(const struct among *among, size_t end, uint32_t *best)
{
    const struct history *history = among->history;
    size_t best_len = 0;
    for (size_t i = 0; i < end; i++) {
        if (!counts(among, i)
            || (best_len == TRAINING_BEST
                && history->loss[i] >= history->loss[best[best_len - 1]])) {
            continue;
        }
        size_t at = best_len < TRAINING_BEST ? best_len++ : best_len - 1;
        while (at > 0 && history->loss[i] < history->loss[best[at - 1]]) {
            best[at] = best[at - 1];
            at--;
        }
        best[at] = (uint32_t)i;
    }
    return best_len;
}

/* The same for several objectives: by Pareto rank, the latest first within a rank. */
static size_t choose_pareto(const struct among *among, size_t end, uint32_t *best)
{
    const struct history *history = among->history;
    size_t len = 0;
    size_t best_len = 0;
    size_t dims = 1 + history->more.objectives;
    const uint32_t *archive = archive_rows(history, among->rows, &len);
    while (len > 0 && archive[len - 1] >= end) {
        len--;
    }
    double *AUTO_FREE losses = mem_alloc_array(len, dims * sizeof *losses);
    double *AUTO_FREE missed = mem_alloc_array(len, sizeof *missed);
    uint32_t *AUTO_FREE ranks = mem_alloc_array(len, sizeof *ranks);
    for (size_t i = 0; i < len; i++) {
        archive_losses(history, archive[i], losses + i * dims);
        missed[i] = archive_missed(history, archive[i]);
    }
    pareto_ranks_constrained((struct results){ losses, len, dims }, missed, ranks);
    for (uint32_t rank = 0; rank < len && best_len < TRAINING_BEST; rank++) {
        for (size_t i = len; i > 0 && best_len < TRAINING_BEST; i--) {
            best[best_len] = archive[i - 1];
            best_len += ranks[i - 1] == rank && counts(among, archive[i - 1]);
        }
    }
    return best_len;
}

/* The latest, then the best of those before them. */
static size_t choose(const struct history *history, size_t rows, uint32_t *chosen)
{
    const struct among among = { history, rows, training_last_step(history, rows) };
    size_t len = 0;
    size_t row = rows;
    while (row > 0 && len < TRAINING_LATEST) {
        chosen[len] = (uint32_t)--row;
        len += counts(&among, row);
    }
    len += (history->more.objectives > 0 ? choose_pareto : choose_best)(&among, row,
                                                                        chosen + len);
    sort_u32(chosen, len);
    return len;
}

/* ---- targets ---- */

/* The result, negated so that more is better, and halved so that differences cannot
 * overflow. */
static double result_of(const struct history *history, size_t output, size_t row)
{
    /* The columns behind the point's are further objectives, then constraints. */
    return -0.5
           * (output == 0 ? history->loss[row]
                          : history->x[history->dims + output - 1][row]);
}

/* Infinite results are clamped to the finite range; missing ones count as the worst. */
static void take_results(const struct training_set *training,
                         const struct history *history,
                         size_t output,
                         double *out)
{
    double low = HUGE_VAL;
    double high = -HUGE_VAL;
    for (size_t i = 0; i < training->len; i++) {
        double v = result_of(history, output, training->rows[i]);
        out[i] = v;
        low = isfinite(v) && v < low ? v : low;
        high = isfinite(v) && v > high ? v : high;
    }
    for (size_t i = 0; i < training->len; i++) {
        double v = MAX_OF(out[i], low);
        v = MIN_OF(v, high);
        out[i] = low <= high ? v : 0;
    }
}

static void take_constraint(struct training_set *training,
                            const struct history *history,
                            size_t constraint)
{
    size_t output = training->objectives + constraint;
    double *slack = training->targets + output * training->len;
    for (size_t i = 0; i < training->len; i++) {
        /* A missing value violates the constraint. */
        double missed = history_missed(history, constraint, training->rows[i]);
        training->allowed[i] = training->allowed[i] && missed <= 0;
    }
    take_results(training, history, output, slack);
    training->thresholds[constraint] = warp_constraint(training->len, slack);
}

static void set_targets(struct training_set *training, const struct history *history)
{
    for (size_t k = 0; k < training->objectives; k++) {
        double *targets = training->targets + k * training->len;
        take_results(training, history, k, targets);
        (training->objectives > 1 ? warp_pareto : warp_objective)(training->len,
                                                                  targets);
    }
    for (size_t k = 0; k < training->constraints; k++) {
        take_constraint(training, history, k);
    }
}

void training_set_init(struct training_set *training,
                       const struct history *history,
                       size_t rows)
{
    *training = (struct training_set){};
    if (rows == 0) {
        return;
    }
    training->objectives = 1 + history->more.objectives;
    training->constraints = history->more.constraints;
    training->rows =
        mem_alloc_array(TRAINING_BEST + TRAINING_LATEST, sizeof *training->rows);
    training->len = choose(history, rows, training->rows);
    training->targets =
        mem_alloc_array(training_outputs(training) * training->len, sizeof(double));
    training->thresholds = mem_alloc_array(training->constraints, sizeof(double));
    training->allowed = mem_alloc_array(training->len, sizeof(bool));
    for (size_t i = 0; i < training->len; i++) {
        training->allowed[i] = true;
    }
    if (training->len > 0) {
        set_targets(training, history);
    }
}

void training_set_fini(struct training_set *training)
{
    mem_free(training->rows);
    mem_free(training->targets);
    mem_free(training->thresholds);
    mem_free(training->allowed);
}
