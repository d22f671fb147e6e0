/* SPDX-License-Identifier: Apache-2.0 */
/* backoff.c – what a trial that is tried again remembers: which attempts counted, and
 * how long it waits. Owns the back-off: a trial that failed, ran out of memory or out
 * of time is queued, but held, in a list and a heap of its sweep's. Knows retry causes.
 * Does not know who decides to try again, nor agents beyond their names.
 *
 * The wait follows from the time of the record, so a restart keeps it; it is measured
 * on the monotonic clock and never longer than the back-off, whatever the wall clock
 * does. That it is over is not recorded: before a restart or after it, time says so.
 */

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/strbuf.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/job_end.h"
#include "coordinator/engine/trials/trials.h"
#include "core/cause.h"

/* What a doubling back-off grows to, unless the file says more to begin with. */
#define BACKOFF_MS_MAX 60000
/* Agents named in a cause, and bytes of each name. */
#define PRINT_AGENTS_MAX 4u
#define PRINT_NAME_BYTES 40

enum retry_cause retry_cause_of(enum attempt_end end)
{
    switch (end) {
    case END_EXITED: /* exit status 0, but no objective */
    case END_FAILED:
        return RETRY_FAILED;
    case END_LOST:
        return RETRY_LOST;
    case END_PREEMPTED:
        return RETRY_PREEMPTED;
    case END_OOM:
        return RETRY_OOM;
    case END_TIMEOUT:
        return RETRY_TIMEOUT;
    case END_NONE:
    case END_PRUNED:
    case END_CANCELLED:
    case ATTEMPT_END_NR:
        return RETRY_CAUSE_NR;
    }
    UNREACHABLE();
}

static const char *retry_cause_text(enum retry_cause cause)
{
    switch (cause) {
    case RETRY_FAILED:
        return "failed";
    case RETRY_LOST:
        return "lost";
    case RETRY_PREEMPTED:
        return "preempted";
    case RETRY_OOM:
        return "out of memory";
    case RETRY_TIMEOUT:
        return "timed out";
    case RETRY_CAUSE_NR:
        break;
    }
    UNREACHABLE();
}

/* ---- which attempts counted ---- */

static struct past *past_of(struct trial *trial)
{
    if (trial->past == NULL) {
        trial->past = mem_alloc(sizeof *trial->past);
        trial->past->trial = trial;
        trial->past->node.tie = trial->number;
    }
    return trial->past;
}

void past_destroy(struct past *past)
{
    if (past == NULL) {
        return;
    }
    ASSERT(!heap_node_is_queued(&past->node));
    vec_fini(&past->tallies);
    mem_free(past);
}

void past_count(struct trial *trial, const struct agent *agent, enum retry_cause cause)
{
    struct past *past = past_of(trial);
    for (size_t i = 0; i < past->tallies.len; i++) {
        struct tally *tally = &past->tallies.ptr[i];
        if (tally->agent == agent && tally->cause == cause) {
            tally->times++;
            return;
        }
    }
    struct tally first = { .agent = agent, .cause = cause, .times = 1 };
    vec_push(&past->tallies, first);
}

void past_forgive(struct trial *trial, const struct agent *agent)
{
    struct past *past = trial->past;
    for (size_t i = past != NULL ? past->tallies.len : 0; i > 0; i--) {
        const struct tally *tally = &past->tallies.ptr[i - 1];
        bool fault = tally->cause == RETRY_FAILED || tally->cause == RETRY_OOM;
        if (tally->agent == agent && fault) {
            uint32_t used = trial->retries[tally->cause];
            uint32_t times = MIN_OF(tally->times, used);
            trial->retries[tally->cause] = (uint16_t)(used - times);
            vec_remove_at(&past->tallies, i - 1);
        }
    }
}

void past_uncount(struct trial *trial,
                  const struct agent *agent,
                  enum retry_cause cause)
{
    struct past *past = trial->past;
    for (size_t i = 0; past != NULL && i < past->tallies.len; i++) {
        struct tally *tally = &past->tallies.ptr[i];
        if (tally->agent == agent && tally->cause == cause
            && trial->retries[cause] > 0) {
            trial->retries[cause]--;
            if (--tally->times == 0) {
                vec_remove_at(&past->tallies, i);
            }
            return;
        }
    }
}

void past_reset(struct trial *trial, enum retry_cause cause)
{
    struct past *past = trial->past;
    trial->retries[cause] = 0;
    for (size_t i = past != NULL ? past->tallies.len : 0; i > 0; i--) {
        if (past->tallies.ptr[i - 1].cause == cause) {
            vec_remove_at(&past->tallies, i - 1);
        }
    }
}

/* "a ×8" behind what is there. */
static void
print_agent(const struct agent *agent, uint32_t times, bool first, struct strbuf *out)
{
    strbuf_addf(out, "%s%.*s ×%u", first ? ": " : ", ", PRINT_NAME_BYTES, agent->id,
                times);
}

/* "lost 11 times: a ×8, b ×3" of a trial whose attempt ends so on `agent` now and
 * counts; appends nothing when it is the first. */
static void past_print(const struct trial *trial,
                       const struct agent *agent,
                       enum retry_cause cause,
                       struct strbuf *out)
{
    uint32_t before = trial->retries[cause];
    if (before == 0) {
        return;
    }
    uint32_t mine = 1;
    size_t named = 0;
    size_t others = 0;
    strbuf_addf(out, "%s %u times", retry_cause_text(cause), before + 1);
    for (size_t i = 0; trial->past != NULL && i < trial->past->tallies.len; i++) {
        const struct tally *tally = &trial->past->tallies.ptr[i];
        if (tally->cause != cause) {
            continue;
        }
        if (tally->agent == agent) {
            mine += tally->times;
        } else if (named < PRINT_AGENTS_MAX - 1) {
            print_agent(tally->agent, tally->times, named++ == 0, out);
        } else {
            others++;
        }
    }
    print_agent(agent, mine, named == 0, out);
    if (others > 0) {
        strbuf_addf(out, ", %zu more agents", others);
    }
}

void past_add_evidence(const struct attempt *attempt,
                       const struct rec_ended *ended,
                       struct strbuf *why)
{
    enum retry_cause counted = retry_cause_of(ended->end);
    if (ended->state != TRIAL_FAILED || !ended->counts || counted == RETRY_CAUSE_NR) {
        return;
    }
    AUTO_STRBUF struct strbuf all = STRBUF_INIT(CAUSE_BYTES_MAX);
    past_print(attempt->trial, attempt->agent, counted, &all);
    const struct past *past = attempt->trial->past;
    bool is_interrupted = counted == RETRY_PREEMPTED || counted == RETRY_LOST;
    const char *job_end = past != NULL && past->job_ends.ooms > 0
                              ? cause_text(CAUSE_JOB_MEMORY)
                              : job_end_hold(attempt->trial, attempt->agent);
    if (is_interrupted && job_end != nullptr) {
        strbuf_addf(&all, "%s%s", all.len > 0 ? "; " : "", job_end);
    } else if (counted == RETRY_PREEMPTED && trial_has_checkpoint(attempt->trial)) {
        strbuf_addf(
            &all,
            "%sits checkpoint did not advance: save more often, or use longer jobs",
            all.len > 0 ? "; " : "");
    }
    if (all.len > 0) {
        strbuf_addf(&all, "%s%s", why->len > 0 ? "; " : "", strbuf_cstr(why));
        strbuf_reset(why);
        strbuf_add(why, all.ptr, all.len);
    }
}

/* ---- the queue ---- */

void queue_add_head(struct trial *trial)
{
    list_add_head(&trial->sweep->queue, &trial->queue_node);
    trial->sweep->last_asked = NULL;
}

/* Takes the trial out of its sweep's queue. */
static void queue_remove(struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    if (sweep->last_asked == &trial->queue_node) {
        sweep->last_asked = NULL;
    }
    list_remove(&sweep->queue, &trial->queue_node);
}

/* ---- back-off ---- */

static bool backs_off(enum attempt_end end)
{
    enum retry_cause cause = retry_cause_of(end);
    return cause == RETRY_FAILED || cause == RETRY_OOM || cause == RETRY_TIMEOUT;
}

/* Doubled for each time before this one. */
static int64_t backoff_of(int64_t base_ms, uint32_t times)
{
    int64_t most_ms = MAX_OF(base_ms, BACKOFF_MS_MAX);
    int64_t wait_ms = base_ms;
    for (uint32_t i = 1; i < times && wait_ms < most_ms; i++) {
        wait_ms *= 2;
    }
    return MIN_OF(wait_ms, most_ms);
}

/* A clock that jumped cannot make it wait longer than it was told to. */
static struct mono hold_end(const struct engine *engine, const struct past *past)
{
    int64_t left_ms = past->until_ms - engine->wall.ms;
    left_ms = MIN_OF(left_ms, past->backoff_ms);
    return mono_add_ms(engine->now, MAX_OF(left_ms, 0));
}

void past_hold(struct engine *engine, struct trial *trial, struct wall since)
{
    struct sweep *sweep = trial->sweep;
    enum attempt_end end = (enum attempt_end)trial->last_end;
    int64_t base_ms = sweep->spec->run.retry.backoff_ms;
    if (base_ms == 0 || !backs_off(end)) {
        return;
    }
    past_hold_for(engine, trial, GPU_ANY, since,
                  backoff_of(base_ms, trial->retries[retry_cause_of(end)]));
}

void past_hold_for(struct engine *engine,
                   struct trial *trial,
                   enum gpu_need awaits,
                   struct wall since,
                   int64_t wait_ms)
{
    struct sweep *sweep = trial->sweep;
    struct past *past = past_of(trial);
    ASSERT(trial->state == TRIAL_QUEUED && !past->held);
    past->awaits = awaits;
    past->backoff_ms = wait_ms;
    past->until_ms = since.ms + past->backoff_ms;
    past->held = true;
    queue_remove(trial);
    list_add_tail(&sweep->held, &trial->queue_node);
    heap_push(&sweep->holds, &past->node, hold_end(engine, past).ns);
}

void past_unlink(struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    struct past *past = trial->past;
    if (past == NULL || !past->held) {
        queue_remove(trial);
        return;
    }
    past->held = false;
    heap_remove(&sweep->holds, &past->node);
    list_remove(&sweep->held, &trial->queue_node);
}

void engine_resume_holds(struct engine *engine)
{
    for (size_t i = 0; i < engine->active.len; i++) {
        struct sweep *sweep = engine->active.ptr[i];
        LIST_FOREACH (node, &sweep->held) {
            struct trial *trial = container_of(node, struct trial, queue_node);
            heap_update(&sweep->holds, &trial->past->node,
                        hold_end(engine, trial->past).ns);
        }
    }
}

void engine_release_holds(struct engine *engine, struct effects *effects)
{
    for (size_t i = 0; i < engine->dirty.len; i++) {
        struct sweep *sweep = engine_sweep(engine, engine->dirty.ptr[i]);
        struct heap_node *node = heap_min(&sweep->holds);
        while (node != NULL && node->key <= engine->now.ns) {
            struct trial *trial = container_of(node, struct past, node)->trial;
            if (trial->past->awaits != GPU_ANY) {
                engine_expire_gpu_wait(engine, trial, effects);
            } else {
                past_unlink(trial);
                queue_add_head(trial);
            }
            node = heap_min(&sweep->holds);
        }
    }
}
