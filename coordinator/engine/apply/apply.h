/* SPDX-License-Identifier: Apache-2.0 */
/* apply.h – applies records to the engine's state. Pure. */
#ifndef COORDINATOR_ENGINE_APPLY_APPLY_H
#define COORDINATOR_ENGINE_APPLY_APPLY_H

#include "coordinator/engine/engine_state.h"

/* ---- apply.c: applies records to the engine's state. */

/* Applies one record. ERR_CORRUPT: it is inconsistent with the current state. */
enum err_code
engine_apply(struct engine *engine, const struct record *record, struct err *err);

/* Timestamps, applies and persists a record. An inconsistent record is a bug. */
void engine_emit(struct engine *engine, struct effects *effects, struct record *record);

void sweep_destroy(struct sweep *sweep);

/* It is a trial, not a repeat, and has finished or was pruned. */
bool trial_has_result(const struct trial *trial);
/* Its value may be the sweep's best: it is not excluded, and it finished, or was pruned
 * and the objective keeps the best of its steps. The one definition for the engine; the
 * store's is in standings.h. */
bool trial_ranks(const struct trial *trial);
/* Its result includes a training value, while other runs have validation values. False
 * once its exclusion is recorded, so that a user can undo that. */
bool trial_lacks_validation(const struct trial *trial);

/* Finished and pruned trials. */
uint32_t sweep_done(const struct sweep *sweep);
/* Those of them that have the full fidelity. */
uint32_t sweep_compared(const struct sweep *sweep);
/* Ended trials that count against `budget->trials`. */
uint32_t sweep_spent(const struct sweep *sweep, const struct budget *budget);
/* The same for its own budget, and the open trials. */
uint32_t sweep_begun(const struct sweep *sweep);

/* The number of trials to show progress against; 0: bounded by time only. */
uint64_t sweep_total(const struct sweep *sweep);
/* False if that file puts the trial outside the space. */
bool trial_is_allowed(const struct trial *trial, const struct sweep_spec *spec);

/* Its results in the newest file's order (core/spec/results.h); out: RESULTS_MAX. */
void trial_results(const struct trial *trial, double *out);
/* By the newest file; see fidelity_shortfall. */
double trial_shortfall(const struct trial *trial);
/* That, or its constraint violation; see results_missed. */
double trial_missed(const struct trial *trial);
/* See the order of trials in core/repeat.h. */
bool trial_is_confirmed(const struct trial *trial);
/* True if a ranks before b by their results; see results_before. */
bool trial_is_before(const struct trial *a, const struct trial *b);
/* True if neither has better results than the other. */
bool trials_tie(const struct trial *a, const struct trial *b);
/* Ranks the trials again, because the newest revision may order them differently. */
void sweep_rank_again(struct sweep *sweep);

/* Adds a reported point to the attempt's i-th result. */
void attempt_see(struct attempt *attempt, size_t i, struct report_point report);
/* Reduces the attempt's points for result i; false if it has none. The value may be
 * NaN. */
bool attempt_told(const struct attempt *attempt,
                  size_t i,
                  double *value_out,
                  int64_t *step_out);
/* apply_points.c, for apply.c: adds the record's points to the trial. `attempt` is NULL
 * if they are not from its live attempt. */
void points_take(struct trial *trial,
                 struct attempt *attempt,
                 const struct record *record);
/* The number of the live attempt's entries that were stored when the record was made.
 * Higher numbers arrived later, perhaps after the attempt was lost. Earlier versions
 * did not record it for lost attempts; then all entries count. */
uint64_t entries_in_time(const struct attempt *attempt, const struct record *record);

/* ---- backoff.c: retry causes, back-off ---- */

/* The retry limit that this kind of end counts against; RETRY_CAUSE_NR: none. */
enum retry_cause retry_cause_of(enum attempt_end end);
/* Counts one retry of the trial, for this agent and cause. */
void past_count(struct trial *trial, const struct agent *agent, enum retry_cause cause);
/* Refunds the retries that the agent's failures cost the trial. */
void past_forgive(struct trial *trial, const struct agent *agent);
/* Undoes one past_count, if there was one. */
void past_uncount(struct trial *trial,
                  const struct agent *agent,
                  enum retry_cause cause);
/* Resets the trial's retry count for that cause. */
void past_reset(struct trial *trial, enum retry_cause cause);
/* Delays a queued trial by its back-off, if any, which began at `since`. */
void past_hold(struct engine *engine, struct trial *trial, struct wall since);
void past_hold_for(struct engine *engine,
                   struct trial *trial,
                   enum gpu_need awaits,
                   struct wall since,
                   int64_t wait_ms);
/* Puts the trial at the head of its sweep's queue. */
void queue_add_head(struct trial *trial);
/* Removes a queued trial from its queue or back-off list. */
void past_unlink(struct trial *trial);
/* NULL allowed. */
void past_destroy(struct past *past);
/* If the attempt fails its trial by exceeding a retry limit, prepends the counted
 * attempts to `why`. */
void past_add_evidence(const struct attempt *attempt,
                       const struct rec_ended *ended,
                       struct strbuf *why);
/* After a restart: recomputes each back-off's deadline from the wall clock. */
void engine_resume_holds(struct engine *engine);
/* Makes trials whose back-off has expired available for assignment. */
void engine_release_holds(struct engine *engine, struct effects *effects);

/* ---- apply_edit.c: revisions of a sweep's file. */

/* For sweep_spec_parse; borrows the texts. */
struct sweep_spec_input engine_spec_input(const struct engine *engine,
                                          const char *source,
                                          const char *text,
                                          const char *mlproject);
/* Parses a file that is submitted for this sweep, with the defaults that it began with.
 */
enum err_code sweep_parse_file(const struct sweep *sweep,
                               struct sweep_spec_input input,
                               struct sweep_spec **spec_out,
                               struct err *err);
/* Whether both have the same pruning configuration. */
bool spec_same_rules(const struct sweep_spec *a, const struct sweep_spec *b);
/* Appends a revision; copies the strings and takes ownership of the spec. */
void sweep_add_revision(struct sweep *sweep,
                        const char *text,
                        const char *mlproject,
                        const char *project,
                        struct sweep_spec *spec);
/* Whether the sweep already collects all results that `spec` names. */
bool sweep_gathers(const struct sweep *sweep, const struct sweep_spec *spec);
const struct revision *sweep_newest(const struct sweep *sweep);
/* The file with which the trial's next attempt runs. */
const struct revision *trial_file(const struct trial *trial);
void sweep_free_revisions(struct sweep *sweep);
/* Whether the command or code has changed since its newest attempt was assigned. */
bool trial_ran_old_program(const struct trial *trial);
/* REC_SWEEP_EDITED, REC_PROJECT and REC_PRIOR of this sweep. */
enum err_code apply_to_sweep(const struct engine *engine,
                             struct sweep *sweep,
                             const struct record *record,
                             struct err *err);

/* Sets or removes sweep->step_key if these tags of a record do. */
void sweep_read_step_key(struct sweep *sweep, const struct rec_note *tags, size_t len);

/* ---- apply_taken.c: the parameters that trials of an open sweep have asked for. */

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

/* The point that the trial actually used, mapped to the space `to`, with NaN for
 * parameters that it never requested. Otherwise like space_map_point. */
bool trial_used_point(const struct trial *trial,
                      const struct space *to,
                      double *x_out) MUST_USE;

/* The point with which the trial gets the same values again. `to` extends the layout of
 * its own space. */
void trial_next_point(const struct trial *trial, const struct space *to, double *x_out);

/* ---- for apply.c and apply_attempt.c ---- */

void trial_mark_enqueued(struct trial *trial);
/* A note with an empty value removes the parameter. */
enum err_code
apply_taken(struct trial *trial, const struct rec_taken *taken, struct err *err);
/* trial_next_point for a new attempt; valid as long as the trial. */
const double *trial_keep_point(struct trial *trial, const struct space *to);
/* NULL allowed. */
void taken_destroy(struct taken *taken);
void sweep_free_asked(struct sweep *sweep);

#endif
