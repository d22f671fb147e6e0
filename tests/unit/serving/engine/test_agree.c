/* SPDX-License-Identifier: Apache-2.0 */
/* test_agree.c – answers that say the same, and such that do not. */
#include "serving/engine/engine.h"

#include <string.h>

#include "tests/lib/test.h"

/* As lists of one number per row, which are for different inputs if there are several.
 */
static bool agree(const char *a, const char *b)
{
    struct output_ranges ranges = { .is_varied = strchr(a, ',') != NULL };
    uint32_t rows = ranges.is_varied ? 2 : 1;
    output_ranges_add(&ranges, str_from(a), rows);
    output_ranges_add(&ranges, str_from(b), rows);
    return responses_distance(&ranges, str_from(a), str_from(b), rows) <= 1;
}

static void test_responses(void **)
{
    static const struct {
        const char *a;
        const char *b;
        bool agree;
    } rows[] = {
        { "[0.12345678901234567]", "[0.12345678901234512]", true },
        { "[{\"p\": 1e-05, \"n\": 3}]", "[{\"p\": 1.00000001e-5, \"n\": 3}]", true },
        { "[1.0]", "[1]", true },
        { "[1e-17, 2]", "[-3e-16, 2]", true },
        { "[0.5]", "[0.51]", false },
        { "[0.3]", "[0.300003]", false },
        { "[0.333333]", "[0.333334]", true },
        { "[0.10000000149011612]", "[0.10000002384185791]", true },
        { "[1000.0, 1000.0]", "[999.9991, 1000.0009]", false },
        { "[1000001]", "[1000002]", false },
        { "[9007199254740993]", "[9007199254740992]", false },
        { "[1e6, 0.1]", "[1e6, 0.1]", true },
        { "[\"1.00000001\"]", "[\"1.00000002\"]", false },
        { "[0]", "[null]", false },
        { "[5]", "5", false },
        { "[1, 2]", "[1, 2, 3]", false },
        { "[1, 2]", "[1, 3]", false },
        { "[\"a\"]", "[\"b\"]", false },
        { "[\"2026-01-02\"]", "[\"2026-01-03\"]", false },
        { "[\"2026-01-02\"]", "[\"2026-01-02\"]", true },
        { "[1]", "[a]", false },
        { "", "", true },
        { "", "1", false },
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(agree(rows[i].a, rows[i].b), rows[i].agree);
        assert_int_equal(agree(rows[i].b, rows[i].a), rows[i].agree);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_responses) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
