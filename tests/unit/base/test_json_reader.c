/* SPDX-License-Identifier: Apache-2.0 */
/* test_json_reader.c – members read in a row, and which error is told. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/json_reader.h"

struct sample {
    const char *name, *note;
    uint32_t count;
    bool dry;
};

static enum err_code read(const char *text, struct sample *out, struct err *err)
{
    AUTO_JSON json_t *object = NULL;
    assert_ok(json_parse(text, strlen(text), &object, err), err);
    struct json_reader r = json_reader(object, err);
    out->name = json_read_str(&r, "name");
    json_read_opt_str(&r, "note", &out->note);
    json_read_opt_u32(&r, "count", &out->count);
    json_read_opt_bool(&r, "dry", &out->dry);
    if (json_reader_end(&r) == ERR_OK) {
        assert_string_equal(out->name, "a");
    }
    return r.code;
}

static void test_good(void **)
{
    struct err err = {};
    struct sample sample = { .count = 3 };
    assert_ok(read("{\"name\": \"a\", \"dry\": true, \"note\": null}", &sample, &err),
              &err);
    assert_int_equal(sample.count, 3); /* as it was */
    assert_null(sample.note);
    assert_true(sample.dry);
    assert_ok(read("{\"name\": \"a\", \"count\": 7}", &sample, &err), &err);
    assert_int_equal(sample.count, 7);
}

static void test_errors(void **)
{
    static const struct {
        const char *text, *says;
        enum err_code code;
    } CASES[] = {
        { "{}", "name: missing", ERR_INVALID },
        { "{\"nam\": \"a\"}", "unknown argument 'nam', did you mean 'name'?",
          ERR_USAGE },
        { "{\"name\": 1, \"dry\": 2}", "name: expected", ERR_INVALID },
        { "{\"name\": \"a\", \"count\": -1}", "count: expected a non-negative number",
          ERR_INVALID },
        { "[1]", "expected an object", ERR_INVALID },
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct err err = {};
        struct sample sample = {};
        assert_int_equal(read(CASES[i].text, &sample, &err), CASES[i].code);
        assert_non_null(strstr(err.msg, CASES[i].says));
    }
}

/* An answer may say more than is read. */
static void test_answer(void **)
{
    static const char text[] =
        "{\"have\": 7, \"whole\": true, \"name\": \"a\", \"x\": 1}";
    AUTO_JSON json_t *answer = NULL;
    struct err err = {};
    assert_ok(json_parse(text, strlen(text), &answer, &err), &err);
    struct json_reader r = json_reader(answer, &err);
    assert_int_equal(json_read_i64(&r, "have"), 7);
    assert_true(json_read_bool(&r, "whole"));
    assert_ok(r.code, &err);
    assert_int_equal(json_read_i64(&r, "gone"), 0);
    assert_code(r.code, ERR_INVALID);
    assert_false(json_read_bool(&r, "whole")); /* not after an error */
    assert_string_equal(err.msg, "gone: missing");
    assert_string_equal(json_text(answer, "name"), "a");
    assert_string_equal(json_text(answer, "have"), "");
    assert_string_equal(json_text(NULL, "name"), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_good),
                                        cmocka_unit_test(test_errors),
                                        cmocka_unit_test(test_answer) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
