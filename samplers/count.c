/* SPDX-License-Identifier: Apache-2.0 */
/* count.c – counts the points that satisfy linear relations, by dynamic programming.
 *
 * Parameters are assigned one after the other. Prefixes with equal partial sums in all
 * relations that are still open have the same continuations, so they merge into one
 * state with a count. Five ordered numbers up to 1000 have 8 * 10^12 points, but only
 * 1000 states per parameter. Sums are stored in fixed point. */
#include "samplers/internal.h"

#include "base/base.h"
#include "base/map.h"
#include "base/minmax.h"
#include "core/spec/linear.h"

#include <math.h>

#define STEPS_MAX     5000000u /* values put behind a beginning */
#define RELATIONS_MAX 64u
#define PARTS         1e11 /* in which the greatest sum is measured */

struct state {
    uint64_t count;
    int64_t sums[]; /* of each relation; 0 once it is closed */
};

struct states {
    VEC(struct state *) list; /* owned */
    struct map_u64 index;     /* by a hash of the sums */
    bool clash;               /* two have the same hash */
};

struct count {
    const struct space *space;
    size_t relations_len;
    double *part; /* per relation: its sums are multiples of this */
    size_t *last; /* … the last parameter that takes part */
    int64_t *by;  /* what the present value adds to each */
    uint64_t steps;
};

static void states_fini(struct states *states)
{
    vec_destroy_all(&states->list, mem_free);
    map_u64_fini(&states->index);
}

static uint64_t hash_of(const int64_t *sums, size_t len)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < len; i++) {
        hash = (hash ^ (uint64_t)sums[i]) * 0x9e3779b97f4a7c15u;
        hash ^= hash >> 29;
    }
    return hash;
}

static void add(struct states *states, const int64_t *sums, size_t len, uint64_t count)
{
    uint64_t hash = hash_of(sums, len);
    struct state *state = map_u64_get(&states->index, hash);
    if (state == NULL) {
        state = mem_alloc(sizeof *state + len * sizeof *sums);
        memcpy(state->sums, sums, len * sizeof *sums);
        IGNORE_ERR(map_u64_set(&states->index, hash, state) != NULL, "it is new");
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&states->list, state);
    }
    states->clash = states->clash || memcmp(state->sums, sums, len * sizeof *sums) != 0;
    state->count = num_add_sat_u64(state->count, count);
}

static void count_init(struct count *self, const struct space *space)
{
    size_t len = space->relations_len;
    *self = (struct count){ .space = space,
                            .relations_len = len,
                            .part = mem_alloc_array(len, sizeof *self->part),
                            .last = mem_alloc_array(len, sizeof *self->last),
                            .by = mem_alloc_array(len, sizeof *self->by) };
    for (size_t r = 0; r < len; r++) {
        const struct linear *relation = &space->relations[r];
        double size = fabs(relation->is);
        for (size_t k = 0; k < relation->len; k++) {
            const struct linear_term *term = &relation->terms[k];
            const struct param *param = &space->params[term->param];
            size += fabs(term->by) * fmax(fabs(param->low), fabs(param->high));
            self->last[r] = MAX_OF(term->param, self->last[r]);
        }
        self->part[r] = size > 0.0 ? size / PARTS : 1.0;
    }
}

static void count_fini(struct count *self)
{
    mem_free(self->part);
    mem_free(self->last);
    mem_free(self->by);
}

/* What the value v of parameter i adds to each relation. */
static void find_by(struct count *self, size_t i, double v)
{
    for (size_t r = 0; r < self->relations_len; r++) {
        const struct linear *relation = &self->space->relations[r];
        self->by[r] = 0;
        for (size_t k = 0; k < relation->len; k++) {
            if (relation->terms[k].param == i) {
                self->by[r] =
                    (int64_t)nearbyint(relation->terms[k].by * v / self->part[r]);
            }
        }
    }
}

/* A sum that is whole: each number in it was rounded. */
static bool holds(const struct count *self, size_t r, int64_t sum)
{
    const struct linear *relation = &self->space->relations[r];
    int64_t over = sum - (int64_t)nearbyint(relation->is / self->part[r]);
    int64_t slack = (int64_t)relation->len + 1;
    if (relation->equal) {
        return over <= slack && over >= -slack;
    }
    return relation->strict ? over < -slack : over <= slack;
}

/* Puts the value behind the beginning, unless a relation that it closes does not hold.
 */
static void extend(const struct count *self,
                   size_t i,
                   const struct state *from,
                   int64_t *sums,
                   struct states *to)
{
    for (size_t r = 0; r < self->relations_len; r++) {
        sums[r] = from->sums[r] + self->by[r];
        if (self->last[r] == i) {
            if (!holds(self, r, sums[r])) {
                return;
            }
            sums[r] = 0;
        }
    }
    add(to, sums, self->relations_len, from->count);
}

static bool is_countable(const struct space *space)
{
    bool only = space->relations_len == space->forbids_len && space->relations_len > 0
                && space->relations_len <= RELATIONS_MAX;
    for (size_t i = 0; i < space->len; i++) {
        only = only && space->params[i].when == NULL && space_grid_len(space, i) != 0;
    }
    return only;
}

bool count_related(const struct space *space, uint64_t *points_out)
{
    if (!is_countable(space)) {
        return false;
    }
    struct count self;
    struct states now = { .clash = false };
    count_init(&self, space);
    int64_t *AUTO_FREE sums = mem_alloc_array(self.relations_len, sizeof *sums);
    add(&now, sums, self.relations_len, 1);
    bool whole = true;
    for (size_t i = 0; i < space->len && whole; i++) {
        struct states next = { .clash = now.clash };
        uint64_t len = space_grid_len(space, i);
        self.steps += num_mul_sat_u64(len, now.list.len);
        whole = len <= STEPS_MAX && self.steps <= STEPS_MAX;
        for (uint64_t k = 0; k < len && whole; k++) {
            find_by(&self, i, space_grid_at(space, i, k));
            for (size_t s = 0; s < now.list.len; s++) {
                extend(&self, i, now.list.ptr[s], sums, &next);
            }
        }
        states_fini(&now);
        now = next;
    }
    *points_out = now.list.len > 0 ? now.list.ptr[0]->count : 0;
    whole = whole && !now.clash;
    states_fini(&now);
    count_fini(&self);
    return whole;
}
