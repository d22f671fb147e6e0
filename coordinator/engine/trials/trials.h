/* SPDX-License-Identifier: Apache-2.0 */
/* trials.h – the engine's decisions about running and ended trials. Pure. */
#ifndef COORDINATOR_ENGINE_TRIALS_TRIALS_H
#define COORDINATOR_ENGINE_TRIALS_TRIALS_H

#include "base/json.h"
#include "coordinator/engine/engine_state.h"

/* ---- advice.c: `stop.advisory`: pruning decisions that a trial's program may ignore.
 *
 * An attempt that is advised to stop is not being stopped: attempt.stop stays
 * STOP_NONE, so it is still evaluated, and can be cancelled. Only changes are recorded,
 * as REC_STOP_REQUESTED: STOP_PRUNED gives advice and STOP_NONE withdraws it. The agent
 * receives the same in Stop messages. */

/* Decided by the revision that the attempt was assigned with, which its agent uses. */
bool attempt_gets_advice(const struct attempt *attempt);

/* Whether a verdict on a running attempt must be recorded as a stop, or as advice. */
bool verdict_requests_stop(const struct attempt *attempt,
                           const struct prune_verdict *verdict);
bool verdict_withdraws_advice(const struct attempt *attempt,
                              const struct prune_verdict *verdict);

/* Applies REC_STOP_REQUESTED, whether it is advice or not. */
void attempt_apply_stop(struct attempt *attempt, const struct rec_stop_requested *stop);

/* Repeats the current advice for an agent that may have missed a change. */
void engine_resend_advice(const struct attempt *attempt, struct effects *effects);

/* ---- engine_limits.c: sends agents the pruning thresholds that they apply while
 * disconnected. */

/* Sends the limits, if any, to the attempt's agent. */
void engine_send_limits(struct attempt *attempt, struct effects *effects);
/* Sends changed limits to agents, at a limited rate. Idempotent. */
void engine_push_limits(struct engine *engine, struct effects *effects);
/* When limits of the sweep are to be pushed; false: there is nothing to push. */
bool sweep_limits_due(const struct sweep *sweep, struct mono *at_out);

/* ---- engine_open.c: sweeps with an open space: records the parameters that trials ask
 * for, and grows the space by them. */

/* Records the taken parameters among the notes of a live attempt. */
void engine_take_params(struct engine *engine,
                        const struct attempt *attempt,
                        struct rec_notes notes,
                        struct effects *effects);

/* Grows the space by what the trial has taken, before the attempt's end is recorded. If
 * a concurrent trial has defined one of the names differently, or a repeat could not
 * use the values of its trial, an end with a result
 * becomes a failure, and `cause` gets the reason. */
void engine_learn_space(struct engine *engine,
                        const struct attempt *attempt,
                        struct rec_ended *ended,
                        struct strbuf *cause,
                        struct effects *effects);

/* Grows the space by `params` in one revision, see open_space_extend. */
enum err_code engine_extend_space(struct engine *engine,
                                  struct sweep *sweep,
                                  const json_t *params,
                                  struct effects *effects,
                                  struct err *err);

/* `given`, which was parsed from `input`, extended by the parameters that the open
 * space has gained. NULL if there are none; otherwise the caller destroys it. */
struct sweep_spec *sweep_keep_learned(const struct sweep *sweep,
                                      const struct sweep_spec *given,
                                      struct sweep_spec_input input) MUST_USE;

/* ---- engine_posted.c: forwards metrics that clients log at the coordinator to the
 * agent of the running trial. */

void engine_on_posted(struct engine *engine,
                      const struct event *event,
                      struct effects *effects);
/* Responds to the requests whose tickets are in this recorded report. */
void engine_posted_reported(struct engine *engine,
                            const struct report *report,
                            struct effects *effects);
/* Fails the requests whose attempt has ended or whose agent has disconnected. */
void engine_settle_posted(struct engine *engine, struct effects *effects);

/* ---- engine_promote.c: promotes trials that were paused at a rung. */

/* True if its pruner promotes stopped trials that later rank high enough. */
bool sweep_promotes(const struct sweep *sweep);
/* For apply.c: the rung at which the promoting pruner stopped a trial, or else -1. */
int32_t stopped_at_rung(const struct sweep *sweep, const struct rec_verdict *verdict);
/* It was stopped at a rung from which its trial may be promoted. */
bool attempt_may_return(const struct attempt *attempt);
/* It has attempts left, and needs the same resources as the sweep's other trials. */
bool trial_fits_sweep(const struct trial *trial);
/* For apply.c: a trial on standby will not be promoted. */
void trial_end_standby(struct trial *trial);
/* For apply.c: no trial will be promoted any more. */
void sweep_end_standby(struct sweep *sweep);
/* For apply.c: call after applying a record of the sweep. */
void sweep_promotions_changed(struct sweep *sweep);
/* The trials that can be promoted now, in order, and those that never will be. Requires
 * a trial on standby. */
const struct promotions *sweep_promotions(const struct sweep *sweep);
/* True if a trial can be promoted. */
bool sweep_goes_on(const struct sweep *sweep);
/* The first trial that can be promoted, given the free agent `anywhere`, and its agent;
 * NULL: none. */
struct trial *engine_next_promotion(struct engine *engine,
                                    const struct sweep *sweep,
                                    struct agent *anywhere,
                                    struct agent **agent_out);
bool trial_is_promotable(const struct trial *trial);
/* Describes when a trial on standby will be promoted; for explain.c. */
void standby_print(const struct trial *trial, struct strbuf *out);
/* Why this entry of sweep_promotions is promoted; also appends a description. */
struct rec_verdict trial_promotion(const struct trial *trial, struct strbuf *why);
/* For apply.c: the trial's checkpoint will not be resumed. engine_let_go notifies
 * agents once that is on disk. */
void trial_leave_files(struct trial *trial);
/* Notifies agents of checkpoints that are no longer needed. */
void engine_let_go(struct engine *engine, struct sweep *sweep, struct effects *effects);
/* An agent lists its checkpoints; responds with those that are not needed. */
void engine_on_kept(struct engine *engine,
                    const struct event *event,
                    struct effects *effects);

/* ---- engine_stop.c: early stopping. */

void stopping_fini(struct stopping *stopping);
/* The pruners' view of the sweep, without a trial. */
struct prune_view sweep_view(const struct sweep *sweep);
/* The newest revision has different pruners: discards what was recorded at rungs, and
 * the curves of a different metric. */
void stopping_rules_changed(struct sweep *sweep, const struct sweep_spec *before);
/* Hides excluded trials from the pruners, and restores those included again. */
void stopping_exclusions_changed(struct sweep *sweep);
void trial_drop_curve(struct trial *trial);
/* For apply.c: points of the current attempt (pruners ignore late reports of other
 * attempts), a rung reached, an attempt's end. */
void trial_add_points(struct trial *trial, const struct rec_points *points);
void trial_reached_rung(struct trial *trial, const struct rec_rung *rung);
/* See rec_ended.stop_undone. */
void attempt_undo_stop(const struct attempt *attempt);
void trial_end_curve(struct trial *trial);
/* Another attempt may resume from its checkpoint. */
bool trial_may_resume(const struct trial *trial);
/* Whether it has a directory of `run.checkpoint` that it may resume from. */
static inline bool trial_has_checkpoint(const struct trial *trial)
{
    return trial->joined != NULL && trial->joined->has_directory;
}
/* Whether another agent than the holder can fetch the last save that was sent. */
bool trial_may_download(const struct trial *trial);
/* The last step of its curve; -1: none. */
int64_t trial_last_step(const struct trial *trial);
/* The pruner's verdict on the trial if its curve ended at index `at`; judged: as in
 * struct prune_view. */
void trial_verdict(const struct trial *trial,
                   size_t at,
                   bool judged,
                   struct prune_verdict *out);
/* Converts a stop verdict for recording: from losses to objective values. */
struct rec_verdict verdict_recorded(const struct sweep_spec *spec,
                                    const struct prune_verdict *verdict);
/* Runs the pruner on each step of the attempt's trial after `behind`. */
void engine_judge(struct engine *engine,
                  struct attempt *attempt,
                  int64_t behind,
                  bool judged,
                  struct effects *effects);
/* The trial's current thresholds that its agent can evaluate; returns their number. */
size_t trial_limits(const struct trial *trial,
                    struct prune_memo *memo,
                    struct limit *out,
                    size_t max);

/* Records that an agent pruned a live attempt itself, unless it is already pruned. */
void engine_stopped_by_agent(struct engine *engine,
                             const struct attempt *attempt,
                             const struct rec_verdict *verdict,
                             const char *cause,
                             struct effects *effects);
/* Asks a live attempt to stop, once. */
void engine_stop_attempt(struct engine *engine,
                         struct attempt *attempt,
                         enum stop_reason reason,
                         const char *cause,
                         struct effects *effects);
/* The same for a user, whose trial is then cancelled although the sweep goes on. */
void engine_cancel_attempt(struct engine *engine,
                           struct attempt *attempt,
                           const char *cause,
                           struct effects *effects);

/* ---- engine_trial.c: handles the reports and the completion of attempts. */

void engine_on_report(struct engine *engine,
                      const struct event *event,
                      struct effects *effects);
/* It is the attempt with this key, and runs on that agent. False for NULL. */
bool attempt_is_agents(const struct attempt *attempt,
                       const struct agent *agent,
                       struct attempt_key key);
void engine_on_log(struct engine *engine,
                   const struct event *event,
                   struct effects *effects);
/* The agent may delete its checkpoint directory: the trial is over, or it resumed from
 * another agent's. That of a failed trial is kept for a retry. */
bool checkpoint_is_over(const struct trial *trial, const struct agent *agent);
/* Why the trial's next attempt starts with an empty checkpoint directory. */
const char *trial_fresh_cause(const struct trial *trial);
/* Ends a live attempt as lost, because its agent can no longer report on it. */
void engine_lose(struct engine *engine,
                 struct attempt *attempt,
                 bool counts,
                 const char *cause,
                 struct effects *effects);

/* ---- repeats.c: trials that run several times (`repeats`, `winnow confirm`).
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

/* Whether its first run has finished and it is waiting for its repeats. */
static inline bool trial_awaits_runs(const struct trial *trial)
{
    return trial->state == TRIAL_RUNNING && trial->live == NULL;
}

/* ---- repeats.c: deciding ---- */

/* Whether the trial, whose own run finishes with this value, is to be repeated. If its
 * results rule that out, appends the reason to `cause`. */
bool trial_runs_again(const struct trial *trial, double value, struct strbuf *cause);
/* Call when an attempt of the trial or of a repeated run has ended, or was cancelled.
 * `retried`: run->retried before that. Queues more runs, or records the combined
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
/* Whether an edit from `was` to `spec` leaves finished trials with too few runs. */
bool sweep_lacks_runs(const struct sweep *sweep,
                      const struct sweep_spec *was,
                      const struct sweep_spec *spec);
/* Corrects the results of a cell that still include seeds which were removed; see
 * rules_drop_removed_seeds. */
void engine_drop_removed_seeds(struct engine *engine,
                               const struct sweep *sweep,
                               struct effects *effects);
void engine_fail_queued(struct engine *engine,
                        struct trial *trial,
                        const char *cause,
                        struct effects *effects);
/* After the edit, queues those runs and leaves removed seeds out of the results. */
void engine_follow_seeds(struct engine *engine,
                         const struct sweep *sweep,
                         const struct sweep_spec *was,
                         struct effects *effects);
/* Sets TAG_SEED, if the run that was just assigned needs it. */
void engine_tag_moved_seed(struct engine *engine,
                           const struct trial *run,
                           struct effects *effects);
/* Refuses a next file that would give a trial more than RUNS_MAX runs. */
enum err_code sweep_check_seeds(const struct sweep *sweep,
                                const struct sweep_spec *spec,
                                struct err *err);
/* Whether it has finished, but has repeats to retry in one of these states (bits). */
bool trial_has_lost_runs(const struct trial *trial, unsigned states);
enum requeue {
    REQUEUE_AUTOMATIC,
    REQUEUE_BY_USER,
    REQUEUE_CLEAN /* by the user, without its checkpoint */
};
/* Requeues such a trial, or a failed or cancelled one. If its first run finished,
 * requeues only the cancelled repeats and, with `by_user`, the failed ones. */
void engine_queue_again(struct engine *engine,
                        const struct trial *trial,
                        enum requeue how,
                        const char *cause,
                        struct effects *effects);
/* Completes the trials whose failed repeats no longer wait for a second node. */
void engine_conclude_trials(struct engine *engine,
                            struct sweep *sweep,
                            struct effects *effects);

/* engine_confirm.c: STEER_CONFIRM. */
void engine_on_confirm(struct engine *engine,
                       struct sweep *sweep,
                       const struct event *event,
                       struct effects *effects);

/* ---- apply_runs.c: for the files that apply records ---- */

/* REC_TRIAL_CREATED of a further run. */
enum err_code apply_run_created(const struct sweep *sweep,
                                const struct record *record,
                                struct err *err);
/* An attempt of the trial has ended with a value. */
void apply_own_run_over(struct trial *trial);
/* The REC_TRIAL_STATE with the combined result of all runs. */
enum err_code
apply_runs_over(struct trial *trial, const struct rec_trial_state *to, struct err *err);

/* ---- retention.c: decides which trials keep their artifacts. */

/* A trial ended with a value. */
void keep_rank(struct trial *trial);
/* Whether it is on the Pareto front, with results that no other trial there has. */
bool keep_is_news(const struct trial *trial);
/* An edit has changed how results are ranked. */
void keep_rank_again(struct sweep *sweep);
/* Finds the best trials again after exclusions have changed. */
void keep_rank_all(struct sweep *sweep);
/* A pruned trial is promoted. */
void keep_forget(const struct trial *trial);
/* The best trials now, the best first; the caller frees the list. */
struct trial **keep_best_now(const struct sweep *sweep, size_t *len_out);
/* After an edit of the ranking: drops the files of trials that were among the best
 * `before` and no longer are. */
void keep_decide_again(struct engine *engine,
                       const struct sweep *sweep,
                       struct trial *const *before,
                       size_t len,
                       struct effects *effects);
/* The i-th rule of `artifacts` as it applies. */
struct artifact_rule keep_rule_at(const struct sweep *sweep, size_t i);
/* Whether REC_FILES_RANKED covers its files. */
bool rule_ranks_files(const struct artifact_rule *rule);
/* An attempt or a trial ended: drops files that the sweep's rules do not keep. */
void keep_decide(struct engine *engine,
                 const struct trial *trial,
                 struct effects *effects);

/* ---- kept_files.c: `keep_files`. */

bool keeps_work_files(const struct revision *revision);
bool keeps_checkpoints(const struct sweep_spec *spec);
/* Whether its files would be neither kept nor resumed if it ended as pruned now. */
bool attempt_discards_files(const struct attempt *attempt);
/* Deletes the archives from which another agent would resume it. */
void kept_files_drop_saves(struct engine *engine,
                           const struct trial *trial,
                           struct effects *effects);
void kept_files_trial_ended(struct engine *engine,
                            const struct trial *trial,
                            struct effects *effects);
/* Applies a lower `keep_files` to the stored files. */
void kept_files_edited(struct engine *engine,
                       const struct sweep *sweep,
                       const struct keep_files *before,
                       struct effects *effects);
/* Checks the files of all trials. */
void kept_files_review(struct engine *engine,
                       const struct sweep *sweep,
                       struct effects *effects);
/* A trial has failed for lack of space, so the runners-up make room for its retry. The
 * second time, the sweep pauses. */
void kept_files_disk_full(struct engine *engine,
                          const struct trial *trial,
                          bool fills_disks,
                          const char *why,
                          struct effects *effects);
void engine_on_files(struct engine *engine,
                     const struct ev_files *files,
                     struct effects *effects);
/* Copies the first warning of each kind about a trial's files to its sweep. */
void keep_forward_warnings(struct engine *engine,
                           const struct trial *trial,
                           const struct rec_notes *notes,
                           struct effects *effects);

/* ---- validation.c: excludes trials that ended before their first validation. */

/* Call it after the record of a result, before files are dropped because of it. */
void validation_review(struct engine *engine,
                       const struct trial *trial,
                       struct effects *effects);

/* ---- interruption.c */

/* Before the judged end is recorded. `cause` is that of the agent's report. */
void interruption_report(const struct engine *engine,
                         const struct attempt *attempt,
                         const struct rec_ended *ended,
                         const char *cause,
                         struct effects *effects);
/* A lost attempt continues after all. */
void interruption_report_return(const struct attempt *attempt, struct effects *effects);

#endif
