/* SPDX-License-Identifier: Apache-2.0 */
/* apply_taken.h – the parameters that trials of an open sweep have asked for. */
#ifndef COORDINATOR_ENGINE_APPLY_APPLY_TAKEN_H
#define COORDINATOR_ENGINE_APPLY_APPLY_TAKEN_H

#include "coordinator/engine/engine_state.h"

struct taken_value {
    const struct space *asked; /* has only this parameter; owned by the sweep */
    double v;                  /* internal value there */
    uint32_t attempt;          /* the last one that asked for it */
};

/* The trial's values in the order of their first request, over all its attempts. */
const struct taken_value *trial_taken(const struct trial *trial, size_t *len_out);

/* NULL if the trial has not taken `name`. */
const struct taken_value *trial_find_taken(const struct trial *trial, const char *name);

/* Whether a user chose the trial's point in an open space. */
bool trial_was_enqueued(const struct trial *trial);

/* The point that the trial has really used, in the space `to`: what it has taken, and
 * NaN for what it never asked for. Otherwise as space_map_point. */
bool trial_used_point(const struct trial *trial,
                      const struct space *to,
                      double *x_out) MUST_USE;

/* The point with which the trial gets the same values again. `to` extends the layout of
 * its own space. */
void trial_next_point(const struct trial *trial, const struct space *to, double *x_out);

/* ---- for apply.c and apply_attempt.c ---- */

void trial_mark_enqueued(struct trial *trial);
/* A note with an empty value removes the parameter. */
enum err_code apply_taken(struct trial *trial,
                          const struct rec_taken *taken,
                          struct err *err) MUST_USE;
/* trial_next_point for a new attempt; valid as long as the trial. */
const double *trial_keep_point(struct trial *trial, const struct space *to);
/* NULL allowed. */
void taken_destroy(struct taken *taken);
void sweep_free_asked(struct sweep *sweep);

#endif
