/* SPDX-License-Identifier: Apache-2.0 */
/* attempt.c – drives the engine as agent/saves/trial_saves.c does, with one fault. */
#include "tests/sim/saves/world.h"

#include <math.h>

#include "base/minmax.h"

#define POLL_MS 500

struct attempt {
    struct world *world;
    enum fault fault;
    struct saves engine;
    struct saves_progress progress;
    int64_t actions_left; /* until the agent dies; negative: it does not */
    bool is_dead;
    bool has_progress;      /* a report or a record */
    char hidden[NAME_SIZE]; /* a file that cannot be listed */
    int64_t polled_ms, reported_ms;
};

static void attempt_fini(struct attempt *attempt)
{
    saves_fini(&attempt->engine);
}

static void perform_actions(struct attempt *attempt)
{
    static const char *const names[] = { "mark",    "snapshot", "finish", "sync",
                                         "drop",    "keep",     "reset",  "remove",
                                         "restore", "close",    "release" };
    struct world *world = attempt->world;
    struct saves_action action;
    while (!attempt->is_dead && saves_next_action(&attempt->engine, &action)) {
        if (attempt->actions_left == 0 && rng_below(&world->rng, 2) == 0) {
            disk_cut_action(&world->disk, &action);
            attempt->is_dead = true;
            break;
        }
        enum err_code code = disk_perform(&world->disk, &action);
        saves_action_done(&attempt->engine, &action, code);
        if (action.kind != SAVES_MARK) {
            world_trace(world, "  %s %llu, %zu files%s%s", names[action.kind],
                        (unsigned long long)action.number, action.files.len,
                        action.is_unfinished ? ", unfinished" : "",
                        code != ERR_OK ? ": failed" : "");
        }
        attempt->is_dead = attempt->actions_left-- == 0;
    }
    if (attempt->is_dead) {
        world_trace(world, "the agent dies");
        oracle_rewind_cut(world);
    }
}

static void pass_event(struct attempt *attempt, struct saves_event event)
{
    const struct disk *disk = &attempt->world->disk;
    AUTO_VEC VEC(struct trial_manifest) manifests = {};
    AUTO_VEC snapshot_list snapshots = {};
    struct trial_manifest live = disk_list(disk, 0, attempt->hidden);
    vec_push(&manifests, live);
    if (event.kind != SAVES_OPENED || disk->has_marker
        || disk->place == PLACE_CHECKPOINT) {
        event.live = (struct listing){ live.files, live.err.code != ERR_OK };
    }
    for (size_t i = 0; event.kind != SAVES_POLLED && i < disk->snapshots.len; i++) {
        const struct stored_snapshot *stored = &disk->snapshots.ptr[i];
        struct trial_manifest listed = disk_list(disk, stored->number, NULL);
        vec_push(&manifests, listed);
        vec_push(&snapshots, ((struct snapshot){ stored->number,
                                                 stored->is_unfinished,
                                                 stored->was_reported,
                                                 { listed.files, false } }));
    }
    event.snapshots = snapshots;
    event.progress = attempt->progress;
    event.progress.now_ms = attempt->world->now_ms;
    event.kept = disk->kept;
    event.earlier = disk->reports;
    event.marks = disk->marks;
    event.is_abandoned = disk->has_marker;
    event.free_bytes = disk_free_bytes(disk);
    saves_step(&attempt->engine, &event);
    perform_actions(attempt);
    model_check_kept(attempt->world);
    for (size_t i = 0; i < manifests.len; i++) {
        trial_manifest_fini(&manifests.ptr[i]);
    }
}

static void hide_file(struct attempt *attempt)
{
    const tree *live = &attempt->world->disk.live;
    if (attempt->fault == FAULT_LISTING && live->len > 0) {
        memcpy(attempt->hidden,
               live->ptr[rng_below(&attempt->world->rng, live->len)].name, NAME_SIZE);
        world_trace(attempt->world, "cannot list %s", attempt->hidden);
    }
}

/* False: the agent has died. */
static bool start(struct attempt *attempt)
{
    struct world *world = attempt->world;
    bool dies_early = attempt->fault == FAULT_ACTION && rng_below(&world->rng, 3) == 0;
    attempt->actions_left = dies_early ? (int64_t)rng_below(&world->rng, 10) : -1;
    if (world->disk.has_marker && world->disk.place == PLACE_PROJECT) {
        hide_file(attempt);
    }
    if (attempt->hidden[0] != '\0') {
        oracle_takes_over_partly(world);
    }
    for (int i = 0; attempt->engine.phase == SAVES_OPENING && !attempt->is_dead; i++) {
        ASSERT(i < 4);
        pass_event(attempt, (struct saves_event){ .kind = SAVES_OPENED });
    }
    if (attempt->is_dead) {
        return false;
    }
    attempt->hidden[0] = '\0';
    oracle_started(world, &attempt->engine);
    if (world->disk.place != PLACE_CHECKPOINT) {
        disk_restore(&world->disk, attempt->engine.start.snapshot,
                     attempt->engine.start.is_fallback);
    }
    world->disk.has_marker = true;
    world->disk.writing = 0;
    attempt->actions_left = -1;
    attempt->polled_ms = attempt->reported_ms = world->now_ms;
    pass_event(attempt, (struct saves_event){ .kind = SAVES_STARTED });
    return true;
}

static void pass_time(struct attempt *attempt, int64_t ms)
{
    struct world *world = attempt->world;
    int64_t until_ms = world->now_ms + ms;
    while (attempt->polled_ms + POLL_MS <= until_ms) {
        world->now_ms = attempt->polled_ms += POLL_MS;
        disk_continue_writing(&world->disk, world->now_ms,
                              world->habits.part_bytes / 2);
        pass_event(attempt,
                   (struct saves_event){ SAVES_POLLED, .elapsed_ms = POLL_MS });
        oracle_polled(world, &attempt->engine, attempt->hidden[0] != '\0');
    }
    world->now_ms = until_ms;
}

/* False: the attempt is given up. */
static bool report(struct attempt *attempt, int epoch)
{
    struct world *world = attempt->world;
    struct reports *reports = &attempt->progress.reports;
    const struct first_report first = { epoch, .has_step = true,
                                        .early_saves =
                                            attempt->engine.step.early_saves };
    if (reports->count == 0
        && saves_judge_first_report(&attempt->engine, first, &attempt->progress)) {
        world->oracle.may_lack_reports = true;
    }
    struct stored_snapshot *unfinished =
        disk_snapshot(&world->disk, saves_unfinished(&attempt->engine));
    if (unfinished != NULL) {
        unfinished->was_reported = unfinished->is_unfinished;
    }
    if (attempt->progress.is_ahead) {
        return false;
    }
    int64_t ms = world->now_ms - attempt->reported_ms;
    reports->step_ms = reports->count++ <= 1 ? ms : MAX_OF(reports->step_ms, ms);
    attempt->reported_ms = world->now_ms;
    /* The coordinator sees a missing step as a gap, and warns. */
    world->oracle.may_lack_reports |= attempt->progress.skips_steps;
    world->last_report = epoch;
    struct timed_report timed = model_report(world, epoch);
    attempt->progress.best.lead = saves_lead(&attempt->engine);
    if (best_reports_add(&attempt->progress.best, timed)) {
        world->disk.reports = attempt->progress.best;
    }
    attempt->progress.best_loss = fmin(attempt->progress.best_loss, timed.loss);
    return true;
}

static enum saves_end interrupt(struct attempt *attempt, int64_t within_ms)
{
    hide_file(attempt);
    pass_time(attempt,
              (int64_t)rng_below(&attempt->world->rng, (uint64_t)within_ms + 1));
    oracle_interrupted(attempt->world, attempt->fault);
    attempt->is_dead = attempt->fault == FAULT_NODE;
    /* An earlier error looks as if it could not start, which is FAULT_BROKEN. */
    return attempt->fault == FAULT_PAUSE                            ? SAVES_PAUSED
           : attempt->fault == FAULT_ERROR && attempt->has_progress ? SAVES_FAILED
                                                                    : SAVES_KILLED;
}

static enum saves_end run_script(struct attempt *attempt, script steps)
{
    static const char *const names[] = { "wait",        "open",     "close", "rename",
                                         "remove",      "append",   "touch", "report",
                                         "save begins", "save ends" };
    struct world *world = attempt->world;
    size_t fault_at = attempt->fault == FAULT_NONE
                          ? SIZE_MAX
                          : rng_below(&world->rng, MIN_OF(steps.len, 40));
    for (size_t i = 0; i < steps.len; i++) {
        const struct step *step = &steps.ptr[i];
        bool may_end =
            step->after_ms > 0
            && (attempt->fault != FAULT_PAUSE
                || (!world->oracle.is_saving && strcmp(step->name, BEST) != 0));
        if (i >= fault_at && may_end) {
            return interrupt(attempt, step->after_ms);
        }
        pass_time(attempt, step->after_ms);
        world_trace(world, "%s %s (epoch %d)", names[step->kind], step->name,
                    step->epoch);
        if (step->kind == STEP_REPORT && !report(attempt, step->epoch)) {
            return SAVES_KILLED;
        }
        if (!program_perform(&world->habits, step, world->now_ms, &world->disk)) {
            oracle_save_failed(world);
            return SAVES_KILLED;
        }
        oracle_step(world, step);
        attempt->has_progress |=
            step->kind == STEP_REPORT
            || (step->kind == STEP_SAVE_ENDS && world->habits.style == STYLE_RECORDS);
    }
    return SAVES_SUCCEEDED;
}

static enum saves_end run_program(struct attempt *attempt)
{
    struct world *world = attempt->world;
    int epoch = 0;
    enum load load = program_load(&world->habits, &world->disk.live, &epoch);
    pass_time(attempt, 700);
    if (load == LOAD_FAILS || attempt->fault == FAULT_BROKEN) {
        world_trace(world, "cannot start");
        oracle_loaded(world, LOAD_FAILS, epoch);
        return SAVES_FAILED;
    }
    world_trace(world, "loads epoch %d", epoch);
    oracle_loaded(world, load, epoch);
    AUTO_VEC script steps = program_script(&world->habits, epoch);
    return run_script(attempt, steps);
}

enum saves_restart attempt_run(struct world *world, enum fault fault, bool *is_done_out)
{
    const struct saves_config config = {
        .has_objective = true,
        .keeps_best = true,
        /* That of an evaluation has no step. */
        .gap_step = world->last_report > 0 && world->habits.style != STYLE_RECORDS
                        ? world->last_report + 2
                        : 0
    };
    CLEANUP(attempt_fini)
    struct attempt attempt = { world, fault, saves_init(config),
                               .progress.best_loss = INFINITY };
    *is_done_out = false;
    if (!start(&attempt)) {
        return SAVES_RESTART_NONE;
    }
    enum saves_end end = run_program(&attempt);
    if (attempt.engine.start.is_fallback) {
        world->oracle.log_epoch = 0; /* its files count only once it has trained */
    }
    if (attempt.is_dead) {
        return SAVES_RESTART_NONE;
    }
    world_trace(world, "exits (%d)", (int)end);
    attempt.actions_left =
        fault == FAULT_ACTION ? (int64_t)rng_below(&world->rng, 12) : -1;
    attempt.engine.notices = 0; /* the oracle asks about this exit */
    pass_event(&attempt, (struct saves_event){ SAVES_EXITED, .end = end });
    if (attempt.engine.restart == SAVES_RESTART_AHEAD) {
        oracle_went_back(world);
    }
    if (attempt.is_dead) {
        return SAVES_RESTART_NONE;
    }
    oracle_settled(world, &attempt.engine);
    if (end == SAVES_SUCCEEDED && attempt.engine.restart == SAVES_RESTART_NONE
        && world->habits.style != STYLE_RECORDS) {
        model_check_choice(world, &attempt.engine);
    }
    if (fault != FAULT_BROKEN && fault != FAULT_ERROR
        && (attempt.engine.notices & 1u << SAVES_NOTICE_CANNOT_RESUME) != 0) {
        oracle_cannot_resume(world);
        disk_clear(&world->disk);
        world->last_report = 0;
    }
    *is_done_out =
        end == SAVES_SUCCEEDED && attempt.engine.restart == SAVES_RESTART_NONE;
    return attempt.engine.restart;
}
