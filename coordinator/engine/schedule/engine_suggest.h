/* SPDX-License-Identifier: Apache-2.0 */
/* engine_suggest.h – requests new trials from samplers, and maintains their history. */
#ifndef COORDINATOR_ENGINE_SCHEDULE_ENGINE_SUGGEST_H
#define COORDINATOR_ENGINE_SCHEDULE_ENGINE_SUGGEST_H

#include "coordinator/engine/engine_state.h"

struct new_trial {
    const double *x;  /* the space's length */
    uint64_t cursor;  /* sampler's, after this point */
    uint64_t history; /* rows the sampler knew of */
    bool enqueued;
    bool by_user;        /* enqueued by a verb, not by the file */
    bool guess, related; /* as in struct rec_trial_created */
    const char *cause;   /* for the record; may be NULL */
    /* It is the run of that number of a trial; NULL: it is a trial. */
    const struct trial *again;
    uint32_t run;
};

void engine_create_trial(struct engine *engine,
                         struct sweep *sweep,
                         struct new_trial made,
                         struct effects *effects);
/* Asks for `count` points; nothing may be asked already. */
void engine_ask_sampler(struct engine *engine,
                        struct sweep *sweep,
                        uint32_t count,
                        struct effects *effects);
void engine_on_suggested(struct engine *engine,
                         const struct event *event,
                         struct effects *effects);
/* Adds an imported result. */
void sweep_learn_prior(struct sweep *sweep, const struct rec_prior *prior);
/* The row that it becomes; x: room for its columns. */
struct history_row
sweep_prior_row(const struct sweep *sweep, const struct rec_prior *prior, double *x);
/* Adds the trial's current state to its sweep's history; apply.c calls it after the
 * trial has ended or was requeued. */
void sweep_learn(struct sweep *sweep, const struct trial *trial);
/* As prune_view.point_of; ctx is the sweep. */
bool sweep_point_of(const void *ctx, uint32_t number, double *x_out);
/* apply_edit.c: what is known, in the space of the newest revision. */
void sweep_learn_again(struct sweep *sweep);
/* NULL is fine. */
void knowledge_destroy(struct knowledge *known);

#endif
