/* SPDX-License-Identifier: Apache-2.0 */
/* training_set.c – the trials that count.
 * Owns the list of trials. Knows what their ends say. Does not know points. */
#include "samplers/gp/training_set.h"

#include <math.h>
#include <stdbool.h>
#include <string.h>

#include "base/mem.h"
#include "base/sort.h"
#include "core/pareto.h"
#include "samplers/archive.h"
#include "samplers/gp/warp.h"

/* ---- which trials ---- */

static bool has_point(const struct history *history, size_t row)
{
    for (size_t p = 0; p < history->dims; p++) {
        if (!isnan(history->x[p][row])) {
            return true;
        }
    }
    return false;
}

int64_t lessons_last_step(const struct history *history, size_t rows)
{
    int64_t last = 0;
    for (size_t row = 0; row < rows; row++) {
        bool longer =
            history->state[row] == TRIAL_FINISHED && history->step[row] > last;
        last = longer ? history->step[row] : last;
    }
    return last;
}

enum lesson
lesson_of(const struct history *history, size_t row, size_t rows, int64_t last_step)
{
    bool finished = history->state[row] == TRIAL_FINISHED;
    bool stopped = history->state[row] == TRIAL_PRUNED;
    if (!(finished || stopped) || !history_is_newest(history, row, rows)
        || !has_point(history, row)) {
        return LESSON_NONE;
    }
    bool whole = finished || (last_step > 0 && history->step[row] >= last_step);
    if (!whole) {
        return LESSON_STOPPED;
    }
    return isnan(history->loss[row]) ? LESSON_NONE : LESSON_RESULT;
}

/* Rows among which to choose. */
struct among {
    const struct history *history;
    size_t rows;
    int64_t last_step;
};

static bool counts(const struct among *among, size_t row)
{
    return lesson_of(among->history, row, among->rows, among->last_step)
           == LESSON_RESULT;
}

/* The best of the first `end` rows by one objective. */
static size_t choose_best(const struct among *among, size_t end, uint32_t *best)
{
    const struct history *history = among->history;
    size_t best_len = 0;
    for (size_t i = 0; i < end; i++) {
        if (!counts(among, i)
            || (best_len == LESSONS_BEST
                && history->loss[i] >= history->loss[best[best_len - 1]])) {
            continue;
        }
        size_t at = best_len < LESSONS_BEST ? best_len++ : best_len - 1;
        while (at > 0 && history->loss[i] < history->loss[best[at - 1]]) {
            best[at] = best[at - 1];
            at--;
        }
        best[at] = (uint32_t)i;
    }
    return best_len;
}

/* By several: front after front, of each the latest first. */
static size_t choose_fronts(const struct among *among, size_t end, uint32_t *best)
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
    for (uint32_t rank = 0; rank < len && best_len < LESSONS_BEST; rank++) {
        for (size_t i = len; i > 0 && best_len < LESSONS_BEST; i--) {
            best[best_len] = archive[i - 1];
            best_len += ranks[i - 1] == rank && counts(among, archive[i - 1]);
        }
    }
    return best_len;
}

/* The latest, then the best of those before them. */
static size_t choose(const struct history *history, size_t rows, uint32_t *chosen)
{
    const struct among among = { history, rows, lessons_last_step(history, rows) };
    size_t len = 0;
    size_t row = rows;
    while (row > 0 && len < LESSONS_LATEST) {
        chosen[len] = (uint32_t)--row;
        len += counts(&among, row);
    }
    len += (history->more.objectives > 0 ? choose_fronts : choose_best)(&among, row,
                                                                        chosen + len);
    sort_u32(chosen, len);
    return len;
}

/* ---- what they are worth ---- */

/* A number of which less is better, negated and halved, because differences may
 * overflow. */
static double result_of(const struct history *history, size_t sought, size_t row)
{
    /* The columns behind the point's are further objectives, then constraints. */
    return -0.5
           * (sought == 0 ? history->loss[row]
                          : history->x[history->dims + sought - 1][row]);
}

/* Infinite ones are as far as the finite ones go, unknown ones as bad as the worst. */
static void take_results(const struct lessons *lessons,
                         const struct history *history,
                         size_t sought,
                         double *out)
{
    double low = HUGE_VAL;
    double high = -HUGE_VAL;
    for (size_t i = 0; i < lessons->len; i++) {
        double v = result_of(history, sought, lessons->rows[i]);
        out[i] = v;
        low = isfinite(v) && v < low ? v : low;
        high = isfinite(v) && v > high ? v : high;
    }
    for (size_t i = 0; i < lessons->len; i++) {
        double v = out[i] > low ? out[i] : low;
        v = v < high ? v : high;
        out[i] = low <= high ? v : 0;
    }
}

static void take_constraint(struct lessons *lessons,
                            const struct history *history,
                            size_t constraint)
{
    size_t sought = lessons->objectives + constraint;
    double *kept = lessons->worth + sought * lessons->len;
    for (size_t i = 0; i < lessons->len; i++) {
        /* What is not known does not hold. */
        double missed = history_missed(history, constraint, lessons->rows[i]);
        lessons->allowed[i] = lessons->allowed[i] && missed <= 0;
    }
    take_results(lessons, history, sought, kept);
    lessons->holds[constraint] = warp_missed(lessons->len, kept);
}

static void judge(struct lessons *lessons, const struct history *history)
{
    for (size_t k = 0; k < lessons->objectives; k++) {
        double *worth = lessons->worth + k * lessons->len;
        take_results(lessons, history, k, worth);
        (lessons->objectives > 1 ? warp_front : warp_worth)(lessons->len, worth);
    }
    for (size_t k = 0; k < lessons->constraints; k++) {
        take_constraint(lessons, history, k);
    }
}

void lessons_init(struct lessons *lessons, const struct history *history, size_t rows)
{
    *lessons = (struct lessons){ 0 };
    if (rows == 0) {
        return;
    }
    lessons->objectives = 1 + history->more.objectives;
    lessons->constraints = history->more.constraints;
    lessons->rows =
        mem_alloc_array(LESSONS_BEST + LESSONS_LATEST, sizeof *lessons->rows);
    lessons->len = choose(history, rows, lessons->rows);
    lessons->worth =
        mem_alloc_array(lessons_sought(lessons) * lessons->len, sizeof(double));
    lessons->holds = mem_alloc_array(lessons->constraints, sizeof(double));
    lessons->allowed = mem_alloc_array(lessons->len, sizeof(bool));
    for (size_t i = 0; i < lessons->len; i++) {
        lessons->allowed[i] = true;
    }
    if (lessons->len > 0) {
        judge(lessons, history);
    }
}

void lessons_fini(struct lessons *lessons)
{
    mem_free(lessons->rows);
    mem_free(lessons->worth);
    mem_free(lessons->holds);
    mem_free(lessons->allowed);
}
