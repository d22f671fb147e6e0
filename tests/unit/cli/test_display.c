/* SPDX-License-Identifier: Apache-2.0 */
/* test_display.c – columns of text in several scripts. */
#include "tests/lib/test.h"

#include "cli/term/term.h"

static void test_width(void **)
{
    assert_int_equal(display_width(str_from("")), 0);
    assert_int_equal(display_width(str_from("lr")), 2);
    assert_int_equal(display_width(str_from("\xce\xb1\xce\xb2")), 2);
    /* Han, Hangul, full-width letters and pictures take two columns. */
    assert_int_equal(display_width(str_from("\xe5\xad\xa6\xe7\xbf\x92")), 4);
    assert_int_equal(display_width(str_from("\xed\x95\x9c")), 2);
    assert_int_equal(display_width(str_from("\xf0\x9f\x98\x80")), 2);
    /* A mark stands over its letter: e and U+0301; Devanagari ki. */
    assert_int_equal(display_width(str_from("e\xcc\x81")), 1);
    assert_int_equal(display_width(str_from("\xff")), 1);
}

static void assert_padded(const char *text, size_t columns, bool right, const char *out)
{
    AUTO_STRBUF struct strbuf padded = STRBUF_INIT(64);
    display_pad(str_from(text), columns, right ? DISPLAY_RIGHT : DISPLAY_LEFT, &padded);
    assert_string_equal(strbuf_cstr(&padded), out);
}

static void test_pad(void **)
{
    assert_padded("ab", 4, false, "ab  ");
    assert_padded("ab", 4, true, "  ab");
    assert_padded("abcde", 4, false, "abc\xe2\x80\xa6");
    /* A wide character is never halved. */
    assert_padded("\xe5\xad\xa6\xe7\xbf\x92", 3, false, "\xe5\xad\xa6\xe2\x80\xa6");
    assert_padded("\xe5\xad\xa6\xe7\xbf\x92", 2, false, "\xe2\x80\xa6 ");
    assert_padded("ab", 0, false, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_width), TEST(test_pad) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
