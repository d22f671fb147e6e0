/* SPDX-License-Identifier: Apache-2.0 */
/* cells.c – enumerating a finite space.
 * Owns the state of a walk. Knows how a raw cell number becomes a point. Does not know
 * which points were met before.
 *
 * Raw cells count through the parameters in file order, the last one fastest. Where a
 * condition makes a parameter inactive, raw cells that differ only in it are one point;
 * it belongs to the raw cell with that parameter's first value. So a raw cell counts
 * when every parameter that pruning removed stands at its first value, and no `forbid`
 * is true.
 *
 * Of ten ordered parameters hardly a raw cell counts. So each relation of parameters
 * that are always active bounds each of them by those before it and by what those
 * behind it can add, and values beyond are passed over.
 */
#include "samplers/cells.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "core/spec/linear.h"
#include "samplers/internal.h"

#include <math.h>
#include <string.h>

enum {
    /* Points of `grid: N` take a logarithm and a print each, so they are kept. */
    KNOWN_MAX = 4096
};

/* Relative to the numbers that are added up; `forbid` decides what is within. */
#define ROUNDING 1e-9

/* What a relation leaves to one parameter. */
struct cells_limit {
    const struct linear *relation;
    double by;
    double least, most; /* what parameters behind this one can add */
    double size;        /* what rounding is relative to */
};

uint64_t cells_count(const struct space *space)
{
    uint64_t cells = 1;
    for (size_t i = 0; i < space->len; i++) {
        cells = num_mul_sat_u64(cells, space_grid_len(space, i));
    }
    return cells;
}

/* ---- values ---- */

static double value_at(struct cells *cells, size_t i, uint64_t k)
{
    double *known = cells->known[i];
    if (known == NULL) {
        return space_grid_at(cells->space, i, k);
    }
    if (known[k] == 0.0) {
        known[k] = space_grid_at(cells->space, i, k);
    }
    return known[k];
}

static void put(struct cells *cells, size_t i, uint64_t k)
{
    cells->at[i] = k;
    cells->raw[i] = value_at(cells, i, k);
}

/* Gives parameter i its value k, behind the present one; what stands behind it begins
 * anew. */
static void go_on(struct cells *cells, size_t i, uint64_t k)
{
    uint64_t width = cells->width[i];
    cells->cell = (cells->cell / width + (k - cells->at[i])) * width;
    put(cells, i, k);
    for (size_t behind = i + 1; behind < cells->space->len; behind++) {
        put(cells, behind, 0);
    }
    cells->changed = MIN_OF(i, cells->changed);
}

/* The next value of parameter i, or of one before it. False: they are at their end. */
static bool advance(struct cells *cells, size_t i)
{
    for (size_t k = i + 1; k-- > 0;) {
        if (cells->at[k] + 1 < space_grid_len(cells->space, k)) {
            go_on(cells, k, cells->at[k] + 1);
            return true;
        }
    }
    cells->cell = cells_count(cells->space);
    return false;
}

/* ---- relations ---- */

static bool is_always_active(const struct space *space, const struct linear *relation)
{
    for (size_t k = 0; k < relation->len; k++) {
        if (space->params[relation->terms[k].param].when != NULL) {
            return false;
        }
    }
    return true;
}

static struct cells_limit limit_of(const struct space *space,
                                   const struct linear *relation,
                                   const struct linear_term *term)
{
    struct cells_limit limit = { .relation = relation,
                                 .by = term->by,
                                 .size = fabs(relation->is) };
    for (size_t k = 0; k < relation->len; k++) {
        const struct linear_term *other = &relation->terms[k];
        double low = other->by * space->params[other->param].low;
        double high = other->by * space->params[other->param].high;
        limit.size += fmax(fabs(low), fabs(high));
        if (other->param > term->param) {
            limit.least += fmin(low, high);
            limit.most += fmax(low, high);
        }
    }
    return limit;
}

/* Writes what the relation leaves to parameter i, if anything; how many limits that is.
 */
static size_t
put_limit(const struct linear *relation, struct cells *cells, uint32_t i, size_t at)
{
    for (size_t k = 0; k < relation->len; k++) {
        if (relation->terms[k].param == i && is_always_active(cells->space, relation)) {
            cells->limits[at] = limit_of(cells->space, relation, &relation->terms[k]);
            return 1;
        }
    }
    return 0;
}

static void find_limits(struct cells *cells)
{
    const struct space *space = cells->space;
    size_t len = 0;
    for (size_t r = 0; r < space->relations_len; r++) {
        len += space->relations[r].len;
    }
    cells->limits = mem_alloc_array(len, sizeof *cells->limits);
    cells->limits_at = mem_alloc_array(space->len + 1, sizeof *cells->limits_at);
    size_t at = 0;
    for (uint32_t i = 0; i < space->len; i++) {
        for (size_t r = 0; r < space->relations_len && len > 0; r++) {
            at += put_limit(&space->relations[r], cells, i, at);
        }
        cells->limits_at[i + 1] = at;
    }
}

/* From where to where the value of parameter i may lie, with those before it. */
static void range_of(const struct cells *cells, size_t i, double *from, double *to)
{
    for (size_t l = cells->limits_at[i]; l < cells->limits_at[i + 1]; l++) {
        const struct cells_limit *limit = &cells->limits[l];
        const struct linear *relation = limit->relation;
        double left = relation->is;
        for (size_t k = 0; k < relation->len; k++) {
            uint32_t other = relation->terms[k].param;
            left -= other < i ? relation->terms[k].by * cells->raw[other] : 0.0;
        }
        double slack = ROUNDING * limit->size / fabs(limit->by);
        double up = (left - limit->least) / limit->by;
        double down = relation->equal ? (left - limit->most) / limit->by
                                      : (limit->by > 0.0 ? -HUGE_VAL : HUGE_VAL);
        *from = fmax(*from, fmin(up, down) - slack);
        *to = fmin(*to, fmax(up, down) + slack);
    }
}

/* The first value of parameter i that is not below v: its number, or how many it has.
 */
static uint64_t first_from(struct cells *cells, size_t i, double v)
{
    uint64_t low = 0;
    uint64_t high = space_grid_len(cells->space, i);
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (value_at(cells, i, middle) < v) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Goes on to the first raw cell that relations do not exclude; false: there is none. */
static bool pass_excluded(struct cells *cells)
{
    for (size_t i = cells->changed; i < cells->space->len; i = cells->changed) {
        double from = -HUGE_VAL;
        double to = HUGE_VAL;
        cells->changed = i + 1;
        if (cells->limits_at[i] == cells->limits_at[i + 1]) {
            continue;
        }
        range_of(cells, i, &from, &to);
        if (cells->raw[i] < from) {
            uint64_t first = first_from(cells, i, from);
            if (first < space_grid_len(cells->space, i)) {
                go_on(cells, i, first);
                cells->changed = i + 1;
            }
        }
        bool outside = cells->raw[i] < from || cells->raw[i] > to;
        if (outside && (i == 0 || !advance(cells, i - 1))) {
            cells->cell = cells_count(cells->space);
            return false;
        }
    }
    return true;
}

/* ---- the walk ---- */

void cells_init(struct cells *cells, const struct space *space, uint64_t cell)
{
    *cells = (struct cells){
        .space = space,
        .cell = cell,
        .at = mem_alloc_array(space->len, sizeof *cells->at),
        .width = mem_alloc_array(space->len, sizeof *cells->width),
        .raw = mem_alloc_array(space->len, sizeof *cells->raw),
        .known = mem_alloc_array(space->len, sizeof(void *)),
    };
    uint64_t width = 1;
    for (size_t i = space->len; i-- > 0;) {
        uint64_t len = space_grid_len(space, i);
        if (space->params[i].grid != 0 && len <= KNOWN_MAX) {
            cells->known[i] = mem_alloc_array((size_t)len, sizeof(double));
        }
        cells->width[i] = width;
        width *= len;
        put(cells, i, cell % len);
        cell /= len;
    }
    find_limits(cells);
}

void cells_fini(struct cells *cells)
{
    for (size_t i = 0; i < cells->space->len; i++) {
        mem_free(cells->known[i]);
    }
    mem_free(cells->known);
    mem_free(cells->at);
    mem_free(cells->width);
    mem_free(cells->raw);
    mem_free(cells->limits);
    mem_free(cells->limits_at);
}

void cells_step(struct cells *cells)
{
    IGNORE_ERR(advance(cells, cells->space->len - 1), "`cell` says it");
}

/* Writes the pruned point of this raw cell; false when the cell does not count. */
static bool point_of(const struct cells *cells, double *x)
{
    const struct space *space = cells->space;
    memcpy(x, cells->raw, space->len * sizeof *x);
    space_prune(space, x);
    for (size_t i = 0; i < space->len; i++) {
        if (isnan(x[i]) && cells->at[i] != 0) {
            return false;
        }
    }
    return !space_is_forbidden(space, x);
}

bool cells_find(struct cells *cells, uint64_t end, double *x)
{
    while (cells->cell < end && pass_excluded(cells) && cells->cell < end) {
        if (point_of(cells, x)) {
            return true;
        }
        cells_step(cells);
    }
    return false;
}

/* Each raw cell is a point of its own. */
static bool is_plain(const struct space *space)
{
    bool plain = space->forbids_len == 0;
    for (size_t i = 0; i < space->len; i++) {
        plain = plain && space->params[i].when == NULL;
    }
    return plain;
}

bool cells_points(const struct space *space, uint64_t *points_out)
{
    uint64_t end = cells_count(space);
    if (end == 0 || end == UINT64_MAX) {
        return false;
    }
    if (is_plain(space)) {
        *points_out = end;
        return true;
    }
    if (end > GRID_CELLS_MAX) {
        return count_related(space, points_out);
    }
    double *AUTO_FREE x = mem_alloc_array(space->len, sizeof *x);
    uint64_t points = 0;
    uint64_t steps = 0;
    struct cells cells;
    cells_init(&cells, space, 0);
    while (steps < GRID_CELLS_MAX && cells.cell < end && pass_excluded(&cells)) {
        points += point_of(&cells, x) ? 1 : 0;
        steps++;
        cells_step(&cells);
    }
    bool whole = cells.cell >= end;
    cells_fini(&cells);
    *points_out = points;
    return whole;
}
