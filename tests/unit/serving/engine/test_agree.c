/* SPDX-License-Identifier: Apache-2.0 */
/* test_agree.c – answers that say the same, and such that do not. */
#include "serving/engine/agree.h"

#include "tests/lib/test.h"

static void test_responses(void **state)
{
    UNUSED(state);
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
        assert_int_equal(responses_agree(str_from(rows[i].a), str_from(rows[i].b)),
                         rows[i].agree);
        assert_int_equal(responses_agree(str_from(rows[i].b), str_from(rows[i].a)),
                         rows[i].agree);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_responses) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
