/* SPDX-License-Identifier: Apache-2.0 */
/* test_json_rows.c – rows of JSON whatever its shape, also as Python prints it. */
#include "tests/lib/test.h"

#include "base/loose_json.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "core/table/table.h"

static void expect_rows(const char *text, const char *unit, const char *want)
{
    struct csv_table table = { .rows = NULL };
    struct err err = {};
    const char *got_unit = NULL;
    assert_ok(json_rows_read(str_from(text), &table, &got_unit, &err), &err);
    AUTO_FREE char *got = json_dump_line(table.rows);
    assert_string_equal(got, want);
    assert_string_equal(got_unit, unit);
    assert_int_equal(json_array_size(table.rows), table.lines.len);
    csv_table_fini(&table);
}

static void every_shape_has_rows(void **)
{
    static const char want[] = "[{\"a\":1,\"b\":\"x\"},{\"a\":2,\"b\":\"}\"}]";
    static const char *const lines[] = {
        "{\"a\":1,\"b\":\"x\"}\n\n{\"a\":2,\"b\":\"}\"}\n",
        "{\"a\":1,\"b\":\"x\"}{\"a\":2,\"b\":\"}\"}",
        "{\n \"a\": 1,\n \"b\": \"x\"\n}\r\n{\n \"a\": 2,\n \"b\": \"}\"\n}\n",
        "{'a': 1, 'b': 'x'}\n{'a': 2, 'b': '}'}\n",
    };
    static const char *const items[] = {
        "[{\"a\":1,\"b\":\"x\"},\n {\"a\":2,\"b\":\"}\"},\n]\n",
        "{\"best\": 1, \"few\": [{}], \"trials\": "
        "[{\"a\":1,\"b\":\"x\"},{\"a\":2,\"b\":\"}\"}]}",
        "{\"columns\":[\"a\",\"b\"],\"index\":[0,1],\"data\":[[1,\"x\"],[2,\"}\"]]}",
        "{\"a\":{\"0\":1,\"1\":2},\"b\":{\"0\":\"x\",\"1\":\"}\"}}",
    };
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        expect_rows(lines[i], "line", want);
        expect_rows(items[i], "item", want);
    }
}

/* An object alone is a row if nothing in it is a list of objects. */
static void one_object_is_one_row(void **)
{
    static const char *const rows[] = {
        "{\"params\":{\"a\":1},\"metrics\":{\"b\":2}}",
        "{\"id\":1,\"steps\":[1,2],\"values\":[3,4]}",
        "{\"a\":1,\"layers\":[]}",
        "{\"params\":{\"a\":1},\"value\":2,\"attempts_list\":[{\"number\":1}]}",
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_FREE char *want = mem_printf("[%s]", rows[i]);
        expect_rows(rows[i], "line", want);
    }
    expect_rows("", "line", "[]");
    expect_rows("[]", "item", "[]");
}

static void faults_have_places(void **)
{
    static const char *const cases[][2] = {
        { "{\"a\":1}\n\n{\"a\":\n 2,\n 3}\n", "line 5 " },
        { "{\"a\":1}\n{\"a\":1\n", "line 2 " },
        { "{\"a\":1}\nseven\n", "line 2 " },
        { "{\"a\":1}\n7\n", "line 2: expected a JSON object" },
        { "[{\"a\":1},\n[2]]", "item 2: expected a JSON object" },
        { "[{\"a\":1},\n{\"a\" 2}]", "line 2 " },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct csv_table table = { .rows = NULL };
        struct err err = {};
        const char *unit = NULL;
        enum err_code code = json_rows_read(str_from(cases[i][0]), &table, &unit, &err);
        assert_int_equal(code, ERR_INVALID);
        assert_true(str_starts(str_from(err.msg), str_from(cases[i][1])));
    }
}

static void python_is_json(void **)
{
    static const char *const cases[][2] = {
        { "{'a': True, 'b': None, 'c': (1,), 'd': (1, -2.5e-05)}",
          "{\"a\": true, \"b\": null, \"c\": [1], \"d\": [1, -2.5e-05]}" },
        { "[nan, -inf, inf, NaN, -Infinity]",
          "[\"NaN\", \"-Infinity\", \"Infinity\", \"NaN\", \"-Infinity\"]" },
        { "{'C': np.float64(0.5), 'k': np.str_('rbf')}",
          "{\"C\": 0.5, \"k\": \"rbf\"}" },
        { "[\"it's\", 'say \"x\"', 'it\\'s', '\\x1b', '\\\\', \"NaN (1,)\"]",
          "[\"it's\", \"say \\\"x\\\"\", \"it's\", \"\\u001b\", \"\\\\\", \"NaN "
          "(1,)\"]" },
        { "{\"a\": \"\\\"\\u00e9\"}", "{\"a\": \"\\\"\\u00e9\"}" },
        { "'never ends\\", "\"never ends\\" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf got = STRBUF_INIT(1000);
        loose_json_add(str_from(cases[i][0]), &got);
        assert_string_equal(strbuf_cstr(&got), cases[i][1]);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = { TEST(every_shape_has_rows),
                                               TEST(one_object_is_one_row),
                                               TEST(faults_have_places),
                                               TEST(python_is_json) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
