/* SPDX-License-Identifier: Apache-2.0 */
/* test_simulate.c – replays of recorded curves: what is counted, in which order reports
 * come, and what a rule is shown. */
#include "tests/lib/test.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "base/rng.h"
#include "pruners/registry.h"
#include "pruners/simulate.h"

enum {
    CURVES = 40,
    LEN = 10,
    CROSSING = 200
};

/* Curve i falls to i; the first is best. */
static void make_curves(struct sim_curve *curves, int64_t first_step)
{
    for (size_t i = 0; i < CURVES; i++) {
        for (int64_t k = 0; k < LEN; k++) {
            double loss = (double)i + 1 / (double)(k + 1);
            assert_true(curve_add(&curves[i].curve, first_step + k, loss));
        }
        curves[i].objective = (double)i + 1 / (double)LEN;
    }
}

static void free_curves(struct sim_curve *curves)
{
    for (size_t i = 0; i < CURVES; i++) {
        sim_curve_fini(&curves[i]);
    }
}

static struct sim_outcome run_mode(const struct sim_curve *curves,
                                   size_t curves_len,
                                   const char *rule,
                                   bool promote,
                                   uint32_t parallel,
                                   uint64_t seed)
{
    struct stop_rule one = { .ops = pruner_find(&pruner_registry_all, rule) };
    struct stop_rules rules = { .rules = &one, .len = 1 };
    struct sim_request request = { .rules = &rules,
                                   .curves = curves,
                                   .curves_len = curves_len,
                                   .trials = 1000,
                                   .parallel = parallel,
                                   .seed = seed };
    struct sim_outcome outcome;
    one.options = mem_alloc_array(one.ops->options_len, sizeof *one.options);
    option_presets(one.ops->options, one.ops->options_len, one.options);
    for (size_t i = 0; i < one.ops->options_len; i++) {
        if (strcmp(one.ops->options[i].name, "mode") == 0) {
            one.options[i] = promote ? 1 : 0;
        }
    }
    simulate_run(&request, &outcome);
    mem_free(one.options);
    return outcome;
}

static struct sim_outcome run(const struct sim_curve *curves,
                              size_t curves_len,
                              const char *rule,
                              uint32_t parallel,
                              uint64_t seed)
{
    return run_mode(curves, curves_len, rule, false, parallel, seed);
}

static void nothing_is_saved_without_a_rule(void **)
{
    for (int64_t first = 0; first <= 1; first++) {
        struct sim_curve curves[CURVES] = { { .seconds = NULL } };
        make_curves(curves, first);
        struct sim_outcome outcome = run(curves, CURVES, "none", 4, 1);
        assert_int_equal(outcome.trials, CURVES);
        assert_int_equal(outcome.stopped, 0);
        assert_near(outcome.steps, CURVES * LEN, 0);
        assert_near(outcome.steps_full, CURVES * LEN, 0);
        assert_near(outcome.seconds, CURVES * LEN / 4.0, 0);
        assert_near(outcome.best, 0.1, 1e-12);
        assert_near(sim_outcome_gap(&outcome), 0, 0);
        free_curves(curves);
    }
}

static void a_rule_saves_and_finds_the_best(void **)
{
    struct sim_curve curves[CURVES] = { { .seconds = NULL } };
    make_curves(curves, 1);
    for (uint64_t seed = 0; seed < 10; seed++) {
        struct sim_outcome outcome = run(curves, CURVES, "asha", 4, seed);
        struct sim_outcome again = run(curves, CURVES, "asha", 4, seed);
        assert_memory_equal(&outcome, &again, sizeof outcome);
        assert_true(outcome.steps < outcome.steps_full / 2);
        assert_true(outcome.seconds < outcome.seconds_full);
        assert_true(outcome.stopped > CURVES / 2);
        assert_near(sim_outcome_gap(&outcome), 0, 0);
    }
    free_curves(curves);
}

/* Who goes on later costs the steps that it was spared, and nothing twice. */
static void stopped_trials_go_on(void **)
{
    struct sim_curve curves[CURVES] = { { .seconds = NULL } };
    make_curves(curves, 1);
    for (uint64_t seed = 0; seed < 10; seed++) {
        struct sim_outcome outcome = run_mode(curves, CURVES, "asha", true, 4, seed);
        struct sim_outcome again = run_mode(curves, CURVES, "asha", true, 4, seed);
        assert_memory_equal(&outcome, &again, sizeof outcome);
        assert_near(sim_outcome_gap(&outcome), 0, 0);
        assert_true(outcome.steps >= CURVES);
        assert_true(outcome.steps < outcome.steps_full / 2);
        assert_true(outcome.stopped > CURVES / 2 && outcome.stopped < CURVES);
    }
    free_curves(curves);
}

/* Always wants the same point, and looks whether it is told what was tried. */
static enum err_code suggest_low(const struct suggest_request *request,
                                 double *x_out,
                                 uint64_t *cursor_out,
                                 struct err *)
{
    assert_int_equal(*cursor_out, request->trial);
    assert_int_equal(request->open_len + request->history_len, request->trial);
    *x_out = 0;
    (*cursor_out)++;
    return ERR_OK;
}

/* The nearest trainings that were not begun, so the best come first here. */
static void a_sampler_chooses_the_nearest(void **)
{
    struct param param = { .kind = PARAM_FLOAT, .high = CURVES };
    struct space space = { .params = &param, .len = 1 };
    struct sampler_ops ops = { .name = "low", .suggest = suggest_low };
    struct sim_sampler sampler = { .ops = &ops, .space = &space };
    struct stop_rules nothing = { .len = 0 };
    struct sim_curve curves[CURVES] = { { .seconds = NULL } };
    struct sim_outcome outcome;
    make_curves(curves, 1);
    for (size_t i = 0; i < CURVES; i++) {
        curves[i].x = mem_alloc(sizeof(double));
        *curves[i].x = (double)((i + 7) % CURVES);
    }
    struct sim_request request = { .rules = &nothing,
                                   .curves = curves,
                                   .curves_len = CURVES,
                                   .trials = 7,
                                   .parallel = 2,
                                   .sampler = &sampler };
    simulate_run(&request, &outcome);
    assert_near(outcome.best, CURVES - 7 + 0.1, 1e-12); /* those at 0 to 6 */
    request.trials = 8;
    simulate_run(&request, &outcome);
    assert_near(outcome.best, 0.1, 1e-12); /* and the one at 7 */
    free_curves(curves);
}

static void recorded_seconds_are_the_clock(void **)
{
    struct sim_curve curves[CURVES] = { { .seconds = NULL } };
    make_curves(curves, 1);
    for (size_t i = 0; i < CURVES; i++) {
        curves[i].seconds = mem_alloc_array(LEN, sizeof(double));
        for (size_t k = 0; k < LEN; k++) {
            curves[i].seconds[k] = 0.5 * (double)(k + 1);
        }
    }
    struct sim_outcome outcome = run(curves, CURVES, "none", 1, 1);
    assert_near(outcome.seconds, CURVES * LEN * 0.5, 1e-9);
    assert_near(outcome.steps, CURVES * LEN, 0);
    free_curves(curves);
}

static void failed_trials_are_no_result(void **)
{
    struct sim_curve curves[CURVES] = { { .seconds = NULL } };
    make_curves(curves, 1);
    curves[0].objective = (double)NAN;
    struct sim_outcome outcome = run(curves, CURVES, "none", 3, 1);
    assert_near(outcome.best, 1.1, 1e-12);
    for (size_t i = 0; i < CURVES; i++) {
        curves[i].objective = (double)NAN;
    }
    outcome = run(curves, CURVES, "none", 3, 1);
    assert_true(isnan(outcome.best) != 0);
    assert_near(sim_outcome_gap(&outcome), 0, 0);
    free_curves(curves);
}

static void gaps_are_relative(void **)
{
    struct sim_outcome outcome = { .best = -0.9, .best_full = -1.0 };
    assert_near(sim_outcome_gap(&outcome), 0.1, 1e-12);
    outcome.best = (double)NAN;
    assert_true(isinf(sim_outcome_gap(&outcome)) != 0);
}

/* Trainings of differing length whose curves are lifted by the learning rate until
 * their own schedule ends, so that they cross. */
static void make_crossing(struct sim_curve *curves, size_t len)
{
    struct rng rng = rng_stream(1, 0, STR_LIT("curves"), RNG_TEST);
    for (size_t i = 0; i < len; i++) {
        double rate = rng_normal(&rng);
        double steps = 30 + floor(60 * rng_uniform(&rng));
        double end =
            0.3 + 0.02 * rate * rate + 0.2 / sqrt(steps) + 0.01 * rng_uniform(&rng);
        for (int64_t step = 1; (double)step <= steps; step++) {
            double lifted = 0.2 * exp(0.4 * rate) * (1 - (double)step / steps);
            double start = 0.7 * exp(-(double)step * exp(0.4 * rate) / 4);
            assert_true(curve_add(&curves[i].curve, step, end + start + lifted));
        }
        curves[i].objective = end;
    }
}

/* Sums over ten orders of the same trials. */
static struct sim_outcome
sum_of(const struct sim_curve *curves, const char *rule, double *gaps_out)
{
    struct sim_outcome sum = { .trials = 0 };
    *gaps_out = 0;
    for (uint64_t seed = 0; seed < 10; seed++) {
        struct sim_outcome outcome = run(curves, CROSSING, rule, 8, seed);
        sum.steps += outcome.steps;
        sum.steps_full += outcome.steps_full;
        *gaps_out += sim_outcome_gap(&outcome);
    }
    return sum;
}

static void auto_bears_crossing_curves(void **)
{
    AUTO_FREE struct sim_curve *curves = mem_alloc_array(CROSSING, sizeof *curves);
    double gaps = 0;
    double plain_gaps = 0;
    make_crossing(curves, CROSSING);
    struct sim_outcome sum = sum_of(curves, "auto", &gaps);
    struct sim_outcome plain = sum_of(curves, "asha", &plain_gaps);
    for (size_t i = 0; i < CROSSING; i++) {
        sim_curve_fini(&curves[i]);
    }
    assert_true(sum.steps < 0.25 * sum.steps_full); /* a fifth where none cross */
    assert_true(gaps / 10 < 0.005);
    assert_true(plain.steps < sum.steps);
    assert_true(plain_gaps > 2 * gaps);
}

/* Curves that approach results from 0.7 to 0.9. `gain`: what the slowest start adds. */
static struct sim_outcome sum_of_rising(double gain, double *gaps_out)
{
    AUTO_FREE struct sim_curve *curves = mem_alloc_array(CROSSING, sizeof *curves);
    struct rng rng = rng_stream(1, 0, STR_LIT("curves"), RNG_TEST);
    for (size_t i = 0; i < CROSSING; i++) {
        double slow = rng_uniform(&rng);
        double top = 0.8 + gain * slow - 0.05 * fabs(rng_normal(&rng));
        for (int64_t step = 1; step <= 50; step++) {
            curves[i].objective = -top * (1 - exp(-(double)step / 2 / exp(1.8 * slow)));
            assert_true(curve_add(&curves[i].curve, step, curves[i].objective));
        }
    }
    struct sim_outcome sum = sum_of(curves, "auto", gaps_out);
    for (size_t i = 0; i < CROSSING; i++) {
        sim_curve_fini(&curves[i]);
    }
    return sum;
}

static void auto_loosens_only_where_slow_starters_win(void **)
{
    double gaps = 0;
    (void)sum_of_rising(0.08, &gaps);
    assert_true(gaps / 10 < 0.005);
    struct sim_outcome sum = sum_of_rising(-0.08, &gaps);
    assert_true(gaps / 10 < 0.005);
    assert_true(sum.steps < 0.2 * sum.steps_full);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(nothing_is_saved_without_a_rule),
        TEST(a_rule_saves_and_finds_the_best),
        TEST(stopped_trials_go_on),
        TEST(a_sampler_chooses_the_nearest),
        TEST(recorded_seconds_are_the_clock),
        TEST(failed_trials_are_no_result),
        TEST(gaps_are_relative),
        TEST(auto_bears_crossing_curves),
        TEST(auto_loosens_only_where_slow_starters_win),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
