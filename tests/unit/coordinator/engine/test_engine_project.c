/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_project.c – which package a sweep's trials run with, and its tags. */
#include "pruners/registry.h"
#include "tests/lib/engine_rig.h"

#include <string.h>

#include "base/mem.h"
#include "coordinator/engine/engine_state.h"
#include "core/project_tags.h"
#include "tests/lib/test.h"

#define SWEEP                                                                          \
    "sweep: 1\nname: e\ncommand: 'true {n}'\nobjective: {metric: acc, goal: min}\n"    \
    "space:\n  n: {int: [0, 1000]}\nbudget: {trials: 9}\n"                             \
    "run: {resources: {gpus: 1}}\n" /* nothing is given out in advance */
#define TAGS "tags: {team: a}\n"

static const struct rec_note tags[] = {
    { .kind = NOTE_TAG, .name = "commit", .value = "abc" },
    { .kind = NOTE_TAG, .name = "team", .value = "b" }
};

static void submit(struct rig *rig, const char *package)
{
    rig_step(rig, (struct event){ .kind = EV_SUBMIT,
                                  .token = 1,
                                  .as.submit = { .run_id = { "0123456789abcdef"
                                                             "0123456789abcdef" },
                                                 .text = SWEEP TAGS,
                                                 .text_len = strlen(SWEEP TAGS),
                                                 .source = "s.yaml",
                                                 .directory = "/",
                                                 .origin = { package, tags, 2 } } });
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void edit(struct rig *rig, const char *text, const char *package)
{
    struct steer_edit edit = { .text = text,
                               .source = "s",
                               .origin = { package, tags, 1 } };
    rig_step(rig, (struct event){ .kind = EV_STEER,
                                  .token = 1,
                                  .as.steer = { .verb = STEER_EDIT,
                                                .sweep = "e",
                                                .cause = "edited",
                                                .edit = edit } });
    assert_int_equal(rig->reply_code, ERR_OK);
}

static void attach(struct rig *rig, const char *package)
{
    rig_step(rig, (struct event){ .kind = EV_STEER,
                                  .token = 1,
                                  .as.steer = { .verb = STEER_PROJECT,
                                                .sweep = "e",
                                                .cause = "packed",
                                                .origin = { package, tags, 2 } } });
    assert_int_equal(rig->reply_code, ERR_OK);
}

/* What the agent is told when the next trial begins. */
static const char *next_package(struct rig *rig, uint32_t trial)
{
    rig_clear(rig);
    rig_whole(rig, 1, (struct attempt_key){ 1, trial, 1 }, "acc", 0.5);
    const struct message *sweep = rig_message(rig, TO_AGENT_SWEEP, 0);
    return sweep != NULL ? sweep->as.sweep.project : "told before";
}

static void begin(struct rig *rig, const char *package)
{
    rig_init(rig);
    submit(rig, package);
    rig_hello(rig, 1, "a", 1, 1);
}

static void test_keeps_what_it_began_with(void **)
{
    struct rig rig;
    begin(&rig, "one");
    const struct message *sweep = rig_message(&rig, TO_AGENT_SWEEP, 0);
    assert_string_equal(sweep->as.sweep.project, "one");
    submit(&rig, "one");
    assert_null(strstr(rig.reply, "project_changed"));
    submit(&rig, "two"); /* somebody edited a file and submits again */
    assert_non_null(strstr(rig.reply, "\"status\":\"resumed\""));
    assert_non_null(strstr(rig.reply, "\"project_changed\":true"));
    assert_string_equal(next_package(&rig, 0), "told before");
    rig_restart(&rig);
    rig_clear(&rig);
    rig_hello(&rig, 2, "b", 1, 1);
    assert_string_equal(rig_message(&rig, TO_AGENT_SWEEP, 0)->as.sweep.project, "one");
    rig_fini(&rig);
}

static void test_edits(void **)
{
    struct rig rig;
    begin(&rig, "one");
    edit(&rig, SWEEP TAGS "search: {seed: 5}\n", NULL); /* one key: the same program */
    assert_string_equal(next_package(&rig, 0), "one");
    edit(&rig, SWEEP TAGS "search: {seed: 5}\n", "two");
    assert_non_null(strstr(rig.reply, "\"changed\":\"project (its files)\""));
    assert_string_equal(next_package(&rig, 1), "two");
    edit(&rig, SWEEP TAGS "search: {seed: 5}\n", "two");
    assert_non_null(strstr(rig.reply, "\"status\":\"unchanged\""));
    /* Another folder is not in the old package. */
    edit(&rig, SWEEP TAGS "project: {path: other}\n", NULL);
    assert_null(next_package(&rig, 2));
    rig_fini(&rig);
}

static void test_late_package(void **)
{
    struct rig rig;
    begin(&rig, NULL);
    assert_null(rig_message(&rig, TO_AGENT_SWEEP, 0)->as.sweep.project);
    attach(&rig, "late");
    attach(&rig, "later"); /* it has one */
    assert_int_equal(rig_records(&rig, REC_PROJECT), 1);
    rig_restart(&rig);
    rig_clear(&rig);
    rig_hello(&rig, 2, "b", 1, 1);
    assert_string_equal(rig_message(&rig, TO_AGENT_SWEEP, 0)->as.sweep.project, "late");
    rig_fini(&rig);
}

static const struct record *first(const struct rig *rig, enum record_kind kind)
{
    for (size_t i = 0; i < rig->records.len; i++) {
        if (rig->records.ptr[i]->kind == kind) {
            return rig->records.ptr[i];
        }
    }
    fail_msg("no %s", record_kind_name(kind));
    UNREACHABLE();
}

/* "commit=abc team=a " */
static char *written(const struct rec_note *notes, size_t len)
{
    struct strbuf out = STRBUF_INIT(1000);
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(&out, "%s=%s ", notes[i].name,
                    notes[i].value != NULL ? notes[i].value : "-");
    }
    return strbuf_take(&out);
}

static void test_tags(void **)
{
    struct rig rig;
    begin(&rig, "one");
    const struct rec_sweep_created *created =
        &first(&rig, REC_SWEEP_CREATED)->as.sweep_created;
    AUTO_FREE char *at_first = written(created->tags, created->tags_len);
    assert_string_equal(at_first, "team=a commit=abc ");

    edit(&rig, SWEEP "tags: {more: x}\n", "two");
    const struct rec_sweep_edited *edited =
        &first(&rig, REC_SWEEP_EDITED)->as.sweep_edited;
    AUTO_FREE char *later = written(edited->tags, edited->tags_len);
    assert_string_equal(later, "more=x commit=abc team=- ");
    rig_fini(&rig);
}

static void fail_trial(struct rig *rig, uint32_t trial)
{
    rig_started(rig, 1, (struct attempt_key){ 1, trial, 1 }, 1);
    rig_ended(rig, 1, (struct attempt_key){ 1, trial, 1 }, 2, END_FAILED);
}

static void test_failures_of_an_old_program_are_forgotten(void **)
{
    static const struct {
        const char *tag; /* NULL: an edit brings another package */
        uint32_t rules;
        bool forgets;
    } table[] = { { NULL, 6, false },
                  { NULL, 7, true },
                  { TAG_PROJECT_CHANGED, 6, false },
                  { TAG_PROJECT_CHANGED_AT, 6, true } };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        const struct rec_note tag = { .name = table[i].tag, .value = "9999999999999" };
        const struct ev_steer steer = { .verb = STEER_PROJECT,
                                        .sweep = "e",
                                        .cause = "changed",
                                        .origin = { NULL, &tag, 1 } };
        struct rig rig;
        begin(&rig, "one");
        struct sweep *sweep = engine_sweep(rig.engine, 1);
        sweep->rules = table[i].rules;
        fail_trial(&rig, 0);
        rig_advance(&rig, 1);
        if (table[i].tag == NULL) {
            edit(&rig, SWEEP TAGS, "two");
        } else {
            rig_step(&rig,
                     (struct event){ .kind = EV_STEER, .token = 1, .as.steer = steer });
        }
        fail_trial(&rig, 1); /* it was running during the change */
        enum trial_state old = table[i].forgets ? TRIAL_CANCELLED : TRIAL_FAILED;
        assert_int_equal(sweep->known->history.state[0], old);
        assert_int_equal(sweep->known->history.state[1], old);
        assert_int_equal(sweep->failed_since, table[i].forgets ? 0 : 2);
        fail_trial(&rig, 2);
        assert_int_equal(sweep->known->history.state[2], TRIAL_FAILED);
        rig_fini(&rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_keeps_what_it_began_with),
        TEST(test_edits),
        TEST(test_late_package),
        TEST(test_tags),
        TEST(test_failures_of_an_old_program_are_forgotten),

    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
