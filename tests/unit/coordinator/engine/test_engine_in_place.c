/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_in_place.c – what follows from harm to trials in the project directory.
 */
#include "tests/lib/engine_rig.h"

#include "coordinator/engine/engine_state.h"
#include "core/cause.h"
#include "core/matrix_tags.h"
#include "core/step_tags.h"
#include "core/work_files.h"
#include "tests/lib/test.h"

#define BODY                                                                           \
    "sweep: 1\ncommand: 'true {n}'\nobjective: {metric: acc, goal: min}\n"             \
    "space: {n: {int: [0, 1000]}}\nbudget: {trials: 20}\n"

static void submit(struct rig *rig, const char *name, const char *package, bool is_cell)
{
    AUTO_FREE char *text = mem_printf(BODY "name: %s\n", name);
    const struct rec_note tags[] = { { .name = TAG_STEP_PARENT,
                                       .value = "abcdef0123456789abcdef0123456789" },
                                     { .name = TAG_CELL_OF, .value = "m" },
                                     { .name = TAG_CELL, .value = name } };
    struct event event = { .kind = EV_SUBMIT, .token = 1 };
    event.as.submit = (struct ev_submit){
        .run_id = run_id_from_bytes((const uint8_t[16]){ (uint8_t)name[0] }),
        .text = text,
        .text_len = strlen(text),
        .source = "s.yaml",
        .directory = "/",
        .origin = { package, tags, is_cell ? ARRAY_LEN(tags) : 0 }
    };
    rig_step(rig, event);
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void begin(struct rig *rig, const char *package)
{
    rig_init(rig);
    submit(rig, "e", package, false);
    rig_hello(rig, 1, "a", 1, 2);
}

static struct attempt_key assigned(const struct rig *rig, size_t n)
{
    const struct message *assign = rig_message(rig, TO_AGENT_ASSIGN, n);
    assert_non_null(assign);
    return assign->as.assign.key;
}

static void give_up(struct rig *rig, struct attempt_key key, enum cause_kind kind)
{
    AUTO_FREE char *cause = mem_printf("'file' %s", cause_text(kind));
    const struct report report = { .key = key,
                                   .first_seq = 1,
                                   .has_ended = true,
                                   .ended.end = END_CANCELLED,
                                   .cause = cause };
    rig_step(rig, (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = report });
}

static void finish_rewriting(struct rig *rig, struct attempt_key key)
{
    const struct rec_note tag = { NOTE_TAG, TAG_FILES_REWRITTEN, .value = "best.pt" };
    const struct report report = { .key = key, .first_seq = 3, .notes = { &tag, 1 } };
    rig_started(rig, 1, key, 1);
    rig_point(rig, 1, key, 2, "acc", 0.5);
    rig_step(rig, (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = report });
    rig_ended(rig, 1, key, 4, END_EXITED);
}

/* Both running trials end in doubt. Returns the attempt that follows. */
static struct attempt_key doubt_both(struct rig *rig)
{
    give_up(rig, assigned(rig, 0), CAUSE_READ_BACK);
    assert_non_null(strstr(rig->warning, "runs again, alone"));
    assert_int_equal(rig_count(rig, TO_AGENT_ASSIGN), 2);
    give_up(rig, assigned(rig, 1), CAUSE_READ_BACK);
    assert_int_equal(rig_count(rig, TO_AGENT_ASSIGN), 3);
    return assigned(rig, 2);
}

static void test_a_model_makes_trials_take_turns(void **)
{
    struct rig rig;
    begin(&rig, nullptr);
    struct attempt_key again = doubt_both(&rig);
    assert_int_equal(again.attempt, 2);
    finish_rewriting(&rig, again);
    assert_non_null(strstr(rig.warning, "keep_files: true"));
    assert_int_equal(rig_count(&rig, TO_AGENT_ASSIGN), 4);
    rig_whole(&rig, 1, assigned(&rig, 3), "acc", 0.5);
    assert_int_equal(rig_count(&rig, TO_AGENT_ASSIGN), 5);

    rig_restart(&rig);
    rig_clear(&rig);
    rig_hello(&rig, 1, "a", 2, 2);
    assert_int_equal(rig_count(&rig, TO_AGENT_ASSIGN), 1);
    rig_fini(&rig);
}

static void test_a_download_lets_them_overlap_again(void **)
{
    struct rig rig;
    begin(&rig, nullptr);
    rig_whole(&rig, 1, doubt_both(&rig), "acc", 0.5);
    assert_non_null(strstr(rig.warning, "overlap again"));
    assert_int_equal(engine_sweep(rig.engine, 1)->occupying, 2);
    rig_fini(&rig);
}

static void test_cells_take_turns_together(void **)
{
    struct rig rig;
    rig_init(&rig);
    submit(&rig, "a", nullptr, true);
    submit(&rig, "b", nullptr, true);
    rig_hello(&rig, 1, "a", 1, 2);
    finish_rewriting(&rig, doubt_both(&rig));
    for (size_t n = 3; n < 42; n++) {
        assert_int_equal(rig_count(&rig, TO_AGENT_ASSIGN), n + 1);
        rig_whole(&rig, 1, assigned(&rig, n), "acc", 0.5);
    }
    assert_int_equal(engine_sweep(rig.engine, 1)->state, SWEEP_FINISHED);
    assert_int_equal(engine_sweep(rig.engine, 2)->state, SWEEP_FINISHED);
    rig_fini(&rig);
}

static void test_an_edit_freezes_the_sweep_once(void **)
{
    struct rig rig;
    begin(&rig, "package");
    give_up(&rig, assigned(&rig, 0), CAUSE_CODE_EDITED);
    give_up(&rig, assigned(&rig, 1), CAUSE_CODE_EDITED);
    assert_int_equal(rig_records(&rig, REC_SWEEP_EDITED), 1);
    assert_int_equal(rig_message(&rig, TO_AGENT_ASSIGN, 2)->as.assign.revision, 2);
    assert_int_equal(engine_sweep(rig.engine, 1)->state, SWEEP_RUNNING);

    /* The package has other code too. */
    give_up(&rig, assigned(&rig, 2), CAUSE_CODE_EDITED);
    rig_restart(&rig);
    assert_true(engine_sweep(rig.engine, 1)->spec->project.freeze);
    assert_int_equal(engine_sweep(rig.engine, 1)->state, SWEEP_PAUSED);
    rig_fini(&rig);
}

static void test_an_edit_without_a_package_pauses(void **)
{
    struct rig rig;
    begin(&rig, nullptr);
    give_up(&rig, assigned(&rig, 0), CAUSE_CODE_EDITED);
    const struct sweep *sweep = engine_sweep(rig.engine, 1);
    assert_int_equal(sweep->state, SWEEP_PAUSED);
    assert_non_null(strstr(sweep->cause, "'file'"));
    assert_int_equal(sweep->trials.ptr[0]->state, TRIAL_QUEUED);
    rig_fini(&rig);
}

static void test_a_fix_after_failures_is_taken(void **)
{
    struct rig rig;
    begin(&rig, "package");
    rig_ended(&rig, 1, assigned(&rig, 0), 1, END_FAILED);
    give_up(&rig, assigned(&rig, 1), CAUSE_CODE_EDITED);
    assert_int_equal(rig_records(&rig, REC_SWEEP_EDITED), 0);
    assert_int_equal(engine_sweep(rig.engine, 1)->state, SWEEP_RUNNING);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_model_makes_trials_take_turns),
        TEST(test_a_download_lets_them_overlap_again),
        TEST(test_cells_take_turns_together),
        TEST(test_an_edit_freezes_the_sweep_once),
        TEST(test_an_edit_without_a_package_pauses),
        TEST(test_a_fix_after_failures_is_taken),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
