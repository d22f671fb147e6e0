/* SPDX-License-Identifier: Apache-2.0 */
/* test_importance.c – shares beside the true ones (tests/golden), and sweeps that have
 * little to tell. */
#include "tests/lib/test.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "analysis/analysis.h"
#include "analysis/importance.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/vec.h"
#include "core/states.h"
#include "tests/unit/analysis/golden.h"

static const struct weight *weight_of(const struct importance *importance,
                                      const struct space *space,
                                      const char *name)
{
    for (size_t i = 0; i < importance->len; i++) {
        if (strcmp(space->params[importance->weights[i].param].name, name) == 0) {
            return &importance->weights[i];
        }
    }
    fail_msg("no parameter '%s'", name);
    return NULL;
}

typedef VEC(double) numbers;

/* How far the shares are from the true ones. */
static void add_errors(const struct importance *importance,
                       const struct space *space,
                       json_t *truth,
                       numbers *errors)
{
    const char *name = NULL;
    json_t *share = NULL;
    json_object_foreach(truth, name, share)
    {
        if (strstr(name, " with ") == NULL) {
            double found = weight_of(importance, space, name)->share.mean;
            vec_push(errors, fabs(found - json_number_value(share)));
        }
    }
    for (size_t i = 0; i < importance->pairs_len; i++) {
        const struct weight_of_pair *pair = &importance->pairs[i];
        double want = golden_pair(truth, space->params[pair->params[0]].name,
                                  space->params[pair->params[1]].name);
        if (!isnan(want)) {
            assert_near(pair->share, want, 0.1);
        }
    }
}

static int compare_numbers(const void *a, const void *b)
{
    double p = *(const double *)a;
    double q = *(const double *)b;
    return p < q ? -1 : p > q;
}

static void test_truth(void **state)
{
    (void)state;
    AUTO_JSON json_t *golden = golden_load();
    numbers errors = {};
    size_t i = 0;
    json_t *from = NULL;
    json_array_foreach(json_object_get(golden, "sets"), i, from)
    {
        struct golden_set set = golden_set(from);
        struct importance importance;
        importance_find(&importance, &set.trials, false);
        /* The reference omits infinite results. */
        assert_int_equal(importance.counted.len - importance.counted.diverged,
                         json_integer_value(json_object_get(from, "counted")));
        bool nothing = strcmp(json_text(from, "name"), "nothing") == 0;
        for (size_t k = 0; k < importance.len && nothing; k++) {
            assert_int_equal(importance.weights[k].verdict, VERDICT_UNSEEN);
        }
        json_t *truth = json_object_get(from, "truth");
        if (truth != NULL) {
            add_errors(&importance, set.spec->space, truth, &errors);
        }
        /* What only some trials have is judged among them. */
        size_t k = 0;
        json_t *subset = NULL;
        json_array_foreach(json_object_get(from, "subsets"), k, subset)
        {
            const json_t *shares = json_object_get(subset, "truth");
            const char *name = json_object_get(shares, "lr") != NULL ? "lr" : "depth";
            const struct weight *weight = weight_of(&importance, set.spec->space, name);
            double share = json_number_value(json_object_get(shares, name));
            assert_true(weight->some && weight->trials < importance.counted.len);
            assert_near(weight->share.mean, share, 0.05);
            vec_push(&errors, fabs(weight->share.mean - share));
        }
        importance_fini(&importance);
        golden_set_fini(&set);
    }
    assert_true(errors.len > 25);
    if (errors.ptr == NULL) {
        return;
    }
    qsort(errors.ptr, errors.len, sizeof *errors.ptr, compare_numbers);
    print_message("median distance from the truth: %.4f\n", errors.ptr[errors.len / 2]);
    assert_true(errors.ptr[errors.len / 2] <= 0.02);
    assert_true(errors.ptr[errors.len - 1] <= 0.1);
    vec_fini(&errors);
}

/* ---- sweeps that have little to tell ---- */

#define SPACE                                                                          \
    "  a: {float: [0, 1]}\n"                                                           \
    "  b: {choice: [x, y, z]}\n"                                                       \
    "  c: {int: [1, 9]}\n"

/* 0: a; 1: b; 2: c. The value is a plus noise. */
static struct golden_set made(size_t len)
{
    struct golden_set set = golden_made(SPACE, len);
    struct rng rng = rng_stream(1, 2, str_from("made"), RNG_TEST);
    for (size_t i = 0; i < len; i++) {
        set.x[3 * i] = rng_uniform(&rng);
        set.x[3 * i + 1] = (double)rng_below(&rng, 3);
        set.x[3 * i + 2] = 1 + (double)rng_below(&rng, 9);
        set.values[i] = set.x[3 * i] + 0.01 * rng_normal(&rng);
    }
    return set;
}

/* All parameters get this verdict, by both methods. */
static void expect(struct golden_set *set, enum effect_verdict verdict)
{
    for (size_t fast = 0; fast < 2; fast++) {
        struct importance importance;
        importance_find(&importance, &set->trials, fast == 1);
        for (size_t i = 0; i < importance.len; i++) {
            assert_int_equal(importance.weights[i].verdict, verdict);
        }
        importance_fini(&importance);
    }
    golden_set_fini(set);
}

static void test_little(void **state)
{
    (void)state;
    struct golden_set set = made(0);
    expect(&set, VERDICT_FEW);
    set = made(1);
    expect(&set, VERDICT_FEW);
    set = made(40);
    memset(set.states, TRIAL_FAILED, 40);
    expect(&set, VERDICT_FEW);
    set = made(40);
    for (size_t i = 0; i < 40; i++) {
        set.values[i] = 0.1;
    }
    expect(&set, VERDICT_EQUAL);
    set = made(40);
    for (size_t i = 0; i < 120; i++) {
        set.x[i] = 1;
    }
    expect(&set, VERDICT_FIXED);
}

static void test_constant(void **state)
{
    (void)state;
    struct golden_set set = made(60);
    for (size_t i = 0; i < 60; i++) {
        set.x[3 * i + 1] = 2;
    }
    struct importance importance;
    importance_find(&importance, &set.trials, false);
    assert_int_equal(importance.weights[0].param, 0);
    assert_true(importance.weights[0].share.mean > 0.9);
    assert_int_equal(weight_of(&importance, set.spec->space, "b")->verdict,
                     VERDICT_FIXED);
    importance_fini(&importance);
    golden_set_fini(&set);
}

static void test_diverged(void **state)
{
    (void)state;
    struct golden_set set = made(60);
    set.values[7] = 1e300;
    set.values[8] = -1e300;
    set.values[9] = (double)INFINITY;
    set.states[10] = TRIAL_PRUNED;
    struct importance importance;
    importance_find(&importance, &set.trials, false);
    assert_int_equal(importance.counted.diverged, 3);
    assert_int_equal(importance.counted.len, 59);
    assert_int_equal(importance.counted.unfinished, 1);
    assert_true(importance.weights[0].share.mean > 0.9);
    importance_fini(&importance);
    golden_set_fini(&set);
}

/* Some of many trials tell the same: 0.8 and 0.2 of what moves the value. */
static void test_many(void **state)
{
    (void)state;
    struct golden_set set = made(20000);
    struct rng rng = rng_stream(1, 3, str_from("many"), RNG_TEST);
    for (size_t i = 0; i < 20000; i++) {
        const double *x = set.x + 3 * i;
        set.values[i] = 2 * x[0] + sqrt(1.0 / 8) * x[1] + 0.1 * rng_normal(&rng);
    }
    set.values[11111] = -3;
    set.values[12345] = 7;
    for (size_t fast = 0; fast < 2; fast++) {
        struct importance importance;
        importance_find(&importance, &set.trials, fast == 1);
        const struct weight *a = weight_of(&importance, set.spec->space, "a");
        const struct weight *b = weight_of(&importance, set.spec->space, "b");
        assert_int_equal(importance.counted.all, 20000);
        assert_int_equal(importance.counted.len, COUNTED_MAX);
        assert_true(a->share.mean > b->share.mean && b->share.mean > 0);
        if (fast == 0) {
            assert_near(a->share.mean, 0.8, 0.05);
            assert_near(b->share.mean, 0.2, 0.05);
        }
        assert_int_equal(importance.counted.ends[0], 11111);
        assert_int_equal(importance.counted.ends[1], 12345);
        importance_fini(&importance);
    }
    golden_set_fini(&set);
}

/* After an edit: few trials lack a value, or most do, and some lie outside the range.
 */
static void test_edited(void **state)
{
    (void)state;
    struct golden_set set = made(90);
    for (size_t i = 0; i < 90; i++) {
        set.x[3 * i + 1] = i < 20 ? (double)NAN : set.x[3 * i + 1];
        set.x[3 * i + 2] = i < 60 ? (double)NAN : set.x[3 * i + 2];
        set.x[3 * i] = i == 30 ? 3 : i == 31 ? -2 : set.x[3 * i];
        set.values[i] = i == 30 ? 3 : i == 31 ? -2 : set.values[i];
    }
    struct importance importance;
    importance_find(&importance, &set.trials, false);
    const struct weight *a = weight_of(&importance, set.spec->space, "a");
    const struct weight *c = weight_of(&importance, set.spec->space, "c");
    assert_int_equal(a->trials, 70);
    assert_true(a->share.mean > 0.8);
    assert_true(!a->some && c->some);
    assert_int_equal(c->trials, 30);
    importance_fini(&importance);
    golden_set_fini(&set);
}

/* All trials but the first ten lie near the minimum of a, where c decides. */
static void test_concentrated(void **state)
{
    (void)state;
    struct golden_set set = made(40);
    for (size_t i = 0; i < 40; i++) {
        double *x = set.x + 3 * i;
        x[0] = i < 10 ? ((double)i + 0.5) / 10 : 0.45 + 0.1 * x[0];
        set.values[i] = 4 * (x[0] - 0.5) * (x[0] - 0.5) + 0.04 * x[2];
    }
    struct importance importance;
    importance_find(&importance, &set.trials, false);
    const struct weight *a = weight_of(&importance, set.spec->space, "a");
    assert_near(a->share.mean, 0.893, 0.02);
    assert_int_equal(a->headline, 1);
    assert_int_equal(weight_of(&importance, set.spec->space, "c")->headline, 2);
    assert_false(weight_of(&importance, set.spec->space, "b")->important);
    importance_fini(&importance);
    golden_set_fini(&set);
}

/* The same with more trials than the model takes: a forest would be misled by the few
 * bad ones. */
static void test_many_concentrated(void **state)
{
    (void)state;
    struct golden_set set = made(400);
    for (size_t i = 0; i < 400; i++) {
        double *x = set.x + 3 * i;
        x[0] = i < 10 ? ((double)i + 0.5) / 10 : 0.45 + 0.1 * x[0];
        set.values[i] = 4 * (x[0] - 0.5) * (x[0] - 0.5) + 0.04 * x[2];
    }
    struct importance importance;
    importance_find(&importance, &set.trials, false);
    assert_near(weight_of(&importance, set.spec->space, "a")->share.mean, 0.893, 0.02);
    assert_near(weight_of(&importance, set.spec->space, "c")->share.mean, 0.107, 0.02);
    importance_fini(&importance);
    golden_set_fini(&set);
}

#define HALVED 60

/* Successive halving: a trial continues if its report is in the best third so far. `a`
 * adds to the first reports only, and `c` times `lasting` to all. Each trial has its
 * own luck.
 */
static struct importance
find_halved(struct golden_set *set, double lasting, size_t seed)
{
    static const double fades[] = { 0.9, 0.65, 0.2 };
    double reports[HALVED][ARRAY_LEN(fades)];
    struct learning_curve curves[HALVED];
    struct extrapolation found[HALVED];
    struct rng rng = rng_stream(1, seed, str_from("halved"), RNG_TEST);
    for (size_t i = 0; i < HALVED; i++) {
        double *x = set->x + 3 * i;
        x[0] *= i < 15 ? 1 : 0.2; /* the sampler follows the first reports */
        double final = lasting * x[2] + 0.05 * rng_normal(&rng);
        struct learning_curve *curve = &curves[i];
        *curve = (struct learning_curve){ .reports = reports[i] };
        for (size_t k = 0; k < ARRAY_LEN(fades) && !curve->stopped; k++) {
            size_t peers = 0;
            size_t better = 0;
            reports[i][curve->len++] =
                final + fades[k] * x[0] + 0.02 * rng_normal(&rng);
            for (size_t j = 0; j < i; j++) {
                peers += curves[j].len > k ? 1 : 0;
                better += curves[j].len > k && reports[j][k] < reports[i][k] ? 1 : 0;
            }
            curve->stopped = 3 * better > peers;
        }
        curve->final = curve->stopped ? (double)NAN : final;
        set->states[i] = curve->stopped ? TRIAL_PRUNED : TRIAL_FINISHED;
    }
    extrapolate_curves(curves, HALVED, READ_LAST, false, found);
    for (size_t i = 0; i < HALVED; i++) {
        set->values[i] = found[i].value;
    }
    struct trials trials = set->trials;
    struct importance importance;
    trials.stopped = found;
    importance_find(&importance, &trials, false);
    return importance;
}

static void test_early_effect_only(void **state)
{
    (void)state;
    for (size_t seed = 0; seed < 4; seed++) {
        struct golden_set set = made(HALVED);
        struct importance importance = find_halved(&set, 0, seed);
        for (size_t i = 0; i < importance.len; i++) {
            assert_false(importance.weights[i].important);
            assert_near(importance.weights[i].share.low, 0, 0);
        }
        importance_fini(&importance);
        golden_set_fini(&set);
    }
}

/* At the first rung `a` has as much effect as `c`. */
static void test_early_and_lasting_effect(void **state)
{
    (void)state;
    for (size_t seed = 0; seed < 2; seed++) {
        struct golden_set set = made(HALVED);
        struct importance importance = find_halved(&set, 0.1, seed);
        assert_int_equal(importance.weights[0].param, 2);
        assert_false(weight_of(&importance, set.spec->space, "a")->important);
        importance_fini(&importance);
        golden_set_fini(&set);
    }
}

/* Trials with b = y or z are stopped, except for one that ends as badly as it began. */
static void test_one_finished_differs(void **state)
{
    (void)state;
    struct golden_set set = made(40);
    struct extrapolation found[40];
    size_t others = 0;
    for (size_t i = 0; i < 40; i++) {
        bool other = set.x[3 * i + 1] > 0;
        bool stopped = other && others++ > 0;
        set.values[i] += (other ? 1 : 0) - set.x[3 * i];
        set.states[i] = stopped ? TRIAL_PRUNED : TRIAL_FINISHED;
        found[i] = (struct extrapolation){ .value = set.values[i],
                                           .remaining = stopped ? 1 : 0,
                                           .revision = stopped ? (double)NAN : 0 };
    }
    set.trials.stopped = found;
    struct importance importance;
    importance_find(&importance, &set.trials, false);
    assert_int_equal(importance.weights[0].param, 1);
    assert_false(importance.weights[0].important);
    importance_fini(&importance);
    golden_set_fini(&set);
}

/* Twelve trials with parallel curves and no noise, of which two are stopped at their
 * first report. The true share of lr is 99.2 %. */
static void test_few_trials_two_stopped(void **state)
{
    (void)state;
    static const double points[][2] = {
        { .001, .1 },
        { .0112269, .068437 },
        { 3.70173e-05, .118762 },
        { .00129232, .497931 },
        { .000149356, .130114 },
        { .00374956, .152544 },
        { 7.39876e-05, .437452 },
        { .00489527, .0338225 },
        { .0276074, .240881 },
        { .1, .5 },
        { .0103368, .235076 },
        { .00965763, .249326 },
    };
    struct golden_set set = golden_made("  lr: {float: [1.0e-5, 0.1], scale: log}\n"
                                        "  dropout: {float: [0, 0.5]}\n",
                                        ARRAY_LEN(points));
    struct extrapolation found[ARRAY_LEN(points)];
    memcpy(set.x, points, sizeof points);
    for (size_t i = 0; i < ARRAY_LEN(points); i++) {
        bool stopped = i == 6 || i == 9;
        set.values[i] =
            0.2 + pow(log10(points[i][0]) + 2, 2) / 10 + pow(points[i][1] - 0.3, 2);
        set.states[i] = stopped ? TRIAL_PRUNED : TRIAL_FINISHED;
        found[i] = (struct extrapolation){ .value = set.values[i],
                                           .remaining = stopped ? 1 : 0,
                                           .revision = stopped ? (double)NAN : 0 };
    }
    set.trials.stopped = found;
    struct importance importance;
    importance_find(&importance, &set.trials, false);
    const struct weight *lr = weight_of(&importance, set.spec->space, "lr");
    assert_near(lr->share.mean, 0.992, 0.02);
    assert_true(lr->share.low > 0.9);
    assert_int_equal(lr->headline, 1);
    struct influence effect;
    influence_find(&effect, &set.trials, &lr->param, 1, NULL);
    assert_int_equal(effect.verdict, VERDICT_SEEN);
    influence_fini(&effect);
    importance_fini(&importance);
    golden_set_fini(&set);
}

/* `a` has half of the variance, which eight trials often cannot tell from noise. */
static void test_too_few_to_tell(void **state)
{
    (void)state;
    size_t few = 0;
    for (size_t seed = 0; seed < 6; seed++) {
        struct golden_set set = made(8);
        struct rng rng = rng_stream(1, seed, str_from("few"), RNG_TEST);
        for (size_t i = 0; i < 8; i++) {
            set.values[i] += sqrt(1.0 / 12) * rng_normal(&rng);
        }
        struct importance importance;
        importance_find(&importance, &set.trials, false);
        assert_int_not_equal(importance.weights[0].verdict, VERDICT_UNSEEN);
        few += importance.weights[0].verdict == VERDICT_FEW ? 1 : 0;
        importance_fini(&importance);
        golden_set_fini(&set);
    }
    assert_true(few > 0);
}

/* b changes whenever a does, so the trials cannot tell which of them has the effect. */
static void test_confounded(void **state)
{
    (void)state;
    struct golden_set set =
        golden_made("  a: {choice: [x, y]}\n  b: {choice: [x, y]}\n", 20);
    struct rng rng = rng_stream(1, 4, str_from("confounded"), RNG_TEST);
    for (size_t i = 0; i < 20; i++) {
        set.x[2 * i] = set.x[2 * i + 1] = (double)(i % 2);
        set.values[i] = set.x[2 * i] + 0.1 * rng_normal(&rng);
    }
    struct importance importance;
    importance_find(&importance, &set.trials, false);
    for (size_t i = 0; i < importance.len; i++) {
        assert_false(importance.weights[i].important);
        assert_int_equal(importance.weights[i].headline, 0);
    }
    importance_fini(&importance);
    golden_set_fini(&set);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_truth),
                                        TEST(test_little),
                                        TEST(test_constant),
                                        TEST(test_diverged),
                                        TEST(test_many),
                                        TEST(test_edited),
                                        TEST(test_concentrated),
                                        TEST(test_confounded),
                                        TEST(test_few_trials_two_stopped),
                                        TEST(test_too_few_to_tell),
                                        TEST(test_one_finished_differs),
                                        TEST(test_many_concentrated),
                                        TEST(test_early_effect_only),
                                        TEST(test_early_and_lasting_effect) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
