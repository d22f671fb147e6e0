/* SPDX-License-Identifier: Apache-2.0 */
/* adapt.h – corrects two things that no smooth model of the typed space can fit: ranges
 * on the wrong scale, and results of trainings that diverged. Pure. */
#ifndef SAMPLERS_ADAPT_ADAPT_H
#define SAMPLERS_ADAPT_ADAPT_H

#include "base/base.h"
#include "core/history.h"
#include "core/sampler.h"
#include "core/spec/space.h"
#include "samplers/open/inferred.h"

/* Later results no longer change what was learnt. */
#define ADAPT_RESULTS_MAX 100u

/* ---- adapt.c */

/* Calls `suggest` with the learnt scales and durations, and with diverged trials as
 * failed ones. */
enum err_code adapted_suggest(suggest_fn suggest,
                              const struct suggest_request *request,
                              double *x_out,
                              uint64_t *cursor_out,
                              struct err *err);

/* ---- diverged.c */

/* A finished trial with a greater loss has diverged, by the first `rows` rows.
 * HUGE_VAL: none has. */
double
diverged_limit(const struct space *space, const struct history *history, size_t rows);

/* Extends `to` to the first `rows` rows of `from`. Those above the limit have failed.
 */
void diverged_copy(const struct history *from,
                   size_t rows,
                   double limit,
                   struct history *to);

/* ---- scales.c */

struct learnt_scale {
    double warp;     /* see logscale_warp */
    double evidence; /* log likelihood ratio against the typed scale */
};

/* The nearest of 0 and, for a float, 1, at or beyond the lower (`side` 1) or upper (-1)
 * end of a range. NaN: neither lies there. */
double scales_pole(const struct param *param, int side);

/* The size of the warp that makes the range logarithmic in the distance from that pole.
 * HUGE_VAL if the range ends there, and 0 without one. */
double scales_natural_warp(const struct space *space, size_t param, int side);

/* Writes one scale for each parameter, from the first `rows` rows. */
void scales_find(const struct space *space,
                 const struct history *history,
                 size_t rows,
                 struct learnt_scale *out);

#endif
