/* SPDX-License-Identifier: Apache-2.0 */
/* test_file_claim.c – when an attempt's claim on its metrics files ends. */
#include <unistd.h>

#include "agent/follow/internal.h"
#include "tests/lib/test.h"

static void a_copy_of_the_descriptor_keeps_no_claim(void **state)
{
    (void)state;
    AUTO_FREE char *pattern = mem_printf("/test/%d/metrics", (int)getpid());
    int first = file_claims_open();
    if (first < 0) {
        skip();
        return;
    }
    int second = file_claims_open();
    int inherited = dup(first);
    assert_true(file_claim_take(first, pattern));
    assert_false(file_claim_take(second, pattern));
    file_claims_close(first);
    assert_true(file_claim_take(second, pattern));
    file_claims_close(second);
    file_claims_close(inherited);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(a_copy_of_the_descriptor_keeps_no_claim) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
