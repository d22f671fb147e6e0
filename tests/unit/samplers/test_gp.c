/* SPDX-License-Identifier: Apache-2.0 */
/* test_gp.c – what the Gaussian process finds in small studies: minima, choices with
 * parameters of their own, what constraints and failures leave, and both ends of a
 * front. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "samplers/sampler.h"

#include <math.h>

static struct study *create(const char *text)
{
    struct study *study = NULL;
    struct err err = {};
    assert_ok(study_create(text, STUDY_MINIMIZE, &study, &err), &err);
    return study;
}

static uint32_t ask(struct study *study)
{
    struct err err = {};
    uint32_t trial = 0;
    assert_ok(study_ask(study, &trial, &err), &err);
    return trial;
}

static void tell(struct study *study, uint32_t trial, double value)
{
    struct err err = {};
    assert_ok(study_tell(study, trial, value, &err), &err);
}

static double square(double x)
{
    return x * x;
}

static double best_of(struct study *study)
{
    uint32_t trial = 0;
    double value = 0;
    assert_true(study_best(study, &trial, &value));
    return value;
}

static void a_bowl_has_its_bottom_soon(void **)
{
    struct study *study = create("space:\n"
                                 "  x: {float: [-5, 5]}\n"
                                 "  y: {float: [1e-4, 1], scale: log}\n"
                                 "search: {sampler: gp, seed: 3}\n");
    for (size_t i = 0; i < 30; i++) {
        uint32_t trial = ask(study);
        double x = study_number(study, trial, "x");
        double y = log10(study_number(study, trial, "y"));
        tell(study, trial, square(x - 1.5) + square(y + 2.5));
    }
    assert_true(best_of(study) < 1e-3);
    study_destroy(study);
}

/* `deep` is the better one, but only with the right depth. */
static void conditions_are_part_of_the_model(void **)
{
    struct study *study = create("space:\n"
                                 "  kind: [flat, deep, wide]\n"
                                 "  depth: {int: [1, 40], when: kind == deep}\n"
                                 "  rate: {float: [0, 1]}\n"
                                 "search: {sampler: gp, seed: 3}\n");
    for (size_t i = 0; i < 45; i++) {
        uint32_t trial = ask(study);
        double value = square(study_number(study, trial, "rate") - 0.7) + 0.2;
        if (study_is_active(study, trial, "depth")) {
            value += square(study_number(study, trial, "depth") - 31) / 400 - 0.2;
        }
        tell(study, trial, value);
    }
    assert_true(best_of(study) < 1e-3);
    study_destroy(study);
}

/* What is clearly worse than the best is stopped, with a value that says nothing. */
static bool tell_or_stop(struct study *study, uint32_t trial, double value)
{
    struct err err = {};
    if (trial < 5 || value < best_of(study) + 1) {
        tell(study, trial, value);
        return false;
    }
    assert_ok(study_tell_pruned(study, trial, 100, 1, &err), &err);
    return true;
}

static void stopped_trials_do_not_blur_the_bottom(void **)
{
    size_t stopped = 0;
    struct study *study = create("space: {x: {float: [-5, 5]}, y: {float: [-5, 5]}}\n"
                                 "search: {sampler: gp, seed: 3}\n");
    for (size_t i = 0; i < 50; i++) {
        uint32_t trial = ask(study);
        double x = study_number(study, trial, "x");
        double y = study_number(study, trial, "y");
        stopped += tell_or_stop(study, trial, square(x - 1.5) + square(y + 2.5));
    }
    assert_in_range(stopped, 5, 35);
    assert_true(best_of(study) < 1e-4);
    study_destroy(study);
}

/* Trainings by gradient descent on a parabola: the best rate is 0.5. By these the model
 * takes 0.3 for better than 0.37, and is sure of it. */
static void import_trainings(struct study *study)
{
    static const double known[][2] = { { 0.0004, 12.91 }, { 0.095, 2.392 },
                                       { 0.0062, 11.76 }, { 0.373, 0.000227 },
                                       { 0.0002, 12.95 }, { 0.014, 10.34 },
                                       { 0.0012, 12.75 }, { 0.108, 1.846 } };
    struct err err = {};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(known) && code == ERR_OK; i++) {
        code = study_import(study, &known[i][0], known[i][1], &err);
    }
    assert_ok(code, &err);
}

/* What is far from the best rate falls back early. */
static bool train_or_stop(struct study *study, uint32_t trial)
{
    struct err err = {};
    double rate = study_number(study, trial, "rate");
    if (rate > 0.36 && rate < 0.7) {
        tell(study, trial, 13 * pow(1 - 2 * rate, 8));
        return true;
    }
    assert_ok(study_tell_pruned(study, trial, 2, 1, &err), &err);
    return false;
}

static void a_search_does_not_insist_on_what_is_stopped(void **)
{
    struct study *study = create("space: {rate: {float: [1e-4, 1], scale: log}}\n"
                                 "search: {sampler: gp, startup_trials: 2, seed: 3}\n");
    import_trainings(study);
    size_t finished = 0;
    for (size_t i = 0; i < 20; i++) {
        finished += train_or_stop(study, ask(study));
    }
    assert_true(finished > 5);
    study_destroy(study);
}

/* The more the better, but above 0.6 trials fail. */
static bool tell_or_fail(struct study *study, uint32_t trial)
{
    struct err err = {};
    double x = study_number(study, trial, "x");
    if (x <= 0.6) {
        tell(study, trial, -x);
        return false;
    }
    assert_ok(study_tell_failed(study, trial, &err), &err);
    return true;
}

static void failures_keep_away(void **)
{
    struct study *study = create("space: {x: {float: [0, 1]}, y: {float: [0, 1]}}\n"
                                 "search: {sampler: gp, seed: 3}\n");
    size_t failed = 0;
    for (size_t i = 0; i < 60; i++) {
        failed += tell_or_fail(study, ask(study));
    }
    assert_true(failed <= 15);
    assert_true(best_of(study) < -0.59);
    study_destroy(study);
}

static void tell_two(struct study *study, uint32_t trial, double first, double second)
{
    struct err err = {};
    const double values[] = { first, second };
    assert_ok(study_tell_all(study, trial, values, 2, &err), &err);
}

/* The best that x + y >= 1 leaves. */
static double constrained_best(unsigned seed)
{
    AUTO_FREE char *text =
        mem_printf("space: {x: {float: [0, 1]}, y: {float: [0, 1]}}\n"
                   "constraints: [size >= 1]\n"
                   "search: {sampler: gp, seed: %u}\n",
                   seed);
    struct study *study = create(text);
    double best = HUGE_VAL;
    for (size_t i = 0; i < 25; i++) {
        uint32_t trial = ask(study);
        double x = study_number(study, trial, "x");
        double y = study_number(study, trial, "y");
        double value = square(x) + square(y);
        tell_two(study, trial, value, x + y);
        best = x + y >= 1 && value < best ? value : best;
    }
    study_destroy(study);
    return best;
}

/* About seven seeds in ten come that close, and random search almost never does. */
static void constraints_are_learned(void **)
{
    size_t close = 0;
    for (unsigned seed = 1; seed <= 9; seed++) {
        close += constrained_best(seed) < 0.501;
    }
    assert_true(close >= 5);
}

/* Between x = 0 and x = 1 more of one is less of the other. */
static void several_objectives_have_a_front(void **)
{
    struct study *study = create("space: {x: {float: [-2, 3]}, y: {float: [-1, 1]}}\n"
                                 "objectives: [{metric: a}, {metric: b}]\n"
                                 "search: {sampler: gp, seed: 3}\n");
    size_t near[4] = {}; /* good trials, by a quarter of the front */
    for (size_t i = 0; i < 60; i++) {
        uint32_t trial = ask(study);
        double x = study_number(study, trial, "x");
        double y = study_number(study, trial, "y");
        tell_two(study, trial, square(x) + square(y), square(x - 1) + square(y));
        if (x >= 0 && x < 1 && fabs(y) < 0.05) {
            near[(size_t)(4 * x)]++;
        }
    }
    for (size_t quarter = 0; quarter < 4; quarter++) {
        assert_true(near[quarter] >= 2);
    }
    study_destroy(study);
}

/* Of a long history the front is remembered, not only the latest trials: here the early
 * ones are on it, and the later ones say nothing of where it is. */
static void import_old_front(struct study *study)
{
    struct err err = {};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < 600 && code == ERR_OK; i++) {
        double x = (double)(i % 40) / 40;
        const double point[] = { x, i < 40 ? 0.25 : 0.9 + (double)i / 6000 };
        double far = square(point[1] - 0.25);
        const double values[] = { x + far, 1 - x + far };
        code = study_import_all(study, point, values, 2, &err);
    }
    assert_ok(code, &err);
}

static void an_old_front_is_not_forgotten(void **)
{
    struct study *study = create("space: {x: {float: [0, 1]}, y: {float: [0, 1]}}\n"
                                 "objectives: [{metric: a}, {metric: b}]\n"
                                 "search: {sampler: gp, seed: 3}\n");
    import_old_front(study);
    size_t near = 0;
    for (size_t i = 0; i < 8; i++) {
        uint32_t trial = ask(study);
        double x = study_number(study, trial, "x");
        double y = study_number(study, trial, "y");
        near += fabs(y - 0.25) < 0.1;
        tell_two(study, trial, x + square(y - 0.25), 1 - x + square(y - 0.25));
    }
    assert_true(near >= 6);
    study_destroy(study);
}

/* Open trials do not crowd at one place. */
static void open_trials_keep_apart(void **)
{
    struct study *study = create("space: {x: {float: [0, 1]}, y: {float: [0, 1]}}\n"
                                 "search: {sampler: gp, seed: 3}\n");
    for (size_t i = 0; i < 20; i++) {
        uint32_t trial = ask(study);
        double x = study_number(study, trial, "x");
        tell(study, trial, sin(9 * x) + square(study_number(study, trial, "y") - 0.4));
    }
    double x[8];
    double y[8];
    for (size_t i = 0; i < 8; i++) {
        uint32_t trial = ask(study);
        x[i] = study_number(study, trial, "x");
        y[i] = study_number(study, trial, "y");
        for (size_t k = 0; k < i; k++) {
            assert_true(hypot(x[i] - x[k], y[i] - y[k]) > 1e-5);
        }
    }
    study_destroy(study);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_bowl_has_its_bottom_soon),
        TEST(conditions_are_part_of_the_model),
        TEST(stopped_trials_do_not_blur_the_bottom),
        TEST(a_search_does_not_insist_on_what_is_stopped),
        TEST(failures_keep_away),
        TEST(constraints_are_learned),
        TEST(several_objectives_have_a_front),
        TEST(an_old_front_is_not_forgotten),
        TEST(open_trials_keep_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
