/* SPDX-License-Identifier: Apache-2.0 */
/* test_score_progress.c – the progress line of `winnow score`. */
#include "tests/lib/test.h"

#include "cli/serve/internal.h"

static void test_line(void **)
{
    struct score_progress progress = { .name = "a.csv",
                                       .size = 1000,
                                       .start = {},
                                       .first = { .rows = 100, .bytes = 200 } };
    struct mono now = { (int64_t)2000 * 1000 * 1000 };
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(500);
    score_progress_line(
        &progress, (struct pipeline_stats){ .rows = 300, .refused = 2, .bytes = 600 },
        now, &line);
    assert_string_equal(strbuf_cstr(&line),
                        "a.csv: 300 rows, 60%, 2 rejected, 100/s, 2.0s left");
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_line) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
