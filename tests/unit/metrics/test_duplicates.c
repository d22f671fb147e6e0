/* SPDX-License-Identifier: Apache-2.0 */
/* test_duplicates.c – the curve of a metric that is both printed and logged. */
#include "base/num.h"
#include "base/strbuf.h"
#include "core/reduce.h"
#include "metrics/metrics.h"
#include "tests/lib/test.h"

/* A point is p (printed) or l (logged), a step, a colon and a value. */
static const char *const cases[][2] = {
    /* Keras counts printed epochs from 1, and logged ones from 0. */
    { "p1:0.91 l0:0.912 p2:0.82 l1:0.823 p3:0.73 l2:0.734", "1:0.91 2:0.823 3:0.734 " },
    { "l0:0.912 p1:0.91 l1:0.823 p2:0.82 p3:0.73 l2:0.734",
      "0:0.912 1:0.823 2:0.734 " },
    { "p1:0.91 l0:0.912 l1:0.823 p2:0.82", "1:0.91 2:0.823 " },
    /* Logged in a batch, or never because the trial was stopped. */
    { "p1:0.91 p2:0.82 l0:0.912 l1:0.823 p3:0.73", "1:0.91 2:0.82 3:0.73 " },
    /* A logged result keeps its digits and stays last. */
    { "p0:0.91 l0:0.912", "0:0.91 0:0.912 " },
    { "p1:0.5 p2:0.7 l0:0.5", "1:0.5 2:0.7 0:0.5 " },
    /* Different things under one name. */
    { "p1:0.91 l1:0.52 p2:0.82 l2:0.82", "1:0.91 1:0.52 2:0.82 2:0.82 " },
    { "p1:0.5 p2:0.5 p3:0.5", "1:0.5 2:0.5 3:0.5 " },
};

static struct agent_point parse_point(struct str word)
{
    struct agent_point point = { .name = "loss", .step = word.ptr[1] - '0' };
    assert_code(num_parse_f64(str_sub(word, 3, word.len), &point.value), ERR_OK);
    return point;
}

static void test_cases(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf curve = STRBUF_INIT(1024);
        struct duplicates duplicates = {};
        struct metric_points out = {};
        struct str rest = str_from(cases[i][0]);
        for (struct str word; str_split_next(&rest, ' ', &word);) {
            struct agent_point point = parse_point(word);
            duplicates_add(&duplicates,
                           word.ptr[0] == 'l' ? POINT_LOGGED : POINT_PRINTED, &point,
                           &out);
        }
        duplicates_finish(&duplicates, &out);
        for (size_t k = 0; k < out.items.len; k++) {
            strbuf_addf(&curve, "%d:%g ", (int)out.items.ptr[k].step,
                        out.items.ptr[k].value);
        }
        assert_string_equal(strbuf_cstr(&curve), cases[i][1]);
        duplicates_fini(&duplicates);
        vec_fini(&out.items);
    }
}

/* Here the digit after the colon is the time, and also the value. */
static void test_last_value(void **)
{
    static const struct {
        const char *points;
        double last;
    } timed[] = {
        { "p0:5 l0:4", 4 },           /* the line was read after the call began */
        { "p1:3 p2:5 l0:4", 4 },      /* the same for a result without a step */
        { "p1:7 p2:8 p0:2 p1:3", 3 }, /* a file that was written later */
        { "l1:1 l3:3 l2:2", 3 },      /* asynchronous */
        { "p3:9 l0:1 l2:4 l1:2", 4 }, /* asynchronous, and also printed */
    };
    for (size_t i = 0; i < ARRAY_LEN(timed); i++) {
        struct duplicates duplicates = {};
        struct metric_points out = {};
        struct reducer reducer = { .len = 0 };
        struct str rest = str_from(timed[i].points);
        for (struct str word; str_split_next(&rest, ' ', &word);) {
            struct agent_point point = parse_point(word);
            point.time_ms = (int64_t)point.value;
            duplicates_add(&duplicates,
                           word.ptr[0] == 'l' ? POINT_LOGGED : POINT_PRINTED, &point,
                           &out);
        }
        duplicates_finish(&duplicates, &out);
        for (size_t k = 0; k < out.items.len; k++) {
            const struct agent_point *point = &out.items.ptr[k];
            reducer_add(&reducer, (struct report_point){ point->step, point->time_ms,
                                                         point->value });
        }
        assert_true(reducer_value(&reducer, READ_LAST, NULL) == timed[i].last);
        duplicates_fini(&duplicates);
        vec_fini(&out.items);
    }
}

static void test_waiting_is_bounded(void **)
{
    struct duplicates duplicates = {};
    struct metric_points out = {};
    struct agent_point first = parse_point(STR_LIT("p1:0.5"));
    struct agent_point second = parse_point(STR_LIT("p2:0.4"));
    duplicates_add(&duplicates, POINT_PRINTED, &first, &out);
    duplicates_add(&duplicates, POINT_LOGGED, &first, &out);
    duplicates_add(&duplicates, POINT_PRINTED, &second, &out);
    duplicates_tick(&duplicates, 500, &out);
    assert_int_equal(out.items.len, 1);
    duplicates_tick(&duplicates, 1000, &out);
    assert_int_equal(out.items.len, 2);
    duplicates_add(&duplicates, POINT_LOGGED, &second, &out);
    assert_int_equal(out.items.len, 2);
    duplicates_fini(&duplicates);
    vec_fini(&out.items);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_cases), TEST(test_last_value),
                                        TEST(test_waiting_is_bounded) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
