/* SPDX-License-Identifier: Apache-2.0 */
/* curves.c – curves by step, and tables of rungs.
 * Owns their memory. Knows the order of steps and of arrivals. Does not know rules. */
#include "core/curves.h"

#include <math.h>
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/sort.h"

/* ---- steps ---- */

int64_t step_line_next(struct step_line *line, int64_t step)
{
    int64_t most = INT64_MAX / 4; /* beyond it nothing is added, so nothing overflows */
    if (step < 0 || step > most || line->before > most) {
        return step;
    }
    if (line->known == 2 && step < line->newest
        && (step == line->first || step == line->second)) {
        /* Who counts from 0 is one report ahead of who counts from 1. */
        line->before += line->newest + (step == 0 ? line->gap : 0);
        line->known = 0;
    }
    if (line->known == 0) {
        line->first = step;
        line->newest = step;
        line->known = 1;
    } else if (step > line->newest) {
        line->second = line->known == 1 ? step : line->second;
        line->known = 2;
        line->gap = step - line->newest;
        line->newest = step;
    }
    return line->before + step;
}

/* ---- curves ---- */

void curve_fini(struct curve *curve)
{
    mem_free(curve->steps);
    mem_free(curve->losses);
    mem_free(curve->minima);
    *curve = (struct curve){};
}

static void grow(struct curve *curve)
{
    if (curve->len < curve->cap) {
        return;
    }
    curve->cap = curve->cap < 16 ? 16 : 2 * curve->cap;
    curve->steps = mem_realloc_array(curve->steps, curve->cap, sizeof *curve->steps);
    curve->losses = mem_realloc_array(curve->losses, curve->cap, sizeof *curve->losses);
    curve->minima = mem_realloc_array(curve->minima, curve->cap, sizeof *curve->minima);
}

/* minima[end - 1] is the least of so many losses before `end`. */
static size_t span_of(size_t end)
{
    return end & -end;
}

/* The earlier of equal losses counts, which decides the sign of a zero. */
static double lesser(double earlier, double later)
{
    return later < earlier || isnan(earlier) ? later : earlier;
}

double curve_least(const struct curve *curve, size_t from, size_t to)
{
    double least = (double)NAN;
    while (to > from) {
        bool fits = curve->minima != NULL && to - span_of(to) >= from;
        least = lesser((fits ? curve->minima : curve->losses)[to - 1], least);
        to -= fits ? span_of(to) : 1;
    }
    return least;
}

bool curve_add(struct curve *curve, int64_t step, double loss)
{
    bool last = curve->len == 0 || curve->steps[curve->len - 1] < step;
    size_t at = last ? curve->len : lower_bound_i64(curve->steps, curve->len, step);
    bool known = at < curve->len && curve->steps[at] == step;
    if (step < 0 || known || curve->len >= CURVE_STEPS_MAX) {
        return false;
    }
    grow(curve);
    size_t behind = curve->len - at;
    memmove(curve->steps + at + 1, curve->steps + at, behind * sizeof *curve->steps);
    memmove(curve->losses + at + 1, curve->losses + at, behind * sizeof *curve->losses);
    curve->steps[at] = step;
    curve->losses[at] = loss;
    curve->len++;
    for (size_t i = at; i < curve->len; i++) {
        curve->minima[i] =
            lesser(curve_least(curve, i + 1 - span_of(i + 1), i), curve->losses[i]);
    }
    return true;
}

void curve_cut(struct curve *curve, int64_t step)
{
    curve->len = lower_bound_i64(curve->steps, curve->len, step);
}

bool curve_at(const struct curve *curve, int64_t step, double *loss_out)
{
    size_t at = lower_bound_i64(curve->steps, curve->len, step);
    if (at == curve->len || curve->steps[at] != step) {
        return false;
    }
    *loss_out = curve->losses[at];
    return true;
}

double losses_least(const double *losses, size_t len)
{
    double least = (double)NAN;
    for (size_t i = 0; i < len; i++) {
        if (!isnan(losses[i]) && !(losses[i] >= least)) {
            least = losses[i];
        }
    }
    return least;
}

double curve_recent_best(const struct curve *curve, size_t at, size_t earlier)
{
    double best = curve->losses[at];
    for (size_t back = 1; back <= earlier && back <= at; back++) {
        if (curve->losses[at - back] < best) {
            best = curve->losses[at - back];
        }
    }
    return best;
}

bool curve_bests(const struct curve *curve,
                 size_t recent,
                 double *before_out,
                 double *recent_out)
{
    if (curve->len <= recent) {
        return false;
    }
    *before_out = curve_least(curve, 0, curve->len - recent);
    *recent_out = curve_least(curve, curve->len - recent, curve->len);
    return true;
}

bool steps_are_due(int64_t before, int64_t newest, double from, double every)
{
    double step = (double)newest;
    return step >= from && (double)before < from + every * floor((step - from) / every);
}

/* ---- rungs ---- */

void rung_table_fini(struct rung_table *table)
{
    for (size_t i = 0; i < table->rungs.len; i++) {
        vec_fini(&table->rungs.ptr[i].entries);
        vec_fini(&table->rungs.ptr[i].members);
        ranking_fini(&table->rungs.ptr[i].losses);
    }
    vec_fini(&table->rungs);
}

static struct rung *find(const struct rung_table *table, struct rung_key key)
{
    for (size_t i = 0; i < table->rungs.len; i++) {
        struct rung *rung = &table->rungs.ptr[i];
        if (rung->key.leaf == key.leaf && rung->key.bracket == key.bracket
            && rung->key.number == key.number) {
            return rung;
        }
    }
    return NULL;
}

const struct rung *rung_table_find(const struct rung_table *table, struct rung_key key)
{
    return find(table, key);
}

bool rung_has(const struct rung *rung, uint32_t trial)
{
    size_t word = trial / 64;
    return word < rung->members.len
           && (rung->members.ptr[word] >> trial % 64 & 1u) != 0;
}

void rung_table_add(struct rung_table *table,
                    struct rung_key key,
                    struct rung_entry entry)
{
    struct rung *rung = find(table, key);
    if (rung == NULL) {
        vec_push(&table->rungs, ((struct rung){ .key = key }));
        rung = &table->rungs.ptr[table->rungs.len - 1];
    }
    if (rung_has(rung, entry.trial)) {
        return;
    }
    vec_push(&rung->entries, entry);
    ranking_add(&rung->losses, entry.loss);
    while (rung->members.len <= entry.trial / 64) {
        vec_push(&rung->members, 0);
    }
    rung->members.ptr[entry.trial / 64] |= (uint64_t)1 << entry.trial % 64;
}

/* Builds the table again: it is rare, and rankings only grow. */
void rung_table_remove(struct rung_table *table, uint32_t trial, int64_t from_step)
{
    struct rung_table kept = { .rungs = {} };
    for (size_t i = 0; i < table->rungs.len; i++) {
        const struct rung *rung = &table->rungs.ptr[i];
        for (size_t k = 0; k < rung->entries.len; k++) {
            struct rung_entry entry = rung->entries.ptr[k];
            if (entry.trial != trial || entry.step < from_step) {
                rung_table_add(&kept, rung->key, entry);
            }
        }
    }
    rung_table_fini(table);
    *table = kept;
}
