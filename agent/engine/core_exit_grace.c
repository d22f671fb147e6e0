/* SPDX-License-Identifier: Apache-2.0 */
/* core_exit_grace.c – ends that may be a batch system's doing.
 *
 * Who cancels, requeues or preempts a job signals all of its processes, and the order
 * is chance: a trial may be gone a moment before its agent hears of it. So such an end
 * waits in its slot for AGENT_DOUBT_MS, so that nothing new starts there only to be
 * signalled too. If the agent is told to end meanwhile, the attempt was preempted; any
 * other stop that comes explains the end as well.
 *
 * Owns: which ends are doubted, and until when. Does not know: signals but KILL, which
 * leaves nobody behind who could tell of it. */
#include "agent/engine/agent_core_internal.h"

#include "base/mem.h"

static void
ending_change(struct ending *ending, enum attempt_end end, const char *cause)
{
    ending->ended.end = end;
    mem_free(ending->cause);
    ending->cause = mem_strdup(cause);
}

static bool is_doubtful(const struct attempt *attempt,
                        const struct agent_ev_exited *ev,
                        enum attempt_end end)
{
    bool killed = ev->ended.signal == SIGNAL_KILL && end == END_FAILED;
    /* It was killed before we did what we had been asked for. */
    return killed
           || (attempt->stop == ATTEMPT_STOP_NONE && (ev->signalled || ev->unknown));
}

bool doubt_begin(struct agent_core *core,
                 struct attempt *attempt,
                 const struct agent_ev_exited *ev,
                 const struct ending *ending)
{
    if (!is_doubtful(attempt, ev, ending->ended.end)) {
        return false;
    }
    attempt->doubted = *ending;
    if (ev->signalled && ending->ended.log_actions == 0) {
        ending_change(&attempt->doubted, END_PREEMPTED,
                      ev->preempted ? "its job was preempted"
                                    : "all processes of its job were signalled");
    }
    attempt->limit_at = NEVER;
    attempt->over_at = core_in(core, AGENT_DOUBT_MS);
    core_arm(core, attempt);
    return true;
}

bool doubt_settle(struct agent_core *core,
                  struct attempt *attempt,
                  enum attempt_stop stop,
                  const char *cause)
{
    if (attempt->over_at == NEVER) {
        return false;
    }
    struct ending ending = attempt->doubted;
    attempt->doubted.cause = NULL;
    attempt->over_at = NEVER;
    if (stop != ATTEMPT_STOP_NONE) {
        ending_change(&ending, end_of_stop(stop), cause);
    }
    attempt_over(core, attempt, &ending);
    return true;
}
