/* SPDX-License-Identifier: Apache-2.0 */
/* repeats.h – trials that run several times (`repeats`, `winnow confirm`).
 *
 *                 own run finished                all runs are over
 *     running ──────────────────────▶ running ──────────────────────▶ finished
 *     (live)                          (no live attempt)               with their mean
 *
 * Each repeated run is a struct trial attached to its trial, with its own number
 * (core/repeat.h), so leases, retries, logs and checkpoints treat it like any trial.
 * Repeated runs are not in sweep->trials, so budgets and samplers do not see them.
 *
 * - A trial that fails or is pruned in its own run is not repeated.
 * - A trial fails if more of its runs failed than finished; otherwise the finished
 *   runs count.
 * - A trial whose runs were cut short is cancelled, because it would be compared on
 *   fewer runs than the others. */
#ifndef COORDINATOR_ENGINE_TRIALS_REPEATS_H
#define COORDINATOR_ENGINE_TRIALS_REPEATS_H

#include "coordinator/engine/engine_state.h"

/* Its own run has finished, others have not. */
static inline bool trial_awaits_runs(const struct trial *trial)
{
    return trial->state == TRIAL_RUNNING && trial->live == NULL;
}

/* ---- repeats.c: deciding ---- */

/* Whether the trial, whose own run finishes with this value, is to be repeated. If its
 * results rule that out, appends the reason to `cause`. */
bool trial_runs_again(const struct trial *trial, double value, struct strbuf *cause);
/* Call when an attempt of the trial or of a repeated run has ended, or was cancelled.
 * `retried`: its value before that. Queues more runs, or records the combined
 * result. */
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

/* ---- apply_runs.c: for the files that apply records ---- */

/* REC_TRIAL_CREATED of a further run. */
MUST_USE
enum err_code apply_run_created(const struct sweep *sweep,
                                const struct record *record,
                                struct err *err);
/* An attempt of the trial has ended with a value. */
void apply_own_run_over(struct trial *trial);
/* The REC_TRIAL_STATE with the combined result of all runs. */
MUST_USE
enum err_code
apply_runs_over(struct trial *trial, const struct rec_trial_state *to, struct err *err);

#endif
