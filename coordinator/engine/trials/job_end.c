/* SPDX-License-Identifier: Apache-2.0 */
/* job_end.c – connects the batch system's reason for ending a job to the attempts that
 * this interrupted. They end as preempted or lost, before or after the poll that has
 * the reason.
 *
 * Only a trial's failure is recorded, so a restart may cost it another job. */
#include "coordinator/engine/trials/job_end.h"

#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/trials.h"
#include "coordinator/pool/pool.h"
#include "core/cause.h"
#include "core/spec/pool_spec.h"

/* Further retries of a trial that may be innocent, or may have saved its progress. */
#define SPARE_RETRIES 2u

typedef VEC(struct trial *) trial_vec;

/* A lost attempt cannot report that its checkpoint has advanced. */
static bool has_gone_further(struct trial *trial)
{
    const struct joined *joined = trial->joined;
    struct job_ends *ends = &trial->past->job_ends;
    if (trial->last_end != END_LOST || joined == NULL || joined->parts.len == 0) {
        return false;
    }
    const struct joined_part *last = &joined->parts.ptr[joined->parts.len - 1];
    bool is_further = last->any && last->resumed && last->top_step > ends->top_step;
    ends->top_step = last->any ? last->top_step : ends->top_step;
    return is_further;
}

static void count_oom(struct trial *trial, const struct agent *agent)
{
    struct job_ends *ends = &trial->past->job_ends;
    uint32_t spare = agent->slots > 1 || ends->may_have_saved ? SPARE_RETRIES : 0;
    ends->job = 0;
    ends->ooms++;
    ends->is_fatal = ends->ooms > trial->sweep->spec->run.retry.oom + spare;
}

/* A trial that is already running again gets that chance. */
static void
fail_if_fatal(struct engine *engine, struct trial *trial, struct effects *effects)
{
    if (trial->state != TRIAL_QUEUED || trial->live != NULL
        || !trial->past->job_ends.is_fatal) {
        return;
    }
    const char *cause = cause_text(CAUSE_JOB_MEMORY);
    engine_fail_queued(engine, trial, cause, effects);
    keep_decide(engine, trial, effects);
    engine_on_trial_failed(engine, trial->sweep, cause, effects);
}

void job_end_see_attempt(struct engine *engine,
                         struct trial *trial,
                         struct agent *agent,
                         const struct record *record,
                         struct effects *effects)
{
    const struct rec_ended *ended = &record->as.ended;
    if (agent->job == 0 || (ended->end != END_PREEMPTED && ended->end != END_LOST)
        || cause_is(record->cause, CAUSE_JOB_TIME_LIMIT)) {
        return;
    }
    agent->interrupted_job = agent->job;
    if (trial->past == NULL) {
        return;
    }
    struct job_ends *ends = &trial->past->job_ends;
    if (has_gone_further(trial) || ended->advanced) {
        *ends = (struct job_ends){ .top_step = ends->top_step };
    } else if (ended->counts) {
        ends->job = agent->job;
        ends->boot = agent->boot;
        ends->may_have_saved = ended->end == END_LOST && trial->joined != NULL;
        ends->held_on = agent->held_job == agent->job ? agent : ends->held_on;
        if (agent->oom_job == agent->job) {
            count_oom(trial, agent);
        }
        fail_if_fatal(engine, trial, effects);
    }
}

static void
add_interrupted(struct trial *trial, const struct agent *agent, trial_vec *out)
{
    for (size_t i = 0; i <= (trial->runs != NULL ? trial->runs->more.len : 0); i++) {
        struct trial *run = i == 0 ? trial : trial->runs->more.ptr[i - 1];
        if (run->past != NULL && run->past->job_ends.job == agent->job
            && run->past->job_ends.boot == agent->boot) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(out, run);
        }
    }
}

static void
blame_trials(struct engine *engine, struct agent *agent, struct effects *effects)
{
    AUTO_VEC trial_vec trials = {};
    for (size_t i = 0; i < engine->active.len; i++) {
        const struct sweep *sweep = engine->active.ptr[i];
        for (size_t k = 0; k < sweep->trials.len; k++) {
            add_interrupted(sweep->trials.ptr[k], agent, &trials);
        }
    }
    for (size_t i = 0; i < trials.len; i++) {
        if (agent->oom_job != agent->job) {
            trials.ptr[i]->past->job_ends.held_on = agent;
        } else if (trials.ptr[i]->past != NULL) { /* a failure may end its sweep */
            count_oom(trials.ptr[i], agent);
            fail_if_fatal(engine, trials.ptr[i], effects);
        }
    }
}

void job_end_see_change(struct engine *engine,
                        const struct pool_change *change,
                        struct effects *effects)
{
    struct pool *pool = NULL;
    const struct pool_job *job = pools_job(&engine->pools, change->job.job, &pool);
    struct agent *agent = map_u64_get(&engine->job_agents, change->job.job);
    if (job == NULL || agent == NULL || change->job.state != JOB_ENDED
        || (agent->interrupted_job != job->number && list_is_empty(&agent->attempts))) {
        return;
    }
    bool is_oom = text_has_head(change->cause, "oom", ':');
    if (!is_oom && !text_has_head(change->cause, "held", ':')) {
        return;
    }
    engine_warn(effects, pool->holder,
                mem_printf("pool '%s': job %s %s%s%s", pool->spec->name,
                           text_or(job->id, ""),
                           is_oom ? "exceeded its memory limit" : "was held",
                           strchr(change->cause, ':'),
                           is_oom ? "; request more with run.resources.memory" : ""));
    if (is_oom) {
        agent->oom_job = agent->job;
    } else {
        agent->held_job = agent->job;
        mem_free(agent->hold);
        agent->hold = mem_printf("its job was %s", change->cause);
    }
    blame_trials(engine, agent, effects);
}

const char *job_end_hold(const struct trial *trial, const struct agent *agent)
{
    if (agent == nullptr || agent->job == 0 || agent->held_job != agent->job) {
        agent = trial->past != nullptr ? trial->past->job_ends.held_on : nullptr;
    }
    return agent != nullptr ? agent->hold : nullptr;
}
