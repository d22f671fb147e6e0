/* SPDX-License-Identifier: Apache-2.0 */
/* commands.c – sends the requests of cli/local_sweep.c and local_workers.c, with random
 * delays between them, and serves them as coordinator/requests/hold.c does. */
#include "tests/sim/commands.h"

#include <string.h>

#include "base/mem.h"
#include "tests/sim/coord.h"
#include "tests/sim/node.h"
#include "tests/sim/oracle.h"
#include "tests/sim/workload.h"

enum stage {
    STAGE_NONE,    /* the node has no command */
    STAGE_QUERY,   /* confirm: will the coordinator's agents run the repeats? */
    STAGE_CONFIRM, /* confirm: queues the repeats */
    STAGE_CHECK,   /* is the sweep already running? */
    STAGE_SUBMIT,  /* run */
    STAGE_HOLD,    /* the first poll */
    STAGE_POLL
};

struct command {
    uint64_t id;
    enum stage stage;
    size_t file;
    const char *holder; /* its name */
    uint64_t peer;      /* 0: not connected */
    uint64_t life;      /* of the coordinator that it is connected to */
    int64_t heard_ms;
    uint32_t adopted; /* bits of files */
    bool submits, is_detached, is_primary, is_draining;
    bool needs_workers, awaits_reply;
};

struct commands {
    struct rng rng;
    uint64_t last_id, last_peer;
    size_t connections; /* to the running coordinator */
    struct run_id sweep_ids[SWEEPS_MAX], launch_ids[SWEEPS_MAX];
    struct command at[SIM_AGENTS_MAX];
};

static void on_step(struct sim *sim, uint64_t node, uint64_t id);

bool commands_own_node(const struct sim *sim, size_t node)
{
    return sim->plan.commands && node > 0;
}

const char *commands_holder_at(const struct sim *sim, size_t node)
{
    return sim->commands != NULL ? sim->commands->at[node].holder : NULL;
}

/* ---- connections ---- */

static bool is_current(const struct sim *sim, uint64_t life)
{
    return coord_is_up(sim->coord) && coord_life(sim->coord) == life;
}

static bool is_connected(const struct sim *sim, const struct command *command)
{
    return command->peer != 0 && is_current(sim, command->life);
}

static void on_closed(struct sim *sim, uint64_t peer, uint64_t life)
{
    if (!is_current(sim, life)) {
        return;
    }
    TRACE(sim, "command connection %llu is closed", peer & ~COMMAND_BIT);
    coord_link_down(sim, peer);
    /* At the end it stays, so that the remaining spools are delivered. */
    if (--sim->commands->connections == 0 && sim->plan.on_demand && !sim->calm) {
        coord_kill(sim, 0);
    }
}

/* The coordinator notices it after `delay_ms`. */
static void disconnect(struct sim *sim, struct command *command, int64_t delay_ms)
{
    if (command->peer != 0) {
        sim_in_ms(sim, delay_ms, on_closed, command->peer, command->life);
    }
    command->peer = 0;
}

static void on_lease(struct sim *sim, uint64_t node, uint64_t peer)
{
    struct command *command = &sim->commands->at[node];
    if (command->peer != peer) {
        return;
    }
    int64_t left_ms = command->heard_ms + SIM_LEASE_MS - sim_now_ms(sim);
    if (left_ms > 0) {
        sim_in_ms(sim, left_ms, on_lease, node, peer);
    } else {
        disconnect(sim, command, 0);
    }
}

static void send_hold(struct sim *sim, struct command *command, struct ev_hold hold)
{
    struct event event = coord_event(sim, EV_HOLD);
    event.peer = command->peer;
    event.as.hold = hold;
    command->heard_ms = sim_now_ms(sim);
    coord_take(sim, &event);
}

static bool is_alone(const struct sim *sim, size_t node)
{
    bool alone = true;
    for (size_t i = 0; i < sim->nodes.len; i++) {
        alone = alone && (i == node || sim->commands->at[i].stage == STAGE_NONE);
    }
    return alone;
}

static void attach(struct sim *sim, size_t node)
{
    struct command *command = &sim->commands->at[node];
    if (sim->plan.on_demand && !coord_is_up(sim->coord)) {
        command->is_primary |= command->life == 0 && is_alone(sim, node);
        coord_start(sim);
    }
    if (!coord_is_up(sim->coord)) {
        return;
    }
    command->peer = COMMAND_BIT | ++sim->commands->last_peer;
    command->life = coord_life(sim->coord);
    command->awaits_reply = false;
    sim->commands->connections++;
    TRACE(sim, "command %llu attaches by connection %llu, primary %llu", command->id,
          sim->commands->last_peer, command->is_primary);
    sim_in_ms(sim, SIM_LEASE_MS, on_lease, node, command->peer);
    send_hold(sim, command,
              (struct ev_hold){ .holder = command->id, .command = command->id });
}

void commands_coord_starts(struct sim *sim, struct engine *engine)
{
    if (sim->commands == NULL) {
        return;
    }
    sim->commands->connections = 0;
    oracle_holds_reset(sim);
    for (size_t node = 0; node < sim->nodes.len && !sim->plan.on_demand; node++) {
        const struct command *command = &sim->commands->at[node];
        const char *id = sim->commands->sweep_ids[command->file].hex;
        uint32_t sweep = 0;
        if (command->stage >= STAGE_HOLD && engine_find_run(engine, id, &sweep)) {
            engine_reserve(engine, sweep); /* the command has claimed it by a lock */
            oracle_holds_reserved(sim, sweep);
        }
    }
}

/* ---- requests ---- */

static void exit_command(struct sim *sim, size_t node)
{
    struct command *command = &sim->commands->at[node];
    TRACE(sim, "command %llu exits", command->id);
    disconnect(sim, command, 0);
    *command = (struct command){ .stage = STAGE_NONE };
    node_kill(sim, node, 0);
}

void commands_agent_died(struct sim *sim, size_t node)
{
    if (sim->commands->at[node].stage != STAGE_NONE) {
        exit_command(sim, node);
    }
}

static void send_request(struct sim *sim, struct command *command, struct event *event)
{
    event->token = command->peer;
    command->awaits_reply = true;
    coord_take(sim, event);
}

static void submit(struct sim *sim, struct command *command)
{
    const char *text = workload_text(sim, command->file);
    struct event event = coord_event(sim, EV_SUBMIT);
    event.as.submit =
        (struct ev_submit){ .run_id = sim->commands->sweep_ids[command->file],
                            .text = text,
                            .text_len = strlen(text),
                            .source = "sweep.yaml",
                            .directory = "/",
                            .reserve = true };
    send_request(sim, command, &event);
}

static void confirm(struct sim *sim, struct command *command, const char *name)
{
    struct event event = coord_event(sim, EV_STEER);
    uint32_t runs = (uint32_t)rng_between(&sim->commands->rng, 2, 6);
    event.as.steer = (struct ev_steer){ .verb = STEER_CONFIRM,
                                        .sweep = name,
                                        .reserve = command->needs_workers,
                                        .cause = "by user",
                                        .confirm = { .best = 2, .runs = runs } };
    send_request(sim, command, &event);
}

void commands_reply(struct sim *sim, const struct fx_reply *reply)
{
    for (size_t node = 0; node < sim->nodes.len; node++) {
        struct command *command = &sim->commands->at[node];
        if (command->peer != reply->token) {
            continue;
        }
        command->awaits_reply = false;
        if (reply->code != ERR_OK || !command->needs_workers) {
            exit_command(sim, node);
        } else {
            command->stage = command->stage == STAGE_SUBMIT ? STAGE_HOLD : STAGE_CHECK;
        }
    }
}

/* As check_earlier in cli/local_sweep.c. */
static bool is_already_running(struct sim *sim, const struct sweep_summary *sweep)
{
    enum sweep_service service = engine_service(coord_engine(sim->coord), sweep->sweep);
    return (service >= SERVICE_ACTIVE && sweep->state == SWEEP_RUNNING)
           || (service == SERVICE_COMMAND && !sweep_state_is_final(sweep->state));
}

/* Bits of the files whose running sweeps the command has adopted, or could adopt. */
static uint32_t find_adopted(struct sim *sim, const struct command *command, bool adds)
{
    uint32_t files = 0;
    for (size_t i = 0; i < sim->plan.sweeps; i++) {
        struct sweep_summary sweep;
        if (i != command->file && workload_find(sim, i, &sweep)
            && sweep.state == SWEEP_RUNNING
            && ((sweep.is_adopted && sweep.holder == holder_id(command->holder))
                || (adds && sweep.is_unheld))) {
            files |= 1u << i;
        }
    }
    return files;
}

/* Returns false if the hold is refused. */
static bool send_poll(struct sim *sim, struct command *command, uint32_t own)
{
    uint32_t keys[SWEEPS_MAX] = { own };
    struct ev_hold hold = { .holder = holder_id(command->holder),
                            .command = command->id,
                            .is_primary = command->is_primary,
                            .is_draining = command->is_draining,
                            .cancels_jobs = true,
                            .sweeps = keys };
    for (size_t i = 0; i < sim->plan.sweeps; i++) {
        struct sweep_summary sweep;
        if ((command->adopted >> i & 1) != 0 && workload_find(sim, i, &sweep)) {
            keys[++hold.adopted_len] = sweep.sweep;
        }
    }
    hold.sweeps_len = 1 + hold.adopted_len;
    if (engine_check_hold(coord_engine(sim->coord), &hold, NULL) != ERR_OK) {
        oracle_holds_refused(sim, command->id, own, false);
        return false;
    }
    send_hold(sim, command, hold);
    return true;
}

static void
take_response(struct sim *sim, size_t node, const struct sweep_summary *sweep)
{
    struct command *command = &sim->commands->at[node];
    bool is_first = command->stage == STAGE_HOLD;
    command->stage = STAGE_POLL;
    command->adopted = find_adopted(sim, command, is_first && command->is_primary);
    bool is_done = sweep->state != SWEEP_RUNNING && command->adopted == 0;
    struct holder_status status =
        engine_holder_status(coord_engine(sim->coord), holder_id(command->holder));
    if (is_first) {
        node_start(sim, node);
        if (!command->submits && sweep->state == SWEEP_PAUSED) {
            coord_steer(sim, STEER_RESUME, sweep->name, false);
        }
    } else if ((is_done || command->is_draining) && status.live == 0) {
        command->is_draining = true;
        node_leave(sim, node, true);
    }
}

/* Sends the command's next request. Returns false if the command exits. */
static bool send_next(struct sim *sim, size_t node)
{
    struct command *command = &sim->commands->at[node];
    struct sweep_summary sweep;
    if (!workload_find(sim, command->file, &sweep)) {
        if (command->submits && command->stage <= STAGE_SUBMIT) {
            command->stage = STAGE_SUBMIT;
            submit(sim, command);
            return true;
        }
        return false;
    }
    switch (command->stage) {
    case STAGE_QUERY:
        command->needs_workers =
            engine_service(coord_engine(sim->coord), sweep.sweep) == SERVICE_NONE;
        command->stage = STAGE_CONFIRM;
        return true;
    case STAGE_CONFIRM:
        confirm(sim, command, sweep.name);
        return true;
    case STAGE_CHECK:
        if (!command->is_detached && is_already_running(sim, &sweep)) {
            oracle_holds_refused(sim, command->id, sweep.sweep, true);
            return false;
        }
        command->stage = command->submits ? STAGE_SUBMIT : STAGE_HOLD;
        return true;
    case STAGE_SUBMIT:
        if (sweep_state_is_final(sweep.state)) {
            return false; /* the workload has one sweep for each file */
        }
        submit(sim, command);
        return true;
    case STAGE_HOLD:
    case STAGE_POLL:
        if (!send_poll(sim, command, sweep.sweep)) {
            return false;
        }
        if (workload_find(sim, command->file, &sweep)) {
            take_response(sim, node, &sweep);
        }
        return true;
    case STAGE_NONE:
        break;
    }
    UNREACHABLE();
}

static void on_step(struct sim *sim, uint64_t node, uint64_t id)
{
    struct command *command = &sim->commands->at[node];
    if (command->id != id || node_defers(sim, node, on_step, node, id)) {
        return;
    }
    if (!is_connected(sim, command)) {
        attach(sim, node);
    } else if (!command->awaits_reply && !send_next(sim, node)) {
        exit_command(sim, node);
    }
    /* Far longer than in reality, so that other events fall between two requests. */
    sim_in_ms(sim, rng_between(&sim->commands->rng, 1, 3000), on_step, node, id);
}

/* ---- users ---- */

static void start_command(struct sim *sim, size_t node, size_t file, bool confirms)
{
    struct commands *commands = sim->commands;
    bool is_detached = rng_chance(&commands->rng, 0.25);
    struct command *command = &commands->at[node];
    *command = (struct command){
        .id = ++commands->last_id,
        .stage = confirms ? STAGE_QUERY : STAGE_CHECK,
        .file = file,
        .holder = (is_detached ? commands->launch_ids : commands->sweep_ids)[file].hex,
        .submits = !confirms && rng_chance(&commands->rng, 0.5),
        .is_detached = is_detached,
        .needs_workers = true,
    };
    TRACE(sim, "command %llu starts at agent %llu: file %llu, confirms %llu",
          command->id, node, file, confirms);
    sim_in_ms(sim, 0, on_step, node, command->id);
}

static void disturb_command(struct sim *sim, size_t node)
{
    struct command *command = &sim->commands->at[node];
    struct rng *rng = &sim->commands->rng;
    switch (rng_below(rng, 10)) {
    case 0:
        exit_command(sim, node);
        return;
    case 1:
        TRACE(sim, "command %llu drains", command->id);
        command->is_draining = true;
        node_leave(sim, node, false);
        return;
    case 2:
        node_freeze(sim, node, rng_between(rng, 1000, 3 * (int64_t)SIM_LEASE_MS));
        return;
    case 3:
        disconnect(sim, command, rng_between(rng, 0, SIM_LEASE_MS));
        return;
    default:
        return;
    }
}

/* Continues each interrupted sweep. At the end, plain agents deliver the reports that
 * commands have left in their work directories. */
static void recover(struct sim *sim, size_t node, size_t file)
{
    struct sweep_summary sweep;
    if (workload_at_rest(sim)) {
        node_start(sim, node);
    } else if (!workload_find(sim, file, &sweep)
               || (sweep.state == SWEEP_RUNNING && sweep.is_unheld)) {
        start_command(sim, node, file, false);
    }
}

static void on_user(struct sim *sim, uint64_t a, uint64_t b)
{
    struct rng *rng = &sim->commands->rng;
    size_t node = (size_t)rng_below(rng, sim->nodes.len);
    size_t file = (size_t)rng_below(rng, sim->plan.sweeps);
    bool is_free = node > 0 && sim->commands->at[node].stage == STAGE_NONE;
    if (sim->calm) {
        if (is_free && node_boot(sim, node) == 0) {
            recover(sim, node, file);
        }
    } else if (is_free) {
        start_command(sim, node, file, rng_chance(rng, 0.3));
    } else if (node > 0) {
        disturb_command(sim, node);
    } else if (rng_chance(rng, 0.5)) {
        node_leave(sim, node, true); /* and joins again later */
    }
    sim_in_ms(sim, rng_between(rng, 0, rng_chance(rng, 0.2) ? 30000 : 3000), on_user, a,
              b);
}

void commands_start(struct sim *sim)
{
    if (!sim->plan.commands) {
        return;
    }
    struct commands *commands = mem_alloc(sizeof *commands);
    commands->rng = sim_stream(sim, "commands", 1);
    for (uint8_t i = 0; i < SWEEPS_MAX; i++) {
        commands->sweep_ids[i] = run_id_from_bytes((const uint8_t[16]){ i, 1 });
        commands->launch_ids[i] = run_id_from_bytes((const uint8_t[16]){ i, 2 });
    }
    sim->commands = commands;
    sim_in_ms(sim, 0, on_user, 0, 0);
}
