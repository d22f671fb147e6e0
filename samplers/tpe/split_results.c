/* SPDX-License-Identifier: Apache-2.0 */
/* split_results.c – selects TPE's good trials with several objectives or with
 * constraints.
 *
 * Feasible trials come first, by Pareto rank; the last rank that fits is cut by
 * hypervolume. Then come pruned trials, infeasible ones by violation, and those whose
 * constraints are unknown. A trial with the largest violation is never good: if all
 * violate equally, the search explores instead. */
#include "samplers/tpe/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"
#include "core/pareto.h"
#include "samplers/archive.h"

enum standing {
    HOLDS,
    PRUNED,
    MISSES,
    UNKNOWN
};

bool split_misses(const struct history *history, size_t row)
{
    return archive_missed(history, row) > 0;
}

static enum standing standing_of(const struct history *history, size_t row)
{
    double by = archive_missed(history, row);
    if (by > 0) {
        return MISSES;
    }
    if (history->state[row] == TRIAL_PRUNED) {
        return PRUNED;
    }
    return isnan(by) ? UNKNOWN : HOLDS;
}

static bool is_better(const struct history *history, size_t a, size_t b)
{
    enum standing standing = standing_of(history, a);
    if (standing != standing_of(history, b)) {
        return standing < standing_of(history, b);
    }
    return standing == MISSES ? archive_missed(history, a) < archive_missed(history, b)
                              : split_better(history, a, b);
}

/* ---- several objectives ---- */

/* Trials and their objectives. */
struct group {
    uint32_t *rows;
    double *losses; /* dims each */
    size_t len, dims;
};

/* Moves those of one rank to the end of `best`, as many as fit. */
static size_t take_front(const struct group *group,
                         const uint32_t *ranks,
                         uint32_t rank,
                         size_t want,
                         uint32_t *best)
{
    double *AUTO_FREE losses =
        mem_alloc_array(group->len, group->dims * sizeof *losses);
    uint32_t *AUTO_FREE rows = mem_alloc_array(group->len, sizeof *rows);
    double *AUTO_FREE reference = mem_alloc_array(group->dims, sizeof *reference);
    struct results front = { .rows = losses, .dims = group->dims };
    for (size_t i = 0; i < group->len; i++) {
        if (ranks[i] == rank) {
            memcpy(losses + front.len * front.dims, group->losses + i * front.dims,
                   front.dims * sizeof *losses);
            rows[front.len++] = group->rows[i];
        }
    }
    want = MIN_OF(want, front.len);
    pareto_reference(front, reference);
    pareto_select(front, reference, want, best);
    for (size_t i = 0; i < want; i++) {
        best[i] = rows[best[i]];
    }
    return want;
}

static size_t
best_fronts(const struct history *history, size_t rows, size_t want, uint32_t *best)
{
    size_t dims = 1 + history->more.objectives;
    size_t known = 0;
    const uint32_t *archive = archive_rows(history, rows, &known);
    uint32_t *AUTO_FREE list = mem_alloc_array(known, sizeof *list);
    uint32_t *AUTO_FREE ranks = mem_alloc_array(known, sizeof *ranks);
    double *AUTO_FREE losses = mem_alloc_array(known, dims * sizeof *losses);
    struct group group = { .rows = list, .losses = losses, .dims = dims };
    for (size_t i = 0; i < known; i++) {
        if (standing_of(history, archive[i]) == HOLDS) {
            archive_losses(history, archive[i], losses + group.len * dims);
            list[group.len++] = archive[i];
        }
    }
    pareto_ranks((struct results){ losses, group.len, dims }, ranks);
    want = MIN_OF(want, group.len);
    size_t len = 0;
    for (uint32_t rank = 0; len < want; rank++) {
        len += take_front(&group, ranks, rank, want - len, best + len);
    }
    return len;
}

/* ---- the whole ---- */

static double most_missed(const struct history *history, size_t rows)
{
    double most = 0;
    for (size_t row = 0; row < rows; row++) {
        double by = split_counts(history, row, rows) ? archive_missed(history, row) : 0;
        most = MAX_OF(by, most);
    }
    return most;
}

size_t split_best_results(const struct history *history,
                          size_t rows,
                          size_t want,
                          uint32_t *best,
                          uint32_t *rank_out)
{
    bool several = history->more.objectives > 0;
    size_t fronts = several ? best_fronts(history, rows, want, best) : 0;
    size_t len = fronts;
    double most = fronts < want ? most_missed(history, rows) : 0;
    for (uint32_t row = 0; row < rows && fronts < want; row++) {
        if (!split_counts(history, row, rows)
            || (several && standing_of(history, row) == HOLDS)
            || (most > 0 && archive_missed(history, row) == most)
            || (len == want && !is_better(history, row, best[len - 1]))) {
            continue;
        }
        size_t at = len < want ? len++ : len - 1;
        for (; at > fronts && is_better(history, row, best[at - 1]); at--) {
            best[at] = best[at - 1];
        }
        best[at] = row;
    }
    for (size_t i = 0; i < len; i++) {
        bool equal = i > fronts && !is_better(history, best[i - 1], best[i]);
        rank_out[i] = equal ? rank_out[i - 1] : (uint32_t)i;
    }
    return len;
}
