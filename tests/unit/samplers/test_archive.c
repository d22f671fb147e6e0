/* SPDX-License-Identifier: Apache-2.0 */
/* test_archive.c – what is kept of long histories with several objectives. */
#include "tests/lib/test.h"

#include "base/rng.h"
#include "samplers/archive.h"

#include <math.h>
#include <string.h>

enum {
    ROWS = 3000
};

/* Two objectives whose sum is 1 on the front and more behind it; one trial in ten is
 * told anew later, and one in five misses the constraint. */
static void add_rows(struct history *history, size_t len)
{
    struct rng rng = rng_stream(1, 1, str_from("archive"), RNG_TEST);
    for (uint32_t i = 0; i < len; i++) {
        double a = rng_uniform(&rng);
        double behind = i % 3 == 0 ? 0 : rng_uniform(&rng);
        const double x[] = { 0, 1 - a + behind, i % 5 == 0 ? 0.5 : -1 };
        history_add(history,
                    (struct history_row){ .trial = i % 10 == 9 ? i - 9 : i,
                                          .state = TRIAL_FINISHED,
                                          .loss = a },
                    x);
    }
}

static void few_rows_are_all_kept(void **)
{
    struct history history;
    size_t len = 0;
    history_init_more(&history, 1, (struct history_more){ 1, 1 });
    add_rows(&history, 200);
    const uint32_t *rows = archive_rows(&history, 200, &len);
    assert_int_equal(len, 180); /* 20 were told anew */
    for (size_t i = 0; i < len; i++) {
        assert_true(history_is_newest(&history, rows[i], 200));
        assert_true(i == 0 || rows[i - 1] < rows[i]);
    }
    history_fini(&history);
}

static void of_many_the_front_is_kept(void **)
{
    struct history history;
    size_t len = 0;
    size_t on_front = 0;
    double least = 1;
    history_init_more(&history, 1, (struct history_more){ 1, 1 });
    add_rows(&history, ROWS);
    const uint32_t *rows = archive_rows(&history, ROWS, &len);
    assert_true(len >= ARCHIVE_LEAST && len <= ARCHIVE_MOST);
    for (size_t i = 0; i < len; i++) {
        least = fmin(least, history.loss[rows[i]]);
        on_front += archive_missed(&history, rows[i]) == 0
                    && history.loss[rows[i]] + history_objective(&history, 0, rows[i])
                           < 1 + 1e-9;
    }
    assert_true(on_front >= ARCHIVE_LEAST * 3 / 4);
    assert_true(least < 0.01);
    history_fini(&history);
}

/* It does not matter how often it was asked before, nor for fewer rows. */
static void it_follows_from_the_rows(void **)
{
    struct history history;
    uint32_t once[ARCHIVE_MOST];
    size_t once_len = 0;
    size_t len = 0;
    history_init_more(&history, 1, (struct history_more){ 1, 1 });
    add_rows(&history, ROWS);
    const uint32_t *rows = archive_rows(&history, 2000, &once_len);
    memcpy(once, rows, once_len * sizeof *once);
    (void)archive_rows(&history, ROWS, &len);
    for (size_t n = 0; n <= 2000; n += 7) {
        (void)archive_rows(&history, n, &len);
    }
    rows = archive_rows(&history, 2000, &len);
    assert_int_equal(len, once_len);
    assert_memory_equal(rows, once, len * sizeof *once);
    history_fini(&history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(few_rows_are_all_kept),
        TEST(of_many_the_front_is_kept),
        TEST(it_follows_from_the_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
