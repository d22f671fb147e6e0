/* SPDX-License-Identifier: Apache-2.0 */
/* test_printable.c – text from outside steers no terminal, and stays readable. */
#include "tests/lib/test.h"

#include "base/printable.h"

struct example {
    const char *text, *expected;
};

static void test_text(void **)
{
    static const struct example examples[] = {
        { "caf\xc3\xa9 \xe6\x97\xa5\xe6\x9c\xac \xf0\x9f\x99\x82",
          "caf\xc3\xa9 \xe6\x97\xa5\xe6\x9c\xac \xf0\x9f\x99\x82" },
        { "a\x1b[31mred\x7f", "a [31mred " },
        { "a\xc2\x80\xc2\x9b"
          "2Jb\xc2\x9f\xc2\xa0",
          "a  2Jb \xc2\xa0" }, /* C1, not U+00A0 */
        { "a\x9b"
          "2Jb\xff\xc3",
          "a\xef\xbf\xbd"
          "2Jb\xef\xbf\xbd\xef\xbf\xbd" }, /* stray bytes */
        { "\xe2\x80\xaa.\xe2\x80\xae.\xe2\x81\xa6.\xe2\x81\xa9", " . . . " },
        { "\xe2\x80\xa9\xe2\x80\xaf\xe2\x81\xa5\xe2\x81\xaa",
          "\xe2\x80\xa9\xe2\x80\xaf\xe2\x81\xa5\xe2\x81\xaa" }, /* beside them */
        { "a\nb\tc\rd", "a b\tc d" },
        { "", "" },
    };
    for (size_t i = 0; i < ARRAY_LEN(examples); i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
        printable_add(str_from(examples[i].text), "\t", &out);
        assert_string_equal(strbuf_cstr(&out), examples[i].expected);
    }
}

static void test_json(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    printable_add_json(STR_LIT("{\n\t\"a\": \"\xc2\x9bJ\x7f\xe2\x80\xae\xc3\xa9\"}\n"),
                       &out);
    assert_string_equal(strbuf_cstr(&out),
                        "{\n\t\"a\": \"\\u009bJ\\u007f\\u202e\xc3\xa9\"}\n");
}

static void test_lines(void **)
{
    static const struct example examples[] = {
        { "one\ttwo\n\nthree", "one\ttwo\n\nthree" },
        /* Colours stay, and end with their line. */
        { "\x1b[1;31mred\nplain\n", "\x1b[1;31mred\x1b[0m\nplain\n" },
        { "\x1b[38:5:9mred\x1b[0m.", "\x1b[38:5:9mred\x1b[0m.\x1b[0m" },
        /* What moves, clears, or asks the terminal does not. */
        { "a\x1b[2Jb\x1b[Hc\x1b[?1049hd\x1b[6ne\x1b[>4;1mf", "abcdef" },
        { "\x1b]0;title\x07\x1b]52;c;eA==\x1b\\.", " ]0;title  ]52;c;eA== \\." },
        { "\x1b"
          "c\x1bP\x1b",
          " c P " },
        { "\xc2\x9b"
          "2J\x9b"
          "2J",
          " 2J\xef\xbf\xbd"
          "2J" },
        { "\x1b[", " [" },
        { "\x1b[31", " [31" },
        /* A bar that was drawn three times, and a line from elsewhere. */
        { " 10%\r 50%\r100%\r\nend\r\n", "100%\nend\n" },
    };
    for (size_t i = 0; i < ARRAY_LEN(examples); i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
        printable_add_lines(str_from(examples[i].text), &out);
        assert_string_equal(strbuf_cstr(&out), examples[i].expected);
    }
}

static void test_plain(void **)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    printable_add_plain(STR_LIT("\x1b[1;31mred m\x1b[0m\nold\rnew\x1b[K\n\x1b[32m"),
                        &out);
    assert_string_equal(strbuf_cstr(&out), "red m\nnew\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_text), TEST(test_json),
                                        TEST(test_lines), TEST(test_plain) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
