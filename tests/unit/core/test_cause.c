/* SPDX-License-Identifier: Apache-2.0 */
/* test_cause.c – the kinds of stored causes and of errors. */
#include "core/cause.h"

#include "base/json_reader.h"
#include "core/error_json.h"
#include "tests/lib/test.h"

/* Homes hold these strings, so they must not follow a change of wording. */
static const struct {
    enum record_kind record;
    const char *text, *kind;
} released[] = {
    { REC_SWEEP_STATE, "paused from the command line", "user_pause" },
    { REC_SWEEP_STATE, "the call of its workflow was interrupted", "call_interrupted" },
    { REC_SWEEP_STATE, "disk full", "disk_full" },
    { REC_SWEEP_STATE, "5 failed trials in a row: disk full", "" },
    { REC_ENDED, "the trial modified its input 'a', so its result is discarded; inputs",
      "discarded" },
    { REC_ENDED,
      "files of attempts 1, 2 were lost: the trial's files may be older or missing",
      "files_lost" },
    { REC_ENDED, "files that it wrote to $WINNOW_ARTIFACTS may be missing: the agent's",
      "files_missing" },
    { REC_ENDED, "pruned by the program: loss is NaN", "self_pruned" },
    { REC_ENDED, "it failed while the agent's disk was full or over quota",
      "no_space" },
    { REC_ENDED, "it printed: pruned by the program", "" },
    { REC_ENDED, "cannot open its files in 'a': permission denied", "" },
    { REC_MODEL, "'m' got no version: no trial has a result", "no_version" },
    { REC_MODEL, "'m' got no version of trial 1, the best: permission denied: this",
      "denied" },
    { REC_MODEL, "'m' got no version of trial 1, the best: you have no access to model",
      "denied" },
    { REC_MODEL, "the model of its best trial 1 is m/2", "" },
    { REC_JOB, "submit limit: QOSMaxSubmitJobPerUserLimit", "submit_limit" },
    { REC_JOB, NULL, "" },
};

static void test_released_wording(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(released); i++) {
        AUTO_JSON json_t *object = json_object();
        cause_put(object, released[i].record, released[i].text);
        assert_string_equal(json_text(object, "cause_kind"), released[i].kind);
    }
}

static void test_current_wording_has_one_kind(void **)
{
    for (enum cause_kind written = 0; written < CAUSE_KIND_NR; written++) {
        for (enum cause_kind read = 0; read < CAUSE_KIND_NR; read++) {
            assert_int_equal(cause_is(cause_text(written), read), written == read);
        }
    }
}

static void test_kind_overrides_text(void **)
{
    AUTO_JSON json_t *sweep = json_object_with("cause", "disk full");
    assert_true(cause_json_is(sweep, CAUSE_DISK_FULL)); /* from an older coordinator */
    json_put_str(sweep, "cause_kind", "user_pause");
    assert_false(cause_json_is(sweep, CAUSE_DISK_FULL));
    assert_true(cause_json_is(sweep, CAUSE_USER_PAUSE));
    assert_false(cause_json_is(NULL, CAUSE_USER_PAUSE));
}

static void test_error_kind(void **)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(100);
    error_json_add(ERR_EXISTS, "any \"text\"", &line);
    assert_string_equal(strbuf_cstr(&line),
                        "{\"error\":\"any \\\"text\\\"\",\"kind\":\"exists\"}\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_released_wording),
        cmocka_unit_test(test_current_wording_has_one_kind),
        cmocka_unit_test(test_kind_overrides_text),
        cmocka_unit_test(test_error_kind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
