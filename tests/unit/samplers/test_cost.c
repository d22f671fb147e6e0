/* SPDX-License-Identifier: Apache-2.0 */
/* test_cost.c – the schedule of a fidelity, and durations whose law is known. */
#include "samplers/gp/cost/cost.h"

#include <math.h>

#include "base/rng.h"
#include "core/spec/fidelity.h"
#include "samplers/fresh.h"
#include "samplers/samplers.h"
#include "tests/lib/test.h"
#include "tests/unit/core/spec_rig.h"

enum {
    TREES,
    SHARE,
    KIND,
    DIMS
};

#define SPACE                                                                          \
    "  trees: {int: [10, 1000]}\n  share: {float: [0.01, 1]}\n  kind: [a, b]\n"

struct search {
    struct sweep_spec *spec;
    struct history history;
    struct suggest_request request;
};

static void search_init(struct search *search, const char *space)
{
    search->spec = spec_rig_space(space, "");
    history_init(&search->history, search->spec->space->len);
    search->request =
        (struct suggest_request){ search->spec->space, .seed = 1,
                                  .history = &search->history, .progress.slots = 1 };
}

static void search_fini(struct search *search)
{
    history_fini(&search->history);
    sweep_spec_destroy(search->spec);
}

static void tell(struct search *search, const double *x, double seconds)
{
    struct suggest_request *request = &search->request;
    history_add(&search->history,
                (struct history_row){ request->trial, TRIAL_FINISHED, .loss = x[1],
                                      .seconds = seconds },
                x);
    request->history_len = request->progress.begun = ++request->trial;
    request->progress.clock_ms += (int64_t)(1000 * seconds);
}

/* The power to which `trees` enters the duration; kind b takes three times as long. */
static void tell_random(struct search *search, double power)
{
    struct rng rng = rng_stream(0, 0, STR_LIT("cost"), RNG_TEST);
    for (size_t i = 0; i < 30; i++) {
        double x[DIMS];
        for (size_t p = 0; p < DIMS; p++) {
            x[p] = fresh_value(search->spec->space, p, rng_uniform(&rng));
        }
        tell(search, x, pow(x[TREES] * (1 + 2 * x[KIND]) / 100, power));
    }
}

static double rate(const struct search *search, double trees, double kind)
{
    struct duration_model *model = duration_model_create(&search->request);
    assert_non_null(model);
    double found = duration_model_rate(model, (double[DIMS]){ trees, 0.5, kind });
    duration_model_destroy(model);
    return found;
}

static void improvement_is_per_second_at_first(void **)
{
    CLEANUP(search_fini) struct search search;
    search_init(&search, SPACE);
    tell_random(&search, 1);
    search.request.budget_ms = 300000;
    search.request.progress.clock_ms = 0;
    assert_true(fabs(rate(&search, 200, 0) - rate(&search, 800, 0) - log(4)) < 0.15);
    assert_true(fabs(rate(&search, 300, 0) - rate(&search, 300, 1) - log(3)) < 0.15);
}

static void at_the_end_only_the_deadline_counts(void **)
{
    CLEANUP(search_fini) struct search search;
    search_init(&search, SPACE);
    tell_random(&search, 1);
    search.request.budget_ms = search.request.progress.clock_ms + 6000;
    assert_true(fabs(rate(&search, 100, 0) - rate(&search, 300, 0)) < 0.1);
    assert_true(rate(&search, 300, 0) - rate(&search, 1000, 0) > 5);
}

static void a_long_running_trial_warns_of_its_region(void **)
{
    CLEANUP(search_fini) struct search search;
    search_init(&search, SPACE);
    tell(&search, (double[DIMS]){ 100, 0.2, 0 }, 1);
    tell(&search, (double[DIMS]){ 300, 0.7, 0 }, 3);
    search.request.budget_ms = 300000;
    double before = rate(&search, 100, 1);
    search.request.open = (double[DIMS]){ 100, 0.5, 1 };
    search.request.open_len = 1;
    search.request.progress.running_ms[0] = 100;
    assert_true(rate(&search, 100, 1) == before);
    search.request.progress.running_ms[0] = 100000;
    assert_true(rate(&search, 100, 1) < before - 1);
}

static void durations_matter_only_if_they_differ_and_time_is_short(void **)
{
    for (int differ = 0; differ <= 1; differ++) {
        CLEANUP(search_fini) struct search search;
        search_init(&search, SPACE);
        tell_random(&search, differ ? 1 : 0.1);
        search.request.budget_ms = 10 * search.request.progress.clock_ms;
        search.request.budget_trials = differ ? 100 : 0;
        assert_null(duration_model_create(&search.request));
    }
}

static void fidelity_init(struct search *search, const char *space)
{
    search_init(search, space);
    search->spec->space->params[0].is_fidelity = true;
}

static void levels_follow_the_trials(void **)
{
    CLEANUP(search_fini) struct search search;
    fidelity_init(&search, "  epochs: {int: [2, 50]}\n  x: {float: [0, 1]}\n");
    search.request.budget_trials = 20;
    for (size_t i = 0; i < 20; i++) {
        double x[2];
        assert_int_equal(
            sampler_auto.suggest(&search.request, x, &search.request.cursor, NULL),
            ERR_OK);
        assert_int_equal(x[0], i < 9 ? 6 : i < 15 ? 17 : 50);
        tell(&search, x, 1);
    }
    for (uint32_t trials = 1; trials < 9; trials++) {
        assert_int_equal(fidelity_level_by_trials(trials - 1, trials), 2);
    }
}

static void levels_follow_the_time_and_leave_enough_of_it(void **)
{
    CLEANUP(search_fini) struct search search;
    fidelity_init(&search, "  share: {float: [0.01, 1]}\n  x: {float: [0, 1]}\n");
    assert_true(fidelity_value(search.spec->space, 0, 0) == 0.11);
    search.request.budget_ms = 100000;
    for (int64_t percent = 0; percent < 100; percent++) {
        search.request.progress.clock_ms = 1000 * percent;
        assert_int_equal(level_choose(&search.request, 0),
                         (percent >= 20) + (percent >= 45));
    }
    search.request.progress.clock_ms = 0;
    tell(&search, (double[]){ 0.11, 0.5 }, 5);
    assert_int_equal(level_choose(&search.request, 0), 2);
}

static void a_level_without_new_points_is_skipped(void **)
{
    CLEANUP(search_fini) struct search search;
    CLEANUP(tried_fini) struct tried tried;
    fidelity_init(&search, "  epochs: {int: [1, 9]}\n  x: {int: [1, 4]}\n");
    tried_init(&tried, 2);
    search.request.tried = &tried;
    search.request.budget_trials = 100;
    double x[2];
    for (uint32_t i = 0; i < 12; i++) {
        assert_int_equal(
            sampler_auto.suggest(&search.request, x, &search.request.cursor, NULL),
            ERR_OK);
        assert_int_equal(x[0], i < 4 ? 1 : i < 8 ? 3 : 9);
        tried_add(&tried, x, i);
        tell(&search, x, 1);
    }
    assert_int_equal(
        sampler_auto.suggest(&search.request, x, &search.request.cursor, NULL),
        ERR_NOTFOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(improvement_is_per_second_at_first),
        TEST(at_the_end_only_the_deadline_counts),
        TEST(a_long_running_trial_warns_of_its_region),
        TEST(durations_matter_only_if_they_differ_and_time_is_short),
        TEST(levels_follow_the_trials),
        TEST(levels_follow_the_time_and_leave_enough_of_it),
        TEST(a_level_without_new_points_is_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
