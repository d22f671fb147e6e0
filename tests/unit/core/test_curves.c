/* SPDX-License-Identifier: Apache-2.0 */
/* test_curves.c – how steps that begin anew go on, and minima of curves. */
#include "core/curves.h"

#include <math.h>

#include "base/compiler.h"
#include "tests/lib/test.h"

static void expect(const int64_t *said, const int64_t *counted, size_t len)
{
    struct step_line line = { .known = 0 };
    for (size_t i = 0; i < len; i++) {
        assert_int_equal(step_line_next(&line, said[i]), counted[i]);
    }
}

#define EXPECT(...)                                                                    \
    do {                                                                               \
        const int64_t both[][2] = { __VA_ARGS__ };                                     \
        int64_t said[ARRAY_LEN(both)];                                                 \
        int64_t counted[ARRAY_LEN(both)];                                              \
        for (size_t i = 0; i < ARRAY_LEN(both); i++) {                                 \
            said[i] = both[i][0];                                                      \
            counted[i] = both[i][1];                                                   \
        }                                                                              \
        expect(said, counted, ARRAY_LEN(both));                                        \
    } while (0)

static void rounds_go_on(void **)
{
    EXPECT({ 100, 100 }, { 200, 200 }, { 100, 300 }, { 200, 400 }, { 100, 500 });
    EXPECT({ 0, 0 }, { 1, 1 }, { 2, 2 }, { 0, 3 }, { 1, 4 }, { 2, 5 }, { 0, 6 });
    EXPECT({ 0, 0 }, { 50, 50 }, { 100, 100 }, { 0, 150 }, { 50, 200 });
    /* One look before the first epoch. */
    EXPECT({ 0, 0 }, { 10, 10 }, { 20, 20 }, { 30, 30 }, { 10, 40 }, { 20, 50 });
    /* Epochs of different length. */
    EXPECT({ 1, 1 }, { 2, 2 }, { 1, 3 }, { 2, 4 }, { 3, 5 }, { 4, 6 }, { 1, 7 });
}

static void what_is_late_or_said_twice_stays(void **)
{
    EXPECT({ 5, 5 }, { 5, 5 }, { 6, 6 }, { 6, 6 }, { 7, 7 });
    EXPECT({ 2, 2 }, { 1, 1 }, { 3, 3 });
    EXPECT({ 10, 10 }, { 20, 20 }, { 40, 40 }, { 30, 30 }, { 50, 50 });
    EXPECT({ 1, 1 }, { -3, -3 }, { 2, 2 });
    /* Printed by epochs, logged by batches. */
    EXPECT({ 1, 1 }, { 500, 500 }, { 2, 2 }, { 3, 3 }, { 1000, 1000 }, { 4, 4 });
    EXPECT({ 1, 1 }, { 2, 2 }, { 500, 500 }, { 3, 3 }, { 1000, 1000 }, { 4, 4 });
    EXPECT({ 1, 1 }, { INT64_MAX, INT64_MAX }, { 2, 2 }, { 1, 3 });
}

static uint32_t draw(uint64_t *seed, size_t below)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)((*seed >> 33) % below);
}

static void minima_equal_those_of_a_scan(void **)
{
    const double special[] = { 0.0, -0.0, (double)NAN, HUGE_VAL };
    struct curve curve = { .len = 0 };
    uint64_t seed = 1;
    for (uint32_t i = 0; i < 20000; i++) {
        double loss = draw(&seed, 9) == 0 ? special[draw(&seed, 4)] : draw(&seed, 50);
        if (i % 700 == 0) {
            curve_cut(&curve, draw(&seed, 300));
        }
        curve_add(&curve, i % 700 * 3 + draw(&seed, 20), loss);
        size_t to = draw(&seed, curve.len + 1);
        size_t from = draw(&seed, to + 1);
        double found = curve_least(&curve, from, to);
        double expected = losses_least(curve.losses + from, to - from);
        assert_memory_equal(&found, &expected, sizeof found);
    }
    curve_fini(&curve);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(rounds_go_on),
                                        TEST(minima_equal_those_of_a_scan),
                                        TEST(what_is_late_or_said_twice_stays) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
