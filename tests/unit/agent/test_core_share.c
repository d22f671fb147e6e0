/* SPDX-License-Identifier: Apache-2.0 */
/* test_core_share.c – how many CPUs an attempt gets, and which. */
#include "tests/unit/agent/rig.h"

static void sweep(struct rig *rig, uint32_t key, struct agent_ev_sweep file)
{
    file.sweep = key;
    file.revision = 1;
    file.grace_ms = 10000;
    rig_step(rig, (struct agent_event){ .kind = AGENT_EV_SWEEP, .as.sweep = file });
}

/* Starts trial `trial` of the sweep and compares; bound 0: it may run anywhere. */
static uint64_t
start(struct rig *rig, uint32_t key, uint32_t trial, uint32_t cpus, uint64_t bound)
{
    uint64_t serial = rig_assign(rig, key, trial);
    const struct agent_fx_start *fx = &rig_get(rig, AGENT_FX_START)->as.start;
    assert_int_equal(fx->cpus, cpus);
    assert_int_equal(fx->bound != NULL ? fx->bound->bits[0] : 0, bound);
    rig_started(rig, serial);
    return serial;
}

static void end(struct rig *rig, uint64_t serial, uint64_t wall_ms)
{
    rig_step(rig, (struct agent_event){ .kind = AGENT_EV_EXITED,
                                        .serial = serial,
                                        .as.exited = { .wall_ms = wall_ms } });
}

static void test_as_many_as_asked_for(void **)
{
    struct rig rig;
    rig_init(&rig, 4);
    rig_ready(&rig);
    sweep(&rig, 1, (struct agent_ev_sweep){ .resources = { .cpus = 2 } });
    sweep(&rig, 2, (struct agent_ev_sweep){ .resources = { .cpus = 0 } });
    uint64_t first = start(&rig, 1, 1, 2, 0x5);
    start(&rig, 1, 2, 2, 0xa);
    start(&rig, 2, 1, 0, 0); /* takes no CPU and is told nothing */
    end(&rig, first, 5000);
    start(&rig, 1, 3, 2, 0x5);
    rig_fini(&rig);
}

/* Of a sweep that says nothing: the machine is divided by what can run here at once. */
static void test_an_even_share(void **)
{
    static const struct {
        uint32_t slots;
        struct agent_ev_sweep file;
        uint32_t cpus;
    } cases[] = {
        { 4, { .parallel = 0 }, 1 },
        { 2, { .parallel = 0 }, 2 },
        { 3, { .parallel = 0 }, 1 },
        { 8, { .parallel = 0 }, 1 },
        { 4, { .parallel = 1 }, 4 },
        { 4, { .resources.gpus = 1 }, 2 },
        { 4, { .resources.gpus = 2 }, 4 },
        { 4, { .resources.memory_bytes = (uint64_t)3 << 30 }, 2 },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig rig;
        struct agent_ev_sweep file = cases[i].file;
        file.resources.cpus = 1;
        file.resources.cpus_share = true;
        rig_init(&rig, cases[i].slots);
        rig_ready(&rig);
        sweep(&rig, 1, file);
        rig_assign(&rig, 1, 1);
        const struct agent_fx_start *fx = &rig_get(&rig, AGENT_FX_START)->as.start;
        assert_int_equal(fx->cpus, cases[i].cpus);
        assert_int_equal(cpu_set_count(fx->bound), cases[i].cpus);
        rig_fini(&rig);
    }
}

/* Its number stays; it runs where there is time. */
static void test_too_few_are_free(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    sweep(&rig, 1,
          (struct agent_ev_sweep){ .parallel = 1,
                                   .resources = { .cpus = 1, .cpus_share = true } });
    sweep(&rig, 2, (struct agent_ev_sweep){ .resources = { .cpus = 3 } });
    start(&rig, 1, 1, 4, 0xf);
    start(&rig, 2, 1, 3, 0);
    rig_fini(&rig);
}

/* Binding a program takes longer than some run. */
static void test_brief_programs_are_not_bound(void **)
{
    struct rig rig;
    rig_init(&rig, 4);
    rig_ready(&rig);
    sweep(&rig, 1, (struct agent_ev_sweep){ .resources = { .cpus = 1 } });
    end(&rig, start(&rig, 1, 1, 1, 0x1), 3);
    end(&rig, start(&rig, 1, 2, 1, 0), 4000);
    end(&rig, start(&rig, 1, 3, 1, 0x1), 3); /* one that was stopped early, say */
    start(&rig, 1, 4, 1, 0x1);
    rig_fini(&rig);
}

/* Also when the coordinator counts one as gone that is still being stopped. */
static void test_who_spans_machines_is_alone(void **)
{
    struct rig rig;
    rig_init(&rig, 4);
    rig_ready(&rig);
    sweep(&rig, 1, (struct agent_ev_sweep){ .resources = { .cpus = 1, .nodes = 2 } });
    sweep(&rig, 2, (struct agent_ev_sweep){ .resources = { .cpus = 1, .nodes = 1 } });
    uint64_t wide = start(&rig, 1, 1, 1, 0x1);
    rig_stop(&rig, 1, 1, STOP_CANCELLED);
    assert_int_equal(rig_assign(&rig, 2, 1), 0);
    rig_exit_termed(&rig, wide);
    uint64_t narrow = rig_get(&rig, AGENT_FX_START)->serial;
    rig_started(&rig, narrow);
    assert_int_equal(rig_assign(&rig, 1, 2), 0);
    rig_exit(&rig, narrow, 0);
    assert_int_equal(rig_count(&rig, AGENT_FX_START), 1);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_as_many_as_asked_for),
        TEST(test_an_even_share),
        TEST(test_too_few_are_free),
        TEST(test_brief_programs_are_not_bound),
        TEST(test_who_spans_machines_is_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
