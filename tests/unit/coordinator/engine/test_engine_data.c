/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_data.c – submission by step key, single commands, and versions of data.
 */
#include "tests/lib/engine_rig.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "core/step_tags.h"
#include "tests/lib/test.h"

#define HEAD "sweep: 1\nname: e\ncommand: 'true'\n"
#define SEARCH                                                                         \
    HEAD "objective: {metric: acc, goal: min}\nspace: {n: {int: [0, 1000]}}\n"
#define TRIALS(n) SEARCH "budget: {trials: " #n "}\n"
#define ZEROS     "00000000000000000000000000000000000000000000000000000000"
#define INPUT(path, digits)                                                            \
    "inputs: {raw: {path: " path ", kind: file, hash: " digits ZEROS "}}\n"

struct call {
    const char *text, *key;
    const char *replaces;
    bool again;
};

static void expect_reply(const struct rig *rig, const char *words)
{
    if (strstr(rig->reply, words) == NULL) {
        fail_msg("expected '%s' in '%s'", words, rig->reply);
    }
}

/* The id of a new sweep is its number, in 32 digits. */
static void submit(struct rig *rig, struct call call, const char *expected)
{
    const struct rec_note tags[] = { { .name = TAG_STEP_KEY, .value = call.key },
                                     { .name = TAG_STEP_REPLACES,
                                       .value = call.replaces != NULL ? call.replaces
                                                                      : "" } };
    struct ev_submit ev = { .text = call.text,
                            .text_len = strlen(call.text),
                            .source = "s.yaml",
                            .directory = "/",
                            .force_new = call.again,
                            .origin = { NULL, tags, call.key != NULL ? 2 : 0 } };
    (void)snprintf(ev.run_id.hex, sizeof ev.run_id.hex, "%08zx%024d",
                   rig_records(rig, REC_SWEEP_CREATED) + 1, 0);
    rig_step(rig, (struct event){ .kind = EV_SUBMIT, .token = 1, .as.submit = ev });
    expect_reply(rig, expected);
}

static void edit(struct rig *rig, const char *text, const char *expected)
{
    rig_step(rig,
             (struct event){ .kind = EV_STEER,
                             .token = 1,
                             .as.steer = { .verb = STEER_EDIT,
                                           .sweep = "e",
                                           .cause = "edited",
                                           .edit = { .text = text, .source = "s" } } });
    expect_reply(rig, expected);
}

static void finish(struct rig *rig, uint32_t sweep, uint32_t trial)
{
    rig_whole(rig, 1, (struct attempt_key){ sweep, trial, 1 }, "acc", 0.5);
}

static void begin(struct rig *rig)
{
    rig_init(rig);
    rig_hello(rig, 1, "a", 1, 4);
}

static void test_key_decides(void **)
{
    struct rig rig;
    begin(&rig);
    submit(&rig, (struct call){ .text = HEAD, .key = "a" }, "created");
    submit(&rig, (struct call){ .text = HEAD, .key = "a" }, "resumed");
    submit(&rig, (struct call){ .text = HEAD, .key = "a", .again = true }, "resumed");
    submit(&rig, (struct call){ .text = HEAD, .key = "b" }, "created");
    finish(&rig, 1, 0);
    finish(&rig, 2, 0);
    rig_restart(&rig);
    submit(&rig, (struct call){ .text = HEAD, .key = "a" }, "\"status\":\"finished\"");
    expect_reply(&rig, "\"id\":\"00000001");
    submit(&rig, (struct call){ .text = HEAD, .key = "a", .again = true }, "created");
    assert_int_equal(rig_records(&rig, REC_SWEEP_CREATED), 3);
    rig_fini(&rig);
}

/* The second caller is so late that the replacement has finished. */
static void test_two_callers_replace_once(void **)
{
    const struct call call = { .text = HEAD,
                               .key = "a",
                               .replaces = "00000001000000000000000000000000" };
    struct rig rig;
    begin(&rig);
    submit(&rig, (struct call){ .text = HEAD, .key = "a" }, "created");
    finish(&rig, 1, 0);
    submit(&rig, call, "created");
    finish(&rig, 2, 0);
    submit(&rig, call, "\"status\":\"finished\"");
    expect_reply(&rig, "\"id\":\"00000002");
    rig_fini(&rig);
}

static void test_failed_command_runs_again(void **)
{
    struct rig rig;
    begin(&rig);
    submit(&rig, (struct call){ .text = HEAD, .key = "a" }, "created");
    rig_started(&rig, 1, (struct attempt_key){ 1, 0, 1 }, 1);
    rig_ended(&rig, 1, (struct attempt_key){ 1, 0, 1 }, 2, END_FAILED);
    assert_int_equal(rig_summary(&rig, "e").state, SWEEP_FAILED);
    assert_int_equal(rig_records(&rig, REC_TRIAL_CREATED), 1);
    submit(&rig, (struct call){ .text = HEAD, .key = "a" }, "created");
    rig_fini(&rig);
}

static void test_search_continues(void **)
{
    struct rig rig;
    begin(&rig);
    submit(&rig, (struct call){ .text = TRIALS(1), .key = "a" }, "created");
    finish(&rig, 1, 0);
    submit(&rig, (struct call){ .text = TRIALS(2), .key = "a" }, "resumed");
    finish(&rig, 1, 1);
    submit(&rig, (struct call){ .text = TRIALS(1), .key = "a" },
           "\"status\":\"finished\"");
    submit(&rig, (struct call){ .text = TRIALS(3), .key = "a" }, "resumed");
    rig_steer(&rig, STEER_PAUSE, "e");
    submit(&rig, (struct call){ .text = TRIALS(4), .key = "a" },
           "\"state\":\"running\"");
    rig_steer(&rig, STEER_STOP, "e");
    submit(&rig, (struct call){ .text = TRIALS(4), .key = "a" },
           "\"state\":\"running\"");
    assert_int_equal(rig_records(&rig, REC_SWEEP_CREATED), 1);
    rig_fini(&rig);
}

static void test_edited_step_is_not_reused(void **)
{
    struct rig rig;
    begin(&rig);
    submit(&rig, (struct call){ .text = TRIALS(1), .key = "a" }, "created");
    edit(&rig, TRIALS(2), "edited");
    submit(&rig, (struct call){ .text = TRIALS(2), .key = "a" }, "resumed");
    edit(&rig, TRIALS(2) "search: {seed: 1}\n", "edited");
    rig_restart(&rig);
    submit(&rig, (struct call){ .text = TRIALS(2), .key = "a" }, "created");
    rig_fini(&rig);
}

static void test_one_version_of_the_data(void **)
{
    struct rig rig;
    begin(&rig);
    submit(&rig, (struct call){ .text = TRIALS(1) "inputs: {raw: a.csv}\n" },
           "not been hashed");
    submit(&rig, (struct call){ .text = TRIALS(1) INPUT("a", "aaaaaaaa") }, "created");
    submit(&rig, (struct call){ .text = TRIALS(1) INPUT("a", "bbbbbbbb") },
           "input 'raw' has changed since sweep 'e' began (aaaaaaaa, now bbbbbbbb)");
    edit(&rig, TRIALS(1) INPUT("a", "bbbbbbbb"), "input 'raw' has changed");
    edit(&rig, TRIALS(1), "input 'raw' cannot be removed");
    edit(&rig, TRIALS(1) INPUT("b", "aaaaaaaa"), "must keep the file name 'a'");
    edit(&rig, TRIALS(1) INPUT("moved/a", "aaaaaaaa"), "edited");
    finish(&rig, 1, 0);
    submit(&rig, (struct call){ .text = TRIALS(2) INPUT("moved", "bbbbbbbb") },
           "created");
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_key_decides),
        TEST(test_two_callers_replace_once),
        TEST(test_failed_command_runs_again),
        TEST(test_search_continues),
        TEST(test_edited_step_is_not_reused),
        TEST(test_one_version_of_the_data),

    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
