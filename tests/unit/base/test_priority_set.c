/* SPDX-License-Identifier: Apache-2.0 */
/* test_priority_set.c – order, ties and the sum of weights. */
#include "base/priority_set.h"

#include "tests/lib/test.h"

static void test_follows_changes(void **)
{
    struct priority_set set = { .weight = 0 };
    int items[3];
    assert_null(priority_set_first(&set));
    priority_set_put(&set, 2, &items[2], -5, 5);
    priority_set_put(&set, 1, &items[1], -5, 5);
    priority_set_put(&set, 0, &items[0], -1, 1);
    assert_ptr_equal(priority_set_first(&set), &items[1]);
    assert_int_equal(set.weight, 11);

    priority_set_put(&set, 1, &items[1], -2, 2);
    assert_ptr_equal(priority_set_first(&set), &items[2]);
    assert_int_equal(set.weight, 8);

    priority_set_remove(&set, 2);
    priority_set_remove(&set, 2);
    assert_ptr_equal(priority_set_first(&set), &items[1]);
    assert_int_equal(set.weight, 3);
    priority_set_fini(&set);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_follows_changes) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
