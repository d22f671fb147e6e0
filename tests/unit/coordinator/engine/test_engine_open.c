/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_open.c – sweeps whose space grows as trials ask for parameters. */
#include "tests/lib/engine_rig.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "coordinator/engine/replay/replay_check.h"
#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\nname: o\nobjective: {metric: loss}\nsearch: {sampler: learning}\n"
#define TRIALS(number) "budget: {trials: " number ", failures: {first: 0, max: 100%}}\n"
#define OPEN(number)   HEAD "command: train\nspace: open\n" TRIALS(number)

#define TAKEN(param, spec, v)                                                          \
    {                                                                                  \
        .kind = NOTE_TAKEN, .name = (param),                                           \
        .value = "{\"spec\":" spec ",\"value\":" v "}"                                 \
    }

static struct attempt_key key(uint32_t trial, uint32_t attempt)
{
    return (struct attempt_key){ 1, trial, attempt };
}

static void begin(struct rig *rig, uint32_t slots, const char *text)
{
    rig_init(rig);
    rig_hello(rig, 1, "a", 1, slots);
    rig_submit(rig, text);
    if (rig->reply_code != ERR_OK) {
        fail_msg("%s", rig->reply);
    }
}

/* The attempt starts and takes these parameters. */
static void
take(struct rig *rig, struct attempt_key of, const struct rec_note *notes, size_t len)
{
    struct report report = { .key = of,
                             .first_seq = 1,
                             .has_started = true,
                             .started = { .time_ms = rig->now_ms, .pid = 42 },
                             .notes = { notes, len } };
    rig_step(rig, (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = report });
}

/* Ends an attempt that has taken `len` parameters. */
static void finish_trial(struct rig *rig, uint32_t trial, size_t len)
{
    rig_point(rig, 1, key(trial, 1), len + 2, "loss", 1.0);
    rig_ended(rig, 1, key(trial, 1), len + 3, END_EXITED);
}

static void
run_trial(struct rig *rig, uint32_t trial, const char *name, const char *note)
{
    take(rig, key(trial, 1),
         &(struct rec_note){ .kind = NOTE_TAKEN, .name = name, .value = note }, 1);
    finish_trial(rig, trial, 1);
}

static const struct space *space_of(const struct rig *rig)
{
    return engine_spec(rig->engine, 1)->space;
}

static const struct history *history_of(const struct rig *rig)
{
    uint32_t revision = (uint32_t)rig_records(rig, REC_SWEEP_EDITED) + 1;
    return engine_known(rig->engine, 1, revision).history;
}

static uint32_t count(const struct rig *rig, enum trial_state state)
{
    return rig_summary(rig, "last").counts[state];
}

static void on_difference(void *, const struct replay_difference *found)
{
    fail_msg("trial %u: stored %s, derived %s", found->key.trial, found->stored,
             found->derived);
}

/* The records give every point again, and the same space after a restart. */
static void finish(struct rig *rig)
{
    struct replay_summary summary;
    struct replay_check_config config = { .sweep = rig_summary(rig, "last").run_id,
                                          .samplers = &rig_samplers,
                                          .fn = on_difference };
    struct replay_check *check = replay_check_create(&config);
    for (size_t i = 0; i < rig->records.len; i++) {
        replay_check_record(check, rig->records.ptr[i]);
    }
    replay_check_finish(check, &summary);
    replay_check_destroy(check);
    assert_true(summary.derived > 0);
    AUTO_FREE char *text = mem_strdup(engine_spec(rig->engine, 1)->text);
    rig_restart(rig);
    assert_string_equal(engine_spec(rig->engine, 1)->text, text);
    rig_fini(rig);
}

static void test_history_has_only_what_trials_took(void **)
{
    struct rig rig;
    const struct rec_note both[] = { TAKEN("a", "{\"int\":[0,9]}", "7"),
                                     TAKEN("A", "{\"choice\":[\"p\",\"q\"]}",
                                           "\"q\"") };
    begin(&rig, 1, OPEN("5"));
    take(&rig, key(0, 1), both, 2);
    finish_trial(&rig, 0, 2);
    for (uint32_t trial = 1; trial < 5; trial++) {
        run_trial(&rig, trial, "a", "{\"spec\":{\"int\":[0,9]},\"value\":3}");
    }
    assert_int_equal(rig_records(&rig, REC_SWEEP_EDITED), 1);
    assert_int_equal(count(&rig, TRIAL_FINISHED), 5);
    rig_restart(&rig);
    const struct history *history = history_of(&rig);
    assert_true(history->x[0][0] == 7 && history->x[1][0] == 1);
    assert_true(history->x[0][4] == 3 && isnan(history->x[1][4]));
    finish(&rig);
}

static void test_hull_has_all_values(void **)
{
    static const struct {
        const char *first, *second, *hull;
    } table[] = {
        { "{\"int\":[4,8]},\"value\":4", "{\"int\":[1,5]},\"value\":1",
          "{int: [1, 8], scale: linear}" },
        { "{\"int\":[0,12],\"step\":6},\"value\":6",
          "{\"int\":[2,10],\"step\":4},\"value\":2",
          "{int: [0, 12], scale: linear, step: 2}" },
        { "{\"int\":[0,8],\"step\":2},\"value\":2", "{\"int\":[3,3]},\"value\":3",
          "{int: [0, 8], scale: linear}" },
        { "{\"int\":[16,16]},\"value\":16",
          "{\"int\":[32,64],\"step\":16},\"value\":32",
          "{int: [16, 64], scale: linear, step: 16}" },
        { "{\"float\":[0.1,0.7],\"step\":0.2},\"value\":0.3",
          "{\"float\":[0.25,1.0],\"step\":0.25},\"value\":0.5",
          "{float: [0.1, 1], scale: linear, step: 0.05}" },
        { "{\"float\":[0.0,0.5],\"step\":0.1},\"value\":0.3",
          "{\"float\":[0.123,0.123]},\"value\":0.123",
          "{float: [0, 0.5], scale: linear}" },
        { "{\"float\":[0.2,0.2]},\"value\":0.2",
          "{\"float\":[0.2,0.3],\"step\":0.1},\"value\":0.3",
          "{float: [0.2, 0.3], scale: linear, step: 0.1}" },
        { "{\"float\":[0.5,0.5]},\"value\":0.5", "{\"float\":[1.5,1.5]},\"value\":1.5",
          "{float: [0.5, 1.5], scale: linear}" },
        { "{\"float\":[0.1,0.2],\"scale\":\"log\"},\"value\":0.1",
          "{\"float\":[0.5,0.9],\"scale\":\"log\"},\"value\":0.6",
          "{float: [0.1, 0.9], scale: log}" },
    };
    for (size_t t = 0; t < ARRAY_LEN(table); t++) {
        struct rig rig;
        AUTO_STRBUF struct strbuf hull = STRBUF_INIT(200);
        AUTO_FREE char *first = mem_printf("{\"spec\":%s}", table[t].first);
        AUTO_FREE char *second = mem_printf("{\"spec\":%s}", table[t].second);
        begin(&rig, 1, OPEN("4"));
        for (uint32_t trial = 0; trial < 4; trial++) {
            run_trial(&rig, trial, "x", trial % 2 == 0 ? first : second);
        }
        sweep_spec_print_param(space_of(&rig), 0, &hull);
        assert_string_equal(strbuf_cstr(&hull), table[t].hull);
        assert_int_equal(rig_records(&rig, REC_SWEEP_EDITED), 2);
        const struct history *history = history_of(&rig);
        assert_false(isnan(history->x[0][0]) || isnan(history->x[0][1]));
        finish(&rig);
    }
}

static void test_concurrent_conflict_fails_the_later_trial(void **)
{
    struct rig rig;
    const struct rec_note as_int = TAKEN("x", "{\"int\":[0,9]}", "7");
    const struct rec_note as_float[] = { TAKEN("y", "{\"int\":[0,9]}", "1"),
                                         TAKEN("x", "{\"float\":[0.0,9.0]}", "0.5") };
    begin(&rig, 2, OPEN("2"));
    take(&rig, key(0, 1), &as_int, 1);
    take(&rig, key(1, 1), as_float, 2);
    finish_trial(&rig, 0, 1);
    finish_trial(&rig, 1, 2);
    assert_int_equal(count(&rig, TRIAL_FINISHED), 1);
    assert_int_equal(count(&rig, TRIAL_FAILED), 1);
    assert_int_equal(space_of(&rig)->len, 1);
    finish(&rig);
}

static void test_retry_gets_its_values_in_the_newest_revision(void **)
{
    struct rig rig;
    const struct rec_note own = TAKEN("y", "{\"int\":[0,9]}", "7");
    begin(&rig, 2, OPEN("2"));
    take(&rig, key(1, 1), &own, 1);
    run_trial(&rig, 0, "x", "{\"spec\":{\"int\":[0,9]},\"value\":3}");
    rig_clear(&rig);
    rig_ended(&rig, 1, key(1, 1), 3, END_PREEMPTED);
    const struct msg_assign *again = &rig_message(&rig, TO_AGENT_ASSIGN, 0)->as.assign;
    assert_true(again->key.trial == 1 && again->key.attempt == 2);
    assert_true(again->revision == 3 && again->x_len == 2);
    assert_true(isnan(again->x[0]) && again->x[1] == 7);
    assert_int_equal(count(&rig, TRIAL_CANCELLED), 0);
    finish(&rig);
}

static void test_widening_stops_but_names_are_added(void **)
{
    struct rig rig;
    begin(&rig, 1, OPEN("104"));
    for (uint32_t trial = 0; trial < 103; trial++) {
        AUTO_FREE char *note = mem_printf("{\"spec\":{\"int\":[0,%u]},\"value\":%u}",
                                          trial + 1, trial + 1);
        run_trial(&rig, trial, "x", note);
    }
    run_trial(&rig, 103, "y", "{\"spec\":{\"int\":[0,9]},\"value\":3}");
    assert_true(space_of(&rig)->len == 2 && space_of(&rig)->params[0].high == 101);
    assert_int_equal(count(&rig, TRIAL_FINISHED), 104);
    finish(&rig);
}

static void test_name_does_not_replace_a_placeholder(void **)
{
    struct rig rig;
    begin(&rig, 1, HEAD "command: train {seed}\nspace: open\n" TRIALS("1"));
    run_trial(&rig, 0, "seed", "{\"spec\":{\"int\":[0,9]},\"value\":3}");
    assert_int_equal(space_of(&rig)->len, 0);
    assert_int_equal(count(&rig, TRIAL_FINISHED), 1);
    finish(&rig);
}

static void test_growth_does_not_renew_patience(void **)
{
    struct rig rig;
    begin(&rig, 1,
          HEAD
          "command: train\nspace: open\nconstraints: loss < 5\nbudget: {patience: 2}\n"
          "run: {resources: {gpus: 1}}\n");
    run_trial(&rig, 0, "a", "{\"spec\":{\"int\":[0,9]},\"value\":3}");
    run_trial(&rig, 1, "b", "{\"spec\":{\"int\":[0,9]},\"value\":3}");
    run_trial(&rig, 2, "c", "{\"spec\":{\"int\":[0,9]},\"value\":3}");
    assert_int_equal(rig_records(&rig, REC_SWEEP_EDITED), 3);
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    finish(&rig);
}

static void test_count_all_creates_exactly_the_budget(void **)
{
    struct rig rig;
    begin(&rig, 2,
          HEAD "command: train\nspace: open\nbudget: {trials: 2, count: all}\n");
    rig_ended(&rig, 1, key(0, 1), 1, END_FAILED);
    rig_whole(&rig, 1, key(1, 1), "loss", 1.0);
    assert_int_equal(rig_records(&rig, REC_TRIAL_CREATED), 2);
    assert_int_equal(rig_summary(&rig, "last").state, SWEEP_FINISHED);
    finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_history_has_only_what_trials_took),
        cmocka_unit_test(test_hull_has_all_values),
        cmocka_unit_test(test_concurrent_conflict_fails_the_later_trial),
        cmocka_unit_test(test_retry_gets_its_values_in_the_newest_revision),
        cmocka_unit_test(test_widening_stops_but_names_are_added),
        cmocka_unit_test(test_name_does_not_replace_a_placeholder),
        cmocka_unit_test(test_growth_does_not_renew_patience),
        cmocka_unit_test(test_count_all_creates_exactly_the_budget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
