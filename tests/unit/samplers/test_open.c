/* SPDX-License-Identifier: Apache-2.0 */
/* test_open.c – samplers in open spaces: inferred conditions and model families. */
#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "samplers/fresh.h"
#include "samplers/open/conditions.h"
#include "samplers/samplers.h"
#include "tests/lib/test.h"
#include "tests/unit/core/spec_rig.h"

#define SPACE                                                                          \
    "  model: [easy, 7, hard]\n  a: {float: [0, 1]}\n  n: {int: [1, 3]}\n"             \
    "  b: {float: [0, 1]}\n  c: {float: [0, 1]}\n  d: {float: [0, 1]}\n"

enum {
    MODEL,
    A,
    N,
    B,
    C,
    D,
    LEN
};
enum {
    EASY,
    SEVEN,
    HARD
};

/* Leaves the parameters that the program asks for. `hard` is best only once tuned, and
 * model 7 prunes itself without a value. */
static double run_program(double *x)
{
    x[A] = x[MODEL] != HARD ? x[A] : (double)NAN;
    x[B] = x[MODEL] == HARD ? x[B] : (double)NAN;
    x[C] = x[MODEL] == HARD ? x[C] : (double)NAN;
    x[D] = x[MODEL] == SEVEN && x[N] >= 2 ? x[D] : (double)NAN;
    if (x[MODEL] == HARD) {
        return 20 * ((x[B] - 0.3) * (x[B] - 0.3) + (x[C] - 0.6) * (x[C] - 0.6));
    }
    return x[MODEL] == EASY ? 0.3 + 0.1 * fabs(x[A] - 0.4) : (double)NAN;
}

struct search {
    struct sweep_spec *spec;
    struct history history;
    double best;
    uint64_t seed;
};

static struct suggest_request
request_of(const struct search *search, const struct history *history, size_t rows)
{
    return (struct suggest_request){
        .space = search->spec->space,
        .seed = search->seed,
        .trial = (uint32_t)rows,
        .history = history,
        .history_len = rows,
    };
}

static void search_run(struct search *search,
                       const struct sampler_ops *ops,
                       size_t trials,
                       uint64_t seed)
{
    *search = (struct search){ .spec = spec_rig_space(SPACE, "open: true\n"),
                               .best = HUGE_VAL,
                               .seed = seed };
    history_init(&search->history, LEN);
    uint64_t cursor = 0;
    for (uint32_t trial = 0; trial < trials; trial++) {
        struct suggest_request request = request_of(search, &search->history, trial);
        double x[LEN];
        request.cursor = cursor;
        assert_int_equal(ops->suggest(&request, x, &cursor, NULL), ERR_OK);
        for (size_t i = 0; i < LEN; i++) {
            assert_true(x[i] == space_snap(request.space, i, x[i])); /* not NaN */
        }
        struct history_row row = { .trial = trial, .loss = run_program(x) };
        row.state = isnan(row.loss) ? TRIAL_PRUNED : TRIAL_FINISHED;
        history_add(&search->history, row, x);
        search->best = fmin(search->best, row.loss);
    }
}

static void search_fini(struct search *search)
{
    history_fini(&search->history);
    sweep_spec_destroy(search->spec);
}

static void conditions_match_the_program(void **)
{
    struct search search;
    struct evidence evidence;
    search_run(&search, &sampler_random, 60, 1);
    const struct space *space = search.spec->space;
    evidence_init(&evidence, space, &search.history, search.history.len);
    for (size_t i = 0; i < LEN; i++) {
        struct expr *condition = condition_infer(&evidence, i);
        assert_int_equal(condition == NULL, i == MODEL || i == N);
        for (size_t trial = 100; condition != NULL && trial < 200; trial++) {
            struct suggest_request request = request_of(&search, NULL, trial);
            double x[LEN];
            assert_int_equal(fresh_point(&request, RNG_SUGGEST, x, NULL), ERR_OK);
            (void)run_program(x);
            assert_int_equal(expr_eval(condition, space, x) == TRUTH_TRUE,
                             !isnan(x[i]));
        }
        expr_destroy(condition);
    }
    evidence_fini(&evidence);
    search_fini(&search);
}

/* What `replay --check` relies on: caches change no suggestion. */
static void suggestions_follow_from_the_rows(void **)
{
    const struct sampler_ops *all[] = { &sampler_auto, &sampler_tpe, &sampler_gp,
                                        &sampler_cma };
    for (size_t k = 0; k < ARRAY_LEN(all); k++) {
        struct search search;
        search_run(&search, all[k], 25, 1);
        for (size_t rows = 1; rows < 25; rows += 4) {
            struct history copy;
            double x[2][LEN];
            uint64_t cursor = 0;
            history_init(&copy, LEN);
            for (size_t row = 0; row < rows; row++) {
                history_add(&copy, history_row_at(&search.history, row, x[0]), x[0]);
            }
            for (size_t i = 0; i < 2; i++) {
                struct suggest_request request =
                    request_of(&search, i == 0 ? &copy : &search.history, rows);
                assert_int_equal(all[k]->suggest(&request, x[i], &cursor, NULL),
                                 ERR_OK);
            }
            assert_memory_equal(x[0], x[1], sizeof x[0]);
            history_fini(&copy);
        }
        search_fini(&search);
    }
}

static void auto_tunes_a_family_that_looks_poor(void **)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct search search;
        size_t pruned = 0;
        search_run(&search, &sampler_auto, 45, seed);
        for (size_t row = 0; row < search.history.len; row++) {
            pruned += search.history.state[row] == TRIAL_PRUNED ? 1 : 0;
        }
        assert_true(search.best < 0.1);
        assert_true(pruned < 15); /* random search has a third */
        search_fini(&search);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(conditions_match_the_program),
        TEST(suggestions_follow_from_the_rows),
        TEST(auto_tunes_a_family_that_looks_poor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
