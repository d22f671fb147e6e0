/* SPDX-License-Identifier: Apache-2.0 */
/* test_tpe_split_cache.c – a split that is kept with its history is the one made from
 * scratch, however the rows came. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/rng.h"
#include "samplers/tpe/internal.h"

#include <math.h>

enum {
    ROWS = 600
};

static void check_rows(const uint32_t *a, const uint32_t *b, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        assert_int_equal(a[i], b[i]);
    }
}

static void check(const struct history *history, size_t rows, double gamma)
{
    struct split plain;
    split_init(&plain, history, rows, gamma);
    const struct split *kept = split_cache_get(history, rows, gamma);
    assert_int_equal(kept->below_len, plain.below_len);
    assert_int_equal(kept->above_len, plain.above_len);
    assert_int_equal(kept->failed_len, plain.failed_len);
    check_rows(kept->below, plain.below, plain.below_len);
    check_rows(kept->rank, plain.rank, plain.below_len);
    check_rows(kept->above, plain.above, plain.above_len);
    check_rows(kept->failed, plain.failed, plain.failed_len);
    split_fini(&plain);
}

/* Trials that end in any way, one in `again` of them a second or third time. */
static void add_random(struct history *history, struct rng *rng, uint32_t again)
{
    static const enum trial_state states[] = { TRIAL_FINISHED, TRIAL_FINISHED,
                                               TRIAL_PRUNED,   TRIAL_PRUNED,
                                               TRIAL_FAILED,   TRIAL_CANCELLED,
                                               TRIAL_QUEUED };
    const double losses[] = { (double)rng_below(rng, 8), rng_uniform(rng), HUGE_VAL,
                              (double)NAN, -rng_uniform(rng) };
    uint32_t number = (uint32_t)history->len;
    bool old = again > 0 && number > 0 && rng_below(rng, again) == 0;
    double x = rng_below(rng, 3) == 0 ? (double)NAN : 1;
    struct history_row row = {
        .trial = old ? (uint32_t)rng_below(rng, number) : number,
        .state = states[rng_below(rng, ARRAY_LEN(states))],
        .loss = losses[rng_below(rng, ARRAY_LEN(losses))],
        .step = (int64_t)rng_below(rng, 4),
    };
    row.trial = rng_below(rng, 20) == 0 ? HISTORY_PRIOR : row.trial;
    history_add(history, row, &x);
}

static void follows_every_row(void **)
{
    static const double gammas[] = { 0.001, 0.1, 0.5 };
    for (uint64_t seed = 0; seed < 12; seed++) {
        struct rng rng = rng_stream(seed, 0, str_from(""), RNG_TEST);
        struct history history;
        history_init(&history, 1);
        double gamma = gammas[seed % ARRAY_LEN(gammas)];
        for (size_t i = 0; i < ROWS; i++) {
            add_random(&history, &rng, (uint32_t)(seed % 4) * 2);
            if (i % (1 + seed) == 0) {
                check(&history, history.len, gamma);
            }
        }
        check(&history, ROWS / 3, gamma);
        check(&history, 0, gamma);
        check(&history, ROWS, 0.2);
        history_fini(&history);
    }
}

static void nothing_is_known(void **)
{
    const struct split *split = split_cache_get(NULL, 0, 0.1);
    assert_int_equal(split->below_len + split->above_len + split->failed_len, 0);
}

/* Which parameters are active together, told after any number of rows. */
static void activity_tells_parameters_apart(void **)
{
    const double nan = (double)NAN;
    const double rows[][4] = { { 1, nan, 1, nan },
                               { 1, 5, 1, 5 },
                               { 1, nan, nan, nan } };
    struct history history;
    history_init(&history, 4);
    for (uint32_t i = 0; i < 3; i++) {
        struct history_row row = { .trial = i, .state = TRIAL_FINISHED };
        history_add(&history, row, rows[i]);
    }
    for (size_t len = 3; len >= 2; len--) {
        (void)split_cache_get(&history, len, 0.1);
        const uint64_t *seen = split_cache_activity(&history);
        assert_true(seen[1] == seen[3]);
        assert_true(seen[0] != seen[1]);
        assert_int_equal(seen[0] == seen[2], len == 2);
    }
    history_fini(&history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(follows_every_row),
        TEST(nothing_is_known),
        TEST(activity_tells_parameters_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
