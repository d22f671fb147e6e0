/* SPDX-License-Identifier: Apache-2.0 */
/* test_keep_plan.c – a trial loses its files only to a better trial. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/base.h"
#include "base/rng.h"
#include "core/keep_plan.h"

#define RANKED_MAX 8

/* A trial is its standing (Best, Runner-up, Loser), its state (partial, coming,
 * refused, stored) and its large bytes in tens; it has one small byte. A bar starts
 * another sweep. Runs count from 1. Fates are Protected, Kept, Trimmed and Deleted. */
static const struct {
    const char *trials;
    uint64_t size, run, shortage;
    const char *fates;
} rows[] = {
    { "Bs9 Rs1 Ls1", 10, 0, 0, "PTD" },
    { "Bs2 Rs2 Rs2 Ls2", 43, 0, 0, "PKTD" },
    { "Bs2 Rs2 Rs2 Ls2", 42, 0, 0, "PTTD" },
    { "Bs2 Rs9 Rs2", 43, 0, 0, "PTK" },
    { "Bs9 Bs9 Rs1", 10, 0, 0, "PPT" },
    { "Bs2 Rs2|Bs2 Rs2", 42, 0, 0, "PKPK" },
    /* The best trial's files are not stored. */
    { "Bc2 Lc2 Ls2 Ls2", 10, 0, 0, "PPPD" },
    { "Br2 Lr2 Lc2 Ls2", 10, 0, 0, "PDDP" },
    { "Bs2|Bp0 Ls2", 10, 0, 0, "PPP" },
    /* Space is short. */
    { "Bc2 Rs2 Rs2 Rs2", 99, 1, 20, "PPKT" },
    { "Bc2 Rs2 Rs2 Rs2", 99, 1, 21, "PPTT" },
    { "Bc6 Rs2 Rs2 Rs2", 999, 1, 60, "PTTT" },
    { "Bc7 Rs2 Rs2 Rs2", 999, 1, 61, "PPKK" },
    { "Bs2 Rs2 Rc3 Rs2", 99, 3, 20, "PKKT" },
    { "Bs2 Rs2 Rc3 Rs2", 99, 3, 21, "PKTK" },
    { "Bc2 Rs2|Bs2 Rs2", 99, 1, 20, "PPPT" },
    { "Br9 Lc2 Ls2", 99, 2, 20, "PDP" },
    { "Bc2|Bc2 Rs2", 99, 1, 20, "PPP" },
    { "Bc2 Rs2 Rs2", 99, 0, UINT64_MAX, "PPT" },
};

static void test_known_answers(void **)
{
    for (size_t row = 0; row < ARRAY_LEN(rows); row++) {
        struct keep_entry trials[RANKED_MAX];
        struct trial_files files[RANKED_MAX];
        char fates[RANKED_MAX + 1] = "";
        size_t len = strlen(rows[row].fates);
        uint32_t sweep = 0;
        uint32_t rank = 0;
        for (size_t i = 0; i < len; i++) {
            const char *text = rows[row].trials + 4 * i;
            trials[i] = (struct keep_entry){ i + 1, sweep, rank,
                                             (enum keep_standing)strcspn(
                                                 "BRL", (char[]){ text[0], 0 }) };
            files[i] = (struct trial_files){
                .state = (enum files_state)strcspn("pcrs", (char[]){ text[1], 0 }),
                .small_bytes = 1,
                .large_bytes = 10 * (uint64_t)(text[2] - '0')
            };
            sweep += text[3] == '|';
            rank = text[3] == '|' ? 0 : rank + 1;
        }
        keep_plan(&(struct keep_ranking){ trials, len, rows[row].size, rows[row].run,
                                          rows[row].shortage, NULL, 0 },
                  files);
        for (size_t i = 0; i < len; i++) {
            fates[i] = "PKTSD"[files[i].fate];
        }
        if (strcmp(fates, rows[row].fates) != 0) {
            fail_msg("row %zu: got %s, expected %s", row, fates, rows[row].fates);
        }
    }
}

static void test_losers_keep_their_smallest_files(void **)
{
    static const struct keep_entry trials[] = { { 1, 0, 0, STANDING_BEST },
                                                { 2, 0, 1, STANDING_RUNNER_UP },
                                                { 3, 0, 2, STANDING_LOSER },
                                                { 4, 0, 3, STANDING_LOSER } };
    static const struct {
        uint64_t size, shortage;
        const char *fates;
    } cases[] = { { 26, 0, "PKSS" },
                  { 25, 0, "PKSD" },
                  { 22, 0, "PKDD" },
                  { 26, 10, "PTSS" },
                  { 26, 11, "PTSD" } };
    for (size_t row = 0; row < ARRAY_LEN(cases); row++) {
        struct trial_files files[ARRAY_LEN(trials)];
        for (size_t i = 0; i < ARRAY_LEN(trials); i++) {
            files[i] = (struct trial_files){ .large_bytes = 10,
                                             .loser_bytes = 3,
                                             .state = FILES_STORED };
        }
        keep_plan(&(struct keep_ranking){ .trials = trials,
                                          .len = ARRAY_LEN(trials),
                                          .size = cases[row].size,
                                          .shortage = cases[row].shortage },
                  files);
        for (size_t i = 0; i < ARRAY_LEN(trials); i++) {
            assert_int_equal("PKTSD"[files[i].fate], cases[row].fates[i]);
        }
    }
}

/* A better trial keeps files that are as safe, or gets the space that it lacks. */
static bool is_replaced(const struct keep_ranking *ranking,
                        const struct trial_files *files,
                        size_t loser)
{
    uint64_t freed = 0;
    for (size_t i = 0; i < ranking->len; i++) {
        freed += files[i].fate >= FATE_TRIMMED && files[i].state == FILES_STORED
                     ? files[i].large_bytes
                     : 0;
    }
    bool found = false;
    for (size_t i = loser - ranking->trials[loser].rank; i < loser; i++) {
        bool is_safe =
            files[i].state >= FILES_REFUSED && files[i].state >= files[loser].state;
        bool fits_now = ranking->trials[i].run == ranking->run && ranking->shortage > 0
                        && freed >= ranking->shortage;
        found |= files[i].fate <= FATE_KEPT && (is_safe || fits_now);
    }
    return found;
}

static void check_fates(const struct keep_ranking *ranking,
                        const struct trial_files *files,
                        unsigned seed)
{
    const struct keep_entry *trials = ranking->trials;
    for (size_t i = 0; i < RANKED_MAX; i++) {
        if (files[i].fate >= FATE_TRIMMED
            && (trials[i].standing == STANDING_BEST
                || !is_replaced(ranking, files, i))) {
            fail_msg("seed %u: run %zu loses its files; run %d lacks space", seed,
                     i + 1, (int)ranking->run);
        }
        assert_true(files[i].fate != FATE_DELETED
                    || trials[i].standing == STANDING_LOSER);
    }
}

static void test_random_rankings(void **)
{
    for (unsigned seed = 0; seed < 20000; seed++) {
        struct rng rng = rng_stream(seed, 0, str_from("keep"), RNG_SUGGEST);
        struct keep_entry trials[RANKED_MAX];
        struct trial_files files[RANKED_MAX];
        struct keep_ranking ranking = { .trials = trials, .len = RANKED_MAX };
        uint32_t per_sweep = 1 + (uint32_t)rng_below(&rng, RANKED_MAX);
        for (uint32_t i = 0; i < RANKED_MAX; i++) {
            trials[i] = (struct keep_entry){ i + 1, i / per_sweep, i % per_sweep,
                                             (enum keep_standing)rng_below(&rng, 3) };
            files[i] = (struct trial_files){ .small_bytes = 1,
                                             .large_bytes = rng_below(&rng, 30) };
            files[i].state = (enum files_state)rng_below(&rng, 4);
        }
        ranking.size = rng_below(&rng, 150);
        ranking.run = rng_below(&rng, RANKED_MAX + 1);
        ranking.shortage = seed % 2 * rng_below(&rng, 40);
        keep_plan(&ranking, files);
        check_fates(&ranking, files, seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_known_answers),
                                        TEST(test_losers_keep_their_smallest_files),
                                        TEST(test_random_rankings) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
