/* SPDX-License-Identifier: Apache-2.0 */
/* test_merit.c – the order of results. */
#include "tests/lib/test.h"

#include <math.h>

#include "base/base.h"
#include "core/merit.h"

/* A lower loss makes up for none of the other fields. */
static void test_order(void **)
{
    const struct merit order[] = {
        { .loss = 1 },
        { .loss = HUGE_VAL },
        { .loss = (double)NAN },
        { .incomplete = true, .loss = -1 },
        { .lost_runs = 1, .loss = -2 },
        { .lost_runs = 2, .loss = -3 },
        { .missed = 0.5, .loss = -4 },
        { .missed = HUGE_VAL, .loss = -5 },
        { .partial = true, .loss = -6 },
        { .replaced = true, .loss = -7 },
    };
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        for (size_t k = 0; k < ARRAY_LEN(order); k++) {
            assert_int_equal(merit_cmp(&order[i], &order[k]), (i > k) - (i < k));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_order) };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
