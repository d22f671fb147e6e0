/* SPDX-License-Identifier: Apache-2.0 */
/* test_point_text.c – points of a metric as text and back, bit for bit. */
#include "tests/lib/test.h"

#include <math.h>
#include <stdint.h>
#include <string.h>

#include "core/point_text.h"

static const struct history_point points[] = {
    { 0, 0, 0.0 },
    { 1, 1700000000000, 0.1 + 0.2 },
    { INT64_MAX, INT64_MIN, -0.0 },
    { -5, 7, (double)INFINITY },
    { 3, 9, 5e-324 },
    { 4, 10, (double)NAN },
};

static void test_round_trip(void **)
{
    struct history_point back[ARRAY_LEN(points)];
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    point_text_add(points, ARRAY_LEN(points), &text);
    assert_int_equal(text.len, ARRAY_LEN(points) * POINT_TEXT_LEN);
    assert_true(str_is_utf8(strbuf_str(&text)));
    assert_ok(point_text_read(strbuf_str(&text), back, &err), &err);
    assert_memory_equal(back, points, sizeof points);
}

static void test_other_text(void **)
{
    struct history_point point;
    char text[POINT_TEXT_LEN + 1];
    memset(text, 'A', sizeof text);
    assert_int_equal(point_text_read(str_from_n(text, POINT_TEXT_LEN), &point, NULL),
                     ERR_OK);
    assert_int_equal(
        point_text_read(str_from_n(text, POINT_TEXT_LEN - 1), &point, NULL),
        ERR_INVALID);
    assert_int_equal(
        point_text_read(str_from_n(text, POINT_TEXT_LEN + 1), &point, NULL),
        ERR_INVALID);
    for (size_t i = 0; i < POINT_TEXT_LEN; i++) {
        static const char wrong[] = "-_= \n\xff";
        text[i] = wrong[i % (sizeof wrong - 1)];
        assert_int_equal(
            point_text_read(str_from_n(text, POINT_TEXT_LEN), &point, NULL),
            ERR_INVALID);
        text[i] = 'A';
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_other_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
