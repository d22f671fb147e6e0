/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_results.c – several objectives and constraints: what is gathered of a
 * trial, which are the best, and whom early stopping spares. */
#include "tests/lib/engine_rig.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/replay/replay_check.h"
#include "pruners/registry.h"
#include "tests/lib/test.h"

#define HEAD "sweep: 1\nname: s\ncommand: 'true {n}'\nspace:\n  n: {int: [0, 100000]}\n"
#define TWO                                                                            \
    HEAD "objectives: [{metric: err, goal: min}, {metric: ms, goal: min, limit: "      \
         "20}]\n"
#define TRIALS "budget: {trials: 40, failures: {first: 0, max: 100%}}\n"

static struct attempt_key key(uint32_t trial)
{
    return (struct attempt_key){ .sweep = 1, .trial = trial, .attempt = 1 };
}

static void begin(struct rig *rig, const char *text)
{
    rig_init_with(rig, &pruner_registry_all);
    rig_hello(rig, 1, "a", 1, 4);
    rig_submit(rig, text);
    assert_string_equal(rig->reply_code == ERR_OK ? "" : rig->reply, "");
    rig_clear(rig);
}

static void tell(struct rig *rig, uint32_t trial, const char *metric, double value)
{
    const struct trial *of = engine_trial(rig->engine, key(trial));
    rig_point(rig, 1, key(trial), of->live->seq + 1, metric, value);
}

static void end(struct rig *rig, uint32_t trial, enum attempt_end how)
{
    const struct trial *of = engine_trial(rig->engine, key(trial));
    rig_ended(rig, 1, key(trial), of->live->seq + 1, how);
}

static void whole(struct rig *rig, uint32_t trial, double err, double ms)
{
    tell(rig, trial, "err", err);
    tell(rig, trial, "ms", ms);
    end(rig, trial, END_EXITED);
}

static const struct sweep *sweep_of(const struct rig *rig)
{
    return engine_sweep(rig->engine, 1);
}

static void assert_front(const struct rig *rig, const char *expected)
{
    const struct sweep *sweep = sweep_of(rig);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    for (size_t i = 0; i < sweep->pareto.len; i++) {
        strbuf_addf(&text, "%s%u", i > 0 ? " " : "",
                    (unsigned)sweep->pareto.ptr[i]->number);
    }
    assert_string_equal(strbuf_cstr(&text), expected);
}

static void the_front_outlives_a_restart(void **)
{
    struct rig rig;
    begin(&rig, TWO TRIALS);
    whole(&rig, 0, 0.5, 30); /* above the limit, but there is no other */
    assert_front(&rig, "0");
    whole(&rig, 1, 0.9, 10);
    assert_front(&rig, "1");
    whole(&rig, 2, 0.4, 15);
    whole(&rig, 3, 0.6, 12);
    whole(&rig, 4, 0.5, 16); /* beaten by 2 */
    assert_front(&rig, "2 3 1");
    whole(&rig, 5, 0.4, 12);
    assert_front(&rig, "5 1");
    assert_int_equal(rig_summary(&rig, "last").best_trial, 5);
    rig_restart_stored(&rig);
    assert_front(&rig, "5 1");
    assert_int_equal(rig_summary(&rig, "last").best_trial, 5);
    const struct history *history = &sweep_of(&rig)->known->history;
    assert_int_equal(history->more.objectives, 1);
    assert_int_equal(history->more.constraints, 1);
    assert_true(history_objective(history, 0, 3) == 12);
    assert_true(history_missed(history, 0, 0) == 0.5); /* 30 is half above 20 */
    assert_true(history_missed(history, 0, 1) == -0.5);
    rig_fini(&rig);
}

static void a_trial_needs_all_results(void **)
{
    struct rig rig;
    begin(&rig, HEAD TRIALS "objective: {metric: err}\nconstraints: [sise < 20e3]\n");
    tell(&rig, 0, "err", 1);
    tell(&rig, 0, "size", 1);
    end(&rig, 0, END_EXITED);
    assert_int_equal(engine_trial(rig.engine, key(0))->state, TRIAL_FAILED);
    struct sweep_summary summary = rig_summary(&rig, "last");
    assert_int_equal(summary.state, SWEEP_PAUSED);
    assert_string_equal(summary.cause,
                        "trial 0 ended without 'sise'; it reported 'size', 'err'");
    rig_fini(&rig);
}

static void edit(struct rig *rig, const char *text, enum err_code expected)
{
    rig_step(rig, (struct event){
                      .kind = EV_STEER,
                      .token = 1,
                      .as.steer = { .verb = STEER_EDIT,
                                    .sweep = "last",
                                    .cause = "edited",
                                    .edit = { .text = text, .source = "new.yaml" } } });
    if (rig->reply_code != expected) {
        fail_msg("%s", rig->reply);
    }
}

static void an_edited_limit_judges_old_trials(void **)
{
    struct rig rig;
    begin(&rig, TWO TRIALS);
    whole(&rig, 0, 0.1, 30);
    whole(&rig, 1, 0.2, 15);
    whole(&rig, 2, 0.3, 5);
    assert_front(&rig, "1 2");
    edit(&rig,
         HEAD TRIALS "objectives: [{metric: err}, {metric: ms, limit: 40}]\n"
                     "constraints: [err < 0.25]\n",
         ERR_OK);
    assert_front(&rig, "0 1");
    assert_true(history_missed(&sweep_of(&rig)->known->history, 0, 0) < 0);
    edit(&rig, TWO TRIALS "constraints: [size < 3]\n", ERR_STATE);
    assert_non_null(strstr(rig.reply, "'constraints' cannot use a new metric"));
    edit(&rig, HEAD TRIALS "objectives: [{metric: err}, {metric: kb}]\n", ERR_STATE);
    assert_non_null(strstr(rig.reply, "'objectives' cannot be edited"));
    rig_restart_stored(&rig);
    assert_front(&rig, "0 1");
    rig_fini(&rig);
}

/* Before anything has results a mistake in a name can be mended. */
static void a_misspelt_metric_can_be_edited(void **)
{
    struct rig rig;
    begin(&rig, HEAD TRIALS
          "objective: {metric: err}\nconstraints: [sise < 3]\nrun: {parallel: 1}\n");
    tell(&rig, 0, "err", 1);
    tell(&rig, 0, "size", 1);
    end(&rig, 0, END_EXITED);
    edit(&rig,
         HEAD TRIALS "objective: {metric: err}\nconstraints: [size < 3]\nrun: "
                     "{parallel: 1}\n",
         ERR_OK);
    rig_steer(&rig, STEER_RESUME, "last");
    tell(&rig, 1, "err", 1);
    tell(&rig, 1, "size", 1);
    end(&rig, 1, END_EXITED);
    assert_int_equal(engine_trial(rig.engine, key(1))->state, TRIAL_FINISHED);
    rig_restart_stored(&rig);
    assert_true(trial_missed(engine_trial(rig.engine, key(1))) == 0);
    rig_fini(&rig);
}

/* ---- whose files go ---- */

static void assert_dropped(const struct rig *rig, size_t from, const char *expected)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    for (size_t i = from; i < rig->records.len; i++) {
        if (rig->records.ptr[i]->kind == REC_ARTIFACTS_DROPPED) {
            strbuf_addf(&text, "%s%u", text.len > 0 ? " " : "",
                        (unsigned)rig->records.ptr[i]->key.trial);
        }
    }
    assert_string_equal(strbuf_cstr(&text), expected);
}

static void the_front_keeps_its_files(void **)
{
    static const struct {
        double err, ms;
        const char *dropped;
    } steps[] = {
        { 0.5, 15, "" },    { 0.6, 14, "" }, { 0.7, 13, "2" }, /* the third */
        { 0.4, 16, "1" },                                      /* pushes one out */
        { 0.8, 18, "4" },                                      /* beaten at once */
        { 0.3, 12, "3 0" },                                    /* beats them all */
    };
    struct rig rig;
    begin(&rig, TWO TRIALS "artifacts: [{path: m, keep: best 2}]\n");
    for (uint32_t i = 0; i < ARRAY_LEN(steps); i++) {
        size_t from = rig.records.len;
        whole(&rig, i, steps[i].err, steps[i].ms);
        assert_dropped(&rig, from, steps[i].dropped);
    }
    rig_fini(&rig);
}

static void news_are_points_of_the_front(void **)
{
    struct rig rig;
    begin(&rig, TWO TRIALS "notify: [{on: [best], command: 'true'}]\n");
    whole(&rig, 0, 0.1, 30); /* misses the limit */
    assert_int_equal(rig.notices.len, 0);
    whole(&rig, 1, 0.5, 10);
    whole(&rig, 2, 0.6, 5);
    whole(&rig, 3, 0.6, 6);
    assert_int_equal(rig.notices.len, 2);
    assert_int_equal(rig.notices.ptr[1].trial, 2);
    rig_restart(&rig);
    rig_advance(&rig, 1000);
    assert_int_equal(rig.notices.len, 0);
    rig_fini(&rig);
}

/* ---- early stopping ---- */

static void
points_of(void *ctx, const struct replay_ask *ask, struct replay_points *out)
{
    const struct rig *rig = ctx;
    for (size_t i = 0; i < rig->records.len; i++) {
        const struct record *record = rig->records.ptr[i];
        const struct rec_points *points = &record->as.points;
        bool mine = record->kind == REC_POINTS && record->key.trial == ask->key.trial
                    && record->key.attempt == ask->key.attempt;
        for (size_t k = 0; mine && k < points->len; k++) {
            uint64_t seq = points->first_seq + k;
            if (seq > ask->behind && seq <= ask->upto
                && strcmp(points->names[points->name[k]], ask->metric) == 0) {
                vec_push(&out->steps, points->step[k]);
                vec_push(&out->values, points->value[k]);
            }
        }
    }
}

static void on_difference(void *, const struct replay_difference *found)
{
    fail_msg("trial %u: stored %s, derived %s", found->key.trial, found->stored,
             found->derived);
}

static void check_replay(struct rig *rig, uint64_t stops)
{
    struct sweep_summary summary = rig_summary(rig, "last");
    struct replay_summary told;
    struct replay_check_config config = { .sweep = summary.run_id,
                                          .samplers = &rig_samplers,
                                          .pruners = &pruner_registry_all,
                                          .points = points_of,
                                          .fn = on_difference,
                                          .ctx = rig };
    struct replay_check *check = replay_check_create(&config);
    for (size_t i = 0; i < rig->records.len; i++) {
        if (rig->records.ptr[i]->kind != REC_POINTS) { /* as a store gives them */
            replay_check_record(check, rig->records.ptr[i]);
        }
    }
    replay_check_finish(check, &told);
    replay_check_destroy(check);
    assert_int_equal(told.stops, stops);
}

static void what_may_reach_the_front_goes_on(void **)
{
    struct rig rig;
    begin(&rig, TWO TRIALS "stop: {pruner: asha, min: 1, eta: 2}\n");
    for (uint32_t i = 0; i < 3; i++) { /* good, and slow */
        tell(&rig, i, "ms", 15);
        tell(&rig, i, "err", 0.2);
        tell(&rig, i, "err", 0.2); /* no trial is stopped at the last step */
        end(&rig, i, END_EXITED);
    }
    tell(&rig, 3, "ms", 5); /* poor, but fast */
    tell(&rig, 3, "err", 0.9);
    assert_int_equal(rig_count(&rig, TO_AGENT_STOP), 0);
    tell(&rig, 4, "ms", 16); /* poor and slow */
    tell(&rig, 4, "err", 0.9);
    assert_int_equal(rig_count(&rig, TO_AGENT_STOP), 1);
    tell(&rig, 5, "ms", 25); /* fast enough for nobody */
    tell(&rig, 5, "err", 0.9);
    assert_int_equal(rig_count(&rig, TO_AGENT_STOP), 2);
    for (size_t i = 0; i < rig_count(&rig, TO_AGENT_LIMITS); i++) {
        assert_int_equal(rig_message(&rig, TO_AGENT_LIMITS, i)->as.limits.len, 0);
    }
    end(&rig, 4, END_PRUNED);
    end(&rig, 5, END_PRUNED);
    end(&rig, 3, END_EXITED);
    assert_front(&rig, "0 1 2 3");
    check_replay(&rig, 2);
    rig_fini(&rig);
}

/* Whoever is best where the constraint holds is not stopped for those that miss it. */
static void a_constraint_is_no_reason_to_stop(void **)
{
    struct rig rig;
    begin(&rig, HEAD TRIALS "objective: {metric: err}\nconstraints: [kb < 100]\n"
                            "stop: {pruner: asha, min: 1, eta: 2}\n");
    for (uint32_t i = 0; i < 3; i++) {
        tell(&rig, i, "kb", 200);
        tell(&rig, i, "err", 0.1);
        end(&rig, i, END_EXITED);
    }
    tell(&rig, 3, "kb", 50);
    tell(&rig, 3, "err", 0.5);
    assert_int_equal(rig_count(&rig, TO_AGENT_STOP), 0);
    end(&rig, 3, END_EXITED);
    assert_int_equal(rig_summary(&rig, "last").best_trial, 3);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_front_outlives_a_restart),
        cmocka_unit_test(a_trial_needs_all_results),
        cmocka_unit_test(an_edited_limit_judges_old_trials),
        cmocka_unit_test(a_misspelt_metric_can_be_edited),
        cmocka_unit_test(the_front_keeps_its_files),
        cmocka_unit_test(news_are_points_of_the_front),
        cmocka_unit_test(what_may_reach_the_front_goes_on),
        cmocka_unit_test(a_constraint_is_no_reason_to_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
