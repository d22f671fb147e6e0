/* SPDX-License-Identifier: Apache-2.0 */
/* repeats.h – trials whose point runs several times (`repeats`, `winnow confirm`).
 *
 *                 own run finished                all runs are over
 *     running ──────────────────────▶ running ──────────────────────▶ finished
 *     (live)                          (no live attempt)               with their mean
 *
 * Each further run is a struct trial at its trial, with a number of its own
 * (core/repeat.h): leases, retries, logs and checkpoints know no difference. Whatever
 * walks over sweep->trials sees points only, and so do budgets and samplers.
 *
 * - Who fails or is stopped early in its own run does not run again.
 * - A trial fails when more of its runs failed by themselves than finished; else those
 *   that finished count.
 * - A trial whose runs were cut short is cancelled: it would be compared by less than
 *   others. */
#ifndef COORDINATOR_ENGINE_TRIALS_REPEATS_H
#define COORDINATOR_ENGINE_TRIALS_REPEATS_H

#include "coordinator/engine/engine_state.h"

/* Its own run has finished, others have not. */
static inline bool trial_awaits_runs(const struct trial *trial)
{
    return trial->state == TRIAL_RUNNING && trial->live == NULL;
}

/* ---- runs.c: deciding ---- */

/* Whether the trial, whose own run finishes with this value, is to run again; appends
 * why not to `cause` when its results say so. */
bool trial_runs_again(const struct trial *trial, double value, struct strbuf *cause);
/* An attempt of the trial, or of a further run of one, has ended, or it was cancelled.
 * `retried`: as it was before. Lets its point run again, or says what all came to. */
void engine_run_over(struct engine *engine,
                     const struct trial *run,
                     bool retried,
                     struct effects *effects);
/* Adds further runs to the trial, up to RUNS_MAX in all. */
void engine_run_again(struct engine *engine,
                      const struct trial *trial,
                      uint32_t count,
                      bool by_user,
                      struct effects *effects);
/* Queues the failed or cancelled trial again; of one whose own run finished only those
 * that were cancelled and, if the user wants it, those that failed. */
void engine_queue_again(struct engine *engine,
                        const struct trial *trial,
                        bool by_user,
                        const char *cause,
                        struct effects *effects);

/* engine_confirm.c: STEER_CONFIRM. */
void engine_on_confirm(struct engine *engine,
                       struct sweep *sweep,
                       const struct event *event,
                       struct effects *effects);

/* ---- runs_apply.c: for the files that apply records ---- */

/* REC_TRIAL_CREATED of a further run. */
MUST_USE
enum err_code apply_run_created(const struct sweep *sweep,
                                const struct record *record,
                                struct err *err);
/* An attempt of the trial has ended with a value. */
void apply_own_run_over(struct trial *trial);
/* REC_TRIAL_STATE that says what all runs came to. */
MUST_USE
enum err_code
apply_runs_over(struct trial *trial, const struct rec_trial_state *to, struct err *err);

#endif
