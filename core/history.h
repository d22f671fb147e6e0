/* SPDX-License-Identifier: Apache-2.0 */
/* history.h – what a sweep has learned so far, laid out for samplers: one row for each
 * end of a trial, in the order in which they were recorded, as a structure of arrays.
 *
 * Rows are only ever added, so "the first n rows" names a state of knowledge for ever:
 * a suggestion records its n and can be derived again. Of the rows of one trial the
 * newest among the first n counts (history_is_newest): a trial that was pruned may go
 * on later and end again. A trial is open in that state when it was created before the
 * one asked for and that row, if any, is TRIAL_QUEUED (given back by a retry).
 *
 * A sweep may seek more than one thing of a trial: further objectives, then constraints
 * on results. They stand in columns behind those of the point.
 *
 * A history belongs to one space. When a sweep's space is edited it gets a new history
 * with as many rows; those whose points do not exist in the new space keep trial and
 * state and lose point and loss.
 *
 * While a sampler reads a history on another thread it is frozen: rows that come then
 * wait and are added by history_thaw. Not otherwise thread-safe.
 */
#ifndef CORE_HISTORY_H
#define CORE_HISTORY_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "core/states.h"

/* Number of the trial in rows that were imported: they belong to no trial. */
#define HISTORY_PRIOR UINT32_MAX

/* The step of a row whose loss is a forecast. Its trial was stopped early, but counts
 * as finished, so that samplers neither avoid slow starters nor return to poor points.
 */
#define HISTORY_FORECAST (-1)

struct history_row {
    uint32_t trial;         /* number, or HISTORY_PRIOR */
    enum trial_state state; /* final, or TRIAL_QUEUED: it is open again. Failed ones
                               failed by themselves; others count as cancelled */
    double loss;    /* the objective, negated when it is maximised: less is better; NaN
                       when there is none, else any double, also infinite */
    int64_t step;   /* of the objective's value; 0 when there is none */
    double seconds; /* that it ran; 0: not known */
};

/* What is known of a trial's result besides `loss`. */
struct history_more {
    size_t objectives;  /* further ones, in the form of `loss`; NaN: not known */
    size_t constraints; /* by how much each is missed: it holds at 0 and below; NaN: not
                           known */
};

struct history_memo;

struct history {
    size_t dims; /* parameters of the space */
    struct history_more more;
    size_t width;    /* dims + more.objectives + more.constraints */
    size_t len;      /* rows */
    uint32_t *trial; /* len of each; see struct history_row */
    uint8_t *state;
    double *loss;
    int64_t *step;
    double *seconds;
    uint32_t *next; /* the trial's next row; UINT32_MAX: none yet */
    double **x;     /* width columns of len values: internal ones of the point (NaN:
                       inactive or unknown), then `more` */
    /* private: */
    size_t cap;
    uint32_t *newest; /* by trial: its newest row + 1; 0: none */
    size_t newest_len;
    bool frozen;
    struct history_row *waiting; /* rows that came while frozen … */
    double *waiting_x;           /* … and their columns, width doubles each */
    size_t waiting_len, waiting_cap;
    struct history_memo *memos;
};

void history_init(struct history *history, size_t dims);
void history_init_more(struct history *history, size_t dims, struct history_more more);
void history_fini(struct history *history);

/* Appends a row; x has width doubles. */
void history_add(struct history *history, struct history_row row, const double *x);

/* Nothing changes between these two but what waits. */
void history_freeze(struct history *history);
void history_thaw(struct history *history);

/* The i-th of all rows, those that wait included; its width doubles go to x_out. */
struct history_row
history_row_at(const struct history *history, size_t i, double *x_out);

/* Of the first `len` rows none is a later one of the same trial. */
static inline bool
history_is_newest(const struct history *history, size_t i, size_t len)
{
    return history->next[i] >= len;
}

/* Rows including those that wait. */
size_t history_total(const struct history *history);

/* The further objective k of row i, k < more.objectives. */
static inline double
history_objective(const struct history *history, size_t k, size_t i)
{
    return history->x[history->dims + k][i];
}

/* By how much row i misses constraint k, k < more.constraints. */
static inline double history_missed(const struct history *history, size_t k, size_t i)
{
    return history->x[history->dims + history->more.objectives + k][i];
}

/* Room for a pointer that a sampler keeps from one request to the next: NULL at first,
 * passed to `destroy` with the history. What it holds must follow from rows, space and
 * options alone, so that a suggestion is the same without it; a request may know fewer
 * rows than the one before. Only who reads the frozen history may use it. `owner` tells
 * samplers apart, by its address. */
void **history_memo(const struct history *history,
                    const void *owner,
                    void (*destroy)(void *data));

#endif
