/* SPDX-License-Identifier: Apache-2.0 */
/* test_cma_order.c – which trial is better: finished, pruned, against constraints,
 * failed; and with several objectives. */
#include "tests/lib/test.h"

#include "samplers/cma/internal.h"

#include <math.h>

struct trial {
    enum trial_state state;
    double loss;
    int64_t step;
    double more; /* an objective or a constraint */
};

/* The rows' numbers behind one another, as digits. */
static unsigned
order_of(struct history_more more, const struct trial *trials, size_t len)
{
    struct history history;
    uint32_t rows[10];
    size_t counted = 0;
    unsigned digits = 0;
    history_init_more(&history, 1, more);
    for (size_t i = 0; i < len; i++) {
        const struct history_row row = { .trial = (uint32_t)i,
                                         .state = trials[i].state,
                                         .loss = trials[i].loss,
                                         .step = trials[i].step };
        const double x[] = { 0, trials[i].more };
        history_add(&history, row, x);
        rows[counted] = (uint32_t)i;
        counted += order_counts(&history, i) ? 1 : 0;
    }
    order_rows(&history, rows, counted);
    for (size_t i = 0; i < counted; i++) {
        digits = 10 * digits + rows[i] + 1;
    }
    history_fini(&history);
    return digits;
}

static void states_and_constraints(void **)
{
    static const struct trial trials[] = {
        { TRIAL_FAILED, (double)NAN, 0, 0 }, { TRIAL_FINISHED, 2, 0, 0 },
        { TRIAL_FINISHED, 1, 0, 5 },         { TRIAL_PRUNED, 0, 3, 0 },
        { TRIAL_CANCELLED, 0, 0, 0 },        { TRIAL_FINISHED, 1, 0, -1 },
        { TRIAL_PRUNED, 9, 7, 0 },           { TRIAL_FINISHED, 0, 0, 2 },
        { TRIAL_FINISHED, 2, 0, 0 },
    };
    const struct history_more more = { .constraints = 1 };
    assert_int_equal(order_of(more, trials, ARRAY_LEN(trials)), 62974831);
}

static void several_objectives(void **)
{
    static const struct trial trials[] = {
        { TRIAL_FINISHED, 4, 0, 4 }, { TRIAL_FINISHED, 3, 0, 2.5 },
        { TRIAL_FINISHED, 1, 0, 5 }, { TRIAL_FINISHED, 2.9, 0, 2.6 },
        { TRIAL_FINISHED, 5, 0, 1 }, { TRIAL_FAILED, 0, 0, 0 },
    };
    const struct history_more more = { .objectives = 1 };
    assert_int_equal(order_of(more, trials, ARRAY_LEN(trials)), 354216);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(states_and_constraints),
        TEST(several_objectives),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
