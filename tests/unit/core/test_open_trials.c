/* SPDX-License-Identifier: Apache-2.0 */
/* test_open_trials.c – the list against a look at all rows, in whatever order states of
 * knowledge are asked for. */
#include "core/open_trials.h"

#include "base/rng.h"
#include "tests/lib/test.h"

enum {
    TRIALS = 60,
    ROWS = 300
};

static void check(struct open_trials *open,
                  const struct history *history,
                  size_t rows,
                  uint32_t before)
{
    bool ended[TRIALS] = { false };
    for (size_t i = 0; i < rows; i++) {
        if (history->trial[i] != HISTORY_PRIOR) {
            ended[history->trial[i]] =
                trial_state_is_final((enum trial_state)history->state[i]);
        }
    }
    open_trials_at(open, history, rows, before);
    size_t len = 0;
    for (uint32_t trial = 0; trial < before; trial++) {
        if (!ended[trial]) {
            assert_true(len < open->list.len);
            assert_int_equal(open->list.ptr[len++], trial);
        }
    }
    assert_int_equal(open->list.len, len);
}

static void any_state_of_knowledge(void **)
{
    static const enum trial_state states[] = { TRIAL_FINISHED, TRIAL_QUEUED,
                                               TRIAL_PRUNED, TRIAL_FAILED };
    struct rng rng = rng_stream(1, 0, str_from(""), RNG_TEST);
    struct open_trials open = {};
    struct history history;
    double x = 0;
    history_init(&history, 1);
    for (size_t i = 0; i < ROWS; i++) {
        struct history_row row = { .trial = (uint32_t)rng_below(&rng, TRIALS),
                                   .state =
                                       states[rng_below(&rng, ARRAY_LEN(states))] };
        row.trial = i % 17 == 0 ? HISTORY_PRIOR : row.trial;
        history_add(&history, row, &x);
        check(&open, &history, i + 1, (uint32_t)(i * TRIALS / ROWS));
    }
    for (size_t i = 0; i < ROWS; i++) {
        check(&open, &history, rng_below(&rng, ROWS),
              (uint32_t)rng_below(&rng, TRIALS));
    }
    open_trials_fini(&open);
    history_fini(&history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(any_state_of_knowledge),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
