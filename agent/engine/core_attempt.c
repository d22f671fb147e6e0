/* SPDX-License-Identifier: Apache-2.0 */
/* core_attempt.c – life of an attempt on its agent.
 *
 *      ┌────────────▶┐
 *   assigned ──▶ preparing ──▶ starting ──▶ running ──▶ ended ──▶ (settled: gone)
 *      │             │           │  │          │          ▲
 *      │             │           │  └──────────┴▶ stopping┤
 *      └─────────────┴───────────┴────────────────────────┘
 *
 * Owns: the table of these moves, why an attempt ended.
 * Knows: that its end may let others start (core_start.c).
 * Does not know: processes, reports' bytes, messages. */
#include "agent/engine/agent_core_internal.h"

#include "base/minmax.h"
#include "base/num.h"
#include "core/cause.h"

#define B(state) (1u << ATTEMPT_##state)
static const unsigned attempt_moves[ATTEMPT_STATE_NR] = {
    [ATTEMPT_ASSIGNED] = B(PREPARING) | B(STARTING) | B(ENDED),
    [ATTEMPT_PREPARING] = B(STARTING) | B(ENDED),
    [ATTEMPT_STARTING] = B(PREPARING) | B(RUNNING) | B(STOPPING) | B(ENDED),
    [ATTEMPT_RUNNING] = B(STOPPING) | B(ENDED),
    [ATTEMPT_STOPPING] = B(ENDED),
    [ATTEMPT_ENDED] = 0,
};
#undef B

bool state_occupies(enum attempt_state state)
{
    return state == ATTEMPT_PREPARING || state == ATTEMPT_STARTING
           || state == ATTEMPT_RUNNING || state == ATTEMPT_STOPPING;
}

void attempt_move(struct agent_core *core,
                  struct attempt *attempt,
                  enum attempt_state to)
{
    ASSERT((attempt_moves[attempt->state] & (1u << to)) != 0);
    bool was = state_occupies(attempt->state);
    bool is = state_occupies(to);
    attempt->state = to;
    if (is && !was) {
        core->occupied++;
    } else if (was && !is) {
        ASSERT(core->occupied > 0);
        core->occupied--;
        cpus_give(core, attempt);
    }
}

/* ---- tables -----------------------------------------------------------------------
 */

struct attempt *attempt_by_key(struct agent_core *core, struct attempt_key key)
{
    uint64_t packed = 0;
    return core_key_pack(key, &packed) ? map_u64_get(&core->by_key, packed) : NULL;
}

struct attempt *attempt_create(struct agent_core *core, struct attempt_key key)
{
    uint64_t packed = 0;
    bool fits = core_key_pack(key, &packed);
    ASSERT(fits);
    struct attempt *attempt = mem_alloc(sizeof *attempt);
    attempt->key = key;
    attempt->serial = ++core->serial_last;
    attempt->boot = core->config.boot;
    attempt->state = ATTEMPT_ASSIGNED;
    attempt->next_seq = 1;
    attempt->timer.tie = attempt->serial;
    attempt->limit_at = NEVER;
    attempt->kill_at = NEVER;
    attempt->over_at = NEVER;
    attempt->start_at = NEVER;
    attempt->flush_at = NEVER;
    attempt->thin_at = NEVER;
    attempt->resend_at = NEVER;
    attempt->pace_at = NEVER;
    attempt->rewound_at = INT64_MIN;
    attempt->limits.last_step = -1;
    list_init(&attempt->reports);
    map_u64_set(&core->by_key, packed, attempt);
    map_u64_set(&core->by_serial, attempt->serial, attempt);
    return attempt;
}

void attempt_destroy(struct agent_core *core, struct attempt *attempt)
{
    report_drop_all(core, attempt);
    queue_leave(core, attempt);
    place_shut(core, attempt);
    if (heap_node_is_queued(&attempt->timer)) {
        heap_remove(&core->timers, &attempt->timer);
    }
    uint64_t packed = 0;
    if (core_key_pack(attempt->key, &packed)
        && map_u64_get(&core->by_key, packed) == attempt) {
        map_u64_del(&core->by_key, packed);
    }
    map_u64_del(&core->by_serial, attempt->serial);
    limits_fini(&attempt->limits);
    thin_fini(&attempt->thin);
    mem_free(attempt->x);
    mem_free(attempt->stop_cause);
    mem_free(attempt->advice);
    mem_free(attempt->provisional.cause);
    mem_free(attempt->log_line);
    mem_free(attempt);
}

/* Remembers the key, at the price of the oldest one. */
static void done_add(struct agent_core *core, struct attempt_key key)
{
    uint64_t packed = 0;
    if (!core_key_pack(key, &packed) || map_u64_has(&core->done, packed)) {
        return;
    }
    uint64_t *place = &core->done_ring[core->done_next];
    if (*place != 0) {
        map_u64_del(&core->done, *place);
    }
    *place = packed;
    core->done_next = (core->done_next + 1) % DONE_KEYS_MAX;
    map_u64_set(&core->done, packed, NULL);
}

bool attempt_is_sibling(const struct attempt *a, const struct attempt *b)
{
    return a != b && a->key.sweep == b->key.sweep && a->key.trial == b->key.trial;
}

/* Another attempt of its trial is here. */
static bool has_sibling(const struct agent_core *core, const struct attempt *attempt)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->by_serial, &pos, NULL, &value)) {
        if (attempt_is_sibling(attempt, value)) {
            return true;
        }
    }
    return false;
}

static void attempt_remove(struct agent_core *core, struct attempt *attempt)
{
    if (!attempt->forgotten) {
        done_add(core, attempt->key);
    }
    struct agent_effect *effect = core_effect(core, AGENT_FX_FORGET);
    effect->serial = attempt->serial;
    effect->key = attempt->key;
    effect->as.forget.run_id = attempt->run_id;
    effect->as.forget.drop_checkpoint =
        attempt->drop_checkpoint && !has_sibling(core, attempt);
    attempt_destroy(core, attempt);
}

/* Attempts of the trial that are here still drop its folder with their own files. */
static bool drop_with_attempts(struct agent_core *core, struct attempt_key key)
{
    size_t pos = 0;
    void *value = NULL;
    bool any = false;
    while (map_u64_next(&core->by_serial, &pos, NULL, &value)) {
        struct attempt *attempt = value;
        if (attempt->key.sweep == key.sweep && attempt->key.trial == key.trial) {
            attempt->drop_checkpoint = true;
            any = true;
        }
    }
    return any;
}

void on_drop(struct agent_core *core, const struct msg_drop *ev)
{
    for (size_t i = 0; i < ev->len && core->session == SESSION_READY; i++) {
        struct attempt_key key = { .sweep = ev->sweep, .trial = ev->trials[i] };
        if (!drop_with_attempts(core, key)) {
            struct agent_effect *effect = core_effect(core, AGENT_FX_DROP);
            effect->key = key;
            effect->as.drop.sweep_id = ev->sweep_id;
            effect->as.drop.path = mem_strdup(ev->path);
        }
    }
}

void attempt_settle(struct agent_core *core, struct attempt *attempt)
{
    if (attempt->state != ATTEMPT_ENDED || !list_is_empty(&attempt->reports)) {
        return;
    }
    place_shut(core, attempt);
    if (attempt->log_acked >= attempt->log_size) {
        attempt_remove(core, attempt);
    }
}

/* ---- over -------------------------------------------------------------------------
 */

void attempt_close(struct agent_core *core,
                   struct attempt *attempt,
                   const struct ending *ending)
{
    if (attempt->state == ATTEMPT_PREPARING) {
        core_effect(core, AGENT_FX_LEAVE)->serial = attempt->serial;
    }
    attempt_move(core, attempt, ATTEMPT_ENDED);
    attempt->has_result = end_is_result(ending->ended.end);
    attempt->limit_at = NEVER;
    attempt->kill_at = NEVER;
    attempt->start_at = NEVER;
    mem_free(mem_take(&attempt->x));
    attempt->x_len = 0;
    if (attempt->forgotten) {
        mem_free(ending->cause);
    } else {
        report_ended(core, attempt, ending);
        log_grew(core, attempt, attempt->log_size);
    }
    core_arm(core, attempt);
}

void attempt_end_early(struct agent_core *core,
                       struct attempt *attempt,
                       enum attempt_end end,
                       const char *cause)
{
    struct ending ending = { .ended = { .end = end, .exit_status = -1 },
                             .cause = mem_strdup(cause) };
    queue_leave(core, attempt);
    attempt_close(core, attempt, &ending);
}

void attempt_over(struct agent_core *core,
                  struct attempt *attempt,
                  const struct ending *ending)
{
    attempt_close(core, attempt, ending);
    if (!attempt->forgotten && !attempt->superseded) {
        place_hand_over(core, attempt);
    } /* else the coordinator has given its place to somebody else long ago */
    start_due(core);
    if (attempt->forgotten) {
        attempt_remove(core, attempt);
    }
}

/* ---- stopping ---------------------------------------------------------------------
 */

enum attempt_end end_of_stop(enum attempt_stop stop)
{
    switch (stop) {
    case ATTEMPT_STOP_PRUNED:
        return END_PRUNED;
    case ATTEMPT_STOP_CANCELLED:
        return END_CANCELLED;
    case ATTEMPT_STOP_TIMEOUT:
        return END_TIMEOUT;
    case ATTEMPT_STOP_SHUTDOWN:
        return END_PREEMPTED;
    case ATTEMPT_STOP_FENCED:
    case ATTEMPT_STOP_FORGOTTEN:
        return END_LOST;
    case ATTEMPT_STOP_LOG_RULE:
        return END_FAILED;
    case ATTEMPT_STOP_NONE:
    case ATTEMPT_STOP_NR:
        break;
    }
    UNREACHABLE();
}

/* It has a slot, but nothing of it runs: it waits for its preparation or for space. */
static bool only_waits(const struct attempt *attempt)
{
    return attempt->state == ATTEMPT_PREPARING || attempt->start_at != NEVER;
}

/* Any interrupted program may continue, also from files that winnow knows nothing of.
 */
static int64_t save_wait_ms(const struct attempt *attempt)
{
    bool is_pruned = attempt->stop == ATTEMPT_STOP_PRUNED;
    int64_t ms = is_pruned ? AGENT_PRUNED_SAVE_WAIT_MS : AGENT_SAVE_WAIT_MS;
    if (attempt->stop == ATTEMPT_STOP_FENCED || (is_pruned && !attempt->keeps_files)) {
        return 0;
    }
    return MAX_OF(ms, attempt->grace_ms);
}

void attempt_stop(struct agent_core *core,
                  struct attempt *attempt,
                  enum attempt_stop stop,
                  const char *cause)
{
    if (stop == ATTEMPT_STOP_FENCED) {
        attempt->superseded = true;
        place_shut(core, attempt); /* the coordinator has given it to somebody else */
    }
    if (attempt->state == ATTEMPT_ASSIGNED) {
        attempt_end_early(core, attempt, end_of_stop(stop), cause);
        return;
    }
    if (attempt->state == ATTEMPT_STOPPING || attempt->state == ATTEMPT_ENDED
        || exit_grace_settle(core, attempt, stop, cause)) {
        return;
    }
    if (only_waits(attempt)) {
        struct ending ending = { .ended = { .end = end_of_stop(stop),
                                            .exit_status = -1 },
                                 .cause = mem_strdup(cause) };
        attempt_over(core, attempt, &ending);
        return;
    }
    attempt->stop = stop;
    attempt->stop_cause = mem_strdup(cause);
    attempt_move(core, attempt, ATTEMPT_STOPPING);
    attempt->limit_at = NEVER;
    struct agent_fx_term term = { attempt->grace_ms, save_wait_ms(attempt),
                                  stop == ATTEMPT_STOP_PRUNED };
    attempt->kill_at =
        core_in(core, term.save_ms + term.grace_ms + AGENT_KILL_SLACK_MS);
    core_arm(core, attempt);
    struct agent_effect *effect = core_effect(core, AGENT_FX_TERM);
    effect->serial = attempt->serial;
    effect->as.term = term;
}

void on_stop(struct agent_core *core, const struct msg_stop *ev)
{
    static const enum attempt_stop stops[STOP_REASON_NR] = {
        [STOP_NONE] = ATTEMPT_STOP_CANCELLED,      [STOP_PRUNED] = ATTEMPT_STOP_PRUNED,
        [STOP_CANCELLED] = ATTEMPT_STOP_CANCELLED, [STOP_FENCED] = ATTEMPT_STOP_FENCED,
        [STOP_RECALLED] = ATTEMPT_STOP_CANCELLED,
    };
    static const char *const causes[STOP_REASON_NR] = {
        [STOP_NONE] = "stopped",
        [STOP_PRUNED] = "pruned",
        [STOP_CANCELLED] = "cancelled",
        [STOP_FENCED] = "a newer attempt took its place",
        [STOP_RECALLED] = "recalled before it started",
    };
    struct attempt *attempt = attempt_by_key(core, ev->key);
    if (attempt == NULL || (unsigned)ev->reason >= STOP_REASON_NR
        || advice_take(core, attempt, ev)) {
        return;
    }
    bool unstarted =
        attempt->state == ATTEMPT_ASSIGNED || attempt->state == ATTEMPT_PREPARING;
    if (!unstarted && (ev->only_unstarted || ev->reason == STOP_RECALLED)) {
        return;
    }
    const char *cause = ev->cause != NULL && ev->cause[0] != '\0' ? ev->cause
                        : ev->only_unstarted ? causes[STOP_RECALLED]
                                             : causes[ev->reason];
    attempt->keeps_files &= !ev->discards_files;
    attempt_stop(core, attempt, stops[ev->reason], cause);
    start_due(core);
}

void attempt_forget(struct agent_core *core, struct attempt *attempt)
{
    attempt->drop_checkpoint = true; /* its trial is nobody's */
    report_drop_all(core, attempt);
    if (!state_occupies(attempt->state)) {
        queue_leave(core, attempt);
        attempt_remove(core, attempt);
        return;
    }
    done_add(core, attempt->key);
    attempt->forgotten = true;
    uint64_t packed = 0;
    bool fits = core_key_pack(attempt->key, &packed);
    ASSERT(fits);
    map_u64_del(&core->by_key, packed);
    if (exit_grace_settle(core, attempt, ATTEMPT_STOP_NONE, NULL)) {
        return;
    }
    if (only_waits(attempt)) {
        struct ending ending = { .cause = NULL };
        attempt_over(core, attempt, &ending);
        return;
    }
    if (attempt->state != ATTEMPT_STOPPING) {
        attempt->stop = ATTEMPT_STOP_FORGOTTEN;
        attempt_move(core, attempt, ATTEMPT_STOPPING);
    }
    attempt->limit_at = NEVER;
    attempt->kill_at = NEVER;
    core_arm(core, attempt);
    core_effect(core, AGENT_FX_KILL)->serial = attempt->serial;
}

/* ---- ends -------------------------------------------------------------------------
 */

void on_started(struct agent_core *core,
                struct attempt *attempt,
                const struct agent_ev_started *ev)
{
    if (attempt->started || !state_occupies(attempt->state)) {
        return;
    }
    attempt->started = true;
    core->full_told = false;
    if (attempt->state == ATTEMPT_STARTING) {
        attempt_move(core, attempt, ATTEMPT_RUNNING);
        if (attempt->limit_ms > 0) {
            attempt->limit_at = core_in(core, attempt->limit_ms);
        }
    }
    core_arm(core, attempt);
    if (!attempt->forgotten) {
        report_started(core, attempt, ev);
    }
}

/* No space for its start, or not its turn: true when it is tried again. */
static bool start_again(struct agent_core *core,
                        struct attempt *attempt,
                        const struct agent_ev_exec_failed *ev)
{
    if (!(ev->full || ev->taken) || attempt->state != ATTEMPT_STARTING) {
        return false;
    }
    if (ev->taken) {
        attempt->start_at = core_in(core, AGENT_TAKEN_RETRY_MS);
        core_arm(core, attempt);
        return true;
    }
    if (attempt->start_until == 0) {
        attempt->start_until = core_in(core, AGENT_START_WAIT_MS);
    }
    if (core->now.ns >= attempt->start_until && !core->config.waits_for_space) {
        return false;
    }
    attempt->start_at = core_in(core, AGENT_START_RETRY_MS);
    core_arm(core, attempt);
    if (!core->full_told) {
        core->full_told = true;
        core_effect(core, AGENT_FX_WARNING)->as.text =
            mem_printf("%s; new trials wait for free disk space", ev->cause);
    }
    return true;
}

void on_exec_failed(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_ev_exec_failed *ev)
{
    if (!state_occupies(attempt->state) || start_again(core, attempt, ev)) {
        return;
    }
    if (ev->gone && attempt->state == ATTEMPT_STARTING) {
        attempt_prepare_again(core, attempt);
        return;
    }
    struct ending ending = { .ended = { .end = END_FAILED, .exit_status = -1 } };
    const char *cause = ev->cause;
    if ((ev->never || ev->gone) && attempt->stop != ATTEMPT_STOP_NONE) {
        ending.ended.end = end_of_stop(attempt->stop);
        cause = attempt->stop_cause;
    } else if (cause_is(cause, CAUSE_CODE_EDITED)) {
        ending.ended.end = END_CANCELLED; /* which uses no retry */
    }
    ending.cause = ev->full ? mem_printf("%s: %s", cause_text(CAUSE_NO_SPACE), cause)
                            : mem_strdup(cause);
    attempt_over(core, attempt, &ending);
}

static const char *signal_name(uint32_t number)
{
    static const char *const names[] = {
        [1] = "SIGHUP",   [2] = "SIGINT",   [3] = "SIGQUIT",  [4] = "SIGILL",
        [5] = "SIGTRAP",  [6] = "SIGABRT",  [7] = "SIGBUS",   [8] = "SIGFPE",
        [9] = "SIGKILL",  [10] = "SIGUSR1", [11] = "SIGSEGV", [12] = "SIGUSR2",
        [13] = "SIGPIPE", [14] = "SIGALRM", [15] = "SIGTERM", [24] = "SIGXCPU",
        [25] = "SIGXFSZ", [31] = "SIGSYS",
    };
    return number < ARRAY_LEN(names) ? names[number] : NULL;
}

/* Cause of an end by a signal that was not sent by us. */
static char *cause_of_signal(const struct agent_ev_exited *ev)
{
    const char *name = signal_name(ev->ended.signal);
    const char *hint = ev->ended.signal != SIGNAL_KILL ? ""
                       : ev->memory == AGENT_MEMORY_UNKNOWN
                           ? ", not by winnow: perhaps out of memory"
                           : ", not by winnow";
    return name != NULL
               ? mem_printf("killed by signal %u (%s)%s", ev->ended.signal, name, hint)
               : mem_printf("killed by signal %u%s", ev->ended.signal, hint);
}

/* A preempted attempt counts as lost with its files, so that the coordinator does not
 * take an older model for the trial's. */
static void note_lost_files(const struct agent_ev_exited *ev, struct ending *ending)
{
    if (ending->ended.end == END_PREEMPTED && ev->resumable) {
        ending->ended.end = END_LOST;
        mem_free(ending->cause);
        ending->cause = mem_strdup("the agent shut down and could not keep its files");
    } else if (ending->ended.end == END_EXITED && ending->cause == NULL) {
        ending->cause =
            mem_printf("%s: the agent's work-dir was removed, or the agent had to exit",
                       cause_text(CAUSE_FILES_MISSING));
    }
}

void on_exited(struct agent_core *core,
               struct attempt *attempt,
               const struct agent_ev_exited *ev)
{
    if (!state_occupies(attempt->state)) {
        return;
    }
    struct ending ending = { .ended = ev->ended };
    struct rec_ended *ended = &ending.ended;
    ended->exit_status = ev->unknown ? -1 : ended->exit_status;
    cpus_learn(core, attempt->key.sweep, ev->wall_ms);
    if (ev->input_change != NULL) {
        ended->end = ev->input_was_shared ? END_LOST : END_FAILED;
        ending.cause = mem_strdup(ev->input_change);
    } else if (attempt->stop != ATTEMPT_STOP_NONE
               && (ev->term_sent || ev->kill_sent || ev->signalled || ev->unknown)) {
        ended->end = end_of_stop(attempt->stop);
        ending.cause = mem_strdup(ended->end == END_PREEMPTED && ev->job_ends
                                      ? cause_text(CAUSE_JOB_TIME_LIMIT)
                                      : attempt->stop_cause);
        limits_ended(&attempt->limits, &ending);
    } else if (ev->restart != NULL) {
        ended->end = END_CANCELLED; /* which uses no retry */
        ending.cause = mem_strdup(ev->restart);
    } else if (ev->spoiled != NULL) {
        ended->end = END_LOST;
        ending.cause = mem_strdup(ev->spoiled);
    } else if (ev->unknown) {
        ended->end = END_FAILED;
        ending.cause = mem_strdup("the process that watched it was killed, so how it "
                                  "ended is unknown");
    } else if ((ending.cause = memory_cause(attempt, ev)) != NULL) {
        ended->end = END_OOM;
    } else if (ended->signal != 0) {
        ended->end = END_FAILED;
        ending.cause = cause_of_signal(ev);
    } else if (ended->exit_status == 0 && ev->self_pruned) {
        ended->end = END_PRUNED;
        ending.cause = advice_end_cause(attempt);
    } else if (ended->exit_status == 0) {
        ended->end = ev->failure != NULL ? END_FAILED : END_EXITED;
        ending.cause = mem_strdup(ev->failure);
    } else {
        ended->end = END_FAILED;
        ending.cause = mem_printf("exit status %d", (int)ended->exit_status);
    }
    log_rules_ended(attempt, &ending);
    if (ev->files_lost) {
        note_lost_files(ev, &ending);
    }
    if (!exit_grace_begin(core, attempt, ev, &ending)) {
        attempt_over(core, attempt, &ending);
    }
}

void attempt_on_timer(struct agent_core *core, struct attempt *attempt)
{
    int64_t now = core->now.ns;
    if (attempt->limit_at <= now) {
        attempt->limit_at = NEVER;
        char text[NUM_TEXT_SIZE];
        num_format_duration_ms(attempt->limit_ms, text);
        AUTO_FREE char *cause = mem_printf("time limit of %s exceeded", text);
        attempt_stop(core, attempt, ATTEMPT_STOP_TIMEOUT, cause);
    }
    if (attempt->kill_at <= now) {
        attempt->kill_at = NEVER;
        core_effect(core, AGENT_FX_KILL)->serial = attempt->serial;
    }
    if (attempt->over_at <= now) {
        exit_grace_settle(core, attempt, ATTEMPT_STOP_NONE, NULL);
        return;
    }
    if (attempt->start_at <= now) {
        attempt->start_at = NEVER;
        start_ask(core, attempt);
    }
    if (attempt->thin_at <= now) {
        thin_release(core, attempt, false);
        report_consider(core, attempt);
    }
    if (attempt->flush_at <= now) {
        report_close(core, attempt);
    }
    if (attempt->pace_at <= now) {
        report_paced(core, attempt);
    }
    if (attempt->resend_at <= now) {
        attempt->resend_at = NEVER;
        if (attempt->log_sent > attempt->log_acked) {
            attempt->log_rewinds++;
        }
        if (attempt->state == ATTEMPT_ENDED && list_is_empty(&attempt->reports)
            && attempt->log_rewinds > AGENT_LOG_REWINDS_MAX) {
            core_note(core,
                      "the coordinator never acknowledged the log of %s attempt %u: no "
                      "longer sending it",
                      attempt->run_id.hex, attempt->key.attempt);
            attempt_remove(core, attempt);
            return;
        }
        report_rewind(core, attempt);
        log_rewind(core, attempt);
    }
    core_arm(core, attempt);
}
