/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_gaps.c – trials that resume after reports were lost, and what the planned
 * end of a job costs them. */
#include <string.h>

#include "base/mem.h"
#include "pruners/registry.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"

#define FILE_WITH(objective, run)                                                      \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nspace:\n  n: {int: [0, 100000]}\n"        \
    "budget: {trials: 1}\n" objective "\nrun: {checkpoint: {path: /shared}" run "}\n"
#define READ(how) "objective: {metric: loss, read: " how "}"
#define LAST      FILE_WITH(READ("last"), "")
#define BEST      FILE_WITH(READ("best"), "")
#define LIMITED(read)                                                                  \
    FILE_WITH(READ("last") "\nconstraints: [{is: size < 500, read: " read "}]", "")

/* The attempts of trial 0, each at an agent of its own. */
struct story {
    struct rig rig;
    uint32_t attempt; /* the newest */
    uint64_t seq[32]; /* entries so far, by attempt */
};

static void report_entry(struct story *story, uint32_t attempt, struct report report)
{
    report.key = (struct attempt_key){ 1, 0, attempt };
    report.first_seq = ++story->seq[attempt];
    rig_step(&story->rig,
             (struct event){ .kind = EV_REPORT, .peer = attempt, .as.report = report });
}

static void connect_agent(struct story *story, uint32_t attempt)
{
    AUTO_FREE char *name = mem_printf("a%u", attempt);
    rig_hello(&story->rig, attempt, name, 1, 1);
}

static void start(struct story *story, bool resumed)
{
    connect_agent(story, ++story->attempt);
    report_entry(story, story->attempt,
                 (struct report){ .has_started = true,
                                  .started = { .time_ms = 1, .resumed = resumed } });
}

static void begin(struct story *story, const char *file)
{
    *story = (struct story){ .attempt = 0 };
    rig_init(&story->rig);
    rig_submit(&story->rig, file);
    start(story, false);
}

/* The value is 100 less the step. */
static void
point(struct story *story, uint32_t attempt, const char *metric, int64_t step)
{
    const uint32_t name = 0;
    const int64_t time_ms = 1;
    double value = 100 - (double)step;
    report_entry(story, attempt,
                 (struct report){ .points = { .len = 1,
                                              .names = &metric,
                                              .names_len = 1,
                                              .name = &name,
                                              .step = &step,
                                              .time_ms = &time_ms,
                                              .value = &value } });
}

static void steps(struct story *story, int64_t from, int64_t to, int64_t stride)
{
    for (int64_t step = from; step <= to; step += stride) {
        point(story, story->attempt, "loss", step);
    }
}

static const struct record *last_of(const struct story *story, enum record_kind kind)
{
    size_t end = story->rig.records.len;
    while (end > 0 && story->rig.records.ptr[end - 1]->kind != kind) {
        end--;
    }
    assert_true(end > 0);
    return story->rig.records.ptr[end - 1];
}

static void leave(struct story *story, uint32_t attempt)
{
    rig_step(&story->rig, (struct event){ .kind = EV_HEARTBEAT,
                                          .peer = attempt,
                                          .as.heartbeat.leaving = true });
}

static const struct rec_ended *end(struct story *story, struct rec_ended ended)
{
    leave(story, story->attempt);
    report_entry(story, story->attempt,
                 (struct report){ .has_ended = true, .ended = ended });
    return &last_of(story, REC_ENDED)->as.ended;
}

static const struct rec_ended *exits(struct story *story)
{
    return end(story, (struct rec_ended){ .end = END_EXITED });
}

static const struct rec_ended *preempted(struct story *story, bool saved)
{
    return end(story,
               (struct rec_ended){ .end = END_PREEMPTED, .checkpoint_changed = saved });
}

static void lose(struct story *story)
{
    rig_step(&story->rig, (struct event){ .kind = EV_BYE, .peer = story->attempt });
}

/* The agent of a lost attempt returns with the rest of its reports. */
static void deliver(struct story *story, uint32_t attempt, int64_t from, int64_t to)
{
    connect_agent(story, attempt);
    leave(story, attempt);
    for (int64_t step = from; step <= to; step++) {
        point(story, attempt, "loss", step);
    }
    report_entry(story, attempt,
                 (struct report){
                     .has_ended = true,
                     .ended = { .end = END_PREEMPTED, .checkpoint_changed = true } });
}

static void
assert_finished(struct story *story, const struct rec_ended *ended, double value)
{
    assert_int_equal(ended->state, TRIAL_FINISHED);
    assert_true(ended->value == value);
    rig_restart(&story->rig);
    rig_fini(&story->rig);
}

static void
assert_rerun(struct story *story, const struct rec_ended *ended, const char *cause)
{
    assert_int_equal(ended->state, TRIAL_QUEUED);
    assert_non_null(strstr(last_of(story, REC_ENDED)->cause, cause));
    rig_restart(&story->rig);
    start(story, false);
    assert_true(last_of(story, REC_ASSIGNED)->as.assigned.fresh);
    assert_non_null(strstr(last_of(story, REC_ASSIGNED)->cause, "from scratch"));
    steps(story, 0, 19, 1);
    point(story, story->attempt, "size", 19);
    assert_finished(story, exits(story), 81);
}

/* Steps 0 to 2 arrive, then the agent is lost and the next attempt resumes. */
static void resume_after_loss(struct story *story, const char *file)
{
    begin(story, file);
    steps(story, 0, 2, 1);
    lose(story);
    start(story, true);
}

static void
assert_warned(struct story *story, const struct rec_ended *ended, double value)
{
    assert_non_null(
        strstr(last_of(story, REC_ENDED)->cause, "that of the other reports"));
    assert_finished(story, ended, value);
}

static void test_silent_attempt(void **)
{
    struct story story;
    resume_after_loss(&story, LAST);
    assert_rerun(&story, exits(&story), "'loss' after step 2 were lost with attempt 1");

    begin(&story, LAST); /* nothing arrived at all: no reason to pause the sweep */
    lose(&story);
    start(&story, true);
    assert_rerun(&story, exits(&story), "'loss' were lost");

    begin(&story, LAST);
    steps(&story, 0, 19, 1);
    preempted(&story, true);
    start(&story, true);
    assert_finished(&story, exits(&story), 81);
}

static void test_it_fails_without_retries(void **)
{
    struct story story;
    resume_after_loss(&story, FILE_WITH(READ("last"), ", retry: {lost: 1}"));
    assert_int_equal(exits(&story)->state, TRIAL_FAILED);
    assert_non_null(
        strstr(last_of(&story, REC_ENDED)->cause, "after step 2 were lost"));
    rig_fini(&story.rig);
}

static void test_gap_in_the_middle(void **)
{
    struct story story;
    resume_after_loss(&story, BEST);
    steps(&story, 4, 19, 1);
    assert_rerun(&story, exits(&story), "after step 2 and before step 4");

    resume_after_loss(&story, BEST);
    steps(&story, 4, 9, 1);
    assert_rerun(&story, end(&story, (struct rec_ended){ .end = END_PRUNED }),
                 "before step 4");

    resume_after_loss(&story, LAST);
    steps(&story, 10, 19, 1);
    assert_finished(&story, exits(&story), 81);

    resume_after_loss(&story, BEST);
    steps(&story, 3, 19, 1);
    assert_finished(&story, exits(&story), 81);
}

static void test_steps_far_apart(void **)
{
    struct story story;
    for (int64_t from = 30; from <= 40; from += 10) {
        begin(&story, BEST);
        steps(&story, 10, 20, 10);
        lose(&story);
        start(&story, true);
        steps(&story, from, 60, 10);
        if (from == 30) {
            assert_finished(&story, exits(&story), 40);
        } else {
            assert_rerun(&story, exits(&story), "after step 20 and before step 40");
        }
    }
    begin(&story, BEST); /* nothing was lost, however the steps jump */
    steps(&story, 0, 2, 1);
    preempted(&story, true);
    start(&story, true);
    steps(&story, 17, 19, 1);
    assert_finished(&story, exits(&story), 81);
}

static void test_rest_of_a_step(void **)
{
    struct story story;
    resume_after_loss(&story, BEST);
    steps(&story, 3, 3, 1);
    steps(&story, 3, 19, 1);
    assert_warned(&story, exits(&story), 81);
}

static void test_late_reports_close_the_gap(void **)
{
    struct story story;
    resume_after_loss(&story, BEST);
    deliver(&story, 1, 3, 19);
    assert_finished(&story, exits(&story), 81);
}

/* Attempt 1 runs on, cut off, and saves a later checkpoint than attempt 2. */
static void test_overtaken(void **)
{
    struct story story;
    for (int delivered = 0; delivered < 2; delivered++) {
        resume_after_loss(&story, LAST);
        steps(&story, 3, 5, 1);
        preempted(&story, true);
        start(&story, true);
        if (delivered) {
            deliver(&story, 1, 3, 19);
        }
        assert_rerun(&story, exits(&story), "after step 5 were lost with attempt 1");
    }
    begin(&story, BEST); /* … also of one that had started from scratch */
    lose(&story);
    start(&story, false);
    steps(&story, 0, 5, 1);
    preempted(&story, true);
    start(&story, true);
    steps(&story, 12, 19, 1);
    assert_rerun(&story, exits(&story), "after step 5 and before step 12");
}

static void test_constraints(void **)
{
    struct story story;
    begin(&story, LIMITED("max"));
    point(&story, 1, "size", 0);
    point(&story, 1, "size", 1);
    lose(&story);
    start(&story, true);
    steps(&story, 19, 19, 1);
    point(&story, 2, "size", 19);
    assert_rerun(&story, exits(&story), "'size' after step 1");

    begin(&story, LIMITED("last")); /* reported once, at the start */
    point(&story, 1, "size", 0);
    steps(&story, 0, 2, 1);
    lose(&story);
    start(&story, true);
    steps(&story, 3, 19, 1);
    assert_finished(&story, exits(&story), 81);
}

static void test_counted_steps(void **)
{
    struct story story;
    const struct rec_ended counted = { .end = END_EXITED, .steps_counted = true };
    resume_after_loss(&story, BEST);
    steps(&story, 0, 5, 1);
    assert_warned(&story, end(&story, counted), 95);

    begin(&story, BEST); /* the best value is in attempt 1 */
    steps(&story, 0, 9, 1);
    preempted(&story, true);
    start(&story, true);
    steps(&story, 0, 5, 1);
    assert_finished(&story, end(&story, counted), 91);
}

static void test_planned_ends_are_free(void **)
{
    struct story story;
    begin(&story, FILE_WITH(READ("best"), ", retry: {preempted: 1, lost: 1}"));
    for (int64_t step = 0; step < 12; step += 3) {
        steps(&story, step, step, 1);
        assert_false(preempted(&story, true)->counts);
        start(&story, true);
        assert_true(preempted(&story, false)->counts); /* the job was almost over */
        start(&story, true);
        steps(&story, step + 1, step + 1, 1);
        lose(&story); /* its job ended while the coordinator was away */
        start(&story, true);
        deliver(&story, story.attempt - 1, step + 2, step + 2);
    }
    steps(&story, 12, 19, 1);
    assert_finished(&story, exits(&story), 81);
}

static void test_no_progress_is_bounded(void **)
{
    struct story story;
    begin(&story, FILE_WITH(READ("last"), ", retry: {preempted: 2}"));
    for (int i = 0; i < 3; i++) {
        steps(&story, 0, 4, 1);
        assert_int_equal(preempted(&story, true)->state, TRIAL_QUEUED);
        start(&story, true);
    }
    steps(&story, 0, 4, 1);
    assert_int_equal(preempted(&story, true)->state, TRIAL_FAILED);
    assert_non_null(strstr(last_of(&story, REC_ENDED)->cause, "did not advance"));
    rig_fini(&story.rig);
}

static bool told_to_empty(const struct story *story)
{
    size_t assigns = rig_count(&story->rig, TO_AGENT_ASSIGN);
    return rig_message(&story->rig, TO_AGENT_ASSIGN, assigns - 1)->as.assign.fresh;
}

static void test_no_resume_before_a_start(void **)
{
    struct story story = { .attempt = 1 };
    rig_init(&story.rig);
    rig_submit(&story.rig, LAST);
    connect_agent(&story, 1);
    assert_true(told_to_empty(&story));
    lose(&story);
    start(&story, false);
    assert_true(told_to_empty(&story));
    preempted(&story, true);
    start(&story, true);
    assert_false(told_to_empty(&story));
    rig_fini(&story.rig);
}

/* Steps 0 to 2, a planned end, and a restart, perhaps from a backup. */
static void resume_after_restart(struct story *story, const char *file, bool restored)
{
    begin(story, file);
    steps(story, 0, 2, 1);
    preempted(story, true);
    assert_int_equal(story->rig.records.ptr[0]->kind, REC_SESSION);
    story->rig.records.ptr[0]->as.session.home += restored ? 1 : 0;
    rig_restart(&story->rig);
    start(story, true);
}

static void test_restored_backup(void **)
{
    struct story story;
    resume_after_restart(&story, BEST, true);
    steps(&story, 7, 19, 1);
    assert_rerun(&story, exits(&story), "before step 7 are not in the backup");

    resume_after_restart(&story, LAST, true);
    assert_rerun(&story, exits(&story), "after step 2 are not in the backup");

    resume_after_restart(&story, BEST, true);
    steps(&story, 3, 19, 1);
    assert_finished(&story, exits(&story), 81);

    resume_after_restart(&story, LAST, true);
    steps(&story, 7, 19, 1);
    assert_finished(&story, exits(&story), 81);

    resume_after_restart(&story, BEST, false); /* it only reports irregularly */
    steps(&story, 7, 19, 1);
    assert_finished(&story, exits(&story), 81);
}

/* With `bootstrap` the first trial at a rung is stopped. */
static void begin_with_asha(struct story *story)
{
    *story = (struct story){ .attempt = 0 };
    rig_init_with(&story->rig, &pruner_registry_all);
    rig_submit(
        &story->rig,
        FILE_WITH(READ("best") "\nstop: {pruner: asha, min: 6, bootstrap: 1}", ""));
    start(story, false);
}

static void assert_stopped_again(struct story *story)
{
    rig_restart(&story->rig);
    start(story, false);
    steps(story, 0, 6, 1);
    const struct record *stop = last_of(story, REC_STOP_REQUESTED);
    assert_int_equal(stop->key.attempt, story->attempt);
    assert_int_equal(stop->as.stop_requested.verdict.step, 6);
    assert_int_equal(stop->as.stop_requested.verdict.compared, 0);
    assert_int_equal(end(story, (struct rec_ended){ .end = END_PRUNED })->state,
                     TRIAL_PRUNED);
    rig_fini(&story->rig);
}

static void test_rerun_is_judged_again(void **)
{
    struct story story;
    begin_with_asha(&story);
    steps(&story, 0, 1, 1);
    lose(&story);
    start(&story, true);
    steps(&story, 5, 6, 1);
    assert_true(end(&story, (struct rec_ended){ .end = END_PRUNED })->from_scratch);
    assert_stopped_again(&story);

    begin_with_asha(&story); /* lost between the stop and its end */
    steps(&story, 0, 6, 1);
    lose(&story);
    assert_stopped_again(&story);
}

/* The lost attempt saved a checkpoint after the second had started without one. */
static void test_first_steps_are_missing(void **)
{
    struct story story;
    begin(&story, BEST);
    lose(&story);
    start(&story, false);
    preempted(&story, false);
    start(&story, true);
    steps(&story, 1, 19, 1);
    assert_rerun(&story, exits(&story), "'loss'");
}

/* Its best value is the first one. */
#define EARLY_BEST                                                                     \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nspace: {n: {int: [0, 100000]}}\n"         \
    "budget: {trials: 1}\nobjective: {metric: loss, goal: max, read: best}\n"
#define AUTO EARLY_BEST "run: {checkpoint: auto}\n"

static void test_steps_decide(void **)
{
    struct story story;
    for (int i = 0; i < 8; i++) {
        bool continues = i & 1;
        begin(&story,
              i & 2 ? FILE_WITH("objective: {metric: loss, goal: max, read: best}", "")
                    : EARLY_BEST);
        steps(&story, 10, 50, 10);
        preempted(&story, true);
        start(&story, false); /* a silent attempt changes nothing */
        end(&story, (struct rec_ended){ .end = END_CANCELLED });
        if (i & 4) {
            rig_restart_stored(&story.rig);
        }
        start(&story, false);
        steps(&story, continues ? 50 : 11, 80, 10);
        assert_int_equal(story.rig.warning == NULL, continues);
        assert_non_null(strstr(last_of(&story, REC_STARTED)->cause,
                               continues ? "at step 50" : "trained again"));
        assert_finished(&story, exits(&story), continues ? 90 : 89);
    }
}

static void test_ignored_checkpoint(void **)
{
    struct story story;
    resume_after_loss(&story, BEST);
    steps(&story, 0, 19, 1);
    const struct rec_ended *ended = exits(&story);
    assert_non_null(strstr(story.rig.warning, "run.resume"));
    assert_finished(&story, ended, 81);

    resume_after_loss(&story, BEST); /* restarted by its agent, in job after job */
    steps(&story, 0, 1, 1);
    end(&story, (struct rec_ended){ .end = END_CANCELLED });
    start(&story, false);
    steps(&story, 0, 2, 1);
    assert_true(preempted(&story, true)->counts);
    rig_fini(&story.rig);
}

static void test_first_save_after_starting_over(void **)
{
    struct story story;
    begin(&story, BEST);
    for (int i = 0; i < 2; i++) { /* there is nothing to resume from yet */
        steps(&story, 0, 1, 1);
        assert_true(preempted(&story, false)->counts);
        start(&story, false);
    }
    steps(&story, 0, 4, 1);
    const struct rec_ended *ended = preempted(&story, true);
    assert_true(ended->advanced && !ended->counts);

    for (int i = 0; i < 3; i++) { /* now there is, also after a job without a save */
        rig_restart(&story.rig);
        start(&story, false);
        steps(&story, 0, 4, 1);
        assert_true(preempted(&story, i != 1)->counts);
    }
    rig_fini(&story.rig);
}

static void test_clean_retry(void **)
{
    struct story story;
    for (int clean = 0; clean < 2; clean++) {
        begin(&story, BEST);
        assert_int_equal(end(&story, (struct rec_ended){ .end = END_FAILED })->state,
                         TRIAL_FAILED);
        rig_step(&story.rig, (struct event){ .kind = EV_STEER,
                                             .as.steer = { .verb = STEER_RETRY,
                                                           .sweep = "s",
                                                           .trials.clean = clean } });
        rig_restart(&story.rig);
        start(&story, !clean);
        assert_int_equal(last_of(&story, REC_ASSIGNED)->as.assigned.fresh, clean);
        rig_fini(&story.rig);
    }
}

static void test_files_in_the_home(void **)
{
    for (int is_in_home = 0; is_in_home < 2; is_in_home++) {
        struct story story = { .attempt = 1 };
        rig_init(&story.rig);
        rig_submit(&story.rig, AUTO);
        connect_agent(&story, 1);
        report_entry(
            &story, 1,
            (struct report){ .has_started = true,
                             .started = { .time_ms = 1, .is_in_home = is_in_home } });
        preempted(&story, true);
        connect_agent(&story, 2);
        const struct record *last = last_of(&story, REC_ASSIGNED);
        assert_int_equal(last->key.attempt == 2 && !last->as.assigned.fresh,
                         is_in_home);
        rig_fini(&story.rig);
    }
}

/* Entry 2 of attempt 1. Returns the receipt of its record; 0: nothing is recorded. */
static uint64_t report_model(struct story *story, const char *hash)
{
    const struct rec_note note = { .kind = NOTE_FILE, .name = "model", .value = hash };
    size_t before = story->rig.records.len;
    story->seq[1] = 1;
    report_entry(story, 1, (struct report){ .notes = { &note, 1 } });
    return story->rig.records.len > before ? last_of(story, REC_NOTES)->receipt : 0;
}

static void test_a_complete_attempt_has_no_late_files(void **)
{
    struct story story;
    begin(&story, LAST);
    assert_int_not_equal(report_model(&story, "aa"), 0);
    preempted(&story, true);
    assert_int_equal(report_model(&story, "aa"), 0);
    rig_fini(&story.rig);
}

static void test_a_receipt_tells_repeated_from_recovered_files(void **)
{
    struct story story;
    begin(&story, LAST);
    uint64_t first = report_model(&story, "aa");
    lose(&story);
    start(&story, true);
    rig_restart(&story.rig);
    connect_agent(&story, 1);
    assert_int_equal(report_model(&story, "aa"), first);
    uint64_t recovered = report_model(&story, "bb");
    assert_int_not_equal(recovered, 0);
    assert_int_not_equal(recovered, first);
    rig_fini(&story.rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_silent_attempt),
        TEST(test_steps_decide),
        TEST(test_ignored_checkpoint),
        TEST(test_first_save_after_starting_over),
        TEST(test_clean_retry),
        TEST(test_files_in_the_home),
        TEST(test_it_fails_without_retries),
        TEST(test_gap_in_the_middle),
        TEST(test_steps_far_apart),
        TEST(test_rest_of_a_step),
        TEST(test_late_reports_close_the_gap),
        TEST(test_overtaken),
        TEST(test_first_steps_are_missing),
        TEST(test_constraints),
        TEST(test_counted_steps),
        TEST(test_planned_ends_are_free),
        TEST(test_no_progress_is_bounded),
        TEST(test_no_resume_before_a_start),
        TEST(test_restored_backup),
        TEST(test_rerun_is_judged_again),
        TEST(test_a_complete_attempt_has_no_late_files),
        TEST(test_a_receipt_tells_repeated_from_recovered_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
