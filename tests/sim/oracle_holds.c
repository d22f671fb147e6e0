/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_holds.c – checks who holds each sweep, and so where its trials may run.
 *
 * Holds are not recorded, so they are derived from the requests that the coordinator
 * receives. An assignment is checked when it is decided, because the hold may end
 * before the commit. */
#include "tests/sim/coord.h"
#include "tests/sim/keys.h"
#include "tests/sim/oracle_internal.h"

/* As an adopter: `winnow coordinator`. Names of commands hash to odd numbers. */
#define COORDINATOR 2u

static uint64_t *adopter_of(struct sim *sim, uint32_t sweep)
{
    ASSERT(sweep > 0 && sweep <= SWEEPS_MAX);
    return &sim->oracle->holds.adopters[sweep - 1];
}

/* The command that holds the sweep as its own, or NULL. */
static const struct o_hold *find_owner(const struct sim *sim, uint32_t sweep)
{
    const struct o_holds *holds = &sim->oracle->holds;
    for (size_t i = 0; i < holds->commands.len; i++) {
        if (holds->commands.ptr[i].sweep == sweep) {
            return &holds->commands.ptr[i];
        }
    }
    return NULL;
}

/* The owner, or else the adopter; NULL if the sweep is not held. */
static const struct o_hold *find_holder(struct sim *sim, uint32_t sweep)
{
    static const struct o_hold coordinator = { .name = COORDINATOR,
                                               .is_primary = true };
    const struct o_holds *holds = &sim->oracle->holds;
    const struct o_hold *found = find_owner(sim, sweep);
    uint64_t adopter = *adopter_of(sim, sweep);
    for (size_t i = 0; found == NULL && i < holds->commands.len; i++) {
        found = holds->commands.ptr[i].name == adopter ? &holds->commands.ptr[i] : NULL;
    }
    return found == NULL && adopter == COORDINATOR ? &coordinator : found;
}

static void adopt(struct sim *sim, uint32_t sweep, uint64_t name)
{
    if (find_holder(sim, sweep) == NULL) {
        *adopter_of(sim, sweep) = name;
    }
}

/* 0: there is none. */
static uint64_t primary_name(const struct sim *sim)
{
    const struct o_holds *holds = &sim->oracle->holds;
    for (size_t i = 0; i < holds->commands.len; i++) {
        if (holds->commands.ptr[i].is_primary) {
            return holds->commands.ptr[i].name;
        }
    }
    return sim->plan.on_demand ? 0 : COORDINATOR;
}

void oracle_holds_reset(struct sim *sim)
{
    struct o_holds *holds = &sim->oracle->holds;
    vec_reset(&holds->commands);
    vec_reset(&holds->agents);
    for (size_t i = 0; i < SWEEPS_MAX; i++) {
        holds->adopters[i] = primary_name(sim);
    }
}

void oracle_holds_reserved(struct sim *sim, uint32_t sweep)
{
    *adopter_of(sim, sweep) = 0;
}

/* ---- requests ---- */

static void end_holds(struct sim *sim, uint64_t peer, uint64_t command)
{
    struct o_holds *holds = &sim->oracle->holds;
    for (size_t i = holds->commands.len; i-- > 0;) {
        const struct o_hold *hold = &holds->commands.ptr[i];
        if (hold->peer == peer || hold->command == command) {
            vec_remove_at(&holds->commands, i);
        }
    }
}

static void on_hold(struct sim *sim, uint64_t peer, const struct ev_hold *ev)
{
    end_holds(sim, peer, ev->command);
    if (ev->sweeps_len == 0) {
        return; /* it has only attached */
    }
    const struct o_hold hold = { .peer = peer,
                                 .command = ev->command,
                                 .name = ev->holder,
                                 .sweep = ev->sweeps[0],
                                 .is_primary = ev->is_primary,
                                 .is_draining = ev->is_draining };
    SIM_CHECK(sim, find_owner(sim, hold.sweep) == NULL,
              "holds: two commands hold sweep %u", hold.sweep);
    oracle_holds_reserved(sim, hold.sweep);
    vec_push(&sim->oracle->holds.commands, hold);
    for (size_t i = 1; i < ev->sweeps_len; i++) {
        adopt(sim, ev->sweeps[i], ev->holder);
    }
}

static bool is_accepted(const struct effects *effects)
{
    for (size_t i = 0; i < effects->list.len; i++) {
        if (effects->list.ptr[i].kind == FX_REPLY) {
            return effects->list.ptr[i].as.reply.code == ERR_OK;
        }
    }
    return false;
}

static void
on_steer(struct sim *sim, const struct ev_steer *steer, const struct effects *effects)
{
    const struct engine *engine = coord_engine(sim->coord);
    struct sweep_summary sweep;
    uint32_t key = 0;
    if (engine_find_sweep(engine, steer->sweep, &key, NULL) != ERR_OK) {
        return;
    }
    engine_summary(engine, key, &sweep);
    bool adds_work = steer->verb != STEER_PAUSE && steer->verb != STEER_STOP;
    if (steer->reserve && is_accepted(effects) && sweep.state == SWEEP_RUNNING) {
        oracle_holds_reserved(sim, key);
    } else if (steer->verb == STEER_RESUME || (adds_work && !sim->plan.on_demand)) {
        adopt(sim, key, primary_name(sim));
    }
}

void oracle_holds_refused(struct sim *sim,
                          uint64_t command,
                          uint32_t sweep,
                          bool is_query)
{
    const struct o_hold *owner = find_owner(sim, sweep);
    TRACE(sim, "command %llu is refused", command);
    SIM_CHECK(sim,
              owner != NULL ? owner->command != command
                            : is_query && *adopter_of(sim, sweep) == COORDINATOR,
              "holds: command %llu is refused, but no other process holds sweep %u",
              (unsigned long long)command, sweep);
}

/* ---- assignments ---- */

/* A hello also makes the coordinator repeat earlier assignments. */
static bool is_new_assignment(const struct effects *effects, struct attempt_key key)
{
    for (size_t i = 0; i < effects->list.len; i++) {
        const struct effect *effect = &effects->list.ptr[i];
        if (effect->kind == FX_PERSIST && effect->as.record->kind == REC_ASSIGNED
            && key_pack(effect->as.record->key) == key_pack(key)) {
            return true;
        }
    }
    return false;
}

/* 0: the agent has named no holder. */
static uint64_t holder_of_agent(const struct o_holds *holds, uint64_t peer)
{
    for (size_t i = 0; i < holds->agents.len; i++) {
        if (holds->agents.ptr[i].peer == peer) {
            return holds->agents.ptr[i].name;
        }
    }
    return 0;
}

static void check_assignment(struct sim *sim, uint64_t peer, struct attempt_key key)
{
    const struct o_hold *holder = find_holder(sim, key.sweep);
    uint64_t serves = holder_of_agent(&sim->oracle->holds, peer);
    unsigned long long name = key_pack(key);
    SIM_CHECK(sim, holder != NULL, "holds: %llx is assigned, but its sweep is not held",
              name);
    SIM_CHECK(sim, !holder->is_draining,
              "holds: %llx is assigned while its holder drains", name);
    SIM_CHECK(sim, serves != 0 ? serves == holder->name : holder->is_primary,
              "holds: %llx is assigned to an agent of another holder", name);
}

void oracle_holds_step(struct sim *sim,
                       const struct event *event,
                       const struct effects *effects)
{
    uint32_t sweep = 0;
    if (!sim->plan.commands) {
        return;
    }
    if (event->kind == EV_HOLD) {
        on_hold(sim, event->peer, &event->as.hold);
    } else if (event->kind == EV_HELLO && event->as.hello.holder != NULL) {
        const struct o_hold hello = { .peer = event->peer,
                                      .name = holder_id(event->as.hello.holder) };
        vec_push(&sim->oracle->holds.agents, hello);
    } else if (event->kind == EV_PEER_LOST) {
        end_holds(sim, event->peer, 0);
    } else if (event->kind == EV_STEER) {
        on_steer(sim, &event->as.steer, effects);
    } else if (event->kind == EV_SUBMIT && is_accepted(effects)
               && engine_find_run(coord_engine(sim->coord), event->as.submit.run_id.hex,
                                  &sweep)) {
        oracle_holds_reserved(sim, sweep);
    }
    for (size_t i = 0; i < effects->list.len; i++) {
        const struct effect *effect = &effects->list.ptr[i];
        if (effect->kind == FX_SEND && effect->as.message.kind == TO_AGENT_ASSIGN
            && is_new_assignment(effects, effect->as.message.as.assign.key)) {
            check_assignment(sim, effect->peer, effect->as.message.as.assign.key);
        }
    }
}
