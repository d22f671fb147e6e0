/* SPDX-License-Identifier: Apache-2.0 */
/* test_asha.c – what asha compares a trial with has the bits that selection among the
 * values in their order of arrival gives, on which checks of older records rely. */
#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "base/rng.h"
#include "core/spec/space.h"
#include "pruners/pruners.h"
#include "pruners/registry.h"
#include "tests/lib/test.h"

#define TRIALS 600

struct race {
    struct stop_rule rule;
    struct rung_table rungs;
    double values[TRIALS + 1]; /* at the first rung, as they arrived */
};

static void
decide(struct race *race, uint32_t trial, double loss, struct prune_verdict *out)
{
    int64_t step = 1;
    struct curve own = { .len = 1, .steps = &step, .losses = &loss };
    struct prune_view view = { .rules = &race->rule,
                               .rule = &race->rule,
                               .sweep = "s",
                               .trial = trial,
                               .own = &own,
                               .newest = step,
                               .rungs = &race->rungs };
    pruner_decide(&view, out);
}

static void same_bits(double a, double b)
{
    assert_true(a == b && signbit(a) == signbit(b));
}

static void run(double eta, double (*value_of)(struct rng *rng))
{
    const struct pruner_ops *ops = &pruner_asha;
    struct race race = { .rule = { .ops = ops } };
    struct rng rng = rng_stream(1, 0, str_from("asha"), RNG_TEST);
    race.rule.options = mem_alloc_array(ops->options_len, sizeof(double));
    option_presets(ops->options, ops->options_len, race.rule.options);
    race.rule.options[option_find(ops->options, ops->options_len, "eta")] = eta;
    for (uint32_t i = 0; i < TRIALS; i++) {
        struct prune_verdict verdict;
        double loss = value_of(&rng);
        double selected[TRIALS + 1];
        decide(&race, i, loss, &verdict);
        size_t best = (i + 1) / (size_t)eta;
        race.values[i] = loss;
        memcpy(selected, race.values, (i + 1) * sizeof *selected);
        double threshold = losses_kth(selected, i + 1, best > 0 ? best - 1 : 0);
        same_bits(verdict.threshold, threshold);
        assert_int_equal(verdict.stop, loss > threshold);
        assert_int_equal(verdict.compared, i);
        assert_int_equal(verdict.reached_len, 1);
        rung_table_add(
            &race.rungs, verdict.reached[0].key,
            (struct rung_entry){ .trial = i, .loss = verdict.reached[0].loss });
    }
    rung_table_fini(&race.rungs);
    mem_free(race.rule.options);
}

static double any(struct rng *rng)
{
    return rng_normal(rng);
}

/* Of both signs of 0 either may stand at a place. */
static double around_zero(struct rng *rng)
{
    static const double values[] = { 0.0, -0.0, 1, -1, HUGE_VAL, -HUGE_VAL };
    return values[rng_below(rng, ARRAY_LEN(values))];
}

static void thresholds_are_those_of_selection(void **)
{
    run(3, any);
    run(2, any);
    run(3, around_zero);
    run(4, around_zero);
}

/* Reports come every 50 steps; with `min: 2` the rungs are at the second and sixth. */
static void rungs_may_count_reports(void **)
{
    static const size_t rungs_after[] = { 0, 1, 1, 1, 1, 2 };
    const struct pruner_ops *ops = &pruner_asha;
    int64_t steps[] = { 50, 100, 150, 200, 250, 300 };
    double losses[] = { 6, 5, 4, 3, 2, 1 };
    AUTO_FREE double *options = mem_alloc_array(ops->options_len, sizeof *options);
    option_presets(ops->options, ops->options_len, options);
    options[option_find(ops->options, ops->options_len, "min")] = 2;
    options[option_find(ops->options, ops->options_len, "unit")] = 1;
    const struct stop_rule rule = { .ops = ops, .options = options };
    const struct rung_table rungs = {};
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        struct curve own = { .len = i + 1, .steps = steps, .losses = losses };
        struct prune_view view = { .rules = &rule,
                                   .rule = &rule,
                                   .sweep = "s",
                                   .own = &own,
                                   .newest = steps[i],
                                   .rungs = &rungs };
        struct prune_verdict verdict;
        pruner_decide(&view, &verdict);
        assert_int_equal(verdict.reached_len, rungs_after[i]);
    }
}

static bool length_of(const void *lengths, uint32_t trial, double *x_out)
{
    x_out[0] = ((const double *)lengths)[trial];
    return true;
}

/* The step at which the trial is stopped, or 0. Its curve is flat. */
static int64_t halve(struct prune_view view, struct rung_table *rungs, double loss)
{
    int64_t length = (int64_t)((const double *)view.points)[view.trial];
    for (int64_t step = 1; step <= length; step++) {
        struct prune_verdict verdict;
        view.own = &(struct curve){ .len = 1, .steps = &step, .losses = &loss };
        view.newest = step;
        view.rungs = rungs;
        pruner_decide(&view, &verdict);
        for (size_t i = 0; i < verdict.reached_len; i++) {
            rung_table_add(rungs, verdict.reached[i].key,
                           (struct rung_entry){ .trial = view.trial, .loss = loss });
        }
        if (verdict.stop) {
            assert_true(verdict.has_forecast && verdict.forecast == loss);
            return step;
        }
    }
    return 0;
}

static void halving_compares_at_shares_of_each_length(void **)
{
    static const double lengths[] = { 25, 100, 50, 1, 25, 25, 50, 10 };
    static const double losses[] = { 5, 6, 5, 9, 3, 7, 4, 2 };
    /* Trial 2 ties. Trial 6 is second of six at the first rung, but of three at the
     * next. */
    static const int64_t stops[] = { 0, 12, 6, 0, 0, 3, 18, 0 };
    char name[] = "epochs";
    struct param epochs = { .name = name, .kind = PARAM_INT, .low = 1, .high = 100 };
    const struct space space = { .params = &epochs, .len = 1 };
    const struct stop_rule rule = { .ops = &pruner_halving, .length = name };
    struct rung_table rungs = {};
    for (uint32_t i = 0; i < ARRAY_LEN(lengths); i++) {
        const struct prune_view view = { .rules = &rule,
                                         .rule = &rule,
                                         .trial = i,
                                         .space = &space,
                                         .point_of = length_of,
                                         .points = lengths };
        assert_int_equal(halve(view, &rungs, losses[i]), stops[i]);
    }
    rung_table_fini(&rungs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(thresholds_are_those_of_selection), TEST(rungs_may_count_reports),
        TEST(halving_compares_at_shares_of_each_length)
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
