/* SPDX-License-Identifier: Apache-2.0 */
/* test_plain_text.c – byte-order marks go, UTF-16 becomes UTF-8, the rest stays. */
#include "base/plain_text.h"

#include "base/minmax.h"
#include "tests/lib/test.h"

#define BYTES(text) text, sizeof(text) - 1

static const struct {
    const char *bytes;
    size_t len;
    const char *text; /* NULL: broken */
} table[] = {
    { BYTES(""), "" },
    { BYTES("a: \xC3\xBC\r\n"), "a: \xC3\xBC\r\n" },
    { BYTES("\xEF\xBB\xBF"), "" },
    { BYTES("\xEF\xBB\xBF"
            "a\r\n"),
      "a\r\n" },
    { BYTES("\xEF\xBB"), "\xEF\xBB" },
    { BYTES("\xFF\xFE"), "" },
    { BYTES("\xFF\xFE"
            "a\0\r\0\n\0"),
      "a\r\n" },
    { BYTES("\xFE\xFF"
            "\0a\0\xFC\x20\xAC"),
      "a\xC3\xBC\xE2\x82\xAC" },
    { BYTES("\xFF\xFE"
            "\x3D\xD8\x00\xDE"),
      "\xF0\x9F\x98\x80" },
    { BYTES("\xFF\xFE"
            "a\0b"),
      NULL },
    { BYTES("\xFF\xFE"
            "\x3D\xD8"
            "a\0"),
      NULL },
    { BYTES("\xFF\xFE"
            "\x00\xDE"),
      NULL },
    { BYTES("\xFF\xFE"
            "\x3D\xD8"),
      NULL },
};

static void check(const char *bytes, size_t len, const char *expected)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(100);
    strbuf_add(&text, bytes, len);
    assert_code(plain_text(&text), expected != NULL ? ERR_OK : ERR_INVALID);
    if (expected != NULL) {
        assert_string_equal(strbuf_cstr(&text), expected);
    }
}

static void gives_plain_text(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        check(table[i].bytes, table[i].len, table[i].text);
    }
}

static void stays_within_its_limit(void **)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(6);
    strbuf_add(&text, BYTES("\xFE\xFF"
                            "\x20\xAC\x20\xAC"));
    assert_code(plain_text(&text), ERR_OK);
    assert_int_equal(text.len, 6);
    strbuf_reset(&text);
    text.max = 5;
    strbuf_add(&text, BYTES("\xFE\xFF"
                            "\x20\xAC"));
    assert_code(plain_text(&text), ERR_OK);
    strbuf_reset(&text);
    text.max = 8;
    strbuf_add(&text, BYTES("\xFE\xFF"
                            "\x20\xAC\x20\xAC\x20\xAC"));
    assert_code(plain_text(&text), ERR_TOOBIG);
}

/* Whole, and in pieces of `step` bytes. */
static void check_pieces(const char *bytes, size_t len, const char *expected)
{
    for (size_t step = 1; step <= len; step++) {
        struct plain_pieces pieces = {};
        AUTO_STRBUF struct strbuf buf = STRBUF_INIT(100);
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(100);
        for (size_t at = 0; at < len; at += step) {
            size_t n = MIN_OF(len - at, step);
            strbuf_add_str(&out,
                           plain_text_piece(&pieces, str_from_n(bytes + at, n), &buf));
        }
        assert_string_equal(strbuf_cstr(&out), expected);
    }
}

static void text_may_come_in_pieces(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if (table[i].text != NULL && table[i].len != 2) { /* no mark that is cut off */
            check_pieces(table[i].bytes, table[i].len, table[i].text);
        }
    }
    check_pieces(BYTES("\xFE\xFF\0a\xD8\x3D\0b"), "a\xEF\xBF\xBD"
                                                  "b");
}

static void check_mended(struct str bytes, const char *expected)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(100);
    plain_text_add(bytes, &out);
    assert_string_equal(strbuf_cstr(&out), expected);
}

static void what_is_no_character_is_replaced(void **)
{
    check_mended(STR_LIT(""), "");
    check_mended(STR_LIT("a\xC3\xA9"), "a\xC3\xA9");
    check_mended(STR_LIT("\xEF\xBB\xBF"
                         "a"),
                 "a");
    check_mended(STR_LIT("\xFF\xFE"
                         "a\0\xE9\0\xAC\x20\x3D\xD8\x00\xDE"),
                 "a\xC3\xA9\xE2\x82\xAC\xF0\x9F\x98\x80");
    check_mended(STR_LIT("\xFE\xFF\0a\xD8\x3D\0b"), "a\xEF\xBF\xBD"
                                                    "b");
    check_mended(STR_LIT("m\xFC"
                         "de\0!"),
                 "m\xEF\xBF\xBD"
                 "de\xEF\xBF\xBD!");
    check_mended(STR_LIT("\xFF\xFE"
                         "a\0b"),
                 "a\xEF\xBF\xBD");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(gives_plain_text),
        TEST(stays_within_its_limit),
        TEST(text_may_come_in_pieces),
        TEST(what_is_no_character_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
