/* SPDX-License-Identifier: Apache-2.0 */
/* whole_job.c – a trial that ran for a whole job without saving a checkpoint would do
 * the same in every further job, so it counts as a timeout, not as a preemption, for
 * the retry limits. */
#include "coordinator/engine/trials/whole_job.h"

#include "coordinator/engine/schedule/schedule.h"

/* Such an agent has no job's time limit, so it may finish the trial. */
static bool has_agent_outside_jobs(const struct engine *engine,
                                   const struct attempt *attempt)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->peers, &pos, NULL, &item)) {
        const struct agent *agent = item;
        if (agent != attempt->agent && !agent->in_job
            && agent_could(agent, &attempt->revision->spec->run.resources)) {
            return true;
        }
    }
    return false;
}

void judge_whole_job(const struct engine *engine,
                     const struct attempt *attempt,
                     struct rec_ended *ended,
                     struct strbuf *cause)
{
    const struct sweep *sweep = attempt->trial->sweep;
    bool saved = ended->advanced || ended->checkpoint_changed;
    if (ended->end != END_PREEMPTED || !ended->whole_job || !ended->counts || saved
        || has_agent_outside_jobs(engine, attempt)) {
        return;
    }
    ended->end = END_TIMEOUT;
    strbuf_addf(cause,
                "%sit used a whole job without saving a checkpoint: request longer "
                "jobs with --time (for the pool srun, that of sbatch), or %s",
                cause->len > 0 ? "; " : "",
                sweep->spec->run.checkpoint == CHECKPOINT_NONE
                    ? "set run.checkpoint to 'auto' and save checkpoints"
                    : "save checkpoints more often");
}
