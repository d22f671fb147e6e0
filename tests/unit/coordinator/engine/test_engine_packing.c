/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_packing.c – `gpus: auto`, on a model of a GPU and of its programs. */
#include "tests/lib/engine_rig.h"

#include <math.h>
#include <string.h>

#include "base/minmax.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/schedule/schedule.h"
#include "tests/lib/test.h"

#define TICK_MS  250
#define GPU_MIB  24000u
#define TRIALS   120u
#define TRAIN_MS 40000.0
#define FILE_WITH(metric, run)                                                         \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: " metric              \
    ", goal: max}\n"                                                                   \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 120}\n"                         \
    "run: {resources: {gpus: auto}" run "}\n"
#define SWEEP FILE_WITH("acc", "")

struct program {
    double fits, later_fits; /* trials that keep their speed; in the second half */
    double penalty;          /* for each neighbor */
    uint32_t reports;
    int64_t start_ms;         /* imports, without the GPU */
    uint32_t mib, hidden_mib; /* the second is a peak that no sample shows */
    uint32_t host_mib;
    uint32_t cpus;
    uint64_t gpus, busy, exclusive;
};

struct process {
    uint32_t attempt, reports;
    int64_t start_ms;
    double done; /* of its training, from 0 to 1 */
};

struct bench {
    struct rig rig;
    struct program program;
    struct process processes[TRIALS];
    uint32_t most; /* trials that ran at once */
};

static const struct sweep *sweep(const struct bench *bench)
{
    return engine_sweep(bench->rig.engine, 1);
}

static struct rec_packing state(const struct bench *bench)
{
    return sweep(bench)->packing.levels.ptr[0].state;
}

static bool is_training(const struct bench *bench, const struct attempt *attempt)
{
    const struct process *process = &bench->processes[attempt->trial->number];
    return process->attempt == attempt->number
           && bench->rig.now_ms >= process->start_ms + bench->program.start_ms;
}

static uint32_t training_on(const struct bench *bench, uint64_t gpus)
{
    uint32_t count = 0;
    for (uint32_t i = 0; sweep(bench) != nullptr && i < sweep(bench)->trials.len; i++) {
        const struct attempt *live = sweep_trial(sweep(bench), i)->live;
        count += live != nullptr && live->gpu_mask == gpus && is_training(bench, live);
    }
    return count;
}

static struct gpu_load load_of(const struct bench *bench)
{
    const struct program *program = &bench->program;
    struct gpu_load load = { .busy = program->busy,
                             .exclusive = program->exclusive,
                             .host_mib = program->host_mib };
    for (unsigned i = 0; i < 2; i++) {
        load.total_mib[i] = load.free_mib[i] = GPU_MIB;
        load.used_mib[i] = training_on(bench, UINT64_C(1) << i) * program->mib;
    }
    return load;
}

static void begin(struct bench *bench, const char *text, struct program program)
{
    program.cpus = program.cpus > 0 ? program.cpus : 32;
    program.mib = program.mib > 0 ? program.mib : 1000;
    *bench = (struct bench){ .program = program };
    rig_init(&bench->rig);
    struct msg_hello hello = { .agent_id = "a",
                               .host = "lab",
                               .boot = 1,
                               .slots = program.cpus,
                               .cpus = program.cpus,
                               .memory_bytes = UINT64_C(64) << 30,
                               .gpu_mask = program.gpus > 0 ? program.gpus : 1,
                               .gpu_load = load_of(bench) };
    rig_step(&bench->rig,
             (struct event){ .kind = EV_HELLO, .peer = 1, .as.hello = hello });
    rig_submit(&bench->rig, text);
    assert_int_equal(bench->rig.reply_code, ERR_OK);
}

/* Parameters make a trial up to nine times as costly as another. */
static double train_ms(uint32_t trial)
{
    return TRAIN_MS * pow(3, (double)(trial * 7 % 11) / 5 - 1);
}

static void advance(struct bench *bench, const struct attempt *attempt)
{
    const struct program *program = &bench->program;
    const char *name = sweep(bench)->spec->objective.metric;
    uint32_t number = attempt->trial->number;
    struct process *process = &bench->processes[number];
    int64_t now_ms = bench->rig.now_ms;
    if (process->attempt != attempt->number) {
        *process = (struct process){ .attempt = attempt->number, .start_ms = now_ms };
        struct report start = { .key = attempt_key_of(attempt),
                                .first_seq = 1,
                                .has_started = true,
                                .started.time_ms = now_ms };
        rig_step(&bench->rig,
                 (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = start });
    }
    if (!is_training(bench, attempt)) {
        return;
    }
    double crowd = training_on(bench, attempt->gpu_mask);
    double fits = number >= TRIALS / 4 && program->later_fits > 0 ? program->later_fits
                                                                  : program->fits;
    process->done += TICK_MS / train_ms(number) / fmax(1, crowd / fits)
                     / (1 + program->penalty * (crowd - 1));
    bool fails = process->done > 0.5 && crowd * program->hidden_mib > GPU_MIB;
    bool reports = process->done * program->reports >= process->reports + 1;
    struct report report = {
        .key = attempt_key_of(attempt),
        .first_seq = process->reports + 2,
        .points = { .len = reports,
                    .names = &name,
                    .names_len = 1,
                    .name = &(uint32_t){},
                    .step = &(int64_t){ process->reports },
                    .time_ms = &now_ms,
                    .value = &(double){ 1 } },
        .has_ended = fails || process->done >= 1,
        .ended = { .end = fails ? END_FAILED : END_EXITED,
                   .start_ms = process->start_ms,
                   .end_ms = now_ms },
    };
    process->reports += reports;
    if (reports || fails) {
        rig_step(&bench->rig,
                 (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = report });
    }
}

/* Returns the speed-up over one trial at a time, which is valid for the whole sweep. */
static double run_until(struct bench *bench, uint32_t results)
{
    int64_t began_ms = bench->rig.now_ms;
    while (sweep(bench)->counts[TRIAL_FINISHED] < results) {
        assert_true(sweep(bench)->live > 0);
        bench->most = MAX_OF(bench->most, sweep(bench)->live);
        bench->rig.now_ms += TICK_MS;
        for (uint32_t i = 0; i < sweep(bench)->trials.len; i++) {
            if (sweep_trial(sweep(bench), i)->live != nullptr) {
                advance(bench, sweep_trial(sweep(bench), i)->live);
            }
        }
        if (bench->rig.now_ms % 5000 < TICK_MS) {
            rig_step(&bench->rig,
                     (struct event){ .kind = EV_HEARTBEAT,
                                     .peer = 1,
                                     .as.heartbeat.gpu_load = load_of(bench) });
        }
    }
    assert_int_equal(sweep(bench)->counts[TRIAL_FAILED], 0);
    double alone_ms = 0;
    for (uint32_t i = 0; i < TRIALS; i++) {
        alone_ms += train_ms(i) + (double)bench->program.start_ms;
    }
    return alone_ms / (double)(bench->rig.now_ms - began_ms);
}

static double speed_up(struct program program)
{
    struct bench bench;
    begin(&bench, SWEEP, program);
    double gain = run_until(&bench, TRIALS);
    rig_fini(&bench.rig);
    return gain;
}

static void test_light_programs_gain_and_heavy_ones_do_not_lose(void **)
{
    static const uint32_t reports[] = { 1, 3, 10, 20 };
    for (size_t i = 0; i < 2 * ARRAY_LEN(reports); i++) {
        struct program program = { .fits = 6,
                                   .reports = reports[i / 2],
                                   .start_ms = (int64_t)(i % 2) * 10000 };
        assert_true(speed_up(program) > 3);
        program.fits = 1;
        program.penalty = 0.1;
        assert_true(speed_up(program) > 0.95);
    }
}

static void test_the_level_is_announced_and_recorded(void **)
{
    struct bench bench;
    begin(&bench, SWEEP, (struct program){ .fits = 4, .reports = 20 });
    assert_int_equal(sweep(&bench)->live, 1);
    (void)run_until(&bench, 20);
    assert_non_null(strstr(bench.rig.notice, "4 trials share each GPU: "));
    assert_int_equal(state(&bench).limit, PACKING_THROUGHPUT);
    assert_near(state(&bench).gain, 4, 0.3);
    rig_restart(&bench.rig);
    assert_int_equal(state(&bench).level, 4);
    rig_fini(&bench.rig);
}

static void test_the_level_falls_with_the_gain(void **)
{
    struct bench bench;
    begin(
        &bench, SWEEP,
        (struct program){ .fits = 2, .later_fits = 1, .penalty = 0.2, .reports = 20 });
    (void)run_until(&bench, 20);
    assert_int_equal(state(&bench).level, 2);
    (void)run_until(&bench, TRIALS);
    assert_int_equal(state(&bench).level, 1);
    rig_fini(&bench.rig);
}

static void test_bounds(void **)
{
    static const struct {
        const char *file;
        struct program program;
        uint32_t level;
        enum packing_limit limit;
    } rows[] = {
        { SWEEP, { .mib = 7000 }, 3, PACKING_GPU_MEMORY },
        { SWEEP, { .host_mib = 19000 }, 3, PACKING_HOST_MEMORY },
        { SWEEP, { .cpus = 3 }, 3, PACKING_CPUS },
        { SWEEP, { .busy = 1 }, 1, PACKING_DEVICE },
        { SWEEP, { .exclusive = 1 }, 1, PACKING_DEVICE },
        { FILE_WITH("acc", ", parallel: 3"), {}, 3, PACKING_PARALLEL },
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct bench bench;
        struct program program = rows[i].program;
        program.fits = 16;
        program.reports = 20;
        begin(&bench, rows[i].file, program);
        (void)run_until(&bench, 40);
        assert_int_equal(bench.most, rows[i].level);
        assert_int_equal(state(&bench).limit, rows[i].limit);
        rig_fini(&bench.rig);
    }
}

static void test_failures_lower_the_level(void **)
{
    struct bench bench;
    begin(&bench, SWEEP,
          (struct program){ .fits = 16, .reports = 20, .hidden_mib = 9000 });
    assert_true(run_until(&bench, TRIALS) > 1.4);
    assert_int_equal(state(&bench).level, 2);
    assert_int_equal(state(&bench).limit, PACKING_FAILURES);
    rig_fini(&bench.rig);
}

static void test_timed_sweeps_are_not_packed(void **)
{
    static const char *const files[] = { FILE_WITH("samples_per_second", ""),
                                         FILE_WITH("latency", ""),
                                         FILE_WITH("acc", ", time_limit: 1h") };
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        struct bench bench;
        begin(&bench, files[i], (struct program){ .fits = 8, .reports = 20 });
        (void)run_until(&bench, 4);
        assert_int_equal(bench.most, 1);
        rig_fini(&bench.rig);
    }
}

static void test_idle_gpus_are_used_first(void **)
{
    struct bench bench;
    begin(&bench, FILE_WITH("acc", ", parallel: 3"),
          (struct program){ .fits = 8, .reports = 20, .gpus = 0x3 });
    for (uint32_t results = 1; results < 20; results++) {
        (void)run_until(&bench, results);
        const struct agent *agent = map_u64_get(&bench.rig.engine->agents, 1);
        assert_int_equal(agent->used_gpus, 0x3);
    }
    assert_int_equal(bench.most, 3);
    rig_fini(&bench.rig);
}

static void test_another_sweep_gets_the_gpu(void **)
{
    static const char *const gpus[] = { "1", "0.5", "auto" };
    for (size_t i = 0; i < ARRAY_LEN(gpus); i++) {
        struct bench bench;
        begin(&bench, SWEEP, (struct program){ .fits = 4, .reports = 20 });
        (void)run_until(&bench, 20);
        AUTO_FREE char *text = mem_printf(
            "sweep: 1\nname: t\ncommand: 'true {n}'\nobjective: {metric: acc}\n"
            "space: {n: {int: [0, 9]}}\nbudget: {trials: 5}\nrun: {resources: {gpus: "
            "%s}}\n",
            gpus[i]);
        rig_submit(&bench.rig, text);
        while (sweep(&bench)->live > 0) {
            (void)run_until(&bench, sweep(&bench)->counts[TRIAL_FINISHED] + 1);
        }
        assert_true(sweep(&bench)->counts[TRIAL_FINISHED] < 40);
        assert_true(engine_sweep(bench.rig.engine, 2)->live > 0);
        rig_fini(&bench.rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_light_programs_gain_and_heavy_ones_do_not_lose),
        cmocka_unit_test(test_the_level_is_announced_and_recorded),
        cmocka_unit_test(test_the_level_falls_with_the_gain),
        cmocka_unit_test(test_bounds),
        cmocka_unit_test(test_failures_lower_the_level),
        cmocka_unit_test(test_timed_sweeps_are_not_packed),
        cmocka_unit_test(test_idle_gpus_are_used_first),
        cmocka_unit_test(test_another_sweep_gets_the_gpu),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
