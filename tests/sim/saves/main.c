/* SPDX-License-Identifier: Apache-2.0 */
/* main.c – runs a range of seeds, each a trial with a few interruptions. */
#include "tests/sim/saves/world.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/num.h"

#define MIB        ((uint64_t)1 << 20)
#define FAULTS_MAX 5
#define STARTS_MAX 50

void world_trace(const struct world *world, const char *format, ...)
{
    if (world->is_verbose) {
        va_list arguments;
        va_start(arguments, format);
        (void)printf("%8.3f ", (double)world->now_ms / MS_PER_S);
        (void)vprintf(format, arguments);
        (void)putchar('\n');
        va_end(arguments);
    }
}

static bool one_in(struct rng *rng, uint64_t n)
{
    return rng_below(rng, n) == 0;
}

static struct habits draw_habits(struct rng *rng)
{
    static const char *const buffers[] = { NULL, NULL, "replay.dat", "history.h5" };
    static const uint64_t sizes[] = { 1000, 2 * MIB, 2048 * MIB };
    struct habits habits = { .style = (enum style)rng_below(rng, STYLE_NR) };
    /* A save within 3 s of a report may belong to that. */
    habits.train_ms = 4000 + (int64_t)rng_below(rng, 6000);
    if (habits.style != STYLE_RECORDS) {
        habits.parts = 1 + rng_below(rng, 2);
        habits.saves_first = one_in(rng, 3);
        habits.saves_best = one_in(rng, 3);
        habits.removes_old = habits.style >= STYLE_NUMBERED && one_in(rng, 2);
        habits.buffer = buffers[rng_below(rng, ARRAY_LEN(buffers))];
        habits.part_bytes = sizes[rng_below(rng, ARRAY_LEN(sizes))];
        bool is_slow = habits.part_bytes > MIB && one_in(rng, 2);
        habits.write_ms = 1 + (int64_t)rng_below(rng, is_slow ? 2500 : 100);
    }
    return habits;
}

static struct disk draw_disk(struct rng *rng, const struct habits *habits)
{
    struct disk disk = { .capacity = UINT64_MAX, .marks.best_loss = INFINITY };
    disk.has_links = !one_in(rng, 3);
    disk.has_marks = disk.has_links || one_in(rng, 2);
    disk.place = one_in(rng, 2) ? PLACE_PROJECT : PLACE_CHECKPOINT;
    /* There is space for two saves and a half. */
    if (disk.has_links && habits->style <= STYLE_RENAME
        && habits->part_bytes > 100 * MIB && one_in(rng, 2)) {
        disk.capacity =
            (habits->parts + habits->saves_best) * habits->part_bytes * 5 / 2;
    }
    return disk;
}

static void run_trial(struct world *world)
{
    uint64_t faults = 1 + rng_below(&world->rng, FAULTS_MAX);
    enum fault fault = FAULT_NONE;
    enum saves_restart restart = SAVES_RESTART_NONE;
    bool is_done = false;
    for (int i = 1; i <= STARTS_MAX && !is_done && world->violation == NULL; i++) {
        /* A broken environment is repaired once the trial has failed for good. */
        if (fault != FAULT_BROKEN || restart == SAVES_RESTART_NONE) {
            fault = faults > 0 ? (enum fault)(1 + rng_below(&world->rng, FAULT_NR - 1))
                               : FAULT_NONE;
            faults -= faults > 0;
        }
        world->now_ms += 30 * MS_PER_S;
        world_trace(world, "---- attempt %d, fault %d", i, (int)fault);
        restart = attempt_run(world, fault, &is_done);
    }
    oracle_finished(world, is_done);
}

/* Returns the violation (owned), or NULL. */
static char *run_seed(uint64_t seed, bool is_verbose)
{
    struct world world = { seed, rng_stream(seed, 0, STR_LIT("saves"), RNG_TEST),
                           .is_verbose = is_verbose };
    world.habits = draw_habits(&world.rng);
    world.disk = draw_disk(&world.rng, &world.habits);
    world_trace(
        &world,
        "style %d, %zu parts of %llu bytes, saves first %d, buffer %s; links %d, "
        "marks %d, place %d, limited space %d",
        (int)world.habits.style, world.habits.parts,
        (unsigned long long)world.habits.part_bytes, world.habits.saves_first,
        text_or(world.habits.buffer, "none"), world.disk.has_links,
        world.disk.has_marks, (int)world.disk.place, world.disk.capacity != UINT64_MAX);
    run_trial(&world);
    disk_fini(&world.disk);
    vec_fini(&world.curve);
    return world.violation;
}

int main(int argc, char **argv)
{
    uint64_t first = 0;
    uint64_t last = 0;
    const char *option = argc == 4 ? argv[3] : "";
    bool expects_violation = strcmp(option, "--expect-caught") == 0;
    bool is_verbose = strcmp(option, "--verbose") == 0;
    if (argc != 3 + (expects_violation || is_verbose)
        || num_parse_u64(str_from(argv[1]), &first) != ERR_OK
        || num_parse_u64(str_from(argv[2]), &last) != ERR_OK) {
        (void)fputs(
            "usage: winnow-sim-saves FIRST LAST [--verbose | --expect-caught]\n",
            stderr);
        return 2;
    }
    uint64_t failures = 0;
    for (uint64_t seed = first; seed <= last && !(expects_violation && failures > 0);
         seed++) {
        AUTO_FREE char *violation = run_seed(seed, is_verbose);
        if (violation != NULL) {
            (void)printf("seed %llu: %s\n", (unsigned long long)seed, violation);
            failures++;
        }
    }
    (void)printf("%llu failures\n", (unsigned long long)failures);
    return (failures > 0) != expects_violation;
}
