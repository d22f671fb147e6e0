/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_grid.c – grids whose space is edited. */
#include "tests/lib/engine_rig.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "base/strbuf.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/replay/replay_check.h"
#include "samplers/registry.h"
#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\nname: g\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "budget: {failures: {first: 0, max: 100%}}\n"
#define GRID     HEAD "search: {sampler: grid}\n"
#define N(param) "space:\n  n: " param "\n"

static const struct sweep *sweep_of(const struct rig *rig)
{
    return engine_sweep(rig->engine, 1);
}

static void steer(struct rig *rig, struct ev_steer ev)
{
    ev.sweep = "last";
    ev.cause = "by a test";
    rig_step(rig, (struct event){ .kind = EV_STEER, .token = 1, .as.steer = ev });
}

static void try_edit(struct rig *rig, const char *text)
{
    bool resume = sweep_of(rig)->state == SWEEP_STOPPED;
    struct steer_edit edit = { .text = text, .source = "new.yaml", .resume = resume };
    steer(rig, (struct ev_steer){ .verb = STEER_EDIT, .edit = edit });
}

static void edit(struct rig *rig, const char *text)
{
    try_edit(rig, text);
    if (rig->reply_code != ERR_OK) {
        fail_msg("%s", rig->reply);
    }
}

static void begin(struct rig *rig, const char *text)
{
    rig_init(rig);
    rig->samplers = &sampler_registry_all;
    rig_restart(rig);
    rig_hello(rig, 1, "a", 1, 2);
    rig_submit(rig, text);
    if (rig->reply_code != ERR_OK) {
        fail_msg("%s", rig->reply);
    }
}

/* Ends the oldest attempt, as it was asked to if it was; false: there is none. */
static bool end_one(struct rig *rig, bool fails)
{
    const struct agent *agent = map_u64_get(&rig->engine->peers, 1);
    struct list_node *node = list_first(&agent->attempts);
    if (node == NULL) {
        return false;
    }
    const struct attempt *attempt = container_of(node, struct attempt, agent_node);
    struct attempt_key key = attempt_key_of(attempt);
    if (attempt->stop == STOP_CANCELLED || attempt->stop == STOP_RECALLED) {
        rig_ended(rig, 1, key, 1, END_CANCELLED);
    } else if (fails) {
        rig_started(rig, 1, key, 1);
        rig_ended(rig, 1, key, 2, END_FAILED);
    } else {
        rig_whole(rig, 1, key, "acc", 1);
    }
    return true;
}

static void end_all(struct rig *rig)
{
    while (end_one(rig, false)) {
        rig_clear(rig);
    }
}

static void expect_done(struct rig *rig, uint32_t finished)
{
    end_all(rig);
    struct sweep_summary summary = rig_summary(rig, "last");
    assert_int_equal(summary.end, SWEEP_END_TRIED);
    assert_int_equal(summary.counts[TRIAL_FINISHED], finished);
    assert_int_equal(summary.trials_total, finished);
}

static void on_difference(void *, const struct replay_difference *found)
{
    fail_msg("trial %u: stored %s, derived %s", found->key.trial, found->stored,
             found->derived);
}

static void finish(struct rig *rig)
{
    struct sweep_summary before = rig_summary(rig, "last");
    struct replay_summary told;
    struct replay_check_config config = { .sweep = before.run_id,
                                          .samplers = rig->samplers,
                                          .fn = on_difference };
    struct replay_check *check = replay_check_create(&config);
    for (size_t i = 0; i < rig->records.len; i++) {
        replay_check_record(check, rig->records.ptr[i]);
    }
    replay_check_finish(check, &told);
    replay_check_destroy(check);
    assert_int_equal(told.differences, 0);
    rig_restart_stored(rig);
    assert_int_equal(rig_summary(rig, "last").trials_total, before.trials_total);
    rig_fini(rig);
}

static void test_only_new_values_run(void **)
{
    static const struct {
        const char *was, *is;
        uint32_t before, after;
    } table[] = {
        { GRID N("{choice: [2, 4, 8]}"), GRID N("{choice: [8, 6, 4]}"), 3, 4 },
        { GRID N("{choice: [2, 4, 8]}"), GRID N("{choice: [4]}"), 3, 3 },
        { GRID N("{choice: [2, 4]}"), GRID N("{int: [1, 5]}"), 2, 5 },
        { GRID N("{float: [0.1, 0.3], step: 0.1}"),
          GRID N("{float: [0, 0.7], step: 0.05}"), 3, 15 },
        { GRID N("{float: [1e-3, 1], scale: log, grid: 4}"),
          GRID N("{float: [1e-5, 10], scale: log, grid: 7}"), 4, 7 },
        { GRID N("{float: [0, 1], grid: 3}"), GRID N("{float: [0, 1], grid: 4}"), 3,
          5 },
        { GRID N("{int: [1, 3]}") "forbid: ['n == 2']\n", GRID N("{int: [1, 3]}"), 2,
          3 },
        { GRID N("{int: [1, 2]}"), GRID N("{int: [1, 2]}") "  m: {int: [1, 2]}\n", 2,
          6 },
        { GRID N("{int: [1, 2]}") "enqueue: [{n: 2}]\n",
          GRID N("{int: [0, 3]}") "enqueue: [{n: 2}, {n: 3}]\n", 2, 4 },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct rig rig;
        begin(&rig, table[i].was);
        expect_done(&rig, table[i].before);
        edit(&rig, table[i].is);
        expect_done(&rig, table[i].after);
        finish(&rig);
    }
}

static void test_a_new_point_gets_its_repeats(void **)
{
    struct rig rig;
    begin(&rig, GRID "repeats: 3\n" N("{choice: [2, 4]}"));
    assert_true(end_one(&rig, false));
    edit(&rig, GRID "repeats: 3\n" N("{choice: [3, 2, 4]}"));
    expect_done(&rig, 3);
    assert_int_equal(rig_records(&rig, REC_TRIAL_CREATED), 9);
    finish(&rig);
}

static void test_a_point_between_the_new_values_is_cancelled_and_replaced(void **)
{
    struct rig rig;
    begin(&rig, GRID N("{float: [0, 1], grid: 3}"));
    rig_steer(&rig, STEER_PAUSE, "last");
    rig_hello(&rig, 1, "a", 2, 2); /* its attempts are lost, and their trials queued */
    edit(&rig, GRID N("{float: [0, 1], grid: 2}"));
    assert_non_null(strstr(rig.reply, "\"cancelled\":1"));
    assert_int_equal(rig_summary(&rig, "last").trials_total, 2);
    edit(&rig, GRID N("{float: [0, 1], grid: 5}"));
    const struct trial_range half = { 1, 1 };
    steer(&rig, (struct ev_steer){ .verb = STEER_RETRY,
                                   .trials = { .ranges = &half, .ranges_len = 1 } });
    assert_non_null(strstr(rig.reply, "gives its point to a new trial"));
    rig_steer(&rig, STEER_RESUME, "last");
    expect_done(&rig, 5);
    finish(&rig);
}

static void test_edits_that_would_repeat_points_are_refused(void **)
{
#define ALLOW HEAD "search: {sampler: grid, duplicates: allow}\n"
    struct rig rig;
    begin(&rig, GRID N("{int: [1, 3]}"));
    try_edit(&rig, ALLOW N("{int: [1, 4]}"));
    assert_non_null(strstr(rig.reply, "'duplicates: allow'"));
    edit(&rig, GRID N("{int: [1, 4]}"));
    edit(&rig, GRID N("{int: [1, 3]}"));
    try_edit(&rig, ALLOW N("{int: [1, 3]}"));
    assert_non_null(strstr(rig.reply, "'duplicates: allow'"));
    finish(&rig);
}

/* ---- against brute force ---- */

enum {
    VALUES = 5
};

/* n is one of a set. m lies in a range, and is inactive for one n. */
struct shape {
    uint32_t set, first, low, high, plain;
};

static uint32_t below(uint64_t *seed, uint32_t end)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(*seed >> 33) % end;
}

/* The file (mem_free) of a new shape. */
static char *draw_shape(uint64_t *seed, struct shape *out)
{
    out->plain = below(seed, 2);
    out->set = below(seed, 1u << VALUES) | 1u << out->plain | 4u << below(seed, 3);
    out->first = below(seed, VALUES);
    out->low = below(seed, 2);
    out->high = 2 + below(seed, VALUES - 2);
    struct strbuf text = STRBUF_INIT(4096);
    const char *before = GRID "space:\n  n: {choice: [";
    for (uint32_t i = 0; i < VALUES; i++) {
        uint32_t n = (out->first + i) % VALUES;
        if ((out->set >> n & 1u) != 0) {
            strbuf_addf(&text, "%s%u", before, n);
            before = ", ";
        }
    }
    strbuf_addf(&text, "]}\n  m: {int: [%u, %u], when: 'n != %u'}\n", out->low,
                out->high, out->plain);
    return strbuf_take(&text);
}

/* m == VALUES: inactive. */
static bool shape_has(const struct shape *shape, uint32_t n, uint32_t m)
{
    return (shape->set >> n & 1u) != 0
           && (n == shape->plain ? m == VALUES : m >= shape->low && m <= shape->high);
}

static void expect_each_once(const struct rig *rig, const struct shape *shape)
{
    const struct sweep *sweep = sweep_of(rig);
    uint32_t ran[VALUES][VALUES + 1] = { { 0 } };
    uint32_t total = 0;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        double value = 0;
        assert_true(value_number(
            space_value(trial->revision->spec->space, 0, trial->x[0]), &value));
        uint32_t n = (uint32_t)value;
        uint32_t m = isnan(trial->x[1]) ? VALUES : (uint32_t)trial->x[1];
        ran[n][m] += trial->state != TRIAL_CANCELLED;
        total += trial->state == TRIAL_FINISHED
                 || (trial->state == TRIAL_FAILED && shape_has(shape, n, m));
    }
    for (uint32_t n = 0; n < VALUES; n++) {
        for (uint32_t m = 0; m <= VALUES; m++) {
            assert_in_range(ran[n][m], shape_has(shape, n, m) ? 1 : 0, 1);
        }
    }
    assert_int_equal(sweep->end, SWEEP_END_TRIED);
    assert_int_equal(rig_summary(rig, "last").trials_total, total);
}

static void play(uint64_t seed)
{
    struct rig rig;
    struct shape shape;
    char *text = draw_shape(&seed, &shape);
    begin(&rig, text);
    for (uint64_t step = 0; step < 40; step++) {
        uint32_t what = below(&seed, 16);
        if (what < 3) {
            mem_free(text);
            text = draw_shape(&seed, &shape);
            edit(&rig, text);
        } else if (what == 3) {
            rig_restart(&rig);
            rig_hello(&rig, 1, "a", step + 2, 2);
        } else if (what < 6) {
            rig_steer(&rig, what == 4 ? STEER_PAUSE : STEER_RESUME, "last");
        } else if (what == 6) {
            rig_steer(&rig, STEER_STOP, "last");
            end_all(&rig);
        } else {
            (void)end_one(&rig, what == 7);
        }
    }
    edit(&rig, text); /* resumes a stopped one */
    rig_steer(&rig, STEER_RESUME, "last");
    end_all(&rig);
    expect_each_once(&rig, &shape);
    mem_free(text);
    finish(&rig);
}

static void test_each_point_of_the_final_grid_runs_once(void **)
{
    for (uint64_t seed = 1; seed <= 300; seed++) {
        play(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_only_new_values_run),
        TEST(test_a_new_point_gets_its_repeats),
        TEST(test_a_point_between_the_new_values_is_cancelled_and_replaced),
        TEST(test_edits_that_would_repeat_points_are_refused),
        TEST(test_each_point_of_the_final_grid_runs_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
