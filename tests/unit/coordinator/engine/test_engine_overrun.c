/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_overrun.c – resumed trials that train longer than the others. */
#include <string.h>

#include "base/minmax.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"

#define FILE_WITH(read, run)                                                           \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nspace:\n  n: {int: [0, 100]}\n"           \
    "budget: {trials: 10}\nobjective: {metric: loss, read: " read "}\n"                \
    "run: {parallel: 1, checkpoint: {path: /shared}" run "}\n"
#define LAST FILE_WITH("last", "")

/* One agent runs one attempt after another. */
struct story {
    struct rig rig;
    struct attempt_key key;
    uint64_t seq;
    double offset;     /* a loss is this less the step … */
    int64_t best_step; /* … and does not improve after this one */
};

static const struct record *last_of(const struct story *story, enum record_kind kind)
{
    size_t end = story->rig.records.len;
    while (end > 0 && story->rig.records.ptr[end - 1]->kind != kind) {
        end--;
    }
    assert_true(end > 0);
    return story->rig.records.ptr[end - 1];
}

static void report(struct story *story, struct report entry)
{
    entry.key = story->key;
    entry.first_seq = ++story->seq;
    rig_step(&story->rig,
             (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = entry });
}

static void begin(struct story *story, const char *file)
{
    *story = (struct story){ .offset = 100, .best_step = INT64_MAX };
    rig_init(&story->rig);
    rig_submit(&story->rig, file);
    rig_hello(&story->rig, 1, "a", 1, 1);
}

static void restart(struct story *story)
{
    rig_restart_stored(&story->rig);
    rig_hello(&story->rig, 1, "a", 1, 1);
}

/* Returns the step after which the attempt was told to stop, or `to`. */
static int64_t train(struct story *story, int64_t from, int64_t to)
{
    static const char *const metric = "loss";
    static const uint32_t name = 0;
    story->key = last_of(story, REC_ASSIGNED)->key;
    story->seq = 0;
    report(story, (struct report){ .has_started = true,
                                   .started = { .time_ms = 1, .resumed = from > 1 } });
    size_t stops = rig_records(&story->rig, REC_STOP_REQUESTED);
    for (int64_t step = from; step <= to; step++) {
        double value = story->offset - (double)MIN_OF(step, story->best_step);
        report(story, (struct report){ .points = { .len = 1,
                                                   .names = &metric,
                                                   .names_len = 1,
                                                   .name = &name,
                                                   .step = &step,
                                                   .time_ms = &step,
                                                   .value = &value } });
        if (rig_records(&story->rig, REC_STOP_REQUESTED) > stops) {
            return step;
        }
    }
    return to;
}

static const struct rec_ended *end(struct story *story, enum attempt_end how)
{
    report(story,
           (struct report){ .has_ended = true,
                            .ended = { .end = how, .checkpoint_changed = true } });
    return &last_of(story, REC_ENDED)->as.ended;
}

static const struct rec_ended *
attempt(struct story *story, int64_t from, int64_t to, enum attempt_end how)
{
    assert_int_equal(train(story, from, to), to);
    return end(story, how);
}

static void undisturbed(struct story *story, int64_t epochs)
{
    attempt(story, 1, epochs, END_EXITED);
}

static void assert_finished_at(const struct rec_ended *ended, int64_t step)
{
    assert_int_equal(ended->state, TRIAL_FINISHED);
    assert_int_equal(ended->step, step);
}

static void finish(struct story *story, size_t warnings)
{
    assert_int_equal(rig_records(&story->rig, REC_PROJECT), warnings);
    rig_restart(&story->rig);
    rig_fini(&story->rig);
}

static void test_value_is_that_of_the_usual_end(void **)
{
    static const struct {
        const char *file;
        double value;
    } reads[] = { { LAST, 92 },
                  { FILE_WITH("best", ""), 92 },
                  { FILE_WITH("mean3", ""), 93 } };
    for (size_t i = 0; i < ARRAY_LEN(reads); i++) {
        for (int64_t saved = 2; saved <= 8; saved++) {
            struct story story;
            begin(&story, reads[i].file);
            undisturbed(&story, 8);
            undisturbed(&story, 8);
            attempt(&story, 1, saved, END_PREEMPTED);
            const struct rec_ended *ended =
                attempt(&story, saved + 1, saved + 8, END_EXITED);
            assert_finished_at(ended, 8);
            assert_true(ended->value == reads[i].value);
            finish(&story, 1);
        }
    }
}

/* It may yet show that lengths differ. */
static void test_a_later_trial_is_not_stopped(void **)
{
    struct story story;
    begin(&story, LAST);
    undisturbed(&story, 8);
    undisturbed(&story, 8);
    attempt(&story, 1, 5, END_PREEMPTED);
    attempt(&story, 6, 13, END_EXITED);
    restart(&story);
    attempt(&story, 1, 5, END_PREEMPTED);
    assert_finished_at(attempt(&story, 6, 30, END_EXITED), 30);
    finish(&story, 1);
}

/* Each run ends three steps after its best, and so all are equally long by chance. */
static void test_early_stopping_is_left_alone(void **)
{
    for (int is_first = 0; is_first <= 1; is_first++) {
        struct story story;
        begin(&story, LAST);
        for (int i = 0; i < 3; i++) {
            bool is_resumed = i == (is_first ? 0 : 2);
            story.best_step = is_resumed ? 7 : 3;
            if (is_resumed) {
                attempt(&story, 1, 4, END_PREEMPTED);
                assert_finished_at(attempt(&story, 5, 10, END_EXITED), 10);
            } else {
                undisturbed(&story, 6);
            }
            restart(&story);
        }
        assert_int_equal(rig_records(&story.rig, REC_EXCLUDED), 0);
        finish(&story, 0);
    }
}

static void test_short_jobs_do_not_go_on_for_ever(void **)
{
    struct story story;
    begin(&story, LAST);
    undisturbed(&story, 8);
    undisturbed(&story, 8);
    for (int64_t from = 1; from < 16; from += 5) {
        attempt(&story, from, from + 4, END_PREEMPTED);
    }
    rig_clear(&story.rig);
    assert_int_equal(train(&story, 16, 20), 17);
    assert_false(rig_message(&story.rig, TO_AGENT_STOP, 0)->as.stop.discards_files);
    const struct rec_ended *ended = end(&story, END_PRUNED);
    assert_finished_at(ended, 8);
    assert_true(ended->value == 92);
    finish(&story, 1);
}

static void test_stated_epochs_need_no_other_trial(void **)
{
    for (int64_t first = 0; first <= 1; first++) {
        struct story story;
        begin(&story, FILE_WITH("last", ", epochs: 8"));
        attempt(&story, first, 4, END_PREEMPTED);
        assert_int_equal(train(&story, 5, 12), first + 8);
        assert_finished_at(end(&story, END_PRUNED), first + 7);
        finish(&story, 1);
    }
}

static void test_stated_epochs_may_be_a_parameter(void **)
{
    struct story story;
    begin(&story, FILE_WITH("last", ", epochs: n") "enqueue: [{n: 5}]\n");
    attempt(&story, 1, 3, END_PREEMPTED);
    assert_int_equal(train(&story, 4, 8), 6);
    assert_finished_at(end(&story, END_PRUNED), 5);
    finish(&story, 1);
}

static void test_stated_epochs_do_not_apply_to_other_steps(void **)
{
    struct story story;
    begin(&story, FILE_WITH("last", ", epochs: 8"));
    attempt(&story, 1, 20, END_PREEMPTED);
    assert_finished_at(attempt(&story, 21, 40, END_EXITED), 40);
    finish(&story, 0);
}

static void test_other_lengths_are_left_alone(void **)
{
    static const struct {
        int64_t others[2], saved, last;
    } cases[] = {
        { { 8, 8 }, 5, 8 },  /* it resumes properly */
        { { 8, 6 }, 5, 13 }, /* the others differ */
        { { 8, 0 }, 5, 13 }, /* one other trial shows nothing */
        { { 6, 6 }, 7, 13 }, /* its first attempt was longer than theirs */
        { { 6, 6 }, 3, 30 }, /* so was its second */
        { { 6, 6 }, 4, 8 },  /* it stopped early, but later than they did */
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct story story;
        begin(&story, LAST);
        for (size_t k = 0; k < 2 && cases[i].others[k] > 0; k++) {
            undisturbed(&story, cases[i].others[k]);
        }
        attempt(&story, 1, cases[i].saved, END_PREEMPTED);
        assert_finished_at(
            attempt(&story, cases[i].saved + 1, cases[i].last, END_EXITED),
            cases[i].last);
        finish(&story, 0);
    }
}

static void test_a_parameter_may_explain_the_length(void **)
{
    struct story story;
    begin(&story, LAST "enqueue: [{n: 5}, {n: 5}, {n: 10}]\n");
    undisturbed(&story, 5);
    undisturbed(&story, 5);
    attempt(&story, 1, 5, END_PREEMPTED);
    assert_finished_at(attempt(&story, 6, 10, END_EXITED), 10);
    finish(&story, 0);
}

static void test_an_earlier_overrun_is_excluded(void **)
{
    for (int could_win = 0; could_win <= 1; could_win++) {
        struct story story;
        begin(&story, LAST);
        attempt(&story, 1, 5, END_PREEMPTED);
        assert_finished_at(attempt(&story, 6, 13, END_EXITED), 13);
        story.offset = could_win ? 100 : 50;
        restart(&story);
        undisturbed(&story, 8);
        assert_int_equal(rig_records(&story.rig, REC_EXCLUDED), 0);
        undisturbed(&story, 8);
        assert_int_equal(last_of(&story, REC_EXCLUDED)->key.trial, 0);
        assert_non_null(strstr(story.rig.warning, "trial 0 is excluded"));
        size_t reruns = 0;
        for (size_t i = 0; i < story.rig.records.len; i++) {
            const struct record *record = story.rig.records.ptr[i];
            reruns += record->kind == REC_TRIAL_CREATED && record->key.trial > 0
                      && record->as.trial_created.x[0] == 0;
        }
        assert_int_equal(reruns, could_win);
        undisturbed(&story, 8);
        assert_int_equal(rig_records(&story.rig, REC_EXCLUDED), 1);
        finish(&story, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_value_is_that_of_the_usual_end),
        TEST(test_a_later_trial_is_not_stopped),
        TEST(test_early_stopping_is_left_alone),
        TEST(test_short_jobs_do_not_go_on_for_ever),
        TEST(test_stated_epochs_need_no_other_trial),
        TEST(test_stated_epochs_may_be_a_parameter),
        TEST(test_stated_epochs_do_not_apply_to_other_steps),
        TEST(test_other_lengths_are_left_alone),
        TEST(test_a_parameter_may_explain_the_length),
        TEST(test_an_earlier_overrun_is_excluded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
