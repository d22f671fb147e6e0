/* SPDX-License-Identifier: Apache-2.0 */
/* engine_trial.c – what attempts report, and what becomes of their trials.
 * Owns dedupe by sequence number, fencing, the objective's reading and the retry
 * decision. Knows the space of states an attempt can end in. Does not know connections.
 *
 * Entries of an attempt are numbered from 1 without gaps. A report that begins behind
 * what is recorded is cut, one that begins beyond it is answered with "send again from
 * …". What a superseded attempt says is kept as its own history and acknowledged, so
 * that its agent can let go of it.
 */
#include "coordinator/engine/trials/trials.h"

#include <math.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/curves/continuation.h"
#include "coordinator/engine/curves/overrun.h"
#include "coordinator/engine/engine_model.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/in_place.h"
#include "coordinator/engine/trials/job_end.h"
#include "coordinator/engine/trials/population.h"
#include "coordinator/engine/trials/whole_job.h"
#include "core/cause.h"
#include "core/tracking/endpoint.h"

/* ---- reading a report ---- */

/* A report cut down to the entries that are not recorded yet. */
struct fresh {
    bool started;
    size_t point_from;
    size_t note_from;
    bool ended;
    uint64_t seq; /* number of the entry before the first fresh one */
};

/* Entries of one sort are skipped before those of the next. */
static size_t skip(uint64_t *skipped, size_t available)
{
    size_t n = *skipped < available ? (size_t)*skipped : available;
    *skipped -= n;
    return n;
}

static struct fresh report_cut(const struct report *report, uint64_t recorded)
{
    uint64_t behind = recorded + 1 - report->first_seq;
    struct fresh fresh = { .seq = recorded };
    fresh.started =
        skip(&behind, report->has_started ? 1 : 0) == 0 && report->has_started;
    fresh.point_from = skip(&behind, report->points.len);
    fresh.note_from = skip(&behind, report->notes.len);
    fresh.ended = report->has_ended;
    return fresh;
}

static void send_ack(struct effects *effects, uint64_t peer, struct msg_ack ack)
{
    struct message message = { .kind = TO_AGENT_ACK, .as.ack = ack };
    engine_send(effects, peer, message);
}

/* ---- recording it ---- */

static struct record
record_for(const struct trial *trial, struct attempt_key key, enum record_kind kind)
{
    return (struct record){ .kind = kind, .key = key, .run_key = trial->run_key };
}

const char *trial_fresh_cause(const struct trial *trial)
{
    bool gap = trial->joined != NULL && trial->joined->from_scratch;
    if (gap && trial->joined->is_clean_retry) {
        return "starts from scratch: it was retried with --clean";
    }
    return gap ? CAUSE_FROM_SCRATCH : CAUSE_FRESH;
}

static void keep_started(struct engine *engine,
                         const struct trial *trial,
                         const struct report *report,
                         uint64_t seq,
                         struct effects *effects)
{
    struct record record = record_for(trial, report->key, REC_STARTED);
    record.seq = seq;
    record.as.started = report->started;
    record.cause =
        trial->live->fresh && !report->started.resumed && trial->member == NULL
            ? trial_fresh_cause(trial)
            : NULL;
    engine_emit(engine, effects, &record);
    if (trial->newest > 1 && !report->started.resumed) {
        kept_files_drop_saves(engine, trial, effects);
    }
}

/* The points from index `from` on, numbered from first_seq. */
static struct rec_points
points_from(const struct report *report, size_t from, uint64_t first_seq, bool fenced)
{
    struct rec_points points = report->points;
    points.first_seq = first_seq;
    points.fenced = fenced;
    points.len -= from;
    points.name += from;
    points.step += from;
    points.time_ms += from;
    points.value += from;
    return points;
}

static void keep_points(struct engine *engine,
                        const struct trial *trial,
                        struct attempt_key key,
                        struct rec_points points,
                        struct effects *effects)
{
    struct record record = record_for(trial, key, REC_POINTS);
    points.joined = trial->resumed;
    record.as.points = points;
    record.seq = points.first_seq + points.len - 1;
    engine_emit(engine, effects, &record);
}

static void keep_notes(struct engine *engine,
                       const struct trial *trial,
                       const struct report *report,
                       size_t from,
                       uint64_t last_seq,
                       struct effects *effects)
{
    struct record record = record_for(trial, report->key, REC_NOTES);
    size_t len = report->notes.len - from;
    AUTO_FREE struct rec_note *notes =
        mem_dup(report->notes.notes + from, len * sizeof *notes);
    for (size_t i = 0; i < len; i++) {
        if (notes[i].kind == NOTE_REQUEST
            && endpoint_makes_run(endpoint_named(notes[i].name))) {
            notes[i].run_key = engine_take_run_key(engine);
        }
    }
    record.seq = last_seq;
    record.receipt = report_receipt(trial, report);
    record.as.notes.notes = notes;
    record.as.notes.len = len;
    engine_emit(engine, effects, &record);
}

/* ---- the end of an attempt ---- */

static bool may_retry(const struct trial *trial, enum attempt_end end)
{
    const struct retry_limits *limits = &trial->sweep->spec->run.retry;
    switch (end) {
    case END_EXITED:
    case END_FAILED:
        return trial->retries[RETRY_FAILED] < limits->failed;
    case END_LOST:
        return trial->retries[RETRY_LOST] < limits->lost;
    case END_PREEMPTED:
        return trial->retries[RETRY_PREEMPTED] < limits->preempted;
    case END_OOM:
        return trial->retries[RETRY_OOM] < limits->oom;
    case END_TIMEOUT:
        return trial->retries[RETRY_TIMEOUT] < limits->timeout;
    case END_CANCELLED: /* recalled before it started */
        return true;
    case END_NONE:
    case END_PRUNED:
    case ATTEMPT_END_NR:
        return false;
    }
    UNREACHABLE();
}

/* Queued again if the limits and the sweep allow it; what it is otherwise. */
static enum trial_state state_after_failure(const struct engine *engine,
                                            const struct attempt *attempt,
                                            enum attempt_end end)
{
    const struct sweep *sweep = attempt->trial->sweep;
    bool over = sweep_is_over(engine, sweep, NULL)
                && !(attempt->trial->retried && sweep->state == SWEEP_RUNNING);
    /* The sweep may have been continued while the attempt was being cancelled. */
    bool cancels =
        attempt->stop == STOP_CANCELLED
        && (attempt->trial->stopped_alone || sweep_is_over(engine, sweep, NULL));
    if (cancels || (over && end != END_FAILED)) {
        return TRIAL_CANCELLED;
    }
    if (!over && may_retry(attempt->trial, end)) {
        return TRIAL_QUEUED;
    }
    return TRIAL_FAILED;
}

static bool
objective_so_far(const struct attempt *attempt, double *value_out, int64_t *step_out)
{
    return attempt_result(attempt, 0, value_out, step_out);
}

/* Whether a value of the newest file's i-th result is unusable. */
static bool is_unusable(const struct sweep *sweep, size_t i, double value)
{
    return isnan(value)
           || (i < objectives_len(sweep->spec)
               && objective_diverged(results_at(sweep->spec, i), value));
}

/* The first result of the newest file that the trial has not reported, or whose value
 * is unusable; NULL: none. *value_out is that value, or 0 if it was not reported. */
static const char *result_missing(const struct attempt *attempt, double *value_out)
{
    const struct sweep *sweep = attempt->trial->sweep;
    const struct revision *newest = sweep_newest(sweep);
    for (size_t i = 0; i < results_len(newest->spec); i++) {
        double value = 0;
        int64_t step = 0;
        bool has = attempt_result(attempt, newest->from[i], &value, &step);
        if (!has || is_unusable(sweep, i, value)) {
            *value_out = has ? value : 0;
            return results_at(newest->spec, i)->metric;
        }
    }
    return NULL;
}

/* What an exit status of 0 means: finished when all results were seen and are numbers.
 */
static void judge_exit(const struct engine *engine,
                       const struct attempt *attempt,
                       struct rec_ended *ended,
                       struct strbuf *cause)
{
    double value = 0;
    const char *missing = result_missing(attempt, &value);
    if (missing != NULL) {
        strbuf_addf(cause,
                    isnan(value)   ? "'%s' is not a number"
                    : isinf(value) ? "'%s' diverged to infinity"
                                   : "exit status 0 without '%s'",
                    missing);
        ended->state = state_after_failure(engine, attempt, END_EXITED);
        return;
    }
    ended->has_value = objective_so_far(attempt, &ended->value, &ended->step);
    ended->state = trial_runs_again(attempt->trial, ended->value, cause)
                       ? TRIAL_RUNNING
                       : TRIAL_FINISHED;
}

/* An agent says that a program ended by itself only when no signal went to it. One that
 * a rule wanted to stop had done all its work by then, unless it diverged. */
static bool was_stopped(const struct attempt *attempt)
{
    double value = 0;
    return attempt->stop == STOP_PRUNED && result_missing(attempt, &value) != NULL;
}

/* The results besides the objective that are known; room: RESULTS_MAX. */
static size_t list_results(const struct attempt *attempt, struct rec_result *list)
{
    const struct sweep_spec *gathers = attempt->trial->sweep->gathers->spec;
    size_t len = 0;
    for (size_t i = 1; i < results_len(gathers); i++) {
        const struct objective *of = results_at(gathers, i);
        int64_t step = 0;
        list[len].metric = of->metric;
        list[len].read = (uint32_t)objective_reads(of);
        len += attempt_result(attempt, i, &list[len].value, &step)
                       && !isnan(list[len].value)
                   ? 1
                   : 0;
    }
    return len;
}

/* A program may have been ended between its last checkpoint and the report after it,
 * which nobody can detect. */
static void warn_of_old_value(const struct attempt *attempt,
                              const struct rec_ended *ended,
                              struct strbuf *cause)
{
    if (ended->state == TRIAL_FINISHED && attempt->seen.len == 0 && cause->len == 0
        && !attempt->trial->sweep->spec->no_objective) {
        strbuf_addf(
            cause,
            "attempt %u resumed and reported no '%s': the value is that of step %lld",
            attempt->number,
            results_at(attempt->trial->sweep->gathers->spec, 0)->metric,
            (long long)ended->step);
    }
}

/* The end was not the trial's fault, so it is requeued without using a retry. */
static bool is_excused(const struct engine *engine,
                       const struct attempt *attempt,
                       const struct rec_ended *ended)
{
    bool failed = ended->end == END_FAILED || ended->end == END_OOM;
    enum blame blame = blame_for(attempt_evidence(attempt, ended));
    if (((failed && attempt->agent->quarantined) || blame == BLAME_NODE)
        && ran_undisturbed(attempt->stop)
        && others_can(engine, attempt->agent, attempt->trial->sweep)) {
        return true;
    }
    return (ended->unprepared && unprepared_requeues(engine, attempt))
           || ((ended->log_actions & LOG_EXCLUDE_AGENT) != 0
               && ended->end == END_FAILED)
           || (blame == BLAME_NEIGHBOR && attempt_may_await_gpu(attempt, ended));
}

static void judge_end(const struct engine *engine,
                      const struct attempt *attempt,
                      struct rec_ended *ended,
                      struct strbuf *cause)
{
    if (is_excused(engine, attempt, ended)) {
        ended->state = state_after_failure(engine, attempt, END_CANCELLED);
        ended->counts = false;
        strbuf_adds(cause, cause->len == 0 ? gpu_excuse(ended) : "");
        return;
    }
    switch (ended->end) {
    case END_EXITED:
        if (!was_stopped(attempt)) {
            judge_exit(engine, attempt, ended, cause);
            warn_of_old_value(attempt, ended, cause);
            return;
        }
        ended->end = END_PRUNED;
        /* fall through */
    case END_PRUNED:
        if (attempt->last_step > 0 && result_missing(attempt, &ended->value) == NULL) {
            judge_exit(engine, attempt, ended, cause); /* it has done all its steps */
            return;
        }
        ended->state = TRIAL_PRUNED;
        ended->standby = attempt_may_return(attempt);
        ended->has_value = objective_so_far(attempt, &ended->value, &ended->step)
                           && !is_unusable(attempt->trial->sweep, 0, ended->value);
        return;
    case END_FAILED:
    case END_CANCELLED:
    case END_LOST:
    case END_PREEMPTED:
    case END_OOM:
    case END_TIMEOUT:
        ended->state = state_after_failure(
            engine, attempt, ended->advanced ? END_CANCELLED : ended->end);
        return;
    case END_NONE:
    case ATTEMPT_END_NR:
        break;
    }
    UNREACHABLE();
}

/* "'acc', 'loss'", the one nearest to the wanted name first. */
static void
print_names(const struct sweep *sweep, const char *wanted, struct strbuf *out)
{
    size_t len = map_str_len(&sweep->names);
    AUTO_FREE const char **names = mem_alloc_array(len, sizeof *names);
    size_t pos = 0;
    for (size_t i = 0; i < len; i++) {
        (void)map_str_next(&sweep->names, &pos, &names[i], NULL);
    }
    const char *nearest = str_nearest(str_from(wanted), names, len);
    if (nearest != NULL) {
        strbuf_addf(out, "'%s'", nearest);
    }
    for (size_t i = 0; i < len; i++) {
        if (names[i] != nearest) {
            strbuf_addf(out, "%s'%s'", out->len > 0 ? ", " : "", names[i]);
        }
    }
}

static bool is_first_try(const struct trial *trial)
{
    const uint32_t *counts = trial->sweep->counts;
    return trial->of == NULL && counts[TRIAL_FINISHED] + counts[TRIAL_PRUNED] == 0;
}

/* A result never came and no trial before produced it: most likely its name is wrong,
 * so stop before more is spent. */
static void pause_without_result(struct engine *engine,
                                 struct sweep *sweep,
                                 uint32_t number,
                                 const char *wanted,
                                 struct effects *effects)
{
    AUTO_STRBUF struct strbuf seen = STRBUF_INIT(CAUSE_BYTES_MAX / 2);
    print_names(sweep, wanted, &seen);
    AUTO_FREE char *cause =
        seen.len > 0 ? mem_printf("trial %u ended without '%s'; it reported %s", number,
                                  wanted, strbuf_cstr(&seen))
                     : mem_printf("trial %u ended without '%s' and reported no metric",
                                  number, wanted);
    engine_set_sweep_state(engine, sweep, SWEEP_PAUSED, cause, effects);
}

/* Its programs cannot run at that agent, and nobody else is at work on it. */
static void pause_unprepared(struct engine *engine,
                             struct sweep *sweep,
                             const struct agent *agent,
                             const char *why,
                             struct effects *effects)
{
    AUTO_FREE char *cause = mem_printf("agent '%s' could not prepare it: %s", agent->id,
                                       why != NULL ? why : "no reason given");
    engine_set_sweep_state(engine, sweep, SWEEP_PAUSED, cause, effects);
}

/* True when a rule keeps it from being tried again; an attempt that was given up or
 * taken away is another matter. */
static bool judge_log(struct rec_ended *ended)
{
    bool failed = ended->end == END_EXITED || ended->end == END_FAILED
                  || ended->end == END_OOM || ended->end == END_TIMEOUT;
    bool final = failed && ended->state == TRIAL_QUEUED
                 && (ended->log_actions & (LOG_NO_RETRY | LOG_FAIL_SWEEP)) != 0;
    if (final) {
        ended->state = TRIAL_FAILED;
    }
    return final;
}

/* A search has other points to try, but a single command has only its other seeds. A
 * diverged training may also crash. It is not taken for that if it has reported
 * nothing, or has a checkpoint for `retry` to resume. */
static void judge_first_seed(const struct attempt *attempt, struct rec_ended *ended)
{
    const struct trial *trial = attempt->trial;
    const struct sweep_spec *spec = trial->sweep->spec;
    if (!spec->once || spec->repeats.most <= 1 || trial->of != NULL
        || ended->state != TRIAL_FAILED
        || (ended->end != END_EXITED && ended->end != END_FAILED)
        || ended->log_actions != 0) {
        return;
    }
    double value = 0;
    bool has_diverged = result_missing(attempt, &value) != NULL && !isfinite(value);
    bool has_crashed = ended->end == END_FAILED && !ended->gpu_out_of_memory
                       && attempt->seen.len > 0 && !trial_has_checkpoint(trial);
    if (has_diverged || has_crashed) {
        ended->has_value = true;
        ended->value = (double)NAN;
        ended->state = TRIAL_RUNNING;
    }
}

/* What rules of `on_log` demand beyond the trial. */
static void obey_log(struct engine *engine,
                     const struct trial *trial,
                     const struct agent *agent,
                     unsigned actions,
                     const char *why,
                     struct effects *effects)
{
    struct sweep *sweep = trial->sweep;
    if ((actions & LOG_EXCLUDE_AGENT) != 0) {
        engine_recall_waiting(engine, agent, sweep, "its agent was excluded", effects);
    }
    if ((actions & LOG_FAIL_SWEEP) != 0 && !sweep_state_is_final(sweep->state)) {
        AUTO_FREE char *cause = mem_printf("trial %u: %s", trial->number, why);
        engine_set_sweep_state(engine, sweep, SWEEP_FAILED, cause, effects);
    } else if ((actions & LOG_EXCLUDE_AGENT) != 0 && sweep->state == SWEEP_RUNNING
               && !others_can(engine, agent, sweep)) {
        AUTO_FREE char *cause = mem_printf(
            "agent '%s' was excluded and no other can run it: %s", agent->id, why);
        engine_set_sweep_state(engine, sweep, SWEEP_PAUSED, cause, effects);
    }
}

/* It lacked space again, and another node would hardly do better. */
static bool attempt_fills_disks(const struct engine *engine,
                                const struct attempt *attempt,
                                const struct rec_ended *ended)
{
    const struct trial *trial = attempt->trial;
    return attempt->lacked_space && trial->full_node != NULL
           && (blame_for(attempt_evidence(attempt, ended)) == BLAME_POINT
               || !others_can(engine, attempt->agent, trial->sweep));
}

static void review_results(struct engine *engine,
                           const struct trial *trial,
                           const struct rec_ended *ended,
                           struct effects *effects)
{
    validation_review(engine, trial, effects);
    if (ended->steps.longest > 0) {
        overrun_review(engine, trial->sweep, effects);
    }
}

/* Decides what becomes of the trial and records it. `ended` holds what the agent said
 * (or what was concluded about it). */
static void end_attempt(struct engine *engine,
                        struct attempt *attempt,
                        struct rec_ended ended,
                        uint64_t seq,
                        const char *cause,
                        struct effects *effects)
{
    struct trial *trial = attempt->trial;
    struct sweep *sweep = trial->sweep;
    AUTO_STRBUF struct strbuf why = STRBUF_INIT(CAUSE_BYTES_MAX);
    AUTO_STRBUF struct strbuf gap = STRBUF_INIT(CAUSE_BYTES_MAX);
    attempt->steps_counted = ended.steps_counted;
    attempt->lacked_space = cause_is(cause, CAUSE_NO_SPACE);
    continuation_see_end(engine, attempt, &ended, effects);
    engine_learn_space(engine, attempt, &ended, &why, effects);
    judge_gap(attempt, &ended, &why, &gap);
    population_see_end(engine, attempt, &ended, effects);
    overrun_see_end(engine, attempt, &ended, &gap, effects);
    judge_whole_job(engine, attempt, &ended, &why);
    double value = 0;
    const char *missing =
        ended.end == END_EXITED ? result_missing(attempt, &value) : NULL;
    struct rec_result results[RESULTS_MAX];
    attempt_judge_gpu(engine, attempt, missing != NULL, !isfinite(value), &ended);
    judge_end(engine, attempt, &ended, &why);
    population_set_result(attempt, &ended);
    bool no_retry = judge_log(&ended);
    judge_first_seed(attempt, &ended);
    ended.stop_undone = (attempt->stop == STOP_PRUNED || attempt->advice.stop)
                        && (ended.state == TRIAL_QUEUED || ended.state == TRIAL_FAILED);
    strbuf_adds(&why, why.len == 0 && cause != NULL ? cause : "");
    strbuf_adds(&why, no_retry ? "; not tried again, by on_log" : "");
    past_add_evidence(attempt, &ended, &why);
    strbuf_adds(&why, why.len > 0 && gap.len > 0 ? "; " : "");
    strbuf_add_str(&why, strbuf_str(&gap));
    warn_of_lost_files(trial, &ended, &why);
    struct agent *agent = attempt->agent;
    bool unprepared = ended.unprepared && ended.end == END_FAILED
                      && !others_work(engine, agent, sweep);
    if (ended.unprepared) {
        engine_forget_sent(attempt);
    }
    struct record record = record_for(trial, attempt_key_of(attempt), REC_ENDED);
    record.seq = seq;
    record.cause = why.len > 0 ? strbuf_cstr(&why) : NULL;
    record.as.ended = ended;
    bool retried = trial->retried;
    bool fills_disks = attempt_fills_disks(engine, attempt, &ended);
    record.as.ended.results = ended.has_value ? results : NULL;
    record.as.ended.results_len = ended.has_value ? list_results(attempt, results) : 0;
    packing_see_end(engine, attempt, &ended, effects);
    interruption_report(engine, attempt, &ended, cause, effects);
    engine_emit(engine, effects, &record); /* attempt is gone now */
    agent_review_places(engine, agent);
    review_results(engine, trial, &ended, effects);
    keep_decide(engine, trial, effects);
    engine_run_over(engine, trial, retried, effects);
    if (missing != NULL && isfinite(value) && is_first_try(trial)
        && sweep->state == SWEEP_RUNNING && !ended.gpu_out_of_memory
        && !ended.gpu_was_shared && !may_be_the_nodes_fault(engine, trial)) {
        pause_without_result(engine, sweep, trial->number, missing, effects);
    }
    if (unprepared && sweep->state == SWEEP_RUNNING) {
        pause_unprepared(engine, sweep, agent, cause, effects);
    }
    if (cause_is(cause, CAUSE_NO_SPACE)) {
        kept_files_disk_full(engine, trial, fills_disks, cause, effects);
    }
    obey_log(engine, trial, agent, ended.log_actions,
             text_or(cause, "a line of its output"), effects);
    if (trial->state == TRIAL_FAILED) {
        engine_on_trial_failed(engine, sweep, record.cause, effects);
    }
    job_end_see_attempt(engine, trial, agent, &record, effects);
}

void engine_lose(struct engine *engine,
                 struct attempt *attempt,
                 bool counts,
                 const char *cause,
                 struct effects *effects)
{
    struct rec_ended ended = { .end = END_LOST,
                               .counts = counts,
                               .end_ms = engine->wall.ms };
    end_attempt(engine, attempt, ended, attempt->seq, cause, effects);
}

/* ---- reports ---- */

/* What did not start costs no try, nor does what we ended by shutting down. */
static bool end_counts(const struct engine *engine,
                       const struct attempt *attempt,
                       const struct report *report)
{
    bool started = attempt->started || report->has_started;
    switch (report->ended.end) {
    case END_CANCELLED:
        return false;
    case END_PREEMPTED:
        return started && !engine->draining;
    case END_NONE:
    case END_EXITED:
    case END_FAILED:
    case END_PRUNED:
    case END_LOST:
    case END_TIMEOUT:
    case END_OOM:
    case ATTEMPT_END_NR:
        return true;
    }
    UNREACHABLE();
}

static bool has_advanced(const struct trial *trial, const struct report *report)
{
    return report->ended.end == END_PREEMPTED && trial->joined != NULL
           && joined_advanced(trial->joined, report->key.attempt, &report->ended);
}

static struct rec_ended ended_from_report(const struct engine *engine,
                                          const struct attempt *attempt,
                                          const struct report *report)
{
    struct rec_ended ended = report->ended;
    ended.fenced = false;
    ended.standby = false;
    ended.has_value = false;
    ended.value = 0;
    ended.step = 0;
    ended.gpu_mask = ended.gpu_mask != attempt->gpu_mask ? ended.gpu_mask : 0;
    /* A local checkpoint that is left behind in each job gets the trial nowhere, and
     * neither does one that the program cannot resume from. */
    bool moved = attempt->fresh && !attempt->trial->resumed
                 && trial_holder(attempt->trial) != NULL;
    /* Only its steps show that a program resumes from a directory of its own. */
    bool may_resume = trial_has_checkpoint(attempt->trial) || attempt->trial->resumed;
    ended.checkpoint_changed &= may_resume || !attempt->discards_resume;
    ended.advanced = !moved && may_resume && !attempt->discards_resume
                     && has_advanced(attempt->trial, report);
    ended.counts = !ended.advanced && end_counts(engine, attempt, report);
    return ended;
}

static void take_fresh(struct engine *engine,
                       struct attempt *attempt,
                       const struct report *report,
                       struct effects *effects)
{
    struct fresh fresh = report_cut(report, attempt->seq);
    struct trial *trial = attempt->trial;
    uint64_t last = report->first_seq + report_entries(report) - 1;
    uint64_t seq = fresh.seq;
    if (fresh.started) {
        seq++;
        /* Else the end carries the start's time. */
        if (!fresh.ended || trial_has_checkpoint(trial)
            || (trial->joined != NULL && trial->joined->parts.len > 1)) {
            keep_started(engine, trial, report, seq, effects);
        }
    }
    if (report->notes.len > fresh.note_from) { /* first, since pruners use them */
        struct rec_notes notes = { report->notes.notes + fresh.note_from,
                                   report->notes.len - fresh.note_from };
        engine_take_params(engine, attempt, notes, effects);
    }
    if (report->points.len > fresh.point_from) {
        struct rec_points points =
            points_from(report, fresh.point_from, seq + 1, false);
        continuation_see_points(engine, attempt, &points, effects);
        int64_t behind = trial_last_step(trial);
        keep_points(engine, trial, report->key, points, effects);
        overrun_see_points(engine, attempt, effects);
        packing_see_report(engine, attempt, effects);
        engine_judge(engine, attempt, behind, report->judged, effects);
    }
    if (report->notes.len > fresh.note_from) {
        trial_note_files(engine, trial, &report->notes, effects);
        keep_notes(engine, trial, report, fresh.note_from,
                   last - (fresh.ended ? 1u : 0u), effects);
    }
    if (fresh.ended && report->stopped_by.rule != NULL) {
        engine_stopped_by_agent(engine, attempt, &report->stopped_by, report->cause,
                                effects);
    }
    in_place_see_report(engine, attempt, report, effects);
    if (fresh.ended) {
        end_attempt(engine, attempt, ended_from_report(engine, attempt, report), last,
                    report->cause, effects);
    }
}

/* Words of an attempt that is not, or no longer, its trial's live one. */
static void take_superseded(struct engine *engine,
                            const struct trial *trial,
                            const struct report *report,
                            struct effects *effects)
{
    if (report->points.len > 0) {
        keep_points(engine, trial, report->key,
                    points_from(report, 0,
                                report->first_seq + (report->has_started ? 1u : 0u),
                                report->key.attempt != trial->newest),
                    effects);
    }
    engine_take_late_files(engine, trial, report, effects);
    /* A restarted agent makes up an end for an attempt whose exit it did not see. */
    const struct rec_ended *ended = &report->ended;
    bool seen = ended->end != END_LOST || ended->exit_status >= 0 || ended->signal != 0;
    if (report->has_ended && seen && trial_has_checkpoint(trial)
        && joined_awaits(trial->joined, report->key.attempt)) {
        struct record record = record_for(trial, report->key, REC_LATE_END);
        record.as.ended = (struct rec_ended){ .end = ended->end,
                                              .steps_counted = ended->steps_counted,
                                              .advanced = has_advanced(trial, report) };
        engine_emit(engine, effects, &record);
    }
}

bool attempt_is_agents(const struct attempt *attempt,
                       const struct agent *agent,
                       struct attempt_key key)
{
    return attempt != NULL && !attempt->suspect && attempt->number == key.attempt
           && attempt->agent == agent;
}

bool checkpoint_is_over(const struct trial *trial, const struct agent *agent)
{
    enum checkpoint_kind kind = trial->sweep->spec->run.checkpoint;
    bool is_back = trial->live != NULL && trial->live->agent == agent;
    const struct agent *holder = trial_holder(trial);
    bool moved = !is_back && holder != NULL && holder != agent;
    bool may_continue =
        trial->state == TRIAL_FAILED || trial->cut_by_stop || trial->stopped_alone;
    bool over = trial->runs != NULL /* its own run has finished */
                || (trial_state_is_final(trial->state) && !may_continue);
    bool stands_by = standby_rung(&trial->sweep->stopping.standby, trial->number) >= 0
                     && !trial->joined->let_go;
    return kind != CHECKPOINT_NONE && (moved || (over && !stands_by));
}

void engine_on_report(struct engine *engine,
                      const struct event *event,
                      struct effects *effects)
{
    const struct report *report = &event->as.report;
    struct agent *agent = NULL;
    uint64_t len = report_entries(report);
    if (!engine_reporter(engine, event, &agent, effects) || len == 0
        || report->first_seq == 0 || report->first_seq > UINT64_MAX - len) {
        return;
    }
    uint64_t last = report->first_seq + len - 1;
    struct trial *trial = engine_trial(engine, report->key);
    struct msg_ack ack = { .key = report->key, .seq = last };
    if (trial == NULL || !trial_has_attempt(trial, report->key.attempt)) {
        send_ack(effects, event->peer, ack);
        return;
    }
    struct attempt *live = trial->live;
    if (!attempt_is_agents(live, agent, report->key)) {
        /* An agent still has the reports that were collected, and can repeat them. */
        if (event->peer != engine->collector || report->points.len > 0) {
            trial_bar_return(trial, report->key.attempt);
        }
        take_superseded(engine, trial, report, effects);
        engine_posted_reported(engine, report, effects);
        ack.drop_checkpoint = checkpoint_is_over(trial, agent);
        send_ack(effects, event->peer, ack);
        return;
    }
    if (report->first_seq > live->seq + 1) {
        ack.seq = live->seq;
        ack.resend = true;
        send_ack(effects, event->peer, ack);
        return;
    }
    if (last > live->seq) {
        take_fresh(engine, live, report, effects);
    }
    engine_posted_reported(engine, report, effects);
    ack.drop_checkpoint = checkpoint_is_over(trial, agent);
    send_ack(effects, event->peer, ack);
    /* An end that was collected: until the agent hears of it, it would start a
     * prefetched attempt in the slot that is now given to another. */
    if (report->has_ended && agent->peer != 0 && agent->peer != event->peer) {
        send_ack(effects, agent->peer, ack);
    }
}
