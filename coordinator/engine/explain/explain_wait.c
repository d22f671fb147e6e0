/* SPDX-License-Identifier: Apache-2.0 */
/* explain_wait.c – what keeps a sweep, or a trial of it, from going on, but for agents
 * (explain_room.c).
 * Owns the words of these reasons. Knows budgets, states, back-off. Does not decide
 * anything.
 */
#include "coordinator/engine/explain/explain_internal.h"

#include "coordinator/engine/commands/commands.h"

#include "base/compiler.h"
#include "base/mem.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"

/* ---- budgets ---- */

static char *print_next(const struct asking *ask)
{
    return engine_next_command(ask->engine, ask->sweep, ask->name);
}

/* ---- the sweep itself ---- */

/* A budget is used up: what runs is stopped, what the user asked for by itself
 * runs nevertheless. */
static bool tell_last(const struct asking *ask, enum sweep_end end)
{
    const struct sweep *sweep = ask->sweep;
    bool spares = sweep->retried_open > 0;
    if (ask->trial == NULL || !ask->trial->retried) {
        uint32_t n = spares ? sweep->retried_open : sweep->live;
        because(ask, EXPLAIN_OVER,
                mem_printf("%s; waiting for %u %s%s%s to finish", sweep_end_text(end),
                           n, spares ? "trial" : "attempt", plural(n),
                           spares ? " requested by the user" : ""),
                print_next(ask));
    }
    return !spares;
}

bool why_over(const struct asking *ask)
{
    enum sweep_end end = SWEEP_END_NONE;
    const struct sweep *sweep = ask->sweep;
    if (!sweep_is_over(ask->engine, sweep, &end)) {
        return false;
    }
    if (!sweep_state_is_final(sweep->state)) {
        return tell_last(ask, end);
    }
    AUTO_FREE char *next = print_next(ask);
    because(ask, EXPLAIN_OVER,
            mem_printf("the sweep is %s%s%s", sweep_state_name(sweep->state),
                       sweep->cause != NULL ? ": " : "",
                       sweep->cause != NULL ? sweep->cause : ""),
            mem_printf("%s%s", next,
                       sweep->spec->of_optuna
                           ? ""
                           : ", or start a new sweep: winnow run FILE --new"));
    return true;
}

/* More trials wait than the budget has left. */
bool why_budget(const struct asking *ask)
{
    const struct sweep *sweep = ask->sweep;
    struct list_node *head = list_first(&sweep->queue);
    const struct trial *trial = ask->trial;
    if (trial == NULL && head != NULL) {
        trial = container_of(head, struct trial, queue_node);
    }
    if (trial == NULL || trial_is_in_budget(trial)) {
        return false;
    }
    uint32_t ahead = trial_reruns_ahead(trial);
    uint32_t begun =
        sweep->counts[TRIAL_RUNNING] + sweep_spent(sweep, &sweep->spec->budget) + ahead;
    because(ask, EXPLAIN_BUDGET,
            mem_printf("%u trial%s running%s or complete and budget.trials is %u; %s "
                       "starts only if enough running trials fail",
                       begun, begun == 1 ? " is" : "s are",
                       ahead > 0 ? ", about to run again" : "",
                       sweep->spec->budget.trials,
                       ask->trial != NULL ? "it" : "a queued trial"),
            mem_printf("winnow edit %s --set budget.trials=%u", ask->name,
                       begun + sweep->counts[TRIAL_QUEUED]));
    return ask->trial != NULL;
}

bool why_paused(const struct asking *ask)
{
    const struct sweep *sweep = ask->sweep;
    if (sweep->pause == PAUSE_AWAITS_RESULTS) {
        because(ask, EXPLAIN_PAUSED,
                mem_printf(
                    "%u trials failed; no new ones start unless running trials succeed",
                    sweep->failed_since),
                mem_printf("winnow failures %s", ask->name));
        return true;
    }
    if (sweep->state != SWEEP_PAUSED) {
        return false;
    }
    const char *cause = sweep->cause != NULL ? sweep->cause : "no cause was given";
    char *text = sweep->paused_by_user
                     ? mem_printf("the sweep is paused: %s", cause)
                     : mem_printf("the sweep was paused automatically: %s%s", cause,
                                  sweep->failed_since > 0
                                      ? "; resuming it resets the failure count"
                                      : "");
    because(ask, EXPLAIN_PAUSED, text, print_next(ask));
    return ask->engine->started;
}

/* Nothing runs here: whoever asks gets points and tells what they are worth. */
bool why_ask_tell(const struct asking *ask)
{
    if (ask->sweep->spec->command != NULL) {
        return false;
    }
    const struct trial *trial = ask->trial;
    bool is_open = trial != NULL && trial->state == TRIAL_RUNNING;
    because(
        ask, EXPLAIN_ASK_TELL,
        is_open ? mem_printf(
            "attempt %u was returned by ask and stays open until tell sends its result",
            trial->attempts)
                : mem_strdup("this is an ask-and-tell sweep: another program evaluates "
                             "its trials"),
        is_open ? mem_printf(
            "send {\"tell\":%u,\"value\":VALUE} to winnow ask-tell FILE", trial->number)
                : mem_strdup("send {\"ask\":true} to winnow ask-tell FILE"));
    return true;
}

bool why_no_coordinator(const struct asking *ask)
{
    if (ask->engine->started && ask->sweep->is_unheld) {
        because(ask, EXPLAIN_NO_COORDINATOR,
                mem_strdup("no command is running the sweep"), print_next(ask));
        return true;
    }
    if (ask->engine->started) {
        return false;
    }
    const struct trial *trial = ask->trial;
    bool held = trial != NULL && trial->live != NULL && !trial->live->suspect;
    because(ask, EXPLAIN_NO_COORDINATOR,
            held ? mem_printf("no coordinator is running; attempt %u stays on agent "
                              "'%s', which will report it to the next coordinator",
                              trial->live->number, trial->live->agent->id)
                 : mem_strdup("no coordinator is running"),
            print_next(ask));
    return true;
}

bool why_disk_full(const struct asking *ask)
{
    if (ask->engine->disk_full) {
        because(
            ask, EXPLAIN_DISK_FULL,
            mem_strdup(
                "the home's disk is full or over quota, so no trials are started"),
            mem_strdup("free some disk space; the sweep then continues automatically"));
    }
    return false;
}

bool why_shutting_down(const struct asking *ask)
{
    if (ask->engine->draining || ask->sweep->is_draining) {
        because(
            ask, EXPLAIN_SHUTTING_DOWN,
            mem_strdup("the coordinator is shutting down, so no trials are started"),
            mem_printf("winnow resume %s, after the coordinator has exited",
                       ask->name));
    }
    return false;
}

bool why_second_node(const struct asking *ask)
{
    const struct trial *trial = ask->trial;
    const struct place *node = trial == NULL ? sweep_only_node(ask->engine, ask->sweep)
                               : trial->move_waits > 0
                                   ? trial->failed_on.ptr[trial->failed_on.len - 1]
                                   : NULL;
    if (node != NULL) {
        AUTO_FREE char *limit = mem_printf(" up to %lld minutes",
                                           (long long)(node->delay_ms / MS_PER_S / 60));
        because(ask, EXPLAIN_SECOND_NODE,
                mem_printf("%s failed on %s; waiting%s for a second %s, in case that "
                           "one is faulty",
                           trial != NULL ? "it" : "trials", node->name,
                           node->delay_ms > 0 ? limit : "",
                           node->gpu != 0 ? "GPU" : "node"),
                mem_printf(
                    "if winnow failures %s shows a bug, use Ctrl-C or winnow pause %s",
                    ask->name, ask->name));
    }
    return node != NULL && trial != NULL;
}

/* Seconds until the moment, rounded up. */
static long long seconds_left(const struct asking *ask, const struct heap_node *node)
{
    int64_t left_ms = mono_until_ms((struct mono){ node->key }, ask->engine->now);
    return (long long)((left_ms + MS_PER_S - 1) / MS_PER_S);
}

/* The command that cancels the explained trials that wait for a free GPU. */
static char *stop_gpu_waiters(const struct asking *ask)
{
    AUTO_STRBUF struct strbuf numbers = STRBUF_INIT(SIZE_MAX / 2);
    LIST_FOREACH (link, &ask->sweep->held) {
        const struct trial *trial = container_of(link, struct trial, queue_node);
        if (trial->past->awaits == GPU_FREE
            && (ask->trial == NULL || ask->trial == trial)) {
            strbuf_addf(&numbers, " %u",
                        (trial->of != NULL ? trial->of : trial)->number);
        }
    }
    return mem_printf("winnow stop %s%s", ask->name, strbuf_cstr(&numbers));
}

/* Returns the number of explained trials that wait for such a GPU. */
static size_t why_gpu_wait(const struct asking *ask, enum gpu_need need)
{
    const struct past *past = ask->trial != NULL ? ask->trial->past : NULL;
    size_t n = ask->trial == NULL ? sweep_awaiting(ask->sweep, need)
                                  : past != NULL && past->held && past->awaits == need;
    if (n > 0 && need == GPU_FREE) {
        because(ask, EXPLAIN_BACK_OFF,
                mem_printf(
                    "%zu trial%s ran out of memory on a GPU that other processes use; "
                    "waiting up to %d minutes for a free GPU, unless you give up",
                    n, plural(n), GPU_WAIT_MINUTES),
                stop_gpu_waiters(ask));
    } else if (n > 0) {
        because(ask, EXPLAIN_BACK_OFF,
                mem_printf("%zu trial%s %s", n, plural(n),
                           need == GPU_WHOLE
                               ? "failed on a shared GPU; waiting to run alone"
                               : "ran out of GPU memory; waiting for the largest GPU"),
                NULL);
    }
    return n;
}

bool why_back_off(const struct asking *ask)
{
    const struct trial *trial = ask->trial;
    const struct sweep *sweep = ask->sweep;
    size_t for_gpus = why_gpu_wait(ask, GPU_FREE);
    for_gpus += why_gpu_wait(ask, GPU_WHOLE);
    for_gpus += why_gpu_wait(ask, GPU_LARGEST);
    if (trial != NULL && for_gpus > 0) {
        return true;
    }
    if (trial != NULL && trial->past != NULL && trial->past->held) {
        because(ask, EXPLAIN_BACK_OFF,
                mem_printf("retrying in %lld s; attempt %u ended: %s",
                           seconds_left(ask, &trial->past->node), trial->newest,
                           attempt_end_name((enum attempt_end)trial->last_end)),
                NULL);
        return true;
    }
    const struct heap_node *first = heap_min(&sweep->holds);
    if (trial == NULL && sweep->holds.len > for_gpus) {
        size_t n = sweep->holds.len - for_gpus;
        because(ask, EXPLAIN_BACK_OFF,
                mem_printf(
                    "%zu trial%s for run.retry.backoff; the next retry is in %lld s", n,
                    n == 1 ? " is waiting" : "s are waiting", seconds_left(ask, first)),
                NULL);
    }
    return false;
}

/* Nothing is left to give out; only what was given out has to end. */
bool why_under_way(const struct asking *ask)
{
    const struct sweep *sweep = ask->sweep;
    if (sweep->state != SWEEP_RUNNING || sweep->counts[TRIAL_QUEUED] > 0
        || sweep->moves_waiting > 0 || sweep_wants(ask->engine, sweep) > 0) {
        return false;
    }
    because(ask, EXPLAIN_UNDER_WAY,
            mem_printf("the last %u trial%s running", sweep->live,
                       sweep->live == 1 ? " is" : "s are"),
            NULL);
    return true;
}
