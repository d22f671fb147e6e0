/* SPDX-License-Identifier: Apache-2.0 */
/* test_plot_chart.c – pictures made of characters, exactly. */
#include "tests/lib/test.h"

#include <math.h>

#include "cli/term/canvas.h"
#include "cli/term/term.h"

static const struct chart_style ascii = { .unicode = false };
static const struct chart_style braille = { .unicode = true };

static void assert_picture(const struct chart *chart, const char *expected)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(65536);
    chart_print(chart, &out);
    assert_string_equal(strbuf_cstr(&out), expected);
}

static void test_marks(void **)
{
    AUTO_CHART struct chart chart = chart_new(ascii, scale_numbers(0, 10, false),
                                              scale_numbers(0, 1, false), 24, 7);
    chart_mark(&chart, 0, 0, 'o', INK_PLAIN);
    chart_mark(&chart, 10, 1, 'x', INK_BAD);
    chart_mark(&chart, 5, 0.5, '.', INK_FAINT);
    chart_mark(&chart, 11, 0.5, '?', INK_PLAIN); /* beyond the axis */
    chart_mark(&chart, 5, (double)NAN, '?', INK_PLAIN);
    assert_picture(&chart, "  1 +                  x\n"
                           "    |                   \n"
                           "0.5 +         .         \n"
                           "    |                   \n"
                           "  0 +o                  \n"
                           "    ++--------+--------+\n"
                           "     0        5       10\n");
}

static void test_crowd(void **)
{
    AUTO_CHART struct chart chart = chart_new(ascii, scale_numbers(0, 10, false),
                                              scale_numbers(0, 1, false), 20, 5);
    for (int i = 0; i < 300; i++) {
        chart_dense_dot(&chart, i == 0 ? 0 : i < 4 ? 5 : 10, 0, INK_PLAIN);
    }
    assert_picture(&chart, "1 +                 \n"
                           "  |                 \n"
                           "0 +:       o       @\n"
                           "  ++-------+-------+\n"
                           "   0       5      10\n");
}

static void test_lines_of_dots(void **)
{
    AUTO_CHART struct chart chart = chart_new(braille, scale_numbers(0, 1, false),
                                              scale_numbers(0, 1, false), 20, 5);
    chart_line(&chart, &(struct chart_line){ 0, 0, 1, 1, '*', INK_PLAIN, false });
    assert_picture(&chart, "1 ┤           ⢀⣠⠤⠖⠚⠉\n"
                           "  │     ⢀⣀⡤⠔⠒⠉⠁     \n"
                           "0 ┤⣀⡠⠤⠒⠋⠉           \n"
                           "  └┬───────┬───────┬\n"
                           "   0      0.5      1\n");
}

static void test_log_and_choices(void **)
{
    static const char *const items[] = { "sgd", "\xe5\xad\xa6\xe7\xbf\x92", "adam" };
    AUTO_CHART struct chart chart =
        chart_new(ascii, scale_items(items, 3), scale_numbers(0.01, 100, true), 30, 7);
    chart_mark(&chart, 1, 1, 'o', INK_PLAIN);
    assert_picture(&chart, " 100 +                        \n"
                           "     |                        \n"
                           "   1 +            o           \n"
                           "     |                        \n"
                           "0.01 +                        \n"
                           "     +----+-------+-------+---\n"
                           "         sgd    学習    adam  \n");
}

static void test_ticks_are_round(void **)
{
    double ticks[SCALE_TICKS_MAX];
    struct scale scale = scale_numbers(0.13, 0.97, false);
    assert_int_equal(scale_ticks(&scale, 5, ticks), 4);
    assert_true(fabs(ticks[0] - 0.2) < 1e-12 && fabs(ticks[3] - 0.8) < 1e-12);
    scale = scale_numbers(3, 3, false); /* a constant has room around it */
    assert_true(scale.low < 3 && scale.high > 3);
    scale = scale_numbers(0, 1, true); /* no logarithm of 0 */
    assert_false(scale.log);
    scale = scale_numbers((double)INFINITY, -(double)INFINITY, false); /* nothing */
    assert_true(scale.low < scale.high);
    scale = scale_numbers(0, 2, false);
    scale.integer = true;
    assert_int_equal(scale_ticks(&scale, 20, ticks), 3);
}

static void
assert_put(const char *text, size_t cells, unsigned side, const char *expected)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1024);
    display_pad(str_from(text), cells, side, &out);
    assert_string_equal(strbuf_cstr(&out), expected);
}

static void test_texts_of_any_script(void **)
{
    assert_int_equal(display_width(str_from("\xe5\xad\xa6\xe7\xbf\x92")), 4);
    assert_int_equal(display_width(str_from("e\xcc\x81t\xc3\xa9")), 3);
    assert_int_equal(display_width(str_from("\xff")), 1);
    assert_put("lr", 4, DISPLAY_ASCII | DISPLAY_RIGHT, "  lr");
    assert_put("lr", 4, DISPLAY_ASCII, "lr  ");
    assert_put("momentum", 4, DISPLAY_ASCII, "mom~");
    assert_put("\xe5\xad\xa6\xe7\xbf\x92", 3, DISPLAY_ASCII, "\xe5\xad\xa6~");
    assert_put("\xe5\xad\xa6\xe7\xbf\x92", 2, DISPLAY_ASCII, "~ ");
    assert_put("lr", 0, DISPLAY_ASCII, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_marks),           TEST(test_crowd),
        TEST(test_lines_of_dots),   TEST(test_log_and_choices),
        TEST(test_ticks_are_round), TEST(test_texts_of_any_script),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
