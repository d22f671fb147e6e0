/* SPDX-License-Identifier: Apache-2.0 */
/* test_csv.c – tables as rows of texts, whatever separates them. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/mem.h"
#include "base/str.h"
#include "core/table/table.h"

static void expect_rows(const char *text, const char *want)
{
    struct csv_table table = { .rows = NULL };
    struct map_str known = {};
    struct err err = {};
    map_str_set(&known, str_from("a"), NULL);
    map_str_set(&known, str_from("b"), NULL);
    assert_ok(csv_parse(str_from(text), &known, '\0', &table, &err), &err);
    char *AUTO_FREE got = json_dump_line(table.rows);
    assert_string_equal(got, want);
    assert_int_equal(json_array_size(table.rows), table.lines.len);
    csv_table_fini(&table);
    map_str_fini(&known);
}

static void cells_stay_as_they_are(void **)
{
    expect_rows(
        "a,b,c\n1,.50,x\n007,,true\n",
        "[{\"a\":\"1\",\"b\":\".50\",\"c\":\"x\"},{\"a\":\"007\",\"c\":\"true\"}]");
    expect_rows("a,b\r\n\"1\",\r\n", "[{\"a\":\"1\"}]");
    expect_rows("a,b\n\"x,\"\"y\"\"\nz\",NaN",
                "[{\"a\":\"x,\\\"y\\\"\\nz\",\"b\":\"NaN\"}]");
    expect_rows("a", "[]");
}

static void header_is_found(void **)
{
    static const char want[] = "[{\"a\":\"1\",\"b\":\"2,5\"}]";
    static const char *const texts[] = {
        "a;b\n1;2,5\n",
        "a\tb\r1\t2,5\r",
        "sep=;\r\na;b\r\n1;2,5",
        "Runs, of May; all\n\na;b\n1;2,5\n",
        ";a;b\n0;1;2,5\n",
        "\"a\",\"b\"\n\"1\",\"2,5\"\n",
        "a;b;x;x\n1;2,5\n;;;\n",
        "\"a\",\"b\"\n\"r1\",1,\"2,5\"\n",
        "\"a|b\";a ; b\n;1;2,5\n",
        "  a  b\n  1  2,5\n",
        "| a | b |\n|---|---|\n| 1 | 2,5 |\n",
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        expect_rows(texts[i], want);
    }
    expect_rows("a\n2,5\n", "[{\"a\":\"2,5\"}]");
    expect_rows("a\tb\n\"x\t\"y\"\n", "[{\"a\":\"\\\"x\",\"b\":\"y\"}]");
}

static void tables_below_each_other_have_a_header_each(void **)
{
    expect_rows("a,c\n1,2\na,b\n3,4\n",
                "[{\"a\":\"1\",\"c\":\"2\"},{\"a\":\"3\",\"b\":\"4\"}]");
    expect_rows("a,b\n1,2\na,b\n3,4\n\nb,c,a\n5,6,7\n",
                "[{\"a\":\"1\",\"b\":\"2\"},{\"a\":\"3\",\"b\":\"4\"},"
                "{\"b\":\"5\",\"c\":\"6\",\"a\":\"7\"}]");
}

static void wrong_tables_say_where(void **)
{
    static const char *const cases[][2] = {
        { "a,a\n1,2\n", "line 1: duplicate column 'a'" },
        { "a,b\n1\n2,3,4\n", "line 3: more cells than columns, starting at '4'" },
        { "a,b\n\"x\ny\n", "line 2: missing closing quote" },
        { "a,b\n1,\"x\n2,\"y\"\n", "line 2: missing closing quote" },
        { "", "line 1: missing header row with column names" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct csv_table table = { .rows = NULL };
        struct err err = {};
        assert_code(csv_parse(str_from(cases[i][0]), NULL, '\0', &table, &err),
                    ERR_INVALID);
        assert_memory_equal(err.msg, cases[i][1], strlen(cases[i][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(cells_stay_as_they_are), TEST(header_is_found),
        TEST(tables_below_each_other_have_a_header_each), TEST(wrong_tables_say_where)
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
