/* SPDX-License-Identifier: Apache-2.0 */
/* test_auto.c – whom `auto` asks when, and how it is kept and told. */
#include "tests/lib/test.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/strbuf.h"
#include "samplers/auto/internal.h"
#include "samplers/sampler.h"
#include "samplers/samplers.h"
#include "tests/unit/core/spec_rig.h"

#include <math.h>

static void check_kept(struct auto_origin origin, size_t params, const char *words)
{
    struct strbuf AUTO_STRBUF out = STRBUF_INIT(1000);
    uint64_t cursor = auto_origin_pack(origin);
    struct auto_origin again = auto_origin_unpack(cursor);
    assert_memory_equal(&again, &origin, sizeof origin);
    assert_true(cursor >> 63 == 0); /* the store's integers have a sign */
    auto_origin_print(again, params, &out);
    assert_string_equal(strbuf_cstr(&out), words);
}

static void origins_are_kept(void **)
{
    check_kept((struct auto_origin){ .maker = AUTO_START, .known = AUTO_KNOWN_MAX }, 3,
               "quasi-random: the first trials cover the space");
    check_kept(
        (struct auto_origin){
            .trial = TRIALS_MAX, .maker = AUTO_GP, .share = 1, .known = 24 },
        5, "Gaussian process: 24 known trials, 5 parameters");
    check_kept((struct auto_origin){ .trial = 1, .maker = AUTO_TPE, .known = 1 }, 1,
               "tree-structured Parzen estimator: 1 known trial, 1 parameter");
    check_kept(
        (struct auto_origin){ .trial = 40, .maker = AUTO_TPE, .share = 4, .known = 40 },
        5,
        "tree-structured Parzen estimator: 40 known trials, 5 parameters; it "
        "makes 4 of 8 beside a Gaussian process");
    check_kept((struct auto_origin){ .maker = AUTO_NOBODY }, 5, "");
    assert_int_equal(auto_origin_unpack(UINT64_MAX).maker, AUTO_NOBODY);
}

/* A study of `auto`, in which each trial ends as `value` says; NaN: it fails. */
struct search {
    struct sweep_spec *spec;
    struct history history;
    struct suggest_request request;
    double x[2];
};

static void search_init(struct search *search)
{
    *search = (struct search){
        .spec = spec_rig_space("  x: {float: [0, 1]}\n  y: {float: [0, 1]}\n", "")
    };
    history_init(&search->history, 2);
    search->request = (struct suggest_request){
        .space = search->spec->space,
        .seed = 3,
        .history = &search->history,
    };
}

static void search_fini(struct search *search)
{
    history_fini(&search->history);
    sweep_spec_destroy(search->spec);
}

static enum auto_maker search_ask(struct search *search)
{
    struct suggest_request *request = &search->request;
    struct err err = {};
    request->history_len = search->history.len;
    assert_ok(auto_plain_suggest(request, search->x, &request->cursor, &err), &err);
    request->trial++;
    return auto_origin_unpack(request->cursor).maker;
}

static void search_tell(struct search *search, double loss)
{
    history_add(
        &search->history,
        (struct history_row){ .trial = search->request.trial - 1,
                              .state = isnan(loss) ? TRIAL_FAILED : TRIAL_FINISHED,
                              .loss = loss },
        search->x);
}

static void the_first_cover_the_space(void **)
{
    struct search search;
    bool seen[4][2] = { { false } };
    search_init(&search);
    for (size_t i = 0; i < 8; i++) {
        assert_int_equal(search_ask(&search), AUTO_START);
        seen[(size_t)(search.x[0] * 4)][(size_t)(search.x[1] * 2)] = true;
        search_tell(&search, search.x[0]);
    }
    for (size_t i = 0; i < 8; i++) {
        assert_true(seen[i / 2][i % 2]);
    }
    search_fini(&search);
}

/* Trials from the start up to `trials` that TPE made, where the value of x is that. */
static size_t count_tpe(double (*value)(double x), size_t trials)
{
    struct search search;
    size_t count = 0;
    search_init(&search);
    for (size_t i = 0; i < trials; i++) {
        enum auto_maker maker = search_ask(&search);
        assert_true((maker == AUTO_START) == (i < 8));
        count += maker == AUTO_TPE;
        search_tell(&search, value(search.x[0]) + value(search.x[1]));
    }
    search_fini(&search);
    return count;
}

static double smooth(double x)
{
    return (x - 0.3) * (x - 0.3);
}

/* TPE is asked seldom where the process does well. */
static void then_models_take_turns(void **)
{
    assert_int_equal(count_tpe(smooth, 48), 0);
    assert_in_range(count_tpe(smooth, 88), 5, 10);
}

/* The process is asked although most trials were stopped, once some have finished. */
static void stopped_trials_change_no_turn(void **)
{
    struct search search;
    search_init(&search);
    for (size_t i = 0; i < 30; i++) {
        enum auto_maker maker = search_ask(&search);
        assert_true((maker == AUTO_START) == (i < 8) && maker != AUTO_TPE);
        search_tell(&search, search.x[0]);
        search.history.state[i] = i % 3 == 0 ? TRIAL_FINISHED : TRIAL_PRUNED;
    }
    search_fini(&search);
}

/* Of trials that were all stopped only TPE learns. */
static void tpe_is_alone_without_results(void **)
{
    struct search search;
    search_init(&search);
    for (size_t i = 0; i < 14; i++) {
        assert_int_equal(search_ask(&search), i < 8 ? AUTO_START : AUTO_TPE);
        search_tell(&search, search.x[0]);
        search.history.state[i] = TRIAL_PRUNED;
    }
    search_fini(&search);
}

/* `tpe` keeps away from what failed, before anything is known to work. */
static void failures_end_the_start(void **)
{
    struct search search;
    search_init(&search);
    (void)search_ask(&search);
    search_tell(&search, (double)NAN);
    assert_int_equal(search_ask(&search), AUTO_TPE);
    search_tell(&search, 1.0);
    assert_int_equal(search_ask(&search), AUTO_START);
    search_fini(&search);
}

static size_t count_repeats(const struct history *history)
{
    size_t repeats = 0;
    for (size_t i = 0; i < history->len; i++) {
        for (size_t j = 0; j < i; j++) {
            repeats += fabs(history->x[0][i] - history->x[0][j]) < 1e-7
                       && fabs(history->x[1][i] - history->x[1][j]) < 1e-7;
        }
    }
    return repeats;
}

/* The slope leads into a corner, and a small well elsewhere is deeper. */
static void a_corner_is_tried_once_and_left(void **)
{
    struct search search;
    double best = HUGE_VAL;
    search_init(&search);
    for (size_t i = 0; i < 50; i++) {
        (void)search_ask(&search);
        bool in_well = fabs(search.x[0] - 0.7) < 0.12 && fabs(search.x[1] - 0.6) < 0.12;
        double loss = in_well ? -1 : search.x[0] + search.x[1];
        best = fmin(best, loss);
        search_tell(&search, loss);
    }
    assert_int_equal(count_repeats(&search.history), 0);
    assert_true(best < -0.5);
    search_fini(&search);
}

static void equal_results_repeat_no_point(void **)
{
    struct search search;
    search_init(&search);
    for (size_t i = 0; i < 30; i++) {
        (void)search_ask(&search);
        search_tell(&search, 0.9);
    }
    assert_int_equal(count_repeats(&search.history), 0);
    search_fini(&search);
}

/* Trainings of different lengths must not hand the search to TPE. */
static void noisy_results_go_to_the_ensemble(void **)
{
    struct search search;
    struct rng rng = rng_stream(1, 0, STR_LIT("noise"), RNG_TEST);
    size_t by_ensemble = 0;
    double distance = 0;
    search_init(&search);
    for (size_t i = 0; i < 40; i++) {
        by_ensemble += search_ask(&search) == AUTO_ENSEMBLE && i >= 20;
        distance += i >= 20 ? fabs(search.x[0] - 0.3) / 20 : 0;
        search_tell(&search, smooth(search.x[0]) + 0.03 * rng_normal(&rng));
        search.history.step[i] = i % 2 == 0 ? 10 : 100;
    }
    assert_in_range(by_ensemble, 15, 20);
    assert_true(distance < 0.2); /* random points have 0.29 */
    search_fini(&search);
}

static void first_trials_lie_near_a_guess(void **)
{
    struct search search;
    double mean = 0;
    search_init(&search);
    search.spec->space->params[0].has_guess = true;
    search.spec->space->params[0].guess = 1;
    for (size_t i = 0; i < 32; i++) {
        assert_int_equal(search_ask(&search), i % 4 == 3 ? AUTO_START : AUTO_GUESS);
        mean += i % 4 == 3 ? 0 : search.x[0] / 24;
    }
    assert_true(fabs(mean - 0.77) < 0.1); /* 65 % near it, at 0.92; the others at 0.5 */
    search_fini(&search);
}

static void imported_points_are_not_repeated(void **)
{
    struct search old;
    struct search search;
    search_init(&old);
    search_init(&search);
    (void)search_ask(&old);
    history_add(&search.history,
                (struct history_row){ .trial = HISTORY_PRIOR, .state = TRIAL_FINISHED },
                old.x);
    (void)search_ask(&search);
    assert_true(fabs(search.x[0] - old.x[0]) + fabs(search.x[1] - old.x[1]) > 0.1);
    search_fini(&old);
    search_fini(&search);
}

static int64_t last_step(const struct history *history, size_t rows)
{
    int64_t last = 0;
    for (size_t i = 0; i < rows; i++) {
        last = MAX_OF(history->step[i], last);
    }
    return last;
}

static void check_known(const struct history *history, size_t rows)
{
    struct trial_counts known = trial_counts_of(history, rows);
    int64_t half = last_step(history, rows) / 2;
    for (size_t i = 0; i < rows; i++) {
        if (history_is_newest(history, i, rows)) {
            bool finished = history->state[i] == TRIAL_FINISHED;
            bool stopped = history->state[i] == TRIAL_PRUNED;
            known.ended -= finished || stopped;
            known.stopped -= stopped;
            known.early -= finished && history->step[i] != 0 && history->step[i] < half;
            known.failed -= history->state[i] == TRIAL_FAILED;
        }
    }
    assert_int_equal(known.ended, 0);
    assert_int_equal(known.stopped, 0);
    assert_int_equal(known.early, 0);
    assert_int_equal(known.failed, 0);
}

/* Also when trials end again, later steps make others early, and fewer rows count. */
static void counts_follow_the_rows(void **)
{
    enum {
        ROWS = 300
    };
    static const uint8_t ends[] = { TRIAL_FINISHED, TRIAL_PRUNED, TRIAL_FAILED,
                                    TRIAL_QUEUED };
    const double x = 0.5;
    struct rng rng = rng_stream(5, 0, STR_LIT("known"), RNG_TEST);
    struct history history;
    history_init(&history, 1);
    for (size_t i = 0; i < ROWS; i++) {
        struct history_row row = { .trial = (uint32_t)(rng_u64(&rng) % (i / 2 + 1)),
                                   .state = ends[rng_u64(&rng) % ARRAY_LEN(ends)],
                                   .step = (int64_t)(rng_u64(&rng) % (i + 10)) };
        history_add(&history, row, &x);
        history_freeze(&history);
        check_known(&history, i + 1);
        check_known(&history, i % 7 == 0 ? i / 2 : i + 1);
        history_thaw(&history);
    }
    history_fini(&history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(origins_are_kept),
        TEST(the_first_cover_the_space),
        TEST(then_models_take_turns),
        TEST(stopped_trials_change_no_turn),
        TEST(tpe_is_alone_without_results),
        TEST(failures_end_the_start),
        TEST(a_corner_is_tried_once_and_left),
        TEST(equal_results_repeat_no_point),
        TEST(noisy_results_go_to_the_ensemble),
        TEST(first_trials_lie_near_a_guess),
        TEST(imported_points_are_not_repeated),
        TEST(counts_follow_the_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
