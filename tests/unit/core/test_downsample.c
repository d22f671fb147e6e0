/* SPDX-License-Identifier: Apache-2.0 */
/* test_downsample.c – what is kept of a curve, however many points it has. */
#include "core/tracking/downsample.h"

#include <math.h>

#include "tests/lib/test.h"

/* A gentle slope with one narrow peak each way. */
static double value_at(size_t i)
{
    return i == 333 ? -50 : i == 777 ? 90 : (double)i / 1000;
}

/* `len` points, `said` were announced. */
static void feed(struct downsample *down, size_t len, size_t said, size_t max)
{
    downsample_init(down, said, max);
    for (size_t i = 0; i < len; i++) {
        downsample_add(down,
                       (struct sample){ .step = (int64_t)i, .value = value_at(i) });
    }
    downsample_end(down);
}

static bool has(const struct downsample *down, int64_t step)
{
    for (size_t i = 0; i < down->kept.len; i++) {
        if (down->kept.ptr[i].step == step) {
            return true;
        }
    }
    return false;
}

static void keeps_ends_and_extremes(void **)
{
    static const size_t maxes[] = { 4, 5, 7, 10, 100, 999 };
    for (size_t i = 0; i < ARRAY_LEN(maxes); i++) {
        struct downsample down;
        feed(&down, 1000, 1000, maxes[i]);
        assert_true(down.kept.len <= maxes[i]);
        assert_true(has(&down, 0) && has(&down, 999));
        assert_true(has(&down, 333) && has(&down, 777));
        for (size_t k = 1; k < down.kept.len; k++) {
            assert_true(down.kept.ptr[k - 1].step < down.kept.ptr[k].step);
        }
        downsample_fini(&down);
    }
}

static void keeps_all_of_few(void **)
{
    for (size_t len = 0; len <= 5; len++) {
        struct downsample down;
        feed(&down, len, len, 5);
        assert_int_equal(down.kept.len, len);
        downsample_fini(&down);
    }
}

/* The number was taken from a summary, and points may come meanwhile. */
static void a_wrong_number_does_no_harm(void **)
{
    struct downsample down;
    feed(&down, 1000, 500, 10);
    assert_true(down.kept.len <= 10 && has(&down, 0) && has(&down, 999));
    assert_true(has(&down, 333) && has(&down, 777));
    downsample_fini(&down);
    feed(&down, 1, 500, 10);
    assert_int_equal(down.kept.len, 1);
    downsample_fini(&down);
}

static void no_numbers_are_left_out(void **)
{
    struct downsample down;
    downsample_init(&down, 100, 4);
    for (int i = 0; i < 100; i++) {
        double value = i == 50 ? 1.0 : (double)NAN;
        downsample_add(&down, (struct sample){ .step = i, .value = value });
    }
    downsample_end(&down);
    assert_int_equal(down.kept.len, 3);
    assert_int_equal(down.kept.ptr[1].step, 50);
    assert_int_equal(down.kept.ptr[2].step, 99);
    downsample_fini(&down);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(keeps_ends_and_extremes),
        TEST(keeps_all_of_few),
        TEST(a_wrong_number_does_no_harm),
        TEST(no_numbers_are_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
