/* SPDX-License-Identifier: Apache-2.0 */
/* core_exit_grace.c – delays the report of an exit that the batch system may have
 * caused.
 *
 * Cancelling, requeuing or preempting a job signals all its processes in no fixed
 * order, so a trial may exit just before its agent gets the signal. Such an attempt
 * keeps its slot for AGENT_EXIT_GRACE_MS, so that no new trial starts there only to be
 * signalled too. If the agent is asked to exit meanwhile, the attempt counts as
 * preempted; any other stop request explains the exit as well. */
#include "agent/engine/agent_core_internal.h"

#include "base/mem.h"
#include "core/cause.h"

static void
ending_change(struct ending *ending, enum attempt_end end, const char *cause)
{
    ending->ended.end = end;
    mem_free(ending->cause);
    ending->cause = mem_strdup(cause);
}

static bool needs_grace(const struct attempt *attempt,
                        const struct agent_ev_exited *ev,
                        enum attempt_end end)
{
    bool killed = ev->ended.signal == SIGNAL_KILL && end == END_FAILED;
    /* SIGKILL: it died before the agent could carry out a requested stop. */
    return killed
           || (attempt->stop == ATTEMPT_STOP_NONE && (ev->signalled || ev->unknown));
}

bool exit_grace_begin(struct agent_core *core,
                      struct attempt *attempt,
                      const struct agent_ev_exited *ev,
                      const struct ending *ending)
{
    if (!needs_grace(attempt, ev, ending->ended.end)) {
        return false;
    }
    attempt->provisional = *ending;
    /* A rule of `on_log` can explain a failure, but not an early exit with status 0. */
    bool explained = ending->ended.log_actions != 0 && ending->ended.end != END_EXITED;
    if (ev->signalled && !explained) {
        ending_change(&attempt->provisional, END_PREEMPTED,
                      ev->preempted ? cause_text(CAUSE_JOB_PREEMPTED)
                                    : "all processes of its job were signalled");
    }
    attempt->limit_at = NEVER;
    attempt->over_at = core_in(core, AGENT_EXIT_GRACE_MS);
    core_arm(core, attempt);
    return true;
}

bool exit_grace_settle(struct agent_core *core,
                       struct attempt *attempt,
                       enum attempt_stop stop,
                       const char *cause)
{
    if (attempt->over_at == NEVER) {
        return false;
    }
    struct ending ending = attempt->provisional;
    attempt->provisional.cause = NULL;
    attempt->over_at = NEVER;
    if (stop != ATTEMPT_STOP_NONE) {
        ending_change(&ending, end_of_stop(stop), cause);
    }
    attempt_over(core, attempt, &ending);
    return true;
}
