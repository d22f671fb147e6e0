/* SPDX-License-Identifier: Apache-2.0 */
/* curves.h – what early stopping looks at: the curve of each trial, and the values that
 * trials had when they reached a rung of a rule.
 *
 * Losses: less is better; the objective or `stop.metric` is negated when it is
 * maximised. Not thread-safe.
 */
#ifndef CORE_CURVES_H
#define CORE_CURVES_H

#include <stddef.h>
#include <stdint.h>

#include "base/vec.h"
#include "core/ranking.h"

/* How a program counts the steps that it reports, in the order in which it does: some
 * begin anew in each epoch or fold. All zero at the beginning. */
struct step_line {
    uint8_t known; /* of the next two; at most 2 */
    int64_t first, second,
        newest;     /* of the present round, in the program's own steps */
    int64_t gap;    /* between its last two */
    int64_t before; /* steps of the rounds before */
};

/* The step on a curve that goes on: 100, 200, 300, 100, 200 are 100, 200, 300, 400,
 * 500. A round begins anew with one of the two steps that the present one began with.
 * Others that go back come late, or the metric is reported in two ways that count
 * differently: they stay what they are, as does a step that is said twice. */
int64_t step_line_next(struct step_line *line, int64_t step);

/* One trial's values by step, ascending. Of several values of a step the first stays.
 */
struct curve {
    size_t len;
    int64_t *steps;
    double *losses;        /* may be NaN or infinite */
    struct step_line line; /* for whoever adds to it; the curve does not look at it */
    /* private: */
    size_t cap;
    double
        *minima; /* a Fenwick tree over `losses`; NULL if curve_add did not make them */
};

void curve_fini(struct curve *curve);

/* False when the step is negative, was reported before, or the curve is full
 * (CURVE_STEPS_MAX). Steps may come in any order. */
bool curve_add(struct curve *curve, int64_t step, double loss);

/* Forgets everything from this step on. */
void curve_cut(struct curve *curve, int64_t step);

/* The value at exactly this step; false when there is none. */
bool curve_at(const struct curve *curve, int64_t step, double *loss_out);

/* The least of `len` losses, NaN left out; NaN when there is none. */
double losses_least(const double *losses, size_t len);

/* The same for the reports from `from` up to `to`, without reading them all. */
double curve_least(const struct curve *curve, size_t from, size_t to);

/* The least loss of report `at` and so many `earlier` ones; NaN if report `at` is. */
double curve_recent_best(const struct curve *curve, size_t at, size_t earlier);

/* The least loss before the last `recent` steps and the least of these, NaN when there
 * is none; false: there are no more steps. */
bool curve_bests(const struct curve *curve,
                 size_t recent,
                 double *before_out,
                 double *recent_out);

/* Of looks at `from` and each `every` steps later: true when `newest` is the first
 * report at or behind one. `before` is the report before it; -1: none. */
bool steps_are_due(int64_t before, int64_t newest, double from, double every);

/* A value that a trial had when it reached a rung, in the order of arrival. */
struct rung_entry {
    uint32_t trial;
    double loss;
    int64_t step; /* of the report that reached the rung */
};

/* One rung of one rule: `leaf` is the rule's number in its tree, `bracket` is
 * Hyperband's (0 elsewhere). */
struct rung_key {
    uint16_t leaf;
    uint16_t bracket;
    uint16_t number;
};

struct rung {
    struct rung_key key;
    VEC(struct rung_entry) entries;
    VEC(uint64_t) members; /* bit of each trial that is among them */
    struct ranking losses; /* of the entries */
};

/* True when the trial has an entry. */
bool rung_has(const struct rung *rung, uint32_t trial);

struct rung_table {
    VEC(struct rung) rungs;
};

void rung_table_fini(struct rung_table *table);

/* NULL when no trial has reached it. */
const struct rung *rung_table_find(const struct rung_table *table, struct rung_key key);

/* The first entry of a trial counts; a further one is ignored. */
void rung_table_add(struct rung_table *table,
                    struct rung_key key,
                    struct rung_entry entry);

/* Removes the trial's entries of this step and of later ones. */
void rung_table_remove(struct rung_table *table, uint32_t trial, int64_t from_step);

#endif
