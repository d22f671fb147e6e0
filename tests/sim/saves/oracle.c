/* SPDX-License-Identifier: Apache-2.0 */
/* oracle.c – knows what the program has completed, and checks the invariants of
 * agent/saves/README.md. */
#include "tests/sim/saves/world.h"

#include "base/minmax.h"

/* After its report, a step waits 3 s for its best model, which takes some time too. */
#define STEP_END_MS   5000
#define SNAPSHOTS_MAX 6
#define COPIED_MAX    ((uint64_t)1 << 30)

void oracle_expect(struct world *world, bool holds, const char *what)
{
    if (!holds && world->violation == NULL) {
        world->violation = mem_strdup(what);
        world_trace(world, "VIOLATION: %s", what);
    }
}

static void lower_floor(struct oracle *oracle, int epoch)
{
    oracle->floor = (int)MIN_OF(oracle->floor, MAX_OF(epoch, 0));
}

/* Whether the documented limits allow a snapshot of every save. */
static bool has_snapshots(const struct world *world)
{
    return !world->oracle.has_failed_listing
           && (world->disk.has_links
               || world->habits.part_bytes * 2 * EPOCHS < COPIED_MAX / 2);
}

static int epoch_in_log(const struct world *world)
{
    const struct file *log = tree_find(&world->disk.live, "train.log");
    return log != NULL ? log->epoch : 0;
}

void oracle_loaded(struct world *world, enum load load, int epoch)
{
    struct oracle *oracle = &world->oracle;
    if (load == LOAD_FAILS) {
        oracle->log_epoch = 0; /* an older snapshot has an older log */
        return;
    }
    oracle_expect(world, epoch >= oracle->floor, "a complete checkpoint is lost");
    oracle_expect(world, load != LOAD_MIXES || oracle->may_mix,
                  "it loaded parts of two saves");
    oracle_expect(world,
                  oracle->log_epoch == 0 || epoch_in_log(world) == oracle->log_epoch,
                  "the log did not follow the trial");
    oracle->completed = oracle->floor = oracle->loaded = epoch;
    oracle->evaluated = (int)MIN_OF(oracle->evaluated, epoch);
    oracle->has_failed_listing = false;
    oracle->is_saving = false;
}

/* The first save cannot be told from a cut one until it has a snapshot. */
void oracle_started(struct world *world, const struct saves *engine)
{
    oracle_expect(world,
                  engine->start.snapshot > 0 || !engine->start.is_fallback
                      || world->oracle.floor <= 1,
                  "failed starts discard the progress");
}

void oracle_step(struct world *world, const struct step *step)
{
    struct oracle *oracle = &world->oracle;
    oracle->log_epoch = epoch_in_log(world);
    if (step->kind == STEP_REPORT) {
        oracle->reported[step->epoch] = true;
        oracle->evaluated = step->epoch;
        oracle->reported_ms = world->now_ms;
    }
    oracle->is_saving |= step->kind == STEP_SAVE_BEGINS;
    if (step->kind == STEP_SAVE_ENDS) {
        oracle->completed = oracle->floor = step->epoch;
        oracle->is_saving = false;
    }
}

void oracle_polled(struct world *world, const struct saves *engine, bool is_incomplete)
{
    bool has_notice = (engine->notices & 1u << SAVES_NOTICE_NO_SNAPSHOT) != 0;
    world->oracle.has_failed_listing |= is_incomplete;
    oracle_expect(world, !has_notice || !has_snapshots(world), "a needless notice");
    oracle_expect(world, world->disk.snapshots.len <= SNAPSHOTS_MAX,
                  "snapshots pile up");
    world->oracle.is_unprotected |= has_notice;
}

/* The last snapshot stands in for it. */
void oracle_takes_over_partly(struct world *world)
{
    const struct disk *disk = &world->disk;
    int epoch = 0;
    if (disk->snapshots.len == 0
        || program_load(&world->habits,
                        &disk->snapshots.ptr[disk->snapshots.len - 1].files, &epoch)
               == LOAD_FAILS) {
        epoch = 0;
    }
    world->oracle.has_stale_file = true;
    lower_floor(&world->oracle, epoch - world->habits.saves_first);
    world->oracle.log_epoch = 0;
    world->oracle.may_mix = world->oracle.may_lack_reports = true;
}

void oracle_save_failed(struct world *world)
{
    oracle_expect(world, world->disk.snapshots.len <= 1,
                  "a save failed beside older snapshots");
    oracle_interrupted(world, FAULT_KILL);
    world->disk.capacity = UINT64_MAX; /* the user frees space */
}

void oracle_interrupted(struct world *world, enum fault fault)
{
    const struct habits *habits = &world->habits;
    struct oracle *oracle = &world->oracle;
    bool overwrites = habits->style == STYLE_IN_PLACE
                      || (habits->style == STYLE_RENAME && habits->parts > 1);
    world_trace(world, "interrupted by fault %d", (int)fault);
    /* The interrupted step is repeated, and a cut one takes the step before with it. */
    /* Without marks, an update of a buffer looks like such an early save. */
    if (habits->saves_first || (habits->buffer != NULL && !world->disk.has_marks)) {
        lower_floor(oracle, (int)MIN_OF(oracle->completed - 1, oracle->evaluated));
        oracle->log_epoch = 0;
        oracle->may_mix |= !world->disk.has_marks && habits->buffer != NULL;
        oracle->may_lack_reports |= !has_snapshots(world) || !world->disk.has_marks
                                    || world->disk.capacity != UINT64_MAX;
    }
    oracle_expect(world,
                  has_snapshots(world) || oracle->is_unprotected
                      || oracle->completed < oracle->loaded + 2,
                  "no notice said that there are no snapshots");
    oracle->has_failed_listing |= fault == FAULT_LISTING;
    oracle->has_unfinished_step |=
        fault == FAULT_LISTING || world->now_ms - oracle->reported_ms < STEP_END_MS;
    /* Its time makes the snapshot's other files look like the rest of its save. */
    if (oracle->has_stale_file && oracle->completed == oracle->loaded + 1) {
        lower_floor(oracle, oracle->loaded);
        oracle->log_epoch = 0;
    }
    /* Without marks, a save of over 3 s gets a snapshot between its files. */
    oracle->may_mix |= !world->disk.has_marks && habits->write_ms > 1000;
    /* A fallback counts once a poll has seen it train. */
    if (fault == FAULT_NODE && world->disk.marks.failures > 0) {
        lower_floor(oracle, oracle->loaded);
    }
    /* Without snapshots, only open files show which save is cut. */
    if (oracle->is_saving && !has_snapshots(world)
        && (overwrites || !world->disk.has_marks || habits->parts > 1)
        && !(habits->style == STYLE_RENAME && habits->parts == 1)) {
        lower_floor(oracle, 0);
        oracle->may_mix = true;
    }
}

/* The next attempt then gets the last snapshot. */
void oracle_rewind_cut(struct world *world)
{
    if (world->disk.marks.is_rewinding) {
        world->oracle.log_epoch = 0;
    }
}

/* It repeats the step that lacks its report, or else the last one. A step also stays
 * unfinished if the attempt ended before it was over. */
void oracle_went_back(struct world *world)
{
    lower_floor(&world->oracle, (int)MIN_OF(world->oracle.evaluated, EPOCHS - 1)
                                    - world->oracle.has_unfinished_step);
    world->oracle.log_epoch = 0;
}

void oracle_cannot_resume(struct world *world)
{
    oracle_expect(world, world->oracle.floor == 0,
                  "a trial fails with a complete checkpoint");
    oracle_expect(world, !world->disk.has_marks || world->oracle.may_mix,
                  "a trial fails because of a cut save");
}

void oracle_settled(struct world *world, const struct saves *engine)
{
    const tree *live = &world->disk.live;
    if (engine->restart != SAVES_RESTART_NONE) {
        return;
    }
    world->oracle.may_lack_reports |=
        (engine->notices & 1u << SAVES_NOTICE_SKIPPED_STEP) != 0;
    bool is_restored = (engine->notices & 1u << SAVES_NOTICE_CUT) != 0;
    for (size_t i = 0; world->disk.has_marks && i < live->len; i++) {
        const struct file *file = &live->ptr[i];
        bool is_model = str_ends(str_from(file->name), STR_LIT(".pt"));
        oracle_expect(world, file->is_whole || file->is_open || !is_model,
                      "a cut checkpoint would be stored without its mark");
        oracle_expect(world,
                      file->is_whole || !is_model || !is_restored
                          || engine->phase != SAVES_SETTLED
                          || engine->start.is_fallback,
                      "the discarded save would be stored");
    }
}

void oracle_finished(struct world *world, bool is_done)
{
    const struct file *best = tree_find(&world->disk.live, BEST);
    oracle_expect(world, is_done, "the trial does not finish");
    oracle_expect(world,
                  !world->habits.saves_best || world->oracle.may_lack_reports
                      || (best != NULL && best->is_whole && best->epoch == EPOCHS),
                  "the best model is lost");
    for (int epoch = 1; world->habits.style != STYLE_RECORDS && epoch <= EPOCHS;
         epoch++) {
        oracle_expect(world,
                      world->oracle.reported[epoch] || world->oracle.may_lack_reports,
                      "a step was skipped without a warning");
    }
}
