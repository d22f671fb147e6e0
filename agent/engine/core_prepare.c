/* SPDX-License-Identifier: Apache-2.0 */
/* core_prepare.c – attempts that wait until what their sweep needs is there.
 *
 *                    first attempt                  ready
 *   revision:  needed ───────────▶ being prepared ─────────▶ ready: attempts start
 *                ▲                       │                     │
 *                └───────── failed ──────┴──────── gone ───────┘
 *
 * Owns: who waits for what, and who tells of a failure.
 * Knows: attempts by their states.
 * Does not know: what is prepared, and how (agent/prepare/prepare.h).
 *
 * When it fails, one attempt ends `failed` with the cause. All others that wait for the
 * same go back to the coordinator, as do those that come before it has acknowledged
 * that end: it gave them out without knowing. Only then the next one tries anew. */
#include "agent/engine/agent_core_internal.h"

static bool waits_for(const struct attempt *attempt, const struct agent_ev_sweep *file)
{
    return (attempt->state == ATTEMPT_ASSIGNED || attempt->state == ATTEMPT_PREPARING)
           && attempt->key.sweep == file->sweep && attempt->revision == file->revision;
}

void attempt_prepare(struct agent_core *core, struct attempt *attempt)
{
    attempt_move(core, attempt, ATTEMPT_PREPARING);
    struct agent_effect *effect = core_effect(core, AGENT_FX_PREPARE);
    effect->serial = attempt->serial;
    effect->key = attempt->key;
    effect->as.prepare = (struct agent_fx_prepare){ .run_id = attempt->run_id,
                                                    .revision = attempt->revision };
}

void attempt_prepare_again(struct agent_core *core, struct attempt *attempt)
{
    struct sweep_revision *revision =
        sweep_revision(core, attempt->key.sweep, attempt->revision);
    ASSERT(revision != NULL); /* it was launched by it */
    revision->ready = false;
    cpus_give(core, attempt);
    attempt_prepare(core, attempt);
}

/* ---- failures ---------------------------------------------------------------------
 */

/* The coordinator may not know yet why it cannot be prepared here. */
static bool failure_is_told(const struct agent_core *core,
                            const struct sweep_revision *revision)
{
    const struct attempt *told = map_u64_get(&core->by_serial, revision->failure);
    return told != NULL && !list_is_empty(&told->reports);
}

static void end_unprepared(struct agent_core *core,
                           struct sweep_revision *revision,
                           struct attempt *attempt,
                           const char *cause)
{
    bool tells = !failure_is_told(core, revision);
    struct ending ending = { .ended = { .end = tells ? END_FAILED : END_CANCELLED,
                                        .exit_status = -1,
                                        .unprepared = true },
                             .cause = mem_strdup(cause) };
    queue_leave(core, attempt);
    attempt_close(core, attempt, &ending);
    if (tells) {
        revision->failure = attempt->serial;
    }
}

/* Those with a slot first, so that the failure is told before others are given back. */
static void give_back(struct agent_core *core,
                      struct sweep_revision *revision,
                      enum attempt_state state,
                      const char *cause)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->by_serial, &pos, NULL, &value)) {
        struct attempt *attempt = value;
        if (attempt->state == state && waits_for(attempt, &revision->file)) {
            end_unprepared(core, revision, attempt, cause);
        }
    }
}

void attempt_unprepared(struct agent_core *core,
                        struct sweep_revision *revision,
                        struct attempt *attempt,
                        const char *cause)
{
    end_unprepared(core, revision, attempt, cause);
    give_back(core, revision, ATTEMPT_ASSIGNED, cause);
}

/* ---- news of the preparation ------------------------------------------------------
 */

static void start_waiting(struct agent_core *core, const struct agent_ev_sweep *file)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->by_serial, &pos, NULL, &value)) {
        struct attempt *attempt = value;
        if (attempt->state == ATTEMPT_PREPARING && waits_for(attempt, file)) {
            attempt_launch(core, attempt, file);
        }
    }
}

/* Prefetched attempts of other revisions may take the places that came free. */
static void fail_waiting(struct agent_core *core,
                         struct sweep_revision *revision,
                         const char *cause)
{
    AUTO_VEC VEC(struct attempt *) had_slots = {};
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->by_serial, &pos, NULL, &value)) {
        struct attempt *attempt = value;
        if (attempt->state == ATTEMPT_PREPARING
            && waits_for(attempt, &revision->file)) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&had_slots, attempt);
        }
    }
    give_back(core, revision, ATTEMPT_PREPARING, cause);
    give_back(core, revision, ATTEMPT_ASSIGNED, cause);
    for (size_t i = 0; i < had_slots.len; i++) {
        place_hand_over(core, had_slots.ptr[i]);
    }
    start_due(core);
}

void on_preparation(struct agent_core *core, const struct agent_ev_preparation *ev)
{
    struct sweep_revision *revision = sweep_revision(core, ev->sweep, ev->revision);
    if (revision == NULL) {
        return;
    }
    revision->ready = ev->what == AGENT_PREPARATION_READY;
    if (revision->ready) {
        start_waiting(core, &revision->file);
    } else if (ev->what == AGENT_PREPARATION_FAILED) {
        fail_waiting(core, revision, ev->cause);
    }
}

void preparations_forget(struct agent_core *core)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&core->sweeps, &pos, NULL, &value)) {
        struct sweep_info *info = value;
        for (size_t i = 0; i < info->revisions.len; i++) {
            info->revisions.ptr[i].ready = false;
        }
    }
}
