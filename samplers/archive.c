/* SPDX-License-Identifier: Apache-2.0 */
/* archive.c – maintains the archive row by row.
 *
 * When it is full, half of it is dropped by the selection of NSGA-II: Pareto rank
 * first, then crowding distance. */
#include "samplers/archive.h"

#include <math.h>
#include <stdlib.h>

#include "base/base.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "core/pareto.h"

struct archive {
    size_t seen; /* rows of the history */
    size_t len;
    uint32_t rows[ARCHIVE_MOST];
};

double archive_missed(const struct history *history, size_t row)
{
    double sum = 0;
    bool known = true;
    for (size_t k = 0; k < history->more.constraints; k++) {
        double one = history_missed(history, k, row);
        known = known && !isnan(one);
        sum += MAX_OF(one, 0);
    }
    return known || sum > 0 ? sum : (double)NAN;
}

void archive_losses(const struct history *history, size_t row, double *losses_out)
{
    losses_out[0] = history->loss[row];
    for (size_t k = 0; k < history->more.objectives; k++) {
        double loss = history_objective(history, k, row);
        losses_out[1 + k] = isnan(loss) ? HUGE_VAL : loss;
    }
}

/* ---- who goes ---- */

struct place {
    double apart;
    uint32_t rank;
    uint32_t row;
};

static int by_rank(const void *a, const void *b)
{
    const struct place *x = a;
    const struct place *y = b;
    if (x->rank != y->rank) {
        return x->rank < y->rank ? -1 : 1;
    }
    if (x->apart != y->apart) {
        return x->apart > y->apart ? -1 : 1;
    }
    return x->row < y->row ? -1 : 1;
}

static void halve(struct archive *archive, const struct history *history)
{
    size_t dims = 1 + history->more.objectives;
    double *AUTO_FREE losses = mem_alloc_array(archive->len, dims * sizeof *losses);
    double missed[ARCHIVE_MOST];
    double apart[ARCHIVE_MOST];
    uint32_t ranks[ARCHIVE_MOST];
    struct place places[ARCHIVE_MOST];
    const struct results results = { losses, archive->len, dims };
    for (size_t i = 0; i < archive->len; i++) {
        archive_losses(history, archive->rows[i], losses + i * dims);
        missed[i] = archive_missed(history, archive->rows[i]);
    }
    pareto_ranks_constrained(results, missed, ranks);
    pareto_crowding(results, ranks, apart);
    for (size_t i = 0; i < archive->len; i++) {
        places[i] = (struct place){ isnan(apart[i]) ? 0 : apart[i], ranks[i],
                                    archive->rows[i] };
    }
    qsort(places, archive->len, sizeof *places, by_rank);
    archive->len = ARCHIVE_LEAST;
    for (size_t i = 0; i < archive->len; i++) {
        archive->rows[i] = places[i].row;
    }
    sort_u32(archive->rows, archive->len);
}

/* ---- rows ---- */

/* Removes the trial's earlier row. */
static void forget(struct archive *archive, const struct history *history, size_t row)
{
    for (size_t i = 0; i < archive->len; i++) {
        if (history->next[archive->rows[i]] == row) {
            memmove(archive->rows + i, archive->rows + i + 1,
                    (archive->len - i - 1) * sizeof *archive->rows);
            archive->len--;
            return;
        }
    }
}

static void take(struct archive *archive, const struct history *history, size_t row)
{
    forget(archive, history, row);
    if (history->state[row] != TRIAL_FINISHED || isnan(history->loss[row])) {
        return;
    }
    if (archive->len == ARCHIVE_MOST) {
        halve(archive, history);
    }
    archive->rows[archive->len++] = (uint32_t)row;
}

const uint32_t *
archive_rows(const struct history *history, size_t rows, size_t *len_out)
{
    static const char owner;
    void **memo = history_memo(history, &owner, mem_free);
    if (*memo == NULL) {
        *memo = mem_alloc(sizeof(struct archive));
    }
    struct archive *archive = *memo;
    if (rows < archive->seen) {
        *archive = (struct archive){};
    }
    for (; archive->seen < rows; archive->seen++) {
        take(archive, history, archive->seen);
    }
    *len_out = archive->len;
    return archive->rows;
}
