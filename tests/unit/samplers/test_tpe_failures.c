/* SPDX-License-Identifier: Apache-2.0 */
/* test_tpe_failures.c – regions in which every trial fails are left alone, whatever
 * their shape, and the best point beside them is found; failures that depend on nothing
 * change nothing. All studies are seeded. */
#include "tests/lib/test.h"

#include "base/compiler.h"
#include "base/mem.h"
#include "base/rng.h"
#include "samplers/sampler.h"
#include "samplers/samplers.h"
#include "samplers/tpe/success_model.h"
#include "tests/unit/samplers/tpe_rig.h"

#include <math.h>

enum {
    TRIALS = 100,
    SEEDS = 8
};

/* NaN: the trial fails. */
typedef double (*value_fn)(const struct study *study, uint32_t trial);

struct kind {
    const char *space;
    enum study_goal goal;
    uint32_t fails_max; /* so many trials of the worst seed may fail */
    value_fn value;
    double best; /* value of the best point that does not fail */
    double gap;  /* so far from it the worst of the seeds may end */
};

#define AT(name) study_number(study, trial, name)

static double square(double x)
{
    return x * x;
}

static double out_of_memory(const struct study *study, uint32_t trial)
{
    return AT("x") > 0.6 ? (double)NAN : AT("x");
}

static double below(const struct study *study, uint32_t trial)
{
    return AT("x") < 0.4 ? (double)NAN : AT("x");
}

static double one_of_five(const struct study *study, uint32_t trial)
{
    double others = square(AT("a") - 0.3) + square(AT("b") - 0.3)
                    + square(AT("c") - 0.3) + square(AT("d") - 0.3);
    return AT("x") > 0.6 ? (double)NAN : AT("x") - others / 4;
}

static double best_choice(const struct study *study, uint32_t trial)
{
    const char *choice = study_string(study, trial, "k");
    double worth = choice[0] == 'd' ? 0.9 : choice[0] == 'b' ? 0.5 : 0;
    return choice[0] == 'c' ? (double)NAN : worth - square(AT("x") - 0.3);
}

static double where_active(const struct study *study, uint32_t trial)
{
    int64_t layers = study_int(study, trial, "layers", 0);
    return layers > 12 ? (double)NAN : (double)layers / 20 - square(AT("x") - 0.5);
}

static double corner(const struct study *study, uint32_t trial)
{
    return AT("x") > 0.6 && AT("y") > 0.6 ? (double)NAN : AT("x") + AT("y");
}

static double only_a_corner(const struct study *study, uint32_t trial)
{
    return AT("x") > 0.65 && AT("y") > 0.65
               ? square(AT("x") - 0.8) + square(AT("y") - 0.75)
               : (double)NAN;
}

static double any_fifth(const struct study *study, uint32_t trial)
{
    struct rng rng = rng_stream(3, trial, STR_LIT("fails"), RNG_TEST);
    return rng_uniform(&rng) < 0.2 ? (double)NAN
                                   : square(AT("x") - 0.3) + square(AT("y") - 0.7);
}

#define XY "x: {float: [0, 1]}, y: {float: [0, 1]}"

static const struct kind kinds[] = {
    { XY, STUDY_MAXIMIZE, 15, out_of_memory, 0.6, 0.006 },
    { XY, STUDY_MINIMIZE, 15, below, 0.4, 0.006 },
    { "x: {float: [0, 1]}, a: {float: [0, 1]}, b: {float: [0, 1]}, c: {float: [0, 1]}, "
      "d: {float: [0, 1]}",
      STUDY_MAXIMIZE, 15, one_of_five, 0.6, 0.04 },
    { "k: [a, b, c, d], x: {float: [0, 1]}", STUDY_MAXIMIZE, 15, best_choice, 0.9,
      0.01 },
    { "k: [small, big], layers: {int: [1, 20], when: k == big}, x: {float: [0, 1]}",
      STUDY_MAXIMIZE, 15, where_active, 0.6, 0.06 },
    { XY, STUDY_MAXIMIZE, 15, corner, 1.6, 0.03 },
    { XY, STUDY_MINIMIZE, 60, only_a_corner, 0, 0.01 },
    { XY, STUDY_MINIMIZE, 30, any_fifth, 0, 0.01 },
};

/* One trial; true when it failed. */
static bool fails(const struct kind *kind, struct study *study)
{
    struct err err = {};
    uint32_t trial = 0;
    assert_ok(study_ask(study, &trial, &err), &err);
    double value = kind->value(study, trial);
    assert_ok(study_tell(study, trial, value, &err), &err);
    return isnan(value);
}

static void search(const struct kind *kind, int seed)
{
    char *AUTO_FREE text =
        mem_printf("space: {%s}\nsearch: {seed: %d}\n", kind->space, seed);
    struct study *study = NULL;
    struct err err = {};
    assert_ok(study_create(text, kind->goal, &study, &err), &err);
    uint32_t failed = 0;
    for (size_t i = 0; i < TRIALS; i++) {
        failed += fails(kind, study) ? 1U : 0U;
    }
    uint32_t trial = 0;
    double best = 0;
    assert_true(study_best(study, &trial, &best));
    if (failed > kind->fails_max || fabs(best - kind->best) > kind->gap) {
        fail_msg("kind %td, seed %d: %u failed, best %g", kind - kinds, seed, failed,
                 best);
    }
    study_destroy(study);
}

static void failing_regions_are_left(void **)
{
    for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
        for (int seed = 0; seed < SEEDS; seed++) {
            search(&kinds[k], seed);
        }
    }
}

/* ---- the tree ---- */

static size_t nodes_after(size_t trials, bool (*at)(const double *x, uint32_t trial))
{
    struct tpe_rig rig;
    struct split split;
    struct success_model success;
    struct axis axes[2];
    tpe_rig_init(&rig, "  x: {float: [0, 1]}\n  y: {float: [0, 1]}\n",
                 "startup_trials: 100000");
    for (uint32_t i = 0; i < trials; i++) {
        const double *x = tpe_rig_ask(&rig);
        bool failed = at(x, i);
        tpe_rig_tell(&rig, failed ? TRIAL_FAILED : TRIAL_FINISHED,
                     failed ? (double)NAN : x[0]);
    }
    for (size_t i = 0; i < 2; i++) {
        axis_init(&axes[i], rig.spec->space, i);
    }
    split_init(&split, &rig.history, rig.history.len, 0.1);
    success_model_init(&success, axes, &rig.history, &split);
    size_t nodes = success.len;
    if (nodes > 1) {
        const double points[] = { 0.2, 0.5, 0.9, 0.5 };
        double ln[2];
        success_log_probability(&success, axes, 2, 2, points, ln);
        assert_true(ln[0] > -0.1 && ln[1] < -3);
    }
    split_fini(&split);
    for (size_t i = 0; i < 2; i++) {
        axis_fini(&axes[i]);
    }
    tpe_rig_fini(&rig);
    return nodes;
}

static bool large_fail(const double *x, uint32_t)
{
    return x[0] > 0.6;
}

static bool some_fail(const double *, uint32_t trial)
{
    return trial % 5 == 2;
}

static bool none_fails(const double *, uint32_t)
{
    return false;
}

static void only_differences_cut(void **)
{
    assert_int_equal(nodes_after(300, large_fail), 3);
    assert_int_equal(nodes_after(3000, large_fail), 3);
    assert_int_equal(nodes_after(300, some_fail), 1);
    assert_int_equal(nodes_after(3000, some_fail), 1);
    assert_int_equal(nodes_after(300, none_fails), 1);
}

/* ---- older sweeps ---- */

/* What is suggested after 60 trials, of which those beyond 0.6 ended in that state. */
static void suggest_after(enum trial_state state, double x_out[static 2])
{
    struct tpe_rig rig;
    tpe_rig_init(&rig, "  x: {float: [0, 1]}\n  y: {float: [0, 1]}\n", "");
    for (uint32_t i = 0; i < 60; i++) {
        const double x[] = { i % 10 / 10.0, i % 7 / 7.0 };
        struct history_row row = { .trial = i, .state = TRIAL_FINISHED, .loss = -x[0] };
        if (x[0] > 0.6) {
            row.state = state;
            row.loss = (double)NAN;
        }
        history_add(&rig.history, row, x);
    }
    rig.asked = 61;
    struct suggest_request request = tpe_rig_request(&rig);
    uint64_t cursor = 0;
    assert_code(sampler_tpe.suggest(&request, x_out, &cursor, NULL), ERR_OK);
    tpe_rig_fini(&rig);
}

static void cancelled_trials_are_no_failures(void **)
{
    double cancelled[2];
    double failed[2];
    suggest_after(TRIAL_CANCELLED, cancelled);
    suggest_after(TRIAL_FAILED, failed);
    assert_true(cancelled[0] != failed[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(failing_regions_are_left),
        TEST(only_differences_cut),
        TEST(cancelled_trials_are_no_failures),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
