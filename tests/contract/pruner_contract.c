/* SPDX-License-Identifier: Apache-2.0 */
/* pruner_contract.c – what every rule of early stopping promises (core/pruner.h), run
 * for each one of the registry over curves of every kind: the same view gives the same
 * verdict, a rung is entered once, no stop without a value and a limit that it misses,
 * and none before there is anything to compare with. */
#include "tests/lib/test.h"

#include "base/limits.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/strbuf.h"
#include "core/promote.h"
#include "core/spec/sweep_spec.h"
#include "pruners/registry.h"
#include "pruners/simulate.h"
#include "samplers/registry.h"

#include <math.h>
#include <string.h>

enum {
    TRIALS = 60,
    STEPS = 40
};

/* Options of the rules; each is run with presets too. `any` needs others. */
static const char *const variants[] = {
    "auto, max: 40",
    "auto, explore: 1",
    "median, startup_trials: 1, interval: 3, warmup: 2",
    "percentile, percentile: 75, min_trials: 3",
    "asha, min: 0",
    "asha, min: 2, max: 20, eta: 2, early: 1, bootstrap: 2",
    "hyperband, min: 2, max: 40, eta: 4",
    "halving, max: 40",
    "threshold, lower: -0.2, upper: 0.9",
    "patience, patience: 0",
    "patience, patience: 2, then: {pruner: median}",
    "wilcoxon, p: 0.5, startup_steps: 5",
    "any, of: [{pruner: asha}, {pruner: hyperband}, {pruner: median}]",
    "any, of: [{pruner: patience, then: {pruner: auto}}, {pruner: asha}]",
    "asha, mode: promote",
    "asha, mode: promote, eta: 2, bootstrap: 3",
};

static enum err_code
parse(const char *rule, struct sweep_spec **spec_out, struct err *err)
{
    AUTO_FREE char *text = mem_printf("sweep: 1\n"
                                      "name: contract\n"
                                      "objective: {metric: loss, goal: min}\n"
                                      "command: 'true'\n"
                                      "space: {x: [1]}\n"
                                      "run: {checkpoint: local}\n"
                                      "stop: {pruner: %s}\n",
                                      rule);
    struct sweep_spec_input input = { .text = text,
                                      .text_len = strlen(text),
                                      .source = "t.yaml",
                                      .samplers = &sampler_registry_all,
                                      .pruners = &pruner_registry_all,
                                      .command_optional = true };
    return sweep_spec_parse(&input, spec_out, err);
}

typedef void (*check_fn)(const struct stop_rules *rules);

static void for_rule(const char *rule, check_fn check)
{
    struct sweep_spec *spec = NULL;
    struct err err = {};
    assert_ok(parse(rule, &spec, &err), &err);
    check(&spec->stop);
    sweep_spec_destroy(spec);
}

static void for_all(check_fn check)
{
    for (size_t i = 0; i < pruner_registry_all.len; i++) {
        /* `pbt` stops every trial; the simulation checks its rules. */
        if (pruner_registry_all.ops[i]->children_min == 0
            && !pruner_registry_all.ops[i]->trains_population
            && !pruner_registry_all.ops[i]->has_length) {
            for_rule(pruner_registry_all.ops[i]->name, check);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(variants); i++) {
        for_rule(variants[i], check);
    }
}

/* ---- a sweep ---- */

struct bench {
    const struct stop_rules *rules;
    struct curve curves[TRIALS];
    const struct curve *finished[TRIALS];
    uint32_t finished_trials[TRIALS];
    double finished_losses[TRIALS];
    size_t finished_len;
    struct rung_table rungs;
};

static void bench_fini(struct bench *bench)
{
    for (size_t i = 0; i < TRIALS; i++) {
        curve_fini(&bench->curves[i]);
    }
    rung_table_fini(&bench->rungs);
}

static void check_reached(const struct bench *bench,
                          uint32_t trial,
                          const struct prune_verdict *got)
{
    for (size_t i = 0; i < got->reached_len; i++) {
        const struct prune_rung *entry = &got->reached[i];
        const struct rung *rung = rung_table_find(&bench->rungs, entry->key);
        assert_true(entry->key.leaf < bench->rules->len);
        assert_true(!isnan(entry->loss));
        assert_false(rung != NULL && rung_has(rung, trial));
        for (size_t k = 0; k < i; k++) {
            assert_memory_not_equal(&entry->key, &got->reached[k].key,
                                    sizeof entry->key);
        }
    }
}

/* ASHA may be told to stop the first at a rung, good or bad; or it can wait, because
 * who is stopped may go on later. */
static bool bootstraps(const struct stop_rules *rules)
{
    const struct stop_rule *rule = &rules->rules[0];
    size_t at = option_find(rule->ops->options, rule->ops->options_len, "bootstrap");
    return promoting_rule(rules) != NULL
           || (at < rule->ops->options_len && rule->options[at] > 0);
}

/* A stop says what was compared with what; only a value that is no number has no
 * limit. */
static void
check_stop(const struct bench *bench, const struct prune_verdict *got, int64_t step)
{
    bool both_ways = strcmp(got->rule, "threshold") == 0;
    assert_true(got->step == step);
    assert_true(strlen(got->rule) > 0);
    if (got->stop) {
        bool none = isnan(got->threshold) != 0;
        assert_true(none == (isnan(got->value) != 0) || bootstraps(bench->rules));
        assert_true(none || both_ways || got->value > got->threshold);
    }
}

static void check_same(const struct prune_verdict *a, const struct prune_verdict *b)
{
    assert_int_equal(a->stop, b->stop);
    assert_string_equal(a->rule, b->rule);
    assert_int_equal(a->rung, b->rung);
    assert_memory_equal(&a->value, &b->value, sizeof a->value);
    assert_memory_equal(&a->threshold, &b->threshold, sizeof a->threshold);
    assert_int_equal(a->compared, b->compared);
    assert_int_equal(a->reached_len, b->reached_len);
    for (size_t i = 0; i < a->reached_len; i++) {
        assert_memory_equal(&a->reached[i].key, &b->reached[i].key,
                            sizeof a->reached[i].key);
        assert_true(a->reached[i].loss == b->reached[i].loss);
    }
}

/* Limits for an agent can be checked, and those at rungs of a rule come in order. */
static void check_limits(const struct prune_view *view)
{
    struct limit limits[8];
    size_t len = pruner_limits(view, limits, ARRAY_LEN(limits));
    assert_true(len <= ARRAY_LEN(limits));
    for (size_t i = 0; i < len; i++) {
        const struct limit *limit = &limits[i];
        const struct limit *last = i > 0 ? &limits[i - 1] : limit;
        assert_true(strlen(limit->rule) > 0);
        assert_true(!isnan(limit->value) && limit->step >= 0 && limit->every >= 0);
        assert_true(limit->rung < 0 || limit->rung > last->rung
                    || limit->step >= last->step || limit->rule != last->rule);
    }
}

static struct prune_view
view_of(const struct bench *bench, uint32_t trial, int64_t newest)
{
    static const struct space no_parameters = {};
    return (struct prune_view){ .rules = bench->rules->rules,
                                .rule = bench->rules->rules,
                                .sweep = "contract",
                                .trial = trial,
                                .own = &bench->curves[trial],
                                .newest = newest,
                                .finished = bench->finished,
                                .finished_trials = bench->finished_trials,
                                .finished_losses = bench->finished_losses,
                                .finished_len = bench->finished_len,
                                .rungs = &bench->rungs,
                                .space = &no_parameters };
}

static void
enter(struct bench *bench, uint32_t trial, const struct prune_verdict *verdict)
{
    for (size_t i = 0; i < verdict->reached_len; i++) {
        struct rung_entry entry = { .trial = trial, .loss = verdict->reached[i].loss };
        rung_table_add(&bench->rungs, verdict->reached[i].key, entry);
    }
}

/* A report; true when the trial is to stop. A step that is there already is ignored. */
static bool report(struct bench *bench, uint32_t trial, int64_t step, double loss)
{
    struct prune_verdict verdict;
    struct prune_verdict again;
    if (!curve_add(&bench->curves[trial], step, loss)) {
        return false;
    }
    struct prune_view view = view_of(bench, trial, step);
    memset(&verdict, 0x55, sizeof verdict);
    memset(&again, 0xaa, sizeof again);
    pruner_judge(&view, &verdict);
    pruner_judge(&view, &again);
    check_same(&verdict, &again);
    check_stop(bench, &verdict, step);
    check_reached(bench, trial, &verdict);
    check_limits(&view);
    enter(bench, trial, &verdict);
    return verdict.stop;
}

static void finish(struct bench *bench, uint32_t trial, double loss)
{
    bench->finished[bench->finished_len] = &bench->curves[trial];
    bench->finished_trials[bench->finished_len] = trial;
    bench->finished_losses[bench->finished_len++] = loss;
}

/* `count` trials that fall to (trial + 1) / 100 and finish, whatever the rule says. */
static void finish_some(struct bench *bench, uint32_t count)
{
    for (uint32_t trial = 0; trial < count; trial++) {
        double end = (double)(trial + 1) / 100;
        for (int64_t step = 1; step <= STEPS; step++) {
            report(bench, trial, step, end + 0.5 / (double)step);
        }
        finish(bench, trial, end);
    }
}

/* ---- what is promised ---- */

/* Random curves with holes, repeats, late steps, infinities and things that are no
 * numbers; the promises are checked at each report. */
static void keeps_them(const struct stop_rules *rules)
{
    struct bench bench = { .rules = rules };
    struct rng rng = rng_stream(3, 0, STR_LIT("contract"), RNG_TEST);
    static const double odd[] = { (double)NAN, HUGE_VAL, -HUGE_VAL, 0, -0.0, 1e300 };
    for (uint32_t trial = 0; trial < TRIALS; trial++) {
        uint64_t kind = rng_below(&rng, 4);
        double end = rng_uniform(&rng);
        bool stopped = false;
        for (int64_t i = 0; i < STEPS && !stopped; i++) {
            double loss = end + rng_uniform(&rng) / (double)(i + 1);
            int64_t step = kind == 0   ? i
                           : kind == 1 ? i * 7 + (int64_t)rng_below(&rng, 9)
                           : kind == 2 ? (int64_t)1 << i
                                       : (int64_t)rng_below(&rng, STEPS);
            if (kind == 3 && rng_below(&rng, 20) == 0) {
                loss = odd[rng_below(&rng, ARRAY_LEN(odd))];
            }
            stopped = report(&bench, trial, step, loss);
        }
        if (!stopped && bench.curves[trial].len > 0) {
            finish(&bench, trial,
                   bench.curves[trial].losses[bench.curves[trial].len - 1]);
        }
    }
    bench_fini(&bench);
}

static void promises_are_kept(void **)
{
    for_all(keeps_them);
}

/* Alone, a trial that improves all the time goes on. */
static void spares_the_first(const struct stop_rules *rules)
{
    struct bench bench = { .rules = rules };
    for (int64_t step = 0; step < STEPS && !bootstraps(rules); step++) {
        assert_false(report(&bench, 0, step, 0.8 / (double)(step + 1)));
    }
    bench_fini(&bench);
}

static void the_first_trial_goes_on(void **)
{
    for_all(spares_the_first);
}

/* The best of all is stopped by none, whatever its reports' spacing. */
static void spares_the_best(const struct stop_rules *rules)
{
    static const int64_t spacing[] = { 1, 3, STEPS };
    bool bounded = strcmp(rules->rules[0].ops->name, "threshold") == 0;
    for (size_t i = 0; i < ARRAY_LEN(spacing); i++) {
        struct bench bench = { .rules = rules };
        finish_some(&bench, 30);
        for (int64_t step = 1; step <= STEPS && !bounded; step += spacing[i]) {
            assert_false(report(&bench, 30, step, 0.4 / (double)step - 1));
        }
        bench_fini(&bench);
    }
}

static void the_best_goes_on(void **)
{
    for_all(spares_the_best);
}

/* What is no number ends a trial at once, but where steps are folds. */
static void ends_what_diverged(const struct stop_rules *rules)
{
    struct bench bench = { .rules = rules };
    bool folds = strcmp(rules->rules[0].ops->name, "wilcoxon") == 0;
    finish_some(&bench, 12);
    assert_false(report(&bench, 12, 1, 0.1));
    assert_int_equal(report(&bench, 12, 2, (double)NAN), !folds);
    bench_fini(&bench);
    struct bench alone = { .rules = rules };
    assert_int_equal(report(&alone, 0, 0, (double)NAN), !folds);
    bench_fini(&alone);
}

static void divergence_ends_at_once(void **)
{
    for_all(ends_what_diverged);
}

/* A much worse trial is stopped by those rules that compare trials by step. */
static void the_worst_is_stopped(void **)
{
    static const char *const rules[] = { "auto",
                                         "median",
                                         "percentile",
                                         "asha",
                                         "hyperband",
                                         "wilcoxon",
                                         "any, of: [{pruner: none}, {pruner: asha}]" };
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        struct sweep_spec *spec = NULL;
        struct err err = {};
        assert_ok(parse(rules[i], &spec, &err), &err);
        struct bench bench = { .rules = &spec->stop };
        uint32_t stopped = 0;
        finish_some(&bench, 30);
        for (uint32_t trial = 30; trial < TRIALS; trial++) {
            bool stop = false;
            for (int64_t step = 1; step <= STEPS && !stop; step++) {
                stop = report(&bench, trial, step, 5 + 0.5 / (double)step);
            }
            stopped += stop ? 1u : 0u;
        }
        assert_true(stopped >= 25);
        bench_fini(&bench);
        sweep_spec_destroy(spec);
    }
}

static void wrong_options_are_refused(void **)
{
    static const char *const wrong[][2] = {
        { "asha, min: 9, max: 3", "'min' must not be above 'max'" },
        { "hyperband, min: 9, max: 3", "'min' must not be above 'max'" },
        { "asha, eta: 1", "stop.eta" },
        { "halving", "the steps of a full trial" },
        { "halving, max: nothing", "name an integer parameter" },
        { "hyperband, eta: 1", "stop.eta" },
        { "asha, eta: 2.5", "stop.eta" },
        { "asha, min: -1", "stop.min" },
        { "asha, min: 0, bootstrap: 2", "bootstrap" },
        { "threshold, lower: 2, upper: 1", "'lower' must not be above 'upper'" },
        { "percentile, percentile: 101", "stop.percentile" },
        { "wilcoxon, p: 2", "stop.p" },
        { "auto, explore: 2", "stop.explore" },
        { "auto, max: -1", "stop.max" },
        { "median, mn: 1", "mn" },
        { "any", "needs a list of pruners" },
    };
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
        struct sweep_spec *spec = NULL;
        struct err err = {};
        assert_code(parse(wrong[i][0], &spec, &err), ERR_INVALID);
        assert_non_null(strstr(err.msg, wrong[i][1]));
        assert_null(spec);
    }
}

/* 10,000 trials of 30 steps are a matter of a second or two. */
static void bears_many(const struct stop_rules *rules)
{
    enum {
        MANY = 10000,
        LEN = 30
    };
    AUTO_FREE struct sim_curve *curves = mem_alloc_array(MANY, sizeof *curves);
    struct rng rng = rng_stream(4, 0, STR_LIT("contract"), RNG_TEST);
    for (size_t i = 0; i < MANY; i++) {
        double end = rng_uniform(&rng);
        for (int64_t step = 1; step <= LEN; step++) {
            assert_true(curve_add(&curves[i].curve, step, end + 1 / (double)step));
        }
        curves[i].objective = end;
    }
    struct sim_request request = { .rules = rules,
                                   .curves = curves,
                                   .curves_len = MANY,
                                   .trials = MANY,
                                   .parallel = 64 };
    struct sim_outcome outcome;
    simulate_run(&request, &outcome);
    assert_int_equal(outcome.trials, MANY);
    assert_true(outcome.steps <= outcome.steps_full);
    for (size_t i = 0; i < MANY; i++) {
        sim_curve_fini(&curves[i]);
    }
}

static void many_trials_are_borne(void **)
{
    for_rule("auto", bears_many);
    for_rule("median", bears_many);
    for_rule("hyperband", bears_many);
    for_rule("any, of: [{pruner: asha}, {pruner: patience}]", bears_many);
}

/* Where a rule looks: ascending steps within a trial. */
static void tells_its_rungs(const struct stop_rules *rules)
{
    int64_t steps[PRUNE_RUNGS_MAX];
    const struct stop_rule *rule = &rules->rules[0];
    for (uint16_t bracket = 0; rule->ops->rungs != NULL && bracket < 4; bracket++) {
        size_t len = rule->ops->rungs(rule, bracket, 1000, steps, ARRAY_LEN(steps));
        assert_true(len <= ARRAY_LEN(steps));
        for (size_t i = 0; i < len; i++) {
            assert_true(steps[i] > (i > 0 ? steps[i - 1] : -1) && steps[i] <= 1000);
        }
        assert_int_equal(rule->ops->rungs(rule, bracket, 1000, steps, 1),
                         len > 0 ? 1 : 0);
    }
}

static void rungs_are_told(void **)
{
    for_all(tells_its_rungs);
}

/* A report of the trial as its agent and as the rule see it; true when it is to stop.
 */
static bool judged_alike(struct bench *bench, uint32_t trial, int64_t step, double loss)
{
    struct curve *own = &bench->curves[trial];
    int64_t before = own->len > 0 ? own->steps[own->len - 1] : -1;
    struct limit items[LIMITS_MAX];
    struct limit_miss miss;
    struct prune_verdict verdict;
    struct prune_view view = view_of(bench, trial, step);
    struct limits limits = { .items = items };
    limits.len = pruner_limits(&view, items, LIMITS_MAX);
    assert_true(curve_add(own, step, loss));
    pruner_judge(&view, &verdict);
    bool stop = verdict.stop;
    struct limit_report report = { .before = before, .own = own };
    assert_int_equal(limits_missed(&limits, &report, &miss), stop);
    if (stop && !isnan(loss)) {
        assert_string_equal(miss.limit->rule, verdict.rule);
        assert_int_equal(miss.limit->rung, verdict.rung);
        assert_true(miss.value == verdict.value
                    && (miss.threshold == verdict.threshold
                        || (isnan(miss.threshold) && isnan(verdict.threshold))));
    }
    view.judged = true;
    pruner_judge(&view, &verdict);
    assert_false(verdict.stop);
    enter(bench, trial, &verdict);
    return stop;
}

/* What agents are told decides as the rule does with what it knew before the report.
 * Not so `auto`, which reads values between reports. */
static void tells_what_it_would_do(const struct stop_rules *rules)
{
    struct bench bench = { .rules = rules };
    struct rng rng = rng_stream(5, 0, STR_LIT("contract"), RNG_TEST);
    uint32_t stopped = 0;
    finish_some(&bench, 12);
    for (uint32_t trial = 12; trial < TRIALS; trial++) {
        bool stop = false;
        for (int64_t step = 1; step <= STEPS && !stop;
             step += 1 + (int64_t)rng_below(&rng, 3)) {
            double loss = rng_uniform(&rng) + 1 / (double)step;
            bool odd = rng_below(&rng, 50) == 0;
            stop = judged_alike(&bench, trial, step, odd ? (double)NAN : loss);
        }
        stopped += stop ? 1u : 0u;
    }
    assert_true(stopped > 10);
    bench_fini(&bench);
}

static void limits_decide_as_the_rule(void **)
{
    static const char *const rules[] = {
        "asha",
        "asha, min: 2, eta: 2, max: 20",
        "asha, mode: promote",
        "asha, bootstrap: 20",
        "hyperband, max: 40",
        "threshold, lower: 0.1, upper: 1.2",
        "threshold, upper: 0.9, warmup: 3, interval: 4",
        "patience, patience: 3",
        "patience, patience: 0, min_delta: 0.3",
        "any, of: [{pruner: asha}, {pruner: threshold, upper: 1.5}, {pruner: "
        "patience}]",
    };
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        for_rule(rules[i], tells_what_it_would_do);
    }
}

/* ---- trials that may go on ---- */

/* Those at a rung that are as good as it wants, the highest rung and there the best
 * first; none of them is given up. */
static void check_promotions(const struct bench *bench,
                             const struct standby *standby,
                             const struct promotions *found)
{
    for (size_t i = 0; i < found->now.len; i++) {
        const struct promotion *one = &found->now.ptr[i];
        const struct promotion *last = i > 0 ? one - 1 : one;
        const struct rung *rung = rung_table_find(&bench->rungs, one->pass.key);
        assert_int_equal(standby_rung(standby, one->trial), one->pass.key.number);
        assert_true(rung != NULL && rung_has(rung, one->trial));
        assert_true(one->loss <= one->pass.now && one->pass.places > 0);
        assert_true(last->pass.key.number > one->pass.key.number
                    || (last->pass.key.number == one->pass.key.number
                        && last->loss <= one->loss));
        for (size_t k = 0; k < found->never.len; k++) {
            assert_int_not_equal(found->never.ptr[k], one->trial);
        }
    }
}

/* Trials run whenever one may go on, else a new one begins: in the end nobody may, and
 * each rung let its share pass. */
static void lets_its_share_pass(const struct stop_rules *rules)
{
    struct bench bench = { .rules = rules };
    struct standby standby = { .len = 0 };
    struct promotions found = {};
    struct rng rng = rng_stream(6, 0, STR_LIT("contract"), RNG_TEST);
    double ends[TRIALS];
    uint32_t created = 0;
    for (;;) {
        struct prune_view view = view_of(&bench, 0, 0);
        view.rule = promoting_rule(rules);
        promotions_find(&view, &standby, TRIALS, &found);
        check_promotions(&bench, &standby, &found);
        if (found.now.len == 0 && created == TRIALS) {
            break;
        }
        uint32_t trial = found.now.len > 0 ? found.now.ptr[0].trial : created++;
        const struct curve *own = &bench.curves[trial];
        int64_t step = own->len > 0 ? own->steps[own->len - 1] + 1 : 1;
        ends[trial] = step == 1 ? rng_uniform(&rng) : ends[trial];
        standby_set(&standby, trial, -1);
        while (step <= STEPS && !report(&bench, trial, step, ends[trial])) {
            step++;
        }
        for (int32_t rung = 0; step <= STEPS && rung < 8;
             rung++) { /* the last it has */
            struct rung_key key = { .leaf = view.rule->leaf, .number = (uint16_t)rung };
            const struct rung *at = rung_table_find(&bench.rungs, key);
            if (at != NULL && rung_has(at, trial)) {
                standby_set(&standby, trial, rung);
            }
        }
    }
    struct rung_key first = { .leaf = promoting_rule(rules)->leaf };
    struct rung_key second = { .leaf = first.leaf, .number = 1 };
    size_t at_first = rung_table_find(&bench.rungs, first)->entries.len;
    size_t at_second = rung_table_find(&bench.rungs, second)->entries.len;
    assert_int_equal(at_first, TRIALS);
    assert_in_range(at_second, TRIALS / 3, TRIALS / 2);
    standby_fini(&standby);
    promotions_fini(&found);
    bench_fini(&bench);
}

static void stopped_trials_go_on(void **)
{
    for_rule("asha, mode: promote", lets_its_share_pass);
    for_rule("any, of: [{pruner: threshold, upper: 2}, {pruner: asha, mode: promote}]",
             lets_its_share_pass);
}

static void names_and_summaries(void **)
{
    for (size_t i = 0; i < pruner_registry_all.len; i++) {
        const struct pruner_ops *ops = pruner_registry_all.ops[i];
        assert_ptr_equal(pruner_find(&pruner_registry_all, ops->name), ops);
        assert_true(strlen(ops->summary) > 10);
        for (size_t k = 0; k < ops->options_len; k++) {
            const struct option_def *def = &ops->options[k];
            assert_true(def->low <= def->preset && def->preset <= def->high);
            assert_true(strlen(def->summary) > 5);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(promises_are_kept),     TEST(the_first_trial_goes_on),
        TEST(the_best_goes_on),      TEST(divergence_ends_at_once),
        TEST(the_worst_is_stopped),  TEST(wrong_options_are_refused),
        TEST(many_trials_are_borne), TEST(rungs_are_told),
        TEST(names_and_summaries),   TEST(limits_decide_as_the_rule),
        TEST(stopped_trials_go_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
