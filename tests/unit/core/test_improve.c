/* SPDX-License-Identifier: Apache-2.0 */
/* test_improve.c – when a sweep has stopped to get better. */
#include "core/improve.h"

#include <math.h>

#include "tests/lib/test.h"

/* After how many of the results patience ends; 0: not within them. */
static uint32_t ends_at(const double *losses, uint32_t len, struct patience patience)
{
    struct improvements self = { .list = {} };
    uint32_t end = 0;
    for (uint32_t i = 0; i < len && end == 0; i++) {
        improve_add(&self, (struct improvement){
                               .trial = i, .done = i + 1, .loss = losses[i] });
        end = improve_has_ended(&self, i + 1, &patience) ? i + 1 : 0;
    }
    improve_fini(&self);
    return end;
}

static void patience_counts_from_the_best(void **)
{
    const double losses[] = { 5, 6, 4, 4, 7, 3, 9, 9, 9, 1 };
    assert_int_equal(ends_at(losses, 10, (struct patience){ .trials = 3 }), 9);
    assert_int_equal(ends_at(losses, 10, (struct patience){ .trials = 2 }), 5);
    assert_int_equal(ends_at(losses, 10, (struct patience){ .trials = 4 }), 0);
    assert_int_equal(ends_at(losses, 10, (struct patience){ .trials = 0 }), 0);
}

/* Small steps count together. */
static void gain_adds_up(void **)
{
    double losses[40];
    for (int i = 0; i < 40; i++) {
        losses[i] = 100 - (i < 20 ? i : 20 + 0.01 * i);
    }
    struct patience patience = { .trials = 5, .gain = 4 };
    assert_int_equal(ends_at(losses, 40, patience), 23);
    patience.gain = 6;
    assert_int_equal(ends_at(losses, 40, patience), 6);
}

/* Whatever the values' size and sign, 1 % ends a search that approaches its optimum. */
static void shares_fit_all_values(void **)
{
    const double offsets[] = { 0, 1, -1, 50, -50 };
    const double scales[] = { 1e-9, 1, 1e9 };
    for (size_t o = 0; o < ARRAY_LEN(offsets); o++) {
        for (size_t s = 0; s < ARRAY_LEN(scales); s++) {
            double losses[300];
            for (int i = 0; i < 300; i++) {
                losses[i] = scales[s] * (offsets[o] + exp(-i / 10.0));
            }
            struct patience patience = { .trials = 10, .gain = 1, .relative = true };
            uint32_t end = ends_at(losses, 300, patience);
            assert_in_range(end, 11, 80);
        }
    }
}

static void infinite_values_are_values(void **)
{
    const double losses[] = { (double)NAN, HUGE_VAL, HUGE_VAL, 1, 2, 2, 2, 2 };
    struct patience patience = { .trials = 3, .gain = 1, .relative = true };
    assert_int_equal(ends_at(losses, 8, patience), 7);
}

static void what_goes_on_is_forgotten(void **)
{
    struct improvements self = { .list = {} };
    improve_add(&self, (struct improvement){ .trial = 0, .done = 1, .loss = 2 });
    improve_add(&self, (struct improvement){ .trial = 1, .done = 2, .loss = 1 });
    const struct patience patience = { .trials = 4 };
    assert_false(improve_has_ended(&self, 5, &patience));
    improve_forget(&self, 1);
    assert_true(improve_has_ended(&self, 5, &patience));
    improve_fini(&self);
}

/* A front gains what its volume grows by. */
static void fronts_grow(void **)
{
    struct improvements self = { .list = {} };
    const struct patience patience = { .trials = 3, .gain = 5, .relative = true };
    double front[] = { 0, 1, 1, 0, 0.5, 0.5 };
    improve_add_front(&self, (struct improvement){ .trial = 0, .done = 1 },
                      (struct results){ front, 2, 2 });
    improve_add_front(&self, (struct improvement){ .trial = 1, .done = 2 },
                      (struct results){ front, 3, 2 });
    assert_false(improve_has_ended(&self, 4, &patience)); /* half as much again */
    assert_true(improve_has_ended(&self, 5, &patience));
    front[4] = 0.499;
    improve_add_front(&self, (struct improvement){ .trial = 5, .done = 6 },
                      (struct results){ front, 3, 2 });
    assert_true(improve_has_ended(&self, 6, &patience)); /* hardly anything */
    front[4] = 0.2;
    improve_add_front(&self, (struct improvement){ .trial = 6, .done = 7 },
                      (struct results){ front, 3, 2 });
    assert_false(improve_has_ended(&self, 7, &patience));
    improve_fini(&self);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(patience_counts_from_the_best), TEST(gain_adds_up),
        TEST(shares_fit_all_values),         TEST(infinite_values_are_values),
        TEST(what_goes_on_is_forgotten),     TEST(fronts_grow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
