/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_keep.c – whose files are dropped when a trial ends. */
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"

#define A 1u /* connection */

#define SWEEP                                                                          \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 40}\nrun: {parallel: 1}\n"

/* The trials that lost files since `from`, as "trial pattern keep, …". */
static void assert_dropped(const struct rig *rig, size_t from, const char *expected)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    for (size_t i = from; i < rig->records.len; i++) {
        const struct record *record = rig->records.ptr[i];
        if (record->kind == REC_ARTIFACTS_DROPPED) {
            strbuf_addf(&text, "%s%u %s %u", text.len > 0 ? ", " : "",
                        (unsigned)record->key.trial, record->as.artifacts_dropped.path,
                        (unsigned)record->as.artifacts_dropped.keep);
            assert_int_equal(record->run_key,
                             engine_trial(rig->engine, record->key)->run_key);
        }
    }
    assert_string_equal(strbuf_cstr(&text), expected);
}

static void
finish(struct rig *rig, uint32_t trial, double value, const char *expected_dropped)
{
    size_t from = rig->records.len;
    rig_whole(rig, A, (struct attempt_key){ 1, trial, 1 }, "acc", value);
    assert_dropped(rig, from, expected_dropped);
}

static void the_best_trials_keep_theirs(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 1);
    rig_submit(&rig, SWEEP "artifacts: [logs, {path: m, keep: best 2}]\n");
    finish(&rig, 0, 0.5, "");
    finish(&rig, 1, 0.4, "");
    finish(&rig, 2, 0.3, "2 m 0");
    finish(&rig, 3, 0.4, "3 m 0"); /* as good, but later */
    finish(&rig, 4, 0.6, "1 m 0");
    rig_restart(&rig);
    rig_hello(&rig, A, "a", 1, 1);
    finish(&rig, 5, 0.55, "0 m 0");
    size_t from = rig.records.len;
    rig_started(&rig, A, (struct attempt_key){ 1, 6, 1 }, 1);
    rig_ended(&rig, A, (struct attempt_key){ 1, 6, 1 }, 2, END_FAILED);
    assert_dropped(&rig, from, "6 m 0");
    finish(&rig, 7, 0.7, "5 m 0");
    rig_fini(&rig);
}

/* The newest ranking has `len` trials, and all but this one are losers. */
static void assert_only_best(const struct rig *rig, uint32_t trial, size_t len)
{
    size_t at = rig->records.len - 1;
    while (at > 0 && rig->records.ptr[at]->kind != REC_FILES_RANKED) {
        at--;
    }
    assert_int_equal(rig->records.ptr[at]->kind, REC_FILES_RANKED);
    const struct keep_ranking *ranking = &rig->records.ptr[at]->as.files_ranked;
    struct attempt_key key = { 1, trial, 1 };
    assert_int_equal(ranking->len, len);
    assert_int_equal(ranking->trials[0].run, engine_trial(rig->engine, key)->run_key);
    for (size_t i = 0; i < len; i++) {
        assert_int_equal(ranking->trials[i].standing,
                         i == 0 ? STANDING_BEST : STANDING_LOSER);
    }
}

static void the_best_trial_keeps_its_checkpoint(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 1);
    rig_submit(&rig, "sweep: 1\nname: s\ncommand: 'true {n} {checkpoint_dir}'\n"
                     "objective: {metric: acc, goal: max}\nkeep_files: false\n"
                     "space: {n: {int: [0, 100000]}}\nbudget: {trials: 40}\n");
    finish(&rig, 0, 0.5, "");
    finish(&rig, 1, 0.4, "");
    assert_only_best(&rig, 0, 2);
    finish(&rig, 2, 0.6, "");
    assert_only_best(&rig, 2, 3);
    rig_fini(&rig);
}

static void a_trial_keeps_its_last(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 1);
    rig_submit(&rig, SWEEP "artifacts: [{path: 'c/*', keep: last 3}, {path: m, keep: "
                           "all}, {path: b, keep: best 1}]\n");
    finish(&rig, 0, 0.5, "0 c/* 3");
    finish(&rig, 1, 0.6, "1 c/* 3, 0 b 0");
    rig_fini(&rig);
}

static void one_that_is_tried_again_keeps_all(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, A, "a", 1, 1);
    rig_submit(&rig, SWEEP "artifacts: [{path: m, keep: last 1}]\n");
    rig_started(&rig, A, (struct attempt_key){ 1, 0, 1 }, 1);
    rig_ended(&rig, A, (struct attempt_key){ 1, 0, 1 }, 2, END_LOST);
    assert_int_equal(engine_trial(rig.engine, (struct attempt_key){ 1, 0, 0 })->state,
                     TRIAL_RUNNING);
    assert_dropped(&rig, 0, "");
    rig_whole(&rig, A, (struct attempt_key){ 1, 0, 2 }, "acc", 1);
    assert_dropped(&rig, 0, "0 m 1");
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_best_trials_keep_theirs),
        TEST(the_best_trial_keeps_its_checkpoint),
        TEST(a_trial_keeps_its_last),
        TEST(one_that_is_tried_again_keeps_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
