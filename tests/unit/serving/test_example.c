/* SPDX-License-Identifier: Apache-2.0 */
/* test_example.c – questions for models without an example can be asked as they are. */
#include "serving/server/server.h"

#include "base/mem.h"
#include "tests/lib/test.h"

static char *example_for(const char *inputs)
{
    struct err err = {};
    struct signature *signature = NULL;
    AUTO_JSON json_t *json = NULL;
    assert_ok(json_parse(inputs, str_from(inputs).len, &json, &err), &err);
    assert_ok(signature_read(json, NULL, &signature, &err), &err);
    char *text = example_make(signature);
    signature_destroy(signature);
    return text;
}

static void each_signature_has_one(void **)
{
    static const struct {
        const char *inputs, *text;
    } cases[] = {
        { "[{\"name\": \"x\", \"type\": \"double\"}, {\"name\": \"s\", \"type\": "
          "\"string\"}]",
          "{\"inputs\":[{\"x\":0,\"s\":\"\"}]}" },
        { "[{\"type\": \"tensor\", \"tensor-spec\": {\"dtype\": \"float64\", "
          "\"shape\": [-1, 3]}}]",
          "{\"inputs\":[[0,0,0]]}" },
        { "[{\"type\": \"tensor\", \"tensor-spec\": {\"dtype\": \"float64\", "
          "\"shape\": [-1, 4000000000, 4000000000]}}]",
          "@REQUEST.json" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *text = example_for(cases[i].inputs);
        assert_string_equal(text, cases[i].text);
    }
    AUTO_FREE char *any = example_make(NULL);
    assert_string_equal(any, "{\"inputs\": [{\"COLUMN\": 0}]}");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(each_signature_has_one) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
