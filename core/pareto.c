/* SPDX-License-Identifier: Apache-2.0 */
/* pareto.c – non-dominated sorting and crowding distance (Deb, Pratap, Agarwal and
 * Meyarivan, "A fast and elitist multiobjective genetic algorithm: NSGA-II", IEEE TEC
 * 6, 2002).
 *
 * In lexicographic order a result is dominated only by earlier ones, and a result that
 * is dominated by one rank is dominated by all lower ranks. So its rank is found by
 * bisection (Zhang, Tian, Cheng and Jin, "An efficient approach to nondominated
 * sorting", IEEE TEC 19, 2015). The first objective needs no more comparisons, so a
 * rank keeps only the results that no later one dominates in the others: with two
 * objectives, just one. */
#include "core/pareto_internal.h"

#include <math.h>
#include <stdlib.h>

#include "base/base.h"
#include "base/minmax.h"

#define NONE UINT32_MAX

/* ---- order ---- */

int pareto_order(const struct pareto_row *a, const struct pareto_row *b)
{
    for (uint32_t i = 0; i < a->dims; i++) {
        if (a->at[i] != b->at[i]) {
            return a->at[i] < b->at[i] ? -1 : 1;
        }
    }
    return 0;
}

static int compare_rows(const void *a, const void *b)
{
    const struct pareto_row *x = a;
    const struct pareto_row *y = b;
    if (x->first != y->first) {
        return x->first < y->first ? -1 : 1;
    }
    int order = pareto_order(x, y);
    return order != 0 ? order : (x->index > y->index) - (x->index < y->index);
}

void pareto_sort(struct pareto_row *rows, size_t len)
{
    qsort(rows, len, sizeof *rows, compare_rows);
}

static struct pareto_row row_at(struct results results, size_t i)
{
    const double *at = results.rows + i * results.dims;
    return (struct pareto_row){
        .first = at[0], .at = at, .dims = (uint32_t)results.dims, .index = (uint32_t)i
    };
}

void pareto_rows(struct results results, struct pareto_row *rows_out)
{
    for (size_t i = 0; i < results.len; i++) {
        rows_out[i] = row_at(results, i);
    }
}

/* ---- ranks ---- */

struct ranking_work {
    struct pareto_row *rows; /* in the order of their numbers */
    uint32_t *first;         /* of each rank: the newest row that it keeps … */
    uint32_t *next; /* … and from a row to the one kept before it; NONE: no more */
    size_t ranks;
};

/* a ≤ b in all objectives but the first. */
static bool is_under(const struct pareto_row *a, const struct pareto_row *b)
{
    for (uint32_t i = 1; i < a->dims; i++) {
        if (a->at[i] > b->at[i]) {
            return false;
        }
    }
    return true;
}

/* Whether a result of that rank dominates the row, which sorts after all of them. */
static bool is_dominated(const struct ranking_work *work, size_t rank, uint32_t row)
{
    uint32_t at = work->first[rank];
    while (at != NONE && !is_under(&work->rows[at], &work->rows[row])) {
        at = work->next[at];
    }
    return at != NONE;
}

static size_t rank_of(const struct ranking_work *work, uint32_t row)
{
    size_t low = 0;
    size_t high = work->ranks;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (is_dominated(work, middle, row)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Adds the row to its rank, and drops the rows that it makes redundant. */
static void keep(struct ranking_work *work, size_t rank, uint32_t row)
{
    if (rank == work->ranks) {
        work->first[work->ranks++] = NONE;
    }
    uint32_t *link = &work->first[rank];
    while (*link != NONE) {
        if (is_under(&work->rows[row], &work->rows[*link])) {
            *link = work->next[*link];
        } else {
            link = &work->next[*link];
        }
    }
    work->next[row] = work->first[rank];
    work->first[rank] = row;
}

/* Ranks the rows, from `base` on; gives how many ranks there are. */
static size_t
rank_rows(struct pareto_row *rows, size_t len, size_t base, uint32_t *rank_out)
{
    ASSERT(len < NONE);
    uint32_t *AUTO_FREE first = mem_alloc_array(len, sizeof *first);
    uint32_t *AUTO_FREE next = mem_alloc_array(len, sizeof *next);
    struct ranking_work work = { .rows = rows, .first = first, .next = next };
    pareto_sort(rows, len);
    size_t rank = 0;
    for (uint32_t i = 0; i < len; i++) {
        if (i == 0 || pareto_order(&rows[i - 1], &rows[i]) != 0) {
            rank = rank_of(&work, i);
            keep(&work, rank, i);
        }
        rank_out[rows[i].index] = (uint32_t)(base + rank);
    }
    return work.ranks;
}

void pareto_ranks(struct results results, uint32_t *rank_out)
{
    struct pareto_row *AUTO_FREE rows = mem_alloc_array(results.len, sizeof *rows);
    pareto_rows(results, rows);
    rank_rows(rows, results.len, 0, rank_out);
}

void pareto_ranks_constrained(struct results results,
                              const double *missed,
                              uint32_t *rank_out)
{
    struct pareto_row *AUTO_FREE rows = mem_alloc_array(results.len, sizeof *rows);
    size_t len = 0;
    for (size_t i = 0; i < results.len; i++) {
        if (missed[i] == 0) {
            rows[len++] = row_at(results, i);
        }
    }
    size_t ranks = rank_rows(rows, len, 0, rank_out);
    len = 0;
    for (size_t i = 0; i < results.len; i++) {
        if (missed[i] > 0) {
            rows[len++] = row_at((struct results){ missed, results.len, 1 }, i);
        }
    }
    ranks += rank_rows(rows, len, ranks, rank_out);
    len = 0;
    for (size_t i = 0; i < results.len; i++) {
        if (isnan(missed[i])) {
            rows[len++] = row_at(results, i);
        }
    }
    rank_rows(rows, len, ranks, rank_out);
}

/* ---- crowding ---- */

struct member {
    double value;
    uint32_t rank;
    uint32_t place; /* where the order by the objective before left it */
    uint32_t index;
};

static int compare_members(const void *a, const void *b)
{
    const struct member *x = a;
    const struct member *y = b;
    if (x->rank != y->rank) {
        return x->rank < y->rank ? -1 : 1;
    }
    if (x->value != y->value) {
        return x->value < y->value ? -1 : 1;
    }
    return (x->place > y->place) - (x->place < y->place);
}

/* From the least to the greatest finite value; 1 if they are one. */
static double range_of(const struct member *members, size_t len)
{
    double low = HUGE_VAL;
    double high = -HUGE_VAL;
    for (size_t i = 0; i < len; i++) {
        if (isfinite(members[i].value)) {
            low = MIN_OF(low, members[i].value);
            high = members[i].value;
        }
    }
    return high > low ? high - low : 1;
}

/* Adds one objective's gaps; members of one rank, ascending. */
static void add_gaps(const struct member *members, size_t len, double *crowding)
{
    if (members[0].value == members[len - 1].value) {
        return;
    }
    double range = range_of(members, len);
    for (size_t i = 0; i < len; i++) {
        double before = i > 0 ? members[i - 1].value : -HUGE_VAL;
        double after = i + 1 < len ? members[i + 1].value : HUGE_VAL;
        crowding[members[i].index] += before == after ? 0 : (after - before) / range;
    }
}

void pareto_crowding(struct results results, const uint32_t *rank, double *crowding_out)
{
    size_t len = results.len;
    struct member *AUTO_FREE members = mem_alloc_array(len, sizeof *members);
    for (size_t i = 0; i < len; i++) {
        members[i] = (struct member){ .rank = rank[i], .index = (uint32_t)i };
        crowding_out[i] = 0;
    }
    for (size_t k = 0; k < results.dims; k++) {
        for (size_t i = 0; i < len; i++) {
            members[i].place = (uint32_t)i;
            members[i].value = results.rows[members[i].index * results.dims + k];
        }
        qsort(members, len, sizeof *members, compare_members);
        for (size_t from = 0, to = 0; from < len; from = to) {
            while (to < len && members[to].rank == members[from].rank) {
                to++;
            }
            add_gaps(members + from, to - from, crowding_out);
        }
    }
}
