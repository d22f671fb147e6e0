/* SPDX-License-Identifier: Apache-2.0 */
/* test_json_view.c – JSON read where it lies, without a tree. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/json_view.h"
#include "base/limits.h"

static void expect_copy(const char *text, const char *want)
{
    struct str value = { .len = 0 };
    struct err err = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    assert_ok(json_view_check(str_from(text), &value, &err), &err);
    json_view_copy(value, STR_LIT("1e999"), &out);
    assert_string_equal(strbuf_cstr(&out), want);
}

static void copies_in_one_line(void **)
{
    expect_copy(" {\"a b\" : [ 1, -2.5e+3 ,\n\ttrue ] , \"\\\" x\": { } }\r\n",
                "{\"a b\":[1,-2.5e+3,true],\"\\\" x\":{}}");
    expect_copy("[NaN, Infinity, -Infinity, \"NaN, Infinity\", -1]",
                "[null,1e999,-1e999,\"NaN, Infinity\",-1]");
    expect_copy("[]", "[]");
    expect_copy("\"\"", "\"\"");
}

static void expect_wrong(const char *text, const char *message)
{
    struct str value = { .len = 0 };
    struct err err = {};
    assert_code(json_view_check(str_from(text), &value, &err), ERR_INVALID);
    assert_string_equal(err.msg, message);
}

static void says_where_it_is_wrong(void **)
{
    expect_wrong("", "line 1 column 1: unexpected end of input");
    expect_wrong("{\"a\": 1,}", "line 1 column 9: expected a key");
    expect_wrong("{\"a\" 1}", "line 1 column 6: expected ':'");
    expect_wrong("[1,\n 2", "line 2 column 3: expected ',' or ']'");
    expect_wrong("[1 2]", "line 1 column 4: expected ',' or ']'");
    expect_wrong("{\"a\": 1]", "line 1 column 8: expected ',' or '}'");
    expect_wrong("[01]", "line 1 column 3: expected ',' or ']'");
    expect_wrong("[1.]", "line 1 column 4: invalid JSON number");
    expect_wrong("[nil]", "line 1 column 2: invalid JSON value");
    expect_wrong("1 2", "line 1 column 3: unexpected text after the value");
    expect_wrong("\"\xC3\xBC\xFF\"", "line 1 column 3: not UTF-8");
    expect_wrong("\"a\nb\"", "line 1 column 3: a control character in a string");
    expect_wrong("\"\\x\"", "line 1 column 2: invalid escape sequence");
    expect_wrong("\"\\ud800\"", "line 1 column 2: invalid escape sequence");
    expect_wrong("\"ab", "line 1 column 4: unterminated string");
}

static enum err_code check_depth(size_t depth)
{
    char text[2 * (JSON_DEPTH_MAX + 1)];
    struct str value = { .len = 0 };
    memset(text, '[', depth);
    memset(text + depth, ']', depth);
    return json_view_check(str_from_n(text, 2 * depth), &value, NULL);
}

static void nesting_has_a_limit(void **)
{
    assert_int_equal(check_depth(JSON_DEPTH_MAX), ERR_OK);
    assert_int_equal(check_depth(JSON_DEPTH_MAX + 1), ERR_INVALID);
}

static void strings_have_escapes(void **)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(1000);
    struct str plain = json_view_string(STR_LIT("\"sl\""), &room);
    assert_true(str_eq_c(plain, "sl"));
    assert_int_equal(room.len, 0);
    struct str text = json_view_string(
        STR_LIT("\"a\\n\\\"\\/\\\\\\u00fc\\u20AC\\ud83d\\ude00z\\u0041\""), &room);
    assert_true(str_eq_c(text, "a\n\"/\\\xC3\xBC\xE2\x82\xAC\xF0\x9F\x98\x80zA"));
}

static void items_come_in_order(void **)
{
    struct json_items items =
        json_items(STR_LIT("{\"a\": [1, {\"x\": \"]\"}], \"b\" :\"}\" ,\"c\":-1 }"));
    struct str key = { .len = 0 };
    struct str value = { .len = 0 };
    AUTO_STRBUF struct strbuf got = STRBUF_INIT(1000);
    while (json_items_next(&items, &key, &value)) {
        strbuf_addf(&got, "%.*s=%.*s;", STR_ARG(key), STR_ARG(value));
    }
    assert_string_equal(strbuf_cstr(&got),
                        "\"a\"=[1, {\"x\": \"]\"}];\"b\"=\"}\";\"c\"=-1;");
    items = json_items(STR_LIT("[ ]"));
    assert_false(json_items_next(&items, NULL, &value));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(copies_in_one_line),  TEST(says_where_it_is_wrong),
        TEST(nesting_has_a_limit), TEST(strings_have_escapes),
        TEST(items_come_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
