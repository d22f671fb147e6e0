/* SPDX-License-Identifier: Apache-2.0 */
/* cost.h – spends a budget on cheap trials first. Pure. */
#ifndef SAMPLERS_COST_COST_H
#define SAMPLERS_COST_COST_H

#include "base/base.h"
#include "core/sampler.h"
#include "core/spec/space.h"

/* ---- durations.c: predicts the logarithm of a trial's seconds from its point. */

struct duration_model;

/* NULL unless the request's time is likely to run out before its trials, and durations
 * differ. It borrows the request. */
struct duration_model *duration_model_create(const struct suggest_request *request);
void duration_model_destroy(struct duration_model *model);

/* What to add to the logarithm of the expected improvement at x: less for a trial that
 * takes long while much time is left, and far less for one that cannot end in time. */
double duration_model_rate(const struct duration_model *model, const double *x);

/* ---- level.c: the fidelity of the next trial. */

/* The level (core/spec/fidelity.h) for parameter i. */
uint32_t level_choose(const struct suggest_request *request, size_t i);

/* A copy of the space in which parameter i has only this value. It borrows from the
 * original, and the caller frees its `params`. */
struct space level_pin(const struct space *space, size_t i, double value);

#endif
