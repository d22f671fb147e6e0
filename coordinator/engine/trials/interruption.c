/* SPDX-License-Identifier: Apache-2.0 */
/* interruption.c – reports why a running trial was requeued, and what follows. */
#include "coordinator/engine/trials/trials.h"

#include "coordinator/engine/schedule/schedule.h"
#include "core/cause.h"

/* The user has stopped it, or the process that it worked for. */
static bool is_intended(const struct engine *engine,
                        const struct attempt *attempt,
                        const struct pool_job *job)
{
    const struct agent *agent = attempt->agent;
    return engine->draining || attempt->trial->sweep->is_draining
           || attempt->stop == STOP_CANCELLED || agent->only_sweep != 0
           || (agent->holder != 0 && agent->job == 0)
           || (job != NULL && job->leaving && job->connected);
}

/* NULL if its job and its agent did not cause the end. */
static const char *
event_of(const struct agent *agent, const struct rec_ended *ended, const char *cause)
{
    if (cause_is(cause, CAUSE_JOB_TIME_LIMIT)) {
        return "reached its time limit";
    }
    if (cause_is(cause, CAUSE_JOB_PREEMPTED)) {
        return "was preempted";
    }
    if (ended->end == END_PREEMPTED) { /* both send the same signal */
        return agent->in_job ? "was preempted or cancelled" : "was shut down";
    }
    /* An end with a start time was reported, so the agent is still there. */
    return ended->end == END_LOST && ended->start_ms == 0 ? "was lost" : NULL;
}

static const char *sequel_of(const struct trial *trial, const struct rec_ended *ended)
{
    const struct joined *joined = trial->joined;
    bool has_directory = trial_has_checkpoint(trial);
    bool has_saved = joined != NULL
                     && (joined->has_saved || ended->advanced
                         || (has_directory && ended->checkpoint_changed));
    bool may_have_saved = has_saved || (has_directory && ended->end == END_LOST);
    if (!may_have_saved || joined->from_scratch) {
        return "starts again";
    }
    return has_saved && trial_holder(trial) == NULL
               ? "continues from its checkpoint"
               : "continues if a checkpoint is available";
}

/* The last step that was reported, which the checkpoint need not have. */
static void print_step(const struct attempt *attempt, struct strbuf *out)
{
    const struct joined *joined = attempt->trial->joined;
    const struct joined_part *own = joined != NULL && joined->parts.len > 0
                                        ? &joined->parts.ptr[joined->parts.len - 1]
                                        : NULL;
    if (own != NULL && own->any && !attempt->steps_counted) {
        strbuf_addf(out, " after step %lld", (long long)own->last_step);
    }
}

static struct strbuf line_about(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    struct strbuf line = STRBUF_INIT(CAUSE_BYTES_MAX);
    strbuf_addf(&line, "trial %u", run_of_number(trial->number).trial);
    /* These share their output with other sweeps. */
    if (sweep->holder == 0 || sweep->is_adopted || sweep->cell != NULL) {
        strbuf_addf(&line, " of '%s'", text_or(sweep->cell, sweep->spec->name));
    }
    return line;
}

static void
notify(const struct trial *trial, struct strbuf *line, struct effects *effects)
{
    struct effect effect = { .kind = FX_NOTICE,
                             .holder = trial->sweep->holder,
                             .as.warning = strbuf_take(line) };
    vec_push(&effects->list, effect);
}

void interruption_report(const struct engine *engine,
                         const struct attempt *attempt,
                         const struct rec_ended *ended,
                         const char *cause,
                         struct effects *effects)
{
    const struct trial *trial = attempt->trial;
    const struct agent *agent = attempt->agent;
    const struct pool_job *job = pools_job(&engine->pools, agent->job, NULL);
    const char *event = event_of(agent, ended, cause);
    if (event == NULL || ended->state != TRIAL_QUEUED
        || !(attempt->started || ended->start_ms != 0)
        || is_intended(engine, attempt, job)) {
        return;
    }
    struct strbuf line = line_about(trial);
    if (job != NULL && job->id != NULL && job->id[0] != '\0') {
        strbuf_addf(&line, ": job %s %s", job->id, event);
    } else {
        strbuf_addf(&line, ": %sagent '%s' %s", agent->in_job ? "the job of " : "",
                    agent->id, event);
    }
    print_step(attempt, &line);
    strbuf_addf(&line, "; %s", sequel_of(trial, ended));
    notify(trial, &line, effects);
}

void interruption_report_return(const struct attempt *attempt, struct effects *effects)
{
    struct strbuf line = line_about(attempt->trial);
    strbuf_addf(&line, ": %s is back and further ahead, so the trial continues there",
                attempt->agent->host);
    notify(attempt->trial, &line, effects);
}
