/* SPDX-License-Identifier: Apache-2.0 */
/* test_sweep_spec.c – defaults, differences by key, project paths, limits of a whole
 * sweep file. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/strbuf.h"
#include "core/spec/former_defaults.h"
#include "core/spec/results.h"
#include "core/spec/spec_facts.h"
#include "core/spec/sweep_spec.h"
#include "core/stored_rules.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "tests/unit/core/spec_rig.h"

#include <math.h>
#include <string.h>

#define BASE   "sweep: 1\nname: base\ncommand: ./t {x} {y}\nobjective: {metric: loss}\n"
#define SPACE  "space:\n  x: {float: [0, 1]}\n  y: [a, b]\n"
#define BUDGET "budget: {trials: 10}\n"

static void defaults(void **)
{
    struct sweep_spec *spec = spec_rig_must(BASE SPACE BUDGET, NULL);
    assert_string_equal(spec->project.path, ".");
    assert_true(spec->project.package);
    assert_true(project_copies(&spec->project, true));
    assert_false(project_copies(&spec->project, false));
    assert_int_equal(spec->objective.goal, GOAL_MIN);
    assert_int_equal(spec->objective.read, READ_LAST);
    assert_string_equal(spec->sampler->name, "auto");
    assert_int_equal(spec->budget.trials, 10);
    assert_int_equal(spec->budget.time_ms, 0);
    assert_false(spec->budget.has_target);
    assert_true(spec->budget.failures_share == 0.5);
    assert_int_equal(spec->budget.failures_first, 3);
    assert_int_equal(spec->run.parallel, 0);
    assert_int_equal(spec->run.resources.cpus, 1);
    assert_int_equal(spec->run.resources.gpus, 0);
    assert_int_equal(spec->run.resources.memory_bytes, 0);
    assert_int_equal(spec->run.time_limit_ms, 0);
    assert_int_equal(spec->run.grace_ms, 10000);
    assert_int_equal(spec->run.retry.failed, 0);
    assert_int_equal(spec->run.retry.lost, 10);
    assert_int_equal(spec->run.retry.preempted, 10);
    assert_int_equal(spec->run.retry.oom, 0);
    assert_int_equal(spec->run.retry.timeout, 0);
    assert_int_equal(spec->metrics_len, 1);
    assert_int_equal(spec->metrics[0].kind, METRIC_OUTPUT);
    assert_string_equal(spec->text, BASE SPACE BUDGET);
    /* Stored sweeps rely on the seed that follows from the name. */
    assert_int_equal(spec->seed, 0xb75aa62e6c646);
    assert_int_equal(sweep_spec_trials(spec), 10);
    sweep_spec_destroy(spec);
}

static void check_sampler(const char *search, bool old_rules, const char *expected)
{
    char *AUTO_FREE file = mem_printf("%s%s", BASE SPACE BUDGET, search);
    char *AUTO_FREE text = former_defaults_add(file, old_rules ? 1 : SWEEP_RULES);
    const struct sweep_spec_input input = { .text = text,
                                            .text_len = strlen(text),
                                            .source = "t.yaml",
                                            .samplers = &sampler_registry_all };
    struct sweep_spec *spec = NULL;
    struct err err = {};
    assert_ok(sweep_spec_parse(&input, &spec, &err), &err);
    assert_string_equal(spec->sampler->name, expected);
    assert_int_equal(spec->space->keeps_spelling, !old_rules);
    sweep_spec_destroy(spec);
}

/* Stored sweeps that named none have `tpe`, and files may set options of it alone. */
static void samplers_by_default(void **)
{
    check_sampler("", false, "auto");
    check_sampler("search: {seed: 7}\n", false, "auto");
    check_sampler("search: {startup_trials: 5}\n", false, "tpe");
    check_sampler("", true, "tpe");
    check_sampler("search: {seed: 7}\n", true, "tpe");
    check_sampler("search: {sampler: random}\n", true, "random");
}

static struct sweep_spec *parse_by_rules(const char *text, uint32_t rules)
{
    const struct sweep_spec_input input = { .text = text,
                                            .text_len = strlen(text),
                                            .source = "t.yaml",
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all,
                                            .rules = &rules };
    struct sweep_spec *spec = nullptr;
    struct err err = {};
    assert_ok(sweep_spec_parse(&input, &spec, &err), &err);
    return spec;
}

static void
check_goals(const char *keys, uint32_t rules, enum goal goal, enum goal stop)
{
    AUTO_FREE char *file =
        mem_printf("sweep: 1\nname: s\ncommand: x\n" SPACE BUDGET "%s", keys);
    AUTO_FREE char *stored = former_defaults_add(file, rules);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = parse_by_rules(stored, SWEEP_RULES);
    assert_int_equal(results_at(spec, objectives_len(spec) - 1)->goal, goal);
    assert_int_equal(spec->stop_goal, stop);

    /* As an agent of the last release reads it. */
    former_defaults_state_goals(&stored, rules);
    AUTO_SWEEP_SPEC struct sweep_spec *sent = parse_by_rules(stored, 11);
    assert_int_equal(results_at(sent, objectives_len(sent) - 1)->goal, goal);
}

#define STOP_BY(metric) "\nstop: {pruner: median, metric: " metric "}\n"

static void goals_follow_names_except_in_stored_sweeps(void **)
{
    const uint32_t now = SWEEP_RULES;
    check_goals("objective: {metric: val_accuracy}", now, GOAL_MAX, GOAL_MAX);
    check_goals("objective: {metric: val_accuracy}", 11, GOAL_MIN, GOAL_MIN);
    check_goals("objective: {metric: acc, goal: min}", now, GOAL_MIN, GOAL_MIN);
    check_goals("objective: {metric: accuracy_drop}", now, GOAL_MIN, GOAL_MIN);
    check_goals("objective: {metric: y}", now, GOAL_MIN, GOAL_MIN);
    check_goals("objectives: [{metric: loss}, {metric: f1}]", now, GOAL_MAX, GOAL_MIN);
    check_goals("objectives: [{metric: loss}, {metric: f1}]", 11, GOAL_MIN, GOAL_MIN);
    check_goals("objective: {metric: acc}" STOP_BY("loss"), now, GOAL_MAX, GOAL_MIN);
    check_goals("objective: {metric: acc}" STOP_BY("y"), now, GOAL_MAX, GOAL_MAX);
    check_goals("objective: {metric: loss}" STOP_BY("acc"), now, GOAL_MIN, GOAL_MAX);
    check_goals("objective: {metric: loss}" STOP_BY("acc"), 11, GOAL_MIN, GOAL_MIN);
    check_goals("objective: {metric: acc, goal: maximize}" STOP_BY("loss"), 11,
                GOAL_MAX, GOAL_MAX);
    check_goals("objective: {metric: score, goal: min}" STOP_BY("val_score"), now,
                GOAL_MIN, GOAL_MIN);
}

static void check_diff(const char *a_text, const char *b_text, const char *expected)
{
    struct sweep_spec *a = spec_rig_must(a_text, NULL);
    struct sweep_spec *b = spec_rig_must(b_text, NULL);
    struct strbuf AUTO_STRBUF keys = STRBUF_INIT(1000);
    struct strbuf AUTO_STRBUF back = STRBUF_INIT(1000);
    size_t n = sweep_spec_diff(a, b, &keys);
    assert_string_equal(strbuf_cstr(&keys), expected);
    assert_int_equal(n == 0, expected[0] == '\0');
    assert_int_equal(sweep_spec_diff(b, a, &back), n);
    sweep_spec_destroy(a);
    sweep_spec_destroy(b);
}

static void differences_are_named(void **)
{
    check_diff(BASE SPACE BUDGET, BASE SPACE BUDGET, "");
    /* Comments, order of keys, spellings and given defaults make no difference. */
    check_diff(BASE SPACE BUDGET,
               "# comment\n" BUDGET BASE
               "space: {x: {scale: linear, float: [0.0, 1e0]}, y: {choice: [a, 'b']}}\n"
               "stop: {pruner: none}\nrun: {grace: 10000ms, retry: {lost: 10}}\n",
               "");
    check_diff(BASE SPACE BUDGET, BASE SPACE "budget: {trials: 11, time: 1h}\n",
               "budget.trials, budget.time");
    check_diff(BASE SPACE BUDGET,
               BASE "space:\n  x: {float: [0, 2]}\n  y: [a, b]\n  z: [q]\n" BUDGET,
               "space.x, space.z");
    check_diff(BASE SPACE BUDGET,
               BASE "space:\n  y: [a, b]\n  x: {float: [0, 1]}\n" BUDGET,
               "space (order of parameters)");
    check_diff(
        BASE SPACE BUDGET,
        BASE SPACE BUDGET "run: {parallel: 2, resources: {gpus: 1}, "
                          "retry: {oom: 1}}\ntags: {a: b}\n"
                          "metrics: [{preset: xgboost}]\nforbid: [x > 0.5]\n",
        "run.parallel, run.resources.gpus, run.retry.oom, metrics, forbid, tags");
    check_diff(BASE SPACE BUDGET "tags: {a: b, c: d}\n",
               BASE SPACE BUDGET "tags: {a: x, c: d}\n", "tags.a");
}

static bool only_budget_and_retry(const char *more)
{
    static const char *const keys[] = { "budget", "run.retry" };
    AUTO_FREE char *text = mem_printf(BASE "%s", more);
    struct sweep_spec *a = spec_rig_must(BASE SPACE BUDGET, NULL);
    struct sweep_spec *b = spec_rig_must(text, NULL);
    bool only = sweep_spec_differs_only_in(a, b, keys, 2);
    sweep_spec_destroy(a);
    sweep_spec_destroy(b);
    return only;
}

static void some_differences_may_be_allowed(void **)
{
    assert_true(only_budget_and_retry(SPACE BUDGET));
    assert_true(only_budget_and_retry(SPACE "budget: {trials: 11, time: 1h}\n"
                                            "run: {retry: {oom: 1}}\n"));
    assert_false(only_budget_and_retry(SPACE "budget: {trials: 11}\n"
                                             "run: {grace: 1s}\n"));
    assert_false(only_budget_and_retry(
        "space: {x: {float: [0, 1]}, y: [a, b], budget: [a]}\n" BUDGET));
}

static void mlproject_changes_are_seen(void **)
{
    static const char text[] = "sweep: 1\nname: p\nproject: {path: p}\n"
                               "objective: {metric: m}\n" SPACE BUDGET;
    struct sweep_spec *a = spec_rig_must(text, "entry_points: {main: {command: run}}");
    struct sweep_spec *b = spec_rig_must(text, "entry_points: {main: {command: go}}");
    struct strbuf AUTO_STRBUF keys = STRBUF_INIT(1000);
    assert_int_equal(sweep_spec_diff(a, b, &keys), 1);
    assert_string_equal(strbuf_cstr(&keys), "project (its MLproject file)");
    sweep_spec_destroy(a);
    sweep_spec_destroy(b);
}

/* What is read before the whole file can be. */
static void projects_alone(void **)
{
    static const struct {
        const char *text;
        const char *path; /* NULL: an error */
        const char *git;
        const char *subdir;
    } table[] = {
        { "sweep: 1", ".", NULL, NULL },
        { "project: {path: a/b}", "a/b", NULL, NULL },
        { "project: {git: 'https://h/r.git#a/b', rev: x}", ".", "https://h/r.git",
          "a/b" },
        { "project: {path: [1]}", NULL, NULL, NULL },
        { "project: x", NULL, NULL, NULL },
        { "{", NULL, NULL, NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct project project = { .path = NULL };
        struct err err = {};
        enum err_code code = sweep_spec_parse_project(
            table[i].text, strlen(table[i].text), "t.yaml", &project, &err);
        if (table[i].path == NULL) {
            assert_int_equal(code, ERR_INVALID);
            assert_memory_equal(err.msg, "t.yaml:", 7);
            continue;
        }
        assert_ok(code, &err);
        assert_string_equal(project.path, table[i].path);
        assert_string_equal(project.git != NULL ? project.git : "",
                            table[i].git != NULL ? table[i].git : "");
        assert_string_equal(project.subdir != NULL ? project.subdir : "",
                            table[i].subdir != NULL ? table[i].subdir : "");
        project_fini(&project);
    }
}

static void trials_offered(void **)
{
    static const char grid[] =
        "sweep: 1\nname: g\ncommand: ./t\nobjective: {metric: m}\n"
        "space:\n  a: {int: [1, 4]}\n  b: [x, y, z]\n"
        "search: {sampler: grid}\n";
    struct sweep_spec *spec = spec_rig_must(grid, NULL);
    assert_int_equal(sweep_spec_trials(spec), 12);
    sweep_spec_destroy(spec);
    char *AUTO_FREE bounded = mem_printf("%sbudget: {trials: 5}\n", grid);
    spec = spec_rig_must(bounded, NULL);
    assert_int_equal(sweep_spec_trials(spec), 5);
    sweep_spec_destroy(spec);
    spec = spec_rig_must(BASE SPACE "budget: {time: 1m}\n", NULL);
    assert_int_equal(sweep_spec_trials(spec), 0);
    sweep_spec_destroy(spec);
}

/* A cell that was enqueued does not run twice, but an enqueued point does. */
static void enqueued_cells_count_once(void **)
{
    static const struct {
        const char *more;
        uint64_t trials;
    } table[] = {
        { "enqueue: [{a: 2, f: 0.5}]\n", 12 },
        { "enqueue: [{a: 2, f: 0.5}, {a: 2, f: 0.5}]\n", 13 },
        { "enqueue: [{a: 2, f: 0.5}, {a: 2, f: 0.4}, {a: 3, f: 1}]\n", 13 },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        char *AUTO_FREE text =
            mem_printf("sweep: 1\nname: g\ncommand: ./t\nobjective: {metric: m}\n"
                       "space:\n  a: {int: [1, 4]}\n  f: {float: [0, 1], grid: 3}\n%s"
                       "search: {sampler: grid}\n",
                       table[i].more);
        struct sweep_spec *spec = spec_rig_must(text, NULL);
        assert_true(spec->avoid_duplicates);
        assert_int_equal(sweep_spec_trials(spec), table[i].trials);
        sweep_spec_destroy(spec);
        char *AUTO_FREE twice =
            mem_printf("%.*s, duplicates: allow}\n", (int)strlen(text) - 2, text);
        spec = spec_rig_must(twice, NULL);
        assert_true(sweep_spec_trials(spec) > 12);
        sweep_spec_destroy(spec);
    }
}

/* `order` and `sum` are short for expressions of `forbid`. */
static void relations_are_forbidden(void **)
{
#define SHARES                                                                         \
    "space: {x: {float: [0, 1]}, b-1: {int: [-1, 1]}, y: {float: [0, 1], step: "       \
    "0.1}}\n"
    check_diff(BASE SHARES BUDGET "forbid: [y == 0, x > b-1, b-1 > y, x + y != 0.3]\n",
               BASE SHARES BUDGET "order: [x, b-1, y]\nforbid: [y == 0]\n"
                                  "sum: {of: [x, y], is: 0.30}\n",
               "");
    check_diff(
        BASE SHARES BUDGET "forbid: [x > y, b-1 > y, x + y != 1, b-1 + y != -1]\n",
        BASE SHARES BUDGET "order: [[x, y], [b-1, y]]\n"
                           "sum: [{of: [x, y], is: 1}, {of: [b-1, y], is: -1}]\n",
        "");
}

static void objectives(void **)
{
    const struct objective min = { .goal = GOAL_MIN };
    const struct objective max = { .goal = GOAL_MAX };
    const double nan_value = (double)NAN;
    assert_true(objective_better(&min, 1, 2));
    assert_false(objective_better(&min, 2, 2));
    assert_true(objective_better(&max, 3, 2));
    assert_true(objective_better(&max, -HUGE_VAL, nan_value));
    assert_false(objective_better(&min, nan_value, 5));
    assert_false(objective_better(&min, nan_value, nan_value));
}

static void one_constraint_needs_no_list(void **)
{
    static const char *const same[] = { "constraints: [size < 20e3]\n",
                                        "constraints: size < 20e3\n",
                                        "constraints: {is: size < 20e3, read: last}\n",
                                        "constraints: 20e3 > size\n" };
    for (size_t i = 0; i < ARRAY_LEN(same); i++) {
        char *AUTO_FREE text = mem_printf("%s%s", BASE SPACE BUDGET, same[i]);
        struct sweep_spec *spec = spec_rig_must(text, NULL);
        assert_int_equal(spec->constraints_len, 1);
        assert_string_equal(spec->constraints[0].of.metric, "size");
        assert_int_equal(spec->constraints[0].of.goal, GOAL_MIN);
        assert_true(spec->constraints[0].bound == 20e3);
        sweep_spec_destroy(spec);
    }
}

static void one_text_with_several_constraints(void **)
{
    struct sweep_spec *spec = spec_rig_must(
        BASE SPACE BUDGET "constraints: [size < 2 and 5 <= fps, hits and misses > 1]\n",
        NULL);
    assert_int_equal(spec->constraints_len, 3);
    assert_string_equal(spec->constraints[1].of.metric, "fps");
    assert_int_equal(spec->constraints[1].of.goal, GOAL_MAX);
    assert_false(spec->constraints[1].strict);
    assert_string_equal(spec->constraints[2].of.metric, "hits and misses");
    sweep_spec_destroy(spec);
}

static void facts_agree_with_the_parser(void **)
{
    static const char *const files[] = {
        "objective: {metric: m}\n# sampler: grid, read: min\n",
        "objective: {metric: m, read: max}\nsearch: {sampler: 'grid', seed: 7}\n",
        "objectives: [{metric: a, read: min}, {metric: b}]\nrepeats: {max: 4}\n",
        "objective: {metric: exit_status}\nrepeats: 3\nkeep_files: {best: 2}\n",
        "search: {sampler: grid}\n# no objective: keep the exit_status\n",
        "objective: {metric: m}\nartifacts: [{path: a, keep: best 1}]\n",
    };
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        AUTO_FREE char *text = mem_printf(
            "sweep: 1\nname: t\ncommand: run\nspace: {x: [a, b]}\n" BUDGET "%s",
            files[i]);
        AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_rig_must(text, NULL);
        struct sweep_facts facts = sweep_facts_of(text);
        assert_int_equal(facts.has_objective, !spec->no_objective);
        assert_int_equal(facts.read, spec->objective.read);
        assert_int_equal(facts.seed, spec->seed);
        assert_int_equal(facts.is_grid, strcmp(spec->sampler->name, "grid") == 0);
        assert_int_equal(facts.usual_runs, spec->repeats.most);
        assert_int_equal(facts.has_keep_rule,
                         spec->keep_files.given || spec->artifacts_len > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(defaults),
        TEST(samplers_by_default),
        TEST(goals_follow_names_except_in_stored_sweeps),
        TEST(differences_are_named),
        TEST(some_differences_may_be_allowed),
        TEST(mlproject_changes_are_seen),
        TEST(projects_alone),
        TEST(trials_offered),
        TEST(enqueued_cells_count_once),
        TEST(objectives),
        TEST(facts_agree_with_the_parser),
        TEST(one_constraint_needs_no_list),
        TEST(one_text_with_several_constraints),
        TEST(relations_are_forbidden),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
